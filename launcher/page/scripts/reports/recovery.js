// The report of `torture --recovery`: a table of steps and kinds, with a button for each cell that was tried.
import { command, html, prose } from "../show.js";

/** How the result of a cell is shown: its symbol, its class, and its words. */
const CELL_RESULTS = { passed: ["✓", "good", "passed"], failed: ["✗", "bad", "failed"], "not-reached": ["–", "warn", "step not reached"] };
const FAULT_LETTERS = { kill: "K", "power-loss": "L", pause: "P", isolate: "I" };

const cellButtons = new Map(); // by cell

/** Returns the cell that the report opens with: the first failure with a replay, or else the first cell with one. */
export function firstCell({ cells }) {
  const replayable = cells.filter((cell) => cell.incidents.length > 0);
  return replayable.find((cell) => cell.result === "failed") ?? replayable[0];
}

function drawCellButton(cell, first, select) {
  const [symbol, look, words] = CELL_RESULTS[cell.result];
  const label = `${cell.cell}: ${words}`;
  const letters = cell.faults.map(({ fault }) => FAULT_LETTERS[fault]).join("");
  const button = html("button", { type: "button", class: look, title: label, "aria-label": label, "aria-pressed": String(cell === first), onclick: (event) => select(cell, event.currentTarget) }, letters, symbol);
  cellButtons.set(cell, button);
  return button;
}

/** Draws the table of one role. A pair of faults is in the place of its first fault. */
function drawRoleTable(title, cells, { steps, kinds, first }, select) {
  const places = new Map();
  for (const cell of cells) {
    const key = `${cell.faults[0].step} ${cell.kind}`;
    places.set(key, [...(places.get(key) ?? []), cell]);
  }
  const tried = Object.keys(steps).filter((step) => kinds.some((kind) => places.has(`${step} ${kind}`)));
  const drawPlace = (step, kind) => html("td", {}, ...(places.get(`${step} ${kind}`) ?? []).map((cell) => drawCellButton(cell, first, select)));
  return tried.length === 0 ? null : html("table", { class: "rows", style: `--kinds: ${kinds.length}` },
    html("thead", {}, html("tr", {}, html("th", { scope: "col" }, title), ...kinds.map((kind) => html("th", { scope: "col" }, kind)))),
    html("tbody", {}, ...tried.map((step) => html("tr", {}, html("th", { scope: "row", title: steps[step] }, step), ...kinds.map((kind) => drawPlace(step, kind))))));
}

function drawChosenCell({ cell, result, text, detail, again, acknowledged }) {
  const [, look, words] = CELL_RESULTS[result];
  return [html("h2", {}, `${cell} `, html("span", { class: `badge ${look}` }, words)),
    html("p", {}, ...prose(text || `Each server started again, and has all ${acknowledged} acknowledged writes.`)),
    detail ? html("pre", { class: "quoted" }, detail) : "",
    html("div", { class: "again quoted" }, html("b", {}, "Repeat it"), command(again))];
}

/** Selects a cell as a click on its button does. */
export const selectCell = (cell) => cellButtons.get(cell)?.click();

/** Returns the table, and a section for the cell that is replayed. replay(cell) shows the incidents of that cell. */
export function drawRecovery(recovery, replay) {
  const first = firstCell(recovery);
  const shown = { ...recovery, first, kinds: recovery.kinds.filter((kind) => recovery.cells.some((cell) => cell.kind === kind)) };
  const chosen = html("section", { class: "chosen-cell", "aria-label": "Chosen trial", "aria-live": "polite", hidden: !first }, ...(first ? drawChosenCell(first) : []));
  const table = html("section", { class: "cells", "aria-label": "Trials" });
  const select = (cell, button) => {
    table.querySelector("[aria-pressed=true]")?.setAttribute("aria-pressed", "false");
    button.setAttribute("aria-pressed", "true");
    chosen.hidden = false;
    chosen.replaceChildren(...drawChosenCell(cell));
    replay(cell);
    chosen.scrollIntoView();
  };
  const ofLeader = (leads) => recovery.cells.filter(({ faults }) => (faults[0].role === "leader") === leads);
  const wasTried = ([fault]) => recovery.cells.some(({ faults }) => faults.some((one) => one.fault === fault));
  const legend = [...Object.entries(FAULT_LETTERS).filter(wasTried).map(([fault, letter]) => `${letter} ${fault}`), ...Object.values(CELL_RESULTS).map(([symbol, , words]) => `${symbol} ${words}`)];
  table.append(html("div", { class: "title" }, html("h2", {}, "Choose a trial to replay it"), html("p", { class: "hint" }, legend.join(" · "))),
    html("div", { class: "tables" }, drawRoleTable("Fault in the follower", ofLeader(false), shown, select), drawRoleTable("Fault in the leader", ofLeader(true), shown, select)));
  return [table, chosen];
}
