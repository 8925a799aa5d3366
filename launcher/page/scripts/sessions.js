// The clients' sessions: on which server, and which process has them.
import { askServer, read } from "./show.js";
import { isTrafficProcess } from "./traffic.js";

const NAMED_MOST = 300; // with more sessions, their processes are not read
const PAUSE_MS = 3000; // between two reads

const clients = new Map(); // by session: its connection, as the server describes it

const OWNERS_KEPT = 5000;
const owners = new Map(); // by session, also after its end: the id of its process, or null
const services = new Map(); // the same for the name of its service, if it has one

/** Returns a text in which the service follows each of its sessions.
 * @param {string} text */
export const withServices = (text) =>
  text.replace(/\bsession (0x[\da-f]+)\b/g, (words, session) => (services.has(session) ? `${words} of service ${services.get(session)}` : words));

/** Returns the name of the service of a session, or undefined.
 * @param {string} session
 * @returns {string | undefined} */
export const serviceOfSession = (session) => services.get(session);

/** Returns true for a session that is known to belong to another program than `traffic`. */
export const isOfService = (session) => owners.has(session) && !isTrafficProcess(owners.get(session));

/** Returns the connection of a session, or undefined. */
export const clientOf = (session) => clients.get(session);

/** Updates the list of sessions from the servers. Events only report changes, so sessions that were opened before the
 * page, or on a server without events, would be missing. */
export async function countSessions(model) {
  for (const server of model.servers.values()) {
    const known = [...model.sessions.values()].filter((id) => id === server.id).length;
    if (!server.serving || !server.admin || server.connections === null || server.connections === known) continue;
    const told = await askServer(server.id, "connections");
    if (!told?.connections) continue; // the server does not serve
    for (const [session, id] of model.sessions) if (id === server.id) model.sessions.delete(session);
    for (const client of [...told.connections, ...(told.secure_connections ?? [])]) {
      const session = `0x${BigInt(client.session_id).toString(16)}`;
      if (session === "0x0") continue;
      model.sessions.set(session, server.id);
      clients.set(session, client);
    }
  }
}

let due = 0;
/** Reads which processes have the sessions, if there are new ones. Returns whether the diagram has changed. */
export async function nameSessions(model) {
  const { sessions, programs } = model;
  const isKnown = [...sessions.keys()].every((session) => programs.has(session));
  if (isKnown || sessions.size > NAMED_MOST || model.cluster?.attached || performance.now() < due) return false;
  due = Infinity;
  const rows = await read("sessions").catch(() => []);
  for (const session of programs.keys()) if (!sessions.has(session)) programs.delete(session);
  for (const { session, pid, process, service } of rows) {
    programs.set(session, process ? `${service ? `service ${service}: ` : ""}${process}, process ${pid}` : "");
    if (service) services.set(session, service);
  }
  for (const { session, pid } of rows) owners.set(session, pid ?? owners.get(session) ?? null);
  for (const session of [...owners.keys()].slice(0, -OWNERS_KEPT)) owners.delete(session);
  for (const session of services.keys()) if (!owners.has(session)) services.delete(session);
  due = performance.now() + PAUSE_MS;
  return rows.length > 0;
}
