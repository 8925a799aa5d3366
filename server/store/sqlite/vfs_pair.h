/* Reads a database together with a write-ahead log at any path. No file is created, changed or locked. */
#ifndef STORE_VFS_PAIR_H
#define STORE_VFS_PAIR_H

#include <sqlite3.h>

struct db_pair {
    sqlite3_vfs vfs; /* the first member, so that its methods find the pair */
    sqlite3_vfs *below;
    char name[32];
    const char *path, *wal;
    sqlite3 *db;
};

/* Opens p->db. wal is NULL if the database is read alone. The paths are borrowed, and *p must stay at its address.
 * Returns an SQLite result code. The caller calls db_pair_close(), also after a failure. */
int db_pair_open(struct db_pair *p, const char *path, const char *wal);
void db_pair_close(struct db_pair *p);

/* Registers a VFS that works like the one of this name, but deletes no file. SQLite deletes the write-ahead log of a
 * database that looks empty, even if it may only read. NULL names the default VFS. Returns the new name. The caller
 * calls db_pair_close() after it has closed its connection. */
const char *db_pair_protect(struct db_pair *p, const char *vfs);

#endif
