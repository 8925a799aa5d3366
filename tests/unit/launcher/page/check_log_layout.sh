#!/bin/sh
# Tests the places of snapshots in the page's rows of logs, launcher/page/scripts/log_layout.js. Exits with 77 without node.
set -eu
command -v node >/dev/null || { echo "1..0 # SKIP there is no node" && exit 77; }
LAYOUT=${srcdir:-.}/launcher/page/scripts/log_layout.js node --input-type=module - <<'END_OF_TESTS'
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const { chooseColumns } = await import(`data:text/javascript,${encodeURIComponent(readFileSync(process.env.LAYOUT, "utf8"))}`);
const zxidOf = (counter) => `0x${(2 ** 32 + Number(counter)).toString(16)}`;

// The transactions that were read, the snapshot of each server, and the columns. S1 is the snapshot of the first server.
const CASES = [
  ["1 2 … 70000", [61912], "1 2 … S1 … 70000"],
  ["1 2 … 70000", [2], "1 2 S1 … 70000"],
  ["1 2 … 70000", [69999], "1 2 … S1 70000"],
  ["1 2 … 70000", [70000, 69999, 500, 600, 2], "1 2 S5 … S34 … S2 70000 S1"],
  ["1 2", [61912], "1 2 … S1"],
  ["1 2 61913", [61912], "1 2 … S1 61913"],
  ["… 70000", [500], "S1 … 70000"],
  ["1 2", [0], "S1 1 2"],
  ["1 2 2 3", [2], "1 2 2 S1 3"],
  ["", [5], "S1"],
];
for (const [read, snapshots, expected] of CASES) {
  const logs = snapshots.map((counter, i) => ({ id: i + 1, snapshot: zxidOf(counter) }));
  const txns = [...read.matchAll(/(… )?(\d+)/g)].map(([, gap, text]) => ({ zxid: zxidOf(text), text, gap: Boolean(gap), write: false, cells: logs.map(() => "logged") }));
  const nameOf = (column) => column.txn?.text ?? (column.isGap ? "…" : `S${column.snapshots.map(({ id }) => id).join("")}`);
  assert.equal(chooseColumns(logs, txns, 1000).map(nameOf).join(" "), expected);
  console.log(`ok - ${expected}`);
}
END_OF_TESTS
