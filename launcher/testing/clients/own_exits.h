/* Decides whether a process of a service of `spawn` has ended by itself. The verdict misses such an end if the status
 * is 0, or if a start script hides it. */
#ifndef LAUNCHER_OWN_EXITS_H
#define LAUNCHER_OWN_EXITS_H

#include "launcher/history/incidents/incidents.h"
#include "launcher/testing/clients/away_clients.h"

enum own_exit {
    OWN_EXIT_NONE,  /* a command or the test may have ended the process, or --restart replaces it */
    OWN_EXIT_EARLY, /* the service has exited with 0, and no fault has begun since its start */
    OWN_EXIT_OTHER
};

/* Returns the element of the status for the service that has started a process, which is borrowed; NULL if there is
 * none. */
const json_t *service_of_process(const struct away_clients *away, int64_t pid);

/* Classifies the end of a client in away->exited. service: the result of service_of_process(). */
enum own_exit own_exit_of(const struct away_clients *away, const struct away_client *client, const json_t *service,
                          const struct incidents *in);

#endif
