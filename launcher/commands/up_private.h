/* The parts of `pseudo-cluster up` (cmd_up.c) that have their own files. */
#ifndef LAUNCHER_UP_PRIVATE_H
#define LAUNCHER_UP_PRIVATE_H

#include "launcher/cluster/setup/conf_files.h"
#include "launcher/supervisor/boot.h"
#include "launcher/twin/setup.h"

/* The field that --like adds to the status or to the plan. */
struct like_fields {
    json_t *like;
};

/* Makes the cluster use the configurations in these files and folders. It borrows *files, which the caller frees.
 * Returns 0, or an exit code after printing the error. */
int up_take_files(struct cluster *c, struct conf_files *files, char **operands, int n);
/* Prints the command that runs the configurations in the current folder, if the cluster uses generated ones. */
void up_suggest_files(const struct cluster *c);

/* Prints the plan of this boot without carrying it out. Returns an exit code. */
int up_dry_run(const struct globals *g, const struct boot *boot, const struct twin_setup *twin);

/* Prints the events of the running cluster like `watch --lines`. SIGINT, SIGTERM and SIGHUP stop the cluster. Returns
 * the exit code of `down` after such a signal, or 0 if another command has stopped the cluster. */
int up_foreground(struct globals *g);

#endif
