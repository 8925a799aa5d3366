/* Recognises an ephemeral znode that an earlier process of a service has left. */
#ifndef LAUNCHER_FORMER_OWNER_H
#define LAUNCHER_FORMER_OWNER_H

#include "launcher/cluster/cluster_status.h"
#include "launcher/terminal/globals.h"

/* If the session's process has exited, and its service has been started again since its last connection began, returns
 * a sentence about that, which the caller frees, and sets *timeout_ms to its session timeout. Otherwise returns NULL,
 * as it does if the process is unknown. A start follows the exit of all earlier processes, so the session is
 * disconnected even if a fault hides that from its server. */
char *former_owner_text(const struct globals *g, const struct cluster_status *status, int64_t session,
                        int64_t *timeout_ms);

#endif
