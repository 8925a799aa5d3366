/* Compares the last connection of a session with the starts of its service. */
#include "launcher/testing/clients/former_owner.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/sessions/session_history.h"
#include "launcher/protocol/services.h"

static bool has_later_start(const struct events_log *log, const struct session_trail *trail)
{
    for (size_t i = trail->last.connected_event; i < log->n_events; i++) {
        const struct event_line *event = &log->events[i];
        if (event->kind != TRACE_SERVICE || service_change_of(event->line) != CHANGE_STARTED) continue;
        if (strcmp(FIELD(event, TRACE_SERVICE, service), trail->service) == 0) return true;
    }
    return false;
}

char *former_owner_text(const struct globals *g, const struct cluster_status *status, int64_t session,
                        int64_t *timeout_ms)
{
    if (!session || json_array_size(status->services) == 0) return NULL;

    struct request_counts counts;
    struct session_history history = {0};
    request_counts_read_clients(&counts, status->dir);
    session_history_count(&history, &counts, status->services);
    const struct session_trail *trail = session_history_get(&history, session);

    /* The event log can be long, so it is read only for a process that has exited. */
    char *text = NULL, *ignored = NULL;
    struct cluster_handle ensemble;
    if (request_counts_has_exited(&counts, trail->process) && cluster_handle_locate(&ensemble, g) == EXIT_DONE) {
        struct events_log log;
        recorded_read(&log, &ensemble, (struct recorded_query){.traffic = true, .session = session}, &ignored);
        session_history_fold(&history, &log, false);
        if (trail->service && has_later_start(&log, trail)) {
            text = xasprintf("Its owner is the session 0x%" PRIx64 " of an earlier process of service %s. The new "
                             "process must create the znode again",
                             (uint64_t)session, trail->service);
            *timeout_ms = trail->timeout_ms;
        }
        events_log_free(&log);
        cluster_handle_close(&ensemble);
    }

    free(ignored);
    session_history_free(&history);
    request_counts_free(&counts);
    return text;
}
