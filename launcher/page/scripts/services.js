// The services of `spawn`: their list on the live page, and their events in a report.
import { areMissing, comparisonOf, describeMissing } from "./service_lines.js";
import { at, html, prose, setText, timeOfDay } from "./show.js";
import { drawChange } from "./verdict.js";

/** @typedef {import("./service_lines.js").Comparison} Comparison */
/** @typedef {{name: string, state: string, pid?: ?number, exit?: number, signal?: string, restarts?: number, lazy?: boolean,
 *   lost_znodes?: Comparison}} Service
 *   A row of the status. */
/**
 * @typedef {{fact: string, t: number, says?: string, service?: string, change?: string, ordered?: boolean, exit?: number, signal?: string,
 *   output?: string}} ServiceEvent
 */

/** Returns true if a service has a process, or is about to get one.
 * @param {Service} service */
export const serviceRuns = ({ state }) => !["down", "exited", "crashed"].includes(state);

/** Returns the names of the paused services in a status.
 * @param {?{services?: Service[]}} cluster */
export const pausedServices = (cluster) => (cluster?.services ?? []).filter(({ state }) => state === "paused").map(({ name }) => name);

/** Returns a text that changes if a service is paused or resumed, or if the comparison of its ephemeral znodes has a new result. No event
 * reports that result.
 * @param {?{services?: Service[]}} cluster */
export const troublesOfServices = (cluster) =>
  JSON.stringify([pausedServices(cluster), (cluster?.services ?? []).flatMap(({ lost_znodes: znodes }) => znodes ?? [])]);

/** Returns the ephemeral znodes that a service lacks, or null.
 * @param {Service} service */
const missingOf = (service) => (service.lost_znodes && serviceRuns(service) && areMissing(service.lost_znodes) ? service.lost_znodes : null);

/** Returns true for an exit of a service that no command has caused, and that has a signal or a status other than 0.
 * @param {ServiceEvent} event */
export const isServiceCrash = ({ fact, change, ordered, exit, signal }) =>
  fact === "service" && (change === "lost" || (change === "exited" && !ordered && Boolean(exit || signal)));

/** Returns the state as `status` prints it: "running", or "crashed (exit 1)".
 * @param {Service} service */
export function describeServiceState({ state, exit, signal }) {
  const cause = signal || (exit && `exit ${exit}`);
  return state === "crashed" && cause ? `${state} (${cause})` : state;
}

/** Draws the output of a service as text, without the sequences that set the colours of a terminal.
 * @param {string} name
 * @param {string} output */
export function drawServiceOutput(name, output) {
  const [plain, ...coloured] = output.trimEnd().split("\u001b");
  const text = plain + coloured.map((part) => part.replace(/^\[[\d;]*m/, "")).join("");
  return html("pre", { class: "quoted service-output", tabindex: 0, "aria-label": `Last output of service ${name}` }, text);
}

/** @type {Record<string, string>} */
const SERVICE_COLOURS = { running: "good", starting: "warn", paused: "warn", stopping: "warn", down: "bad", crashed: "bad" };

/** Shows the services of the status, or hides their section if there are none. A button stays while its service changes, so that it
 * keeps the focus.
 * @param {Service[]} services
 * @param {string | undefined} chosen The name of the selected service.
 * @param {(what: {service: string}) => void} choose
 * @param {Map<string, boolean>} absent The result of absentServices(). */
export function showServices(services, chosen, choose, absent) {
  const list = /** @type {HTMLElement} */ (at("service-list"));
  /** @type {HTMLElement} */ (at("services")).hidden = services.length === 0;

  // A long list scrolls, so the title counts the services.
  const crashed = services.filter(({ state }) => state === "crashed").length;
  const lacking = services.filter(missingOf).length;
  const failed = [crashed > 0 && `${crashed} crashed`, lacking > 0 && `${lacking} ${lacking > 1 ? "lack" : "lacks"} znodes`].filter(Boolean);
  const count = [`${services.filter(serviceRuns).length} of ${services.length} run`, ...failed].join(", ");
  setText(at("service-count"), count, failed.length > 0 ? "hint bad" : "hint");

  const names = services.map(({ name }) => name);
  if (names.join() !== [...list.children].map((button) => button.getAttribute("data-service")).join())
    list.replaceChildren(...names.map((name) => html("button", { type: "button", "data-service": name, onclick: () => choose({ service: name }) })));

  for (const [i, service] of services.entries()) {
    const { name, state, pid } = service;
    const button = list.children[i];
    const missing = missingOf(service);
    const trouble = absent.has(name) ? "has not reconnected" : missing && describeMissing(missing);
    const text = `${describeServiceState(service)}${trouble ? `, but ${trouble}` : ""}`;
    const colour = absent.has(name) ? "warn" : SERVICE_COLOURS[state];
    const parts = [html("b", {}, name), html("span", { class: missing || absent.get(name) ? "bad" : colour, title: trouble && text }, ` ${text}`),
      html("span", { class: "hint" }, pid && !trouble ? ` pid ${pid}` : "")];
    if (!parts.every((part, k) => part.isEqualNode(button.children[k] ?? null))) button.replaceChildren(...parts);
    if (button.ariaCurrent !== String(name === chosen)) button.ariaCurrent = String(name === chosen);
  }
}

const SERVICE_EVENTS_SHOWN = 20; // for each service; the list of incidents has the earlier ones

/** Draws a service of a report with its events, the ephemeral znodes that it lacks, and the output before its last crash.
 * @param {string} name
 * @param {(ServiceEvent & {date: Date, incident: number})[]} events
 * @param {Comparison} [znodes] */
function drawRecordedService(name, events, znodes) {
  const crash = events.filter(isServiceCrash).at(-1);
  const omitted = events.length - SERVICE_EVENTS_SHOWN;
  const rows = events.slice(-SERVICE_EVENTS_SHOWN).map((event) => html("tr", {},
    html("td", {}, timeOfDay(event.date)),
    html("td", { class: isServiceCrash(event) ? "bad" : null }, ...prose(event.says?.replace(`service ${name} `, "") ?? ""), event.ordered ? ", as expected" : ""),
    html("td", { class: "number" }, html("a", { href: `#i${event.incident}` }, `incident ${event.incident}`))));

  return html("div", { "data-service": name }, html("h3", {}, name),
    ...(znodes && areMissing(znodes) ? [html("p", { class: "bad" }, `It opened a new session, but ${describeMissing(znodes)}.`), drawChange(znodes.remedy)] : []),
    omitted > 0 ? html("p", { class: "hint" }, `Earlier events: ${omitted}`) : null,
    html("table", { class: "rows" }, ...rows),
    crash?.output ? drawServiceOutput(name, crash.output) : null);
}

/** Draws the section of a report that lists the events of each service; null if the incidents have none.
 * @param {{incident: number, t: number, at: string, facts: ServiceEvent[], lost_znodes?: Comparison[]}[]} incidents Oldest first. */
export function drawRecordedServices(incidents) {
  const events = incidents.flatMap(({ incident, t, at: began, facts }) => facts.filter(({ fact }) => fact === "service")
    .map((event) => ({ ...event, incident, date: new Date(Date.parse(began) + (event.t - t) / 1000) })));
  const names = [...new Set(events.map(({ service }) => String(service)))];
  if (names.length === 0) return null;

  return html("section", { id: "recorded-services", "aria-label": "Services" }, html("h2", {}, "Services"),
    html("div", {}, ...names.map((name) => drawRecordedService(name, events.filter(({ service }) => service === name), comparisonOf(name, incidents)))));
}
