// The bar at the bottom of the page: the command of the button in focus, which can be edited and copied, and the result of the
// last command.
import { checkSelections, splitLine } from "./pasted.js";
import { at, copyText, html, prose } from "./show.js";

/** @typedef {{lines: () => string[], run?: (words: string) => void}} Commands The command lines of a button, without the prefix. run() executes an
 * edited line with the same command. */

const REST_MS = 250; // the pointer can cross other buttons on its way to the bar, so it must rest on a button for this time

let shown = null; // the Commands in the bar
let resting = null; // the timer of the button under the pointer

/** @param {Commands} commands */
function showCommands(commands) {
  shown = commands;
  at("command").value = commands.lines().join("; ");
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
  const isOfButton = () => shown !== null && !shown.run && input.value.trim() === shown.lines().join("; ");
  const lines = () => (isOfButton() ? shown.lines() : [splitLine(input.value).words]);
  at("copy-command").addEventListener("click", (event) => copyText(event.currentTarget, lines().map((line) => `${call} ${line}`).join("; ")));
  at("line").addEventListener("submit", async (event) => {
    event.preventDefault();
    const line = input.value.trim();
    const { words, selections } = splitLine(line);
    if (!words || isOfButton()) return;
    try {
      await checkSelections(selections, call);
    } catch (error) {
      return showOutcome(`${line}: ${error.message}`, "bad");
    }

    input.value = words;
    const isSameCommand = shown?.run && words.split(" ")[0] === shown.lines()[0].split(" ")[0];
    (isSameCommand ? shown.run : runOther)(words);
  });
}
