/* Reads the files of a server, whether they are those of zkserver or of Apache ZooKeeper. The server may be running.
 * No function changes a file, even if the disk is damaged.
 *
 * A function with the parameter `why` stores one line there on failure, which the caller frees. `why` may be NULL. */
#ifndef LAUNCHER_DISK_READER_H
#define LAUNCHER_DISK_READER_H

#include "store/reading.h"

enum disk_format { DISK_ANY_FORMAT, DISK_SQLITE, DISK_APACHE };

enum disk_budget {
    DISK_BOUNDED, /* for the supervisor's loop: no tree, and only small parts of Apache's logs */
    DISK_UNBOUNDED,
};

/* The folders of a server. If the format is given, they can also be the folders version-2 themselves. */
struct disk_place {
    const char *data_dir, *log_dir;
    enum disk_format format;
};
/* Gives the place of any struct with these two folders, such as a member. */
#define DISK_OF(owner) ((struct disk_place){(owner)->data_dir, (owner)->log_dir, DISK_ANY_FORMAT})

/* --- the content of a disk --- */

/* Returns the format from the names of the files, or DISK_ANY_FORMAT if the disk is empty. */
enum disk_format disk_find_format(struct disk_place place);

/* A summary comes from the ends of the files, so DISK_OK does not prove that the rest is intact. */
struct disk_summary {
    enum disk_status status;
    enum disk_format format; /* DISK_ANY_FORMAT if the disk is empty */
    struct store_extent extent;
    /* The log has each transaction above this zxid. It can exceed extent.base, because an Apache server keeps its old
     * log when it receives a snapshot. */
    int64_t covered;
    bool has_uncertain_end;       /* the files do not prove the last transaction or the epoch */
    const char *unreadable_epoch; /* the name of Apache's file that contains no valid epoch, or NULL */
};

/* A zero-initialised reader is closed, and reads like an empty disk. */
struct disk_reader {
    struct disk_summary summary;
    char *problem; /* why disk_open() has failed, or has not found the end of the log; else NULL */

    /* The remaining fields are private. */
    struct disk_place place;
    enum disk_budget budget;
    const struct disk_backend *backend;
    void *files;
};

/* Reads the summary. The paths are borrowed. Returns false if nothing can be read. After true, the summary can still
 * report a failure at the end of the log. The caller calls disk_close() in both cases. */
bool disk_open(struct disk_reader *d, struct disk_place place, enum disk_budget budget, char **why);
void disk_close(struct disk_reader *d);
/* Lets a running server shorten its write-ahead log. Nothing can be read until disk_refresh(). */
void disk_rest(struct disk_reader *d);
/* Moves the reader to the present state of the files. The result is that of disk_open(). */
bool disk_refresh(struct disk_reader *d, char **why);

/* Returns the summary of a reader with DISK_BOUNDED. */
struct disk_summary disk_summarize(struct disk_place place);

static inline bool disk_is_known(const struct disk_summary *s)
{
    return s->status == DISK_OK || s->status == DISK_EMPTY;
}

/* Returns the zxids of the *n snapshots, oldest first, without a check of their content. The caller frees the list. */
int64_t *disk_snapshots(const struct disk_reader *d, size_t *n);

/* --- transactions --- */

/* Passes the transactions with above < zxid <= upto to fn, in order. Those up to summary.covered may be absent. Any
 * other gap is damage. If fn is NULL, the transactions are only verified. */
enum disk_status disk_records(const struct disk_reader *d, int64_t above, int64_t upto, reader_record_fn *fn, void *arg,
                              char **why);
/* Moves the reader's only cursor to the same range. Any other read ends the cursor. */
enum disk_status disk_seek(const struct disk_reader *d, int64_t above, int64_t upto, char **why);
/* Reads the transaction at the cursor, which is valid until the next read. *txn is null at the end and on failure. */
enum disk_status disk_next(const struct disk_reader *d, int64_t *zxid, struct slice *txn, char **why);

/* Passes the newest transactions above a zxid to fn, in order. Returns DISK_TOO_LARGE if it may have omitted older
 * ones. */
enum disk_status disk_tail(const struct disk_reader *d, int64_t above, reader_record_fn *fn, void *arg);
/* Stores the zxids of the last *n transactions up to a zxid, newest first, and their number in *n. Returns
 * DISK_TOO_LARGE for Apache's logs, which can only be read forwards. */
enum disk_status disk_last_zxids(const struct disk_reader *d, int64_t upto, int64_t *zxids, size_t *n, char **why);

enum presence { PRESENCE_NO, PRESENCE_YES, PRESENCE_UNKNOWN };

/* Searches for a transaction. txn: the result of ledger_txn_id(). */
enum presence disk_find(const struct disk_reader *d, int64_t zxid, uint64_t txn);
/* Returns the ledger_txn_id() of the transaction with the zxid extent.last, or 0 if the log lacks it. */
uint64_t disk_last_txn(const struct disk_reader *d);

/* --- the tree --- */

enum { DISK_NEWEST = -1 };

struct disk_tree {
    struct tree *tree; /* the caller frees it; NULL on failure */
    int64_t zxid;
    int64_t committed; /* the server would treat the transactions up to this zxid as committed */
    bool lacks_log;    /* no log reaches the end of the snapshot, so later transactions may be missing */
};

typedef void disk_warning_fn(void *unused, const char *line);

/* Reads the tree at a zxid, at the last one before it, or at DISK_NEWEST. `warn` receives a line for each file that is
 * skipped or doubtful, and may be NULL. */
enum disk_status disk_read_tree(const struct disk_reader *d, int64_t at, disk_warning_fn *warn,
                                struct disk_tree *result, char **why);

/* Passes a snapshot and the transactions up to a zxid to the sink, without the memory for a tree. The format must be
 * DISK_SQLITE, because only a whole tree makes a snapshot of Apache ZooKeeper exact. */
struct store_sink;
enum disk_status disk_stream_tree(const struct disk_reader *d, int64_t at, const struct store_sink *sink, char **why);

/* --- full checks --- */

enum disk_use {
    DISK_TO_SHOW,      /* zkserver's files are not checked in advance */
    DISK_TO_COPY_TREE, /* the newest tree must contain all transactions that the server has stored */
    DISK_TO_COPY_LOG,  /* in addition, the transactions that a snapshot covers must be intact */
};

/* Checks whether a disk is fit for a use. It can read all files, so the supervisor's loop must not call it. */
enum disk_status disk_check(struct disk_place place, enum disk_use use, char **why);

/* Examines a disk with the files of both engines. Returns whether the files in place.format have changes of znodes
 * that the other format lacks. It can load a tree, so the supervisor's loop must not call it. */
enum presence disk_find_newer(struct disk_place place);

#endif
