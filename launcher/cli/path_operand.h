/* Checks an operand that is the path of a znode. */
#ifndef LAUNCHER_PATH_OPERAND_H
#define LAUNCHER_PATH_OPERAND_H

#include "launcher/cli/command.h"
#include "launcher/terminal/typed_path.h"

/* Prints a usage error and returns false if the path is invalid. */
bool operand_is_path(const struct command *c, const char *path, enum path_use use);

#endif
