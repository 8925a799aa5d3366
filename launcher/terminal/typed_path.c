/* Checks the path of a znode that the user has typed. */
#include "launcher/terminal/typed_path.h"

#include <string.h>

#include "base/xalloc.h"

char *typed_path_check(const char *path, enum path_use use)
{
    if (*path != '/') return xasprintf("the path '%s' must begin with '/'", path);
    if (!path[1]) return NULL;

    for (const char *slash = path; slash; slash = strchr(slash + 1, '/')) {
        const char *name = slash + 1;
        if (use == PATH_AS_PREFIX && !name[strspn(name, "/")]) break;

        const size_t len = strcspn(name, "/");
        if (len <= 2 && strspn(name, ".") == len)
            return xasprintf("no znode can have the path '%s', because one of its names is empty, '.' or '..'", path);
    }
    return NULL;
}
