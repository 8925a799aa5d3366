/* Adds the small files beside a log to the summary of a disk. */
#include "launcher/disks/disk_traces.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/disks/data_files.h"
#include "os/files/file.h"
#include "store/applied.h"
#include "store/server_files.h"
#include "store/sqlite/db.h"

static int64_t higher(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* The name of a log is the zxid of its first transaction. */
static int64_t newest_apache_log(const char *log_dir)
{
    struct apache_files logs;
    const bool has_log = data_files_of_apache(&logs, log_dir, "log.") && logs.n > 0;
    const int64_t zxid = has_log ? logs.list[logs.n - 1].zxid : 0;
    apache_files_free(&logs);
    return zxid;
}

uint32_t disk_commit_stamp(struct disk_place place)
{
    enum { RECORD_MOST = 4096 };
    struct bytes record = {0};
    char *path = xasprintf("%s/" VERSION_2 "/" WAL_SYNCED, place.log_dir);
    const bool is_read = file_read(&record, path, RECORD_MOST) == 0 && record.len > 0;
    const uint64_t sum = is_read ? db_sum(DB_SUM_START, record.data, record.len) : 0;
    free(path);
    bytes_free(&record);
    return is_read ? (uint32_t)(sum ^ (sum >> 32)) | 1 : 0;
}

struct disk_traces disk_traces_read(struct disk_place place)
{
    const struct disk_summary summary = disk_summarize(place);
    const struct store_extent *extent = &summary.extent;
    struct disk_traces traces = {.end = history_end_of(&summary),
                                 .zxid = higher(extent->last, extent->committed),
                                 .current_epoch = higher(extent->current_epoch, 0),
                                 .accepted_epoch = higher(extent->accepted_epoch, 0)};

    if (summary.format == DISK_APACHE && traces.end.is_unknown)
        traces.zxid = higher(traces.zxid, newest_apache_log(place.log_dir));
    if (summary.format == DISK_SQLITE) {
        traces.answered = applied_read(place.log_dir).sent;
        traces.commits = disk_commit_stamp(place);
    }
    return traces;
}
