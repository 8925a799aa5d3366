// Past incidents: their phases and their events.
import { withPastTitles } from "./commands.js";
import { drawEvents, drawLanes, isLeaderless } from "./lanes.js";
import { drawLossBadge, lossesIn } from "./losses.js";
import { comparisonOf, connectionLosses, lossesByService, serviceLine } from "./service_lines.js";
import { ask, dateAndTime, duration, html, prose, read, throwIfFailure, timeOfDay, rememberOpen } from "./show.js";

/** The phases of an election, each with its end, as `help timeline` explains them. */
const PHASES = {
  detect: "until the first server detects the failure", vote: "until the last vote for the next leader", elect: "until the leader is elected",
  discover: "until a quorum accepts the new epoch", synchronise: "until a quorum has the same history", first_write: "until a write is acknowledged",
};
const SHOWN = 12;
const WRITES_OPEN = 6; // a longer list of interrupted writes is closed at first

/** Returns the last incidents, newest first. */
export const readIncidents = async () => withPastTitles(await read("timeline", { last: SHOWN })).reverse();

/** Downloads the report of `timeline --html`. It is saved from memory, because a browser stores the address of a download
 * beside the file, and this address controls the ensemble. */
export async function saveIncidents(name) {
  const text = await (await ask("report")).text();
  throwIfFailure(text.trimEnd().split("\n").at(-1));
  if (!text.startsWith("<!doctype")) throw new Error(text.trim());
  const href = URL.createObjectURL(new Blob([text], { type: "text/html" }));
  html("a", { href, download: `${name}-incidents.html` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60e3);
}

/** Describes how long writes were unavailable, or how long there was no leader if only that is known. */
export function lengthOf(incident, lasts) {
  const told = isLeaderless(incident) ? "no leader" : "writes unavailable";
  const us = isLeaderless(incident) ? incident.leaderless_us : incident.outage_us;
  if (!lasts && !incident.writes_stopped) return "";
  return lasts || us === null ? told : `${told} for ${duration(us)}`;
}

/** Draws an incident of the list. replay(incident) is called by its button. lasts: writes have been unavailable since
 * this incident. opened: the numbers of the incidents whose details are shown, updated by clicks. follow(arguments) runs
 * `follow` on a live page. link: the fragment of its address. */
export function drawIncident(incident, replay, { lasts = false, opened, follow, link = `#i${incident.incident}` }) {
  const { incident: number } = incident;
  const length = lengthOf(incident, lasts);
  const losses = lossesIn(incident);
  const sentences = lasts ? [] : incident.says.filter((text) => text.replace(" were ", " ") !== length); // the badge has the length
  const ofServices = [...lossesByService(connectionLosses(incident))].map(([name, own]) => html("li", {}, `service ${name} ${serviceLine(name, own, comparisonOf(name, [incident])).text}`));
  const button = html("button", { type: "button", class: "replay", "aria-label": `Replay incident ${number}`, "data-incident": number, onclick: () => replay(incident) }, "Replay");
  return html("li", { id: `i${number}`, class: incident.writes_stopped || lasts ? "stopped" : "" },
    html("div", { class: "line" }, html("a", { href: link, "aria-label": `Incident ${number}` }, String(number)), html("time", { datetime: incident.at, title: incident.at }, timeOf(incident)), html("strong", {}, ...prose(incident.what)),
      drawLossBadge(losses), html("span", { class: lasts ? "length badge bad" : "length badge" }, length), button),
    incident.writes_stopped ? drawPhases(incident) : null,
    html("ul", { class: "told" }, ...sentences.map((text) => html("li", { class: losses.some((loss) => loss.text === text) ? "loss" : null }, ...prose(text))), ...ofServices),
    drawWrites(incident, follow),
    drawDetails(incident, opened));
}

/** Lists what became of the interrupted writes. Equal sentences are counted. */
function drawWrites({ incident, writes, more_writes: more }, follow) {
  if (writes.length === 0) return null;
  const times = new Map();
  for (const { says, fate, session, path } of writes) times.set(says, { fate, session, path, n: (times.get(says)?.n ?? 0) + 1 });
  const buttonOf = ({ session, path }) => follow && html("button", { type: "button", onclick: () => follow(["--incident", String(incident), "--session", session, "--path", path ?? "/"]) }, "Follow");
  const lines = [...times].map(([says, { fate, n, ...write }]) => html("li", { class: `fate ${fate}` }, n > 1 ? `${says} (${n} times)` : says, buttonOf(write)));
  if (more > 0) lines.push(html("li", {}, `${more} other writes were interrupted`));
  const list = html("ul", { class: "told", "aria-label": "Interrupted writes" }, ...lines);
  return lines.length <= WRITES_OPEN ? list : html("details", { class: "interrupted" }, html("summary", {}, `${writes.length + more} interrupted writes`), list);
}

/** Formats the time of an incident, with its date if that is not today. */
function timeOf(incident) {
  const at = new Date(incident.at);
  return dateAndTime(at).slice(0, 10) === dateAndTime(new Date()).slice(0, 10) ? timeOfDay(at) : dateAndTime(at);
}

/** Draws the lanes and the events, but only when they are shown, because there can be thousands. */
function drawDetails(incident, opened) {
  const isOpen = opened.has(incident.incident);
  const fill = () => [drawLanes(incident), drawWhenOpened({}, "All events", () => [drawEvents(incident)])];
  return rememberOpen(drawWhenOpened({ class: "more", open: isOpen }, "Details", fill), opened, incident.incident);
}

/** Creates an element that shows the nodes of fill() when it is opened. */
function drawWhenOpened(properties, title, fill) {
  const details = html("details", properties, html("summary", {}, title), ...(properties.open ? fill() : []));
  details.addEventListener("toggle", () => details.open && details.childElementCount === 1 && details.append(...fill()));
  return details;
}

function drawPhases(incident) {
  const known = Object.entries(PHASES).map(([name, end]) => [name.replace("_", " "), incident.phases[`${name}_us`], end]).filter(([, us]) => us !== null);
  const all = known.reduce((sum, [, us]) => sum + us, 0);
  if (all === 0) return null;
  const bar = html("div", { class: "phases", role: "img", "aria-label": known.map(([name, us]) => `${name} ${duration(us)}`).join(", ") });
  for (const [name, us, end] of known) {
    const part = html("span", { class: `phase ${name.replace(" ", "-")}`, title: `${name}: ${duration(us)}, ${end}` });
    part.style.flexGrow = String(Math.max(us / all, 0.01) * 100);
    bar.append(part);
  }
  return html("div", {}, bar, html("ul", { class: "legend", "aria-hidden": "true" }, ...known.map(([name, us, end]) => html("li", { class: name.replace(" ", "-"), title: end }, html("b", {}, name), ` ${duration(us)}`))));
}
