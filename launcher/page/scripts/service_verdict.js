// The lines about services on the live page. It adds to the sessions of an incident what only the present shows: the state of each
// service, and the time without a connection.
import { comparisonOf, connectionLosses, lossesByService, otherClientsLine, serviceLine } from "./service_lines.js";
import { serviceOfSession } from "./sessions.js";

/** @typedef {import("./service_lines.js").Loss} Loss */
/** @typedef {import("./episodes.js").Incident} Incident */
/** @typedef {import("./present.js").State} State */

const RECONNECT_WITHIN_US = 5e6; // while a server accepts the service
const BACKOFF_MOST_US = 120e6; // some clients double their pauses, so they get the length of an outage, up to this time
const REPAIRS = ["heal", "resume", "start", "restart"]; // the kinds of incident after which a waiting service can reconnect

/** @type {Incident[]} */
let incidents = []; // oldest first
/** @type {Map<Incident, Loss[]>} */
let losses = new Map();
/** @type {Map<string, string>} */
let services = new Map(); // by session, for those of the incidents
/** @type {Map<string | undefined, number>} */
let starts = new Map(); // the time of the last start of each service

/** @param {string} session */
const serviceOf = (session) => services.get(session) ?? serviceOfSession(session);

/** Stores the incidents that the page has read.
 * @param {Incident[]} recent Oldest first. */
export function takeServiceIncidents(recent) {
  incidents = recent;
  losses = new Map(recent.map((incident) => [incident, connectionLosses(incident)]));
  starts = new Map(recent.flatMap(({ facts }) => facts).filter(({ change }) => change === "started").map(({ service, t }) => [service, t]));
  services = new Map(recent.flatMap(({ sessions = [] }) => sessions).flatMap(({ session, service, successor }) =>
    (service ? [session, successor?.session ?? session].map((id) => /** @type {[string, string]} */ ([id, service])) : [])));
}

/** Returns true if the last process of a service had exited before this time.
 * @param {?string} name
 * @param {number} time */
function hadExited(name, time) {
  const isOfProcess = (/** @type {import("./episodes.js").Event} */ { service, change = "", t }) =>
    service === name && t < time && ["started", "exited", "lost"].includes(change);
  return (incidents.flatMap(({ facts }) => facts).filter(isOfProcess).at(-1)?.change ?? "started") !== "started";
}

/** Returns true if an incident can let a service reconnect: it repairs the ensemble while the service has a process, or it starts or
 * resumes that service.
 * @param {Incident} incident
 * @param {?string} name */
function releases({ kind, t, facts }, name) {
  if (kind === "service") return facts.some((event) => event.t === t && event.service === name);
  return REPAIRS.includes(kind) && !hadExited(name, t);
}

/** Returns the losses that an episode shows: its own, and the earlier ones that it could end.
 * @param {Incident[]} shown */
function lossesFor(shown) {
  const earlier = incidents.filter(({ incident }) => incident < shown[0]?.incident).flatMap((incident) => losses.get(incident) ?? []);
  const isOpen = (/** @type {Loss} */ { service, until }) => service && (until ?? Infinity) > shown[0].t && releases(shown[0], service);
  return [...earlier.filter(isOpen), ...shown.flatMap((incident) => losses.get(incident) ?? connectionLosses(incident))];
}

/** Returns true if nothing has prevented a service from reconnecting for long enough.
 * @param {string} name
 * @param {number} since The time of its loss.
 * @param {State} present
 * @param {number} now */
function hasHadTime(name, since, { stopped, cluster }, now) {
  const outageEnds = incidents.flatMap(({ t, outages }) => outages.map(({ since_us: begin, lasted_us: length }) => t + begin + (length ?? 0)));
  const freeSince = Math.max(since, ...outageEnds, ...incidents.filter((incident) => releases(incident, name)).map(({ t }) => t));
  const patience = Math.max(RECONNECT_WITHIN_US, Math.min(freeSince - since, BACKOFF_MOST_US));
  return !stopped && cluster?.broken.length === 0 && now - freeSince >= patience;
}

/** Returns what the present shows about a service with these losses.
 * @param {import("./services.js").Service} service
 * @param {Loss[]} own
 * @param {State} present
 * @param {number} now
 * @returns {import("./service_lines.js").Knowledge} */
function knowledgeOf({ name, state, lazy }, own, present, now) {
  const since = Math.min(...own.map((loss) => loss.since));
  const isOther = (/** @type {string} */ id) => serviceOf(id) === name && !own.some(({ session, isKept }) => session === id && !isKept);
  const hasOtherSession = [...present.sessions].some(([id, server]) => server !== null && isOther(id));
  return { state, waited: now - since, isLate: !lazy && hasHadTime(name, since, present, now), hasOtherSession };
}

/** Returns the running services that have not reconnected, by the rules of the verdict. The value is true if the service has had the time.
 * @param {State} present
 * @param {number} now By the clock of events.
 * @returns {Map<string, boolean>} */
export function absentServices(present, now) {
  // A new process has not lost the connections of an earlier one.
  const ofPresentProcess = [...losses.values()].flat().filter(({ service, since }) => service && since >= (starts.get(service) ?? 0));
  return new Map([...lossesByService(ofPresentProcess)].flatMap(([name, own]) => {
    const service = present.cluster?.services?.find((row) => row.name === name);
    if (service?.state !== "running") return [];

    const known = knowledgeOf(service, own, present, now);
    return serviceLine(name, own, undefined, known).isAway && !known.hasOtherSession ? [[name, known.isLate]] : [];
  }));
}

/** @param {import("./service_lines.js").Line} line */
const urgencyOf = ({ cause, isAway }) => 2 * Number(Boolean(cause)) + Number(Boolean(isAway));

/** Returns the lines about the services of an episode, the urgent ones first, and the line and the number of the other clients.
 * @param {Incident[]} shown The incidents of the episode.
 * @param {State} present
 * @param {number} now By the clock of events. */
export function describeClients(shown, present, now) {
  const all = lossesFor(shown);
  const lines = [...lossesByService(all)].map(([name, own]) => {
    const service = present.cluster?.services?.find((row) => row.name === name);
    return serviceLine(name, own, comparisonOf(name, shown), service && knowledgeOf(service, own, present, now));
  });

  return {
    lines: lines.sort((a, b) => urgencyOf(b) - urgencyOf(a)),
    others: otherClientsLine(all),
    otherCount: new Set(all.filter(({ service }) => !service).map(({ session }) => session)).size,
  };
}
