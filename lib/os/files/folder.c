/* Lists, creates and deletes folders. */
#include "os/files/folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"

/* --- listing --- */

static int by_name(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

struct folder_list folder_list_at_most(const char *path, size_t most)
{
    size_t cap = 16;
    struct folder_list l = {.names = xcalloc(cap, sizeof *l.names)};
    DIR *d = opendir(path);
    if (!d) {
        l.error = errno;
        return l;
    }

    /* readdir() returns NULL both at the end and after an error. Only errno distinguishes them. */
    for (const struct dirent *e; l.n <= most && (errno = 0, e = readdir(d));) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0) continue;
        if (l.n + 1 == cap) l.names = xrealloc(l.names, (cap *= 2) * sizeof *l.names);
        l.names[l.n++] = xstrdup(e->d_name);
    }
    l.error = l.n > most ? E2BIG : errno;
    closedir(d);

    /* A caller could take a part of the names for all of them. */
    while (l.error != 0 && l.n > 0) free(l.names[--l.n]);
    l.names[l.n] = NULL;
    qsort(l.names, l.n, sizeof *l.names, by_name);
    return l;
}

struct folder_list folder_list(const char *path)
{
    return folder_list_at_most(path, SIZE_MAX);
}

void folder_list_free(struct folder_list *l)
{
    for (size_t i = 0; i < l->n; i++) free(l->names[i]);
    free(l->names);
    *l = (struct folder_list){0};
}

/* --- creating --- */

/* Returns 0 if the folder exists afterwards, or else errno. */
static int create_one(const char *path, void (*created)(const char *path))
{
    if (mkdir(path, 0777) == 0) {
        if (created) created(path);
        return 0;
    }

    /* For an existing folder, some systems report EISDIR, EACCES or EROFS instead of EEXIST. */
    int error = errno;
    struct stat st;
    if (stat(path, &st) != 0) return error;
    return S_ISDIR(st.st_mode) ? 0 : ENOTDIR;
}

int folder_create_noting(const char *path, void (*created)(const char *path), char **failed)
{
    char *part = xstrdup(path);
    int error = 0;
    for (char *slash = part; error == 0 && slash;) {
        slash = *slash ? strchr(slash + 1, '/') : NULL;
        if (slash) *slash = '\0';
        error = create_one(part, created);
        if (slash && error == 0) *slash = '/';
    }

    if (error != 0 && failed) *failed = xstrdup(part);
    free(part);
    errno = error;
    return error == 0 ? 0 : -1;
}

int folder_create(const char *path)
{
    return folder_create_noting(path, NULL, NULL);
}

/* --- deleting --- */

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    return remove(path);
}

/* nftw() does not enter a folder that it cannot read, so such a folder needs its own walk. */
static int unlock_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
    bool is_unlocked = (type == FTW_D || type == FTW_DNR) && chmod(path, st->st_mode | S_IRWXU) == 0;
    if (is_unlocked && type == FTW_DNR && (st->st_mode & S_IRWXU) != S_IRWXU) nftw(path, unlock_one, 16, FTW_PHYS);
    (void)at;
    return 0;
}

bool remove_tree(const char *path)
{
    if (nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0) return true;
    nftw(path, unlock_one, 16, FTW_PHYS);
    return nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0 || errno == ENOENT;
}

/* Deletes an entry of a folder, and its content down to this depth. Each file and folder stays open, so that its space
 * is freed only when the process exits. */
static void remove_held(int folder, const char *name, unsigned char type, int depth)
{
    bool has_space = type == DT_DIR || type == DT_REG;
    int held = has_space ? openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;

    DIR *d = type == DT_DIR && held >= 0 && depth > 0 ? fdopendir(dup(held)) : NULL;
    for (const struct dirent *e; d && (e = readdir(d));) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0) continue;
        remove_held(held, e->d_name, e->d_type, depth - 1);
    }
    if (d) closedir(d);

    unlinkat(folder, name, type == DT_DIR ? AT_REMOVEDIR : 0);
}

bool remove_tree_leaving(const char *path)
{
    enum { DEPTH = 4 };
    remove_held(AT_FDCWD, path, DT_DIR, DEPTH);

    /* Entries remain if they are deeper, if too many files are open, or if the file system reports no types. */
    return remove_tree(path);
}

bool remove_folder_leaving(const char *path)
{
    int held = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    (void)held;
    return rmdir(path) == 0;
}
