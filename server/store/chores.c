/* Decides which maintenance the log needs next.
 *
 * All members write the same data, so their maintenance is due at the same time. If it delays their acknowledgements
 * for syncLimit, a healthy leader loses its quorum. Two rules prevent that:
 *
 * - Maintenance consists of steps with one sync each, and the waiting writes are committed between any two steps. The
 *   first commit after a checkpoint needs a second sync, for the header of the write-ahead log. So a write waits for
 *   three syncs instead of one. A relaxed log has to sync its write-ahead log in the checkpoint, and needs four.
 * - If the last commit shows that the disk is too slow for these syncs, the step is postponed. A checkpoint cannot be
 *   postponed without a limit. It runs at a larger size, which differs between the members by thousands of pages. */
#include "store/store_private.h"

enum {
    STEP_SYNCS = 2,       /* a write waits for the step, and for its own commit */
    CHECKPOINT_SYNCS = 4, /* the most that a write waits for around a checkpoint */
    SLOW_GROWTH = 4       /* the write-ahead log of a slow disk grows to this multiple of its usual size */
};

/* Returns whether a write that waits for this number of syncs is in time, with one more sync as a margin. */
static bool has_time_for(const struct log *l, int syncs)
{
    return l->write_limit_us == 0 || (syncs + 1) * l->commit_us < l->write_limit_us;
}

static bool is_checkpoint_due(const struct log *l, bool idle)
{
    if (l->wal_pages == 0 || l->wal_pages < l->checkpoint_at) return false;

    int most = l->tuning.checkpoint_now + l->checkpoint_later;
    if (!has_time_for(l, CHECKPOINT_SYNCS)) return l->wal_pages >= SLOW_GROWTH * most;
    return l->wal_pages >= most || (idle && l->wal_pages >= l->tuning.checkpoint_idle);
}

enum chore chore_next(const struct log *l, bool idle)
{
    if (l->renewal) return CHORE_REBUILD;

    /* These two steps come before a checkpoint, which would otherwise leave their pages in the write-ahead log. */
    bool is_free = idle && has_time_for(l, STEP_SYNCS);
    if (is_free && !l->prefilled && l->wal_pages > 0) return CHORE_PREFILL;
    if (is_free && l->committed != l->hinted) return CHORE_HINT;

    bool is_marked = l->checkpoint == CHECKPOINT_BEGUN;
    if (is_checkpoint_due(l, idle)) {
        if (l->distrusted) return CHORE_DISTRUST;
        return is_marked ? CHORE_CHECKPOINT : CHORE_MARK;
    }

    if (l->rubbish) return CHORE_COLLECT;
    return is_free && is_marked && l->folded ? CHORE_UNMARK : CHORE_NONE;
}
