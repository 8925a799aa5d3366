/* Keeps the evidence that the ledger is complete (lineage_cover()).
 *
 * No write waits for a sync of the ledger. So the file is synced only twice: before the mark of a clean end is set, and
 * after the next supervisor has removed that mark. */
#include <stdio.h>

#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/status.h"
#include "os/process/boot_id.h"

static bool is_watched(const struct server *v)
{
    const uint8_t state = ledger_of(v->of)->verdicts.disks[(unsigned)v->member->id % LEDGER_SERVERS].state;
    return state == LEDGER_DISK_IN_USE || state == LEDGER_DISK_EXITED;
}

/* --- the file --- */

void proof_begin(struct supervisor *s, bool is_new)
{
    struct ledger *l = ledger_of(s);
    struct ledger_verdicts *v = &l->verdicts;
    const struct ledger_evidence evidence = {.boot = boot_id()};
    if (!is_new && lineage_cover(s->lineage, &evidence) == COVER_BEHIND) lineage_take_doubt(s->lineage);

    const bool looks_closed = !is_new && (v->is_closed || l->format < LEDGER_FORMAT);
    l->format = LEDGER_FORMAT;
    v->boot = evidence.boot;
    v->is_closed = v->has_open_term = false;
    if (looks_closed && !supervisor_deletes_folder(s) && !ledger_file_sync(&s->losses->file))
        fprintf(stderr, "cannot sync " LEDGER_PATH "\n");
}

void proof_end(struct supervisor *s)
{
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (is_watched(v)) return;
    if (ledger_file_sync(&s->losses->file)) ledger_of(s)->verdicts.is_closed = true;
}

void proof_take_gap(struct supervisor *s)
{
    ledger_of(s)->verdicts.is_partial = true;
    lineage_take_doubt(s->lineage);
}

/* --- the disks --- */

static void take_witness(const struct server *v, const struct disk_traces *traces)
{
    struct witnesses *w = &v->of->losses->witnesses;
    const bool is_whole = traces->end.zxid > 0 && !disk_is_reduced(v, traces);
    w->seen |= server_bit(v);
    w->whole = is_whole ? w->whole | server_bit(v) : w->whole & ~server_bit(v);
    w->ends[server_index(v)] = traces->end;
}

enum ledger_cover proof_check_all(struct supervisor *s, struct ledger_evidence *evidence)
{
    *evidence = (struct ledger_evidence){.is_kept = true, .n = s->n};
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        evidence->ids[server_index(v)] = v->member->id;
        if (v->member->membership == MEMBER_IN)
            evidence->traces[server_index(v)] = disk_traces_read(DISK_OF(v->member));
        if (is_watched(v) || v->member->membership != MEMBER_IN) evidence->watched |= server_bit(v);
    }

    /* The disks are read first, because a new leader appends its term before it proposes anything. */
    losses_judge(s);
    const enum ledger_cover cover = lineage_cover(s->lineage, evidence);
    s->losses->witnesses.has_checked_all = true;
    if (cover != COVER_BEHIND || has_leader(s)) return cover;

    if (!ledger_of(s)->verdicts.behind_at) lineage_take_doubt(s->lineage);
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        const bool has_witness = is_watched(v) && s->losses->witnesses.seen & server_bit(v);
        if (!has_witness) take_witness(v, &evidence->traces[server_index(v)]);
    }
    return cover;
}

void proof_check_disk(struct server *v)
{
    /* A leader records each write, and a new cluster has none. */
    struct supervisor *s = v->of;
    const struct ledger_verdicts *verdicts = &ledger_of(s)->verdicts;
    const bool is_doubted = verdicts->behind_at != 0;
    if (has_leader(s) || (!is_doubted && (!verdicts->tip || is_watched(v)))) return;

    struct ledger_evidence evidence;
    if (!s->losses->witnesses.has_checked_all) {
        proof_check_all(s, &evidence);
        return;
    }

    const struct disk_traces traces = disk_traces_read(DISK_OF(v->member));
    if (is_doubted)
        take_witness(v, &traces);
    else if (lineage_has_grown(s->lineage, v->member->id, &traces))
        proof_check_all(s, &evidence);
}

bool proof_has_whole_quorum(const struct server *leader)
{
    const struct supervisor *s = leader->of;
    const struct witnesses *w = &s->losses->witnesses;
    const struct history_end own = w->ends[server_index(leader)];
    if (!(w->seen & server_bit(leader))) return false;

    /* A salvage lowers the epoch, so equal zxids suffice. */
    member_set supporters = 0;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        const struct history_end end = w->ends[server_index(v)];
        const bool is_covered = end.zxid == own.zxid || !history_end_is_newer(end, own);
        if (is_covered && !server_is_damaged(v)) supporters |= server_bit(v);
    }
    return is_quorum(&s->cluster->quorum, supporters & w->seen & w->whole);
}
