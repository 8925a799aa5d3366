// The keyboard of the diagram: one table of keys, from which their list for `?` is made.
import { at, html } from "./show.js";

/** Each row has the values of `event.key`, their names in the list, their effect, and the method of Stage that they call.
 * A method returns false if the key has no effect now, and the browser then handles it. */
const KEYS = [
  { keys: [" "], names: ["Space"], effect: "Pause or continue the replay", run: (stage, event) => stage.pause(event.target) },
  { keys: ["ArrowRight", "PageDown"], names: ["→", "Page Down"], effect: "Show the next event", run: (stage, event) => stage.step(1, event.key) },
  { keys: ["ArrowLeft", "PageUp"], names: ["←", "Page Up"], effect: "Show the previous event", run: (stage, event) => stage.step(-1, event.key) },
  { keys: ["r", "R"], names: ["R"], effect: "Replay the incident from its beginning", run: (stage) => stage.repeat() },
  { keys: ["+", "="], names: ["+"], effect: "Play faster", run: (stage) => stage.changeSpeed(1) },
  { keys: ["-"], names: ["−"], effect: "Play more slowly", run: (stage) => stage.changeSpeed(-1) },
  { keys: ["p", "P"], names: ["P"], effect: "Open or close the large view for an audience", run: (stage) => stage.present() },
  { keys: ["e", "E"], names: ["E"], effect: "Edit the command in the bottom bar; Enter runs it", run: () => at("command").checkVisibility() && at("command").focus() },
  { keys: ["Escape"], names: ["Esc"], effect: "Close this list, the replay, the selection, or the large view", run: (stage) => stage.leavePresentation() },
  { keys: ["?"], names: ["?"], effect: "List the keys", run: () => at("keys").showModal() },
];

/** Returns true if an element needs this key itself. */
const needsKey = (element, key) =>
  Boolean(element.closest?.("dialog, textarea, [contenteditable], input:not([type=range])")) || (key.startsWith("Arrow") && element.matches?.("#step, select"));

/** Passes the keys to a Stage. */
export function listenToKeys(stage) {
  at("keys").querySelector("dl").append(...KEYS.flatMap(({ names, effect }) => [html("dt", {}, ...names.map((name) => html("kbd", {}, name))), html("dd", {}, effect)]));
  at("replay-keys").addEventListener("click", () => at("keys").showModal());
  let taken = null; // the key that is down and was handled
  document.addEventListener("keydown", (event) => {
    const row = KEYS.find(({ keys }) => keys.includes(event.key));
    taken = null;
    if (!row || event.ctrlKey || event.metaKey || event.altKey || needsKey(event.target, event.key) || row.run(stage, event) === false) return;
    taken = event.key;
    event.preventDefault();
    event.stopPropagation();
  }, { capture: true });
  // Firefox clicks the focused button when Space is released.
  document.addEventListener("keyup", (event) => event.key === taken && event.preventDefault(), { capture: true });
}
