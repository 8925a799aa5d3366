/* Classifies the disk of a stopped server as whole, torn or damaged. Each start runs this check before SQLite may
 * write.
 *
 * Zab assumes that a server votes with each transaction that it has acknowledged. A server that starts with fewer can
 * elect a lagging leader, which then truncates the intact logs. A server that does not start only counts as crashed,
 * and the ensemble tolerates that. So the check must distinguish damage from the torn end that a crash leaves. Source:
 * Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage, FAST 2018.
 *
 * No crash breaks one of the following statements, so a violation proves damage:
 *
 *   1. Each frame that wal.synced records is valid. The record is written after the sync and before the
 *      acknowledgement. An invalid frame beyond the record is the torn end. The header can be torn only if the
 *      database has all frames (wal_check.c).
 *   2. The database has a valid structure, and `meta` has all keys, because SQLite's commits are atomic.
 *   3. `current_epoch` is not above `accepted_epoch`, because one commit stores both.
 *   4. A valid snapshot and the rows above it form one history: each row has its checksum and follows its predecessor.
 *      A snapshot is durable before it gets its name, and before the rows that it covers are deleted.
 *   5. That history reaches `committed` and each snapshot. A transaction is logged before it is applied, and a
 *      truncation lowers `committed` and voids the snapshots in the same commit.
 *
 * A large log is checked only above the snapshot, unless a running server has found damage in it.
 *
 * A disk that equals one of its earlier states satisfies all five, as a restored backup must.
 * docs/reference/storage.md lists the damage that is therefore undetectable. */
#ifndef STORE_CHECK_H
#define STORE_CHECK_H

#include <stdbool.h>
#include <stdint.h>

enum store_health {
    STORE_WHOLE,
    STORE_TORN,    /* only a commit that was never acknowledged is incomplete */
    STORE_DAMAGED, /* a damaged snapshot does not count if an older one and the log can replace it */
    STORE_UNKNOWN  /* the files are in use, cannot be read, or have a newer format */
};

enum store_part { STORE_PART_LOG, STORE_PART_SNAPSHOT };

struct store_verdict {
    enum store_health health;
    enum store_part part; /* STORE_DAMAGED: the kind of the file */
    char *file;           /* STORE_DAMAGED: its path, or that of its folder if it is missing */
    int64_t intact_zxid;  /* the history can be read up to this zxid; 0: not at all */
    bool can_salvage;     /* store_salvage() would keep at least one transaction */
    bool may_be_copy;     /* STORE_DAMAGED: a restored copy of a running server has the same fault */
    char *line;           /* STORE_DAMAGED, STORE_UNKNOWN: the cause and the fix */
};

/* Checks the folders, in any layout, and changes no file. The caller calls store_verdict_clear(). */
void store_check(const char *data_dir, const char *log_dir, struct store_verdict *v);
void store_verdict_clear(struct store_verdict *v);

/* Checks the files of a store that has reported STORE_FAILED, if invalid content was the cause. Returns true if *v
 * proves damage. The check releases SQLite's locks, so the process must exit afterwards. The caller calls
 * store_verdict_clear(). */
struct store;
bool store_explain_failure(const struct store *s, struct store_verdict *v);

/* Returns whether zxid can be the next transaction after `previous`. An epoch can begin with any counter. */
bool log_follows(int64_t previous, int64_t zxid);

#endif
