/* The content of one zoo.cfg, for comparisons with a stored record (start_record.h): a JSON object that maps each key
 * to a string. Comments, the order of the lines and their syntax do not matter. NULL is valid, and has no settings. */
#ifndef LAUNCHER_SETTINGS_H
#define LAUNCHER_SETTINGS_H

#include <jansson.h>

#include "launcher/cluster/setup/confs.h"

/* Returns the settings in a text, as a new reference. */
json_t *settings_parse(struct slice text);
/* Returns the settings in the member's source (member_source()), as a new reference. A file that cannot be read has
 * none. The current directory must be the cluster's folder. */
json_t *settings_read(const struct member *m);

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
