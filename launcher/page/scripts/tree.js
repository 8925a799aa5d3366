// The znodes with data, stat and watchers, in the current state or at any zxid that the logs still contain.
import { askServer, at, dateAndTime, html, read, setText, timeOfDay } from "./show.js";

const ROWS = 1000; // read at once; more are read when the user scrolls to the end
const STEPS = 400;
const ENDED_KEPT = 5000; // sessions whose znodes are hidden until a reading lacks them
const KEPT = 20000; // znodes of an attached ensemble, which are read once
const HEX = 64; // bytes of binary data that are shown
const FIRST = 10240; // characters of data that are shown before a click
const BLOCK = 2048; // characters that are laid out together; the time for a word without blanks grows with the square of its length
const short = (text) => (text.length > 120 ? `${text.slice(0, 120)} …` : text);

/** Returns a map from each path to the number of sessions that watch it, on all servers. */
async function readWatchers(ids) {
  const all = new Map();
  for (const answer of await Promise.all(ids.map((id) => askServer(id, "watches_by_path"))))
    for (const [path, sessions] of Object.entries(answer?.path_to_session_ids ?? {})) all.set(path, (all.get(path) ?? 0) + sessions.length);
  return all;
}

/** Returns the data of a znode as text. Binary data, and text with control characters, are described by their length and their first bytes. */
function describeData({ data, base64 }) {
  if (data && /[\0-\x08\x0e-\x1f]/.test(data)) return describeBytes(new TextEncoder().encode(data));
  return data ?? (base64 ? describeBytes(Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))) : "");
}

function describeBytes(bytes) {
  const first = Array.from(bytes.slice(0, HEX), (byte) => byte.toString(16).padStart(2, "0"));
  return `${bytes.length} bytes: ${first.join(" ")}${bytes.length > HEX ? " …" : ""}`;
}

/** Splits a text into blocks, but not within a surrogate pair. */
const blocksOf = (text) => (text.match(new RegExp(`[^]{1,${BLOCK}}`, "gu")) ?? []).map((block) => html("span", { class: "block" }, block));

/** Draws a field of a znode: the beginning of a long text with a button for the rest, or all of it if `whole`. */
function drawField(text, whole) {
  if (text.length <= BLOCK) return html("dd", {}, text);
  if (whole || text.length <= FIRST) return html("dd", { "data-whole": whole }, ...blocksOf(text));
  const more = html("button", { type: "button", onclick: () => field.replaceWith(drawField(text, true)) }, `Show all ${text.length.toLocaleString("en")} characters`);
  const field = html("dd", {}, more, ...blocksOf(text.slice(0, FIRST)));
  return field;
}

/** Returns whether a path contains a text, in upper or lower case. */
const isFound = (path, text) => path.toLowerCase().includes(text.toLowerCase());

/** Draws a znode. open: for the path of each opened znode, whether all its data are shown. alone: without its parents, so the
 * whole path is shown. */
function drawZnode(znode, watchers, open, alone) {
  const depth = alone || znode.path === "/" ? 0 : znode.path.split("/").length - 1;
  const value = describeData(znode);
  const tags = [znode.kind !== "persistent" && znode.kind, watchers && `watched by ${watchers}`, znode.unreadable && "unreadable"].filter(Boolean);
  const time = (ms) => (ms > 0 ? dateAndTime(new Date(ms)) : "–");
  const { stat } = znode;
  const rows = [["data", value], ["owner", znode.owner], ["acl", znode.acl?.join(", ")], ["created", `${stat.czxid}, ${time(stat.ctime)}`], ["changed", `${stat.mzxid}, ${time(stat.mtime)}`],
    ["children", `${stat.children}, last changed ${stat.pzxid}`], ["versions", `data ${stat.version}, children ${stat.cversion}, acl ${stat.aversion}`]];
  const row = html("details", { "data-path": znode.path, "data-owner": znode.owner, open: open.has(znode.path) },
    html("summary", {}, html("span", { class: "path" }, depth === 0 ? znode.path : znode.path.split("/").at(-1)), html("span", { class: "value" }, short(value)), ...tags.map((tag) => html("span", { class: "tag" }, tag))),
    html("dl", {}, ...rows.filter(([, told]) => told !== undefined && told !== "").flatMap(([name, told]) => [html("dt", {}, name), drawField(String(told), Boolean(open.get(znode.path)))])));
  row.style.marginLeft = `${depth * 18}px`;
  return row;
}

/** The "data" section of the page. Call look() after each write. The znodes of an attached ensemble are read only after a
 * click, because that needs a session, which is a write. */
export class Tree {
  constructor(model) {
    Object.assign(this, { model, steps: [], newest: null, zxid: null, seen: null, kept: null, shown: null, isServed: false, busy: false, stale: false, visible: false, due: 0, find: "", rows: ROWS });
    this.ended = new Set(); // the last sessions that have ended
    this.end = new IntersectionObserver(([entry]) => entry.isIntersecting && this.readMore());
    new IntersectionObserver(([entry]) => ((this.visible = entry.isIntersecting), this.look())).observe(at("data"));
    at("step").addEventListener("input", () => this.go(Number(at("step").value)));
    at("newest").addEventListener("click", () => this.go(this.steps.length - 1));
    at("read-once").addEventListener("click", () => this.readOnce());
    at("find").addEventListener("input", () => {
      Object.assign(this, { find: at("find").value.trim(), rows: ROWS });
      this.again();
    });
  }

  /** Selects a transaction by its index. The last one selects the current state, which is then updated continuously. */
  go(i) {
    this.zxid = i >= this.steps.length - 1 ? null : this.steps[i].zxid;
    at("step").value = String(i);
    this.again();
  }

  /** Removes the ephemeral znodes of a session that has ended. Under load, the next reading can be late. */
  dropSession(session) {
    this.ended.add(session);
    if (this.ended.size > ENDED_KEPT) this.ended.delete(this.ended.values().next().value);
    if (this.zxid || this.kept) return;

    const rows = at("znodes").querySelectorAll(`[data-owner="${CSS.escape(session)}"]`);
    for (const row of rows) row.remove();
    if (rows.length > 0) this.due = 0;
  }

  readMore() {
    this.rows += ROWS;
    this.again();
  }

  /** Reads the znodes again with other settings, when they are not being read. */
  again() {
    Object.assign(this, { seen: null, due: 0, stale: true });
    if (this.kept) return this.draw(this.kept.told);
    at("znodes").ariaBusy = "true"; // the shown znodes are those of the previous settings
    this.look();
  }

  /** Reads the znodes of an attached ensemble. */
  async readOnce() {
    if (at("read-once").ariaDisabled) return;
    at("read-once").ariaDisabled = "true";
    try {
      this.kept = { told: await read("tree", {}, { most: KEPT + 1 }), time: timeOfDay(new Date()) };
      this.draw(this.kept.told);
      setText(at("read-once"), "Read them again");
    } catch (error) {
      at("znodes").replaceChildren(html("p", {}, error.message));
    }
    at("read-once").ariaDisabled = null;
  }

  async look() {
    const attached = Boolean(this.model.cluster?.attached);
    at("attached-data").hidden = !attached;
    at("step").hidden = attached;
    at("find").hidden = attached && !this.kept;
    if (attached) return;
    // Two histories can have the same zxid. Without a leader, the files of any server can be the newest.
    const { servers, leader, stopped, cluster } = this.model;
    const isServed = servers.has(leader) && !stopped;
    const newest = JSON.stringify([isServed, (isServed ? [servers.get(leader)] : [...servers.values()]).map(({ pid, zxid }) => [pid, zxid])]);
    const wanted = this.zxid ?? newest;
    const began = performance.now();
    if (!cluster || wanted === this.seen) return;
    const hasTurned = isServed !== this.isServed; // an outage has begun or ended
    const mustWait = !this.visible || this.busy || (began < this.due && !hasTurned);
    if (mustWait || hasTurned) this.showStale();
    if (mustWait) return;
    this.busy = true;
    this.seen = wanted;
    this.isServed = isServed;
    this.stale = false;
    try {
      await this.show();
      // The transactions can take longer than the znodes. A search does not wait for them.
      if (!this.zxid && !this.stale && this.newest !== newest) await this.readSteps(newest);
    } catch (error) {
      this.showStale();
      at("znodes").replaceChildren(html("p", {}, error.message));
    }
    this.busy = false;
    if (!this.stale) at("znodes").ariaBusy = "false";
    // Reads large trees less often, so that the servers keep most of the processor time.
    this.due = performance.now() + 10 * (performance.now() - began);
    if (this.stale) this.again();
  }

  /** States that the znodes are no longer those of the present. The next look() reads them again. */
  showStale() {
    this.seen = null;
    if (this.shown && !this.zxid && !this.kept) setText(at("step-at"), `read at ${this.shown.time}`);
  }

  /** Reads the last transactions: those of the current epoch. If these are few, also reads those of the previous epoch,
   * unless there are too many. */
  async readSteps(newest) {
    const now = BigInt(this.shown.zxid);
    const [epoch, count] = [now >> 32n, now & 0xffffffffn];
    const most = 10 * STEPS;
    const readSince = (zxid) => read("log", { since: `0x${zxid.toString(16)}` }, { most }).catch(() => []); // the log may begin later
    let steps = await readSince(count > STEPS ? now - BigInt(STEPS) : (epoch > 1n ? epoch - 1n : epoch) << 32n);
    if (steps.length === most || steps.length === 0) steps = await readSince(epoch << 32n);
    this.newest = newest;
    this.steps = steps.filter((step) => !step.above).slice(-STEPS);
    at("step").max = String(Math.max(0, this.steps.length - 1));
    at("step").value = at("step").max;
  }

  async show() {
    const { find, rows } = this;
    const keep = ({ path }) => path === undefined || isFound(path, find); // the first line is the state
    const ids = [...this.model.servers.values()].filter((server) => server.serving && server.admin).map((server) => server.id);
    this.draw(...(await Promise.all([read("tree", this.zxid ? { at: this.zxid } : {}, { most: rows + 2, keep }), this.zxid ? new Map() : readWatchers(ids)])));
  }

  /** Draws the lines of `tree`. watchers: see readWatchers(). */
  draw([state, ...all], watchers = new Map()) {
    const { find, rows, kept } = this;
    const znodes = kept ? all.filter(({ path }) => isFound(path, find)) : all;
    const exists = ({ owner }) => this.zxid || kept || !this.ended.has(owner); // the reading may have begun before the end of a session
    const step = this.steps[Number(at("step").value)];
    const path = step?.path ?? step?.paths?.[0] ?? "";
    const present = this.isServed ? "now" : `from the disk of ${state.server}, not confirmed by a quorum`; // the diagram has the zxid
    this.shown = { zxid: state.zxid, time: timeOfDay(new Date()) };
    at("step-at").textContent = this.zxid ? `${this.zxid}: ${step.type} ${path}` : kept ? `read at ${kept.time}, ${state.zxid}` : present;
    at("step").setAttribute("aria-valuetext", at("step-at").textContent);
    at("newest").hidden = !this.zxid;
    const open = new Map([...at("znodes").querySelectorAll("details[open]")].map((row) => [row.dataset.path, Boolean(row.querySelector("[data-whole]"))]));
    const told = znodes.length > rows ? "Loading more …" : find && znodes.length === 0 ? "No path contains this text." : "";
    const last = html("p", { class: "hint" }, told);
    at("znodes").replaceChildren(...znodes.slice(0, rows).filter(exists).map((znode) => drawZnode(znode, watchers.get(znode.path), open, Boolean(find))), last);
    this.end.disconnect();
    if (znodes.length > rows) this.end.observe(last);
    const touched = this.zxid && at("znodes").querySelector(`[data-path="${CSS.escape(path)}"]`);
    if (touched) touched.classList.add("touched");
  }
}
