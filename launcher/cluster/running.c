/* Maintains the list of the user's running clusters. */
#include "launcher/cluster/running.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/system/sandbox.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "os/files/lock.h"
#include "os/process/proc_folder.h"
#include "store/dir.h"

/* Folder of the list in the state folder. Names of clusters cannot begin with a dot. */
#define LIST ".running"
/* File in a cluster's folder, locked by the process that owns the folder. */
#define OWNER_PATH "run/owner"

enum { TRIES = 3 };

static FILE *open_note(const char *folder)
{
    struct cluster place = {.dir = (char *)folder};
    char *why = NULL, *path = xasprintf("%s/%ld", folder, (long)getpid());
    FILE *f = cluster_make_dir(&place, &why) == 0 ? fopen(path, "w") : NULL;
    free(why);
    free(path);
    return f;
}

/* A sandbox has no list, because its pids differ from those of the machine. */
static char *list_folder(void)
{
    return getenv(SANDBOX_VARIABLE) ? NULL : cluster_state_path(LIST);
}

void running_note(const struct cluster *c)
{
    char *folder = list_folder();
    FILE *f = NULL;
    /* Another supervisor that exits may be deleting the folder at this moment. */
    for (int i = 0; folder && !f && i < TRIES; i++) f = open_note(folder);
    if (f) fprintf(f, "%s\n", c->dir);
    if (f) fclose(f);
    free(folder);
}

void running_follow(struct cluster *c)
{
    /* The previous path is not freed, because the web server has borrowed it. */
    static char renamed[PATH_MAX];
    char here[PATH_MAX];
    if (dir_same(c->dir, ".") || !getcwd(here, sizeof here) || strcmp(here, c->dir) == 0) return;
    c->dir = strcpy(renamed, here);
    running_note(c);
}

/* Also deletes the folders that are empty afterwards. */
void running_remove(void)
{
    char *folder = list_folder(), *path = folder ? xasprintf("%s/%ld", folder, (long)getpid()) : NULL;
    if (path) unlink(path);
    if (folder && remove_folder_leaving(folder)) {
        *strrchr(folder, '/') = '\0';
        remove_folder_leaving(folder);
    }
    free(path);
    free(folder);
}

/* Returns true if a process holds the lock of this file in the folder. */
static bool is_held(const char *dir, const char *inside)
{
    char *path = xasprintf("%s/%s", dir, inside);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool held = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
    if (fd >= 0) close(fd);
    free(path);
    return held;
}

#define BESIDE_SUFFIX ".tmp"

char *running_create_beside(const char *folder)
{
    char *parent = xasprintf("%s" BESIDE_SUFFIX, folder), *path = xasprintf("%s/XXXXXX", parent);
    mode_t mode = geteuid() == 0 ? 0711 : 0700; /* only root can become another user */
    bool exists = mkdir(parent, 0700) == 0 && chmod(parent, mode) == 0;
    exists = exists && mkdtemp(path) && chmod(path, mode) == 0;
    free(parent);
    if (!exists) free(path);
    return exists ? path : NULL;
}

void running_keep_beside(const char *folder, const char *beside)
{
    char *inside = xasprintf("%s/tmp", folder);
    rename(beside, inside);
    free(inside);
}

void running_remove_beside(const char *folder)
{
    char *path = xasprintf("%s" BESIDE_SUFFIX, folder);
    struct stat st;
    if (lstat(path, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid == geteuid()) remove_tree(path);
    free(path);
}

void running_discard(const char *folder)
{
    running_remove_beside(folder);
    remove_tree(folder);
}

/* Deletes the folder of a killed supervisor if its owner has exited. Returns false if the owner is running, because it
 * deletes the folder itself. */
static bool sweep(const char *dir)
{
    char *path = xasprintf("%s/%s", dir, OWNER_PATH);
    bool owned = *dir == '/' && access(path, F_OK) == 0, held = owned && is_held(dir, OWNER_PATH);
    free(path);
    if (owned && !held) running_discard(dir);
    return !held;
}

/* Returns the folder of a supervisor, which the caller frees. Returns NULL if the supervisor was killed, and removes it
 * from the list. */
static char *read_folder(const char *list, const char *pid)
{
    char dir[PATH_MAX] = "", *path = xasprintf("%s/%s", list, pid);
    struct bytes note = {0};
    if (file_read(&note, path, sizeof dir) == 0) snprintf(dir, sizeof dir, "%s", bytes_text(&note));
    bytes_free(&note);
    size_t len = strlen(dir);
    if (len > 0 && dir[len - 1] == '\n') dir[len - 1] = '\0'; /* further line breaks belong to the name */

    /* The supervisor updates the list within a second of a rename. Linux has the new path at once. */
    char *link = xasprintf(PROC_FOLDER "/%s/cwd", pid);
    char *renamed = *dir && access(dir, F_OK) != 0 ? dir_link_target(link) : NULL;
    if (renamed && is_held(renamed, LOCK_PATH)) snprintf(dir, sizeof dir, "%s", renamed);
    free(renamed);
    free(link);

    bool gone = (kill((pid_t)strtol(pid, NULL, 10), 0) != 0 && errno == ESRCH) || !is_held(dir, LOCK_PATH);
    if (gone && sweep(dir)) unlink(path);
    free(path);
    return gone || !*dir ? NULL : xstrdup(dir);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

char **running_list(void)
{
    char *folder = list_folder();
    struct folder_list pids = folder ? folder_list(folder) : (struct folder_list){0};
    char **list = xcalloc(pids.n + 1, sizeof *list);
    size_t n = 0;
    for (size_t i = 0; i < pids.n; i++) {
        char *dir = strtol(pids.names[i], NULL, 10) > 1 ? read_folder(folder, pids.names[i]) : NULL;
        if (dir) list[n++] = dir;
    }
    folder_list_free(&pids);
    free(folder);

    qsort(list, n, sizeof *list, by_name);
    return list;
}

void running_free(char **list)
{
    for (char **p = list; *p; p++) free(*p);
    free(list);
}

/* Uses a lock instead of a pid, because the system can reuse the pid for another process. */
int running_own(const char *folder)
{
    char *path = xasprintf("%s/%s", folder, OWNER_PATH);
    made_open(folder);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) lock_exclusively(fd);
    free(path);
    return fd;
}

int running_open_owner(const char *folder)
{
    char *path = xasprintf("%s/%s", folder, OWNER_PATH);
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    free(path);
    return fd;
}

void running_release(const char *folder)
{
    char *path = xasprintf("%s/%s", folder, OWNER_PATH);
    unlink(path);
    free(path);
}
