/* SQLite writes each page of a commit to the write-ahead log with two calls, in order, and then syncs. This VFS buffers
 * the writes until the sync or any other access to the file, and then writes them with one call, because a call costs
 * as much as a page. It also omits a sync if nothing was written since the last one, as at the start of a checkpoint.
 *
 * It is not used without fsync, because other processes may read the bytes as soon as SQLite has written them. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "store/faults.h"
#include "store/sqlite/vfs_wrapped.h"
#include "store/store_private.h"

enum { ROOM = 128 * 1024 - 1 /* the most that SQLite's VFS writes with one call */ };

/* The file of the underlying VFS follows in memory. */
struct gather_file {
    struct wrapped_file base;
    uint8_t *waiting; /* ROOM bytes, allocated at the first write */
    int len;
    sqlite3_int64 at; /* offset of the buffered bytes in the file */
    bool is_synced;   /* the last sync has succeeded, and nothing has changed the file since */
};

struct gather_vfs {
    sqlite3_vfs vfs;
    sqlite3_vfs *below;
};

static struct gather_file *gather_file_of(sqlite3_file *file)
{
    return (struct gather_file *)(void *)file;
}

/* Writes the buffered bytes. If this fails, they are discarded, because the commit has failed. */
static int gather_flush(sqlite3_file *f)
{
    struct gather_file *o = gather_file_of(f);
    int len = o->len;
    o->len = 0;
    return len > 0 ? wrapped(f)->pMethods->xWrite(wrapped(f), o->waiting, len, o->at) : SQLITE_OK;
}

static int gather_close(sqlite3_file *f)
{
    int rc = gather_flush(f), closed = wrapped(f)->pMethods->xClose(wrapped(f));
    free(gather_file_of(f)->waiting);
    return rc != SQLITE_OK ? rc : closed;
}

static int gather_read(sqlite3_file *f, void *p, int n, sqlite3_int64 at)
{
    int rc = gather_flush(f);
    return rc == SQLITE_OK ? wrapped(f)->pMethods->xRead(wrapped(f), p, n, at) : rc;
}

static int gather_write(sqlite3_file *f, const void *p, int n, sqlite3_int64 at)
{
    struct gather_file *o = gather_file_of(f);
    o->is_synced = false;
    int rc = o->len > 0 && (at != o->at + o->len || n > ROOM - o->len) ? gather_flush(f) : SQLITE_OK;
    if (rc != SQLITE_OK) return rc;
    if (n > ROOM / 2) return wrapped(f)->pMethods->xWrite(wrapped(f), p, n, at);
    if (!o->waiting) o->waiting = xmalloc(ROOM);
    if (o->len == 0) o->at = at;
    assert(at == o->at + o->len && n <= ROOM - o->len); /* gather_flush() has written the rest */
    memcpy(o->waiting + o->len, p, (size_t)n);
    o->len += n;
    return SQLITE_OK;
}

static int gather_truncate(sqlite3_file *f, sqlite3_int64 size)
{
    gather_file_of(f)->is_synced = false;
    int rc = gather_flush(f);
    return rc == SQLITE_OK ? wrapped(f)->pMethods->xTruncate(wrapped(f), size) : rc;
}

static int gather_sync(sqlite3_file *f, int flags)
{
    struct gather_file *o = gather_file_of(f);
    if (o->is_synced) return SQLITE_OK;

    int rc = gather_flush(f);
    if (rc == SQLITE_OK) rc = wrapped(f)->pMethods->xSync(wrapped(f), flags);
    o->is_synced = rc == SQLITE_OK;
    return rc;
}

static int gather_size(sqlite3_file *f, sqlite3_int64 *size)
{
    int rc = gather_flush(f);
    return rc == SQLITE_OK ? wrapped(f)->pMethods->xFileSize(wrapped(f), size) : rc;
}

/* Only the write-ahead log is buffered. All other files use the underlying VFS directly. */
static int vfs_open(sqlite3_vfs *v, const char *path, sqlite3_file *file, int flags, int *out_flags)
{
    static const sqlite3_io_methods methods = {.iVersion = 1,
                                               .xClose = gather_close,
                                               .xRead = gather_read,
                                               .xWrite = gather_write,
                                               .xTruncate = gather_truncate,
                                               .xSync = gather_sync,
                                               .xFileSize = gather_size,
                                               .xLock = wrapped_lock,
                                               .xUnlock = wrapped_unlock,
                                               .xCheckReservedLock = wrapped_check_lock,
                                               .xFileControl = wrapped_control,
                                               .xSectorSize = wrapped_sector_size,
                                               .xDeviceCharacteristics = wrapped_device};
    sqlite3_vfs *next = ((struct gather_vfs *)(void *)v)->below;
    if (!(flags & SQLITE_OPEN_WAL)) return next->xOpen(next, path, file, flags, out_flags);
    *gather_file_of(file) = (struct gather_file){.base.below = (sqlite3_file *)(void *)(gather_file_of(file) + 1)};
    int rc = next->xOpen(next, path, wrapped(file), flags, out_flags);
    if (wrapped(file)->pMethods) file->pMethods = &methods;
    return rc;
}

/* There is one VFS for each possible underlying VFS. Functions that do not concern files are those of the underlying
 * VFS. */
const char *gather_vfs(void)
{
    static struct gather_vfs all[2];
    struct gather_vfs *g = &all[disk_vfs() != NULL];
    if (g->below) return g->vfs.zName;
    g->below = sqlite3_vfs_find(disk_vfs());
    g->vfs = *g->below;
    g->vfs.pNext = NULL;
    g->vfs.zName = g == all ? "gather" : "gather-fault";
    g->vfs.szOsFile += (int)sizeof(struct gather_file);
    g->vfs.xOpen = vfs_open;
    return sqlite3_vfs_register(&g->vfs, 0) == SQLITE_OK ? g->vfs.zName : disk_vfs();
}
