/* Ensembles whose members have been changed with `add` and `remove`. The topology (topology.h) stores the members, and
 * their configurations are written from it. Paths are relative to the cluster's folder, which must be the current
 * directory. */
#ifndef LAUNCHER_MEMBERSHIP_H
#define LAUNCHER_MEMBERSHIP_H

#include "launcher/cluster/cluster.h"

/* Computes the definition of a quorum from the groups and weights of the members. The quorum refers to them by
 * index. */
void members_quorum(struct quorum *q, const struct member *members, size_t n);

/* Returns the first member that the configurations list. */
const struct member *cluster_first(const struct cluster *c);

/* Adds a member at the end of c->members, with the lowest id above all others: reserves its ports, and writes its files
 * and the new list of servers. If members change without restarts, only the new member has the new list. Returns -1
 * with *why and *exit on failure. The member may then exist as MEMBER_GONE. */
int membership_add(struct cluster *c, const struct member *wanted, struct ports *ports, char **why, int *exit);

/* Writes the configurations of all current members and stores the list of members. leaving: index of a member that is
 * being removed, or SIZE_MAX. The user's own configurations are not changed; copies in run/confs/ replace them. Returns
 * false with *why on failure. */
bool membership_write(struct cluster *c, size_t leaving, bool keep_data, char **why);

/* Stores the list of members. A member that is joining or leaving is dropped at the next start. Returns false with *why
 * on failure. */
bool membership_store(struct cluster *c, char **why);
/* Deletes the files of a removed member: its configuration if the launcher has written it, and its data unless
 * keep_data. Returns false with *why on failure. */
bool membership_drop(const struct cluster *c, size_t at, bool keep_data, char **why);

/* Stores what `restart` has changed in the members, for the next `up`. Returns false with *why on failure. */
bool membership_store_changes(struct cluster *c, char **why);

#endif
