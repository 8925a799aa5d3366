/* Counts the gaps of an exploration, and converts them to JSON and back. */
#include "launcher/tools/explore/judge/gaps.h"

#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"

struct gap_fields {
    const char *reason;
    int64_t count;
    json_t *names;
};

#define GAP_ROW(id, ...) [GAP_##id] = {__VA_ARGS__},
const struct gap_row gap_rows[GAP_COUNT] = {GAPS(GAP_ROW)};

void gaps_add(struct gaps *g, enum gap gap, const char *name)
{
    assert(gap > GAP_NONE && gap < GAP_COUNT);
    struct gap_list *list = &g->of[gap];
    list->n++;
    for (size_t i = 0; i < list->n_names; i++)
        if (strcmp(list->names[i], name) == 0) return;
    if (list->n_names < GAP_NAMES_MOST)
        list->names[list->n_names++] = xstrdup(name);
    else
        list->has_more = true;
}

void gaps_free(struct gaps *g)
{
    for (struct gap_list *list = g->of; list < g->of + GAP_COUNT; list++)
        for (size_t i = 0; i < list->n_names; i++) free(list->names[i]);
    *g = (struct gaps){0};
}

json_t *gaps_json(const struct gaps *g)
{
    json_t *all = json_array();
    for (enum gap gap = GAP_NONE; gap < GAP_COUNT; gap++) {
        const struct gap_list *list = &g->of[gap];
        if (list->n == 0) continue;
        json_t *names = json_array();
        for (size_t i = 0; i < list->n_names; i++) json_array_append_new(names, word_json(list->names[i]));
        json_array_append_new(all, OBJECT(gap_fields, (reason, gap_rows[gap].key), (count, list->n), (names, names)));
    }
    return all;
}

bool gaps_read(struct gaps *g, json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *key;
        json_int_t count;
        json_t *names;
        if (json_unpack(json_array_get(list, i), "{s:s, s:I, s:o}", "reason", &key, "count", &count, "names", &names))
            return false;

        enum gap gap = GAP_COUNT - 1;
        while (gap > GAP_NONE && strcmp(gap_rows[gap].key, key) != 0) gap--;
        if (gap == GAP_NONE || json_array_size(names) == 0) return false;

        for (size_t n = 0; n < json_array_size(names); n++) {
            const char *name = json_string_value(json_array_get(names, n));
            if (!name) return false;
            gaps_add(g, gap, name);
        }
        g->of[gap].n = (size_t)count;
    }
    return true;
}
