/* Finds the clients that have probably crashed because of a fault.
 *
 * A fault has cut the connection of such a client, and its process has exited. Its session still has ephemeral znodes,
 * so the service looks healthy until that session expires.
 *
 * A library reconnects in its own thread while the service exits, so a brief reconnect does not show that the service
 * has survived. It has if the client was back (away_clients.h), and has then sent a request, has been seen by a check
 * of the test, or has stayed connected for longer than an exit takes. */
#ifndef LAUNCHER_CRASHED_CLIENTS_H
#define LAUNCHER_CRASHED_CLIENTS_H

#include "launcher/testing/clients/away_clients.h"

/* Returns a warning about the selected clients that have crashed, which the caller frees; NULL if there are none. */
char *crashed_clients_warning(const struct away_clients *away);
/* Records that the test has seen the clients that are back. It can end their processes now without a warning. */
void crashed_clients_note_check(const struct away_clients *away);

#endif
