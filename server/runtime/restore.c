/* Restores a snapshot from an operator: the server closes its ports and its store, writes the snapshot to disk as the
 * newest one, and opens again. A crash in between leaves either the old or the new state. Clients keep their sessions
 * if the snapshot contains them. */
#include <inttypes.h>
#include <stdlib.h>

#include "control/exit_code.h"
#include "os/clock.h"
#include "runtime/actions.h"
#include "runtime/log.h"
#include "runtime/server_private.h"
#include "store/image.h"
#include "store/layout.h"
#include "tree/tree.h"

/* Callbacks of store_load() that find the highest zxid. */
static void see_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    (void)elements;
    int64_t *newest = arg;
    if (zxid > *newest) *newest = zxid;
}

static void see_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    (void)committed;
    see_snapshot(arg, zxid, record);
}

static bool more_of_tree(void *arg, struct bytes *b)
{
    enum { PIECE = 1 << 20 };
    return tree_snapshot_chunk(arg, b, PIECE);
}

/* Returns a zxid for the restored state that is not below any zxid that clients have seen. All members must have the
 * same data, so the restored state is for the whole ensemble. The other members have elected a leader in the next epoch
 * meanwhile. The result has an epoch beyond that, which makes them elect again. */
static int64_t zxid_for(int64_t brought, int64_t newest, const struct store_epochs *epochs)
{
    bool alone = epochs->accepted < 0;
    int64_t most = brought > newest ? brought : newest;
    int64_t epoch = zxid_epoch(most) > epochs->accepted ? zxid_epoch(most) : epochs->accepted;
    return alone || epoch > INT32_MAX - 2 ? most : zxid_make(epoch + 2, 0);
}

static int install(struct store *store, const char *data_dir, struct tree *t, char **why)
{
    int64_t newest = 0;
    const struct store_sink sink = {.arg = &newest, .snapshot = see_snapshot, .record = see_record};
    struct store_epochs epochs;
    if (store_load(store, &sink, &epochs, why) != 0) return -1;
    int64_t zxid = zxid_for(tree_zxid(t), newest, &epochs);
    struct tree_snapshot *snap = tree_snapshot_begin(t);
    char *folder = layout_folder(data_dir);
    int rc = image_write(folder, zxid, more_of_tree, snap, why);
    free(folder);
    tree_snapshot_end(snap);
    if (rc != 0) return -1;
    int64_t epoch = zxid_epoch(zxid);
    if (epochs.accepted < epoch && epoch > 0) epochs.accepted = epoch;
    if (epochs.current < epoch && epoch > 0) epochs.current = epoch;
    const struct disk_op ops[] = {
        {.type = DISK_EPOCHS,
         .ticket = 1,
         .accepted_epoch = epochs.accepted,
         .current_epoch = epochs.current,
         .committed = zxid},
        {.type = DISK_BASE, .ticket = 2, .zxid = zxid, .committed = zxid},
    };
    size_t none = epochs.accepted < 0; /* a standalone server has no epochs */
    store_submit(store, ops + none, sizeof ops / sizeof *ops - none);
    return 0;
}

/* Opens the server again. Its metrics are kept. */
static int open_again(struct zkserver *s, struct core *old, bool restored, int64_t clock_shift_ms)
{
    char *why = NULL;
    struct admin_state former = s->admin_state;
    struct store_epochs epochs;
    s->persisted = s->told_persisted = s->flushing = 0;
    s->store = server_open_store(s, &why);
    if (!s->store) server_fail(s, EXIT_DATA_DIR, "%s", why);
    free(why);
    if (!s->store) return -1;
    int rc = server_open(s, (uint64_t)clock_us(), &epochs);
    s->conf->core.restored = restored;
    metrics_move(core_metrics(s->core), core_metrics(old));
    s->admin_state.started_us = former.started_us;
    s->admin_state.received = former.received;
    s->admin_state.sent = former.sent;
    s->admin_state.trace_mask = former.trace_mask;
    s->admin_state.snapshots = former.snapshots;
    s->admin_state.restores = former.restores;
    s->admin_state.restore_time = former.restore_time;
    net_stepper(s->net)->clock_shift_ms = clock_shift_ms;
    admin_use(s->admin, s->net);
    return rc == 0 ? server_start(s, &epochs) : -1;
}

void restore_install(struct zkserver *s)
{
    char *why = NULL;
    int64_t zxid;
    struct actions *a = admin_actions(s->admin);
    struct tree *t = actions_restore(a, &zxid);
    log_line(LOG_INFO_LINE, "restoring a snapshot with zxid 0x%" PRIx64 " and %zu znodes (admin command `restore`)",
             (uint64_t)zxid, tree_count(t));
    struct core *old = s->core;
    int64_t clock_shift_ms = net_stepper(s->net)->clock_shift_ms;
    admin_pause(s->admin);
    if (s->supervision) s->supervision->suspend(s->supervision);
    server_close(s);
    struct store *store = server_open_store(s, &why);
    bool good = store && install(store, s->conf->data_dir, t, &why) == 0;
    if (good)
        good = store_finish(store, &why) == 0;
    else
        store_close(store);
    tree_free(t);
    if (!good) log_line(LOG_ERROR_LINE, "restore failed: %s", why);
    free(why);
    if (open_again(s, old, good, clock_shift_ms) != 0) good = false;
    if (s->core != old) core_free(old);
    if (!s->stopping) server_report_ready(s);
    actions_restored(a, good);
}
