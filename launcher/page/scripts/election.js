// The section beside the diagram that explains an election or a recovery: its result, and its steps. During a replay, the step that the
// diagram shows is marked.
import { at, duration, html, prose, timeOfDay } from "./show.js";

/** @typedef {{name: string, us: ?number, text: string}} Step us: its end since the beginning of the incident; null if it has not ended. */
/** @typedef {{label: string, title: string, reason: (string | number)[], steps: Step[], since_us: number}} Card
 *   launcher/history/cards computes it. reason: texts, and durations in microseconds. since_us: its beginning, counted like a step. */
/** @typedef {{at: string, card?: Card, replay_card?: Card}} Incident An object of `timeline --json`, with its cards. */

/** Returns true if an incident has ended with a newly elected leader.
 * @param {Incident} incident */
export const hasElection = (incident) => incident.replay_card?.label === "Election";

/** Returns true if the section can explain this incident.
 * @param {Incident} incident */
export const hasSteps = (incident) => Boolean(incident.replay_card);

function drawSteps(incident, { title, reason, steps, since_us: since }, button) {
  const drawStep = ({ name, us, text }) => html("li", {}, html("b", {}, name), html("span", { class: "when" }, us === null ? "" : `+${duration(us - since)}`), html("p", {}, text));
  return [
    html("div", { class: "title" }, html("h2", {}, `${title} `, html("time", {}, timeOfDay(new Date(Date.parse(incident.at) + since / 1000)))), button),
    html("p", { class: "reason" }, ...prose(reason.map((part) => (typeof part === "number" ? duration(part) : part)).join(""))),
    html("ol", {}, ...steps.map(drawStep)),
  ];
}

const VERDICT_LEAST = 64; // the height of its title and its headline, in pixels

/** Uses the compact form if the steps do not fit into the section, or if the chart needs the space. If they still do not fit, the verdict
 * above them shrinks and scrolls, unless it reports a loss or has a remedy. */
function fitSteps() {
  const [section, verdict] = [at("election"), at("latest")];
  const { scrollTop } = verdict;
  verdict.style.maxHeight = "";
  section.classList.remove("compact");
  const isBesideChart = document.body.classList.contains("with-chart") && matchMedia("(min-width: 1180px)").matches;
  section.classList.toggle("compact", isBesideChart || section.scrollHeight > section.clientHeight);

  const lacking = section.scrollHeight - section.clientHeight;
  if (lacking > 0 && !verdict.matches(".with-loss, :has(.remedy)")) verdict.style.maxHeight = `${Math.max(VERDICT_LEAST, verdict.offsetHeight - lacking)}px`;
  verdict.scrollTop = scrollTop;
}
new ResizeObserver(() => requestAnimationFrame(fitSteps)).observe(at("election"), { box: "border-box" });
new MutationObserver(fitSteps).observe(at("latest"), { childList: true });

let drawn = { incident: undefined, isReplay: false, steps: [] };

/** Shows the election or the recovery of an incident, or hides the section if there is none.
 * @param {Incident | undefined} incident
 * @param {?import("./replay.js").Replay} replay
 * @param {(incident: Incident) => void} play Starts a replay. */
export function showSteps(incident, replay, play) {
  const isReplay = Boolean(replay);
  if (incident !== drawn.incident || isReplay !== drawn.isReplay) {
    const content = isReplay ? incident?.replay_card : incident?.card;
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
