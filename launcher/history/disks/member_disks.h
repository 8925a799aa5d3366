/* Reads the disks of the members, and compares them with the ledger. The lineage must have a ledger. */
#ifndef LAUNCHER_MEMBER_DISKS_H
#define LAUNCHER_MEMBER_DISKS_H

#include "launcher/cluster/setup/setup.h"
#include "launcher/history/losses/lineage.h"

/* The folders of these members must be absolute, or relative to the current directory. */

bool member_has_no_log(const struct member *m);
/* Returns false if the files cannot be read. */
bool member_read_end(const struct member *m, struct ledger_end *end);
/* Returns true if the user has emptied or replaced the disk since the server's exit. */
bool member_disk_is_changed(const struct lineage *h, const struct member *m);

/* Calls lineage_sort() for the members with the indexes in `among`. voters: those that can become leader. */
struct lineage_sides member_disks_sort(const struct lineage *h, const struct member *members, member_set among,
                                       member_set voters);
/* The result is unknown for an unreadable disk from before a loss. */
enum presence member_has_lost_writes(const struct lineage *h, const struct member *m);

/* Works in any directory, and without a supervisor. Changes no file. */
struct abandoned_disks cluster_find_abandoned(const struct cluster *c);

/* Calls sources_of_cluster(), and marks the disks whose data neither a leader nor the next `up` would serve. */
struct sources;
int sources_with_lineage(struct sources *s, const struct globals *g, char **why);

#endif
