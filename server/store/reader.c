/* Reads a server's files from another process. */
#include "store/reader.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/mapped.h"
#include "store/check/wal_check.h"
#include "store/dir.h"
#include "store/faults.h"
#include "store/sqlite/vfs_pair.h"
#include "store/store_private.h"

/* The identity of a file's content; zeros if the file is missing. */
struct file_stamp {
    int64_t inode, size, modified_s, modified_ns;
};

struct store_reader {
    char *data_dir, *log_dir;
    char *snapshot_dir, *path; /* the present places of the snapshots and of the log */
    int64_t *snapshots;        /* the usable ones, oldest first */
    size_t n_snapshots;
    bool shared; /* a server uses log.db, so SQLite's locks are needed */
    sqlite3 *db; /* NULL: there is no log.db */
    struct db_pair pair;         /* the VFS of that connection, which deletes no file */
    char *wal;                   /* the path of the write-ahead log if no server uses it */
    sqlite3_stmt *cursor;        /* of reader_seek(); NULL at the end of its range */
    int64_t passed, upto;        /* the rest of that range */
    int64_t logged;              /* the zxid of the last row */
    struct file_stamp stamps[2]; /* of log.db and its write-ahead log, before they were opened without locks */
    bool has_seen_damage;        /* in the current call, beside the damage that SQLite reports */
    char *end_damage;            /* the result of reader_end_damage() */
    enum disk_status failure;
    struct store_extent extent;
    int64_t format; /* of log.db; format 1 has no checksums */
    int64_t unsummed, voided_above, voided_upto;
};

/* --- opening --- */

static void read_stamps(const struct store_reader *r, struct file_stamp stamps[2])
{
    for (int i = 0; i < 2; i++) {
        struct stat st;
        char *path = xasprintf("%s%s", r->path, i ? "-wal" : "");
        if (stat(path, &st) != 0) st = (struct stat){0};
        free(path);
#ifdef __APPLE__
        stamps[i] = (struct file_stamp){(int64_t)st.st_ino, st.st_size, st.st_mtime, st.st_mtimespec.tv_nsec};
#else
        stamps[i] = (struct file_stamp){(int64_t)st.st_ino, st.st_size, st.st_mtime, st.st_mtim.tv_nsec};
#endif
    }
}

static void close_log(struct store_reader *r)
{
    if (r->db != r->pair.db) sqlite3_close(r->db);
    if (r->pair.below) db_pair_close(&r->pair);
    free(r->wal);
    r->pair = (struct db_pair){0};
    r->wal = NULL;
    r->db = NULL;
}

/* Opens the log of a running server. When SQLite closes a database, it deletes a write-ahead log without a valid frame,
 * even if it may only read. That file is the evidence of a damage. */
static sqlite3 *open_shared_log(struct store_reader *r, char **why)
{
    sqlite3 *db = db_open_by(db_pair_protect(&r->pair, disk_vfs()), r->path, SQLITE_OPEN_READONLY, why);
    if (db) sqlite3_db_config(db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    return db;
}

/* Opens the log of a folder that no server uses, with a write-ahead log that the server could not move into log.db. */
static sqlite3 *open_left_log(struct store_reader *r, char **why)
{
    int rc = db_pair_open(&r->pair, r->path, r->wal);
    if (rc == SQLITE_OK) return r->pair.db;

    r->has_seen_damage = rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB;
    db_error(r->pair.db, rc, r->path, "read it", why);
    return NULL;
}

/* Returns whether SQLite's locks let this process read while a server writes (store.c, take_vfs()). */
static bool is_shareable(const char *log_dir)
{
    char *lock = xasprintf("%s/lock", log_dir);
    int fd = open(lock, O_RDWR | O_CLOEXEC);
    bool is = fd < 0 || file_is_mappable(fd);
    if (fd >= 0) close(fd);
    free(lock);
    return is;
}

/* Finds the files, which the start of a server may have moved. Returns 0, or -1 with a line in *why. */
static int locate(struct store_reader *r, char **why)
{
    char *path = layout_find_log(r->log_dir, why);
    if (!path) return -1;
    free(r->path);
    free(r->snapshot_dir);
    r->path = path;
    r->snapshot_dir = layout_find_snapshots(r->data_dir);
    return 0;
}

/* SQLite takes a damaged frame for the end of the log. This check reads only the frames that SQLite reads anyway. */
static void check_end(struct store_reader *r)
{
    char *folder = xstrdup(r->path), *slash = strrchr(folder, '/');
    if (slash) *slash = '\0';
    const struct wal_finding found = wal_check(folder);
    if (found.health == STORE_DAMAGED)
        fail_with(&r->end_damage, "%s/%s: the newest transactions cannot be read; %s", folder, found.name,
                  db_damaged());
    free(folder);
}

/* Opens log.db. The folder of a server that is not running stays unchanged: with the option `immutable`, SQLite creates
 * no files in it. */
static sqlite3 *open_log(struct store_reader *r, char **why)
{
    free(r->end_damage);
    r->end_damage = NULL;
    r->shared = layout_is_used(r->log_dir);
    if (r->shared && !is_shareable(r->log_dir)) {
        fail_with(why,
                  "%s: this file system cannot share memory between processes, so the data of a running server cannot "
                  "be read; stop the server first, or move its folder to a local disk",
                  r->path);
        return NULL;
    }
    if (r->shared) return open_shared_log(r, why);

    read_stamps(r, r->stamps);
    check_end(r);
    int64_t wal_size;
    r->wal = wal_locate(r->path);
    if (dir_file_size(r->wal, &wal_size, why) != 0) return NULL;
    if (wal_size > 0) return open_left_log(r, why);

    struct bytes uri = {0};
    bytes_printf(&uri, "file:");
    for (const char *p = r->path; *p; p++) {
        if (strchr("?#%", *p))
            bytes_printf(&uri, "%%%02x", (unsigned char)*p);
        else
            bytes_u8(&uri, (uint8_t)*p);
    }
    bytes_printf(&uri, "?immutable=1");
    sqlite3 *db = db_open(bytes_text(&uri), SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, why);
    bytes_free(&uri);
    return db;
}

/* --- failures --- */

bool reader_detect_change(const struct store_reader *r, char **why)
{
    if (!r->db || r->shared) return false;

    struct file_stamp now[2];
    read_stamps(r, now);
    bool has_changed = memcmp(now, r->stamps, sizeof now) != 0 || layout_is_used(r->log_dir);
    if (has_changed) fail_with(why, "%s " DISK_CHANGED_TEXT, r->path);
    return has_changed;
}

/* Records the kind of a failure, and returns -1. Pages of two states look like damage, so a change takes precedence. */
static int note_failure(struct store_reader *r, char **why)
{
    const int code = r->db ? sqlite3_errcode(r->db) & 0xff : SQLITE_OK;
    bool is_invalid = code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR; /* a table is missing */
    bool is_damaged = r->has_seen_damage || r->end_damage || is_invalid;
    r->has_seen_damage = false;
    r->failure = is_damaged ? DISK_DAMAGED : DISK_UNREADABLE;
    if (reader_detect_change(r, why)) r->failure = DISK_CHANGED;
    return -1;
}

/* --- how far it reaches --- */

/* Returns whether the snapshot belongs to the history of the log and contains no truncated transactions. */
static bool usable(const struct store_reader *r, int64_t zxid)
{
    return zxid >= r->extent.base && !(zxid > r->voided_above && zxid <= r->voided_upto);
}

static int look_at_snapshots(struct store_reader *r, char **why)
{
    struct store_extent *e = &r->extent;
    int64_t *zxids;
    size_t n;
    if (snapshot_list(r->snapshot_dir, &zxids, &n, why) != 0) return -1;
    if (!r->db && n > 0) e->base = zxids[n - 1]; /* a save: snapshots without a log */
    e->oldest = e->base;
    if (e->last < e->base) e->last = e->base;
    for (size_t i = 0; i < n; i++) {
        if (!usable(r, zxids[i])) continue;
        if (zxids[i] > e->snapshot) e->snapshot = zxids[i];
        if (zxids[i] > e->last) e->last = zxids[i];
        if (e->base > 0) e->oldest = zxids[i]; /* the list is sorted newest first */
    }
    if (e->committed < e->base) e->committed = e->base;

    r->snapshots = xrealloc(r->snapshots, (n + 1) * sizeof *r->snapshots);
    r->n_snapshots = 0;
    for (size_t i = n; i-- > 0;)
        if (usable(r, zxids[i])) r->snapshots[r->n_snapshots++] = zxids[i];
    free(zxids);
    return 0;
}

static int look(struct store_reader *r, char **why)
{
    struct store_extent *e = &r->extent;
    *e = (struct store_extent){.snapshot = -1, .accepted_epoch = -1, .current_epoch = -1};
    r->format = r->unsummed = r->voided_above = r->voided_upto = 0;
    if (r->db) {
        const struct db_keyed all[] = {
            {"format", &r->format},
            {"base", &e->base},
            {"committed", &e->committed},
            {"accepted_epoch", &e->accepted_epoch},
            {"current_epoch", &e->current_epoch},
            {"unsummed", &r->unsummed},
            {"voided_above", &r->voided_above},
            {"voided_upto", &r->voided_upto},
        };
        if (db_exec(r->db, "BEGIN", "read it", why) != 0) return -1;
        if (db_numbers(r->db, all, sizeof all / sizeof *all, "read it", why) != 0) return -1;
        if (db_number(r->db, "SELECT max(zxid) FROM log", 0, &e->last, "read it", why) != 0) return -1;
        r->logged = e->last;
        if (r->format == 1) r->unsummed = INT64_MAX;
        if (r->format < 1 || r->format > LOG_FORMAT)
            return fail_with(why,
                             "%s has format %" PRId64
                             ", but this program reads formats up to %d; use the version that wrote the file",
                             r->path, r->format, LOG_FORMAT);
    }
    return look_at_snapshots(r, why);
}

/* Reads the current extent. If a server has rebuilt log.db meanwhile, or has been started, the file is opened again. */
static int look_at_present(struct store_reader *r, char **why)
{
    enum { ATTEMPTS = 10 };
    for (int attempt = 1;; attempt++) {
        char *problem = NULL;
        int rc = look(r, &problem), moved = 0;
        if (r->db && r->shared) sqlite3_file_control(r->db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
        bool started = reader_detect_change(r, NULL);
        bool current = (!moved && !started) || access(r->path, F_OK) != 0;
        if (current && rc != 0) fail_with(why, "%s", r->end_damage ? r->end_damage : problem);
        free(problem);
        if (current) return rc;
        if (attempt == ATTEMPTS) return fail_with(why, "%s " DISK_CHANGED_TEXT, r->path);
        close_log(r);
        if (locate(r, why) != 0) return -1;
        r->db = open_log(r, why);
        if (!r->db) return -1;
    }
}

/* Finds the newest undamaged snapshot up to the zxid `at`. *zxid is -1 if there is none; the log then begins at the
 * beginning. */
static int choose(struct store_reader *r, int64_t at, int64_t *zxid, char **why)
{
    int64_t *zxids;
    size_t n;
    char *damage = NULL;
    int checked = 0;
    *zxid = -1;
    if (snapshot_list(r->snapshot_dir, &zxids, &n, why) != 0) return -1;
    for (size_t i = 0; i < n && *zxid < 0; i++) {
        if (zxids[i] > at || !usable(r, zxids[i])) continue;
        checked = snapshot_check(r->snapshot_dir, zxids[i], &damage);
        if (checked == 0) *zxid = zxids[i];
    }
    int rc = *zxid >= 0 || r->extent.base == 0 ? 0 : -1;
    r->has_seen_damage = rc != 0 && checked > 0;
    if (rc != 0 && damage)
        fail_with(why, "%s", damage);
    else if (rc != 0)
        fail_with(why,
                  "the log %s begins after zxid 0x%" PRIx64 ", and there is no snapshot at or before 0x%" PRIx64
                  ": older data has been purged",
                  r->path, (uint64_t)r->extent.base, (uint64_t)at);
    free(zxids);
    free(damage);
    return rc;
}

/* --- records --- */

/* Fails if rows are missing directly before this one. A range can begin anywhere, so the table gives the predecessor.
 */
static int check_predecessor(struct store_reader *r, int64_t zxid, char **why)
{
    int64_t previous = 0;
    char *sql = xasprintf("SELECT max(zxid) FROM log WHERE zxid <= %" PRId64, r->passed);
    int rc = db_number(r->db, sql, 0, &previous, "read the log", why);
    free(sql);
    if (previous < r->extent.base) previous = r->extent.base;
    if (rc != 0 || log_follows(previous, zxid)) return rc;

    r->has_seen_damage = true;
    return fail_with(why,
                     "%s: table log: the transactions between zxid 0x%" PRIx64 " and 0x%" PRIx64 " are missing; %s",
                     r->path, (uint64_t)previous, (uint64_t)zxid, db_damaged());
}

/* Reads and verifies the record at the cursor. The result is that of reader_next(). */
static int step_record(struct store_reader *r, int64_t *zxid, struct slice *record, char **why)
{
    bool reaches_damage = r->end_damage && r->upto > r->extent.last;
    if (r->passed >= r->logged) return reaches_damage ? fail_with(why, "%s", r->end_damage) : 0;

    sqlite3_stmt *st = r->cursor;
    int rc = sqlite3_step(st);
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) return db_error(r->db, rc, NULL, "read the log", why);
    if (rc == SQLITE_DONE) {
        r->has_seen_damage = true;
        return fail_with(why, "%s: table log: the transactions after zxid 0x%" PRIx64 " cannot be found; %s", r->path,
                         (uint64_t)r->passed, db_damaged());
    }

    /* In a file that has changed, a jump to a later epoch could hide missing rows. */
    *zxid = sqlite3_column_int64(st, 0);
    bool jumps = *zxid != r->passed + 1;
    if (jumps && (reader_detect_change(r, why) || check_predecessor(r, *zxid, why) != 0)) return -1;

    *record = db_column(st, 1);
    r->passed = *zxid;
    bool unsummed = *zxid <= r->unsummed && sqlite3_column_type(st, 2) == SQLITE_NULL;
    if (unsummed || sqlite3_column_int64(st, 2) == log_sum(*zxid, *record)) return *zxid <= r->upto;
    r->has_seen_damage = true;
    return fail_with(why, "%s: table log, zxid 0x%" PRIx64 ": the checksum of this transaction is wrong; %s", r->path,
                     (uint64_t)*zxid, db_damaged());
}

static void end_cursor(struct store_reader *r)
{
    sqlite3_finalize(r->cursor);
    r->cursor = NULL;
}

/* The statement has no upper limit, because only the next row shows that the end of the range is missing. */
static int begin_cursor(struct store_reader *r, int64_t above, int64_t upto, char **why)
{
    end_cursor(r);
    if (!r->db) return 0;

    const char *sql = r->format == 1 ? "SELECT zxid, record, NULL FROM log WHERE zxid > ?1 ORDER BY zxid"
                                     : "SELECT zxid, record, sum FROM log WHERE zxid > ?1 ORDER BY zxid";
    r->cursor = db_prepare(r->db, sql, "read the log", why);
    if (!r->cursor) return note_failure(r, why);
    r->passed = above < r->extent.base ? r->extent.base : above;
    r->upto = upto;
    sqlite3_bind_int64(r->cursor, 1, r->passed);
    return 0;
}

/* --- public functions --- */

struct store_reader *reader_open(const char *data_dir, const char *log_dir, char **why)
{
    enum disk_status ignored;
    return reader_try_open(data_dir, log_dir, &ignored, why);
}

struct store_reader *reader_try_open(const char *data_dir, const char *log_dir, enum disk_status *status, char **why)
{
    struct store_reader *r = xcalloc(1, sizeof *r);
    struct stat st;
    int64_t size = 0;
    r->data_dir = xstrdup(data_dir);
    r->log_dir = xstrdup(log_dir);
    int rc = stat(data_dir, &st) == 0 && S_ISDIR(st.st_mode) ? 0 : -1;
    if (rc != 0) fail_with(why, "there is no folder %s; a server creates its dataDir at its first start", data_dir);
    if (rc == 0) rc = locate(r, why);
    if (rc == 0 && access(r->path, R_OK) != 0 && errno == EACCES)
        rc = fail_with(why,
                       "%s: user %d has no read permission; change the permissions, or run the command as the owner",
                       r->path, (int)geteuid());
    if (rc == 0) rc = dir_file_size(r->path, &size, why);
    if (rc == 0 && size > 0) {
        r->db = open_log(r, why);
        if (!r->db) rc = -1;
    }
    if (rc == 0) rc = look_at_present(r, why);
    if (rc != 0) note_failure(r, why);
    *status = r->failure;
    if (rc == 0) return r;
    reader_close(r);
    return NULL;
}

void reader_close(struct store_reader *r)
{
    if (!r) return;
    end_cursor(r);
    close_log(r);
    free(r->data_dir);
    free(r->log_dir);
    free(r->snapshot_dir);
    free(r->path);
    free(r->end_damage);
    free(r->snapshots);
    free(r);
}

void reader_rest(struct store_reader *r)
{
    end_cursor(r);
    if (r->db && !sqlite3_get_autocommit(r->db)) db_exec(r->db, "END", "read it", NULL);
}

int reader_refresh(struct store_reader *r, char **why)
{
    reader_rest(r);

    /* Without locks, SQLite does not detect changes. A server may have created or written the log meanwhile. */
    int64_t size = 0;
    if (!r->shared) close_log(r);
    if (!r->shared && (locate(r, why) != 0 || dir_file_size(r->path, &size, why) != 0)) return note_failure(r, why);
    if (size > 0) {
        r->db = open_log(r, why);
        if (!r->db) return note_failure(r, why);
    }
    return look_at_present(r, why) == 0 ? 0 : note_failure(r, why);
}

enum disk_status reader_failure(const struct store_reader *r)
{
    return r->failure;
}

const char *reader_end_damage(const struct store_reader *r)
{
    return r->end_damage;
}

const struct store_extent *reader_extent(const struct store_reader *r)
{
    return &r->extent;
}

const int64_t *reader_snapshots(const struct store_reader *r, size_t *n)
{
    *n = r->extent.snapshot >= 0 ? r->n_snapshots : 0;
    return r->snapshots;
}

bool reader_is_shared(const struct store_reader *r)
{
    return r->shared;
}

struct to_sink {
    const struct store_sink *sink;
    int64_t committed;
};

static void give_record(void *arg, int64_t zxid, struct slice record)
{
    const struct to_sink *t = arg;
    t->sink->record(t->sink->arg, zxid, t->committed, record);
}

int reader_load(struct store_reader *r, int64_t at, const struct store_sink *sink, char **why)
{
    struct to_sink to = {sink, r->extent.committed};
    int64_t from;
    if (choose(r, at, &from, why) != 0) return note_failure(r, why);
    snapshot_announce(r->snapshot_dir, from, r->path, sink);
    if (from >= 0 && snapshot_load(r->snapshot_dir, from, sink, why) != 0) return note_failure(r, why);
    return reader_records(r, from >= 0 ? from : 0, at, give_record, &to, why);
}

int reader_records(struct store_reader *r, int64_t above, int64_t upto, reader_record_fn *fn, void *arg, char **why)
{
    if (begin_cursor(r, above, upto, why) != 0) return -1;

    int64_t zxid = 0;
    struct slice record = SLICE_NULL;
    int rc;
    while ((rc = reader_next(r, &zxid, &record, why)) == 1) fn(arg, zxid, record);
    return rc;
}

int reader_seek(struct store_reader *r, int64_t above, int64_t upto, char **why)
{
    /* A cursor reads each page once, so the usual cache would only take 2 MB for each log. */
    if (r->db && db_exec(r->db, "PRAGMA cache_size = 16", "read the log", why) != 0) return note_failure(r, why);
    return begin_cursor(r, above, upto, why);
}

int reader_next(struct store_reader *r, int64_t *zxid, struct slice *record, char **why)
{
    int rc = r->cursor && r->passed < r->upto ? step_record(r, zxid, record, why) : 0;
    if (rc < 0) note_failure(r, why);
    if (rc != 1) end_cursor(r);
    return rc;
}

int reader_last_zxids(struct store_reader *r, int64_t upto, int64_t *zxids, size_t most, char **why)
{
    if (!r->db) return 0;
    const char *sql = "SELECT zxid FROM log WHERE zxid > ?1 AND zxid <= ?2 ORDER BY zxid DESC LIMIT ?3";
    sqlite3_stmt *st = db_prepare(r->db, sql, "read the log", why);
    if (!st) return note_failure(r, why);
    sqlite3_bind_int64(st, 1, r->extent.base);
    sqlite3_bind_int64(st, 2, upto);
    sqlite3_bind_int64(st, 3, (int64_t)most);

    int rc, n = 0;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) zxids[n++] = sqlite3_column_int64(st, 0);
    if (rc != SQLITE_DONE) n = db_error(r->db, rc, NULL, "read the log", why);
    sqlite3_finalize(st);
    return n < 0 ? note_failure(r, why) : n;
}
