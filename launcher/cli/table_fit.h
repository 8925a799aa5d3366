/* Lays out a table that is wider than the terminal. Pure. */
#ifndef LAUNCHER_TABLE_FIT_H
#define LAUNCHER_TABLE_FIT_H

#include "base/bytes.h"

/* Appends a table in lines of at most `width` columns. The first row has the headings, and the cells are printable.
 *
 * Cells with several words continue on further lines of their column. If that is not enough, the columns move closer
 * together. Finally, the columns on the right become a further table, which repeats the first column. */
void table_fit(struct bytes *out, const char *const *cells, size_t columns, size_t rows, size_t width);

#endif
