// Functions that all parts of the page use. External text is always added as text nodes, never as markup.

/** Returns the element with this id. */
export const at = (id) => document.getElementById(id);

/** Sets the text of an element, and its class if given, but only if they differ. */
export function setText(node, text, kind) {
  if (node.textContent !== text) node.textContent = text;
  if (kind !== undefined && node.className !== kind) node.className = kind;
}

const SVG = "http://www.w3.org/2000/svg";

function make(node, properties, children) {
  for (const [key, value] of Object.entries(properties ?? {})) {
    if (value === null || value === undefined || value === false) continue;
    if (key.startsWith("on")) node.addEventListener(key.slice(2), value);
    else node.setAttribute(key, value === true ? "" : value);
  }
  node.append(...children.filter((child) => child !== null && child !== undefined));
  return node;
}

/** Creates an HTML element with attributes, listeners (such as onclick) and children, which are nodes or text. */
export const html = (tag, properties, ...children) => make(document.createElement(tag), properties, children);

/** Creates an SVG element in the same way. */
export const svg = (tag, properties, ...children) => make(document.createElementNS(SVG, tag), properties, children);

let zoneSeconds = null; // ahead of UTC; null for the time zone of the browser

/** Sets the time zone for all times of a report, because its sentences contain the local times of the machine that has written it.
 * @param {?number} seconds */
export function setZone(seconds) {
  zoneSeconds = seconds;
}

/** Formats a local time with its date as the commands do: "2026-07-14 14:05:09". */
export const dateAndTime = (date) =>
  (zoneSeconds === null ? date.toLocaleString("sv") : new Date(date.getTime() + zoneSeconds * 1000).toLocaleString("sv", { timeZone: "UTC" }));

/** The same without the date: "14:05:09". */
export const timeOfDay = (date) => (zoneSeconds === null ? date.toTimeString().slice(0, 8) : dateAndTime(date).slice(-8));

/** Formats a duration in microseconds as the commands do: "0.6 ms", "67 ms", "1.2 s". */
export function duration(us) {
  const ms = Math.abs(us) / 1000;
  const sign = us < 0 ? "−" : "";
  if (ms < 10) return `${sign}${ms.toFixed(1)} ms`;
  if (ms < 999.5) return `${sign}${Math.round(ms)} ms`;
  if (ms < 120000) return `${sign}${(ms / 1000).toFixed(ms % 1000 ? 1 : 0)} s`;
  const s = Math.round(ms / 1000);
  return s < 3600 ? `${sign}${Math.floor(s / 60)} min ${s % 60} s` : `${sign}${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
}

const NAMED_MOST = 4; // more servers are counted instead

/** Returns the names of servers as a phrase: "zoo1, zoo2 and zoo4".
 * @param {number[]} ids */
export function nameServers(ids) {
  const names = [...new Set(ids)].sort((a, b) => a - b).map((id) => `zoo${id}`);
  return names.length > NAMED_MOST ? `${names.length} servers` : new Intl.ListFormat("en-GB").format(names);
}

/** Returns a sentence as nodes. Commands between backticks are shown as such, and the first letter is a capital, unless it
 * belongs to the name of a server. */
export const prose = (text, capital = false) =>
  text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? html("code", { class: "word" }, part) : capital && i === 0 && !/^zoo\d/.test(part) ? part.charAt(0).toUpperCase() + part.slice(1) : part));

/** Returns a sentence without the backticks around its commands, for a place that takes only text.
 * @param {string} text */
export const plainText = (text) => text.replace(/`([^`]+)`/g, "$1");

/** Copies a text to the clipboard, and shows the result on the button for a moment. */
export async function copyText(button, text) {
  const label = (button.dataset.label ??= button.textContent);
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
  } catch {
    button.textContent = "Not copied";
  }
  setTimeout(() => (button.textContent = label), 1200);
}

/** Creates a command with a copy button. shown: the visible part of the command, which is its end. */
export function command(text) {
  const code = html("code", { title: text }, ...text.split(/( )/).map((word) => (word === " " ? word : html("span", {}, word))));
  const button = html("button", { type: "button", class: "copy", title: "Copy this command", "aria-label": `Copy: ${text}` }, "Copy");
  button.addEventListener("click", () => copyText(button, text));
  return html("span", { class: "command" }, code, button);
}

/** The page's HTTP server does not respond. */
export class Gone extends Error {}

/** Calls fetch(), but a failed connection causes a Gone error with a message for the user. */
export const ask = (...request) =>
  fetch(...request).catch(() => {
    throw new Gone("the cluster is not running");
  });

/** Throws the error message of a command if this line reports its failure (launcher/tools/ui/relay.c). */
export function throwIfFailure(line) {
  if (line.startsWith('{"end":"failed"')) throw new Error(JSON.parse(line).error.trim().replace(/^pseudo-cluster( [\w-]+)?: /gm, ""));
}

/** Yields the objects that a command prints, in batches. Rejects with its error message after the last batch.
 * @param {Response} answer */
async function* batchesOf(answer) {
  if (!answer.ok) throw new Error((await answer.text()).trim());
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = (rest + part.value).split("\n");
      rest = lines.pop();
      yield lines.filter(Boolean).map((line) => JSON.parse(line)).filter(({ end }) => end !== "failed");
      throwIfFailure(lines.at(-1) ?? "");
    }
  } finally {
    reader.cancel().catch(() => {}); // the connection may be closed
  }
}

/** Returns the result that a command prints with `--json`. Rejects with its error message if it has printed none.
 * @param {Response} answer */
export async function lastLineOf(answer) {
  const lines = (await answer.text()).trim().split("\n").map((line) => JSON.parse(line));
  return lines.findLast(({ end }) => end && end !== "failed") ?? throwIfFailure(JSON.stringify(lines.at(-1)));
}

const readings = new Set(); // those in progress
const keepAll = () => true;

/** Runs a command that reads files and returns its lines of JSON for which keep() returns true, at most `most`. Rejects
 * with its error message. If a later call with the same arguments has ended first, returns its result, which is newer.
 * @returns {Promise<any[]>} */
export async function read(of, more = {}, { most = Infinity, keep = keepAll } = {}) {
  const query = new URLSearchParams({ of, ...more }).toString();
  const earlier = [...readings].filter((one) => one.query === query && one.most === most && one.keep === keep);
  const reading = { query, most, keep, lines: readLines(query, most, keep) };
  readings.add(reading);
  await Promise.allSettled([reading.lines]);

  readings.delete(reading);
  for (const one of earlier) one.lines = reading.lines;
  return [...(await reading.lines)];
}

async function readLines(query, most, keep) {
  const kept = [];
  for await (const batch of batchesOf(await ask(`read?${query}`))) {
    kept.push(...batch.filter(keep));
    if (kept.length >= most) break;
  }
  return kept.slice(0, most);
}

/** Starts `follow` or `learn`, and returns its first line of JSON. The command keeps running. Rejects with its error message. */
export async function runTool(name, body) {
  const batches = batchesOf(await ask(name, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) }));
  for (let batch = await batches.next(); !batch.done; batch = await batches.next()) if (batch.value.length > 0) return batch.value[0];
  throw new Error("The command ended without a result.");
}

/** Returns the response of a server's AdminServer, or null if there is none. Session ids are converted to strings,
 * because they exceed the precision of JavaScript's numbers. */
export async function askServer(id, command) {
  const answer = await fetch(`server/${id}/${command}`).catch(() => null);
  if (answer?.status !== 200) return null;
  return JSON.parse((await answer.text()).replace(/("session_id" : )(\d+)/g, '$1"$2"'));
}

/** Keeps a key in a set while a <details> is open, so that a redraw can restore it. The event `toggle` alone would come too late for
 * a redraw directly after the click. Returns the element.
 * @param {HTMLDetailsElement} details
 * @param {Set<string | number>} opened
 * @param {string | number} key */
export function rememberOpen(details, opened, key) {
  const store = (isOpen) => (isOpen ? opened.add(key) : opened.delete(key));
  details.firstElementChild.addEventListener("click", () => store(!details.open));
  details.addEventListener("toggle", () => store(details.open));
  return details;
}
