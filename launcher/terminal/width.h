/* Measures the terminal. */
#ifndef LAUNCHER_WIDTH_H
#define LAUNCHER_WIDTH_H

#include <stddef.h>

/* Returns the number of columns of standard output, or 0 if it is no terminal. A terminal without a size has 80. */
size_t width_of_output(void);

#endif
