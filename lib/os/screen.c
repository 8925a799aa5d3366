/* Measures a terminal, and prints text that fits into it. */
#include "os/screen.h"

#include <stdarg.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/text/fit.h"
#include "base/xalloc.h"

size_t screen_width(FILE *stream)
{
    enum { USUAL_COLUMNS = 80 };
    if (!isatty(fileno(stream))) return 0;
    struct winsize size = {0};
    return ioctl(fileno(stream), TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : USUAL_COLUMNS;
}

void screen_write(FILE *to, const void *text, size_t len)
{
    struct bytes fitted = {0};
    fit_text(&fitted, slice_of(text, len), screen_width(to));
    if (fitted.len > 0) fwrite(fitted.data, 1, fitted.len, to);
    bytes_free(&fitted);
}

void screen_print(FILE *to, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = xvasprintf(format, args);
    va_end(args);

    screen_write(to, text, strlen(text));
    free(text);
}
