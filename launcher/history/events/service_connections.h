/* Derives when a service of `spawn` loses a connection, and when it has one again, for `timeline` and `watch`.
 *
 * The results are events of the kind TRACE_SERVICE with their own sentence. They exist only in the memory of these
 * commands, begin no incident, and appear in no JSON. They need a zkserver that has recorded the process of the session
 * since the last `reset`. */
#ifndef LAUNCHER_SERVICE_CONNECTIONS_H
#define LAUNCHER_SERVICE_CONNECTIONS_H

#include "launcher/history/events/events.h"

/* The values of the field `change`. */
#define CHANGE_DISCONNECTED "disconnected"
#define CHANGE_CONNECTED    "connected"

struct service_connections;

/* dir: the folder of the cluster, which is borrowed. */
struct service_connections *service_connections_new(const char *dir);
void service_connections_free(struct service_connections *c);

/* Sets the array `services` of the status, which finds processes that have left their start script. */
void service_connections_set_services(struct service_connections *c, const json_t *services);
/* Queues an event, which the caller keeps. */
void service_connections_take(struct service_connections *c, const struct event_line *event);
/* Returns the events that follow from the queue, as a new array. A server records the process of a session shortly
 * after its opening, so the queue stays from the first session on that was opened after settled_us. */
json_t *service_connections_derive(struct service_connections *c, int64_t settled_us);

/* Inserts the derived events into the last run of a log that has the events of sessions. services: as above, or NULL.
 */
void service_connections_insert(struct events_log *log, const char *dir, const json_t *services);

#endif
