/* The order of the steps of a lane: the start, the routine, the fault, the judgement, and the run without a fault. */
#include "launcher/tools/drill/lane.h"

#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/running.h"
#include "launcher/system/exits.h"
#include "launcher/testing/services/service_block.h"
#include "launcher/tools/drill/result_line.h"
#include "launcher/tools/drill/znode_changes.h"
#include "os/clock.h"

enum {
    /* The wait for a steady routine after a fault. A service that never has one is tried with the steady parts. */
    RECOVERY_PATIENCE_US = ROUTINE_US,

    GAP_MOST_US = 1 * US_PER_S, /* between two samples of a routine */
    BLOCKS_MOST = 3,
    SHORT_TICK_TIMEOUT_US = 10 * US_PER_S
};

struct lane {
    struct testbed testbed;
    struct sampler sampler;
    struct routine routine;             /* the last calm seconds of the open testbed */
    const struct drill_fault *previous; /* the last fault on the open testbed, or NULL */
    int64_t watch_until_us;             /* no process is ended before this time, which follows the last check */
    struct bytes earlier;               /* the names of all trials on it, each before a comma */
    bool has_started;                   /* the service has started once */
    struct calm_run calm;               /* the last run without a fault */
    int64_t start_age_us;               /* the age at which such a run has finished a slow start, or 0 */
};

/* --- a fresh service --- */

static void add_advice(struct testbed *testbed, const char *advice)
{
    char *problem = xasprintf("%s\n%s", testbed->problem, advice);
    free(testbed->problem);
    testbed->problem = problem;
}

static void fail_without_fault(struct lane *l, const struct trial_judgement *calm)
{
    testbed_fail(&l->testbed, EXIT_REFUSED, xasprintf("without any fault, %s", calm->message));
}

/* Adds the likely reasons why the service does not run without a fault. */
static void explain_refusal(struct lane *l, bool is_at_start)
{
    struct testbed *t = &l->testbed;
    if (t->exit != EXIT_REFUSED || !t->has_instances) return;

    add_advice(t, "`drill` needs a service that keeps running. To test a short command, use `explore`");
    if (is_at_start && l->has_started)
        add_advice(t, "The service has started before, on another ensemble. Its data belong in $TMPDIR, which is empty "
                      "for each new ensemble");
    if (is_at_start && (t->options->jobs > 1 || t->options->instances > 1))
        add_advice(t, "Several instances run at once, so each needs its own ports from $PORT, and its data in $TMPDIR");
}

static void report_routine(const struct lane *l, bool is_relearned)
{
    worker_report(routine_line_new(&l->sampler, &l->routine, is_relearned));
    json_t *plan = drill_plan_new(l->testbed.options, &l->sampler, &l->routine);
    worker_report(OBJECT(drill_private_line, (plan, plan), (replaces_plan, is_relearned)));
}

/* Starts the service on a fresh ensemble, and learns its routine. Returns false after testbed_fail(). */
static bool open_lane(struct lane *l)
{
    struct trial_judgement calm = {0};
    if (testbed_open(&l->testbed)) {
        testbed_report_step("learning the routine");
        trial_await_start(&l->sampler, l->start_age_us, &l->routine, &calm);
    }
    if (calm.message) fail_without_fault(l, &calm);
    explain_refusal(l, true);
    trial_judgement_free(&calm);
    if (l->testbed.problem) return false;

    if (!l->has_started) report_routine(l, false);
    l->has_started = true;
    return true;
}

/* Returns the folder that --keep has kept, which the caller frees, or NULL. */
static char *close_lane(struct lane *l, bool has_failed)
{
    sampler_clear(&l->sampler);
    l->previous = NULL;
    l->watch_until_us = 0;
    bytes_clear(&l->earlier);
    return testbed_close(&l->testbed, has_failed);
}

/* --- one fault --- */

static void restart_after_gap(struct sampler *s)
{
    if (clock_us() - s->at_us > GAP_MOST_US) sampler_restart(s);
}

/* Starts the servers that the fault has left down, and learns the routine for the next fault. */
static void recover(struct lane *l, const struct drill_fault *fault, struct trial_judgement *j)
{
    testbed_report_step("%s: learning the routine for the next fault", fault->title);
    if (fault->needs_hostnames && !testbed_run(&l->testbed, "heal")) return;
    json_t *end = cluster_handle_status(&l->testbed.ensemble);
    const struct cluster_status status = cluster_status_in(end);
    bool is_one_down = false;
    servers_each(server, &status) is_one_down |= server_is_down(server);
    json_decref(end);

    if (is_one_down && !testbed_run(&l->testbed, "start down")) return;
    restart_after_gap(&l->sampler);
    trial_await_calm(&l->sampler, RECOVERY_PATIENCE_US, &l->routine, j);
}

/* Returns the blocks of the instances that a failure shows, which the caller frees. */
static char *describe_instances(struct lane *l, int culprit)
{
    struct bytes b = {0};
    for (int instance = 1; instance <= l->testbed.options->instances; instance++) {
        char *name = xasprintf(INSTANCE_NAME, instance);
        if (culprit ? instance == culprit : instance <= BLOCKS_MOST) service_blocks_put(&b, &l->testbed.ensemble, name);
        free(name);
    }
    return bytes_text(&b);
}

/* Runs the service without a fault, to see whether it differs or fails as well. Returns why that has left the judgement
 * unconfirmed, or NULL. */
static const char *run_without_fault(struct lane *l, const struct trial_record *record)
{
    const struct trial_judgement *j = record->judgement;
    if (!open_lane(l)) return j->kind == JUDGED_ROUTINE ? "not compared with a run without a fault" : NULL;

    testbed_report_step("%s: running the service without a fault, for a comparison", record->fault->title);
    struct trial_judgement calm = {0};
    trial_control(&l->sampler, record->before, j, &l->calm, &calm);

    bool has_failed = calm.message != NULL;
    if (has_failed) fail_without_fault(l, &calm);
    explain_refusal(l, false);
    trial_judgement_free(&calm);
    return has_failed ? "the service also fails without a fault" : NULL;
}

/* Compares a failure with a run without a fault. Returns true if that run shows, for the first time, that the start was
 * unfinished. The lane then has a service with the complete routine. */
static bool confirm(struct lane *l, struct trial_record *record, struct trial_judgement *j)
{
    bool is_lazy = l->testbed.options->service.spec.is_lazy;
    if (!calm_run_covers(&l->calm, j)) record->unconfirmed = run_without_fault(l, record);
    if (l->testbed.problem) return false;

    int64_t start_age_us = l->start_age_us ? 0 : calm_run_start_us(&l->calm, record->before, is_lazy);
    if (start_age_us) l->start_age_us = start_age_us;
    calm_run_acquit(&l->calm, record->before, is_lazy, j, &record->dropped);

    /* A fresh service keeps the next comparison short. */
    if (start_age_us || j->kind != JUDGED_BACK || !l->testbed.is_open) {
        free(close_lane(l, false));
    } else {
        struct trial_judgement calm = {0};
        trial_await_calm(&l->sampler, RECOVERY_PATIENCE_US, &l->routine, &calm);
        if (calm.message) fail_without_fault(l, &calm);
        trial_judgement_free(&calm);
    }

    if (start_age_us && open_lane(l)) report_routine(l, true);
    return start_age_us && !l->testbed.problem;
}

/* Judges the service after a strike. Usually the next trial finds an exit that follows the check. */
static struct trial_judgement judge(struct lane *l, struct strike *strike, bool is_last)
{
    const struct drill_fault *fault = strike->trial->fault;
    struct trial_judgement j = {0};
    if (!strike->omitted) j = trial_judge(&l->sampler, fault, strike->routine);
    if (j.kind == JUDGED_ROUTINE) watches_excuse_polled(&l->sampler, &strike->fired, &j.differences);
    j.has_polled_watch = j.kind == JUDGED_ROUTINE && j.differences.n == 0;
    if (j.has_polled_watch) j.kind = JUDGED_BACK;

    if (j.checked_us) l->watch_until_us = j.checked_us + ROUTINE_US;
    if (j.kind == JUDGED_BACK && (strike->omitted || (is_last && j.checked_us))) {
        restart_after_gap(&l->sampler);
        int64_t restarted_us = l->sampler.restarted_us;
        trial_watch_exits(&l->sampler, l->watch_until_us, &j);

        /* --restart has accepted an exit, so the new process must restore the routine. */
        if (j.kind == JUDGED_BACK && l->sampler.restarted_us != restarted_us && !l->testbed.problem) {
            trial_judgement_free(&j);
            j = trial_judge(&l->sampler, fault, strike->routine);
        }
    }
    bool is_disturbed = strike->omitted && strike->story;
    if (!l->testbed.problem && !is_disturbed && j.kind == JUDGED_BACK) recover(l, fault, &j);

    if (strike->omitted && j.kind != JUDGED_BACK && j.kind != JUDGED_FINISHED) drill_fault_revoke_omission(strike);
    return j;
}

/* Returns true if the fault has no result, because it has struck before the service had finished its start. */
static bool try_fault(struct lane *l, const struct drill_trial *trial, bool is_last)
{
    const struct drill_fault *fault = trial->fault;
    if (!l->testbed.is_open && !open_lane(l)) return false;
    if (!services_reset_restarts(&l->testbed.ensemble, NULL)) {
        testbed_fail(&l->testbed, EXIT_NO_ENSEMBLE, xstrdup("the keeper process of an instance does not respond"));
        return false;
    }

    testbed_report_step("%s: %s", drill_trial_title(trial->name), fault->help);
    int64_t began_us = clock_us();
    struct routine before = l->routine;
    l->routine = (struct routine){0};
    struct strike strike = {.testbed = &l->testbed, .sampler = &l->sampler, .routine = &before, .trial = trial};
    drill_fault_inject(&strike);

    struct trial_judgement j = {0};
    if (!l->testbed.problem) j = judge(l, &strike, is_last);
    bool is_disturbed = strike.omitted && strike.story;

    const struct drill_fault *previous = l->previous;
    char *earlier = xstrdup(bytes_text(&l->earlier));
    if (strike.story) {
        l->previous = fault;
        bytes_printf(&l->earlier, "%s,", trial->name);
    }
    if (j.kind != JUDGED_BACK) testbed_check_servers(&l->testbed, NULL);

    /* A failure leaves the service in an unknown state, so the next fault gets a fresh one. */
    bool has_result = !l->testbed.problem, is_back = j.kind == JUDGED_BACK && !is_disturbed;
    char *blocks = has_result && !is_back ? describe_instances(l, j.instance ? j.instance : strike.instance) : NULL;
    char *kept = has_result && !is_back ? close_lane(l, !is_disturbed && j.kind != JUDGED_FINISHED) : NULL;
    struct trial_record record = {l->testbed.options, fault,       previous, earlier, &strike, &before, &j,
                                  .blocks = blocks,   .kept = kept};

    /* Only a fault cuts a session, but time alone can cause each other failure. */
    bool may_be_by_age = j.kind != JUDGED_BACK && j.kind != JUDGED_ABSENT && j.kind != JUDGED_HUNG;
    bool is_repeated = false;
    if (has_result && may_be_by_age) {
        is_repeated = confirm(l, &record, &j);
        if (l->testbed.problem) testbed_check_servers(&l->testbed, NULL);
        has_result = l->testbed.exit != EXIT_NO_ENSEMBLE;
    }

    record.took_us = clock_us() - began_us;
    if (has_result && !is_repeated) worker_report(result_line_new(&record));
    if (kept && is_repeated) running_discard(kept);
    free(record.dropped.all);
    free(kept);
    free(blocks);
    free(earlier);
    free(strike.story);
    free(strike.omitted);
    usage_list_free(&strike.fired);
    trial_judgement_free(&j);
    routine_free(&before);
    return is_repeated;
}

/* Tries a fault on an ensemble that grants the session timeouts of Apache ZooKeeper's default tick. */
static void try_with_real_timeout(struct lane *l, const struct drill_trial *trial)
{
    free(close_lane(l, false));
    struct setting_map *settings = &l->testbed.options->ensemble.topology.settings, usual = *settings;
    *settings = (struct setting_map){0};
    setting_map_merge(settings, &usual);
    setting_map_set(settings, "maxSessionTimeout", "40000", ORIGIN_OPTION, NULL);

    if (try_fault(l, trial, true)) try_fault(l, trial, true);
    free(close_lane(l, l->testbed.problem != NULL));
    if (l->testbed.problem) return; /* an ensemble that has not started has freed the settings */
    setting_map_free(settings);
    *settings = usual;
}

void lane_run(void *options)
{
    struct lane l = {.testbed.options = options};
    l.sampler.testbed = &l.testbed;
    struct drill_options *o = options;
    open_lane(&l);

    /* Apache ZooKeeper does not report the timeout that a client has requested. */
    bool may_be_shortened = l.sampler.has_other_servers && l.sampler.timeout_us == SHORT_TICK_TIMEOUT_US;
    bool is_shortened = o->has_short_tick && (l.sampler.is_shortened || may_be_shortened);
    const long within_ms = o->within_ms;
    while (!l.testbed.problem) {
        struct lane_order order;
        worker_report(OBJECT(drill_private_line, (is_idle, true)));
        if (!worker_receive(&order, sizeof order)) break;

        const struct drill_trial trial = drill_trial_named(order.trial);
        o->within_ms = trial.fault->doubles_within ? 2 * within_ms : within_ms;
        if (trial.fault->needs_real_timeout && is_shortened)
            try_with_real_timeout(&l, &trial);
        else if (try_fault(&l, &trial, order.is_last))
            try_fault(&l, &trial, order.is_last);
    }

    if (l.testbed.problem) testbed_check_servers(&l.testbed, NULL);
    free(close_lane(&l, l.testbed.problem != NULL));
    if (l.testbed.problem)
        worker_report(OBJECT(drill_private_line, (problem, l.testbed.problem), (exit, l.testbed.exit)));
}
