/* Faults that last for a whole run. */
#include "tests/sim/sim_lasting.h"

#include <inttypes.h>

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_quorum.h"
#include "tests/sim/sim_recovery.h"
#include "tests/sim/sim_run.h"

/* Sets the limits so that a disk can be too slow for a write, but fast enough to establish an epoch. */
static void choose_slow_leader(struct sim_plan *p, struct rnd *r)
{
    p->lasting = rnd_below(r, 2) == 0 ? LASTING_SLOW_LINKS : LASTING_NEEDED_DISK;
    p->sync_limit = 10;
    p->init_limit = 45;
    p->connect_timeout_us = SECONDS(2);
    p->think_us = MS(300);
    p->fault_from_us = SECONDS(2);
    p->fault_to_us = SECONDS(p->lasting == LASTING_SLOW_LINKS ? 100 : 70);
}

void lasting_choose(struct sim_plan *p, uint64_t seed, bool always)
{
    struct rnd r = {hash_u64(seed ^ 0x6c617374696e67)};
    if ((rnd_below(&r, 8) != 0 && !always) || p->changes || p->hermits) return;

    bool healthy[SERVERS_MAX];
    for (int i = 0; i < SERVERS_MAX; i++) healthy[i] = true;
    for (int tries = 1 + (int)rnd_below(&r, (uint64_t)p->voters); tries > 0; tries--) {
        int i = (int)rnd_below(&r, (uint64_t)p->voters);
        healthy[i] = false;
        if (sim_is_quorum(p, healthy))
            p->impaired |= 1u << i;
        else
            healthy[i] = true;
    }
    if (p->impaired == 0) return;

    /* The run must be longer than the bound. A short tick and a light load keep it cheap. */
    p->faults = 0;
    p->gaps = p->loses_majority = false;
    p->session_ms = p->session_ms / p->tick_ms * 100;
    p->tick_ms = 100;
    p->snap_count = 500;
    p->think_us = MS(60);
    p->fault_to_us = p->fault_from_us + SECONDS(30);
    if (rnd_below(&r, 4) == 0 && p->n_groups == 0) choose_slow_leader(p, &r);
}

static void slow_down(struct sim_server *s)
{
    struct world *w = s->world;
    s->disk.extra_us = world_below(w, 2 * w->plan.init_limit * MS(w->plan.tick_ms));
    trace_server(s, "needs %" PRId64 " ms more for each fsync", s->disk.extra_us / 1000);
}

static void cut_some_links(struct sim_server *s)
{
    struct world *w = s->world;
    for (int i = 0; i < w->n_servers; i++) {
        if (i == s->index || world_once_in(w, 3)) continue;
        bool out = !world_once_in(w, 4), in = !out || !world_once_in(w, 3);
        if (out) cut_set(w, s->index, i, true);
        if (in) cut_set(w, i, s->index, true);
        trace_server(s, "cannot %s zoo%d", out ? "send to" : "receive from", i + 1);
        if (out && in) trace_server(s, "cannot receive from zoo%d", i + 1);
    }
}

static void impair(struct sim_server *s)
{
    struct world *w = s->world;
    switch (world_below(w, 7)) {
    case 0:
        trace_server(s, "stays frozen");
        server_pause(s, w->plan.fault_to_us);
        break;
    case 1:
        trace_server(s, "has a full disk");
        s->disk.failing_until = w->plan.fault_to_us;
        break;
    case 2:
    case 3: slow_down(s); break;
    case 4:
    case 5: cut_some_links(s); break;
    default: slow_down(s); cut_some_links(s);
    }
}

/* A crashed leader restarts at once or after a while. In the second case, the others need not be a quorum. */
static void topple(struct sim_server *leader)
{
    struct world *w = leader->world;
    if (world_once_in(w, 2)) {
        trace_server(leader, "is to step down");
        server_step(leader, &(struct event){.type = EV_STEP_DOWN});
        server_end_iteration(leader);
        return;
    }
    server_kill(leader);
    timer_set(w, &leader->restart, w->now + (world_once_in(w, 2) ? MS(1) : world_below(w, 2 * leader_bound_us(w))));
}

static void impair_minority(struct world *w)
{
    for (int i = 0; i < w->n_servers; i++)
        if (w->plan.impaired >> i & 1) impair(&w->servers[i]);

    while (!w->violation && w->now < w->plan.fault_to_us) {
        int64_t next = w->now + MS(100) + world_below(w, SECONDS(4));
        world_run(w, next < w->plan.fault_to_us ? next : w->plan.fault_to_us);
        struct sim_server *leader = world_server(w, check_leader(w));
        if (!leader || server_is_paused(leader)) continue;
        if (zxid_epoch(w->leaderless.committed) == leader->disk.current_epoch) topple(leader);
    }
}

static void cut_link(struct sim_server *s, int other)
{
    trace_server(s, "has no link to zoo%d", other + 1);
    cut_set(s->world, s->index, other, true);
    cut_set(s->world, other, s->index, true);
}

/* Takes a server out of the ensemble without closing its connections. */
static void silence(struct sim_server *s)
{
    struct world *w = s->world;
    if (world_once_in(w, 2)) {
        trace_server(s, "stays frozen");
        server_pause(s, w->plan.fault_to_us);
        return;
    }
    for (int i = 0; i < w->n_servers; i++)
        if (i != s->index) cut_link(s, i);
}

/* A round trip takes 70 to 90 % of syncLimit. */
static void slow_down_links(struct world *w)
{
    int64_t packet_us = w->plan.sync_limit * MS(w->plan.tick_ms) * (35 + world_below(w, 11)) / 100;
    int64_t lag_us = packet_us - w->plan.net_base_us - w->plan.net_jitter_us;
    trace_line(w, "world", "each packet between servers needs %" PRId64 " ms more", lag_us / 1000);
    for (int from = 0; from < w->n_servers; from++)
        for (int to = 0; to < w->n_servers; to++) w->lag_us[from][to] = from == to ? 0 : lag_us;
}

static void impair_leader(struct sim_server *leader)
{
    struct world *w = leader->world;
    struct sim_plan *p = &w->plan;
    bool has_slow_links = p->lasting == LASTING_SLOW_LINKS;

    /* The leader loses each follower that its quorum can spare, so each commit needs its disk. */
    p->impaired = has_slow_links ? 1u << leader->index : 0;
    for (int k = 1; k <= (p->voters - 1) / 2; k++) {
        struct sim_server *spare = &w->servers[(leader->index + k) % p->voters];
        if (has_slow_links) {
            cut_link(leader, spare->index);
        } else {
            silence(spare);
            p->impaired |= 1u << spare->index;
        }
    }
    if (has_slow_links) slow_down_links(w);

    leader->disk.extra_us = (p->sync_limit + 2 + world_below(w, p->sync_limit / 2)) * MS(p->tick_ms);
    trace_server(leader, "needs %" PRId64 " ms more for each fsync", leader->disk.extra_us / 1000);
    world_run(w, p->fault_to_us);
}

void lasting_run(struct world *w)
{
    world_run(w, w->plan.fault_from_us);
    if (w->plan.lasting == LASTING_MINORITY) {
        impair_minority(w);
        return;
    }
    run_until(w, all_serve, patience(w), "an ensemble without faults serves");
    if (!w->violation) impair_leader(world_server(w, check_leader(w)));
}
