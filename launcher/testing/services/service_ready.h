/* Waits until a service that has just started is ready, for `spawn`, `start` and `restart`. */
#ifndef LAUNCHER_SERVICE_READY_H
#define LAUNCHER_SERVICE_READY_H

#include "base/map.h"
#include "client/shell/words.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/testing/scenario/assertion.h"

enum { READY_WITHIN_MS = 60000 };

/* The value of --ready. */
struct ready_condition {
    struct words words;
    struct condition *parsed;
};
/* Returns false with *why, which the caller frees, if the text is no condition. In each case, the caller calls
 * ready_condition_free(). */
bool ready_condition_parse(struct ready_condition *c, const char *text, char **why);
void ready_condition_free(struct ready_condition *c);

/* Stores the sessions that exist before a start, so that none of them counts for the new process. The caller frees the
 * map with map_free(). */
void ready_list_sessions(struct map *earlier, struct cluster_handle *ensemble);

struct ready_wait {
    struct globals *globals;
    const struct map *earlier;
    int64_t id; /* of the service */
    int64_t until_us;
    bool has_default_limit; /* it grows by the session timeout of an earlier process whose znode delays --ready */
    bool stops_at_timeout;
    bool must_keep_running; /* an exit ends all waits, unless --lazy accepts it. The caller reports a late one */
};

/* Waits for the session or the condition, and then for the check. Prints a warning if the service has exited without a
 * session. Adds a line to the note of `end`, or the failure to its error. Sets its field `service` to the last state.
 * Several services are awaited at once. The first failure ends all waits, and is the only result. */
void services_await_ready(struct cluster_handle *ensemble, const struct ready_wait *waits, size_t n, json_t *end);

/* The field that this adds to a last line. */
struct ready_result {
    json_t *service;
};

#endif
