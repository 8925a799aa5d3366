#!/bin/sh
# Tests the state from which the page is drawn, launcher/page/scripts/present.js. Exits with 77 without node.
set -eu
command -v node >/dev/null || { echo "1..0 # SKIP there is no node" && exit 77; }
SCRIPTS=${srcdir:-.}/launcher/page/scripts node --input-type=module - <<'END_OF_TESTS'
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const urlOf = (name) => `data:text/javascript;base64,${Buffer.from(readFileSync(`${process.env.SCRIPTS}/${name}`, "utf8").replace(/\.\/(model\.js)/, (_, other) => urlOf(other))).toString("base64")}`;
const { presentOf, withoutTransit } = await import(urlOf("present.js"));
const zxidOf = (counter) => `0x${(2 ** 32 + counter).toString(16)}`;

/** Returns three serving servers with the leader zoo1. third: the differences of zoo3. */
function modelOf(third = {}) {
  const servers = [1, 2, 3].map((id) => ({ id, state: "serving", serving: true, zxid: zxidOf(1), faults: {}, ...(id === 3 ? third : {}) }));
  return { leader: 1, stopped: null, servers: new Map(servers.map((server) => [server.id, server])), cluster: { servers } };
}

function endsOf(lasts, committed = 9) {
  const columnOf = (n) => ({ zxid: zxidOf(n), committed: n <= committed, cells: lasts.map((last) => (n <= last ? "logged" : "missing")) });
  return { logs: lasts.map((last, i) => ({ id: i + 1, last: zxidOf(last) })), columns: Array.from({ length: Math.max(...lasts) }, (_, i) => columnOf(i + 1)) };
}

// The logs, the highest zxid of the previous reading, the model, and the zxids on the screen.
const CASES = {
  "transactions in transit are not missing": [endsOf([9, 8, 7]), 5, modelOf(), [7, 7, 7]],
  "a follower can log before its leader": [endsOf([7, 9, 8]), 7, modelOf(), [7, 7, 7]],
  "a commit in transit is awaited": [endsOf([9, 9, 9], 8), 5, modelOf(), [8, 8, 8]],
  "a commit that does not come is shown": [endsOf([9, 9, 9], 8), 9, modelOf(), [9, 9, 9]],
  "a follower that stays behind is shown": [endsOf([9, 9, 7]), 9, modelOf(), [9, 9, 7]],
  "a paused follower is behind at once": [endsOf([9, 8, 7]), 5, modelOf({ state: "paused" }), [8, 8, 7]],
  "an isolated follower is behind at once": [endsOf([9, 9, 7]), 5, modelOf({ faults: { cut_in: [1] } }), [9, 9, 7]],
  "an outage shows the logs as they are": [endsOf([9, 8, 7]), 5, { ...modelOf(), stopped: 1 }, [9, 8, 7]],
  "a damaged log has the zxid of the status": [endsOf([9, 9, 9]), 9, modelOf({ state: "crashed", serving: false, damage: {} }), [9, 9, 1]],
};
for (const [name, [ends, previous, model, expected]] of Object.entries(CASES)) {
  const reading = withoutTransit(ends, { newest: zxidOf(previous) }, model);
  assert.deepEqual([...presentOf(model, reading).servers.values()].map(({ zxid }) => zxid), expected.map(zxidOf), name);
  assert.equal(reading.columns.at(-1).zxid, zxidOf(Math.max(...expected)), name);
  console.log(`ok - ${name}`);
}

const withEvent = presentOf(modelOf({ highest: zxidOf(8) }), null);
assert.deepEqual([...withEvent.servers.values()].map(({ logged }) => logged), [1, 1, 1].map(zxidOf));
console.log("ok - without a reading, an event does not move one server ahead of the status");
END_OF_TESTS
