// The chart of `traffic`: panels for operations per second, for latency on a logarithmic scale, and for errors and outages. They share
// the time axis, and the lines that mark faults.
import { duration, html, svg, timeOfDay } from "./show.js";
import { causesOf, decadesOf, errorsOf, outagesIn, placeNames, roundUp, spanAround, ticksOf, waitsOf } from "./series.js";

// Sizes in pixels. PLOTS_HEIGHT: of the rates and the latencies together, unless the chart fills a given height.
const [MARGIN, END_MARGIN, NAME_HEIGHT, PLOTS_HEIGHT, PLOTS_LEAST, ERROR_HEIGHT, ROW_HEIGHT, AXIS_HEIGHT, TITLE_HEIGHT] = [74, 4, 16, 180, 60, 16, 17, 22, 22];
/** The panels in their order. part: the share of the plots' height. */
const PANELS = { rate: { title: "Operations per second", part: 0.42 }, latency: { title: "Latency", part: 0.58 }, failures: { title: "Errors and outages", part: 0 } };
const ALL_PANELS = Object.keys(PANELS);
const JOINED_US = 300e3; // a longer time without samples interrupts the lines
const LATENCIES = [["median", "median latency"], ["p99", "99th percentile"], ["max", "maximum"]];
const POWERS = ["1 µs", "0.01 ms", "0.1 ms", "1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s", "1000 s"];

/** The errors that have a colour of their own. */
const ERRORS = ["ConnectionLoss", "Session expired", "OperationTimeout", "Session moved"];
const errorClass = (name) => `error-${ERRORS.includes(name) ? ERRORS.indexOf(name) : ERRORS.length}`;

const lineAt = (kind, x, top, bottom) => svg("line", { class: kind, x1: x, x2: x, y1: top, y2: bottom });
const across = (width, y) => svg("line", { class: "grid", x1: MARGIN, x2: width - END_MARGIN, y1: y, y2: y });
const scaleText = (y, text) => svg("text", { class: "scale", x: MARGIN - 8, y: y + 4 }, text);

/** Draws a line of the grid and its value. The value stays within the height of its panel, away from the titles. */
const drawLevel = (y, text, top, width, height) => [across(width, y), scaleText(Math.min(Math.max(y, top + 4), top + height - 4), text)];

/** Returns the path of a line through the points with a value. */
function pathOf(points, x, y, value) {
  let [path, end] = ["", null];
  for (const point of points) {
    const height = value(point);
    if (height !== null) path += end === null || point.since - end > JOINED_US ? `M${x(point.since)} ${y(height)}H${x(point.at)}` : `L${x(point.at)} ${y(height)}`;
    end = height === null ? null : point.at;
  }
  return path;
}

function drawRates(points, x, top, width, height) {
  const most = roundUp(points.reduce((rate, point) => Math.max(rate, point.rate), 10));
  const y = (rate) => (top + height * (1 - rate / most)).toFixed(1);
  return [
    ...(height < 40 ? [0, most] : [0, most / 2, most]).flatMap((rate) => drawLevel(Number(y(rate)), rate.toLocaleString("en"), top, width, height)),
    svg("path", { class: "rate", d: pathOf(points, x, y, (point) => point.rate) }),
  ];
}

/** Draws the errors of each sample as a bar that grows with the logarithm of their number. */
function drawErrors(points, x, top) {
  const bars = points.flatMap(({ since, at, errors }) => {
    let y = top + ERROR_HEIGHT;
    return Object.entries(errors).map(([name, n]) => {
      const height = Math.min(6 + 5 * Math.log2(n), ERROR_HEIGHT);
      return svg("rect", { class: errorClass(name), x: x(since), y: (y -= height), width: Math.max(x(at) - x(since), 3), height }, svg("title", {}, `${name}: ${n}`));
    });
  });
  return [scaleText(top + ERROR_HEIGHT - 8, "errors"), ...bars];
}

function drawLatencies(points, x, top, width, height) {
  const [low, high] = decadesOf(points);
  const y = (us) => (top + (height * (high - Math.max(Math.log10(us), low))) / (high - low)).toFixed(1);
  const every = Math.ceil((17 * (high - low)) / height); // a value needs 17 pixels
  const powers = Array.from({ length: high - low + 1 }, (_, i) => low + i).filter((_, i) => i % every === 0);
  return [
    ...powers.flatMap((power) => drawLevel(Number(y(10 ** power)), POWERS[power], top, width, height)),
    ...LATENCIES.toReversed().map(([name]) => svg("path", { class: name, d: pathOf(points, x, y, (point) => point[name] || null) })),
  ];
}

/** Draws a row with intervals and their lengths. A length is inside its interval or beside it, and omitted if there is no space.
 * unlabelled: an interval that has its length only in its tooltip. */
function drawIntervals(intervals, kind, name, x, top, [from, to], width, unlabelled) {
  const shown = intervals.filter(({ since, until }) => since < to && (until ?? to) > from);
  let free = MARGIN; // end of the previous interval or its length
  return [scaleText(top + 8, name), ...shown.flatMap(({ since, until, cause }, i) => {
    const [start, end] = [x(since), Math.max(x(until ?? to), x(since) + 3)];
    const text = until === null ? `${duration(to - since)} …` : duration(until - since);
    const next = i + 1 < shown.length ? x(shown[i + 1].since) : width;
    const length = text.length * 7 + 8;
    const inside = end - start > length;
    const [after, before] = [!inside && end + length < next, start - length > free];
    free = after ? end + length : end;
    const bar = svg("rect", { class: kind, x: start, y: top, width: end - start, height: ROW_HEIGHT - 3 }, svg("title", {}, `${name}: ${text}${cause ? `, ${cause}` : ""}`));
    if (shown[i] === unlabelled) return [bar];
    const label = (place, at) => [bar, svg("text", { class: `length ${kind} ${place}`, x: at, y: top + 11 }, text)];
    return inside ? label("inside", (start + end) / 2) : after ? label("after", end + 5) : before ? label("before", start - 5) : [bar];
  })];
}

/** Draws a series between two times. width, height: in pixels; the height is optional. zero: Unix time minus the time of the samples. levels: see placeNames().
 * stated: the outage whose length another part of the page states. panels: keys of PANELS. chosen: the numbers of the incidents to emphasise. */
function drawChart(series, { from, to, width, height, zero = 0, levels, stated, panels = ALL_PANELS, chosen = [] }) {
  const inside = (t) => t >= from && t <= to;
  const x = (t) => Number((MARGIN + ((Math.min(Math.max(t, from), to) - from) / (to - from)) * (width - MARGIN - END_MARGIN)).toFixed(1));
  const points = series.points.filter((point) => point.at > from && point.since < to);
  const faults = [...series.incidents].map(([number, fault]) => ({ ...fault, isChosen: chosen.includes(number) })).filter(({ at }) => inside(at)).sort((a, b) => a.at - b.at);
  const names = placeNames(faults.map(({ at, what }) => ({ x: x(at), text: what })), MARGIN, width - END_MARGIN, levels);

  // The upper edges of the names, of each panel, and of the time axis.
  const named = NAME_HEIGHT * Math.max(0, ...names.map(({ level, lines }) => (level === null ? 0 : level + lines.length)));
  const failures = ERROR_HEIGHT + 2 + 2 * ROW_HEIGHT;
  const fixed = named + panels.length * TITLE_HEIGHT + (panels.includes("failures") ? failures : 0) + AXIS_HEIGHT;
  const parts = panels.reduce((sum, name) => sum + PANELS[name].part, 0);
  const plots = height ? Math.max(PLOTS_LEAST * parts, height - fixed) : PLOTS_HEIGHT;
  const top = named + TITLE_HEIGHT;
  let bottom = named;
  const places = Object.fromEntries(panels.map((name) => {
    const place = { title: PANELS[name].title, y: bottom + TITLE_HEIGHT, high: (plots * PANELS[name].part) / parts || failures };
    bottom = place.y + place.high;
    return [name, place];
  }));
  const { rate, latency, failures: errors } = places;
  const rows = errors?.y + ERROR_HEIGHT + 4;

  const outages = outagesIn(series, { from, to });
  return svg("svg", { class: "chart", viewBox: `0 0 ${width} ${bottom + AXIS_HEIGHT}`, role: "img", "aria-label": `The clients: ${panels.map((name) => PANELS[name].title).join(", ")}` },
    ...Object.values(places).map(({ y, high }) => svg("rect", { class: "panel", x: MARGIN, y, width: width - MARGIN - END_MARGIN, height: high })),
    ...outages.map(({ since, until }) => svg("rect", { class: "band", x: x(since), y: top, width: Math.max(x(until ?? to) - x(since), 3), height: bottom - top })),
    ...(rate ? drawRates(points, x, rate.y, width, rate.high) : []), ...(errors ? drawErrors(points, x, errors.y) : []), ...(latency ? drawLatencies(points, x, latency.y, width, latency.high) : []),
    ...names.map(({ x: at, text, level }, i) => svg("g", { class: faults[i].isChosen ? "fault chosen" : "fault" }, svg("title", {}, text), lineAt("", at, level === null ? top : level * NAME_HEIGHT + 4, bottom))),
    ...(errors ? drawIntervals(outages, "outage", "no writes", x, rows, [from, to], width, stated) : []),
    ...(errors ? drawIntervals(waitsOf(series), "wait", "client waits", x, rows + ROW_HEIGHT, [from, to], width) : []),
    across(width, bottom),
    ...ticksOf(from, to, (width - MARGIN) / 84, zero).filter((t) => x(t) < width - 28).flatMap((t) => [lineAt("tick", x(t), bottom, bottom + 4), svg("text", { class: "time", x: x(t), y: bottom + 17 }, timeOfDay(new Date((t + zero) / 1000)))]),
    // A title or a name hides the lines behind it.
    ...Object.values(places).map(({ title, y }) => svg("text", { class: "panel-title", x: 0, y: y - 6 }, title)),
    ...names.filter(({ level }) => level !== null).map(({ lines, start, end, level }) => svg("rect", { class: "behind", x: start - 2, y: level * NAME_HEIGHT + 2, width: end - start + 4, height: lines.length * NAME_HEIGHT })),
    ...names.filter(({ level }) => level !== null).map(({ lines, start, end, before, level }) => svg("text", { class: before ? "fault before" : "fault" }, ...lines.map((line, i) => svg("tspan", { x: before ? end : start, y: (level + i) * NAME_HEIGHT + 14 }, i + 1 < lines.length ? `${line} ` : line)))));
}

/** Explains the colours, and lists the errors and the causes of the outages between two times. stated: see causesOf(). */
export function drawLegend(series, { from, to, stated, panels = ALL_PANELS }) {
  const hasFailures = panels.includes("failures");
  const errors = hasFailures ? errorsOf(series.points.filter((point) => point.at > from && point.since < to)) : [];
  const causes = hasFailures ? causesOf(series, { from, to, stated }).map((cause) => cause || "unknown cause") : [];
  return html("ul", { class: "legend" }, panels.includes("rate") ? html("li", { class: "rate" }, "operations/s") : null,
    ...(panels.includes("latency") ? LATENCIES : []).map(([name, text]) => html("li", { class: name }, text)),
    ...errors.map(([name, n]) => html("li", { class: errorClass(name) }, `${name} `, html("b", {}, String(n)))),
    causes.length > 0 ? html("li", { class: "cause" }, `no writes: ${causes.join("; ")}`) : null);
}

/** Shows a chart with its legend in a node. The chart fills the node if the style sheet gives the node a height of its own. */
export function showChart(node, series, view) {
  const legend = drawLegend(series, view);
  node.style.minHeight = "";
  node.replaceChildren(...node.querySelectorAll("svg"), legend); // the legend is measured in its place
  const zoom = node.clientWidth / view.width;
  const height = getComputedStyle(node).contain === "size" ? (node.clientHeight - legend.offsetHeight - 4) / zoom : undefined;
  const chart = drawChart(series, { ...view, height });
  node.replaceChildren(chart, legend);

  // The node grows if the names, the panels and the legend need more than its height.
  const drawn = chart.viewBox.baseVal.height;
  if (drawn > height + 1) node.style.minHeight = `${drawn * zoom + legend.offsetHeight + 4}px`;
}

/** Shows the recorded clients around the beginning of an incident. Returns false if there are none. */
export function showRecorded(node, series, incident) {
  const span = spanAround(series, series.incidents.get(incident.incident).at, incident.outage_us ?? 0);
  if (span) showChart(node, series, { ...span, width: Math.max(node.clientWidth, 300) });
  return Boolean(span);
}
