/* Trials: a quorum that recovers without the other servers, a leader that crashes while members change their roles, and
 * a member that returns with data that the majority has lost. */
#include "tests/sim/sim_run.h"

#include <inttypes.h>

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_link.h"
#include "tests/sim/sim_members.h"
#include "tests/sim/sim_quorum.h"
#include "tests/sim/sim_recovery.h"
#include "wire/proto.h"

/* --- only a quorum recovers --- */

/* Kills or isolates servers until each remaining voter is needed. The faults have just ended, so the remaining servers
 * are in any state of a recovery. sim_recovery.c checks the time until they have a leader. */
static void bare_quorum(struct world *w)
{
    bool stays[SERVERS_MAX];
    for (int i = 0; i < w->n_servers; i++) stays[i] = true;
    for (int n = 0, first = (int)world_below(w, w->n_servers); n < w->n_servers; n++) {
        struct sim_server *s = &w->servers[(first + n) % w->n_servers];
        stays[s->index] = false;
        stays[s->index] = !sim_is_quorum(&w->plan, stays);
        if (stays[s->index]) continue;
        trace_server(s, "stays away");
        if (world_once_in(w, 2)) server_kill(s);
        for (int i = 0; i < w->n_servers && s->core; i++) {
            cut_set(w, i, s->index, i != s->index);
            cut_set(w, s->index, i, i != s->index);
        }
    }
    for (int64_t until = w->now + 2 * leader_bound_us(w); w->now < until && !w->violation;) {
        world_run(w, w->now + MS(20));
        const struct sim_server *leader = world_server(w, check_leader(w));
        if (leader && stays[leader->index]) break;
    }
    cuts_heal(w);
    for (int i = 0; i < w->n_servers; i++) server_boot(&w->servers[i]);
}

/* --- an observer becomes a voter, and the leader dies --- */

static unsigned voters_now(const struct world *w)
{
    unsigned set = 0;
    for (int i = 0; i < w->n_servers; i++) set |= (unsigned)w->lineups[w->n_lineups - 1].votes[i] << i;
    return set;
}

static bool is_majority(unsigned of, unsigned set)
{
    return 2 * __builtin_popcount(of & set) > __builtin_popcount(of);
}

/* Requests these voters, and all other members as observers. Returns false while the operator is not connected or waits
 * for a reply. */
static bool ask(struct world *w, unsigned voters)
{
    struct sim_client *operator= w->clients[w->plan.clients];
    struct sim_request op = {.type = OP_RECONFIG, .n_subs = 1};
    if (operator->n_ops> 0) return false;
    members_whole(&op.subs[0], voters);
    return sim_client_request(operator, op);
}

/* Repeats the request until these are the voters, because it may be rejected while some of them are not
 * synchronised. */
static void make_voters(struct world *w, unsigned voters)
{
    int64_t until = w->now + patience(w);
    while (!w->violation && w->now < until) {
        if (voters_now(w) == voters && all_serve(w)) return;
        if (voters_now(w) != voters) ask(w, voters);
        world_run(w, w->now + MS(5));
    }
}

/* Returns a random element of the set. */
static int one_of(struct world *w, unsigned set)
{
    int skip = (int)world_below(w, __builtin_popcount(set));
    while (skip-- > 0) set &= set - 1;
    return __builtin_ctz(set);
}

static bool has_leader(const struct world *w)
{
    return check_leader(w) >= 0;
}

/* All other members are observers first, so that each new voter has joined as an observer. */
static void promotion(struct world *w)
{
    unsigned all = (1u << w->n_servers) - 1, before = voters_now(w);
    w->hush_until = INT64_MAX;
    make_voters(w, before ^ (1u << one_of(w, before))); /* any change makes all others observers */
    make_voters(w, before);
    if (w->violation || before == all || voters_now(w) != before || !has_leader(w)) return;
    struct sim_server *leader = world_server(w, check_leader(w));
    unsigned promoted = 1u << one_of(w, all & ~before), after = before | promoted, left = all & ~(1u << leader->index);
    bool needed = !is_majority(after, left & ~promoted); /* the promoted members are needed for a quorum of the next
                                                          * voters without the leader */
    if (!needed || world_once_in(w, 2)) after &= ~(1u << one_of(w, before));
    if (!is_majority(before, left) || !is_majority(after, left)) return;
    trace_server(leader, "is to die while the voters change from %x to %x", before, after);
    while (!w->violation && !ask(w, after)) world_run(w, w->now + MS(1));
    server_kill_midway(leader, 1 + (int)world_below(w, 20), SECONDS(100000));
    world_run(w, w->now + MS(w->plan.tick_ms));
    server_kill(leader);
    run_until(w, has_leader, patience(w), "quorums of the former and of the next voters find a leader");
    server_boot(leader);
    run_until(w, all_serve, patience(w), rule_name(RULE_SERVES_AGAIN));
}

/* --- a member has what the others lost --- */

static bool is_quorum_without(const struct world *w, const struct sim_server *old)
{
    bool others[SERVERS_MAX];
    for (int i = 0; i < w->n_servers; i++) others[i] = &w->servers[i] != old;
    return sim_is_quorum(&w->plan, others);
}

static void write_some(struct world *w)
{
    uint64_t before = w->acknowledged;
    int64_t from = w->now;
    while (!w->violation && w->acknowledged < before + 3) {
        if (w->now - from > patience(w)) violation(w, "a majority acknowledges writes", "%s", "none came through");
        world_run(w, w->now + MS(20));
    }
}

/* Lets the leader step down until the ensemble has at least this epoch. */
static void reach_epoch(struct world *w, int64_t epoch)
{
    int64_t until = w->now + patience(w);
    while (!w->violation && w->now < until) {
        struct sim_server *leader = world_server(w, check_leader(w));
        struct core_status st = {.epoch = -1};
        if (leader) core_status(leader->core, &st);
        if (st.epoch >= epoch) return;
        if (leader) {
            until = w->now + patience(w); /* The limit applies to each election. */
            server_step(leader, &(struct event){.type = EV_STEP_DOWN});
            server_end_iteration(leader);
        }
        world_run(w, w->now + MS(5));
    }
}

/* Continues until the new history has a transaction with the last zxid of the old member, so that only its content
 * shows that the histories differ. */
static void meet(struct world *w, const struct sim_server *old)
{
    const struct sim_log *log = &old->disk.log;
    int64_t last = log->n > 0 ? log->at[log->n - 1].zxid : 0, until = w->now + patience(w);
    reach_epoch(w, zxid_epoch(last));
    while (!w->violation && w->now < until && check_last(w) < last) world_run(w, w->now + MS(20));
}

/* The other servers lose all data and continue; then this one returns. Transactions that they have acknowledged
 * meanwhile must stay. If `meets` is true, the old and the new history have transactions with the same zxids. */
static void old_member(struct world *w, bool meets)
{
    struct sim_server *old = &w->servers[world_below(w, w->n_servers)];
    if (w->violation || !is_quorum_without(w, old)) return;
    if (meets) { /* the last epoch of the old history is short */
        struct core_status st;
        core_status(old->core, &st);
        reach_epoch(w, st.epoch + 1);
        write_some(w);
    }
    trace_server(old, "is to return with what the others lose");
    for (int i = 0; i < w->n_servers; i++) {
        server_kill(&w->servers[i]);
        if (&w->servers[i] != old) disk_wipe(&w->servers[i]);
    }
    world_begin_anew(w);
    for (int i = 0; i < w->n_servers; i++)
        if (&w->servers[i] != old) server_boot(&w->servers[i]);
    run_until(w, has_leader, patience(w), "a majority without data serves");
    write_some(w);
    if (meets) meet(w, old);
    world_run(w, w->now + world_below(w, SECONDS(2)));
    old->foreign = true;
    server_boot(old);
    for (int64_t until = w->now + patience(w); old->foreign && !old->refused && w->now < until && !w->violation;)
        world_run(w, w->now + MS(5));
    for (int64_t left = world_below(w, 4); left > 0 && !w->violation; left--) {
        world_run(w, w->now + world_below(w, SECONDS(8)));
        struct sim_server *leader = world_server(w, check_leader(w));
        if (!leader) continue;
        server_kill(leader);
        timer_set(w, &leader->restart, w->now + world_below(w, 4 * MS(w->plan.tick_ms)));
    }
    world_run(w, w->now + SECONDS(1) + world_below(w, patience(w)));
    write_some(w);
    if (old->foreign) { /* follows the instruction of the server's error message */
        server_kill(old);
        disk_wipe(old);
        old->foreign = false;
        server_boot(old);
    }
}

/* --- public functions --- */

void trials(struct world *w)
{
    const struct sim_plan *p = &w->plan;
    uint64_t dice = hash_u64(w->seed ^ 0x6f6c64) % 4;
    bool loses = p->voters >= 3 && !p->changes && !p->read_only && dice <= 1;
    bool bare = p->voters >= 3 && !p->changes && hash_u64(w->seed ^ 0x62617265) % 2 == 0;
    if (!p->changes && !loses && !bare) return;
    w->calm = false;
    if (bare) bare_quorum(w);
    run_until(w, all_serve, patience(w), rule_name(RULE_SERVES_AGAIN));
    if (p->changes) promotion(w);
    if (loses) old_member(w, dice == 1);
    w->hush_until = 0;
    w->calm = true;
    w->calm_since = w->now;
}
