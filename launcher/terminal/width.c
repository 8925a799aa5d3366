/* Measures the terminal. */
#include "launcher/terminal/width.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include "launcher/terminal/wrap.h"

size_t width_of_output(void)
{
    if (!isatty(STDOUT_FILENO)) return 0;
    struct winsize size = {0};
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : WRAP_COLUMNS;
}
