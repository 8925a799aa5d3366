/* Access to SQLite, with error lines. */
#include "store/sqlite/db.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/cursor.h"
#include "base/xalloc.h"
#include "os/files/remedy.h"
#include "store/faults.h"
#include "store/store.h"

const struct disk_faults *disk_faults;

static const char *damaged = "the file is damaged: restore it from a backup, or rebuild this server from the other "
                             "members (docs/reference/storage.md, Rebuilding a member)";

void store_suggest_fix(const char *text)
{
    damaged = text;
}

const char *db_damaged(void)
{
    return damaged;
}

sqlite3 *db_open(const char *path, int flags, char **why)
{
    return db_open_by(disk_vfs(), path, flags, why);
}

/* SQLite reports a path above its limit like a missing permission. Replaces *why in that case. */
static void explain_long_path(const char *vfs_name, const char *path, char **why)
{
    char full[2 * PATH_MAX] = "";
    sqlite3_vfs *vfs = sqlite3_vfs_find(vfs_name);
    if (!vfs) return;
    vfs->xFullPathname(vfs, path, sizeof full - 1, full);

    size_t most = (size_t)vfs->mxPathname - strlen("-journal");
    if (strlen(full) > most)
        fail_with(why,
                  "the path of a database is too long for SQLite (%zu bytes, the limit is %zu); use a folder with a "
                  "shorter absolute path for %s",
                  strlen(full), most, path);
}

sqlite3 *db_open_by(const char *vfs, const char *path, int flags, char **why)
{
    enum { BUSY_MS = 10 * 1000 }; /* wait for the write lock of another process */
    sqlite3 *db = NULL;

    /* Depending on its build, SQLite takes a relative path that begins with "file:" for a URI. */
    bool is_mistaken = !(flags & SQLITE_OPEN_URI) && strncmp(path, "file:", strlen("file:")) == 0;
    char *plain = xasprintf("%s%s", is_mistaken ? "./" : "", path);
    int rc = sqlite3_open_v2(plain, &db, flags | SQLITE_OPEN_NOMUTEX, vfs);
    free(plain);
    if (rc != SQLITE_OK) {
        db_error(db, rc, path, "open", why);
        if ((rc & 0xff) == SQLITE_CANTOPEN) explain_long_path(vfs, path, why);
        sqlite3_close(db);
        return NULL;
    }
    sqlite3_extended_result_codes(db, 1);
    sqlite3_busy_timeout(db, BUSY_MS);
    return db;
}

int db_exec(sqlite3 *db, const char *sql, const char *doing, char **why)
{
    int rc = sqlite3_exec(db, sql, NULL, NULL, NULL);
    return rc == SQLITE_OK ? 0 : db_error(db, rc, NULL, doing, why);
}

sqlite3_stmt *db_prepare(sqlite3 *db, const char *sql, const char *doing, char **why)
{
    sqlite3_stmt *st = NULL;
    int rc = sqlite3_prepare_v3(db, sql, -1, SQLITE_PREPARE_PERSISTENT, &st, NULL);
    if (rc != SQLITE_OK) db_error(db, rc, NULL, doing, why);
    return st;
}

int db_run(sqlite3_stmt *st, const char *doing, char **why)
{
    int rc = sqlite3_step(st), cause = sqlite3_reset(st);
    if (rc == SQLITE_DONE || rc == SQLITE_ROW) return 0;

    /* If the hook of the write-ahead log fails, the step returns SQLITE_ERROR, and only the reset returns the cause. */
    return db_error(sqlite3_db_handle(st), cause != SQLITE_OK ? cause : rc, NULL, doing, why);
}

int db_number(sqlite3 *db, const char *sql, int64_t otherwise, int64_t *value, const char *doing, char **why)
{
    sqlite3_stmt *st = db_prepare(db, sql, doing, why);
    if (!st) return -1;
    int rc = sqlite3_step(st);
    bool there = rc == SQLITE_ROW && sqlite3_column_type(st, 0) != SQLITE_NULL;
    *value = there ? sqlite3_column_int64(st, 0) : otherwise;
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) db_error(db, rc, NULL, doing, why);
    sqlite3_finalize(st);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? 0 : -1;
}

int db_numbers(sqlite3 *db, const struct db_keyed *all, size_t n, const char *doing, char **why)
{
    sqlite3_stmt *st = db_prepare(db, "SELECT key, value FROM meta", doing, why);
    if (!st) return -1;
    int rc;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        const char *key = (const char *)sqlite3_column_text(st, 0);
        for (size_t i = 0; i < n && key; i++)
            if (strcmp(all[i].key, key) == 0) *all[i].value = sqlite3_column_int64(st, 1);
    }
    if (rc != SQLITE_DONE) db_error(db, rc, NULL, doing, why);
    sqlite3_finalize(st);
    return rc == SQLITE_DONE ? 0 : -1;
}

int db_require_wal(sqlite3 *db, char **why)
{
    /* This is SQLite's own condition. Without it, SQLite ignores journal_mode=WAL, or reports SQLITE_CANTOPEN. */
    sqlite3_file *file = NULL;
    sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    if (file->pMethods->iVersion >= 2 && file->pMethods->xShmMap) return 0;
    return fail_with(why,
                     "%s: SQLite cannot use a write-ahead log (WAL) on this file system, which may be a network share; "
                     "move the folder to a local disk",
                     sqlite3_db_filename(db, "main"));
}

int db_sync(sqlite3 *db, char **why)
{
    sqlite3_file *file = NULL;
    int rc = sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    if (rc == SQLITE_OK) rc = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
    return rc == SQLITE_OK ? 0 : db_error(NULL, rc, sqlite3_db_filename(db, "main"), "sync", why);
}

int db_disable_sync(sqlite3 *db, char **why)
{
    sqlite3_file *file = NULL;
    int rc = sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    if (rc == SQLITE_OK) rc = disk_forgo_sync(file);
    return rc == SQLITE_OK ? 0 : db_error(NULL, rc, sqlite3_db_filename(db, "main"), "sync", why);
}

sqlite3_file *db_file_open(const char *path, int flags, char **why)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(disk_vfs());
    sqlite3_file *file = xcalloc(1, (size_t)vfs->szOsFile);
    int rc = vfs->xOpen(vfs, path, file, flags, NULL);
    if (rc == SQLITE_OK) return file;
    db_error(NULL, rc, path, "open it", why);
    free(file);
    return NULL;
}

void db_file_close(sqlite3_file *file)
{
    if (!file) return;
    file->pMethods->xClose(file);
    free(file);
}

/* system_error: the errno behind rc, or 0. It is more precise than the code of SQLite. */
static const char *fix_text(int rc, int system_error)
{
    /* SQLite also reports ENOENT if it cannot create a file beside the database, for example on a read-only disk. */
    if (system_error != 0 && system_error != ENOSPC && system_error != ENOENT) return file_remedy(system_error);
    switch (system_error == ENOSPC ? SQLITE_FULL : rc & 0xff) {
    case SQLITE_NOTADB:
    case SQLITE_CORRUPT: return db_damaged();
    case SQLITE_FULL: return "the disk is full: free space on that disk, then start the server again";
    case SQLITE_IOERR: return "check the disk, then start the server again";
    case SQLITE_READONLY:
    case SQLITE_PERM:
    case SQLITE_CANTOPEN:
    case SQLITE_AUTH: return "make the file and its folder readable and writable for the user who runs the server";
    case SQLITE_BUSY:
    case SQLITE_LOCKED: return "another program holds a write lock on the file: close that program";
    case SQLITE_CONSTRAINT: return "the log already contains this transaction: this is a bug, please report it";
    case SQLITE_ERROR: return "the file is not a database of this server: move it away or choose another folder";
    default: return "start the server again; if the error occurs again, report it";
    }
}

int db_error(sqlite3 *db, int rc, const char *path, const char *doing, char **why)
{
    bool of_system = (rc & 0xff) == SQLITE_IOERR || (rc & 0xff) == SQLITE_CANTOPEN;
    int system_error = db && of_system ? sqlite3_system_errno(db) : 0;
    if (!path && db) path = sqlite3_db_filename(db, "main");
    const char *what = db ? sqlite3_errmsg(db) : sqlite3_errstr(rc);
    bool told = system_error != 0;
    return fail_with(why, "%s: cannot %s: %s%s%s; %s", path ? path : "database", doing, what, told ? ": " : "",
                     told ? strerror(system_error) : "", fix_text(rc, system_error));
}

void db_bind_blob(sqlite3_stmt *st, int at, struct slice v)
{
    if (slice_is_null(v))
        sqlite3_bind_null(st, at);
    else
        sqlite3_bind_blob(st, at, v.len > 0 ? (const void *)v.p : "", v.len, SQLITE_STATIC);
}

void db_bind_text(sqlite3_stmt *st, int at, struct slice v)
{
    if (slice_is_null(v))
        sqlite3_bind_null(st, at);
    else
        sqlite3_bind_text(st, at, v.len > 0 ? (const char *)v.p : "", v.len, SQLITE_STATIC);
}

struct slice db_column(sqlite3_stmt *st, int at)
{
    if (sqlite3_column_type(st, at) == SQLITE_NULL) return SLICE_NULL;
    const void *p = sqlite3_column_blob(st, at);
    return slice_of(p, (size_t)sqlite3_column_bytes(st, at));
}

uint64_t db_sum(uint64_t sum, const uint8_t *p, size_t n)
{
    const uint64_t prime = UINT64_C(0x100000001b3);
    for (; n >= 8; p += 8, n -= 8) sum = (sum ^ be64_get(p)) * prime;
    for (; n > 0; p++, n--) sum = (sum ^ *p) * prime;
    return sum;
}
