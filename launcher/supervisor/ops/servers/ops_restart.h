/* The wait of a plain `restart`, which `start`, `resume` and `lose-data` share. */
#ifndef LAUNCHER_OPS_RESTART_H
#define LAUNCHER_OPS_RESTART_H

#include "launcher/supervisor/ops/ops.h"

/* Returns true when the targets serve and writes are available. A target that cannot join a quorum only needs to accept
 * connections. Sets the outcome. */
bool restart_await_service(struct op *o);

#endif
