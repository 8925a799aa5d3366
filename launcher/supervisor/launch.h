/* Starts the process of a supervisor. */
#ifndef LAUNCHER_LAUNCH_H
#define LAUNCHER_LAUNCH_H

#include <sys/types.h>

#include "launcher/cluster/cluster.h"

/* Arguments of supervisor_launch(). All pointers are borrowed. */
struct supervisor_options {
    struct cluster *cluster;
    size_t n;
    const char *zkserver;
    bool ephemeral;  /* exits and deletes the folder when the command that started it exits */
    bool foreground; /* after a successful boot, it exits when the command that started it exits */
    bool no_start;   /* the boot starts no server */
    long timeout_ms; /* of the first boot */

    void (*on_launch)(pid_t supervisor); /* called as soon as its process exists; or NULL */
};

/* Starts a supervisor, which boots the servers. Returns the connection on which it answers `up`; -1 with *why. */
int supervisor_launch(const struct supervisor_options *o, char **why);

#endif
