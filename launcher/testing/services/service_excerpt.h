/* Selects the lines of a service's output that a failure shows. The excerpt is only for display. Pure. */
#ifndef LAUNCHER_SERVICE_EXCERPT_H
#define LAUNCHER_SERVICE_EXCERPT_H

#include "base/slice.h"

/* Returns the last lines, which the caller frees. If the last stack trace begins before them, its first lines and its
 * cause precede them, and a line in brackets counts each gap. Control characters are escaped, and the text is valid
 * UTF-8. It does not end with a line feed. */
char *service_excerpt(struct slice output);

#endif
