/* The keys of `watch` that change the cluster, the selection on which they act, and the texts that list all keys. Pure.
 */
#ifndef LAUNCHER_WATCH_KEYS_H
#define LAUNCHER_WATCH_KEYS_H

#include "launcher/tools/watch/watch.h"

/* Selects the next or the previous server or service. */
void watch_select_next(struct watch_model *m, bool forward);
bool watch_is_selected(const struct watch_model *m, const struct watch_server *v);
/* Returns true if the element of m->services with this index is selected. */
bool watch_is_service_selected(const struct watch_model *m, size_t index);

/* Returns the command line of a key, such as "kill leader". Otherwise returns NULL, with a note for the user in *why if
 * the key has no target. The caller frees both. */
char *watch_key_command(const struct watch_model *m, int key, char **why);

/* Draws the most important keys into the last row. */
void watch_put_footer(const struct watch_model *m, struct cells *c);
/* Draws all keys and the legend from this row on. If they do not fit there, they replace the servers. */
void watch_put_help(const struct watch_model *m, struct cells *c, int row);

#endif
