/* Compares the write-ahead log with wal.synced. SQLite cannot do this: it takes the first invalid frame for the end of
 * the log, and drops all later commits without an error. */
#ifndef STORE_WAL_CHECK_H
#define STORE_WAL_CHECK_H

#include "store/check/check.h"

struct wal_finding {
    enum store_health health;
    const char *name;        /* the name of the examined file in its folder; a constant */
    const char *record_name; /* that of the record */
    bool may_be_copy;        /* STORE_DAMAGED: the file ends as a copy does that was made before the record */
    bool is_unlinked;        /* STORE_DAMAGED: only wal.link is left, and the database may or may not belong to it */
    int error;               /* STORE_UNKNOWN: the errno value */
    int64_t valid_end;       /* the offset of the first invalid frame; 0 if the header is invalid */
    int64_t durable_end;     /* the offset after the last frame that wal.synced records; 0 if no record applies */
};

/* Examines the log in this folder version-2, and changes no file. The result is STORE_WHOLE if no record applies. */
struct wal_finding wal_check(const char *folder);

/* Returns whether the write-ahead log in this folder has lost its name, although nothing has touched the database.
 * wal.link is then the write-ahead log, and not the remainder of a restore. */
bool wal_is_unlinked(const char *folder);
/* Returns the path of the write-ahead log of the database at this path, which need not exist. The caller frees it. */
char *wal_locate(const char *path);

/* Returns the number of frames up to the last valid commit of a write-ahead log, or 0 if it cannot be read. */
int64_t wal_committed_frames(const char *path);

#endif
