/* Deletes snapshots from a full disk, on which SQLite cannot open the log. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include "store/dir.h"
#include "store/reader.h"
#include "store/store_private.h"

static void see_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    (void)elements;
    *(int64_t *)arg = zxid;
}

static void see_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    (void)arg;
    (void)zxid;
    (void)committed;
    (void)record;
}

/* Returns whether a server can start from the newest snapshot and the log after it. */
static bool newest_is_enough(const struct store_config *config, int64_t newest)
{
    int64_t used = -1;
    const struct store_sink sink = {.arg = &used, .snapshot = see_snapshot, .record = see_record};
    struct store_reader *r = reader_open(config->data_dir, config->data_log_dir, NULL);
    bool good = r && reader_load(r, reader_extent(r)->last, &sink, NULL) == 0 && used == newest;
    reader_close(r);
    return good;
}

size_t store_make_room(const struct store_config *config, int keep)
{
    assert(keep > 0); /* the newest snapshot stays */
    int64_t *zxids = NULL;
    size_t n = 0, removed = 0;
    char *dir = layout_find_snapshots(config->data_dir);
    /* The lock is taken last, because the reader treats a locked folder as that of a running server and opens it
     * differently. */
    bool good = snapshot_list(dir, &zxids, &n, NULL) == 0 && n > (size_t)keep && newest_is_enough(config, zxids[0]);
    int lock = good ? dir_lock("dataDir", config->data_dir, NULL) : -1;
    if (lock >= 0 && snapshot_remove(dir, INT64_MIN, zxids[keep], NULL) == 0) removed = n - (size_t)keep;
    if (lock >= 0) close(lock);
    free(zxids);
    free(dir);
    return removed;
}
