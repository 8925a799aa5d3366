/* Restores the evidence that the supervisor has kept about the sessions of services
 * (supervisor/services/kept_sessions.h), after the event log or `reset` has deleted it. */
#ifndef LAUNCHER_KEPT_EVIDENCE_H
#define LAUNCHER_KEPT_EVIDENCE_H

#include "launcher/cluster/members/usage.h"
#include "launcher/history/events/events.h"
#include "launcher/supervisor/cluster_handle.h"

/* Inserts the deleted events into the last run of the log, and adds the deleted records to the counts, which may be
 * NULL. It sends no request if nothing has been deleted. Returns false with *why if the supervisor does not answer. */
[[nodiscard]] bool kept_evidence_restore(struct events_log *log, struct request_counts *counts,
                                         struct cluster_handle *ensemble, char **why);

/* Returns true if `reset`, or an `import` that restarts the servers, has caused the event. */
bool event_is_of_reset(const struct event_line *event);

#endif
