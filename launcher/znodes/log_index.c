/* Looks up transactions in the logs of both engines. */
#include "launcher/znodes/log_index.h"

#include <stdlib.h>

#include "control/ledger.h"
#include "store/apache/apache_dir.h"
#include "store/apache/apache_files.h"

struct listing {
    struct log_index *index;
    reader_record_fn *each;
    void *arg;
};

static void add_record(void *arg, int64_t zxid, struct slice txn)
{
    const struct listing *l = arg;
    l->index->last_txn = ledger_txn_id(txn);
    map_put(&l->index->txns, l->index->last_txn, l->index);
    l->index->last = zxid;
    if (l->each) l->each(l->arg, zxid, txn);
}

static void open_apache(struct log_index *x, const char *data_dir, const char *log_dir, struct listing *l)
{
    bool is_read = apache_dir_records(log_dir, 0, &x->base, add_record, l, NULL) == 0;

    /* A server keeps its old logs when it receives a snapshot, so they can have a gap before each snapshot. */
    struct apache_files snapshots = {0};
    char *folder = apache_folder(data_dir);
    is_read &= apache_files_find(&snapshots, folder, "snapshot.", NULL) == 0;
    if (snapshots.n > 0) x->covered = snapshots.list[snapshots.n - 1].zxid;
    apache_files_free(&snapshots);
    free(folder);

    if (x->covered > x->last) {
        x->last = x->covered;
        x->last_txn = 0;
    }
    if (!is_read) x->covered = INT64_MAX;
}

void log_index_open(struct log_index *x, const char *data_dir, const char *log_dir, reader_record_fn *each, void *arg)
{
    *x = (struct log_index){0};
    if (!store_has_own(data_dir, log_dir)) {
        if (store_has_apache(data_dir, log_dir)) open_apache(x, data_dir, log_dir, &(struct listing){x, each, arg});
        return;
    }

    x->reader = reader_open(data_dir, log_dir, NULL);
    if (!x->reader) {
        x->covered = INT64_MAX;
        return;
    }
    x->base = x->covered = reader_extent(x->reader)->base;
    x->last = reader_extent(x->reader)->last;
}

void log_index_close(struct log_index *x)
{
    reader_close(x->reader);
    map_free(&x->txns);
    *x = (struct log_index){0};
}

static void take_id(void *id, int64_t zxid, struct slice txn)
{
    (void)zxid;
    *(uint64_t *)id = ledger_txn_id(txn);
}

enum presence log_index_find(const struct log_index *x, int64_t zxid, uint64_t txn)
{
    uint64_t logged = 0;
    if (x->reader && reader_records(x->reader, zxid - 1, zxid, take_id, &logged, NULL) != 0) return PRESENCE_UNKNOWN;
    if (logged == txn || map_get(&x->txns, txn)) return PRESENCE_YES;
    return zxid <= x->covered ? PRESENCE_UNKNOWN : PRESENCE_NO;
}

uint64_t log_index_last_txn(const struct log_index *x)
{
    uint64_t logged = x->last_txn;
    if (x->reader && reader_records(x->reader, x->last - 1, x->last, take_id, &logged, NULL) != 0) return 0;
    return logged;
}
