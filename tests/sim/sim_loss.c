/* Simulates the loss of data, and checks the one rule that holds after any loss. */
#include "tests/sim/sim_loss.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_link.h"
#include "tests/sim/sim_run.h"
#include "tree/tree.h"

void losses_choose(struct sim_plan *p, uint64_t seed)
{
    struct rnd r = {hash_u64(seed ^ 0x6c6f7373)};
    bool possible = !p->standalone && p->voters >= 3 && !p->changes && !p->read_only && !p->hermits;
    if (!possible || rnd_below(&r, 3) != 0) return;
    p->faults |= 1U << FAULT_LOSS;
    p->loses_majority = rnd_below(&r, 3) == 0;
}

/* --- the fault --- */

/* Deletes the data of a server, or restores an old copy. */
static void lose(struct sim_server *s)
{
    struct world *w = s->world;
    server_kill(s);
    if (world_once_in(w, 2) && disk_go_back(s))
        trace_server(s, "is given an old copy of its data");
    else
        disk_wipe(s);
    timer_set(w, &s->restart, w->now + MS(1) + world_below(w, 4 * MS(w->plan.tick_ms)));
}

static void lose_majority(struct world *w)
{
    if (!w->adrift) {
        trace_line(w, "world", "a majority loses its data");
        w->adrift = true;
        history_judge(w);
        for (int i = 0; i < w->n_clients; i++) sim_client_restart(w->clients[i]);
    }
    for (int i = 0; i < w->n_servers; i++) {
        struct sim_server *s = &w->servers[i];
        if (!world_once_in(w, 3)) {
            lose(s);
        } else if (world_once_in(w, 2)) { /* it restarts later, with data that the others lack */
            server_kill(s);
            timer_set(w, &s->restart, w->now + world_below(w, SECONDS(3)));
        }
    }
}

void loss_fault(struct world *w)
{
    struct sim_server *s = &w->servers[world_below(w, w->n_servers)];
    if (world_once_in(w, 2))
        disk_keep_copy(s);
    else if (w->plan.loses_majority && world_once_in(w, 4))
        lose_majority(w);
    else if (w->adrift || check_can_lose(s))
        lose(s);
}

/* --- the end of the faults --- */

bool losses_are_over(const struct world *w)
{
    struct core_status first, st;
    if (!all_serve(w)) return false;
    core_status(w->servers[0].core, &first);
    for (int i = 1; i < w->n_servers; i++) {
        core_status(w->servers[i].core, &st);
        if (st.zxid != first.zxid) return false;
        if (tree_sum(zab_tree(core_zab(w->servers[i].core))) != tree_sum(zab_tree(core_zab(w->servers[0].core))))
            return false;
    }
    return true;
}

/* Returns whether each server that may lead lacks a part of this server's log. */
static bool has_no_candidate(const struct sim_server *s)
{
    const struct world *w = s->world;
    struct core_status own, st;
    core_status(s->core, &own);
    for (const struct sim_server *other = w->servers; other < w->servers + w->n_servers; other++) {
        if (!other->core || other->differs || !zab_votes(core_zab(other->core), other->sid)) continue;
        core_status(other->core, &st);
        int64_t lead = other->disk.current_epoch - s->disk.current_epoch;
        if (lead > 0 || (lead == 0 && st.logged >= own.logged)) return false;
    }
    return true;
}

/* Follows docs/reference/storage.md: a member whose data differ is restarted if nobody has its log. */
static void restart_stranded(struct world *w)
{
    for (struct sim_server *s = w->servers; s < w->servers + w->n_servers; s++) {
        if (!s->core || !s->differs || !has_no_candidate(s)) continue;
        server_kill(s);
        server_boot(s);
    }
}

void losses_mend(struct world *w)
{
    int64_t from = w->now;
    do { /* at first, a former leader may still serve */
        world_run(w, w->now + patience(w) / 2);
        if (check_leader(w) < 0) restart_stranded(w);
        for (int i = 0; i < w->n_servers && check_leader(w) >= 0; i++) {
            struct sim_server *s = &w->servers[i];
            struct core_status st = {0};
            if (s->core) core_status(s->core, &st);
            if (st.service == SERVICE_FULL) continue;
            server_kill(s);
            disk_wipe(s);
            server_boot(s);
        }
        if (w->now - from > 6 * patience(w)) unconditional(w, "servers without data join", "%s", "some do not serve");
    } while (!w->violation && !all_serve(w));
}

/* --- the rule --- */

/* A reign is the time in which a leader serves. Its followers and their observers belong to the same reign. */
struct agreement {
    struct map sums; /* checksums by reign and zxid */
    uint64_t reigns, led[SERVERS_MAX], reign[SERVERS_MAX];
};

struct agreement *agreement_new(void)
{
    return xcalloc(1, sizeof(struct agreement));
}

void agreement_free(struct agreement *a)
{
    map_free(&a->sums);
    free(a);
}

/* Returns the server that sends its transactions to a learner. An observer may have elected a leader that the follower
 * which serves it does not know yet. Returns -1 if the source has closed the link: late packets may then come from a
 * process that has ended since. */
static int source_of(const struct sim_server *s, const struct core_status *st)
{
    size_t at = 0;
    for (struct map_slot *slot; st->state != PEER_LEADING && (slot = map_next(&s->ends, &at));) {
        const struct end *e = slot->value;
        if (e->kind == LINK_LEADER) return e->peer ? e->remote_host : -1;
    }
    return world_server(s->world, st->leader)->index;
}

void agreement_look(struct sim_server *s, const struct core_status *st)
{
    struct world *w = s->world;
    struct agreement *a = w->agreement;
    uint64_t *reign = &a->reign[s->index];
    if (st->service != SERVICE_FULL || st->standalone) {
        *reign = 0;
        return;
    }
    if (*reign == 0 && st->state == PEER_LEADING) a->led[s->index] = ++a->reigns;
    if (*reign == 0) {
        int source = source_of(s, st);
        if (source < 0) return;
        bool leads = source == world_server(w, st->leader)->index;
        *reign = leads ? a->led[source] : a->reign[source];
        if (*reign == 0) return; /* the follower has just stopped serving */
    }
    uint64_t sum = tree_digest(zab_tree(core_zab(s->core))) | 1, at = hash_u64(*reign) + (uint64_t)st->zxid;
    uint64_t known = (uintptr_t)map_get(&a->sums, at);
    if (known == 0)
        map_put(&a->sums, at, (void *)(uintptr_t)sum);
    else if (known != sum)
        unconditional(w, "members that serve hold the same data",
                      "zoo%" PRId64 " differs from its leader's others at 0x%" PRIx64, s->sid, (uint64_t)st->zxid);
}
