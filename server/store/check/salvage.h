/* Reduces the damaged disk of a stopped server to the part of its history that can be read, for both engines.
 *
 * A salvage first copies the original files to a new folder damaged-N. If it is interrupted, the disk is either
 * salvaged, or still damaged with the same readable history. So it can always be repeated.
 *
 * The functions that return an int return 0, or -1 with a line in *why. */
#ifndef STORE_SALVAGE_H
#define STORE_SALVAGE_H

#include "store/check/check.h"
#include "store/reading.h"

/* Works like store_check(), and passes the intact transactions after the snapshot to fn. */
void store_check_records(const char *data_dir, const char *log_dir, reader_record_fn *fn, void *arg,
                         struct store_verdict *v);

/* Salvages the files of zkserver. *zxid is the end of the history that remains. The caller frees *folder, which is NULL
 * unless the originals have been copied. A disk that is not damaged, or has nothing to keep, stays as it is. */
int store_salvage(const char *data_dir, const char *log_dir, int64_t *zxid, char **folder, char **why);
/* Completes an interrupted salvage that has already written its new log. Changes nothing on any other disk. */
int store_salvage_complete(const char *data_dir, const char *log_dir, char **why);
/* Sets the accepted epoch of a whole or empty disk, unless it is higher. */
int store_raise_epoch(const char *data_dir, const char *log_dir, int64_t epoch, char **why);

/* Checks the files of Apache ZooKeeper, and changes none. fn receives the intact transactions of the logs that a start
 * reads, and may be NULL. The caller calls store_verdict_clear(). */
void apache_check(const char *data_dir, const char *log_dir, reader_record_fn *fn, void *arg, struct store_verdict *v);
/* Works like store_salvage(). It ends the log of Apache ZooKeeper after its last intact transaction, and removes the
 * known reasons for which a release refuses a whole history. */
int apache_salvage(const char *data_dir, const char *log_dir, int64_t *zxid, char **folder, char **why);
/* Works like store_raise_epoch(). */
int apache_raise_epoch(const char *data_dir, int64_t epoch, char **why);

/* The same check and salvage for files that Apache ZooKeeper has refused, so that they are never whole. The check
 * returns a literal with the cause if apache_check() would not find it, or else NULL. */
const char *apache_check_refused(const char *data_dir, const char *log_dir, struct store_verdict *v);
int apache_salvage_refused(const char *data_dir, const char *log_dir, int64_t *zxid, char **folder, char **why);

/* The first step of both salvages. Fails unless the verdict allows a salvage, and then copies the originals. */
int salvage_keep_originals(const char *data_dir, const char *log_dir, const struct store_verdict *v, char **folder,
                           char **why);

#endif
