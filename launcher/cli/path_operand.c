/* Reports an invalid path as a usage error. */
#include "launcher/cli/path_operand.h"

#include <stdlib.h>

bool operand_is_path(const struct command *c, const char *path, enum path_use use)
{
    char *why = typed_path_check(path, use);
    if (!why) return true;

    command_usage(c, "%s", why);
    free(why);
    return false;
}
