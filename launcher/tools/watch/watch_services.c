/* Passes the recorded and the received events to the follower of connections. */
#include "launcher/tools/watch/watch_services.h"

#include <stdlib.h>

#include "base/text/typed.h"
#include "launcher/cli/recorded.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/protocol/fields.h"
#include "os/clock.h"

/* The time that a server gets to record the process of a new session. */
enum { RECORDED_WITHIN_US = 100 * US_PER_MS };

static void take_recorded(struct watch_services *w)
{
    struct events_log log;
    char *why = NULL;
    recorded_read_aside(&log, w->cluster, (struct recorded_query){.traffic = true}, &why);
    for (size_t i = 0; i < log.n_events; i++) {
        if (log.events[i].run + 1 != log.n_runs) continue;
        json_array_append(w->queue, log.events[i].line);
        w->recorded_us = log.events[i].at_us;
    }
    events_log_free(&log);
    free(why);
}

bool watch_services_take(struct watch_services *w, const json_t *line)
{
    const struct event_line event = event_line_of(line);
    if (event.kind == TRACE_CLUSTER) {
        json_decref(w->services);
        w->services = json_incref((json_t *)cluster_status_of(line).services);
        bool is_first = !w->queue;
        if (is_first) w->queue = json_array();
        if (is_first && w->services) take_recorded(w);
    } else if (event.at_us > w->recorded_us) {
        json_array_append(w->queue, event.line);
    }

    w->has_sessions |= w->services || event.kind == TRACE_SERVICE;
    bool is_shown =
        event.kind == TRACE_SAMPLE || event.kind == TRACE_SESSION_EXPIRED || event.kind == TRACE_PEER_REJECTED;
    return is_shown || !trace_is_traffic(event.kind);
}

json_t *watch_services_derive(struct watch_services *w)
{
    /* The events wait from the first session on whose process may not have been recorded yet. */
    int64_t now_us = clock_us();
    size_t n = 0, n_queued = json_array_size(w->queue);
    bool has_opening = false;
    for (; n < n_queued; n++) {
        const struct event_line event = event_line_of(json_array_get(w->queue, n));
        if (event.kind == TRACE_SESSION_OPENED && event.at_us > now_us - RECORDED_WITHIN_US) break;
        has_opening |= event.kind == TRACE_SESSION_OPENED;
    }

    if (n > 0) {
        if (has_opening || w->needs_counts) {
            request_counts_free(&w->counts);
            request_counts_read_clients(&w->counts, w->cluster->dir);
            session_history_count(&w->lines.history, &w->counts, w->services);
        }
        w->needs_counts = has_opening;
        w->lines.history.is_endless = true;

        json_t *later = json_array();
        for (size_t i = 0; i < n_queued; i++) {
            const struct event_line event = event_line_of(json_array_get(w->queue, i));
            if (i < n) service_lines_take(&w->lines, &event);
            if (i >= n) json_array_append(later, event.line);
        }
        json_decref(w->queue);
        w->queue = later;
    }
    return service_lines_finish(&w->lines, FIELD_OR(json_array_get(w->queue, 0), any_event, t, now_us));
}

void watch_services_free(struct watch_services *w)
{
    service_lines_free(&w->lines);
    request_counts_free(&w->counts);
    json_decref(w->services);
    json_decref(w->queue);
}
