/* Imports the data of an Apache ZooKeeper server.
 *
 * The snapshot and the log are written in separate folders and renamed when both are complete and durable. The log
 * is renamed first: a server refuses to start with a log whose snapshot is missing, but it would start with only a
 * snapshot. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/apache/apache_dir.h"
#include "store/apache/apache_files.h"
#include "store/apache/since_import.h"
#include "store/dir.h"
#include "store/image.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/store.h"
#include "store/store_private.h"

#define DRAFTS "takeover.tmp"
enum { BATCH_BYTES = 8 << 20 };

struct takeover_work {
    struct takeover *t;
    const char *from_data, *from_log; /* Apache's dataDir and dataLogDir */
    struct apache_state state;
    char *data_folder, *log_folder; /* version-2 */
    char *data_drafts, *log_drafts; /* the same folder if dataDir and dataLogDir are the same */
    struct log log;
    struct disk_op *ops;
    size_t n, cap, bytes;
    bool begun;
    struct apply_result result;
    bool doubted; /* a difference of the digests was reported */
    int rc;
    char **why;
};

/* --- drafts --- */

/* Returns 0, or -1 with a line in *why. */
static int remove_drafts(const struct takeover *t, char **why)
{
    if (server_files_delete(t->data_dir, FILES_DRAFT, why) != 0) return -1;
    return server_files_delete(t->log_dir, FILES_DRAFT, why);
}

/* --- writing the log --- */

static void drop_ops(struct takeover_work *w)
{
    for (size_t i = 0; i < w->n; i++) buf_unref(w->ops[i].record);
    w->n = w->bytes = 0;
}

static void write_ops(struct takeover_work *w)
{
    if (w->rc == 0 && w->n > 0) w->rc = log_write(&w->log, w->data_drafts, w->ops, w->n, w->why);
    drop_ops(w);
}

static void put_op(struct takeover_work *w, struct disk_op op)
{
    assert(op.type != DISK_APPEND || w->begun);
    if (w->n == w->cap) {
        w->cap = w->cap > 0 ? 2 * w->cap : 64;
        w->ops = xrealloc(w->ops, w->cap * sizeof *w->ops);
    }
    op.committed = w->state.zxid;
    w->ops[w->n++] = op;
}

/* The tree is complete at state.zxid, and the log begins there. */
static void begin_log(struct takeover_work *w)
{
    if (!w->begun) put_op(w, (struct disk_op){.type = DISK_BASE, .zxid = w->state.zxid});
    w->begun = true;
}

static void put_record(void *arg, int64_t zxid, struct slice txn)
{
    struct takeover_work *w = arg;
    begin_log(w);
    put_op(w, (struct disk_op){.type = DISK_APPEND, .zxid = zxid, .record = buf_new(txn.p, (size_t)txn.len)});
    w->bytes += (size_t)txn.len;
    if (w->bytes >= BATCH_BYTES) write_ops(w);
}

/* Like Apache, a member without the epoch files uses the epoch of its last transaction. */
static void put_epochs(struct takeover_work *w)
{
    int64_t current = w->state.current_epoch, accepted = w->state.accepted_epoch;
    int64_t least = w->t->member ? zxid_epoch(w->state.last) : -1;
    if (current < least) current = least;
    if (accepted < current) accepted = current;
    if (accepted >= 0)
        put_op(w, (struct disk_op){.type = DISK_EPOCHS, .accepted_epoch = accepted, .current_epoch = current});
}

static void remark(void *arg, const char *text)
{
    const struct takeover_work *w = arg;
    w->t->remark(text);
}

static int read_apache(struct takeover_work *w)
{
    struct takeover *t = w->t;
    const struct apache_reading how = {.data_dir = w->from_data,
                                       .log_dir = w->from_log,
                                       .at = APACHE_NEWEST,
                                       .arg = w,
                                       .remark = remark,
                                       .record = put_record};
    if (apache_dir_read(&w->state, &how, w->why) != 0) return -1;
    t->zxid = w->state.last;
    t->unlogged = w->state.unlogged;
    if (t->unlogged && !t->no_logs)
        return fail_with(w->why,
                         "no log in %s/version-2 reaches zxid 0x%" PRIx64
                         " (the end of the snapshot), so an import would lose the transactions after the snapshot",
                         w->from_log, (uint64_t)t->zxid);

    /* A member that starts with a lower epoch than it has accepted could follow a leader that has been replaced. */
    if (t->member && w->state.unreadable_epoch)
        return fail_with(
            w->why,
            "%s/version-2/%s cannot be read or contains no epoch; make it readable, or restore it from a backup",
            w->from_data, w->state.unreadable_epoch);

    begin_log(w);
    put_epochs(w);
    write_ops(w);
    return w->rc;
}

static bool more_of_tree(void *arg, struct bytes *b)
{
    enum { PIECE = 1 << 20 };
    return tree_snapshot_chunk(arg, b, PIECE);
}

static void apply_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    (void)committed;
    struct takeover_work *w = arg;
    if (w->rc != 0) return;
    if (!tree_apply(w->state.tree, record, &w->result, NULL, NULL)) {
        w->rc = fail_with(w->why,
                          "%s/version-2: the transaction 0x%" PRIx64
                          " is invalid; restore the log from a backup, or import another member's dataDir",
                          w->from_log, (uint64_t)zxid);
        return;
    }

    /* Only the digest shows that the last transactions of an epoch are missing. */
    if (w->result.digest != DIGEST_DIFFERS || w->doubted) return;
    w->doubted = true;
    char *text = xasprintf("%s/version-2: the znodes at 0x%" PRIx64 " do not match their digest: data was lost or "
                           "changed on this disk. Compare this data with another member's dataDir",
                           w->from_log, (uint64_t)zxid);
    w->t->remark(text);
    free(text);
}

static int make_drafts(struct takeover_work *w)
{
    const struct store_config config = {.relaxed = false};
    if (remove_drafts(w->t, w->why) != 0) return -1;
    if (dir_make("dataDir", w->data_drafts, w->why) != 0 || dir_make("dataLogDir", w->log_drafts, w->why) != 0)
        return -1;
    if (log_open(&w->log, w->log_drafts, &config, w->why) != 0 || read_apache(w) != 0) return -1;

    struct tree *tree = w->state.tree;
    struct tree_snapshot *snap = tree_snapshot_begin(tree);
    int rc = image_write(w->data_drafts, w->state.zxid, more_of_tree, snap, w->why);
    tree_snapshot_end(snap);
    if (rc != 0) return -1;

    /* The new log is applied as at a start. That verifies it, and the counts include its transactions. */
    const struct store_sink sink = {.arg = w, .record = apply_record};
    if (log_load(&w->log, w->state.zxid, &sink, w->why) != 0 || w->rc != 0) return -1;
    w->t->znodes = tree_count(tree) - 1; /* Apache counts the root twice */
    w->t->sessions = tree_session_count(tree);

    /* Only log.db is renamed, so nothing may remain in its write-ahead log. */
    return log_close_whole(&w->log, w->why);
}

/* --- putting them in place --- */

static int place(const char *from_dir, const char *to_dir, const char *name, char **why)
{
    char *from = xasprintf("%s/%s", from_dir, name), *to = xasprintf("%s/%s", to_dir, name);
    int rc = dir_move(from, to, why);
    free(from);
    free(to);
    return rc == 0 ? dir_sync(to_dir, why) : -1;
}

/* Returns 0; 1 if there is no snapshot; or -1 with a line in *why. */
static int place_snapshot(const char *drafts, const char *to, char **why)
{
    int64_t *zxids;
    size_t n;
    if (snapshot_list(drafts, &zxids, &n, why) != 0) return -1;
    char *path = n > 0 ? snapshot_path("", zxids[0], "") : NULL;
    int rc = path ? place(drafts, to, path + 1, why) : 1;
    free(path);
    free(zxids);
    return rc;
}

/* Completes an interrupted import. If there is only a log, the interruption was between the two renames, and the
 * snapshot is renamed now. */
static int finish_former(const struct takeover_work *w)
{
    /* Layouts 1 and 2 have their drafts in dataDir itself. */
    const char *folders[] = {w->data_folder, w->t->data_dir};
    bool has_snapshot = server_files_exist(w->t->data_dir, FILES_SNAPSHOT);
    int rc = 1;
    for (size_t i = 0; i < 2 && rc > 0 && !has_snapshot; i++) {
        char *drafts = xasprintf("%s/" DRAFTS, folders[i]);
        if (access(drafts, F_OK) == 0) rc = place_snapshot(drafts, folders[i], w->why);
        free(drafts);
    }
    return rc <= 0 ? rc : fail_with(w->why, "%s already contains data of zkserver", w->t->data_dir);
}

int store_take_over(struct takeover *t, char **why)
{
    struct takeover_work w = {.t = t,
                              .from_data = t->apache_data_dir ? t->apache_data_dir : t->data_dir,
                              .from_log = t->apache_log_dir ? t->apache_log_dir : t->log_dir,
                              .data_folder = layout_folder(t->data_dir),
                              .log_folder = layout_folder(t->log_dir),
                              .data_drafts = xasprintf("%s/" VERSION_2 "/" DRAFTS, t->data_dir),
                              .log_drafts = xasprintf("%s/" VERSION_2 "/" DRAFTS, t->log_dir),
                              .why = why};
    struct layout_locks locks;
    int rc = layout_lock(&locks, t->data_dir, t->log_dir, why);
    bool is_locked = rc == 0;
    if (rc == 0) rc = layout_make("dataDir", t->data_dir, why);
    if (rc == 0) rc = layout_make("dataLogDir", t->log_dir, why);
    if (rc == 0) rc = dir_sync(t->data_dir, why);
    if (rc == 0) rc = dir_sync(t->log_dir, why);

    if (rc == 0 && store_has_own(t->data_dir, t->log_dir)) {
        rc = finish_former(&w);
    } else if (rc == 0) {
        const uint64_t stamp = import_stamp(w.from_data, w.from_log);
        rc = make_drafts(&w);
        w.log.sound = false; /* it is still open only after a failure */
        log_close(&w.log);

        /* The record comes first, so that the new log never lies beside the record of an earlier import. */
        if (rc == 0 && !t->apache_data_dir) import_record_write(t->data_dir, stamp, t->zxid, w.state.tree);
        if (rc == 0) rc = place(w.log_drafts, w.log_folder, LOG_FILE, why);
        if (rc == 0) links_close_log(t->log_dir);
        if (rc == 0) rc = place_snapshot(w.data_drafts, w.data_folder, why);
    }
    if (rc == 0) links_renew_snapshots(t->data_dir);
    if (is_locked && (rc == 0 || !store_has_own(t->data_dir, t->log_dir))) remove_drafts(t, NULL);

    layout_unlock(&locks);
    free(w.data_folder);
    free(w.log_folder);
    apache_state_free(&w.state);
    apply_result_free(&w.result);
    drop_ops(&w);
    free(w.ops);
    free(w.data_drafts);
    free(w.log_drafts);
    return rc;
}
