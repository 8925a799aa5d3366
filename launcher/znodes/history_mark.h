/* The place of a mark in the history of a cluster. `sessions --mark` stores it beside the mark for the counts of
 * requests (cluster/members/usage.h), so `up` and `reset` delete both. */
#ifndef LAUNCHER_HISTORY_MARK_H
#define LAUNCHER_HISTORY_MARK_H

#include "launcher/cluster/cluster.h"

struct history_mark {
    int64_t at_us; /* by the clock of events */
    bool has_zxids;
    /* The last transaction that was committed at that time has a zxid in this range. The two differ only if there was
     * no leader, and the logs did not show which transactions were committed. */
    int64_t earliest, latest;
};

/* Sets a mark of a running cluster, or moves it to the present. Does not wait for a leader. Returns 0, or -1 with *why.
 */
int history_mark_set(struct cluster *cluster, const char *name, char **why);
/* Deletes a mark if it exists. Returns 0, or -1 with *why. */
int history_mark_delete(const char *dir, const char *name, char **why);
/* Reads a mark. Returns 0, or -1 with *why. */
int history_mark_read(struct history_mark *mark, const char *dir, const char *name, char **why);

#endif
