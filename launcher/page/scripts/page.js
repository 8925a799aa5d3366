// The main module of the page: receives events, and draws the state, the incidents and the status.
import { giveUp, newAction, ofCommand, takeAnswer } from "./actions.js";
import { watchPlaces } from "./clicks.js";
import { beginCommandBar, withCommands } from "./command_bar.js";
import { hasElection, hasSteps, showSteps } from "./election.js";
import { episodesOf } from "./episodes.js";
import { followTogether } from "./events.js";
import { keepFocus } from "./focus.js";
import { beginFollow } from "./follow.js";
import { beginFrames, requestFrame } from "./frames.js";
import { beginHeal, isHealthy } from "./heal.js";
import { drawIncident, lengthOf, readIncidents, saveIncidents } from "./incidents.js";
import { showLatest } from "./latest.js";
import { beginLessons } from "./lessons.js";
import { LogRows } from "./log_rows.js";
import { describeLosses, hasLoss } from "./losses.js";
import { electedOf, isId, leaveAll, nearest, newModel, take } from "./model.js";
import { Panel } from "./panel.js";
import { presentOf } from "./present.js";
import { findPage } from "./rejoin.js";
import { absentServices, takeServiceIncidents } from "./service_verdict.js";
import { isServiceCrash, pausedServices, showServices, troublesOfServices } from "./services.js";
import { countSessions, nameSessions } from "./sessions.js";
import { Stage } from "./stage.js";
import { beginStrip, showStrip } from "./strip.js";
import { Gone, at, command, copyText, duration, html, prose, read, setText } from "./show.js";
import { beginTraffic, markIncidents, showTraffic, takeTraffic } from "./traffic.js";
import { Tree } from "./tree.js";

const call = (await (await fetch("call")).text()).trim(); // the command line prefix for this cluster
const secret = (await (await fetch("secret")).text()).trim();
const model = newModel(); // follows each event
const present = newModel(); // the state on the screen; see showPresent()
const stage = new Stage(choose, showLive);
const { picture } = stage;
const panel = new Panel(present, stage, (words, began) => words.startsWith("snapshot") && addAction("snapshot written", began, words));
const follower = beginFollow(stage);
const tree = new Tree(model);
const logs = new LogRows(model, present, redraw);
let snapshotWords = null; // the command line of the button "Write a snapshot", or null without the button
let connected = false;
let due = null; // timer of the next update from the event log
let dueAt = Infinity; // when it fires
let feed = []; // the last events with a sentence
let recent = []; // the last incidents, newest first

const isLesson = () => document.body.classList.contains("lessons");

// --- events ---

function hear(line) {
  clock = nearest(clock, line.t - performance.now() * 1000);
  if (takeTraffic(line)) return;
  if (outdatesWay(line)) follower.replay.close();
  if (line.fact === "lost-leader") holdScreen();
  if (line.fact === "unavailable") logs.yieldToElection();
  const troubles = troublesOfServices(model.cluster);
  take(model, line);
  if (troublesOfServices(model.cluster) !== troubles) lookAgain(0);
  if (["session-expired", "session-closed"].includes(line.fact)) tree.dropSession(line.session);
  if (stage.isAutomatic && isNews(line)) stage.stop();
  stage.showCommand(line, isLesson() ? call : "pseudo-cluster"); // without -C, the command would select the user's own cluster
  redraw();
  if (line.says && line.fact !== "cluster") tell(line);
  if (stage.replay || document.hidden || performance.now() < heldUntil) return;
  picture.send(model, line, picture.turn(line, performance.now()));
  if (line.fact === "cluster" && !due && feed.length === 0) lookAgain(0);
}

/**
 * Returns true for a fault or a recovery that the way of a request would hide. The events of its own crash can arrive
 * after it has opened.
 */
function outdatesWay({fact, t})
{
    const isLater = t > follower.replay.openedAt * 1000 + clock;
    return isLater && !follower.isKilling &&
           [ "fault", "killed", "paused", "resumed", "exited", "started", "unavailable" ].includes(fact);
}

/** The events of sessions that change the incidents or their verdicts. */
const AFFECTING = ["session-expired", "session-refused", "session-resumed"];
const AFFECTING_SERVICES = ["session-opened", "session-left"]; // these do so only while there are services

function tell(line) {
  const quiet = line.fact.startsWith("session-");
  feed = [...feed.slice(-40), line];
  if (!stage.replay && !quiet) stage.caption(line);
  const affectsService = model.cluster?.services?.length > 0 && AFFECTING_SERVICES.includes(line.fact);
  if (!quiet || affectsService || AFFECTING.includes(line.fact)) lookAgain(["write", "unavailable", "serving", "snapshot"].includes(line.fact) ? 250 : 900);
}

/** Updates the incidents and the status in at most `ms`. More events do not delay it, so the page stays up to date while there are many. */
function lookAgain(ms) {
  const at = performance.now() + ms;
  if (at >= dueAt) return;
  stopLooking();
  dueAt = at;
  due = setTimeout(() => {
    dueAt = Infinity;
    showIncidents();
    showWhy();
  }, ms);
}

function stopLooking() {
  clearTimeout(due);
  dueAt = Infinity;
}

function listen(text) {
  const returns = !connected && text !== null && model.cluster;
  connected = text !== null;
  if (!connected) return lose();
  if (!model.cluster) fetch("loaded").catch(() => {}); // the ensemble of the lessons is kept while its page is loading
  if (returns) lookAgain(0); // replaces the text about the lost connection
  const line = JSON.parse(text);
  if (line.fact === "answer") takeAnswer(line);
  else hear(line);
}

/** Waits for the next run, and shows its page in this tab. */
let waiting = false;
async function rejoin() {
  waiting = !connected;
  if (connected) return;
  const page = await findPage(secret).catch(() => null);
  if (page && page !== location.pathname) location.replace(page);
  else setTimeout(rejoin, 1000);
}

/** Shows that the supervisor has exited, so no server is running. */
function lose() {
  if (!waiting) rejoin();
  if (stage.isAutomatic) stage.stop();
  stopLooking();
  giveUp("the cluster is not running");
  leaveAll(model);
  logs.showStale("the cluster is not running");
  tree.showStale();
  heldUntil = 0; // no election will follow
  showPresent();
  if (isLesson()) return at("causes").replaceChildren(html("p", {}, "The ensemble of the lessons has been deleted. Open new lessons:", command("pseudo-cluster learn --page")));

  const restart = ["Start it, and this page reconnects:", command(`${call} up`)];
  const hint = html("p", {}, ...prose("After `down --clean`, run `ui` to get a new page."));
  const attached = model.cluster?.attached;
  at("causes").replaceChildren(html("p", {}, "The cluster is not running. ", ...(attached ? [] : restart)), ...(attached ? [] : [hint]));
}

// --- the automatic replay of an election ---

const HOLD_MS = 1200; // an election and the reading of its incident usually take less
let heldUntil = 0; // until this time, the screen does not follow the events
let lastPlayed = null; // the number of the last election that was played, or that is older than the page

/** Returns true if the page may start a replay. A speaker and a lesson start their own, and a user may have asked for less motion. */
function mayPlay() {
  const isBusy = Boolean(stage.replay) || document.body.matches(".presenting, .lessons, .following");
  return !isBusy && !document.hidden && !picture.still.matches;
}

/** Keeps the screen at the beginning of an election. It would otherwise show the winner for a moment, and then jump back. */
function holdScreen() {
  if (!mayPlay() || performance.now() < heldUntil) return;
  changed = true;
  showPresent();
  heldUntil = performance.now() + HOLD_MS;
}

/** Returns true for an event that a replay must not hide: one of another command, the failure or the start of a server, or the crash of
 * a service. */
function isNews(line) {
  const { fact, op } = line;
  const isOtherCommand = Boolean(op) && !stage.replay.incident.facts.some((event) => event.op === op);
  return isOtherCommand || isServiceCrash(line) || ["unavailable", "exited", "lost-leader", "started"].includes(fact);
}

/** Returns true if an incident has started servers, or has ended an earlier outage. Its replay would show the fault that is gone. */
const isRepair = ({ facts, before }) => Boolean(before.ensemble.stopped_us) || facts.some(({ fact }) => fact === "started");

/** Plays the newest incident once, if it is an election after a fault, and has ended while the page was open. */
function playNewElection([newest]) {
  lastPlayed ??= newest?.over ? newest.incident : 0;
  if (!newest?.over || !hasElection(newest) || newest.incident <= lastPlayed) return;
  lastPlayed = newest.incident;
  heldUntil = 0;
  if (mayPlay() && !model.stopped && !isRepair(newest) && !hasLoss(newest)) stage.playOnce(newest, [...model.servers.keys()]);
}

// --- the episode that the cards explain ---

const ACTIONS_KEPT = 24;
let actions = []; // those of this tab that have caused no incident
let episodes = []; // oldest first
let selected = null; // the key of an episode, or null for the last one

/** Updates the episodes. A new one, or a new command in the last one, ends the selection. */
function findEpisodes() {
  const before = episodes.at(-1)?.last.t;
  actions = actions.filter((action) => !(action.at < new Date(recent.at(-1)?.at))); // the strip begins with its oldest incident
  episodes = episodesOf(recent.toReversed(), actions);
  if (episodes.at(-1)?.last.t !== before) selected = null;
  showEpisode();
}

function addAction(what, date, words) {
  actions = [...actions.slice(1 - ACTIONS_KEPT), { t: date.getTime(), at: date, what, command: words }];
  findEpisodes();
}

function select(key) {
  selected = key;
  stage.stop();
  const outage = outageOf(shownEpisode());
  if (outage?.over) stage.offer(outage, [...model.servers.keys()]);
  showMoment();
}

const hasIncident = ({ incidents }, number) => incidents.some(({ incident }) => incident === number);
const outageOf = (episode) => episode?.incidents.findLast(({ writes_stopped: stopped }) => stopped);

/** Returns the episode of the replay, or else the selected one, or else the last one. */
function shownEpisode() {
  const played = stage.replay?.incident;
  const chosen = episodes.find(({ key }) => key === selected) ?? episodes.at(-1);
  if (!played || (chosen && hasIncident(chosen, played.incident))) return chosen;
  return episodes.find((episode) => hasIncident(episode, played.incident)) ?? episodesOf([played], [])[0];
}

/** Draws the strip, and the cards of its episode: the verdict, and the steps of an election or a recovery. */
function showEpisode() {
  const episode = shownEpisode();
  showStrip(episodes, episode);
  if (!episode || !present.cluster) return;
  showLatest(episode, present, episode === episodes.at(-1), moment, () => drawReplayButton(() => outageOf(shownEpisode())));

  const { replay } = stage;
  const explained = episode.incidents.findLast(hasElection) ?? episode.incidents.findLast(hasSteps);
  showSteps(replay ? replay.incident : explained, replay, play);
}

// --- drawing ---

let changed = false; // the model or the logs have changed since the present was computed
function redraw() {
  changed = true;
  requestFrame();
}

/** Draws the header, the diagram, the rows and the cards. All zxids and roles come from `present`, which changes only here. */
function showPresent() {
  if (changed && performance.now() >= heldUntil) {
    changed = false;
    Object.assign(present, presentOf(model, logs.current()), { connected });
    if (present.cluster && !stage.replay) picture.draw(present);
    logs.show();
    if (present.cluster) panel.show();
  }
  showHead();
  showReplayWrites();
  showServices((connected && present.cluster?.services) || [], panel.chosen?.service, choose, absentServices(present, moment));
  at("service-limit").hidden = [...present.servers.values()].every(({ engine }) => engine === "zkserver");
  showEpisode();
}

function frame(now, elapsed) {
  if (stage.replay) stage.advance(elapsed);
  showPresent();
  if (!stage.replay && now >= heldUntil) picture.fly(now);
  return stage.replay ? stage.replay.playing : changed || picture.flights.length > 0;
}

let clock = -Infinity; // clock of events minus that of the page, in microseconds
let moment = 0; // the time for which header and chart show the length of an outage, by the clock of events
function showMoment() {
  moment = performance.now() * 1000 + clock;
  showPresent();
  showTraffic(moment, shownEpisode()?.incidents.map(({ incident }) => incident));
}

/** Describes how many voters run, or if the leader has no quorum, how many it reaches. */
function describeQuorum({ all, counted, running, needed }, leader) {
  const told = leader?.reach < needed ? `the leader reaches ${leader.reach} of ${all} ${counted}` : `${running} of ${all} ${counted} run`;
  return `${told}, ${needed} needed`;
}

/** Shows the connect string with line breaks only between its addresses.
 * @param {string} text */
function showConnectString(text) {
  if (at("connect-string").textContent === text) return; // a selection stays
  at("connect-string").replaceChildren(...text.split(/(?<=,)/).flatMap((address) => [address, html("wbr", {})]));
}

/** Returns the command line for a snapshot, or null if no server can write one. `snapshot` rejects servers that do not run zkserver.
 * @returns {?string} */
function snapshotCommand() {
  if (model.cluster.attached) return null;
  const own = [...model.servers.values()].filter(({ engine }) => engine === "zkserver");
  if (own.length === model.servers.size) return "snapshot";
  const ids = own.filter(({ serving }) => serving).map(({ id }) => id);
  return ids.length > 0 ? `snapshot ${ids.join(",")}` : null;
}

function showSnapshotButton() {
  const words = snapshotCommand();
  if (words === snapshotWords) return;
  snapshotWords = words;
  at("logs").querySelector(".buttons")?.remove();
  if (words) at("log-legend").after(panel.drawButtons([newAction("Write a snapshot", words)]));
}

/** Returns the text and the class for the availability of writes in a state. now: its time by the clock of events. */
function describeWrites(state, now) {
  if (!state.stopped) return isId(state.leader) ? ["Writes available", "good"] : ["Waiting for a leader", "warn"];
  const length = duration(Math.max(now - state.stopped, 0));
  if (isId(electedOf(state))) return [`zoo${electedOf(state)} is elected, writes are not yet available (${length})`, "bad"];
  if (state.recovering) return [`${state.cause} (${length})`, "bad"];
  return [`Writes unavailable for ${length}${state.cause && `: ${state.cause}`}`, "bad"];
}

/** Draws the header. It follows each event, also while the diagram is held or shows a replay. */
function showHead() {
  const { cluster } = model;
  if (!cluster) return setText(at("writes"), "Connecting …", "");
  // The ensemble of the lessons has the name of a temporary folder.
  const name = isLesson() ? "Lessons" : cluster.name.split("/").at(-1);
  setText(at("name"), name);
  const title = model.stopped || !connected ? `No writes – ${name}` : `${name} – pseudo-cluster`;
  if (document.title !== title) document.title = title;
  document.body.classList.toggle("attached", Boolean(cluster.attached));
  document.body.classList.toggle("disconnected", !connected);
  at("heal").hidden = Boolean(cluster.attached);
  showSnapshotButton();
  at("heal").classList.toggle("primary", connected && !isHealthy(model));
  showConnectString(cluster.connect ?? "");
  document.body.style.setProperty("--servers", present.servers.size);
  setText(at("lost"), describeLosses(cluster.lost_writes ? [cluster.lost_writes] : []));
  at("lost").title = cluster.lost_writes?.losses.at(-1)?.text ?? "";

  setText(at("writes"), ...(connected ? describeWrites(model, moment) : ["Disconnected: the cluster is not running", "bad"]));

  // A zxid of the present would contradict a diagram of the past.
  const isDiagramLive = !stage.replay && performance.now() >= heldUntil;
  const zxid = isDiagramLive && !model.stopped && present.servers.get(present.leader)?.zxid;
  setText(at("figures"), [describeQuorum(cluster.quorum, model.servers.get(model.leader)), zxid && `zxid ${zxid}`].filter(Boolean).join(" · "));
}

/** Shows the availability of writes at the moment of a replay, in the card of the diagram. Only the large view has space for the cause. */
function showReplayWrites() {
  const past = stage.replay?.model;
  const [text, kind] = past ? describeWrites(past, past.now) : ["", ""];
  const isBrief = past?.stopped && !stage.isPresenting();
  setText(at("replay-writes"), isBrief ? `Writes unavailable for ${duration(Math.max(past.now - past.stopped, 0))}` : text, kind);
}

// --- selection ---

function choose(what) {
  if (what && stage.isAutomatic) stage.stop(); // the actions apply to the present state
  panel.choose(what);
  redraw();
  showPresent(); // the diagram marks the server that the panel describes
  if (isId(what?.server) && matchMedia("(max-width: 900px)").matches) keepInView(document.querySelector(`[data-server="${what.server}"]`));
}

/** Scrolls so that a server is above the sheet with its actions. */
function keepInView(node) {
  const { top, bottom } = node.getBoundingClientRect();
  const lowest = innerHeight * 0.55;
  if (bottom > lowest || top < 0) scrollBy(0, bottom > lowest ? bottom - lowest + 8 : top - 8);
}

// --- incidents ---

/** Returns the button that replays an incident, because an election is too fast to watch live. incidentOf() returns it at the click. */
const drawReplayButton = (incidentOf) => html("button", { type: "button", onclick: () => play(incidentOf()) }, "Replay in slow motion");

/** Shows an incident below the diagram, for the views without a verdict. */
function showOffer(incident) {
  at("caption").replaceChildren(...prose(`${incident.what}: ${lengthOf(incident, false)} `), drawReplayButton(() => incident));
}

/** Offers the last incident that interrupted writes. The offer returns when late events of this incident have replaced it. */
let offered = null;
function offer(incidents) {
  const incident = incidents.find(({ writes_stopped: stopped, over }) => stopped && over);
  if (!incident) return;
  const isNew = incident.incident !== offered;
  const isShown = !stage.replay && incident === incidents[0] && incident.kind !== "boot" && (isNew || !at("caption").querySelector("button"));
  offered = incident.incident;
  if (isNew || isShown) stage.offer(incident, [...model.servers.keys()]);
  if (isShown) showOffer(incident);
}

/** Draws the present state after a replay, and offers to repeat it. */
function showLive() {
  heldUntil = 0;
  redraw();
  showPresent();
  if (stage.offered) showOffer(stage.offered[0]);
}

const opened = new Set(); // the incidents whose details are shown
const QUICK_US = 300e3; // an election of Apache ZooKeeper takes longer
async function showIncidents() {
  try {
    const incidents = await readIncidents();
    at("pace").hidden = model.cluster.attached || !incidents.some(({ elections, marks }) => elections > 0 && marks.established_us < QUICK_US);
    markIncidents(incidents);
    recent = incidents;
    takeServiceIncidents(incidents.toReversed());
    logs.takeIncidents(incidents);
    offer(incidents);
    playNewElection(incidents);
    findEpisodes();
    showMoment(); // the chart gets the height that the verdict and the election leave
    at("older").hidden = incidents.length <= 4 || at("incidents").classList.contains("all");
    at("incidents").replaceChildren(...incidents.map((incident, i) => drawIncident(incident, play, { lasts: i === 0 && Boolean(model.stopped), opened, follow: (words) => follower.follow(words) })));
  } catch (error) {
    if (connected && !(error instanceof Gone)) at("incidents").replaceChildren(html("li", {}, error.message));
  }
}

/** Shows the suggested commands, as buttons if possible. The button "Heal" in the header includes a plain `heal`, which is repeated
 * only for a damaged disk, because a user would try a start instead. */
function drawRemedies({ remedies: texts, causes }) {
  const omitted = causes.some(({ cause }) => cause === "damaged") ? [] : ["heal", "heal --all"];
  const actionOf = (text) => (text.startsWith(`${call} `) && !model.cluster.attached ? ofCommand(text.slice(call.length + 1)) : null);
  return [panel.drawButtons(texts.map(actionOf).filter((action) => action && !omitted.includes(action.words)), true), ...texts.filter((text) => !actionOf(text)).map((text) => command(text))];
}

/** Draws an advice of `why`. A command at its end, or on a line of its own, can lose data, so it can only be copied. */
function drawAdvice(advice) {
  const [text, ...lines] = advice.split("\n  ");
  const end = Math.min(...[call, "sh -c"].map((program) => text.indexOf(`: ${program} `)).filter((index) => index >= 0));
  const commands = end < text.length ? [text.slice(end + 2)] : lines;
  return [html("p", {}, ...prose(text.slice(0, end + 1), true)), ...commands.map((line) => command(line))];
}

/** Returns each fault once: { names, text }. Servers with the same text share an entry. A partition is listed for the ensemble, and not
 * again for each server that it disconnects. */
function mergeCauses(causes) {
  const hasPartition = causes.some(({ server, cause }) => !isId(server) && cause === "cut");
  const kept = causes.filter(({ server, cause }) => !(hasPartition && isId(server) && cause === "cut"));
  const namesOf = (same) => same.filter(({ server }) => isId(server)).map(({ server }) => `zoo${server}`).join(", ");
  return [...Map.groupBy(kept, ({ text }) => text)].map(([text, same]) => ({ names: namesOf(same), text }));
}

/** Shows the causes of `why`. Its summary repeats the header and the diagram, so it is shown only if no cause is known. */
async function showWhy() {
  try {
    const [why] = await read("why");
    if (!connected) return;
    // `why` describes the ensemble, which a paused service does not affect.
    const paused = pausedServices(model.cluster);
    const listed = [...mergeCauses(why.causes), ...paused.map((name) => ({ names: "", text: `service ${name} is paused` }))];
    const causes = listed.map(({ names, text }) => html("li", {}, names ? html("b", {}, `${names}: `) : "", ...prose(text, !names)));
    panel.showStory(listed.map(({ text }) => text));
    const summary = why.well ? html("p", { class: "none" }, "None.") : html("p", {}, ...prose(why.summary, true));
    // The buttons come first, because a long list would push them out of a low window.
    const [buttons, ...commands] = drawRemedies(why);
    buttons.append(...panel.drawButtons(paused.map((name) => newAction(`Resume ${name}`, `resume service:${name}`))).children);
    at("causes").replaceChildren(buttons, causes.length > 0 ? html("ul", {}, ...causes) : summary, ...commands, ...why.advice.flatMap(drawAdvice));
  } catch (error) {
    if (connected && !(error instanceof Gone)) at("causes").replaceChildren(html("p", {}, error.message));
  }
}

function play(incident) {
  // Several commands can share the incident of an outage.
  selected = [shownEpisode(), ...episodes].find((episode) => episode && hasIncident(episode, incident.incident))?.key ?? null;
  stage.play(incident, [...model.servers.keys()]);
  showPresent();
  stage.show();
}

withCommands(at("save"), { lines: () => ["timeline --html incidents.html"] }).addEventListener("click", () => saveIncidents(at("name").textContent).then(() => "", (error) => error.message).then((text) => setText(at("saved"), text)));
at("copy-connect").addEventListener("click", (event) => copyText(event.currentTarget, at("connect-string").textContent));
at("older").addEventListener("click", () => {
  at("incidents").classList.add("all");
  at("older").hidden = true;
});
let focusedBefore = null; // the element of the diagram that was selected by keyboard
document.addEventListener("keydown", (event) => {
  if (["Enter", " "].includes(event.key) && event.target.closest?.("#picture")) {
    focusedBefore = event.target;
    at("chosen").focus(); // not a button, because Enter may repeat
  }
  if (event.key !== "Escape" || event.target.closest?.("dialog")) return;
  if (stage.replay) return stage.stop();
  choose(null);
  focusedBefore?.focus();
  focusedBefore = null;
});

// --- timers ---

async function updateSessions() {
  await countSessions(model);
  if (await nameSessions(model)) redraw();
}

keepFocus();
beginStrip(select);
beginCommandBar(call, (words) => (/^follow\b/.test(words) ? follower.runLine(words) : panel.run(newAction("Run", words))));
beginHeal(model, () => (stage.stop(), follower.replay.close()));
beginTraffic(addAction);
await beginLessons(play, follower.replay, call); // the title depends on it
followTogether(listen);
setInterval(() => (showMoment(), present.cluster && panel.show(), requestFrame()), 200);
setInterval(watchPlaces, 100);
setInterval(() => document.hidden || !connected || logs.look(), 200);
setInterval(() => document.hidden || !connected || (updateSessions(), tree.look(), panel.readOutput()), 1000);
setInterval(() => document.hidden || !connected || at("causes").matches(":hover") || showWhy(), 10000); // it contains durations
beginFrames(frame);
