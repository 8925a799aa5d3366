/* The condition `always`: examines the state at a mark, and after each committed transaction since then. */
#ifndef LAUNCHER_ALWAYS_H
#define LAUNCHER_ALWAYS_H

#include "launcher/testing/past/counterexample.h"
#include "launcher/testing/scenario/assertion_usage.h"

enum truth { TRUTH_NO, TRUTH_YES, TRUTH_UNKNOWN };

/* The value of the condition in one state of the tree. */
struct observed {
    struct znode_value znode; /* for `znode` and `children` */
    int64_t least, most;      /* for `ephemerals`: the range of their number */
};

/* All pointers are borrowed. */
struct always_query {
    const char *path;                  /* of the znode; NULL for `ephemerals` */
    const struct usage_filter *filter; /* selects the ephemeral znodes */
    enum truth (*judge)(const void *arg, const struct observed *value);
    const void *arg;
};

struct always_result {
    bool was_absent;             /* the znode has been absent at some time */
    struct observed value;       /* the first value for which the condition is false; without one, the present value */
    struct counterexample first; /* COUNTEREXAMPLE_NONE if the condition holds */
};

/* Returns an exit code with *why, like replay_since_mark(). In each case, the caller calls always_result_free(). */
int always_check(struct always_result *result, const struct past *past, const struct always_query *query, char **why);
void always_result_free(struct always_result *result);

#endif
