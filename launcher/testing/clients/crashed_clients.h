/* Finds the clients that have probably crashed because of a fault.
 *
 * A fault has cut the connection of such a client, and its process has exited. Its session still has ephemeral znodes,
 * so the service looks healthy until that session expires.
 *
 * A library reconnects in its own thread while the service exits, so a brief reconnect does not show that the service
 * has survived. A request after the reconnect shows it. A silent client must stay connected until it is back
 * (away_clients.h), or for longer than an exit takes if a fault has failed one of its requests. */
#ifndef LAUNCHER_CRASHED_CLIENTS_H
#define LAUNCHER_CRASHED_CLIENTS_H

#include "launcher/testing/clients/away_clients.h"

/* Returns a warning about the selected clients that have crashed, which the caller frees; NULL if there are none. */
char *crashed_clients_warning(const struct away_clients *away);
/* Returns when each connected client will have shown that it has survived, or 0 if each has. A wait for the clients
 * lasts until then, so that the test can end their processes afterwards without a warning. */
int64_t crashed_clients_known_us(const struct away_clients *away);

#endif
