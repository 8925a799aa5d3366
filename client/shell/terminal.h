/* Safe output of untrusted text. On a terminal and on standard error, control characters are escaped (see base/text/utf8.h).
 * Standard output to a file or a pipe is not changed, because programs read it. */
#ifndef CLIENT_TERMINAL_H
#define CLIENT_TERMINAL_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Returns true if text for this stream is escaped. */
bool terminal_is(FILE *to);

/* Print data, whose lines stay as they are. */
void terminal_write(FILE *to, const void *text, size_t len);
void terminal_print(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));
void terminal_vprint(FILE *to, const char *format, va_list args);
/* Prints lines for people, which are fitted into a terminal (os/screen.h). */
void terminal_text(FILE *to, const void *text, size_t len);
/* Does the same for one line. Line feeds inside the text are escaped, so that untrusted text cannot add lines.
 * Use it for messages. */
void terminal_line(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));
void terminal_vline(FILE *to, const char *format, va_list args);

#endif
