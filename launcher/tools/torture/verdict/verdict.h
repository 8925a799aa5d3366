/* The consistency checker. It verifies the rules with the responses to clients only and assumes nothing about the
 * implementation of the servers. Pure.
 *
 * Each response contains the zxid of the state that it reflects. The zxid of a write is known from its response. If
 * that response was lost, it is known from the Stat of a later read that returned the written value. The checker
 * replays the writes in zxid order on a model of each znode, and compares each response with the state at its zxid. */
#ifndef LAUNCHER_VERDICT_H
#define LAUNCHER_VERDICT_H

#include <stdarg.h>

#include "launcher/tools/torture/verdict/history.h"
#include "launcher/tools/torture/verdict/rules.h"

enum { PROOFS_MOST = 4 };

struct violation {
    enum rule rule;
    char *text;
    size_t ops[PROOFS_MOST]; /* indexes of the operations that prove it */
    size_t n_ops;
};

struct verdict {
    struct violation *list; /* the first VIOLATIONS_KEPT violations, and the first one of each other rule */
    size_t kept, count;
    /* For each rule: how often it could have failed, and how often it has. Without an occasion, it has not passed. */
    size_t occasions[RULE_COUNT], violations[RULE_COUNT];
    /* Number of syncs answered by a leader that had already been replaced: permitted, but reported */
    size_t deposed_syncs;
    size_t early_syncs;            /* likewise for a leader of Apache ZooKeeper that had not applied its commits */
    size_t reads, writes, watches; /* numbers of checked operations */
};

enum { VIOLATIONS_KEPT = 20 };

void verdict_give(struct verdict *v, const struct client_history *h);
/* Checks only the rules for the trees at the end: all servers have the same tree, and no ephemeral znode remains
 * without its session. verdict_give() includes these rules. */
void verdict_trees(struct verdict *v, const struct client_history *h);
void verdict_free(struct verdict *v);

/* Counts an occasion of the rule, and returns !is_satisfied. The caller then adds the violation. */
bool verdict_fails(struct verdict *v, enum rule rule, bool is_satisfied);
/* Adds a violation. ops: indexes of operations, terminated by SIZE_MAX. Also called by the run itself for problems that
 * it detects. */
void verdict_add(struct verdict *v, enum rule rule, const size_t *ops, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Appends the violations, each with the lines of the history that prove it. */
void verdict_put(struct bytes *b, const struct verdict *v, const struct client_history *h);

#endif
