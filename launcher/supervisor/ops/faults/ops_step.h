/* Faults that wait for a step of a recovery: `--at STEP` of `kill`, `pause` and `isolate`
 * (cluster/faults/common/at_step.h). */
#ifndef LAUNCHER_OPS_STEP_H
#define LAUNCHER_OPS_STEP_H

#include "launcher/supervisor/ops/ops.h"

/* Completes the fault after a server has reported the event `step`. */
void step_strike(struct server *v, const struct event_line *event);

#endif
