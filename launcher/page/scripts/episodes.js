// Episodes: the entries of the strip of incidents. An episode is one thing that has happened, as a user counts it. It contains an
// incident and those that are only its consequences. An action of the page that causes no incident is an episode without one. Pure.
import { nameServers } from "./show.js";

/**
 * @typedef {{fact: string, sid: number, t: number, op?: number, verb?: string, command?: string, text?: string, session?: string,
 *   count: number, exact: boolean}} Event Only "writes-lost" has `count` and `exact`.
 */
/**
 * @typedef {{incident: number, t: number, at: string, kind: string, what: string, over: boolean, writes_stopped: boolean, facts: Event[],
 *   verdict: ?{text: string, remedy?: string}, writes: {fate: string, session: string}[], outages: {text: string}[]}} Incident
 *   An object of `timeline --json`.
 */
/** @typedef {{t: number, at: Date, what: string, command?: string}} Action t: its time by the clock of events. */
/**
 * @typedef {{key: string, first: Action, last: Action, incidents: Incident[]}} Episode
 *   last: differs from `first` if another command has acted during the incident, such as `heal` during an outage.
 */

/** The events by which a command acts on a server. */
const ACTS = ["started", "resumed", "paused", "killed", "stopped"];

/** Returns true if an incident has interrupted the writes. The time before the first leader does not count.
 * @param {Incident} incident */
export const hasOutage = ({ writes_stopped: stopped, kind }) => stopped && kind !== "boot";

/** Returns the first event of the command that has caused an incident.
 * @param {Incident} incident */
const causeOf = ({ t, facts }) => facts.find((event) => event.t === t && event.op);

/** Returns true if an incident is only a consequence of an episode: a server exits because it cannot load its data, or it starts or
 * stops because the membership changes.
 * @param {Episode} episode
 * @param {Incident} incident */
function continues({ incidents }, incident) {
  const [first] = incidents;
  const before = incidents.flatMap(({ facts }) => facts);
  const { sid } = incident.facts.find(({ fact }) => fact === "exited") ?? {};
  if (incident.kind === "crash") return before.filter((event) => event.sid === sid && ["started", "load-failed"].includes(event.fact)).at(-1)?.fact === "load-failed";

  if (!["add", "remove"].includes(first.kind)) return false;
  const { command = "" } = causeOf(incident) ?? {};
  const isOwnCommand = command.split(" ")[0] === incident.kind;
  const isSameCommand = command === causeOf(first)?.command && incident.facts.every(({ fact }) => fact !== "reconfig");
  return isOwnCommand ? isSameCommand : ["start", "stop"].includes(incident.kind);
}

/** Returns the action with which an incident begins. The title of `lose-data` describes only its beginning, so its result replaces it.
 * @param {Incident} incident
 * @returns {Action} */
function firstAction(incident) {
  const cause = causeOf(incident);
  const reports = incident.kind === "lose-data" ? incident.facts.filter(({ fact, op }) => fact === "fault" && op === cause?.op) : [];
  return { t: incident.t, at: new Date(incident.at), what: reports.at(-1)?.text ?? incident.what, command: cause?.command };
}

/** Returns the last command that has acted during an incident without causing it, or null. The cause of the next incident is omitted,
 * because a command such as `kill --outage` prepares its fault before that incident begins.
 * @param {Incident} incident
 * @param {Incident} [next]
 * @returns {?Action} */
function laterAction(incident, next) {
  const isLater = (op = 0) => op > (causeOf(incident)?.op ?? 0) && !(next && op === causeOf(next)?.op);
  const acts = incident.facts.filter(({ fact, op }) => isLater(op) && (fact === "fault" || ACTS.includes(fact)));
  const newest = Math.max(...acts.map(({ op = 0 }) => op));
  const events = acts.filter(({ op }) => op === newest);
  if (events.length === 0) return null;

  const [{ t, command }] = events;
  const act = ACTS.find((name) => events.some(({ fact }) => fact === name));
  const names = nameServers(events.filter(({ fact }) => fact === act).map(({ sid }) => sid));
  const what = events.find(({ fact }) => fact === "fault")?.text ?? `${names} ${act}`;
  return { t, at: new Date(Date.parse(incident.at) + (t - incident.t) / 1000), what, command };
}

/** Returns the episodes, oldest first.
 * @param {Incident[]} incidents Oldest first.
 * @param {Action[]} actions Those of the page that have caused no incident. */
export function episodesOf(incidents, actions) {
  /** @type {Episode[]} */
  const episodes = [];
  for (const [i, incident] of incidents.entries()) {
    const previous = episodes.at(-1);
    const first = firstAction(incident);
    const episode = previous && continues(previous, incident) ? previous : { key: `i${incident.incident}`, first, last: first, incidents: [] };
    if (episode !== previous) episodes.push(episode);
    episode.incidents.push(incident);
    episode.last = laterAction(incident, incidents[i + 1]) ?? episode.last;
  }

  // An outage that lasts stays the last episode. Incidents of an earlier run have another clock, so the order is that of the dates.
  for (const action of actions) {
    const next = episodes.findIndex(({ last, incidents: own }, k) => last.at > action.at || (k === episodes.length - 1 && own.at(-1)?.over === false));
    episodes.splice(next < 0 ? episodes.length : next, 0, { key: `a${action.t}`, first: action, last: action, incidents: [] });
  }
  return episodes;
}
