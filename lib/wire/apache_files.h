/* Apache ZooKeeper's files: snapshots and transaction logs. Source: FileHeader, FileSnap.java, SnapStream.java,
 * FileTxnLog.java (3.8.0).
 *
 *   snapshot.<zxid>   "ZKSN", int 2, long -1, the elements of snap_stream.h up to SNAP_END, a seal;
 *                     since 3.6: optional zxid_digest and a seal; since 3.9: zxid and a seal
 *                     seal: long Adler-32 of all preceding bytes, ustring "/"
 *   log.<zxid>        "ZKLG", int 2, long 0, then for each transaction:
 *                     long Adler-32 of its bytes, buffer, 'B'; zeros up to the end */
#ifndef WIRE_APACHE_FILES_H
#define WIRE_APACHE_FILES_H

#include "base/bytes.h"
#include "base/cursor.h"
#include "wire/snap_stream.h"

/* --- snapshots --- */

/* Checks a whole snapshot file and finds its elements, including SNAP_END; *elements points into the file.
 * digest->version is 0 if the file has no digest of a known version. digest->zxid is the last transaction that was
 * applied while the snapshot was written, or 0. Returns NULL, or an error message (a literal). */
const char *apache_snapshot_get(const uint8_t *p, size_t len, const uint8_t **elements, size_t *elements_len,
                                struct zxid_digest *digest);

/* Returns the zxid that Apache 3.9 appends to a snapshot, or -1 if there is none. The file must have passed
 * apache_snapshot_get(); end is the end of its elements. */
int64_t apache_snapshot_zxid(const uint8_t *p, size_t len, const uint8_t *end);

/* Append the parts of a snapshot file before and after its elements. begin is the offset of the file in b. digest may
 * be NULL. */
void apache_snapshot_begin(struct bytes *b);
void apache_snapshot_end(struct bytes *b, size_t begin, const struct zxid_digest *digest);

/* Appends one seal to a file that is written in pieces. sum is the Adler-32 of everything before it. */
void apache_seal_put(struct bytes *b, uint32_t sum);

/* --- logs --- */

struct apache_log {
    struct cursor at;
    const char *problem; /* an error message (a literal), or NULL */
    bool torn;           /* the last transaction is incomplete, so this server never acknowledged it */
};

/* Starts to read a log file. Returns false with log->problem if it is not a log. An empty file is a log without
 * transactions. */
bool apache_log_open(struct apache_log *log, const uint8_t *p, size_t len);
/* Returns the next transaction: header, body and possibly a digest. *txn points into the file. Returns false at the
 * end, or with log->problem on errors. */
bool apache_log_next(struct apache_log *log, struct slice *txn);
/* Returns true if the bytes begin a log and reach its preallocated space. apache_log_next() then needs no further byte
 * of the file. Only the sizes of the transactions are read. */
bool apache_log_ends_within(const uint8_t *p, size_t len);
/* Returns the offset of a zeroed or incomplete transaction after which the log continues, or 0 if there is none.
 * apache_log_next() takes such a hole for the end, as Apache ZooKeeper does. */
size_t apache_log_find_hole(const uint8_t *p, size_t len);
/* Returns true if the bytes look like the preallocated space of a log. */
bool apache_log_is_unused(const uint8_t *p, size_t len);

void apache_log_begin(struct bytes *b);
void apache_log_put(struct bytes *b, struct slice txn);

#endif
