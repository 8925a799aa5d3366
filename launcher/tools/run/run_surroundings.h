/* The surroundings of `run`: its sandbox, and the server that it borrows when it runs under `explore`. */
#ifndef LAUNCHER_RUN_SURROUNDINGS_H
#define LAUNCHER_RUN_SURROUNDINGS_H

#include <stdbool.h>

#include "launcher/cli/access.h"
#include "launcher/cluster/topology.h"

/* Moves this process into the network of a sandbox, and chooses the usual ports unless the topology has others. Returns
 * 0. On failure prints the reason and returns the exit code. */
int run_enter_sandbox(struct topology *t);

/* Returns true, with the folder and the connect string in *a, if `explore` lends the server of its run in place of this
 * ensemble. The loan lasts until this process exits. needs_own: other options than the topology need a real ensemble.
 * engine: the value of --engine, or NULL. */
bool run_borrow(struct access *a, const struct topology *t, const char *engine, bool needs_own);

#endif
