/* Reports when a service of `spawn` loses connections, and when it has them again, for `timeline`, `watch` and the
 * page. The sessions of one service share a line. Pure.
 *
 * A line is an event of the kind TRACE_SERVICE with its own sentence. It begins no incident, and is never stored. */
#ifndef LAUNCHER_SERVICE_LINES_H
#define LAUNCHER_SERVICE_LINES_H

#include "launcher/history/sessions/session_history.h"

/* The values of the field `change`. */
#define CHANGE_DISCONNECTED "disconnected"
#define CHANGE_CONNECTED    "connected"

/* Zero-initialised is valid and empty. It must not be moved. The caller gives the counts to `history`. */
struct service_lines {
    struct session_history history;
    struct map successors; /* a lost session -> the trail of the new one that has followed it; empty if `is_endless` */

    /* Private. */
    struct map services;
    json_t *lines;
};

/* Applies the next event, like session_history_take(). */
const struct session_trail *service_lines_take(struct service_lines *l, const struct event_line *event);
/* Returns the lines to which no event after now_us can add a session, as a new array in the order of their times. */
json_t *service_lines_finish(struct service_lines *l, int64_t now_us);
/* Inserts all lines into the last run of the log. */
void service_lines_insert(struct service_lines *l, struct events_log *log);
void service_lines_free(struct service_lines *l);

#endif
