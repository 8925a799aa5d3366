/* Checks an operand that is the path of a znode. */
#ifndef LAUNCHER_PATH_OPERAND_H
#define LAUNCHER_PATH_OPERAND_H

#include "launcher/cli/command.h"

/* Prints a usage error and returns false unless the path is absolute. The search for the znode, or the server, reports
 * any other mistake. */
bool operand_is_path(const struct command *c, const char *path);
/* Does the same for the top of a subtree, and removes the slashes at its end. */
bool operand_take_subtree(const struct command *c, char *path);

#endif
