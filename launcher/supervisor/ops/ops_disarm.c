/* Implements `heal --armed`: cancels the faults that wait for a step or a request, so that they cannot strike the next
 * test. The command then judges the faults from the event log (cli/fault_verdict.h). */
#include "launcher/cluster/faults/common/at_request.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/terminal/fields.h"
#include "os/clock.h"

static bool takes(const json_t *request)
{
    return FIELD(request, heal_request, armed);
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    (void)request;
    for (size_t i = 0; i < s->n; i++) {
        const struct fault *at_request = at_request_armed(s->faults.faults[i]);
        if (at_request) injected_heal(&s->faults, i, at_request->verb.name);
        if (*FIELD(s->faults.faults[i], status_faults, dies_at)) injected_heal(&s->faults, i, "kill");
        injected_heal(&s->faults, i, "at-step");
    }
    faults_apply(s);
    return true;
}

/* A fault can strike until its server has answered, so the time of the test ends only then. */
static bool done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!messages_answered(s)) return false;

    o->outcome = s->is_disturbed ? OUTCOME_DONE : OUTCOME_NOTHING;
    FIELDS_SET(o->fields, result_line, (judged_us, s->judged_us), (undisturbed, !s->is_disturbed));
    s->judged_us = clock_us();
    s->is_disturbed = false;
    return true;
}

const struct op_type disarm_ops[] = {{"heal", begin, done, .flags = VERB_REPORT | VERB_QUIET, .takes = takes}, {0}};
