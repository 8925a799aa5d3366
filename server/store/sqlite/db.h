/* Access to SQLite, with error lines that give the cause, the place and the fix. Only this module opens databases. */
#ifndef STORE_DB_H
#define STORE_DB_H

#include <sqlite3.h>
#include <stdint.h>

#include "base/slice.h"

/* Returns the text of error lines for a damaged file, with the remedy. store_suggest_fix() sets it. */
const char *db_damaged(void);

/* Opens path with SQLITE_OPEN_* flags. Only one thread at a time may use the connection. Returns NULL with a line in
 * *why on failure. */
sqlite3 *db_open(const char *path, int flags, char **why);
/* Like db_open(), but through the VFS of this name. */
sqlite3 *db_open_by(const char *vfs, const char *path, int flags, char **why);

/* These functions return 0, or -1 with a line in *why. `doing` completes "cannot ...", for example "append to the
 * log". */
int db_exec(sqlite3 *db, const char *sql, const char *doing, char **why);
/* Returns a statement, which the caller finalizes, or NULL with a line in *why. */
sqlite3_stmt *db_prepare(sqlite3 *db, const char *sql, const char *doing, char **why);
/* Runs a statement that returns no rows, and resets it. */
int db_run(sqlite3_stmt *st, const char *doing, char **why);
/* Sets *value to the first column of the first row, or to `otherwise` if there is no row. */
int db_number(sqlite3 *db, const char *sql, int64_t otherwise, int64_t *value, const char *doing, char **why);
/* Reads numbers from a table meta(key, value) with one statement. The value of a missing key stays unchanged. */
struct db_keyed {
    const char *key;
    int64_t *value;
};
int db_numbers(sqlite3 *db, const struct db_keyed *all, size_t n, const char *doing, char **why);
/* Fails if SQLite has no WAL mode for the file of this database, as on a network share of a Mac. */
int db_require_wal(sqlite3 *db, char **why);
/* Syncs the main database file through the VFS. */
int db_sync(sqlite3 *db, char **why);
/* The variant of db_sync() for a relaxed store, which does not sync. */
int db_disable_sync(sqlite3 *db, char **why);

/* Opens a file that is not a database through the same VFS. path is borrowed until the file is closed. Returns NULL
 * with a line in *why on failure. */
sqlite3_file *db_file_open(const char *path, int flags, char **why);
/* file may be NULL. */
void db_file_close(sqlite3_file *file);

/* Sets *why to an error line for the last failure on db, or for rc alone if db is NULL. Returns -1. */
int db_error(sqlite3 *db, int rc, const char *path, const char *doing, char **why);

/* Binds a value. A null slice binds NULL, and an empty slice binds an empty value. The bytes are borrowed until the
 * statement has run. */
void db_bind_blob(sqlite3_stmt *st, int at, struct slice v);
void db_bind_text(sqlite3_stmt *st, int at, struct slice v);
/* Returns the bytes of a text or blob column, valid until the next step of the statement. */
struct slice db_column(sqlite3_stmt *st, int at);

/* Returns the running checksum of records or of a snapshot's elements; the first call gets DB_SUM_START. It is 64-bit
 * FNV-1a that takes 8 bytes at a time (big-endian) and the rest of each element byte by byte. Every step is a
 * bijection, so any single change is detected. */
uint64_t db_sum(uint64_t sum, const uint8_t *p, size_t n);
#define DB_SUM_START UINT64_C(0xcbf29ce484222325)

#endif
