// The diagram of the way of a request (`follow --json`): a row for the client and for each server, and a column for each step.
import { duration, svg } from "./show.js";

/** @typedef {{from: number, to: number, took_us: ?number, late: boolean}} Part A message, or the work of one server. The client is 0, or -1 if zoo0 exists. */
/** @typedef {{step: string, says: string, took_us: ?number, spent: ?string, awaited: boolean, kill_at: ?string, parts: Part[]}} Step */
/** @typedef {{id: number, role: string, reports: boolean, before: ?{says: string}, after: ?{write: string, says: string}}} Member */
/** @typedef {{request: string, kind: string, says: string, fate: ?string, leader: ?number, through: ?number, interrupted: boolean, took_us: ?number,
 *   spent: Object<string, number>, client: {got: string, says: string}, notes: string[], members: Member[], steps: Step[]}} Way */

const HEAD = 50; // height of the titles of the columns
const NAMED_COLUMN = 60; // least width of a column with a title
/** The symbols for the work of one server, in a box of 16 by 16 around the origin. */
const SYMBOLS = {
  log: "M-6 -4.5 a6 2.5 0 0 1 12 0 v9 a6 2.5 0 0 1 -12 0 Z M-6 -4.5 a6 2.5 0 0 0 12 0",
  quorum: "M-6 0 l4 4.5 l8 -9",
  commit: "M-6 0 l4 4.5 l8 -9",
  crash: "M-5 -5 l10 10 M5 -5 l-10 10",
  stop: "M-3 -5 v10 M3 -5 v10",
  elect: "M-6 5 L-7 -4 L-3 0 L0 -6 L3 0 L7 -4 L6 5 Z",
  other: "M0 -6 a6 6 0 1 0 0.01 0 M0 -3 v3 l2.5 2",
};

/** Formats a time as `follow` does. Most steps take less than a millisecond.
 * @param {number} us */
export const shortDuration = (us) => (us < 9995 ? `${(us / 1000).toFixed(2)} ms` : duration(us));

/** Returns for each step what each server has after it: a Map from its id to "logged", "committed" or "dead".
 * @param {Way} way
 * @returns {Map<number, string>[]} */
function statesOf({ steps, fate, kind }) {
  const states = new Map();
  const settle = (id) => (fate === "survived" ? states.set(id, "committed") : states.delete(id));
  return steps.map(({ step, parts }) => {
    for (const { from, to } of parts) {
      if (step === "crash") states.set(from, "dead");
      else if (step === "recover" || step === "rejoin") [from, to].forEach(settle);
      else if (kind !== "write" || fate === "refused" || states.get(to) === "dead") continue;
      else if (step === "log") states.set(to, "logged");
      else if (step === "commit") [from, to].forEach(settle);
    }
    return new Map(states);
  });
}

/** Computes the positions for a width in pixels.
 * @param {Way} way
 * @param {number} width */
function layOut(way, width, height) {
  const servers = way.members.map(({ id }) => id);
  const ids = [servers.includes(0) ? -1 : 0, ...servers];
  const wanted = ids.length <= 4 ? (width < 520 ? 66 : 88) : ids.length <= 6 ? (width < 520 ? 48 : 58) : 300 / ids.length;
  const row = Math.max(17, Math.floor(Math.min(wanted, (height - HEAD - 6) / ids.length)));
  const left = width < 520 ? 50 : row < 36 ? 104 : 88;
  const column = (width - left - 4) / way.steps.length;
  return { ids, row, left, column, width, height: HEAD + ids.length * row + 6, x: (i) => left + i * column, y: (id) => HEAD + (ids.indexOf(id) + 0.5) * row };
}

const nameOfLane = (place, id) => (id === place.ids[0] ? "client" : `zoo${id}`);

function drawLane(place, id, role) {
  const y = place.y(id);
  const name = svg("text", { class: "name", x: 4, y: y + (role && place.row >= 36 ? -1 : 4) }, nameOfLane(place, id));
  const below = role && place.row >= 36 ? svg("text", { class: "role", x: 4, y: y + 13 }, role) : null;
  const beside = role === "leader" && place.row < 36 && place.left > 60 ? svg("text", { class: "role", x: 52, y: y + 4 }, role) : null;
  return svg("g", { class: "lane" }, svg("line", { x1: place.left, x2: place.width - 4, y1: y, y2: y }), name, below, beside);
}

/** @param {Part} part */
function tooltipOf(place, { from, to, took_us: us, late }) {
  const name = (id) => nameOfLane(place, id);
  return svg("title", {}, `${name(from)}${from === to ? "" : ` → ${name(to)}`}${us === null ? "" : `: ${shortDuration(us)}`}${late ? ", after the quorum" : ""}`);
}

function drawMessage(place, i, name, part) {
  const pad = Math.min(10, place.column / 6);
  const [x1, x2, y1, y2] = [place.x(i) + pad, place.x(i + 1) - pad, place.y(part.from), place.y(part.to)];
  const angle = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
  const head = name === "lost" ? svg("path", { class: "cross", d: SYMBOLS.crash, transform: `translate(${x2} ${y2})` })
    : svg("path", { class: "head", d: "M0 0 l-9 -4 v8 Z", transform: `translate(${x2} ${y2}) rotate(${angle}) scale(${place.row < 30 ? 0.7 : 1})` });
  return svg("g", { class: part.late ? "packet late" : "packet", "data-step": name }, tooltipOf(place, part), svg("path", { class: "shaft", d: `M${x1} ${y1} L${x2} ${y2}`, pathLength: 1 }), head);
}

function drawWork(place, i, name, part) {
  const scale = Math.min(1, place.row / 32, place.column / 32);
  const transform = `translate(${place.x(i + 0.5)} ${place.y(part.from)}) scale(${scale})`;
  return svg("g", { class: part.late ? "work late" : "work", "data-step": name, transform }, tooltipOf(place, part), svg("circle", { r: 14 }), svg("path", { d: SYMBOLS[name] ?? SYMBOLS.other }));
}

/** Draws the bands that show what the servers have. A band changes in the middle of a column. */
function drawBands(place, i, before, after) {
  const band = (states, from) => [...states].map(([id, state]) => {
    const height = state === "dead" ? 2 : Math.min(8, place.row / 2.5); // it covers the line of a dead server
    return svg("rect", { class: `band ${state}`, x: place.x(from), y: place.y(id) - height / 2, width: place.column / 2, height });
  });
  return [...band(before, i), ...band(after, i + 0.5)];
}

/** @param {Step} step */
function drawTitle(place, i, { step, took_us: us, spent, awaited }) {
  const x = place.x(i + 0.5);
  if (place.column < NAMED_COLUMN) return [svg("text", { class: "step-name", x, y: 30 }, String(i + 1))];
  const time = us === null ? "" : awaited ? shortDuration(us) : `(${shortDuration(us)})`;
  return [svg("text", { class: "step-name", x, y: 22 }, step), svg("text", { class: `time ${spent}`, x, y: 39 }, time)];
}

/** Draws a way. Each column is a group with the class "step"; choose(index) is called when it is clicked.
 * @param {Way} way
 * @param {number} width
 * @param {number} height The rows become lower to fit into it.
 * @param {(index: number) => void} choose
 * @returns {SVGElement} */
export function drawWay(way, width, height, choose) {
  const place = layOut(way, width, height);
  const states = statesOf(way);
  const columns = way.steps.map((step, i) =>
    svg("g", { class: "step", onclick: () => choose(i) },
      svg("rect", { class: "ground", x: place.x(i), y: 2, width: place.column, height: place.height - 4, rx: 8 }),
      ...drawTitle(place, i, step),
      svg("g", { class: "parts" }, ...drawBands(place, i, states[i - 1] ?? new Map(), states[i]),
        ...step.parts.filter(({ from, to }) => place.ids.includes(from) && place.ids.includes(to)).map((part) => (part.from === part.to ? drawWork : drawMessage)(place, i, step.step, part)))));
  const lanes = [drawLane(place, place.ids[0], ""), ...way.members.map(({ id, role }) => drawLane(place, id, role))];
  return svg("svg", { viewBox: `0 0 ${width} ${place.height}`, role: "img", "aria-label": `The steps of ${way.request}`, class: place.row < 30 ? "dense" : "" }, ...lanes, ...columns);
}
