/* Kills and starts servers, and checks the time of each recovery. */
#include "tests/sim/sim_restarts.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_quorum.h"

enum {
    /* An election may wait 200 ms for a missing vote, and repeat a vote after another 200 ms. */
    RECOVERY_LIMIT_MS = 500,
    /* A server without a quorum has reached its longest interval between votes after this time. */
    LONG_OUTAGE_MS = 1500,
    ACTIONS = 200, /* in the run of a seed */
};

static struct sim_plan default_plan(int voters)
{
    return (struct sim_plan){.voters = voters,
                             .tick_ms = 2000,
                             .init_limit = 10,
                             .sync_limit = 5,
                             .connect_timeout_us = SECONDS(5),
                             .snap_count = 50,
                             .net_base_us = MS(1),
                             .disk_base_us = MS(2),
                             .tap = true};
}

/* --- the rule --- */

static bool quorum_runs(const struct world *w)
{
    bool runs[SERVERS_MAX] = {false};
    for (int i = 0; i < w->plan.voters; i++) runs[i] = w->servers[i].core != NULL;
    return sim_is_quorum(&w->plan, runs);
}

/* Returns a running server that does not serve with the current leader, or NULL. */
static const struct sim_server *find_waiting(const struct world *w)
{
    int64_t leader = check_leader(w);
    for (int i = 0; i < w->n_servers; i++) {
        const struct sim_server *s = &w->servers[i];
        if (!s->core) continue;

        struct core_status st;
        core_status(s->core, &st);
        if (st.service != SERVICE_FULL || leader < 0 || st.epoch != w->servers[leader - 1].disk.current_epoch) return s;
    }
    return NULL;
}

/* Runs until all running servers serve. Without a quorum, runs for the time of a long outage. */
static void await_recovery(struct world *w)
{
    if (!quorum_runs(w)) {
        world_run(w, w->now + MS(LONG_OUTAGE_MS) - world_below(w, MS(LONG_OUTAGE_MS)));
        return;
    }

    int64_t limit = w->now + MS(RECOVERY_LIMIT_MS);
    do world_run(w, w->now + MS(5));
    while (!w->violation && w->now < limit && find_waiting(w));

    const struct sim_server *waiting = find_waiting(w);
    if (waiting)
        violation(w, "a closed connection needs no timeout", "zoo%" PRId64 " does not serve after %d ms with a quorum",
                  waiting->sid, RECOVERY_LIMIT_MS);
}

/* Runs until the servers have reported an event or used their disks `steps` times. Returns false if they become idle
 * earlier. */
static bool run_steps(struct world *w, int64_t steps)
{
    int64_t limit = w->now + MS(RECOVERY_LIMIT_MS);
    while (steps > 0) {
        w->moved = NULL;
        if (!world_step(w, limit)) return false;
        if (w->moved) steps--;
    }
    return true;
}

/* --- random runs --- */

struct sim_plan restarts_plan(uint64_t seed)
{
    struct rnd r = {hash_u64(seed)};
    struct sim_plan p = default_plan(rnd_below(&r, 2) == 0 ? 3 : 5);
    p.chance = true;
    p.observers = rnd_below(&r, 4) == 0;
    p.net_base_us = 20 + (int64_t)rnd_below(&r, 200);
    p.net_jitter_us = (int64_t)rnd_below(&r, 2000);
    p.disk_base_us = 50 + (int64_t)rnd_below(&r, 2000);
    p.disk_jitter_us = (int64_t)rnd_below(&r, 5000);

    /* Without a client, the histories stay equal, and no commit clears the failures of a candidate. */
    p.clients = (int)rnd_below(&r, 3);
    p.window = 2;
    p.think_us = MS(20);
    p.session_ms = 10 * p.tick_ms;
    return p;
}

void restarts_run(struct world *w)
{
    for (int i = 0; i < ACTIONS && !w->violation; i++) {
        /* The server of the last step is in the middle of an exchange. */
        struct sim_server *s = w->moved;
        if (!s || !world_once_in(w, 4)) s = &w->servers[world_below(w, w->n_servers)];

        bool starts = !s->core || world_once_in(w, 2);
        server_kill(s);
        if (starts) server_boot(s);
        w->fault_count++;

        if (world_once_in(w, 4))
            await_recovery(w);
        else if (!world_once_in(w, 4))
            run_steps(w, world_below(w, 8 * (int64_t)w->n_servers));
    }
}

/* --- the sweep --- */

enum pacing {
    PACING_AT_ONCE,    /* a server starts before the others have detected the kill */
    PACING_DURING,     /* it starts while they react to the kill or to the previous start */
    PACING_AFTERWARDS, /* it starts after their recovery, or after a long outage */
    PACINGS
};

/* The leader, which has the highest id, is killed first. The victims follow during the recovery from that. */
struct schedule {
    int voters;
    int step;
    unsigned victims; /* a bit for each index */
    int order;        /* the number of a permutation of the servers that are down */
    enum pacing pacing;
};

enum schedule_result { SCHEDULE_PASSED, SCHEDULE_VIOLATED, SCHEDULE_TOO_LATE };

static void restart_in_order(struct world *w, const struct schedule *plan)
{
    struct sim_server *down[SERVERS_MAX];
    int n = 0;
    for (int i = 0; i < w->n_servers; i++)
        if (!w->servers[i].core) down[n++] = &w->servers[i];

    if (plan->pacing == PACING_AFTERWARDS) await_recovery(w);
    for (int order = plan->order; n > 0; order /= n--) {
        if (plan->pacing == PACING_DURING) world_run(w, w->now + MS(2));
        server_boot(down[order % n]);
        down[order % n] = down[n - 1];

        /* The next start could end a wait, and hide it. */
        if (quorum_runs(w)) await_recovery(w);
    }
}

static enum schedule_result run_schedule(const struct schedule *plan, enum trace_mode mode)
{
    const struct sim_plan settings = default_plan(plan->voters);
    struct world *w = world_new(1, &settings, (struct trace){.mode = mode, .events_only = true});
    for (int i = 0; i < w->n_servers; i++) server_boot(&w->servers[i]);
    await_recovery(w);

    assert(w->n_servers > 0);
    server_kill(&w->servers[w->n_servers - 1]);
    enum schedule_result result = run_steps(w, plan->step) ? SCHEDULE_PASSED : SCHEDULE_TOO_LATE;
    for (int i = 0; i < w->n_servers; i++)
        if (plan->victims >> i & 1) server_kill(&w->servers[i]);
    restart_in_order(w, plan);

    if (w->violation) result = SCHEDULE_VIOLATED;
    w->trace.mode = TRACE_OFF;
    world_free(w);
    return result;
}

bool restarts_sweep(int voters)
{
    int schedules = 0;
    for (unsigned victims = 1; victims < 1U << (voters - 1); victims++) {
        int n = __builtin_popcount(victims);
        if (n > 2) continue;

        int orders = n == 1 ? 2 : 6;
        for (int i = 0; i < orders * PACINGS; i++) {
            struct schedule plan = {.voters = voters, .victims = victims, .order = i / PACINGS, .pacing = i % PACINGS};
            enum schedule_result result;
            while ((result = run_schedule(&plan, TRACE_OFF)) == SCHEDULE_PASSED) plan.step++;
            schedules += plan.step + 1;
            if (result == SCHEDULE_TOO_LATE) continue;

            run_schedule(&plan, TRACE_PRINT);
            return false;
        }
    }
    printf("%d voters: schedules %d, violations 0\n", voters, schedules);
    return true;
}
