/* The first transaction that has made a condition about the past false, and its story. */
#ifndef LAUNCHER_COUNTEREXAMPLE_H
#define LAUNCHER_COUNTEREXAMPLE_H

#include <jansson.h>

#include "launcher/testing/past/replay.h"

/* Zero-initialised: there is none. The texts are owned. */
struct counterexample {
    enum {
        COUNTEREXAMPLE_NONE,
        COUNTEREXAMPLE_AT_MARK,
        COUNTEREXAMPLE_CHANGE,
        COUNTEREXAMPLE_WRITE,
        COUNTEREXAMPLE_EXPIRY
    } kind;
    int64_t zxid;    /* 0 if there is no transaction, or if it is unknown */
    int64_t time_ms; /* Unix time */
    int64_t session; /* 0 for a deletion by the leader */
    char *operation; /* "delete /providers/a" */

    /* COUNTEREXAMPLE_AT_MARK and COUNTEREXAMPLE_CHANGE. */
    int64_t until_zxid, until_ms; /* the transaction that has made the condition true again; 0 if there is none */
    int64_t times;                /* how often the condition has become false */

    /* COUNTEREXAMPLE_WRITE. */
    int64_t owner; /* the session that owned the lock, or 0 */
    char *owner_znode;
};

/* Sets the transaction. op: the operation that is named; NULL: the whole transaction. */
void counterexample_take(struct counterexample *v, const struct replayed *txn, const struct txn_part *op);
void counterexample_free(struct counterexample *v);

/* Finds the processes of the sessions and the fault before the transaction. Returns the sentences of the story, which
 * the caller frees. *json is the field `violation` of `assert --json`, a new reference. */
char *counterexample_story(const struct counterexample *v, const struct past *past, json_t **json);

#endif
