/* Compares the histories of the leaders in a ledger. */
#include "launcher/history/losses/loss_verdict.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/xalloc.h"

/* --- the tree of histories --- */

/* A root stands for all earlier writes that the ledger lacks: those of a save, or overwritten ones. */
static bool is_root(struct ledger *l, const struct ledger_entry *e)
{
    return e->kind == LEDGER_BASE && !ledger_entry(l, e->parent);
}

static int64_t oldest_number(struct ledger *l)
{
    int64_t last = l->last;
    return last > LEDGER_ENTRIES ? last - LEDGER_ENTRIES + 1 : 1;
}

/* --- the place of a leader --- */

/* Returns the number of the newest earlier entry with the same tree, or 0. */
static int64_t find_same_tree(struct ledger *l, const struct ledger_entry *base)
{
    for (int64_t number = base->number - 1; base->digest && number >= oldest_number(l); number--) {
        const struct ledger_entry *e = ledger_entry(l, number);

        /* The digest omits /zookeeper, so a later write of a quota has the same digest. */
        if (e && e->digest == base->digest && (e->zxid <= base->zxid || is_root(l, e))) return number;
    }
    return 0;
}

/* Sets the parent to the newest entry of the present history that the leader's files may contain. */
static void place_by_log(struct ledger *l, struct ledger_entry *base, const struct loss_context *c)
{
    bool is_proven = false;
    struct ledger_walk w = ledger_walk_from(l, base->zxid ? l->verdicts.tip : 0);
    for (; w.entry; ledger_walk_back(&w)) {
        if (is_root(l, w.entry) && !(w.entry->flags & base->flags & LEDGER_HAS_ZNODES)) return;
        if (is_root(l, w.entry)) break;
        if (!w.entry->txn || w.entry->zxid > base->zxid) continue;

        enum presence presence = c->log_contains(c->arg, base->server, w.entry);
        is_proven = presence == PRESENCE_YES;
        if (presence != PRESENCE_NO) break;
    }

    base->parent = w.number;
    if (!base->parent) return;
    if (!is_proven) base->flags |= LEDGER_UNPROVEN;
    if (!w.entry || w.entry->zxid != base->zxid) base->flags |= LEDGER_AFTER_GAP;
}

/* --- the comparison of two histories --- */

struct fork {
    int64_t common;      /* the newest entry of the former history that the leader has; 0 if none is known */
    bool has_own_writes; /* the leader has writes that the former history lacks */
    bool is_unproven;    /* the leader may lack `common` */
    bool is_overwritten; /* the ring no longer contains the part of the leader's history that would decide */
};

/* A leader appends the proposals that it inherits, so one transaction can have an entry in two terms. */
static bool is_same(struct ledger *l, const struct ledger_entry *former, const struct ledger_entry *leaders)
{
    if (is_root(l, former)) return former == leaders || (former->digest && former->digest == leaders->digest);
    return former->txn == leaders->txn;
}

/* Walks back through both histories, in each of which the zxids descend. */
static struct fork find_fork(struct ledger *l, int64_t former_tip, int64_t leaders_tip)
{
    struct fork f = {0};
    struct ledger_walk leader = ledger_walk_from(l, leaders_tip);
    for (struct ledger_walk former = ledger_walk_from(l, former_tip); former.entry; ledger_walk_back(&former)) {
        const struct ledger_entry *e = former.entry;
        if (!e->txn && !is_root(l, e)) continue;

        for (; leader.entry && !is_same(l, e, leader.entry); ledger_walk_back(&leader)) {
            bool is_earlier = leader.entry->txn ? leader.entry->zxid <= e->zxid : is_root(l, leader.entry);
            if (is_earlier && e->txn) break;
            f.has_own_writes |= leader.entry->kind == LEDGER_WRITE;
            f.is_unproven |= (leader.entry->flags & LEDGER_UNPROVEN) != 0;
        }

        if (leader.entry && is_same(l, e, leader.entry)) {
            f.common = former.number;
            break;
        }
    }

    f.is_overwritten = leader.entry ? is_root(l, leader.entry) && leader.entry->parent : leader.number != 0;
    return f;
}

/* The entries between a tip and a fork that no earlier loss has counted. */
struct missing {
    struct ledger_entry **writes; /* newest first */
    size_t n;
    struct ledger_entry *root; /* NULL unless the data from before the ledger are missing */
    bool is_partial;
};

/* Adds the transactions that earlier losses have counted. */
static void add_counted(struct ledger *l, struct map *counted)
{
    for (int64_t number = oldest_number(l), last = l->last; number <= last; number++) {
        struct ledger_entry *e = ledger_entry(l, number);
        if (e && e->flags & LEDGER_LOST) map_put(counted, e->txn, e);
    }
}

/* The caller frees `writes`. */
static struct missing find_missing(struct ledger *l, int64_t tip, int64_t common)
{
    struct missing m = {0};
    struct map counted = {0};
    bool has_root = false;
    struct ledger_walk w = ledger_walk_from(l, tip);
    for (; w.entry && w.number != common; ledger_walk_back(&w)) {
        struct ledger_entry *e = w.entry;
        m.is_partial |= (e->flags & LEDGER_AFTER_GAP) != 0;
        has_root = is_root(l, e);
        if (has_root && e->flags & LEDGER_HAS_ZNODES && !(e->flags & LEDGER_LOST)) m.root = e;
        if (e->kind != LEDGER_WRITE) continue;

        if (!m.writes) {
            m.writes = xmalloc(LEDGER_ENTRIES * sizeof *m.writes);
            add_counted(l, &counted);
        }
        if (!map_get(&counted, e->txn)) m.writes[m.n++] = e;

        /* The user has replaced the results of all earlier writes. */
        if (e->txn == l->verdicts.imported) break;
    }

    m.is_partial |= m.root || (!has_root && w.number != common);
    map_free(&counted);
    return m;
}

/* --- losses --- */

/* Omits the write of an import, whose path can be that of a znode that it has deleted. */
static void add_paths(struct ledger_loss *loss, const struct missing *m, uint64_t imported)
{
    size_t n = 0;
    for (size_t i = m->n; i-- > 0 && n < LEDGER_LOSS_PATHS;) {
        const char *path = m->writes[i]->path;
        bool is_new = m->writes[i]->txn != imported;
        for (size_t k = 0; k < n; k++) is_new &= strncmp(loss->paths[k], path, LEDGER_PATH_SIZE) != 0;
        if (is_new) memcpy(loss->paths[n++], path, LEDGER_PATH_SIZE - 1);
    }
}

static void report(struct ledger *l, const struct missing *m, int leader, enum loss_cause cause,
                   const struct loss_context *c)
{
    struct ledger_verdicts *v = &l->verdicts;
    struct ledger_loss *loss = &v->losses[(uint64_t)v->n_losses++ % LEDGER_LOSSES];
    *loss = (struct ledger_loss){.leader = leader,
                                 .epoch = v->epoch,
                                 .count = (int64_t)m->n + (m->root != NULL),
                                 .cause = (uint8_t)cause,
                                 .is_partial = m->is_partial};

    const struct ledger_entry *first = m->n ? m->writes[m->n - 1] : m->root;
    assert(first);
    if (m->n) {
        loss->first.zxid = first->zxid;
        loss->first.txn = first->txn;
        loss->last.zxid = m->writes[0]->zxid;
        loss->last.txn = m->writes[0]->txn;
    }
    add_paths(loss, m, v->imported);
    for (int id = 0; id < LEDGER_SERVERS; id++)
        if (v->disks[id].replaced_at >= first->number) loss->emptied[id / 8] |= (uint8_t)(1 << id % 8);

    for (size_t i = 0; i < m->n; i++) m->writes[i]->flags |= LEDGER_LOST;
    if (m->root) m->root->flags |= LEDGER_LOST;
    v->lost += loss->count;
    v->is_partial |= loss->is_partial;
    lineage_take_loss(c->lineage, false, c->now_us);
    c->lost(c->arg, loss);
}

/* Deletes the losses. The entries stay, because a save or a backup can return to their history. */
static void begin_history(struct ledger *l)
{
    struct ledger_verdicts *v = &l->verdicts;
    bool has_flags = v->lost > 0 || v->is_partial;
    for (int64_t number = oldest_number(l), last = l->last; has_flags && number <= last; number++) {
        struct ledger_entry *e = ledger_entry(l, number);
        if (e) e->flags &= (uint8_t)~(LEDGER_LOST | LEDGER_UNPROVEN);
    }

    v->lost = v->late = 0;
    v->is_partial = false;
    v->excuse = EXCUSE_NONE;
    v->first_loss = v->n_losses;
    v->highest_epoch = 0;
}

/* Begins a history with the newest write, which has completed an import. */
static void take_import(const struct lineage *h)
{
    const struct ledger_entry *write = lineage_last_write(h);
    h->ledger->verdicts.imported = write ? write->txn : 0;
    begin_history(h->ledger);
}

/* Reports the writes up to a former tip that the leader of the present term lacks. */
static void judge(struct ledger *l, int64_t former_tip, const struct loss_context *c)
{
    struct ledger_verdicts *v = &l->verdicts;
    const struct ledger_entry *leader = ledger_entry(l, v->tip);
    if (!leader) return;

    const struct fork f = find_fork(l, former_tip, v->tip);
    struct missing m = find_missing(l, former_tip, f.common);
    bool lacks_writes = m.n > 0 || m.root;
    m.is_partial |= f.is_unproven;
    v->is_partial |= f.is_unproven || (m.is_partial && !f.common);

    enum loss_cause cause = f.has_own_writes ? LOSS_OTHER_HISTORY : LOSS_OLDER_DATA;
    const struct ledger_entry *base = ledger_entry(l, v->term);
    if (v->disks[(unsigned)leader->server % LEDGER_SERVERS].is_salvaged) cause = LOSS_SALVAGE;
    if (base && base->flags & LEDGER_RESTORED) cause = LOSS_RESTORE;
    if (leader->zxid == 0) cause = LOSS_EMPTY;

    /* A copy of the cluster's folder changes all files too, but its history continues. */
    if (v->excuse && (lacks_writes || f.is_unproven || cause == LOSS_EMPTY)) {
        if (former_tip) c->excused(c->arg, v->excuse);
        lineage_take_loss(c->lineage, true, c->now_us);
        begin_history(l);
    } else if (lacks_writes) {
        report(l, &m, leader->server, cause, c);
    }
    free(m.writes);
}

/* A replaced leader can still apply a write whose ACKs were on their way. The new leader has such a write, unless a
 * server has lost its data after its ACK. The two histories then differ, and the one whose leader remains decides. */
static void judge_late(struct ledger *l, const struct loss_context *c)
{
    struct ledger_verdicts *v = &l->verdicts;
    const struct ledger_entry *late = ledger_entry(l, v->late), *tip = ledger_entry(l, v->tip);
    if (!late || !tip) return;

    const struct fork f = find_fork(l, v->late, v->tip);
    struct missing m = find_missing(l, v->late, f.common);
    int64_t tip_number = v->tip;
    if (m.n == 0 || f.is_overwritten) {
        v->late = 0;
    } else if (c->leads(c->arg, tip->server)) {
        v->late = 0;
        report(l, &m, tip->server, LOSS_FORMER_LEADER, c);
    } else if (c->leads(c->arg, late->server)) {
        lineage_take_return(c->lineage, late, c->now_us);
        v->late = 0;
        judge(l, tip_number, c);
    }
    free(m.writes);
}

/* The ledger is complete from this term on. Only a quorum of whole disks proves that the leader has the earlier writes
 * that the ledger may lack. */
static void end_doubt(struct ledger_verdicts *v, const struct ledger_entry *established, const struct loss_context *c)
{
    if (!v->behind_at || established->number < v->behind_at) return;
    v->behind_at = 0;
    if (!v->excuse && !c->has_whole_quorum(c->arg, established->server)) v->is_partial = true;
}

static void take_established(struct ledger *l, const struct ledger_entry *e, const struct loss_context *c)
{
    struct ledger_verdicts *v = &l->verdicts;
    const int64_t former_tip = v->tip, late = v->excuse ? 0 : v->late;
    if (lineage_take_term(c->lineage, e, c->is_standalone, c->now_us)) {
        v->late = 0;
        end_doubt(v, e, c);
        judge(l, former_tip, c);
        if (late && !find_fork(l, late, v->tip).is_overwritten) judge(l, late, c);
        v->excuse = EXCUSE_NONE;
        for (size_t id = 0; id < LEDGER_SERVERS; id++) v->disks[id].is_salvaged = false;
    }
    c->judged(c->arg, e->server);
}

static void take_transaction(struct ledger *l, const struct ledger_entry *e, const struct loss_context *c)
{
    struct ledger_verdicts *v = &l->verdicts;

    /* The ring has overwritten the beginning of a term before it was read. */
    if (e->term > v->term && e->term < oldest_number(l)) {
        v->is_partial = true;
        v->term = e->term;
    }

    /* The entries of a later term get their verdict when that term is established. */
    if (e->term == v->term) v->tip = e->number;
    if (e->term >= v->term || !v->tip) return;

    const struct ledger_entry *late = ledger_entry(l, v->late);
    if (late && late->term != e->term) judge_late(l, c);
    v->late = e->number;
}

static void take_entry(struct ledger *l, struct ledger_entry *e, const struct loss_context *c)
{
    switch ((enum ledger_kind)e->kind) {
    case LEDGER_BASE:
        e->parent = find_same_tree(l, e);
        if (!e->parent) place_by_log(l, e, c);
        break;
    case LEDGER_ESTABLISHED: take_established(l, e, c); break;
    case LEDGER_WRITE:
    case LEDGER_SIDE_EFFECT: take_transaction(l, e, c); break;
    case LEDGER_DATA_RESET:
        begin_history(l);
        l->verdicts.tip = l->verdicts.behind_at = 0;
        break;
    case LEDGER_DATA_CONTINUED: l->verdicts.tip = l->verdicts.late = l->verdicts.behind_at = 0; break;
    case LEDGER_DATA_CHANGED: l->verdicts.excuse = e->flags & LEDGER_UNPROVEN ? EXCUSE_UNPROVEN : EXCUSE_CHANGED; break;
    case LEDGER_TREE_REPLACED: take_import(c->lineage); break;
    }
}

/* --- public functions --- */

void loss_verdicts_update(const struct loss_context *c)
{
    struct ledger *l = c->lineage->ledger;
    struct ledger_verdicts *v = &l->verdicts;
    int64_t last = l->last, oldest = oldest_number(l);

    /* The next call tries an incomplete entry again, unless a later one is complete. Its writer was then killed. */
    for (int64_t number = v->read < oldest ? oldest : v->read + 1; number <= last; number++) {
        struct ledger_entry *e = ledger_entry(l, number);
        if (!e) continue;
        v->read = number;
        take_entry(l, e, c);
    }

    judge_late(l, c);
}

const struct ledger_entry *loss_find_write(struct ledger *l, int64_t zxid, struct slice path)
{
    char stored[LEDGER_PATH_SIZE];
    ledger_copy_path(stored, path);
    for (int64_t number = l->last, oldest = oldest_number(l); number >= oldest; number--) {
        const struct ledger_entry *e = ledger_entry(l, number);
        if (e && e->kind == LEDGER_WRITE && e->zxid == zxid && strncmp(e->path, stored, sizeof stored) == 0) return e;
    }
    return NULL;
}
