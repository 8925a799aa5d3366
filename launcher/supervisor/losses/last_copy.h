/* The rule for the last copy: before a command starts or removes a stopped server that has lost writes, its files are
 * copied to damaged-N. The core decides when (core/lifecycle.h), and the runner makes the copy. */
#ifndef LAUNCHER_LAST_COPY_H
#define LAUNCHER_LAST_COPY_H

#include "launcher/supervisor/process/children.h"

/* Makes a copy if one is needed, and names its folder in a notice. The server must have no process. Calls
 * server_report_copy() at the end, possibly at once. */
void last_copy_begin(struct server *v);
/* Ends that without a report. */
void last_copy_abort(struct server *v);
/* Returns true if the last such call has found the server's lost writes in a damaged-N. */
bool last_copy_exists(const struct server *v);

void last_copy_close(struct supervisor *s);

#endif
