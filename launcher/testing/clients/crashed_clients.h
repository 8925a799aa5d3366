/* Finds the clients that have probably crashed because of a fault.
 *
 * A fault has cut the connection of such a client, and its process has exited before the client was back
 * (away_clients.h). Its session still has ephemeral znodes, so the service looks healthy until that session expires. */
#ifndef LAUNCHER_CRASHED_CLIENTS_H
#define LAUNCHER_CRASHED_CLIENTS_H

#include "launcher/testing/clients/away_clients.h"

/* Returns a warning about the selected clients that have crashed, which the caller frees; NULL if there are none. */
char *crashed_clients_warning(const struct away_clients *away);

#endif
