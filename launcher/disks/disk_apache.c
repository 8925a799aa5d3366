/* The backend for the files of Apache ZooKeeper. They store no extent, so the summary is derived from the names of the
 * files and from the end of the newest log. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/disks/apache_seek.h"
#include "launcher/disks/disk_backend.h"
#include "launcher/terminal/progress.h"
#include "store/apache/apache_dir.h"
#include "store/apache/apache_files.h"
#include "store/check/check.h"
#include "wire/proto.h"

struct apache_disk {
    struct apache_files snapshots, logs;
    struct apache_seek *search;
    int64_t logged; /* the zxid of the last transaction in the logs, or 0 */

    struct apache_records *cursor; /* NULL until it is needed */
    int64_t passed, upto;          /* the rest of the cursor's range */
};

/* --- failures --- */

static enum disk_status report_change(const struct disk_reader *d, char **why)
{
    fail_with(why, "%s " DISK_CHANGED_TEXT, d->place.log_dir);
    return DISK_CHANGED;
}

/* Returns the kind of a failed read. A purge or a truncation deletes files that were listed. */
static enum disk_status classify_failure(const struct disk_reader *d, char **why)
{
    const struct apache_disk *a = d->files;
    for (size_t i = 0; i < a->logs.n + a->snapshots.n; i++) {
        const char *path = i < a->logs.n ? a->logs.list[i].path : a->snapshots.list[i - a->logs.n].path;
        if (access(path, R_OK) == 0) continue;

        char target;
        bool is_deleted = readlink(path, &target, 1) < 0 && errno == ENOENT;
        return is_deleted ? report_change(d, why) : DISK_UNREADABLE;
    }
    return DISK_DAMAGED;
}

static enum disk_status classify_search_failure(const struct disk_reader *d)
{
    const struct apache_disk *a = d->files;
    return apache_seek_is_cut_short(a->search) ? DISK_TOO_LARGE : classify_failure(d, NULL);
}

/* --- transactions --- */

static enum disk_status refuse_as_too_large(char **why)
{
    fail_with(why, "the log has the format of Apache ZooKeeper; `log --server all` reads it");
    return DISK_TOO_LARGE;
}

static enum disk_status seek(const struct disk_reader *d, int64_t above, int64_t upto, char **why)
{
    /* The cursor reads whole files. */
    if (d->budget == DISK_BOUNDED) return refuse_as_too_large(why);

    struct apache_disk *a = d->files;
    if (!a->cursor) a->cursor = apache_records_new(&a->logs);
    apache_records_seek(a->cursor, above);
    a->passed = above > d->summary.extent.base ? above : d->summary.extent.base;
    a->upto = upto;
    return DISK_OK;
}

static enum disk_status next(const struct disk_reader *d, int64_t *zxid, struct slice *txn, char **why)
{
    struct apache_disk *a = d->files;
    if (a->passed >= a->upto) return DISK_OK;

    struct slice found = SLICE_NULL;
    const int rc = apache_records_next(a->cursor, zxid, &found, why);
    if (rc < 0) return classify_failure(d, why);
    if (rc == 0) return a->passed < a->logged ? report_change(d, why) : DISK_OK;

    /* A snapshot transfer leaves a gap. In a folder with only logs, any gap may have this cause. */
    bool may_skip = a->snapshots.n == 0 || *zxid - 1 <= d->summary.covered;
    if (!may_skip && !log_follows(a->passed, *zxid)) {
        fail_with(why,
                  "the logs in %s lack the transactions between 0x%" PRIx64 " and 0x%" PRIx64
                  "; restore the files from a backup, or read another member",
                  d->place.log_dir, (uint64_t)a->passed, (uint64_t)*zxid);
        return classify_failure(d, why);
    }

    a->passed = *zxid;
    if (*zxid <= a->upto) *txn = found;
    return DISK_OK;
}

static enum disk_status tail(const struct disk_reader *d, int64_t above, reader_record_fn *fn, void *arg)
{
    const struct apache_disk *a = d->files;
    return apache_seek_tail(a->search, above, fn, arg) ? DISK_OK : classify_search_failure(d);
}

static int64_t *snapshots(const struct disk_reader *d, size_t *n)
{
    const struct apache_disk *a = d->files;
    int64_t *zxids = xcalloc(a->snapshots.n + 1, sizeof *zxids);
    for (size_t i = 0; i < a->snapshots.n; i++)
        if (a->snapshots.list[i].zxid <= d->summary.extent.snapshot) zxids[(*n)++] = a->snapshots.list[i].zxid;
    return zxids;
}

static enum disk_status last_zxids(const struct disk_reader *d, int64_t upto, int64_t *zxids, size_t *n, char **why)
{
    (void)d;
    (void)upto;
    (void)zxids;
    (void)n;
    return refuse_as_too_large(why);
}

static bool read_id(const struct disk_reader *d, int64_t zxid, uint64_t *id)
{
    const struct apache_disk *a = d->files;
    struct logged_txn found = {0};
    if (zxid <= a->logged && !apache_seek_find(a->search, zxid, &found)) return false;
    if (found.zxid == zxid) *id = found.id;
    return true;
}

/* --- the summary --- */

/* Sets `logged`. */
static enum disk_status find_end_of_logs(const struct disk_reader *d, char **why)
{
    struct apache_disk *a = d->files;
    struct logged_txn last = {0};
    if (apache_seek_find(a->search, INT64_MAX, &last)) {
        a->logged = last.zxid;
        return DISK_OK;
    }
    if (d->budget == DISK_BOUNDED) {
        fail_with(why, "the end of the logs in %s cannot be found; `log` reads them completely", d->place.log_dir);
        return classify_search_failure(d);
    }

    /* The cursor reads compressed files, and names the place of a damage. The newest log can be empty. */
    const int64_t above = a->logs.list[a->logs.n - 1].zxid - 2;
    const enum disk_status status = disk_records(d, above, INT64_MAX, NULL, NULL, why);
    if (a->passed > above) a->logged = a->passed;
    return status;
}

static void take_snapshots(struct disk_summary *s, const struct apache_disk *a)
{
    struct store_extent *e = &s->extent;
    for (size_t i = 0; i < a->snapshots.n; i++) {
        const struct apache_file *file = &a->snapshots.list[i];
        if (file->zxid > a->logged && !apache_snapshot_may_be_whole(file->path)) {
            s->has_uncertain_end = true;
            continue;
        }
        e->snapshot = file->zxid;

        /* The winner of an election writes a snapshot of its whole log before it has a quorum. That snapshot is never
         * the first one, and no transaction follows it until it is committed. */
        bool is_committed = i == 0 || file->zxid < a->logged;
        if (is_committed && zxid_counter(file->zxid) > 0) e->committed = file->zxid;
    }
    e->last = e->snapshot > a->logged ? e->snapshot : a->logged;

    /* The name of a snapshot at the beginning of an epoch does not show its last transaction. */
    s->has_uncertain_end |= e->last > a->logged && zxid_counter(e->last) == 0;
}

/* A purge deletes the oldest snapshots, but keeps the log that reaches the oldest remaining one. So that log can have
 * the gap of a deleted snapshot. Returns the zxid after which it has none. A later read reports any damage. */
static int64_t find_purged_gap(const struct apache_disk *a, int64_t beginning)
{
    if (a->snapshots.n == 0 || a->logs.n == 0 || a->snapshots.list[0].zxid <= beginning) return beginning;

    const int64_t oldest = a->snapshots.list[0].zxid;
    struct apache_records *records = apache_records_new(&a->logs);
    int64_t covered = beginning, previous = beginning, zxid;
    struct slice txn;
    while (previous < oldest && apache_records_next(records, &zxid, &txn, NULL) == 1) {
        bool begins_epoch = zxid_epoch(zxid) > zxid_epoch(previous) && zxid_counter(zxid) <= 1;
        if (zxid - 1 != previous && !begins_epoch && zxid - 1 <= oldest) covered = zxid - 1;
        previous = zxid;
    }
    apache_records_free(records);
    return covered;
}

/* Returns the zxid above which the logs have no gap. A server has received each snapshot whose zxid it has not logged.
 */
static int64_t find_covered(const struct disk_reader *d, int64_t beginning)
{
    const struct apache_disk *a = d->files;
    for (size_t i = a->snapshots.n; i-- > 0;) {
        const int64_t zxid = a->snapshots.list[i].zxid;
        if (zxid <= beginning) break;

        uint64_t id = 0;
        if (zxid != zxid_make(1, 0) && (!read_id(d, zxid, &id) || id == 0)) return zxid;
    }
    return find_purged_gap(a, beginning);
}

static void summarize(struct disk_reader *d)
{
    const struct apache_disk *a = d->files;
    struct disk_summary *s = &d->summary;
    struct store_extent *e = &s->extent;
    if (a->logs.n > 0 && a->logs.list[0].zxid > 0) e->base = a->logs.list[0].zxid - 1;
    if (a->snapshots.n > 0) s->covered = a->snapshots.list[a->snapshots.n - 1].zxid;
    s->status = find_end_of_logs(d, &d->problem);

    s->unreadable_epoch = apache_dir_epochs(d->place.data_dir, &e->accepted_epoch, &e->current_epoch);
    s->has_uncertain_end = s->unreadable_epoch || s->status != DISK_OK;
    take_snapshots(s, a);

    /* An ensemble begins with epoch 1. Logs that begin with an epoch may need no snapshot (apache_dir.h). */
    const int64_t beginning = e->base == zxid_make(1, 0) ? 0 : e->base;
    e->oldest = a->snapshots.n > 0 ? a->snapshots.list[0].zxid : beginning;
    if (a->logs.n > 0 && zxid_counter(beginning) == 0 && beginning < e->oldest) e->oldest = beginning;
    if (d->budget == DISK_UNBOUNDED) s->covered = find_covered(d, beginning);
}

static void close_files(void *files)
{
    struct apache_disk *a = files;
    apache_records_free(a->cursor);
    apache_seek_close(a->search);
    apache_files_free(&a->snapshots);
    apache_files_free(&a->logs);
    free(a);
}

static void open_files(struct disk_reader *d)
{
    struct apache_disk *a = xcalloc(1, sizeof *a);
    if (apache_files_list(&a->snapshots, &a->logs, d->place.data_dir, d->place.log_dir, &d->problem) != 0) {
        d->summary.status = DISK_UNREADABLE;
        close_files(a);
        return;
    }

    a->search = apache_seek_open(&a->logs, d->budget == DISK_BOUNDED ? APACHE_SEEK_BUDGET : INT64_MAX);
    d->files = a;
    summarize(d);
}

/* --- the tree --- */

static void note_progress(void *arg, size_t znodes)
{
    (void)arg;
    progress_at(znodes, 0);
}

static enum disk_status read_tree(const struct disk_reader *d, int64_t at, disk_warning_fn *warn,
                                  struct disk_tree *result, char **why)
{
    const struct apache_reading how = {.data_dir = d->place.data_dir,
                                       .log_dir = d->place.log_dir,
                                       .at = at == DISK_NEWEST ? APACHE_NEWEST : at,
                                       .remark = warn,
                                       .progress = note_progress};
    struct apache_state state;
    if (apache_dir_read(&state, &how, why) != 0) return classify_failure(d, why);

    /* The replay also stops at a gap that contains `at`. */
    const enum disk_status status = at > state.zxid ? disk_records(d, state.zxid, at, NULL, NULL, why) : DISK_OK;
    if (status != DISK_OK) apache_state_free(&state);
    *result = (struct disk_tree){state.tree, state.zxid, state.zxid, state.unlogged};
    return status;
}

/* The summary takes a zeroed transaction for the end of the log, so each use needs the whole read. */
static enum disk_status check(const struct disk_reader *d, enum disk_use use, char **why)
{
    (void)use;
    struct disk_tree result = {0};
    const enum disk_status status = read_tree(d, DISK_NEWEST, NULL, &result, why);
    if (result.tree) tree_free(result.tree);
    return status;
}

const struct disk_backend disk_backend_apache = {
    .open = open_files,
    .close = close_files,
    .snapshots = snapshots,
    .seek = seek,
    .next = next,
    .tail = tail,
    .last_zxids = last_zxids,
    .read_id = read_id,
    .read_tree = read_tree,
    .check = check,
};
