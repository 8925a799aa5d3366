/* Reads a server's files from another process, whether the server runs or not. The reader writes nothing and never
 * blocks the server. It sees the state at the time of reader_open() or of the last reader_refresh(). */
#ifndef STORE_READER_H
#define STORE_READER_H

#include "store/store.h"

struct store_reader;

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

/* Opens the files. Folders without a log.db belong to a server that never ran; the extent is then empty. The files
 * of a server that is not running stay unchanged, and may be read-only. Returns NULL with a line in *why on failure.
 */
struct store_reader *reader_open(const char *data_dir, const char *log_dir, char **why);
void reader_close(struct store_reader *r);

/* Ends the read transaction, so that the server can shorten its write-ahead log. Nothing can be read until
 * reader_refresh(). */
void reader_rest(struct store_reader *r);
/* Updates the reader to the current state. Returns 0, or -1 with a line in *why. */
int reader_refresh(struct store_reader *r, char **why);

const struct store_extent *reader_extent(const struct store_reader *r);
/* Returns true if a server was using the log when the reader opened it. */
bool reader_is_shared(const struct store_reader *r);

/* Passes the newest undamaged snapshot up to the zxid `at`, and then the records above it up to `at`, to the sink. The
 * argument `committed` of sink->record is that of the extent. `at` must be between the extent's oldest and last.
 * Returns 0, or -1 with a line in *why. */
int reader_load(struct store_reader *r, int64_t at, const struct store_sink *sink, char **why);

/* Passes the records with above < zxid <= upto to fn, in order. Returns 0, or -1 with a line in *why, also if a
 * checksum is wrong. */
typedef void reader_record_fn(void *arg, int64_t zxid, struct slice record);
int reader_records(struct store_reader *r, int64_t above, int64_t upto, reader_record_fn *fn, void *arg, char **why);

/* Moves the reader's cursor to the first record above a zxid. reader_rest() ends the cursor. Returns 0, or -1 with a
 * line in *why. */
int reader_seek(struct store_reader *r, int64_t above, char **why);
/* Reads the record at the cursor, which is valid until the cursor moves again. Returns 1, 0 at the end of the log, or
 * -1 with a line in *why. */
int reader_next(struct store_reader *r, int64_t *zxid, struct slice *record, char **why);

/* Stores the zxids of the last `most` records up to a zxid, newest first. Returns their number, or -1 with a line in
 * *why. */
int reader_last_zxids(struct store_reader *r, int64_t upto, int64_t *zxids, size_t most, char **why);

#endif
