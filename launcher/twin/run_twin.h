/* The twin of `run --like` and `drill --like`. */
#ifndef LAUNCHER_RUN_TWIN_H
#define LAUNCHER_RUN_TWIN_H

#include "launcher/twin/source.h"

/* Adds the members and settings of the original to the topology, and sets *voters. Prints the differences to standard
 * error. If quiet is set, it prints only the unknown parts, because they can invalidate a test. Returns 0, or prints a
 * message and returns EXIT_NO_ENSEMBLE. command: its name, for messages. */
int run_twin(const struct twin_source *source, struct topology *topology, long *voters, const char *command, bool quiet);

#endif
