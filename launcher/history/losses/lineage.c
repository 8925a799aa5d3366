/* The rules for the history of a cluster: the last leader defines the present history.
 *
 * Order. The terms in the ledger give the order of the leaders, because the events of two servers can overtake each
 * other. A paused leader can begin to serve after its successor. It cannot commit anything then, because a quorum has
 * accepted a higher epoch. So it is ignored, unless a disk has been replaced since.
 *
 * Breaks. The history breaks if a leader lacks an acknowledged write, or uses the zxids of an earlier leader again.
 * Zxids from both sides of a break cannot be compared. A disk is *current* if its server has served since the last
 * break, and *earlier* if it has served only before. A disk that the user has replaced is neither.
 *
 * Writes on a disk. The log decides whether a disk has a write. A snapshot does not name its transactions, so the
 * standing of the disk decides for those. A current snapshot has the present history. An earlier one has the lost
 * writes, and none from after its break.
 *
 * Sides. The write to keep is the newest write of the present history that any voter still has. A disk that lacks it
 * is merely behind, unless it reaches the zxid of that write, or has a lost write. In the first case, it can win an
 * election, and replace the write. In the second case, each history has a write that the other lacks, and only the
 * user can choose. A disk with both a lost write and the write to keep can undo the loss.
 *
 * Completeness. The ledger has each acknowledged write if three things are proven. Its file has kept all changes: it
 * was synced at `down`, or the machine has not restarted. Each term was recorded to its end. And no disk has grown
 * without a supervisor. A new leader defines the history again, so its election ends each doubt. */
#include "launcher/history/losses/lineage.h"

#include <assert.h>

#include "launcher/system/server_id.h"
#include "wire/proto.h"

static size_t slot_of(int server)
{
    return (unsigned)server % LEDGER_SERVERS;
}

/* --- events --- */

void lineage_begin(struct lineage *h, int64_t now_us)
{
    struct ledger *l = h->ledger;
    *h = (struct lineage){.ledger = l, .origin = {.at_us = now_us, .entry = l ? l->last : 0, .zxid = -1}};
}

void lineage_take_serving(struct lineage *h, int server, int64_t start)
{
    if (!h->origin.has_served) h->origin.zxid = start;
    h->origin.has_served = true;
    if (!h->ledger) return;

    struct ledger_verdicts *v = &h->ledger->verdicts;
    v->disks[slot_of(server)].awaits_leader = LEDGER_WAIT_NONE;
    v->disks[slot_of(server)].standing = LEDGER_CURRENT;
    v->standing_since[slot_of(server)] = h->ledger->last;
}

void lineage_take_exit(struct lineage *h, int server, int64_t applied)
{
    bool is_earlier = h->ledger->verdicts.disks[slot_of(server)].standing == LEDGER_EARLIER;
    if (!is_earlier && applied > h->applied) h->applied = applied;
}

void lineage_take_replaced(struct lineage *h, int server)
{
    struct ledger_disk *disk = &h->ledger->verdicts.disks[slot_of(server)];
    disk->replaced_at = h->ledger->last;
    disk->awaits_leader = LEDGER_WAIT_REPLACED;
    disk->standing = LEDGER_UNSEEN;
}

/* The verdict on a leader comes after its followers have begun to serve, so the number of an entry dates the break. */
static void break_at(struct lineage *h, int64_t entry)
{
    struct ledger_verdicts *v = &h->ledger->verdicts;
    h->applied = 0;
    for (size_t i = 0; i < LEDGER_SERVERS; i++) {
        if (v->disks[i].standing != LEDGER_CURRENT || v->standing_since[i] >= entry) continue;
        v->disks[i].standing = LEDGER_EARLIER;
        v->standing_since[i] = entry;
    }
}

static bool has_replaced_disk(const struct ledger_verdicts *v, int64_t since)
{
    for (size_t i = 0; i < LEDGER_SERVERS; i++)
        if (v->disks[i].replaced_at >= since) return true;
    return false;
}

bool lineage_take_term(struct lineage *h, const struct ledger_entry *established, bool is_standalone, int64_t now_us)
{
    struct ledger_verdicts *v = &h->ledger->verdicts;
    bool is_late = established->term < v->term && established->epoch < v->epoch;
    if (is_late && !has_replaced_disk(v, v->term)) return false;

    /* A standalone server begins no epoch. */
    bool repeats_zxids = is_standalone ? established->zxid == 0 : established->epoch <= v->epoch;
    if (repeats_zxids) break_at(h, established->term);
    if (established->term > h->origin.entry) h->origin.terms++;
    if (repeats_zxids && h->origin.terms > 1) h->broken_us = now_us;

    h->applied = 0;
    v->highest_epoch = lineage_highest_epoch(h);
    v->term = established->term;
    v->tip = established->number;
    v->epoch = established->epoch;
    return true;
}

void lineage_take_return(struct lineage *h, const struct ledger_entry *late, int64_t now_us)
{
    struct ledger_verdicts *v = &h->ledger->verdicts;
    v->term = late->term;
    v->tip = late->number;
    v->epoch = zxid_epoch(late->zxid);

    /* Two leaders have served at the same time, so the time of a server's service does not show its history. */
    for (size_t i = 0; i < LEDGER_SERVERS; i++) v->disks[i].standing = LEDGER_UNSEEN;
    h->applied = 0;
    h->broken_us = now_us;
}

void lineage_take_loss(struct lineage *h, bool is_excused, int64_t now_us)
{
    break_at(h, h->ledger->verdicts.term);
    if (!is_excused || h->origin.terms > 1) h->broken_us = now_us;
}

/* --- the present history --- */

int lineage_leader(const struct lineage *h)
{
    const struct ledger_entry *tip = ledger_entry(h->ledger, h->ledger->verdicts.tip);
    return tip ? tip->server : NO_SERVER;
}

static const struct ledger_entry *last_write_up_to(const struct lineage *h, int64_t zxid)
{
    struct ledger_walk w = ledger_walk_from(h->ledger, h->ledger->verdicts.tip);
    while (w.entry && (w.entry->kind != LEDGER_WRITE || w.entry->zxid > zxid)) ledger_walk_back(&w);
    return w.entry;
}

const struct ledger_entry *lineage_last_write(const struct lineage *h)
{
    return last_write_up_to(h, INT64_MAX);
}

int64_t lineage_acknowledged(const struct lineage *h, int64_t marked)
{
    /* The servers may have run without a supervisor, so the disks are evidence until there has been a leader. */
    const int64_t seen = h->origin.has_served ? h->applied : marked;
    const struct ledger_entry *write = h->ledger ? lineage_last_write(h) : NULL;
    return write && write->zxid > seen ? write->zxid : seen;
}

/* A second history can begin without a lost write, if the first one had only elections and sessions. */
bool lineage_may_have_forked(const struct lineage *h)
{
    return h->ledger && (h->ledger->verdicts.lost > 0 || has_replaced_disk(&h->ledger->verdicts, 1));
}

/* Returns true if the present history contains a lost write again. Zxid 0 stands for data from before the ledger. */
static bool has_returned(const struct lineage *h, int64_t zxid, uint64_t txn)
{
    struct ledger_walk w = ledger_walk_from(h->ledger, h->ledger->verdicts.tip);
    for (; w.entry; ledger_walk_back(&w)) {
        bool is_lost_root = w.entry->kind == LEDGER_BASE && w.entry->flags & LEDGER_LOST;
        if (zxid ? w.entry->txn == txn : is_lost_root) return true;
    }
    return false;
}

int64_t lineage_highest_epoch(const struct lineage *h)
{
    const struct ledger_verdicts *v = &h->ledger->verdicts;
    return v->tip && v->epoch > v->highest_epoch ? v->epoch : v->highest_epoch;
}

/* --- completeness --- */

/* Returns true if the file has each write of the servers that the last supervisor has run. */
static bool has_survived(const struct ledger *l, uint64_t boot)
{
    const struct ledger_verdicts *v = &l->verdicts;
    if (l->format > 1) return !v->has_open_term && (v->is_closed || (boot != 0 && v->boot == boot));

    /* Format 1 shows only whether each exit was recorded. */
    for (size_t i = 0; i < LEDGER_SERVERS; i++)
        if (v->disks[i].state == LEDGER_DISK_IN_USE || v->disks[i].state == LEDGER_DISK_EXITED) return false;
    return !v->is_partial;
}

bool lineage_has_grown(const struct lineage *h, int server, const struct disk_traces *traces)
{
    const struct ledger *l = h->ledger;
    const struct ledger_disk *disk = &l->verdicts.disks[slot_of(server)];
    const bool has_exact_end = disk->state == LEDGER_DISK_READ;
    if (disk->state == LEDGER_DISK_NEW) return false;

    /* A damage can hide the new transactions and the new epoch. */
    const uint32_t commits = l->verdicts.commit_stamps[(unsigned)server % LEDGER_STAMPS];
    if (traces->end.is_unknown && commits && traces->commits && traces->commits != commits) return true;

    const bool has_new_epoch = traces->current_epoch > disk->end.epoch && traces->current_epoch > l->verdicts.epoch;
    if (has_exact_end && disk->end.epoch >= 0 && has_new_epoch) return true;

    /* A ledger from format 1 has no `applied` until its next leader. No transaction has the counter 0. */
    const int64_t zxid = traces->zxid > traces->answered ? traces->zxid : traces->answered;
    if ((!has_exact_end && l->applied == 0) || zxid_counter(zxid) == 0) return false;
    return zxid > l->applied && zxid > disk->end.zxid;
}

/* A running server can follow a leader that the supervisor has not started. */
static bool has_foreign_term(const struct lineage *h, int server, int64_t zxid)
{
    const struct ledger_verdicts *v = &h->ledger->verdicts;
    const bool may_be_abandoned = v->lost > 0 || v->disks[slot_of(server)].standing == LEDGER_EARLIER;
    return !may_be_abandoned && zxid_epoch(zxid) > v->epoch && zxid_counter(zxid) > 0;
}

/* The last slots can be incomplete, but their writes were never acknowledged. */
static bool has_unread_entry(struct ledger *l)
{
    const struct ledger_verdicts *v = &l->verdicts;
    for (int64_t number = l->last; number > v->read && number > l->last - LEDGER_ENTRIES; number--) {
        const struct ledger_entry *e = ledger_entry(l, number);
        if (e && (number > v->tip || e->term != v->term)) return true;
    }
    return false;
}

enum ledger_cover lineage_cover(const struct lineage *h, const struct ledger_evidence *e)
{
    assert(e->n <= MEMBERS_MAX);
    const struct ledger_verdicts *v = &h->ledger->verdicts;
    if (v->behind_at || (!e->is_kept && !has_survived(h->ledger, e->boot))) return COVER_BEHIND;
    if (!v->tip || has_unread_entry(h->ledger)) return COVER_UNREAD;

    for (size_t i = 0; i < e->n; i++) {
        const bool is_watched = (e->watched & member_bit((int)i)) != 0;
        if (!is_watched && lineage_has_grown(h, e->ids[i], &e->traces[i])) return COVER_BEHIND;
        if (has_foreign_term(h, e->ids[i], e->traces[i].zxid)) return COVER_BEHIND;
    }
    return COVER_COMPLETE;
}

void lineage_take_doubt(struct lineage *h)
{
    h->ledger->verdicts.behind_at = h->ledger->last + 1;
}

/* --- the disks --- */

static enum ledger_standing standing_of(const struct lineage *h, const struct lineage_disks *disks, size_t i)
{
    if (disks->changed & member_bit((int)i)) return LEDGER_UNSEEN;

    /* A damaged file can contain any value. */
    const uint8_t stored = h->ledger->verdicts.disks[slot_of(disks->ids[i])].standing;
    if (stored == LEDGER_CURRENT) return LEDGER_CURRENT;
    return stored == LEDGER_EARLIER ? LEDGER_EARLIER : LEDGER_UNSEEN;
}

enum presence lineage_has_write(const struct lineage *h, const struct lineage_disks *disks, size_t i,
                                const struct ledger_entry *write)
{
    const enum presence logged = disks->contains(disks->arg, i, write->zxid, write->txn);
    const enum ledger_standing standing = standing_of(h, disks, i);
    if (logged != PRESENCE_UNKNOWN || standing == LEDGER_UNSEEN) return logged;
    if (standing == LEDGER_CURRENT) return PRESENCE_YES;
    if (write->number > h->ledger->verdicts.standing_since[slot_of(disks->ids[i])]) return PRESENCE_NO;

    /* The disk may be from the time in which this write was lost. */
    return write->flags & LEDGER_LOST ? PRESENCE_UNKNOWN : PRESENCE_YES;
}

static bool has_lost_write(const struct lineage *h, const struct lineage_disks *disks, size_t i, int64_t zxid,
                           uint64_t txn)
{
    const enum presence logged = zxid ? disks->contains(disks->arg, i, zxid, txn) : PRESENCE_UNKNOWN;
    bool is_in_snapshot = logged == PRESENCE_UNKNOWN && standing_of(h, disks, i) == LEDGER_EARLIER;
    return (logged == PRESENCE_YES || is_in_snapshot) && !has_returned(h, zxid, txn);
}

static bool has_any_loss(const struct lineage *h, const struct lineage_disks *disks, size_t i)
{
    /* Apache ZooKeeper keeps its old logs when a snapshot replaces its data. */
    if (disks->ends[i].zxid == 0 || standing_of(h, disks, i) == LEDGER_CURRENT) return false;

    const struct ledger_verdicts *v = &h->ledger->verdicts;
    for (int64_t k = v->n_losses - 1; k >= v->first_loss && k >= v->n_losses - LEDGER_LOSSES; k--) {
        const struct ledger_loss *loss = &v->losses[(uint64_t)k % LEDGER_LOSSES];
        if (has_lost_write(h, disks, i, loss->first.zxid, loss->first.txn)) return true;
        if (has_lost_write(h, disks, i, loss->last.zxid, loss->last.txn)) return true;
    }
    return false;
}

static const struct ledger_entry *find_write_to_keep(const struct lineage *h, const struct lineage_disks *disks)
{
    const struct ledger_entry *newest = NULL;
    for (size_t i = 0; i < disks->n; i++) {
        if (!(disks->voters & member_bit((int)i))) continue;
        const struct history_end end = disks->ends[i];
        const struct ledger_entry *write = last_write_up_to(h, end.is_unknown ? INT64_MAX : end.zxid);
        if (!write || (newest && newest->zxid >= write->zxid)) continue;
        if (lineage_has_write(h, disks, i, write) == PRESENCE_YES) newest = write;
    }
    return newest;
}

struct lineage_sides lineage_sort(const struct lineage *h, const struct lineage_disks *disks)
{
    assert(disks->n <= MEMBERS_MAX);
    const struct ledger_entry *keep = find_write_to_keep(h, disks);
    struct lineage_sides sides = {0};
    for (size_t i = 0; i < disks->n; i++) {
        const member_set one = member_bit((int)i);
        const struct history_end end = disks->ends[i];
        if (standing_of(h, disks, i) == LEDGER_EARLIER && end.epoch > h->ledger->verdicts.epoch) sides.ahead |= one;
        if (has_any_loss(h, disks, i)) sides.with_lost |= one;
        if (!keep) continue;

        /* A return must not lose a write, so an unknown answer is a conflict. */
        const enum presence presence = lineage_has_write(h, disks, i, keep);
        const struct history_end before = {.epoch = zxid_epoch(keep->zxid), .zxid = keep->zxid - 1};
        if (presence != PRESENCE_YES) sides.conflicting |= one & sides.with_lost;
        if (presence == PRESENCE_NO && history_end_is_newer(end, before)) sides.outranking |= one & disks->voters;
    }

    const member_set candidates = sides.with_lost & disks->voters, harmless = candidates & ~sides.conflicting;
    const int source = disk_choose_newest(disks->ends, harmless ? harmless : candidates);
    if (source >= 0) sides.source = member_bit(source);
    return sides;
}
