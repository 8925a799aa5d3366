/* Names the command that has ended a failed script. bash and zsh report its place, and other shells only the name of
 * one of our functions. */
#ifndef LAUNCHER_SCRIPT_END_H
#define LAUNCHER_SCRIPT_END_H

#include "launcher/testing/scenario/script.h"

/* Appends the shell code that records the end. It uses the variables of script_prepare(). */
void script_end_put_traps(struct bytes *b, const struct script *s);

/* The text is for reports. It has no arguments of the command, because they can be secret. */
struct script_end {
    char *text;         /* such as "line 4: false", "line 4" or "wait"; NULL if the shell has reported nothing */
    bool has_assertion; /* the command is `assert`, or its line contains that word */
};

/* exit: the exit code of the script. The caller frees the text. */
[[nodiscard]] struct script_end script_end_read(const struct script *s, const char *folder, int exit);

#endif
