/* Gives commands access to the event log of a cluster, whether it is running or not. */
#ifndef LAUNCHER_RECORDED_H
#define LAUNCHER_RECORDED_H

#include "launcher/history/events/events.h"
#include "launcher/supervisor/cluster_handle.h"

struct recorded_query {
    bool traffic;      /* as for events_read() */
    int64_t session;   /* as for events_read() */
    bool if_disturbed; /* the log stays empty if no command has acted on the ensemble; `flushed` then has `undisturbed` */
};

/* Lets the supervisor, if one is running, write all events so far, and reads the event log. Returns false with *why if
 * the file cannot be read. The caller frees the log in both cases, because it contains the supervisor's answer. */
bool recorded_read(struct events_log *log, struct cluster_handle *e, struct recorded_query query, char **why);

/* Does the same over a second connection, for a caller whose own one is busy with a request. */
bool recorded_read_aside(struct events_log *log, const struct cluster *cluster, struct recorded_query query,
                         char **why);

/* Locates the ensemble and reads its event log with the events of clients. session: as for events_read().
 * Returns 0; the caller then closes the ensemble and frees the log. On failure prints a message
 * and returns the exit code. */
int recorded_open(const struct globals *g, struct cluster_handle *e, struct events_log *log, int64_t session);

#endif
