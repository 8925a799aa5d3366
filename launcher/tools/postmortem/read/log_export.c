/* Splits an export into rows, and reverses them if the newest is first. A record of CSV or JSON becomes a line of JSON,
 * whose fields log_form.c selects. */
#include "launcher/tools/postmortem/read/log_export.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>

#include "base/text/utf8.h"
#include "launcher/tools/postmortem/read/log_form.h"

/* SAMPLED_ROWS: the rows that decide the order of a plain file. STEPS_BACK_LEAST: threads log slightly out of order, so
 * a single step back proves nothing. */
enum { SAMPLED_ROWS = 1000, STEPS_BACK_LEAST = 2, COLUMNS_MOST = 1000 };
/* PARSED_MOST: the largest array or object that is parsed at once, in bytes. DEPTH_MOST: the nesting of larger ones. */
enum { PARSED_MOST = 64 << 10, DEPTH_MOST = 32 };

struct export_row {
    struct slice text;
    uint32_t number; /* of its first line in the file, or of its record in a JSON document */
    uint8_t level;   /* an enum line_level; LEVEL_NONE if the row continues an entry, as a stack trace does */
};

struct export_rows {
    struct export_row *all;
    size_t n;
    bool owns_texts;
};

static void add_row(struct export_rows *rows, struct slice text, uint32_t number)
{
    rows->all = array_room(rows->all, rows->n, sizeof *rows->all);
    rows->all[rows->n++] = (struct export_row){.text = text, .number = number};
}

static void add_record_row(struct export_rows *rows, const json_t *record, uint32_t number)
{
    char *line = json_dumps(record, JSON_COMPACT);
    if (line) add_row(rows, slice_str(line), number);
    rows->owns_texts = true;
}

/* Returns the line at *at without its end, and moves *at behind it. */
static struct slice next_line(struct slice text, int32_t *at)
{
    struct slice rest = slice_from(text, *at);
    const uint8_t *lf = memchr(rest.p, '\n', (size_t)rest.len);
    struct slice line = lf ? slice_of(rest.p, (size_t)(lf - rest.p)) : rest;
    *at += line.len + 1;
    return line;
}

static void split_lines(struct export_rows *rows, struct slice text, size_t most)
{
    uint32_t number = 1;
    for (int32_t at = 0; at < text.len && rows->n < most; number++) {
        struct slice line = next_line(text, &at);
        if (line.len > 0) add_row(rows, line, number);
    }
}

/* --- CSV --- */

struct csv {
    struct slice text;
    int32_t at;
    uint32_t ended_lines;
    uint8_t separator;
    bool is_in_quotes;
};

/* Returns the fields of the next row as an array of strings; a new reference. */
static json_t *next_csv_row(struct csv *c)
{
    json_t *fields = json_array();
    struct bytes field = {0}, valid = {0};
    for (bool is_last = false; !is_last && json_array_size(fields) < COLUMNS_MOST;) {
        bool is_end = c->at >= c->text.len;
        uint8_t next = is_end ? '\n' : c->text.p[c->at++];
        c->ended_lines += next == '\n';
        if (next == '"' && c->is_in_quotes && c->at < c->text.len && c->text.p[c->at] == '"') {
            bytes_u8(&field, c->text.p[c->at++]);
        } else if (next == '"' && (c->is_in_quotes || field.len == 0)) {
            c->is_in_quotes = !c->is_in_quotes;
        } else if (is_end || (!c->is_in_quotes && (next == c->separator || next == '\n'))) {
            if (field.len > 0) utf8_put_valid(&valid, field.data, field.len);
            const char *text = bytes_text(&valid);
            json_array_append_new(fields, json_stringn(text, valid.len));
            bytes_clear(&field);
            bytes_clear(&valid);
            is_last = next == '\n';
        } else {
            bytes_u8(&field, next);
        }
    }
    bytes_free(&field);
    bytes_free(&valid);
    return fields;
}

/* Returns the separator with which the first line is a header that names a column of messages, or 0. */
static uint8_t csv_separator(struct slice text)
{
    struct slice first = next_line(text, &(int32_t){0});
    if (first.len == 0 || first.p[0] == '{' || first.p[0] == '[' ||
        log_time_find(first, first.len, &(struct log_time){0}))
        return 0;
    for (const char *separator = ",;\t"; *separator; separator++) {
        json_t *names = next_csv_row(&(struct csv){.text = first, .separator = (uint8_t)*separator});
        bool has_messages = false;
        for (size_t i = 0; json_array_size(names) > 1 && i < json_array_size(names); i++)
            has_messages |= log_form_is_message(slice_str(json_string_value(json_array_get(names, i))));
        json_decref(names);
        if (has_messages) return (uint8_t)*separator;
    }
    return 0;
}

static bool split_csv(struct export_rows *rows, struct slice text)
{
    struct csv c = {.text = text, .separator = csv_separator(text)};
    json_t *names = next_csv_row(&c);
    while (c.at < text.len) {
        uint32_t number = c.ended_lines + 1;
        json_t *fields = next_csv_row(&c), *record = json_object();
        for (size_t i = 0; i < json_array_size(fields) && i < json_array_size(names); i++)
            json_object_set(record, json_string_value(json_array_get(names, i)), json_array_get(fields, i));
        add_record_row(rows, record, number);
        json_decref(record);
        json_decref(fields);
    }
    json_decref(names);
    return !c.is_in_quotes;
}

/* --- JSON --- */

/* Returns 1 if the object has a message, and else the number of records in the objects that it contains. An object with
 * several records is a collection, for example one whose keys are the ids of its records. */
static size_t count_records(json_t *object)
{
    const char *key;
    json_t *value;
    size_t n = 0;
    json_object_foreach(object, key, value)
    {
        if (json_is_string(value) && log_form_is_message(slice_str(key))) return 1;
        n += count_records(value);
    }
    return n;
}

/* Adds a line [time, text] of a stream of Loki: {"stream": {labels}, "values": [lines]}. */
static void add_loki_line(struct export_rows *rows, json_t *labels, const json_t *pair)
{
    json_t *record = json_pack("{s:O?, s:O?, s:O}", "time", json_array_get(pair, 0), "line", json_array_get(pair, 1),
                               "labels", labels);
    add_record_row(rows, record, (uint32_t)rows->n + 1);
    json_decref(record);
}

/* Adds a result of CloudWatch Logs Insights: [{"field": name, "value": text}]. */
static void add_named_fields(struct export_rows *rows, const json_t *fields)
{
    json_t *record = json_object();
    for (size_t i = 0; i < json_array_size(fields); i++) {
        const json_t *one = json_array_get(fields, i);
        json_object_set(record, json_string_value(json_object_get(one, "field")), json_object_get(one, "value"));
    }
    add_record_row(rows, record, (uint32_t)rows->n + 1);
    json_decref(record);
}

static void split_value(struct export_rows *rows, json_t *value)
{
    const char *key;
    json_t *inner, *labels = json_object_get(value, "stream"), *lines = json_object_get(value, "values");
    if (labels && json_is_array(lines)) {
        for (size_t i = 0; i < json_array_size(lines); i++) add_loki_line(rows, labels, json_array_get(lines, i));
    } else if (json_object_get(json_array_get(value, 0), "field")) {
        add_named_fields(rows, value);
    } else if (count_records(value) == 1) {
        add_record_row(rows, value, (uint32_t)rows->n + 1);
    } else {
        for (size_t i = 0; i < json_array_size(value); i++) split_value(rows, json_array_get(value, i));
        json_object_foreach(value, key, inner) split_value(rows, inner);
    }
}

static struct slice without_blanks(struct slice text)
{
    while (text.len > 0 && isspace(text.p[0])) text = slice_from(text, 1);
    return text;
}

/* Returns true if the text begins with an array or an object that does not end within PARSED_MOST bytes. */
static bool is_large_container(struct slice text)
{
    if (!slice_begins(text, "[") && !slice_begins(text, "{")) return false;

    bool is_in_string = false;
    for (int32_t at = 0, depth = 0; at < text.len && at < PARSED_MOST; at++) {
        uint8_t c = text.p[at];
        if (c == '"') is_in_string = !is_in_string;
        if (is_in_string) {
            at += c == '\\';
        } else if (c == '[' || c == '{') {
            depth++;
        } else if ((c == ']' || c == '}') && --depth == 0) {
            return false;
        }
    }
    return true;
}

/* Removes a character, and the blanks after it. Returns false if the text begins with another one. */
static bool take_mark(struct slice *text, const char *mark)
{
    if (!slice_begins(*text, mark)) return false;
    *text = without_blanks(slice_from(*text, 1));
    return true;
}

/* Removes a value, and the blanks after it. Returns a new reference, or NULL if the value is malformed. */
static json_t *take_value(struct slice *text)
{
    json_error_t error;
    json_t *value = json_loadb((const char *)text->p, (size_t)text->len,
                               JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, &error);
    if (value) *text = without_blanks(slice_from(*text, error.position));
    return value;
}

static bool split_next(struct export_rows *rows, struct slice *text, json_t *labels, int depth);

/* Splits a large object after its '{'. Its small members are collected, because they may form a record. */
static bool split_members(struct export_rows *rows, struct slice *text, int depth)
{
    json_t *small = json_object();
    bool ok;
    do {
        json_t *key = take_value(text);
        const char *name = json_string_value(key);
        ok = name && take_mark(text, ":");
        if (ok && is_large_container(*text)) {
            json_t *labels = json_object_get(small, "stream");
            if (!labels) labels = json_null();
            ok = split_next(rows, text, strcmp(name, "values") == 0 ? labels : NULL, depth);
        } else if (ok) {
            ok = json_object_set_new(small, name, take_value(text)) == 0;
        }
        json_decref(key);

        if (json_object_size(small) < COLUMNS_MOST) continue;
        split_value(rows, small);
        json_object_clear(small);
    } while (ok && take_mark(text, ","));

    split_value(rows, small);
    json_decref(small);
    return ok && take_mark(text, "}");
}

/* Removes the next value from the text, and adds its records. Jansson needs many times the size of a value, so it gets
 * only the small parts of a large one. labels: those of Loki if the value is a line or a list of lines, else NULL.
 * Returns false if the value is malformed or truncated. */
static bool split_next(struct export_rows *rows, struct slice *text, json_t *labels, int depth)
{
    if (!is_large_container(*text)) {
        json_t *value = take_value(text);
        if (!value) return false;
        if (labels)
            add_loki_line(rows, labels, value);
        else
            split_value(rows, value);
        json_decref(value);
        return true;
    }

    if (depth == DEPTH_MOST) return false;
    if (take_mark(text, "{")) return split_members(rows, text, depth + 1);

    take_mark(text, "[");
    do {
        if (!split_next(rows, text, labels, depth + 1)) return false;
    } while (take_mark(text, ","));
    return take_mark(text, "]");
}

/* A file may contain several documents, one for each page of a query. */
static bool split_json(struct export_rows *rows, struct slice text)
{
    for (text = without_blanks(text); text.len > 0;)
        if (!split_next(rows, &text, NULL, 0)) return false;
    return true;
}

static bool is_json_document(struct slice text)
{
    int32_t at = 0;
    text = without_blanks(text);
    struct slice first = next_line(text, &at), inner = without_blanks(slice_from(text, 1));
    if (slice_begins(text, "[")) return slice_begins(inner, "{") || slice_begins(inner, "[{");
    bool is_one_line = without_blanks(slice_from(text, at)).len == 0;
    return slice_begins(text, "{") && slice_begins(inner, "\"") &&
           (is_one_line || !memchr(first.p, '}', (size_t)first.len));
}

/* --- the order --- */

/* Sets the level of each row. Returns true if most steps between their times go back. */
static bool is_newest_first(struct export_rows *rows, enum date_order dates)
{
    struct log_form form = {.dates = dates};
    size_t back = 0, forward = 0;
    int64_t last_us = 0;
    for (struct export_row *row = rows->all; row && row < rows->all + rows->n; row++) {
        struct slice message;
        log_form_parse(&form, row->text);
        struct slice first = next_line(form.text, &(int32_t){0});
        enum line_level level = line_level_in(first, &message);
        if (!level && form.has_time && !is_stack_frame(first) && exception_in(first).len == 0)
            level = form.level ? form.level : LEVEL_INFO;
        row->level = (uint8_t)level;
        if (!form.has_time) continue;
        back += last_us && form.time.us < last_us;
        forward += last_us && form.time.us > last_us;
        last_us = form.time.us;
    }
    log_form_free(&form);
    return back > 2 * forward && (back >= STEPS_BACK_LEAST || rows->owns_texts);
}

/* Returns true if stack traces follow their messages although the newest entry is first. A trace belongs to the
 * neighbour that is a warning. */
static bool has_whole_entries(const struct export_rows *rows)
{
    long votes = 0;
    for (size_t i = 1; i < rows->n; i++) {
        votes += rows->all[i].level == LEVEL_NONE && rows->all[i - 1].level >= LEVEL_WARNING;
        votes -= rows->all[i - 1].level == LEVEL_NONE && rows->all[i].level >= LEVEL_WARNING;
    }
    return votes > 0;
}

static void pass_rows(struct logs *logs, const struct export_rows *rows, size_t from, size_t end)
{
    for (size_t i = from; i < end; i++) logs_line(logs, rows->all[i].text, rows->all[i].number);
}

static void pass_reversed(struct logs *logs, const struct export_rows *rows)
{
    bool is_whole = has_whole_entries(rows);
    for (size_t end = rows->n, from; end > 0; end = from) {
        for (from = end - 1; is_whole && from > 0 && rows->all[from].level == LEVEL_NONE;) from--;
        pass_rows(logs, rows, from, end);
    }
}

/* --- public functions --- */

enum log_export log_export_of(struct slice beginning, enum date_order dates)
{
    if (is_json_document(beginning)) return EXPORT_JSON;
    if (csv_separator(beginning)) return EXPORT_CSV;
    struct export_rows rows = {0};
    split_lines(&rows, beginning, SAMPLED_ROWS);
    bool is_reversed = is_newest_first(&rows, dates);
    free(rows.all);
    return is_reversed ? EXPORT_NEWEST_FIRST : EXPORT_NONE;
}

const char *log_export_text(enum log_export export)
{
    static const char *const texts[] = {"plain text", "CSV", "a JSON document", "sorted with the newest line first"};
    return texts[export];
}

bool log_export_read(struct logs *logs, enum log_export export, struct slice text)
{
    struct export_rows rows = {0};
    assert(export != EXPORT_NONE);
    if (export == EXPORT_NEWEST_FIRST) split_lines(&rows, text, SIZE_MAX);
    bool is_complete = export == EXPORT_CSV ? split_csv(&rows, text) : export != EXPORT_JSON || split_json(&rows, text);
    if (is_newest_first(&rows, logs->options.dates))
        pass_reversed(logs, &rows);
    else
        pass_rows(logs, &rows, 0, rows.n);
    for (size_t i = 0; rows.owns_texts && i < rows.n; i++) free((void *)rows.all[i].text.p);
    free(rows.all);
    return is_complete;
}
