/* Merges the transaction logs of several servers into one sequence, in the order of zxids. The servers may be running
 * or down. `log --server all` and the web page show this sequence.
 *
 * Two histories can use the same zxid, so transactions are equal only if their headers and bodies are equal. The merge
 * keeps one transaction of each zkserver in memory, and one log file of each Apache server. */
#ifndef LAUNCHER_LOG_MERGE_H
#define LAUNCHER_LOG_MERGE_H

#include "launcher/znodes/state.h"

/* The log of one server. */
struct merged_log {
    const struct source *source;
    struct disk_reader disk;
    struct store_extent extent; /* without the transactions that were logged after the opening */
    char *problem;              /* why the log, or the rest of it, cannot be read; or NULL */

    /* The remaining fields are private. */
    int64_t zxid;        /* of the next transaction */
    struct slice record; /* the next transaction; null at the end */
    int64_t passed;      /* the zxid of the previous transaction, or -1 */
    bool is_consumed;    /* the caller has received `record` */
};

struct log_merge {
    struct merged_log logs[MEMBERS_MOST];
    size_t n;
};

/* The relation between a transaction and one log. */
enum log_cell {
    CELL_LOGGED,
    CELL_MISSING,
    CELL_BEFORE,  /* the log begins later; a snapshot may or may not contain the transaction */
    CELL_OTHER,   /* the log has another transaction with this zxid */
    CELL_UNKNOWN, /* the log cannot be read */
    LOG_CELLS
};

struct merged_txn {
    int64_t zxid;
    struct slice record;               /* valid until the next call for the merge */
    enum log_cell cells[MEMBERS_MOST]; /* in the order of the logs */
    bool is_committed;                 /* the files of a server prove the commit */
};

/* Opens the logs of the chosen sources, which are borrowed. A log that cannot be opened gets a `problem`. So does each
 * log of Apache ZooKeeper if needs_ends is true, because these logs can only be read from their beginning. */
void log_merge_open(struct log_merge *m, const struct sources *sources, member_set chosen, bool needs_ends);
void log_merge_close(struct log_merge *m);

/* Moves to the first transaction with a zxid above `above`. It must be called before log_merge_next(). */
void log_merge_seek(struct log_merge *m, int64_t above);
/* Reads the next transaction. Returns false at the end of all logs. */
bool log_merge_next(struct log_merge *m, struct merged_txn *txn);

/* Passes the last `count` transactions of each log to fn, merged. The cost does not depend on the length of the logs.
 * follows_gap is true if transactions directly before this one were skipped. */
typedef void log_end_fn(void *arg, const struct merged_txn *txn, bool follows_gap);
void log_merge_ends(struct log_merge *m, size_t count, log_end_fn *fn, void *arg);

#endif
