// The lanes of an incident: the state of each server over time, the outage of writes, and the events. The time axis has a
// uniform scale, except for long intervals without events, which are shortened.
import { CHARACTER } from "./series.js";
import { isId, serverOf } from "./model.js";
import { duration, html, plainText, prose, svg } from "./show.js";

// Sizes in pixels. CUT: width of a shortened interval. EDGE: the part of the width before the first event and after the last.
const [LEFT, RIGHT, TOP, LANE, BAR, CUT, EDGE] = [80, 16, 42, 46, 16, 56, 0.034];
// An interval is shortened if it is longer than CUT_LEAST_US and than CUT_LEAST_PARTS times the rest of the diagram.
const CUT_LEAST_US = 20000;
const CUT_LEAST_PARTS = 3;
const CUTS_MOST = 4;

/** The events that are marked: their class, and whether the mark is large. */
const DOTS = {
  killed: ["bad", true], stopped: ["bad", true], paused: ["bad", true], exited: ["bad"], fatal: ["bad", true], "lost-leader": ["lost"], "lost-quorum": ["lost"], "lost-learner": ["lost"],
  vote: ["voted"], elected: ["elected", true], "epoch-proposed": ["epoch"], "epoch-acked": ["epoch"], epoch: ["epoch", true], synced: ["synced"], serving: ["synced", true],
  started: ["start", true], resumed: ["start", true], "first-write": ["write", true], "session-expired": ["lost"],
};

/** The class of each state; a serving server is shown by its role. */
const STATES = { paused: "paused", starting: "starting", electing: "electing", "read-only": "electing", elected: "joining", synchronising: "joining" };
const ROLES = { leader: ["leads", "leading"], follower: ["follows", "following"], observer: ["follows", "observing"] };
const lookOf = ({ state, role, serving }) => (serving && ROLES[role]) || [STATES[state] ?? "gone", state];

const offset = (us) => `${us < 0 ? "−" : "+"}${(Math.abs(us) / 1000).toFixed(3)} ms`;
const title = (text) => svg("title", {}, plainText(text));

/** Returns the time range in microseconds since the incident. Events long after the recovery are left out, because they
 * do not belong to it; the list of events contains them. */
function spanOf({ t, facts, marks, clients }) {
  const over = marks.written_us;
  const isLate = (us) => over !== null && us - over > 4 * over + CUT_LEAST_US;
  const times = facts.filter((fact) => DOTS[fact.fact]).map((fact) => fact.t - t);
  const last = [over, clients.first_write_us, ...times].reduce((latest, us) => (us !== null && !isLate(us) && us > latest ? us : latest), 0);
  let from = Math.min(0, facts[0].t - t);
  const before = clients.last_write_us;
  if (before !== null && before < from && from - before < last) from = before;
  const margin = Math.max((last - from) / 16, 200);
  const writes = [over, before, clients.first_write_us].filter((us) => us !== null);
  return { from: from - margin, to: last + margin, times: [...times, ...writes] };
}

/** Returns { place, cuts }: place() converts a time to a position, and cuts are the shortened intervals. */
function scaleOf({ from, to, times }, width) {
  const edge = EDGE * width;
  const at = [from, 0, ...times.filter((us) => us > from && us < to), to].sort((a, b) => a - b);
  const gap = (k) => at[k] - at[k - 1];
  const cuts = new Set();
  let rest = at.at(-2) - at[1];
  while (cuts.size < Math.min(CUTS_MOST, (width - LEFT) / (3 * CUT))) {
    let most = 0;
    for (let k = 2; k + 1 < at.length; k++) if (!cuts.has(k) && (most === 0 || gap(k) > gap(most))) most = k;
    if (most === 0 || gap(most) < CUT_LEAST_US || gap(most) <= CUT_LEAST_PARTS * (rest - gap(most)) || gap(most) === rest) break;
    cuts.add(most);
    rest -= gap(most);
  }
  const unit = (width - LEFT - RIGHT - cuts.size * CUT - 2 * edge) / Math.max(rest, 1);
  const x = [LEFT];
  for (let k = 1; k < at.length; k++) x.push(x[k - 1] + (k === 1 || k + 1 === at.length ? edge : cuts.has(k) ? CUT : gap(k) * unit));
  const place = (us) => {
    let [low, high] = [0, at.length - 1];
    if (us <= from) return x[low];
    if (us >= to) return x[high];
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (at[middle] < us) low = middle;
      else high = middle;
    }
    return x[low] + ((us - at[low]) / (gap(high) || 1)) * (x[high] - x[low]);
  };
  return { place, cuts: [...cuts].map((k) => ({ x: (x[k - 1] + x[k]) / 2, us: gap(k) })) };
}

/** Draws an interval as a bar, with its text if there is space. The text of a state begins after the vertical lines that would cross it. */
function drawBar({ place, lines }, y, from, to, kind, told, text) {
  const [x, end] = [place(from), place(to)];
  if (end - x < 0.2) return [];
  const bar = svg("rect", { class: kind, x, y: y + 8, width: Math.max(end - x, 1), height: BAR, rx: 2 }, title(told));
  const length = text.length * CHARACTER;
  const start = kind === "outage" ? (x + end - length) / 2 : lines.reduce((left, line) => (line > left - 5 && line < left + length + 5 ? line + 9 : left), x + 6);
  return !text || start < x + 6 || start + length > end ? [bar] : [bar, svg("text", { class: `in ${kind}`, x: start, y: y + 20 }, text)];
}

function drawServer(incident, server, y, scale) {
  const { to, from } = scale;
  const bars = [];
  let [look, since] = [lookOf(server), from];
  const end = (until) => bars.push(...drawBar(scale, y, since, until, look[0], `${server.name} ${look[1]} for ${duration(until - since)}`, look[1]));
  for (const fact of incident.facts) {
    const at = fact.t - incident.t;
    if (serverOf(fact) !== server.id || !fact.now || at > to) continue;
    const next = lookOf(fact.now);
    if (next[1] === look[1]) continue;
    if (at > since) {
      end(at);
      since = at;
    }
    look = next;
  }
  end(to);
  return [svg("text", { class: "end", x: LEFT - 14, y: y + 20 }, server.name), ...bars];
}

/** Draws the events of a server. A mark is moved down if it would cover the previous one. */
function drawDots(incident, server, y, { place, to }) {
  let [last, level] = [-100, 0];
  return incident.facts.filter((fact) => serverOf(fact) === server.id && DOTS[fact.fact] && fact.says && fact.t - incident.t <= to).map((fact) => {
    const [kind, large] = DOTS[fact.fact];
    const cx = place(fact.t - incident.t);
    level = cx - last < 5 ? (level + 1) % 3 : 0;
    last = cx;
    return svg("circle", { class: `dot ${kind}`, cx, cy: y + 30 + level * 3, r: large ? 5 : 3.6 }, title(`${offset(fact.t - incident.t)}  ${server.name} ${fact.says}`));
  });
}

/** Returns whether only the time without a leader is known, because the ensemble is attached without probes. */
export const isLeaderless = (incident) => incident.leaderless_us !== undefined && incident.writes_stopped && incident.marks.written_us === null;

function drawOutages(incident, y, scale) {
  const { place, to, from } = scale;
  const leaderless = isLeaderless(incident);
  const told = leaderless ? "no leader was seen" : "writes were unavailable";
  const whole = { since_us: 0, lasted_us: leaderless ? incident.leaderless_us : incident.over ? to : null };
  const isOnly = incident.outages.length < 2; // the heading of the incident has its length
  const bars = (incident.outages.length > 0 ? incident.outages : [whole]).flatMap(({ since_us: since, lasted_us: lasted }) =>
    drawBar(scale, y, since, lasted === null ? to : since + lasted, "outage", `${told} for ${duration(lasted ?? to - since)}${lasted === null ? ", and still" : ""}`, lasted === null || isOnly ? "" : duration(lasted)));
  const writes = [[incident.clients.last_write_us, "a client's last write before"], [incident.clients.first_write_us, "a client's first write after"], [incident.probe_us, "the launcher's own write is acknowledged"]];
  const dots = writes.filter(([us]) => us !== null && us >= from && us <= to).map(([us, text]) => svg("circle", { class: "dot write", cx: place(us), cy: y + 16, r: 5 }, title(`${offset(us)}  ${text}`)));
  return [svg("text", { class: "end", x: LEFT - 14, y: y + 20 }, leaderless ? "no leader" : "no writes"), ...bars, ...dots];
}

/** Draws a vertical line at the end of each phase, with its name if there is space. */
function drawMarks(incident, bottom, { place, to }) {
  const line = (x, kind, top, ...text) => svg("line", { class: kind, x1: x, y1: top, x2: x, y2: bottom }, ...text);
  const label = (x, y, text) => svg("text", { class: "middle", x: Math.min(x, place(to) + RIGHT - (text.length * CHARACTER) / 2), y }, text);
  const drawn = [line(place(0), "tick", TOP - 10), label(place(0), bottom + 14, "0")];
  let free = -100;
  for (const [key, us] of Object.entries(incident.marks)) {
    if (us === null || us > to) continue;
    const [x, name] = [place(us), key.replace("_us", "")];
    const half = (name.length * CHARACTER) / 2;
    drawn.push(line(x, "phase-end", TOP - 10, title(name)));
    if (name === "written") drawn.push(label(x, bottom + 14, `+${duration(us)}`));
    if (Math.min(x, place(to) + RIGHT - half) - half <= free) continue;
    drawn.push(label(x, TOP - 14, name));
    free = x + half + 6;
  }
  return drawn;
}

const drawCuts = (cuts, bottom) => cuts.flatMap(({ x, us }) => [
  svg("path", { class: "gap", d: `M${x} ${TOP - 2} V${bottom}` }),
  svg("path", { class: "tick", d: `M${x - 4} ${TOP - 2} V${bottom} M${x + 4} ${TOP - 2} V${bottom}` }),
  svg("text", { class: "middle", x, y: bottom + 14 }, duration(us)),
]);

function drawLanesAt(incident, width) {
  const span = spanOf(incident);
  const { place, cuts } = scaleOf(span, width);
  const marks = [0, ...Object.values(incident.marks)].filter((us) => us !== null && us <= span.to);
  const scale = { ...span, place, lines: [...marks.map(place), ...cuts.map(({ x }) => x)].sort((a, b) => a - b) };
  const servers = incident.before.servers.map((server) => ({ ...server, name: `zoo${server.id}` }));
  const y = (lane) => TOP + lane * LANE;
  const bottom = y(servers.length + Number(incident.writes_stopped)) - 4;
  return svg("svg", { class: "lanes", viewBox: `0 0 ${width} ${bottom + 22}`, role: "img", "aria-label": "The state of each server over time" },
    ...servers.flatMap((server, lane) => drawServer(incident, server, y(lane), scale)),
    ...(incident.writes_stopped ? drawOutages(incident, y(servers.length), scale) : []),
    svg("line", { class: "tick", x1: LEFT, y1: bottom, x2: width - RIGHT, y2: bottom }),
    ...drawCuts(cuts, bottom),
    ...drawMarks(incident, bottom, scale),
    ...servers.flatMap((server, lane) => drawDots(incident, server, y(lane), scale)));
}

/** Draws the lanes of an incident, and again for each width of their place, so that text has the same size on all screens. */
export function drawLanes(incident) {
  let width = 1000;
  const place = html("div", {}, drawLanesAt(incident, width));
  new ResizeObserver(() => requestAnimationFrame(() => {
    if (place.clientWidth === 0 || place.clientWidth === width) return;
    width = place.clientWidth;
    place.replaceChildren(drawLanesAt(incident, Math.max(width, 260)));
  })).observe(place);
  return place;
}

/** Lists all events of an incident that have a sentence. */
export const drawEvents = (incident) =>
  html("ol", { class: "log" }, ...incident.facts.filter((fact) => fact.says).map((fact) =>
    html("li", {}, html("span", { class: "when" }, offset(fact.t - incident.t)), html("b", {}, isId(serverOf(fact)) ? `zoo${fact.sid}` : ""), html("span", {}, ...prose(fact.says)))));
