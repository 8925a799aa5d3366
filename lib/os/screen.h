/* Prints messages for people. On a terminal, they are fitted into its width (base/text/fit.h). A file or a pipe
 * receives them unchanged, because programs read them. */
#ifndef OS_SCREEN_H
#define OS_SCREEN_H

#include <stddef.h>
#include <stdio.h>

/* Returns the number of columns of a stream, or 0 if it is no terminal. A terminal without a size has 80. */
size_t screen_width(FILE *stream);

/* Print a text that begins at the beginning of a line. They do not escape control characters. */
void screen_write(FILE *to, const void *text, size_t len);
void screen_print(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
