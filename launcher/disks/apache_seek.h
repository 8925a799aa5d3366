/* Reads parts of the transaction logs of Apache ZooKeeper, at a bounded cost. The server may
 * be running. */
#ifndef LAUNCHER_APACHE_SEEK_H
#define LAUNCHER_APACHE_SEEK_H

#include "store/apache/apache_files.h"
#include "store/reading.h"

enum {
    APACHE_SEEK_BUDGET = 24 << 20, /* the budget in the supervisor's loop */
    APACHE_SEEK_TAIL = 2 << 20,    /* apache_seek_tail() lists about this number of bytes */
};

struct apache_seek;

struct logged_txn {
    int64_t zxid; /* 0 if there is no such transaction */
    uint64_t id;  /* ledger_txn_id() */
};

/* The logs are borrowed. All calls for one handle together read at most `budget` bytes. */
struct apache_seek *apache_seek_open(const struct apache_files *logs, int64_t budget);
/* Accepts NULL. */
void apache_seek_close(struct apache_seek *s);

/* After a result of false, returns true if one of the two limits was the cause. */
bool apache_seek_is_cut_short(const struct apache_seek *s);

/* Finds the newest transaction up to a zxid. Returns false if a file is damaged, or if the budget is used up. */
bool apache_seek_find(struct apache_seek *s, int64_t zxid, struct logged_txn *found);

/* Passes the newest transactions above a zxid to `each`, in order. Returns false if it has omitted any. */
bool apache_seek_tail(struct apache_seek *s, int64_t above, reader_record_fn *each, void *arg);

#endif
