/* Decides whether a service has got back the sessions that faults have cut. Pure.
 *
 * It counts, and pairs no session with a successor. For each fault, the service must since have opened as many
 * sessions as it has lost of those that it had at that fault, and at least one. A session that is itself lost is no
 * replacement. A session that the service has closed is never lost. The sessions of all processes that have exited need
 * only one replacement together.
 *
 * The same count must also succeed for two subsets, so that a health check hides no loss:
 * 1. for the sessions of each process that still exists;
 * 2. for the lost sessions that had an ephemeral znode or a watch. A new session that has been closed again replaces
 *    them only if it had one too, or if its process has exited.
 *
 * The time of a command precedes its effect. Each other time is that of a report, which can be late, and a server can
 * detect a loss long after the client. Each doubt about the order lowers the number of lost sessions, and raises that
 * of the new ones. */
#ifndef LAUNCHER_SERVICE_RETURNS_H
#define LAUNCHER_SERVICE_RETURNS_H

#include "launcher/testing/services/service_verdict.h"

/* A process reports an event at most this much later. */
enum { TIMES_APART_MS = 50 };

struct service_returns {
    const struct service_session *missing; /* a lost session if too few are back; one that a server accepts, if any */
    int64_t back_us;                       /* when the last necessary replacement was opened; 0 if none was needed */
    bool has_unfit_sessions;               /* the service has opened enough sessions, but not in each subset */
};

/* Counts the sessions of one start of the service. exited_us: the end of that start, an earlier moment whose count is
 * repeated, or INT64_MAX. The result borrows from the facts. */
struct service_returns service_count_returns(const struct service_facts *facts, int64_t started_us, int64_t exited_us);

/* Returns true if the session has had a connection during that start. */
bool service_session_is_of_start(const struct service_session *session, int64_t started_us, int64_t exited_us);

#endif
