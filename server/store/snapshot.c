/* Finds, verifies, reads and deletes snapshot files. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cursor.h"
#include "base/xalloc.h"
#include "store/dir.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/store_private.h"
#include "wire/snap_stream.h"

enum { CHUNK_TARGET = 128 * 1024 };

/* The state of reading one snapshot. sink is NULL if the snapshot is only verified. */
struct snapshot_reader {
    sqlite3 *db;
    char *path;
    const struct store_sink *sink;
    int64_t zxid;
    uint64_t sum;
    int64_t elements;
    struct bytes out;
};

/* Parses "snapshot.1a.db", in exactly the format of snapshot_path(). */
static bool name_zxid(const char *name, int64_t *zxid)
{
    static const char prefix[] = "snapshot.";
    if (strncmp(name, prefix, sizeof prefix - 1) != 0) return false;
    errno = 0;
    char *end;
    *zxid = (int64_t)strtoull(name + sizeof prefix - 1, &end, 16);
    if (errno != 0 || strcmp(end, ".db") != 0) return false;
    char again[64];
    snprintf(again, sizeof again, "snapshot.%" PRIx64 ".db", (uint64_t)*zxid);
    return strcmp(again, name) == 0;
}

static int newest_first(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return x < y ? 1 : x > y ? -1 : 0;
}

int snapshot_list(const char *dir, int64_t **zxids, size_t *n, char **why)
{
    struct folder_list list;
    *zxids = NULL;
    *n = 0;
    if (dir_list(dir, &list, why) != 0) return -1;

    *zxids = xcalloc(list.n + 1, sizeof **zxids);
    for (size_t i = 0; i < list.n; i++) {
        if (name_zxid(list.names[i], &(*zxids)[*n])) ++*n;
    }
    folder_list_free(&list);
    if (*n > 1) qsort(*zxids, *n, sizeof **zxids, newest_first);
    return 0;
}

int snapshot_remove(const char *dir, int64_t above, int64_t upto, char **why)
{
    int64_t *zxids;
    size_t n;
    if (snapshot_list(dir, &zxids, &n, why) != 0) return -1;
    int rc = 0, removed = 0;
    for (size_t i = 0; i < n && rc == 0; i++) {
        if (zxids[i] <= above || zxids[i] > upto) continue;
        char *path = snapshot_path(dir, zxids[i], "");
        links_drop_snapshot(path); /* first, so that a crash leaves no broken link */
        if (dir_unlink(path) == 0)
            removed++;
        else
            rc = dir_failed(why, errno, "%s cannot be removed", path);
        free(path);
    }
    free(zxids);
    if (removed > 0 && rc == 0) rc = dir_sync(dir, why);
    return rc;
}

int snapshot_sweep(const char *dir, char **why)
{
    struct folder_list list;
    if (dir_list(dir, &list, why) != 0) return -1;

    /* A file that cannot be deleted only takes space, so it does not prevent the start. */
    for (size_t i = 0; i < list.n; i++) {
        if (!file_name_matches("snapshot.#.db.tmp", list.names[i])) continue;
        char *path = xasprintf("%s/%s", dir, list.names[i]);
        dir_unlink(path);
        free(path);
    }
    folder_list_free(&list);
    return 0;
}

/* Sets what SQLite recommends for files that others may have changed: https://www.sqlite.org/security.html, 1.2. A
 * query of a view that replaces a table might never end. */
static int distrust(sqlite3 *db, char **why)
{
    sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_VIEW, 0, NULL);
    sqlite3_db_config(db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
    return db_exec(db, "PRAGMA cache_size=-400; PRAGMA mmap_size=0; PRAGMA cell_size_check=ON;", "read it", why);
}

static int read_format(struct snapshot_reader *r, int64_t *format, char **why)
{
    return db_number(r->db, "SELECT value FROM meta WHERE key = 'format'", 0, format, "read it", why);
}

/* Opens the file and checks its format. Returns the same values as snapshot_check(); a file of a newer format must not
 * be read. */
static int open_file(struct snapshot_reader *r, const char *dir, char **why)
{
    int64_t format = 0;
    r->path = snapshot_path(dir, r->zxid, "");
    r->db = db_open(r->path, SQLITE_OPEN_READONLY, why);
    if (!r->db || distrust(r->db, why) != 0) return 1;
    if (read_format(r, &format, why) != 0) return 1;
    if (format <= SNAPSHOT_FORMAT) return 0;
    return fail_with(
        why,
        "%s has format %" PRId64
        ", but this zkserver supports format %d; use the version that wrote the file, or choose another dataDir",
        r->path, format, SNAPSHOT_FORMAT);
}

static void close_file(struct snapshot_reader *r)
{
    sqlite3_close(r->db);
    bytes_free(&r->out);
    free(r->path);
}

/* The checksum of the file is verified here, which is several times faster than reading the rows. Their checksum is
 * verified when the snapshot is loaded. */
int snapshot_check(const char *dir, int64_t zxid, char **why)
{
    struct snapshot_reader r = {.zxid = zxid};
    uint32_t noted = 0, sum = 0;
    int rc = open_file(&r, dir, why);
    if (rc == 0 && snapshot_file_sum(r.db, &noted, &sum, why) != 0) rc = 1;
    bool by_rows = rc == 0 && noted == 0;
    if (rc == 0 && !by_rows && noted != sum) {
        fail_with(why, "%s: its checksum is wrong; %s", r.path, db_damaged());
        rc = 1;
    }
    close_file(&r);
    return by_rows ? snapshot_read(dir, zxid, NULL, why) : rc;
}

static void flush(struct snapshot_reader *r)
{
    if (r->sink && bytes_waiting(&r->out) > 0) r->sink->snapshot(r->sink->arg, r->zxid, bytes_slice(&r->out));
    bytes_clear(&r->out);
}

static void element_done(struct snapshot_reader *r, size_t from)
{
    r->elements++;
    r->sum = db_sum(r->sum, r->out.data + from, r->out.len - from);
    if (bytes_waiting(&r->out) >= CHUNK_TARGET) flush(r);
}

/* Reads sessions or ACLs. They are one element, which begins with their number. */
static int read_counted(struct snapshot_reader *r, const char *sql, void (*row)(struct bytes *b, sqlite3_stmt *st),
                        char **why)
{
    sqlite3_stmt *st = db_prepare(r->db, sql, "read it", why);
    if (!st) return -1;
    size_t from = r->out.len;
    uint32_t count = 0;
    int rc;
    bytes_i32(&r->out, 0);
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        row(&r->out, st);
        count++;
    }
    if (rc != SQLITE_DONE) db_error(r->db, rc, NULL, "read it", why);
    sqlite3_finalize(st);
    be32_put(r->out.data + from, count);
    element_done(r, from);
    return rc == SQLITE_DONE ? 0 : -1;
}

static void session_row(struct bytes *b, sqlite3_stmt *st)
{
    bytes_i64(b, sqlite3_column_int64(st, 0));
    bytes_i32(b, sqlite3_column_int(st, 1));
}

/* The column has the encoded list, which is copied unchanged. The checksum detects damage. */
static void acl_row(struct bytes *b, sqlite3_stmt *st)
{
    struct slice acl = db_column(st, 1);
    bytes_i64(b, sqlite3_column_int64(st, 0));
    if (acl.len > 0) bytes_put(b, acl.p, (size_t)acl.len);
}

/* The root is "/" in the table and "" in the stream, where "/" marks the end. */
static void node_row(struct snapshot_reader *r, sqlite3_stmt *st)
{
    size_t from = r->out.len;
    struct snap_node n = {.path = db_column(st, 0), .data = db_column(st, 1), .acl = sqlite3_column_int64(st, 2)};
    if (slice_equal(n.path, SLICE_OF("/"))) n.path = SLICE_OF("");
    n.stat.czxid = sqlite3_column_int64(st, 3);
    n.stat.mzxid = sqlite3_column_int64(st, 4);
    n.stat.ctime = sqlite3_column_int64(st, 5);
    n.stat.mtime = sqlite3_column_int64(st, 6);
    n.stat.version = sqlite3_column_int(st, 7);
    n.stat.cversion = sqlite3_column_int(st, 8);
    n.stat.aversion = sqlite3_column_int(st, 9);
    n.stat.ephemeral_owner = sqlite3_column_int64(st, 10);
    n.stat.pzxid = sqlite3_column_int64(st, 11);
    snap_node_put(&r->out, &n);
    element_done(r, from);
}

static int read_nodes(struct snapshot_reader *r, char **why)
{
    sqlite3_stmt *st = db_prepare(r->db, "SELECT " ZNODE_COLUMNS " FROM znode ORDER BY n", "read it", why);
    if (!st) return -1;
    int rc;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) node_row(r, st);
    if (rc != SQLITE_DONE) db_error(r->db, rc, NULL, "read it", why);
    sqlite3_finalize(st);
    return rc == SQLITE_DONE ? 0 : -1;
}

static int read_elements(struct snapshot_reader *r, char **why)
{
    if (read_counted(r, "SELECT id, timeout FROM session ORDER BY rowid", session_row, why) != 0) return -1;
    if (read_counted(r, "SELECT id, acl FROM acl ORDER BY rowid", acl_row, why) != 0) return -1;
    if (read_nodes(r, why) != 0) return -1;
    size_t from = r->out.len;
    snap_end_put(&r->out);
    element_done(r, from);
    flush(r);
    return 0;
}

static int check_meta(struct snapshot_reader *r, const char *path, char **why)
{
    int64_t zxid, elements, sum;
    if (db_number(r->db, "SELECT value FROM meta WHERE key = 'zxid'", -1, &zxid, "read it", why) != 0) return -1;
    if (db_number(r->db, "SELECT value FROM meta WHERE key = 'elements'", -1, &elements, "read it", why) != 0)
        return -1;
    if (db_number(r->db, "SELECT value FROM meta WHERE key = 'sum'", -1, &sum, "read it", why) != 0) return -1;
    if (zxid != r->zxid) {
        return fail_with(
            why, "%s: the file contains the snapshot at zxid 0x%" PRIx64 ", but the file name has a different zxid; %s",
            path, (uint64_t)zxid, db_damaged());
    }
    if (elements != r->elements) {
        return fail_with(why, "%s: the file contains %" PRId64 " records, but its metadata specifies %" PRId64 "; %s",
                         path, r->elements, elements, db_damaged());
    }
    if (sum != (int64_t)r->sum) return fail_with(why, "%s: its checksum is wrong; %s", path, db_damaged());
    return 0;
}

int snapshot_read(const char *dir, int64_t zxid, const struct store_sink *sink, char **why)
{
    struct snapshot_reader r = {.sink = sink, .zxid = zxid, .sum = DB_SUM_START};
    int rc = open_file(&r, dir, why);
    if (rc == 0 && (read_elements(&r, why) != 0 || check_meta(&r, r.path, why) != 0)) rc = 1;
    close_file(&r);
    return rc;
}

int snapshot_file_sum(sqlite3 *db, uint32_t *noted, uint32_t *sum, char **why)
{
    enum { PIECE = 128 * 1024, LEN = 4 };
    uint64_t all = DB_SUM_START;
    sqlite3_file *file = NULL;
    sqlite3_int64 size = 0, at = 0;
    uint8_t *piece = xmalloc(PIECE);
    int rc = sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    if (rc == SQLITE_OK) rc = file->pMethods->xFileSize(file, &size);
    for (int n; rc == SQLITE_OK && at < size; at += n) {
        n = size - at < PIECE ? (int)(size - at) : PIECE;
        rc = file->pMethods->xRead(file, piece, n, at);
        if (rc != SQLITE_OK) break;
        if (at == 0 && n >= SNAPSHOT_FILE_SUM_AT + LEN) {
            *noted = be32_get(piece + SNAPSHOT_FILE_SUM_AT);
            memset(piece + SNAPSHOT_FILE_SUM_AT, 0, LEN);
        }
        all = db_sum(all, piece, (size_t)n);
    }
    free(piece);
    *sum = (uint32_t)(all ^ all >> 32);
    if (*sum == 0) *sum = 1;
    return rc == SQLITE_OK ? 0 : db_error(db, rc, NULL, "read it", why);
}

char *snapshot_path(const char *dir, int64_t zxid, const char *suffix)
{
    return xasprintf("%s/snapshot.%" PRIx64 ".db%s", dir, (uint64_t)zxid, suffix);
}
