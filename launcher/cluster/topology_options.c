/* Parses, stores, loads and prints the options of a topology, as their rows describe them. */
#include "launcher/cluster/topology_options.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "os/names/names.h"

enum storage { STORED_AS_FLAG, STORED_AS_NUMBER, STORED_AS_TEXT, STORED_AS_SETTING };

struct stored_option {
    const char *name;
    enum storage storage;
    const char *key;     /* in run/topology.json */
    size_t offset;       /* of a flag or a number in struct topology */
    long least, most;    /* the range of a number */
    const char *takes;   /* the valid values, for the error message */
    const char *implied; /* the value if the option is given without one */
    /* Stores a value. Returns false if it is invalid. A plain number needs no such function. */
    bool (*parse)(const struct stored_option *o, struct topology *t, const char *value);
    /* Returns the value as parse() reads it, which the caller frees, or NULL if the option was not given. */
    char *(*format)(const struct stored_option *o, const struct topology *t);
    /* Adds settings. Returns NULL, or an error message that the caller frees. */
    char *(*add)(struct topology *t, const char *value);
    bool is_always_stored; /* the file has the key even without the option */
    bool only_moves_ports; /* topology_exceeds_port() ignores it */
    bool keeps_previous;   /* it does not set `said` */
};

static bool *flag_in(const struct stored_option *o, const struct topology *t)
{
    return (bool *)((char *)t + o->offset);
}

static long *number_in(const struct stored_option *o, const struct topology *t)
{
    return (long *)((char *)t + o->offset);
}

/* --- the functions of single rows --- */

static bool parse_port_base(const struct stored_option *o, struct topology *t, const char *value)
{
    if (strcmp(value, "auto") != 0) return parse_number(value, 1, o->most, &t->port_base);
    t->port_base = PORTS_AUTO;
    return true;
}

static char *format_port_base(const struct stored_option *, const struct topology *t)
{
    if (t->port_base == PORTS_AUTO) return xstrdup("auto");
    return t->port_base ? xasprintf("%ld", t->port_base) : NULL;
}

static bool parse_milliseconds(const struct stored_option *o, struct topology *t, const char *value)
{
    int64_t us;
    if (!parse_duration(value, US_PER_MS, &us)) return false;
    if (us < (int64_t)o->least * US_PER_MS || us > (int64_t)o->most * US_PER_MS) return false;
    *number_in(o, t) = (long)(us / US_PER_MS);
    return true;
}

static char *format_milliseconds(const struct stored_option *o, const struct topology *t)
{
    return *number_in(o, t) ? xasprintf("%ldms", *number_in(o, t)) : NULL;
}

static bool parse_groups(const struct stored_option *, struct topology *t, const char *value)
{
    return vote_list_parse_groups(&t->groups, value);
}

static char *format_groups(const struct stored_option *, const struct topology *t)
{
    return vote_list_groups_text(&t->groups);
}

static bool parse_weights(const struct stored_option *, struct topology *t, const char *value)
{
    return vote_list_parse_weights(&t->weights, value);
}

static char *format_weights(const struct stored_option *, const struct topology *t)
{
    return vote_list_weights_text(&t->weights);
}

static bool parse_listen(const struct stored_option *, struct topology *t, const char *value)
{
    struct addresses at;
    if (!*value || strpbrk(value, " \t\r\n=#") || names_listen(&at, value, 0) != 0) return false;
    free(t->listen);
    t->listen = xstrdup(value);
    return true;
}

static char *format_listen(const struct stored_option *, const struct topology *t)
{
    return t->listen ? xstrdup(t->listen) : NULL;
}

static bool parse_tls(const struct stored_option *, struct topology *t, const char *value)
{
    for (enum tls_mode mode = TLS_MODE_OPTIONAL; mode <= TLS_MODE_REQUIRED; mode++) {
        if (strcmp(value, tls_mode_name(mode)) != 0) continue;
        t->tls = mode;
        return true;
    }
    return false;
}

static char *format_tls(const struct stored_option *, const struct topology *t)
{
    return t->tls ? xstrdup(tls_mode_name(t->tls)) : NULL;
}

static char *add_line(struct topology *t, const char *line)
{
    return setting_map_take_option(&t->settings, line, ORIGIN_OPTION);
}

static char *add_reconfig(struct topology *t, const char *)
{
    topology_reconfigure(t);
    return NULL;
}

static char *add_whitelist(struct topology *t, const char *)
{
    topology_restrict_words(t);
    return NULL;
}

static char *add_pace(struct topology *t, const char *value)
{
    if (strcmp(value, "apache") != 0) return xasprintf("--pace takes apache, not '%s'", value);
    topology_slow_elections(t);
    return NULL;
}

/* --- the table --- */

/* A field of another type does not compile. */
#define FIELD_OF_TYPE(FIELD, TYPE)                                                                                     \
    .key = #FIELD, .offset = _Generic((struct topology){}.FIELD, TYPE: offsetof(struct topology, FIELD))
#define AS_FLAG(FIELD, ...) STORED_AS_FLAG, FIELD_OF_TYPE(FIELD, bool), __VA_ARGS__
#define AS_NUMBER(FIELD, LEAST, MOST, ...)                                                                             \
    STORED_AS_NUMBER, FIELD_OF_TYPE(FIELD, long), .least = (LEAST), .most = (MOST), .takes = __VA_ARGS__
#define AS_TEXT(FIELD, ...)                                                                                            \
    STORED_AS_TEXT, .key = #FIELD, .parse = parse_##FIELD, .format = format_##FIELD, .takes = __VA_ARGS__
#define AS_SETTING(FUNCTION)               STORED_AS_SETTING, .add = (FUNCTION)
#define STORED_ROW(TO, STORAGE, NAME, ...) {NAME, STORAGE}

static const struct stored_option stored_options[] = {MEMBERS_OPTION_ROWS(STORED_ROW, ),
                                                      SERVER_OPTION_ROWS(STORED_ROW, , ""),
                                                      PACE_OPTION_ROWS(STORED_ROW, ),
                                                      IMPORT_OPTION_ROWS(STORED_ROW, ),
                                                      {}};

/* Returns false if the value is invalid. value: NULL if the option was given without one. */
static bool option_parse(const struct stored_option *o, struct topology *t, const char *value)
{
    if (o->parse) return o->parse(o, t, value ? value : o->implied);
    if (o->storage == STORED_AS_NUMBER) return parse_number(value, o->least, o->most, number_in(o, t));

    *flag_in(o, t) = true;
    return true;
}

/* Returns the value as text, which is empty for a flag, or NULL if the option was not given. The caller frees it. */
static char *option_format(const struct stored_option *o, const struct topology *t)
{
    if (o->format) return o->format(o, t);
    if (o->storage == STORED_AS_NUMBER && *number_in(o, t)) return xasprintf("%ld", *number_in(o, t));
    return o->storage == STORED_AS_FLAG && *flag_in(o, t) ? xstrdup("") : NULL;
}

static bool option_is_given(const struct stored_option *o, const struct topology *t)
{
    char *value = option_format(o, t);
    bool is_given = value != NULL;
    free(value);
    return is_given;
}

char *topology_take(const struct option_row *row, const char *value)
{
    const struct stored_option *o = stored_options;
    while (o->name && strcmp(o->name, row->name) != 0) o++;
    assert(o->name);

    struct topology *t = row->to;
    t->said |= !o->keeps_previous;
    if (o->storage == STORED_AS_SETTING) return o->add(t, value);
    if (!option_parse(o, t, value)) return xasprintf("--%s takes %s, not '%s'", o->name, o->takes, value);

    if (t->first_port && t->port_base)
        return xstrdup("--port and --ports both choose the client ports; give one of them");
    return NULL;
}

bool topology_exceeds_port(const struct topology *t)
{
    for (const struct stored_option *o = stored_options; o->name; o++)
        if (!o->only_moves_ports && option_is_given(o, t)) return true;
    return t->settings.n > 0;
}

json_t *topology_options_typed(const struct topology *t)
{
    json_t *options = json_object();
    for (const struct stored_option *o = stored_options; o->name; o++) {
        char *value = option_format(o, t);
        if (!value) continue;

        char *name = xasprintf("--%s", o->name);
        bool needs_no_value = strcmp(value, o->implied ? o->implied : "") == 0;
        const char *separator = o->implied ? "=" : " ";
        json_object_set_new(options, name, needs_no_value ? json_string("") : json_sprintf("%s%s", separator, value));
        free(name);
        free(value);
    }
    return options;
}

/* --- run/topology.json --- */

static json_t *option_json(const struct stored_option *o, const struct topology *t)
{
    if (o->storage == STORED_AS_FLAG) return json_boolean(*flag_in(o, t));
    if (o->storage == STORED_AS_NUMBER) return json_integer(*number_in(o, t));

    char *value = option_format(o, t);
    json_t *text = json_string(value);
    free(value);
    return text;
}

json_t *topology_options_json(const struct topology *t)
{
    json_t *stored = json_object();
    for (const struct stored_option *o = stored_options; o->name; o++)
        if (o->is_always_stored || option_is_given(o, t)) json_object_set_new(stored, o->key, option_json(o, t));
    json_object_set_new(stored, "set", setting_map_json(&t->settings));
    return stored;
}

static bool has_valid_numbers(const json_t *stored)
{
    for (const struct stored_option *o = stored_options; o->name; o++) {
        if (o->storage != STORED_AS_NUMBER) continue;
        json_int_t number = json_integer_value(json_object_get(stored, o->key));
        if (number != 0 && (number < o->least || number > o->most)) return false;
    }
    return true;
}

bool topology_options_load(struct topology *t, const json_t *stored)
{
    if (!has_valid_numbers(stored)) return false;

    for (const struct stored_option *o = stored_options; o->name; o++) {
        const json_t *value = o->key ? json_object_get(stored, o->key) : NULL;
        if (o->storage == STORED_AS_FLAG) *flag_in(o, t) = json_is_true(value);
        if (o->storage == STORED_AS_NUMBER) *number_in(o, t) = (long)json_integer_value(value);
        if (o->storage == STORED_AS_TEXT && json_is_string(value)) o->parse(o, t, json_string_value(value));
    }

    const json_t *lines = json_object_get(stored, "set");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        if (line) free(setting_map_take_option(&t->settings, line, ORIGIN_EARLIER_UP));
    }
    return true;
}
