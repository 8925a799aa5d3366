/* Reports how the files of a member differ from the record of its last start (start_record.h). Each function appends
 * lines for the user. The current directory must be the cluster's folder. */
#ifndef LAUNCHER_START_REPORT_H
#define LAUNCHER_START_REPORT_H

#include "launcher/cluster/cluster.h"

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
