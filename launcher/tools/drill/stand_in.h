/* Listens on the client ports of servers that are down, to detect when a new client first tries to connect. It accepts
 * each connection and closes it, as a server without a quorum does. This works with each engine. */
#ifndef LAUNCHER_STAND_IN_H
#define LAUNCHER_STAND_IN_H

#include <poll.h>

#include "launcher/cluster/cluster_status.h"

struct stand_in {
    struct pollfd listeners[MEMBERS_MOST];
    size_t n;
    bool has_one_client; /* each connection is an attempt of the new client, even if TLS hides its request */
};

/* Listens where that is possible. The caller calls stand_in_close() before it starts the servers. */
void stand_in_open(struct stand_in *s, const struct cluster_status *status, bool has_one_client);
/* Serves for at most this time. Returns true as soon as the new client has connected: a descendant of this process, or,
 * if the process of a connection is unknown, a client without a session and without a zxid. */
bool stand_in_serve(struct stand_in *s, pid_t ancestor, int within_ms);
void stand_in_close(struct stand_in *s);

#endif
