/* The lists of members in the user's own configurations. With reconfigEnabled=true, the servers move them to dynamic
 * files, and write each `add` and `remove` there. */
#ifndef LAUNCHER_OWN_LISTS_H
#define LAUNCHER_OWN_LISTS_H

#include "base/bytes.h"
#include "conf/conf.h"
#include "launcher/cluster/cluster.h"

/* Writes a list to a dynamic file and names that file in the configuration, as a server does after a change of the
 * members. Returns false with *why on failure. */
bool conf_name_list(const struct conf *conf, const struct bytes *list, int64_t version, char **why);

/* Reverts `add` and `remove` in the user's files with reconfigEnabled=true, so that these list the user's servers and
 * no others. No server may be running. Appends a sentence to `notes` if the members have changed. Returns false with
 * *why on failure. */
bool own_lists_restore(const struct cluster *c, json_t *notes, char **why);

/* Returns a warning if only some servers of the user's files have data, and otherwise NULL. The caller frees it. */
char *own_lists_warning(const struct cluster *c);

#endif
