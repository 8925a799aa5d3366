/* The functions for one format of files. This header is private to its folder. Unless a comment says otherwise, a
 * function is described with its caller in disk_reader.h. */
#ifndef LAUNCHER_DISK_BACKEND_H
#define LAUNCHER_DISK_BACKEND_H

#include "launcher/disks/disk_reader.h"

struct disk_backend {
    /* Sets d->summary and d->problem. Sets d->files if anything can be read. */
    void (*open)(struct disk_reader *d);
    void (*close)(void *files);
    /* These two are NULL if a reader holds no lock. Without a successful refresh, the files are opened again. */
    void (*rest)(void *files);
    bool (*refresh)(struct disk_reader *d);

    int64_t *(*snapshots)(const struct disk_reader *d, size_t *n);
    enum disk_status (*seek)(const struct disk_reader *d, int64_t above, int64_t upto, char **why);
    enum disk_status (*next)(const struct disk_reader *d, int64_t *zxid, struct slice *txn, char **why);
    enum disk_status (*tail)(const struct disk_reader *d, int64_t above, reader_record_fn *fn, void *arg);
    enum disk_status (*last_zxids)(const struct disk_reader *d, int64_t upto, int64_t *zxids, size_t *n, char **why);
    /* Stores the ledger_txn_id() of the transaction with this zxid, if there is one. Returns false on failure. */
    bool (*read_id)(const struct disk_reader *d, int64_t zxid, uint64_t *id);
    enum disk_status (*read_tree)(const struct disk_reader *d, int64_t at, disk_warning_fn *warn,
                                  struct disk_tree *result, char **why);
    /* Checks the files that the newest tree needs. */
    enum disk_status (*check)(const struct disk_reader *d, enum disk_use use, char **why);
};

extern const struct disk_backend disk_backend_sqlite, disk_backend_apache;

#endif
