/* Accompanies each start of a server: applies the user's edits, keeps the record of the start, and passes differences
 * and warnings to the commands that wait for the server. */
#ifndef LAUNCHER_STARTS_H
#define LAUNCHER_STARTS_H

#include "launcher/supervisor/process/children.h"

/* Applies and reports the edits and deletions since the server's last start. Returns NULL, or why the server cannot
 * start, which the caller frees. */
char *start_prepare(struct server *v);
/* Passes on a warning that the server has sent during its start. */
void start_take_warning(struct server *v, const char *warning);
/* Sends a line to each running command, and to the log of the supervisor. Frees the line. */
void starts_notify_all(struct supervisor *s, char *line);
/* Returns true if one of the lines equals `wanted`. */
bool notice_has_line(struct slice lines, struct slice wanted);
/* Records that the server has accepted its files. */
void start_succeeded(struct server *v);
/* Writes the server's record to its file, unless the ensemble is temporary. */
void start_keep_record(const struct server *v);

/* Returns true if the settings in the server's source differ from those of the last attempt to start it. */
bool start_is_edited(const struct server *v);

/* Warns the command that is beginning about each edit that a running server does not have. */
void starts_report_pending(struct supervisor *s);

/* Makes the first start check the server's files like a restart, because the user can edit them until then. */
void start_defer(struct server *v);

#endif
