/* The backend for the files of zkserver. Its `files` are a struct store_reader. */
#include <assert.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/ledger.h"
#include "launcher/disks/disk_backend.h"
#include "launcher/terminal/progress.h"
#include "store/check/check.h"
#include "store/layout.h"
#include "store/reader.h"
#include "tree/tree.h"

enum { TAIL_RECORDS = 256 };

/* rc: the result of a function of the reader. */
static enum disk_status status_of(const struct disk_reader *d, int rc)
{
    return rc < 0 ? reader_failure(d->files) : DISK_OK;
}

/* --- the summary --- */

static void take_extent(struct disk_reader *d)
{
    d->summary.extent = *reader_extent(d->files);
    d->summary.covered = d->summary.extent.base;

    const char *damage = reader_end_damage(d->files);
    d->summary.status = damage ? DISK_DAMAGED : DISK_OK;
    if (damage) d->problem = xstrdup(damage);
}

static void open_files(struct disk_reader *d)
{
    d->files = reader_try_open(d->place.data_dir, d->place.log_dir, &d->summary.status, &d->problem);
    if (d->files) take_extent(d);
}

static void close_files(void *files)
{
    reader_close(files);
}

static void rest(void *files)
{
    reader_rest(files);
}

static bool refresh(struct disk_reader *d)
{
    if (reader_refresh(d->files, NULL) != 0) return false;
    take_extent(d);
    return true;
}

/* --- transactions --- */

static enum disk_status seek(const struct disk_reader *d, int64_t above, int64_t upto, char **why)
{
    return status_of(d, reader_seek(d->files, above, upto, why));
}

static enum disk_status next(const struct disk_reader *d, int64_t *zxid, struct slice *txn, char **why)
{
    const int rc = reader_next(d->files, zxid, txn, why);
    if (rc != 1) *txn = SLICE_NULL;
    return status_of(d, rc);
}

static enum disk_status tail(const struct disk_reader *d, int64_t above, reader_record_fn *fn, void *arg)
{
    const int64_t last = d->summary.extent.last, from = last - TAIL_RECORDS > above ? last - TAIL_RECORDS : above;
    const int rc = reader_records(d->files, from, last, fn, arg, NULL);
    return rc == 0 && from != above ? DISK_TOO_LARGE : status_of(d, rc);
}

static int64_t *snapshots(const struct disk_reader *d, size_t *n)
{
    const int64_t *usable = reader_snapshots(d->files, n);
    int64_t *zxids = xcalloc(*n + 1, sizeof *zxids);
    for (size_t i = 0; i < *n; i++) zxids[i] = usable[i];
    return zxids;
}

static enum disk_status last_zxids(const struct disk_reader *d, int64_t upto, int64_t *zxids, size_t *n, char **why)
{
    const int found = reader_last_zxids(d->files, upto, zxids, *n, why);
    if (found >= 0) *n = (size_t)found;
    return status_of(d, found);
}

static void take_id(void *id, int64_t zxid, struct slice txn)
{
    (void)zxid;
    *(uint64_t *)id = ledger_txn_id(txn);
}

static bool read_id(const struct disk_reader *d, int64_t zxid, uint64_t *id)
{
    return reader_records(d->files, zxid - 1, zxid, take_id, id, NULL) == 0;
}

/* --- the tree --- */

struct loading {
    struct tree *tree;
    bool failed;
    int64_t zxid;
};

static void expect(void *arg, size_t znodes)
{
    const struct loading *l = arg;
    tree_expect(l->tree, znodes);
}

static void load_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct loading *l = arg;
    l->zxid = zxid;
    if (tree_load(l->tree, elements, zxid) < 0) l->failed = true;
    progress_at(tree_count(l->tree), 0);
}

static void load_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    struct loading *l = arg;
    (void)committed;
    if (l->failed) return;
    l->zxid = zxid;
    if (!tree_apply(l->tree, record, NULL, NULL, NULL)) l->failed = true;
    progress_at(tree_count(l->tree), 0);
}

enum disk_status disk_stream_tree(const struct disk_reader *d, int64_t at, const struct store_sink *sink, char **why)
{
    assert(d->files && d->summary.format == DISK_SQLITE);
    if (at == DISK_NEWEST) at = d->summary.status == DISK_OK ? d->summary.extent.last : INT64_MAX;
    return status_of(d, reader_load(d->files, at, sink, why));
}

static enum disk_status read_tree(const struct disk_reader *d, int64_t at, disk_warning_fn *warn,
                                  struct disk_tree *result, char **why)
{
    (void)warn;
    struct loading l = {.tree = tree_new((uint64_t)getpid())};
    tree_digest_off(l.tree);
    enum disk_status status =
        disk_stream_tree(d, at, &(struct store_sink){&l, load_snapshot, load_record, expect}, why);
    if (status == DISK_OK && l.failed) {
        status = DISK_DAMAGED;
        fail_with(why, "%s: the stored data at zxid 0x%" PRIx64 " is invalid", d->place.data_dir, (uint64_t)l.zxid);
    }

    bool lacks_log = !layout_has_log(d->place.log_dir);
    if (status == DISK_OK)
        *result = (struct disk_tree){l.tree, tree_zxid(l.tree), d->summary.extent.committed, lacks_log};
    else
        tree_free(l.tree);
    return status;
}

/* --- full checks --- */

static enum disk_status check(const struct disk_reader *d, enum disk_use use, char **why)
{
    /* A running server has checked its files at its start. */
    if (use == DISK_TO_SHOW || reader_is_shared(d->files)) return DISK_OK;

    struct store_verdict verdict;
    store_check(d->place.data_dir, d->place.log_dir, &verdict);
    enum disk_status status = DISK_OK;
    if (verdict.health == STORE_DAMAGED) status = DISK_DAMAGED;
    if (verdict.health == STORE_UNKNOWN) status = DISK_UNREADABLE;
    if (status != DISK_OK) fail_with(why, "%s", verdict.line);
    store_verdict_clear(&verdict);
    return status != DISK_OK && reader_detect_change(d->files, why) ? DISK_CHANGED : status;
}

const struct disk_backend disk_backend_sqlite = {
    .open = open_files,
    .close = close_files,
    .rest = rest,
    .refresh = refresh,
    .snapshots = snapshots,
    .seek = seek,
    .next = next,
    .tail = tail,
    .last_zxids = last_zxids,
    .read_id = read_id,
    .read_tree = read_tree,
    .check = check,
};
