/* After `zkserver import`, a server's folders contain the data in two formats, and each engine changes only its own
 * files. These functions find out whose znodes have changed, so that the other engine does not serve older ones.
 *
 * Sessions, their ephemeral znodes and epochs are not compared. The import stores a checksum of the other znodes in
 * Apache's folder. Without this record, the two formats are compared with each other (server/store/README.md). */
#ifndef STORE_SINCE_IMPORT_H
#define STORE_SINCE_IMPORT_H

#include <stdint.h>

struct tree;

enum import_change {
    IMPORT_UNCHANGED, /* the other engine loses no change of a znode if it ignores these files */
    IMPORT_CHANGED,
    IMPORT_UNKNOWN, /* the files cannot be read, or prove neither result */
};

/* Returns a number that changes when Apache ZooKeeper writes a log or a snapshot. An import calls it before it reads
 * these files. */
uint64_t import_stamp(const char *data_dir, const char *log_dir);
/* Stores the record of an import, which has read this tree up to this zxid. A failure leaves no record. */
void import_record_write(const char *data_dir, uint64_t stamp, int64_t zxid, const struct tree *tree);

/* These examine the files of Apache ZooKeeper and of zkserver, in folders that have both. They change no file, and can
 * load a whole tree. The calling process must not have the store open, because it would lose SQLite's locks. */
enum import_change import_change_of_apache(const char *data_dir, const char *log_dir);
enum import_change import_change_of_own(const char *data_dir, const char *log_dir);

#endif
