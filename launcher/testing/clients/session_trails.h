/* The trail of each session in the event log: when it was opened, and when its last connection began and ended. */
#ifndef LAUNCHER_SESSION_TRAILS_H
#define LAUNCHER_SESSION_TRAILS_H

#include "base/map.h"
#include "launcher/history/events/events.h"
#include "launcher/supervisor/cluster_handle.h"

/* Times are by the clock of events. A time is 0 if the log has no such event. */
struct session_trail {
    int64_t session, timeout_ms;
    int64_t opened_us;
    int64_t closed_us;  /* by its client */
    int64_t expired_us; /* a leader has proposed the expiry, which may not have been committed */
    int64_t refused_us; /* a server has first answered its client that it has ended */
    bool is_of_setup;   /* a shared setup has opened it, and the scope of that setup has not ended */

    /* The last connection. */
    int64_t server; /* its id, or NO_SERVER */
    int64_t connected_us, disconnected_us;
    int64_t signalled_us;     /* if its server has exited: the kill or stop that has caused that */
    int64_t earlier_reset_us; /* when the connection before it has ended with a reset */
    bool is_resumed;          /* it is not the first one */
    bool has_socket_end;      /* it has ended on its own, and not with all connections of its server */
    bool is_reset;            /* it has ended with a reset, caused by a fault or by an exit with unread replies */
};

struct session_trails {
    struct session_trail **all; /* of the present run, in the order of their first events */
    size_t n, cap;
    struct map by_session;
    struct events_log log;
};

/* Reads the trails. Returns false with *why if the event log is unreadable or lacks its last events. In each case, the
 * caller calls session_trails_free(). */
bool session_trails_read(struct session_trails *t, struct cluster_handle *ensemble, char **why);
void session_trails_free(struct session_trails *t);

/* Returns the trail of a session. Adds an empty trail if the log has no event about the session. */
struct session_trail *session_trails_get(struct session_trails *t, int64_t session);
/* Returns true if a shared setup ran at this time, and its scope has not ended. */
bool session_trails_in_setup(const struct session_trails *t, int64_t at_us);

/* Returns true if an earlier test has left a live session without a connection. The client of a shared setup is still
 * in use, so it belongs to each test. */
bool session_trail_is_of_earlier_test(const struct session_trail *trail, int64_t test_began_us);

#endif
