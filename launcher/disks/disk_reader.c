/* Selects the backend for a disk, and contains the parts of a reader that both formats share. */
#include "launcher/disks/disk_reader.h"

#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/disks/disk_backend.h"
#include "store/apache/apache_files.h"
#include "store/apache/since_import.h"
#include "store/layout.h"
#include "tree/tree.h"

/* --- the content of a disk --- */

enum disk_format disk_find_format(struct disk_place place)
{
    if (place.format != DISK_ANY_FORMAT) return place.format;

    /* Apache's files remain after their conversion, so those of zkserver take precedence. */
    if (layout_has_inner_log(place.log_dir) || store_has_own(place.data_dir, place.log_dir)) return DISK_SQLITE;
    return store_has_apache(place.data_dir, place.log_dir) ? DISK_APACHE : DISK_ANY_FORMAT;
}

bool disk_open(struct disk_reader *d, struct disk_place place, enum disk_budget budget, char **why)
{
    const enum disk_format format = disk_find_format(place);
    const struct store_extent nothing = {.snapshot = -1, .accepted_epoch = -1, .current_epoch = -1};
    *d = (struct disk_reader){
        .summary = {.status = DISK_EMPTY, .format = format, .extent = nothing}, .place = place, .budget = budget};
    if (format == DISK_ANY_FORMAT) return true;

    d->backend = format == DISK_APACHE ? &disk_backend_apache : &disk_backend_sqlite;
    d->backend->open(d);
    if (!d->files) fail_with(why, "%s", d->problem);
    return d->files != NULL;
}

void disk_close(struct disk_reader *d)
{
    if (d->files) d->backend->close(d->files);
    free(d->problem);
    *d = (struct disk_reader){0};
}

void disk_rest(struct disk_reader *d)
{
    if (d->files && d->backend->rest) d->backend->rest(d->files);
}

bool disk_refresh(struct disk_reader *d, char **why)
{
    free(d->problem);
    d->problem = NULL;
    if (d->files && d->backend->refresh && d->backend->refresh(d)) return true;

    if (d->files) d->backend->close(d->files);
    return disk_open(d, d->place, d->budget, why);
}

struct disk_summary disk_summarize(struct disk_place place)
{
    struct disk_reader d;
    disk_open(&d, place, DISK_BOUNDED, NULL);
    const struct disk_summary summary = d.summary;
    disk_close(&d);
    return summary;
}

/* Returns the result of any read if no file is open. */
static enum disk_status without_files(const struct disk_reader *d, char **why)
{
    if (disk_is_known(&d->summary)) return DISK_OK;
    fail_with(why, "%s", d->problem);
    return d->summary.status;
}

/* --- transactions --- */

enum disk_status disk_seek(const struct disk_reader *d, int64_t above, int64_t upto, char **why)
{
    return d->files ? d->backend->seek(d, above, upto, why) : without_files(d, why);
}

enum disk_status disk_next(const struct disk_reader *d, int64_t *zxid, struct slice *txn, char **why)
{
    *txn = SLICE_NULL;
    return d->files ? d->backend->next(d, zxid, txn, why) : without_files(d, why);
}

enum disk_status disk_records(const struct disk_reader *d, int64_t above, int64_t upto, reader_record_fn *fn, void *arg,
                              char **why)
{
    enum disk_status status = disk_seek(d, above, upto, why);
    while (status == DISK_OK) {
        int64_t zxid = 0;
        struct slice txn;
        status = disk_next(d, &zxid, &txn, why);
        if (slice_is_null(txn)) break;
        if (fn) fn(arg, zxid, txn);
    }
    return status;
}

enum disk_status disk_tail(const struct disk_reader *d, int64_t above, reader_record_fn *fn, void *arg)
{
    if (!disk_is_known(&d->summary)) return d->summary.status;
    return d->files && d->summary.extent.last > above ? d->backend->tail(d, above, fn, arg) : DISK_OK;
}

int64_t *disk_snapshots(const struct disk_reader *d, size_t *n)
{
    *n = 0;
    return d->files ? d->backend->snapshots(d, n) : NULL;
}

enum disk_status disk_last_zxids(const struct disk_reader *d, int64_t upto, int64_t *zxids, size_t *n, char **why)
{
    const enum disk_status status = d->files ? d->backend->last_zxids(d, upto, zxids, n, why) : without_files(d, why);
    if (!d->files || status != DISK_OK) *n = 0;
    return status;
}

enum presence disk_find(const struct disk_reader *d, int64_t zxid, uint64_t txn)
{
    uint64_t logged = 0;
    if (d->files && !d->backend->read_id(d, zxid, &logged)) return PRESENCE_UNKNOWN;
    if (logged == txn) return PRESENCE_YES;
    return disk_is_known(&d->summary) && zxid > d->summary.covered ? PRESENCE_NO : PRESENCE_UNKNOWN;
}

uint64_t disk_last_txn(const struct disk_reader *d)
{
    uint64_t logged = 0;
    return d->files && d->backend->read_id(d, d->summary.extent.last, &logged) ? logged : 0;
}

/* --- whole disks --- */

enum disk_status disk_read_tree(const struct disk_reader *d, int64_t at, disk_warning_fn *warn,
                                struct disk_tree *result, char **why)
{
    assert(d->budget == DISK_UNBOUNDED);
    *result = (struct disk_tree){0};
    if (d->files) return d->backend->read_tree(d, at, warn, result, why);

    if (disk_is_known(&d->summary)) result->tree = tree_new(1);
    return without_files(d, why);
}

enum disk_status disk_check(struct disk_place place, enum disk_use use, char **why)
{
    struct disk_reader d;
    enum disk_status status = disk_open(&d, place, DISK_UNBOUNDED, why) ? DISK_OK : d.summary.status;
    if (d.files) status = d.backend->check(&d, use, why);
    if (status == DISK_OK && use == DISK_TO_COPY_LOG)
        status = disk_records(&d, d.summary.covered, INT64_MAX, NULL, NULL, why);
    disk_close(&d);
    return status;
}

enum presence disk_find_newer(struct disk_place place)
{
    const enum import_change change =
        (place.format == DISK_APACHE ? import_change_of_apache : import_change_of_own)(place.data_dir, place.log_dir);
    if (change == IMPORT_UNKNOWN) return PRESENCE_UNKNOWN;
    return change == IMPORT_CHANGED ? PRESENCE_YES : PRESENCE_NO;
}
