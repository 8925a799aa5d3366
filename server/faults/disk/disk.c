/* Disk faults on demand. Each call first checks the plan, then calls the default VFS, and then reports to the observer
 * and to power.h. */
#include "faults/disk/disk.h"

#include <errno.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/list.h"
#include "base/xalloc.h"
#include "faults/disk/power.h"
#include "store/faults.h"
#include "store/sqlite/vfs_wrapped.h"

/* The file of the default VFS follows in memory. */
struct fault_file {
    struct wrapped_file base;
    const char *path; /* owned by SQLite, valid as long as the file is open */
    char *entry;      /* its name in power.h, or NULL */
    bool dir_due;     /* the next sync also syncs the folder */
    bool dir_forgone; /* the folder's sync was skipped by a relaxed store */
    bool due_error;   /* a sync of the same file has failed through another descriptor */
    struct list link;
};

static struct {
    pthread_mutex_t mutex; /* guards the plan, its counts and the open files; not held during delays */
    struct fault_plan plan;
    int64_t seen[FAULT_OPS];
    struct list files;
    pthread_mutex_t telling; /* held during calls of the observer */
    sqlite3_vfs vfs;
    sqlite3_vfs *below;
} disk = {.mutex = PTHREAD_MUTEX_INITIALIZER, .telling = PTHREAD_MUTEX_INITIALIZER, .plan = {.room = -1}};

/* --- files --- */

static struct fault_file *ours(sqlite3_file *file)
{
    return (struct fault_file *)(void *)file;
}

static int file_close(sqlite3_file *f)
{
    pthread_mutex_lock(&disk.mutex);
    list_remove(&ours(f)->link);
    pthread_mutex_unlock(&disk.mutex);
    free(ours(f)->entry);
    ours(f)->entry = NULL;
    return wrapped(f)->pMethods->xClose(wrapped(f));
}

static int64_t size_now(void *arg)
{
    sqlite3_int64 size = 0;
    return wrapped(arg)->pMethods->xFileSize(wrapped(arg), &size) == SQLITE_OK ? size : 0;
}

static bool read_now(void *arg, uint8_t *to, size_t len, int64_t at)
{
    int rc = wrapped(arg)->pMethods->xRead(wrapped(arg), to, (int)len, at);
    return rc == SQLITE_OK || rc == SQLITE_IOERR_SHORT_READ; /* SQLite then fills the rest with zeros */
}

static int file_read(sqlite3_file *f, void *p, int n, sqlite3_int64 at)
{
    return wrapped(f)->pMethods->xRead(wrapped(f), p, n, at);
}

static bool is_meant(const struct fault_plan *p, const char *path)
{
    if (!p->only) return true;
    const char *slash = path ? strrchr(path, '/') : NULL;
    return slash && strcmp(slash + 1, p->only) == 0;
}

static void sleep_ms(int32_t ms)
{
    struct timespec left = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};
    while (nanosleep(&left, &left) != 0 && errno == EINTR) continue;
}

/* Called before an operation. Returns 0, or the error number with which the operation must fail, and sets errno to
 * it. */
static int fault_before(enum fault_op op, const char *path, size_t len)
{
    pthread_mutex_lock(&disk.mutex);
    struct fault_plan *p = &disk.plan;
    int64_t at = is_meant(p, path) ? p->fail_at[op] : 0, n = at > 0 ? ++disk.seen[op] : 0;
    int32_t ms = op == FAULT_SYNC || op == FAULT_SYNC_DIR ? p->sync_ms : 0;
    int why = 0;
    if (at > 0 && (p->fail_once ? n == at : n >= at)) {
        why = EIO;
    } else if (op == FAULT_WRITE && p->room >= 0) {
        if ((uint64_t)p->room < len)
            why = ENOSPC;
        else
            p->room -= (int64_t)len;
    }
    pthread_mutex_unlock(&disk.mutex);
    if (ms > 0) sleep_ms(ms);
    if (why != 0) errno = why;
    return why;
}

/* Called after an operation has succeeded, and after a sync has failed. */
static void fault_after(const struct fault_step *step)
{
    pthread_mutex_lock(&disk.mutex);
    void (*observe)(void *arg, const struct fault_step *step) = disk.plan.observe;
    void *arg = disk.plan.arg;
    pthread_mutex_unlock(&disk.mutex);
    if (!observe) return;
    pthread_mutex_lock(&disk.telling);
    observe(arg, step);
    pthread_mutex_unlock(&disk.telling);
}

static int sqlite_code(int why, int io_error)
{
    return why == ENOSPC ? SQLITE_FULL : io_error;
}

static int file_write(sqlite3_file *f, const void *p, int n, sqlite3_int64 at)
{
    int why = fault_before(FAULT_WRITE, ours(f)->path, (size_t)n);
    if (why != 0) return sqlite_code(why, SQLITE_IOERR_WRITE);
    power_enter();
    power_writes(ours(f)->entry, at, (size_t)n, &(struct power_content){f, size_now, read_now});
    int rc = wrapped(f)->pMethods->xWrite(wrapped(f), p, n, at);
    power_leave();
    const struct fault_step step = {.op = FAULT_WRITE, .path = ours(f)->path, .data = p, .len = (size_t)n, .at = at};
    if (rc == SQLITE_OK) fault_after(&step);
    return rc;
}

static int file_truncate(sqlite3_file *f, sqlite3_int64 size)
{
    if (fault_before(FAULT_TRUNCATE, ours(f)->path, 0) != 0) return SQLITE_IOERR_TRUNCATE;
    power_enter();
    power_truncates(ours(f)->entry, size, &(struct power_content){f, size_now, read_now});
    int rc = wrapped(f)->pMethods->xTruncate(wrapped(f), size);
    power_leave();
    if (rc == SQLITE_OK) fault_after(&(struct fault_step){.op = FAULT_TRUNCATE, .path = ours(f)->path, .at = size});
    return rc;
}

/* Linux reports a failed sync once to each open descriptor of the file. Source: fsync(2), EIO. */
static bool takes_error(struct fault_file *o)
{
    pthread_mutex_lock(&disk.mutex);
    bool due = o->due_error;
    o->due_error = false;
    pthread_mutex_unlock(&disk.mutex);
    return due;
}

static void fail_other_handles(const struct fault_file *o)
{
    pthread_mutex_lock(&disk.mutex);
    list_each(l, &disk.files) {
        struct fault_file *other = list_entry(l, struct fault_file, link);
        if (other != o && o->path && other->path && strcmp(other->path, o->path) == 0) other->due_error = true;
    }
    pthread_mutex_unlock(&disk.mutex);
}

/* Returns whether syncs are executed. */
static bool fault_syncs(void)
{
    pthread_mutex_lock(&disk.mutex);
    bool yes = !disk.plan.no_sync;
    pthread_mutex_unlock(&disk.mutex);
    return yes;
}

/* SQLite's unix VFS syncs the folder with the first sync of a journal that it may have created. Source: os_unix.c,
 * UNIXFILE_DIRSYNC. */
static int sync_file(sqlite3_file *f, int flags, bool forgone)
{
    struct fault_file *o = ours(f);
    bool fails = fault_before(FAULT_SYNC, o->path, 0) != 0;
    if (fails) fail_other_handles(o);
    int rc = fails || takes_error(o) ? SQLITE_IOERR_FSYNC : SQLITE_OK;
    if (rc == SQLITE_OK && !forgone && fault_syncs()) rc = wrapped(f)->pMethods->xSync(wrapped(f), flags);
    if (rc != SQLITE_OK) {
        power_sync_failed(o->entry, &(struct power_content){f, size_now, read_now});
        fault_after(&(struct fault_step){.op = FAULT_SYNC, .failed = true, .forgone = forgone, .path = o->path});
        return rc;
    }
    power_synced(o->entry);
    fault_after(&(struct fault_step){.op = FAULT_SYNC, .forgone = forgone, .path = o->path});
    if (!o->dir_due || (forgone && o->dir_forgone)) return rc;
    if (fault_before(FAULT_SYNC_DIR, o->path, 0) != 0) return SQLITE_IOERR_DIR_FSYNC;
    power_dir_synced(o->entry);
    fault_after(&(struct fault_step){.op = FAULT_SYNC_DIR, .forgone = forgone, .path = o->path});
    o->dir_due = forgone;
    o->dir_forgone = forgone;
    return rc;
}

static int file_sync(sqlite3_file *f, int flags)
{
    return sync_file(f, flags, false);
}

/* A skipped sync takes the planned time, can fail, and is reported like others. */
static int fault_disable_sync(sqlite3_file *file)
{
    return sync_file(file, 0, true);
}

static int file_size(sqlite3_file *f, sqlite3_int64 *size)
{
    return wrapped(f)->pMethods->xFileSize(wrapped(f), size);
}

static int file_shm_map(sqlite3_file *f, int page, int size, int extend, void volatile **p)
{
    return wrapped(f)->pMethods->xShmMap(wrapped(f), page, size, extend, p);
}

static int file_shm_lock(sqlite3_file *f, int offset, int n, int flags)
{
    return wrapped(f)->pMethods->xShmLock(wrapped(f), offset, n, flags);
}

static void file_shm_barrier(sqlite3_file *f)
{
    wrapped(f)->pMethods->xShmBarrier(wrapped(f));
}

static int file_shm_unmap(sqlite3_file *f, int and_delete)
{
    return wrapped(f)->pMethods->xShmUnmap(wrapped(f), and_delete);
}

static int file_fetch(sqlite3_file *f, sqlite3_int64 at, int n, void **p)
{
    return wrapped(f)->pMethods->xFetch(wrapped(f), at, n, p);
}

static int file_unfetch(sqlite3_file *f, sqlite3_int64 at, void *p)
{
    return wrapped(f)->pMethods->xUnfetch(wrapped(f), at, p);
}

#define METHODS(version)                                                                                               \
    {                                                                                                                  \
        version, file_close, file_read, file_write, file_truncate, file_sync, file_size, wrapped_lock, wrapped_unlock, \
            wrapped_check_lock, wrapped_control, wrapped_sector_size, wrapped_device, file_shm_map, file_shm_lock,     \
            file_shm_barrier, file_shm_unmap, file_fetch, file_unfetch                                                 \
    }

/* Our file supports what the underlying file supports. SQLite checks the version before it uses the later methods. */
static const sqlite3_io_methods *methods_of(const sqlite3_io_methods *below)
{
    static const sqlite3_io_methods all[] = {METHODS(1), METHODS(2), METHODS(3)};
    int version = below->iVersion >= 2 && below->xShmMap ? below->iVersion : 1;
    return &all[version > 3 ? 2 : version - 1];
}

/* --- the VFS --- */

static int vfs_open(sqlite3_vfs *v, const char *path, sqlite3_file *file, int flags, int *out_flags)
{
    (void)v;
    struct fault_file *o = ours(file);
    int there = 1;
    *o = (struct fault_file){.base.below = (sqlite3_file *)(void *)(o + 1), .path = path};
    list_init(&o->link);
    if (path && flags & SQLITE_OPEN_CREATE) disk.below->xAccess(disk.below, path, SQLITE_ACCESS_EXISTS, &there);
    if (!there && fault_before(FAULT_CREATE, path, 0) != 0) return SQLITE_CANTOPEN;
    o->entry = power_path(path);
    power_enter();
    sqlite3_vfs *usual = sqlite3_vfs_find(NULL); /* the store may have chosen another default since fault_install() */
    int rc = usual->xOpen(usual, path, wrapped(file), flags, out_flags);
    if (rc == SQLITE_OK && !there) power_created(o->entry);
    power_leave();
    if (wrapped(file)->pMethods) file->pMethods = methods_of(wrapped(file)->pMethods);
    if (!file->pMethods) free(o->entry); /* xClose is not called */
    if (rc != SQLITE_OK) return rc;
    pthread_mutex_lock(&disk.mutex);
    list_append(&disk.files, &o->link);
    pthread_mutex_unlock(&disk.mutex);
    o->dir_due = flags & SQLITE_OPEN_CREATE && flags & (SQLITE_OPEN_WAL | SQLITE_OPEN_MAIN_JOURNAL);
    if (!there) fault_after(&(struct fault_step){.op = FAULT_CREATE, .path = path});
    return rc;
}

static int vfs_delete(sqlite3_vfs *v, const char *path, int sync_dir)
{
    (void)v;
    if (fault_before(FAULT_DELETE, path, 0) != 0) return SQLITE_IOERR_DELETE;
    if (sync_dir && fault_before(FAULT_SYNC_DIR, path, 0) != 0) return SQLITE_IOERR_DIR_FSYNC;
    power_enter();
    int kept = power_keep(path);
    int rc = disk.below->xDelete(disk.below, path, fault_syncs() && sync_dir);
    if (rc == SQLITE_OK) power_deleted(path, kept);
    power_leave();
    if (rc != SQLITE_OK) {
        if (kept >= 0) close(kept);
        return rc;
    }
    if (sync_dir) power_dir_synced(path);
    fault_after(&(struct fault_step){.op = FAULT_DELETE, .path = path});
    if (sync_dir) fault_after(&(struct fault_step){.op = FAULT_SYNC_DIR, .path = path});
    return rc;
}

static int vfs_access(sqlite3_vfs *v, const char *path, int flags, int *answer)
{
    (void)v;
    return disk.below->xAccess(disk.below, path, flags, answer);
}

static int vfs_full_pathname(sqlite3_vfs *v, const char *path, int size, char *out)
{
    (void)v;
    return disk.below->xFullPathname(disk.below, path, size, out);
}

static int vfs_randomness(sqlite3_vfs *v, int n, char *out)
{
    (void)v;
    return disk.below->xRandomness(disk.below, n, out);
}

static int vfs_sleep(sqlite3_vfs *v, int us)
{
    (void)v;
    return disk.below->xSleep(disk.below, us);
}

static int vfs_current_time(sqlite3_vfs *v, double *now)
{
    (void)v;
    return disk.below->xCurrentTime(disk.below, now);
}

static int vfs_current_time64(sqlite3_vfs *v, sqlite3_int64 *now)
{
    (void)v;
    return disk.below->xCurrentTimeInt64(disk.below, now);
}

static int vfs_last_error(sqlite3_vfs *v, int size, char *text)
{
    (void)v;
    return disk.below->xGetLastError(disk.below, size, text);
}

/* --- operations outside SQLite --- */

/* Closes the descriptor without changing errno, which has the reason of the failure. */
static void drop_kept(int kept)
{
    int why = errno;
    if (kept >= 0) close(kept);
    errno = why;
}

static int fault_rename(const char *from, const char *to)
{
    if (fault_before(FAULT_RENAME, to, 0) != 0) return -1;
    power_enter();
    int kept = power_keep(to), rc = rename(from, to);
    if (rc == 0)
        power_renamed(from, to, kept);
    else
        drop_kept(kept);
    power_leave();
    if (rc == 0) fault_after(&(struct fault_step){.op = FAULT_RENAME, .path = from, .to = to});
    return rc;
}

static int fault_unlink(const char *path)
{
    if (fault_before(FAULT_DELETE, path, 0) != 0) return -1;
    power_enter();
    int kept = power_keep(path), rc = unlink(path);
    if (rc == 0)
        power_deleted(path, kept);
    else
        drop_kept(kept);
    power_leave();
    if (rc == 0) fault_after(&(struct fault_step){.op = FAULT_DELETE, .path = path});
    return rc;
}

static int fault_sync_folder(const char *path, int fd, bool forgone)
{
    if (fault_before(FAULT_SYNC_DIR, path, 0) != 0 || (!forgone && fault_syncs() && fsync(fd) != 0)) return -1;
    /* A step gives the path of an entry, like the steps for files. */
    char *entry = xasprintf("%s/.", path);
    power_dir_synced(entry);
    fault_after(&(struct fault_step){.op = FAULT_SYNC_DIR, .forgone = forgone, .path = entry});
    free(entry);
    return 0;
}

static void fault_wrote(const char *path, const void *data, size_t len)
{
    fault_after(&(struct fault_step){.op = data ? FAULT_WRITE : FAULT_CREATE, .path = path, .data = data, .len = len});
}

/* --- public functions --- */

static bool fault_planned(void)
{
    pthread_mutex_lock(&disk.mutex);
    const struct fault_plan *p = &disk.plan;
    bool yes = p->sync_ms > 0 || p->room >= 0;
    for (int op = 0; op < FAULT_OPS; op++) yes = yes || p->fail_at[op] > 0;
    pthread_mutex_unlock(&disk.mutex);
    return yes;
}

bool fault_install(void)
{
    static const struct disk_faults replaced = {.vfs = "fault",
                                                .rename = fault_rename,
                                                .unlink = fault_unlink,
                                                .sync_folder = fault_sync_folder,
                                                .forgo_sync = fault_disable_sync,
                                                .wrote = fault_wrote,
                                                .planned = fault_planned,
                                                .at_once = power_at_once};
    if (disk.below) return true;
    sqlite3_vfs *below = sqlite3_vfs_find(NULL);
    if (!below) return false;
    disk.vfs = (sqlite3_vfs){
        .iVersion = 2,
        .szOsFile = (int)sizeof(struct fault_file) + below->szOsFile,
        .mxPathname = below->mxPathname,
        .zName = replaced.vfs,
        .xOpen = vfs_open,
        .xDelete = vfs_delete,
        .xAccess = vfs_access,
        .xFullPathname = vfs_full_pathname,
        .xRandomness = vfs_randomness,
        .xSleep = vfs_sleep,
        .xCurrentTime = vfs_current_time,
        .xGetLastError = vfs_last_error,
        .xCurrentTimeInt64 = vfs_current_time64,
    };
    if (sqlite3_vfs_register(&disk.vfs, 0) != SQLITE_OK) return false;
    list_init(&disk.files);
    disk.below = below;
    disk_faults = &replaced;
    return true;
}

void fault_set(const struct fault_plan *plan)
{
    pthread_mutex_lock(&disk.mutex);
    disk.plan = *plan;
    memset(disk.seen, 0, sizeof disk.seen);
    pthread_mutex_unlock(&disk.mutex);
}
