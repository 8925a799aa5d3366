/* Safe output of untrusted text. */
#include "client/shell/terminal.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "os/screen.h"

bool terminal_is(FILE *to)
{
    static int output = -1; /* computed once, because this is called for each line */
    if (to != stdout) return true;
    if (output < 0) output = isatty(STDOUT_FILENO);
    return output;
}

void terminal_write(FILE *to, const void *text, size_t len)
{
    struct bytes b = {0};
    if (terminal_is(to)) {
        terminal_put(&b, text, len);
        text = b.data;
        len = b.len;
    }
    if (len > 0) fwrite(text, 1, len, to);
    bytes_free(&b);
}

void terminal_text(FILE *to, const void *text, size_t len)
{
    struct bytes b = {0};
    if (terminal_is(to))
        terminal_put(&b, text, len);
    else
        bytes_put(&b, text, len);
    screen_write(to, b.data, b.len);
    bytes_free(&b);
}

void terminal_print(FILE *to, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    terminal_vprint(to, format, args);
    va_end(args);
}

void terminal_vprint(FILE *to, const char *format, va_list args)
{
    if (!terminal_is(to)) {
        vfprintf(to, format, args);
        return;
    }
    char *text = xvasprintf(format, args);
    terminal_write(to, text, strlen(text));
    free(text);
}

void terminal_line(FILE *to, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    terminal_vline(to, format, args);
    va_end(args);
}

void terminal_vline(FILE *to, const char *format, va_list args)
{
    char *text = xvasprintf(format, args);
    struct bytes line = {0};
    line_put(&line, text, strlen(text));
    bytes_u8(&line, '\n');
    screen_write(to, line.data, line.len);
    bytes_free(&line);
    free(text);
}
