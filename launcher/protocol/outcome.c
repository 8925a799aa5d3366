/* Converts between outcomes and their names. */
#include "launcher/protocol/outcome.h"

#include <assert.h>
#include <string.h>

#include "launcher/protocol/fields.h"

static const char *const names[OUTCOMES] = {
    [OUTCOME_WRITE] = "write",
    [OUTCOME_UNTOUCHED] = "untouched",
    [OUTCOME_NO_QUORUM] = "no-quorum",
    [OUTCOME_PENDING] = "pending",
    [OUTCOME_DONE] = "done",
    [OUTCOME_NOTHING] = "nothing",
    [OUTCOME_STEP] = "step",
    [OUTCOME_TIMEOUT] = "timeout",
    [OUTCOME_STARTED] = "started",
    [OUTCOME_ALREADY_UP] = "already-up",
    [OUTCOME_ALREADY_ATTACHED] = "already-attached",
    [OUTCOME_ADDED] = "added",
    [OUTCOME_REMOVED] = "removed",
    [OUTCOME_FINISHED] = "finished",
    [OUTCOME_RESET] = "reset",
};

const char *op_outcome_name(enum op_outcome outcome)
{
    assert(outcome < OUTCOMES);
    return names[outcome];
}

enum op_outcome op_outcome_in(const json_t *end)
{
    const char *name = FIELD(end, result_line, outcome);
    for (enum op_outcome outcome = OUTCOME_NONE + 1; outcome < OUTCOMES; outcome++)
        if (strcmp(names[outcome], name) == 0) return outcome;
    return OUTCOME_NONE;
}
