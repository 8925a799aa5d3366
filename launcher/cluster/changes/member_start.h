/* Prepares each further start of a member, because the user may have edited or deleted its files since the plan was
 * carried out. Paths are relative to the cluster's folder, which must be the current directory. */
#ifndef LAUNCHER_MEMBER_START_H
#define LAUNCHER_MEMBER_START_H

#include "launcher/cluster/cluster.h"

/* Brings the configuration of c->members[at] up to date with conf_put(), and reads it back into the member. is_edited:
 * its source has changed since the last successful call. Returns false with *why if the member cannot start with this
 * configuration. */
bool member_reload(struct cluster *c, size_t at, bool is_edited, struct ports *ports, char **why);

/* Creates a deleted dataDir and its myid again. Returns false with *why on failure, or if the folder belongs to another
 * server. */
bool member_restore_folders(const struct member *m, char **why);

/* Returns the process id of a server that uses the member's folders, as data_folder_user() does. */
long member_folder_user(const struct member *m);
/* Returns true if a server could use the folders: they are writable or missing, and belong to this member. */
bool member_has_usable_folders(const struct member *m);
/* Returns true if the member has files of zkserver, and its log cannot be opened. */
bool member_has_unreadable_log(const struct member *m);

#endif
