/* Finds out whether the files of a server contain a transaction. The files are those of zkserver or of Apache
 * ZooKeeper, and the server may be running. Each function reads only a bounded part of a log. */
#ifndef LAUNCHER_LOG_INDEX_H
#define LAUNCHER_LOG_INDEX_H

#include "store/reader.h"

enum presence { PRESENCE_NO, PRESENCE_YES, PRESENCE_UNKNOWN };

struct log_index {
    int64_t base;    /* the zxid before the first transaction in the log */
    int64_t last;    /* the zxid of the newest transaction or snapshot */
    int64_t covered; /* a transaction up to this zxid may be in a snapshot or in an unreadable file */
    int64_t epoch;   /* the current epoch, or -1 if it is unknown */

    struct store_reader *reader; /* only for zkserver */
    struct apache_seek *apache;  /* only for Apache ZooKeeper */
};

/* Opens the files. A folder without data contains no transaction. */
void log_index_open(struct log_index *x, const char *data_dir, const char *log_dir);
void log_index_close(struct log_index *x);

/* txn: the result of ledger_txn_id(). */
enum presence log_index_find(const struct log_index *x, int64_t zxid, uint64_t txn);

/* Returns the ledger_txn_id() of the transaction with the zxid `last`, or 0 if the log lacks it. */
uint64_t log_index_last_txn(const struct log_index *x);

/* Passes the newest transactions above a zxid to `each`, in order. Returns false if it may have omitted any. */
bool log_index_tail(const struct log_index *x, int64_t above, reader_record_fn *each, void *arg);

#endif
