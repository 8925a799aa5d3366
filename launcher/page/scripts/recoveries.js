// Derives the recoveries of servers from the events of incidents: their steps, and what each server has received and discarded. Pure.
import { duration, nameServers } from "./show.js";

/** @typedef {{zxid: string, type: string, path?: string, fate?: string, lost?: boolean}} Write lost: it was acknowledged, and the leader lacks it. */
/** @typedef {{fact: string, sid: number, t: number, says?: string, state?: string, leader?: number, mode?: string, zxid?: string,
 *   epoch?: number, transactions?: number, writes?: Write[], reason?: string, verb?: string, text?: string, targets?: number[]}} Event */
/** @typedef {{t: number, kind: string, elections: number, facts: Event[], writes: Write[]}} Incident An object of `timeline --json`. */
/** @typedef {{mode: string, zxid: string, transactions: number, reason?: string, discarded: Write[], discards: number}} Sync
 *   A finished synchronisation. zxid: the last transaction that the server had then. reason: why the leader has sent a snapshot.
 *   discarded: the transactions that the event lists, those with a path first. discards: the number of all. */
/** @typedef {{name: string, us: ?number, text: string}} Step us: its end since the beginning of the incident; null if it has not ended. */

const WRITES_NAMED = 3;
const SENTENCES_MOST = 4; // in one step

/** The commands of `cli` for the types of transactions with another name.
 * @type {Record<string, string>} */
const VERBS = { create2: "create", createContainer: "create", createTTL: "create", deleteContainer: "delete", setData: "set", setACL: "setAcl" };

/** @param {number} n
 * @param {string} noun */
const countOf = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;

/** Returns the first event of a kind.
 * @param {Event[]} events
 * @param {string} kind */
const firstOf = (events, kind) => events.find(({ fact }) => fact === kind);

/** Returns the discarded writes of a server that could not report them, for example because it has replaced data that differ. A snapshot
 * can contain the writes that it removes from the log, so only their loss or their fate proves that they are discarded.
 * @param {Event[]} events
 * @param {Incident[]} incidents */
function provenDiscards(events, incidents) {
  const { writes = [], mode } = firstOf(events, "truncated") ?? {};
  const gone = incidents.flatMap((incident) => incident.writes).filter(({ fate }) => fate === "discarded");
  return writes.filter((write) => mode === "TRUNC" || write.lost || gone.some((other) => other.zxid === write.zxid && other.path === write.path));
}

/** Returns the first synchronisation in the events of one server, or null.
 * @param {Event[]} events
 * @param {Incident[]} incidents
 * @returns {?Sync} */
function syncOf(events, incidents) {
  const { mode, zxid = "0x0", transactions = 0, reason } = firstOf(events, "synced") ?? {};
  if (!mode) return null;
  const { writes = provenDiscards(events, incidents), transactions: discards = writes.length } = firstOf(events, "discarded") ?? {};
  return { mode, zxid, transactions, reason, discards, discarded: [...writes.filter(({ path }) => path), ...writes.filter(({ path }) => !path)] };
}

/** Returns the synchronisation of a server with its present leader, or null.
 * @param {number} id
 * @param {Incident[]} incidents Newest first. */
export function lastSync(id, incidents) {
  const events = [...incidents].reverse().flatMap(({ facts }) => facts.filter(({ sid }) => sid === id));
  const leaves = events.map(({ fact, state }) => ["started", "exited"].includes(fact) || state === "looking");
  return syncOf(events.slice(leaves.lastIndexOf(true) + 1), incidents);
}

/** Names the discarded transactions, such as "create /a, set /b, closeSession and 5 more"; "" if there are none.
 * @param {Sync} sync */
export function nameDiscarded({ discarded, discards }) {
  const names = discarded.slice(0, WRITES_NAMED).map(({ path, type }) => (path ? `${VERBS[type] ?? type} ${path}` : type));
  if (names.length === 0) return discards > 0 ? countOf(discards, "transaction") : "";
  return names.join(", ") + (discards > names.length ? ` and ${(discards - names.length).toLocaleString("en")} more` : "");
}

/** Returns the mode of a synchronisation, with its reason if that is known.
 * @param {Sync} sync */
export const describeMode = ({ mode, reason }) => (reason ? `${mode}, because ${reason}` : mode);

/** Returns the predicate of a sentence about a synchronisation.
 * @param {Sync} sync */
function describeSync(sync) {
  const { mode, transactions } = sync;
  const names = nameDiscarded(sync) || (mode === "TRUNC" ? "the end of the log" : "");
  const parts = [mode === "SNAP" && "the leader's snapshot", transactions > 0 && countOf(transactions, "transaction")].filter(Boolean);
  const actions = [names && `discarded ${names}`, parts.length > 0 && `received ${parts.join(" and ")}`].filter(Boolean);
  return `${actions.join(", and ") || "needed nothing from the leader"} (${describeMode(sync)})`;
}

/** Returns the ids of the servers that an incident has started. Without a start or an election, returns those that have rejoined.
 * @param {Incident} incident */
export function recoveringIn({ kind, facts, elections }) {
  const isFirstBoot = kind === "boot" && !facts.some(({ fact, zxid }) => fact === "loaded" && zxid !== "0x0");
  const started = facts.filter(({ fact }) => fact === "started");
  const events = started.length > 0 || elections > 0 ? started : facts.filter(({ fact }) => fact === "synced");
  return isFirstBoot ? [] : [...new Set(events.map(({ sid }) => sid))];
}

/** Returns the events of a server's recovery, which ends when it serves or exits. It can continue in later incidents.
 * @param {number} id
 * @param {Incident[]} incidents Oldest first. */
function eventsOfRecovery(id, incidents) {
  const [own, ...later] = incidents.map(({ facts }) => facts.filter(({ sid }) => sid === id));
  const events = [...own.slice(Math.max(0, own.map(({ fact }) => fact).lastIndexOf("started"))), ...later.flat()];
  const end = events.findIndex(({ fact }) => fact === "serving" || fact === "exited");
  return end < 0 ? events : events.slice(0, end + 1);
}

/** Returns one sentence for each different predicate, with the servers to which it applies.
 * @param {{id: number, text: string}[]} predicates */
function joinSentences(predicates) {
  const texts = [...new Set(predicates.map(({ text }) => text))];
  const sentences = texts.map((text) => `${nameServers(predicates.filter((one) => one.text === text).map(({ id }) => id))} ${text}.`);
  return [...sentences.slice(0, SENTENCES_MOST), ...(texts.length > SENTENCES_MOST ? ["The incident's details list the other servers."] : [])].join(" ");
}

/** @type {Record<string, string>} */
const ROLES = { leading: "leader", following: "follower", observing: "observer" };

/** Returns the predicate for the event `serving`. Only a standalone server can lead in epoch 0.
 * @param {Event} event */
function describeServing({ state = "", epoch }) {
  const role = state === "leading" && epoch === 0 ? "a standalone server" : ROLES[state];
  return role ? `left recovery mode as ${role}` : "left recovery mode";
}

/** The steps of a recovery. fact: the event that ends the step. failure: the event of its failure. pending: the text until then.
 * @type {{name: string, fact: string, failure?: string, pending: string, describe: (event: Event, sync: ?Sync) => string}[]} */
const STEPS = [
  { name: "Load", fact: "loaded", failure: "load-failed", pending: "A server loads its snapshot, and replays its log.",
    describe: ({ says }) => says ?? "loaded the data" },
  { name: "Find the leader", fact: "elected", pending: "This step needs the votes of a quorum.",
    describe: ({ sid, leader }) => (sid === leader ? "was elected" : `found a quorum that votes for zoo${leader}`) },
  { name: "Synchronise", fact: "synced", pending: "The leader sends DIFF, TRUNC or SNAP.", describe: (_, sync) => (sync ? describeSync(sync) : "received the leader's history") },
  { name: "Serve", fact: "serving", pending: "A server accepts writes only after its recovery.", describe: describeServing },
];

/** Returns the predicate for the result of one server's recovery.
 * @param {Event[]} events */
function describeResult(events) {
  if (firstOf(events, "load-failed")) return "exited, because the data on the disk cannot be loaded";
  if (firstOf(events, "exited")) return "exited during the recovery";
  return firstOf(events, "serving") ? "started to serve clients" : "cannot serve clients yet";
}

/** Returns a sentence about the last action of `heal` before a server has loaded no data, or "".
 * @param {Event[]} events
 * @param {Incident} incident */
function describeRepair(events, { facts }) {
  const loaded = firstOf(events, "loaded");
  if (loaded?.zxid !== "0x0") return "";
  const repair = facts.filter(({ verb, targets, t }) => verb === "heal" && targets?.includes(loaded.sid) && t < loaded.t).at(-1);
  return repair ? `\`heal\`: ${repair.text}.` : "";
}

/** Explains the recovery that begins in the first incident.
 * @param {Incident[]} incidents That incident and all later ones, oldest first.
 * @returns {{title: string, reason: string, steps: Step[], since: number}} since: the beginning of the recovery, counted like a step. */
export function explainRecovery(incidents) {
  const [incident] = incidents;
  const servers = recoveringIn(incident).map((id) => {
    const events = eventsOfRecovery(id, incidents);
    return { id, events, sync: syncOf(events, incidents) };
  });

  const steps = STEPS.map(({ name, fact, failure, pending, describe }) => {
    const done = servers.flatMap(({ id, events, sync }) => events.filter((event) => event.fact === fact).slice(-1).map((event) => ({ id, t: event.t, text: describe(event, sync) })));
    const failed = servers.flatMap(({ id, events }) => events.filter((event) => event.fact === failure).map(({ says = "failed" }) => ({ id, text: says })));
    return { name, us: done.length > 0 ? Math.max(...done.map(({ t }) => t)) - incident.t : null, text: joinSentences([...failed, ...done]) || pending };
  });
  // A step without an event is omitted if a later one has ended. For example, a leader receives no history.
  const shown = steps.filter(({ us }, i) => us !== null || steps.slice(i).every((later) => later.us === null));

  const results = servers.map(({ id, events }) => ({ id, text: describeResult(events) }));
  const names = nameServers(servers.map(({ id }) => id));
  const isComplete = servers.every(({ events }) => firstOf(events, "serving"));
  const since = Math.min(...servers.map(({ events }) => events[0].t)) - incident.t;
  const took = (steps.at(-1)?.us ?? since) - since;
  const result = isComplete ? `${names} started to serve clients after ${duration(took)}.` : joinSentences(results);
  const repairs = new Set(servers.map(({ events }) => describeRepair(events, incident)));
  return { title: `Recovery of ${names}`, reason: [...repairs, result].filter(Boolean).join(" "), steps: shown, since };
}
