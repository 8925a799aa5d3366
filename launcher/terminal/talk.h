/* The output of commands: text, JSON and errors. */
#ifndef LAUNCHER_TALK_H
#define LAUNCHER_TALK_H

#include <jansson.h>

#include "base/bytes.h"
#include "launcher/system/exits.h"
#include "launcher/terminal/failure.h"

/* Prints an error message to standard error, "pseudo-cluster: ...". Frees why and returns code. */
int talk_fail(int code, char *why);
/* Does the same for a failure, whose text and advice it frees. */
int talk_failure(struct failure *f);

/* Prints a warning to standard error, "pseudo-cluster COMMAND: warning: ...". command may be NULL. */
void talk_warning(const char *command, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* A program that runs the launcher, such as a fixture, sets this variable to "json". It then gets each warning as a
 * line {"warning":TEXT} on standard error, and needs to recognise no sentence. */
#define WARNINGS_VARIABLE "PSEUDO_CLUSTER_WARNINGS"
/* Prints that line and returns true if the variable is set. Otherwise the caller prints the warning in its own form. */
bool talk_mark_warning(const char *text);

/* Prints a note to standard error if a time is a number without a unit, other than 0. Call it where such a number means
 * milliseconds, because it means seconds in most options. Scripts read that stream, so only a terminal gets the note,
 * except for the option `outage`, in which users expect seconds. option is NULL for an operand. */
void talk_milliseconds(const char *time, const char *option);

/* Prints the notice about the start of servers in the last line of a response, and removes it from the line. */
void talk_notice(json_t *end);
/* Returns the exit code of the last line of a response. Prints its notice and its error message, if any, and frees the
 * line. NULL means that the supervisor has exited. */
int talk_end(json_t *end);

/* Prints a JSON value on one line. On a terminal, control characters in it are escaped, as also in talk_print()
 * (client/shell/terminal.h). */
void talk_json(const json_t *v);

/* Prints a text for people, and empties it. Its lines are fitted into a terminal (os/screen.h). */
void talk_print(struct bytes *text);
/* Does the same for users' data and for code, whose lines stay as they are. */
void talk_data(struct bytes *text);

#endif
