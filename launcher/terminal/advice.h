/* Commands that a message suggests. Pure.
 *
 * A command is a list of arguments. It is printed so that a shell splits it into the same arguments, and `--json` has
 * the list itself in the field `commands`.
 *
 * `call` is the quoted beginning of the command: the program, with the options that select the cluster (cluster.h).
 * Each word of a format becomes one argument, whatever its conversions insert:
 *
 *   advice_new(call, "reset %s", "my save")    prints    pseudo-cluster --name x reset 'my save' */
#ifndef LAUNCHER_ADVICE_H
#define LAUNCHER_ADVICE_H

#include <jansson.h>
#include <stdarg.h>

#include "base/bytes.h"

/* One or more commands, to be run in order. It is empty if it is zero. */
struct advice {
    json_t *commands; /* arrays of strings */
    struct bytes text;
};

/* Returns one command, which the caller frees with advice_free(). */
struct advice advice_new(const char *call, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Does the same for arguments that put_word() has already quoted, such as an example of the help. */
struct advice advice_parse(const char *call, const char *quoted);
void advice_free(struct advice *a);

/* Adds a command that runs if the previous one succeeds. */
void advice_then(struct advice *a, const char *call, const char *format, ...) __attribute__((format(printf, 3, 4)));
void advice_vthen(struct advice *a, const char *call, const char *format, va_list ap)
    __attribute__((format(printf, 3, 0)));
/* Adds arguments to the last command. */
void advice_add(struct advice *a, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns the commands as one line for a shell. The text belongs to the advice. */
const char *advice_text(const struct advice *a);

/* Appends the line of the advice, and frees the advice. */
void advice_put(struct bytes *b, struct advice a);
/* Appends "LABEL: COMMAND" and a newline, and frees the advice. */
void advice_put_line(struct bytes *b, const char *label, struct advice a);
/* Returns "MESSAGE: COMMAND", which the caller frees. Frees the message and the advice. */
char *advice_after(char *message, struct advice a);

#endif
