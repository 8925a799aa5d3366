/* Follows the connections of services for `watch` (history/sessions/service_lines.h). */
#ifndef LAUNCHER_WATCH_SERVICES_H
#define LAUNCHER_WATCH_SERVICES_H

#include "launcher/cluster/cluster.h"
#include "launcher/history/sessions/service_lines.h"

/* The caller sets `cluster`, and calls watch_services_free(). */
struct watch_services {
    const struct cluster *cluster;
    struct service_lines lines;
    struct request_counts counts;
    json_t *services;    /* of the last status */
    json_t *queue;       /* the events that wait for the counts; NULL before the first status */
    int64_t recorded_us; /* the time of the last event that was read from the event log */
    bool has_sessions;   /* there has been a service, so the supervisor sends the events of sessions */
    bool needs_counts;   /* a session has been opened since shortly before they were read */
};

/* Takes a message of the supervisor. At the first status, it also takes the recorded events. Returns false for an event
 * about a session, which `watch` receives only for this purpose, while there are services. */
bool watch_services_take(struct watch_services *w, const json_t *line);
/* Returns the lines that have been finished since the last call, as a new array. While `has_sessions` is true,
 * a line can be finished without a further message. */
json_t *watch_services_derive(struct watch_services *w);
void watch_services_free(struct watch_services *w);

#endif
