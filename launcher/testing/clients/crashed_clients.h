/* Finds the clients that have probably crashed because of a fault.
 *
 * A fault has cut the connection of such a client, and its process has exited. Its session still has ephemeral znodes,
 * so the service looks healthy until that session expires.
 *
 * A client that has reconnected is no such client, unless a fault has failed one of its requests. A library reconnects
 * in its own thread while the service exits because of that error. So the client must then send a request, or stay
 * connected for longer than an exit takes. */
#ifndef LAUNCHER_CRASHED_CLIENTS_H
#define LAUNCHER_CRASHED_CLIENTS_H

#include "launcher/history/incidents/incidents.h"
#include "launcher/testing/clients/away_clients.h"

/* Returns the last fault of the present run that began between two times, or NULL. until_us: 0 for no limit. */
const struct incident *last_fault_between(const struct incidents *in, const struct events_log *log, int64_t from_us,
                                          int64_t until_us);
/* Returns true if a fault has ended the last connection of a client, or if the client has left before it had shown that
 * it was back. */
bool client_was_cut(const struct away_clients *away, const struct away_client *client);
/* A paused server, or one that blocks a client, cannot detect that this client has left. Returns the earliest time of
 * such a hidden loss, or INT64_MAX. last_fault_us: the last fault before the recorded loss. */
int64_t client_hidden_us(const struct away_clients *away, const struct away_client *client, int64_t last_fault_us);

/* Returns a warning about the selected clients that have crashed, which the caller frees; NULL if there are none. */
char *crashed_clients_warning(const struct away_clients *away);
/* Returns when each connected client will have shown that it has survived, or 0 if each has. A wait for the clients
 * lasts until then, so that the test can end their processes afterwards without a warning. */
int64_t crashed_clients_known_us(const struct away_clients *away);

/* The ephemeral znodes that a condition examines. The texts are borrowed. */
struct ephemeral_selection {
    enum { EPHEMERAL_AT, EPHEMERAL_CHILDREN, EPHEMERAL_WITHIN } depth; /* their place relative to the path */
    const char *path;                                                  /* NULL selects all */
    struct client_word client;
};

/* Returns a warning about the crashed clients that have left selected znodes, which the caller frees. *n_left is the
 * number of these znodes. They include each process of a service that has ended by itself. Returns NULL if there are
 * none, or if this is unknown. It waits for no client. */
char *crashed_owners_find(struct cluster_handle *ensemble, const struct cluster_status *status,
                          const struct ephemeral_selection *selection, int64_t *n_left);

#endif
