/* Ensembles whose members have been changed with `add` and `remove`. The topology (topology.h) stores the members, and
 * their configurations are written from it. Paths are relative to the cluster's folder, which must be the current
 * directory. */
#ifndef LAUNCHER_MEMBERSHIP_H
#define LAUNCHER_MEMBERSHIP_H

#include "launcher/cluster/cluster.h"

/* Adds a member at the end of c->members, with the lowest id above all others: reserves its ports, and writes its files
 * and the new list of servers. If members change without restarts, only the new member has the new list. After a
 * failure, the member may exist as MEMBER_GONE. */
bool membership_add(struct cluster *c, const struct member *wanted, struct ports *ports, struct failure *f);

/* Writes the configurations of all current members and stores the list of members. leaving: index of a member that is
 * being removed, or SIZE_MAX. The user's own configurations are not changed; copies in run/confs/ replace them. Returns
 * false with *why on failure. */
bool membership_write(struct cluster *c, size_t leaving, bool keep_data, char **why);

/* Stores the list of members. A member that is joining or leaving is dropped at the next start. Returns false with *why
 * on failure. */
bool membership_store(struct cluster *c, char **why);
/* Calls membership_write(), or only membership_store() if the servers update their configurations themselves. */
bool membership_update(struct cluster *c, char **why);

/* Stores what `restart` has changed in the members, for the next `up`. Returns false with *why on failure. */
bool membership_store_changes(struct cluster *c, char **why);

#endif
