/* The one account of the sessions: it folds the events and the servers' counts into a trail for each session. Pure.
 * `why`, `timeline`, `watch`, the page, the conditions, `wait clients` and the verdict read it, and add their own
 * rules.
 *
 * 1. A session has at most one connection. A new one replaces the last one, even if no event has reported its end.
 * 2. A former server's late report of that end does not count.
 * 3. A server that exits or stops serving ends all its connections, and so does the end of a run.
 * 4. A leader that has lost its quorum accepts sessions for a moment. These connections end at once.
 * 5. A former leader that continues after a pause answers the attempts that clients have made meanwhile. Such a
 *    reconnect has no effect if the last connection is to a server of a newer epoch, and has not ended on its own.
 * 6. An expiry is a proposal, which a leader without a quorum cannot commit. A later connection cancels it, unless a
 *    server then refuses the session. A close is final.
 * 7. A session belongs to a service if its process is a start of that service, or descends from a start or its keeper.
 *    zkserver and the relays record processes, and `reset` deletes them. The verdict restores those of services
 *    (testing/clients/kept_evidence.h). */
#ifndef LAUNCHER_SESSION_HISTORY_H
#define LAUNCHER_SESSION_HISTORY_H

#include "base/list.h"
#include "base/map.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/history/events/events.h"

/* Times are by the clock of events, and are 0 without such an event. A member that ends with _event is the index of
 * that event in the folded log, or NO_EVENT. */
#define NO_EVENT SIZE_MAX

struct session_connection {
    int64_t server; /* its id; NO_SERVER if no event has reported a connection */
    int64_t connected_us, disconnected_us;
    size_t connected_event, disconnected_event;
    int64_t lost_us;      /* the first of its end, the kill of its server and an expiry, unless a close precedes them */
    int64_t signalled_us; /* the kill or stop of its server */
    bool is_resumed;      /* it is not the first one */
    bool has_socket_end;  /* it has ended on its own, and not with all connections of its server */
    bool is_reset;        /* it has ended with a reset, caused by a fault or by an exit with unread replies */
};

enum session_end {
    SESSION_END_NONE,
    SESSION_END_CLOSED,  /* by its client */
    SESSION_END_OF_TEST, /* the end of a test has stopped its service, and closed it */
    SESSION_END_TIMEOUT,
    SESSION_END_ORDERED /* by `expire` */
};

struct session_trail {
    struct list link; /* private; must be the first field */
    size_t order;     /* it grows with the position in `all` */
    int64_t session, timeout_ms;
    int64_t opened_us, closed_us;
    int64_t expired_us;   /* a leader has proposed the expiry since the last connection began */
    int64_t refused_us;   /* a server has first answered since then that the session has ended */
    size_t expiry_event;  /* the last proposal, even if a connection has followed */
    size_t refusal_event; /* the last one since the last connection began, for any reason */
    bool was_presented;   /* by its client, to reconnect */

    /* The last reported end. It is valid only if session_end_of() returns it. */
    enum session_end end;
    int64_t ended_us;
    size_t end_event;

    struct session_connection last;
    struct session_connection *earlier; /* oldest first */
    size_t n_earlier;

    /* From the counts. */
    const struct usage_item *process; /* its first item in `processes`, or NULL; `number` is the pid */
    const char *service;              /* NULL if it has none; the sessions of a service have the same pointer */
    int64_t received_us;              /* when the server sent the reply that opened it */
    bool is_own;                      /* it belongs to the launcher */
    bool has_request;
    bool is_stateful; /* it has had an ephemeral znode or a watch outside /zookeeper */
    bool is_withheld; /* its client has not received it */

    const struct session_trail *next_changed;
};

/* Zero-initialised is valid and empty. */
struct session_history {
    struct session_trail **all; /* in the order of their first events */
    size_t n, cap;
    struct map by_session;

    /* The list of the trails whose last connection has begun with the last event, or has got its lost_us. */
    const struct session_trail *changed;
    bool is_endless; /* bounds the memory: ended sessions are deleted, and `earlier` has at most one connection */

    /* Private. */
    size_t n_events, n_trails, run;
    int64_t last_us;
    const struct request_counts *counts;
    struct map servers, processes, ancestors;
    struct map keepers, starts; /* pid -> the name of its service */
    json_t *service_names;
};

/* Sets the counts for all present and later trails. They are borrowed until the next call. services: the array of the
 * status, or NULL. */
void session_history_count(struct session_history *h, const struct request_counts *counts, const json_t *services);
/* Applies the next event, which the caller keeps. Returns the trail of its session, or NULL if it is about none. */
const struct session_trail *session_history_take(struct session_history *h, const struct event_line *event);
/* Applies the events of all runs of a log, or only those of the last one. */
void session_history_fold(struct session_history *h, const struct events_log *log, bool has_all_runs);
void session_history_free(struct session_history *h);

/* Returns the trail of a session. Adds an empty trail if no event was about the session. */
struct session_trail *session_history_get(struct session_history *h, int64_t session);

/* Returns true if the event ends all connections of its server, or will do so within a moment. */
bool event_ends_connections(const struct event_line *event);
enum session_end session_end_of(const struct session_trail *trail);
bool session_is_connected(const struct session_trail *trail);
/* Returns true if a leader has expired the session while its client was still connected. */
bool session_has_expired_first(const struct session_trail *trail);
/* Returns the connection before the last one, or an empty one. */
struct session_connection session_previous(const struct session_trail *trail);

#endif
