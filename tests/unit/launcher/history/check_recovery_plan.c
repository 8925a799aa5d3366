/* Tests the plan of a recovery with all combinations of the disks of three voters and an observer.
 *
 * A model carries out each plan. It knows each disk as a set of transactions, and uses neither the ledger nor the
 * survey. The ledger is complete, behind, damaged or absent. */
#include <check.h>

#include "launcher/history/losses/loss_verdict.h"
#include "launcher/history/losses/recovery_plan.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"

enum { SERVERS = 4, OBSERVER = 3, VOTERS = 7, ALL = 15 };

/* Each transaction is a bit, which is also its id. The second leader has discarded PROPOSAL. SESSION is no write. */
enum { W1 = 1, W2 = 2, W3 = 4, PROPOSAL = 8, W4 = 16, W5 = 32, SESSION = 64, TXNS = 7 };
enum { FIRST_EPOCH = W1 | W2 | W3, WRITES = FIRST_EPOCH | W4 | W5 };

static const int64_t zxids[TXNS] = {0x100000001, 0x100000002, 0x100000003, 0x100000004,
                                    0x200000001, 0x200000002, 0x200000003};

/* --- the model --- */

enum condition { INTACT, BROKEN, LOCKED };

struct model_disk {
    enum condition condition;
    int readable; /* for LOCKED: the transactions that nobody can read at present */
    int epoch;
};

static const struct model_disk kinds[] = {
    {INTACT, WRITES | SESSION, 2},       /* whole */
    {INTACT, FIRST_EPOCH | W4, 2},       /* lagging */
    {INTACT, FIRST_EPOCH, 2},            /* lagging, but in the last epoch */
    {INTACT, FIRST_EPOCH | PROPOSAL, 1}, /* lagging, with a transaction that was never committed */
    {INTACT, 0, 0},                      /* empty */
    {BROKEN, 0, 2},                      /* damaged before the first transaction */
    {BROKEN, W1, 2},                     /* damaged early */
    {BROKEN, FIRST_EPOCH | W4, 2},       /* damaged late */
    {BROKEN, WRITES, 2},                 /* damaged after the last write */
    {LOCKED, WRITES | SESSION, 2},       /* unknown */
};
enum { KINDS = sizeof kinds / sizeof *kinds, COMBINATIONS = KINDS * KINDS * KINDS * KINDS };

static int64_t last_zxid(int txns)
{
    return txns ? zxids[31 - __builtin_clz((unsigned)txns)] : 0;
}

static int count_writes(int txns)
{
    return __builtin_popcount((unsigned)(txns & WRITES));
}

static void carry_out(struct model_disk *disks, const struct recovery_plan *plan)
{
    if (plan->salvages) {
        struct model_disk *source = &disks[plan->source];
        ck_assert(source->condition == BROKEN && source->readable);
        *source = (struct model_disk){INTACT, source->readable, (int)zxid_epoch(last_zxid(source->readable))};
    }
    if (plan->receiver != RECOVERY_NOBODY) {
        ck_assert(disks[plan->receiver].condition != LOCKED);
        disks[plan->receiver] = disks[plan->source];
    }

    for (int i = 0; i < SERVERS; i++) {
        if (!(plan->rebuilt & member_bit(i))) continue;
        ck_assert(disks[i].condition != LOCKED);
        disks[i] = (struct model_disk){INTACT, 0, 0};
    }
}

/* Returns the transactions of the voter that wins an election among all servers that start, or -1 without a quorum. */
static int elect(const struct model_disk *disks)
{
    const struct model_disk *best = NULL;
    int votes = 0;
    for (const struct model_disk *d = disks; d < disks + OBSERVER; d++) {
        if (d->condition != INTACT) continue;
        votes++;
        bool has_better_zxid = best && d->epoch == best->epoch && last_zxid(d->readable) > last_zxid(best->readable);
        if (!best || d->epoch > best->epoch || has_better_zxid) best = d;
    }
    return votes >= 2 ? best->readable : -1;
}

/* Returns the most writes that any choice of one disk keeps. */
static int most_readable(const struct model_disk *disks)
{
    int most = 0;
    for (int i = 0; i < SERVERS; i++)
        if (disks[i].condition != LOCKED && count_writes(disks[i].readable) > most)
            most = count_writes(disks[i].readable);
    return most;
}

/* --- the inputs of the plan --- */

static struct ledger ledger;
static struct lineage lineage;
static struct quorum quorum;
static struct disk_survey surveys[SERVERS];
static struct ledger_evidence evidence;

static void ignore_term(void *arg, int server)
{
    (void)arg;
    (void)server;
}

static void ignore_loss(void *arg, const struct ledger_loss *loss)
{
    (void)arg;
    (void)loss;
}

static void append(struct ledger_entry *e, int tree)
{
    e->parent = e->term ? ledger.last : 0;
    e->zxid = last_zxid(tree);
    e->digest = 100 + (uint64_t)tree;
    e->server = 1;
    ledger_store(&ledger, ++ledger.last, e);
}

static void lead(int epoch, int tree, int writes)
{
    append(&(struct ledger_entry){.kind = LEDGER_BASE}, tree);
    const int64_t term = ledger.last;
    append(&(struct ledger_entry){.kind = LEDGER_ESTABLISHED, .term = term, .epoch = epoch}, tree);
    for (int write = 1; write <= writes; write *= 2) {
        if (!(writes & write)) continue;
        tree |= write;
        struct ledger_entry e = {.kind = LEDGER_WRITE, .term = term, .txn = (uint64_t)write};
        snprintf(e.path, sizeof e.path, "/%d", write);
        append(&e, tree);
    }
    ledger.applied = last_zxid(tree);
    loss_verdicts_update(&(struct loss_context){.lineage = &lineage, .judged = ignore_term, .lost = ignore_loss});
}

static void clear_ledger(void)
{
    memset(&ledger, 0, LEDGER_HEADER);
    ledger.format = LEDGER_FORMAT;
    lineage.ledger = &ledger;
    lineage_begin(&lineage, 1);
    evidence = (struct ledger_evidence){.is_kept = true, .n = SERVERS, .ids = {1, 2, 3, 4}};
}

static void setup(void)
{
    clear_ledger();
    lead(1, 0, FIRST_EPOCH);
    lead(2, FIRST_EPOCH, W4 | W5);

    const struct core_peer peers[SERVERS] = {{.sid = 1}, {.sid = 2}, {.sid = 3}, {.sid = 4, .observer = true}};
    quorum_make(&quorum, peers, SERVERS, NULL, 0);
}

/* has_log: false if a snapshot contains all transactions. */
static void survey(struct disk_survey *s, struct model_disk disk, bool has_log)
{
    s->state = SURVEY_UNKNOWN;
    s->end = (struct history_end){0};
    s->n_tail = 0;
    if (disk.condition == LOCKED) return;

    const int64_t zxid = last_zxid(disk.readable);
    s->state = disk.condition == INTACT ? SURVEY_WHOLE : SURVEY_DAMAGED;
    s->end = (struct history_end){.epoch = disk.condition == INTACT ? disk.epoch : zxid_epoch(zxid), .zxid = zxid};
    for (int t = 0; t < TXNS && has_log; t++)
        if (disk.readable & 1 << t) s->tail[s->n_tail++] = (struct surveyed_txn){zxids[t], 1U << t};
}

/* A damage hides the epochs. The stamp of the commits shows the epoch in which the server has last run. */
static struct disk_traces traces_of(struct model_disk disk)
{
    if (disk.condition == LOCKED) return (struct disk_traces){.end.is_unknown = true};

    struct disk_traces t = {.zxid = last_zxid(disk.readable), .commits = (uint32_t)disk.epoch};
    t.end = (struct history_end){.is_unknown = disk.condition == BROKEN};
    if (disk.condition == INTACT) t.current_epoch = t.accepted_epoch = disk.epoch;
    return t;
}

static struct recovery_scene scene_of(const struct model_disk *disks, bool has_logs)
{
    for (int i = 0; i < SERVERS; i++) {
        survey(&surveys[i], disks[i], has_logs);
        evidence.traces[i] = traces_of(disks[i]);
    }
    return (struct recovery_scene){.lineage = &lineage,
                                   .quorum = &quorum,
                                   .n = SERVERS,
                                   .ids = {1, 2, 3, 4},
                                   .disks = surveys,
                                   .members = ALL,
                                   .voters = VOTERS,
                                   .managed = ALL,
                                   .evidence = &evidence};
}

static struct recovery_plan plan_of(struct recovery_scene scene)
{
    struct recovery_plan plan;
    recovery_plan_make(&plan, &scene);
    return plan;
}

static void choose_disks(struct model_disk *disks, int combination)
{
    for (int i = 0; i < SERVERS; i++, combination /= KINDS) disks[i] = kinds[combination % KINDS];
}

/* --- all combinations --- */

CASE("plan", setup, NULL)

static void assert_paths(const struct recovery_plan *plan, int lost)
{
    size_t n = 0;
    for (int write = 1; write <= lost; write *= 2)
        if (lost & write) ck_assert_int_eq(strtol(plan->paths[n++] + 1, NULL, 10), write);
    ck_assert_uint_eq(plan->n_paths, n);
}

TEST_LOOP(no_choice_keeps_more_and_the_announced_loss_is_the_real_one, 0, 2)
{
    for (int combination = 0; combination < COMBINATIONS; combination++) {
        struct model_disk before[SERVERS], after[SERVERS];
        choose_disks(before, combination);
        choose_disks(after, combination);
        const struct recovery_plan plan = plan_of(scene_of(before, _i));
        carry_out(after, &plan);

        const int kept = elect(after);
        ck_assert_msg(plan.lacks_quorum == (kept < 0), "combination %d", combination);
        if (kept < 0) continue;

        const int lost = WRITES & ~kept;
        ck_assert_msg(count_writes(kept) == most_readable(before), "combination %d", combination);
        ck_assert_msg(plan.lost == count_writes(lost), "combination %d", combination);
        ck_assert_int_eq(plan.loss, lost ? RECOVERY_LOSES : RECOVERY_KEEPS_ALL);
        assert_paths(&plan, lost);

        /* Each server can join, and none has applied a write that the leader lacks. */
        for (int i = 0; i < SERVERS; i++) {
            ck_assert(after[i].condition != BROKEN);
            ck_assert(after[i].condition == LOCKED || !(after[i].readable & lost));
        }
    }
}

TEST(a_voter_with_all_transactions_needs_no_change_of_an_intact_disk)
{
    for (int combination = 0; combination < COMBINATIONS; combination += KINDS) {
        struct model_disk disks[SERVERS];
        choose_disks(disks, combination);
        const struct recovery_plan plan = plan_of(scene_of(disks, true));

        ck_assert(!plan.salvages && plan.receiver == RECOVERY_NOBODY);
        for (int i = 0; i < SERVERS; i++)
            ck_assert_int_eq((recovery_plan_changes(&plan) & member_bit(i)) != 0, disks[i].condition == BROKEN);
    }
}

TEST(a_plan_after_any_step_keeps_as_much)
{
    for (int combination = 0; combination < COMBINATIONS; combination++) {
        struct model_disk disks[SERVERS];
        choose_disks(disks, combination);
        const struct recovery_plan whole = plan_of(scene_of(disks, true));

        /* The interruption comes after the salvage, and then after the copy. */
        struct recovery_plan part = {.source = whole.source, .salvages = whole.salvages, .receiver = RECOVERY_NOBODY};
        carry_out(disks, &part);
        ck_assert_int_eq(plan_of(scene_of(disks, true)).lost, whole.lost);

        part = (struct recovery_plan){.source = whole.source, .receiver = whole.receiver};
        carry_out(disks, &part);
        ck_assert_int_eq(plan_of(scene_of(disks, true)).lost, whole.lost);
    }
}

TEST(with_an_incomplete_ledger_only_a_whole_quorum_proves_that_nothing_is_lost)
{
    lineage_take_doubt(&lineage);
    for (int combination = 0; combination < COMBINATIONS; combination++) {
        struct model_disk disks[SERVERS];
        choose_disks(disks, combination);
        int with_data = 0;
        for (int i = 0; i < OBSERVER; i++) with_data += disks[i].condition == INTACT && disks[i].readable;

        bool is_proven = with_data >= 2 && most_readable(disks) == count_writes(WRITES);
        ck_assert_int_eq(plan_of(scene_of(disks, true)).loss, is_proven ? RECOVERY_KEEPS_ALL : RECOVERY_MAY_LOSE);
    }
}

enum ledger_state { COMPLETE, REBOOTED, NO_BOOT_ID, OPEN_TERM, FORMAT_1, RUN_BY_HAND, DAMAGED, ABSENT, LEDGER_STATES };

/* Leaves the ledger as the next supervisor finds it. A ledger that is behind has only the first epoch. */
static void spoil_ledger(enum ledger_state state)
{
    if (state == COMPLETE) return;
    clear_ledger();
    if (state == DAMAGED) lineage_take_doubt(&lineage);
    if (state == DAMAGED || state == ABSENT) return;

    lead(1, 0, FIRST_EPOCH);
    struct ledger_verdicts *v = &ledger.verdicts;
    evidence.is_kept = false;
    evidence.boot = state == NO_BOOT_ID ? 0 : 7;
    v->boot = state == REBOOTED ? 6 : evidence.boot;
    v->has_open_term = state == OPEN_TERM;
    v->is_closed = state == RUN_BY_HAND;
    if (state == FORMAT_1) ledger.format = 1;

    for (int id = 1; id <= SERVERS; id++) {
        v->disks[id].state = v->is_closed ? LEDGER_DISK_READ : LEDGER_DISK_IN_USE;
        v->disks[id].end = (struct ledger_end){.zxid = last_zxid(FIRST_EPOCH | PROPOSAL), .epoch = 1};
        v->commit_stamps[id] = v->is_closed;
    }
}

/* A quorum has acknowledged the last write. So if several intact voters lack it, all but one have been restored. */
static member_set restored_voters(const struct model_disk *disks)
{
    member_set lagging = 0;
    for (int i = 0; i < OBSERVER; i++)
        if (disks[i].condition == INTACT && disks[i].readable && !(disks[i].readable & W5)) lagging |= member_bit(i);
    return lagging & (lagging - 1);
}

/* A run without the supervisor cannot be detected if the user has removed each disk that took part. */
static bool shows_second_epoch(const struct model_disk *disks)
{
    for (int i = 0; i < SERVERS; i++)
        if (disks[i].condition != LOCKED && disks[i].epoch == 2) return true;
    return false;
}

TEST_LOOP(no_state_of_the_ledger_hides_a_loss, 0, LEDGER_STATES)
{
    spoil_ledger((enum ledger_state)_i);
    for (int combination = 0; combination < COMBINATIONS; combination++) {
        struct model_disk disks[SERVERS];
        choose_disks(disks, combination);
        if (_i == RUN_BY_HAND && !shows_second_epoch(disks)) continue;

        struct recovery_scene scene = scene_of(disks, true);
        scene.reduced = restored_voters(disks);
        int whole = 0;
        for (int i = 0; i < OBSERVER; i++)
            whole += disks[i].condition == INTACT && disks[i].readable && !(scene.reduced & member_bit(i));

        const struct recovery_plan plan = plan_of(scene);
        carry_out(disks, &plan);
        const int kept = elect(disks);
        if (kept < 0) continue;

        const int lost = count_writes(WRITES & ~kept);
        ck_assert_msg(plan.loss == RECOVERY_MAY_LOSE ? plan.lost <= lost : plan.lost == lost, "combination %d",
                      combination);
        ck_assert_msg(plan.loss != RECOVERY_KEEPS_ALL || lost == 0, "combination %d", combination);
        ck_assert_msg(whole < 2 || plan.loss == RECOVERY_KEEPS_ALL, "combination %d", combination);
    }
}

TEST(each_possible_leader_has_accepted_the_last_epoch)
{
    for (int combination = 0; combination < COMBINATIONS; combination++) {
        struct model_disk disks[SERVERS];
        choose_disks(disks, combination);
        const struct recovery_plan plan = plan_of(scene_of(disks, true));
        carry_out(disks, &plan);

        const int kept = elect(disks);
        for (int i = 0; i < OBSERVER; i++) {
            const int64_t accepted = plan.raised & member_bit(i) ? plan.epoch : disks[i].epoch;
            if (disks[i].condition == INTACT && disks[i].readable == kept) ck_assert_int_eq(accepted, 2);
        }
    }
}

TEST_LOOP(the_servers_that_keep_running_cannot_elect_less_than_the_plan_keeps, COMPLETE, REBOOTED + 1)
{
    spoil_ledger((enum ledger_state)_i);
    for (int combination = 0; combination < COMBINATIONS; combination++) {
        struct model_disk disks[SERVERS];
        choose_disks(disks, combination);
        struct recovery_scene scene = scene_of(disks, true);
        for (int i = 0; i < OBSERVER; i++)
            if (disks[i].condition == INTACT) scene.voting |= member_bit(i);
        const struct recovery_plan plan = plan_of(scene);
        const member_set spoilers =
            recovery_spoilers(&plan, &(struct electorate){.quorum = scene.quorum, .voting = scene.voting}, 0);

        /* Any two of them can be the first to exchange their votes. */
        for (int late = 0; late < OBSERVER; late++) {
            struct model_disk voting[SERVERS];
            choose_disks(voting, combination);
            for (int i = 0; i < OBSERVER; i++)
                if (i == late || spoilers & member_bit(i)) voting[i].condition = LOCKED;
            const int kept = elect(voting);
            ck_assert_msg(kept < 0 || count_writes(kept) == most_readable(disks), "combination %d", combination);

            bool has_last_epoch = false;
            for (int i = 0; i < OBSERVER; i++) has_last_epoch |= voting[i].condition == INTACT && voting[i].epoch == 2;
            ck_assert_msg(kept < 0 || has_last_epoch || _i != COMPLETE, "combination %d", combination);
        }
    }
}

/* --- the end of faults --- */

static struct electorate three_voters(void)
{
    struct model_disk disks[SERVERS];
    choose_disks(disks, 0);
    return (struct electorate){.quorum = scene_of(disks, true).quorum, .voting = 7};
}

TEST(unfit_servers_spoil_the_plan_only_if_they_are_connected)
{
    const struct recovery_plan plan = {.unfit = 3};
    struct electorate e = three_voters();
    ck_assert_uint_eq(recovery_spoilers(&plan, &e, 0), 3);

    e.apart[0] = 2;
    e.apart[1] = 1;
    ck_assert_uint_eq(recovery_spoilers(&plan, &e, 0), 0);
    ck_assert_uint_eq(recovery_electors(&e), 7);

    e.voting = 3;
    ck_assert_uint_eq(recovery_electors(&e), 0);
}

TEST(a_busy_server_keeps_running_if_it_is_no_quorum)
{
    const struct electorate e = three_voters();
    ck_assert_uint_eq(recovery_spoilers(&(struct recovery_plan){.unfit = 3}, &e, 1), 2);
    ck_assert_uint_eq(recovery_spoilers(&(struct recovery_plan){.unfit = 3}, &e, 3), 3);
}

/* --- single cases --- */

static const struct model_disk whole = {INTACT, WRITES | SESSION, 2}, early = {BROKEN, W1, 2};

TEST(under_a_leader_only_the_damaged_disks_change)
{
    struct recovery_scene scene = scene_of((struct model_disk[]){early, kinds[KINDS - 1], whole, early}, true);
    scene.is_led = true;
    const struct recovery_plan plan = plan_of(scene);
    ck_assert(recovery_plan_changes(&plan) == 9 && plan.loss == RECOVERY_KEEPS_ALL);
}

TEST(an_observer_gives_its_files_only_to_a_managed_voter_of_its_engine)
{
    struct recovery_scene scene = scene_of((struct model_disk[]){early, early, early, whole}, true);
    scene.apache = 1;
    scene.managed = 5;
    ck_assert_int_eq(plan_of(scene).receiver, 2);

    scene.managed = 1;
    const struct recovery_plan plan = plan_of(scene);
    ck_assert(plan.source == 0 && plan.lost == 4 && plan.rebuilt == 14);
}

TEST(a_later_epoch_than_that_of_the_ledger_makes_the_loss_unknown)
{
    struct recovery_scene scene = scene_of((struct model_disk[]){whole, early, early, early}, true);
    surveys[0].end = (struct history_end){.epoch = 3, .zxid = 0x300000001};
    evidence.traces[0].zxid = surveys[0].end.zxid;
    ck_assert_int_eq(plan_of(scene).loss, RECOVERY_MAY_LOSE);
}

TEST(a_synced_ledger_is_complete_after_a_reboot)
{
    const struct recovery_scene scene = scene_of((struct model_disk[]){whole, early, early, early}, true);
    evidence.is_kept = false;
    evidence.boot = 7;
    ck_assert_int_eq(plan_of(scene).loss, RECOVERY_MAY_LOSE);
    ledger.verdicts.is_closed = true;
    ck_assert_int_eq(plan_of(scene).loss, RECOVERY_KEEPS_ALL);
}

TEST(the_epoch_of_an_unmanaged_disk_stays)
{
    struct recovery_scene scene = scene_of((struct model_disk[]){{INTACT, FIRST_EPOCH, 1}, early, early, early}, true);
    scene.managed = ALL & ~1;
    const struct recovery_plan plan = plan_of(scene);
    ck_assert(plan.source == 0 && plan.raised == 0 && plan.repeats_zxids);
}

TEST(a_snapshot_that_the_user_has_put_there_proves_nothing)
{
    struct recovery_scene scene = scene_of((struct model_disk[]){whole, early, early, early}, false);
    scene.changed = 1;
    ck_assert_int_eq(plan_of(scene).loss, RECOVERY_MAY_LOSE);
}

TEST(the_longer_disk_of_an_abandoned_history_is_only_the_rival)
{
    /* A leader with only W1 begins again, and its write has the zxid of W2. */
    enum { OTHER = 1000 };
    lead(1, W1, 0);
    ledger_store(
        &ledger, ledger.last + 1,
        &(struct ledger_entry){
            .kind = LEDGER_WRITE, .parent = ledger.last, .term = ledger.verdicts.term, .zxid = zxids[1], .txn = OTHER});
    ledger.verdicts.tip = ++ledger.last;

    const struct model_disk present = {BROKEN, W1 | W2, 1}, lookalike = {INTACT, W1 | W2, 1};
    struct recovery_scene scene = scene_of((struct model_disk[]){whole, present, lookalike, early}, true);
    surveys[1].tail[1].id = OTHER;
    const struct recovery_plan plan = plan_of(scene);
    ck_assert(plan.source == 1 && plan.salvages && plan.loss == RECOVERY_KEEPS_ALL);
    ck_assert(plan.rebuilt == 13 && plan.rival == 0);
}

UNIT("recovery_plan")
