/* Starts a cluster for `up` and `run`. */
#ifndef LAUNCHER_BOOT_H
#define LAUNCHER_BOOT_H

#include "launcher/cluster/control_client.h"

struct boot {
    struct cluster *cluster;
    size_t n; /* number of voters; 0: as in the configurations, else 3. cluster->topology contains the other options */
    bool ephemeral;
    bool foreground; /* a new supervisor exits when the connection of its boot is closed */
    long timeout_ms;
    const char *engine; /* value of --engine; NULL: zkserver, or the engine of a running cluster */
    bool no_start;      /* only the supervisor starts, and the servers stay down */
    void (*on_launch)(pid_t supervisor); /* as in struct supervisor_options */
};

/* Decides the engines and the number of servers. Returns 0, or an exit code after printing the error. */
int boot_choose_servers(const struct boot *b, size_t *n);

/* Launches a supervisor, or sends the request to a running one (never if ephemeral), and waits until the ensemble
 * serves. Returns 0 with an open *control and the response in *end, whose exit code the caller checks. On failure
 * prints a message and returns the exit code. */
int boot_cluster(const struct boot *b, struct control *control, json_t **end);

#endif
