/* Replaces the data of a cluster, whether it is running or not, for `reset` and `import`. */
#ifndef LAUNCHER_RESET_H
#define LAUNCHER_RESET_H

#include <jansson.h>

#include "launcher/supervisor/cluster_handle.h"

struct reset {
    struct cluster *cluster; /* must be located */
    const char *name;        /* name of the save; "": an empty tree */
    int64_t epoch;           /* the new epoch must be higher than this */
    bool unseen;             /* fails if a running server has already begun this epoch */
    long timeout_ms;
    json_t *end; /* result: the supervisor's response; NULL if the cluster was not running */
    char *killed; /* the servers that reset_kill_servers() has killed, as a target; or NULL */
};

/* Kills the running servers, so that no write can follow a state that the caller reads afterwards. Returns an exit
 * code, with *why on failure. */
int reset_kill_servers(struct reset *r, char **why);
/* Starts those servers again with their data, if the reset is abandoned. Appends to *why if that fails. */
void reset_restart_servers(const struct reset *r, char **why);

/* Replaces the data. Returns an exit code, with *why on failure. */
int reset_cluster(struct reset *r, char **why);
/* Prints the result. Returns EXIT_DONE. */
int reset_print(const struct globals *g, const struct reset *r);
void reset_free(struct reset *r);

#endif
