/* Edits and compares the texts of configurations. */
#include "launcher/cluster/setup/conf_text.h"

#include <string.h>

#include "conf/client_port.h"
#include "conf/conf.h"
#include "launcher/protocol/event_line.h"
#include "os/files/text.h"
#include "wire/properties.h"

/* A replaced file can differ in dozens of settings. */
enum { EDITS_SHOWN = 8 };

enum conf_part conf_part_of(const char *key)
{
    return setting_is_member_key(key) || strcmp(key, DYNAMIC_FILE_KEY) == 0 ? PART_SERVERS : PART_SETTINGS;
}

/* --- editing --- */

void conf_put_stripped(struct bytes *b, struct slice text, bool (*goes)(void *arg, const char *key), void *arg)
{
    struct bytes kept = {0};
    properties_strip(&kept, text, goes, arg);

    /* An empty line ends a last line with a backslash, which would continue in the next one. */
    bool continues = false;
    for (struct slice rest = bytes_slice(&kept), line; text_line(&rest, &line);) {
        bytes_printf(b, "%.*s\n", SLICE_ARG(line));
        continues = line.len > 0 && line.p[line.len - 1] == '\\';
    }
    if (continues) bytes_u8(b, '\n');
    text_free(&kept);
}

static bool is_of_list(void *unused, const char *key)
{
    (void)unused;
    return conf_part_of(key) == PART_SERVERS;
}

void conf_put_with_list(struct bytes *b, struct slice text, struct slice list_from)
{
    conf_put_stripped(b, text, is_of_list, NULL);

    struct setting_map other = {0};
    setting_map_parse(&other, list_from, ORIGIN_FILE, NULL);
    for (size_t i = 0; i < other.n; i++)
        if (conf_part_of(other.items[i].key) == PART_SERVERS) setting_put(b, &other.items[i]);
    setting_map_free(&other);
}

static bool is_overridden(void *settings, const char *key)
{
    const struct setting *s = setting_map_find(settings, key);
    return s && s->origin != ORIGIN_FILE;
}

void conf_change(struct bytes *text, const struct setting_map *changes)
{
    struct setting_map all = {0};
    setting_map_parse(&all, bytes_slice(text), ORIGIN_FILE, NULL);
    setting_map_merge(&all, changes);

    /* The entries of the file that still apply keep their place and their spelling. */
    struct bytes changed = {0};
    conf_put_stripped(&changed, bytes_slice(text), is_overridden, &all);
    for (size_t i = 0; i < all.n; i++) {
        const struct setting *s = &all.items[i];
        if (s->origin != ORIGIN_FILE && !setting_is_removal(s)) setting_put(&changed, s);
    }

    setting_map_free(&all);
    text_free(text);
    *text = changed;
}

void conf_add_undo(struct setting_map *undo, struct slice text, const struct setting_map *changes)
{
    struct setting_map file = {0};
    setting_map_parse(&file, text, ORIGIN_FILE, NULL);
    for (size_t i = 0; i < changes->n; i++) {
        const char *key = changes->items[i].key;
        const struct setting *present = setting_map_find(&file, key);
        if (!setting_map_find(undo, key))
            setting_map_set(undo, key, present ? present->value : "", ORIGIN_RESTART, NULL);
    }
    setting_map_free(&file);
}

/* --- comparing --- */

json_t *settings_parse(struct slice text)
{
    json_t *settings = json_object();
    struct properties entries = {0};
    if (text.len > 0) properties_parse(&entries, (const char *)text.p, (size_t)text.len);
    for (size_t i = 0; i < entries.count; i++)
        json_object_set_new(settings, setting_plain_key(entries.items[i].key), word_json(entries.items[i].value));
    properties_free(&entries);
    return settings;
}

const char *settings_get(const json_t *settings, const char *key)
{
    return json_string_value(json_object_get(settings, setting_plain_key(key)));
}

bool settings_agree(const json_t *a, const json_t *b, const char *key)
{
    const char *first = settings_get(a, key), *second = settings_get(b, key);
    return first && second ? strcmp(first, second) == 0 : first == second;
}

/* Returns true if conf_put_static() can have caused the difference, because it moves keys to the dynamic file. */
static bool is_servers_change(const json_t *before, const json_t *now, const char *key)
{
    if (!settings_get(now, DYNAMIC_FILE_KEY)) return false;
    if (conf_part_of(key) == PART_SERVERS) return true;

    bool is_port = client_port_key(CLIENT_PLAIN, key) || client_port_key(CLIENT_SECURE, key);
    bool is_in_both = settings_get(before, key) && settings_get(now, key);
    return !is_in_both && (is_port || strcmp(key, "peerType") == 0);
}

json_t *settings_edited(json_t *before, json_t *now, enum conf_part part)
{
    json_t *keys = json_object(), *both[] = {now, before};
    for (size_t i = 0; i < sizeof both / sizeof *both; i++) {
        settings_each_key(key, both[i]) {
            if (conf_part_of(key) != part || settings_agree(before, now, key)) continue;
            if (!is_servers_change(before, now, key)) json_object_set_new(keys, key, json_true());
        }
    }
    return keys;
}

void settings_put_keys(struct bytes *b, json_t *keys)
{
    size_t n = 0;
    settings_each_key(key, keys) bytes_printf(b, "%s%s", n++ ? ", " : "", key);
}

static bool may_be_secret(const char *key)
{
    const struct conf_option *option = conf_option_find(key);
    return !option || option->type >= CONF_UNUSED || (option->flags & CONF_SECRET);
}

void settings_put_edits(struct bytes *b, json_t *keys, const json_t *before, const json_t *now)
{
    size_t n = 0;
    settings_each_key(key, keys) {
        if (n++ >= EDITS_SHOWN) continue;
        const char *from = settings_get(before, key), *to = settings_get(now, key);
        bytes_printf(b, "%s%s", n > 1 ? ", " : "", key);
        if (!may_be_secret(key)) bytes_printf(b, " (%s -> %s)", from ? from : "not set", to ? to : "not set");
    }
    if (n > EDITS_SHOWN) bytes_printf(b, " and %zu more", n - EDITS_SHOWN);
}
