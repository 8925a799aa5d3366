/* Looks up transactions in the logs of both engines. */
#include "launcher/znodes/log_index.h"

#include <stdlib.h>

#include "control/ledger.h"
#include "launcher/znodes/apache_seek.h"
#include "store/apache/apache_dir.h"
#include "store/apache/apache_files.h"

/* The number of transactions in the tail of zkserver's log. */
enum { TAIL_RECORDS = 256 };

static void open_apache(struct log_index *x, const char *data_dir, const char *log_dir)
{
    struct logged_txn last = {0};
    x->apache = apache_seek_open(log_dir);
    bool is_read = x->apache && apache_seek_find(x->apache, INT64_MAX, &last);
    if (x->apache) x->base = apache_seek_base(x->apache);
    x->last = last.zxid;

    int64_t accepted;
    apache_dir_epochs(data_dir, &accepted, &x->epoch);

    /* A server keeps its old logs when it receives a snapshot, so they can have a gap before each snapshot. */
    struct apache_files snapshots = {0};
    char *folder = apache_folder(data_dir);
    is_read &= apache_files_find(&snapshots, folder, "snapshot.", NULL) == 0;
    if (snapshots.n > 0) x->covered = snapshots.list[snapshots.n - 1].zxid;
    apache_files_free(&snapshots);
    free(folder);

    if (x->covered > x->last) x->last = x->covered;
    if (!is_read) x->covered = INT64_MAX;
}

void log_index_open(struct log_index *x, const char *data_dir, const char *log_dir)
{
    *x = (struct log_index){.epoch = -1};
    if (!store_has_own(data_dir, log_dir)) {
        if (store_has_apache(data_dir, log_dir)) open_apache(x, data_dir, log_dir);
        return;
    }

    x->reader = reader_open(data_dir, log_dir, NULL);
    if (!x->reader) {
        x->covered = INT64_MAX;
        return;
    }
    x->base = x->covered = reader_extent(x->reader)->base;
    x->last = reader_extent(x->reader)->last;
    x->epoch = reader_extent(x->reader)->current_epoch;
}

void log_index_close(struct log_index *x)
{
    reader_close(x->reader);
    apache_seek_close(x->apache);
    *x = (struct log_index){0};
}

static void take_id(void *id, int64_t zxid, struct slice txn)
{
    (void)zxid;
    *(uint64_t *)id = ledger_txn_id(txn);
}

/* Sets *id to that of the transaction with this zxid, or to 0. Returns false if the log cannot be read. */
static bool read_id(const struct log_index *x, int64_t zxid, uint64_t *id)
{
    *id = 0;
    if (x->reader) return reader_records(x->reader, zxid - 1, zxid, take_id, id, NULL) == 0;
    if (!x->apache || zxid > x->last) return true;

    struct logged_txn found;
    if (!apache_seek_find(x->apache, zxid, &found)) return false;
    if (found.zxid == zxid) *id = found.id;
    return true;
}

enum presence log_index_find(const struct log_index *x, int64_t zxid, uint64_t txn)
{
    uint64_t logged;
    if (!read_id(x, zxid, &logged)) return PRESENCE_UNKNOWN;
    if (logged == txn) return PRESENCE_YES;
    return zxid <= x->covered ? PRESENCE_UNKNOWN : PRESENCE_NO;
}

uint64_t log_index_last_txn(const struct log_index *x)
{
    uint64_t logged;
    return read_id(x, x->last, &logged) ? logged : 0;
}

bool log_index_tail(const struct log_index *x, int64_t above, reader_record_fn *each, void *arg)
{
    if (x->covered == INT64_MAX) return false;
    if (x->last <= above) return true;
    if (!x->reader) return !x->apache || apache_seek_tail(x->apache, above, each, arg);

    const int64_t from = x->last - TAIL_RECORDS > above ? x->last - TAIL_RECORDS : above;
    return reader_records(x->reader, from, x->last, each, arg, NULL) == 0 && from == above;
}
