/* Ends the sessions of services: for `expire service:NAME`, and at the end of a test.
 *
 * A session belongs to a service if its process is known. Apache ZooKeeper and macOS do not show it. */
#ifndef LAUNCHER_SERVICE_EXPIRY_H
#define LAUNCHER_SERVICE_EXPIRY_H

#include "launcher/supervisor/cluster_handle.h"

/* Adds the sessions to a request `expire` whose field `service` names a service. Returns false with *why, which the
 * caller frees, if they cannot be known. */
bool service_expiry_prepare(struct cluster_handle *ensemble, json_t *request, char **why);

/* Closes the known sessions of stopped services. The close is no fault, and no expiry. Without a leader that has a
 * quorum, it does nothing. It ignores failures, because the sessions then expire later. services: an array of struct
 * status_service, which need not be in the status any more. */
void services_close_sessions(struct cluster_handle *ensemble, const json_t *services);

#endif
