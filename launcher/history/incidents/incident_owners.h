/* Tells the page which effects of an incident concern the user's own clients. Pure. */
#ifndef LAUNCHER_INCIDENT_OWNERS_H
#define LAUNCHER_INCIDENT_OWNERS_H

#include "launcher/history/incidents/incidents.h"
#include "launcher/history/sessions/session_history.h"

struct client_owners {
    const struct session_history *history; /* with the counts; it is borrowed */
    struct map traffic;                    /* the pids of `traffic` */
    bool has_services;                     /* any run of the log has had a service */
    size_t *exits;                         /* the indexes of the events that report an exit of a service */
    size_t n_exits;
};

/* Finds the owners in a log with its samples. The caller calls client_owners_free(). */
[[nodiscard]] struct client_owners client_owners_of(const struct events_log *log,
                                                    const struct session_history *history);
void client_owners_free(struct client_owners *owners);

/* Adds the fields `user_verdict` and `has_services` to the result of incident_json(). `user_verdict` omits the sessions
 * that are known to belong to `traffic`. A session whose service had exited before the incident is removed from both
 * verdicts and from the field `sessions`, because the incident cannot have affected that process. */
void client_owners_add(json_t *to, const struct incident *i, const struct events_log *log,
                       struct client_owners *owners);

#endif
