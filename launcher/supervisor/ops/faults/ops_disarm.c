/* Implements `heal --armed`: cancels the faults that wait for a step or a request, so that they cannot strike the next
 * test. The command then judges the faults from the event log (cli/fault_verdict.h).
 *
 * Each call ends a period. With --defer, the period is stored under the name of a scope, such as a test class, and its
 * faults stay armed. --scope ends the stored periods of that name together with the current one. The sessions that
 * were opened in a stored period belong to its scope (testing/clients/earlier_sessions.h).
 *
 * Time cannot separate tests that overlap, so a request can name its test ($PSEUDO_CLUSTER_TEST). Such a test has its
 * own period, from its first fault until its own `heal --armed`. No other period includes its faults.
 *
 * A service of `spawn` belongs to a period in the same way. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/common/at_request.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/services/services.h"
#include "os/clock.h"

static void begin_period(struct supervisor *s)
{
    s->judged_us = clock_us();
    s->is_disturbed = s->has_new_session = false;
}

static void store_period(struct supervisor *s, json_t *period)
{
    if (!s->deferred) s->deferred = json_array();
    json_array_append_new(s->deferred, period);
}

/* --- the faults of a named test --- */

/* Returns the period of a test, which is borrowed. Stores a new one if this is the first fault of the test. */
static json_t *period_of_test(struct op *o)
{
    struct supervisor *s = o->supervisor;
    for (size_t i = 0; i < json_array_size(s->deferred); i++) {
        json_t *period = json_array_get(s->deferred, i);
        if (strcmp(FIELD(period, fault_period, test), o->test) == 0) return period;
    }

    json_t *period = OBJECT(fault_period, (test, o->test), (since_us, o->since_us - 1), (until_us, INT64_MAX),
                            (requests_us, json_array()));
    store_period(s, period);
    return period;
}

void op_assign_to_test(struct op *o, const json_t *request)
{
    const char *test = FIELD(request, any_request, test);
    bool has_owner = o->fault || strcmp(o->name, "keep") == 0;
    if (FIELD(request, heal_request, armed)) return;

    /* Only the commands that change the ensemble send their command line. */
    if (has_owner || *o->line) services_set_final_reset(o->supervisor, 0);
    if (!*test || !has_owner) return;

    o->test = xstrdup(test);
    json_array_append_new(FIELD(period_of_test(o), fault_period, requests_us), json_integer(o->since_us));
}

/* An operation can fail after the verdict of its test. The next verdict then reports that. */
static void release_operations(struct supervisor *s, const char *test)
{
    list_each(l, &s->ops) {
        /* NOLINTNEXTLINE(bugprone-casting-through-void): the cast of an intrusive list */
        struct op *o = list_entry(l, struct op, link);
        if (!o->test || strcmp(o->test, test) != 0) continue;
        free(o->test);
        o->test = NULL;
    }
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

    if (is_needed)
        store_period(s, OBJECT(fault_period, (scope, FIELD(request, heal_request, defer)), (since_us, since_us),
                               (until_us, s->judged_us)));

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
    bool is_own; /* only the period of the named test ends */
};

static bool takes(const json_t *request)
{
    return FIELD(request, heal_request, armed) && !takes_defer(request);
}

/* Removes the periods of a scope and of a test, and returns them as a new array. Either name can be empty. */
static json_t *remove_periods(struct supervisor *s, const char *scope, const char *test)
{
    json_t *removed = json_array();
    for (size_t i = json_array_size(s->deferred); i-- > 0;) {
        json_t *period = json_array_get(s->deferred, i);
        bool is_of_scope = *scope && strcmp(FIELD(period, fault_period, scope), scope) == 0;
        bool is_of_test = *test && strcmp(FIELD(period, fault_period, test), test) == 0;
        if (!is_of_scope && !is_of_test) continue;
        json_array_insert(removed, 0, period);
        json_array_remove(s->deferred, i);
    }
    return removed;
}

/* Returns true if the operation cancels the fault that was requested at this time. */
static bool cancels(const struct op *o, int64_t requested_us)
{
    const struct disarming *state = o->state;
    if (fault_periods_own(FIELD(o->fields, result_line, deferred), requested_us)) return true;

    const json_t *open = o->supervisor->deferred;
    return !state->is_own && !fault_periods_own(open, requested_us) && !fault_periods_contain(open, requested_us);
}

/* Names the services whose owner ends. The command judges and ends them. */
static void claim_services(struct op *o)
{
    json_t *ids = NULL;
    services_each(service, o->supervisor)
    {
        if (service->is_claimed) continue;
        if (!cancels(o, service->spawned_us)) {
            service->is_shared = true;
            continue;
        }

        if (!ids) ids = json_array();
        json_array_append_new(ids, json_integer(service->id));
        service->is_claimed = true;
    }
    FIELD_SET(o->fields, result_line, service_ids, ids);
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    const char *scope = FIELD(request, heal_request, scope), *test = FIELD(request, any_request, test);
    *(struct disarming *)o->state =
        (struct disarming){.has_scope = *scope, .is_own = FIELD(request, heal_request, own)};
    FIELD_SET(o->fields, result_line, deferred, remove_periods(s, scope, test));
    release_operations(s, test);
    claim_services(o);

    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        const struct fault *at_request = at_request_armed(s->faults.faults[i]);
        bool waits_for_write = *FIELD(s->faults.faults[i], status_faults, dies_at);
        if (at_request && cancels(o, v->armed.request_us)) injected_heal(&s->faults, i, at_request->verb.name);
        if (waits_for_write && cancels(o, v->armed.write_us)) injected_heal(&s->faults, i, "kill");
        if (cancels(o, v->armed.recovery_us)) injected_heal(&s->faults, i, "at-step");
    }
    faults_apply(s);
    return true;
}

/* A fault can strike until its server has answered, so the time of the test ends only then. */
static bool done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!messages_answered(s)) return false;

    const struct disarming *state = o->state;
    bool has_current_faults = s->is_disturbed && !state->is_own;
    bool has_faults = has_current_faults || json_array_size(FIELD(o->fields, result_line, deferred)) > 0;
    o->outcome = has_faults ? OUTCOME_DONE : OUTCOME_NOTHING;
    FIELDS_SET(o->fields, result_line, (judged_us, state->is_own ? INT64_MAX : s->judged_us),
               (undisturbed, !has_faults));
    if (state->is_own) return true;
    begin_period(s);

    /* A caller with scopes announces the next test with --defer. Until then, a shared teardown sees all sessions. */
    s->test_began_us = state->has_scope ? 0 : s->judged_us;
    return true;
}

const struct op_type disarm_ops[] = {
    {"heal", begin_defer, defer_done, .flags = VERB_REPORT | VERB_QUIET, .takes = takes_defer},
    {"heal", begin, done, .flags = VERB_REPORT | VERB_QUIET, .state_size = sizeof(struct disarming), .takes = takes},
    {0}};
