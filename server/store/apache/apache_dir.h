/* Reads the data folder of an Apache ZooKeeper server: version-2 with its snapshots, its transaction logs and its
 * epochs. The folder is never changed. Source: FileTxnSnapLog.java, FileSnap.java, FileTxnLog.java (3.8.0). */
#ifndef STORE_APACHE_DIR_H
#define STORE_APACHE_DIR_H

#include "store/apache/apache_files.h"
#include "store/store.h"
#include "tree/tree.h"

enum { APACHE_NEWEST = -1 };

struct apache_reading {
    const char *data_dir, *log_dir; /* folders that contain version-2, or the version-2 folders themselves */
    int64_t at;                     /* read the state at this zxid, or at the last one before it; or APACHE_NEWEST */
    void *arg;
    void (*remark)(void *arg, const char *text); /* receives a line about each doubtful file; may be NULL */
    void (*progress)(void *arg, size_t znodes);  /* reports the number of znodes read; may be NULL */
    /* Receives the transactions after the snapshot. The tree then has the exact state at apache_state.zxid. If record
     * is NULL, all transactions are applied to the tree. */
    void (*record)(void *arg, int64_t zxid, struct slice txn);
};

struct apache_state {
    struct tree *tree;
    int64_t zxid;                          /* zxid of the tree */
    int64_t base;                          /* zxid of the snapshot that was read */
    int64_t last;                          /* the newest transaction, applied or passed to record() */
    int64_t accepted_epoch, current_epoch; /* -1: the file does not exist */
    const char *unreadable_epoch;          /* the result of apache_dir_epochs() */
    bool unlogged; /* no log reaches the end of the snapshot, so later transactions may be missing */
};

/* Reads the newest complete snapshot and the transactions after it, as an Apache server does at its start. Apache
 * writes a snapshot while the tree changes; applying the transactions of that time again makes the state exact.
 * Snapshots may be compressed. Without a snapshot, the logs are enough if they begin with the first transaction of an
 * ensemble, as ZooKeeper 3.4 left them; the tree then contains all transactions. Returns 0, or -1 with a line in
 * *why. */
int apache_dir_read(struct apache_state *s, const struct apache_reading *how, char **why);
void apache_state_free(struct apache_state *s);

/* A cursor over the transactions in these logs, which are borrowed. It keeps one log file in memory. */
struct apache_records *apache_records_new(const struct apache_files *logs);
void apache_records_free(struct apache_records *r);
/* Moves the cursor to the first transaction above a zxid. */
void apache_records_seek(struct apache_records *r, int64_t above);
/* Reads the transaction at the cursor, which is valid until the cursor moves again. Returns 1, 0 at the end of the
 * logs, or -1 with a line in *why. */
int apache_records_next(struct apache_records *r, int64_t *zxid, struct slice *txn, char **why);

/* Reads the accepted and the current epoch; -1 for a file that does not exist or contains no valid epoch. Returns
 * the name of a file of the second kind, or NULL. */
const char *apache_dir_epochs(const char *data_dir, int64_t *accepted, int64_t *current);

#endif
