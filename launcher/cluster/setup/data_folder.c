/* Locks the data folders of servers, and then deletes or moves them. */
#include "launcher/cluster/setup/data_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/folder.h"
#include "os/files/lock.h"

struct locks {
    int *fds;
    size_t n;
};

/* Opens the file that dir_lock() creates. Returns -1 if no server has ever used the folder. */
static int open_lock(const char *folder)
{
    char *path = xasprintf("%s/lock", folder);
    /* NFS grants an exclusive lock only for writing. The file of another user's server may be read-only. */
    int fd = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && errno == EACCES) fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    free(path);
    return fd;
}

static long read_pid(int lock)
{
    char text[32] = "";
    long pid = pread(lock, text, sizeof text - 1, 0) > 0 ? strtol(text, NULL, 10) : 0;
    return pid > 0 ? pid : -1;
}

static bool is_among(const struct locks *l, int fd)
{
    struct stat st, held;
    if (fstat(fd, &st) != 0) return false;
    for (size_t i = 0; i < l->n; i++)
        if (fstat(l->fds[i], &held) == 0 && held.st_dev == st.st_dev && held.st_ino == st.st_ino) return true;
    return false;
}

static int lock_one(struct locks *l, const char *folder, char **why)
{
    int fd = open_lock(folder);
    if (fd < 0) return 0;

    /* No server can run on a file system without locks, so other errors are ignored. */
    bool is_used = !is_among(l, fd) && !lock_exclusively(fd) && errno == EWOULDBLOCK;
    l->fds = xrealloc(l->fds, (l->n + 1) * sizeof *l->fds);
    l->fds[l->n++] = fd;
    if (!is_used) return 0;

    long pid = read_pid(fd);
    if (pid < 0) return fail_with(why, "nothing was deleted, because a running server uses %s; stop it", folder);
    return fail_with(why, "nothing was deleted, because a running server uses %s; stop it first: kill %ld", folder,
                     pid);
}

/* Locks a folder and those below it. Like the deletion, it follows no symbolic link. */
static int lock_all(struct locks *l, const char *path, char **why)
{
    struct stat st;
    if (lstat(path, &st) != 0 || !S_ISDIR(st.st_mode)) return 0;

    int result = lock_one(l, path, why);
    struct folder_list entries = folder_list(path);
    for (size_t i = 0; i < entries.n && result == 0; i++) {
        char *below = xasprintf("%s/%s", path, entries.names[i]);
        result = lock_all(l, below, why);
        free(below);
    }
    folder_list_free(&entries);
    return result;
}

static void unlock_all(struct locks *l)
{
    for (size_t i = 0; i < l->n; i++) close(l->fds[i]);
    free(l->fds);
}

int data_folders_delete(const char *const *paths, size_t n, char **why)
{
    struct locks l = {0};
    int result = 0;
    for (size_t i = 0; i < n && result == 0; i++) result = lock_all(&l, paths[i], why);
    for (size_t i = 0; i < n && result == 0; i++)
        if (!remove_tree(paths[i]))
            result = fail_with(why, "cannot remove %s: %s; delete it manually", paths[i], strerror(errno));
    unlock_all(&l);
    return result;
}

int data_folder_move(const char *from, const char *to, char **why)
{
    struct locks l = {0};
    int result = lock_all(&l, from, why);
    if (result == 0) result = data_folders_delete(&to, 1, why);
    if (result == 0 && rename(from, to) != 0 && errno != ENOENT)
        result = fail_with(why, "cannot move %s to %s: %s", from, to, strerror(errno));
    unlock_all(&l);
    return result;
}

long data_folder_user(const char *path)
{
    int fd = open_lock(path);
    if (fd < 0) return 0;
    bool is_used = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    long pid = is_used ? read_pid(fd) : 0;
    close(fd);
    return pid;
}
