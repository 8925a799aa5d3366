/* Appends the term of an Apache leader to the ledger, because such a leader cannot do that itself. The same applies to
 * zkserver if the file of the ledger has failed.
 *
 * The writes come from the end of its log. A write counts as applied if the leader has reported its zxid or a later
 * one, or if the logs of a quorum contain it. The supervisor reads the logs after each exit and each election, before a
 * command can delete or truncate them. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/losses/loss_verdict.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/process/status.h"
#include "wire/proto.h"

/* More entries at once would overwrite the ones with which they are compared. */
enum { WRITES_MOST = LEDGER_ENTRIES / 2 };

/* The newest writes, in a ring. */
struct logged_writes {
    struct ledger_entry *ring;
    size_t n; /* including the overwritten ones */
};

static void add_write(void *arg, int64_t zxid, struct slice txn)
{
    (void)zxid;
    struct logged_writes *w = arg;
    struct ledger_entry e = {0};
    ledger_describe(&e, txn);
    if (e.kind == LEDGER_WRITE) memcpy(&w->ring[w->n++ % WRITES_MOST], &e, sizeof e);
}

/* Returns the index after the newest write that is committed. readers: by server; only the leader's is open. */
static size_t count_committed(const struct server *leader, const struct logged_writes *w, size_t oldest,
                              struct disk_reader *readers)
{
    const struct supervisor *s = leader->of;
    size_t n = w->n;
    for (; n > oldest; n--) {
        const struct ledger_entry *e = &w->ring[(n - 1) % WRITES_MOST];
        if (e->zxid <= leader->view.zxid || leader->member->standalone) break;

        member_set logged = 0;
        for (size_t i = 0; i < s->n; i++) {
            const struct member *m = s->servers[i].member;
            bool needs_opening = n == w->n && m != leader->member && s->cluster->quorum.voters & member_bit((int)i);
            if (needs_opening) disk_open(&readers[i], DISK_OF(m), DISK_BOUNDED, NULL);
            if (disk_find(&readers[i], e->zxid, e->txn) == PRESENCE_YES) logged |= member_bit((int)i);
        }
        if (is_quorum(&s->cluster->quorum, logged)) break;
    }
    return n;
}

/* Appends the committed writes that the term lacks, after the entry `parent`. Returns the number of the last entry. */
static int64_t append_writes(struct supervisor *s, int64_t parent)
{
    struct transcript *t = &s->losses->transcript;
    const struct server *leader = t->leader;
    struct logged_writes w = {xcalloc(WRITES_MOST, sizeof *w.ring), 0};
    struct disk_reader *readers = xcalloc(s->n, sizeof *readers), *own = &readers[server_index(leader)];
    disk_open(own, DISK_OF(leader->member), DISK_BOUNDED, NULL);
    const enum disk_status status = disk_tail(own, t->zxid, add_write, &w);
    bool is_whole = status == DISK_OK && w.n <= WRITES_MOST;

    /* The leader has reported a transaction that its files do not contain, so somebody has deleted them. */
    if (zxid_counter(leader->view.zxid) > 0 && leader->view.zxid > own->summary.extent.last &&
        !supervise_alive(leader->state))
        proof_take_gap(s);
    if (own->summary.extent.last > 0) ledger_of(s)->applied = own->summary.extent.last;

    size_t oldest = w.n > WRITES_MOST ? w.n - WRITES_MOST : 0, end = count_committed(leader, &w, oldest, readers);
    for (size_t i = oldest; i < end; i++) {
        struct ledger_entry *e = &w.ring[i % WRITES_MOST];
        e->server = (int16_t)leader->member->id;
        e->term = t->term;
        e->parent = parent;
        if (i == oldest && !is_whole) e->flags = LEDGER_AFTER_GAP;

        int64_t number = ledger_file_append(&s->losses->file, e);
        if (number) parent = number;
        t->zxid = e->zxid;
    }

    /* No entry marks the gap, so a loss of the omitted writes would not be detected. */
    if ((!is_whole && end == oldest) || status == DISK_DAMAGED) proof_take_gap(s);

    for (size_t i = 0; i < s->n; i++) disk_close(&readers[i]);
    free(readers);
    free(w.ring);
    return parent;
}

void transcript_take_over(struct supervisor *s)
{
    struct losses *losses = s->losses;
    struct server *leader = leader_now(s);
    if (!leader) return;

    struct ledger *l = ledger_of(s);
    const struct ledger_entry *tip = ledger_entry(l, l->verdicts.tip);
    if (!tip) {
        /* The ledger has lost the term, so transcript_begin() must append it again. */
        losses->transcript = (struct transcript){0};
        losses->unjudged[server_index(leader)] = !leader->member_adapter;
    } else if (tip->server == leader->member->id && !leader->member_adapter) {
        losses->transcript = (struct transcript){leader, l->verdicts.term, tip->zxid, leader->view.served_us};
    }
}

void transcript_continue(struct supervisor *s)
{
    struct transcript *t = &s->losses->transcript;
    struct ledger_verdicts *v = &s->losses->file.ledger->verdicts;
    if (t->leader && (v->term != t->term || !v->tip)) t->leader = NULL;
    if (!t->leader) return;

    /* The next leader may already have appended its term, and its verdict must include these writes. */
    v->tip = append_writes(s, v->tip);

    /* The server's later logs and answers may be those of another history. */
    if (t->leader->state != SERVER_PAUSED && !view_leads(&t->leader->view, NULL)) t->leader = NULL;
}

bool transcript_begin(struct supervisor *s)
{
    struct transcript *t = &s->losses->transcript;
    struct server *leader = leader_now(s);
    if (!leader) return false;

    bool is_new_apache = leader->member_adapter && leader->view.served_us > t->served_us;
    if (!is_new_apache && s->losses->unjudged[server_index(leader)] <= 0) return false;

    struct disk_reader reader;
    disk_open(&reader, DISK_OF(leader->member), DISK_BOUNDED, NULL);
    struct ledger_entry base = {
        .kind = LEDGER_BASE, .zxid = reader.summary.extent.last, .server = (int16_t)leader->member->id};
    bool has_earlier_data = zxid_epoch(reader.summary.extent.base) < leader->view.epoch || leader->member->standalone;
    if (reader.summary.extent.last > 0 && has_earlier_data) base.flags = LEDGER_HAS_ZNODES;
    *t = (struct transcript){leader, ledger_file_append(&s->losses->file, &base), reader.summary.extent.base,
                             leader->view.served_us};
    disk_close(&reader);

    if (!t->term) t->leader = NULL;
    return t->leader != NULL;
}

void transcript_establish(struct supervisor *s)
{
    struct transcript *t = &s->losses->transcript;
    struct ledger *l = s->losses->file.ledger;
    struct ledger_entry *base = ledger_entry(l, t->term);
    if (!base) return;

    /* The log supplies the writes after the parent, unless it begins later. Only a write proves a znode. */
    const struct ledger_entry *parent = ledger_entry(l, base->parent);
    int64_t log_base = t->zxid;
    t->zxid = parent && parent->txn ? parent->zxid : 0;
    base->flags &= (uint8_t)~(LEDGER_AFTER_GAP | LEDGER_HAS_ZNODES);
    if (log_base > t->zxid && log_base > zxid_make(1, 0)) base->flags |= LEDGER_AFTER_GAP;

    struct ledger_entry established = {.kind = LEDGER_ESTABLISHED, .term = t->term, .server = base->server};
    established.parent = append_writes(s, t->term);
    established.zxid = t->zxid;
    established.epoch = (int32_t)t->leader->view.epoch;
    ledger_file_append(&s->losses->file, &established);

    /* These servers have begun to serve before the ledger had their term. */
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        bool is_recent = v->state == SERVER_UP && v->view.serving && v->view.served_us > t->leader->begun_us;
        if (is_recent && v->view.epoch == t->leader->view.epoch) lineage_take_serving(s->lineage, v->member->id, -1);
    }
}
