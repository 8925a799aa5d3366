// The section "Logs": one row for each server, with the newest transactions in its files. It shows the present, also during a replay.
// Its readings provide the zxids of the present.
import { chooseColumns, isLogged, labelOf, markSyncs, widthOf } from "./log_layout.js";
import { runs } from "./model.js";
import { withoutTransit } from "./present.js";
import { at, html, prose, read, setText, timeOfDay } from "./show.js";

/** @typedef {import("./log_layout.js").Log} Log */
/** @typedef {import("./log_layout.js").Txn} Txn */
/** @typedef {import("./log_layout.js").Column} Column */
/** @typedef {import("./log_layout.js").Sync} Sync */
/** @typedef {import("./present.js").Server} Server */
/** @typedef {import("./present.js").State} Model */
/** @typedef {import("./present.js").Reading} Reading */

const READ = 48; // transactions at the end of each log
const IDLE_MS = 2000; // files can change without an event
const [PAUSE_MS, PAUSE_MOST_MS] = [300, 1500]; // between two readings
const PAUSE_FACTOR = 4; // a slow reading causes a longer pause, so that the servers keep most of the processor time
const EPOCH_COLOURS = 3;
// Widths in pixels. A narrow section omits the zxids, which the diagram also has.
const [NAME_WIDTH, ZXID_WIDTH, NOTE_WIDTH, SHORT_NOTE_WIDTH, NARROW, EPOCH_WORD_WIDTH] = [112, 96, 272, 64, 720, 56];

/** The classes of cells that the legend explains, and their meanings. */
const LEGEND = [["change", "write"], ["minor", "session or no change"], ["snapshot", "snapshot"], ["uncommitted", "not known to be committed"],
  ["received", "received in recovery"], ["discarded", "discarded"], ["lost", "lost"], ["missing", "missing"], ["before", "before the log begins"]];

/** @type {Record<string, string>} */
const MEANINGS = { logged: "in the log", received: "received in the last recovery", discarded: "discarded in the last recovery", missing: "missing",
  before: "before the beginning of the log", other: "missing; the log has another transaction with this zxid" };

/** @param {string} id */
const part = (id) => /** @type {HTMLElement} */ (at(id));

/** @param {Txn} txn */
const epochOf = ({ zxid }) => Number(BigInt(zxid) >> 32n);

/** @param {number} epoch */
const epochClass = (epoch) => `epoch-${epoch % EPOCH_COLOURS}`;

/** Returns true for a write that a reported loss covers, and that the leader's log lacks.
 * @param {Txn} txn
 * @param {Log[]} logs
 * @param {Model} model */
function isLost({ zxid, write, cells }, logs, { leader, cluster }) {
  return write && (cluster?.lost_writes?.losses ?? []).some((loss) => {
    const atLeader = cells[logs.findIndex(({ id }) => id === (leader ?? loss.leader))];
    return BigInt(zxid) >= BigInt(loss.first) && BigInt(zxid) <= BigInt(loss.last) && ["missing", "other"].includes(atLeader);
  });
}

/** @param {Txn} txn
 * @param {string} cell
 * @param {Log} log
 * @param {boolean} lost */
function drawTxn(txn, cell, log, lost) {
  if (!MEANINGS[cell]) return html("td", {});
  const classes = ["cell", cell === "other" ? "missing" : cell];
  const facts = [MEANINGS[cell]];
  if (isLogged(cell)) classes.push(txn.write ? "change" : "minor", epochClass(epochOf(txn)));
  if (isLogged(cell) && (lost || !txn.committed)) {
    classes.push(lost ? "lost" : "uncommitted");
    facts.push(lost ? "but lost, because the leader lacks it" : "not known to be committed");
  }

  const title = `${txn.zxid} ${txn.text.trim()} – zoo${log.id}: ${facts.join(", ")}`;
  const label = isLogged(cell) || cell === "discarded" ? labelOf(txn) : "";
  return html("td", { title }, html("span", { class: classes.join(" "), "data-zxid": txn.zxid }, label));
}

/** @param {Column} column
 * @param {Log} log */
function drawBetween({ isGap, snapshots }, log) {
  const snapshot = html("span", { class: "cell snapshot", title: `The newest snapshot of zoo${log.id} has the zxid ${log.snapshot}` }, "S");
  const gap = html("span", { title: "Transactions are omitted here. The command log --server all prints them" }, "…");
  return html("td", { class: "between" }, snapshots?.includes(log) ? snapshot : null, isGap ? gap : null);
}

/** Draws the result of a server's last synchronisation, unless it has changed nothing.
 * @param {?Sync} sync */
function drawNote(sync) {
  if (!sync || (sync.mode === "DIFF" && sync.transactions === 0)) return html("td", {});
  const discarded = sync.discarded_text;
  const received = [sync.mode === "SNAP" && "a snapshot", sync.transactions > 0 && sync.transactions.toLocaleString("en")].filter(Boolean).join(" and ");
  const text = [discarded && `discarded ${discarded}`, received && `received ${received}`].filter(Boolean).join(", ");
  return html("td", { class: "note", title: `${sync.mode_text}: ${text}` }, html("b", {}, sync.mode), html("span", {}, ` ${text}`));
}

/** Draws the reason why a server cannot load its disk.
 * @param {{text: string}} damage */
const drawDamage = ({ text }) => html("td", { class: "note bad", title: text }, html("span", {}, text));

/** Returns the state of a server in one word, and its class.
 * @param {Server} [server] */
function stateOf(server) {
  if (!server) return ["", ""];
  if (!runs(server)) return [server.damage ? "damaged" : "down", "bad"];
  return server.serving && server.state !== "paused" ? [server.role, ""] : [server.state, "warn"];
}

/** Draws one heading for each run of columns with the same epoch.
 * @param {Column[]} columns */
function drawEpochs(columns) {
  /** @type {{epoch: ?number, columns: Column[]}[]} */
  const groups = [];
  for (const column of columns) {
    const last = groups.at(-1);
    const epoch = column.txn ? epochOf(column.txn) : (last?.epoch ?? null);
    if (last?.epoch === epoch) last.columns.push(column);
    else groups.push({ epoch, columns: [column] });
  }
  return groups.map(({ epoch, columns: own }) => {
    if (epoch === null) return html("td", { colspan: own.length });
    const text = widthOf(own) < EPOCH_WORD_WIDTH ? String(epoch) : `epoch ${epoch}`;
    return html("th", { colspan: own.length, scope: "colgroup", class: epochClass(epoch), title: `epoch ${epoch}` }, html("span", {}, text));
  });
}

/** @param {?number} width null: the remaining width. */
function drawWidth(width) {
  const column = html("col", {});
  if (width !== null) column.style.width = `${width}px`;
  return column;
}

/** @param {{logs: Log[], columns: Txn[]}} ends
 * @param {(?Sync)[]} syncs
 * @param {Model} model
 * @param {number} width */
function drawTable({ logs, columns: txns }, syncs, model, width) {
  const isNarrow = width < NARROW;
  const damages = logs.map(({ id }) => model.servers.get(id)?.damage);
  const notes = damages.map((damage, row) => (damage ? drawDamage(damage) : drawNote(syncs[row])));
  const [zxidWidth, noteWidth] = isNarrow ? [0, SHORT_NOTE_WIDTH] : [ZXID_WIDTH, NOTE_WIDTH];
  const free = width - NAME_WIDTH - zxidWidth - (notes.some((note) => note.hasChildNodes()) ? noteWidth : 0);
  const columns = chooseColumns(logs, markSyncs(txns, syncs), free);

  const rows = logs.map((log, row) => {
    const [state, kind] = stateOf(model.servers.get(log.id));
    const name = html("th", { scope: "row" }, `zoo${log.id} `, html("span", { class: `state ${kind}` }, state));
    const unknown = html("td", { colspan: columns.length + 2, class: "unknown", title: log.problem }, ...prose(damages[row]?.text ?? `unknown: ${log.problem}`));
    const nothing = damages[row] ? "unknown" : "empty";
    const last = (model.reading && model.servers.get(log.id)?.zxid) || log.last;
    const zxid = html("td", { class: "zxid" }, last === "0x0" ? nothing : last);
    const cells = columns.map((column) => (column.txn ? drawTxn(column.txn, column.txn.cells[row], log, isLost(column.txn, logs, model)) : drawBetween(column, log)));
    return html("tr", { "data-log": log.id }, name, ...(log.problem ? [unknown] : [zxid, ...cells, notes[row]]));
  });
  return html("table", { class: isNarrow ? "narrow" : null },
    html("colgroup", {}, ...[NAME_WIDTH, zxidWidth, ...columns.map((column) => column.width), null].map(drawWidth)),
    html("thead", {}, html("tr", {}, html("td", {}), html("th", { scope: "col" }, "highest zxid"), ...drawEpochs(columns), html("td", {}))),
    html("tbody", {}, ...rows));
}

export class LogRows {
  /** The last reading, which stays on the screen if the next one fails.
   * @type {?Reading} */
  ends = null;
  isCurrent = false; // the last attempt to read has succeeded
  drawn = ""; // the state of the servers in the table
  /** @type {?Reading | undefined} */
  drawnReading = null;
  /** The last synchronisation of each server, by id.
   * @type {Map<number, ?Sync>} */
  syncs = new Map();
  readAt = new Date();
  seen = ""; // the state of the servers at the last reading
  earliest = 0; // the time of the next reading if that state has changed; Infinity during a reading

  /** @param {Model} model Its changes cause a reading.
   * @param {Model} present The state that is drawn.
   * @param {() => void} onChange Is called when current() has another result. */
  constructor(model, present, onChange) {
    this.model = model;
    this.present = present;
    this.onChange = onChange;
    new ResizeObserver(() => this.draw()).observe(part("log-rows"));
    // A tooltip does not appear on a touch screen, or while the cells move.
    part("log-rows").addEventListener("pointerover", ({ target }) => setText(part("log-detail"), /** @type {Element} */ (target).closest("[title]")?.getAttribute("title") ?? ""));
    part("log-rows").addEventListener("mouseleave", () => setText(part("log-detail"), ""));
  }

  /** @param {{syncs?: Sync[]}[]} incidents Newest first. The newest one has the synchronisations. */
  takeIncidents(incidents) {
    this.syncs = new Map(incidents[0]?.syncs?.map((sync) => [sync.id, sync]));
    this.seen = "";
    this.draw();
  }

  /** Returns the reading that describes the present, or null. */
  current() {
    return this.isCurrent ? this.ends : null;
  }

  /** Delays the next reading, so that it does not compete with an election. */
  yieldToElection() {
    this.earliest = Math.max(this.earliest, performance.now() + PAUSE_MS);
  }

  /** Reads the logs if a reading is due. Call it several times a second. */
  async look() {
    const { cluster, servers } = this.model;
    const state = JSON.stringify([...servers.values()].map((server) => [server.state, server.pid, server.zxid, server.writes]));
    const began = performance.now();
    const isShown = cluster && !cluster.attached && part("logs").offsetHeight > 0;
    if (!isShown && this.isCurrent) this.showStale("the logs are being read");
    if (!isShown || began < this.earliest + (state === this.seen ? IDLE_MS : 0)) return;

    this.seen = state;
    this.earliest = Infinity;
    try {
      const [ends] = await read("log", { server: "all", ends: READ });
      if (!ends) throw new Error("the reading was interrupted");
      const reading = withoutTransit(ends, this.current(), this.model);
      if (reading.columns.length < ends.columns.length) this.seen = ""; // the next reading shows the transactions in transit
      Object.assign(this, { ends: reading, isCurrent: true, readAt: new Date() });
      setText(part("log-age"), "");
      this.onChange();
    } catch (error) {
      this.showStale(/** @type {Error} */ (error).message);
    }
    this.earliest = performance.now() + Math.max(PAUSE_MS, Math.min(PAUSE_MOST_MS, PAUSE_FACTOR * (performance.now() - began)));
  }

  /** States that the rows no longer show the present.
   * @param {string} cause */
  showStale(cause) {
    setText(part("log-age"), `${this.ends ? `as of ${timeOfDay(this.readAt)}` : "unknown"}: ${cause}`);
    this.isCurrent = false;
    this.seen = "";
    this.onChange();
  }

  /** Draws the present if its logs or its servers have changed. */
  show() {
    const { servers, leader, cluster, reading } = this.present;
    const state = JSON.stringify([leader, cluster?.lost_writes, [...servers.values()].map((server) => [stateOf(server), server.zxid, server.damage])]);
    if (state !== this.drawn || reading !== this.drawnReading) this.draw();
    this.drawn = state;
    this.drawnReading = reading;
  }

  draw() {
    const model = this.present;
    const ends = model.reading ?? this.ends;
    const width = part("log-rows").clientWidth;
    if (!ends || width === 0) return;
    const table = drawTable(ends, ends.logs.map(({ id }) => this.syncs.get(id) ?? null), model, width);
    if (table.isEqualNode(part("log-rows").firstChild)) return; // a tooltip and a selection stay

    part("log-rows").replaceChildren(table);
    const used = LEGEND.filter(([name]) => table.querySelector(`.cell.${name}`));
    part("log-legend").replaceChildren(...used.map(([name, text]) => html("li", {}, html("span", { class: `cell ${name}` }, name === "snapshot" ? "S" : ""), text)));
  }
}
