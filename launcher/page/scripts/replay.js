// Plays a past incident on the diagram, at a pace for readers.
import { breakLinks, isLost, newModel, newServer, setEnsemble, take } from "./model.js";

const SESSIONS = 60; // events of sessions that are shown

/** Returns the state of the ensemble at the beginning of the incident. ids: servers without events. */
function before(incident, ids) {
  const model = { ...newModel(), now: incident.t };
  const { servers, ensemble, cut } = incident.before;
  for (const id of [...new Set([...ids, ...servers.map((server) => server.id)])].sort((a, b) => a - b))
    model.servers.set(id, { ...newServer(id), ...servers.find((server) => server.id === id) });
  // The role of a server is known only while it serves.
  const states = [...servers, ...incident.facts.map(({ sid, now }) => ({ ...now, id: sid }))].filter(({ serving }) => serving);
  for (const server of model.servers.values()) server.observer = states.find(({ id }) => id === server.id)?.role === "observer";
  setEnsemble(model, ensemble);
  breakLinks(model, cut);
  // Until a server stops serving, the incident assumes that it has the leader's writes. That is unknown if its link to the leader is cut.
  const leader = model.servers.get(model.leader);
  for (const server of model.servers.values()) if (leader && server.serving && isLost(leader, server)) server.writes = [];
  return model;
}

/** How long the replay shows an event, in milliseconds. Other events are shorter. */
const LOOK = { killed: 2500, "lost-leader": 800, vote: 1100, elected: 1500, "epoch-proposed": 1800, "epoch-acked": 1300, epoch: 1500, "sync-sent": 1200, synced: 1200, serving: 800, write: 2000,
  loaded: 1500, "load-failed": 2500, discarded: 2500 };
const FULL_LOOKS = 8; // more events of one kind share the time of this many, so that a large ensemble takes no longer
const IN_TRANSIT_MS = 350; // from an event until its messages are half-way
const END_MS = 1500; // from the last event to the end

/** Events without a caption, because others say the same, or because they happen all the time. */
const QUIET = ["state", "not-serving", "unavailable", "last-write", "first-commit", "session-opened", "session-closed", "session-left", "session-resumed"];

/** Returns the events with a caption. */
function toldOf(facts) {
  const ended = new Set(facts.filter(({ fact }) => ["killed", "stopped"].includes(fact)).map(({ sid }) => sid));
  return new Set(facts.filter(({ fact, sid, says }) => says && !QUIET.includes(fact) && !(fact === "exited" && ended.has(sid))));
}

/** Assigns a time to each event. The replay keeps their order, but real intervals from microseconds to seconds are
 * compressed so that users can follow. */
function pace(facts) {
  const counts = new Map();
  for (const { fact } of facts) counts.set(fact, (counts.get(fact) ?? 0) + 1);
  const lookAt = ({ fact }, gap) => Math.max(4, ((LOOK[fact] ?? 40) + 60 * Math.log10(1 + gap / 100)) * Math.min(1, FULL_LOOKS / counts.get(fact)));
  let at = 600;
  return facts.map((fact, i) => {
    if (i > 0) at += lookAt(facts[i - 1], fact.t - facts[i - 1].t);
    return { at, fact };
  });
}

/** Plays an incident on the diagram. It can be paused, moved to any time, and played event by event. */
export class Replay {
  /** told(event) is called for each event with a caption, with null at the beginning, and with the reason of the result at the end. */
  constructor(incident, ids, picture, told) {
    // Of thousands of session events, only some are shown.
    let sessions = 0;
    const facts = incident.facts.filter((fact) => !fact.fact.startsWith("session-") || ++sessions <= SESSIONS).sort((a, b) => a.t - b.t);
    Object.assign(this, { incident, ids, picture, told, steps: pace(facts), captions: toldOf(facts), at: 0, until: Infinity, playing: true, done: 0 });
    this.stops = this.steps.filter(({ fact }) => this.captions.has(fact));
    this.length = (this.steps.at(-1)?.at ?? 0) + END_MS;
    this.seek(0);
  }

  hasEnded() {
    return this.at >= this.length;
  }

  /** Returns the time of the last event that was shown, in microseconds since the beginning of the incident. */
  elapsed() {
    return (this.steps[this.done - 1]?.fact.t ?? this.incident.t) - this.incident.t;
  }

  /** Returns the times of the events with a caption, in microseconds since the beginning of the incident. */
  eventTimes() {
    return this.stops.map(({ fact }) => fact.t - this.incident.t);
  }

  /** Returns the index in eventTimes() of the event whose caption is shown; -1 at the beginning and at the end. */
  shownEvent() {
    return this.hasEnded() ? -1 : this.stops.findLastIndex(({ at }) => at <= this.at);
  }

  /** Pauses at the event with this index in eventTimes(), with its messages in transit. */
  pauseAt(index) {
    const { at } = this.stops[index];
    this.playing = false;
    this.seek(Math.min(at + IN_TRANSIT_MS, (this.stops[index + 1]?.at ?? this.length) - 1));
  }

  /** Plays, or pauses. At the end, it plays again from the beginning. */
  toggle() {
    if (this.hasEnded()) this.seek(0);
    this.until = Infinity;
    this.playing = !this.playing;
  }

  /** Shows the next event with a caption, or the previous one, and pauses before the one after it. by: 1 or -1. */
  step(by) {
    const times = [0, ...this.stops.map(({ at }) => at), this.length];
    const shown = times.findLastIndex((at) => at <= this.at);
    const next = Math.min(Math.max(shown + by, 0), times.length - 1);
    this.seek(times[next]);
    this.until = (times[next + 1] ?? this.length) - 1;
    this.playing = this.at < this.until && next > 0;
  }

  seek(at) {
    this.model = before(this.incident, this.ids);
    this.picture.flights = [];
    this.picture.draw(this.model);
    this.done = 0;
    this.at = 0;
    this.until = Infinity;
    this.advance(at);
  }

  advance(ms) {
    this.at = Math.min(this.length, this.until, this.at + ms);
    const doneBefore = this.done;
    let last = null;
    for (; this.done < this.steps.length && this.steps[this.done].at <= this.at; this.done++) {
      const { at, fact } = this.steps[this.done];
      take(this.model, fact);
      this.picture.send(this.model, fact, at);
      if (this.captions.has(fact)) last = fact;
    }
    const [reason] = this.incident.says;
    const ends = this.hasEnded();
    if (ends && reason) this.told({ says: reason });
    else if (last || this.done === 0) this.told(last);
    if (this.done > doneBefore) this.picture.draw(this.model);
    this.picture.fly(this.at, false);
    if (ends || this.at >= this.until) this.playing = false;
  }
}
