/* A change of the members by rolling restarts. */
#include "tests/sim/sim_rolling.h"

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_members.h"
#include "tests/sim/sim_quorum.h"

void rolling_choose(struct sim_plan *p, uint64_t seed, bool always)
{
    struct rnd r = {hash_u64(seed ^ 0x726f6c6c696e67)};
    bool is_plain = !p->standalone && !p->changes && !p->hermits && p->n_groups == 0 && p->impaired == 0;
    if (!always && (!is_plain || rnd_below(&r, 16) != 0)) return;

    p->standalone = p->changes = p->hermits = p->gaps = p->loses_majority = false;
    p->spares = p->n_groups = 0;
    p->faults = p->impaired = 0;

    /* The highest id wins among equal histories, and a new server usually has it. */
    p->voters = 3 + (int)rnd_below(&r, 5);
    p->moving = rnd_below(&r, 3) != 0 ? p->voters : 1 + (int)rnd_below(&r, (uint64_t)p->voters);

    /* Equal latencies let an election repeat itself exactly. A light load leaves the histories equal. */
    if (rnd_below(&r, 2) == 0) p->net_jitter_us = 0;
    p->think_us = MS(200);
    p->snap_count = 500;
    p->fault_to_us = p->fault_from_us + SECONDS(30);
}

/* --- the state of the ensemble --- */

static bool works(const struct sim_server *s)
{
    return s->core && !server_is_paused(s);
}

/* Returns whether the working voters, except the moving one, are a quorum of both lists. */
static bool has_common_quorum(const struct world *w)
{
    bool in[SERVERS_MAX] = {false};
    for (int i = 0; i < w->plan.voters; i++) in[i] = works(&w->servers[i]) && w->servers[i].sid != w->plan.moving;
    return sim_is_quorum(&w->plan, in);
}

static struct sim_server *working_leader(struct world *w)
{
    for (int i = 0; i < w->plan.voters; i++) {
        struct sim_server *s = &w->servers[i];
        if (works(s) && zab_leading(core_zab(s->core)) && zab_serving(core_zab(s->core))) return s;
    }
    return NULL;
}

/* Waits for a leader, so that clients write between the steps. The votes may stay split until the next step. */
static void await_leader(struct world *w)
{
    int64_t until = w->now + SECONDS(2);
    while (!w->violation && w->now < until && has_common_quorum(w) && !working_leader(w)) world_run(w, w->now + MS(10));
}

/* --- the operator --- */

static void restart(struct sim_server *s, bool lists_all)
{
    struct world *w = s->world;
    server_kill(s);
    members_rewrite(s, lists_all ? 0 : w->plan.moving);
    world_run(w, w->now + world_below(w, MS(50)));
    server_boot(s);
}

/* Restarts, kills or freezes a server. */
static void take_step(struct world *w)
{
    struct sim_server *s = working_leader(w);
    if (!s || world_once_in(w, 2)) s = &w->servers[world_below(w, w->n_servers)];

    w->fault_count++;
    if (!works(s) || !has_common_quorum(w) || !world_once_in(w, 4)) {
        restart(s, s->sid == w->plan.moving || world_once_in(w, 2));
    } else if (world_once_in(w, 4)) {
        trace_server(s, "stays frozen");
        server_pause(s, w->plan.fault_to_us);
    } else {
        server_kill(s);
    }
}

void rolling_run(struct world *w)
{
    world_run(w, w->plan.fault_from_us);
    while (!w->violation && w->now < w->plan.fault_to_us) {
        take_step(w);
        world_run(w, w->now + world_below(w, MS(300)));
        await_leader(w);
    }

    for (int i = 0; i < w->n_servers; i++)
        if (w->servers[i].omitted != 0) restart(&w->servers[i], true);
}
