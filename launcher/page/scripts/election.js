// The section beside the diagram that explains an election: why its winner was elected, and its steps. During a replay, the step
// that the diagram shows is marked.
import { isId } from "./model.js";
import { at, duration, html, prose, timeOfDay } from "./show.js";

/** @typedef {{fact: string, sid: number, t: number, says?: string, leader?: number, peer?: number, mode?: string}} Event */
/** @typedef {{incident: number, t: number, at: string, leader: ?number, epoch: ?number, elections: number, says: string[], facts: Event[],
 *   marks: Object<string, ?number>}} Incident An object of `timeline --json`. */
/** @typedef {{name: string, us: number, text: string}} Step us: the end of the step, counted from the beginning of the incident. */

const NAMED_MOST = 4; // more servers are counted instead

/** Returns the names of servers as a phrase: "zoo1, zoo2 and zoo4".
 * @param {number[]} ids */
function nameServers(ids) {
  const names = [...new Set(ids)].sort((a, b) => a - b).map((id) => `zoo${id}`);
  return names.length > NAMED_MOST ? `${names.length} servers` : new Intl.ListFormat("en-GB").format(names);
}

/** Returns true if an incident has ended with a newly elected leader.
 * @param {Incident} incident */
export const hasElection = ({ elections, leader }) => elections > 0 && isId(leader);

/** Returns the steps of an election in their order. A step without a time is omitted, because no server has reported it.
 * @param {Incident} incident
 * @returns {Step[]} */
function electionSteps({ t, facts, marks, leader, epoch }) {
  const eventsOf = (kind) => facts.filter(({ fact }) => fact === kind);
  const sentenceOf = (event) => event?.says && `zoo${event.sid} ${event.says}.`;

  const detection = eventsOf("lost-leader")[0];
  const isCounted = (vote) => vote.leader === leader && vote.t - t <= marks.elected_us;
  const voters = [leader, ...eventsOf("vote").filter(isCounted).map(({ sid }) => sid)];
  const quorum = new Set(voters).size > 1 ? `: ${nameServers(voters)}` : "";
  const modes = Map.groupBy(eventsOf("sync-sent").filter(({ sid }) => sid === leader), ({ mode }) => mode);
  const sent = [...modes].map(([mode, events]) => `zoo${leader} sends ${mode} to ${nameServers(events.map(({ peer }) => peer))}.`);

  return [
    { name: "Detect", us: marks.detected_us, text: sentenceOf(detection) ?? "A server detects the failure." },
    { name: "Vote", us: marks.voted_us, text: "Each server votes for itself, then for a candidate with a higher epoch, zxid or id." },
    { name: "Elect", us: marks.elected_us, text: `A quorum votes for zoo${leader}${quorum}.` },
    { name: "Discover", us: marks.established_us, text: `zoo${leader} proposes epoch ${epoch}, and a quorum accepts it.` },
    { name: "Synchronise", us: marks.synchronised_us, text: sent.join(" ") || `A quorum has the history of zoo${leader}.` },
    { name: "First write", us: marks.written_us, text: `zoo${leader} commits a write.` },
  ].filter(({ us }) => typeof us === "number");
}

let drawn = { incident: null, steps: [] };

/** @param {Incident} incident
 * @param {Step[]} steps */
function drawElection(incident, steps) {
  // `timeline` has no reason if the votes do not explain the result.
  const reason = incident.says.find((text) => text.startsWith(`zoo${incident.leader} was elected`)) ?? `zoo${incident.leader} was elected`;
  const drawStep = ({ name, us, text }) => html("li", {}, html("b", {}, name), html("span", { class: "when" }, `+${duration(us)}`), html("p", {}, text));
  return [
    html("h2", {}, `Election of epoch ${incident.epoch} `, html("time", {}, timeOfDay(new Date(incident.at)))),
    html("p", { class: "reason" }, ...prose(`${reason.replace(" was elected: ", " won because ")}.`)),
    html("ol", {}, ...steps.map(drawStep)),
  ];
}

/** Shows the election of an incident, or hides the section if there is none.
 * @param {?Incident} incident
 * @param {?number} replayed The time that a replay has reached, in microseconds since the beginning of the incident; null without a replay. */
export function showElection(incident, replayed) {
  const shown = incident && hasElection(incident) ? incident : null;
  if (shown !== drawn.incident) {
    drawn = { incident: shown, steps: shown ? electionSteps(shown) : [] };
    at("election").replaceChildren(...(shown ? drawElection(shown, drawn.steps) : []));
    document.body.classList.toggle("with-election", Boolean(shown));
  }

  const current = replayed === null ? -1 : drawn.steps.findIndex(({ us }) => us >= replayed);
  at("election").querySelectorAll("li").forEach((item, i) => {
    item.classList.toggle("current", i === current);
    item.classList.toggle("future", current >= 0 && i > current);
  });
}
