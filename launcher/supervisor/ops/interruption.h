/* Ends an operation that waits for a server which will not serve: the server has crashed, another command has stopped
 * it, or it has reached a step of its recovery for which the user has set a fault. */
#ifndef LAUNCHER_INTERRUPTION_H
#define LAUNCHER_INTERRUPTION_H

#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/supervisor/ops/ops.h"

/* The last fault at a step of a target's recovery. Zero-initialised: there was none. */
struct interruption {
    bool has_happened;
    int server_id;
    struct step_trap trap;
};

/* Stores the fault if the event reports that a target has reached its step. */
void interruption_take_event(struct interruption *at_step, const struct op *o, const struct event_line *event);

/* Returns true if the operation must end for any of the three reasons, or because its job has failed, and sets its
 * result. A fault at a step is not an error, because the user has requested it. */
bool op_is_interrupted(struct op *o, const struct interruption *at_step);

/* Fails the operation and returns true if a target has crashed, or if op_overtaken() reports it. */
bool op_targets_failed(struct op *o);

/* For an operation that waits for all running servers. Fails it and returns true if one of them cannot join the leader,
 * because its data belong to another history. */
bool op_finds_excluded(struct op *o);

/* Returns an error message if the start of the server was refused, if it cannot join the leader, or if another command
 * has stopped or paused it. Otherwise returns NULL. The caller frees the text. */
char *op_overtaken(struct op *o, const struct server *v);

#endif
