// The diagram of the ensemble: servers in a ring, their links, and the messages between them.
import { wrap } from "./series.js";
import { duration, svg } from "./show.js";
import { electedOf, illsOf, isId, isLost, linkOf, runs, zxidOf } from "./model.js";

const CROWN = "M-11 5 L-13 -7 L-5.5 -1 L0 -10 L5.5 -1 L13 -7 L11 5 Z";
const FLIGHT_MS = 750;
const SESSIONS_SHOWN = 9;
const LINE = 14; // height of a line of text
const COLUMN = 108; // least width of a server with its text
const WRITE_MOST = 136; // greatest width of the box of a zxid
const MARK = 9; // radius of the mark of a cut link
const BALLOT = -Math.PI / 4; // direction of a server's vote from its centre
const BOX = 16; // height of the box of a zxid

const BESIDE = 116; // width of a text beside its server
const EPOCH_LINE = 22; // height of the epoch above a low ring

/** Returns the height that the section needs for a ring with texts above and below its servers, and for the controls of a replay. */
const heightOfRing = (count) => (count <= 3 ? 450 : 110 * count + 20);

/** Sets the lines of a text, of which the first is at y. */
function setLines(node, lines, y) {
  node.replaceChildren(...lines.map((line, i) => svg("tspan", { x: 0, y: y + i * LINE }, line)));
}

/** Returns the distance of a point from the line between two others. */
function distance(point, a, b) {
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const part = Math.min(1, Math.max(0, ((point.x - a.x) * dx + (point.y - a.y) * dy) / (dx * dx + dy * dy || 1)));
  return Math.hypot(point.x - a.x - part * dx, point.y - a.y - part * dy);
}

/** Returns the height of the text of a server: its name and these lines. */
const heightOf = (lines) => 44 + LINE * (lines.length - 1);

/** Returns the message that an event represents, with its appearance and recipients; null if there is none. */
function flightOf(model, line) {
  const others = [...model.servers.values()].filter((server) => server.id !== line.sid && runs(server)).map((server) => server.id);
  switch (line.fact) {
    case "vote": return { to: others, text: String(line.leader), kind: "vote" };
    case "epoch-proposed": return { to: others, text: `epoch ${line.epoch}`, kind: "word" };
    case "epoch-acked": return { to: [line.leader], text: "ack epoch", kind: "word" };
    case "sync-sent": return { to: [line.peer], text: line.mode, kind: "word" };
    case "synced": return { to: [line.leader], text: "ack", kind: "word" };
    default: return null;
  }
}

/** Describes what a server does: "follower, 3 behind". */
function roleOf({ serving, role, state, lag, damage }, brief) {
  if (damage && !runs({ state })) return `damaged ${damage.part}`;
  const told = !serving || role === "-" ? state : role;
  return lag > 0 && !brief ? `${told}, ${lag} behind` : told;
}

/** Returns true if the last write of a server waits for a commit that may never come. While a healthy server commits writes, one that is
 * not committed yet is no sign of a fault. */
function isStuck(model, server) {
  const isHealthy = server.serving && server.state !== "paused" && illsOf(server).length === 0;
  const isCommitting = isHealthy && !model.stopped && (server.leader ?? model.leader) === model.leader;
  return server.writes?.at(-1)?.committed === false && !isCommitting;
}

/** Draws the highest zxid of a server as a box, centred below y. Its tooltip lists the last writes of clients. */
function drawZxid(zxid, writes, y, stuck) {
  const text = `zxid ${zxid}`;
  const width = Math.min(WRITE_MOST, 10 + 6 * text.length);
  const tooltip = writes.map((write) => `${write.type} ${write.path ?? ""} (zxid ${write.zxid}), ${write.committed ? "" : "not "}committed`).join("\n");
  return svg("g", { class: stuck ? "write stuck" : "write" }, tooltip ? svg("title", {}, tooltip) : null,
    svg("rect", { x: -width / 2, y, width, height: BOX, rx: 4 }), svg("text", { y: y + BOX - 4, textLength: width - 10, lengthAdjust: "spacingAndGlyphs" }, text),
    stuck ? svg("text", { class: "pending", y: y + BOX + 12 }, "not committed") : null);
}

/** Returns true if the server at this angle of a ring has its text above it. The text is outside of the ring, where no link is. */
const hasTextAbove = (angle) => Math.sin(angle) < -0.1;

export class Picture {
  /** choose() is called with the clicked element: {server}, {link: [a, b]} or {session}. */
  constructor(root, choose) {
    Object.assign(this, { root, choose, nodes: new Map(), links: new Map(), flights: [], places: new Map(), chosen: null });
    this.layers = ["links", "flying", "sessions", "nodes", "centre"].map((name) => svg("g", { class: name }));
    [this.linkLayer, this.flightLayer, this.sessionLayer, this.nodeLayer, this.centre] = this.layers;
    // By keyboard, the servers come before the sessions.
    root.append(this.linkLayer, this.centre, this.nodeLayer, this.sessionLayer, this.flightLayer);
    this.epochText = svg("text", { class: "epoch" });
    this.stateText = svg("text", { class: "state", dy: 20 });
    this.centre.append(svg("ellipse", { class: "veil" }), this.epochText, this.stateText);
    this.still = matchMedia("(prefers-reduced-motion: reduce)");
    new ResizeObserver(() => this.redraw()).observe(root.parentElement);
  }

  redraw() {
    if (this.lastModel) this.draw(this.lastModel);
  }

  /** Returns the size of the diagram in its own units, and whether there are few servers for this size. The diagram fills its place if
   * the style sheet gives that place a height of its own. */
  frameOf(ids) {
    const place = this.root.parentElement;
    const presenting = document.body.classList.contains("presenting");
    const fills = getComputedStyle(place).contain === "size";
    const zoom = presenting ? Math.min(1.7, Math.max(1.2, innerHeight / 490)) : 1;
    const width = Math.max(300, place.clientWidth / zoom);
    const lowest = fills ? Math.max(220, place.clientHeight / zoom) : Math.min(width, 400);
    const fitsRing = ids.length <= (width < 340 ? 3 : width < 520 ? 5 : 9);
    // The height of the section decides, so that the servers keep their places when a replay begins.
    const lacksSpace = !fitsRing || place.closest("section")?.clientHeight < heightOfRing(ids.length);
    const low = fills && !presenting && lacksSpace && width >= 400 && ids.length > 1 && ids.length <= 9;
    return { presenting, zoom, width, lowest, low, few: fitsRing || low };
  }

  /** Computes the positions of the servers in pixels, so that text has the same size on all screens. Few servers form a
   * ring, many form rows. labels: by id, the lines of text of each server. */
  lay(ids, labels, { presenting, zoom, width, lowest, low, few }) {
    this.root.classList.toggle("low", low);
    this.root.classList.toggle("many", !few);
    this.radius = few ? (width < 420 || (width < 520 && ids.length > 3) ? 24 : 32) : 16;
    const inCorner = !few || low || presenting || ids.length !== 3; // links cross the middle of other rings
    let height;
    if (low) height = this.layLowRing(ids, labels, width, lowest);
    else height = few ? this.layRing(ids, labels, width, lowest, presenting) : this.layRows(ids, labels, width);
    for (const [id, place] of this.places) place.text = heightOf(labels.get(id));
    this.centre.classList.toggle("corner", inCorner);
    this.centre.setAttribute("transform", inCorner ? "translate(12 26)" : `translate(${this.middle.x} ${this.middle.y})`);
    this.root.setAttribute("viewBox", `0 0 ${width} ${height}`);
    this.root.style.height = `${height * zoom}px`;
  }

  /** A ring. For an audience it is as wide as the low window allows, and its middle has no text. */
  layRing(ids, labels, width, lowest, presenting) {
    const text = Math.max(...ids.map((id) => heightOf(labels.get(id))));
    const rx = Math.min(width / 2 - WRITE_MOST / 2 - 2, lowest * (presenting && ids.length > 4 ? 0.95 : 0.56));
    const angles = ids.map((_, i) => (2 * Math.PI * i) / ids.length - Math.PI / 2);
    // The ring is so high that the text of a server ends before the next one, with space for the mark of a link.
    const needed = angles.flatMap((a, i) => angles.slice(i + 1).map((b) => {
      const apart = Math.abs(Math.sin(a) - Math.sin(b));
      const between = hasTextAbove(a) === hasTextAbove(b) ? text : 0;
      return rx * Math.abs(Math.cos(a) - Math.cos(b)) < WRITE_MOST && apart > 0.1 ? (between + 2 * this.radius + 4 * MARK) / apart : 0;
    }));
    // The middle has space for its text, or for the marks of links.
    const around = this.radius + 56;
    // With an odd number of servers, the lowest part of the ring is empty.
    const low = ids.length % 2 && ids.length > 1 ? Math.cos(Math.PI / ids.length) : 1;
    const margins = 2 * (this.radius + text + 8); // for the text above the ring and below it
    const ry = Math.max(Math.min((lowest - margins) / (1 + low), 1.15 * rx), around, ...needed);
    const height = Math.max(lowest, ry * (1 + low) + margins);
    this.middle = { x: width / 2, y: (height - ry * (1 + low) - margins) / 2 + margins / 2 + ry };
    const alone = ids.length === 1;
    this.places = new Map(ids.map((id, i) => [id, { x: this.middle.x + (alone ? 0 : rx * Math.cos(angles[i])), y: this.middle.y + (alone ? 0 : ry * Math.sin(angles[i])), angle: angles[i] }]));
    return height;
  }

  /** A ring for a low section. The texts are beside the servers, which have equal vertical distances in each half of the ring. */
  layLowRing(ids, labels, width, lowest) {
    this.radius = ids.length > 5 ? 19 : 24;
    const right = Math.ceil(ids.length / 2);
    const top = ids.length % 2 ? 0 : EPOCH_LINE; // with an odd number, the left half begins lower
    const text = Math.max(...ids.map((id) => heightOf(labels.get(id)))) - LINE;
    const height = Math.max(lowest, top + right * text);
    const rx = Math.min(width / 2 - BESIDE - this.radius - 14, 0.6 * height);
    const step = Math.min((height - top) / right, (4.4 * rx) / right);
    this.middle = { x: width / 2, y: (top + height) / 2 };

    this.places = new Map(ids.map((id, i) => {
      const side = i < right ? 1 : -1;
      const steps = side > 0 ? i - (right - 1) / 2 : (ids.length + right - 1) / 2 - i; // below the middle
      const outwards = Math.sqrt(1 - (steps / (right / 2 - (ids.length % 2 ? 0.4 : 0.3))) ** 2);
      return [id, { x: this.middle.x + side * rx * outwards, y: this.middle.y + steps * step, angle: 0, side }];
    }));
    return height;
  }

  /** Rows of servers, below the text about the leader. */
  layRows(ids, labels, width) {
    const columns = Math.floor(width / COLUMN);
    this.places = new Map();
    let y = 48;
    for (let first = 0; first < ids.length; first += columns) {
      const row = ids.slice(first, first + columns);
      row.forEach((id, i) => this.places.set(id, { x: ((i + 0.5) * width) / columns, y: y + 26 + this.radius, angle: 0 }));
      y += 44 + 2 * this.radius + LINE * Math.max(...row.map((id) => labels.get(id).length));
    }
    return y;
  }

  draw(model) {
    this.lastModel = model;
    const ids = [...model.servers.keys()].sort((a, b) => a - b);
    const frame = this.frameOf(ids);
    const most = frame.few ? 18 : 13;
    const roles = new Map(ids.map((id) => [id, wrap([roleOf(model.servers.get(id), !frame.few)], most)]));
    const ills = new Map(ids.map((id) => [id, wrap(illsOf(model.servers.get(id)), most)]));
    // The zxid and its note need the height of two lines.
    const writes = frame.few ? ["", ""] : [];
    this.lay(ids, new Map(ids.map((id) => [id, [...roles.get(id), ...ills.get(id), ...writes]])), frame);
    this.drawLinks(model, ids);
    this.drawNodes(model, ids, roles, ills);
    this.drawSessions(model);
    const alone = ids.length === 1; // it has no quorum to describe, and no space for it
    this.centre.classList.toggle("alone", alone);
    this.epochText.textContent = model.epoch === null ? "" : `epoch ${model.epoch}`;
    const elected = electedOf(model);
    const leaderless = isId(elected) ? `zoo${elected} is elected` : "no leader";
    this.stateText.textContent = isId(model.leader) ? "" : leaderless;
    this.centre.classList.toggle("elected", isId(elected));
    this.centre.classList.toggle("leaderless", !isId(model.leader));
  }

  drawNodes(model, ids, roles, ills) {
    for (const [id, node] of this.nodes) if (!model.servers.has(id)) node.group.remove(), this.nodes.delete(id);
    for (const id of ids) {
      if (!this.nodes.has(id)) this.nodes.set(id, this.makeNode(id));
      this.drawNode(model, model.servers.get(id), this.nodes.get(id), roles.get(id), ills.get(id));
    }
  }

  makeNode(id) {
    const choose = () => this.choose({ server: id });
    const keys = (event) => ["Enter", " "].includes(event.key) && (event.preventDefault(), choose());
    const node = {
      reach: svg("rect", { class: "reach" }), // the space between a server and its text accepts clicks
      ring: svg("circle", { class: "ring" }), body: svg("circle", { class: "body" }), crown: svg("path", { d: CROWN, class: "crown" }),
      number: svg("text", { class: "number" }), name: svg("text", { class: "name" }), what: svg("text", { class: "what" }), ills: svg("text", { class: "ills" }), writes: svg("g", { class: "writes" }),
      ballot: svg("g", { class: "ballot" }, svg("circle", { r: 11 }), svg("text", { dy: "0.35em" })),
    };
    node.label = svg("g", {}, node.name, node.what, node.ills, node.writes);
    node.group = svg("g", { class: "server", tabindex: 0, role: "button", "data-server": id, onclick: choose, onkeydown: keys },
      node.reach, node.ring, node.body, node.number, node.crown, node.label, node.ballot);
    this.nodeLayer.append(node.group);
    return node;
  }

  drawNode(model, server, node, role, ills) {
    const { x, y, angle, side } = this.places.get(server.id);
    const r = this.radius;
    const inRows = this.root.classList.contains("many");
    const leads = model.leader === server.id;
    const state = !runs(server) ? "dead" : server.state === "paused" ? "paused" : server.serving ? "serving" : "looking";
    node.group.setAttribute("transform", `translate(${x} ${y})`);
    node.group.setAttribute("class", `server ${state}${ills.length > 0 ? " impaired" : ""}${leads ? " leader" : ""}${this.chosen === server.id ? " chosen" : ""}`);
    const upright = { x: -r, y: hasTextAbove(angle) ? -r - 48 : 0, width: 2 * r, height: r + (inRows ? 16 : 48) };
    const reach = side ? { x: Math.min(0, side * (r + BESIDE)), y: -r, width: r + BESIDE, height: 2 * r } : upright;
    for (const [key, value] of Object.entries(reach)) node.reach.setAttribute(key, value);
    node.ring.setAttribute("r", r + 5);
    node.body.setAttribute("r", r);
    node.number.textContent = server.id;
    node.number.setAttribute("dy", "0.35em");
    node.crown.setAttribute("transform", inRows ? `translate(0 ${-r - 16})` : `translate(0 ${-0.44 * r}) scale(${r / 48})`);
    node.name.textContent = server.name;
    node.name.setAttribute("y", r + 23);
    // Without the name, the text moves up.
    const below = inRows ? r + 22 : r + 39;
    setLines(node.what, role, below);
    setLines(node.ills, ills, below + LINE * role.length);

    const top = below + LINE * (role.length + ills.length) - 8;
    const [zxid, stuck] = [inRows ? null : zxidOf(server), isStuck(model, server)];
    const key = JSON.stringify([top, zxid, server.writes, stuck]);
    if (node.written !== key) node.writes.replaceChildren(zxid ? drawZxid(zxid, server.writes ?? [], top, stuck) : "");
    node.written = key;

    // Text above a server also moves outwards and upwards, away from the link to the next higher server.
    const bottom = top + BOX + (stuck ? LINE : 0);
    if (side) node.label.setAttribute("transform", `translate(${side * (r + 12 + BESIDE / 2)} ${-(bottom + r + 11) / 2})`);
    else node.label.setAttribute("transform", hasTextAbove(angle) ? `translate(${8 * Math.cos(angle)} ${-bottom - r - 14 - 8 * Math.abs(Math.cos(angle))})` : "");

    // The field `vote` of an observer has the result of the election.
    node.ballot.classList.toggle("shown", state === "looking" && isId(server.vote) && !server.observer);
    node.ballot.setAttribute("transform", `translate(${r * 1.2 * Math.cos(BALLOT)} ${r * 1.2 * Math.sin(BALLOT)})`);
    node.ballot.lastChild.textContent = server.vote ?? "";
    node.group.setAttribute("aria-label", `${server.name}: ${[...new Set([roleOf(server, true), server.state, ...illsOf(server)])].join(", ")}`);
  }

  drawLinks(model, ids) {
    const seen = new Set();
    ids.forEach((a, i) => ids.slice(i + 1).forEach((b) => {
      const [one, other] = [model.servers.get(a), model.servers.get(b)];
      const link = linkOf(one, other);
      const carries = (from, to) => from.id === model.leader && to.serving && (to.leader ?? model.leader) === from.id; // Apache's do not name it
      const leads = !link.cut && (carries(one, other) || carries(other, one));
      if (this.root.classList.contains("many") && !link.cut) return; // in rows, a line crosses other servers
      const key = `${a}-${b}`;
      seen.add(key);
      if (!this.links.has(key)) this.links.set(key, this.makeLink(a, b));
      this.drawLink(this.links.get(key), a, b, link, leads, runs(one) && runs(other));
    }));
    for (const [key, link] of this.links) if (!seen.has(key)) link.group.remove(), this.links.delete(key);
  }

  makeLink(a, b) {
    const choose = () => this.choose({ link: [a, b] });
    const keys = (event) => ["Enter", " "].includes(event.key) && (event.preventDefault(), choose());
    const link = { line: svg("line", { class: "line" }), reach: svg("line", { class: "reach" }), mark: svg("g", { class: "mark" }, svg("circle", { r: MARK }), svg("path", { d: "M-4 -4 L4 4 M4 -4 L-4 4" })) };
    // By keyboard, the links are reached from the panel of a server.
    link.group = svg("g", { tabindex: -1, role: "button", "data-link": `${a}-${b}`, onclick: choose, onkeydown: keys }, link.reach, link.line, link.mark);
    this.linkLayer.append(link.group);
    return link;
  }

  drawLink(shown, a, b, link, led, alive) {
    const [from, to] = [this.places.get(a), this.places.get(b)];
    for (const line of [shown.line, shown.reach]) for (const [key, value] of [["x1", from.x], ["y1", from.y], ["x2", to.x], ["y2", to.y]]) line.setAttribute(key, value);
    const state = link.cut ? "cut" : !alive ? "idle" : link.delay ? "slow" : led ? "led" : "";
    shown.group.setAttribute("class", `link ${state}`);
    const { x, y } = link.cut ? this.placeMark(from, to) : from;
    shown.mark.setAttribute("transform", `translate(${x} ${y})`);
    shown.group.setAttribute("aria-label", `Link of zoo${a} and zoo${b}${link.cut ? `, partitioned ${link.cut}` : link.delay ? `, latency +${duration(link.delay)}` : ""}`);
  }

  /** Returns the place of the mark of a cut link: not on text or a server, and if possible not where another link crosses. */
  placeMark(from, to) {
    const servers = [...this.places.values()];
    const HALF = WRITE_MOST / 2 + MARK; // half the width of the text of a server, and of a mark
    const isText = ({ x, y }) => servers.some((server) => {
      const outwards = (hasTextAbove(server.angle) ? server.y - y : y - server.y) - this.radius;
      return !server.side && Math.abs(x - server.x) < HALF && outwards > 0 && outwards < server.text + MARK;
    });
    const isCentre = ({ x, y }) => !this.centre.classList.contains("corner") && Math.abs(x - this.middle.x) < 56 + MARK && Math.abs(y - this.middle.y) < 30 + MARK;
    const isCrossed = (place) => servers.some((a, i) => servers.slice(i + 1).some((b) => !(a === from && b === to) && distance(place, a, b) < MARK + 3));
    const places = [0.5, 0.42, 0.58, 0.34, 0.66, 0.28, 0.72, 0.22, 0.78].map((part) => ({ x: from.x + (to.x - from.x) * part, y: from.y + (to.y - from.y) * part }));
    const isServer = ({ x, y }) => servers.some((server) => Math.max(Math.abs(x - server.x), Math.abs(y - server.y)) < this.radius + MARK);
    const free = places.filter((place) => !isText(place) && !isServer(place));
    const few = !this.root.classList.contains("many");
    return (few && (free.find((place) => !isCentre(place) && !isCrossed(place)) ?? free.find((place) => !isCrossed(place)))) || (free[0] ?? places[0]);
  }

  /** Draws the sessions on the outer side of their server. */
  drawSessions(model) {
    const dots = [];
    const at = new Map();
    for (const [session, id] of model.sessions) at.set(id, [...(at.get(id) ?? []), session]);
    for (const [id, sessions] of at) {
      const place = this.places.get(id);
      if (!place) continue;
      // Leaves space for the text of a server, for the crown or the links on the opposite side, and for its vote.
      const towardsText = (angle) => (place.side ? place.side * Math.cos(angle) : (hasTextAbove(place.angle) ? -1 : 1) * Math.sin(angle));
      const isFree = (angle) => towardsText(angle) > -0.86 && towardsText(angle) < 0.62 && Math.cos(angle - BALLOT) < 0.9;
      const angles = Array.from({ length: 20 }, (_, i) => place.angle + (i % 2 ? 1 : -1) * Math.ceil(i / 2) * 0.32).filter(isFree);
      sessions.slice(0, Math.min(SESSIONS_SHOWN, angles.length)).forEach((session, i) => {
        const angle = angles[i];
        const far = this.radius + (place.side ? 10 : 15);
        const choose = () => this.choose({ session });
        const program = model.programs.get(session);
        const owner = program ? ` of ${program}` : "";
        const keys = (event) => ["Enter", " "].includes(event.key) && (event.preventDefault(), choose());
        dots.push(svg("circle", { class: "session", r: 5, cx: place.x + far * Math.cos(angle), cy: place.y + far * Math.sin(angle), tabindex: 0, role: "button", "data-session": session, "aria-label": `Session ${session}${owner} on zoo${id}`, onclick: choose, onkeydown: keys }, svg("title", {}, `session ${session}${owner}`)));
      });
    }
    const key = dots.map((dot) => `${dot.getAttribute("aria-label")} ${dot.getAttribute("cx")} ${dot.getAttribute("cy")}`).join();
    if (key === this.sessionKey) return;
    this.sessionKey = key;
    this.sessionLayer.replaceChildren(...dots);
  }

  /** Returns when the animation of a message begins. A whole election can fit between two frames, so the steps are
   * animated one after the other. */
  turn(line, now) {
    const { kind, at } = this.before ?? { at: 0 };
    const free = kind === undefined || kind === line.fact ? at + 45 : at + 420;
    const next = Math.max(now, Math.min(free, now + 5000));
    if (["vote", "epoch-proposed", "epoch-acked", "sync-sent", "synced"].includes(line.fact)) this.before = { kind: line.fact, at: next };
    return next;
  }

  /** Starts the animation of an event's messages at the given time (milliseconds, by the clock of fly()). */
  send(model, line, at) {
    const flight = flightOf(model, line);
    if (!flight) return;
    const from = model.servers.get(line.sid);
    for (const to of flight.to) {
      const other = model.servers.get(to);
      if (from && other && this.places.has(to)) this.flights.push({ ...flight, from: line.sid, to, at, lost: isLost(from, other) });
    }
  }

  /** Draws the messages that are in transit at this time. */
  fly(now, forget = true) {
    if (forget) this.flights = this.flights.filter((flight) => now < flight.at + FLIGHT_MS);
    const hasEnds = ({ from, to }) => this.places.has(from) && this.places.has(to); // a server may have been removed meanwhile
    const air = this.flights.filter((flight) => now >= flight.at && now < flight.at + FLIGHT_MS && hasEnds(flight));
    if (air.length === 0 && !this.flightLayer.hasChildNodes()) return;
    this.flightLayer.replaceChildren(...air.map((flight) => this.drawFlight(flight, (now - flight.at) / FLIGHT_MS)));
  }

  drawFlight(flight, part) {
    const [from, to] = [this.places.get(flight.from), this.places.get(flight.to)];
    const eased = this.still.matches ? 0.5 : part * part * (3 - 2 * part); // with reduced motion, it stays in the middle
    const far = Math.hypot(to.x - from.x, to.y - from.y);
    const edge = Math.min(0.4, (this.radius + 6) / far);
    const along = edge + eased * (flight.lost ? 0.5 - edge : 1 - 2 * edge);
    const width = flight.kind === "vote" ? 20 : flight.text.length * 7.2 + 16;
    const drawn = svg("g", { class: `flight ${flight.kind}`, transform: `translate(${from.x + (to.x - from.x) * along} ${from.y + (to.y - from.y) * along})` },
      svg("rect", { x: -width / 2, y: -10, width, height: 20, rx: 10 }), svg("text", { dy: "0.35em" }, flight.text));
    drawn.style.opacity = Math.min(1, 6 * part, 6 * (1 - part));
    return drawn;
  }
}
