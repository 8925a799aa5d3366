/* The parts of a plain `kill` that `kill --outage` shares. */
#ifndef LAUNCHER_OPS_KILL_H
#define LAUNCHER_OPS_KILL_H

#include "launcher/supervisor/ops/ops.h"

/* Returns how a request of `kill` ends its targets: with SIGKILL, or with a power failure. */
enum supervise_event kill_event(const json_t *request);

/* Returns true when a write has been acknowledged and all survivors serve. If they are no quorum, returns true when
 * they have stopped serving. Sets the outcome. */
bool kill_await_write(struct op *o);

#endif
