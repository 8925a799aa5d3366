/* Resolves paths that may not exist yet, and compares them. */
#include "launcher/system/inside.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/xalloc.h"

/* Enters one component of a path. Frees `at`, and returns the next path, or NULL if it cannot be resolved. */
static char *enter(char *at, const char *name)
{
    if (!*name || strcmp(name, ".") == 0) return at;
    if (strcmp(name, "..") == 0) {
        char *slash = strrchr(at, '/');
        slash[slash == at] = '\0';
        return at;
    }

    char *next = xasprintf("%s/%s", strcmp(at, "/") == 0 ? "" : at, name);
    free(at);

    struct stat st;
    int error = lstat(next, &st) == 0 ? 0 : errno;
    bool is_missing = error == ENOENT || error == ENOTDIR;
    if (is_missing || (!error && !S_ISLNK(st.st_mode))) return next;

    char *target = realpath(next, NULL);
    free(next);
    return target;
}

/* Returns the real path, or NULL. A relative path begins in the real folder `from`. */
static char *resolve(const char *from, const char *path)
{
    char *at = xstrdup(*path == '/' ? "/" : from), *components = xstrdup(path), *rest = components;
    while (at && rest) at = enter(at, strsep(&rest, "/"));
    free(components);
    return at;
}

char *path_resolved(const char *folder, const char *path)
{
    char *top = *folder == '/' ? resolve("/", folder) : realpath(folder, NULL);
    char *real = top ? resolve(top, path) : NULL, *name = NULL;

    if (real && strcmp(real, top) == 0) {
        name = xstrdup(".");
    } else if (real) {
        size_t len = strcmp(top, "/") == 0 ? 0 : strlen(top);
        bool is_inside = strncmp(real, top, len) == 0 && real[len] == '/';
        name = xstrdup(is_inside ? real + len + 1 : real);
    }

    free(real);
    free(top);
    return name;
}

char *path_inside(const char *folder, const char *path)
{
    char *name = path_resolved(folder, path);
    if (!name || *name != '/') return name;
    free(name);
    return NULL;
}
