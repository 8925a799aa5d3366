/* The keeper: the process that `spawn` leaves behind as the parent of a service.
 *
 * Only the keeper has the commands of the service and of its check (checker.h). It carries out the orders of the
 * supervisor, reports each start and exit, and copies the output to the log (protocol/services.h). It ends the service
 * if its connection to the supervisor ends.
 *
 * A service is its whole process group. On Linux, the keeper adopts orphans, so the service includes the descendants
 * that leave the group, and the keeper receives the status of a process that a start script has left running. */
#ifndef LAUNCHER_KEEPER_H
#define LAUNCHER_KEEPER_H

#include "launcher/supervisor/cluster_handle.h"

/* All pointers are borrowed. */
struct service_spec {
    const char *name;
    char *const *argv;       /* terminated by NULL */
    const char *folder;      /* NULL: the current one */
    const json_t *variables; /* an array of "NAME=VALUE", or of "NAME" for a variable that is removed */
    const char *ready;       /* the value of --ready, or NULL */
    const char *check;       /* the shell command of --check, or NULL */
    bool is_lazy, restarts;
    bool is_drilled;  /* `drill` starts it, with PYTHONUNBUFFERED */
    bool keeps_stdin; /* its standard input is an empty pipe that stays open, and not /dev/null */
};

/* Starts a keeper, and returns when it has started the service. It waits neither for a session nor for the check
 * (service_launch.h). Returns 0, or an exit code with *why, which the caller frees. */
int keeper_launch(struct cluster_handle *ensemble, const struct service_spec *spec, char **why);

#endif
