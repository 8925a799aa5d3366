/* Changes of the members without restarts (reconfigEnabled=true). The servers keep the list of members. They write it
 * to files next to their configurations (docs/apache/reconfig.md 8), and the launcher follows these files.
 *
 * `add` and `remove` send the request to the leader over its control channel (supervisor/ops/servers/ops_reconfig.c),
 * which needs no ACL and no secret. After each event `reconfigured`, the supervisor reads the list next to that
 * server's configuration, and updates targets, ports, quorums and run/topology.json.
 *
 * - A new server that is not a member yet, and a server that a client has removed, continue to run without being
 *   members. Apache ZooKeeper cannot be restarted in this state: it exits if its list does not contain it.
 * - Voters that the launcher does not run count for quorums and are assumed to be running. If such a voter is the
 *   leader, `status` reports that.
 * - `up` writes all configurations again, with the members that the launcher runs.
 * - An Apache member reports no changes, but writes the list next to its configuration. The adapter reads it when the
 *   file has changed, and sends the event `reconfigured`.
 * - The list contains no client ports of Apache members, because they would listen on the port in the list, which
 *   belongs to their client relay.
 * - A new Apache member begins as an observer of its own list. As a voter, it would need a quorum that includes itself
 *   to find the leader. The leader's list, which does not contain it, makes it a follower without a vote. */
#ifndef LAUNCHER_RECONFIG_H
#define LAUNCHER_RECONFIG_H

#include "launcher/cluster/cluster.h"

/* Applies the list with this version from the files of c->members[at]: ports, roles, groups and membership. Stores the
 * members if they have changed. Returns false with *why on failure. */
bool members_follow(struct cluster *c, size_t at, int64_t version, struct ports *ports, char **why);

/* Returns the new list for a reconfig request, with or without c->members[at]: server lines separated by commas, which
 * the caller frees. *version is that of the current list. Returns NULL with *why on failure. */
char *members_requested_list(const struct cluster *c, size_t at, bool with, int64_t *version, char **why);

#endif
