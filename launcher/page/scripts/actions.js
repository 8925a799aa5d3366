// The actions for servers, services, links and sessions. Each is a command line; most buttons come from the launcher's table of
// verbs.
import { isId, runs } from "./model.js";
import { serviceRuns } from "./services.js";
import { ask, lastLineOf } from "./show.js";

const verbs = await (await fetch("verbs")).json();

const verbOf = (words) => verbs.find(({ name }) => name === words.split(" ")[0]);

/** Returns true if the command reverts a fault. */
const mends = (words) => verbs.some(({ reverts_by: by }) => by === words.split(" ")[0]);

/** Returns the question that must be answered before a command deletes data; undefined for other commands. */
const questionFor = (words) => verbOf(words)?.asks;

/** Returns why a command cannot work in this state of present.js; undefined if it can, or if that is unknown. */
export function obstacleOf(words, { servers, leader, connected }) {
  const [verb, ...operands] = words.split(" ");
  const server = servers.get(Number(operands[0]));
  const needsLeader = operands.includes("leader") || ["snapshot", "expire", "stepdown"].includes(verb);
  if (!connected) return "The cluster is not running.";
  if (needsLeader && !isId(leader)) return "There is no leader.";
  if (verb === "damage" && operands[1] === "snapshot" && server?.disk?.snapshot === null) return `${server.name} has no snapshot.`;
  if (verb === "snapshot" && server && !server.serving) return `${server.name} does not serve.`;
  if (verb === "snapshot" && server && server.engine !== "zkserver") return `${server.name} is an Apache server.`;
}

/** Creates an action. words: the command line. */
export const newAction = (label, words) => ({ label, words, asks: questionFor(words), kind: mends(words) ? "mend" : verbOf(words)?.gentle ? "" : "break" });

/** The conditions of launcher/terminal/verb.h (enum page_button_when). The index is the number of the bit. */
const conditions = [
  (server) => runs(server),
  (server) => !runs(server),
  (server) => server.state === "paused",
  (server) => server.state !== "paused",
  (server, model) => model.leader === server.id,
  (server, model) => model.servers.size > 1,
  (server) => Object.keys(server.faults ?? {}).length > 0 || Boolean(server.damage),
  (server) => server.role === "follower",
  (server, model) => Boolean(model.cluster?.tls),
  (server, model) => Boolean(model.cluster?.kerberos),
  (link) => !link.cut,
  (server, model) => Boolean(model.cluster?.hostnames),
];
const [SERVER, ENSEMBLE, LINK, SESSION] = [0, 1, 2, 4]; // the bits above the conditions

/** Returns the actions for something, each with its group. ids: what replaces each $ in the command line. */
function actionsFor(kind, thing, model, ids = []) {
  const applies = ({ when }) => when >> conditions.length === kind && conditions.every((holds, bit) => !(when & (1 << bit)) || holds(thing, model));
  const fill = (words, left = [...ids]) => words.replace(/\$/g, () => left.shift());
  return verbs.flatMap(({ name, buttons }) => buttons.filter(applies).map(({ group, label, words }) => ({ verb: name, group, ...newAction(label, `${name} ${fill(words)}`.trim()) })));
}

/** The first action of each of these verbs is shown at once, in this order. The other actions are in their groups. */
const USUAL = ["kill", "restart", "pause", "resume", "isolate", "heal"];
const GROUPS = ["Process", "Network", "Clients", "Disk and clock"]; // these come first
const OF_PROCESS = ["Network", "Clients"]; // without a process, these have no effect

/** Returns the actions for a server: { usual, groups }. A group is [title, actions]. */
export function ofServer(server, model) {
  const all = actionsFor(SERVER, server, model, [server.id]).filter(({ group }) => runs(server) || !OF_PROCESS.includes(group));
  const usual = USUAL.map((name) => all.find(({ verb }) => verb === name)).filter(Boolean);
  const others = all.filter((action) => !usual.includes(action));
  const titles = new Set([...GROUPS, ...others.map(({ group }) => group)]);
  return { usual, groups: [...titles].map((title) => [title, others.filter(({ group }) => group === title)]).filter(([, actions]) => actions.length > 0) };
}

/** Returns the faults for the whole ensemble, in the same way. The button of heal.js reverts them. */
export function ofEnsemble(model) {
  const rank = ({ verb }) => (USUAL.includes(verb) ? USUAL.indexOf(verb) : USUAL.length);
  return { usual: actionsFor(ENSEMBLE, {}, model).sort((a, b) => rank(a) - rank(b)), groups: [] };
}

const OF_SERVICES = ["kill", "stop", "restart", "pause", "resume"]; // the verbs that accept service:NAME

/** Returns the actions for a service. They are those of a server in the same state that need no option, and `expire`. */
export function ofService(service, model) {
  const target = `service:${service.name}`;
  const all = actionsFor(SERVER, { state: serviceRuns(service) ? service.state : "down" }, model, [target]);
  const ofProcess = OF_SERVICES.flatMap((verb) => all.filter(({ words }) => words === `${verb} ${target}`));
  return { usual: [...ofProcess, ...(serviceRuns(service) ? [newAction("Expire session", `expire ${target}`)] : [])], groups: [] };
}

export const ofLink = (a, b, link, model) => ({ usual: actionsFor(LINK, { ...link, faults: link.cut || link.delay ? link : {} }, model, [a.id, b.id]), groups: [] });

export const ofSession = (session, model) => ({ usual: actionsFor(SESSION, {}, model, [session]), groups: [] });

/** Returns the actions of groups whose group, label or command contains each word of a text. */
export function searchActions(groups, text) {
  const wanted = text.toLowerCase().split(/\s+/);
  return groups.flatMap(([, actions]) => actions).filter(({ group, label, words }) => wanted.every((word) => `${group} ${label} ${words}`.toLowerCase().includes(word)));
}

/** Returns the action for a command that `why` suggests, without its prefix; null if there is no button for it. */
export function ofCommand(words) {
  if (!mends(words) || words.includes(" && ")) return null;
  const [, target] = words.split(" ");
  const servers = /^[\d,]+$/.test(target) ? ` ${target.replace(/\d+/g, "zoo$&").replaceAll(",", ", ")}` : "";
  return newAction(`${verbOf(words).buttons[0].label}${servers}`, words);
}

const pending = new Map(); // by ticket: the function that receives the response

/** Executes a command line and returns the last line of the response. It arrives as an event, because an operation can
 * take a minute, and the request would occupy one of the browser's few connections in the meantime. */
export async function carryOut(words) {
  const ticket = crypto.randomUUID();
  const end = new Promise((resolve) => pending.set(ticket, resolve));
  try {
    const answer = await ask("do", { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ words, ticket }) });
    if (!answer.ok) throw new Error((await answer.text()).trim());
    // A command that runs in a process of its own answers directly.
    return answer.status === 202 ? await end : await lastLineOf(answer);
  } finally {
    pending.delete(ticket);
  }
}

/** Processes the response to an operation that this tab or another one has requested. */
export const takeAnswer = (line) => pending.get(line.ticket)?.(line);

/** Ends all pending operations with an error, because there will be no response. */
export function giveUp(error) {
  for (const answer of pending.values()) answer({ error });
}
