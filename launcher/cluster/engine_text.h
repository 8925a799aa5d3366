/* Messages about the engine on which a test runs. A job that repeats its tests on Apache ZooKeeper must not pass on
 * zkserver unnoticed. */
#ifndef LAUNCHER_ENGINE_TEXT_H
#define LAUNCHER_ENGINE_TEXT_H

#include "base/bytes.h"
#include "launcher/cluster/cluster_status.h"

/* Returns the number of servers that run Apache ZooKeeper. */
size_t engine_count_apaches(const struct cluster_status *status);
/* Appends a line that names the servers that run Apache ZooKeeper, unless there are none. */
void engine_put_line(struct bytes *b, const struct cluster_status *status);

/* Prints a warning if $PSEUDO_CLUSTER_ENGINE, which only the fixtures read, selects another engine than zkserver. Call
 * it if a command uses zkserver, and has no option --engine. */
void engine_warn_of_variable(const char *command);

#endif
