/* A file system in memory that distinguishes the page cache from the disk. It follows the worst case that POSIX allows:
 *
 * - A write is durable only after a sync of its file. A power failure keeps any of the other sectors.
 * - A new, renamed or deleted name is durable only after a sync of its folder. A power failure undoes any number of the
 *   last changes of each folder. A rename is atomic.
 * - A failed sync behaves as on Linux. Its pages can still be read and later syncs succeed, but the disk never gets
 *   these pages. Source: Rebello et al., Can Applications Recover from fsync Failures?, USENIX ATC 2020.
 *
 * No operation here takes time or fails at random; process.h adds that. Paths are absolute. */
#ifndef SIM_STORE_FS_H
#define SIM_STORE_FS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/rnd.h"

struct fs;
/* A file or a folder. It exists as long as it has a name, or a power failure could restore one, or it is open. */
struct inode;

/* Returns a file system with an empty root folder. */
struct fs *fs_new(void);
/* No inode may be open. fs may be NULL. */
void fs_free(struct fs *fs);
/* Replaces the page cache with a state that the disk could have after a power failure. No inode may be open. */
void fs_lose_power(struct fs *fs, struct rnd *rnd);

/* --- names; the functions that return an int return 0 or an error number --- */

/* Returns the inode at a path, or NULL. It is valid until the next change of a name, unless it is opened. */
struct inode *fs_find(const struct fs *fs, const char *path);
/* Returns the folder that contains a path, or NULL. */
struct inode *fs_parent(const struct fs *fs, const char *path);
int fs_create(struct fs *fs, const char *path, bool is_folder);
int fs_link(struct fs *fs, const char *from, const char *to);
/* Creates a symbolic link. No function here follows one. */
int fs_symlink(struct fs *fs, const char *target, const char *path);
/* Both paths must be in the same folder. */
int fs_rename(struct fs *fs, const char *from, const char *to);
int fs_unlink(struct fs *fs, const char *path);
/* Returns a new open file without a name. */
struct inode *fs_temporary(struct fs *fs);

/* --- inodes --- */

struct inode *inode_open(struct inode *i);
/* i may be NULL. */
void inode_close(struct inode *i);
/* Returns the number of the inode. The number of a deleted one is used again. */
uint64_t inode_number(const struct inode *i);
bool inode_is_folder(const struct inode *i);
/* Returns the text of a symbolic link, or NULL for another inode. */
const char *inode_target(const struct inode *i);
/* Returns the name with this index in a folder, or NULL after the last one. */
const char *inode_name(const struct inode *folder, size_t index);

size_t inode_size(const struct inode *file);
/* Returns the number of bytes read, which is less than len at the end of the file. */
size_t inode_read(const struct inode *file, void *to, size_t len, size_t at);
void inode_write(struct inode *file, const void *from, size_t len, size_t at);
void inode_truncate(struct inode *file, size_t size);

/* Makes the content of a file or the names in a folder durable. */
void inode_sync(struct inode *i);
/* Loses the unsynced pages of a file. The changes of a folder stay unsynced. */
void inode_fail_sync(struct inode *i);

#endif
