/* Reads a history that another program has recorded, so that the checker of `torture` can verify it.
 * docs/tools/history.md describes the format. */
#ifndef LAUNCHER_HISTORY_READ_H
#define LAUNCHER_HISTORY_READ_H

#include "launcher/tools/torture/verdict/history.h"

/* Reads a file ("-": standard input) into *h, which the caller frees. On failure returns false, with nothing to free in
 * *h; *why is then an error message with the line and the fix, which the caller frees. */
bool history_read(struct client_history *h, const char *file, char **why);

#endif
