/* The calls of the system that the store makes without SQLite. */
#include "tests/sim/store/system.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "os/files/folder.h"
#include "os/files/mapped.h"
#include "tests/sim/store/process.h"

enum { PIPE_FD = DESCRIPTORS_MAX };

/* Converts an error number to the result of a system call. */
static int result_of(int error)
{
    if (error != 0) errno = error;
    return error == 0 ? 0 : -1;
}

/* --- descriptors --- */

/* Returns NULL with errno for a descriptor that is not open. */
static struct descriptor *descriptor_of(int fd)
{
    if (fd >= 0 && fd < DESCRIPTORS_MAX && current->descriptors[fd].inode) return &current->descriptors[fd];
    errno = EBADF;
    return NULL;
}

int sim_open(const char *path, int flags, ...)
{
    if (process_call(flags & O_CREAT ? CALL_NAME : CALL_READ) != 0) return -1;
    if (flags & O_CREAT) fs_create(current->fs, path, false);
    struct inode *inode = fs_find(current->fs, path);
    if (!inode) return result_of(ENOENT);
    assert(!inode_target(inode)); /* the store does not depend on its links */
    if (flags & O_TRUNC) inode_truncate(inode, 0);

    int fd = 0;
    while (fd < DESCRIPTORS_MAX && current->descriptors[fd].inode) fd++;
    assert(fd < DESCRIPTORS_MAX); /* the store leaks descriptors */
    current->descriptors[fd] = (struct descriptor){.inode = inode_open(inode)};
    return fd;
}

int sim_close(int fd)
{
    if (fd == PIPE_FD) return 0;
    struct descriptor *d = descriptor_of(fd);
    assert(d);
    inode_close(d->inode);
    d->inode = NULL;
    return 0;
}

ssize_t sim_pread(int fd, void *to, size_t len, off_t at)
{
    const struct descriptor *d = descriptor_of(fd);
    if (!d || process_call(CALL_READ) != 0) return -1;
    return (ssize_t)inode_read(d->inode, to, len, (size_t)at);
}

ssize_t sim_pwrite(int fd, const void *from, size_t len, off_t at)
{
    const struct descriptor *d = descriptor_of(fd);
    return d && process_write(d->inode, from, len, (size_t)at) == 0 ? (ssize_t)len : -1;
}

ssize_t sim_read(int fd, void *to, size_t len)
{
    if (fd == PIPE_FD) return result_of(EAGAIN);
    struct descriptor *d = descriptor_of(fd);
    ssize_t n = d ? sim_pread(fd, to, len, (off_t)d->offset) : -1;
    if (n > 0) d->offset += (size_t)n;
    return n;
}

ssize_t sim_write(int fd, const void *from, size_t len)
{
    if (fd == PIPE_FD) {
        process_wake();
        return (ssize_t)len;
    }
    struct descriptor *d = descriptor_of(fd);
    ssize_t n = d ? sim_pwrite(fd, from, len, (off_t)d->offset) : -1;
    if (n > 0) d->offset += (size_t)n;
    return n;
}

int sim_ftruncate(int fd, off_t size)
{
    const struct descriptor *d = descriptor_of(fd);
    if (!d || process_call(CALL_WRITE) != 0) return -1;
    inode_truncate(d->inode, (size_t)size);
    return 0;
}

int sim_fsync(int fd)
{
    const struct descriptor *d = descriptor_of(fd);
    return d ? result_of(process_sync(d->inode)) : -1;
}

static int describe(const struct inode *inode, struct stat *st)
{
    if (!inode) return result_of(ENOENT);
    *st = (struct stat){.st_ino = inode_number(inode),
                        .st_uid = geteuid(),
                        .st_mode = inode_is_folder(inode) ? S_IFDIR : S_IFREG,
                        .st_size = (off_t)inode_size(inode)};
    if (inode_target(inode)) st->st_mode = S_IFLNK;
    return 0;
}

int sim_fstat(int fd, struct stat *st)
{
    const struct descriptor *d = descriptor_of(fd);
    return d && process_call(CALL_READ) == 0 ? describe(d->inode, st) : -1;
}

/* No other process uses the files. */
int sim_flock(int fd, int operation)
{
    (void)operation;
    return descriptor_of(fd) ? 0 : -1;
}

/* Replaces the function of lib/os. */
bool file_is_mappable(int fd)
{
    return descriptor_of(fd) != NULL;
}

int sim_fcntl(int fd, int command, ...)
{
    if (command == F_GETLK) {
        va_list ap;
        va_start(ap, command);
        va_arg(ap, struct flock *)->l_type = F_UNLCK;
        va_end(ap);
        return 0;
    }
    assert(fd == PIPE_FD && (command == F_SETFL || command == F_SETFD));
    return 0;
}

int sim_pipe(int fds[2])
{
    fds[0] = fds[1] = PIPE_FD;
    return 0;
}

/* --- names --- */

int sim_lstat(const char *path, struct stat *st)
{
    return process_call(CALL_READ) == 0 ? describe(fs_find(current->fs, path), st) : -1;
}

int sim_stat(const char *path, struct stat *st)
{
    const struct inode *inode = fs_find(current->fs, path);
    if (!inode || !inode_target(inode)) return sim_lstat(path, st);

    char *target = xasprintf("%.*s/%s", (int)(strrchr(path, '/') - path), path, inode_target(inode));
    int error = sim_lstat(target, st) == 0 ? 0 : errno;
    free(target);
    return result_of(error);
}

/* A simulated disk is full without a warning, like one with a quota. */
int sim_statvfs(const char *path, struct statvfs *disk)
{
    *disk = (struct statvfs){.f_frsize = 4096, .f_bavail = 1 << 20};
    return sim_access(path, F_OK);
}

int sim_symlink(const char *target, const char *path)
{
    if (current->lacks_symlinks) return result_of(EPERM);
    return process_call(CALL_NAME) == 0 ? result_of(fs_symlink(current->fs, target, path)) : -1;
}

ssize_t sim_readlink(const char *path, char *to, size_t size)
{
    if (process_call(CALL_READ) != 0) return -1;
    const struct inode *inode = fs_find(current->fs, path);
    if (!inode || !inode_target(inode)) return result_of(inode ? EINVAL : ENOENT);
    return snprintf(to, size, "%s", inode_target(inode));
}

int sim_rmdir(const char *path)
{
    const struct inode *folder = fs_find(current->fs, path);
    return folder && inode_name(folder, 0) ? result_of(ENOTEMPTY) : sim_unlink(path);
}

int sim_access(const char *path, int mode)
{
    (void)mode;
    struct stat st;
    return sim_stat(path, &st);
}

int sim_utimensat(int dir, const char *path, const struct timespec *times, int flags)
{
    (void)times;
    (void)flags;
    assert(dir == AT_FDCWD);
    return sim_access(path, F_OK);
}

int sim_mkdir(const char *path, mode_t mode)
{
    (void)mode;
    return process_call(CALL_NAME) == 0 ? result_of(fs_create(current->fs, path, true)) : -1;
}

int sim_link(const char *from, const char *to)
{
    if (current->lacks_hard_links) return result_of(EXDEV);
    return process_call(CALL_NAME) == 0 ? result_of(fs_link(current->fs, from, to)) : -1;
}

int sim_rename(const char *from, const char *to)
{
    return process_call(CALL_NAME) == 0 ? result_of(fs_rename(current->fs, from, to)) : -1;
}

int sim_unlink(const char *path)
{
    return process_call(CALL_NAME) == 0 ? result_of(fs_unlink(current->fs, path)) : -1;
}

/* This function and the next one replace those of lib/os. */
struct folder_list folder_list(const char *path)
{
    struct folder_list l = {.error = process_call(CALL_LIST)};
    const struct inode *folder = l.error == 0 ? fs_find(current->fs, path) : NULL;
    if (l.error == 0 && !folder) l.error = ENOENT;

    while (folder && inode_name(folder, l.n)) l.n++;
    l.names = xcalloc(l.n + 1, sizeof *l.names);
    for (size_t i = 0; i < l.n; i++) l.names[i] = xstrdup(inode_name(folder, i));
    return l;
}

void folder_list_free(struct folder_list *l)
{
    for (size_t i = 0; i < l->n; i++) free(l->names[i]);
    free(l->names);
    *l = (struct folder_list){0};
}

/* --- the process --- */

int sim_clock_gettime(clockid_t clock, struct timespec *t)
{
    (void)clock;
    int64_t now = current->server->world->now;
    *t = (struct timespec){.tv_sec = now / SECONDS(1), .tv_nsec = now % SECONDS(1) * 1000};
    return 0;
}

pid_t sim_getpid(void)
{
    return (pid_t)current->server->sid;
}

void sim_exit(int code)
{
    (void)code; /* server_fail() has recorded it */
    current->dead = true;
}

int sim_fprintf(FILE *stream, const char *format, ...)
{
    assert(stream == stderr);
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    trace_server(current->server, "prints %.*s", (int)strcspn(text, "\n"), text);
    free(text);
    return 0;
}
