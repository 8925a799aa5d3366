/* The commands that bring back servers which are down or paused. Pure. */
#ifndef LAUNCHER_RETURN_H
#define LAUNCHER_RETURN_H

#include <jansson.h>
#include <stdbool.h>

#include "launcher/cluster/cluster_status.h"
#include "launcher/terminal/advice.h"

/* Returns true if the server exited because of a disk fault injected with `disk`; `heal` restarts it. */
bool is_ended_by_fault(const struct server_status *server);
/* Returns true if the server cannot start, because its log is of a later epoch than its file currentEpoch. */
bool has_epoch_behind_log(const struct server_status *server);
/* Returns true if the user must remove an obstacle before the server can start. */
bool has_obstacle(const struct server_status *server);
/* Returns true if the server looks for a leader while it has another list of members than the leader.
 * `up` completes the change of the members. */
bool elects_with_other_members(const struct cluster_status *cluster, const struct server_status *server);

/* Adds the options of `restart` that set these lines of zoo.cfg: `--set sslQuorum=`. */
void return_add_undo(struct advice *restart, const json_t *lines);

/* Returns true if the usual commands for single servers could elect a leader without the newest data. The supervisor
 * has decided that with the rule for starts. */
bool return_risks_data(const struct cluster_status *cluster);

/* Returns the ids of the servers that must be rebuilt before any other step, or NULL. The array is borrowed. */
const json_t *return_abandoned(const struct cluster_status *cluster);

/* Returns true if a copy prevents a loss, or if a disk undoes one. Its restore then replaces all other advice. */
bool return_restores(const struct cluster_status *cluster);

enum return_scope {
    RETURN_NONE,   /* only remove the faults */
    RETURN_QUORUM, /* as many voters as a quorum needs, the paused ones first; all servers if none is running */
    RETURN_ALL,    /* each server that is gone, or that a setting keeps out */
};

/* Commands in the order in which to run them. The caller frees each one. */
struct return_steps {
    struct advice steps[3];
    size_t n;
};

/* Returns the commands that remove the faults and bring back servers. If return_risks_data(), the scope is ignored. */
struct return_steps return_advise(const struct cluster_status *cluster, const char *call, enum return_scope scope);

#endif
