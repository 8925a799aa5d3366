/* Reads a server's files from another process, whether the server runs or not. The reader writes nothing and never
 * blocks the server. It sees the state at the time of reader_open() or of the last reader_refresh(). */
#ifndef STORE_READER_H
#define STORE_READER_H

#include "store/reading.h"
#include "store/store.h"

struct store_reader;

/* Opens the files. Folders without a log.db belong to a server that never ran; the extent is then empty. The files
 * of a server that is not running stay unchanged, and may be read-only. Returns NULL with a line in *why on failure.
 */
struct store_reader *reader_open(const char *data_dir, const char *log_dir, char **why);
/* Does the same, and stores DISK_OK or the kind of the failure. */
struct store_reader *reader_try_open(const char *data_dir, const char *log_dir, enum disk_status *status, char **why);
void reader_close(struct store_reader *r);

/* Returns the kind of the reader's last failure. */
enum disk_status reader_failure(const struct store_reader *r);
/* Returns a line if stored transactions after the extent are damaged, else NULL. A range that ends later then fails. */
const char *reader_end_damage(const struct store_reader *r);
/* The log of a server that was down is read without a lock. Returns true with a line in *why if it has changed since.
 */
bool reader_detect_change(const struct store_reader *r, char **why);

/* Ends the read transaction, so that the server can shorten its write-ahead log. Nothing can be read until
 * reader_refresh(). */
void reader_rest(struct store_reader *r);
/* Updates the reader to the current state. Returns 0, or -1 with a line in *why. */
int reader_refresh(struct store_reader *r, char **why);

const struct store_extent *reader_extent(const struct store_reader *r);
/* Returns the zxids of the *n snapshots that belong to the extent, oldest first. They are valid until reader_refresh().
 */
const int64_t *reader_snapshots(const struct store_reader *r, size_t *n);
/* Returns true if a server was using the log when the reader opened it. */
bool reader_is_shared(const struct store_reader *r);

/* Passes the newest undamaged snapshot up to the zxid `at`, and then the records above it up to `at`, to the sink. The
 * argument `committed` of sink->record is that of the extent. `at` must be between the extent's oldest and last.
 * Returns 0, or -1 with a line in *why. */
int reader_load(struct store_reader *r, int64_t at, const struct store_sink *sink, char **why);

/* Passes the records with above < zxid <= upto to fn, in order. Returns 0, or -1 with a line in *why, also if a
 * checksum is wrong or a record is missing. It uses the cursor. */
int reader_records(struct store_reader *r, int64_t above, int64_t upto, reader_record_fn *fn, void *arg, char **why);

/* Moves the reader's cursor to the records of such a range. reader_rest() ends the cursor. Returns 0, or -1 with a
 * line in *why. */
int reader_seek(struct store_reader *r, int64_t above, int64_t upto, char **why);
/* Reads the record at the cursor, which is valid until the cursor moves again. Returns 1, 0 at the end of the range, or
 * -1 with a line in *why. */
int reader_next(struct store_reader *r, int64_t *zxid, struct slice *record, char **why);

/* Stores the zxids of the last `most` records up to a zxid, newest first. Returns their number, or -1 with a line in
 * *why. */
int reader_last_zxids(struct store_reader *r, int64_t upto, int64_t *zxids, size_t most, char **why);

#endif
