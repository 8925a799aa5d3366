/* Finds a library for LD_PRELOAD. */
#include "launcher/system/preload.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/platform.h"

char *preload_find(const char *name, const char *variable)
{
    static const char *const folders[] = {".", "../libexec/pseudo-cluster"};
    const char *set = getenv(variable);
    if (set && *set) return realpath(set, NULL);
    char *own = platform_own_path(), *slash = own ? strrchr(own, '/') : NULL, *found = NULL;
    for (size_t i = 0; slash && !found && i < sizeof folders / sizeof *folders; i++) {
        char *path = xasprintf("%.*s/%s/%s", (int)(slash - own), own, folders[i], name);
        found = realpath(path, NULL);
        free(path);
    }
    free(own);
    return found;
}
