/* Starts, advances and ends the runs in their slots. */
#include "launcher/tools/explore/run/pool.h"

#include <assert.h>
#include <poll.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/system/exits.h"
#include "launcher/terminal/progress.h"
#include "launcher/tools/explore/run/child_order.h"
#include "os/clock.h"

enum {
    TICK_MS = 5,             /* the exit of a command ends the wait earlier */
    MEASURE_US = 300 * 1000, /* the interval between two measurements of the load */
};

void pool_open(struct pool *p, const struct explore_options *o)
{
    /* One slot more, in which the ensemble of the next run starts while the others run. */
    *p = (struct pool){.o = o, .jobs = o->jobs, .n_slots = (size_t)(o->jobs + o->idle_jobs + o->spare_jobs) + 1};
    p->setup = o->setup;
    if (child_order_turn_off(o->setup.ensemble, &p->newest_first)) p->setup.ensemble = &p->newest_first;
    p->first = p->last = load_now();
    p->slots = xcalloc(p->n_slots, sizeof *p->slots);
}

void pool_close(struct pool *p)
{
    for (size_t i = 0; i < p->n_slots; i++)
        if (p->slots[i].used) run_free(&p->slots[i].run);
    free(p->slots);
    own_ensembles_await();
    setting_map_free(&p->newest_first.topology.settings);
}

bool pool_use_apache_order(struct pool *p)
{
    bool changes = p->setup.ensemble == &p->newest_first;
    p->setup.ensemble = p->o->setup.ensemble;
    return changes;
}

void pool_fail(struct pool *p, int exit, char *why)
{
    assert(exit != EXIT_DONE);
    if (p->exit != EXIT_DONE) {
        free(why);
        return;
    }
    p->exit = exit;
    p->why = why;
}

static bool is_going(const struct pool_slot *s)
{
    return s->used && s->run.state == RUN_GOING;
}

/* Returns the number of running commands that count against `jobs`. */
static long count_busy(const struct pool *p)
{
    long going = 0, idle = 0;
    for (const struct pool_slot *s = p->slots; s < p->slots + p->n_slots; s++) {
        going += is_going(s);
        idle += is_going(s) && p->jobs > 1 && idle < p->o->idle_jobs && run_is_idle(&s->run);
    }
    return going - idle;
}

/* After a fault, many clients wait for a timer of several seconds. Further runs use that time. */
static void measure_load(struct pool *p)
{
    if (p->o->spare_jobs == 0 || clock_us() - p->last.at_us < MEASURE_US) return;
    struct load now = load_now();
    p->spare = load_spare_processors(&p->first, &p->last, &now, processors_usable());
    p->last = now;
}

/* Returns the number of runs that may start now. */
static long count_free(const struct pool *p)
{
    long free_jobs = p->jobs - count_busy(p);
    return free_jobs > 0 ? free_jobs : p->jobs > 1 ? p->spare : 0;
}

/* Starts ensembles for the runs that are due. */
static void boot_all(struct pool *p, size_t due)
{
    size_t ready = 0, most = (size_t)count_free(p) + 1;
    for (size_t i = 0; i < p->n_slots; i++) ready += p->slots[i].used && p->slots[i].run.state < RUN_GOING;
    for (size_t i = 0; i < p->n_slots && ready < most && ready < due; i++) {
        if (p->slots[i].used) continue;
        p->slots[i] = (struct pool_slot){.used = true};
        char *why = NULL;
        if (!run_boot(&p->slots[i].run, &p->setup, &why)) pool_fail(p, EXIT_NO_ENSEMBLE, why);
        ready++;
    }
}

static void advance(struct pool *p, struct run *r)
{
    const struct test_runner *runner = p->o->runner;
    bool hung = run_hangs(r);
    run_step(r);
    if (runner && r->state == RUN_GOING) {
        if (run_hangs(r) && !hung) runner->hang(runner->arg, r);
        if (!runner->poll(runner->arg, r)) pool_fail(p, EXIT_INTERRUPTED, NULL);
    }
    if (r->state == RUN_BROKEN)
        pool_fail(p, EXIT_NO_ENSEMBLE, r->error ? xasprintf("an ensemble failed: %s", r->error) : NULL);
}

void pool_step(struct pool *p, const struct pool_work *work)
{
    const struct test_runner *runner = p->o->runner;
    for (struct pool_slot *s = p->slots; s < p->slots + p->n_slots; s++) {
        if (s->used) advance(p, &s->run);
        if (!s->used || s->run.state != RUN_OVER) continue;
        work->take(work->arg, s);
        run_free(&s->run);
        s->used = false;
    }
    measure_load(p);
    long free_jobs = count_free(p);
    boot_all(p, work->due(work->arg));
    for (struct pool_slot *s = p->slots; s < p->slots + p->n_slots; s++) {
        if (!s->used || s->run.state != RUN_READY || free_jobs == 0 || work->due(work->arg) == 0) continue;
        work->start(work->arg, s);
        if (runner && is_going(s)) runner->begin(runner->arg, &s->run);
        free_jobs--;
        p->spare -= p->spare > 0;
    }
}

bool pool_wait(struct pool *p)
{
    const struct test_runner *runner = p->o->runner;
    struct pollfd answer = {runner ? runner->fd : -1, POLLIN, 0};
    if (interrupted()) pool_fail(p, EXIT_INTERRUPTED, NULL);
    if (p->exit == EXIT_DONE) poll(&answer, runner && count_busy(p) > 0, TICK_MS);
    return p->exit == EXIT_DONE;
}
