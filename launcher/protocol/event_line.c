/* Parses events. */

#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "launcher/protocol/fields.h"

int64_t event_sid(const json_t *line)
{
    int64_t sid = FIELD(line, any_event, sid);
    return sid != 0 || FIELD(line, any_event, of_server) ? sid : NO_SERVER;
}

int64_t sid_as_written(int64_t sid)
{
    return sid == NO_SERVER ? 0 : sid;
}

void event_set_sid(json_t *line, int64_t sid)
{
    FIELD_SET(line, any_event, sid, sid_as_written(sid));
    if (sid == 0) FIELD_SET(line, any_event, of_server, true);
}

struct event_line event_line_of(const json_t *line)
{
    return (struct event_line){.kind = trace_kind_named(FIELD(line, any_event, fact)),
                               .at_us = FIELD(line, any_event, t),
                               .sid = event_sid(line),
                               .line = (json_t *)line};
}

int64_t field_number(const json_t *object, const char *key, int64_t missing)
{
    const json_t *v = json_object_get(object, key);
    if (json_is_integer(v)) return json_integer_value(v);
    if (json_is_string(v)) return (int64_t)strtoull(json_string_value(v), NULL, 0);
    return missing;
}

int64_t field_number_or_zero(const json_t *object, const char *key)
{
    return field_number(object, key, 0);
}

const char *field_string_or(const json_t *object, const char *key, const char *missing)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : missing;
}

const char *field_string(const json_t *object, const char *key)
{
    return field_string_or(object, key, "");
}

bool field_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

bool numbers_contain(const json_t *array, int64_t number)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        if (json_integer_value(json_array_get(array, i)) == number) return true;
    return false;
}

json_t *word_json(const char *text)
{
    json_t *whole = json_string(text);
    if (whole) return whole;
    struct bytes b = {0};
    terminal_put(&b, text, strlen(text));
    whole = json_stringn((const char *)b.data, b.len);
    bytes_free(&b);
    return whole;
}

json_t *text_hex_json(const char *text)
{
    struct bytes b = {0};
    for (const char *p = text; *p; p++) bytes_printf(&b, "%02x", (unsigned char)*p);
    json_t *hex = json_string(bytes_text(&b));
    bytes_free(&b);
    return hex;
}
