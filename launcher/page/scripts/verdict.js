// A verdict: what has happened to a client, and what to change. Beside it, its recorded requests.
import { command, html, prose } from "./show.js";

const LABEL_MOST = 90; // characters of a request; its middle is left out, because the end of a path tells requests apart

function shorten(text) {
  const letters = [...text];
  return letters.length <= LABEL_MOST ? text : `${letters.slice(0, 24).join("")}…${letters.slice(25 - LABEL_MOST).join("")}`;
}

/** Pairs the rows of two runs, so that the most requests with the same key are beside each other. Returns [left, right],
 * of which one is missing if a row has no counterpart. Of equal requests, the earlier ones are paired. */
function alignRows(left, right) {
  const isSame = (i, k) => left[i].key !== undefined && left[i].key === right[k].key;
  const common = Array.from({ length: left.length + 1 }, () => Array(right.length + 1).fill(0));
  for (let i = left.length; i-- > 0;)
    for (let k = right.length; k-- > 0;) common[i][k] = isSame(i, k) ? common[i + 1][k + 1] + 1 : Math.max(common[i + 1][k], common[i][k + 1]);
  const pairs = [];
  for (let [i, k] = [0, 0]; i < left.length || k < right.length;) {
    const both = i < left.length && k < right.length;
    if (both && (isSame(i, k) || (left[i].kind === "gap" && right[k].kind === "gap"))) pairs.push([left[i++], right[k++]]);
    else if (k < right.length && (!both || common[i][k + 1] >= common[i + 1][k])) pairs.push([undefined, right[k++]]);
    else pairs.push([left[i++], undefined]);
  }
  return pairs;
}

/** Draws a row of request_rows.h between the lines of the client and the server. other: the row beside it. pending: a write
 * has arrived, and is not committed yet. */
function drawMessage(row, other, pending) {
  const differs = row?.key !== undefined && (other?.text !== row.text || other?.answer !== row.answer);
  const classes = ["message", row?.kind, row?.broken && `broken-${row.broken}`, row?.fault && "hit", differs && "differs", pending && "pending"];
  const session = row?.session ? html("span", { class: "who", title: `session ${row.session}` }, String(row.session)) : null;
  return html("td", {}, html("div", { class: classes.filter(Boolean).join(" ") },
    html("span", { class: "sent", title: row?.text }, session, ...(row?.key === undefined ? prose(row?.text ?? "") : [shorten(row.text)])),
    html("span", { class: "answer", title: row?.answer }, ...(row?.answer ? [html("span", {}, shorten(row.answer)), " "] : []), row?.fault ? html("b", {}, row.fault) : null)));
}

/** Draws the requests of the run with the fault, beside those of a run without it if there was such a run. */
function drawRequests({ usual, faulty, usual_title: usualTitle, faulty_title: faultyTitle }) {
  const pairs = usual ? [...alignRows(usual.slice(0, -1), faulty.slice(0, -1)), [usual.at(-1), faulty.at(-1)]] : faulty.map((row) => [row, row]);
  const [begin, commit] = [pairs.findIndex(([, row]) => row?.fault), pairs.findIndex(([, row]) => row?.kind === "commit")];
  const head = (title) => html("th", { scope: "col" }, title, html("div", { class: "message ends", "aria-hidden": "true" }, html("span", { class: "sent" }, html("span", {}, "client"), html("span", {}, "server"))));
  return html("table", { class: "requests" }, html("thead", {}, html("tr", {}, usual && head(usualTitle), head(faultyTitle))),
    html("tbody", {}, ...pairs.map(([left, right], i) => html("tr", {}, usual && drawMessage(left, left, false), drawMessage(right, left, i > begin && i <= commit)))));
}

const drawSource = ({ file, line, code }) => html("p", { class: "source" }, html("b", {}, `${file}, line ${line}`), code ? html("code", {}, code) : null);

/** Draws the routine of a service before and after a fault of `drill`. The lines that only one of them has are marked. */
function drawRoutines(before, after) {
  const draw = (title, text, other) => html("div", {}, html("b", {}, title),
    html("ul", {}, ...text.split("\n").map((line) => html("li", { class: other.split("\n").includes(line) ? "" : "differs" }, line))));
  return html("div", { class: "routines" }, draw("Routine before the fault", before, after), draw("Routine after the fault", after, before));
}

/** Draws the remedy of a verdict. */
export const drawChange = (remedy) => html("p", { class: "remedy" }, html("b", {}, "What to change"), " ", html("span", {}, ...prose(remedy)));

/** Draws the object of report_verdict_json(). */
export function drawVerdict({ good, headline, text, details, error, source, remedy, requests, again, before, after }, id) {
  return html("section", { id, class: good ? "verdict passed" : "verdict" },
    html("h2", {}, ...prose(headline)),
    html("div", { class: "answered" },
      text ? html("p", { class: "happened" }, ...prose(text.trim(), true)) : null,
      details ? html("pre", {}, details) : null,
      before ? drawRoutines(before, after) : null,
      error ? html("pre", { class: "error quoted" }, error.replace(/^ +/gm, "")) : null,
      source ? drawSource(source) : null,
      remedy ? drawChange(remedy) : null,
      again ? html("div", { class: "again" }, html("b", {}, "Repeat it"), command(again)) : null),
    requests ? html("div", {}, drawRequests(requests)) : null);
}
