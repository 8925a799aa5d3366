// The buttons that run `follow`, and the result of a write in which the leader dies.
import { showOutcome, withCommands } from "./command_bar.js";
import { at, html, prose, runTool } from "./show.js";
import { WayReplay } from "./way_replay.js";

/** @typedef {import("./way_diagram.js").Way} Way */

const WRITE = "create -s /order- paid"; // sequential, so that it can be repeated
const OTHERS = [
  ["Through a follower", `--through follower ${WRITE}`],
  ["Read", "--through follower get /"],
  ["Sync", "--through follower sync /"],
  ["Next write of your service", "--path /"],
  ["Last interrupted write", "--incident last"],
];
/** The moments at which the leader can die. step: the value of `--kill-at`. */
const MOMENTS = [
  { step: "propose", options: ["--unsent"], label: "Kill before the proposal is sent" },
  { step: "propose", options: [], label: "Kill after the proposal" },
  { step: "quorum-acked", options: [], label: "Kill after the quorum" },
  { step: "commit", options: [], label: "Kill after one COMMIT" },
];
/** The badge for each fate of a write: its text and its class. */
const FATES = { survived: ["survived", "good"], discarded: ["lost", "bad"] };

/** Splits a command line into words. Quotation marks join words.
 * @param {string} line */
const wordsOf = (line) => (line.match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^(["'])(.*)\1$/, "$2"));

/** Runs `follow` with these arguments. Rejects with its error message.
 * @param {string[]} words
 * @returns {Promise<Way>} */
const runFollow = (words) => runTool("follow", { words });

/** Returns the arguments that repeat a write and kill the leader. A znode can be created only once, so it gets a sequence number.
 * @param {string[]} words
 * @param {{step: string, options: string[]}} moment */
const withKill = (words, { step, options }) => ["--kill-at", step, ...options, "--restart", ...words.flatMap((word) => (word === "create" && !words.includes("-s") ? [word, "-s"] : [word]))];

/** Joins words to a command line for a shell.
 * @param {string[]} words */
const lineOf = (words) => words.map((word) => (/^[\w/.,:=@+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(" ");

/** Draws what each server had at a failure, and has now. Servers with the same row share it if there are many.
 * @param {Way} way */
export function drawCopies({ members }) {
  const rows = new Map();
  for (const { id, role, before, after } of members.filter((member) => member.before)) {
    const key = members.length > 5 ? JSON.stringify([role, before.says, after.says]) : id;
    rows.set(key, { ids: [...(rows.get(key)?.ids ?? []), id], role, before, after });
  }
  const nameOf = ({ ids, role }) => (ids.length > 1 ? `${ids.length} ${role.endsWith("er") ? `${role}s` : role}` : `zoo${ids[0]}${role === "leader" ? ", old leader" : ""}`);
  const cellOf = ({ write, says }) => html("td", { class: write }, says);
  return rows.size === 0 ? "" : html("table", { class: "rows copies" },
    html("thead", {}, html("tr", {}, ...["server", "at the failure", "afterwards"].map((title) => html("th", { scope: "col" }, title)))),
    html("tbody", {}, ...[...rows.values()].map((row) => html("tr", {}, html("th", { scope: "row" }, nameOf(row)), cellOf(row.before), cellOf(row.after)))));
}

/** Lets the command bar show the arguments of a button, and call run() with edited ones. Returns the button.
 * @param {HTMLElement} button
 * @param {string} line
 * @param {(words: string[]) => void} run */
const withFollow = (button, line, run) => withCommands(button, { lines: () => [`follow ${line}`], run: (edited) => run(wordsOf(edited.replace(/^follow\b/, ""))) });

/** Returns the index of the step that decides the fate of an interrupted write, or else that of the last step.
 * @param {Way} way */
const decisiveStep = ({ steps }) => steps.findIndex(({ step }, i) => step === "recover" || i === steps.length - 1);

class FollowPanel {
  /** @param {WayReplay} replay */
  constructor(replay) {
    // way, words: the request that the buttons for the leader repeat. runs: the number of commands so far.
    Object.assign(this, { replay, way: null, words: [], runs: 0, isKilling: false });
    this.kills = html("div", { class: "kills" });
    this.result = html("div", { class: "result", "aria-live": "polite" });
    const others = html("details", {}, html("summary", {}, "Other requests"), html("div", { class: "buttons wide" }, ...OTHERS.map(([label, line]) => this.drawStart(label, line))));
    const starts = html("div", { class: "starts" }, html("h2", {}, "Follow one write"), html("div", { class: "buttons" }, this.drawStart("Write a znode", WRITE, "primary")), others);
    // The buttons that kill the leader appear below those that start a request, so no button replaces the one that was clicked.
    this.section = html("section", { id: "follow", "aria-label": "Follow one write" }, starts, this.kills, this.result);
    at("chosen").before(this.section);
  }

  drawStart(label, line, kind) {
    return withFollow(html("button", { type: "button", class: kind, onclick: () => this.follow(wordsOf(line)) }, label), line, (words) => this.follow(words));
  }

  /** Runs a command line that begins with `follow`.
   * @param {string} line */
  runLine(line) {
    return this.follow(wordsOf(line).slice(1));
  }

  /** Records a request and opens its replay. A later call replaces one that still waits.
   * @param {string[]} words */
  async follow(words) {
    if (this.isKilling) return;
    const run = ++this.runs;
    showOutcome(["--path", "--session"].includes(words[0]) ? "Waiting for a request of a client …" : "Recording …");
    const way = await runFollow(words).catch((error) => void (run === this.runs && showOutcome(error.message, "bad")));
    if (!way || run !== this.runs) return;
    Object.assign(this, { way, words });
    showOutcome("");
    this.drawKills();
    this.show(way, null);
    this.section.parentElement.scrollTop = 0;
  }

  /** Shows a way in the diagram and its result beside it, so that both are always about the same request. An interrupted write opens at
   * the step that decides its fate.
   * @param {Way} way
   * @param {?HTMLElement} button The button that has killed the leader. */
  show(way, button) {
    const back = button && html("button", { type: "button", onclick: () => this.show(this.way, null) }, "Show the write without a crash");
    this.result.replaceChildren(...(way.interrupted ? [html("p", {}, ...prose(way.client.says)), drawCopies(way), back ?? ""] : []));
    for (const other of this.kills.querySelectorAll(".kill")) other.classList.toggle("current", other === button);
    this.replay.open(way, { at: way.interrupted ? decisiveStep(way) : 0 });
  }

  drawKills() {
    const moments = this.way.interrupted ? [] : MOMENTS.filter(({ step }) => this.way.steps.some(({ kill_at: name }) => name === step));
    const buttons = moments.map((moment) => {
      const words = withKill(this.words, moment);
      // A narrow window scrolls to the diagram, so the second half of a double click can hit this button.
      const button = html("button", { type: "button", class: "kill", onclick: (event) => event.detail > 1 || this.kill(words, button) }, moment.label);
      return withFollow(button, lineOf(words), (edited) => this.kill(edited, button));
    });
    this.kills.replaceChildren(...(buttons.length > 0 ? [html("h2", {}, "What if the leader dies in the middle?"), html("div", { class: "buttons wide" }, ...buttons)] : []));
  }

  /** Repeats the write with a crash of the leader, and shows that write. The button keeps its fate, for comparison with the others. */
  async kill(words, button) {
    if (this.isKilling) return;
    this.isKilling = true;
    this.result.replaceChildren(html("p", { class: "hint" }, "Waiting for the write and for the next leader …"));
    try {
      const way = await runFollow(words);
      const [text, kind] = FATES[way.fate] ?? [way.fate, "warn"];
      button.replaceChildren(button.firstChild, html("span", { class: `badge ${kind}` }, text));
      this.show(way, button);
    } catch (error) {
      this.result.replaceChildren(html("p", { role: "alert", class: "bad" }, ...prose(error.message)));
    }
    this.isKilling = false;
  }
}

/** Adds the buttons and the replay to the page.
 * @returns {FollowPanel} */
export const beginFollow = (stage) => new FollowPanel(new WayReplay(stage));
