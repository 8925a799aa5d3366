/* Prints the logs of several servers side by side, for the terminal and for the web page. */
#ifndef LAUNCHER_LOG_COLUMNS_H
#define LAUNCHER_LOG_COLUMNS_H

#include "launcher/tools/data/log_range.h"
#include "launcher/znodes/log_merge.h"

/* Prints the transactions of the range, as a table with the snapshots or as lines of JSON. Returns an exit code.
 * If a log cannot be read, the function prints the other logs, and then the error. */
int log_columns_print(struct log_merge *m, struct log_range range, bool as_json);

/* Prints one line of JSON with the last `count` transactions of each log. launcher/page/scripts/log_rows.js reads it.
 */
void log_columns_print_ends(struct log_merge *m, size_t count);

#endif
