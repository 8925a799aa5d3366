/* Decides when a service is calm, when it has survived a fault, and which differences a fault has caused. */
#include "launcher/tools/drill/trial.h"

#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/tools/drill/back_time.h"
#include "launcher/tools/drill/routine_text.h"
#include "launcher/tools/drill/testbed_driver.h"
#include "launcher/tools/drill/znode_changes.h"

enum {
    /* The wait for the first steady routine. A service that never has one is tried with the steady parts. */
    START_PATIENCE_US = 3 * ROUTINE_US,
    LATER_PATIENCE_US = ROUTINE_US,

    /* New regular requests must continue for this time after a recovery. Vault retries a request for 10 s. */
    NEW_REQUESTS_US = 2 * ROUTINE_US,

    /* The service gets this time to react to the expiry of its last abandoned session. */
    REACTION_US = 1 * US_PER_S,

    /* A service can abandon sessions without end. So the wait for them lasts at most this many session timeouts. */
    SETTLE_TIMEOUTS = 3,
    SETTLE_TIMEOUT_LEAST_US = 10 * US_PER_S,

    /* `wait services` and the check get this time even if --within has passed. */
    VERDICT_LEAST_US = 2 * US_PER_S,

    /* A run without a fault lasts this much longer than the judged one, because its times vary. */
    CONTROL_MARGIN_US = 2 * US_PER_S
};

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

void trial_judgement_free(struct trial_judgement *j)
{
    free(j->message);
    free(j->output);
    free(j->differences.all);
    routine_free(&j->after);
    *j = (struct trial_judgement){0};
}

/* --- exits --- */

/* Judges an instance that has ended. `wait services` accepts an exit with 0 that no lost connection precedes. */
static void take_exit(struct testbed *testbed, int instance, struct trial_judgement *j)
{
    testbed->driver->take_verdict(testbed, 0, j);

    /* If --lazy accepts the exit, the check and the other instances still count. */
    bool is_lazy = testbed->options->service.spec.is_lazy;
    if (is_lazy && !j->message && !testbed->problem)
        testbed->driver->take_verdict(testbed, testbed_now_us(testbed) + (testbed->options->within_ms * US_PER_MS), j);
    if (j->message) return;

    j->kind = is_lazy ? JUDGED_FINISHED : JUDGED_EXITED;
    j->instance = instance;
    j->message = testbed->driver->describe_exit(testbed, instance);
}

static void take_age(const struct testbed *testbed, struct trial_judgement *j)
{
    bool is_exit = j->kind == JUDGED_EXITED || j->kind == JUDGED_FINISHED;
    for (int instance = 1; instance <= testbed->options->instances; instance++)
        if (!is_exit || instance == j->instance)
            j->age_us = later(j->age_us, testbed_now_us(testbed) - testbed->instances[instance].started_us);
}

/* Takes the next look. Returns false if the testbed has failed, or if an instance has ended. */
static bool look(struct sampler *s, struct trial_judgement *j)
{
    if (!s->testbed->driver->look(s)) return false;
    if (!s->ended) return true;

    take_exit(s->testbed, s->ended, j);
    take_age(s->testbed, j);
    return false;
}

/* --- before a fault --- */

static void await_steady(struct sampler *s, int64_t patience_us, struct routine *routine, struct trial_judgement *j)
{
    for (int64_t until_us = 0;;) {
        if (sampler_is_complete(s)) {
            if (!until_us) until_us = s->at_us + patience_us;
            struct routine now = sampler_routine(s);
            if (now.is_steady || s->at_us >= until_us) {
                routine_free(routine);
                *routine = now;
                return;
            }
            routine_free(&now);
        }
        if (!look(s, j)) return;
    }
}

void trial_await_calm(struct sampler *s, struct routine *routine, struct trial_judgement *j)
{
    await_steady(s, LATER_PATIENCE_US, routine, j);
}

void trial_await_recovery(struct sampler *s, const struct usual_requests *usual, struct routine *routine,
                          struct trial_judgement *j)
{
    trial_await_calm(s, routine, j);
    if (j->message || s->testbed->problem || !routine_limit_requests(routine, usual, routine)) return;

    /* The wait ends early if all unusual requests have stopped. */
    int64_t until_us = s->at_us + NEW_REQUESTS_US;
    for (bool has_unusual = true; has_unusual && s->at_us < until_us;) {
        if (!look(s, j)) return;
        struct routine now = sampler_routine(s);
        has_unusual = routine_limit_requests(routine, usual, &now);
        routine_free(&now);
    }

    /* The state can have changed meanwhile, so the routine is taken again. */
    struct routine lasting = *routine;
    *routine = (struct routine){0};
    trial_await_calm(s, routine, j);
    routine_limit_requests(routine, usual, &lasting);
    routine_free(&lasting);
}

static int64_t age_at_look(const struct sampler *s)
{
    return s->at_us - s->testbed->instances[1].started_us;
}

/* Returns true if the service has a lasting session or regular requests. Requests that end with the start also seem
 * regular for a while, so they must continue for a further routine. traffic_us: the look since which they have. */
static bool shows_life(const struct sampler *s, const struct routine *now, int64_t *traffic_us)
{
    if (!routine_has_traffic(now))
        *traffic_us = 0;
    else if (!*traffic_us)
        *traffic_us = s->at_us;
    return routine_has_lasting_session(now) || (*traffic_us && s->at_us >= *traffic_us + ROUTINE_US);
}

void trial_await_start(struct sampler *s, int64_t age_us, struct routine *routine, struct trial_judgement *j)
{
    struct testbed *testbed = s->testbed;
    int64_t until_us = testbed_now_us(testbed) + ROUTINE_US + (testbed->options->within_ms * US_PER_MS), traffic_us = 0;
    for (bool has_begun = false; !has_begun;) {
        if (!look(s, j)) return;
        if (!sampler_is_complete(s) || age_at_look(s) < age_us) continue;

        struct routine now = sampler_routine(s);
        has_begun = testbed->options->service.spec.is_lazy || shows_life(s, &now, &traffic_us) || s->at_us >= until_us;
        routine_free(&now);
    }

    await_steady(s, START_PATIENCE_US, routine, j);
    if (routine->is_steady && !routine_is_empty(routine))
        testbed->start_took_us = later(testbed->start_took_us, age_at_look(s) - ROUTINE_US - REACTION_US);
}

/* --- after a fault --- */

/* The times of the wait after a fault. */
struct waiting {
    int64_t began_us;
    int64_t settled_us; /* the last moment at which a session or a restart was pending */
    int64_t reads_us;   /* the look since which a read shows that the service polls, or 0 */
    int64_t overdue_us; /* the first sample after the limit of the wait, or 0 */
    struct back_time back;
};

/* Removes the empty znodes with a pattern that the service has set, because it may have emptied them on purpose. */
static void excuse_emptied(const struct sampler *s, struct routine_differences *d)
{
    json_t *set = NULL;
    size_t kept = 0;
    for (size_t i = 0; i < d->n; i++) {
        const struct routine_item *item = d->all[i].item;
        if (item->rule == RULE_EMPTY && !set) set = s->testbed->driver->find_set_patterns(s);
        if (item->rule != RULE_EMPTY || !json_object_get(set, item->key)) d->all[kept++] = d->all[i];
    }
    d->n = kept;
    json_decref(set);
}

/* Compares the last seconds with the earlier routine, and stores the result in *j. */
static void compare(const struct strike *strike, struct trial_judgement *j)
{
    const struct sampler *s = strike->sampler;
    free(j->differences.all);
    routine_free(&j->after);
    j->after = sampler_routine(s);
    j->differences = routine_compare(strike->routine, &j->after, s->testbed->options->service.spec.is_lazy);

    /* The counts of the servers can become too coarse between the two routines. */
    size_t kept = 0;
    for (size_t i = 0; i < j->differences.n; i++) {
        bool is_unknown = s->lacks_requests && routine_rule_is_about_requests(j->differences.all[i].item->rule);
        if (!is_unknown) j->differences.all[kept++] = j->differences.all[i];
    }
    j->differences.n = kept;
    excuse_emptied(s, &j->differences);
    j->has_polled_watch = watches_excuse_polled(s, &strike->fired, &j->differences);
}

static void keep_certain(struct routine_differences *d)
{
    size_t kept = 0;
    for (size_t i = 0; i < d->n; i++)
        if (d->all[i].is_certain) d->all[kept++] = d->all[i];
    d->n = kept;
}

/* Returns true if a further session or znode has just appeared. If it stays, the start may have been unfinished. */
static bool has_young_surplus(const struct routine_differences *d)
{
    for (size_t i = 0; i < d->n; i++)
        if (d->all[i].is_present && !d->all[i].is_certain && d->all[i].found > d->all[i].expected) return true;
    return false;
}

/* The check gets the same time with and without a fault. */
static void run_check(struct sampler *s, struct trial_judgement *j)
{
    struct testbed *t = s->testbed;
    t->driver->take_verdict(t, testbed_now_us(t) + later(t->options->within_ms * US_PER_MS, VERDICT_LEAST_US), j);
    sampler_skip_gap(s);
}

/* The samples are older than a check that has failed. So its differences come from a further routine. */
static void compare_after_check(const struct strike *strike, struct trial_judgement *j)
{
    struct sampler *s = strike->sampler;
    j->differences.n = 0;
    sampler_restart(s);
    while (!sampler_is_complete(s))
        if (!s->testbed->driver->look(s) || s->ended) return;

    compare(strike, j);
    keep_certain(&j->differences);
    j->is_changing = s->is_unsettled || (strike->routine->is_steady && !j->after.is_steady);
}

/* Returns the end of the wait for the routine. */
static int64_t find_limit_us(const struct strike *strike, const struct waiting *w, const struct trial_judgement *j)
{
    int64_t within_us = strike->testbed->options->within_ms * US_PER_MS;
    int64_t until_us = later(w->settled_us + within_us, j->checked_us + ROUTINE_US);

    /* A service that polls gets a whole period of this length, in which its read can come at any time. */
    bool lacks_watch = false;
    for (const struct routine_difference *d = j->differences.all; d < j->differences.all + j->differences.n; d++)
        lacks_watch |= d->item->rule == RULE_WATCH || d->item->rule == RULE_WATCHERS;
    if (lacks_watch && strike->fired.n > 0) {
        int64_t reads_us = w->reads_us ? w->reads_us : strike->sampler->at_us;
        until_us = later(until_us, later(reads_us, j->checked_us) + later(within_us, ROUTINE_US));
    }
    return until_us;
}

/* Returns true if the wait for a routine with differences continues. until_us: its limit. The sampler is complete. */
static bool awaits_routine(const struct sampler *s, int64_t until_us, struct waiting *w,
                           const struct trial_judgement *j)
{
    if (s->at_us < until_us || s->samples[0].at_us <= j->checked_us) return true;

    /* A session counts from its second look. So a surplus that has begun before the limit is in each sample after the
     * first late one, however slow the looks are. */
    for (size_t i = 0; w->overdue_us < until_us; i++) w->overdue_us = s->samples[i].at_us;
    return has_young_surplus(&j->differences) && s->samples[0].at_us <= w->overdue_us;
}

/* Moves the time from which --within counts, while a session or a restart is pending. */
static void follow_pending(const struct sampler *s, struct waiting *w)
{
    int64_t settle_until_us = w->began_us + (SETTLE_TIMEOUTS * later(s->timeout_us, SETTLE_TIMEOUT_LEAST_US));
    if (s->is_unsettled && s->at_us < settle_until_us) w->settled_us = later(w->settled_us, s->at_us);

    /* A process that --restart has started needs about as long as the first one did. */
    if (s->restarted_us > w->began_us)
        w->settled_us = later(w->settled_us, s->restarted_us + s->testbed->start_took_us);
}

/* Returns true if the wait is over after this look. */
static bool judge_look(const struct strike *strike, struct waiting *w, struct trial_judgement *j)
{
    struct sampler *s = strike->sampler;
    struct testbed *t = strike->testbed;
    const char *title = strike->trial->fault->title;
    if (s->at_us < w->settled_us + REACTION_US) {
        testbed_report_step(t, "%s: waiting until each session is back or has expired", title);
        return false;
    }

    /* The reads that the event itself causes are over by now. A lost one is repeated after the reconnect. */
    if (strike->fired.n > 0 && !w->reads_us && s->at_us >= w->settled_us + ROUTINE_US) {
        w->reads_us = s->at_us;
        s->follows_reads = true;
    }

    /* A routine also lasts for the time in which exits are watched. */
    if (!sampler_is_complete(s)) {
        testbed_report_step(t, "%s: watching the service", title);
        return false;
    }

    /* A further sample follows the check, which can make the service restore or lose a part of its routine. */
    if (t->options->service.spec.check && !j->checked_us) {
        testbed_report_step(t, "%s: waiting for the check", title);
        run_check(s, j);
        j->checked_us = testbed_now_us(t);
        return j->message || t->problem;
    }
    if (s->samples[s->n_samples - 1].at_us <= j->checked_us) return false;

    int64_t until_us = find_limit_us(strike, w, j);
    if (j->differences.n > 0 && awaits_routine(s, until_us, w, j)) {
        const struct routine_item *item = j->differences.all[0].item;
        testbed_report_step(t, "%s: waiting for the routine (%s%s%s)", title, routine_rule_name(item->rule),
                            *item->key ? " " : "", item->key);
        return false;
    }

    testbed_report_step(t, "%s: waiting for the verdict", title);
    t->driver->take_verdict(t, j->checked_us ? 0 : later(until_us, testbed_now_us(t) + VERDICT_LEAST_US), j);
    keep_certain(&j->differences);
    if (!j->message && j->differences.n > 0) j->kind = JUDGED_ROUTINE;
    return true;
}

/* A silent session expires, so the verdict only reports a missing one, and --lazy would accept that. */
static void take_hang(const struct sampler *s, const struct routine *before, struct trial_judgement *j)
{
    bool has_passed_verdict = j->kind == JUDGED_BACK || j->kind == JUDGED_ROUTINE;
    bool lacks_session = has_passed_verdict && (int64_t)s->n_connected < routine_total(before, RULE_SESSIONS);
    if (j->kind != JUDGED_ABSENT && !lacks_session) return;

    j->kind = JUDGED_HUNG;
    free(j->message);
    j->message = xstrdup("a session has reconnected, and has then sent no ping or request.");
}

struct trial_judgement trial_judge(const struct strike *strike)
{
    struct sampler *s = strike->sampler;
    struct testbed *t = strike->testbed;

    /* A new process needs about as long as the first one did. */
    struct waiting w = {.began_us = testbed_now_us(t)};
    w.settled_us = w.began_us + (strike->trial->fault->strikes == STRIKES_PROCESS ? t->start_took_us : 0);

    struct trial_judgement j = {0};
    sampler_restart(s);
    while (look(s, &j)) {
        follow_pending(s, &w);

        /* The recovery of a new process replaces that of the previous one. */
        if (s->restarted_us == s->at_us) back_time_end(&w.back);
        if (s->n_samples > 0) {
            compare(strike, &j);
            back_time_take(&w.back, &j.differences, s->at_us, s->at_us < w.settled_us + REACTION_US);
        }
        if (judge_look(strike, &w, &j)) break;
    }
    s->follows_reads = false;

    if (s->hung_us > w.began_us) take_hang(s, strike->routine, &j);
    take_age(t, &j);
    if (j.kind == JUDGED_CHECK && !s->ended)
        compare_after_check(strike, &j);
    else if (j.kind != JUDGED_ROUTINE)
        j.differences.n = 0;

    int64_t back_us = back_time_end(&w.back);
    j.waited_us = testbed_now_us(t) - w.began_us;
    j.back_us = back_us ? back_us - w.began_us : j.waited_us;
    return j;
}

void trial_watch_exits(struct sampler *s, int64_t until_us, struct trial_judgement *j)
{
    while (look(s, j) && s->at_us < until_us) continue;
}

/* --- without a fault --- */

/* How an item that has differed after the fault behaves without one. It differs there unless it stays as soon as it is
 * there, which it may not be while the service starts. */
enum behaviour { NOT_THERE_YET, STAYS, VARIES };

/* Updates the behaviours of the suspects with the next routine of the run. Returns true if all of them vary. */
static bool follow_suspects(const struct routine_differences *suspects, const struct routine *before,
                            const struct routine *next, bool is_lazy, enum behaviour *behaviours)
{
    const struct routine_differences now = routine_compare(before, next, is_lazy);
    struct map by_id = {0};
    for (size_t i = 0; i < now.n; i++) map_put(&by_id, now.all[i].item->id, &now.all[i]);

    bool all_vary = suspects->n > 0;
    for (size_t i = 0; i < suspects->n; i++) {
        const struct routine_difference *d = map_get(&by_id, suspects->all[i].item->id);
        if (behaviours[i] == NOT_THERE_YET && !d) behaviours[i] = STAYS;
        if (behaviours[i] == STAYS && d && d->is_certain) behaviours[i] = VARIES;
        all_vary &= behaviours[i] == VARIES;
    }
    map_free(&by_id);
    free(now.all);
    return all_vary;
}

void calm_run_free(struct calm_run *run)
{
    while (run->n > 0) routine_free(&run->windows[--run->n].routine);
    free(run->windows);
    run->windows = NULL;
}

/* Returns the age up to which a run that has a window is compared with a judgement. */
static int64_t needed_age_us(const struct calm_run *run, const struct trial_judgement *j)
{
    return later(j->age_us + CONTROL_MARGIN_US, j->differences.n > 0 ? run->windows[0].age_us + j->waited_us : 0);
}

bool calm_run_covers(const struct calm_run *run, const struct trial_judgement *j)
{
    /* The times of two faults of the same length vary as well. */
    return run->n > 0 && run->windows[run->n - 1].age_us + (CONTROL_MARGIN_US / 2) >= needed_age_us(run, j);
}

void calm_run_acquit(const struct calm_run *run, const struct routine *before, bool is_lazy, struct trial_judgement *j,
                     struct routine_differences *dropped)
{
    struct routine_differences *suspects = &j->differences;
    enum behaviour *behaviours = xcalloc(suspects->n + 1, sizeof *behaviours);
    for (size_t i = 0; i < run->n; i++) {
        follow_suspects(suspects, before, &run->windows[i].routine, is_lazy, behaviours);
        if (run->windows[i].age_us >= needed_age_us(run, j)) break;
    }

    *dropped = (struct routine_differences){.all = xcalloc(suspects->n + 1, sizeof *dropped->all)};
    size_t kept = 0;
    for (size_t i = 0; i < suspects->n; i++) {
        if (behaviours[i] == STAYS)
            suspects->all[kept++] = suspects->all[i];
        else
            dropped->all[dropped->n++] = suspects->all[i];
    }
    suspects->n = kept;
    if (j->kind == JUDGED_ROUTINE && kept == 0) j->kind = JUDGED_BACK;
    free(behaviours);
}

/* Returns true if the sessions, ephemeral znodes or watches differ. */
static bool has_other_state(const struct routine *before, const struct routine *after, bool is_lazy, bool is_certain)
{
    const struct routine_differences d = routine_compare(before, after, is_lazy);
    bool differs = false;
    for (size_t i = 0; i < d.n; i++)
        differs |= (d.all[i].is_certain || !is_certain) && !routine_rule_is_about_requests(d.all[i].item->rule);
    free(d.all);
    return differs;
}

int64_t calm_run_start_us(const struct calm_run *run, const struct routine *before, bool is_lazy)
{
    if (run->n == 0) return 0;
    const struct routine *first = &run->windows[0].routine, *last = &run->windows[run->n - 1].routine;
    if (!has_other_state(first, last, is_lazy, true) || !has_other_state(before, last, is_lazy, true)) return 0;

    size_t at = run->n - 1;
    while (at > 0 && !has_other_state(last, &run->windows[at - 1].routine, is_lazy, false)) at--;
    return run->windows[at].age_us;
}

void trial_control(struct sampler *s, const struct routine *before, const struct trial_judgement *j,
                   struct calm_run *run, struct trial_judgement *calm)
{
    const struct service_spec *spec = &s->testbed->options->service.spec;
    enum behaviour *behaviours = xcalloc(j->differences.n + 1, sizeof *behaviours);
    calm_run_free(run);
    do {
        if (!sampler_is_complete(s)) continue;

        run->windows = xrealloc(run->windows, (run->n + 1) * sizeof *run->windows);
        struct calm_window *window = &run->windows[run->n++];
        *window = (struct calm_window){age_at_look(s), sampler_routine(s)};
        bool all_vary = follow_suspects(&j->differences, before, &window->routine, spec->is_lazy, behaviours);

        /* A failed check is compared at the same age, whatever its differences do. */
        if ((all_vary && j->kind == JUDGED_ROUTINE) || window->age_us >= needed_age_us(run, j)) break;
    } while (look(s, calm));
    free(behaviours);

    if (!spec->check || calm->message || s->testbed->problem) return;
    run_check(s, calm);

    /* The check itself can cause an exit. */
    if (j->kind == JUDGED_EXITED && !calm->message && !s->testbed->problem)
        trial_watch_exits(s, testbed_now_us(s->testbed) + ROUTINE_US, calm);
}
