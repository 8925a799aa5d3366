/* Prepares each start of a member, because the user may have edited or deleted its files since the last one
 * (setup/records/start_record.h). Paths are relative to the cluster's folder, which must be the current directory. */
#ifndef LAUNCHER_RESTART_H
#define LAUNCHER_RESTART_H

#include "launcher/cluster/cluster.h"

/* --- restart.c --- */

/* Brings the configuration of c->members[at] up to date with conf_put(), and reads it back into the member. is_edited:
 * its source has changed since the last successful call. Fails if the member cannot start with this configuration. */
bool member_reload(struct cluster *c, size_t at, bool is_edited, struct ports *ports, struct failure *f);
/* Creates a deleted dataDir and its myid again. Fails if the folder belongs to another server. */
bool member_restore_folders(const struct member *m, struct failure *f);

/* Fails if an edit has given the member a folder or a port of another one, or has removed it from the ensemble. */
bool member_check_edits(const struct cluster *c, const struct member *m, struct failure *f);
/* Does the same, and also checks the syntax of the file, and the myid in its dataDir. */
bool member_check_files(const struct cluster *c, const struct member *m, struct failure *f);

/* Returns true if the member takes its client port from its source, even while the cluster runs. */
bool member_follows_port(const struct cluster *c, const struct member *m);
/* Returns true if a server could use the folders: they are writable or missing, and belong to this member. */
bool member_has_usable_folders(const struct member *m);

/* --- start_report.c; the first two functions append lines for the user --- */

/* Reports the changed settings and folders of a member that starts. now: the settings of its source. is_planned: the
 * plan has just applied this source, including its ports and its list of servers. */
void start_report_changes(struct bytes *b, const struct cluster *c, const struct member *m, json_t *now,
                          bool is_planned);

/* Reports the edits that a running member does not have, and why it could not start with them. */
void start_report_pending(struct bytes *b, const struct cluster *c, const struct member *m);

/* Returns a warning of the member's server, which the caller frees. A line of a generated file or of a copy is replaced
 * by the place where the user has written the setting. */
char *start_report_warning(const struct cluster *c, const struct member *m, const char *warning);

#endif
