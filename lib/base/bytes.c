/* A growable byte buffer. */
#include "base/bytes.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"

enum { KEEP_MAX = 64 * 1024, CAP_MIN = 256 };

uint8_t *bytes_reserve_tail(struct bytes *b, size_t n)
{
    if (b->head > 0) {
        memmove(b->data, b->data + b->head, b->len - b->head);
        b->len -= b->head;
        b->head = 0;
    }
    if (b->cap - b->len < n) {
        size_t cap = b->cap ? b->cap : CAP_MIN;
        while (cap - b->len < n) cap *= 2;
        b->data = xrealloc(b->data, cap);
        b->cap = cap;
    }
    return b->data + b->len;
}

void bytes_free(struct bytes *b)
{
    free(b->data);
    *b = (struct bytes){0};
}

void bytes_consume(struct bytes *b, size_t n)
{
    assert(n <= bytes_waiting(b));
    b->head += n;
    if (b->head < b->len) return;
    b->head = b->len = 0;
    if (b->cap > KEEP_MAX) bytes_free(b);
}

void bytes_printf(struct bytes *b, const char *format, ...)
{
    va_list ap, again;
    va_start(ap, format);
    va_copy(again, ap);
    char start[256]; /* most texts fit, and are then formatted only once */
    size_t len = (size_t)vsnprintf(start, sizeof start, format, ap);
    va_end(ap);

    char *room = (char *)bytes_room(b, len + 1);
    if (len < sizeof start)
        memcpy(room, start, len + 1);
    else
        vsnprintf(room, len + 1, format, again);
    va_end(again);
    b->len += len;
}
