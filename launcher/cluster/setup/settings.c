/* Reads and compares the settings of configurations. */
#include "launcher/cluster/setup/settings.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "conf/client_port.h"
#include "conf/conf.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/terminal/fields.h"
#include "os/files/text.h"
#include "wire/properties.h"

#define DYNAMIC_FILE "dynamicConfigFile"

/* A replaced file can differ in dozens of settings. */
enum { EDITS_SHOWN = 8 };

static void add_text(json_t *settings, struct slice text)
{
    struct properties entries = {0};
    if (text.len > 0) properties_parse(&entries, (const char *)text.p, (size_t)text.len);
    for (size_t i = 0; i < entries.count; i++)
        json_object_set_new(settings, setting_plain_key(entries.items[i].key), word_json(entries.items[i].value));
    properties_free(&entries);
}

static void add_file(json_t *settings, const char *path)
{
    struct bytes text;
    if (text_read(&text, path, "zoo.cfg", NULL) == 0) add_text(settings, bytes_slice(&text));
    text_free(&text);
}

/* Returns true if conf_put_static() can have caused the difference, because it moves keys to the dynamic file. */
static bool is_servers_change(const json_t *before, const json_t *now, const char *key)
{
    if (!settings_get(now, DYNAMIC_FILE)) return false;
    if (conf_part_of(key) == PART_SERVERS) return true;

    bool is_port = client_port_key(CLIENT_PLAIN, key) || client_port_key(CLIENT_SECURE, key);
    bool is_in_both = settings_get(before, key) && settings_get(now, key);
    return !is_in_both && (is_port || strcmp(key, "peerType") == 0);
}

static bool may_be_secret(const char *key)
{
    const struct conf_option *option = conf_option_find(key);
    return !option || option->type >= CONF_UNUSED || (option->flags & CONF_SECRET);
}

json_t *settings_parse(struct slice text)
{
    json_t *settings = json_object();
    add_text(settings, text);
    return settings;
}

json_t *settings_read(const struct member *m)
{
    json_t *settings = json_object();
    add_file(settings, member_source(m));

    /* Without reconfiguration, only the user changes the dynamic file, so its lines belong to the settings. */
    const char *list = settings_get(settings, DYNAMIC_FILE), *reconfig = settings_get(settings, "reconfigEnabled");
    bool reconfigures = reconfig && strcasecmp(reconfig, "true") == 0;
    if (list && !reconfigures) {
        char *path = start_place_resolve(&m->place, list);
        add_file(settings, path);
        free(path);
        json_object_del(settings, DYNAMIC_FILE);
    }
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
