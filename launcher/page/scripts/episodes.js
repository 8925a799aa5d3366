// Episodes: the entries of the strip. An episode is one command, or one event without a command, such as a crash. It contains the
// incidents of all its steps and consequences. A command that causes no incident is an episode without one. Pure.
import { causeOf, inPastTense, isStepOf, stepOf } from "./commands.js";
import { nameServers } from "./show.js";

/**
 * @typedef {{fact: string, sid: number, t: number, op?: number, verb?: string, command?: string, text?: string, session?: string,
 *   at?: string, says?: string, service?: string, change?: string, output?: string, count: number, exact: boolean}} Event
 *   Only "writes-lost" has `count` and `exact`.
 */
/** @typedef {{text: string, cause?: string, remedy?: string}} Verdict */
/**
 * @typedef {{incident: number, t: number, at: string, kind: string, what: string, over: boolean, writes_stopped: boolean, facts: Event[],
 *   verdict: ?Verdict, user_verdict?: ?Verdict, has_services?: boolean, writes: {fate: string, session: string}[],
 *   outages: {text: string, since_us: number, lasted_us: ?number}[], sessions?: import("./service_lines.js").Session[],
 *   lost_znodes?: import("./service_lines.js").Comparison[], remedies?: Record<string, string>}} Incident
 *   An object of `timeline --json`, with the fields for the page.
 */
/**
 * @typedef {{t: number, at: Date, what: string, command?: string, armed?: string, step?: number, isByTimer?: boolean}} Action
 *   t: its time by the clock of events. armed: the verb of a fault that waits for a step. step: its number in a rolling restart.
 *   isByTimer: it ends a `--for`.
 */
/**
 * @typedef {{key: string, first: Action, last: Action, previous?: Action, incidents: Incident[]}} Episode
 *   last: the action that the cards explain. first: an earlier action that explains it, or else the same. That is the fault which
 *   `--for` has reverted, or the fault during whose outage the command has acted. previous: the last action of the episode before it.
 */

/** The events by which a command acts on a server. */
const ACTS = ["started", "resumed", "paused", "killed", "stopped"];

/** Returns true if an incident has interrupted the writes. The time before the first leader does not count.
 * @param {Incident} incident */
export const hasOutage = ({ writes_stopped: stopped, kind }) => stopped && kind !== "boot";

/** Returns true if an incident is the exit of a server that an episode has started, and that cannot load its data.
 * @param {Episode} episode
 * @param {Incident} incident */
function isFailedStart({ incidents }, { kind, facts }) {
  const { sid } = facts.find(({ fact }) => fact === "exited") ?? {};
  const before = incidents.flatMap((incident) => incident.facts);
  return kind === "crash" && before.filter((event) => event.sid === sid && ["started", "load-failed"].includes(event.fact)).at(-1)?.fact === "load-failed";
}

/** Returns true if an incident is the end of the time that the command of an episode has set with `--for`.
 * @param {Episode} episode
 * @param {Incident} incident */
function isReversal({ first, last }, incident) {
  const cause = causeOf(incident);
  const isOfServers = cause !== undefined && !cause.command && ["heal", "restart", "start", "resume"].includes(incident.kind);
  const { service, change = "" } = incident.facts.find(({ t, fact }) => t === incident.t && fact === "service") ?? {};
  const isOfService = !cause && ["started", "resumed"].includes(change) && (first.command ?? "").split(/[ ,]/).includes(`service:${service}`);
  return (isOfServers || isOfService) && first === last && / --for[ =]/.test(first.command ?? "");
}

/** Returns the action with which an incident begins. The title of `lose-data` describes only its beginning, so its result replaces it.
 * @param {Incident} incident
 * @returns {Action} */
function firstAction(incident) {
  const cause = causeOf(incident);
  const reports = incident.kind === "lose-data" ? incident.facts.filter(({ fact, op }) => fact === "fault" && op === cause?.op) : [];
  return { t: incident.t, at: new Date(incident.at), what: reports.at(-1)?.text ?? incident.what, command: cause?.command };
}

/** Returns the actions that have happened during an incident without causing it, oldest first. The cause of the next incident is omitted,
 * because a command such as `kill --outage` prepares its fault before that incident begins.
 * @param {Incident} incident
 * @param {Incident} [next]
 * @returns {Action[]} */
function laterActions(incident, next) {
  const isLater = (op = 0) => op > (causeOf(incident)?.op ?? 0) && !(next && op === causeOf(next)?.op);
  const acts = incident.facts.filter(({ fact, op }) => isLater(op) && ["fault", "service", ...ACTS].includes(fact));

  return [...new Set(acts.map(({ op }) => op))].map((op) => {
    const events = acts.filter((event) => event.op === op);
    const [{ t, command }] = events;
    const fault = events.find(({ fact }) => fact === "fault");
    const act = ACTS.find((name) => events.some(({ fact }) => fact === name));
    const names = nameServers(events.filter(({ fact }) => fact === act).map(({ sid }) => sid));
    const done = act ? `${names} ${act}` : (events[events.length - 1].says ?? "");
    const what = fault?.text ? inPastTense(fault.text, incident.facts.filter((event) => event.t >= t)) : done;
    const at = new Date(Date.parse(incident.at) + (t - incident.t) / 1000);
    const isByTimer = !command && events[0].fact !== "service"; // the start of a service never names its command
    return { t, at, what, command, isByTimer, armed: fault?.at && fault.verb, step: stepOf(fault)?.number };
  });
}

/** Returns the title of a rolling restart: its result, or else its present step.
 * @param {Incident[]} steps */
function describeRolling(steps) {
  const last = steps[steps.length - 1];
  const step = stepOf(causeOf(last));
  const [, change] = last.what.match(/^zoo\d+ restarted(.*) \(/) ?? [];
  const isComplete = step !== null && step.number === step.all && step.all > 1 && change !== undefined;
  return isComplete ? `${step.all} servers restarted one by one${change}` : last.what;
}

/** Adds an incident to an episode if it is a step or a consequence of its command. Returns false if it is not.
 * @param {Episode} episode
 * @param {Incident} incident */
function extend(episode, incident) {
  const { first, last, incidents } = episode;
  const action = { ...firstAction(incident), command: last.command };
  if (last.armed === incident.kind && !causeOf(incident)) {
    Object.assign(episode, { first: action, last: action, incidents: [incident] });
    return true;
  }

  const isStep = first === last && incidents.length > 0 && isStepOf(incidents[0], incident);
  if (isReversal(episode, incident)) episode.last = action;
  else if (!isStep && !isFailedStart(episode, incident)) return false;
  incidents.push(incident);
  if (isStep && incidents[0].kind === "restart") first.what = describeRolling(incidents);
  return true;
}

/** Returns the episodes, oldest first.
 * @param {Incident[]} incidents Oldest first.
 * @param {Action[]} actions Those of the page that have caused no incident. */
export function episodesOf(incidents, actions) {
  /** @type {Episode[]} */
  const episodes = [];
  for (const [i, incident] of incidents.entries()) {
    const first = firstAction(incident);
    const isExtension = episodes.length > 0 && extend(episodes[episodes.length - 1], incident);
    if (!isExtension) episodes.push({ key: `i${incident.incident}`, first, last: first, previous: episodes.at(-1)?.last, incidents: [incident] });

    // A command during an outage shares the incident of that outage.
    for (const last of laterActions(incident, incidents[i + 1])) {
      const previous = episodes[episodes.length - 1];
      const key = `c${last.t}`;
      if (last.isByTimer || (last.step ?? 1) > 1) previous.last = { ...last, command: previous.last.command };
      else if (last.armed || !incident.writes_stopped) episodes.push({ key, first: last, last, incidents: [] });
      else episodes.push({ key, first, last, incidents: [incident] });
    }
  }

  // An outage that lasts stays the last episode. Incidents of an earlier run have another clock, so the order is that of the dates.
  for (const action of actions) {
    const next = episodes.findIndex(({ last, incidents: own }, k) => last.at > action.at || (k === episodes.length - 1 && own.at(-1)?.over === false));
    episodes.splice(next < 0 ? episodes.length : next, 0, { key: `a${action.t}`, first: action, last: action, incidents: [] });
  }
  return episodes;
}
