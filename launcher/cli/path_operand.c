/* Reports an invalid path as a usage error. */
#include "launcher/cli/path_operand.h"

#include <stdlib.h>
#include <string.h>

#include "launcher/terminal/typed_path.h"

bool operand_is_path(const struct command *c, const char *path)
{
    if (*path == '/') return true;

    char *why = typed_path_check(path, PATH_OF_ZNODE);
    command_usage(c, "%s", why);
    free(why);
    return false;
}

bool operand_take_subtree(const struct command *c, char *path)
{
    if (!operand_is_path(c, path)) return false;

    for (size_t len = strlen(path); len > 1 && path[len - 1] == '/'; len--) path[len - 1] = '\0';
    return true;
}
