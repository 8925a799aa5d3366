/* Operations that inject or remove a fault that lasts. */
#ifndef LAUNCHER_OPS_INJECT_H
#define LAUNCHER_OPS_INJECT_H

#include "launcher/supervisor/ops/damaged_servers.h"

struct injecting {
    int ways;                   /* it cuts links, see fault.cuts; 0: it does not */
    bool lasts;                 /* the request leaves a fault behind */
    bool begun;                 /* all servers have cut their links */
    int64_t epoch;              /* of the leader that the fault separates from its quorum, or 0 */
    bool repairs;               /* the request removes a fault that ends servers */
    bool revives[MEMBERS_MOST]; /* restart it if it exited because of its disk */
    bool has_healed;            /* `heal` has removed a fault, possibly before it waited for an owner */
    bool returns;               /* `heal` has started or resumed its targets */
    struct recovering recovery;
};

/* The fields of an op_type with this state. */
#define OP_INJECTING .flags = VERB_REPORT | VERB_INJECTS, .state_size = sizeof(struct injecting)

/* Returns the state of an operation with VERB_INJECTS. */
struct injecting *injecting(const struct op *o);

/* --- ops_inject.c: heal, and all faults without an op_type --- */

bool op_begin_fault(struct op *o, const json_t *request);
bool op_fault_done(struct op *o);
/* Stores the fault for the targets. Returns false if all of them have it already. */
bool op_inject(struct op *o, const json_t *request);
/* Reports the fault and applies it. who: the targets. */
void op_injected(struct op *o, const char *who, const json_t *request);
/* Whether the processes of all faults are ready. If not, `done` is called again soon. */
bool op_settled(struct op *o);
/* Returns the command for a note that repairs the whole cluster: "heal --all" if it has faults and servers that are
 * down or paused, else "heal". */
const char *op_advise_heal(struct op *o);
/* Whether an operation that has removed a disk fault is about to restart a server that exited because of it. */
bool ops_will_revive(const struct supervisor *s);

/* --- ops_net.c: links between servers --- */

/* Whether the other servers have reacted to cut links, as far as the command waits for that. All servers have answered
 * the control messages. ways: see fault.cuts. */
bool op_cut_done(struct op *o, int ways);

#endif
