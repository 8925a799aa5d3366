/* The sessions that earlier tests have left on a shared ensemble. A client that is closed between two connections
 * cannot close its session, which then lives until its timeout. */
#ifndef LAUNCHER_EARLIER_SESSIONS_H
#define LAUNCHER_EARLIER_SESSIONS_H

#include "launcher/cluster/members/sessions.h"
#include "launcher/supervisor/cluster_handle.h"

/* Removes a session from s->disconnected if the event log proves that it has had no connection during the current test.
 * A session that a shared setup has opened stays until the end of that scope, because its client is still in use. If
 * such a session has ended, each later session stays, because it may be the replacement. */
void earlier_sessions_remove(struct sessions *s, const struct request_counts *counts, struct cluster_handle *ensemble);

#endif
