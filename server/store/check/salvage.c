/* Replaces a damaged disk with the part of its history that the check can read. The new log is durable before the
 * originals move. An interruption after that leaves an empty server, and the originals in damaged-N. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "store/check/check_private.h"
#include "store/image.h"
#include "store/server_files.h"
#include "store/store_private.h"
#include "wire/proto.h"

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
    char *scratch = xasprintf("%s/" LOG_LINK ".tmp", in->log_dir);
    int rc = log_make(&image.log, scratch, false, q->ops, q->n, why);
    if (rc == 0) rc = image_draft(&image, in->data_dir, in->log_dir, &draft.file, why);
    if (rc == 0) rc = image_force(&draft, 1, why);
    bytes_free(&image.log);
    free(scratch);
    return rc;
}

/* Installs the draft, and the valid snapshot from the folder of the originals. */
static int install(const struct inspection *in, const char *originals, char **why)
{
    char *from = layout_find_snapshots(originals);
    char *snapshots = layout_folder(in->data_dir), *log = layout_folder(in->log_dir);
    const struct image image = {.dir = in->snapshot >= 0 ? from : NULL, .zxid = in->snapshot};
    const struct image_part folders[] = {{snapshots, -1}, {log, -1}, {in->data_dir, -1}, {in->log_dir, -1}};

    int rc = layout_make("dataDir", in->data_dir, why);
    if (rc == 0) rc = image_place(&image, in->data_dir, in->log_dir, why);
    if (rc == 0) rc = image_force(folders, sizeof folders / sizeof *folders, why);
    if (rc != 0 && why) fail_with(why, "%s. The original files are in %s", *why, originals);
    free(from);
    free(snapshots);
    free(log);
    return rc;
}

static int inspect(struct inspection *in, char **why)
{
    struct layout_locks locks;
    int rc = layout_lock(&locks, in->data_dir, in->log_dir, why);
    if (rc == 0) inspection_run(in);
    layout_unlock(&locks);

    const struct store_verdict *v = &in->verdict;
    if (rc != 0 || v->can_salvage) return rc;
    if (v->health == STORE_UNKNOWN) return fail_with(why, "%s", v->line);
    if (v->health == STORE_DAMAGED)
        return fail_with(why, "nothing to salvage: %s is damaged before the first transaction; restore a backup",
                         v->file);
    return fail_with(why, "nothing to salvage: the data in %s are not damaged; start the server", in->data_dir);
}

int store_salvage(const char *data_dir, const char *log_dir, int64_t *zxid, char **folder, char **why)
{
    struct disk_queue q = {0};
    const struct store_sink sink = {.arg = &q, .record = add_record};
    const struct store_config config = {.data_dir = data_dir, .data_log_dir = log_dir};
    struct inspection in = {.data_dir = data_dir, .log_dir = log_dir, .sink = &sink};
    size_t moved;
    *folder = NULL;

    int rc = inspect(&in, why);
    if (rc == 0) rc = write_draft(&in, &q, why);
    if (rc == 0) rc = store_quarantine(&config, folder, &moved, why);
    if (rc == 0) rc = install(&in, *folder, why);
    if (rc != 0 && in.verdict.can_salvage) image_drop_draft(log_dir);
    *zxid = in.verdict.intact_zxid;

    for (size_t i = 0; i < q.n; i++) buf_unref(q.ops[i].record);
    free(q.ops);
    inspection_clear(&in);
    return rc;
}
