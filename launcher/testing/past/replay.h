/* Replays the committed transactions since a mark, from the files of a server that has them all. The leader states
 * which transaction is the last committed one, so no transaction counts that can still be truncated. */
#ifndef LAUNCHER_REPLAY_H
#define LAUNCHER_REPLAY_H

#include "launcher/cluster/cluster_status.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/testing/past/excerpt.h"
#include "launcher/znodes/history_mark.h"

/* The cluster and the time that a condition examines. All pointers are borrowed. */
struct past {
    struct globals *globals;
    struct cluster_handle *ensemble;
    const struct cluster_status *status;
    const char *mark; /* its name; NULL: since `up` or `reset` */
    int64_t until_us; /* how long to wait for a leader, by the clock of events */
};

/* A transaction. It is valid only during the call that receives it. */
struct replayed {
    struct txn_header header;
    struct txn_part body;
    bool may_precede_mark; /* see struct history_mark */
};

/* The receiver of a replay. Each function may be NULL. */
struct replay_observer {
    void *arg;
    /* The excerpt has the state at the mark. */
    void (*on_mark)(void *arg);
    /* The excerpt is about to apply an operation of a transaction after the mark. A failed multi has none. */
    void (*before_operation)(void *arg, const struct replayed *txn, const struct txn_part *op);
    /* The excerpt has applied a whole transaction after the mark. */
    void (*after_transaction)(void *arg, const struct replayed *txn);
};

/* Brings an excerpt from excerpt_begin() to the present. Returns an exit code with *why: EXIT_REFUSED if there is no
 * such mark, and EXIT_FAILED if the transactions are unknown. The observer may have been called in that case. */
int replay_since_mark(const struct past *past, struct excerpt *x, const struct replay_observer *observer, char **why);

#endif
