/* The help that fits the screen. A terminal gets a short form, and a pipe or a file gets the complete help.
 *
 * The short form of a command needs no data of its own. It takes the paragraph "Examples" from the complete help, and
 * treats the options that these examples use as the most important ones. */
#ifndef LAUNCHER_HELP_SCREEN_H
#define LAUNCHER_HELP_SCREEN_H

#include "launcher/cli/command.h"

/* Prints the answer to --help or -h: of a command, or of the program if c is NULL. */
void help_screen_print(const struct command *c);

#endif
