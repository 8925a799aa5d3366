/* The sessions that earlier tests have left on a shared ensemble. A client that is closed between two connections
 * cannot close its session, which then lives until its timeout. */
#ifndef LAUNCHER_EARLIER_SESSIONS_H
#define LAUNCHER_EARLIER_SESSIONS_H

#include "launcher/cluster/members/sessions.h"
#include "launcher/history/sessions/session_history.h"
#include "launcher/supervisor/cluster_handle.h"

/* Removes a session from s->disconnected if the event log proves that it has had no connection during the current test.
 * A session that a shared setup has opened stays until the end of that scope, because its client is still in use. If
 * such a session has ended, each later session stays, because it may be the replacement. */
void earlier_sessions_remove(struct sessions *s, const struct request_counts *counts, struct cluster_handle *ensemble);

/* Returns true if an earlier test has left a live session without a connection. The client of a shared setup is still
 * in use, so it belongs to each test. */
bool session_is_of_earlier_test(const struct session_trail *trail, const struct events_log *log, int64_t test_began_us);

/* Reads the event log, and folds its present run. Returns false with *why if it is unreadable or lacks its last events.
 * The caller frees the log in each case. */
bool session_history_read(struct session_history *h, struct events_log *log, struct cluster_handle *ensemble,
                          char **why);

#endif
