/* Converts events to a timeline. */
#include "launcher/history/events/timeline.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/wrap.h"

/* Identical sentences of several servers are merged into one line if they are at most TOGETHER_US apart, in
 * microseconds. */
enum { TOGETHER_US = 2000, SIDS = 256 };

/* If more servers vote, only the last vote of each one is shown, except with DETAIL_ALL. */
enum { VOTERS_SHOWN = 9 };

struct timeline_entry {
    int64_t at_us;
    int64_t sid; /* NO_SERVER for events of the whole ensemble */
    char *text;
    enum severity severity;
    bool vote, discard;
    uint64_t arrival;
};

struct timeline {
    int64_t zero_us;
    enum detail detail;
    size_t width;
    struct timeline_entry *entries;
    size_t count, cap;
    uint64_t arrivals;
    bool leading[SIDS];
};

struct line_printing {
    int64_t zero_us;
    size_t width;
    struct bytes *out;
};

struct timeline *timeline_new(int64_t zero_us)
{
    struct timeline *t = xcalloc(1, sizeof *t);
    t->zero_us = zero_us;
    t->detail = DETAIL_TIMELINE;
    return t;
}

void timeline_detail(struct timeline *t, enum detail detail)
{
    t->detail = detail;
}

void timeline_width(struct timeline *t, size_t width)
{
    t->width = width;
}

void timeline_free(struct timeline *t)
{
    for (size_t i = 0; i < t->count; i++) free(t->entries[i].text);
    free(t->entries);
    free(t);
}

/* A server reports a discard at once, because it may crash before the end of the synchronisation. If the end is its
 * next entry, the discard moves behind it, so that the cause comes before its effect. */
static void move_discard_behind(struct timeline *t, struct timeline_entry *synced)
{
    for (size_t i = (size_t)(synced - t->entries); i-- > 0;) {
        struct timeline_entry *e = &t->entries[i];
        if (e->sid != synced->sid) continue;
        if (e->discard) {
            e->at_us = synced->at_us;
            e->arrival = t->arrivals++;
        }
        return;
    }
}

void timeline_add(struct timeline *t, const struct event_line *event)
{
    int64_t sid = event->sid;
    if (sid < NO_SERVER || sid >= SIDS) return;
    bool leading = trace_follow_leader(event, t->leading);
    struct bytes text = {0};
    if (!trace_sentence(&text, event, leading, t->detail)) return;
    if (t->count == t->cap) {
        t->cap = t->cap ? t->cap * 2 : 32;
        t->entries = xrealloc(t->entries, t->cap * sizeof *t->entries);
    }
    bool whole = event->kind == TRACE_WRITE;
    t->entries[t->count++] = (struct timeline_entry){.at_us = event->at_us,
                                                     .sid = whole ? NO_SERVER : sid,
                                                     .text = bytes_text(&text),
                                                     .severity = trace_severity(event),
                                                     .vote = event->kind == TRACE_VOTE,
                                                     .discard = event->kind == TRACE_DISCARDED,
                                                     .arrival = t->arrivals++};
    if (event->kind == TRACE_SYNCED) move_discard_behind(t, &t->entries[t->count - 1]);
}

static void put_line(void *arg, int64_t at_us, const char *names, const char *text, enum severity severity)
{
    (void)severity;
    const struct line_printing *p = arg;
    char when[32];
    snprintf(when, sizeof when, "%+.1f ms", (double)(at_us - p->zero_us) / 1e3);
    size_t begin = p->out->len;
    bytes_printf(p->out, "%11s  %-*s  ", when, NAMES_COLUMN, names);
    wrap_in_column(p->out, text, p->out->len - begin, p->width);
}

void timeline_print(struct timeline *t, int64_t until_us, struct bytes *out)
{
    struct line_printing p = {t->zero_us, t->width, out};
    timeline_lines(t, until_us, put_line, &p);
}

static int by_time(const void *pa, const void *pb)
{
    const struct timeline_entry *a = pa, *b = pb;
    if (a->at_us != b->at_us) return a->at_us < b->at_us ? -1 : 1;
    return a->arrival < b->arrival ? -1 : 1;
}

/* Formats a list of servers so that it fits the column: all names, numbers with ranges, or only the number of servers.
 * named: by id. */
static void servers_short(const bool *named, size_t n, char names[NAMES_COLUMN + 1])
{
    struct bytes all = {0}, ranges = {0};
    uint8_t count = 0;
    for (size_t id = 0; id < n; id++) {
        if (!named[id]) continue;
        count++;
        bytes_printf(&all, "%szoo%zu", all.len ? ", " : "", id);
        if (ranges.len && named[id - 1]) continue;
        size_t last = id;
        while (last + 1 < n && named[last + 1]) last++;
        bytes_printf(&ranges, "%s%zu", ranges.len ? "," : "zoo", id);
        if (last > id) bytes_printf(&ranges, "%c%zu", last > id + 1 ? '-' : ',', last);
    }
    const struct bytes *b = all.len <= NAMES_COLUMN ? &all : &ranges;
    if (b->len <= NAMES_COLUMN)
        snprintf(names, NAMES_COLUMN + 1, "%.*s", (int)b->len, b->len ? (const char *)b->data : "");
    else
        snprintf(names, NAMES_COLUMN + 1, "%u servers", count % 100U);
    bytes_free(&all);
    bytes_free(&ranges);
}

/* Collects the names of all servers with the same sentence at about the same time, sorted by id, and removes their
 * other entries. If a server has another event in between, it keeps its own line, so that its events stay in order.
 * Returns the number of servers. */
static size_t names_of_line(struct timeline *t, size_t first, size_t end, char *names)
{
    size_t n = 1;
    const struct timeline_entry *e = &t->entries[first];
    bool named[SIDS] = {false}, spoke[SIDS] = {false};
    bool has_server = e->sid != NO_SERVER;
    if (has_server) named[e->sid] = spoke[e->sid] = true;
    for (size_t j = first + 1; has_server && j < end && t->entries[j].at_us - e->at_us <= TOGETHER_US; j++) {
        struct timeline_entry *other = &t->entries[j];
        if (!other->text || other->sid == NO_SERVER || spoke[other->sid]) continue;
        spoke[other->sid] = true;
        if (strcmp(other->text, e->text) != 0) continue;
        named[other->sid] = true;
        n++;
        free(other->text);
        other->text = NULL;
    }
    servers_short(named, SIDS, names);
    return n;
}

/* Removes the votes that the same server replaces before its next event of another kind. */
static void keep_last_votes(struct timeline *t, size_t end)
{
    size_t voters = 0;
    bool voted[SIDS] = {false}, replaced[SIDS] = {false};
    if (t->detail >= DETAIL_ALL) return;
    for (size_t i = 0; i < end; i++) {
        const struct timeline_entry *e = &t->entries[i];
        if (e->sid == NO_SERVER) continue;
        voters += e->vote && !voted[e->sid];
        voted[e->sid] |= e->vote;
    }
    if (voters <= VOTERS_SHOWN) return;
    for (size_t i = end; i-- > 0;) {
        struct timeline_entry *e = &t->entries[i];
        if (e->sid == NO_SERVER) continue;
        if (e->vote && replaced[e->sid]) {
            free(e->text);
            e->text = NULL;
        }
        replaced[e->sid] = e->vote;
    }
}

void timeline_lines(struct timeline *t, int64_t until_us, timeline_line *line, void *arg)
{
    if (t->count == 0) return;
    qsort(t->entries, t->count, sizeof *t->entries, by_time);
    size_t end = 0;
    while (end < t->count && t->entries[end].at_us <= until_us) end++;
    keep_last_votes(t, end);
    for (size_t i = 0; i < end; i++) {
        char names[NAMES_COLUMN + 1];
        if (!t->entries[i].text) continue;
        struct bytes several = {0};
        if (names_of_line(t, i, end, names) > 1) {
            trace_plural(&several, t->entries[i].text);
            bytes_u8(&several, 0);
        }
        const char *text = several.data ? (char *)several.data : t->entries[i].text;
        line(arg, t->entries[i].at_us, names, text, t->entries[i].severity);
        bytes_free(&several);
        free(t->entries[i].text);
        t->entries[i].text = NULL;
    }
    memmove(t->entries, t->entries + end, (t->count - end) * sizeof *t->entries);
    t->count -= end;
}
