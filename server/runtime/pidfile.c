/* The pid file. */
#include "runtime/pidfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/deployment.h"
#include "os/files/folder.h"
#include "store/server_files.h"

static const struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

char *pidfile_path(const char *data_dir)
{
    const char *set = getenv(PIDFILE_VARIABLE);
    return set && *set != '\0' ? xstrdup(set) : xasprintf("%s/" PID_FILE, data_dir);
}

int pidfile_take(const char *path)
{
    char *folder = xstrdup(path), *slash = strrchr(folder, '/');
    if (slash) *slash = '\0';
    if (slash) folder_create(folder);
    free(folder);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0) return -1;
    struct flock lock = whole;
    char text[16];
    int n = snprintf(text, sizeof text, "%ld", (long)getpid());
    /* The file is truncated after writing, because truncating it first would need a new disk block, which fails on a
     * full disk. */
    if (fcntl(fd, F_SETLK, &lock) == 0 && write(fd, text, (size_t)n) == n && ftruncate(fd, n) == 0) return fd;
    int e = errno;
    close(fd);
    errno = e;
    return -1;
}

void pidfile_drop(const char *path, int fd)
{
    unlink(path);
    close(fd);
}

pid_t pidfile_holder(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return 0;
    struct flock lock = whole;
    int rc = fcntl(fd, F_GETLK, &lock);
    close(fd);
    if (rc == 0 && lock.l_type != F_UNLCK) return lock.l_pid;
    errno = ESRCH;
    return 0;
}
