// The clients of `traffic` on the live page: the button that starts and stops them, and their chart.
import { showChart } from "./chart.js";
import { showOutcome, withCommands } from "./command_bar.js";
import { nearest } from "./model.js";
import { addEvent, addIncidents, addRecorded, newSeries } from "./series.js";
import { ask, at, read, setText } from "./show.js";

const OPTIONS = "rate=200"; // as in `run --traffic`
const [SHOWN_US, SHOWN_LEAST_US] = [120e6, 10e6];
const RECORDED = "3m"; // length of the history that is read when the page is opened
const RECENT_MS = 600e3; // older incidents cannot be in the chart
const INCIDENTS = 100; // read when the page is opened, because many of them can belong to this time
const [QUIET_MS, START_MS] = [1500, 8000];

const series = newSeries();
let ahead = -Infinity; // clock of events minus Unix time, in microseconds
let heard = -Infinity; // time of the last sample
let asked = null; // the last request: { runs, at }, until the clients do that
let onSwitched = () => {};
const runs = new Map(); // by the id of each `traffic` process: { since, until }, by the clock of events

function addToRuns({ client, t, span_us: span }) {
  const { since = t - span, until = t } = runs.get(client) ?? {};
  runs.set(client, { since: Math.min(since, t - span), until: Math.max(until, t) });
}

export const isTrafficProcess = (pid) => runs.has(pid);

/** Returns true if `traffic` was running at this Unix time, in milliseconds. */
export const trafficRanAt = (ms) => [...runs.values()].some(({ since, until }) => since <= ms * 1000 + ahead && ms * 1000 + ahead <= until + QUIET_MS * 1000);

const run = () => performance.now() - heard < QUIET_MS;

/** Processes an event. Returns true if it was a sample. */
export function takeTraffic(line) {
  ahead = nearest(ahead, line.t - Date.now() * 1000);
  addEvent(series, line);
  if (line.fact !== "sample") return false;
  heard = performance.now();
  addToRuns(line);
  return true;
}

/** Marks the incidents in the chart. */
export const markIncidents = (incidents) => addIncidents(series, incidents.filter((incident) => Date.now() - Date.parse(incident.at) < RECENT_MS));

async function startOrStop() {
  if (asked) return;
  asked = { runs: !run(), at: performance.now() };
  const [what, began] = [asked.runs ? "traffic started" : "traffic stopped", new Date()];
  showOutcome("");
  showButton();
  try {
    const body = JSON.stringify(asked.runs ? { start: OPTIONS } : { stop: true });
    const answer = await ask("traffic", { method: "POST", headers: { "Content-Type": "application/json" }, body });
    const error = answer.ok ? (await answer.json()).error : (await answer.text()).trim();
    if (error) throw new Error(error);
    onSwitched(what, began);
  } catch (error) {
    asked = null;
    showOutcome(error.message, "bad");
  }
}

function showButton() {
  if (asked && asked.runs === run()) {
    asked = null;
    setText(at("traffic-now"), "");
  }
  if (asked && performance.now() - asked.at > START_MS) {
    showOutcome(asked.runs ? "No client has sent a report. logs/traffic.log in the cluster's folder contains the reason." : "The clients are still running.", "bad");
    asked = null;
  }
  at("traffic-switch").ariaDisabled = asked ? "true" : null;
  setText(at("traffic-switch"), run() ? "Stop traffic" : "Start traffic");
}

/** Updates the button and the chart. present: the time by the clock of events, in microseconds. chosen: the numbers of the incidents that
 * the cards explain. */
export function showTraffic(present, chosen) {
  showButton();
  const last = series.points.at(-1);
  if (document.hidden || !last) return;

  // The chart leaves the first screen to an incident that its clients have not seen. The classes are set before the chart is measured.
  const isOld = Math.abs(present - last.at) > RECENT_MS * 1000; // the series can lack the incidents since then
  const isPast = !run() && (isOld || [...series.incidents.values()].some((incident) => incident.at > last.at));
  document.body.classList.toggle("with-chart", !isPast);
  document.body.classList.toggle("with-past-chart", isPast);
  // On the first screen, the chart has only the operations and the outages.
  const isSplit = !isPast && !document.body.classList.contains("presenting") && matchMedia("(min-width: 1180px)").matches;
  document.body.classList.toggle("with-latency", isSplit);
  const to = run() ? Math.max(last.at, present) : last.at;
  const [zoom, levels] = document.body.classList.contains("presenting") ? [1.4, 5] : [1, at("chart").clientWidth < 600 ? 3 : undefined];
  const stated = series.outages.at(-1); // by the header while it lasts, and by the verdict afterwards
  const first = series.points.find((point) => point.at > to - SHOWN_US) ?? last; // an earlier run of the clients may be too old
  const view = { from: Math.max(to - SHOWN_US, Math.min(first.since, to - SHOWN_LEAST_US)), to, zero: -ahead, width: Math.max(at("chart").clientWidth / zoom, 300), levels, stated, chosen };
  showChart(at("chart"), series, { ...view, panels: isSplit ? ["rate", "failures"] : undefined });
  if (isSplit) showChart(at("latency-chart"), series, { ...view, panels: ["latency"], width: Math.max(at("latency-chart").clientWidth, 300) });
  if (!run()) return;
  setText(at("traffic-now"), `${Math.round(last.rate).toLocaleString("en")} per second${last.median === null ? ", no response" : ""}`);
}

/** Shows the button, and from then on the chart. switched(text, date) is called when the button has started or stopped the clients. */
export function beginTraffic(switched) {
  onSwitched = switched;
  withCommands(at("traffic-switch"), { lines: () => [`traffic --${OPTIONS.replace("=", " ")}`] }).addEventListener("click", startOrStop);
  read("timeline", { last: INCIDENTS }).then(markIncidents, () => {});
  read("timeline", { samples: RECORDED }).then((samples) => (samples.forEach(addToRuns), addRecorded(series, samples)), () => {}); // without records, the chart begins now
}
