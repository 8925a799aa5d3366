// The top card: the last thing that has happened, or the episode that the user has selected, and its effect on clients.
import { hasOutage } from "./episodes.js";
import { lengthOf } from "./incidents.js";
import { describeLosses, hasLoss, lossesIn } from "./losses.js";
import { isLost } from "./model.js";
import { describeClients } from "./service_verdict.js";
import { drawServiceOutput, isServiceCrash } from "./services.js";
import { isOfService, withServices } from "./sessions.js";
import { at, duration, html, prose, timeOfDay } from "./show.js";
import { trafficRanAt } from "./traffic.js";
import { drawChange } from "./verdict.js";

/** @typedef {import("./episodes.js").Episode} Episode */
/** @typedef {import("./episodes.js").Incident} Incident */
/** @typedef {import("./present.js").State} State */
/** @typedef {ReturnType<typeof describeClients>} Clients */

const card = /** @type {HTMLElement} */ (at("latest"));

/** Returns a sentence about the election that a silent fault will cause; "" if no server waits for a timeout.
 * @param {State} present */
function describeDueElection({ servers, leader, stopped, cluster }) {
  if (!cluster?.sync_limit_ms || cluster.attached) return "";
  const limit = `within syncLimit (${duration(cluster.sync_limit_ms * 1000).replace(".0 s", " s")})`;
  const active = [...servers.values()].filter(({ serving, state }) => serving && state !== "paused");
  const waiting = active.filter((server) => {
    const own = servers.get(server.leader ?? leader ?? NaN);
    return own && own !== server && (own.state === "paused" || isLost(own, server) || isLost(server, own));
  });

  if (!stopped) return waiting.length > 0 ? `disconnected followers start an election ${limit}` : "";
  if (waiting.length > 0) return `the other servers detect the fault ${limit} and then start an election`;
  const isAlone = active.some(({ id }) => id === leader) && cluster.quorum.running < cluster.quorum.needed;
  return isAlone ? `the leader steps down ${limit}` : "";
}

/** Returns true if the verdict of an incident is only about the connection or the end of one session.
 * @param {Incident} incident */
function isAboutSession({ verdict, facts, writes }) {
  const hasInterruptedRequest = writes.length > 0 || facts.some(({ fact }) => fact === "hit");
  return verdict?.cause === "lost-session" || (verdict?.cause === "lost-connection" && !hasInterruptedRequest);
}

/** Returns the sentences about the effect of an incident on clients. An outage that lasts affects every client, even if no server has
 * reported a request.
 * @param {Incident} incident
 * @param {State} present
 * @param {boolean} isLast The state of the ensemble results from this incident.
 * @param {boolean} hasLines The card has lines about the clients, which replace a verdict about one session. */
function describeEffect(incident, present, isLast, hasLines) {
  const { verdict, over, outages, kind } = incident;
  const { all = 0, counted, running = 0, needed = 0 } = present.cluster?.quorum ?? {};
  const lasts = !over && Boolean(present.stopped);
  const cause = running < needed ? `there is no quorum (${running} of ${all} ${counted} run, ${needed} needed)` : outages.at(-1)?.text;
  const crashes = incident.facts.filter((event) => isServiceCrash(event) && event.t !== incident.t).map(({ says }) => says ?? "");
  const effects = [lasts && cause ? `No client can write, because ${cause}` : "", ...new Set(crashes),
    hasLines && isAboutSession(incident) ? "" : withServices(verdict?.text ?? "")].filter(Boolean);
  const isUntouched = kind === "boot" && effects.length === 0 && !hasLines;

  const losses = present.cluster?.lost_writes;
  const lost = isLast && !hasLoss(incident) ? describeLosses(losses ? [losses] : []) : "";
  return [
    ...effects,
    isUntouched ? "Inject a fault. This card then shows what happened to the requests of your service, and what to change" : "",
    lost && `From an earlier incident: ${lost.replace("At least", "at least")}`,
    isLast ? describeDueElection(present) : "",
  ].filter(Boolean);
}

/** Returns what the user must change; "" if nothing. The clients of `traffic` are not the user's code. While they run, an incident needs
 * the session of another program, unless it has lost writes. The remedy for a lost connection is to repeat a request, so it needs one that
 * was interrupted.
 * @param {Incident} incident */
function remedyOf(incident) {
  const { user_verdict: verdict, facts, writes, at: began } = incident;
  if (verdict?.cause === "lost-connection" && !facts.some(({ fact }) => fact === "hit")) return "";

  const affected = [...facts.filter(({ fact }) => !["session-opened", "session-closed"].includes(fact)), ...writes];
  const isOnlyTraffic = trafficRanAt(Date.parse(began)) && !affected.some(({ session }) => isOfService(session));
  return isOnlyTraffic && !hasLoss(incident) ? "" : (verdict?.remedy ?? "");
}

/** Returns an incident with the verdict about the user's clients if that has a remedy, because the remedy must follow its own effect.
 * @param {Incident} [incident] */
const withUserVerdict = (incident) => (incident && remedyOf(incident) ? { ...incident, verdict: incident.user_verdict ?? null } : incident);

/** Returns the time from the previous command to the exit of a service; "" if the episode is no such exit, or follows no command.
 * @param {Episode} episode */
function describeExitDelay({ first, previous, incidents }) {
  const isExit = incidents[0]?.facts.some(({ t, fact, change }) => t === first.t && fact === "service" && change === "exited");
  return isExit && previous?.command ? `It exited ${duration(first.t - previous.t)} after \`${previous.command}\`` : "";
}

/** Returns the texts of the card.
 * @param {Episode} episode
 * @param {State} present
 * @param {boolean} isLast
 * @param {Clients} clients */
function describe(episode, present, isLast, { lines, otherCount }) {
  const { first, last, incidents } = episode;
  const outage = incidents.filter(hasOutage).at(-1);
  // The verdict of an exit would describe another client, which the previous fault has disconnected.
  const delay = describeExitDelay(episode);
  const judged = withUserVerdict(incidents.find(hasLoss) ?? (delay ? outage : (incidents.find(({ verdict }) => verdict) ?? outage ?? incidents.at(0))));
  const { service = "", output = "" } = incidents.flatMap(({ facts }) => facts).filter(isServiceCrash).at(-1) ?? {};

  // The verdict of the incident names the session of a single client. Its remedy would blame each service, whatever that has done.
  const hasLines = lines.length > 0 || otherCount > 1;
  const general = judged && !(lines.length > 0 && isAboutSession(judged)) ? remedyOf(judged) : "";
  const remedies = new Set([general, ...lines.map(({ cause = "" }) => incidents[0]?.remedies?.[cause])].filter(Boolean));
  return {
    hasLines,
    crash: { service, output },
    title: describeLosses(incidents.flatMap(lossesIn)) || (isLast ? "Verdict" : "Earlier incident"),
    isLoss: incidents.some(hasLoss),
    time: timeOfDay(last.at),
    command: last.command,
    headline: last.what,
    length: outage?.over ? lengthOf(outage, false) : "", // the header shows an outage that lasts
    isDiscarded: judged !== undefined && judged.writes.length > 0 && judged.writes.every(({ fate }) => fate === "discarded"),
    effect: [...(last === first ? [] : [`Before that: ${first.what}`]), delay, ...(judged ? describeEffect(judged, present, isLast, hasLines) : [])].filter(Boolean),
    remedy: [...remedies].join(" "),
  };
}

const LINES_IN_FULL = 3; // more lines are smaller and shorter, so that each needs one row
// The remedy follows the services that need it. The other lines come last, so only they scroll out of a full card.
const [failedList, otherList] = [html("ul", { class: "clients" }), html("ul", { class: "clients" })];

/** Updates the items of a list in their place, because their durations change while the user reads or clicks the card.
 * @param {HTMLElement} list
 * @param {HTMLElement[]} items */
function updateItems(list, items) {
  for (const [i, item] of items.entries()) {
    const old = list.children[i];
    if (!old) list.append(item);
    else if (!old.isEqualNode(item)) old.replaceWith(item);
  }
  while (list.children.length > items.length) list.lastChild?.remove();
}

/** @param {Clients} clients */
function showClientLines({ lines, others }) {
  const isMany = lines.length > LINES_IN_FULL;
  for (const list of [failedList, otherList]) list.classList.toggle("many", isMany);
  const drawLine = (/** @type {import("./service_lines.js").Line} */ { name, text, cause }) =>
    html("li", { class: cause ? "bad" : null, "data-service": name }, html("b", {}, name), ` ${isMany ? text.replace(" ephemeral znode", " znode") : text}`);
  updateItems(failedList, lines.filter(({ cause }) => cause).map(drawLine));
  updateItems(otherList, [...lines.filter(({ cause }) => !cause).map(drawLine), ...(others ? [html("li", {}, ...prose(others))] : [])]);
}

let drawn = "";

/** Shows an episode in the top card.
 * @param {Episode} episode
 * @param {State} present
 * @param {boolean} isLast No episode follows it.
 * @param {number} now By the clock of events.
 * @param {() => HTMLElement} drawReplayButton Is called if the episode has an outage that has ended. */
export function showLatest(episode, present, isLast, now, drawReplayButton) {
  const clients = describeClients(episode.incidents, present, now);
  const texts = describe(episode, present, isLast, clients);
  const key = JSON.stringify([episode.key, texts, clients.lines.length]);
  showClientLines(clients);
  if (key === drawn) return;
  drawn = key;

  const { title, isLoss, time, command, headline, length, isDiscarded, effect, hasLines, remedy, crash } = texts;
  const heading = html("h2", {}, `${title} `, html("time", {}, time), " ", command ? html("code", { class: "word" }, command) : null);
  const marks = [length ? html("span", { class: "badge" }, length) : null, " ", isDiscarded ? html("span", { class: "discard" }, "write discarded") : null];
  card.classList.toggle("with-loss", isLoss);
  card.replaceChildren(
    html("div", { class: "title" }, heading, length ? drawReplayButton() : null),
    html("p", { class: "headline" }, ...prose(headline), " ", ...marks),
    html("p", { class: "effect" }, ...effect.flatMap((text) => prose(`${text}. `, /^(the|session|service|disconnected) /.test(text)))),
    hasLines ? failedList : "",
    remedy ? drawChange(remedy) : "",
    hasLines ? otherList : "",
    crash.output ? drawServiceOutput(crash.service, crash.output) : "");
  card.querySelector("pre")?.scrollTo(0, 1e6); // an error is at the end of the output
}
