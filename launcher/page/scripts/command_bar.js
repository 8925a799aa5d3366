// The bar at the bottom of the page: the command of the button in focus, which can be edited and copied, and the result of the
// last command.
import { at, copyText, html, prose } from "./show.js";

/** @typedef {{lines: () => string[], run?: (words: string) => void}} Commands The command lines of a button, without the prefix. run() executes an
 * edited line; without it, the lines cannot be edited. */

const REST_MS = 250; // the pointer can cross other buttons on its way to the bar, so it must rest on a button for this time

let shown = null; // the Commands in the bar
let resting = null; // the timer of the button under the pointer

/** @param {Commands} commands */
function showCommands(commands) {
  shown = commands;
  at("command").value = commands.lines().join("; ");
  at("command").readOnly = !commands.run;
  at("copy-command").disabled = false;
}

/** Lets the bar show the commands of a button while it has the focus or the pointer. Returns the button.
 * @param {HTMLElement} button
 * @param {Commands} commands */
export function withCommands(button, commands) {
  // Only a move counts, so that the last command stays if another button appears under the pointer.
  button.addEventListener("pointermove", () => {
    clearTimeout(resting);
    resting = setTimeout(() => at("command").matches(":focus") || showCommands(commands), shown ? REST_MS : 0);
  });
  for (const type of ["pointerleave", "pointerdown"]) button.addEventListener(type, () => clearTimeout(resting));
  for (const type of ["focus", "click"]) button.addEventListener(type, () => showCommands(commands));
  return button;
}

/** Shows the result of a command, or nothing.
 * @param {string} text
 * @param {string} kind "bad" for a failure. */
export function showOutcome(text, kind = "") {
  const lines = text.split("\n").filter(Boolean).flatMap((line) => [" ", html("span", {}, ...prose(line))]);
  at("outcome").replaceChildren(html("span", { class: kind }, ...lines.slice(1)));
}

/** @param {string} call The command line prefix.
 * @param {(words: string) => void} runOther Runs an edited line whose command differs from that of its button. */
export function beginCommandBar(call, runOther) {
  const input = at("command");
  const fitBar = () => document.body.style.setProperty("--result", `${at("outcome").offsetHeight + 1}px`); // with the border of the bar
  new ResizeObserver(fitBar).observe(at("outcome"));
  const lines = () => (shown.run ? [input.value.trim()] : shown.lines());
  at("copy-command").addEventListener("click", (event) => copyText(event.currentTarget, lines().map((line) => `${call} ${line}`).join("; ")));
  at("line").addEventListener("submit", (event) => {
    event.preventDefault();
    const line = input.value.trim();
    if (!line || !shown?.run) return;
    const isSameCommand = line.split(" ")[0] === shown.lines()[0].split(" ")[0];
    (isSameCommand ? shown.run : runOther)(line);
  });
}
