/* The outcome of an operation, which the last line of its answer contains. Pure. */
#ifndef LAUNCHER_OUTCOME_H
#define LAUNCHER_OUTCOME_H

#include <jansson.h>

enum op_outcome {
    OUTCOME_NONE,

    /* The availability of writes, which op_outcome_after() computes. */
    OUTCOME_WRITE,
    OUTCOME_UNTOUCHED,
    OUTCOME_NO_QUORUM,
    OUTCOME_PENDING,

    /* The end of any operation. */
    OUTCOME_DONE,
    OUTCOME_NOTHING,
    OUTCOME_STEP,
    OUTCOME_TIMEOUT,

    /* The results of `up`, `attach`, `add`, `remove` and `reset`. */
    OUTCOME_STARTED,
    OUTCOME_ALREADY_UP,
    OUTCOME_ALREADY_ATTACHED,
    OUTCOME_ADDED,
    OUTCOME_REMOVED,
    OUTCOME_FINISHED,
    OUTCOME_RESET,

    OUTCOMES
};

/* Returns the value of the field `outcome`, or NULL for OUTCOME_NONE. */
const char *op_outcome_name(enum op_outcome outcome);
/* Returns the outcome in a last line, or OUTCOME_NONE if it is missing or unknown. */
enum op_outcome op_outcome_in(const json_t *end);

#endif
