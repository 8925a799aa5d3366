/* Conducts an exploration: observes the command, makes the plan, runs it, and passes the results on. */
#include "launcher/tools/explore/explore.h"

#include <assert.h>
#include <signal.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/system/capacity.h"
#include "launcher/system/exits.h"
#include "launcher/tools/explore/exploration.h"
#include "launcher/tools/explore/plan/races.h"
#include "os/clock.h"

enum {
    LONG_OUTAGE_US = 20 * 1000000, /* the least duration of a fault with POINT_OUTLASTS_RETRIES */
    REVIEW_US = 200 * 1000,        /* the interval of review_patience() */
    /* For the estimate: the time of a long fault, and of a reconnect. */
    LONG_FAULT_US = 2500 * 1000,
    RECONNECT_US = 300 * 1000,
};

/* The differences between a search with faults and a search with other orders. */
static const struct search_row {
    void (*observe)(struct observation *x, struct pool *p);
    void (*plan)(struct plan *p, const struct request_log *logs, size_t n, const struct plan_filter *filter,
                 struct gaps *gaps);
    int misses;      /* see struct schedule_rules */
    bool alternates; /* after a miss, another session sends first */
} searches[] = {
    [SEARCH_FAULTS] = {observe_usual, plan_faults, 1, false},
    [SEARCH_RACES] = {observe_in_turns, plan_races, 3, true},
};

/* --- the plan --- */

static int64_t outage_of(const struct exploration *w, enum point_fault fault)
{
    if (!fault_has(fault, POINT_IS_LONG)) return 0;
    bool is_too_short = fault_has(fault, POINT_OUTLASTS_RETRIES) && w->o->outage_us < LONG_OUTAGE_US;
    return is_too_short ? LONG_OUTAGE_US : w->o->outage_us;
}

/* Returns the duration of the plan if no run fails. It is limited by the jobs, the processors or the longest run. */
static int64_t estimate(const struct exploration *w)
{
    int64_t runs = (int64_t)plan_runs(&w->plan), busy_us = runs * w->usual.run_us, waits_us = 0, longest_us = 0;
    for (const struct planned *x = w->plan.list; x < w->plan.list + w->plan.n; x++) {
        enum point_fault fault = x->point.fault;
        int64_t wait_us = fault_has(fault, POINT_IS_LONG) ? LONG_FAULT_US + outage_of(w, fault) : 0;
        busy_us += fault_has(fault, POINT_KILLS) ? w->usual.run_us / 2 : RECONNECT_US;
        waits_us += wait_us;
        if (w->usual.run_us + wait_us > longest_us) longest_us = w->usual.run_us + wait_us;
    }
    long jobs = w->pool.jobs, all_jobs = jobs > 1 ? jobs + w->o->idle_jobs : 1;
    int64_t by_jobs_us = busy_us / jobs + waits_us / all_jobs, by_cpu_us = runs * w->usual.cpu_us / processors_usable();
    int64_t us = by_jobs_us > by_cpu_us ? by_jobs_us : by_cpu_us;
    return us > longest_us ? us : longest_us;
}

static void plan_kills(struct exploration *w)
{
    if (!(plan_fault_set(&w->plan) & faults_with(POINT_KILLS))) return;
    const char *why = w->summary->no_kills = observe_restart(&w->usual, &w->pool);
    if (!why) return;
    plan_remove(&w->plan, faults_with(POINT_KILLS));
    if (w->plan.n == 0)
        pool_fail(&w->pool, EXIT_REFUSED, xasprintf("no process can be killed: %s; " SERVICE_HINT, why));
}

/* Without a pattern, an empty plan of races shows that no two sessions use the same znode. */
static void refuse_empty_plan(struct exploration *w)
{
    const char *start = "nothing was tried: the selected faults", *pattern = w->o->filter.requests;
    char *why = NULL;
    if (w->summary->gaps.of[GAP_FIXTURE].n > 0)
        why = xasprintf("%s apply to no request outside the test's setup and teardown", start);
    else if (pattern)
        why = xasprintf("%s cannot be injected at any request that matches --requests '%s'", start, pattern);
    else if (w->o->search == SEARCH_FAULTS)
        why = xasprintf("%s cannot be injected at any request that the command sends", start);
    if (why) pool_fail(&w->pool, EXIT_REFUSED, why);
}

static void make_plan(struct exploration *w)
{
    const struct baseline *usual = &w->usual.baseline;
    struct schedule_rules rules = w->o->rules;
    struct plan_filter filter = w->o->filter;
    filter.has_first_pass = usual->is_test && !w->o->runner; /* a fixture reports the phases itself */
    filter.has_last_pass = w->o->runner != NULL;
    w->plan.requests = w->o->only ? 1 : request_log_requests(&usual->logs[0]);
    if (w->o->only) /* the name decides, even if it was not in these runs */
        plan_add(&w->plan, w->o->only, NULL, NULL);
    else
        w->search->plan(&w->plan, usual->logs, usual->n_logs, &filter, &w->summary->gaps);
    if (w->plan.n == 0) refuse_empty_plan(w);
    plan_kills(w);
    plan_arrange(&w->plan, &filter, &w->summary->gaps);
    rules.misses = w->usual.overlap ? w->search->misses : 0;
    if (w->pool.jobs == 1) rules.waiting = 0;
    w->patience.is_costly = w->pool.jobs == 1;
    schedule_init(&w->schedule, &w->plan, &rules);
    w->outcomes = xcalloc(w->plan.n + 1, sizeof *w->outcomes);
    w->summary->requests = w->plan.requests;
    w->summary->faults = w->plan.n;
    w->estimate_us = estimate(w);
}

/* --- starting a run --- */

static size_t runs_due(void *arg)
{
    return schedule_due(&((struct exploration *)arg)->schedule);
}

static bool can_be_split(const struct task *t)
{
    return t->n > 1 && !t->repeats;
}

static void start_run(void *arg, struct pool_slot *s)
{
    struct exploration *w = arg;
    struct run *r = &s->run;
    s->task = schedule_next(&w->schedule);
    const struct point *point = &w->plan.list[s->task.points[0]].point;
    int64_t outage_us = s->task.is_control ? 0 : outage_of(w, point->fault);
    r->order = w->usual.order;
    r->order.second_first =
        w->search->alternates && !s->task.is_control && w->schedule.trials[s->task.points[0]].misses % 2 == 1;
    r->order.outage_us = outage_us;
    if (fault_has(point->fault, POINT_KILLS)) r->order.settle_us = w->usual.restart_settle_us;
    r->limits = w->usual.limits;
    if (!s->task.is_control) r->limits.usual = &w->usual.baseline;
    /* A client that doubles its pauses reconnects at most one outage after the end of the outage. */
    r->limits.silent_us += outage_us;
    if (!w->o->run_us || fault_has(point->fault, POINT_OUTLASTS_RETRIES)) r->limits.total_us += 2 * outage_us;
    r->limits.patience_us = patience_for(&w->patience, &r->log, can_be_split(&s->task));
    for (size_t i = 1; i < s->task.n; i++) r->more[r->n_more++] = &w->plan.list[s->task.points[i]].point;
    for (size_t i = 0; i < w->o->n_with && !s->task.is_control; i++) r->more[r->n_more++] = &w->o->with[i];
    r->checks = s->task.is_control ? point : NULL;
    w->begun++;
    run_start(r, s->task.is_control ? NULL : point);
}

/* --- the result of one point --- */

bool exploration_note_symptom(struct exploration *w, const struct judgement *j)
{
    static char seen;
    return j->symptom && map_put(&w->symptoms, j->symptom, &seen);
}

/* A failure after a stall often depends on chance, so it confirms other failures only if it has repeated itself. */
static enum sample sample_of(struct exploration *w, const struct judgement *j, const struct trial *t, bool was_patient)
{
    bool is_checked = (t->failures > 0 && !t->is_doubtful) || t->state == TRIAL_IN_CONTROL;
    bool is_repeated = t->runs > 0 && t->failures == t->runs;
    switch (j->result) {
    case RESULT_NOT_REACHED: return SAMPLE_MISSED;
    case RESULT_HUNG: return was_patient ? SAMPLE_FAILED : SAMPLE_SILENT;
    case RESULT_WRONG_DATA:
        if (j->differences.n > 0 && !is_checked && !map_get(&w->symptoms, j->symptom)) return SAMPLE_OTHER_DATA;
        return exploration_note_symptom(w, j) ? SAMPLE_FAILED_AS_OTHERS : SAMPLE_FAILED;
    case RESULT_FAILED:
        if (j->stall.after && !is_repeated && !map_get(&w->symptoms, j->symptom)) return SAMPLE_FAILED;
        return exploration_note_symptom(w, j) ? SAMPLE_FAILED_AS_OTHERS : SAMPLE_FAILED;
    default: return SAMPLE_PASSED;
    }
}

void exploration_take_sample(struct exploration *w, size_t at, struct evidence e, bool was_patient)
{
    struct outcome *o = &w->outcomes[at];
    const struct trial *trial = &w->schedule.trials[at];
    bool was_failing = trial->failures > 0 && !trial->is_doubtful;
    struct judgement j = judge(&e, &w->usual.baseline);
    enum sample sample = sample_of(w, &j, trial, was_patient);
    if (j.result == RESULT_HUNG && was_patient) patience_note_hang(&w->patience, &e.log);
    summary_note_uncompared(w->summary, &j);
    bool is_kept = schedule_sample(&w->schedule, at, sample);
    if (is_kept) {
        evidence_free(&o->evidence);
        *o = (struct outcome){.judgement = j, .took_us = e.took_us, .run = e.number};
    }
    if (is_kept && (result_is_finding(j.result) || j.error.headline.len > 0))
        o->evidence = e;
    else
        evidence_free(&e);
    if (!was_failing && trial->failures > 0 && !trial->is_doubtful)
        w->o->to.found(w->o->to.arg, &w->plan.list[at].point, &o->judgement);
}

/* --- passing the results on --- */

static void name_other_requests(const struct exploration *w, const struct outcome *o, struct recorded_fault *f)
{
    for (size_t i = 0; i < o->combined.n; i++) {
        const struct point *p = &w->plan.list[o->combined.points[i]].point;
        if (p != o->evidence.point) f->with[f->n_with++] = p->name;
    }
    for (size_t i = 0; i < w->o->n_with; i++)
        if (request_log_hit(&o->evidence.log, w->o->with[i].name)) f->with[f->n_with++] = w->o->with[i].name;
}

/* Passes the next outcome on. A point whose repetitions were cut short keeps a failure that is certain. */
static void report_next(struct exploration *w)
{
    const struct trial *trial = &w->schedule.trials[w->reported];
    struct outcome *o = &w->outcomes[w->reported];
    const struct point *p = &w->plan.list[w->reported++].point;
    struct recorded_fault f = {o->run,      o->is_shared,    o->needs_several,
                               trial->runs, trial->failures, .took_us = o->took_us};
    name_other_requests(w, o, &f);

    if (trial->state != TRIAL_DONE && (trial->failures == 0 || trial->is_doubtful)) {
        o->judgement = (struct judgement){.result = RESULT_NOT_TRIED, .gap = GAP_NO_TIME};
        f.run = 0;
    } else if (result_is_finding(o->judgement.result)) {
        /* Later runs may have shown which data may differ, and which requests are the test's own. */
        o->judgement = judge(&o->evidence, &w->usual.baseline);
    }

    recorder_add_fault(&w->recorder, p, &f);
    result_pass_on(w->o, w->summary, p, &f,
                   &(struct finding){&o->evidence, &w->usual.baseline, .judgement = &o->judgement});
    evidence_free(&o->evidence);
}

/* Returns true if the next result can be passed on. A finding in a test waits for the lost requests, which show what
 * the test sends itself. A fixture cannot wait, because it needs each result directly after its run. */
static bool next_is_ready(const struct exploration *w)
{
    size_t at = w->reported;
    if (at == w->plan.n || w->schedule.trials[at].state != TRIAL_DONE || combined_holds(w, at)) return false;

    bool may_wait = w->usual.baseline.is_test && !w->o->runner;
    if (!may_wait || !result_is_finding(w->outcomes[at].judgement.result)) return true;
    for (size_t i = at; i < w->plan.n; i++)
        if (w->plan.list[i].point.fault == POINT_REQUEST_LOST && w->schedule.trials[i].state != TRIAL_DONE)
            return false;
    return true;
}

/* --- the runs with a fault --- */

/* Judges the points again that have waited for this run without a fault. */
static void take_control(struct exploration *w, struct run *r)
{
    if (r->exit == 0) {
        recorder_add_znodes(&w->recorder, &r->contents);
        observe_control(&w->usual, r);
    }
    schedule_control_ended(&w->schedule);
    for (size_t at = 0; at < w->plan.n; at++) {
        if (w->schedule.trials[at].state != TRIAL_IN_CONTROL) continue;
        struct evidence e = w->outcomes[at].evidence;
        w->outcomes[at].evidence = (struct evidence){0};
        exploration_take_sample(w, at, e, false);
    }
}

/* Adds the points that a run of --only and --with has not reached to the gaps. */
static void note_missed(struct exploration *w, const struct run *r)
{
    for (size_t i = 0; i <= r->n_more; i++) {
        const struct point *p = i < r->n_more ? r->more[i] : r->point;
        char *name = point_text(p);
        if (!request_log_hit(&r->log, p->name)) gaps_add(&w->summary->gaps, GAP_NOT_SENT, name);
        free(name);
    }
}

/* Gives the faults at the test's own requests their result without a run. */
static void drop_points_of_test(struct exploration *w)
{
    for (size_t at = 0; at < w->plan.n; at++)
        if (baseline_excludes(&w->usual.baseline, &w->plan.list[at].point) && schedule_drop(&w->schedule, at))
            w->outcomes[at] = (struct outcome){.judgement = {.result = RESULT_NOT_JUDGED, .gap = GAP_TEST_CODE}};
}

static void take_run(void *arg, struct pool_slot *s)
{
    struct exploration *w = arg;
    struct run *r = &s->run;
    w->summary->fault_us[r->point ? r->point->fault : POINT_NONE] += r->ended_us - r->began_us;
    w->ended++;
    w->patience.has_timers |= !run_hangs(r) && r->quiet_us > r->limits.silent_us;
    if (w->o->n_with > 0 && request_log_lost(&r->log)) note_missed(w, r);

    if (s->task.is_control) {
        take_control(w, r);
    } else {
        struct evidence e = run_take_evidence(r);
        recorder_add_run(&w->recorder, &e);
        evidence_read_marks(&e, &w->usual.baseline);
        if (baseline_learn(&w->usual.baseline, &e)) drop_points_of_test(w);
        if (s->task.n > 1)
            combined_take(w, &s->task, e);
        else
            exploration_take_sample(w, s->task.points[0], e, r->limits.patience_us > 0);
    }

    combined_advance(w);
    while (next_is_ready(w)) report_next(w);
}

static int64_t mean_run_us(const struct exploration *w)
{
    int64_t all_us = 0;
    for (enum point_fault f = POINT_NONE; f < POINT_FAULT_COUNT; f++) all_us += w->summary->fault_us[f];
    return w->ended > 0 ? all_us / (int64_t)w->ended : 0;
}

/* The estimate applies until each job has had a run. From then on, the rate of the runs does. */
static int64_t time_left(const struct exploration *w, int64_t since_us)
{
    int64_t elapsed_us = clock_us() - since_us, planned_us = w->estimate_us - elapsed_us;
    size_t open = schedule_due(&w->schedule) + w->begun - w->ended;
    int64_t least_us = (int64_t)open * w->usual.run_us / w->pool.jobs;
    if (planned_us < least_us) planned_us = least_us;
    int64_t us = w->ended > (size_t)w->pool.jobs ? (int64_t)open * elapsed_us / (int64_t)w->ended : planned_us;
    if (open > 0 && us < mean_run_us(w)) us = mean_run_us(w);
    int64_t allowed_us = w->o->all_us - (clock_us() - w->began_us);
    if (w->o->all_us && us > allowed_us) us = allowed_us;
    return us > 0 ? us : 0;
}

/* Updates the patience of the current runs, because another run may have shown their hang. Returns the time. */
static int64_t review_patience(struct exploration *w)
{
    for (struct pool_slot *s = w->pool.slots; s < w->pool.slots + w->pool.n_slots; s++)
        if (s->used && s->run.state == RUN_GOING)
            s->run.limits.patience_us = patience_for(&w->patience, &s->run.log, can_be_split(&s->task));
    return clock_us();
}

static void try_faults(struct exploration *w)
{
    int64_t since_us = clock_us(), reviewed_us = since_us;
    while (w->reported < w->plan.n) {
        if (clock_us() - reviewed_us > REVIEW_US) reviewed_us = review_patience(w);
        pool_step(&w->pool, &(struct pool_work){w, runs_due, start_run, take_run});
        w->o->to.progress(w->o->to.arg, w->schedule.done, w->plan.n, time_left(w, since_us));
        if (w->reported == w->plan.n || (w->o->all_us && clock_us() - w->began_us > w->o->all_us)) break;
        assert(schedule_due(&w->schedule) > 0 || w->begun > w->ended);
        if (!pool_wait(&w->pool)) break;
    }
    combined_end(w);
    while (w->reported < w->plan.n) report_next(w);
    w->summary->has_run = true;
    w->summary->runs = w->ended;
    w->summary->has_one_order =
        !w->usual.overlap && w->plan.n > 0 && w->summary->results[RESULT_NOT_REACHED] == w->plan.n;
    observe_gaps(&w->usual, &w->summary->gaps);
    recorder_add_summary(&w->recorder, w->summary);
}

static void nothing(int signal)
{
    (void)signal; /* the exit of a command interrupts poll() */
}

int explore(const struct explore_options *o, struct explore_summary *s, char **why)
{
    struct sigaction interrupts = {.sa_handler = nothing}, former;
    struct exploration w = {.o = o, .search = &searches[o->search], .summary = s, .began_us = clock_us()};
    *s = (struct explore_summary){.is_one_fault = o->only != NULL, .is_stepped = o->runner != NULL};
    w.recorder.file = o->recording;
    sigaction(SIGCHLD, &interrupts, &former);
    pool_open(&w.pool, o);
    w.search->observe(&w.usual, &w.pool);
    if (w.pool.exit == EXIT_DONE)
        make_plan(&w);
    else if (w.usual.has_failed)
        s->failure = xasprintf("%.*s", SLICE_ARG(bytes_slice(&w.usual.output)));
    if (w.pool.exit == EXIT_DONE) {
        o->to.planned(o->to.arg, &w.plan, w.estimate_us, bytes_slice(&w.usual.output));
        recorder_begin(&w.recorder, o, &w.usual, w.plan.requests);
        try_faults(&w);
    }
    *why = w.pool.why;
    int exit = w.pool.exit != EXIT_DONE ? w.pool.exit : summary_exit(o, s, why);
    s->fault_us[POINT_NONE] += w.usual.took_us;
    pool_close(&w.pool);
    observation_free(&w.usual);
    schedule_free(&w.schedule);
    plan_clear(&w.plan);
    map_free(&w.symptoms);
    patience_free(&w.patience);
    free(w.outcomes);
    free(w.combined);
    sigaction(SIGCHLD, &former, NULL);
    s->took_us = clock_us() - w.began_us;
    return exit;
}

void explore_summary_free(struct explore_summary *s)
{
    gaps_free(&s->gaps);
    free(s->failure);
}
