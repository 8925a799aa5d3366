/* The parts of `pseudo-cluster up` (cmd_up.c) that have their own files. */
#ifndef LAUNCHER_UP_PRIVATE_H
#define LAUNCHER_UP_PRIVATE_H

#include "launcher/supervisor/boot.h"
#include "launcher/twin/setup.h"

/* The field that --like adds to the status or to the plan. */
struct like_fields {
    json_t *like;
};

/* Prints the plan of this boot without carrying it out. Returns an exit code. */
int up_dry_run(const struct globals *g, const struct boot *boot, const struct twin_setup *twin);

/* Prints the events of the running cluster like `watch --lines`. SIGINT, SIGTERM and SIGHUP stop the cluster. Returns
 * the exit code of `down` after such a signal, or 0 if another command has stopped the cluster. */
int up_foreground(struct globals *g);

#endif
