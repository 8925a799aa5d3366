/* A VFS for one connection, which replaces the paths of the database and of its write-ahead log. */
#include "store/sqlite/vfs_pair.h"

#include <stdio.h>

static int pair_full_path(sqlite3_vfs *vfs, const char *name, int size, char *to)
{
    (void)name;
    const struct db_pair *p = (const struct db_pair *)vfs;
    return p->below->xFullPathname(p->below, p->path, size, to);
}

static int pair_open(sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags, int *out_flags)
{
    const struct db_pair *p = (const struct db_pair *)vfs;
    if (!(flags & SQLITE_OPEN_WAL)) return p->below->xOpen(p->below, path, file, flags, out_flags);

    /* With SQLITE_OPEN_WAL, SQLite would derive the name of a database from the path. */
    return p->below->xOpen(p->below, p->wal, file, SQLITE_OPEN_READONLY | SQLITE_OPEN_SUBJOURNAL, out_flags);
}

static int pair_access(sqlite3_vfs *vfs, const char *path, int flags, int *exists)
{
    (void)flags;
    *exists = ((const struct db_pair *)vfs)->wal && sqlite3_strglob("*-wal", path) == 0;
    return SQLITE_OK;
}

static int pair_delete(sqlite3_vfs *vfs, const char *path, int syncs_folder)
{
    (void)vfs;
    (void)path;
    (void)syncs_folder;
    return SQLITE_OK;
}

const char *db_pair_protect(struct db_pair *p, const char *vfs)
{
    sqlite3_vfs *below = sqlite3_vfs_find(vfs);
    *p = (struct db_pair){.vfs = *below, .below = below};
    snprintf(p->name, sizeof p->name, "pair-%p", (void *)p);
    p->vfs.zName = p->name;
    p->vfs.xDelete = pair_delete;
    sqlite3_vfs_register(&p->vfs, 0);
    return p->name;
}

int db_pair_open(struct db_pair *p, const char *path, const char *wal)
{
    /* The simulator has a default VFS of its own, which has no locks. */
    db_pair_protect(p, sqlite3_strglob("unix*", sqlite3_vfs_find(NULL)->zName) == 0 ? "unix-none" : NULL);
    p->path = path;
    p->wal = wal;
    p->vfs.xFullPathname = pair_full_path;
    p->vfs.xOpen = pair_open;
    p->vfs.xAccess = pair_access;

    const char *uri = wal ? "file:pair" : "file:pair?immutable=1";
    int rc = sqlite3_open_v2(uri, &p->db, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, p->name);
    if (rc != SQLITE_OK) return rc;

    /* The query of a hostile view might never end. The exclusive mode keeps the index of the log in memory. */
    sqlite3_db_config(p->db, SQLITE_DBCONFIG_ENABLE_VIEW, 0, NULL);
    sqlite3_db_config(p->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    return sqlite3_exec(p->db, "PRAGMA locking_mode=EXCLUSIVE; PRAGMA cell_size_check=ON", NULL, NULL, NULL);
}

void db_pair_close(struct db_pair *p)
{
    sqlite3_close(p->db);
    sqlite3_vfs_unregister(&p->vfs);
}
