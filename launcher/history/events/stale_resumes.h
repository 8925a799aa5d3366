/* Recognizes a reconnect that has no effect. Pure.
 *
 * A former leader that continues after a pause answers the attempts that clients have made meanwhile. Such a client has
 * long been connected to a server of a newer epoch, and stays there. */
#ifndef LAUNCHER_STALE_RESUMES_H
#define LAUNCHER_STALE_RESUMES_H

#include "base/map.h"
#include "launcher/history/events/events.h"

/* Zero-initialised is valid and empty. */
struct served_epochs {
    struct map by_server; /* the epoch in which a server has last begun to serve, unless it is read-only */
};

/* Call this for each event of a run, in their order. */
void served_epochs_take(struct served_epochs *e, const struct event_line *event);
void served_epochs_free(struct served_epochs *e);

/* Returns true if the event is such a reconnect. server: that of the session's last connection, or NO_SERVER. */
bool is_stale_resume(const struct served_epochs *e, const struct event_line *event, int64_t server);

#endif
