/* Reads parts of the transaction logs of Apache ZooKeeper, at a bounded cost. The server may
 * be running. */
#ifndef LAUNCHER_APACHE_SEEK_H
#define LAUNCHER_APACHE_SEEK_H

#include "store/reader.h"

enum {
    APACHE_SEEK_BUDGET = 24 << 20, /* all calls for one handle together read at most this number of bytes */
    APACHE_SEEK_TAIL = 2 << 20,    /* apache_seek_tail() lists about this number of bytes */
};

struct apache_seek;

struct logged_txn {
    int64_t zxid; /* 0 if there is no such transaction */
    uint64_t id;  /* ledger_txn_id() */
};

/* Lists the logs of a folder. Returns NULL on failure. */
struct apache_seek *apache_seek_open(const char *log_dir);
/* Accepts NULL. */
void apache_seek_close(struct apache_seek *s);

/* Returns the zxid before the first transaction of the oldest log, or 0 if there is no log. */
int64_t apache_seek_base(const struct apache_seek *s);

/* Finds the newest transaction up to a zxid. Returns false if a file is damaged, or if the budget is used up. */
bool apache_seek_find(struct apache_seek *s, int64_t zxid, struct logged_txn *found);

/* Passes the newest transactions above a zxid to `each`, in order. Returns false if it has omitted any. */
bool apache_seek_tail(struct apache_seek *s, int64_t above, reader_record_fn *each, void *arg);

#endif
