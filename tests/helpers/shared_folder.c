/* A library for LD_PRELOAD that gives the folder $SHARED_FOLDER the limits of a folder that a virtual machine shares
 * with its host: no sockets, no shared memory maps, no change of modes, and no sync of a folder. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* The next definition of a function. A conversion from dlsym()'s pointer to data is not defined in ISO C. */
#define NEXT(type, name)                                                                                               \
    __typeof__(type) *next;                                                                                            \
    void *found = dlsym(RTLD_NEXT, name);                                                                              \
    memcpy(&next, &found, sizeof next)

static bool is_shared(const char *path)
{
    const char *folder = getenv("SHARED_FOLDER");
    char here[PATH_MAX] = "";
    const char *in = *path == '/' ? path : getcwd(here, sizeof here);
    return folder && in && strncmp(in, folder, strlen(folder)) == 0;
}

static bool is_shared_file(int fd)
{
    char link[32], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t n = readlink(link, path, sizeof path - 1);
    path[n > 0 ? n : 0] = '\0';
    return n > 0 && is_shared(path);
}

int bind(int fd, const struct sockaddr *a, socklen_t len)
{
    NEXT(int(int, const struct sockaddr *, socklen_t), "bind");
    const char *path = ((const struct sockaddr_un *)(const void *)a)->sun_path;
    errno = EPERM;
    return a->sa_family == AF_UNIX && *path != '\0' && is_shared(path) ? -1 : next(fd, a, len);
}

int chmod(const char *path, mode_t mode)
{
    NEXT(int(const char *, mode_t), "chmod");
    errno = EPERM;
    return is_shared(path) ? -1 : next(path, mode);
}

int fchmod(int fd, mode_t mode)
{
    NEXT(int(int, mode_t), "fchmod");
    errno = EPERM;
    return is_shared_file(fd) ? -1 : next(fd, mode);
}

int fsync(int fd)
{
    NEXT(int(int), "fsync");
    struct stat st;
    bool fails = fstat(fd, &st) == 0 && S_ISDIR(st.st_mode) && is_shared_file(fd);
    errno = EINVAL;
    return fails ? -1 : next(fd);
}

static void *map(const char *name, void *at, size_t len, int access, int flags, int fd, off_t from)
{
    NEXT(void *(void *, size_t, int, int, int, off_t), name);
    errno = ENODEV;
    if (flags & MAP_SHARED && access & PROT_WRITE && fd >= 0 && is_shared_file(fd)) return MAP_FAILED;
    return next(at, len, access, flags, fd, from);
}

void *mmap(void *at, size_t len, int access, int flags, int fd, off_t from)
{
    return map("mmap", at, len, access, flags, fd, from);
}

void *mmap64(void *at, size_t len, int access, int flags, int fd, off64_t from)
{
    return map("mmap64", at, len, access, flags, fd, from);
}
