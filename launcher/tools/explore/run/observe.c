/* Runs the command without a fault, and derives the baseline and the limits from these runs. */
#include "launcher/tools/explore/run/observe.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "base/xalloc.h"
#include "launcher/system/exits.h"
#include "launcher/testing/output/test_output.h"
#include "launcher/tools/explore/judge/aliases.h"
#include "launcher/tools/explore/plan/races.h"
#include "launcher/tools/explore/run/child_order.h"
#include "os/process/loan.h"

enum {
    SILENT_TIMES = 10,             /* a run hangs after this multiple of the longest silence without a fault, */
    START_TIMES = 4,               /* plus this multiple of the time until the first request, */
    SILENT_LEAST_US = 2 * 1000000, /* but at least after this time: clients pause before they reconnect */
    STALL_TIMES = 3,               /* a pause is a stall after this multiple of the longest silence, */
    STALL_LEAST_US = 5 * 1000000,  /* but at least after this time: Curator needs up to 3 s to reconnect */
    REPEATS_TIMES = 3,             /* a request is no progress after this multiple of the most frequent one, */
    REPEATS_MORE = 10,             /* and this number */
    SETTLE_TIMES = 3, /* a client has reacted to a fault if it is silent for this multiple of its longest silence */
    SETTLE_LEAST_US = 500 * 1000,
    SETTLE_MOST_US = 1200 * 1000, /* Curator postpones requests by a second */
    LONG_TIMES = 10,              /* the same for the whole duration of a run */
    LONG_LEAST_US = 60 * 1000000,
    TURN_TIMES = 3, /* the next session continues after this multiple of the longest pause between requests, */
    TURN_LEAST_US = 30 * 1000,
    TURN_MOST_US = 500 * 1000,
};

static int64_t within(int64_t n, int64_t least, int64_t most)
{
    return n < least ? least : n > most ? most : n;
}

/* --- running --- */

/* Some of the runs of an observation. */
struct series {
    struct observation *x;
    size_t next, end, over;
    const struct point *second; /* the point of the second run, or NULL */
};

static size_t series_due(void *arg)
{
    const struct series *s = arg;
    return s->end - s->next;
}

static void series_start(void *arg, struct pool_slot *slot)
{
    struct series *s = arg;
    size_t at = slot->task.points[0] = s->next++;
    slot->run.order = s->x->order;
    slot->run.limits = s->x->limits;
    /* A restarted service has another pid, so these runs must show which names and data contain it. */
    slot->run.shifts_pids = at == 1;
    slot->run.starts_twice = at == USUAL_RUNS;
    slot->run.notes_ports = s->x->seeks_ports && at < USUAL_RUNS;
    run_start(&slot->run, at == 1 ? s->second : NULL);
}

static void series_take(void *arg, struct pool_slot *slot)
{
    struct series *s = arg;
    struct run *kept = &s->x->runs[slot->task.points[0]];
    run_free(kept);
    *kept = slot->run;
    slot->run = (struct run){0};
    s->x->took_us += kept->ended_us - kept->began_us;
    s->over++;
}

/* Fills n of the runs, from `first` on. Returns the first of all these and the earlier ones that has failed, or NULL.
 */
static const struct run *run_series(struct observation *x, struct pool *p, size_t first, size_t n,
                                    const struct point *second)
{
    struct series s = {x, first, first + n, 0, second};
    while (p->exit == EXIT_DONE && s.over < n) {
        pool_step(p, &(struct pool_work){&s, series_due, series_start, series_take});
        if (s.over < n) pool_wait(p);
    }
    for (size_t i = 0; i < first + n && p->exit == EXIT_DONE; i++)
        if (x->runs[i].exit != 0) return &x->runs[i];
    return NULL;
}

/* --- the results --- */

static void refuse_failure(struct pool *p, const struct run *r)
{
    struct error_text e = error_text_find(run_output(r));
    if (r->has_spawned)
        pool_fail(p, EXIT_REFUSED, xstrdup(LOAN_NO_SERVICES));
    else if (r->late)
        pool_fail(
            p, EXIT_REFUSED,
            xstrdup(
                "even without a fault, the command does not exit within the time limit; --timeout changes the limit"));
    else
        pool_fail(p, EXIT_REFUSED,
                  xasprintf("the %s fails without a fault, with exit code %d: %.*s%s",
                            r->service_failed ? "service" : "command", r->exit, SLICE_ARG(e.headline), run_advice(r)));
}

static void derive_limits(struct observation *x, const struct explore_options *o)
{
    int64_t quiet = 0, start = 0, longest = 0, nth = 0;
    for (const struct run *r = x->runs; r < x->runs + USUAL_RUNS; r++) {
        if (r->quiet_us > quiet) quiet = r->quiet_us;
        if (r->start_us > start) start = r->start_us;
        if (r->ended_us - r->began_us > longest) longest = r->ended_us - r->began_us;
        x->run_us += (r->ended_us - r->began_us) / USUAL_RUNS;
    }
    for (const struct request_log *l = x->baseline.logs; l < x->baseline.logs + USUAL_RUNS; l++)
        for (size_t i = 0; i < l->n; i++)
            if (!l->list[i].polls && l->list[i].nth > nth) nth = l->list[i].nth;
    x->order.settle_us = within(SETTLE_TIMES * (quiet > start ? quiet : start), SETTLE_LEAST_US, SETTLE_MOST_US);
    /* A new process may pause as long as a usual one before it looks at the znodes of the old session. */
    x->restart_settle_us = within(quiet + quiet / 2, x->order.settle_us, INT64_MAX);
    x->limits.nth_most = REPEATS_TIMES * nth + REPEATS_MORE;
    x->limits.silent_us = within(SILENT_TIMES * quiet + START_TIMES * start, SILENT_LEAST_US, INT64_MAX);
    x->baseline.pause_most_us = within(STALL_TIMES * quiet, STALL_LEAST_US, INT64_MAX);
    x->limits.total_us = o->run_us ? o->run_us : within(LONG_TIMES * longest, LONG_LEAST_US, INT64_MAX);
}

/* Returns the processor time of all processes that have ended. */
static int64_t children_cpu_us(void)
{
    struct rusage used = {0};
    getrusage(RUSAGE_CHILDREN, &used);
    return (int64_t)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000 + used.ru_utime.tv_usec +
           used.ru_stime.tv_usec;
}

void observe_control(struct observation *x, struct run *r)
{
    struct baseline *usual = &x->baseline;
    usual->contents = xrealloc(usual->contents, (usual->n_contents + 1) * sizeof *usual->contents);
    usual->contents[usual->n_contents++] = r->contents;
    r->contents = (struct contents){0};
}

/* Returns true if the application works outside the marked tests, which send no request. */
static bool works_outside_marks(const struct request_log *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (!l->list[i].in_fixture) return false;
    return true;
}

/* Makes the baseline from the runs. failed: the one that has failed, or NULL. */
static void conclude(struct observation *x, struct pool *p, const struct run *failed)
{
    struct baseline *usual = &x->baseline;
    struct slice output = run_output(failed ? failed : &x->runs[0]);
    bytes_put(&x->output, output.p, (size_t)output.len);
    x->has_failed = failed != NULL;
    if (failed) refuse_failure(p, failed);
    if (p->exit == EXIT_DONE && request_log_requests(&x->runs[0].log) == 0)
        pool_fail(p, EXIT_REFUSED, xasprintf("the command sends no request to ZooKeeper%s", run_advice(&x->runs[0])));
    if (p->exit != EXIT_DONE) return;
    for (struct run *r = x->runs; r < x->runs + USUAL_RUNS; r++) {
        usual->logs[usual->n_logs++] = r->log;
        r->log = (struct request_log){0};
        observe_control(x, r);
    }

    for (const struct request_log *l = usual->logs; l < usual->logs + USUAL_RUNS; l++)
        x->limits.ignores_marks |= l->phase == PHASE_IGNORED || works_outside_marks(l);
    for (size_t i = 0; i < USUAL_RUNS && x->limits.ignores_marks; i++) request_log_ignore_marks(&usual->logs[i]);
    x->has_open_marks = !p->o->runner && usual->logs[0].phase == PHASE_TEARDOWN;
    if (!p->o->runner) baseline_read_marks(usual);

    x->order.aliases = x->aliases = aliases_learn(usual->logs, usual->n_logs);
    for (size_t i = 0; i < usual->n_contents; i++) contents_rename(&usual->contents[i], slice_str(x->aliases));
    usual->ignored = p->o->ignored;
    usual->is_strict = p->o->setup.is_strict;
    usual->is_test = p->o->runner || usual->logs[0].phase != PHASE_UNMARKED || test_output_has_summary(output);
    x->cpu_us = children_cpu_us() / USUAL_RUNS;
    derive_limits(x, p->o);
}

static void begin(struct observation *x, const struct explore_options *o)
{
    x->limits = (struct run_limits){.total_us = o->run_us ? o->run_us : LONG_LEAST_US};
    x->order = (struct send_order){.aliases = ""};
}

/* --- the kinds of observations --- */

/* Repeats the runs one after the other. disturbed: one of the overlapping runs that has failed, or NULL. */
static const struct run *run_alone(struct observation *x, struct pool *p, const struct run *disturbed)
{
    struct slice headline = disturbed ? error_text_find(run_output(disturbed)).headline : SLICE_NULL;
    char *error =
        disturbed && disturbed->late ? xstrdup("it exceeds --timeout") : xasprintf("%.*s", SLICE_ARG(headline));
    p->jobs = 1;
    const struct run *failed = run_series(x, p, 0, 1, NULL);
    if (disturbed && !failed && p->exit == EXIT_DONE) p->o->to.alone(p->o->to.arg, slice_str(error));
    free(error);
    return failed ? failed : run_series(x, p, 1, USUAL_RUNS - 1, NULL);
}

/* Runs at the same time are faster. If the command fails only then, or has a fixed port, the runs follow each other. */
static const struct run *run_usual(struct observation *x, struct pool *p)
{
    long jobs = p->jobs = p->o->jobs;
    begin(x, p->o);
    x->overlap = true;
    x->seeks_ports = jobs > 1 && !p->o->setup.sandbox;
    const struct run *failed = jobs > 1 ? run_series(x, p, 0, USUAL_RUNS, NULL) : NULL;
    bool seeks_port = jobs > 1 && !failed && p->exit == EXIT_DONE && runs_may_share_port(x->runs, USUAL_RUNS);
    if (jobs == 1 || failed || seeks_port) failed = run_alone(x, p, failed);
    if (!failed && p->exit == EXIT_DONE) {
        if (seeks_port && !runs_fixed_port(x->runs, USUAL_RUNS)) p->jobs = jobs;
        runs_print_notes(x->runs, USUAL_RUNS, p->jobs < jobs);
    }
    return failed;
}

/* The data of these runs are right in any order of the sessions. Earlier runs only measure the pauses between requests,
 * because a race can make them fail. The second run begins with another session. */
static const struct run *run_in_turns(struct observation *x, struct pool *p)
{
    struct point second = {.nth = 1, .fault = POINT_LATE};
    int64_t gap_us = 0;
    begin(x, p->o);
    run_series(x, p, 0, USUAL_RUNS, NULL);
    for (const struct run *r = x->runs; r < x->runs + USUAL_RUNS; r++) {
        if (r->log.gap_us > gap_us) gap_us = r->log.gap_us;
        x->overlap = x->overlap || request_log_overlaps(&r->log);
    }
    x->order.turns_us = within(TURN_TIMES * gap_us, TURN_LEAST_US, TURN_MOST_US);
    if (x->runs[0].log.n > 0) second.name = xstrdup(x->runs[0].log.list[0].name);
    const struct run *failed = run_series(x, p, 0, USUAL_RUNS, second.name ? &second : NULL);
    x->runs[1].point = NULL;
    point_free(&second);
    return failed;
}

/* A command that fails may assume Apache's order of children. If one run passes with that order, all runs use it.
 * run_all: fills the runs, and returns the first one that has failed, or NULL. */
static void observe(struct observation *x, struct pool *p,
                    const struct run *(*run_all)(struct observation *x, struct pool *p))
{
    const struct run *failed = run_all(x, p);
    if (failed && child_order_is_visible(&failed->log) && pool_use_apache_order(p)) {
        failed = run_series(x, p, 0, 1, NULL);
        if (!failed) failed = run_all(x, p);
        if (!failed && p->exit == EXIT_DONE) child_order_print_note();
    }
    conclude(x, p, failed);
}

void observe_usual(struct observation *x, struct pool *p)
{
    observe(x, p, run_usual);
}

void observe_in_turns(struct observation *x, struct pool *p)
{
    observe(x, p, run_in_turns);
}

/* A service is made to be started again, and does not exit, so it needs no such run. */
const char *observe_restart(struct observation *x, struct pool *p)
{
    const struct run_setup *setup = &p->o->setup;
    struct run *twice = &x->runs[USUAL_RUNS];
    if (setup->service || (setup->command && setup->until)) return NULL;
    if (!setup->command) return "the test runs inside the test framework's own process";
    run_series(x, p, USUAL_RUNS, 1, NULL);
    if (p->exit != EXIT_DONE) return NULL;
    if (run_hangs(twice)) return "the command hangs if it is started twice on the same data";
    if (twice->exit != 0) return "the command fails if it is started twice on the same data";
    if (run_restarts_empty(twice, &x->runs[0]))
        return "the command starts its own server, which would be empty after a restart";
    x->baseline.twice = xmalloc(sizeof *x->baseline.twice);
    *x->baseline.twice = run_take_evidence(twice);
    return NULL;
}

void observe_gaps(const struct observation *x, struct gaps *gaps)
{
    baseline_add_gaps(&x->baseline, gaps);
    if (x->baseline.has_unmarked_end)
        gaps_add(gaps, GAP_OPEN_MARKS, "a znode is created after the last mark");
    else if (x->has_open_marks && gaps->of[GAP_FIXTURE].n > 0)
        gaps_add(gaps, GAP_OPEN_MARKS, "the marks end in a teardown");
    run_add_gaps(&x->runs[0], gaps);
}

void observation_free(struct observation *x)
{
    for (size_t i = 0; i <= USUAL_RUNS; i++) run_free(&x->runs[i]);
    baseline_free(&x->baseline);
    free(x->aliases);
    bytes_free(&x->output);
}
