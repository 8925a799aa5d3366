/* Finds the beginning of the part of a log that `log` prints, and its snapshots. */
#include "launcher/tools/data/log_range.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "wire/proto.h"

bool log_range_is_selective(const struct log_range *range)
{
    return range->filter.path || range->filter.session || range->above >= 0 || range->last == 0;
}

void log_range_narrow(struct log_range *range, const struct disk_reader *disk, int64_t end)
{
    enum { ZXIDS_MOST = 100000 }; /* bounds the memory */
    bool is_filtered = range->filter.path || range->filter.session;
    if (is_filtered || range->last == LOG_RANGE_ALL || range->last >= ZXIDS_MOST) return;

    size_t wanted = (size_t)range->last + 1, n = wanted;
    int64_t *zxids = xcalloc(wanted, sizeof *zxids);
    disk_last_zxids(disk, end, zxids, &n, NULL);
    if (n == wanted && zxids[n - 1] > range->above) range->above = zxids[n - 1];
    free(zxids);
}

struct log_snapshots log_snapshots_read(const struct disk_reader *disk, int64_t above)
{
    struct log_snapshots s = {0};
    s.zxids = disk_snapshots(disk, &s.n);
    while (s.next < s.n && s.zxids[s.next] <= above) s.next++;

    /* Apache ZooKeeper writes snapshots of the empty tree before its first transaction. */
    if (disk->summary.format == DISK_APACHE && log_snapshots_peek(&s) == 0) {
        s.next++;
        if (log_snapshots_peek(&s) == zxid_make(1, 0)) s.next++;
    }
    return s;
}

void log_snapshots_free(struct log_snapshots *s)
{
    free(s->zxids);
    *s = (struct log_snapshots){0};
}

int64_t log_snapshots_peek(const struct log_snapshots *s)
{
    return s->next < s->n ? s->zxids[s->next] : LOG_NO_SNAPSHOT;
}

void log_snapshots_skip(struct log_snapshots *s, int64_t upto)
{
    while (s->next + 1 < s->n && s->zxids[s->next + 1] <= upto) s->next++;
}
