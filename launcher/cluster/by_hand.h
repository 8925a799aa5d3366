/* Finds the servers that the user has started from a cluster's configurations, without the supervisor. */
#ifndef LAUNCHER_BY_HAND_H
#define LAUNCHER_BY_HAND_H

#include "launcher/cluster/cluster.h"

/* Returns a line that names these servers and the command that stops them, or NULL if there are none. The caller frees
 * it. Call it only if no supervisor runs in the folder. */
char *by_hand_text(const struct cluster *c);

#endif
