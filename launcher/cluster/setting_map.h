/* Settings of a zoo.cfg as values, each with its origin. Lines are parsed by the server's parser (wire/properties.h),
 * and become text again only for a file or a message. Pure. */
#ifndef LAUNCHER_SETTING_MAP_H
#define LAUNCHER_SETTING_MAP_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"

/* The origins in the order of their precedence: a later one overrides an earlier one. */
enum setting_origin {
    ORIGIN_DEFAULT,    /* the launcher's default */
    ORIGIN_FILE,       /* the user's zoo.cfg */
    ORIGIN_IMPLIED,    /* a consequence of the plan, or of an option such as --fast, --tick or --tls */
    ORIGIN_EARLIER_UP, /* an option of an earlier `up` */
    ORIGIN_OPTION,     /* --set or --like */
    ORIGIN_RESTART,    /* `restart --set`; an empty value removes the key */
};

struct setting {
    char *key, *value; /* the key is spelt as its origin spells it */
    enum setting_origin origin;
    const char *reason; /* a static text for `up --dry-run`; NULL if the setting is not shown there */
};

/* The settings are in the order in which their keys first appeared. Zero-initialised is valid and empty. */
struct setting_map {
    struct setting *items;
    size_t n;
    json_t *index; /* maps setting_plain_key() to the position in `items` */
};

/* Removes the prefix "zookeeper." from a key that works with and without it. */
const char *setting_plain_key(const char *key);
/* Returns true for server.N, group.N and weight.N. */
bool setting_is_member_key(const char *key);
/* Returns true if the setting removes its key from the configuration. */
bool setting_is_removal(const struct setting *s);
/* Returns "key=value" with the escapes of a zoo.cfg, which the caller frees. */
char *setting_line(const struct setting *s);
/* Appends that line and a newline. */
void setting_put(struct bytes *b, const struct setting *s);

/* Sets a key to a copy of the value, unless it has a value from an origin with a higher precedence. */
void setting_map_set(struct setting_map *map, const char *key, const char *value, enum setting_origin origin,
                     const char *reason);
/* Does the same for each setting of another map. */
void setting_map_merge(struct setting_map *map, const struct setting_map *from);
/* Does the same for each entry in the text of a zoo.cfg. Returns false if the text has an invalid escape. */
bool setting_map_parse(struct setting_map *map, struct slice text, enum setting_origin origin, const char *reason);
/* Does the same for the value of a --set. Returns NULL, or an error message that the caller frees. */
char *setting_map_take_option(struct setting_map *map, const char *line, enum setting_origin origin);

/* Returns NULL if the key is missing. The result is valid until the map changes. */
const struct setting *setting_map_find(const struct setting_map *map, const char *key);
/* Returns true if both have the same keys and values, in any order. */
bool setting_map_equal(const struct setting_map *a, const struct setting_map *b);

/* Appends a line for each setting, including the removals. */
void setting_map_put(struct bytes *b, const struct setting_map *map);
/* Returns the same lines as an array of strings; a new reference. */
json_t *setting_map_json(const struct setting_map *map);

/* Frees the settings. The map is then empty. */
void setting_map_free(struct setting_map *map);

#endif
