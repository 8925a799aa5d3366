/* Implements `heal --armed`: cancels the faults that wait for a step or a request, so that they cannot strike the next
 * test. The command then judges the faults from the event log (cli/fault_verdict.h).
 *
 * Each call ends a period. With --defer, the period is stored under the name of a scope, such as a test class, and its
 * faults stay armed. --scope ends the stored periods of that name together with the current one. The sessions that
 * were opened in a stored period belong to its scope (testing/scenario/earlier_sessions.h). */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/common/at_request.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/terminal/fields.h"
#include "os/clock.h"

static void begin_period(struct supervisor *s)
{
    s->judged_us = clock_us();
    s->is_disturbed = s->has_new_session = false;
}

/* --- with --defer --- */

static bool takes_defer(const json_t *request)
{
    return *FIELD(request, heal_request, defer);
}

static bool begin_defer(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    int64_t since_us = s->judged_us;
    bool is_needed = s->is_disturbed || s->has_new_session;
    begin_period(s);

    if (!s->deferred) s->deferred = json_array();
    if (is_needed)
        json_array_append_new(s->deferred, OBJECT(fault_period, (scope, FIELD(request, heal_request, defer)),
                                                  (since_us, since_us), (until_us, s->judged_us)));

    /* A framework can run a shared setup in the middle of a test. */
    if (!s->test_began_us) s->test_began_us = s->judged_us;
    return true;
}

static bool defer_done(struct op *o)
{
    o->outcome = OUTCOME_DONE;
    o->note = xstrdup("the faults stay armed until the end of their scope");
    FIELD_SET(o->fields, result_line, undisturbed, true);
    return true;
}

/* --- the end of a test or of a scope --- */

struct disarming {
    bool has_scope;
};

static bool takes(const json_t *request)
{
    return FIELD(request, heal_request, armed) && !takes_defer(request);
}

/* Removes the periods of a scope, and returns them as a new array. */
static json_t *remove_periods(struct supervisor *s, const char *scope)
{
    json_t *removed = json_array();
    for (size_t i = json_array_size(s->deferred); i-- > 0;) {
        json_t *period = json_array_get(s->deferred, i);
        if (strcmp(FIELD(period, fault_period, scope), scope) != 0) continue;
        json_array_insert(removed, 0, period);
        json_array_remove(s->deferred, i);
    }
    return removed;
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    struct disarming *state = o->state;
    state->has_scope = *FIELD(request, heal_request, scope);
    FIELD_SET(o->fields, result_line, deferred, remove_periods(s, FIELD(request, heal_request, scope)));

    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        const struct fault *at_request = at_request_armed(s->faults.faults[i]);
        bool waits_for_write = *FIELD(s->faults.faults[i], status_faults, dies_at);
        if (at_request && !fault_periods_contain(s->deferred, v->armed.request_us))
            injected_heal(&s->faults, i, at_request->verb.name);
        if (waits_for_write && !fault_periods_contain(s->deferred, v->armed.write_us))
            injected_heal(&s->faults, i, "kill");
        if (!fault_periods_contain(s->deferred, v->armed.recovery_us)) injected_heal(&s->faults, i, "at-step");
    }
    faults_apply(s);
    return true;
}

/* A fault can strike until its server has answered, so the time of the test ends only then. */
static bool done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!messages_answered(s)) return false;

    bool has_faults = s->is_disturbed || json_array_size(FIELD(o->fields, result_line, deferred)) > 0;
    o->outcome = has_faults ? OUTCOME_DONE : OUTCOME_NOTHING;
    FIELDS_SET(o->fields, result_line, (judged_us, s->judged_us), (undisturbed, !has_faults));
    begin_period(s);

    /* A caller with scopes announces the next test with --defer. Until then, a shared teardown sees all sessions. */
    const struct disarming *state = o->state;
    s->test_began_us = state->has_scope ? 0 : s->judged_us;
    return true;
}

const struct op_type disarm_ops[] = {
    {"heal", begin_defer, defer_done, .flags = VERB_REPORT | VERB_QUIET, .takes = takes_defer},
    {"heal", begin, done, .flags = VERB_REPORT | VERB_QUIET, .state_size = sizeof(struct disarming), .takes = takes},
    {0}};
