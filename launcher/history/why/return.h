/* The commands that bring back servers which are down or paused. Pure. */
#ifndef LAUNCHER_RETURN_H
#define LAUNCHER_RETURN_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "launcher/cluster/cluster_status.h"

/* Returns true if the server exited because of a disk fault injected with `disk`; `heal` restarts it. */
bool is_ended_by_fault(const struct server_status *server);
/* Returns true if the server cannot start, because its log is of a later epoch than its file currentEpoch. */
bool has_epoch_behind_log(const struct server_status *server);
/* Returns true if the user must remove an obstacle before the server can start. */
bool has_obstacle(const struct server_status *server);
/* Returns true if the server looks for a leader while it has another list of members than the leader.
 * `up` completes the change of the members. */
bool elects_with_other_members(const struct cluster_status *cluster, const struct server_status *server);

/* Appends the options of `restart` that revert the settings with which the server cannot serve, except those that b
 * contains: " --set sslQuorum=". */
void return_put_undo(struct bytes *b, const struct server_status *server);

/* Returns true if `heal --all` brings back all servers, because none of them needs another setting or other data. */
bool heal_returns_all(const struct cluster_status *cluster);

/* Commands such as "resume 1,2" and "restart 3", which the caller frees; NULL if there is nothing to do. */
struct return_verbs {
    char *resume, *restart;
};
/* Returns the commands for all servers that are gone, or that a setting keeps out. */
struct return_verbs return_of_all(const struct cluster_status *cluster);
/* Returns the commands for as many voters as are needed for a quorum. Prefers paused ones, because they resume
 * immediately. If no server is running, includes all. */
struct return_verbs return_of_quorum(const struct cluster_status *cluster);

#endif
