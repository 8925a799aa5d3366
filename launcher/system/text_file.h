/* Text files that users provide, in any encoding of Unicode. */
#ifndef LAUNCHER_TEXT_FILE_H
#define LAUNCHER_TEXT_FILE_H

#include "base/bytes.h"

/* Appends the content of a file ("-": standard input) as UTF-8. Removes a byte order mark and converts UTF-16. Returns
 * -1 if the file cannot be read, is too large or has another encoding; *why is then an error message with the line and
 * the fix, which the caller frees. */
int text_file_read(struct bytes *text, const char *file, char **why);

#endif
