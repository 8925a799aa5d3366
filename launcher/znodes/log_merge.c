/* Merges the transaction logs of several servers. */
#include "launcher/znodes/log_merge.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/znodes/txn_parts.h"
#include "store/apache/apache_dir.h"
#include "store/applied.h"

/* --- one log --- */

static bool is_absent(const char *folder)
{
    return access(folder, F_OK) != 0 && errno == ENOENT;
}

static void open_own_log(struct merged_log *log)
{
    const struct source *source = log->source;
    if (is_absent(source->data_dir) && is_absent(source->log_dir)) return;
    log->reader = reader_open(source->data_dir, source->log_dir, &log->problem);
}

/* Fixes the state of the log that the merge reads. It ignores the transactions above `horizon`. */
static void fix_extent(struct merged_log *log, int64_t horizon)
{
    /* The log records its commits late. The applied zxid is read first, because a later one could belong to a history
     * that has replaced the end of this log. */
    int64_t applied = applied_read(log->source->log_dir).sending;
    if (reader_is_shared(log->reader) && reader_refresh(log->reader, &log->problem) != 0) return;

    log->extent = *reader_extent(log->reader);
    if (log->extent.committed < applied) log->extent.committed = applied;
    if (log->extent.last > horizon) log->extent.last = horizon;
}

static void advance(struct merged_log *log)
{
    int found = 0;
    if (log->reader && !log->problem) found = reader_next(log->reader, &log->zxid, &log->record, &log->problem);
    if (log->apache && !log->problem) found = apache_records_next(log->apache, &log->zxid, &log->record, &log->problem);
    bool is_too_new = log->reader && log->zxid > log->extent.last;
    if (found != 1 || is_too_new) log->record = SLICE_NULL;
    log->is_consumed = false;
}

/* Returns the header and the body. The digest behind them depends on the settings of each server. */
static struct slice without_digest(struct slice record)
{
    struct cursor at = cursor_slice(record);
    struct txn_header header;
    struct txn_part body;
    if (!txn_header_get(&at, &header) || !txn_part_get(&at, header.type, &body)) return record;
    return slice_of(record.p, (size_t)record.len - cursor_left(&at));
}

static bool is_same_txn(struct slice a, struct slice b)
{
    return slice_equal(a, b) || slice_equal(without_digest(a), without_digest(b));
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

        if (!log->source->apache)
            open_own_log(log);
        else if (needs_ends)
            log->problem = xstrdup("the log has the format of Apache ZooKeeper; `log --server all` reads it");
        else
            log->apache = apache_records_open(log->source->log_dir, &log->extent.base, &log->problem);
        if (log->reader && reader_extent(log->reader)->last > horizon) horizon = reader_extent(log->reader)->last;
    }

    /* While clients write, the log that was opened first would seem to lack the newest transactions of the others. So
     * each log is read again, up to the highest zxid of the first pass. */
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++)
        if (log->reader) fix_extent(log, horizon);
}

void log_merge_close(struct log_merge *m)
{
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        reader_close(log->reader);
        apache_records_close(log->apache);
        free(log->problem);
    }
    m->n = 0;
}

void log_merge_seek(struct log_merge *m, int64_t above)
{
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        if (log->reader && !log->problem) reader_seek(log->reader, above, &log->problem);
        if (log->apache) apache_records_seek(log->apache, above);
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
        assert(!log->apache);
        if (!log->reader || log->problem) continue;
        int found = reader_last_zxids(log->reader, log->extent.last, wanted + n, count, &log->problem);
        if (found > 0) n += (size_t)found;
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
