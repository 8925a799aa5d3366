/* Adapts text to the width of standard output. */
#include "launcher/terminal/width.h"

#include "base/text/fit.h"
#include "launcher/terminal/wrap.h"
#include "os/screen.h"

size_t width_of_output(void)
{
    return screen_width(stdout);
}

void put_wrapped_advice(struct bytes *b, const char *text, int at, int indent)
{
    if (width_of_output() > 0 && fit_has_command(text))
        bytes_printf(b, "%s\n", text);
    else
        put_wrapped(b, text, at, indent);
}
