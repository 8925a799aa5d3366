/* Finds programs, and the shortest command that calls them. */
#include "launcher/system/program.h"

#include <libgen.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/system/platform.h"

static const char *called; /* argv[0] */

void program_begin(const char *argv0)
{
    called = argv0;
}

static bool is_same(const char *path, const char *other)
{
    struct stat a, b;
    return stat(path, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* Returns path if it is an executable file. If not, frees it and returns NULL. */
static char *executable(char *path)
{
    struct stat st;
    if (stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0) return path;
    free(path);
    return NULL;
}

/* Returns the path of a program in the folder that the user typed for this program, if it is the same file as target.
 * Returns NULL if not. The caller frees it. */
static char *as_typed(const char *name, const char *target)
{
    const char *slash = called ? strrchr(called, '/') : NULL;
    char *path = slash ? executable(xasprintf("%.*s/%s", (int)(slash - called), called, name)) : NULL;
    if (!path || is_same(path, target)) return path;
    free(path);
    return NULL;
}

char *program_call(const char *name)
{
    char *target = program_beside(name), *found = program_on_path(name), *typed = NULL;
    bool plain = !target || (found && is_same(found, target));
    if (!plain) typed = as_typed(name, target);
    struct bytes b = {0};
    put_word(&b, plain ? name : typed ? typed : target);
    free(target);
    free(found);
    free(typed);
    return bytes_text(&b);
}

char *program_at(const char *path)
{
    return executable(xstrdup(path));
}

char *program_beside(const char *name)
{
    char *own = platform_own_path(), *slash = own ? strrchr(own, '/') : NULL;
    char *path = slash ? executable(xasprintf("%.*s/%s", (int)(slash - own), own, name)) : NULL;
    free(own);
    return path;
}

char *program_on_path(const char *name)
{
    const char *path = getenv("PATH");
    char *copy = xstrdup(path ? path : ""), *rest = copy, *found = NULL;
    for (char *dir; !found && (dir = strsep(&rest, ":"));)
        found = executable(xasprintf("%s/%s", *dir ? dir : ".", name));
    free(copy);
    return found;
}

/* Returns the absolute path, which the caller frees. Keeps the file name even if it is a symbolic link, because a
 * program can depend on the name by which it is called. */
static char *absolute(const char *path)
{
    const char *slash = strrchr(path, '/');
    char *named = slash ? xasprintf("%.*s/", (int)(slash - path), path) : xstrdup("."), *folder = realpath(named, NULL);
    char *whole = folder ? xasprintf("%s/%s", folder, slash ? slash + 1 : path) : NULL;
    free(named);
    free(folder);
    return whole;
}

char *program_zkserver(char **why)
{
    const char *set = getenv("PSEUDO_CLUSTER_ZKSERVER");
    char *found = set && *set ? program_at(set) : program_beside("zkserver");
    if (!found && !(set && *set)) found = program_on_path("zkserver");
    char *whole = found ? absolute(found) : NULL;
    free(found);
    if (!whole)
        *why = set && *set ? xasprintf("PSEUDO_CLUSTER_ZKSERVER is %s, which cannot be executed", set)
                           : xstrdup("cannot find zkserver in the folder of pseudo-cluster or on PATH; build it, or "
                                     "set PSEUDO_CLUSTER_ZKSERVER to its path");
    return whole;
}

static void append_to_path(const char *folder)
{
    /* PATH cannot quote its separator. */
    if (strchr(folder, ':')) return;

    /* Without PATH, programs search the default folders of the system, and they must still do so. */
    char system_path[256] = "";
    confstr(_CS_PATH, system_path, sizeof system_path);
    const char *before = getenv("PATH");

    char *path = xasprintf("%s:%s", before ? before : system_path, folder);
    setenv("PATH", path, 1);
    free(path);
}

void program_export_own(void)
{
    char *own = platform_own_path();
    setenv("PSEUDO_CLUSTER", own ? own : "pseudo-cluster", 1);
    if (own) append_to_path(dirname(own));
    free(own);
}
