/* Salvages the files of zkserver.
 *
 * A log consists of several files, so no single rename can replace it. The new log therefore first gets the name
 * LOG_SALVAGED. From then on, the check reads only that file, and refuses a start until it has replaced the old ones.
 */
#include "store/check/salvage.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/check/check_private.h"
#include "store/dir.h"
#include "store/image.h"
#include "store/links.h"
#include "store/quarantine.h"
#include "store/server_files.h"
#include "store/store_private.h"
#include "wire/proto.h"

/* --- the new log --- */

static void add_op(struct disk_queue *q, struct disk_op op)
{
    if (q->n == q->cap) {
        q->cap = q->cap > 0 ? 2 * q->cap : 64;
        q->ops = xrealloc(q->ops, q->cap * sizeof *q->ops);
    }
    q->ops[q->n++] = op;
}

/* The stored `committed` may be the damage, so each record stays pending until a leader commits it. */
static void add_record(void *queue, int64_t zxid, int64_t committed, struct slice record)
{
    (void)committed;
    add_op(queue, (struct disk_op){.type = DISK_APPEND, .zxid = zxid, .record = buf_new(record.p, (size_t)record.len)});
}

/* The server no longer has the history of its current epoch. With the epoch of its last transaction, the longest of
 * several salvaged logs wins the election. */
static void add_epochs(struct disk_queue *q, const struct inspection *in)
{
    int64_t current = zxid_epoch(in->verdict.intact_zxid), accepted = in->epochs.accepted;
    if (accepted < 0) return;
    if (accepted < current) accepted = current;
    add_op(q, (struct disk_op){.type = DISK_EPOCHS, .accepted_epoch = accepted, .current_epoch = current});
}

static int write_draft(const struct inspection *in, struct disk_queue *q, char **why)
{
    add_epochs(q, in);
    if (in->snapshot > 0) add_op(q, (struct disk_op){.type = DISK_BASE, .zxid = in->snapshot});

    struct image image = {0};
    struct image_part draft = {.path = in->log_dir};
    int rc = log_make(&image.log, false, q->ops, q->n, why);
    if (rc == 0) rc = image_draft(&image, in->data_dir, in->log_dir, &draft.file, why);
    if (rc == 0) rc = image_force(&draft, 1, why);
    bytes_free(&image.log);
    return rc;
}

/* --- the replacement --- */

/* Leaves only the valid snapshot, in version-2. The new log does not record which snapshots a truncation has voided. */
static int keep_one_snapshot(const struct inspection *in, char **why)
{
    char *from = layout_find_snapshots(in->data_dir), *to = layout_folder(in->data_dir);
    int64_t *zxids = NULL;
    size_t n = 0;
    int rc = snapshot_list(from, &zxids, &n, why);
    for (size_t i = 0; i < n && rc == 0; i++) {
        char *path = snapshot_path(from, zxids[i], ""), *inner = snapshot_path(to, zxids[i], "");
        if (zxids[i] != in->snapshot)
            rc = dir_remove(path, why);
        else if (strcmp(path, inner) != 0)
            rc = dir_move(path, inner, why);
        free(path);
        free(inner);
    }

    links_renew_snapshots(in->data_dir);
    if (rc == 0) rc = dir_sync(to, why);
    if (rc == 0) rc = dir_sync(in->data_dir, why);
    free(zxids);
    free(from);
    free(to);
    return rc;
}

/* Renames a file in version-2 durably. */
static int rename_log(const char *log_dir, const char *from_name, const char *to_name, char **why)
{
    char *folder = layout_folder(log_dir);
    char *from = xasprintf("%s/%s", folder, from_name), *to = xasprintf("%s/%s", folder, to_name);
    int rc = dir_sync(folder, why);
    if (rc == 0) rc = dir_move(from, to, why);
    if (rc == 0) rc = dir_sync(folder, why);
    free(folder);
    free(from);
    free(to);
    return rc;
}

/* The caller holds the locks. */
static int replace_log(const char *data_dir, const char *log_dir, char **why)
{
    /* These files would describe or change the new log. */
    static const char *const companions[] = {WAL_SYNCED, WAL_FAILED, WAL_LINK, LOG_FILE "-shm", LOG_FILE "-journal"};
    int rc = server_files_delete(log_dir, FILES_LOG | FILES_WAL | FILES_APACHE | FILES_MARKER, why);
    for (size_t i = 0; i < sizeof companions / sizeof *companions && rc == 0; i++) {
        char *path = xasprintf("%s/" VERSION_2 "/%s", log_dir, companions[i]);
        rc = dir_remove(path, why);
        free(path);
    }

    if (rc == 0) rc = server_files_delete(data_dir, FILES_APACHE | FILES_MARKER, why);
    if (rc == 0) rc = dir_sync(log_dir, why);
    if (rc == 0) rc = rename_log(log_dir, LOG_SALVAGED, LOG_FILE, why);
    if (rc == 0) links_close_log(log_dir);
    return rc;
}

static int install(const struct inspection *in, char **why)
{
    struct layout_locks locks;
    int rc = layout_lock(&locks, in->data_dir, in->log_dir, why);
    if (rc == 0) rc = keep_one_snapshot(in, why);
    if (rc == 0) rc = rename_log(in->log_dir, LOG_FILE ".new", LOG_SALVAGED, why);
    if (rc == 0) rc = replace_log(in->data_dir, in->log_dir, why);
    layout_unlock(&locks);
    return rc;
}

/* --- public functions --- */

struct record_receiver {
    reader_record_fn *fn;
    void *arg;
};

static void pass_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    (void)committed;
    const struct record_receiver *to = arg;
    to->fn(to->arg, zxid, record);
}

void store_check_records(const char *data_dir, const char *log_dir, reader_record_fn *fn, void *arg,
                         struct store_verdict *v)
{
    const struct store_sink sink = {.arg = &(struct record_receiver){fn, arg}, .record = pass_record};
    inspection_run_unlocked(&(struct inspection){.data_dir = data_dir, .log_dir = log_dir, .sink = &sink}, v);
}

int salvage_keep_originals(const char *data_dir, const char *log_dir, const struct store_verdict *v, char **folder,
                           char **why)
{
    *folder = NULL;
    if (v->health == STORE_UNKNOWN) return fail_with(why, "%s", v->line);
    if (v->health != STORE_DAMAGED)
        return fail_with(why, "nothing to salvage: the data in %s are not damaged; start the server", data_dir);
    if (!v->can_salvage)
        return fail_with(why, "nothing to salvage: %s is damaged before the first transaction; restore a backup",
                         v->file);

    char *name = quarantine_next_name(data_dir, log_dir);
    const int rc = quarantine_copy_stopped(data_dir, log_dir, name, why);
    if (rc == 0) *folder = xasprintf("%s/%s", data_dir, name);
    free(name);
    return rc;
}

int store_salvage(const char *data_dir, const char *log_dir, int64_t *zxid, char **folder, char **why)
{
    struct disk_queue q = {0};
    const struct store_sink sink = {.arg = &q, .record = add_record};
    struct inspection in = {.data_dir = data_dir, .log_dir = log_dir, .sink = &sink};
    *folder = NULL;

    struct layout_locks locks;
    int rc = layout_lock(&locks, data_dir, log_dir, why);
    if (rc == 0) inspection_run(&in);
    layout_unlock(&locks);
    *zxid = in.verdict.intact_zxid;

    if (rc == 0) rc = salvage_keep_originals(data_dir, log_dir, &in.verdict, folder, why);
    if (rc == 0) rc = write_draft(&in, &q, why);
    if (rc == 0) rc = install(&in, why);
    if (rc != 0 && *folder) {
        image_drop_draft(log_dir);
        if (why) fail_with(why, "%s. The original files are in %s", *why, *folder);
    }

    for (size_t i = 0; i < q.n; i++) buf_unref(q.ops[i].record);
    free(q.ops);
    inspection_clear(&in);
    return rc;
}

int store_salvage_complete(const char *data_dir, const char *log_dir, char **why)
{
    char *path = xasprintf("%s/" VERSION_2 "/" LOG_SALVAGED, log_dir);
    bool is_pending = access(path, F_OK) == 0;
    free(path);
    if (!is_pending) return 0;

    struct layout_locks locks;
    int rc = layout_lock(&locks, data_dir, log_dir, why);
    if (rc == 0) rc = replace_log(data_dir, log_dir, why);
    layout_unlock(&locks);
    return rc;
}

static void skip_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    (void)arg;
    (void)zxid;
    (void)elements;
}

static void skip_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    (void)committed;
    skip_snapshot(arg, zxid, record);
}

int store_raise_epoch(const char *data_dir, const char *log_dir, int64_t epoch, char **why)
{
    struct store *store = store_open(&(struct store_config){.data_dir = data_dir, .data_log_dir = log_dir}, why);
    if (!store) return -1;

    struct store_epochs stored;
    if (store_load(store, &(struct store_sink){.snapshot = skip_snapshot, .record = skip_record}, &stored, why) != 0) {
        store_close(store);
        return -1;
    }

    const struct disk_op op = {.type = DISK_EPOCHS,
                               .ticket = 1,
                               .accepted_epoch = epoch,
                               .current_epoch = stored.current < 0 ? 0 : stored.current};
    if (stored.accepted < epoch) store_submit(store, &op, 1);
    return store_finish(store, why);
}
