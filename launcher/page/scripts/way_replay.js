// The replay of the way of a request. It takes the place of the diagram of the ensemble, and stops at each step.
import { at, html, setText } from "./show.js";
import { drawWay, shortDuration } from "./way_diagram.js";

/** @typedef {import("./way_diagram.js").Way} Way */

const STEP_MS = 2600; // how long a step is shown while the replay plays
const MOVES = { ArrowRight: 1, PageDown: 1, ArrowLeft: -1, PageUp: -1 }; // the remote controls of presenters send PageUp and PageDown

const control = (label, text, onclick) => html("button", { type: "button", title: label, "aria-label": label, onclick }, text);

/** Draws the latency as a bar with a part for each awaited step, and the sums.
 * @param {Way} way */
function drawLatency({ steps, spent, took_us: total }) {
  if (!total) return [];
  const parts = steps.map(({ step, awaited, took_us: us, spent: on }) => {
    const part = html("span", { class: on, hidden: !awaited || !us, title: us && `${step}: ${shortDuration(us)}` });
    part.style.flexGrow = String((100 * us) / total);
    return part;
  });
  const sums = ["network", "disk", "waiting"].map((on) => html("li", { class: on }, html("b", {}, on), ` ${shortDuration(spent[`${on}_us`])}`));
  return [html("div", { class: "latency" }, ...parts), html("ul", { class: "legend" }, html("li", {}, "The client waited ", html("b", {}, shortDuration(total))), ...sums)];
}

/** Explains the bands in the diagram of a write.
 * @param {Way} way */
const drawBandKey = ({ kind, fate }) =>
  kind === "write" && fate !== "refused" ? html("ul", { class: "legend" }, html("li", { class: "logged" }, "in the log"), html("li", { class: "committed" }, "committed")) : "";

export class WayReplay {
  /** @param {{replay: ?Object, stop: () => void, isPresenting: () => boolean}} stage The diagram of the ensemble. */
  constructor(stage) {
      Object.assign(this, {stage, way : null, at : 0, openedAt : 0, timer : null});
      this.title = html("h2", {tabindex : "-1"});
      this.diagram = html("div", {class : "diagram"});
      this.count = html("span", {class : "count"});
      this.time = html("span", {class : "took"});
      this.sentence = html("p", {class : "sentence", "aria-live" : "polite"});
      this.player = control("Play", "▶", () => this.toggle());
      this.foot = html("div", {class : "foot"});
      const controls = html("div", {class : "controls"}, control("Previous step", "‹", () => this.move(-1)),
                            this.player, control("Next step", "›", () => this.move(1)), this.count, this.time);
      const close = html("button", {type : "button", onclick : () => this.close()}, "Live view");
      this.section =
          html("section", {id : "way", "aria-label" : "The way of a request", hidden : true},
               html("div", {class : "title"}, this.title, close), this.diagram, this.sentence, controls, this.foot);
      at("stage").after(this.section);
      new ResizeObserver(() => this.way && this.measure().join() !== this.size.join() && this.draw())
          .observe(this.diagram);
      new MutationObserver(() => stage.replay && this.close()).observe(document.body, {attributeFilter : [ "class" ]});
      addEventListener("keydown", (event) => this.takeKey(event), {capture : true});
      addEventListener("keyup", (event) => event.key === " " && this.wantsKey(event) && event.preventDefault(),
                       {capture : true});
  }

  /** Shows a way from this step on.
   * @param {Way} way
   * @param {{at?: number, plays?: boolean}} options */
  open(way, { at: first = 0, plays = false } = {}) {
    this.stage.stop();
    this.pause();
    Object.assign(this, {way, at : first, openedAt : performance.now()});
    this.section.hidden = false;
    document.body.classList.add("following");
    setText(this.title, way.says);
    this.foot.replaceChildren(...drawLatency(way), drawBandKey(way), ...way.notes.map((note) => html("p", { class: "hint" }, note)));
    this.draw();
    this.title.focus({ preventScroll: true });
    this.section.scrollIntoView({ block: "nearest" });
    if (plays) this.toggle();
  }

  close() {
    if (!this.way) return;
    this.pause();
    this.way = null;
    this.section.hidden = true;
    document.body.classList.remove("following");
  }

  /** Returns the width and the height that the diagram may have. Only a wide window limits the height. */
  measure() {
    const { diagram } = this;
    return [Math.max(diagram.clientWidth, 280), getComputedStyle(diagram).contain === "size" ? diagram.clientHeight : Infinity];
  }

  draw() {
    this.size = this.measure();
    this.diagram.replaceChildren(drawWay(this.way, ...this.size, (index) => (this.pause(), this.seek(index))));
    this.seek(this.at);
  }

  /** @param {number} index */
  seek(index) {
    const { steps } = this.way;
    this.at = Math.min(Math.max(index, 0), steps.length - 1);
    const { says, took_us: us, spent, awaited } = steps[this.at];
    for (const selector of [".step", ".latency > span"]) {
      this.section.querySelectorAll(selector).forEach((node, i) => {
        node.classList.toggle("current", i === this.at);
        node.classList.toggle("future", i > this.at);
      });
    }
    setText(this.count, `Step ${this.at + 1} of ${steps.length}`);
    this.time.className = `took ${spent ?? ""}`;
    this.time.replaceChildren(...(us === null ? [] : [spent, html("span", {}, ` ${shortDuration(us)}`), awaited ? "" : ", no delay for the client"]));
    setText(this.sentence, says);
  }

  /** @param {number} by */
  move(by) {
    this.pause();
    this.seek(this.at + by);
  }

  pause() {
    clearInterval(this.timer);
    this.timer = null;
    this.showPlayer("Play", "▶");
  }

  /** Plays or pauses. At the end, it plays from the beginning. */
  toggle() {
    if (this.timer) return this.pause();
    const hasEnded = () => this.at === this.way.steps.length - 1;
    if (hasEnded()) this.seek(0);
    this.timer = setInterval(() => (this.seek(this.at + 1), hasEnded() && this.pause()), STEP_MS);
    this.showPlayer("Pause", "❚❚");
  }

  showPlayer(label, text) {
    setText(this.player, text);
    this.player.title = label;
    this.player.setAttribute("aria-label", label);
  }

  /** Returns whether a key is for the replay. Space still presses the buttons outside of its controls.
   * @param {KeyboardEvent} event */
  wantsKey({ key, target, ctrlKey, metaKey, altKey }) {
    if (!this.way || ctrlKey || metaKey || altKey || target.closest?.("dialog, input, select, [contenteditable]")) return false;
    if (key === " ") return !target.closest?.("button:not(.controls *), summary");
    return key === "Escape" || (key in MOVES && (key.startsWith("Arrow") || this.stage.isPresenting()));
  }

  /** @param {KeyboardEvent} event */
  takeKey(event) {
    if (!this.wantsKey(event)) return;
    event.preventDefault();
    event.stopPropagation();
    if (event.key === "Escape") this.close();
    else if (event.key === " ") this.toggle();
    else this.move(MOVES[event.key]);
  }
}
