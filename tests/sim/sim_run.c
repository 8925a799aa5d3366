/* One run: boot, faults, healing, a quiet phase, and the final checks. */
#include "tests/sim/sim_run.h"
#include "tests/sim/sim_members.h"
#include "tests/sim/sim_quorum.h"

#include <inttypes.h>
#include <stdio.h>

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_lasting.h"
#include "tests/sim/sim_loss.h"
#include "tests/sim/sim_restarts.h"
#include "tests/sim/sim_rolling.h"

/* Prints the plan of the seed in the first lines of the trace. */
static void describe(struct world *w)
{
    const struct sim_plan *p = &w->plan;
    struct bytes kinds = {0};
    for (unsigned i = 0; i < FAULT_KINDS; i++)
        if (p->faults >> i & 1) bytes_printf(&kinds, " %s", fault_name(i));
    trace_line(w, "world", "seed %" PRIu64 ": %d voters, %d observers%s, %d clients; tick %d ms, init %d, sync %d",
               w->seed, p->voters, p->observers, p->standalone ? ", standalone" : "", p->clients, p->tick_ms,
               p->init_limit, p->sync_limit);
    trace_line(w, "world", "faults every %" PRId64 " ms%s:%.*s", p->fault_every_us / 1000,
               p->keep_quorum ? ", a quorum is kept" : "", kinds.len > 0 ? (int)kinds.len : 5,
               kinds.len > 0 ? (const char *)kinds.data : " none");
    bytes_free(&kinds);
    const struct request_limits *l = &p->requests;
    if (l->max > 0)
        trace_line(w, "world", "a server takes in %d requests at a time%s", l->max,
                   l->drop_stale && l->stale_connection ? "" : ", also those of closed connections");
    if (p->local)
        trace_line(w, "world", "sessions are their server's own%s", p->read_only ? ", reads need no quorum" : "");
    if (p->old_leaders) trace_line(w, "world", "deposed leaders keep their clients");
    if (p->wait_ms > 0) trace_line(w, "world", "elections and joins wait for %d ms", p->wait_ms);
    sim_quorum_describe(w);
    if (p->changes) trace_line(w, "world", "members change, %d are to spare", p->spares);
}

static void boot_all(struct world *w)
{
    for (int i = 0; i < w->n_servers; i++) {
        if (world_once_in(w, 2))
            timer_set(w, &w->servers[i].restart, w->now + world_below(w, MS(300)));
        else
            server_boot(&w->servers[i]);
    }
}

static bool all_connected(const struct world *w)
{
    for (int i = 0; i < w->n_clients; i++)
        if (w->clients[i]->state != CLIENT_READY) return false;
    return true;
}

static bool all_answered(const struct world *w)
{
    for (int i = 0; i < w->n_clients; i++)
        if (w->clients[i]->state != CLIENT_READY || w->clients[i]->n_ops > 0) return false;
    return true;
}

/* Checks after any loss of data that all servers finally serve the same data. */
static void expect_agreement(struct world *w)
{
    losses_mend(w);
    run_until(w, all_connected, patience(w), "clients of a healed ensemble have sessions");
    world_run(w, w->now + SECONDS(1));
    for (int i = 0; i < w->n_clients; i++) w->clients[i]->quiet = true;
    run_until(w, all_answered, patience(w), "every request of a healed ensemble is answered");
    run_until(w, losses_are_over, patience(w), "a quiet ensemble agrees");
}

static void expect_service(struct world *w)
{
    run_until(w, all_serve, patience(w), rule_name(RULE_SERVES_AGAIN));
    run_until(w, all_connected, patience(w), "clients of a healed ensemble have sessions");
    uint64_t before = w->acknowledged;
    int64_t from = w->now;
    while (!w->violation && w->acknowledged < before + 3) {
        if (w->now - from > patience(w))
            violation(w, "a healed ensemble acknowledges writes", "%s", "none came through");
        world_run(w, w->now + MS(20));
    }
    /* The only remaining effects of the faults are sessions without a client, which expire within this time. */
    world_run(w, w->now + 3 * MS(w->plan.session_ms) + 4 * MS(w->plan.tick_ms));
    w->strict = true;
    work_burst(w);
    world_run(w, w->now + 2 * MS(w->plan.session_ms));
}

/* Checks that exactly the sessions of the connected clients exist. */
static void expect_sessions(struct world *w)
{
    size_t want = 0;
    for (int i = 0; i < w->n_clients; i++) {
        const struct sim_client *c = w->clients[i];
        const struct model_session *s = model_session(check_model(w), c->session);
        if (c->state != CLIENT_READY || (w->plan.local && !s)) continue;
        want++;
        if (!s || s->closed != 0)
            violation(w, "sessions live while they are heard", "client%d's session 0x%" PRIx64 " is gone", i + 1,
                      (uint64_t)c->session);
    }
    if (!w->violation && model_sessions(check_model(w)) != want)
        violation(w, "sessions end when they are not heard", "%zu live, %zu clients are connected",
                  model_sessions(check_model(w)), want);
}

static void expect_quiet(struct world *w)
{
    for (int i = 0; i < w->n_clients; i++) w->clients[i]->quiet = true;
    run_until(w, all_answered, patience(w), "every request of a healed ensemble is answered");
    run_until(w, check_is_idle, patience(w), "a quiet ensemble agrees");
    if (w->violation) return;
    check_trees(w);
    world_run(w, w->now + 2 * MS(w->plan.session_ms));
    expect_sessions(w);
}

/* Checks that containers without children and expired TTL znodes are deleted. */
static void expect_reaped(struct world *w)
{
    int64_t late = 2 * (int64_t)w->plan.reap_ms;
    world_run(w, w->now + 2 * MS(late));
    const struct sim_server *leader = world_server(w, check_leader(w));
    if (w->violation || !leader) return;
    const char *path = model_overdue(check_model(w), server_wall_ms(leader) - late);
    if (path) violation(w, "a znode goes when its time has passed", "%s is still there", path);
}

/* Ends half of the clients, in either way. Their sessions and ephemeral znodes must disappear, and nothing else. */
static void expect_expiry(struct world *w)
{
    if (w->violation) return;
    for (int i = 0; i < w->n_clients; i++) {
        if (!world_once_in(w, 2)) continue;
        if (world_once_in(w, 2))
            sim_client_close(w->clients[i]);
        else
            sim_client_vanish(w->clients[i]);
    }
    world_run(w, w->now + 2 * MS(w->plan.session_ms) + 6 * MS(w->plan.tick_ms) + SECONDS(1));
    run_until(w, check_is_idle, patience(w), "a quiet ensemble agrees");
    if (w->violation) return;
    expect_sessions(w);
    check_trees(w);
    expect_reaped(w);
}

static struct sim_plan choose_plan(uint64_t seed, const struct run_options *options)
{
    if (options->restarts) return restarts_plan(seed);

    struct sim_plan plan = plan_of(seed);
    plan.tap = !options->no_tap;
    if (disk_driver) disk_driver->choose(&plan, seed);
    members_choose(&plan, seed, options->members);
    losses_choose(&plan, seed);
    lasting_choose(&plan, seed, options->lasting);
    rolling_choose(&plan, seed, options->rolling);
    return plan;
}

static void run_faults_and_heal(struct world *w)
{
    if (w->plan.impaired != 0) lasting_run(w);
    if (w->plan.moving != 0) rolling_run(w);
    world_run(w, w->plan.fault_to_us);
    faults_end(w);
    if (w->adrift) {
        expect_agreement(w);
    } else {
        trials(w);
        expect_service(w);
        expect_quiet(w);
        expect_expiry(w);
    }
}

bool run_seed(uint64_t seed, const struct run_options *options, struct run_report *report)
{
    const struct sim_plan plan = choose_plan(seed, options);
    struct world *w = world_new(seed, &plan, (struct trace){.mode = options->trace});
    history_begin(w);
    describe(w);
    boot_all(w);
    faults_start(w);
    for (int i = 0; i < w->n_clients; i++) sim_client_start(w->clients[i]);
    if (options->restarts)
        restarts_run(w);
    else
        run_faults_and_heal(w);
    history_judge(w);
    bool good = !w->violation;
    *report = (struct run_report){.seed = seed,
                                  .totals = {.runs = 1,
                                             .violations = !good,
                                             .events = w->events,
                                             .transactions = check_count(w),
                                             .acknowledged = w->acknowledged,
                                             .reads = w->reads,
                                             .faults = w->fault_count,
                                             .simulated_us = w->now}};
    snprintf(report->broken, sizeof report->broken, "%s", good ? "" : w->violation);
    if (!good && options->trace == TRACE_KEEP) {
        size_t from = w->trace.count > TRACE_LINES ? w->trace.count - TRACE_LINES : 0;
        for (size_t i = from; i < w->trace.count; i++) puts(w->trace.lines[i % TRACE_LINES]);
    }
    struct trace kept = w->trace;
    w->trace = (struct trace){0};
    world_free(w);
    trace_free(&kept);
    return good;
}

void run_until(struct world *w, bool (*done)(const struct world *w), int64_t limit, const char *rule)
{
    int64_t from = w->now;
    while (!w->violation && !done(w)) {
        if (w->now - from > limit)
            unconditional(w, rule, "not within %" PRId64 " ms after all was healed", limit / 1000);
        else
            world_run(w, w->now + MS(20));
    }
}

bool all_serve(const struct world *w)
{
    for (int i = 0; i < w->n_servers; i++) {
        struct core_status st;
        if (!w->servers[i].core) return false;
        core_status(w->servers[i].core, &st);
        if (st.service != SERVICE_FULL) return false;
    }
    return check_leader(w) >= 0;
}

/* The limit is generous because elections have a back-off and timeouts are counted in ticks. */
int64_t patience(const struct world *w)
{
    return SECONDS(10) + 3 * (int64_t)(w->plan.init_limit + w->plan.sync_limit) * MS(w->plan.tick_ms) +
           2 * w->plan.connect_timeout_us;
}
