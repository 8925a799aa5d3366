#!/bin/sh
# Tests the lines about services and the comparison of their ephemeral znodes: service_lines.js and ephemerals.js in
# launcher/page/scripts. Exits with 77 without node.
set -eu
command -v node >/dev/null || { echo "1..0 # SKIP there is no node" && exit 77; }
SCRIPTS=${srcdir:-.}/launcher/page/scripts node --input-type=module - <<'END_OF_TESTS'
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const urlOf = (name) => `data:text/javascript;base64,${Buffer.from(readFileSync(`${process.env.SCRIPTS}/${name}`, "utf8").replace(/\.\/(show\.js)/, (_, other) => urlOf(other))).toString("base64")}`;
const { ZnodeComparison, readingOf } = await import(urlOf("ephemerals.js"));
const { connectionLosses, otherClientsLine, serviceLine } = await import(urlOf("service_lines.js"));

const LOSS = { session: "a1", service: "a", since: 0, until: 71000, isKept: false, hasExpired: true, successor: "a2" };
const KNOWN = { state: "running", waited: 9e6, isLate: true, hasOtherSession: true };
const OPENED = "opened a new session after 71 ms";
const times = (count, reading) => Array(count).fill(reading);

/** Returns the line about the service a after readings at intervals of a second. The first letter of a session is its service. */
function lineAfter(...readings) {
  const comparison = new ZnodeComparison("a", (session) => session[0]);
  const all = readings.map((owned, i) => ({ at: 1000 * i, owned: new Map(Object.entries(owned)) }));
  const atOnce = new ZnodeComparison("a", (session) => session[0]).update([LOSS], all);
  const znodes = all.map((_, i) => comparison.update([LOSS], all.slice(0, i + 1))).at(-1);
  assert.deepEqual(znodes, atOnce, "the result does not depend on the time at which the page reads the incident");
  const { text, cause } = serviceLine("a", [LOSS], { ...KNOWN, znodes });
  return [text, Boolean(cause)];
}

const tests = {
  "a znode with another name under the same parent replaces the lost one"() {
    assert.deepEqual(lineAfter({ a1: ["/m/x-1"] }, { a2: ["/m/x-2"] }), [`${OPENED}, and has its ephemeral znode again`, false]);
  },
  "a znode under another parent does not"() {
    assert.deepEqual(lineAfter({ a1: ["/m/x"] }, ...times(4, { a2: ["/n/x"] })), ["opened a new session, but /m/x is missing", true]);
  },
  "a service gets some seconds to create its znodes"() {
    assert.deepEqual(lineAfter({ a1: ["/x"] }, { a2: [] }, { a2: [] }), [OPENED, false]);
  },
  "a late znode ends the advice"() {
    assert.equal(lineAfter({ a1: ["/x"] }, ...times(9, { a2: [] }), { a2: ["/x"] })[1], false);
  },
  "a passing lock is neither missing nor restored"() {
    assert.deepEqual(lineAfter({ a1: ["/x"] }, { a1: ["/x", "/l/1"] }, ...times(5, { a2: ["/x"] })), [OPENED, false]);
  },
  "the first readings of a new service do not excuse it"() {
    assert.equal(lineAfter({ a1: [] }, { a1: ["/x"] }, ...times(4, { a2: [] }))[1], true);
  },
  "the znode of the lost session does not count while that session lives"() {
    assert.equal(lineAfter({ a1: ["/x"] }, { a1: ["/x"], a2: [] }, ...times(4, { a2: [] }))[1], true);
  },
  "the znode of a session before the lost one does not count"() {
    assert.deepEqual(lineAfter({ a0: ["/x"] }, { a1: ["/x"] }, ...times(4, { a2: [] })), ["opened a new session, but /x is missing", true]);
  },
  "a new session that precedes the expiry has no delay"() {
    assert.equal(serviceLine("a", [{ ...LOSS, since: 4e6 }]).text, "opened a new session");
  },
  "without an earlier reading, the line names only the session"() {
    assert.deepEqual(lineAfter(...times(9, { a2: [] })), [OPENED, false]);
  },
  "an additional sequential znode of another service takes over the role"() {
    const [text, isBlamed] = lineAfter({ a1: ["/l/n0000000001"], b1: [] }, ...times(4, { a2: [], b1: ["/l/n0000000002"] }));
    assert.deepEqual([text, isBlamed], [`${OPENED}, and b has taken over its role under /l`, false]);
  },
  "another service that registers again takes over nothing"() {
    assert.equal(lineAfter({ a1: ["/m/n0000000001"], b1: ["/m/n0000000002"] }, ...times(4, { a2: [], b2: ["/m/n0000000003"] }))[1], true);
  },
  "a later restart does not change the result"() {
    assert.equal(lineAfter({ a1: ["/x"] }, ...times(4, { a2: [] }), { a3: ["/x"] })[1], true);
  },
  "many missing znodes are counted"() {
    assert.match(lineAfter({ a1: ["/x", "/y", "/z"] }, ...times(4, { a2: [] }))[0], /but \/x and 2 other znodes are missing$/);
  },
  "a session id above 2^63 is negative in a dump"() {
    const { owned } = readingOf({ expiry_time_to_session_ids: { 5: ["-1", "16"] }, session_id_to_ephemeral_paths: { "-1": ["/x"], 17: [] } }, 0);
    assert.deepEqual([...owned], [["0xffffffffffffffff", ["/x"]], ["0x10", []]]);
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
