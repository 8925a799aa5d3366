/* The last stage deletes what the launcher and its servers have created: for `down --clean`, `remove`, `lose-data`, and
 * the leftovers that `up` finds.
 *
 *   deletion_rule.c   decides what may be deleted, from the evidence in records/made.h
 *   delete.c          deletes it
 *   report.c          lists what `down --clean` has deleted and kept
 *   restore_lists.c   reverts `add` and `remove` in the user's configurations */
#ifndef LAUNCHER_CLEAN_H
#define LAUNCHER_CLEAN_H

#include "launcher/cluster/setup/plan/plan.h"

/* --- down --clean --- */

/* The results to which cluster_clean() appends. Each one may be NULL. */
struct clean_report {
    json_t *deleted;        /* the outermost paths in which files were deleted */
    json_t *kept;           /* the configurations, data and other files that remain */
    json_t *notes;          /* sentences for the user */
    struct advice *removal; /* the command that deletes the kept data that a later `up` would serve */
    bool *keeps_data;       /* becomes true if a log or a snapshot of a server remains */
};

/* Deletes the files that the launcher has recorded as its own, and nothing else. Fails if a supervisor has started in
 * the meantime, or if a server uses the data. */
bool cluster_clean(const struct cluster *c, const struct clean_report *report, struct failure *f);

/* Deletes the files that the launcher writes in `folder`, by their names. The folder is relative to the cluster's
 * folder `dir`. Removes the folders that are empty afterwards, and follows no link. */
bool clean_folder(const char *dir, const char *folder, struct failure *f);

/* Returns a warning if only some servers of the user's files have data, and otherwise NULL. The caller frees it. */
char *empty_servers_warning(const struct cluster *c);

/* --- reset --- */

/* Fails if the cluster's folder is a copy, and a member still has its data in the original. */
bool cluster_check_replaceable(const struct cluster *c, struct failure *f);

/* --- one member that is not running; the current directory must be the cluster's folder --- */

/* Deletes its data if member_has_managed_data(). */
bool member_drop_data(const struct cluster *c, const struct member *m, struct failure *f);
/* Deletes its certificates, and its configuration unless the user has written it. */
void member_drop_confs(const struct cluster *c, const struct member *m);
/* Does both for a removed member, and removes its folders. The data that were set aside stay. */
bool member_drop_files(const struct cluster *c, const struct member *m, bool keep_data, struct failure *f);

/* --- steps of `up` --- */

/* Adds a warning for each member that has its data in the cluster from which this one was copied. */
void cluster_warn_of_original(struct cluster *c);
/* Completes an interrupted `remove`. */
bool clean_leaving(const struct cluster *c, const struct plan *p, struct failure *f);
/* Deletes the generated configurations of servers that are no longer members. */
void clean_unused_confs(const struct cluster *c, const struct plan *p);

#endif
