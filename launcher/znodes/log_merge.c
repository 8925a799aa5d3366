/* Merges the transaction logs of several servers. */
#include "launcher/znodes/log_merge.h"

#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/znodes/txn_parts.h"
#include "store/applied.h"

/* --- one log --- */

/* Fixes the state of the log that the merge reads. It ignores the transactions above `horizon`. */
static void fix_extent(struct merged_log *log, int64_t horizon)
{
    /* The log records its commits late. The applied zxid is read first, because a later one could belong to a history
     * that has replaced the end of this log. */
    int64_t applied = applied_read(log->source->log_dir).sending;
    if (!disk_refresh(&log->disk, &log->problem)) return;

    log->extent = log->disk.summary.extent;
    if (log->extent.committed < applied) log->extent.committed = applied;
    if (log->extent.last > horizon) log->extent.last = horizon;
}

static void advance(struct merged_log *log)
{
    log->record = SLICE_NULL;
    if (!log->problem) disk_next(&log->disk, &log->zxid, &log->record, &log->problem);

    /* The cursor has no limit, because damage can hide the real end from the summary. */
    if (log->zxid > log->extent.last && disk_is_known(&log->disk.summary)) log->record = SLICE_NULL;
    log->is_consumed = false;
}

static bool is_same_txn(struct slice a, struct slice b)
{
    return slice_equal(a, b) || slice_equal(txn_without_digest(a), txn_without_digest(b));
}

static enum log_cell cell_of(const struct merged_log *log, const struct merged_txn *txn)
{
    bool is_at_zxid = !slice_is_null(log->record) && log->zxid == txn->zxid;
    if (is_at_zxid) return is_same_txn(log->record, txn->record) ? CELL_LOGGED : CELL_OTHER;
    if (log->passed == txn->zxid) return CELL_OTHER;
    if (log->problem) return CELL_UNKNOWN;
    return txn->zxid <= log->extent.base ? CELL_BEFORE : CELL_MISSING;
}

static int compare_zxids(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* --- public functions --- */

void log_merge_open(struct log_merge *m, const struct sources *sources, member_set chosen, bool needs_ends)
{
    assert(!sources->attached && sources->n <= MEMBERS_MOST);
    int64_t horizon = 0;
    m->n = 0;
    for (size_t i = 0; i < sources->n; i++) {
        if (!(chosen & member_bit((int)i))) continue;
        struct merged_log *log = &m->logs[m->n++];
        *log = (struct merged_log){.source = &sources->list[i], .extent = {.snapshot = -1}, .record = SLICE_NULL};

        const struct disk_place place = {log->source->data_dir, log->source->log_dir, log->source->format};
        disk_open(&log->disk, place, needs_ends ? DISK_BOUNDED : DISK_UNBOUNDED, &log->problem);
        if (log->disk.summary.extent.last > horizon) horizon = log->disk.summary.extent.last;
    }

    /* While clients write, the log that was opened first would seem to lack the newest transactions of the others. So
     * each log is read again, up to the highest zxid of the first pass. */
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++)
        if (!log->problem) fix_extent(log, horizon);
}

void log_merge_close(struct log_merge *m)
{
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        disk_close(&log->disk);
        free(log->problem);
    }
    m->n = 0;
}

void log_merge_seek(struct log_merge *m, int64_t above)
{
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        if (!log->problem) disk_seek(&log->disk, above, INT64_MAX, &log->problem);
        log->passed = -1;
        advance(log);
    }
}

bool log_merge_next(struct log_merge *m, struct merged_txn *txn)
{
    const struct merged_log *lowest = NULL;
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        if (log->is_consumed) advance(log);
        if (slice_is_null(log->record)) continue;
        if (!lowest || log->zxid < lowest->zxid) lowest = log;
    }
    if (!lowest) return false;

    /* A log with another transaction at this zxid keeps it for the next call. */
    *txn = (struct merged_txn){.zxid = lowest->zxid, .record = lowest->record};
    for (size_t i = 0; i < m->n; i++) {
        struct merged_log *log = &m->logs[i];
        txn->cells[i] = cell_of(log, txn);
        if (txn->cells[i] != CELL_LOGGED) continue;
        log->is_consumed = true;
        log->passed = txn->zxid;
        txn->is_committed |= txn->zxid <= log->extent.committed;
    }
    assert(lowest->is_consumed);
    return true;
}

void log_merge_ends(struct log_merge *m, size_t count, log_end_fn *fn, void *arg)
{
    int64_t *wanted = xcalloc(m->n * count + 1, sizeof *wanted);
    size_t n = 0;
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        if (log->problem) continue;
        size_t found = count;
        disk_last_zxids(&log->disk, log->extent.last, wanted + n, &found, &log->problem);
        n += found;
    }
    qsort(wanted, n, sizeof *wanted, compare_zxids);

    /* The first transaction that is not wanted proves a gap. The merge then jumps to the next wanted one. */
    struct merged_txn txn;
    size_t next = 0;
    bool follows_gap = false;
    log_merge_seek(m, -1);
    while (log_merge_next(m, &txn)) {
        while (next < n && wanted[next] < txn.zxid) next++;
        if (next == n) break;

        bool is_wanted = txn.zxid == wanted[next];
        if (is_wanted)
            fn(arg, &txn, follows_gap);
        else
            log_merge_seek(m, wanted[next] - 1);
        follows_gap = !is_wanted;
    }
    free(wanted);
}
