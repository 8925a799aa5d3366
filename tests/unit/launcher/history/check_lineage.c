/* Tests the lineage with all cases of three disks after one fork.
 *
 * The checks know each disk as a set of writes. They use neither the ledger nor the standing of a disk. */
#include <check.h>

#include "launcher/history/losses/loss_verdict.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"

/* Each write is a bit, which is also its id. The digest of a tree is derived from its set of writes. */
enum { COMMON = 1, OLD_1 = 2, OLD_2 = 4, NEW_1 = 8, NEW_2 = 16, OLD = OLD_1 | OLD_2, NEW = NEW_1 | NEW_2 };
enum { SERVERS = 3, OLD_EPOCH = 3, NOW_US = 77 };

static const int contents[] = {0, COMMON, COMMON | OLD_1, COMMON | OLD, COMMON | NEW_1, COMMON | NEW};
enum { CONTENTS = sizeof contents / sizeof *contents };

static struct ledger ledger;
static struct lineage lineage;
static int new_epoch, on_disk[SERVERS];
static member_set as_snapshot;

/* Returns the zxid of the last write of a set. */
static int64_t zxid_of(int writes)
{
    if (writes & NEW) return zxid_make(new_epoch, writes & NEW_2 ? 2 : 1);
    if (writes & OLD) return zxid_make(OLD_EPOCH, writes & OLD_2 ? 2 : 1);
    return writes ? zxid_make(1, 1) : 0;
}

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
    e->zxid = zxid_of(tree);
    e->digest = 100 + (uint64_t)tree;
    e->server = 1;
    ledger_store(&ledger, ++ledger.last, e);
}

/* Appends a term. Each server whose last write is one of `writes` serves in it. */
static void lead(int epoch, int tree, int writes)
{
    append(&(struct ledger_entry){.kind = LEDGER_BASE}, tree);
    const int64_t term = ledger.last;
    append(&(struct ledger_entry){.kind = LEDGER_ESTABLISHED, .term = term, .epoch = epoch}, tree);
    for (int write = 1; write <= writes; write *= 2) {
        if (!(writes & write)) continue;
        tree |= write;
        append(&(struct ledger_entry){.kind = LEDGER_WRITE, .term = term, .txn = (uint64_t)write}, tree);
        for (int i = 0; i < SERVERS; i++)
            if (on_disk[i] == tree) lineage_take_serving(&lineage, i + 1, zxid_make(epoch, 0));
    }
    loss_verdicts_update(
        &(struct loss_context){.lineage = &lineage, .now_us = NOW_US, .judged = ignore_term, .lost = ignore_loss});
}

static void begin(void)
{
    memset(&ledger, 0, LEDGER_HEADER);
    lineage.ledger = &ledger;
    lineage_begin(&lineage, 1);
    lead(1, 0, COMMON);
    lead(OLD_EPOCH, COMMON, OLD);
}

static enum presence contains(void *arg, size_t i, int64_t zxid, uint64_t txn)
{
    (void)arg;
    if (as_snapshot & member_bit((int)i) && zxid <= zxid_of(on_disk[i])) return PRESENCE_UNKNOWN;
    return on_disk[i] & (int)txn ? PRESENCE_YES : PRESENCE_NO;
}

static struct lineage_sides sort(void)
{
    struct lineage_disks disks = {.n = SERVERS, .ids = {1, 2, 3}, .voters = 7, .contains = contains};
    for (int i = 0; i < SERVERS; i++)
        disks.ends[i] = (struct history_end){.epoch = zxid_epoch(zxid_of(on_disk[i])), .zxid = zxid_of(on_disk[i])};
    return lineage_sort(&lineage, &disks);
}

static void check_sides(void)
{
    const int all = on_disk[0] | on_disk[1] | on_disk[2];
    member_set old = 0, winning = 0, best = 0;
    for (int i = 0; i < SERVERS; i++) {
        if (!(on_disk[i] & OLD)) continue;
        old |= member_bit(i);
        if (all & NEW && zxid_of(on_disk[i]) >= zxid_of(all & NEW)) winning |= member_bit(i);
        if ((on_disk[i] & OLD) == (all & OLD)) best |= member_bit(i);
    }

    const struct lineage_sides s = sort();
    bool has_sides = s.with_lost == old && s.conflicting == (all & NEW ? old : 0) && s.outranking == winning;
    bool has_source = member_count(s.source) == (old != 0) && !(s.source & ~best);
    ck_assert_msg(has_sides && has_source && s.ahead == (new_epoch < OLD_EPOCH ? old : 0),
                  "disks %x %x %x, snapshots %x", on_disk[0], on_disk[1], on_disk[2], (int)as_snapshot);
}

CASE("lineage", NULL, NULL)

TEST_LOOP(the_sides_are_those_of_the_writes_after_down, OLD_EPOCH - 1, OLD_EPOCH + 2)
{
    new_epoch = _i;
    for (int all = 0; all < CONTENTS * CONTENTS * CONTENTS; all++) {
        for (int i = 0, rest = all; i < SERVERS; i++, rest /= CONTENTS) on_disk[i] = contents[rest % CONTENTS];
        begin();
        lead(new_epoch, COMMON, NEW);
        lineage_begin(&lineage, 2);
        for (as_snapshot = 0; as_snapshot < 1 << SERVERS; as_snapshot++) check_sides();
    }
}

TEST(the_sides_change_when_the_old_history_returns)
{
    new_epoch = 2;
    memcpy(on_disk, (int[]){COMMON | OLD, COMMON | OLD_1, COMMON | NEW}, sizeof on_disk);
    begin();
    lead(new_epoch, COMMON, NEW);
    lead(OLD_EPOCH + 1, COMMON | OLD, 0);
    ck_assert_uint_eq(sort().with_lost, member_bit(2));
    ck_assert_uint_eq(sort().conflicting, member_bit(2));
}

TEST(a_repeated_epoch_is_a_break_unless_it_follows_the_origin)
{
    begin();
    ck_assert_int_eq(lineage.broken_us, 0);
    lead(OLD_EPOCH, COMMON | OLD, 0);
    ck_assert_int_eq(lineage.broken_us, NOW_US);

    lineage_begin(&lineage, 2);
    lead(OLD_EPOCH, COMMON | OLD, 0);
    ck_assert_int_eq(lineage.broken_us, 0);
}

TEST(only_the_present_history_is_acknowledged)
{
    new_epoch = 2;
    memcpy(on_disk, (int[]){COMMON | OLD, COMMON | NEW, 0}, sizeof on_disk);
    begin();
    lead(new_epoch, COMMON, NEW);
    lineage_take_exit(&lineage, 1, zxid_of(OLD));
    lineage_take_exit(&lineage, 2, zxid_of(NEW) + 1);
    ck_assert_int_eq(lineage_acknowledged(&lineage, zxid_of(OLD)), zxid_of(NEW) + 1);

    lineage_begin(&lineage, 2);
    ck_assert_int_eq(lineage_acknowledged(&lineage, 0), zxid_of(NEW));
    ck_assert_int_eq(lineage_leader(&lineage), 1);
}

UNIT("lineage")
