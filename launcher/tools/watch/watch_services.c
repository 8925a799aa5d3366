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

/* The connection of `watch` is busy with its request, so the flush needs a second one. */
static void take_recorded(struct watch_services *w)
{
    struct cluster_handle second;
    char *why = NULL;
    if (cluster_handle_open_folder(&second, w->dir, &why) == 0) {
        struct events_log log;
        recorded_read(&log, &second, (struct recorded_query){.traffic = true}, &why);
        for (size_t i = 0; i < log.n_events; i++) {
            if (log.events[i].run + 1 != log.n_runs) continue;
            service_connections_take(w->connections, &log.events[i]);
            w->recorded_us = log.events[i].at_us;
        }
        events_log_free(&log);
        cluster_handle_close(&second);
    }
    free(why);
}

bool watch_services_take(struct watch_services *w, const json_t *line)
{
    const struct event_line event = event_line_of(line);
    if (event.kind == TRACE_CLUSTER) {
        const json_t *services = cluster_status_of(line).services;
        bool is_first = !w->connections;
        if (is_first) w->connections = service_connections_new(w->dir);
        service_connections_set_services(w->connections, services);
        if (is_first && services) take_recorded(w);
    } else if (w->connections && event.at_us > w->recorded_us) {
        service_connections_take(w->connections, &event);
    }

    bool is_shown =
        event.kind == TRACE_SAMPLE || event.kind == TRACE_SESSION_EXPIRED || event.kind == TRACE_PEER_REJECTED;
    return is_shown || !trace_is_traffic(event.kind);
}

json_t *watch_services_derive(struct watch_services *w, bool is_quiet)
{
    if (!w->connections) return json_array();
    return service_connections_derive(w->connections, is_quiet ? INT64_MAX : clock_us() - RECORDED_WITHIN_US);
}

void watch_services_free(struct watch_services *w)
{
    if (w->connections) service_connections_free(w->connections);
}
