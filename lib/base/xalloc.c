/* Memory allocation that ends the process on failure. */
#include "base/xalloc.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void *allocated_or_exit(void *p, size_t size)
{
    if (!p && size > 0) {
        fprintf(stderr,
                "out of memory: cannot allocate %zu bytes; increase the memory limit of this machine or cgroup\n",
                size);
        _Exit(1);
    }
    return p;
}

void *xmalloc(size_t size)
{
    return allocated_or_exit(malloc(size), size);
}

void *xcalloc(size_t count, size_t size)
{
    return allocated_or_exit(calloc(count, size), count * size);
}

void *xrealloc(void *old, size_t size)
{
    return allocated_or_exit(realloc(old, size), size);
}

void *xmemdup(const void *from, size_t size)
{
    void *to = xmalloc(size > 0 ? size : 1);
    if (size > 0) memcpy(to, from, size);
    return to;
}

char *xstrdup(const char *s)
{
    return xmemdup(s, strlen(s) + 1);
}

char *xvasprintf(const char *format, va_list ap)
{
    va_list again;
    va_copy(again, ap);
    char start[256]; /* most texts fit, and are then formatted only once */
    size_t len = (size_t)vsnprintf(start, sizeof start, format, ap);

    char *s = xmalloc(len + 1);
    if (len < sizeof start)
        memcpy(s, start, len + 1);
    else
        vsnprintf(s, len + 1, format, again);
    va_end(again);
    return s;
}

char *xasprintf(const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *s = xvasprintf(format, ap);
    va_end(ap);
    return s;
}

int fail_with(char **why, const char *format, ...)
{
    if (!why) return -1;
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    for (char *p = text; *p != '\0'; p++)
        if ((unsigned char)*p < ' ') *p = '?';
    free(*why);
    *why = text;
    return -1;
}
