/* The times at which a log has lines, and small functions that all steps of the analysis use. */
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/why/why.h"
#include "launcher/system/text.h"
#include "launcher/tools/postmortem/read/logs.h"

/* A shorter silence proves nothing, and is not stored. */
enum { GAP_US = 300000 };

void map_free_values(struct map *m)
{
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(m, &at));) free(slot->value);
    map_free(m);
}

void *array_room(void *array, size_t n, size_t element_size)
{
    return n & (n - 1) ? array : xrealloc(array, (n ? 2 * n : 1) * element_size);
}

void activity_add(struct log_activity *a, int64_t from_us, int64_t until_us)
{
    struct log_span *last = a->n ? &a->spans[a->n - 1] : NULL;
    if (last && from_us <= last->until_us + GAP_US && until_us >= last->from_us - GAP_US) {
        if (from_us < last->from_us) last->from_us = from_us;
        if (until_us > last->until_us) last->until_us = until_us;
        return;
    }
    a->spans = array_room(a->spans, a->n, sizeof *a->spans);
    a->spans[a->n++] = (struct log_span){from_us, until_us};
}

void activity_free(struct log_activity *a)
{
    free(a->spans);
    *a = (struct log_activity){0};
}

static int compare_spans(const void *a, const void *b)
{
    const struct log_span *x = a, *y = b;
    return (x->from_us > y->from_us) - (x->from_us < y->from_us);
}

void activity_sort(struct log_activity *a)
{
    struct log_activity sorted = {0};
    if (a->n) qsort(a->spans, a->n, sizeof *a->spans, compare_spans);
    for (size_t i = 0; i < a->n; i++) activity_add(&sorted, a->spans[i].from_us, a->spans[i].until_us);
    free(a->spans);
    *a = sorted;
}

/* Returns the index of the first interval that has not ended before this time. */
static size_t span_at(const struct log_activity *a, int64_t at_us)
{
    size_t low = 0, high = a->n;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (a->spans[middle].until_us < at_us)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

int64_t activity_next(const struct log_activity *a, int64_t at_us)
{
    size_t i = span_at(a, at_us);
    return i == a->n ? FOREVER : a->spans[i].from_us > at_us ? a->spans[i].from_us : at_us;
}

int64_t activity_last(const struct log_activity *a, int64_t at_us)
{
    size_t i = span_at(a, at_us);
    return i < a->n && a->spans[i].from_us <= at_us ? at_us : i ? a->spans[i - 1].until_us : 0;
}

int64_t activity_last_end(const struct log_activity *a, int64_t at_us)
{
    size_t i = span_at(a, at_us + 1);
    if (i < a->n && a->spans[i].from_us <= at_us) return a->spans[i].from_us;
    return i ? a->spans[i - 1].until_us : 0;
}

/* Returns a copy of the text, and frees the buffer. */
static struct short_text short_text_of(struct bytes *b)
{
    struct short_text t;
    snprintf(t.text, sizeof t.text, "%s", bytes_text(b));
    bytes_free(b);
    return t;
}

struct short_text clock_text(int64_t at_us)
{
    struct bytes b = {0};
    put_clock(&b, at_us);
    b.len -= 3;
    return short_text_of(&b);
}

struct short_text date_text(int64_t at_us)
{
    struct bytes b = {0};
    if (at_us < 2 * UNDATED_DAY_S * SECOND_US)
        put_clock(&b, at_us);
    else
        put_date(&b, at_us);

    b.len -= sizeof ".000000" - 1;
    return short_text_of(&b);
}

struct short_text moment_text(int64_t earliest_us, int64_t latest_us)
{
    struct short_text t;
    if (latest_us - earliest_us <= REACTION_US)
        snprintf(t.text, sizeof t.text, "at %.12s", CLOCK(earliest_us));
    else
        snprintf(t.text, sizeof t.text, "between %.12s and %.12s", CLOCK(earliest_us), CLOCK(latest_us));
    return t;
}

struct short_text elapsed_text(const struct log_author *a, int64_t us)
{
    struct bytes b = {0};
    why_put_elapsed(&b, us, a->has_fractions);
    return short_text_of(&b);
}

struct short_text span_text(int64_t us)
{
    struct bytes b = {0};
    put_duration(&b, us < 0 ? -us : us);
    return short_text_of(&b);
}
