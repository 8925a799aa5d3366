/* The results of reading a server's files from another process. */
#ifndef STORE_READING_H
#define STORE_READING_H

#include "base/slice.h"

enum disk_status {
    DISK_OK,
    DISK_EMPTY,      /* only in a summary: there is no log and no snapshot. All reads succeed, and find nothing */
    DISK_DAMAGED,    /* a file is invalid, or a transaction is missing */
    DISK_CHANGED,    /* a server has changed the files during the read; a new reader can succeed */
    DISK_TOO_LARGE,  /* the answer exceeds the budget */
    DISK_UNREADABLE, /* any other failure, such as a missing permission or a newer format */
};

/* The message for DISK_CHANGED, which follows a path. */
#define DISK_CHANGED_TEXT "was changed by its server during the read; run the command again"

/* The range of zxids that the files cover. */
struct store_extent {
    int64_t base;      /* the log has every record above it */
    int64_t oldest;    /* the earliest state that can be rebuilt: base if the log begins at the beginning, otherwise the
                        * zxid of a snapshot */
    int64_t last;      /* the newest state: zxid of the last record or of a newer snapshot; 0: none */
    int64_t committed; /* the highest zxid known to be committed; later transactions may still be truncated */
    int64_t snapshot;  /* the zxid of the newest snapshot, which is not checked for damage; -1: none */
    int64_t accepted_epoch, current_epoch; /* -1: never stored */
};

typedef void reader_record_fn(void *arg, int64_t zxid, struct slice record);

#endif
