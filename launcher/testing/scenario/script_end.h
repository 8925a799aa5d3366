/* Names the command that has ended a failed script. bash and zsh report its place, and other shells only the name of
 * one of our functions. */
#ifndef LAUNCHER_SCRIPT_END_H
#define LAUNCHER_SCRIPT_END_H

#include "launcher/testing/scenario/script.h"

/* Appends the shell code that records the end. It uses the variables of script_prepare(). */
void script_end_put_traps(struct bytes *b, const struct script *s);

/* Returns a text such as "line 4: false" or "wait", which the caller frees; NULL if the shell has reported
 * nothing. */
char *script_end_read(const struct script *s, const char *folder);

#endif
