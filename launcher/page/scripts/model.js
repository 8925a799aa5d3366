// The state of the ensemble. Each line of the supervisor contains it (`now`, `ensemble`), live and in a replay; only the
// partitioned links are computed here. Pure.

/** Returns true for the id of a server, which can be 0. */
export const isId = (id) => typeof id === "number";

/** Returns the id of an event's server, or null for an event of the whole ensemble. */
export const serverOf = (event) => (event?.sid > 0 || event?.of_server ? event.sid : null);

export const newModel = () => ({
  servers: new Map(), // by id: the row of the status, updated by the field `now` of each event; and `highest`, see zxidOf()
  sessions: new Map(), // "0x...": id of the server to which it is connected, or null
  programs: new Map(), // "0x...": the process that has the session, as text, or "" if it is unknown
  leader: null,
  epoch: null,
  stopped: null, // since when writes are unavailable, by the clock of events; or null
  cause: "", // the reason as a text
  recovering: false, // an outage without a leader lasts until the new leader has acknowledged a write
  cluster: null, // the last status
  now: 0,
});

/** Applies a line: the status of the cluster, or an event with the state after it. */
export function take(model, line) {
  if (line.t > model.now) model.now = line.t;
  if (line.fact === "cluster") return takeCluster(model, line);
  if (line.ensemble) setEnsemble(model, line.ensemble);
  const server = model.servers.get(serverOf(line));
  if (server && line.now) setServer(model, server, line.now);
  takeConnections(model, line);
  events[line.fact]?.(model, line);
}

/** Copies the changes of sessions that the launcher has added to an event. */
function takeConnections({ sessions }, { session, connection, ends_connections: endsAll, sid }) {
  if (connection?.ended) sessions.delete(session);
  else if (connection) sessions.set(session, connection.server);
  if (endsAll) for (const [other, server] of sessions) if (server === sid) sessions.set(other, null);
}

function takeCluster(model, line) {
  model.cluster = line;
  setEnsemble(model, line);
  // Here, a server with a role is serving, even if its clients are blocked.
  const leader = line.servers.find((row) => row.id === line.leader);
  const before = model.servers.get(line.leader) ?? leader;
  const isLate = (row) => lagOf(before, row) > 0; // a server is always some transactions behind while clients write
  model.servers = new Map(line.servers.map((row) => [row.id, { ...row, highest: row.zxid, serving: row.serving || row.state === "clients blocked", lag: isLate(row) ? lagOf(leader, row) : 0 }]));
}

/** Sets the leader, its epoch, and the outage. */
export function setEnsemble(model, { leader, epoch, stopped_us: stopped, stopped_cause: kind, stopped_text: cause }) {
  const recovering = isId(leader) && kind === "no-leader";
  Object.assign(model, { leader, epoch: epoch ?? model.epoch, stopped, recovering, cause: recovering ? `zoo${leader} leads, writes are not yet available` : (cause ?? "") });
}

/** Returns a server with unknown state. */
export const newServer = (id) => ({ id, name: `zoo${id}`, role: "-", state: "down", serving: false, observer: false, leader: null, vote: null, faults: {} });

function setServer(model, server, now) {
  Object.assign(server, now, { lag: null });
  if (now.serving) server.observer = now.role === "observer";
  if (!runs(server)) server.highest = null;
}

/** Sets all servers to "down", because the supervisor has exited. */
export function leaveAll(model) {
  for (const server of model.servers.values()) setServer(model, server, { state: "down", role: "-", serving: false, leader: null, vote: null });
  for (const session of model.sessions.keys()) model.sessions.set(session, null);
  model.leader = null;
  if (model.cluster) model.cluster = { ...model.cluster, quorum: { ...model.cluster.quorum, running: 0 } };
}

/** Stores the zxid of an event as the highest one of its server. The field `now` has only the zxid of an earlier status. */
function takeZxid(model, { sid, zxid }) {
  const server = model.servers.get(sid);
  if (server && zxid) server.highest = zxid;
}

const events = {
  vote: (model, line) => line.leader === line.sid && takeZxid(model, line), // a vote has the zxid of its candidate
  synced: takeZxid,
  serving: takeZxid,
  "first-commit": takeZxid,
  fault: (model, line) => breakLinks(model, line.cut),
};

/** Sets the partitioned links. Each element of cut is [from, to]. As in the status, a healthy server has no key in `faults`. */
export function breakLinks(model, cut = []) {
  for (const server of model.servers.values()) {
    const to = cut.filter(([from]) => from === server.id).map(([, other]) => other);
    const others = Object.entries(server.faults ?? {}).filter(([key]) => key !== "cut_in" && key !== "cut_out");
    server.faults = Object.fromEntries(to.length > 0 ? [...others, ["cut_out", to]] : others);
  }
}

/** Estimates the difference between the clock of events and another one from those at which events arrived, in
 * microseconds. Events arrive late, so the greatest difference is the best. It becomes smaller only if one of the clocks
 * was set, or stopped while the machine slept. */
export function nearest(known, seen) {
  const STEP_US = 5e6;
  return seen > known || seen < known - STEP_US ? seen : known;
}

export const runs = (server) => !["down", "crashed", "unreachable"].includes(server.state.split(" ")[0]);

/** Returns the zxid with which a server votes: the highest one in its log, committed or not. Returns null if that is unknown. In a
 * replay, it is unknown until the server votes or synchronises. In the present, presentOf() has set it. */
export function zxidOf(server) {
  if (!runs(server)) return null;
  if (server.logged) return server.logged;
  const write = server.writes?.at(-1);
  const known = [server.highest, write && !write.committed && write.zxid].filter(Boolean);
  return known.reduce((a, b) => (BigInt(b) > BigInt(a ?? -1) ? b : a), null);
}

/** Returns the id of the server that has won an election and does not serve yet; undefined if there is none. */
export const electedOf = ({ leader, servers }) => (isId(leader) ? undefined : [...servers.values()].find(({ state }) => state === "elected")?.id);

/** Returns true if packets from one server to the other are lost. */
export const isLost = (from, to) => Boolean(from.faults?.cut_out?.includes(to.id) || to.faults?.cut_in?.includes(from.id));

/** Returns the state of the link between two servers: { cut: "" | "one way" | "both ways", delay (microseconds) }. */
export function linkOf(a, b) {
  const ways = Number(isLost(a, b)) + Number(isLost(b, a));
  return { cut: ["", "one way", "both ways"][ways], delay: (a.faults?.delay_us ?? 0) + (b.faults?.delay_us ?? 0) };
}

/** Returns each fault of a server in a few words. Partitioned links are not included, because the diagram shows them. */
export const illsOf = (server) => server.brief ?? [];

/** Returns the number of transactions by which a server is behind the leader; null if it is unknown. Both zxids are of the
 * same moment. */
export function lagOf(leader, server) {
  if (!leader?.zxid || !server.zxid) return null;
  const [top, own] = [BigInt(leader.zxid), BigInt(server.zxid)];
  return top >> 32n === own >> 32n ? Number(top > own ? top - own : 0n) : null;
}
