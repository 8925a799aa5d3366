/* The data that the owner of the configurations already has. The servers must start with these data, or not at all: a
 * server that does not find them would serve an empty tree. */
#ifndef LAUNCHER_OWNER_DATA_H
#define LAUNCHER_OWNER_DATA_H

#include "launcher/cluster/cluster.h"

/* --- checks; each returns a problem that the caller frees, or NULL --- */

/* Checks that the member's absolute folders have not moved away with their project. */
char *owner_data_moved(const struct cluster *c, const struct member *m);
/* Checks that zkserver can read the data in the dataDirs of the user's configurations. */
char *owner_data_unreadable(const struct cluster *c);

/* --- up --import --- */

/* Replaces the member's folders by the one for the converted data, if the cluster has the option --import. */
void owner_data_redirect(const struct cluster *c, struct member *m);
/* Converts the data of Apache ZooKeeper for each such member that has no data yet. Apache's folders are only read. The
 * current directory must be the cluster's folder. Returns false with *why on failure. */
bool owner_data_import(struct cluster *c, char **why);

#endif
