/* Detects a cluster that was started before the programs were rebuilt or upgraded. */
#ifndef LAUNCHER_OLDER_PROGRAMS_H
#define LAUNCHER_OLDER_PROGRAMS_H

#include <jansson.h>

#include "launcher/cluster/cluster.h"

/* Prints a warning with the remedy to standard error if the supervisor or a server runs an older program than this
 * command would start. `end` is the last line of an answer of the supervisor, and may be NULL. */
void older_programs_warn(const struct cluster *c, const json_t *end);

#endif
