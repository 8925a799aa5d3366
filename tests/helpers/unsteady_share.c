/* A library for LD_PRELOAD that imitates a network share which reconnects. While the file $SHARE_FAILS exists, stat()
 * fails with EIO. While the file $SHARE_RENUMBERS exists, all files have other inode numbers. stat() appends its path
 * to the file, so that a test can wait for the calls. If $SHARE_IS_FAT is set, stat() reports another number for a
 * file while it is empty. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { INODE_SHIFT = 10 * 1000 * 1000 };

/* Returns whether the file that the variable names exists. path may be NULL. */
static bool is_switched_on(const char *variable, const char *path)
{
    const char *name = getenv(variable);
    int fd = name ? open(name, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (fd < 0) return false;

    if (path) dprintf(fd, "%s\n", path);
    close(fd);
    return true;
}

int stat(const char *path, struct stat *st)
{
    if (is_switched_on("SHARE_FAILS", path)) {
        errno = EIO;
        return -1;
    }

    if (fstatat(AT_FDCWD, path, st, 0) != 0) return -1;
    if (is_switched_on("SHARE_RENUMBERS", path)) st->st_ino += INODE_SHIFT;
    if (getenv("SHARE_IS_FAT") && S_ISREG(st->st_mode) && st->st_size == 0) st->st_ino += INODE_SHIFT;
    return 0;
}

int fstat(int fd, struct stat *st)
{
    if (fstatat(fd, "", st, AT_EMPTY_PATH) != 0) return -1;
    if (is_switched_on("SHARE_RENUMBERS", NULL)) st->st_ino += INODE_SHIFT;
    return 0;
}
