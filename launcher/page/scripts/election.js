// The section beside the diagram that explains an election or a recovery: its result, and its steps. During a replay, the step that the
// diagram shows is marked.
import { isId } from "./model.js";
import { explainRecovery, recoveringIn } from "./recoveries.js";
import { at, duration, html, nameServers, prose, timeOfDay } from "./show.js";

/** @typedef {{fact: string, sid: number, t: number, says?: string, leader?: number, peer?: number, mode?: string}} Event */
/** @typedef {{incident: number, t: number, at: string, leader: ?number, epoch: ?number, elections: number, says: string[], facts: Event[],
 *   marks: Object<string, ?number>}} Incident An object of `timeline --json`. */
/** @typedef {import("./recoveries.js").Step} Step */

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

/** Returns the sentence about the winner. `timeline` has no reason if the votes do not explain the result.
 * @param {Incident} incident */
function describeWinner({ says, leader }) {
  const reason = says.find((text) => text.startsWith(`zoo${leader} was elected`)) ?? `zoo${leader} was elected`;
  return `${reason.replace(" was elected: ", " won because ")}.`;
}

/** Returns true if the section can explain this incident.
 * @param {Incident} incident */
export const hasSteps = (incident) => hasElection(incident) || recoveringIn(incident).length > 0;

/** Returns the content of the section, or null. If an incident has both an election and a recovery, its replay explains the election.
 * @param {Incident[]} incidents
 * @param {boolean} isReplay */
function explain(incidents, isReplay) {
  const [incident] = incidents;
  const isElection = hasElection(incident) && (incident.over || isReplay);
  if (recoveringIn(incident).length > 0 && !(isElection && isReplay)) {
    const recovery = explainRecovery(incidents);
    return { ...recovery, label: "Recovery", reason: isElection ? `${recovery.reason} ${describeWinner(incident)}` : recovery.reason };
  }
  return isElection ? { label: "Election", title: `Election of epoch ${incident.epoch}`, reason: describeWinner(incident), steps: electionSteps(incident) } : null;
}

function drawSteps(incident, { title, reason, steps, since = 0 }, button) {
  const drawStep = ({ name, us, text }) => html("li", {}, html("b", {}, name), html("span", { class: "when" }, us === null ? "" : `+${duration(us - since)}`), html("p", {}, text));
  return [
    html("div", { class: "title" }, html("h2", {}, `${title} `, html("time", {}, timeOfDay(new Date(Date.parse(incident.at) + since / 1000)))), button),
    html("p", { class: "reason" }, ...prose(reason)),
    html("ol", {}, ...steps.map(drawStep)),
  ];
}

const VERDICT_LEAST = 64; // the height of its title and its headline, in pixels

/** Uses the compact form if the steps do not fit into the section, or if the chart needs the space. If they still do not fit, the verdict
 * above them shrinks and scrolls, unless it reports a loss. */
function fitSteps() {
  const [section, verdict] = [at("election"), at("latest")];
  const { scrollTop } = verdict;
  verdict.style.maxHeight = "";
  section.classList.remove("compact");
  const isBesideChart = document.body.classList.contains("with-chart") && matchMedia("(min-width: 1180px)").matches;
  section.classList.toggle("compact", isBesideChart || section.scrollHeight > section.clientHeight);

  const lacking = section.scrollHeight - section.clientHeight;
  if (lacking > 0 && !verdict.matches(".with-loss")) verdict.style.maxHeight = `${Math.max(VERDICT_LEAST, verdict.offsetHeight - lacking)}px`;
  verdict.scrollTop = scrollTop;
}
new ResizeObserver(() => requestAnimationFrame(fitSteps)).observe(at("election"), { box: "border-box" });
new MutationObserver(fitSteps).observe(at("latest"), { childList: true });

let drawn = { incident: undefined, isReplay: false, steps: [] };

/** Shows the election or the recovery of an incident, or hides the section if there is none.
 * @param {Incident[]} incidents That incident and the later ones, oldest first.
 * @param {?import("./replay.js").Replay} replay
 * @param {(incident: Incident) => void} play Starts a replay. */
export function showSteps(incidents, replay, play) {
  const [incident] = incidents;
  const isReplay = Boolean(replay);
  if (incident !== drawn.incident || isReplay !== drawn.isReplay) {
    const content = incident && explain(incidents, isReplay);
    drawn = { incident, isReplay, steps: content?.steps ?? [] };
    const isRecovery = content?.label === "Recovery";
    const button = isRecovery && !isReplay ? html("button", { type: "button", onclick: () => play(incident) }, "Replay the recovery") : null;
    at("election").replaceChildren(...(content ? drawSteps(incident, content, button) : []));
    at("election").classList.toggle("of-recovery", isRecovery);
    at("election").ariaLabel = content?.label ?? "Election";
    document.body.classList.toggle("with-election", Boolean(content));
    fitSteps();
  }

  const reached = replay && !replay.hasEnded() ? replay.elapsed() : Infinity;
  const current = drawn.steps.findIndex(({ us }) => us === null || us >= reached);
  at("election").querySelectorAll("li").forEach((item, i) => {
    item.classList.toggle("current", i === current);
    item.classList.toggle("future", current >= 0 && i > current);
  });
}
