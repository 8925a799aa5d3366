// The present: the one state from which the header, the diagram, the rows of the logs and the actions are drawn. Pure.
//
// The events of the model provide the roles. All zxids come from one reading of the logs, because the status and the events
// report them at different times. A server whose log was not read has the zxid of the last status.
import { isId, lagOf, linkOf, runs, zxidOf } from "./model.js";

/** @typedef {import("./log_layout.js").Log} Log */
/** @typedef {import("./log_layout.js").Txn} Txn */
/** @typedef {{logs: Log[], columns: Txn[]}} Ends The result of `log --server all --ends`. */
/** @typedef {Ends & {newest: ?string}} Reading The logs at one zxid. newest: the highest zxid of a healthy server, which can be later. */
/** @typedef {{id: number, state: string, role: string, serving: boolean, leader: ?number, zxid?: ?string, logged?: ?string, lag?: ?number,
 *   pid?: number, writes?: object[], damage?: {text: string}, faults?: {disk?: string}, disk?: Log}} Server
 *   disk: its log in the reading. */
/** @typedef {{leader: number, first: string, last: string}} Loss */
/**
 * @typedef {{attached?: unknown, sync_limit_ms?: number, broken: unknown[], services?: import("./services.js").Service[],
 *   servers: {id: number, zxid: ?string}[],
 *   lost_writes?: {losses: Loss[], count: number, exact: boolean},
 *   quorum: {all: number, counted: string, running: number, needed: number}}} Cluster The last status.
 */
/** @typedef {{servers: Map<number, Server>, sessions: Map<string, ?number>, leader: ?number, stopped: ?number, cluster: ?Cluster,
 *   reading?: ?Reading}} State */

/** Returns true if no fault keeps the transactions of the leader from this server.
 * @param {Server} leader
 * @param {Server} [server] */
function isUndisturbed(leader, server) {
  if (!server?.serving || server.state === "paused" || server.faults?.disk) return false;
  const { cut, delay } = linkOf(leader, server);
  return server === leader || (!cut && !delay);
}

/** Returns the logs as they were at the last zxid that all healthy servers have logged and committed. While clients write, some
 * transactions are always in transit, and would appear to be missing. A transaction is in transit only until the next reading.
 * @param {Ends} ends
 * @param {?Reading} previous
 * @param {State} model
 * @returns {Reading} */
export function withoutTransit({ logs, columns }, previous, model) {
  const row = logs.findIndex(({ id, problem }) => id === model.leader && !problem);
  const leader = model.servers.get(logs[row]?.id);
  if (!leader || model.stopped) return { logs, columns, newest: null };

  // A follower can log a transaction before its leader does.
  const epoch = BigInt(logs[row].last) >> 32n;
  const isHealthy = logs.map(({ id, problem, last }) => !problem && BigInt(last) >> 32n === epoch && isUndisturbed(leader, model.servers.get(id)));
  const lasts = logs.filter((_, i) => isHealthy[i]).map(({ last }) => last);
  const newest = lasts.reduce((a, b) => (BigInt(b) > BigInt(a) ? b : a), logs[row].last);
  const txns = columns.filter(({ zxid, cells }) => BigInt(zxid) >> 32n === epoch && cells.some((cell, i) => cell === "logged" && isHealthy[i]));

  // A server that lacks a transaction of the previous reading is behind, and the others do not wait for it.
  const committed = txns.filter((txn) => txn.committed).at(-1)?.zxid ?? newest;
  const reached = [committed, ...lasts].filter((zxid) => BigInt(zxid) >= BigInt(previous?.newest ?? 0));
  const common = reached.reduce((a, b) => (BigInt(b) < BigInt(a) ? b : a), newest);
  const inTransit = txns.filter(({ zxid }) => BigInt(zxid) > BigInt(common));
  /** @type {(log: Log, i: number) => Log} */
  const shorten = (log, i) => (inTransit.some(({ zxid, cells }) => zxid === log.last && cells[i] === "logged") ? { ...log, last: common } : log);
  return { logs: logs.map(shorten), columns: columns.filter((txn) => !inTransit.includes(txn)), newest };
}

/** Returns a copy of the model in which each server has one zxid. Later events do not change its servers.
 * @template {State} Model
 * @param {Model} model
 * @param {?Reading} reading null if the logs cannot be read now.
 * @returns {Model} */
export function presentOf(model, reading) {
  const servers = new Map([...model.servers].map(([id, server]) => {
    // The end of a damaged log cannot be loaded. The status has the last intact zxid.
    const disk = reading?.logs.find((log) => log.id === id && !log.problem && !server.damage);
    const reported = model.cluster?.servers.find((row) => row.id === id)?.zxid ?? null;
    const zxid = disk?.last ?? (runs(server) ? zxidOf({ ...server, highest: reported }) : reported);
    return [id, { ...server, disk, zxid, logged: zxid }];
  }));

  const leader = isId(model.leader) ? servers.get(Number(model.leader)) : undefined;
  for (const server of servers.values()) if (leader?.disk && server.disk) server.lag = lagOf(leader, server);
  return { ...model, servers, reading };
}
