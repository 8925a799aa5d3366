/* The failure of a step, as one value. Pure.
 *
 * A function with the parameter `struct failure *f` returns true on success, and then leaves *f unchanged. Otherwise it
 * returns false, and *f describes the failure. It passes &f->text to a function with the parameter `char **why`. */
#ifndef LAUNCHER_FAILURE_H
#define LAUNCHER_FAILURE_H

#include "launcher/system/exits.h"
#include "launcher/terminal/advice.h"

struct failure {
    enum exit_code exit;
    char *text;           /* the cause and the place, in one line */
    struct advice advice; /* the command that continues the text; may be empty */
};

/* Returns a value without a text. Its exit code is EXIT_FAILED. */
struct failure failure_new(void);
/* Frees the text and the advice, so that the value equals failure_new(). */
void failure_clear(struct failure *f);

/* These return false, so that a step can return their result. The last one takes ownership of the advice. */
bool failure_set(struct failure *f, enum exit_code exit, const char *format, ...) __attribute__((format(printf, 3, 4)));
bool failure_set_exit(struct failure *f, enum exit_code exit);
bool failure_advise(struct failure *f, struct advice advice);

/* Removes the text and the advice, and returns them as one line, which the caller frees. The exit code stays. Returns
 * NULL if nothing has failed. */
char *failure_take_message(struct failure *f);

#endif
