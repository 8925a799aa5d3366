/* Operations on the write-ahead log as a file: recovery after a process that did not close it, allocation in advance,
 * and checkpoints.
 *
 * If a disk fails to store written pages, the system reports this once, at the next sync. It then treats the pages
 * as written: they can be read, later syncs of the file succeed, and a power failure loses them. So a file is not
 * written again after an error, nor if there may have been an unreported one because the process was killed during a
 * sync. Source: Rebello et al., Can Applications Recover from fsync Failures?, USENIX ATC 2020.
 *
 * wal.synced records up to which point all syncs of log.db-wal have succeeded. If the write-ahead log
 * is longer at the start, it is copied to a new file. Only checkpoints write to log.db, and log.db has a mark while
 * one is running. If the mark is there at the start, log.db is rebuilt (rebuild.c) before the next checkpoint; until
 * then the write-ahead log has all pages that may be damaged. Neither case depends on writes to a disk that has
 * failed. If an SQLite shell has moved the write-ahead log into a marked log.db, log.db is rebuilt before the start.
 * A snapshot gets its final name only after its fsync, and an incomplete one is deleted at the start. Folders need no
 * copies: a file system that cannot write its journal accepts no changes until it is mounted again.
 * tests/unit/server/store/check_powerloss.c fails each single write and fsync.
 *
 * Data that may not be on disk is written to new files. The marks that show this are written before any failure:
 * wal.synced after an fsync, and the mark of a checkpoint is durable before the first page of log.db changes. An
 * error mark written after a failure would need the disk that has just failed. The cost is an fsync for each checkpoint
 * (1000 pages and more), and none for a commit. chores.c decides when a checkpoint runs. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/cursor.h"
#include "base/xalloc.h"
#include "os/process/boot_id.h"
#include "store/check/wal_check.h"
#include "store/dir.h"
#include "store/faults.h"
#include "store/server_files.h"
#include "store/store_private.h"

enum { WRITE_MOST = 128 * 1024 - 1 /* the maximum of SQLite's VFS */ };

/* Returns whether no other process has the database open. The lock that proves it excludes others until it is
 * released. */
static bool take_alone(sqlite3_file *db)
{
    return db->pMethods->xLock(db, SQLITE_LOCK_SHARED) == SQLITE_OK &&
           db->pMethods->xLock(db, SQLITE_LOCK_EXCLUSIVE) == SQLITE_OK;
}

/* Copies the header and the frames with its salts. Later frames belong to an earlier round. SQLite itself checks
 * whether a frame is complete. */
static int copy_frames(sqlite3_file *in, sqlite3_file *out)
{
    uint8_t header[WAL_HEADER];
    sqlite3_int64 size, at = WAL_HEADER;
    int rc = in->pMethods->xFileSize(in, &size);
    if (rc != SQLITE_OK || size < WAL_HEADER) return rc;
    if ((rc = in->pMethods->xRead(in, header, WAL_HEADER, 0)) != SQLITE_OK) return rc;
    if ((rc = out->pMethods->xWrite(out, header, WAL_HEADER, 0)) != SQLITE_OK) return rc;
    uint32_t page = be32_get(header + WAL_ROUND_AT);
    if (page < WAL_PAGE_LEAST || page > WAL_PAGE_MOST) return SQLITE_OK; /* no valid header: SQLite ignores the file */
    const int frame = WAL_FRAME + (int)page, most = WRITE_MOST / frame;
    uint8_t *frames = xmalloc((size_t)frame * (size_t)most);
    for (int n = most, good = most; rc == SQLITE_OK && good == most; at += (sqlite3_int64)good * frame) {
        if ((size - at) / frame < n) n = (int)((size - at) / frame);
        if (n > 0) rc = in->pMethods->xRead(in, frames, n * frame, at);
        for (good = 0; good < n; good++)
            if (memcmp(frames + good * frame + WAL_FRAME_SALTS_AT, header + WAL_ROUND_AT + WAL_ROUND - WAL_SALTS,
                       WAL_SALTS) != 0)
                break;
        if (rc == SQLITE_OK && good > 0) rc = out->pMethods->xWrite(out, frames, good * frame, at);
    }
    free(frames);
    return rc;
}

static int copy_wal(const char *from, const char *to, char **why)
{
    if (dir_remove(to, why) != 0) return -1;
    sqlite3_file *in = db_file_open(from, SQLITE_OPEN_READONLY | SQLITE_OPEN_WAL, why), *out = NULL;
    if (in) out = db_file_open(to, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_SUBJOURNAL, why);
    int rc = SQLITE_OK;
    if (out) rc = copy_frames(in, out);
    if (out && rc == SQLITE_OK) rc = out->pMethods->xSync(out, SQLITE_SYNC_NORMAL);
    if (rc != SQLITE_OK) db_error(NULL, rc, from, "copy the file to new disk blocks", why);
    bool good = out && rc == SQLITE_OK;
    db_file_close(in);
    db_file_close(out);
    return good ? 0 : -1;
}

int wal_take_over(struct log *l, bool *found, bool *alone, char **why)
{
    char *wal = xasprintf("%s-wal", l->path), *aside = xasprintf("%s-wal.tmp", l->path),
         *index = xasprintf("%s-shm", l->path);
    int64_t size;
    sqlite3_file *db = NULL;
    int rc = dir_file_size(wal, &size, why);
    *found = size > 0;
    *alone = true;
    bool known = *found && synced_to_end(l, wal);
    if (!*found) synced_remove(l); /* a later file may get the same inode number */
    if (*found && !known) {
        sqlite3_file_control(l->db, "main", SQLITE_FCNTL_FILE_POINTER, &db);
        *alone = take_alone(db);
        rc = copy_wal(wal, aside, why);
        if (rc == 0) synced_remove(l);
        /* Other processes that have the files open keep the old ones, including the index. */
        if (rc == 0 && !*alone) rc = dir_remove(index, why);
        if (rc == 0) rc = dir_move(aside, wal, why);
        db->pMethods->xUnlock(db, SQLITE_LOCK_SHARED);
    }
    free(wal);
    free(aside);
    free(index);
    return rc;
}

/* Returns whether the disk has so much space that all members of an ensemble can extend their logs at the same time. */
static bool has_space_to_spare(const struct log *l)
{
    enum { PREFILLS = 8 };
    struct statvfs disk;
    if (statvfs(l->dir, &disk) != 0) return false;
    return (uint64_t)disk.f_bavail * disk.f_frsize / PREFILLS >= (uint64_t)l->tuning.prefill;
}

/* Writes zeros after the last frame, which a recovery takes for the end of the log. Appending to a growing file costs a
 * journal commit of the file system with every fsync, about half the time of a commit; overwriting does not. */
int log_prefill(struct log *l, char **why)
{
    enum { PIECE = 64 * 1024 };
    sqlite3_int64 size = 0;
    sqlite3_file *wal = wal_file(l);
    assert(!l->staying);
    l->prefilled = true;
    if (!wal || l->relaxed) return 0;
    if (wal->pMethods->xFileSize(wal, &size) != SQLITE_OK || size >= l->tuning.prefill) return 0;
    if (!has_space_to_spare(l)) return 0;

    int rc = SQLITE_OK;
    uint8_t *zeros = xcalloc(1, PIECE);
    for (sqlite3_int64 at = size; at < l->tuning.prefill && rc == SQLITE_OK; at += PIECE)
        rc = wal->pMethods->xWrite(wal, zeros, PIECE, at);
    free(zeros);

    /* statvfs() does not show a quota. The zeros only save time, so their space is returned to the other files. */
    if (rc != SQLITE_OK) wal->pMethods->xTruncate(wal, size);

    rc = wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL);
    return rc == SQLITE_OK ? 0 : db_error(NULL, rc, l->path, "make its write-ahead log larger", why);
}

/* While the write-ahead log only grows and log.db does not change, a power failure leaves a prefix of the log, so no
 * sync is needed. Source: https://www.sqlite.org/pragma.html#pragma_synchronous, NORMAL in WAL mode. */
int wal_sync_where_needed(struct log *l, char **why)
{
    return l->relaxed ? db_exec(l->db, "PRAGMA synchronous=NORMAL", "write it", why) : 0;
}

int wal_sync(struct log *l, char **why)
{
    sqlite3_file *wal = wal_file(l);
    int rc = wal ? wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL) : SQLITE_OK;
    return rc == SQLITE_OK ? 0 : db_error(NULL, rc, l->path, "sync its write-ahead log", why);
}

int log_force(const struct log *l, char **why)
{
    char *wal = xasprintf("%s-wal", l->path);
    const struct {
        const char *path;
        int flags;
    } files[] = {{l->path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_MAIN_DB},
                 {wal, SQLITE_OPEN_READWRITE | SQLITE_OPEN_WAL}};
    int rc = 0;
    for (size_t i = 0; i < sizeof files / sizeof *files && rc == 0; i++) {
        char *problem = NULL;
        sqlite3_file *file = db_file_open(files[i].path, files[i].flags, &problem);
        int synced = file ? file->pMethods->xSync(file, SQLITE_SYNC_NORMAL) : SQLITE_OK;
        /* Without a write-ahead log, log.db has just been rebuilt and synced. */
        bool gone = !file && access(files[i].path, F_OK) != 0 && errno == ENOENT;
        if (!file && !gone) rc = fail_with(why, "%s", problem);
        if (synced != SQLITE_OK) rc = db_error(NULL, synced, files[i].path, "sync it", why);
        db_file_close(file);
        free(problem);
    }
    free(wal);
    return rc == 0 ? dir_sync(l->dir, why) : rc;
}

int wal_move_pages(struct log *l, int mode, int *all, int *moved)
{
    synced_begin_change(l);
    int rc = sqlite3_wal_checkpoint_v2(l->db, NULL, mode, all, moved);
    synced_end_change(l);
    return rc;
}

int log_checkpoint(struct log *l, char **why)
{
    int all = 0, moved = 0;
    assert(!l->staying); /* the open read transaction would keep pages in the write-ahead log */
    assert(!l->renewal); /* a rebuild replaces log.db */
    if (wal_sync_where_needed(l, why) != 0) return -1;
    if (log_note_checkpoint(l, CHECKPOINT_BEGUN, why) != 0) return -1;
    int rc = wal_move_pages(l, SQLITE_CHECKPOINT_PASSIVE, &all, &moved);
    if (rc != SQLITE_OK && rc != SQLITE_BUSY) return db_error(l->db, rc, NULL, "checkpoint", why);
    /* log.db is synced only if all pages were moved. The write-ahead log then starts again with the next commit, unless
     * a reader still uses it; in that case the next attempt waits for some more pages. */
    l->folded = rc == SQLITE_OK && moved == all;
    l->checkpoint_at = l->wal_pages + l->tuning.checkpoint_retry;
    return 0;
}

bool log_is_held_up(const struct log *l)
{
    sqlite3_file *db = NULL;
    sqlite3_int64 size = 0;
    if (l->folded || l->wal_pages < l->tuning.wal_most) return false;
    int rc = sqlite3_file_control(l->db, "main", SQLITE_FCNTL_FILE_POINTER, &db);
    return rc == SQLITE_OK && db->pMethods->xFileSize(db, &size) == SQLITE_OK && size / LOG_PAGE <= l->wal_pages;
}

int log_prepare_close(struct log *l, char **why)
{
    log_leave(l);
    if (l->committed != l->hinted && log_write(l, "", NULL, 0, why) != 0) return -1;

    sqlite3_int64 size = 0;
    sqlite3_file *wal = wal_file(l);
    int rc = wal ? wal->pMethods->xFileSize(wal, &size) : SQLITE_OK;
    if (rc != SQLITE_OK) return db_error(NULL, rc, l->path, "examine its write-ahead log", why);
    if (size > 0) rc = l->distrusted ? log_rebuild(l, why) : log_note_checkpoint(l, CHECKPOINT_LAST, why);
    if (rc != 0) return -1;

    synced_note(l);
    return wal_sync_where_needed(l, why);
}

int wal_empty(struct log *l, char **why)
{
    /* The record protects the frames until log.db has all of them, and must not describe the truncated file. */
    int rc = wal_move_pages(l, SQLITE_CHECKPOINT_RESTART, NULL, NULL);
    if (rc == SQLITE_OK) {
        synced_close(l);
        synced_remove(l);
        if (dir_sync(l->dir, why) != 0) return -1;
        rc = wal_move_pages(l, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    }

    if (rc == SQLITE_BUSY) {
        fail_with(why, "another program has an open SQLite transaction on the file");
        return 1;
    }
    return rc == SQLITE_OK ? wal_sync(l, why) : db_error(l->db, rc, NULL, "checkpoint", why);
}

/* The index of the write-ahead log lasts as long as any connection. It contains the size of log.db, which a restore
 * changes. SQLite builds the index again if its header is invalid: https://www.sqlite.org/walformat.html#recovery. */
static void invalidate_index(sqlite3_file *db)
{
    enum { REGION = 32768, HEADER_WORDS = 12 };
    volatile void *region = NULL;
    if (db->pMethods->xShmMap(db, 0, REGION, 0, &region) != SQLITE_OK || !region) return;

    volatile uint32_t *header = region;
    for (int i = 0; i < HEADER_WORDS; i++) header[i] = 0;
}

static sqlite3_file *db_file(const struct log *l)
{
    sqlite3_file *db = NULL;
    sqlite3_file_control(l->db, "main", SQLITE_FCNTL_FILE_POINTER, &db);
    return db;
}

/* SQLite runs its checkpoint at a close only for the last connection. Remaining frames would undo a restore of log.db.
 */
int wal_finish(struct log *l, char **why)
{
    enum { READER_MS = 300 }; /* a supervisor kills a server that needs seconds to stop */
    if (take_alone(db_file(l))) return 0;
    db_file(l)->pMethods->xUnlock(db_file(l), SQLITE_LOCK_SHARED);

    sqlite3_busy_timeout(l->db, READER_MS);
    int rc = wal_empty(l, why);

    /* A program that stays in its transaction keeps the old file. */
    if (rc > 0 && log_rebuild(l, why) == 0) {
        sqlite3_busy_timeout(l->db, READER_MS);
        rc = log_prepare_close(l, why) == 0 ? wal_empty(l, why) : -1;
    }
    if (rc == 0) invalidate_index(db_file(l));
    return l->sound ? rc : -1;
}

sqlite3_file *wal_file(const struct log *l)
{
    sqlite3_file *wal = NULL;
    if (sqlite3_file_control(l->db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal) != SQLITE_OK) return NULL;
    return wal && wal->pMethods ? wal : NULL;
}

/* --- wal.synced --- */

/* wal.synced records up to which point all syncs of the write-ahead log have succeeded. It is written after a sync
 * and is not synced itself. Its statement stays true until the write-ahead log is written again. If the file is missing
 * or outdated, the write-ahead log is copied at the next start. The record is also the evidence by which a start
 * distinguishes damage from a torn end (check/wal_check.h).
 *
 * A relaxed log records the frames that it has written, and renames the record after any failure. Only another relaxed
 * server uses such a log without a copy. */

static uint64_t sum_of_note(const struct synced *record)
{
    const size_t from = offsetof(struct synced, size);
    return db_sum(DB_SUM_START, (const uint8_t *)record + from, offsetof(struct synced, sum) - from);
}

static void open_note(struct log *l)
{
    struct stat st;
    char *wal = xasprintf("%s-wal", l->path), *name = xasprintf("%s/" WAL_SYNCED, l->dir);
    l->synced.inode = stat(wal, &st) == 0 ? st.st_ino : 0;
    if (l->relaxed) l->synced.inode = ~l->synced.inode;
    if (l->relaxed) l->synced.boot = boot_id();
    l->synced_fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (l->synced_fd >= 0 && disk_faults) disk_faults->wrote(name, NULL, 0);
    free(wal);
    free(name);
}

static void write_note(struct log *l, int64_t frames)
{
    struct synced *now = &l->synced;
    sqlite3_int64 size = 0;
    sqlite3_file *wal = wal_file(l);
    if (!wal || frames == 0) return;
    if (!l->relaxed && wal->pMethods->xFileSize(wal, &size) != SQLITE_OK) return;
    if (frames == now->frames && size == now->size) return;

    /* Each commit can begin a round. */
    if (l->synced_fd < 0) open_note(l);
    if (now->frames == 0 && wal->pMethods->xRead(wal, now->round, WAL_ROUND, WAL_ROUND_AT) != SQLITE_OK) return;
    now->frames = frames;
    now->size = size;
    now->sum = sum_of_note(now);
    if (pwrite(l->synced_fd, now, sizeof *now, 0) != sizeof *now || !disk_faults) return;
    char *name = xasprintf("%s/" WAL_SYNCED, l->dir);
    disk_faults->wrote(name, now, sizeof *now);
    free(name);
}

void synced_note(struct log *l)
{
    write_note(l, l->wal_pages);
}

void synced_note_copy(struct log *l)
{
    struct synced kept;
    char *wal = xasprintf("%s-wal", l->path);
    if (!synced_read(l->dir, WAL_SYNCED, &kept)) write_note(l, wal_committed_frames(wal));
    free(wal);
}

bool synced_read(const char *dir, const char *file, struct synced *record)
{
    *record = (struct synced){0};
    char *name = xasprintf("%s/%s", dir, file);
    int fd = open(name, O_RDONLY | O_CLOEXEC);
    free(name);
    if (fd < 0) return false;

    ssize_t len = pread(fd, record, sizeof *record, 0);
    close(fd);
    bool is_format_1 = len == offsetof(struct synced, boot);
    bool is_format_2 = len == sizeof *record && record->sum == sum_of_note(record);
    bool is_plausible = record->frames > 0 && record->frames <= INT32_MAX && be32_get(record->round) <= WAL_PAGE_MOST;
    return (is_format_1 || is_format_2) && is_plausible;
}

void synced_close(struct log *l)
{
    if (l->synced_fd >= 0) close(l->synced_fd);
    l->synced_fd = -1;
    l->synced = (struct synced){0};
}

void synced_remove(const struct log *l)
{
    char *name = xasprintf("%s/" WAL_SYNCED, l->dir), *failed = xasprintf("%s/" WAL_FAILED, l->dir);
    dir_unlink(name);
    if (access(failed, F_OK) == 0) dir_unlink(failed);
    free(name);
    free(failed);
}

void synced_retire(const struct log *l)
{
    char *name = xasprintf("%s/" WAL_SYNCED, l->dir), *failed = xasprintf("%s/" WAL_FAILED, l->dir);
    if (dir_rename(name, failed) != 0) dir_unlink(name);
    free(name);
    free(failed);
}

static void set_note_time(const struct log *l, const struct timespec *times)
{
    char *name = xasprintf("%s/" WAL_SYNCED, l->dir);
    utimensat(AT_FDCWD, name, times, 0);
    free(name);
}

void synced_begin_change(const struct log *l)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = SYNCED_CHANGING_S}};
    set_note_time(l, times);
}

void synced_end_change(const struct log *l)
{
    set_note_time(l, NULL);
}

/* Returns whether a frame belongs to the recorded round. `otherwise` is the result after a read error. */
static bool has_frame(int fd, const struct synced *record, int64_t index, bool otherwise)
{
    uint8_t salts[WAL_SALTS];
    off_t at = WAL_HEADER + index * (WAL_FRAME + (off_t)be32_get(record->round)) + WAL_FRAME_SALTS_AT;
    ssize_t n = pread(fd, salts, WAL_SALTS, at);
    if (n < 0) return otherwise;
    return n == WAL_SALTS && memcmp(salts, record->round + WAL_ROUND - WAL_SALTS, WAL_SALTS) == 0;
}

/* A commit writes its frames in order, so the salts of the next frame show whether there was another commit. A
 * different file size means that log_prefill() has not synced it. */
bool synced_to_end(const struct log *l, const char *wal)
{
    struct synced was;
    struct stat st;
    uint8_t round[WAL_ROUND];
    int fd = open(wal, O_RDONLY | O_CLOEXEC);
    bool told = fd >= 0 && synced_read(l->dir, WAL_SYNCED, &was) && fstat(fd, &st) == 0;
    bool relaxed = told && l->relaxed && st.st_ino == ~was.inode;
    bool same = told && st.st_ino == was.inode && st.st_size == was.size &&
                pread(fd, round, WAL_ROUND, WAL_ROUND_AT) == WAL_ROUND && memcmp(round, was.round, WAL_ROUND) == 0;
    if (same) same = !has_frame(fd, &was, was.frames, true);

    /* After a restore, the file can end before the record, which must then be replaced. */
    bool is_known = (same || relaxed) && has_frame(fd, &was, was.frames - 1, false);
    if (fd >= 0) close(fd);
    return is_known;
}
