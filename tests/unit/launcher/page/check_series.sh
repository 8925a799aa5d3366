#!/bin/sh
# Tests the pure part of the page's chart, launcher/page/scripts/series.js. Exits with 77 without node.
set -eu
command -v node >/dev/null || { echo "1..0 # SKIP there is no node" && exit 77; }
SERIES=$(cd "${srcdir:-.}" && pwd)/launcher/page/scripts/series.js
export SERIES
node --input-type=module - <<'END_OF_TESTS'
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

// The module is not a file to node, because that would need a package.json beside it.
const series = await import(`data:text/javascript,${encodeURIComponent(readFileSync(process.env.SERIES, "utf8"))}`);
const { addEvent, addIncidents, addRecorded, causesOf, decadesOf, errorsOf, newSeries, placeNames, recordedSeries, roundUp, spanAround, ticksOf, waitsOf } = series;
const SAMPLE = { fact: "sample", client: 1, span_us: 100000, operations: 20, median_us: 500, p99_us: 900, max_us: 1000, waiting_us: 0, errors: {} };
const sampleAt = (t, more) => ({ ...SAMPLE, t, ...more });

const tests = {
  "operations of several processes are added"() {
    const all = newSeries();
    for (const line of [sampleAt(1e6), sampleAt(1.05e6, { client: 2, operations: 30, max_us: 7000 }), sampleAt(2e6)]) addEvent(all, line);
    assert.deepEqual(all.points.map(({ rate, max }) => [rate, max]), [[200, 1000], [500, 7000], [200, 1000]]);
  },
  "the history has a limit"() {
    const all = newSeries();
    for (let s = 0; s < 1000; s++) addEvent(all, sampleAt(s * 1e6));
    assert.equal(all.points[0].at, 819e6);
  },
  "the maximum grows while no client gets a response"() {
    const all = newSeries();
    addEvent(all, sampleAt(5e6, { operations: 0, median_us: null, p99_us: null, max_us: null, waiting_us: 2e6 }));
    assert.deepEqual([all.points[0].median, all.points[0].max], [null, 2e6]);
    assert.deepEqual(waitsOf(all), [{ since: 3e6, until: null }]);
  },
  "an outage has the length that the supervisor reports"() {
    const all = newSeries();
    const now = (stopped) => ({ ensemble: { stopped_us: stopped, stopped_text: stopped ? "there is no leader" : null } });
    addEvent(all, { fact: "killed", t: 100, ...now(null) });
    addEvent(all, { fact: "unavailable", t: 110, ...now(110) });
    addEvent(all, { fact: "vote", t: 120, ...now(110) });
    assert.deepEqual(all.outages, [{ since: 110, until: null, cause: "there is no leader" }]);
    addEvent(all, { fact: "cluster", t: 190, stopped_us: null });
    addEvent(all, { fact: "write", t: 180, unavailable_us: 70, ...now(null) });
    assert.deepEqual(all.outages, [{ since: 110, until: 180, cause: "there is no leader" }]);
  },
  "an outage can get another cause"() {
    const all = newSeries();
    for (const cause of ["the leader has no quorum", "there is no leader"]) addEvent(all, { fact: "unavailable", t: 110, ensemble: { stopped_us: 110, stopped_text: cause } });
    assert.deepEqual(all.outages, [{ since: 110, until: null, cause: "there is no leader" }]);
  },
  "causes are listed with the length of their outages"() {
    const outages = [[10, 30, "a"], [40, 45, "b"], [50, 60, "a"], [90, null, "c"], [300, 400, "a"]].map(([since, until, cause]) => ({ since, until, cause }));
    assert.deepEqual(causesOf({ points: [], outages }, { from: 0, to: 100 }), ["a", "b", "c"]);
    assert.deepEqual(causesOf({ points: [{ since: 50 }], outages }, { from: 0, to: 100 }), ["a", "c"]);
    assert.deepEqual([0, 70].map((from) => causesOf({ points: [], outages }, { from, to: 100, stated: outages[3] })), [["a", "b", "c"], []]);
  },
  "a page that is opened late shows what was recorded"() {
    const all = newSeries();
    addEvent(all, sampleAt(9e6));
    addRecorded(all, [sampleAt(7e6), sampleAt(8e6, { outage_since: 7.2e6, outage_until: 7.9e6 }), sampleAt(9e6)]);
    addIncidents(all, [{ incident: 2, t: 7.1e6, what: "x", facts: [], outages: [{ since_us: 1e5, lasted_us: 4e5, text: "y" }, { since_us: 9e5, lasted_us: null, text: "y" }] }]);
    assert.deepEqual(all.points.map(({ at }) => at), [7e6, 8e6, 9e6]);
    assert.deepEqual(all.waits, [{ since: 7.2e6, until: 7.9e6 }]);
    assert.deepEqual(all.outages, [{ since: 7.2e6, until: 7.6e6, cause: "y" }]);
  },
  "a sleep of the machine is a gap"() {
    const [live, late] = [newSeries(), newSeries()];
    const slept = { fact: "slept", t: 2.05e6, lasted_us: 61e6, missed_us: 60e6 };
    const incidents = [{ incident: 2, t: 1.5e6, what: "x", facts: [], outages: [{ since_us: 0, lasted_us: 1e5, text: "y" }] }, { incident: 3, t: slept.t, what: "z", facts: [slept], outages: [] }];
    for (const line of [sampleAt(1e6), sampleAt(2e6), slept, sampleAt(2.2e6)]) addEvent(live, line);
    addIncidents(live, incidents);
    addEvent(late, sampleAt(2.2e6));
    addIncidents(late, incidents);
    addRecorded(late, [sampleAt(1e6), sampleAt(2e6), sampleAt(2.2e6)]);
    for (const all of [live, late]) {
      assert.deepEqual(all.points.map(({ at }) => at), [-59e6, -58e6, 2.2e6]);
      assert.deepEqual(all.outages, [{ since: -58.5e6, until: -58.4e6, cause: "y" }]);
      assert.deepEqual([...all.incidents.values()].map(({ at }) => at), [-58.5e6, 2.05e6]);
    }
  },
  "of the outages of clients that overlap, the longest is shown"() {
    const all = newSeries();
    const ended = [[10, 30], [5, 50], [20, 40], [60, 70]];
    for (const [since, until] of ended) addEvent(all, sampleAt(1e6, { outage_since: since, outage_until: until }));
    assert.deepEqual(waitsOf(all), [{ since: 5, until: 50 }, { since: 60, until: 70 }]);
  },
  "a report uses Unix times"() {
    const at = Date.parse("2026-01-31T14:30:05.000Z") * 1000;
    const incident = { incident: 4, at: "2026-01-31T14:30:05.000Z", t: 77, what: "x", outages: [{ since_us: 1000, lasted_us: 5000, cause: "disk", text: "too few disks" }] };
    const all = recordedSeries([incident], [sampleAt(at), sampleAt(at + 3600e6)]);
    assert.deepEqual(all.outages, [{ since: at + 1000, until: at + 6000, cause: "too few disks" }]);
    assert.deepEqual(spanAround(all, at), { from: at - 100000, to: at });
    assert.equal(spanAround(all, at + 1800e6), null);
    // A short recording is shown as a whole.
    assert.deepEqual(spanAround(recordedSeries([], [sampleAt(at), sampleAt(at + 100e6)]), at), { from: at - 100000, to: at + 100e6 });
  },
  "errors are counted by kind"() {
    assert.deepEqual(errorsOf([{ errors: { A: 1, B: 1 } }, { errors: {} }, { errors: { B: 2 } }]), [["B", 3], ["A", 1]]);
  },
  "scales contain all values"() {
    assert.deepEqual([0, 1, 3, 20, 21, 987].map(roundUp), [1, 1, 5, 20, 50, 1000]);
    assert.deepEqual(decadesOf([]), [2, 5]);
    assert.deepEqual(decadesOf([{ median: 40, max: 2e6 }]), [1, 7]);
    for (const seconds of [1, 20, 120, 3000, 90000]) {
      const ticks = ticksOf(12345, 12345 + seconds * 1e6, 8, 67890);
      assert.ok(ticks.length >= 1 && ticks.length <= 9, `${seconds} s: ${ticks.length}`);
      assert.ok(ticks.every((t) => t >= 12345 && t <= 12345 + seconds * 1e6 && (t + 67890) % 1e6 === 0));
    }
  },
  "no line of a fault crosses a name if there is space"() {
    const [old, last] = placeNames([{ x: 200, text: "n".repeat(10) }, { x: 240, text: "n".repeat(10) }], 50, 600);
    assert.deepEqual([old.before, old.end, last.before, last.start], [true, 195, false, 245]);
    const [only] = placeNames([{ x: 200, text: "n".repeat(10) }], 50, 600);
    assert.equal(only.start, 205);
  },
  "a name that fits on neither side of its line is wrapped before the next line"() {
    const [old] = placeNames([{ x: 215, text: "zoo2 (leader) killed with SIGKILL" }, { x: 405, text: "zoo2 restarted" }], 74, 450);
    assert.deepEqual([old.start, old.lines.length, old.end < 405], [220, 2, true]);
  },
  "names neither overlap nor end outside"() {
    for (const [text, least] of [["n".repeat(3), 7], ["n".repeat(30), 7], ["name ".repeat(10).trim(), 4], ["n".repeat(300), 1]]) {
      const names = placeNames([50, 60, 200, 280, 290, 295, 299].map((x) => ({ x, text })), 50, 300);
      assert.equal(names.at(-1).level, 0, "the newest name has a place");
      assert.ok(names.every(({ lines }) => lines.join("").replaceAll(" ", "") === text.replaceAll(" ", "")), "names are whole");
      const shown = names.filter(({ level }) => level !== null).flatMap(({ start, lines, level }) => lines.map((line, i) => ({ start, end: start + line.length * 6.8, level: level + i })));
      assert.ok(names.filter(({ level }) => level !== null).length >= least, text);
      assert.ok(shown.every(({ start, end }) => start >= 50 && end <= 300));
      for (const [i, a] of shown.entries()) for (const b of shown.slice(i + 1)) assert.ok(a.level !== b.level || a.end <= b.start || b.end <= a.start);
    }
  },
};

let failed = 0;
for (const [name, test] of Object.entries(tests)) {
  try {
    test();
    console.log(`ok - ${name}`);
  } catch (error) {
    failed++;
    console.log(`not ok - ${name}\n${error.stack}`);
  }
}
process.exit(failed ? 1 : 0);
END_OF_TESTS
