/* Locks the data folders of servers, and then deletes or moves the servers' files. */
#include "launcher/cluster/setup/data_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/system/inside.h"
#include "os/files/lock.h"
#include "store/dir.h"
#include "store/server_files.h"

/* --- locks --- */

/* Returns -1 with ENOENT if no server has ever used the folder. */
static int open_lock(const char *folder, const char *name)
{
    char *path = xasprintf("%s/%s", folder, name);
    /* NFS grants an exclusive lock only for writing. The file of another user's server may be read-only. */
    int fd = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT) fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    int error = errno;
    free(path);
    errno = error;
    return fd;
}

static bool is_among(const struct data_locks *l, int fd)
{
    struct stat st, held;
    if (fstat(fd, &st) != 0) return false;
    for (size_t i = 0; i < l->n; i++)
        if (fstat(l->fds[i], &held) == 0 && held.st_dev == st.st_dev && held.st_ino == st.st_ino) return true;
    return false;
}

static int lock_one(struct data_locks *l, const char *folder, const char *name, char **why)
{
    int fd = open_lock(folder, name);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR)) return 0;
    if (fd < 0) return dir_failed(why, errno, "nothing was deleted, because %s/%s cannot be locked", folder, name);
    if (is_among(l, fd)) {
        close(fd);
        return 0;
    }

    /* No server can run on a file system without locks, so other errors are ignored. */
    bool is_used = !lock_exclusively(fd) && errno == EWOULDBLOCK;
    l->fds = xrealloc(l->fds, (l->n + 1) * sizeof *l->fds);
    l->fds[l->n++] = fd;
    if (!is_used) return 0;

    long pid = dir_server_pid(folder);
    if (pid == 0) return fail_with(why, "nothing was deleted, because a running server uses %s; stop it", folder);
    return fail_with(why, "nothing was deleted, because a running server uses %s; stop it first: kill %ld", folder,
                     pid);
}

int data_locks_take(struct data_locks *l, const char *folder, char **why)
{
    return lock_one(l, folder, "lock", why) == 0 ? lock_one(l, folder, VERSION_2, why) : -1;
}

void data_locks_release(struct data_locks *l)
{
    for (size_t i = 0; i < l->n; i++) close(l->fds[i]);
    free(l->fds);
    *l = (struct data_locks){0};
}

long data_folder_user(const char *path)
{
    int fd = open_lock(path, "lock");
    if (fd < 0) return 0;
    bool is_used = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    close(fd);
    if (!is_used) return 0;

    long pid = dir_server_pid(path);
    return pid ? pid : -1;
}

/* --- paths --- */

/* Returns the length of a path without each "/" and "/." at its end. */
static int plain_length(const char *path)
{
    int len = (int)strlen(path);
    while (len > 1 && (path[len - 1] == '/' || strncmp(path + len - 2, "/.", 2) == 0)) len--;
    return len;
}

static bool is_data_inside(const char *base, const char *path)
{
    char *inner = xasprintf("%s/" VERSION_2, path);
    char *folder = path_inside(base, path), *data = path_inside(base, inner);
    bool is_inside = folder && data;
    free(data);
    free(folder);
    free(inner);
    return is_inside;
}

bool data_folder_is_managed(const char *path)
{
    if (is_data_inside(".", path)) return true;

    struct made_record record = made_read(".");
    bool is_managed = made_is(&record, ".", MADE_DATA, path) && is_data_inside(path, ".");
    made_free(&record);
    return is_managed;
}

char *data_folder_previous(const char *path)
{
    int len = plain_length(path);
    return len == 1 && *path == '.' ? xstrdup("dataDir.previous") : xasprintf("%.*s.previous", len, path);
}

/* --- deleting and moving --- */

enum { FILES_OF_SERVER = FILES_ALL & ~FILES_ID };

int data_folders_delete(const char *const *paths, size_t n, char **why)
{
    struct data_locks l = {0};
    int result = 0;
    for (size_t i = 0; i < n && result == 0; i++) result = data_locks_take(&l, paths[i], why);
    for (size_t i = 0; i < n && result == 0; i++) result = server_files_delete(paths[i], FILES_OF_SERVER, why);
    data_locks_release(&l);
    return result;
}

int data_folders_move_aside(const char *const *paths, size_t n, char **why)
{
    char **previous = xcalloc(n, sizeof *previous);
    for (size_t i = 0; i < n; i++) previous[i] = data_folder_previous(paths[i]);

    struct data_locks l = {0};
    int result = 0;
    for (size_t i = 0; i < n && result == 0; i++) {
        result = data_locks_take(&l, paths[i], why);

        struct stat st;
        bool is_new = lstat(previous[i], &st) != 0 && errno == ENOENT && made_covers(".", previous[i]);
        if (result == 0 && !is_new && !data_folder_is_managed(previous[i]))
            result = fail_with(why, "%s leads out of the cluster's folder; move it away", previous[i]);
    }

    size_t moved = 0;
    if (result == 0) result = data_folders_delete((const char *const *)previous, n, why);
    for (size_t i = 0; i < n && result == 0; i++)
        result = server_files_move(paths[i], FILES_OF_SERVER, previous[i], &moved, why);
    data_locks_release(&l);

    for (size_t i = 0; i < n; i++) free(previous[i]);
    free(previous);
    return result;
}
