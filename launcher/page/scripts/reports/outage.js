// The report of `postmortem`: what has happened, what to change, and a timeline for each server and client. Each claim and each mark shows its lines.
import { command, html, prose } from "../show.js";

const LOG_ROLES = { leading: "leader", following: "follower", observing: "observer", looking: "no leader", starting: "starting" };
const LOG_MARK_LEAST = 7; // percent of the width that a mark reserves in its row, so that a short one can be clicked and read
const LOG_TICK_STEPS = [0.01, 0.1, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 10800, 21600, 86400, 604800].map((seconds) => seconds * 1e6);

const LOG_UNDATED_US = 20 * 3600e6; // longer logs need dates

/** Returns a time as the logs have it. @param {number} us @param {number} zone seconds ahead of UTC @returns {string} */
const logTime = (us, zone) => new Date(us / 1000 + zone * 1000).toISOString().slice(0, 19).replace("T", " ");
/** Returns true if a time of day is ambiguous in these logs. @param {{rest: {from: number, until: number}}} data @returns {boolean} */
const logsCoverDays = ({ rest }) => rest.until - rest.from > LOG_UNDATED_US;

/**
 * Names the author of a log, a mark or a message. @param {{server: ?number, client: ?number}} author @param {{ids:
 * number[][]}} logs @returns {string}
 */
const authorOfLog = ({server, client}, {ids}) => (server ? `zoo${new Map(ids).get(server) ?? server}`
                                                  : client ? `client ${client}`
                                                           : "ensemble");

/** Draws quoted lines, each below its place. */
const drawLogLines = (lines) =>
  html("div", { class: "quoted log-lines" }, ...lines.flatMap(({ file, line, text }) => [html("span", { class: "hint" }, `${file}:${line}`), html("pre", {}, text)]));

/** Draws a sentence that opens its lines. */
function drawLogClaim(text, lines, ...badges) {
  const sentence = html("span", {}, ...badges.filter(Boolean).flatMap((badge) => [badge, " "]), ...prose(text));
  if (!lines?.length) return html("p", { class: "claim" }, sentence);
  return html("details", { class: "claim" }, html("summary", {}, sentence, html("span", { class: "hint" }, lines.length === 1 ? "1 line" : `${lines.length} lines`)), drawLogLines(lines));
}

/** Draws the causes of an outage or of the time outside of outages, with the advice and the open questions. */
function drawLogCauses({ causes, more, advice, unknown }, data) {
  const date = (since) => since && logsCoverDays(data) && html("span", { class: "badge" }, logTime(Date.parse(since) * 1000, data.zone).slice(0, 10));
  const list = (title, kind, texts) => (texts.length ? html("div", { class: `log-list ${kind}` }, html("b", {}, title), html("ul", {}, ...texts.map((text) => html("li", {}, ...prose(text))))) : null);
  return [
      ...causes.map(({server, text, since, lines}) =>
                        drawLogClaim(server !== null ? `zoo${server} ${text}` : text, lines, date(since))),
      more ? html("p", {class : "hint"}, `${more} further causes are not shown. --json lists them.`) : null,
      list("What to change", "change", advice),
      list("Not known", "", unknown),
  ];
}

/** Returns the roles of a server as marks, each until its next role or until it is absent. */
function logRolesOf(marks, end) {
  const changes = marks.filter((mark) => mark.absent || LOG_ROLES[mark.state]).filter((mark, i, all) => mark.absent || mark.state !== all[i - 1]?.state);
  return changes.map((mark, i) => ({ ...mark, until: changes[i + 1]?.from ?? end })).filter((mark) => !mark.absent);
}

/** Returns rows of marks that do not overlap. percent: converts a time. */
function packLogMarks(marks, percent) {
  const rows = [];
  const endOf = (mark) => Math.max(percent(mark.until), percent(mark.from) + LOG_MARK_LEAST);
  for (const mark of marks) (rows.find((row) => endOf(row.at(-1)) <= percent(mark.from)) ?? rows[rows.push([]) - 1]).push(mark);
  return rows;
}

/** Draws the timelines between two times. A click on a mark shows its lines in `chosen`. */
function drawLogTimelines(data, from, until, chosen) {
  const { logs, marks, outages, zone } = data;
  const percent = (us) => Math.min(100, Math.max(0, ((us - from) / (until - from)) * 100));
  const place = (mark) => ({ style: `left: ${percent(mark.from)}%; width: ${percent(mark.until) - percent(mark.from)}%` });
  const isShown = (mark) => mark.from <= until && mark.until >= from;
  const drawMark = (mark, kind, label) =>
    html("button", { type: "button", class: `log-mark ${kind}`, title: mark.text || label, ...place(mark), onclick: ({ currentTarget }) => {
      for (const other of currentTarget.closest(".log-timelines").querySelectorAll(".chosen")) other.classList.remove("chosen");
      currentTarget.classList.add("chosen");
      chosen.replaceChildren(html("p", {}, html("b", {}, authorOfLog(mark, logs)), " ", ...prose(mark.text || label)),
                             drawLogLines(mark.lines ?? []));
    } }, html("span", {}, label));
  const drawTimeline = (log) => {
      const own = marks.filter((mark) => authorOfLog(mark, logs) === authorOfLog(log, logs));
      const findings = own.filter((mark) => mark.cause && mark.cause !== "away" && isShown(mark));
      const stops = log.server || log.client
                        ? []
                        : outages.filter(isShown).map((one) => ({
                                                          ...one,
                                                          text : one.summary,
                                                          cause : one.bound ? `outage (${one.bound})` : "outage",
                                                          absent : true
                                                      }));
      const roles = logRolesOf(own, log.until ?? until)
                        .filter(isShown)
                        .map((mark) => drawMark(mark, `role-${mark.state}`, LOG_ROLES[mark.state]));
      const rows = packLogMarks([...stops, ...findings ], percent)
                       .map((row) => html(
                                "div", {},
                                ...row.map((mark) => drawMark(mark,
                                                              mark.bound    ? "absent bound"
                                                              : mark.absent ? "absent"
                                                                            : "trouble",
                                                              mark.cause === "client" ? "disconnected" : mark.cause))));
      const covered = log.from ? html("i", {class : "log-covered", ...place(log)}) : null;
      return [
          html("b", {title : log.files ?? ""}, authorOfLog(log, logs),
               log.server && !log.files ? html("span", {class : "hint"}, " no log") : null),
          html("div", {class : "log-timeline"}, covered,
               ...outages.filter(isShown).map((one) => html("i", {class : "log-stopped", ...place(one)})),
               roles.length ? html("div", {}, ...roles) : null, ...rows)
      ];
  };
  const step = LOG_TICK_STEPS.find((us) => (until - from) / us <= 6) ?? until - from;
  const ticks = [];
  for (let us = Math.ceil((from + zone * 1e6) / step) * step; us <= until + zone * 1e6; us += step) {
    const text = new Date(us / 1000).toISOString().replace("T", " ").slice(...(step >= 10800e6 ? [5, 16] : [logsCoverDays(data) ? 5 : 11, step < 1e6 ? 22 : 19]));
    ticks.push(html("span", { style: `left: ${percent(us - zone * 1e6)}%` }, html("span", {}, text)));
  }
  const hasEnsemble = outages.length > 0 || marks.some((mark) => !mark.server && !mark.client);
  return html("div", { class: "log-timelines" }, ...[...(hasEnsemble ? [{}] : []), ...logs.logs].flatMap(drawTimeline), html("span", {}), html("div", { class: "log-axis" }, ...ticks));
}

/** Draws the picture of an outage with its causes, or of all logs. */
function drawLogPicture(data, outage) {
  const chosen = html("div", { class: "log-chosen", "aria-live": "polite" }, html("p", { class: "hint" }, "Click a bar or a mark to see its log lines."));
  const place = html("div", {});
  const show = (isAll) => {
    const { from, until } = isAll ? data.rest : outage;
    const margin = Math.max((until - from) * (isAll ? 0.03 : 0.7), 1e6);
    place.replaceChildren(drawLogTimelines(data, Math.max(from - margin, Math.min(from, data.rest.from) - margin / 10), Math.min(until + margin, Math.max(until, data.rest.until) + margin / 10), chosen));
  };
  const toggle = ({ currentTarget }) => {
    const isAll = currentTarget.getAttribute("aria-pressed") !== "true";
    currentTarget.setAttribute("aria-pressed", isAll);
    show(isAll);
  };
  show(!outage);
  return html("section", { "aria-label": "Servers and clients over time" },
    html("div", { class: "title" }, html("h2", {}, "Servers and clients over time"), outage ? html("button", { type: "button", "aria-pressed": "false", onclick: toggle }, "Whole time range") : null), place, chosen);
}

/**
 * Draws groups of messages. The first group with a meaning is followed by that meaning.
 * @param {string} title @param {object[]} groups @param {{logs: object, zone: number}} data
 */
function drawLogMessages(title, groups, {logs, zone})
{
    const time = (us) => logTime(us, zone);
    const codes = new Set();
    const drawMeaning = ({code, text, check}) =>
        (codes.has(code) ? null
                         : codes.add(code) && html("p", {class : "hint"},
                                                   ...prose(check ? `${text} What to check: ${check}.` : text)));
    const drawOne = ({
        level,
        is_level_assumed : isAssumed,
        text,
        caused_by : reason,
        count,
        first,
        last,
        lines,
        meaning,
        server,
        client
    }) =>
        [drawLogClaim(`${server || client ? authorOfLog({server, client}, logs) : "other"}: "${text}"${
                          reason ? `, caused by "${reason}"` : ""}${count > 1 ? `, ${count} times` : ""}${
                          !first         ? ""
                          : last > first ? ` from ${time(first)} to ${time(last)}`
                                         : ` at ${time(first)}`}`,
                      lines,
                      html("span", {class : `badge ${{info : "", none : "", warning : "warn"}[level] ?? "bad"}`},
                           isAssumed || level === "none" ? "no level" : level)),
         meaning && drawMeaning(meaning)];
                          return groups.length ? html("section", {}, html("h2", {}, title),
                                                      ...groups.flatMap(drawOne).filter(Boolean))
                                               : null;
}

/** Draws the lines about roles and connections. @param {{logs: object, zone: number}} data */
function drawLogSteps({logs, zone})
{
    const drawOne = (step) => drawLogClaim(
        `${logs.timeless ? "" : `${logTime(step.first, zone)} `}${authorOfLog(step, logs)} ${step.text}`, step.lines);
    return logs.timeline.length ? html("section", {class : "log-steps"}, html("h2", {}, "Merged lines of the servers"),
                                       ...logs.timeline.map(drawOne))
                                : null;
}

const drawLogFiles = ({logs, notes, version, ids}) =>
    html("section", {}, html("h2", {}, version ? `Logs of ZooKeeper ${version}` : "Logs"),
         html("dl", {},
              ...logs.flatMap(
                  (log) => [html("dt", {}, authorOfLog(log, {ids})), html("dd", {}, log.files ?? "is missing")])),
         ...notes.map(({text}) => html("p", {class : "hint"}, text)));

/** Draws a verdict whose field `outage` has the data of answer_page.c. The longest outage is shown first. */
export function drawOutageReport({ good, headline, text: conclusion, again, outage: data }) {
  const { logs, outages, rest, count } = data;
  const top = html("div", { class: "log-report" });
  const show = (outage) => {
    const choice = html("select", { "aria-label": "Outage", onchange: ({ target }) => {
      show(outages[target.selectedIndex]);
      top.querySelector("select").focus();
    } }, ...outages.map((one) => html("option", one === outage ? { selected: "" } : {}, one.summary)));
    const title = outage ? outage.summary : headline;
    top.replaceChildren(
        ...[html("section", {id : "verdict", class : good ? "verdict passed" : "verdict"},
                 html("h2", {}, ...prose(title, true)),
                 count > 1 ? html("p", {class : "log-choice"}, `${count} outages, the longest first `, choice) : null,
                 html("div", {class : "log-causes"}, ...drawLogCauses(outage ?? rest, data)),
                 conclusion ? html("p", {}, ...prose(`${conclusion}.`, true)) : null,
                 ...logs.limits.map((text) => html("p", {class : "warn"}, `These logs cannot show ${text}.`)),
                 again ? html("div", {class : "again"}, html("b", {}, "Repeat it"), command(again)) : null),
            logs.timeless ? null : drawLogPicture(data, outage),
    ].filter(Boolean));
  };
  show(outages[0]);
  const outside = outages.length && rest.causes.length ? html("section", {}, html("h2", {}, "Outside of outages"), html("div", { class: "log-causes" }, ...drawLogCauses(rest, data))) : null;
  return html("div", {class : "log-report"}, top, outside, drawLogSteps(data),
              drawLogMessages("Warnings and errors that no cause explains", logs.unexplained, data),
              drawLogMessages("Messages that are routine or belong to the problems above", logs.explained, data),
              drawLogFiles(logs));
}
