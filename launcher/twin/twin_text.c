/* Prints the differences between a twin and its original, as text and as JSON. */
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/cli/table.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "launcher/twin/twin.h"
#include "os/files/text.h"

void twin_put_summary(struct bytes *b, const struct twin *t, const struct twin_source *source)
{
    char *name = twin_source_name(source);
    size_t differ = t->n - t->unknown - t->defaults;
    bytes_printf(b, "a twin of ");
    line_put(b, name, strlen(name));
    bytes_printf(b, ": %zu server%s", t->servers, plural(t->servers));
    if (t->observers) bytes_printf(b, ", %zu of them observer%s", t->observers, plural(t->observers));
    bytes_printf(b, "; %zu setting%s unchanged, %zu line%s differ%s", t->kept, plural(t->kept), differ, plural(differ),
                 differ == 1 ? "s" : "");
    if (t->unknown) bytes_printf(b, ", %zu unknown", t->unknown);
    bytes_u8(b, '\n');
    free(name);
}

/* Returns a text with its control characters escaped, so that it cannot add a line. The caller frees it. */
static char *one_line(const char *text)
{
    struct bytes b = {0};
    line_put(&b, text, strlen(text));
    return bytes_text(&b);
}

/* Appends a heading, broken between words. A command in backquotes stays whole, so that it can be copied. */
static void put_heading(struct bytes *b, const char *reason)
{
    char *line = one_line(reason), *text = xasprintf("%s:", line);
    struct wrap w = {.to = b};
    bytes_u8(b, '\n');
    for (const char *p = text, *end; *p; p = end + (*end == ' ')) {
        const char *closing = *p == '`' ? strchr(p + 1, '`') : NULL;
        end = closing ? closing : p;
        end += strcspn(end, " ");
        wrap_word(&w, w.has_word, p, (size_t)(end - p));
    }
    bytes_u8(b, '\n');
    free(text);
    free(line);
}

/* Appends the rows with these indexes, which have the same reason. */
static void put_reason(struct bytes *b, const struct twin *t, const char *reason, const json_t *indexes)
{
    enum { COLUMNS = 3 };
    size_t n = json_array_size(indexes);
    char **cells = xcalloc(n * COLUMNS, sizeof *cells);
    for (size_t i = 0; i < n; i++) {
        const struct twin_row *r = &t->rows[json_integer_value(json_array_get(indexes, i))];
        const char *none = r->cause == TWIN_UNKNOWN ? "unknown" : "left out";
        const char *const row[COLUMNS] = {r->place, r->line, *r->twin ? r->twin : none};
        for (size_t k = 0; k < COLUMNS; k++) cells[i * COLUMNS + k] = one_line(row[k]);
    }
    put_heading(b, reason);
    table_put(b, (const char *const *)cells, COLUMNS, n);
    for (size_t i = 0; i < n * COLUMNS; i++) free(cells[i]);
    free(cells);
}

static void put_cause(struct bytes *b, const struct twin *t, enum twin_cause cause)
{
    json_t *by_reason = json_object(), *indexes;
    const char *reason;
    for (size_t i = 0; i < t->n; i++) {
        reason = t->rows[i].reason;
        if (t->rows[i].cause != cause) continue;
        if (!json_object_get(by_reason, reason)) json_object_set_new_nocheck(by_reason, reason, json_array());
        json_array_append_new(json_object_get(by_reason, reason), json_integer((json_int_t)i));
    }
    json_object_foreach(by_reason, reason, indexes) put_reason(b, t, reason, indexes);
    json_decref(by_reason);
}

void twin_put_rows(struct bytes *b, const struct twin *t, enum twin_rows which)
{
    put_cause(b, t, TWIN_UNKNOWN);
    if (which == TWIN_ROWS_ALL) {
        put_cause(b, t, TWIN_DEFAULT);
        put_cause(b, t, TWIN_DIFFERS);
    }
    bytes_u8(b, '\n');
}

void twin_print_warnings(const struct twin *t, const char *command)
{
    for (struct slice rest = bytes_slice(&t->warnings), line; text_line(&rest, &line);)
        talk_warning(command, "%.*s", SLICE_ARG(line));
}

/* The field `like` in the output of `up --json`. */
struct twin_object {
    int64_t servers, observers, kept, unknown;
    json_t *changes, *defaults;
};

/* A difference between the original and its twin. */
struct twin_change_object {
    const char *place, *line;
    json_t *twin;
    const char *reason;
    bool unknown;
};

json_t *twin_json(const struct twin *t)
{
    json_t *rows = json_array(), *defaults = json_array();
    for (size_t i = 0; i < t->n; i++) {
        const struct twin_row *r = &t->rows[i];
        if (r->cause == TWIN_DEFAULT) {
            json_array_append_new(defaults, json_sprintf("%s=%s", r->line, r->twin));
            continue;
        }
        json_t *twin = *r->twin ? word_json(r->twin) : json_null(), *row = json_object();
        FIELD_SET(row, twin_change_object, place, r->place);
        FIELD_SET(row, twin_change_object, line, r->line);
        FIELD_SET(row, twin_change_object, twin, twin);
        FIELD_SET(row, twin_change_object, reason, r->reason);
        FIELD_SET(row, twin_change_object, unknown, r->cause == TWIN_UNKNOWN);
        json_array_append_new(rows, row);
    }
    return OBJECT(twin_object, (servers, t->servers), (observers, t->observers), (kept, t->kept), (unknown, t->unknown),
                  (changes, rows), (defaults, defaults));
}
