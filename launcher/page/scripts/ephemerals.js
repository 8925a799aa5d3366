// Compares the ephemeral znodes of a service before and after the loss of its sessions. No event records these znodes, so the live page
// reads them regularly. Pure.

/** @typedef {import("./service_lines.js").Comparison} Comparison */
/** @typedef {import("./service_lines.js").Loss} Loss */
/** @typedef {{at: number, owned: Map<string, string[]>}} Reading The paths of each session that exists. at: its time in milliseconds. */
/** @typedef {(session: string) => string | undefined} ServiceOf Returns the service of a session, if it is known. */

const STEADY_READINGS = 5; // a znode that one of them lacks is a passing one, such as a lock, and need not return
const CREATE_WITHIN_MS = 3000; // after this time in its new session, a service is expected to have its znodes

/** Converts the response of the leader's AdminServer to `dump`, whose session ids are decimal.
 * @param {{expiry_time_to_session_ids: Record<string, string[]>, session_id_to_ephemeral_paths: Record<string, string[]>}} dump
 * @param {number} at
 * @returns {Reading} */
export function readingOf({ expiry_time_to_session_ids: expiring, session_id_to_ephemeral_paths: paths }, at) {
  const ids = [...Object.values(expiring).flat(), ...Object.keys(paths).filter((id) => paths[id].length > 0)];
  return { at, owned: new Map(ids.map((id) => [`0x${BigInt.asUintN(64, BigInt(id)).toString(16)}`, paths[id] ?? []])) };
}

/** @param {string} path */
const parentOf = (path) => path.slice(0, path.lastIndexOf("/"));

/** Returns the paths of `wanted` that exceed the number of paths in `present` under their parent. Equal paths are paired first.
 * @param {string[]} wanted
 * @param {string[]} present */
function surplusOf(wanted, present) {
  const [isWanted, isPresent] = [new Set(wanted), new Set(present)];
  /** @type {Map<string, number>} */
  const spare = new Map();
  for (const path of present) if (!isWanted.has(path)) spare.set(parentOf(path), (spare.get(parentOf(path)) ?? 0) + 1);

  return wanted.filter((path) => {
    if (isPresent.has(path)) return false;
    const left = spare.get(parentOf(path)) ?? 0;
    spare.set(parentOf(path), left - 1);
    return left <= 0;
  });
}

/** The comparison for the sessions that one service has lost. */
export class ZnodeComparison {
  /** @param {string} name
   * @param {ServiceOf} serviceOf */
  constructor(name, serviceOf) {
    this.name = name;
    this.serviceOf = serviceOf;
    /** @type {?{all: string[], steady: string[], ofOthers: string[]}} */
    this.before = null;
    /** @type {?Comparison} */
    this.result = null;
    /** @type {Set<string>} */
    this.successors = new Set(); // the new sessions that a reading has contained
    this.firstAt = Infinity; // the time of the first reading after the loss
    this.lastAt = -Infinity;
    this.isFinal = false;
  }

  /** Returns the paths of the service in a reading, or those of all other clients.
   * @param {Reading} reading
   * @param {boolean} isOwn */
  pathsIn({ owned }, isOwn) {
    return [...owned].flatMap(([session, paths]) => ((this.serviceOf(session) === this.name) === isOwn ? paths : []));
  }

  /** Stores the znodes that the service had in the last of these readings.
   * @param {Reading[]} readings Those that contain the lost sessions. */
  takeBefore(readings) {
    const lists = readings.slice(-STEADY_READINGS).map((reading) => this.pathsIn(reading, true));
    const all = lists[lists.length - 1];

    // A service that has just started has no znode in its first readings.
    const sinceFirst = lists.slice(lists.findIndex((paths) => paths.length > 0));
    const passing = new Set(sinceFirst.flatMap((paths) => surplusOf(all, paths)));
    this.before = { all, steady: all.filter((path) => !passing.has(path)), ofOthers: this.pathsIn(readings[readings.length - 1], false) };
  }

  /** Returns the first missing znode and its new owner if other clients have replaced all of them. They have either the same path, or an
   * additional sequential znode under the same parent.
   * @param {string[]} missing
   * @param {Reading} reading
   * @param {string[]} ofOthers The paths of the other clients before the loss. */
  findTaker(missing, reading, ofOthers) {
    const isSequential = (/** @type {string} */ path) => /\d{10}$/.test(path);
    const present = this.pathsIn(reading, false);
    const isPresent = new Set(present);
    const added = surplusOf(present.filter(isSequential), ofOthers.filter(isSequential));
    const left = missing.filter((path) => !isPresent.has(path));
    if (!left.every(isSequential) || surplusOf(left, added).length > 0) return undefined;

    const path = isPresent.has(missing[0]) ? missing[0] : String(added.find((one) => parentOf(one) === parentOf(missing[0])));
    const [owner] = [...reading.owned].find(([, paths]) => paths.includes(path)) ?? [""];
    return { path: path === missing[0] ? path : `its role under ${parentOf(path) || "/"}`, by: this.serviceOf(owner) ?? "another client" };
  }

  /** Updates the result with a reading in which the service has a session, and none of the lost ones.
   * @param {Reading} reading */
  takeAfter(reading) {
    if (!this.before) return;
    const { all, steady, ofOthers } = this.before;
    const own = this.pathsIn(reading, true);
    this.firstAt = Math.min(this.firstAt, reading.at);
    if (surplusOf(all, own).length === 0) {
      this.result = { restored: all.length, missing: [] };
      this.isFinal = true;
    } else if (reading.at - this.firstAt >= CREATE_WITHIN_MS && !this.result?.taken) {
      const missing = surplusOf(steady, own);
      this.result = { restored: 0, missing, taken: missing.length > 0 ? this.findTaker(missing, reading, ofOthers) : undefined };
    }
  }

  /** Applies the readings that are new. Returns the result, or null while it is unknown. The result stays once the service has its
   * znodes again, or once its new sessions have ended, because a later change belongs to a later incident.
   * @param {Loss[]} losses Those whose sessions were not kept.
   * @param {Reading[]} readings Oldest first. */
  update(losses, readings) {
    const hasLost = (/** @type {Reading} */ { owned }) => losses.filter(({ session }) => owned.has(session)).length;
    const earlier = readings.filter((reading) => hasLost(reading) === losses.length);
    if (earlier.length > 0 && this.firstAt === Infinity && earlier[earlier.length - 1].at > this.lastAt) {
        this.takeBefore(earlier);
        this.lastAt = earlier[earlier.length - 1].at; // an older reading can also lack the lost sessions
    }

    for (const reading of readings.filter(({ at }) => at > this.lastAt)) {
        const exists = (/** @type {string} */ session) => reading.owned.has(session);
        if (this.successors.size > 0 && ![...this.successors].some(exists)) this.isFinal = true;
        if (this.isFinal || !this.before || hasLost(reading) > 0) continue;
        if (![...reading.owned.keys()].some((session) => this.serviceOf(session) === this.name)) continue;

        this.lastAt = reading.at;
        for (const {successor} of losses)
            if (successor && exists(successor)) this.successors.add(successor);
        this.takeAfter(reading);
    }
    return this.result;
  }
}
