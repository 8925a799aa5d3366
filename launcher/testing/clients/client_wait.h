/* Waits for the clients that are away (away_clients.h). Times are by the clock of events. */
#ifndef LAUNCHER_CLIENT_WAIT_H
#define LAUNCHER_CLIENT_WAIT_H

#include "launcher/cluster/members/sessions.h"
#include "launcher/supervisor/cluster_handle.h"

/* Waits until no selected client is away, for `wait clients`. Returns EXIT_DONE, or an exit code with *why, which the
 * caller frees: EXIT_TIMEOUT at until_us, and EXIT_FAILED if the answer is unknown. */
int clients_wait(struct cluster_handle *ensemble, struct client_word selected, int64_t until_us, char **why);

/* A true condition that clients can still make false. */
struct pending_verdict {
    struct client_word selected;
    bool covers_ended;  /* the client of an ended session cannot change it */
    int64_t checked_us; /* when its check began */
    int64_t until_us;
};

/* Gives each client that is away a short time to return, once for each lost connection. Returns true if the condition
 * must be checked again. *warning names the clients that it does not cover, or is NULL. The caller frees it. */
bool clients_wait_for_verdict(struct cluster_handle *ensemble, const struct pending_verdict *verdict, char **warning);

#endif
