/* Sorted numbers and intervals. */
#include "launcher/tools/torture/verdict/spans.h"

#include <stdlib.h>

#include "base/xalloc.h"

void *room_for_next(void *list, size_t n, size_t size)
{
    /* The list doubles whenever its length is a power of two. */
    if (n & (n - 1)) return list;
    return xrealloc(list, (n ? 2 * n : 1) * size);
}

void sorted_add(struct sorted *s, int64_t number)
{
    s->at = room_for_next(s->at, s->n, sizeof *s->at);
    s->at[s->n++] = number;
}

static int ascending(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

void sorted_sort(struct sorted *s)
{
    if (s->n > 1) qsort(s->at, s->n, sizeof *s->at, ascending);
}

size_t sorted_upto(const struct sorted *s, int64_t most)
{
    size_t low = 0, high = s->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (s->at[middle] <= most)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

void spans_add(struct spans *s, struct span span)
{
    if (span.after >= span.until) return;
    sorted_add(&s->afters, span.after);
    sorted_add(&s->untils, span.until);
}

void spans_sort(struct spans *s)
{
    sorted_sort(&s->afters);
    sorted_sort(&s->untils);
}

void spans_free(struct spans *s)
{
    free(s->afters.at);
    free(s->untils.at);
}

size_t spans_count(const struct spans *s, struct span span)
{
    if (span.after >= span.until) return 0;
    return sorted_upto(&s->afters, span.until - 1) - sorted_upto(&s->untils, span.after);
}

struct span spans_trim(const struct spans *s, struct span span)
{
    size_t n = spans_count(s, span);
    if (n == 0) return (struct span){span.until, span.until};

    size_t first = sorted_upto(&s->untils, span.after);
    return (struct span){higher_of(span.after, s->afters.at[first]), lower_of(span.until, s->untils.at[first + n - 1])};
}
