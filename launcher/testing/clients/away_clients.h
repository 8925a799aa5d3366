/* The definition of a client that is away.
 *
 * A client is away if it has lost its connection in this test without closing its session, and its process still
 * exists. It is back when that session, or a new one of its process, has been connected for BACK_AFTER_MS. After a
 * server has refused the old session, a new one also counts when its client closes it. A new session replaces one ended
 * session. The sessions of the launcher do not count. Those before the last `up` or `reset` count only for the verdict
 * about services. */
#ifndef LAUNCHER_AWAY_CLIENTS_H
#define LAUNCHER_AWAY_CLIENTS_H

#include "launcher/cluster/members/client_processes.h"
#include "launcher/history/sessions/session_history.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/testing/clients/client_access.h"

/* A library needs this time to react to a reconnect, for example to register again. */
enum { BACK_AFTER_MS = 200 };

/* Which brief, closed session counts as the return after a refusal. A library can open a session by itself just before
 * the service restarts it, so a session without a request does not show that the service has reacted. */
enum brief_return { BRIEF_RETURN_ANY, BRIEF_RETURN_WITH_REQUEST };

/* A client, represented by its latest session. Pointers are borrowed from struct away_clients. */
struct away_client {
    const struct session_trail *trail;
    int64_t pid; /* 0: unknown */
    const char *process;
    enum {
        AWAY_DISCONNECTED, /* its session is alive */
        AWAY_ENDED,        /* its session has ended, and no new one has replaced it */
        AWAY_RECONNECTED   /* for less than BACK_AFTER_MS */
    } state;
    enum client_access access;
    int64_t lost_us; /* the end of its last connection; 0 if no event has reported it */
    bool was_back;   /* it was back before its last connection ended, and neither an expiry nor a stop has ended it */

    /* If it has lost its last connection before it was back: when the connection or session before that began. Else 0.
     */
    int64_t earlier_us;
};

/* The clients that are away at one moment. It must not be moved. */
struct away_clients {
    struct away_client *all;
    size_t n;
    int64_t at_us;        /* that moment, by the clock of events */
    int64_t last_back_us; /* when the last of the other selected clients was back; 0: none has been away */
    size_t n_connected;   /* the selected clients that are connected and not away */

    /* The selected clients that would be away if their processes still existed. */
    struct away_client *exited;
    size_t n_exited;

    /* The selected sessions that have ended, and that a later session of their process replaces. */
    struct away_client *replaced;
    size_t n_replaced;
    struct map replacements; /* the keys are the sessions that replace an ended one */

    enum brief_return brief_return;
    bool includes_deleted; /* the sessions of services that `reset` has deleted count */

    /* The evidence. */
    json_t *end; /* the answer to `status` */
    struct cluster_status status;
    struct sessions sessions;
    struct request_counts counts;
    struct events_log log;
    struct session_history trails; /* of the present run */

    /* Derived from the evidence. */
    struct map connections; /* session -> its last connection, if a server lists it */
    struct map relayed;     /* the keys identify the connections that a relay has reported */
    struct process_index processes;
};

#define away_each(client, away)                                                                                        \
    for (const struct away_client *client = (away)->all; (client) && (client) < (away)->all + (away)->n; (client)++)

/* Finds those of the selected clients that are away. Returns false with *why if they are unknown. In each case, the
 * caller calls away_clients_free(). */
bool away_clients_read(struct away_clients *away, struct cluster_handle *ensemble, struct client_word selected,
                       enum brief_return brief_return, char **why);
/* Reads only the evidence, for away_clients_find_among(). It covers all tests, and has `includes_deleted`. */
bool away_clients_read_for_services(struct away_clients *away, struct cluster_handle *ensemble, char **why);
/* Applies the definition to the evidence and to at_us, and replaces an earlier result. Returns false if the selected
 * client has never existed. */
bool away_clients_find(struct away_clients *away, struct client_word selected);

/* Some of the trails, in the order of their opening. The caller frees `all`. */
struct trail_list {
    const struct session_trail **all;
    size_t n;
};

/* Returns the trails of a struct status_service. The cost depends only on their number. */
struct trail_list away_clients_trails_of(const struct away_clients *away, const json_t *service);
/* Replaces the result by that for these trails. */
void away_clients_find_among(struct away_clients *away, struct trail_list trails);

void away_clients_free(struct away_clients *away);

#endif
