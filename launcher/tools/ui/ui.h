/* The web page of a cluster, on a loopback address, and its access to the supervisor.
 *
 *   GET  TOKEN/              the page and its files
 *   GET  /rejoin?nonce=...   the present token for tabs of an earlier run, encrypted (rejoin.c); needs no token
 *   GET  TOKEN/secret        the secret for that
 *   GET  TOKEN/call          the command line prefix for suggested commands
 *   GET  TOKEN/selects?...   true if the parameter `dir` or `name` selects this cluster, as -C or --name does
 *   GET  TOKEN/loaded        the window that has requested the page has received its first event
 *   GET  TOKEN/events        the events of `watch --json` as server-sent events, each with a sentence (says)
 *   GET  TOKEN/read?...      the output of tree, log, timeline, why or sessions: lines of JSON
 *   GET  TOKEN/server/3/connections, .../watches_by_path    the response of that server's AdminServer
 *   GET  TOKEN/lessons       the lessons of `learn`, and whether this cluster is for them
 *   POST TOKEN/learn         opens the lessons, or runs a part of one (lessons.h)
 *   POST TOKEN/follow        {"words": ["get", "/a"]}, the arguments of `follow`; the response is its output
 *   POST TOKEN/do            {"words": "isolate 2"}, the command line of a verb; the response is the last line of its
 *                            operation. With "ticket": TEXT, the response is an immediate 202, and that line arrives
 *                            as an event with the ticket
 *
 * The token gives the same rights as the user has. So only the user gets the address, the server rejects other host
 * names and requests from other pages, and GET requests change nothing.
 *
 * The page is a client like the commands. Its requests go over a socket pair to launcher/supervisor/process/control.c,
 * and it receives the lines of `watch`. Commands outside the event loop read trees, logs and timelines (reader.c). So
 * the page has exactly the abilities of the commands. All tabs share one stream of events (worker.js), and a click does
 * not occupy a connection while its operation runs, because browsers open only six connections to a host.
 *
 * launcher/page/styles/design.css has the rules for the look of the page and of the reports.
 *
 * The chart of `traffic` is the same on the page and in the report of `timeline --html` (series.js computes it,
 * chart.js draws it). The live page receives samples as events, and a report contains the recorded ones.
 * launcher/page/embed joins the modules that a report needs. */
#ifndef LAUNCHER_UI_H
#define LAUNCHER_UI_H

#include "launcher/supervisor/extension.h"

/* Serves the page from the supervisor, and answers the request `ui` with its address. */
extern const struct extension ui_extension;

#endif
