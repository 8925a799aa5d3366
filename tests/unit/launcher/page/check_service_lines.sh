#!/bin/sh
# Tests the lines about services in launcher/page/scripts/service_lines.js. Exits with 77 without node.
set -eu
command -v node >/dev/null || { echo "1..0 # SKIP there is no node" && exit 77; }
SCRIPTS=${srcdir:-.}/launcher/page/scripts node --input-type=module - <<'END_OF_TESTS'
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const urlOf = (name) => `data:text/javascript;base64,${Buffer.from(readFileSync(`${process.env.SCRIPTS}/${name}`, "utf8").replace(/\.\/(show\.js)/, (_, other) => urlOf(other))).toString("base64")}`;
const { connectionLosses, otherClientsLine, serviceLine } = await import(urlOf("service_lines.js"));

const LOSS = { session: "a1", service: "a", since: 0, until: 71000, isKept: false, hasExpired: true, successor: "a2" };

const tests = {
  "the line describes the ephemeral znodes, and has a cause only if some are missing"() {
    const lineOf = (state, paths, more) => Object.values(serviceLine("a", [LOSS], { state, paths, count: paths.length, ...more })).slice(1);
    const opened = "opened a new session after 71 ms";
    assert.deepEqual(lineOf("pending", ["/x"]), [opened, undefined]);
    assert.deepEqual(lineOf("back", ["/x", "/y"]), [`${opened}, and has its 2 ephemeral znodes again`, undefined]);
    assert.deepEqual(lineOf("missing", ["/x", "/y", "/z"]), ["opened a new session, but /x and 2 other znodes are missing", "lost-session"]);
    assert.deepEqual(lineOf("taken", ["/l/n0000000001"], { taker: "b" }), [`${opened}, and b has taken over its role under /l`, undefined]);
    assert.deepEqual(lineOf("unknown", []), [`${opened}, but its ephemeral znodes could not be read`, undefined]);
  },
  "a new session that precedes the expiry has no delay"() {
    assert.equal(serviceLine("a", [{ ...LOSS, since: 4e6 }]).text, "opened a new session");
  },
  "a session that reconnects and is lost again in the same incident is not kept"() {
    const session = { session: "0x1", service: null, lost_us: 10, back_us: 20, end: null, ended_us: null, successor: null };
    const lineOf = (last) => otherClientsLine(connectionLosses({ t: 0, facts: [{ t: 50 }], sessions: [{ ...session, connections: [{ lost_us: 10 }, { lost_us: last }] }] }));
    assert.match(lineOf(30), /: 1 has not reconnected$/);
    assert.match(lineOf(60), /: 1 reconnected$/);
  },
};
for (const [name, test] of Object.entries(tests)) {
  test();
  console.log(`ok - ${name}`);
}
END_OF_TESTS
