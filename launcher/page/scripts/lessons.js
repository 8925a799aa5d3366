// The lessons of `learn`: a situation, a prediction, and the result on the live ensemble.
import { drawCopies } from "./follow.js";
import { readIncidents } from "./incidents.js";
import { ask, at, html, runTool } from "./show.js";

const request = (body) => runTool("learn", body);

/** Opens the lessons in a new tab, on an ensemble of their own. The tab is opened by the click itself, because browsers
 * block later ones. */
async function open(button) {
  const tab = window.open("", "_blank");
  try {
    const { address } = await request({ open: true });
    if (tab) tab.location = address;
    else button.after(html("a", { href: address, target: "_blank" }, "Open the lessons"));
  } catch (error) {
    tab?.close();
    button.after(html("span", { role: "alert" }, ` ${error.message}`));
  }
}

// --- the card, on the page of the ensemble for lessons ---

let lessons = [];
let call = ""; // the command line prefix for this ensemble
let shown = 0;
let results = []; // for each finished lesson: "right" or "wrong", as its prediction was

let replays = null; // { incident(incident), way }: the function that replays an incident, and the WayReplay

const PLACE_KEY = `lessons ${location.pathname}`; // another ensemble can get the same port

/** Stores the place of this tab for a reload. view: "menu", "question" or "result". outcome: the argument of drawResult(). */
function keepPlace(view, outcome) {
  document.body.classList.toggle("asking", view === "question");
  try {
    sessionStorage.setItem(PLACE_KEY, JSON.stringify({ view, shown, results, outcome }));
  } catch {} // the user has blocked the storage, so a reload shows the menu
}

/** Returns the place that keepPlace() has stored, or null. */
function readPlace() {
  try {
    return JSON.parse(sessionStorage.getItem(PLACE_KEY));
  } catch {
    return null;
  }
}

const progress = () =>
  html("ol", { class: "progress", "aria-hidden": "true" }, ...lessons.map((_, i) => html("li", { class: results[i] ?? (i === shown ? "current" : "") })));

const button = (label, onclick, kind) => html("button", { type: "button", class: kind, onclick }, label);

function drawMenu() {
  endReplays();
  keepPlace("menu");
  const items = lessons.map(({ title }, i) => html("li", {}, button(title, () => begin(i), results[i])));
  at("lesson").replaceChildren(html("h2", { tabindex: "-1" }, "Choose a lesson"), html("p", { class: "hint" }, "Predict what three real servers do, then watch them."), html("ol", { class: "menu" }, ...items));
  at("lesson").querySelector("h2").focus();
}

/** Draws the card of a lesson. It has no button for the menu while commands run, because another lesson would disturb them. */
function draw(title, ...content) {
  const isRunning = content.some((node) => node.role === "status");
  const place = html("div", { class: "place" }, html("p", { class: "hint" }, `Lesson ${shown + 1} of ${lessons.length}`), isRunning ? null : button("All lessons", drawMenu, "copy"));
  at("lesson").replaceChildren(progress(), place, html("h2", { tabindex: "-1" }, title), ...content);
}

function endReplays() {
  replays.way.close();
  replays.way.stage.stop();
}

/** Returns the incidents with the numbers from `first` to `last` as one incident that begins with their first outage; undefined without an
 * outage. A repair can be an incident of its own, and the result of a lesson depends on it. */
function joinIncidents(newestFirst, [first, last]) {
  const own = newestFirst.filter(({ incident }) => first <= incident && incident <= last).toReversed();
  const outage = own.find((one) => one.writes_stopped);
  if (!outage) return undefined;

  // A replay ends with the first sentence, which is the fate of a write if the repair has decided it.
  const repairs = own.slice(own.indexOf(outage) + 1);
  const fates = repairs.flatMap(({ writes }) => writes.map(({ says }) => says));
  return { ...outage, facts: [outage, ...repairs].flatMap(({ facts }) => facts), says: [...fates, ...outage.says] };
}

/** Returns the function that replays a result: the way of its write, or else its incidents. */
function replayOf({ told: { way }, numbers }, incidents) {
  if (way) return () => replays.way.open(way, { plays: true });
  const incident = joinIncidents(incidents, numbers);
  return incident && (() => replays.incident(incident));
}

/** Creates the situation of a lesson, then asks for a prediction. */
async function begin(number) {
  endReplays();
  shown = number;
  delete results[shown];
  keepPlace("question");
  const lesson = lessons[shown];
  draw(lesson.title, html("p", { role: "status" }, "The servers are being prepared …"));
  try {
    await request({ lesson: shown + 1, part: "prepare" });
  } catch (error) {
    return draw(lesson.title, html("p", { role: "alert" }, error.message), button("Try again", () => begin(number)));
  }
  replays.way.stage.picture.flights = []; // the messages of the preparation
  draw(lesson.title, html("p", {}, lesson.situation), html("p", { class: "question" }, lesson.question),
    ...lesson.answers.map((answer, i) => button(answer, () => act(i + 1), "answer")));
  at("lesson").querySelector("h2").focus();
}

/** Runs the commands of the lesson, and shows the result beside the prediction. */
async function act(predicted) {
  const lesson = lessons[shown];
  draw(lesson.title, html("p", {}, `Your prediction: ${lesson.answers[predicted - 1]}`), html("p", { role: "status" }, "Watch the servers …"));
  let before, told;
  try {
    [before] = await readIncidents();
    told = await request({ lesson: shown + 1, part: "act" });
  } catch (error) {
    return draw(lesson.title, html("p", { role: "alert" }, error.message), button("Try again", () => begin(shown)));
  }

  const incidents = await readIncidents().catch(() => []);
  const outcome = { predicted, told, numbers: [before.over ? before.incident + 1 : before.incident, incidents[0]?.incident] };
  results[shown] = predicted === lesson.right ? "right" : "wrong";
  keepPlace("result", outcome);
  drawResult(outcome, incidents);
  replayOf(outcome, incidents)?.();
}

/** Draws a result. told: the output of the lesson's commands. numbers: those of its first and its last incident. */
function drawResult(outcome, incidents) {
  const { predicted, told } = outcome;
  const lesson = lessons[shown];
  const replay = replayOf(outcome, incidents);
  const mistake = results[shown] === "right" ? [] : [html("p", { class: "warn" }, `Your prediction was wrong: ${lesson.answers[predicted - 1]}`)];
  const unexpected = told.as_described ? [] : [html("p", { role: "alert" }, "The result of this run differs from the description. The machine may be busy: try the lesson again.")];
  draw(`${results[shown] === "right" ? "You were right" : "Result"}: ${lesson.answers[lesson.right - 1]}`, ...mistake, ...unexpected,
    ...(replay ? [button("Replay what happened", replay)] : []), told.way ? drawCopies(told.way) : drawTable(told.table), html("p", {}, lesson.because), drawSteps(told.steps),
    shown + 1 < lessons.length ? button(`Next: ${lessons[shown + 1].title}`, () => begin(shown + 1), "next primary") : html("p", {}, "That was the last lesson. The ensemble is deleted when you close this tab."),
    button("Try this lesson again", () => begin(shown)));
  at("lesson").querySelector("h2").focus({ preventScroll: true });
}

/** The row that decided an election is marked. */
const drawTable = ({ head, rows, decides }) =>
  html("table", { class: "rows" }, html("thead", {}, html("tr", {}, ...head.map((cell) => html("th", { scope: "col" }, cell)))),
    html("tbody", {}, ...rows.map((row, i) => html("tr", { class: i === decides ? "decides" : "" }, ...row.map((cell) => html("td", {}, String(cell)))))));

const drawSteps = (steps) =>
  html("details", {}, html("summary", {}, "Commands and their output"),
    html("pre", { class: "quoted" }, steps.map(({ command, output }) => `${command.startsWith("client ") ? "" : `$ ${call} `}${command}\n${output.trimEnd()}\n`).join("\n")));

/** Shows the place of this tab before a reload, or else the menu. A lesson without a result begins again, because its commands may have
 * changed the ensemble. */
async function returnToPlace() {
  const place = readPlace();
  if (place) ({ shown, results } = place);
  if (place?.view === "question") begin(shown);
  else if (place?.view === "result") drawResult(place.outcome, await readIncidents().catch(() => []));
  else drawMenu();
}

/** Shows the lessons, or on other pages the button that opens them. play(incident) replays an incident. way: the WayReplay.
 * prefix: the command line prefix. */
export async function beginLessons(play, way, prefix) {
  call = prefix;
  replays = { incident: play, way };
  const answer = await (await ask("lessons")).json();
  lessons = answer.lessons;
  at("learn").hidden = answer.here;
  at("lesson").hidden = !answer.here;
  at("learn").addEventListener("click", (event) => open(event.currentTarget));
  document.body.classList.toggle("lessons", answer.here);
  if (!answer.here) return;
  at("line").querySelector("label").append(" -C …"); // the button "Copy" adds the folder
  await returnToPlace();
}
