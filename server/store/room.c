/* Deletes snapshots from a full disk, on which SQLite cannot open the log. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include "store/check/check_private.h"
#include "store/dir.h"
#include "store/store_private.h"

/* Returns whether a server can start from the newest snapshot and the log after it. */
static bool newest_is_enough(const struct store_config *config, int64_t newest)
{
    struct inspection in = {.data_dir = config->data_dir, .log_dir = config->data_log_dir};
    inspection_run(&in);
    bool good = (in.verdict.health == STORE_WHOLE || in.verdict.health == STORE_TORN) && in.snapshot == newest;
    inspection_clear(&in);
    return good;
}

size_t store_make_room(const struct store_config *config, int keep)
{
    assert(keep > 0); /* the newest snapshot stays */
    int64_t *zxids = NULL;
    size_t n = 0, removed = 0;
    char *dir = layout_find_snapshots(config->data_dir);
    bool has_surplus = snapshot_list(dir, &zxids, &n, NULL) == 0 && n > (size_t)keep;
    int lock = has_surplus ? dir_lock("dataDir", config->data_dir, NULL) : -1;
    bool good = lock >= 0 && newest_is_enough(config, zxids[0]) && snapshot_read(dir, zxids[0], NULL, NULL) == 0;
    if (good && snapshot_remove(dir, INT64_MIN, zxids[keep], NULL) == 0) removed = n - (size_t)keep;
    if (lock >= 0) close(lock);
    free(zxids);
    free(dir);
    return removed;
}
