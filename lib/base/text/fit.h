/* Fits finished text into the width of a terminal, so that the terminal does not break a word. Pure. */
#ifndef BASE_FIT_H
#define BASE_FIT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

/* Appends the text in lines of at most `width` columns. A width of 0 appends it unchanged.
 *
 * - A long line is broken between words. It continues below its last column, or with an indentation. A number stays
 *   with its unit, and words in backquotes stay together.
 * - A command that follows a sentence and a colon gets its own line. It stays behind a short label such as "to fix:" if
 *   the line has room for both.
 * - A command never gets a newline. If it is longer than a line, blanks move its next word to the terminal's next row.
 * - A word that is longer than a line stays whole, and begins a line. So does the path after the label "folder". */
void fit_text(struct bytes *b, struct slice text, size_t width);

/* Returns true if fit_text() finds a command in this line. */
bool fit_has_command(const char *line);

/* Returns the number of bytes of the words at the beginning of a line that fit into `width` columns. */
size_t fit_beginning(const char *line, size_t width);

#endif
