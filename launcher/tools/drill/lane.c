/* The order of the steps of a lane: the start, the routine, the fault, the judgement, and the run without a fault. */
#include "launcher/tools/drill/lane.h"

#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/running.h"
#include "launcher/system/exits.h"
#include "launcher/tools/drill/drill_notes.h"
#include "launcher/tools/drill/further_sessions.h"
#include "launcher/tools/drill/result_line.h"
#include "launcher/tools/drill/routine_text.h"

enum {
    GAP_MOST_US = 1 * US_PER_S, /* between two samples of a routine */
    SHORT_TICK_TIMEOUT_US = 10 * US_PER_S,
    FURTHER_RECOVERIES = 2 /* each waits for a steady routine */
};

struct lane {
    struct testbed testbed;
    struct sampler sampler;
    bool has_started;                   /* the service has started once */
    const struct drill_fault *replacer; /* the fault for whose settings the next ensemble replaces a working one */
    struct calm_run calm;               /* the last run without a fault */
    int64_t start_age_us;               /* the age at which such a run has finished a slow start, or 0 */
    struct usual_requests usual;        /* those of the first routines, and of the runs without a fault */

    /* These describe the open testbed. */
    struct routine routine;             /* its last calm seconds */
    const struct drill_fault *previous; /* its last fault, or NULL */
    struct bytes earlier;               /* the names of all its trials, each before a comma */
    int64_t watch_until_us;             /* no process is ended before this time, which follows the last check */
    int64_t first_sessions;             /* in its first routine */
    bool has_further_session;           /* an instance has opened one only once, so a new process will lack it */
    struct routine waited;              /* the requests during the last wait in vain for one of them */
    bool has_waited;
};

/* One strike with its judgement. It must not be moved. Zero-initialised is valid and empty. */
struct attempt {
    struct drill_trial trial;
    struct routine before;
    struct strike strike;
    struct trial_judgement judgement;
    struct failure_facts facts; /* only after a failure */
    bool has_lost_session;      /* a session of the routine has ended */
    bool is_withdrawn;          /* its kind of request has not come again, so only a note names it in the text */
};

static void attempt_free(struct attempt *a)
{
    free(a->facts.blocks);
    free(a->strike.story);
    free(a->strike.omitted);
    usage_list_free(&a->strike.fired);
    trial_judgement_free(&a->judgement);
    routine_free(&a->before);
    *a = (struct attempt){0};
}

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

    if (is_at_start && l->replacer) {
        char *advice =
            xasprintf("The service has started before. The fault %s has needed a fresh ensemble, with longer session "
                      "timeouts. Keep the data of the service in $TMPDIR, which is empty for each new ensemble",
                      l->replacer->name);
        add_advice(t, advice);
        free(advice);
        return;
    }

    add_advice(t, "`drill` needs a service that keeps running. To test a short command, use `explore`");
    if (is_at_start && l->has_started)
        add_advice(t, "The service has started before, on another ensemble. Its data belong in $TMPDIR, which is empty "
                      "for each new ensemble");
    if (is_at_start && (t->options->jobs > 1 || t->options->instances > 1))
        add_advice(t, "Several instances run at once, so each needs its own ports from $PORT, and its data in $TMPDIR");
}

static void report_routine(const struct lane *l, bool is_relearned)
{
    const struct testbed *t = &l->testbed;
    testbed_report(t, routine_line_new(&l->sampler, &l->routine, is_relearned));
    testbed_report(t, note_of_unfired_watches(&l->sampler));

    json_t *plan = drill_plan_new(t->options, &l->sampler, &l->routine);
    json_t *untried = drill_plan_untried(t->options, &l->sampler, &l->routine);
    testbed_report(t, OBJECT(drill_private_line, (plan, plan), (untried, untried), (replaces_plan, is_relearned)));
}

/* Starts the service on a fresh ensemble, and learns its routine. Returns false after testbed_fail(). */
static bool open_lane(struct lane *l)
{
    struct testbed *t = &l->testbed;
    struct trial_judgement calm = {0};
    if (t->driver->open(t)) {
        testbed_report_step(t, "learning the routine");
        trial_await_start(&l->sampler, l->start_age_us, &l->routine, &calm);
    }
    if (calm.message) fail_without_fault(l, &calm);
    explain_refusal(l, true);
    trial_judgement_free(&calm);
    if (!t->problem && !l->has_started) t->driver->review_start(t);
    if (t->problem) return false;

    if (!l->has_started) report_routine(l, false);
    l->has_started = true;
    l->replacer = NULL;
    l->first_sessions = routine_total(&l->routine, RULE_SESSIONS);
    usual_requests_add(&l->usual, &l->routine);
    return true;
}

/* Returns the folder that --keep has kept, which the caller frees, or NULL. */
static char *close_lane(struct lane *l, bool has_failed)
{
    sampler_clear(&l->sampler);
    routine_free(&l->waited);
    l->previous = NULL;
    l->watch_until_us = 0;
    l->has_further_session = l->has_waited = false;
    bytes_clear(&l->earlier);
    return l->testbed.driver->close(&l->testbed, has_failed);
}

/* --- the run without a fault --- */

/* Runs the service without a fault, to see whether it differs or fails as well. Returns why that has left the judgement
 * unconfirmed, or NULL. */
static const char *run_without_fault(struct lane *l, const struct trial_record *record)
{
    const struct trial_judgement *j = record->judgement;
    if (!open_lane(l)) return j->kind == JUDGED_ROUTINE ? "not compared with a run without a fault" : NULL;

    testbed_report_step(&l->testbed, "%s: running the service without a fault, for a comparison", record->fault->title);
    struct trial_judgement calm = {0};
    trial_control(&l->sampler, record->before, j, &l->calm, &calm);
    for (size_t i = 0; i < l->calm.n; i++) usual_requests_add(&l->usual, &l->calm.windows[i].routine);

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
        trial_await_calm(&l->sampler, &l->routine, &calm);
        if (calm.message) fail_without_fault(l, &calm);
        trial_judgement_free(&calm);
    }

    if (start_age_us && open_lane(l)) report_routine(l, true);
    return start_age_us && !l->testbed.problem;
}

/* --- one strike --- */

static void restart_after_gap(struct sampler *s)
{
    if (testbed_now_us(s->testbed) - s->at_us > GAP_MOST_US) sampler_restart(s);
}

/* Ends the rest of the fault, and learns the routine for the next one. An exit replaces the judgement. */
static void recover(struct lane *l, struct attempt *a)
{
    struct testbed *t = &l->testbed;
    testbed_report_step(t, "%s: learning the routine for the next fault", a->trial.fault->title);
    t->driver->repair(t, a->trial.fault);
    if (t->problem) return;

    struct usual_requests usual = usual_requests_copy(&l->usual);
    usual_requests_add(&usual, &a->before);
    restart_after_gap(&l->sampler);
    trial_await_recovery(&l->sampler, &usual, &l->routine, &a->judgement);
    usual_requests_free(&usual);
    if (a->judgement.kind != JUDGED_ROUTINE) a->judgement.differences.n = 0;
}

/* Returns true if an omitted fault has changed the ensemble. */
static bool is_disturbed(const struct attempt *a)
{
    return a->strike.omitted && a->strike.story;
}

/* Judges the service after a strike. Usually the next trial finds an exit that follows the check. */
static void judge(struct lane *l, struct attempt *a, bool is_last)
{
    struct strike *strike = &a->strike;
    struct trial_judgement *j = &a->judgement;
    if (!strike->omitted) *j = trial_judge(strike);

    if (j->checked_us) l->watch_until_us = j->checked_us + ROUTINE_US;
    if (j->kind == JUDGED_BACK && (strike->omitted || (is_last && j->checked_us))) {
        restart_after_gap(&l->sampler);
        int64_t restarted_us = l->sampler.restarted_us;
        trial_watch_exits(&l->sampler, l->watch_until_us, j);

        /* --restart has accepted an exit, so the new process must restore the routine. */
        if (j->kind == JUDGED_BACK && l->sampler.restarted_us != restarted_us && !l->testbed.problem) {
            trial_judgement_free(j);
            *j = trial_judge(strike);
        }
    }
    if (!l->testbed.problem && !is_disturbed(a) && j->kind == JUDGED_BACK) recover(l, a);

    if (strike->omitted && j->kind != JUDGED_BACK && j->kind != JUDGED_FINISHED) drill_fault_revoke_omission(strike);
}

/* Records the requests that have arrived while a fault has waited in vain. They are all in the next sample. */
static void take_wait(struct lane *l)
{
    struct sampler *s = &l->sampler;
    if (!l->testbed.driver->look(s) || s->n_samples == 0 || s->samples[s->n_samples - 1].at_us != s->at_us) return;

    routine_free(&l->waited);
    l->waited = routine_of(&s->samples[s->n_samples - 1], 1);
    l->has_waited = !s->lacks_requests;
    sampler_restart(s);
}

/* Injects the fault, unless an earlier wait has shown that its request does not come. */
static void inject(struct lane *l, struct attempt *a)
{
    const struct drill_trial *trial = &a->trial;
    bool is_of_kind = *trial->aim && (trial->fault->aims == AIMS_AT_WRITE || trial->fault->aims == AIMS_AT_REQUEST);
    bool is_optional = is_of_kind && !drill_plan_names(l->testbed.options, trial);
    bool is_absent = l->has_waited && !routine_has_kind(&l->waited, trial->aim);
    if (is_optional && is_absent && !routine_has_kind(&a->before, trial->aim)) {
        a->strike.omitted = xstrdup("its request has not come again");
        a->is_withdrawn = true;
        return;
    }

    l->testbed.driver->inject(&a->strike);
    if (!is_optional || !a->strike.lacks_request || l->testbed.problem) return;
    take_wait(l);
    a->is_withdrawn = l->has_waited && !routine_has_kind(&l->waited, trial->aim);
}

/* Returns the lasting sessions of the last look as keys. The caller frees the map. */
static struct map list_sessions(struct sampler *s)
{
    struct map sessions = {0};
    for (const struct sampled_session *one = s->connected; one < s->connected + s->n_connected; one++)
        if (map_get(&s->lasting, (uint64_t)one->id)) map_put(&sessions, (uint64_t)one->id, s);
    return sessions;
}

/* Strikes the open testbed, and judges it. Replaces *a, which is empty. */
static void make_attempt(struct lane *l, struct drill_trial trial, bool is_last, struct attempt *a)
{
    struct testbed *t = &l->testbed;
    testbed_report_step(t, "%s: %s", drill_trial_title(trial.name), trial.fault->help);
    *a = (struct attempt){trial, l->routine, .strike = {t, &l->sampler, &a->before, .trial = &a->trial}};
    l->routine = (struct routine){0};

    int64_t n_further = routine_total(&a->before, RULE_SESSIONS) - l->first_sessions;
    if (l->has_further_session && n_further > 0) a->before.spare_sessions = n_further;

    /* A fired watch must return only if its session reads the path again, so that session still needs it. */
    a->before.needs_each_watcher = trial.fault->fires_watches;

    /* A new process lacks the retries that an earlier fault has started in the old one. */
    if (trial.fault->strikes == STRIKES_PROCESS) routine_limit_requests(&a->before, &l->usual, NULL);

    struct map sessions = list_sessions(&l->sampler);
    inject(l, a);
    if (!t->problem) judge(l, a, is_last);

    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&sessions, &at));)
        a->has_lost_session |= !map_get(&l->sampler.live, slot->key);
    map_free(&sessions);

    if (a->judgement.kind == JUDGED_BACK) return;
    t->driver->check_servers(t, NULL);
    if (!t->problem) a->facts = t->driver->inspect(&a->strike, &a->judgement);
}

/* --- further sessions --- */

/* Returns true if the service is back, except perhaps for further sessions. */
static bool is_sound(const struct attempt *a)
{
    const struct trial_judgement *j = &a->judgement;
    return j->kind == JUDGED_BACK || (further_sessions_in(j) && j->differences.n == 1);
}

/* Returns false if the number of sessions keeps changing after this attempt, so that no repetition would compare it. */
static bool await_steady_sessions(struct lane *l, struct attempt *a)
{
    for (int n = 0; routine_count(&l->routine, RULE_SESSIONS) == 0 && routine_has_lasting_session(&l->routine); n++) {
        if (n == FURTHER_RECOVERIES || a->judgement.message || l->testbed.problem) return false;
        recover(l, a);
    }
    return true;
}

/* Repeats a fault that has left further sessions, as further_sessions.h describes. *again is empty. Returns the attempt
 * that decides, and completes the record. */
static struct attempt *repeat_fault(struct lane *l, struct attempt *first, struct attempt *again, bool is_last,
                                    struct trial_record *record)
{
    struct testbed *t = &l->testbed;
    struct further_sessions further = {0};
    further_sessions_take(&further, &first->trial, &first->strike, &first->judgement);
    json_t *note = note_of_further_session(&first->strike, further.first_gainer);
    l->has_further_session = true;

    struct drill_trial trial = first->trial;
    if (trial.fault->strikes == STRIKES_PROCESS) trial.instance = first->strike.instance;

    /* Each attempt that is back has already learned the next routine. */
    struct attempt *last = first;
    while (!further.has_leak && !t->problem && !last->strike.omitted) {
        if (last == again && !is_sound(last)) break;
        if (last->judgement.kind == JUDGED_ROUTINE) recover(l, last);
        if (last->judgement.message || t->problem || !further_sessions_need_repetition(&further, t->options)) break;
        if (!await_steady_sessions(l, last)) {
            record->has_changing_sessions = !last->judgement.message && !t->problem;
            break;
        }

        attempt_free(again);
        last = again;
        make_attempt(l, trial, is_last, again);
        if (!again->strike.omitted) further_sessions_take(&further, &first->trial, &again->strike, &again->judgement);
    }

    /* The run without a fault must be as long as all attempts together. */
    if (last->judgement.age_us > first->judgement.age_us && !first->judgement.message)
        first->judgement.age_us = last->judgement.age_us;

    struct attempt *decisive = first;
    if (further.has_leak || record->has_changing_sessions) {
        record->has_leak = true;
        record->leaker = further.leaker;
    } else if (last->strike.omitted && is_sound(first)) {
        record->unconfirmed = "the fault could not be repeated";
    } else {
        if (is_sound(first) && !is_sound(last)) decisive = last;
        if (is_sound(last) && !last->strike.omitted && !t->problem) testbed_report(t, json_incref(note));
        further_sessions_excuse(&decisive->judgement);
        if (decisive == again) record->surplus = further_sessions_in(&first->judgement);
    }
    json_decref(note);
    return decisive;
}

/* --- one trial --- */

static void report_result(struct lane *l, const struct attempt *a, const struct trial_record *record)
{
    const struct testbed *t = &l->testbed;
    bool is_back = a->judgement.kind == JUDGED_BACK;
    if (a->is_withdrawn && a->strike.omitted) testbed_report(t, OBJECT(drill_private_line, (withdrawn, a->trial.name)));

    bool has_survived = (is_back || a->judgement.kind == JUDGED_FINISHED) && !record->unconfirmed;
    if (has_survived && a->strike.has_only_reset)
        testbed_report(t, OBJECT(drill_private_line, (has_survived_reset, true)));
    if (is_back) testbed_report(t, note_of_fewer_watches(&a->strike, &a->judgement));
    testbed_report(t, result_line_new(record));
}

/* Returns true if the fault has no result, because it has struck before the service had finished its start. */
static bool try_fault(struct lane *l, const struct drill_trial *trial, bool is_last)
{
    struct testbed *t = &l->testbed;
    if (!t->is_open && !open_lane(l)) return false;

    int64_t began_us = testbed_now_us(t);
    char *earlier = xstrdup(bytes_text(&l->earlier));
    struct trial_record record = {t->options, trial->fault, l->previous, .earlier = earlier};
    struct attempt first = {0}, again = {0}, *a = &first;
    make_attempt(l, *trial, is_last, &first);
    if (!t->problem && further_sessions_in(&first.judgement)) a = repeat_fault(l, &first, &again, is_last, &record);

    if (a->strike.story) {
        l->previous = trial->fault;
        bytes_printf(&l->earlier, "%s,", trial->name);
        testbed_report(t, note_of_uncounted_requests(&l->sampler));
        if (trial->fault->fires_watches) testbed_report(t, note_of_unfired_watches(&l->sampler));
    }

    /* A failure leaves the service in an unknown state, so the next fault gets a fresh one. */
    struct trial_judgement *j = &a->judgement;
    bool has_result = !t->problem, is_back = j->kind == JUDGED_BACK && !is_disturbed(a) && !is_disturbed(&again);
    bool has_failed = j->kind != JUDGED_BACK && j->kind != JUDGED_FINISHED && !record.unconfirmed;
    char *kept = has_result && !is_back ? close_lane(l, has_failed) : NULL;
    record.strike = &a->strike;
    record.before = &a->before;
    record.judgement = j;
    record.facts = &a->facts;
    record.has_lost_session = a->has_lost_session;
    record.kept = kept;

    /* Only a fault cuts a session, but time alone can cause each other failure. */
    bool may_be_by_age = j->kind != JUDGED_BACK && j->kind != JUDGED_ABSENT && j->kind != JUDGED_HUNG;
    bool is_repeated = false;
    if (has_result && may_be_by_age && !record.unconfirmed) {
        is_repeated = confirm(l, &record, j);
        if (t->problem) t->driver->check_servers(t, NULL);
        has_result = t->exit != EXIT_NO_ENSEMBLE;
    }

    record.took_us = testbed_now_us(t) - began_us;
    if (has_result && !is_repeated) report_result(l, a, &record);
    if (kept && is_repeated) running_discard(kept);
    free(record.dropped.all);
    free(kept);
    free(earlier);
    attempt_free(&first);
    attempt_free(&again);
    return is_repeated;
}

/* Tries a fault on an ensemble that grants the session timeouts of Apache ZooKeeper's default tick. */
static void try_with_real_timeout(struct lane *l, const struct drill_trial *trial)
{
    if (l->testbed.is_open) l->replacer = trial->fault;
    free(close_lane(l, false));
    struct setting_map *settings = &l->testbed.options->ensemble.topology.settings, usual = *settings;
    *settings = (struct setting_map){0};
    setting_map_merge(settings, &usual);
    setting_map_set(settings, "maxSessionTimeout", "40000", ORIGIN_OPTION, NULL);

    if (try_fault(l, trial, true)) try_fault(l, trial, true);
    if (l->testbed.is_open) l->replacer = trial->fault;
    free(close_lane(l, l->testbed.problem != NULL));
    if (l->testbed.problem) return; /* an ensemble that has not started has freed the settings */
    setting_map_free(settings);
    *settings = usual;
}

void lane_run(struct drill_options *o, const struct testbed_driver *driver)
{
    struct lane l = {.testbed = {.options = o, .driver = driver}};
    struct testbed *t = &l.testbed;
    l.sampler.testbed = t;
    open_lane(&l);

    /* Apache ZooKeeper does not report the timeout that a client has requested. */
    bool may_be_shortened = l.sampler.has_other_servers && l.sampler.timeout_us == SHORT_TICK_TIMEOUT_US;
    bool is_shortened = o->has_short_tick && (l.sampler.is_shortened || may_be_shortened);
    const long within_ms = o->within_ms;
    while (!t->problem) {
        struct lane_order order;
        testbed_report(t, OBJECT(drill_private_line, (is_idle, true)));
        if (!driver->receive(&order, sizeof order)) break;

        const struct drill_trial trial = drill_trial_named(order.trial);
        o->within_ms = trial.fault->doubles_within ? 2 * within_ms : within_ms;
        if (trial.fault->needs_real_timeout && is_shortened)
            try_with_real_timeout(&l, &trial);
        else if (try_fault(&l, &trial, order.is_last))
            try_fault(&l, &trial, order.is_last);
    }

    if (t->problem) driver->check_servers(t, NULL);
    free(close_lane(&l, t->problem != NULL));
    if (t->problem) testbed_report(t, OBJECT(drill_private_line, (problem, t->problem), (exit, t->exit)));

    free(t->problem);
    bytes_free(&l.earlier);
    routine_free(&l.routine);
    calm_run_free(&l.calm);
    usual_requests_free(&l.usual);
}
