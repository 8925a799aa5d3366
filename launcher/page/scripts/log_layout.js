// Chooses the columns of the section "Logs" from the merged ends of the logs (launcher/tools/data/log_columns.c). Pure.

/** @typedef {{id: number, mode: string, zxid: string, transactions: number, discarded: {zxid: string, type: string, path?: string}[],
 *   discarded_text: string, mode_text: string}} Sync The last synchronisation of a server (launcher/history/cards/card_sync.c).
 *   zxid: the last transaction that the server had then. discarded: the transactions that its events list, those with a path first. */
/** @typedef {{id: number, last: string, snapshot: ?string, problem?: string}} Log */
/** @typedef {{zxid: string, text: string, path: string, write: boolean, committed: boolean, gap: boolean, cells: string[]}} Txn
 *   cells: for each log, "logged", "missing", "before", "other" or "unknown". markSyncs() adds "received", "discarded" and "none".
 *   gap: the transactions directly before this one were not read. */
/** @typedef {{width: number, txn?: Txn, isGap?: boolean, snapshots?: Log[]}} Column A transaction, omitted transactions, or snapshots. */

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

/** Returns the transactions with marks for the last synchronisation of each log. A discarded transaction that no log contains is inserted.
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
        txn = { zxid, text: `${type} ${path}`, path, write: path !== "", committed: false, gap: txns[next]?.gap ?? false, cells: syncs.map(() => "none") };
        txns.splice(next < 0 ? txns.length : next, 0, txn);
      }
      if (!isLogged(txn.cells[row])) txn.cells[row] = "discarded";
    }
  });
  return txns;
}

/** Returns the columns that follow a transaction: the snapshots, and a gap wherever transactions are omitted. Snapshots in the middle of
 * omitted transactions share one column.
 * @param {Log[]} logs
 * @param {bigint} from The zxid of that transaction; -1 before the first one.
 * @param {?bigint} to The zxid of the next transaction that is shown, or null.
 * @param {boolean} isGap A log has transactions between the two.
 * @returns {Column[]} */
function columnsBetween(logs, from, to, isGap) {
  /** @type {(matches: (zxid: bigint) => boolean) => Column[]} */
  const snapshotsAt = (matches) => {
    const snapshots = logs.filter(({ snapshot }) => snapshot !== null && (to === null || BigInt(snapshot) < to) && matches(BigInt(snapshot)));
    return snapshots.length > 0 ? [{ width: BETWEEN_WIDTH, snapshots }] : [];
  };
  /** @param {boolean} isOmitted */
  const gapIf = (isOmitted) => (isOmitted ? [{ width: BETWEEN_WIDTH, isGap: true }] : []);

  const first = snapshotsAt((zxid) => zxid === from);
  const middle = snapshotsAt((zxid) => zxid > from && zxid + 1n !== to);
  const last = snapshotsAt((zxid) => zxid > from && zxid + 1n === to);
  if (middle.length + last.length === 0) return [...first, ...gapIf(isGap)];

  // A snapshot proves a transaction that no log may have, unless its zxid is the beginning of an epoch.
  const hasOwnTxn = snapshotsAt((zxid) => zxid > from && BigInt.asUintN(32, zxid) > 0n).length > 0;
  const endsEarly = to !== null && BigInt.asUintN(32, to) > 1n;
  const isGapBefore = from < 0n ? isGap && middle.length === 0 : isGap || hasOwnTxn;
  return [...first, ...gapIf(isGapBefore), ...middle, ...gapIf(middle.length > 0 && (isGap || endsEarly)), ...last];
}

/** Returns the columns for the chosen transactions, with the snapshots and the gaps between them.
 * @param {Log[]} logs
 * @param {Txn[]} txns
 * @param {Set<Txn>} chosen */
function columnsOf(logs, txns, chosen) {
  /** @type {Column[]} */
  const columns = [];
  let previous = -1n;
  txns.forEach((txn, i) => {
    if (!chosen.has(txn)) return;
    columns.push(...columnsBetween(logs, previous, BigInt(txn.zxid), txn.gap || (i > 0 && !chosen.has(txns[i - 1]))));
    columns.push({ txn, width: txn.write ? Math.ceil(labelOf(txn).length * LETTER_WIDTH) + CELL_PADDING : SESSION_WIDTH });
    previous = BigInt(txn.zxid);
  });
  return [...columns, ...columnsBetween(logs, previous, null, false)];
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
