/* Brings about each kind of recovery, injects the fault, and lets the ensemble recover from it. */
#include "launcher/tools/torture/recovery/recovery_trial.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/torture/recovery/recovery_clients.h"
#include "os/clock.h"

struct running_trial {
    struct trial *result;
    struct rig *rig;
    const struct cell *cell;
    int member; /* id of the server that recovers */
};

/* --- conditions and small steps. Each step returns false if the trial cannot continue. --- */

static int quorum_of(const struct rig *r)
{
    return r->o->voters / 2 + 1;
}

static bool leads_after(const struct rig *r, int64_t epoch)
{
    return rig_leader(r) && r->servers[rig_leader(r)].view.epoch > epoch;
}

static bool running_ones_serve(const struct rig *r, int64_t unused)
{
    (void)unused;
    return rig_has_recovered(r);
}

static bool has_joined(const struct rig *r, int64_t id)
{
    return rig_serves(r, (int)id) && rig_leader(r);
}

/* Returns true if the supervisor has completed a fault at a step. */
static bool has_struck(const struct rig *r, int64_t unused)
{
    (void)unused;
    return r->step && !rig_runs(r, (int)FIELD(r->step, any_event, sid));
}

/* leader: the id of the server that the member joins; 0 if the recovery has an election. */
static bool has_struck_or_recovered(const struct rig *r, int64_t leader)
{
    if (r->step) return has_struck(r, 0);
    return leader ? !rig_serves(r, (int)leader) || rig_serves(r, r->last_started) : running_ones_serve(r, 0);
}

/* Records why the fault cannot strike as planned, and takes the text. Returns false. */
static bool miss(struct running_trial *t, char *why)
{
    free(t->result->missed);
    t->result->missed = why;
    return false;
}

/* Returns the running voter with the lowest or the highest id that does not lead. */
static int follower(const struct rig *r, bool highest)
{
    int found = 0;
    for (int id = 1; id <= r->o->voters; id++)
        if (rig_runs(r, id) && id != rig_leader(r) && (highest || !found)) found = id;
    return found;
}

/* Kills followers until only a quorum runs, apart from `leaving` voters that are about to fail. */
static bool keep_bare_quorum(struct rig *r, int leaving)
{
    int running = 0;
    for (int id = 1; id <= r->o->voters; id++) running += rig_runs(r, id);
    for (; running > quorum_of(r) + leaving; running--)
        if (!rig_kill(r, follower(r, false))) return false;
    return true;
}

static bool write_and_kill_leader(struct rig *r)
{
    return rig_write(r) && rig_kill(r, rig_leader(r));
}

/* Lets the running servers write in two epochs, so that the history of a member that is down is an epoch behind. */
static bool write_in_two_epochs(struct rig *r)
{
    if (!rig_write(r)) return false;
    int64_t epoch = r->servers[rig_leader(r)].view.epoch;
    rig_send(r, "drop-links", rig_leader(r));
    return rig_wait(r, leads_after, epoch) && rig_wait(r, running_ones_serve, 0) && rig_write(r);
}

/* Kills a follower, which is the member that will recover, and all others that a quorum does not need. The member has
 * the highest id, so it would win an election in which its missing transactions do not count. */
static bool leave_follower_behind(struct running_trial *t)
{
    t->member = follower(t->rig, true);
    return rig_kill(t->rig, t->member) && keep_bare_quorum(t->rig, 0);
}

/* Kills the leader, which is the member that will recover, with transactions that no other server has. Its connections
 * are reset, because a relay would otherwise deliver the proposals after `heal`. */
static bool strand_leader(struct running_trial *t)
{
    struct rig *r = t->rig;
    rig_send(r, "isolate", t->member);
    rig_settle(r);
    if (!rig_write_in_vain(r, t->member, r->tick_us)) return false;
    rig_send(r, "drop-links", t->member);
    if (!rig_kill(r, t->member)) return false;
    rig_send(r, "heal", t->member);
    return true;
}

/* --- the kinds. Unless the member joins a leader, no quorum runs in the end until that member starts. --- */

/* The member has missed transactions of two epochs. */
static bool prepare_diff(struct running_trial *t)
{
    return leave_follower_behind(t) && write_in_two_epochs(t->rig) && rig_kill(t->rig, rig_leader(t->rig));
}

/* The next leader has itself received a part of the member's missing transactions with a DIFF, and has not been
 * restarted since. It has the highest id of the running followers, so it wins against those with the same history. */
static bool prepare_caught_up(struct running_trial *t)
{
    struct rig *r = t->rig;
    struct client_history seen;
    if (!leave_follower_behind(t) || !rig_write(r)) return false;
    int late = follower(r, true), leader = rig_leader(r);
    int64_t epoch = r->servers[leader].view.epoch;
    rig_send(r, "pause", late);
    if (!rig_write_in_vain(r, leader, r->tick_us) || !rig_kill(r, late)) return false;
    rig_send(r, "drop-links", leader); /* a leader of Apache ZooKeeper would detect the loss only at its next tick */
    if (!rig_start(r, "restart", late) || !rig_wait(r, leads_after, epoch) || !rig_wait(r, running_ones_serve, 0))
        return false;
    client_history_init(&seen, r->root, 0);
    bool is_read = rig_read(r, &seen);
    client_history_free(&seen);
    return is_read && write_and_kill_leader(r);
}

/* The member has a longer log than the next leader, which wins by its later epoch. A leader sends TRUNC only if it has
 * no transaction of that epoch. So the leader of that epoch is killed before it serves. */
static bool prepare_trunc(struct running_trial *t)
{
    const struct step_trap before_serving = {.step = STEP_QUORUM_SYNCED, .fault = STRIKE_KILL, .side = SIDE_LEADER};
    struct rig *r = t->rig;
    if (!keep_bare_quorum(r, 1) || !rig_write(r)) return false;
    t->member = rig_leader(r);
    char *refused = rig_set_trap(r, before_serving, 0);
    if (refused) return miss(t, refused);
    if (!strand_leader(t) || !rig_wait(r, has_struck_or_recovered, 0)) return false;
    return r->step || miss(t, xstrdup("a leader began to serve before the server under test could rejoin"));
}

/* The member has transactions that the leader lacks, and the leader has some of a later epoch. Both programs then send
 * a snapshot, whatever the size of the data is. */
static bool prepare_snap(struct running_trial *t)
{
    struct rig *r = t->rig;
    if (!keep_bare_quorum(r, 1) || !rig_write(r)) return false;
    t->member = rig_leader(r);
    return strand_leader(t) && rig_wait(r, running_ones_serve, 0) && write_and_kill_leader(r);
}

/* The member loses its data when it starts. The writes after its end bring all earlier ones to the other servers. */
static bool prepare_empty(struct running_trial *t)
{
    return leave_follower_behind(t) && write_and_kill_leader(t->rig);
}

/* The member joins a leader that commits writes during the synchronisation. */
static bool prepare_rejoin(struct running_trial *t)
{
    return leave_follower_behind(t) && write_in_two_epochs(t->rig);
}

/* Lets all servers except the member lose their data. The clients begin again, because their writes are lost. */
static bool replace_history(struct running_trial *t)
{
    struct rig *r = t->rig;
    t->member = follower(r, true);
    if (r->servers[t->member].view.epoch != 1)
        return miss(t, xstrdup("an unexpected election took place during the trial"));
    if (!rig_kill(r, t->member)) return false;
    for (int id = 1; id <= r->o->voters; id++)
        if (id != t->member && !rig_kill(r, id)) return false;
    rig_begin_trial(r);
    for (int id = 1; id <= r->o->voters; id++)
        if (id != t->member && !rig_start(r, "lose-data", id)) return false;
    if (!rig_wait(r, running_ones_serve, 0)) return false;

    rig_settle(r);
    rig_accept_loss(r);
    return rig_write(r) && rig_write(r);
}

/* The member has other transactions with the same zxids, from before a majority lost its data. It would not join if
 * they were of a later epoch than the leader's, so they are of epoch 1. The leader can commit its last writes only with
 * this member, because it is cut off from a follower. */
static bool prepare_differs(struct running_trial *t)
{
    struct rig *r = t->rig;
    if (!replace_history(t) || !keep_bare_quorum(r, 0) || !write_in_two_epochs(r)) return false;
    int leader = rig_leader(r);
    rig_part(r, leader, follower(r, false));
    return rig_write_in_vain(r, leader, 0);
}

static bool prepare_observer(struct running_trial *t)
{
    t->member = t->rig->n;
    return rig_kill(t->rig, t->member) && write_in_two_epochs(t->rig);
}

/* All servers lose power, with slow disks. They then usually have the same log, so the member has the lowest id in
 * order to lose the election. */
static bool prepare_blackout(struct running_trial *t)
{
    struct rig *r = t->rig;
    t->member = 1;
    if (!rig_black_out(r, 0)) return false;
    for (int id = 2; id <= quorum_of(r); id++)
        if (!rig_start(r, "restart", id)) return false;
    return true;
}

/* Only the leader has a slow disk when a bare quorum loses power. The next quorum contains no other server of that one.
 * So a write is lost if the leader has acknowledged it before its own fsync. */
static bool prepare_slow_disk(struct running_trial *t)
{
    struct rig *r = t->rig;
    if (!leave_follower_behind(t) || !rig_write(r)) return false;
    int leader = rig_leader(r), needed = quorum_of(r) - 2;
    bool has_run[MEMBERS_MOST + 1] = {false};
    for (int id = 1; id <= r->o->voters; id++) has_run[id] = rig_runs(r, id);
    if (!rig_black_out(r, leader) || !rig_start(r, "restart", leader)) return false;

    /* With an even number of voters, two quorums share two servers. */
    for (int ran = 0; ran <= 1; ran++)
        for (int id = 1; id <= r->o->voters && needed > 0; id++) {
            if (id == leader || id == t->member || has_run[id] != ran) continue;
            if (!rig_start(r, "restart", id)) return false;
            needed--;
        }
    return true;
}

/* The member needs a snapshot of 12 MB from a leader that serves. That is more than the buffers of two sockets take, so
 * the leader cannot finish the snapshot while the member is paused. */
static bool prepare_busy(struct running_trial *t)
{
    enum { BURSTS = 4 };
    struct rig *r = t->rig;
    bool is_written = true;
    r->value_size = 512 * 1024;
    for (int i = 0; i < BURSTS && is_written; i++) is_written = rig_write(r);
    r->value_size = 0;
    if (!is_written || !keep_bare_quorum(r, 1) || !rig_write(r)) return false;

    t->member = rig_leader(r);
    return strand_leader(t) && rig_wait(r, running_ones_serve, 0) && rig_write(r);
}

/* Like KIND_SNAP, with 768 KB of data. zkserver sends and stores a snapshot in pieces of 256 KB. */
static bool prepare_large(struct running_trial *t)
{
    struct rig *r = t->rig;
    r->value_size = 128 * 1024;
    bool is_written = rig_write(r);
    r->value_size = 0;
    return is_written && prepare_snap(t);
}

static bool observes(const struct rig *r, int64_t id)
{
    return r->servers[id].view.role == ROLE_OBSERVER && running_ones_serve(r, 0);
}

/* Lets the observer `up` take the vote of the follower `down`. */
static bool swap_roles(struct running_trial *t, int up, int down)
{
    struct rig *r = t->rig;
    if (!rig_write(r)) return false;
    int32_t err = writer_swap_roles(r, up, down);
    if (err != ZK_OK) return miss(t, xasprintf("the reconfiguration failed with %s", zk_error_name(err)));
    return rig_wait(r, observes, down);
}

/* The member has replaced a voter while it was down, so it starts as an observer and is needed for the quorum. The
 * first change only prepares the second one, which restores the usual roles. */
static bool prepare_reconfig(struct running_trial *t)
{
    struct rig *r = t->rig;
    int observer = r->n;
    t->member = follower(r, true);
    if (!swap_roles(t, observer, t->member) || !rig_kill(r, t->member) || !swap_roles(t, t->member, observer))
        return false;
    return keep_bare_quorum(r, 0) && write_and_kill_leader(r);
}

static const struct {
    bool (*prepare)(struct running_trial *t);
    const char *start; /* the verb that starts the member */
    const char *mode;  /* how the leader must synchronise it; NULL: in any way */
} kinds[KIND_COUNT] = {
    [KIND_DIFF] = {prepare_diff, "restart", "DIFF"},       [KIND_CAUGHT_UP] = {prepare_caught_up, "restart", NULL},
    [KIND_TRUNC] = {prepare_trunc, "restart", "TRUNC"},    [KIND_SNAP] = {prepare_snap, "restart", "SNAP"},
    [KIND_EMPTY] = {prepare_empty, "lose-data", NULL},     [KIND_REJOIN] = {prepare_rejoin, "restart", NULL},
    [KIND_DIFFERS] = {prepare_differs, "restart", "SNAP"}, [KIND_OBSERVER] = {prepare_observer, "restart", NULL},
    [KIND_BLACKOUT] = {prepare_blackout, "restart", NULL}, [KIND_LARGE] = {prepare_large, "restart", "SNAP"},
    [KIND_RECONFIG] = {prepare_reconfig, "restart", NULL}, [KIND_SLOW_DISK] = {prepare_slow_disk, "restart", NULL},
    [KIND_BUSY] = {prepare_busy, "restart", "SNAP"},
};

/* --- the phases --- */

/* Waits for a fault that has been set. Returns false if the recovery has ended without it. */
static bool await_strike(struct running_trial *t, struct step_trap trap, int leader, int *victim)
{
    struct rig *r = t->rig;
    if (!rig_wait(r, has_struck_or_recovered, leader)) return false;
    /* The report of a last step can arrive after the events of the other servers. */
    if (!r->step && !rig_pass(r, r->tick_us)) return false;
    if (!r->step)
        return miss(t, xasprintf("the recovery ended without reaching the step %s", recovery_step_name(trap.step)));
    *victim = (int)FIELD(r->step, any_event, sid);
    return rig_wait(r, has_struck, 0);
}

static bool recover(struct running_trial *t)
{
    struct rig *r = t->rig;
    const struct cell *c = t->cell;
    int leader = kind_joins_leader(c->kind) ? rig_leader(r) : 0,
        id = c->first.side == SIDE_LEARNER ? t->member : leader;
    if (kind_joins_leader(c->kind) && !leader)
        return miss(t, xstrdup("the leader stepped down before the fault could be set up"));
    t->result->recovery_us = clock_us();
    char *refused = rig_set_trap(r, c->first, id);
    if (refused) return miss(t, refused);
    if (!rig_start(r, kinds[c->kind].start, t->member) || !await_strike(t, c->first, leader, &t->result->victims[0]))
        return false;
    const char *mode = FIELD(r->step, TRACE_STEP, mode), *wanted = kinds[c->kind].mode;
    bool leads = recovery_side_named(slice_str(FIELD(r->step, TRACE_STEP, as))) == SIDE_LEADER;
    if (leads && t->result->victims[0] == t->member)
        return miss(t, xstrdup("the server under test became the leader instead of a follower"));
    /* With more than three servers, a leader may reach its step with another follower first. */
    bool is_of_member = FIELD_OR(r->step, TRACE_STEP, peer, t->member) == t->member;
    if (is_of_member && *mode && wanted && strcmp(mode, wanted) != 0)
        return miss(t, xasprintf("the leader chose %s", mode));
    return true;
}

/* Ends a fault of a server, or starts it. */
static bool bring_back(struct rig *r, int id)
{
    if (r->servers[id].isolated) rig_send(r, "heal", id);
    if (r->servers[id].process == SERVER_PAUSED) rig_send(r, "resume", id);
    return r->servers[id].process != SERVER_DOWN || rig_start(r, "restart", id);
}

/* Lets the leader commit writes in the middle of the member's snapshot, and then finish the snapshot. */
static bool write_during_snapshot(struct running_trial *t)
{
    struct rig *r = t->rig;
    return rig_write(r) && bring_back(r, t->member) && rig_wait(r, has_joined, t->member);
}

/* Selects the voters of the next quorum: the member, those that are down, and others only as far as they are needed. A
 * leader that the fault has struck stays away. */
static void choose_next_quorum(const struct running_trial *t, bool next[MEMBERS_MOST + 1])
{
    const struct rig *r = t->rig;
    int victim = t->result->victims[0], n = 0;
    for (int id = 1; id <= r->o->voters; id++)
        n += next[id] = id == t->member || (r->servers[id].process == SERVER_DOWN && id != victim);
    for (int leaders = 0; leaders <= 1; leaders++)
        for (int id = 1; id <= r->o->voters; id++) {
            bool is_wanted = n < quorum_of(r) && (r->servers[id].view.role == ROLE_LEADER) == leaders;
            if (is_wanted && !next[id] && rig_runs(r, id)) n += next[id] = true;
        }
    next[t->member] = true;
}

static bool has_struck_or_leads_after(const struct rig *r, int64_t epoch)
{
    return r->step || leads_after(r, epoch);
}

/* If enough servers were left, they have recovered before the second fault was set. It then gets another election. */
static bool await_second_strike(struct running_trial *t)
{
    struct rig *r = t->rig;
    int *victim = &t->result->victims[1];
    if (!rig_wait(r, has_struck_or_recovered, 0)) return false;
    if (!r->step) {
        int64_t epoch = r->servers[rig_leader(r)].view.epoch;
        rig_send(r, "drop-links", rig_leader(r));
        if (!rig_wait(r, has_struck_or_leads_after, epoch)) return false;
    }
    return await_strike(t, t->cell->second, 0, victim);
}

static bool swap(struct running_trial *t)
{
    struct rig *r = t->rig;
    const struct step_trap second = t->cell->second;
    bool next[MEMBERS_MOST + 1] = {false};
    if (t->cell->kind == KIND_BUSY && !write_during_snapshot(t)) return false;
    choose_next_quorum(t, next);
    /* A leader that has a quorum acknowledges writes, which the next quorum must not lose. */
    bool has_quorum = t->cell->kind == KIND_REJOIN || t->cell->kind == KIND_OBSERVER;
    if (has_quorum && t->result->victims[0] == t->member && !rig_write(r)) return false;
    if (rig_leader(r) && rig_runs(r, t->member) && !rig_pass(r, r->tick_us / 10)) return false;
    for (int id = 1; id <= r->o->voters; id++)
        if (!next[id] && rig_runs(r, id) && !rig_kill(r, id)) return false;
    /* `heal` would remove the second fault. */
    if (r->servers[t->member].isolated) rig_send(r, "heal", t->member);
    rig_settle(r);
    json_decref(r->step);
    r->step = NULL;
    char *refused = second.step ? rig_set_trap(r, second, second.step == STEP_VOTED ? t->member : 0) : NULL;
    if (refused) return miss(t, refused);

    /* The first server that returns can complete a quorum, so the second fault can strike during this loop. */
    for (int id = 1; id <= r->n; id++) {
        bool is_victim = FIELD(r->step, any_event, sid) == id;
        if (next[id] && !is_victim && !bring_back(r, id)) return false;
    }
    return second.step ? await_second_strike(t) : rig_write(r);
}

static bool all_serve(const struct rig *r)
{
    for (int id = 1; id <= r->n; id++)
        if (!rig_serves(r, id)) return false;
    return rig_leader(r) != 0;
}

static bool all_serve_or_one_is_away(const struct rig *r, int64_t unused)
{
    (void)unused;
    for (int id = 1; id <= r->n; id++)
        if (!rig_runs(r, id)) return true;
    return all_serve(r);
}

/* A fault that has missed its step can strike until `heal` removes it, so the servers may have to be brought back
 * again. */
static bool restore(struct rig *r)
{
    do {
        rig_send(r, "heal", 0);
        rig_settle(r);
        for (int id = 1; id <= r->n; id++)
            if (!bring_back(r, id)) return false;
        rig_settle(r);
        if (!rig_wait(r, all_serve_or_one_is_away, 0)) return false;
    } while (!all_serve(r));
    return rig_write(r);
}

enum rig_shape trial_shape(const struct cell *c)
{
    if (c->kind == KIND_RECONFIG) return SHAPE_CHANGING;
    return c->kind == KIND_OBSERVER ? SHAPE_OBSERVER : SHAPE_VOTERS;
}

/* KIND_DIFFERS needs the first epoch. Large data would slow down each later trial. */
bool trial_needs_new_ensemble(const struct cell *c)
{
    return c->kind == KIND_DIFFERS || c->kind == KIND_LARGE || c->kind == KIND_BUSY;
}

static void check_ensemble(struct violation *v, struct rig *r, const struct cell *c, bool is_restored)
{
    /* If all servers serve, wrong data can be the reason why writes fail. */
    if (is_restored || all_serve(r)) check_data(v, r, is_restored);
    if (!is_restored && v->kind == VIOLATED_NONE) check_servers(v, r);
    rig_settle(r); /* a status completes the verdict on lost writes */
    if (v->kind == VIOLATED_NONE) check_disks(v, r, c->kind == KIND_DIFFERS);
}

void trial_run(struct trial *result, struct rig *r, const struct cell *c)
{
    struct running_trial t = {.result = result, .rig = r, .cell = c};
    *result = (struct trial){0};
    r->changed_us = r->slowest_us = 0;
    rig_begin_trial(r);
    bool as_planned =
        rig_wait(r, running_ones_serve, 0) && rig_write(r) && kinds[c->kind].prepare(&t) && recover(&t) && swap(&t);
    bool is_restored = (as_planned || result->missed) && restore(r);
    check_ensemble(&result->problem, r, c, is_restored);
    result->acknowledged = r->acknowledged;
    result->slowest_us = r->slowest_us;
    result->result = *r->o->interrupts                       ? TRIAL_UNTRIED
                     : result->problem.kind != VIOLATED_NONE ? TRIAL_FAILED
                     : result->missed                        ? TRIAL_NOT_REACHED
                                                             : TRIAL_PASSED;
}

bool trial_has_only_stalled(struct trial *t, struct rig *r, const struct cell *c)
{
    struct violation later = {0};
    check_ensemble(&later, r, c, restore(r));
    if (later.kind == VIOLATED_NONE) return true;

    if (*r->o->interrupts) t->result = TRIAL_UNTRIED;
    if (later.kind == VIOLATED_SERVICE) {
        violation_free(&later);
    } else {
        violation_free(&t->problem);
        t->problem = later;
    }
    return false;
}

void trial_free(struct trial *t)
{
    violation_free(&t->problem);
    free(t->missed);
    free(t->stall);
}
