/* Checks the five statements of check.h. The check continues after a fault, to find the part that is intact. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/check/check_private.h"
#include "store/check/rows.h"
#include "store/check/wal_check.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/sqlite/vfs_pair.h"
#include "store/start/survey.h"
#include "store/store_private.h"

/* SQLite can verify the structure only of a whole table. Above this size, that would make a start depend on the length
 * of the history instead of the distance from the last snapshot. */
enum { STRUCTURE_BYTES_MOST = 4 * 1024 * 1024 };

/* The log under inspection. */
struct checked_log {
    char *path;
    int64_t size;
    sqlite3 *db; /* NULL: there is no log, or it cannot be opened */
    int64_t format, base, committed, unsummed, voided_above, voided_upto;
    int64_t last; /* the zxid of the last row, or 0 */
};

/* --- the verdict --- */

static bool has_fault(const struct store_verdict *v)
{
    return v->health == STORE_DAMAGED || v->health == STORE_UNKNOWN;
}

/* Only the first damage is recorded, because later findings may be its effects. */
__attribute__((format(printf, 4, 5))) static void note_damage(struct inspection *in, enum store_part part,
                                                              const char *file, const char *format, ...)
{
    if (has_fault(&in->verdict)) return;

    va_list ap;
    va_start(ap, format);
    in->verdict.line = xvasprintf(format, ap);
    va_end(ap);
    in->verdict.health = STORE_DAMAGED;
    in->verdict.part = part;
    in->verdict.file = xstrdup(file);
}

/* Returns the place for the reason. It replaces a finding of damage, because the intact part is then unknown. */
static char **note_unknown(struct inspection *in)
{
    bool is_first = in->verdict.health != STORE_UNKNOWN;
    in->verdict.health = STORE_UNKNOWN;
    return is_first ? &in->verdict.line : NULL;
}

/* Returns whether rc is SQLITE_OK. SQLITE_ERROR means that a table or a column is missing. */
static bool note_result(struct inspection *in, const struct checked_log *log, int rc)
{
    if (rc == SQLITE_ERROR)
        note_damage(in, STORE_PART_LOG, log->path, "not a database of this server (%s)", sqlite3_errmsg(log->db));
    else if (rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB || rc == SQLITE_TOOBIG)
        note_damage(in, STORE_PART_LOG, log->path, "%s", sqlite3_errmsg(log->db));
    else if (rc != SQLITE_OK)
        db_error(log->db, rc, log->path, "read it", note_unknown(in));
    return rc == SQLITE_OK;
}

static void complete_line(struct store_verdict *v)
{
    if (v->health != STORE_DAMAGED) return;

    v->can_salvage = v->intact_zxid > 0;
    if (v->part == STORE_PART_LOG)
        fail_with(&v->line, "%s: %s%s%s", v->file, v->line, v->may_be_copy ? ". Otherwise " : "; ", db_damaged());
    fail_with(&v->line, "%s. The last intact zxid is 0x%" PRIx64 "%s", v->line, (uint64_t)v->intact_zxid,
              v->can_salvage ? ". If no server and no backup is intact, `zkserver rebuild --salvage` keeps the data up "
                               "to that zxid"
                             : "");
}

/* --- the write-ahead log --- */

static void check_wal(struct inspection *in)
{
    char *folder = layout_has_inner_log(in->log_dir) ? layout_folder(in->log_dir) : xstrdup(in->log_dir);
    struct wal_finding found = wal_check(folder);
    char *path = xasprintf("%s/%s", folder, found.name ? found.name : "");
    const char *alias = found.name && strcmp(found.name, WAL_LINK) == 0 ? " of the former " LOG_FILE "-wal" : "";

    if (found.health == STORE_UNKNOWN)
        dir_failed(note_unknown(in), found.error, "%s cannot be read", path);
    else if (found.health != STORE_DAMAGED)
        in->verdict.health = found.health;
    else if (found.is_unlinked)
        note_damage(in, STORE_PART_LOG, path,
                    "this is the only name of the write-ahead log. If you have restored " LOG_FILE
                    ", delete this file. Otherwise rename it to " LOG_FILE "-wal");
    else if (found.valid_end == 0)
        note_damage(in, STORE_PART_LOG, path, "the header%s is invalid", alias);
    else
        note_damage(in, STORE_PART_LOG, path, "only %" PRId64 " of %" PRId64 " stored bytes%s are valid",
                    found.valid_end, found.durable_end, alias);

    in->verdict.may_be_copy = found.health == STORE_DAMAGED && found.may_be_copy;
    if (in->verdict.may_be_copy)
        fail_with(&in->verdict.line,
                  "%s. If you have restored a copy that was made while the server was running, delete %s/%s to start "
                  "with the data of that copy",
                  in->verdict.line, folder, found.record_name);
    free(path);
    free(folder);
}

/* --- the database --- */

/* Sets *value if the first column of the first row is an integer. Returns whether it is. */
static bool read_number(struct inspection *in, const struct checked_log *log, const char *sql, int64_t *value)
{
    sqlite3_stmt *st = NULL;
    int rc = sqlite3_prepare_v2(log->db, sql, -1, &st, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_step(st);
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) note_result(in, log, rc);

    bool is_number = rc == SQLITE_ROW && sqlite3_column_type(st, 0) == SQLITE_INTEGER;
    if (is_number) *value = sqlite3_column_int64(st, 0);
    sqlite3_finalize(st);
    return is_number;
}

static void check_meta(struct inspection *in, struct checked_log *log)
{
    const struct {
        const char *key;
        int64_t *value;
        int64_t least;
        bool is_required;
    } keys[] = {
        {"format", &log->format, 1, true},
        {"base", &log->base, 0, true},
        {"committed", &log->committed, 0, true},
        {"accepted_epoch", &in->epochs.accepted, -1, true},
        {"current_epoch", &in->epochs.current, -1, true},
        {"unsummed", &log->unsummed, 0, false},
        {"voided_above", &log->voided_above, 0, false},
        {"voided_upto", &log->voided_upto, 0, false},
    };
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        char *sql = xasprintf("SELECT value FROM meta WHERE key = '%s'", keys[i].key);
        bool is_valid = read_number(in, log, sql, keys[i].value) && *keys[i].value >= keys[i].least;
        if (!is_valid && keys[i].is_required)
            note_damage(in, STORE_PART_LOG, log->path, "table meta has no valid %s", keys[i].key);
        free(sql);
    }

    if (log->format > LOG_FORMAT) log_fail_format(log->path, log->format, note_unknown(in));
    if (in->epochs.current > in->epochs.accepted)
        note_damage(in, STORE_PART_LOG, log->path, "the current epoch %" PRId64 " is above the accepted epoch %" PRId64,
                    in->epochs.current, in->epochs.accepted);
}

/* Finds the faults that a read of the rows misses: a page that hides its last rows, or one that the next write needs.
 */
static void check_structure(struct inspection *in, struct checked_log *log)
{
    enum { WRITE_VERSION_AT = 18, VERSION_WAL = 2 };
    read_number(in, log, "SELECT zxid, session, cxid, time, type, path FROM log ORDER BY zxid DESC LIMIT 1",
                &log->last);

    uint8_t version = 0;
    sqlite3_file *file = NULL;
    sqlite3_file_control(log->db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    if (file->pMethods->xRead(file, &version, 1, WRITE_VERSION_AT) == SQLITE_OK && version > VERSION_WAL)
        note_damage(in, STORE_PART_LOG, log->path, "the header is invalid");

    int64_t is_valid = 1;
    if (log->size <= STRUCTURE_BYTES_MOST || in->is_thorough)
        read_number(in, log, "SELECT quick_check = 'ok' FROM pragma_quick_check LIMIT 1", &is_valid);
    if (!is_valid) note_damage(in, STORE_PART_LOG, log->path, "SQLite has found an invalid page");
}

/* --- the history --- */

/* Sets in->snapshot. Returns the zxid of the newest snapshot, valid or not, or -1. */
static int64_t choose_snapshot(struct inspection *in, const struct checked_log *log, const char *dir)
{
    int64_t *zxids, newest = -1;
    size_t n;
    char *problem = NULL;
    int rc = snapshot_list(dir, &zxids, &n, &problem);
    for (size_t i = 0; i < n && rc >= 0 && in->snapshot < 0; i++) {
        if (zxids[i] > log->voided_above && zxids[i] <= log->voided_upto) continue;
        if (newest < 0) newest = zxids[i];

        rc = snapshot_check(dir, zxids[i], &problem);
        if (rc == 0) in->snapshot = zxids[i];
        if (rc > 0 && !in->snapshot_damage) in->snapshot_damage = xstrdup(problem);
    }

    if (rc < 0) fail_with(note_unknown(in), "%s", problem);
    free(problem);
    free(zxids);
    return newest;
}

static void check_rows(struct inspection *in, const struct checked_log *log)
{
    struct row_scan scan = {.db = log->db,
                            .format = log->format,
                            .unsummed = log->unsummed,
                            .committed = log->committed,
                            .sink = in->sink,
                            .last = in->verdict.intact_zxid};
    int rc = rows_scan(&scan);
    in->verdict.intact_zxid = scan.last;
    if (*scan.fault)
        note_damage(in, STORE_PART_LOG, log->path, "%s", scan.fault);
    else
        note_result(in, log, rc);
}

/* A start does not need the rows that its snapshot covers, but a repair of the running log reads them. */
static void check_covered_rows(struct inspection *in, const struct checked_log *log)
{
    struct row_scan scan = {.db = log->db, .format = log->format, .unsummed = log->unsummed, .last = log->base};
    int rc = rows_scan(&scan);
    if (*scan.fault)
        note_damage(in, STORE_PART_LOG, log->path, "%s", scan.fault);
    else
        note_result(in, log, rc);
}

static void note_lost_snapshot(struct inspection *in, const char *dir, int64_t zxid)
{
    char *path = snapshot_path(dir, zxid, "");
    if (access(path, R_OK) != 0) fail_with(note_unknown(in), "%s", in->snapshot_damage);
    note_damage(in, STORE_PART_SNAPSHOT, path, "%s; the data cannot be recovered from an older snapshot and the log",
                in->snapshot_damage);
    free(path);
}

static void check_history(struct inspection *in, const struct checked_log *log)
{
    char *dir = layout_find_snapshots(in->data_dir);
    int64_t newest = choose_snapshot(in, log, dir);
    in->verdict.intact_zxid = in->snapshot > 0 ? in->snapshot : 0;
    bool is_continued = log->base <= in->verdict.intact_zxid;
    if (is_continued && log->db) check_rows(in, log);

    int64_t intact = in->verdict.intact_zxid, stored = log->last > log->committed ? log->last : log->committed;
    if (in->snapshot_damage && (!is_continued || intact < newest))
        note_lost_snapshot(in, dir, newest);
    else if (!is_continued)
        note_damage(in, STORE_PART_SNAPSHOT, dir,
                    "the log %s begins after zxid 0x%" PRIx64 ", and dataDir %s has no snapshot at or after this zxid; "
                    "restore the snapshots, or set dataDir to the folder that belongs to this log",
                    log->path, (uint64_t)log->base, in->data_dir);
    else if (intact < stored)
        note_damage(in, STORE_PART_LOG, log->path, "the log ends before zxid 0x%" PRIx64 ", which it has stored",
                    (uint64_t)stored);
    free(dir);
}

/* --- the stages --- */

/* wal is NULL if there is no write-ahead log. */
static void check_files(struct inspection *in, struct checked_log *log, const char *wal)
{
    if (log->size == 0) {
        if (wal) note_damage(in, STORE_PART_LOG, log->path, "the file is missing or empty");
        check_history(in, log);
        return;
    }

    struct db_pair pair;
    int rc = db_pair_open(&pair, log->path, wal);
    log->db = pair.db;
    if (note_result(in, log, rc)) {
        /* Each page is read once, so a larger cache would only cost the time to fill it. */
        sqlite3_exec(log->db, "PRAGMA cache_size=16; BEGIN", NULL, NULL, NULL);
        check_meta(in, log);
        check_structure(in, log);
    } else {
        log->db = NULL;
    }
    check_history(in, log);
    if (in->is_thorough && log->db && !has_fault(&in->verdict)) check_covered_rows(in, log);
    db_pair_close(&pair);
}

/* Returns the path of the log, which the caller frees, or NULL with a line in *why. */
static char *find_log(const char *log_dir, char **why)
{
    char *path = layout_find_log(log_dir, why);
    if (path) return path;

    /* The table of start/cases.c refuses a write-ahead log without any database. That is damage. */
    const unsigned databases = FOUND_INNER_DB | FOUND_OUTER_DB | FOUND_MOVING_DB | FOUND_UNUSABLE;
    struct folder_survey s;
    if (folder_survey_log(&s, log_dir, NULL) == 0 && s.wal.has_inner && !(s.found & databases))
        path = xstrdup(s.db.inner);
    folder_survey_free(&s);
    return path;
}

/* Returns the path of the new log if a salvage has been interrupted (salvage.c), else NULL. The caller frees it. */
static char *find_salvaged_log(struct inspection *in)
{
    char *path = xasprintf("%s/" VERSION_2 "/" LOG_SALVAGED, in->log_dir);
    if (access(path, F_OK) == 0) {
        note_damage(in, STORE_PART_LOG, path, "a salvage has been interrupted");
        return path;
    }
    free(path);
    return NULL;
}

void inspection_run_content(struct inspection *in)
{
    in->snapshot = -1;
    in->epochs = (struct store_epochs){-1, -1};

    char *mark = xasprintf("%s/" VERSION_2 "/" DAMAGE_FOUND, in->log_dir);
    if (access(mark, F_OK) == 0) in->is_thorough = true;
    free(mark);

    char *problem = NULL;
    struct checked_log log = {.path = find_salvaged_log(in)};
    if (!log.path) log.path = find_log(in->log_dir, &problem);
    char *wal = log.path ? wal_locate(log.path) : NULL;
    int64_t wal_size = 0;
    if (wal && dir_file_size(log.path, &log.size, &problem) == 0 && dir_file_size(wal, &wal_size, &problem) == 0)
        check_files(in, &log, wal_size > 0 ? wal : NULL);
    else
        fail_with(note_unknown(in), "%s", problem);

    complete_line(&in->verdict);
    free(problem);
    free(wal);
    free(log.path);
}

void inspection_run(struct inspection *in)
{
    check_wal(in);
    inspection_run_content(in);
}

int inspection_guard(const char *data_dir, const char *log_dir, char **why)
{
    struct inspection in = {.data_dir = data_dir, .log_dir = log_dir};
    check_wal(&in);
    free(find_salvaged_log(&in));
    if (!has_fault(&in.verdict)) return 0;

    inspection_run_content(&in);
    fail_with(why, "%s", in.verdict.line);
    inspection_clear(&in);
    return -1;
}

void inspection_clear(struct inspection *in)
{
    store_verdict_clear(&in->verdict);
    free(in->snapshot_damage);
    in->snapshot_damage = NULL;
}

/* A lock would make a concurrent start fail, so the check only detects such a start. */
void inspection_run_unlocked(struct inspection *in, struct store_verdict *v)
{
    bool was_used = layout_is_used(in->log_dir);
    if (!was_used) inspection_run(in);
    if (was_used || layout_is_used(in->log_dir)) {
        store_verdict_clear(&in->verdict);
        fail_with(note_unknown(in), "%s is in use by a server; stop that server first", in->log_dir);
    }

    *v = in->verdict;
    free(in->snapshot_damage);
}

void store_check(const char *data_dir, const char *log_dir, struct store_verdict *v)
{
    inspection_run_unlocked(&(struct inspection){.data_dir = data_dir, .log_dir = log_dir}, v);
}

void store_verdict_clear(struct store_verdict *v)
{
    free(v->file);
    free(v->line);
    *v = (struct store_verdict){0};
}
