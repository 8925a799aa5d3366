/* Waits for the clients that are away (away_clients.h). Times are by the clock of events. */
#ifndef LAUNCHER_CLIENT_WAIT_H
#define LAUNCHER_CLIENT_WAIT_H

#include "launcher/cluster/members/sessions.h"
#include "launcher/supervisor/cluster_handle.h"

/* Waits until no selected client is away, for `wait clients`. Returns EXIT_DONE, or an exit code with *why, which the
 * caller frees: EXIT_TIMEOUT at until_us, and EXIT_FAILED if the answer is unknown, or if the selected process has
 * exited while it was away. With EXIT_DONE, *why is a warning or NULL. */
int clients_wait(struct cluster_handle *ensemble, struct client_word selected, int64_t until_us, char **why);

/* Returns true if a client can be about to reconnect, or has done so since since_us. Returns false if this is unknown.
 */
bool clients_may_be_recovering(struct cluster_handle *ensemble, int64_t since_us);

/* A true condition that clients can still make false. */
struct pending_verdict {
    struct client_word selected;
    bool covers_ended;  /* the client of an ended session cannot change it */
    int64_t checked_us; /* when its check began */
    int64_t until_us;
};

/* Gives each client that is away a short time to return, once for each lost connection. Returns true if the condition
 * must be checked again. *warning names the clients that it does not cover, and *crashes those of
 * crashed_clients.h. Each can be NULL, and the caller frees them. */
bool clients_wait_for_verdict(struct cluster_handle *ensemble, const struct pending_verdict *verdict, char **warning,
                              char **crashes);

#endif
