/* Follows the connections of services for `watch` (history/events/service_connections.h). */
#ifndef LAUNCHER_WATCH_SERVICES_H
#define LAUNCHER_WATCH_SERVICES_H

#include "launcher/history/events/service_connections.h"

/* The caller sets `dir`, and calls watch_services_free(). */
struct watch_services {
    const char *dir;
    struct service_connections *connections; /* NULL before the first status */
    int64_t recorded_us;                     /* the time of the last event that was read from the event log */
};

/* Takes a message of the supervisor. At the first status, it also takes the recorded events. Returns false for an event
 * about a session, which `watch` receives only for this purpose, while there are services. */
bool watch_services_take(struct watch_services *w, const json_t *line);
/* Returns the events that have been derived since the last call, as a new array. is_quiet: no message has arrived for a
 * moment. */
json_t *watch_services_derive(struct watch_services *w, bool is_quiet);
void watch_services_free(struct watch_services *w);

#endif
