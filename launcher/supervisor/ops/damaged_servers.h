/* The servers with damaged data in an operation: their report, and their repair by `heal`. */
#ifndef LAUNCHER_DAMAGED_SERVERS_H
#define LAUNCHER_DAMAGED_SERVERS_H

#include "launcher/supervisor/ops/ops.h"

/* Appends "zoo3 does not start: its log is damaged after zxid 0x100000005". */
void damaged_server_put(struct bytes *b, const struct server *v);

/* Returns true if `heal` can repair each damaged server. */
bool op_can_heal_damage(struct op *o);
/* Appends the way out to o->error, if a target is damaged. */
void op_advise_on_damage(struct op *o);

/* Moves the data of the damaged targets to damaged-N as soon as the other servers serve, and starts these targets.
 * Returns false while it waits for that. Fails the operation if they cannot be repaired.
 * *moved: the servers whose data this operation has moved. */
bool op_repair_damaged(struct op *o, member_set *moved);

#endif
