// The diagram with its caption, and the controls that replay an incident on it.
import { requestFrame } from "./frames.js";
import { listenToKeys } from "./keys.js";
import { Picture } from "./picture.js";
import { Replay } from "./replay.js";
import { isId, serverOf } from "./model.js";
import { at, dateAndTime, duration, html, plainText, prose, setText } from "./show.js";

const AUTOMATIC_MOST_MS = 6500; // a replay that starts by itself hides the present diagram for at most this time

export class Stage {
  /** choose: see Picture. onLive() is called when a replay ends and the present state must be drawn. */
  constructor(choose, onLive = () => {}) {
    // offered: the arguments of play() that repeat() uses, or null. isAutomatic: see playOnce().
    Object.assign(this, { picture: new Picture(at("picture"), choose), onLive, replay: null, offered: null, isAutomatic: false });
    at("replay-play").addEventListener("click", () => this.replay.toggle());
    at("replay-back").addEventListener("click", () => this.replay.step(-1));
    at("replay-next").addEventListener("click", () => this.replay.step(1));
    at("replay-at").addEventListener("input", (event) => {
      this.replay.playing = false;
      this.replay.seek((Number(event.target.value) / 1000) * this.replay.length);
    });
    at("replay-speed").addEventListener("change", () => (this.isAutomatic = false));
    at("replay-live").addEventListener("click", () => this.stop());
    at("present").addEventListener("click", () => this.present());
    at("repeat").addEventListener("click", () => this.repeat());
    at("explain").addEventListener("click", () => at("words").showModal());
    listenToKeys(this);
  }

  /** Pauses or continues the replay. Outside of a replay, Space keeps its meaning for the focused element and for scrolling. */
  pause(focused) {
    const { replay } = this;
    if (replay && !replay.hasEnded()) return replay.toggle();
    const isUsed = focused.matches("button:not(#present, #repeat, .replay, #replay *, #caption *), summary, [role=button]");
    if (isUsed || !(this.isPresenting() || (replay && this.isInView()))) return false;
    return replay ? replay.toggle() : this.repeat();
  }

  /** Moves the replay by an event. The remote controls of presenters send PageUp and PageDown, which scroll outside of the
   * view for an audience. There, a step forward starts the replay, and starts it again after its end. */
  step(by, key) {
    const isRemote = key.startsWith("Page");
    if (!this.isPresenting()) return Boolean(this.replay) && !isRemote && this.replay.step(by);
    if (!this.replay) return by > 0 && this.repeat();
    return by > 0 && isRemote && this.replay.hasEnded() ? this.replay.seek(0) : this.replay.step(by);
  }

  /** Selects the next higher speed, or the next lower one. by: 1 or -1. */
  changeSpeed(by) {
    const speeds = at("replay-speed");
    speeds.selectedIndex = Math.min(Math.max(speeds.selectedIndex + by, 0), speeds.length - 1);
    this.isAutomatic = false;
  }

  /** Sets the incident that repeat() plays. */
  offer(incident, ids) {
    this.offered = [incident, ids];
    at("repeat").disabled = false;
  }

  /** Plays the incident that was offered or played last. Returns false if there is none. */
  repeat() {
    if (!this.offered) return false;
    this.play(...this.offered);
    this.show();
  }

  isInView() {
    const { top, bottom } = at("picture").getBoundingClientRect();
    return (top + bottom) / 2 > 0 && (top + bottom) / 2 < innerHeight;
  }

  isPresenting() {
    return document.body.classList.contains("presenting");
  }

  /** Opens or closes the view for an audience: large text, and only the diagram. Returns false in a report without a diagram. */
  present() {
    if (at("stage").hidden) return false;
    document.body.classList.toggle("presenting");
    at("present").setAttribute("aria-pressed", String(this.isPresenting()));
    this.picture.redraw();
  }

  /** Closes the view for an audience. Returns false if it is not open, or if the user has opened something in it that must close first. */
  leavePresentation() {
    const hasOwnReplay = Boolean(this.replay) && !this.isAutomatic && !document.body.matches(".report");
    if (!this.isPresenting() || hasOwnReplay || document.body.matches(".choosing, .following")) return false;
    this.present();
  }

  /** Shows the command that caused an event, for an audience. call: the command line prefix. */
  showCommand({ command }, call) {
    if (command) setText(at("ran"), `$ ${call} ${command}`);
  }

  /** Shows an event below the diagram. since: the time from which it is counted. */
  caption(line, since = null) {
    const when = since === null || !line?.t ? null : html("span", { class: "when" }, `+${duration(line.t - since)}`);
    at("caption").classList.toggle("result", Boolean(line) && !line.t);
    const server = isId(serverOf(line)) ? html("b", {}, `zoo${line.sid}`) : null;
    at("caption").replaceChildren(...[when, server].filter(Boolean).flatMap((part) => [part, " "]), ...prose(line?.says ?? ""));
  }

  /** Replays an incident. ids: servers that are drawn even if no event mentions them. */
  play(incident, ids = []) {
    this.offer(incident, ids);
    this.isAutomatic = false;
    this.replay = new Replay(incident, ids, this.picture, (line) => this.caption(line, incident.t));
    at("replay").hidden = false;
    // On the live page, the strip marks the number of the incident.
    const title = document.body.matches(".report") ? `Replay of incident ${incident.incident} in slow motion` : "Replay in slow motion";
    this.setTitle(title, `${dateAndTime(new Date(incident.at))}: ${plainText(incident.what)}`);
    document.body.classList.add("replaying");
    requestFrame();
  }

  /** Replays an incident from its first event, and then returns to the present state. If the user pauses or moves this replay, or
   * changes its speed, it stays open like any other. */
  playOnce(incident, ids) {
    this.play(incident, ids);
    this.replay.seek(this.replay.steps[0]?.at ?? 0);
    this.isAutomatic = true;
  }

  setTitle(text, tooltip) {
    setText(at("stage-title"), text);
    at("stage-title").title = tooltip;
  }

  /** Scrolls until the diagram is in view. */
  show() {
    if (!this.isPresenting()) at("stage").scrollIntoView({ behavior: "smooth", block: "nearest" });
  }

  /** Ends the replay. */
  stop() {
    if (!this.replay) return;
    this.replay = null;
    this.isAutomatic = false;
    this.picture.flights = [];
    at("replay").hidden = true;
    this.setTitle("Ensemble", "");
    document.body.classList.remove("replaying");
    this.caption(null);
    this.onLive();
  }

  /** Continues the replay by this time in milliseconds, and updates its controls. */
  advance(ms) {
    const { replay } = this;
    if (!replay.playing || replay.until < Infinity) this.isAutomatic = false;
    const leastSpeed = this.isAutomatic ? replay.length / AUTOMATIC_MOST_MS : 0;
    if (replay.playing) replay.advance(ms * Math.max(leastSpeed, Number(at("replay-speed").value)));
    if (this.isAutomatic && replay.hasEnded()) return this.stop();

    at("replay-at").value = String(Math.min(Math.round((1000 * replay.at) / replay.length), replay.hasEnded() ? 1000 : 999));
    setText(at("replay-play"), replay.playing ? "❚❚" : "▶");
    at("replay-play").setAttribute("aria-label", replay.playing ? "Pause" : "Play");
    const event = replay.steps[Math.max(0, replay.done - 1)]?.fact;
    setText(at("replay-time"), replay.done > 0 && event ? `+${duration(event.t - replay.incident.t)}` : "0 ms");
    at("replay-at").setAttribute("aria-valuetext", at("replay-time").textContent);
  }
}
