// A report: the page with the data of report.h inside, instead of a running ensemble.
import { withPastTitles } from "../commands.js";
import { beginFrames } from "../frames.js";
import { drawIncident } from "../incidents.js";
import { findMoment, formatIncident, formatMoment, parseMoment } from "./moment.js";
import { drawOutageReport } from "./outage.js";
import { drawRecovery, firstCell, selectCell } from "./recovery.js";
import { Stage } from "../stage.js";
import { showRecorded } from "../chart.js";
import { recordedSeries } from "../series.js";
import { drawRecordedServices } from "../services.js";
import { at, copyText, duration, html, plainText, prose, setText, setZone } from "../show.js";
import { drawVerdict } from "../verdict.js";

const { name, verdict, test, explored, recovery, zone = null, incidents: recordedIncidents, samples = [] } = JSON.parse(at("recorded").textContent);
const incidents = withPastTitles(recordedIncidents ?? (recovery && firstCell(recovery)?.incidents) ?? []);
let trial = recovery ? recovery.cells.indexOf(firstCell(recovery)) + 1 : 0; // the number of the cell of these incidents
const incidentLink = ({ incident }) => formatIncident(trial, incident);
setZone(verdict?.outage?.zone ?? zone);
const stage = new Stage(() => {});
const traffic = recordedSeries(incidents, samples);

/** Shows what the clients experienced, if `traffic` was running. */
function showClients() {
  at("traffic").hidden = false; // the chart is as wide as its element
  at("traffic").hidden = samples.length === 0 || !showRecorded(at("chart"), traffic, stage.replay.incident);
}

/** Selects an incident, and plays it from its beginning. */
function play(incident) {
  stage.play(incident);
  showClients();
}

/** Plays the incident whose button was clicked. The report itself opens at its beginning. */
function choose(incident) {
  play(incident);
  stage.show();
}

/** Replaces the incidents by those of a cell of `torture --recovery`, and plays the first one. */
function showIncidentsOf(cell) {
  trial = recovery.cells.indexOf(cell) + 1;
  const own = withPastTitles(cell.incidents);
  incidents.splice(0, incidents.length, ...own);
  for (const id of ["stage", "happened"]) at(id).hidden = own.length === 0;
  at("incidents").replaceChildren(...own.map((incident) => drawIncident(incident, choose, { opened: new Set([incident.incident]), link: incidentLink(incident) })));
  if (own.length > 0) play(own[0]);

  // A reload opens the trial that the address names. A link into this trial keeps its event.
  if (parseMoment(location.hash)?.trial !== trial) history.replaceState(null, "", formatIncident(trial, own[0]?.incident ?? 1));
}

/** Shows the event that the address names. */
function openMoment() {
  const moment = parseMoment(location.hash);
  if (recovery && moment?.trial && moment.trial !== trial) selectCell(recovery.cells[moment.trial - 1]);
  const incident = incidents.find((one) => one.incident === moment?.incident);
  if (!incident) return;
  play(incident);
  const index = moment.us === null ? -1 : findMoment(stage.replay.eventTimes(), moment);
  if (index < 0) {
    stage.replay.seek(stage.replay.length);
    return at(`i${incident.incident}`).scrollIntoView();
  }
  stage.replay.pauseAt(index);
  at("stage").scrollIntoView({ block: "nearest" });
}

/** Pauses, and copies the link to the event that is shown. The address bar gets it, too, because a browser may deny the clipboard. */
function copyMoment() {
  const { replay } = stage;
  const index = replay.shownEvent();
  replay.playing = false;
  history.replaceState(null, "", index < 0 ? incidentLink(replay.incident) : formatMoment(incidentLink(replay.incident), replay.eventTimes(), index));
  copyText(at("replay-link"), location.href);
}

/** Draws a text that can be long, scrolled to its end. */
function drawOutput(title, text, open) {
  const lines = html("pre", { class: "quoted", tabindex: 0, "aria-label": title }, text);
  return text ? html("details", { open, ontoggle: () => (lines.scrollTop = lines.scrollHeight) }, html("summary", {}, html("span", {}, ...prose(title))), lines) : null;
}

/** Draws what the test of `run` has printed, and the answer of `why` at its end. A text is closed if the verdict already has its
 * essence. */
const drawTest = ({ exit, script_exit: scriptExit, took_us: took, output, script_output: scriptOutput, why, engine, services }) =>
  html("section", { id: "test", "aria-label": "Test" }, html("h2", {}, `The test took ${duration(took)}${engine ? ` with the engine ${engine}` : ""}`),
    drawOutput("Last output of the command", output, exit !== 0 && !verdict?.error), drawOutput("Last output of the fault script", scriptOutput, scriptExit !== 0 && !verdict?.error),
    drawOutput("Services at the end of the test", services, true), drawOutput("Output of `why` after the test", why, false));

/** Lists the result of each fault of `explore` or `drill`, with links to the findings. */
const drawResults = (results) =>
  html("section", { class: "results" }, html("h2", {}, "All results"), html("table", { class: "rows" }, ...results.map(({ name: fault, result, finding }) =>
    html("tr", { class: finding ? "finding" : "" }, html("td", {}, finding ? html("a", { href: `#f${finding}` }, fault) : fault), html("td", {}, ...prose(result))))));

const findings = (explored?.findings ?? []).map((finding, i) => drawVerdict(finding, `f${i + 1}`));
const results = explored?.results.length > 0 && drawResults(explored.results);
const unchecked = explored?.unchecked && html("section", { id: "unchecked" }, html("h2", {}, "Limits of this exploration"), html("pre", {}, explored.unchecked));

document.title = verdict ? plainText(verdict.headline) : explored ? `explore: ${name}` : `Timeline of ${name}`;
at("latest").before(...[
  verdict && (verdict.outage ? drawOutageReport(verdict) : drawVerdict(verdict, "verdict")), test && drawTest(test), drawRecordedServices(incidents),
  ...(recovery ? drawRecovery(recovery, showIncidentsOf) : []),
  ...(explored?.tool === "drill" ? [results, ...findings] : [...findings, unchecked, results]),
].filter(Boolean));
document.body.classList.add("report");
for (const id of ["writes", "older", "replay-live"]) at(id).hidden = true;
for (const id of ["data", "chosen", "services", "why", "connect", "election", "logs", "strip", "latency", "traffic-now", "sharing"]) at(id).remove();
setText(at("name"), test ? "run" : explored ? `${explored.tool ?? "explore"} -- ${name}` : name);
at("incidents").classList.add("all");
incidents.reverse();
const OPENED = 10; // incidents whose details are shown at first
const opened = new Set(incidents.slice(0, OPENED).map((incident) => incident.incident));
at("incidents").replaceChildren(...incidents.map((incident) => drawIncident(incident, choose, { opened, link: incidentLink(incident) })));

if (incidents.length > 0) {
  // Shows the state after the incident of the verdict, or else after the last one.
  play(incidents.find((one) => one.incident === (verdict?.incident ?? verdict?.outage?.incident)) ?? incidents[0]);
  addEventListener("resize", showClients);
  stage.replay.seek(stage.replay.length);
  at("replay-link").hidden = false;
  at("replay-link").addEventListener("click", copyMoment);
  addEventListener("hashchange", openMoment);
  openMoment();
  beginFrames((_, elapsed) => {
    stage.advance(elapsed);
    return stage.replay.playing;
  });
} else {
  for (const id of ["stage", "present"]) at(id).hidden = true;
  at("traffic").remove();
  at("happened").hidden = Boolean(explored || verdict?.outage);
  setText(at("figures"), explored?.summary ?? "");
  at("incidents").replaceChildren(html("li", {}, "There are no incidents in this time."));
}
