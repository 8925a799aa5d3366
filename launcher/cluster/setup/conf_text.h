/* Edits and compares the texts of zoo.cfg files. Pure. */
#ifndef LAUNCHER_CONF_TEXT_H
#define LAUNCHER_CONF_TEXT_H

#include <jansson.h>

#include "launcher/cluster/setting_map.h"

#define DYNAMIC_FILE_KEY "dynamicConfigFile"

/* A key belongs to the list of servers, or to the other settings. */
enum conf_part { PART_SERVERS, PART_SETTINGS };
enum conf_part conf_part_of(const char *key);

/* --- editing --- */

/* Appends the text with its comments, but without the entries for which goes() returns true. */
void conf_put_stripped(struct bytes *b, struct slice text, bool (*goes)(void *arg, const char *key), void *arg);
/* Appends the text of a configuration, but with the list of servers of another one. */
void conf_put_with_list(struct bytes *b, struct slice text, struct slice list_from);
/* Applies these settings to the text of a configuration. Its comments and its other entries stay. */
void conf_change(struct bytes *text, const struct setting_map *changes);
/* Adds the settings that revert this change of the text. A key that is already in `undo` keeps its older value. */
void conf_add_undo(struct setting_map *undo, struct slice text, const struct setting_map *changes);

/* --- comparing ---
 *
 * Settings are a JSON object that maps each key to a string. Comments, the order of the lines and their syntax do not
 * matter. NULL is valid, and has no settings. */

/* Returns the settings in a text, as a new reference. */
json_t *settings_parse(struct slice text);
/* Returns the value of a key, which is borrowed, or NULL. */
const char *settings_get(const json_t *settings, const char *key);
/* Returns true if both have the same value for the key, or if both lack it. */
bool settings_agree(const json_t *a, const json_t *b, const char *key);

/* Returns an object with the keys of this part whose values differ, as a new reference. Omits the changes that a server
 * makes to its own file during a reconfiguration. */
json_t *settings_edited(json_t *before, json_t *now, enum conf_part part);

/* Appends the keys of an object: "tickTime, clientPort". */
void settings_put_keys(struct bytes *b, json_t *keys);
/* Appends the keys with both values: "tickTime (2000 -> 500)". Omits each value that could be a password. */
void settings_put_edits(struct bytes *b, json_t *keys, const json_t *before, const json_t *now);

#define settings_each_key(key, settings)                                                                               \
    for (const char *key = json_object_iter_key(json_object_iter(settings)); key;                                      \
         key = json_object_iter_key(json_object_iter_next(settings, json_object_key_to_iter(key))))

#endif
