/* The service of `spawn` to which each session belongs, for texts that name it beside the session or its process.
 *
 * The result is a map from the id of a session to the name of its service, which is borrowed. It lacks the sessions
 * whose processes are unknown. The caller frees it with map_free(). */
#ifndef LAUNCHER_SERVICE_SESSIONS_H
#define LAUNCHER_SERVICE_SESSIONS_H

#include "base/map.h"
#include "launcher/cluster/members/sessions.h"

/* Adds the sessions of the services in sessions->services. The other members of *sessions may be empty. */
void service_sessions_find(struct map *names, const struct sessions *sessions, const struct request_counts *counts);

#endif
