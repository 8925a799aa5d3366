/* Tests of the verdict on lost writes: single cases, and random elections against a model that keeps whole histories.
 */
#include <check.h>
#include <inttypes.h>

#include "base/rnd.h"
#include "base/xalloc.h"
#include "launcher/history/losses/loss_verdict.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"

static struct ledger ledger;
static struct ledger_verdicts *const verdicts = &ledger.verdicts;
static struct lineage lineage;
static enum loss_excuse last_excuse;
static struct ledger_loss last_loss;
static enum presence answer_of_log;
static int present_leader;
static uint64_t next_txn;

/* A server. The digest of its tree is the id of its last write. */
struct leader {
    int id;
    int32_t epoch;
    int64_t zxid, term, tip;
    uint64_t digest;
};

static enum presence log_contains(void *arg, int server, const struct ledger_entry *txn)
{
    (void)arg;
    (void)server;
    (void)txn;
    return answer_of_log;
}

static bool leads(void *arg, int server)
{
    (void)arg;
    return server == present_leader;
}

static void on_judged(void *arg, int server)
{
    (void)arg;
    (void)server;
}

static void on_lost(void *arg, const struct ledger_loss *loss)
{
    (void)arg;
    last_loss = *loss;
}

static void on_excused(void *arg, enum loss_excuse excuse)
{
    (void)arg;
    last_excuse = excuse;
}

/* Returns the number of lost writes. */
static int64_t judge(void)
{
    loss_verdicts_update(
        &(struct loss_context){&lineage, false, 1, NULL, log_contains, leads, NULL, on_judged, on_lost, on_excused});
    return verdicts->lost;
}

static void append(struct leader *l, struct ledger_entry *e)
{
    e->server = (int16_t)l->id;
    e->term = l->term;
    e->parent = l->tip;
    e->zxid = l->zxid;
    e->digest = l->digest;
    l->tip = ++ledger.last;
    ledger_store(&ledger, l->tip, e);
}

static void note(enum ledger_kind kind)
{
    append(&(struct leader){0}, &(struct ledger_entry){.kind = (uint8_t)kind});
}

static struct leader begin_term(int id, struct leader data)
{
    struct leader l = {.id = id, .zxid = data.zxid, .digest = data.digest};
    append(&l, &(struct ledger_entry){.kind = LEDGER_BASE, .flags = data.zxid ? LEDGER_HAS_ZNODES : 0});
    l.term = l.tip;
    return l;
}

static void establish(struct leader *l)
{
    append(l, &(struct ledger_entry){.kind = LEDGER_ESTABLISHED, .epoch = l->epoch});
    present_leader = l->id;
}

static struct leader elect(int id, struct leader data)
{
    struct leader l = begin_term(id, data);
    establish(&l);
    return l;
}

static void apply(struct leader *l, int64_t zxid, uint64_t txn)
{
    struct ledger_entry e = {.kind = LEDGER_WRITE, .txn = txn};
    snprintf(e.path, sizeof e.path, "/%" PRIx64, (uint64_t)zxid);
    l->zxid = zxid;
    l->digest = txn;
    append(l, &e);
}

static void write_many(struct leader *l, int n)
{
    for (int i = 0; i < n; i++) apply(l, l->zxid + 1, ++next_txn);
}

static const struct leader empty = {.digest = 1};

static void setup(void)
{
    memset(&ledger, 0, sizeof ledger);
    lineage = (struct lineage){.ledger = &ledger};
    last_excuse = EXCUSE_NONE;
    answer_of_log = PRESENCE_NO;
    next_txn = empty.digest;
}

CASE("verdicts", setup, NULL)

TEST(equal_zxids_of_another_history_are_other_writes)
{
    struct leader first = elect(1, empty);
    write_many(&first, 7);
    struct leader second = elect(2, empty);
    ck_assert_int_eq(judge(), 7);
    ck_assert_int_eq(last_loss.cause, LOSS_EMPTY);
    ck_assert_str_eq(last_loss.paths[0], "/1");
    ck_assert_str_eq(last_loss.paths[4], "/5");

    write_many(&second, 3);
    elect(1, first);
    ck_assert_int_eq(judge(), 10);
    ck_assert_int_eq(last_loss.cause, LOSS_OTHER_HISTORY);
    ck_assert(!verdicts->is_partial);
}

TEST(a_late_commit_is_lost_only_if_the_new_leader_lacks_it)
{
    struct leader old = elect(1, empty);
    struct leader new = begin_term(2, old);
    apply(&new, 1, 100);
    establish(&new);
    apply(&old, 1, 100);
    ck_assert_int_eq(judge(), 0);

    apply(&old, 2, 101);
    ck_assert_int_eq(judge(), 1);
    ck_assert_int_eq(last_loss.cause, LOSS_FORMER_LEADER);
}

TEST(a_former_leader_can_outlast_its_successor)
{
    struct leader old = elect(1, empty), new = elect(2, empty);
    write_many(&new, 3);
    present_leader = old.id;
    ck_assert_int_eq(judge(), 0);

    write_many(&old, 1);
    ck_assert_int_eq(judge(), 3);
}

/* Returns a leader that is paused before it reads the last ACK of NEWLEADER. Its successor applies three writes. */
static struct leader replace_before_it_serves(void)
{
    struct leader paused = begin_term(1, empty), successor = begin_term(2, empty);
    paused.epoch = 1;
    successor.epoch = 2;
    establish(&successor);
    write_many(&successor, 3);
    return paused;
}

TEST(a_leader_that_serves_after_its_successor_loses_nothing)
{
    struct leader paused = replace_before_it_serves();
    establish(&paused);
    ck_assert_int_eq(judge(), 0);
    ck_assert(!verdicts->is_partial);

    elect(1, paused);
    ck_assert_int_eq(judge(), 3);
}

TEST(emptied_servers_can_follow_a_replaced_leader)
{
    struct leader paused = replace_before_it_serves();
    verdicts->disks[3].replaced_at = ledger.last;
    establish(&paused);
    ck_assert_int_eq(judge(), 3);
}

TEST(an_overwritten_history_gives_a_lower_bound)
{
    struct leader l = elect(1, empty);
    judge();
    write_many(&l, 3 * LEDGER_ENTRIES);
    l = elect(2, l);
    ck_assert_int_eq(judge(), 0);
    ck_assert(!verdicts->is_partial);

    elect(3, empty);
    ck_assert_int_gt(judge(), LEDGER_ENTRIES - 10);
    ck_assert(verdicts->is_partial);
}

TEST(a_save_is_lost_although_its_writes_are_overwritten)
{
    struct leader saved = elect(1, empty);
    write_many(&saved, 1);
    for (int i = 0; i < 3; i++) {
        note(LEDGER_DATA_RESET);
        struct leader l = elect(1, saved);
        judge();
        write_many(&l, LEDGER_ENTRIES / 2);
    }
    note(LEDGER_DATA_RESET);
    elect(1, saved);
    ck_assert_int_eq(judge(), 0);

    elect(2, empty);
    ck_assert_int_eq(judge(), 1);
    ck_assert(verdicts->is_partial);
}

TEST_LOOP(the_log_decides_for_an_unknown_digest, PRESENCE_NO, PRESENCE_UNKNOWN + 1)
{
    struct leader l = elect(1, empty);
    write_many(&l, 2);
    answer_of_log = (enum presence)_i;
    elect(2, (struct leader){.zxid = 50, .digest = 999});
    ck_assert_int_eq(judge(), _i == PRESENCE_NO ? 2 : 0);
    ck_assert_int_eq(verdicts->is_partial, _i == PRESENCE_UNKNOWN);
}

TEST(changed_files_excuse_one_election)
{
    struct leader l = elect(1, empty);
    write_many(&l, 2);
    note(LEDGER_DATA_CHANGED);
    l = elect(1, l);
    elect(2, empty);
    ck_assert_int_eq(judge(), 2);
    ck_assert_int_eq(last_excuse, EXCUSE_NONE);

    note(LEDGER_DATA_CHANGED);
    elect(3, empty);
    ck_assert_int_eq(judge(), 0);
    ck_assert_int_eq(last_excuse, EXCUSE_CHANGED);
}

TEST(an_incomplete_entry_is_read_later)
{
    struct leader l = elect(1, empty);
    ledger.last++;
    judge();
    ledger.last--;
    write_many(&l, 1);
    elect(2, empty);
    ck_assert_int_eq(judge(), 1);
}

TEST(a_cycle_ends_the_search)
{
    struct leader l = elect(1, empty);
    write_many(&l, 2);
    ledger_entry(&ledger, l.tip - 1)->parent = l.tip;
    elect(2, empty);
    ck_assert_int_gt(judge(), 0);
    ck_assert(verdicts->is_partial);
}

/* --- the model --- */

enum { SERVERS = 4, ELECTIONS = 30, WRITES_MOST = ELECTIONS * 5 };

struct disk {
    struct {
        int64_t zxid;
        uint64_t txn;
    } log[WRITES_MOST];
    int n;
};

static void propose(struct disk *d, int64_t epoch, int counter)
{
    d->log[d->n].zxid = zxid_make(epoch, (uint32_t)counter);
    d->log[d->n++].txn = ++next_txn;
}

static bool contains(const struct disk *d, uint64_t txn)
{
    for (int i = 0; i < d->n; i++)
        if (d->log[i].txn == txn) return true;
    return false;
}

/* Any server can win, with any earlier state of any disk. Its last transactions may be unapplied proposals. */
TEST_LOOP(the_count_is_that_of_a_model, 0, 100)
{
    struct rnd rnd = {(uint64_t)_i + 1};
    static struct disk disks[SERVERS];
    bool is_applied[WRITES_MOST + 2] = {false}, is_lost[WRITES_MOST + 2] = {false};
    int64_t lost = 0;
    memset(disks, 0, sizeof disks);

    for (int election = 0; election < ELECTIONS; election++) {
        int id = (int)(rnd_next(&rnd) % SERVERS);
        struct disk *d = &disks[id];
        if (rnd_next(&rnd) % 8 == 0) d->n = 0;

        int applied = d->n - (int)(rnd_next(&rnd) % 3);
        while (applied > 0 && !is_applied[d->log[applied - 1].txn]) applied--;
        if (applied < 0) applied = 0;
        struct leader l = begin_term(
            id, applied ? (struct leader){.zxid = d->log[applied - 1].zxid, .digest = d->log[applied - 1].txn} : empty);
        for (int i = applied; i < d->n; i++) apply(&l, d->log[i].zxid, d->log[i].txn);
        establish(&l);

        for (uint64_t txn = 0; txn <= next_txn; txn++) {
            if (!is_applied[txn] || is_lost[txn] || contains(d, txn)) continue;
            is_lost[txn] = true;
            lost++;
        }
        if (rnd_next(&rnd) % 2) ck_assert_int_eq(judge(), lost);

        int64_t epoch = zxid_epoch(l.zxid) + 1;
        int writes = (int)(rnd_next(&rnd) % 4);
        for (int i = 1; i <= writes; i++) {
            propose(d, epoch, i);
            apply(&l, d->log[d->n - 1].zxid, next_txn);
        }
        for (int i = 0; i < d->n; i++) is_applied[d->log[i].txn] = true;
        if (rnd_next(&rnd) % 2) propose(d, epoch, writes + 1);

        for (int other = 0; other < SERVERS; other++) {
            if (other == id || rnd_next(&rnd) % 3 == 0) continue;
            disks[other] = *d;
            if (d->n > 0) disks[other].n -= (int)(rnd_next(&rnd) % 2);
        }
    }
    ck_assert_int_eq(judge(), lost);
    ck_assert(!verdicts->is_partial);
}

UNIT("losses")
