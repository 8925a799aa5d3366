/* The number by which a command and a supervisor detect that they are of different builds. No feature has a fallback
 * for another build. Only `status`, `up`, `ps` and `down` work across all numbers, so their requests cannot change.
 *
 * The number is in a file, because a command must be refused before it sends a request, and without a wait for a frozen
 * supervisor. */
#ifndef LAUNCHER_PROTOCOL_NUMBER_H
#define LAUNCHER_PROTOCOL_NUMBER_H

#include <stdbool.h>

#include "launcher/cluster/cluster.h"

/* Raise it if a command needs something that the supervisor, the keeper or the servers of the last release lack: a
 * request, a field, an event, or the format of a file in run/. */
enum { PROTOCOL_NUMBER = 3 };

/* Contains the number and the supervisor's pid. */
#define PROTOCOL_PATH "run/protocol"

/* Writes the file in the current folder. A supervisor calls it before it creates its socket. Returns false with errno.
 */
bool protocol_number_write(void);

/* Returns false if a supervisor with another number, or without one, runs the cluster. *why then advises a restart. */
bool protocol_number_check(const struct cluster *c, char **why);

#endif
