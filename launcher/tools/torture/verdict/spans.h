/* Sorted numbers and intervals. The checker searches them, so that its time grows with n log n. Pure. Each struct is
 * empty if it is zero. */
#ifndef LAUNCHER_SPANS_H
#define LAUNCHER_SPANS_H

#include <stddef.h>
#include <stdint.h>

/* Returns a list of n elements with room for one more. Only this function may have allocated the list. */
void *room_for_next(void *list, size_t n, size_t size);

struct sorted {
    int64_t *at; /* the owner frees it */
    size_t n;
};

/* Appends a number. Call sorted_sort() before a search, unless the numbers were added in ascending order. */
void sorted_add(struct sorted *s, int64_t number);
void sorted_sort(struct sorted *s);
/* Returns how many numbers are less than or equal to `most`. */
size_t sorted_upto(const struct sorted *s, int64_t most);

/* The numbers that are greater than `after` and at most `until`. */
struct span {
    int64_t after, until;
};

/* Spans that may overlap. */
struct spans {
    struct sorted afters, untils;
};

/* Appends a span unless it is empty. The order matters as for sorted_add(). */
void spans_add(struct spans *s, struct span span);
void spans_sort(struct spans *s);
void spans_free(struct spans *s);
/* Returns how many spans overlap `span`. */
size_t spans_count(const struct spans *s, struct span span);
/* Returns `span` without the numbers at both ends that no span contains. The result can be empty. The spans of s must
 * not overlap each other. */
struct span spans_trim(const struct spans *s, struct span span);

static inline int64_t lower_of(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t higher_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

#endif
