// The verdict about services: one line for each service that has lost a connection, and one for all other clients. The launcher's module
// of sessions provides the facts. Pure.
import { duration } from "./show.js";

/**
 * @typedef {{session: string, service: ?string, pid: ?number, lost_us: ?number, back_us: ?number, end: ?string, ended_us: ?number,
 *   connections: {lost_us: ?number}[], successor: ?{session: string, opened_us: number}}} Session
 *   An element of the field `sessions` of an incident. Its times are by the clock of events.
 */
/** @typedef {{t: number, facts: {t: number}[], sessions?: Session[], has_services?: boolean, lost_znodes?: Comparison[]}} WithSessions An incident. */
/**
 * @typedef {{session: string, service: ?string, since: number, until: ?number, isKept: boolean, hasExpired: boolean, successor?: string}} Loss
 *   The loss of a connection. until: the time of the reconnect or of the new session. isKept: the client has reconnected to its session.
 */
/**
 * @typedef {{state: string, paths: string[], count: number, ended_us?: number, taker?: string, same_path?: boolean, service?: string,
 *   remedy?: string}} Comparison
 *   What has become of the ephemeral znodes of a service: struct lost_znodes of launcher/protocol/services.h.
 */
/**
 * @typedef {{state: string, waited: number, isLate: boolean, hasOtherSession: boolean}} Knowledge
 *   What only the live page knows about a service. waited: the time since the loss. isLate: it has had the time to reconnect.
 */
/** @typedef {{name: string, text: string, cause?: string, isAway?: boolean}} Line
 *   cause: the key of its remedy, if the service needs a change. isAway: the service has not replaced its connection. */

const PATHS_NAMED = 2; // more missing znodes are counted

/** Returns the losses of an incident. A session that expires without an earlier loss is one, such as that of a paused service. `up`
 * and `reset` delete the records of processes, so an earlier session is omitted if it can have belonged to a service.
 * @param {WithSessions} incident
 * @returns {Loss[]} */
export function connectionLosses({ t, facts, sessions = [], has_services: hasServices }) {
  const isInside = (/** @type {?number | undefined} */ us) => typeof us === "number" && us >= t && us <= (facts.at(-1)?.t ?? t);
  const known = sessions.filter(({ service, pid }) => service || pid || !hasServices);
  return known.flatMap(({ session, service, lost_us: lost, back_us: back, end, ended_us: ended, connections, successor }) => {
    const hasExpired = end === "expired" || end === "expire";
    const expires = hasExpired && isInside(ended);
    const since = lost ?? (expires ? ended : null);
    if (since === null) return [];

    const isKept = back !== null && !expires && !isInside(connections.at(-1)?.lost_us);
    const next = isKept ? null : successor;
    return [{ session, service, since, until: isKept ? back : (next?.opened_us ?? null), isKept, hasExpired: hasExpired && !isKept, successor: next?.session }];
  });
}

/** Returns the losses of each service, by its name. Of several losses of one session, or of a session and its successor, the last one
 * remains.
 * @param {Loss[]} losses Oldest first. */
export function lossesByService(losses) {
  const bySession = new Map(losses.map((loss) => [loss.session, loss]));
  const last = [...bySession.values()].filter(({ successor = "" }) => bySession.get(successor)?.isKept ?? true);
  const names = [...new Set(last.flatMap(({ service }) => (service ? [service] : [])))].sort(new Intl.Collator("en", { numeric: true }).compare);
  return new Map(names.map((name) => [name, last.filter(({ service }) => service === name)]));
}

/**
 * Returns " after 71 ms" for the slowest of these losses. Returns "" if the new sessions precede the losses, as after
 * a restart.
 * @param {Loss[]} losses
 */
function afterSlowest(losses)
{
    const slowest = Math.max(...losses.map(({since, until}) => Number(until) - since));
    return slowest < 0 ? "" : ` after ${duration(slowest)}`;
}

/** Returns the last comparison of a service in these incidents.
 * @param {string} name
 * @param {WithSessions[]} incidents Oldest first. */
export const comparisonOf = (name, incidents) => incidents.flatMap(({ lost_znodes: all = [] }) => all).filter(({ service }) => service === name).at(-1);

/** Returns true if a service lacks its ephemeral znodes now.
 * @param {Comparison} [znodes] */
export const areMissing = (znodes) => znodes?.state === "missing" && znodes.ended_us === undefined;

/** Returns "/worker is missing".
 * @param {Comparison} znodes */
export function describeMissing({ paths, count }) {
  const named = count > PATHS_NAMED ? [paths[0], `${count - 1} other znodes`] : paths;
  return `${named.join(" and ")} ${count > 1 ? "are" : "is"} missing`;
}

/** Returns the end of a line, which describes the ephemeral znodes, and the cause if the service must create them.
 * @param {Comparison} [znodes] */
function describeZnodes(znodes) {
  if (znodes?.state === "back") return { text: `, and has its ${znodes.count > 1 ? `${znodes.count} ephemeral znodes` : "ephemeral znode"} again` };
  if (znodes?.state === "missing") return { text: `, but ${describeMissing(znodes)}`, cause: "lost-session" };
  if (znodes?.state === "unknown") return { text: ", but its ephemeral znodes could not be read" };
  if (znodes?.state !== "taken") return { text: "" };

  const { paths: [path], same_path: isSame, taker = "another client" } = znodes;
  return { text: `, and ${taker} has taken over ${isSame ? path : `its role under ${path.slice(0, path.lastIndexOf("/")) || "/"}`}` };
}

/** Describes a service that has neither reconnected nor opened a new session.
 * @param {Loss[]} losses
 * @param {Comparison} [znodes]
 * @param {Knowledge} [known] */
function describeAbsence(losses, znodes, known) {
  const hasExpired = losses.every((loss) => loss.hasExpired);
  const sessions = losses.length > 1 ? `${losses.length} sessions` : `session ${losses[0].session}`;
  const lost = hasExpired ? `lost ${sessions}` : `lost the connection of ${sessions}`;
  if (!known) return { text: lost };

  const { state, waited, isLate, hasOtherSession } = known;
  if (hasOtherSession) {
    const { text, cause } = describeZnodes(znodes);
    return { text: `${lost}${text || ", and has another session"}`, cause };
  }
  if (state !== "running") return { text: `${lost}, and ${["exited", "crashed"].includes(state) ? "has" : "is"} ${state}` };

  const seconds = Math.floor(waited / 1e6);
  const text = `has not reconnected${seconds > 0 ? ` for ${duration(seconds * 1e6)}` : " yet"}${hasExpired ? ", and its session has expired" : ""}`;
  return { text, cause: isLate ? (hasExpired ? "no-new-session" : "gave-up") : undefined };
}

/** Returns the line about one service. Without `known`, it omits how long the service has been disconnected.
 * @param {string} name
 * @param {Loss[]} losses
 * @param {Comparison} [znodes]
 * @param {Knowledge} [known]
 * @returns {Line} */
export function serviceLine(name, losses, znodes, known) {
  const ended = losses.filter(({ isKept }) => !isKept);
  const replaced = ended.filter(({ successor }) => successor);
  if (ended.length === 0) {
    const kept = `kept its session${losses.length > 1 ? "s" : ""}`;
    const { text, cause } = describeZnodes(znodes); // they can be missing since an earlier incident
    return { name, text: cause ? `${kept}${text}` : `reconnected${afterSlowest(losses)}, and ${kept}`, cause };
  }
  if (replaced.length === 0) return { name, isAway: true, ...describeAbsence(ended, znodes, known) };

  const opened = replaced.length > 1 ? `${replaced.length} new sessions` : "a new session";
  const lacking = replaced.length < ended.length ? ` for ${ended.length} lost ones` : "";
  const { text, cause } = describeZnodes(znodes);
  // The delay of a service that lacks a znode would only distract.
  return {name, text : `opened ${opened}${lacking}${cause ? "" : afterSlowest(replaced)}${text}`, cause};
}

/** Returns the line that counts the clients without a service; "" if none of them has lost a connection.
 * @param {Loss[]} losses Oldest first. */
export function otherClientsLine(losses) {
  const others = [...new Map(losses.filter(({ service }) => !service).map((loss) => [loss.session, loss])).values()];
  const [kept, expired] = [others.filter(({ isKept }) => isKept).length, others.filter(({ hasExpired }) => hasExpired).length];
  const away = others.length - kept - expired;
  const counts = [
    expired > 0 && `${expired} lost ${expired > 1 ? "their sessions" : "its session"}`,
    kept > 0 && `${kept} reconnected`,
    away > 0 && `${away} ${away > 1 ? "have" : "has"} not reconnected`,
  ].filter(Boolean);
  return counts.length > 0 ? `Clients without \`spawn\`: ${counts.join(", ")}` : "";
}
