/* The times at which a file or a folder was created and modified. */
#ifndef LAUNCHER_BIRTH_H
#define LAUNCHER_BIRTH_H

#include <stdint.h>

/* Returns nanoseconds since 1970, or 0 if the file is missing or its file system stores no such time. A rename keeps
 * the time. The function does not follow a link at the end of the path. */
int64_t birth_ns(const char *path);
/* Returns the modification time in the same unit, or 0 if the path does not exist. */
int64_t modified_ns(const char *path);

#endif
