/* Operations that change the members of the ensemble: add, remove, and `up` after an interrupted change. */
#ifndef LAUNCHER_OPS_MEMBERS_H
#define LAUNCHER_OPS_MEMBERS_H

#include "launcher/supervisor/ops/ops.h"

struct changing {
    bool active;
    int at; /* index of the server that joins or leaves; -1 when it has */
    bool leaves, keep_data;
    bool deposing;         /* the leaving leader is restarted so that another one is elected */
    bool starts_last;      /* the new server has not started yet, and waits for the restarts of the others */
    struct server *moving; /* the server being stopped, started or restarted */
    size_t total;          /* how many servers need the new list */
    char *headline;        /* of that step, until its job begins */
    /* If members change without restarts: the leader that was asked, its epoch, and when to ask again. */
    const struct server *asked;
    int64_t asked_epoch, again_us;
    int64_t refusal; /* the code in its answer (wire/proto.h), or 0 */
};

/* The fields of an op_type with this state. */
#define OP_CHANGING(more_flags)                                                                                        \
    .flags = VERB_REPORT | VERB_CHANGES | (more_flags), .state_size = sizeof(struct changing),                         \
    .on_answer = op_reconfig_on_answer, .drop = op_change_drop

/* Returns the state of an operation with VERB_CHANGES. */
struct changing *changing(const struct op *o);

/* --- ops_members.c: add, remove --- */

/* Returns true if a server still has a previous list. If no other command has SCOPE_MEMBERS, the change was
 * interrupted, and `up` completes it. */
bool members_are_changing(const struct supervisor *s);
void op_begin_finish(struct op *o);
bool op_change_done(struct op *o);
/* Fails the operation if the process of this server has exited. */
bool op_change_crashed(struct op *o, const struct server *v);
/* Stops and removes the leaving server. Returns false until that is done. */
bool op_change_leave(struct op *o);
/* Reports the completed change. Returns true. */
bool op_change_ends(struct op *o);
void op_change_drop(struct op *o);

/* --- ops_reconfig.c: add and remove without restarts --- */

bool op_reconfig_done(struct op *o);
/* Like op_on_answer(), and stores the code of a refusal. */
void op_reconfig_on_answer(struct op *o, const json_t *answer);

#endif
