/* The part of a log that `log` prints, and the places of the snapshots in it. */
#ifndef LAUNCHER_LOG_RANGE_H
#define LAUNCHER_LOG_RANGE_H

#include "launcher/disks/disk_reader.h"
#include "launcher/tools/data/txn_text.h"

enum { LOG_RANGE_ALL = -1 };

struct log_range {
    struct txn_filter filter;
    int64_t above; /* only transactions with a higher zxid */
    int64_t last;  /* only this many from the end of those that match, or LOG_RANGE_ALL */
};

/* Returns true if the range can exclude each transaction. Snapshots are then printed only together with a transaction,
 * because scripts take any row for a match. Call it before log_range_narrow(). */
bool log_range_is_selective(const struct log_range *range);

/* Raises range->above if the disk shows at little cost that the last transactions lie above a higher zxid. The log ends
 * at `end`. The caller must still count the remaining transactions. */
void log_range_narrow(struct log_range *range, const struct disk_reader *disk, int64_t end);

/* The snapshots of one disk that are not printed yet. */
struct log_snapshots {
    int64_t *zxids; /* ascending */
    size_t next, n;
};
#define LOG_NO_SNAPSHOT INT64_MAX

/* Lists the snapshots above a zxid. The caller calls log_snapshots_free(). */
struct log_snapshots log_snapshots_read(const struct disk_reader *disk, int64_t above);
void log_snapshots_free(struct log_snapshots *s);
/* Returns the zxid of the next snapshot, or LOG_NO_SNAPSHOT. */
int64_t log_snapshots_peek(const struct log_snapshots *s);
/* Skips the snapshots up to a zxid, except for the newest of them, on which the later transactions build. */
void log_snapshots_skip(struct log_snapshots *s, int64_t upto);

#endif
