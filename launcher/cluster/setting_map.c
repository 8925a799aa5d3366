/* Parses, merges and prints settings. */
#include "launcher/cluster/setting_map.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "wire/properties.h"

/* --- one setting --- */

const char *setting_plain_key(const char *key)
{
    static const char prefix[] = "zookeeper.";
    bool has_prefix = strncmp(key, prefix, strlen(prefix)) == 0;
    return has_prefix && conf_option_find(key) ? key + strlen(prefix) : key;
}

bool setting_is_member_key(const char *key)
{
    return strncmp(key, "server.", strlen("server.")) == 0 || membership_groups_key(key);
}

bool setting_is_removal(const struct setting *s)
{
    return s->origin == ORIGIN_RESTART && !*s->value;
}

/* Appends a key or a value. The characters in `special` get a backslash. */
static void put_escaped(struct bytes *b, const char *text, const char *special)
{
    static const char controls[] = "\n\r\t\f", letters[] = "nrtf";
    const uint8_t *p = (const uint8_t *)text, *end = p + strlen(text);
    while (p < end) {
        /* Apache ZooKeeper reads the file as Latin-1, so only an escape has the same meaning for both engines. */
        size_t len = utf8_sequence(p, (size_t)(end - p));
        if (len == 2 || len == 3) {
            bytes_printf(b, "\\u%04x", (unsigned)utf8_code_point(p, len));
            p += len;
            continue;
        }

        const char *control = strchr(controls, *p);
        if (control || strchr(special, *p)) bytes_u8(b, '\\');
        bytes_u8(b, control ? (uint8_t)letters[control - controls] : *p);
        p++;
    }
}

char *setting_line(const struct setting *s)
{
    struct bytes b = {0};
    put_escaped(&b, s->key, "\\=: #!");
    bytes_u8(&b, '=');
    put_escaped(&b, s->value, "\\");
    return bytes_text(&b);
}

void setting_put(struct bytes *b, const struct setting *s)
{
    char *line = setting_line(s);
    bytes_printf(b, "%s\n", line);
    free(line);
}

/* --- the map --- */

static struct setting *look_up(const struct setting_map *map, const char *key)
{
    const json_t *position = json_object_get(map->index, setting_plain_key(key));
    return position ? &map->items[json_integer_value(position)] : NULL;
}

const struct setting *setting_map_find(const struct setting_map *map, const char *key)
{
    return look_up(map, key);
}

bool setting_map_equal(const struct setting_map *a, const struct setting_map *b)
{
    for (size_t i = 0; i < a->n; i++) {
        const struct setting *other = look_up(b, a->items[i].key);
        if (!other || strcmp(other->value, a->items[i].value) != 0) return false;
    }
    return a->n == b->n;
}

static struct setting *append(struct setting_map *map, const char *key)
{
    if (!map->index) map->index = json_object();
    json_object_set_new_nocheck(map->index, setting_plain_key(key), json_integer((json_int_t)map->n));

    bool is_full = !map->items || (map->n & (map->n - 1)) == 0; /* the array grows at each power of two */
    if (is_full) map->items = xrealloc(map->items, (2 * map->n + 1) * sizeof *map->items);
    map->items[map->n] = (struct setting){0};
    return &map->items[map->n++];
}

void setting_map_set(struct setting_map *map, const char *key, const char *value, enum setting_origin origin,
                     const char *reason)
{
    /* The higher origin wins. Within one origin, the later value wins, as in a zoo.cfg. */
    struct setting *s = look_up(map, key);
    if (s && s->origin > origin) return;

    if (!s) s = append(map, key);
    free(s->key);
    free(s->value);
    *s = (struct setting){xstrdup(key), xstrdup(value), origin, reason};
}

void setting_map_merge(struct setting_map *map, const struct setting_map *from)
{
    for (size_t i = 0; i < from->n; i++) {
        const struct setting *s = &from->items[i];
        setting_map_set(map, s->key, s->value, s->origin, s->reason);
    }
}

void setting_map_free(struct setting_map *map)
{
    for (size_t i = 0; i < map->n; i++) {
        free(map->items[i].key);
        free(map->items[i].value);
    }
    free(map->items);
    json_decref(map->index);
    *map = (struct setting_map){0};
}

/* --- from text --- */

bool setting_map_parse(struct setting_map *map, struct slice text, enum setting_origin origin, const char *reason)
{
    struct properties entries = {0};
    bool ok = text.len <= 0 || properties_parse(&entries, (const char *)text.p, (size_t)text.len) == 0;
    for (size_t i = 0; i < entries.count; i++)
        setting_map_set(map, entries.items[i].key, entries.items[i].value, origin, reason);
    properties_free(&entries);
    return ok;
}

/* Returns true if the launcher itself sets this key, so the user cannot. */
static bool is_managed(const char *key)
{
    static const char *const keys[] = {"dataDir", "dataLogDir", "clientPort", "clientPortAddress"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (strcmp(keys[i], key) == 0) return true;
    return setting_is_member_key(key);
}

char *setting_map_take_option(struct setting_map *map, const char *line, enum setting_origin origin)
{
    struct setting_map one = {0};
    const char *reason = origin == ORIGIN_EARLIER_UP ? "given to an earlier `up`" : "given to `up`";
    bool is_one_line = strchr(line, '=') && !strpbrk(line, "\n\r");
    bool is_parsed = is_one_line && setting_map_parse(&one, slice_str(line), origin, reason);

    char *problem = NULL;
    if (is_one_line && !is_parsed)
        problem = xasprintf("--set '%s' has an invalid escape sequence; write a backslash as \\\\", line);
    else if (one.n != 1 || !*one.items[0].key)
        problem = xasprintf("--set takes KEY=VALUE, not '%s'", line);
    else if (is_managed(one.items[0].key))
        problem = xasprintf("--set cannot change %s, because pseudo-cluster manages this key; use the matching option "
                            "instead: --port, --listen, -C, --name, --observers, --groups or --weights",
                            one.items[0].key);
    else
        setting_map_merge(map, &one);

    setting_map_free(&one);
    return problem;
}

/* --- to text --- */

void setting_map_put(struct bytes *b, const struct setting_map *map)
{
    for (size_t i = 0; i < map->n; i++) setting_put(b, &map->items[i]);
}

json_t *setting_map_json(const struct setting_map *map)
{
    json_t *lines = json_array();
    for (size_t i = 0; i < map->n; i++) {
        char *line = setting_line(&map->items[i]);
        json_array_append_new(lines, json_string(line));
        free(line);
    }
    return lines;
}
