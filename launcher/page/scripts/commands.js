// The commands in a list of incidents: which incidents are steps of one command, and what a command has done. Pure.
//
// The title of an incident is often the announcement of its command, such as "zoo2 restarts". It changes to the past tense only if the
// events show that the action has happened, because the command can still be running, or can have failed.
import { nameServers } from "./show.js";

/** @typedef {import("./episodes.js").Event} Event */
/** @typedef {import("./episodes.js").Incident} Incident */

/** Returns the first event of the command that has caused an incident.
 * @param {Incident} incident */
export const causeOf = ({ t, facts }) => facts.find((event) => event.t === t && event.op);

/** Returns the position of a step in a command that restarts the servers one by one; null for another event.
 * @param {Event} [event] */
export function stepOf(event) {
  const [, number, all] = event?.text?.match(/ \((\d+) of (\d+)\)$/) ?? [];
  return number ? { number: Number(number), all: Number(all) } : null;
}

/** Returns true if an incident is a later step of the command that has caused the incident `first`.
 * @param {Incident} first
 * @param {Incident} incident */
export function isStepOf(first, incident) {
  const cause = causeOf(incident);
  const isSameLine = cause?.command === causeOf(first)?.command;
  if (!["add", "remove"].includes(first.kind)) return isSameLine && (stepOf(cause)?.number ?? 1) > 1;

  // Servers start and stop because the membership changes. A second `add` begins with its own announcement.
  const isOwnCommand = cause?.command?.split(" ")[0] === incident.kind;
  return isOwnCommand ? isSameLine && !/^zoo\d+ (joins|leaves)/.test(cause?.text ?? "") : ["start", "stop"].includes(incident.kind);
}

/** Returns true if each server in a text has an event of one of these kinds.
 * @param {string} names
 * @param {string[]} kinds
 * @param {Event[]} events */
const haveEvent = (names, kinds, events) =>
  [...names.matchAll(/zoo(\d+)/g)].every(([, id]) => events.some(({ fact, sid }) => sid === Number(id) && kinds.includes(fact)));

/** Returns true if the other servers have the new membership.
 * @param {string} text The announcement of the change.
 * @param {Event[]} events */
function hasChangedMembers(text, events) {
  if (text.includes("commit the change")) return events.some(({ fact }) => fact === "reconfig");
  const index = events.map((event) => stepOf(event) !== null).lastIndexOf(true);
  const step = stepOf(events[index]);
  if (!step) return !text.includes("restart");
  return step.number === step.all && events.slice(index).some(({ fact }) => fact === "started");
}

/** The announcements. `proofs` lists the kinds of event of which each server in the first group of the pattern needs one. */
const ANNOUNCEMENTS = [
  { pattern: /^(zoo\d+) (?:re)?starts\b/, proofs: ["started"] },
  { pattern: /^(zoo\d+) stops\b/, proofs: ["stopped", "exited"] },
  { pattern: /^(zoo\d+) \(leader.*\) steps down/, proofs: ["not-serving"] },
  { pattern: /^healing: (.*)/, proofs: ["serving", "resumed"] },
  { pattern: /^(zoo\d+) joins\b/, proofs: ["serving"], changesMembers: true },
  { pattern: /^zoo\d+ leaves\b()/, proofs: [], changesMembers: true },
];

/** The phrases of the announcements, each with its past tense. */
const PAST_PHRASES = [
  [" restarts", " restarted"], [" starts", " started"], [" stops", " stopped"], [" steps down", " stepped down"], [" joins", " joined"],
  [" leaves", " left"], ["healing:", "healed:"], ["servers restart one", "servers restarted one"],
  ["servers have restarted", "servers had restarted"], ["commit the change and keep", "committed the change and kept"],
  ["server becomes leader", "server could become leader"], ["will be the next leader", "was chosen as the next leader"],
];

/** Returns an announcement in the past tense if the events prove it. Returns each other text unchanged.
 * @param {string} text
 * @param {Event[]} events Those since the announcement. */
export function inPastTense(text, events) {
  const isDone = ANNOUNCEMENTS.some(({ pattern, proofs, changesMembers }) => {
    const names = text.match(pattern)?.[1];
    return names !== undefined && haveEvent(names, proofs, events) && (!changesMembers || hasChangedMembers(text, events));
  });
  return isDone ? PAST_PHRASES.reduce((told, [present, past]) => told.replace(present, past), text) : text;
}

/** Returns a title with all servers that its command has restarted at once. The command announces each of them separately.
 * @param {string} title
 * @param {Incident} incident */
function nameAllRestarted(title, incident) {
  const started = incident.facts.filter(({ fact, op }) => fact === "started" && op === causeOf(incident)?.op);
  return started.length > 1 ? title.replace(/^zoo\d+(?= restarted with)/, nameServers(started.map(({ sid }) => sid))) : title;
}

/** Returns the incidents with the titles of finished actions in the past tense.
 * @param {Incident[]} incidents Oldest first. */
export const withPastTitles = (incidents) => incidents.map((incident, i) => {
  let end = i + 1;
  while (end < incidents.length && isStepOf(incident, incidents[end])) end++;
  const title = inPastTense(incident.what, incidents.slice(i, end).flatMap(({ facts }) => facts));
  return { ...incident, what: nameAllRestarted(title, incident) };
});
