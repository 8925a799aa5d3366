// Chooses the columns of the section "Logs" from the merged ends of the logs (launcher/tools/data/log_columns.c). Pure.

/** @typedef {import("./recoveries.js").Sync} Sync */
/** @typedef {{id: number, last: string, snapshot: ?string, problem?: string}} Log */
/** @typedef {{zxid: string, text: string, path: string, write: boolean, committed: boolean, gap: boolean, cells: string[]}} Txn
 *   cells: for each log, "logged", "missing", "before", "other" or "unknown". markSyncs() adds "received", "discarded" and "none".
 *   gap: the transactions directly before this one were not read. */
/** @typedef {{width: number, txn?: Txn, isGap?: boolean, snapshots?: Log[]}} Column A transaction, or the space between two. */

// Widths in pixels.
const [SESSION_WIDTH, BETWEEN_WIDTH, LETTER_WIDTH, CELL_PADDING] = [14, 22, 6.7, 14];
const PATH_LETTERS = 12;
const DISCARDED_SHOWN = 2; // for each server

/** @type {Record<string, string>} */
const VERBS = { setData: "set ", delete: "del ", deleteContainer: "del ", setACL: "acl ", multi: "multi " };

/** Returns true if the cell stands for a transaction in the log.
 * @param {string} cell */
export const isLogged = (cell) => cell === "logged" || cell === "received";

/** Returns the text in the cells of a write: "/a" for a create, and otherwise for example "set /a".
 * @param {Txn} txn */
export function labelOf({ text, path, write }) {
  if (!write) return "";
  const letters = [...(path.length > PATH_LETTERS ? path.replace(/^.+\//, "…/") : path)];
  const short = letters.length > PATH_LETTERS ? [...letters.slice(0, PATH_LETTERS - 4), "…", ...letters.slice(-3)] : letters;
  return (VERBS[text.split(" ")[0]] ?? "") + short.join("");
}

/** Returns the transactions with marks for the last synchronisation of each log. A discarded write that no log contains is inserted.
 * @param {Txn[]} read
 * @param {(?Sync)[]} syncs In the order of the logs. */
export function markSyncs(read, syncs) {
  const txns = read.map((txn) => ({ ...txn, cells: [...txn.cells] }));
  syncs.forEach((sync, row) => {
    if (!sync) return;

    // The server has received the transactions that end at the zxid of its synchronisation.
    let left = sync.transactions;
    for (let i = txns.findIndex(({ zxid, cells }) => zxid === sync.zxid && isLogged(cells[row])); i >= 0 && left > 0; i--) {
      if (isLogged(txns[i].cells[row])) {
        txns[i].cells[row] = "received";
        left--;
      }
      if (txns[i].gap) break;
    }

    for (const { zxid, type, path = "" } of sync.discarded.slice(0, DISCARDED_SHOWN)) {
      let txn = txns.find((other) => other.zxid === zxid && other.path === path);
      if (!txn) {
        const next = txns.findIndex((other) => BigInt(other.zxid) > BigInt(zxid));
        txn = { zxid, text: `${type} ${path}`, path, write: true, committed: false, gap: txns[next]?.gap ?? false, cells: syncs.map(() => "none") };
        txns.splice(next < 0 ? txns.length : next, 0, txn);
      }
      if (!isLogged(txn.cells[row])) txn.cells[row] = "discarded";
    }
  });
  return txns;
}

/** Returns the columns for the chosen transactions, with the snapshots and the gaps between them.
 * @param {Log[]} logs
 * @param {Txn[]} txns
 * @param {Set<Txn>} chosen */
function columnsOf(logs, txns, chosen) {
  /** @type {Column[]} */
  const columns = [];
  let unplaced = logs.filter(({ snapshot }) => snapshot !== null);
  /** Adds a column for a gap, or for the snapshots that come before a zxid. Without a zxid, it takes all remaining ones.
   * @type {(isGap: boolean, limit?: bigint) => void} */
  const addBetween = (isGap, limit) => {
    const snapshots = unplaced.filter(({ snapshot }) => limit === undefined || BigInt(snapshot ?? 0) < limit);
    unplaced = unplaced.filter((log) => !snapshots.includes(log));
    if (isGap || snapshots.length > 0) columns.push({ width: BETWEEN_WIDTH * (Number(isGap) + Number(snapshots.length > 0)), isGap, snapshots });
  };

  txns.forEach((txn, i) => {
    if (!chosen.has(txn)) return;
    addBetween(txn.gap || (i > 0 && !chosen.has(txns[i - 1])), BigInt(txn.zxid));
    columns.push({ txn, width: txn.write ? Math.ceil(labelOf(txn).length * LETTER_WIDTH) + CELL_PADDING : SESSION_WIDTH });
    if (txns[i + 1]?.zxid !== txn.zxid) addBetween(false, BigInt(txn.zxid) + 1n);
  });
  addBetween(false);
  return columns;
}

/** @param {Column[]} columns */
export const widthOf = (columns) => columns.reduce((sum, { width }) => sum + width, 0);

/** Returns the columns that fit into a width. Each log shows the same number of its newest transactions, and at least one. So a server
 * that is far behind stays visible.
 * @param {Log[]} logs
 * @param {Txn[]} txns
 * @param {number} width */
export function chooseColumns(logs, txns, width) {
  const ends = logs.map((_, row) => txns.filter(({ cells }) => isLogged(cells[row]) || cells[row] === "discarded"));
  /** @param {number} count */
  const newest = (count) => columnsOf(logs, txns, new Set(ends.flatMap((end) => end.slice(-count))));

  let count = Math.max(1, ...ends.map((end) => end.length));
  while (count > 1 && widthOf(newest(count)) > width) count--;

  // Short logs get wider cells, so that the heading of an epoch with one session has space.
  const columns = newest(count);
  const widened = columns.map((column) => (column.txn?.write === false ? { ...column, width: 2 * SESSION_WIDTH } : column));
  return widthOf(widened) <= width ? widened : columns;
}
