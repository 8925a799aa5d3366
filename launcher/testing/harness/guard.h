/* A guard: a worker that is the parent of a user's program. At the end of its input, it kills the program's process
 * group, and on Linux all other descendants. So worker_end() ends them, and so does each exit of the tool. */
#ifndef LAUNCHER_GUARD_H
#define LAUNCHER_GUARD_H

#include "launcher/system/spawn.h"
#include "launcher/testing/harness/worker.h"

/* What happens to the rest of the program's process group when the program exits. */
enum guard_group { GUARD_KILLS_GROUP, GUARD_KEEPS_GROUP };

/* Starts a guard, and returns when that has started the program. The program needs a `log`, and reads /dev/null.
 * Returns false with *why on failure. */
bool guard_begin(struct worker *guard, const struct spawn *program, enum guard_group group, char **why);

/* Returns true if the program exits within the time, and stores its status, as child_wait() returns it. Each exit is
 * reported once. */
bool guard_await(struct worker *guard, int within_ms, int *status);

/* Kills the program's process group. Returns false if the guard has exited. */
bool guard_kill(const struct worker *guard);

#endif
