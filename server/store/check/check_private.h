/* The stages of the check (check.h), for a start and for a salvage. */
#ifndef STORE_CHECK_PRIVATE_H
#define STORE_CHECK_PRIVATE_H

#include "store/check/check.h"
#include "store/store.h"

struct inspection {
    const char *data_dir, *log_dir;
    const struct store_sink *sink; /* receives the intact records above the snapshot; may be NULL */
    bool is_thorough;              /* the whole log is read; the check sets this itself if DAMAGE_FOUND exists */

    /* Results: */
    struct store_verdict verdict;
    struct store_epochs epochs; /* -1: not stored, or not readable */
    int64_t snapshot;           /* the zxid of the newest valid snapshot, or -1 */
    char *snapshot_damage;      /* a line about the newest snapshot if that is damaged, or NULL */
};

/* Runs the whole check. No other server may use the folders. The caller calls inspection_clear(). */
void inspection_run(struct inspection *in);
/* Does the same without a check of the write-ahead log, for a caller that has passed inspection_guard(). */
void inspection_run_content(struct inspection *in);
void inspection_clear(struct inspection *in);
/* Runs the check as store_check() does, and leaves only the verdict to be cleared. */
void inspection_run_unlocked(struct inspection *in, struct store_verdict *v);

/* Checks the write-ahead log, whose evidence a move of the files would delete. Returns 0, or -1 with a line in *why. */
int inspection_guard(const char *data_dir, const char *log_dir, char **why);

#endif
