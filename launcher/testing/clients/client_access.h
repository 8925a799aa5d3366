/* Decides whether the active faults let a client reach the servers. Pure. */
#ifndef LAUNCHER_CLIENT_ACCESS_H
#define LAUNCHER_CLIENT_ACCESS_H

#include "launcher/cluster/cluster_status.h"

/* The properties by which a fault selects one client. */
struct client_key {
    int64_t session;
    int64_t pid; /* 0: unknown */

    /* It is assumed to resolve host names, to verify certificates, and to need a reply on each connection. */
    bool is_strict;
};

enum client_access {
    ACCESS_OPEN,          /* a server accepts the client, now or after an election */
    ACCESS_BLOCKED,       /* until a command removes a fault */
    ACCESS_BLOCKED_TIMED, /* by a fault whose --for has not ended */
};

/* endings: the array of that name in the supervisor's answer to `flush`, or NULL. */
enum client_access client_access_of(const struct cluster_status *status, const json_t *endings,
                                    struct client_key client);

/* Returns true if a fault for clients rejects the client at this server, or drops all its replies. */
bool client_is_blocked_at(const struct server_status *server, struct client_key client);
/* Returns true if the field `blocked` of an event `fault` can apply to the client at this server. */
bool client_is_among_blocked(const json_t *blocked, int64_t server, struct client_key client);
/* Returns the longest time for which `slow-clients` delays a reply of this server to the client. */
int64_t client_delay_us(const struct server_status *server, struct client_key client);

#endif
