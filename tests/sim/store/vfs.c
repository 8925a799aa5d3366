/* SQLite's access to the simulated file system. It has the durability of SQLite's VFS for Unix (os_unix.c). Each
 * database has only one connection, so locks always succeed, and the index of a write-ahead log is private memory. */
#include <assert.h>
#include <errno.h>
#include <sqlite3.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "tests/sim/store/process.h"

enum { REGIONS_MAX = 16 };

struct vfs_file {
    sqlite3_file base;
    struct inode *inode;
    const char *path;     /* owned by the caller while the file is open; NULL for a temporary file */
    bool folder_unsynced; /* the next sync includes the folder */
    void *regions[REGIONS_MAX];
};

static struct vfs_file *file_of(sqlite3_file *f)
{
    return (struct vfs_file *)(void *)f;
}

/* --- files --- */

static int file_close(sqlite3_file *f)
{
    inode_close(file_of(f)->inode);
    return SQLITE_OK;
}

static int file_read(sqlite3_file *f, void *to, int len, sqlite3_int64 at)
{
    if (process_call(CALL_READ) != 0) return SQLITE_IOERR_READ;
    size_t n = inode_read(file_of(f)->inode, to, (size_t)len, (size_t)at);
    memset((char *)to + n, 0, (size_t)len - n);
    return n == (size_t)len ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

static int file_write(sqlite3_file *f, const void *from, int len, sqlite3_int64 at)
{
    int error = process_write(file_of(f)->inode, from, (size_t)len, (size_t)at);
    if (error == ENOSPC) return SQLITE_FULL;
    return error == 0 ? SQLITE_OK : SQLITE_IOERR_WRITE;
}

static int file_truncate(sqlite3_file *f, sqlite3_int64 size)
{
    if (process_call(CALL_WRITE) != 0) return SQLITE_IOERR_TRUNCATE;
    inode_truncate(file_of(f)->inode, (size_t)size);
    return SQLITE_OK;
}

static int file_sync(sqlite3_file *f, int flags)
{
    (void)flags;
    struct vfs_file *file = file_of(f);
    if (process_sync(file->inode) != 0) return SQLITE_IOERR_FSYNC;

    /* Like SQLite, this ignores a failure to open or to sync the folder, and does not try again. */
    if (file->folder_unsynced) process_sync(fs_parent(current->fs, file->path));
    file->folder_unsynced = false;
    return current->dead ? SQLITE_IOERR_FSYNC : SQLITE_OK;
}

static int file_size(sqlite3_file *f, sqlite3_int64 *size)
{
    if (process_call(CALL_READ) != 0) return SQLITE_IOERR_FSTAT;
    *size = (sqlite3_int64)inode_size(file_of(f)->inode);
    return SQLITE_OK;
}

static int file_lock(sqlite3_file *f, int level)
{
    (void)f;
    (void)level;
    return SQLITE_OK;
}

static int file_is_reserved(sqlite3_file *f, int *reserved)
{
    (void)f;
    *reserved = 0;
    return SQLITE_OK;
}

static int file_control(sqlite3_file *f, int op, void *arg)
{
    const struct vfs_file *file = file_of(f);
    if (op != SQLITE_FCNTL_HAS_MOVED) return SQLITE_NOTFOUND;
    *(int *)arg = file->path && fs_find(current->fs, file->path) != file->inode;
    return SQLITE_OK;
}

static int file_sector_size(sqlite3_file *f)
{
    (void)f;
    return 4096;
}

static int file_device(sqlite3_file *f)
{
    (void)f;
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

/* --- the index of the write-ahead log --- */

static int index_map(sqlite3_file *f, int region, int size, int extend, volatile void **at)
{
    void **regions = file_of(f)->regions;
    assert(region < REGIONS_MAX);
    if (!regions[region] && extend) regions[region] = xcalloc(1, (size_t)size);
    *at = regions[region];
    return SQLITE_OK;
}

static int index_lock(sqlite3_file *f, int offset, int n, int flags)
{
    (void)offset;
    (void)n;
    return file_lock(f, flags);
}

static void index_barrier(sqlite3_file *f)
{
    (void)f;
}

static int index_unmap(sqlite3_file *f, int delete)
{
    (void)delete;
    void **regions = file_of(f)->regions;
    for (int i = 0; i < REGIONS_MAX; i++) {
        free(regions[i]);
        regions[i] = NULL;
    }
    return SQLITE_OK;
}

/* --- the VFS --- */

static int vfs_open(sqlite3_vfs *vfs, const char *path, sqlite3_file *f, int flags, int *out_flags)
{
    static const sqlite3_io_methods methods = {.iVersion = 2,
                                               .xClose = file_close,
                                               .xRead = file_read,
                                               .xWrite = file_write,
                                               .xTruncate = file_truncate,
                                               .xSync = file_sync,
                                               .xFileSize = file_size,
                                               .xLock = file_lock,
                                               .xUnlock = file_lock,
                                               .xCheckReservedLock = file_is_reserved,
                                               .xFileControl = file_control,
                                               .xSectorSize = file_sector_size,
                                               .xDeviceCharacteristics = file_device,
                                               .xShmMap = index_map,
                                               .xShmLock = index_lock,
                                               .xShmBarrier = index_barrier,
                                               .xShmUnmap = index_unmap};
    (void)vfs;
    bool creates = flags & SQLITE_OPEN_CREATE, is_journal = flags & (SQLITE_OPEN_MAIN_JOURNAL | SQLITE_OPEN_WAL);
    struct vfs_file *file = file_of(f);
    *file = (struct vfs_file){.path = path, .folder_unsynced = creates && is_journal};
    if (process_call(creates ? CALL_NAME : CALL_READ) != 0) return SQLITE_CANTOPEN;

    if (path && creates) fs_create(current->fs, path, false);
    struct inode *named = path ? fs_find(current->fs, path) : NULL;
    if (path && !named) {
        errno = ENOENT;
        return SQLITE_CANTOPEN;
    }
    file->inode = named ? inode_open(named) : fs_temporary(current->fs);
    f->pMethods = &methods;
    if (out_flags) *out_flags = flags;
    return SQLITE_OK;
}

static int vfs_delete(sqlite3_vfs *vfs, const char *path, int sync_folder)
{
    (void)vfs;
    if (process_call(CALL_NAME) != 0) return SQLITE_IOERR_DELETE;
    if (fs_unlink(current->fs, path) != 0) return SQLITE_IOERR_DELETE_NOENT;
    return sync_folder && process_sync(fs_parent(current->fs, path)) != 0 ? SQLITE_IOERR_DIR_FSYNC : SQLITE_OK;
}

/* An empty file does not exist for SQLite, and neither does one that cannot be examined. */
static int vfs_access(sqlite3_vfs *vfs, const char *path, int flags, int *result)
{
    (void)vfs;
    const struct inode *inode = process_call(CALL_READ) == 0 ? fs_find(current->fs, path) : NULL;
    *result = inode && (flags != SQLITE_ACCESS_EXISTS || inode_size(inode) > 0);
    return SQLITE_OK;
}

static int vfs_full_path(sqlite3_vfs *vfs, const char *path, int size, char *to)
{
    (void)vfs;
    sqlite3_snprintf(size, to, "%s", path);
    return SQLITE_OK;
}

static int vfs_random(sqlite3_vfs *vfs, int len, char *to)
{
    (void)vfs;
    struct rnd rnd = {rnd_next(&current->server->world->rnd)};
    for (int i = 0; i < len; i++) to[i] = (char)rnd_next(&rnd);
    return len;
}

static int vfs_sleep(sqlite3_vfs *vfs, int us)
{
    (void)vfs;
    thread_sleep(us);
    return us;
}

static int vfs_time(sqlite3_vfs *vfs, double *julian_day)
{
    (void)vfs;
    *julian_day = 2440587.5 + (double)server_wall_ms(current->server) / 86400000;
    return SQLITE_OK;
}

static int vfs_last_error(sqlite3_vfs *vfs, int size, char *text)
{
    (void)vfs;
    if (size > 0) *text = '\0';
    return errno;
}

void vfs_install(void)
{
    static sqlite3_vfs vfs = {.iVersion = 1,
                              .szOsFile = sizeof(struct vfs_file),
                              .mxPathname = 256,
                              .zName = "simulated",
                              .xOpen = vfs_open,
                              .xDelete = vfs_delete,
                              .xAccess = vfs_access,
                              .xFullPathname = vfs_full_path,
                              .xRandomness = vfs_random,
                              .xSleep = vfs_sleep,
                              .xCurrentTime = vfs_time,
                              .xGetLastError = vfs_last_error};

    /* A run takes less time without mutexes, statistics of memory, and pages that are allocated in advance. */
    sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    sqlite3_config(SQLITE_CONFIG_PAGECACHE, NULL, 0, 0);
    int rc = sqlite3_vfs_register(&vfs, 1);
    assert(rc == SQLITE_OK);
}
