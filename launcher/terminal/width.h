/* Adapts text to the width of standard output. */
#ifndef LAUNCHER_WIDTH_H
#define LAUNCHER_WIDTH_H

#include <stddef.h>

#include "base/bytes.h"

/* Returns the number of columns of standard output, or 0 if it is no terminal. A terminal without a size has 80. */
size_t width_of_output(void);

/* Does the same as put_wrapped() for a paragraph that may contain a command. On a terminal, such a paragraph stays on
 * one line, so that talk_print() can separate the command. */
void put_wrapped_advice(struct bytes *b, const char *text, int at, int indent);

#endif
