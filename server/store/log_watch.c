/* Protects the files of a running server against cleanup scripts, and detects their deletion or replacement.
 *
 * A commit writes only to the write-ahead log, so the other files in use would look old to `find -mtime`. A deleted
 * file stays readable through the open connection, so its transactions can be saved.
 *
 * Another program can overwrite any subset of the three files. If the index is among them, SQLite reads an older log
 * without an error, which log_check_end() detects. Otherwise the other files contradict the index. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/cursor.h"
#include "base/xalloc.h"
#include "os/clock.h"
#include "store/dir.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/start/advice.h"
#include "store/store_private.h"

enum {
    BUSY_MS = 5,   /* a busy log examines its names at this interval, because a stat costs as much as a row */
    FRESH_S = 50,  /* a file in use is never selected by `find -mmin +1` */
    ROOT_PAGES = 3 /* the header and the roots of both tables */
};

/* The index of the write-ahead log: https://www.sqlite.org/walformat.html#the_wal_index_file_format. */
enum {
    INDEX_REGION = 32768, /* bytes */
    INDEX_FRAMES = 4,     /* the positions of 32-bit words */
    INDEX_SALTS = 8,
    INDEX_BACKFILLED = 24,
    INDEX_ATTEMPTED = 32,
    WRITER_LOCKS = 2 /* the first two locks exclude commits and checkpoints */
};

static const char *const endings[WATCHED_FILES] = {[WATCHED_DB] = "", [WATCHED_WAL] = "-wal", [WATCHED_SHM] = "-shm"};

/* --- the content of the files --- */

/* Returns a checksum that each checkpoint of any process changes. */
static uint64_t sum_checkpoints(const volatile uint32_t *index)
{
    const uint32_t words[] = {index[INDEX_SALTS], index[INDEX_BACKFILLED], index[INDEX_ATTEMPTED]};
    return db_sum(DB_SUM_START, (const uint8_t *)words, sizeof words);
}

/* Returns whether the write-ahead log lacks a frame that the index lists. It reads the first one, the last one, and
 * the one that was last at the previous check: commits after an overwrite leave a hole in the middle of the file. */
static bool lacks_frames(const struct log_watch *w, sqlite3_file *wal, const volatile uint32_t *index)
{
    /* A user's VACUUM can have changed the size of the pages. */
    uint8_t page[sizeof(uint32_t)] = {0};
    int header = wal->pMethods->xRead(wal, page, sizeof page, WAL_ROUND_AT);
    if (header != SQLITE_OK && header != SQLITE_IOERR_SHORT_READ) return false;

    const int64_t last = index[INDEX_FRAMES], frame = WAL_FRAME + (be32_get(page) & 0x1ffff);
    const int64_t frames[] = {1, w->frames, last};
    for (size_t i = 0; i < sizeof frames / sizeof *frames; i++) {
        if (frames[i] == 0 || frames[i] > last) continue;
        uint32_t salt = 0;
        int64_t at = WAL_HEADER + (frames[i] - 1) * frame + WAL_FRAME_SALTS_AT;
        int rc = wal->pMethods->xRead(wal, &salt, sizeof salt, at);
        if (rc == SQLITE_IOERR_SHORT_READ || (rc == SQLITE_OK && salt != index[INDEX_SALTS])) return true;
    }
    return false;
}

/* Returns a checksum of the root pages and of the last page, or 0 if they cannot be read. */
static uint64_t sum_content(sqlite3_file *db)
{
    sqlite3_int64 size = 0;
    if (db->pMethods->xFileSize(db, &size) != SQLITE_OK) return 0;

    uint64_t sum = DB_SUM_START;
    for (sqlite3_int64 i = 0; i <= ROOT_PAGES && (i + 1) * LOG_PAGE <= size; i++) {
        uint8_t page[LOG_PAGE];
        sqlite3_int64 at = i < ROOT_PAGES ? i * LOG_PAGE : size - LOG_PAGE;
        if (db->pMethods->xRead(db, page, LOG_PAGE, at) != SQLITE_OK) return 0;
        sum = db_sum(sum, page, sizeof page);
    }
    return sum;
}

/* Returns the index of the write-ahead log, or NULL. *db is the file of the database. */
static const volatile uint32_t *map_index(const struct log *l, sqlite3_file **db)
{
    volatile void *index = NULL;
    sqlite3_file_control(l->db, "main", SQLITE_FCNTL_FILE_POINTER, db);
    return wal_file(l) && (*db)->pMethods->xShmMap(*db, 0, INDEX_REGION, 0, &index) == SQLITE_OK ? index : NULL;
}

/* `cp` writes into the existing files. SQLite records each of its own writes in the index. The call stores the
 * checksums for the next one. */
static bool is_overwritten(struct log *l)
{
    sqlite3_file *db = NULL, *wal = wal_file(l);
    const volatile uint32_t *index = map_index(l, &db);
    if (!index) return false;

    struct log_watch *w = &l->watch;
    bool is_unchanged = sum_checkpoints(index) == w->checkpoints && sum_content(db) == w->content;
    if (is_unchanged && !lacks_frames(w, wal, index)) {
        w->frames = index[INDEX_FRAMES];
        return false;
    }

    /* A difference proves nothing while another process commits or runs a checkpoint. */
    if (db->pMethods->xShmLock(db, 0, WRITER_LOCKS, SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE) != SQLITE_OK) return false;
    uint64_t checkpoints = sum_checkpoints(index), content = sum_content(db);
    bool is = lacks_frames(w, wal, index);
    db->pMethods->xShmLock(db, 0, WRITER_LOCKS, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
    if (!content) return is;

    is |= checkpoints == w->checkpoints && content != w->content;
    w->checkpoints = checkpoints;
    w->content = content;
    return is;
}

/* --- names and ages --- */

static void keep_fresh(const struct log *l, const char *path, const struct stat *st)
{
    if (time(NULL) - st->st_mtime <= FRESH_S) return;

    synced_begin_change(l);
    utimensat(AT_FDCWD, path, NULL, 0);
    synced_end_change(l);
}

enum name_state {
    NAME_OURS,
    NAME_DELETED,
    NAME_EMPTY, /* another file, which is empty */
    NAME_REPLACED
};

/* Compares a name with the open file. A network share can change all its inode numbers at any time, so both numbers
 * are read together. After an error that does not prove a deletion, the name is examined again at the next check. */
static enum name_state compare_name(const struct log *l, const char *path, int fd)
{
    struct stat named, held;
    if (stat(path, &named) != 0) return errno == ENOENT ? NAME_DELETED : NAME_OURS;
    if (fstat(fd, &held) != 0) return NAME_OURS;

    /* On FAT, an empty file has no reliable number. If the files do differ, the first write shows it. */
    bool may_lack_number = named.st_size == 0 && held.st_size == 0 && held.st_nlink > 0;
    if (named.st_ino != held.st_ino && !may_lack_number) return named.st_size == 0 ? NAME_EMPTY : NAME_REPLACED;

    keep_fresh(l, path, &named);
    return NAME_OURS;
}

static enum name_state check_name(struct log *l, enum watched_file which)
{
    char *path = xasprintf("%s%s", l->path, endings[which]);
    int *fd = &l->watch.fds[which];
    if (*fd < 0) *fd = open(path, O_RDONLY | O_CLOEXEC);

    /* The numbers can change between the two calls of one comparison. */
    enum name_state state = *fd >= 0 ? compare_name(l, path, *fd) : NAME_OURS;
    if (state != NAME_OURS) state = compare_name(l, path, *fd);
    free(path);
    return state;
}

/* The next start needs the newest snapshot. A link to a deleted snapshot would make copies fail. */
static void tend_snapshots(struct store *s)
{
    struct log_watch *w = &s->log.watch;
    struct stat st;
    int64_t now = time(NULL);
    if (stat(s->snapshot_dir, &st) != 0) return;
    if (st.st_mtime >= w->listed_s - 1) {
        int64_t *zxids;
        size_t n;
        snapshot_list(s->snapshot_dir, &zxids, &n, NULL);
        w->snapshot = n > 0 ? zxids[0] : -1;
        w->listed_s = now;
        free(zxids);
        links_drop_broken(s->data_dir);
    }

    char *newest = snapshot_path(s->snapshot_dir, w->snapshot, "");
    if (stat(newest, &st) == 0) keep_fresh(&s->log, newest, &st);
    free(newest);
}

/* --- reactions --- */

/* Reads the whole log. Returns 0 if each transaction has its checksum, follows its predecessor, and the last one is
 * that of this server. Otherwise returns -1 with a line in *why. */
static int verify_log(struct log *l, char **why)
{
    return log_check_end(l, why) == 0 ? log_load(l, l->base, NULL, why) : -1;
}

/* A cleanup has deleted a part of the log. The first verification keeps a damaged log from replacing the files. The
 * second one covers a write of another program during the rebuild. Returns like log_watch_check(). */
static int write_again(struct log *l, const char *ending, char **why)
{
    char *problem = NULL;
    log_leave(l);
    int rc = verify_log(l, &problem);
    if (rc == 0) rc = log_rebuild(l, &problem);
    if (rc == 0) rc = verify_log(l, &problem);

    if (rc != 0)
        fail_with(why, "%s%s was deleted while in use, and cannot be written again: %s", l->path, ending, problem);
    else
        fail_with(why,
                  "%s%s was deleted while in use. The server has written the log again, and has lost no transaction. "
                  "Exclude these files from your cleanup, and use autopurge.purgeInterval",
                  l->path, ending);
    free(problem);
    return rc == 0 ? 1 : -1;
}

/* The user may have meant to empty or to restore the server, so the transactions are saved elsewhere. Returns -1. */
static int give_up(struct store *s, const enum name_state *states, char **why)
{
    struct log *l = &s->log;
    const struct log_files range = {.base = l->base, .last = l->last};
    bool is_deleted = states[WATCHED_DB] == NAME_DELETED;

    /* The copy would not have the transactions of this server. */
    log_leave(l);
    if (log_check_end(l, NULL) > 0) return log_fail_overwritten(l, why);

    char *problem = NULL, *folder = quarantine_open_log(s, &range, &problem);

    struct bytes b = {0};
    bytes_printf(&b, "the log %s was %s while in use, so the server exits. ", l->path,
                 is_deleted ? "deleted or moved" : "replaced");
    if (folder) {
        bytes_printf(&b, "A copy of the log is in %s. ", folder);
        advise_on_restoring(&b, s->data_dir, s->log_dir, folder, &range);
    } else if (access(s->log_dir, F_OK) != 0 && errno == ENOENT) {
        bytes_printf(&b, "If you have moved %s, start the server with the new folder, which has all data", s->log_dir);
    } else {
        bytes_printf(&b, "No copy could be saved: %s", problem);
    }

    /* Our write-ahead log would damage the new database. */
    char *wal = xasprintf("%s-wal", l->path);
    if (folder && states[WATCHED_WAL] == NAME_OURS) dir_unlink(wal);
    if (folder) links_close_log(s->log_dir);

    fail_with(why, "%s", bytes_text(&b));
    bytes_free(&b);
    free(wal);
    free(folder);
    free(problem);
    return -1;
}

/* --- public functions --- */

void log_watch_note(struct log *l)
{
    sqlite3_file *db = NULL;
    const volatile uint32_t *index = l->watch.period_ms > 0 ? map_index(l, &db) : NULL;
    if (index && sum_checkpoints(index) != l->watch.checkpoints) is_overwritten(l);
}

void log_watch_begin(struct log *l, int period_ms)
{
    if (period_ms == 0) return;
    l->watch = (struct log_watch){.period_ms = period_ms > BUSY_MS ? period_ms : BUSY_MS, .fds = {-1, -1, -1}};

    for (enum watched_file f = 0; f < WATCHED_FILES; f++) check_name(l, f);
    log_watch_note(l);
}

void log_watch_close(struct log *l)
{
    if (l->watch.period_ms == 0) return;
    for (enum watched_file f = 0; f < WATCHED_FILES; f++) {
        if (l->watch.fds[f] >= 0) close(l->watch.fds[f]);
        l->watch.fds[f] = -1;
    }
}

int log_watch_check(struct store *s, bool is_last, char **why)
{
    struct log *l = &s->log;
    if (l->watch.period_ms == 0) return 0;
    int64_t now = clock_us();
    if (now - l->watch.checked_us < BUSY_MS * INT64_C(1000) && !is_last) return 0;
    l->watch.checked_us = now;

    enum name_state states[WATCHED_FILES];
    for (enum watched_file f = 0; f < WATCHED_FILES; f++) states[f] = check_name(l, f);

    if (is_overwritten(l)) return log_fail_overwritten(l, why);

    /* A reader creates a missing index, and an empty write-ahead log. These files count as a deletion. */
    bool is_all_gone = states[WATCHED_DB] == NAME_DELETED && states[WATCHED_WAL] != NAME_OURS;
    bool has_other_db = states[WATCHED_DB] == NAME_REPLACED || states[WATCHED_DB] == NAME_EMPTY;
    if (is_all_gone || has_other_db || states[WATCHED_WAL] == NAME_REPLACED) return give_up(s, states, why);
    for (enum watched_file f = 0; f < WATCHED_FILES; f++)
        if (states[f] != NAME_OURS) return write_again(l, endings[f], why);

    if (!is_last && now - l->watch.tended_us < l->watch.period_ms * INT64_C(1000)) return 0;
    l->watch.tended_us = now;
    tend_snapshots(s);

    /* A log that cannot be read may be on a share that reconnects. The next commit decides. */
    log_leave(l);
    if (log_check_end(l, NULL) > 0) return log_fail_overwritten(l, why);
    return 0;
}
