/* Reduces the event log to one trail for each session. */
#include "launcher/testing/clients/session_trails.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/events/stale_resumes.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/protocol/fields.h"

static void take_session_event(struct session_trails *t, const struct served_epochs *epochs,
                               const struct event_line *event)
{
    struct session_trail *trail = session_trails_get(t, FIELD(event, any_event, session));
    if (!trail->disconnected_us && is_stale_resume(epochs, event, trail->server)) return;

    if (event->kind == TRACE_SESSION_CLOSED) trail->closed_us = event->at_us;
    if (event->kind == TRACE_SESSION_EXPIRED) trail->expired_us = event->at_us;
    if (event->kind == TRACE_SESSION_REFUSED && !trail->refused_us) {
        bool is_gone = strcmp(FIELD(event, TRACE_SESSION_REFUSED, reason), reason_text(REASON_SESSION_GONE)) == 0;
        if (is_gone) trail->refused_us = event->at_us;
    }
    if (event->kind == TRACE_SESSION_OPENED) {
        trail->opened_us = event->at_us;
        trail->is_of_setup = session_trails_in_setup(t, event->at_us);
    }

    if (event->kind == TRACE_SESSION_OPENED || event->kind == TRACE_SESSION_RESUMED) {
        trail->server = event->sid;
        trail->timeout_ms = FIELD(event, TRACE_SESSION_RESUMED, timeout);
        trail->connected_us = event->at_us;
        trail->is_resumed = event->kind == TRACE_SESSION_RESUMED;
        trail->earlier_reset_us = trail->is_reset ? trail->disconnected_us : 0;
        trail->disconnected_us = trail->expired_us = trail->refused_us = 0;
        trail->has_socket_end = trail->is_reset = false;

        /* A leader that has lost its quorum accepts sessions for a moment, and reports no end of these connections. */
        if (*FIELD(event, TRACE_SESSION_RESUMED, reason)) trail->disconnected_us = event->at_us;
    }

    /* The former server can report the end of its connection after the client has moved. */
    if (event->kind == TRACE_SESSION_LEFT && (event->sid == trail->server || trail->server == NO_SERVER)) {
        trail->disconnected_us = event->at_us;
        trail->has_socket_end = true;
        trail->is_reset = strcmp(FIELD(event, TRACE_SESSION_LEFT, reason), reason_text(REASON_RESET)) == 0;
    }
}

/* A server that exits or stops serving reports no event for each connection. A pass from the end of the log finds the
 * first such event after each last connection. */
static void take_server_stops(struct session_trails *t)
{
    struct map next_stop = {0}, next_signal = {0}; /* server -> event */
    for (size_t i = t->log.n_events; i-- > 0;) {
        struct event_line *event = &t->log.events[i];
        if (event->run + 1 != t->log.n_runs) break;
        if (event->kind == TRACE_EXITED || event->kind == TRACE_NOT_SERVING)
            map_put(&next_stop, (uint64_t)event->sid, event);
        if (event->kind == TRACE_KILLED || event->kind == TRACE_STOPPED)
            map_put(&next_signal, (uint64_t)event->sid, event);
        if (event->kind != TRACE_SESSION_OPENED && event->kind != TRACE_SESSION_RESUMED) continue;

        struct session_trail *trail = session_trails_get(t, FIELD(event, any_event, session));
        const struct event_line *stop = map_get(&next_stop, (uint64_t)event->sid);
        bool is_last_connection = trail->connected_us == event->at_us;
        if (!stop || !is_last_connection || trail->disconnected_us) continue;

        const struct event_line *signal = map_get(&next_signal, (uint64_t)event->sid);
        trail->disconnected_us = stop->at_us;
        trail->signalled_us = signal && signal->at_us <= stop->at_us ? signal->at_us : 0;
    }
    map_free(&next_signal);
    map_free(&next_stop);
}

bool session_trails_read(struct session_trails *t, struct cluster_handle *ensemble, char **why)
{
    *t = (struct session_trails){0};
    if (!recorded_read(&t->log, ensemble, (struct recorded_query){.traffic = true}, why)) return false;
    if (t->log.unwritten) {
        *why = xstrdup(t->log.unwritten);
        return false;
    }

    struct served_epochs epochs = {0};
    for (size_t i = 0; i < t->log.n_events; i++) {
        const struct event_line *event = &t->log.events[i];
        if (event->run + 1 != t->log.n_runs) continue;

        served_epochs_take(&epochs, event);
        if (trace_is_traffic(event->kind) && FIELD(event, any_event, session)) take_session_event(t, &epochs, event);
    }
    served_epochs_free(&epochs);
    take_server_stops(t);
    return true;
}

void session_trails_free(struct session_trails *t)
{
    for (size_t i = 0; i < t->n; i++) free(t->all[i]);
    free((void *)t->all);
    map_free(&t->by_session);
    events_log_free(&t->log);
}

struct session_trail *session_trails_get(struct session_trails *t, int64_t session)
{
    struct session_trail *trail = map_get(&t->by_session, (uint64_t)session);
    if (trail) return trail;

    trail = xmalloc(sizeof *trail);
    *trail = (struct session_trail){session, .server = NO_SERVER};
    map_put(&t->by_session, (uint64_t)session, trail);
    if (t->n == t->cap) {
        t->cap = 2 * t->cap + 16;
        t->all = (struct session_trail **)xrealloc((void *)t->all, t->cap * sizeof(struct session_trail *));
    }
    t->all[t->n++] = trail;
    return trail;
}

bool session_trails_in_setup(const struct session_trails *t, int64_t at_us)
{
    return fault_periods_contain(FIELD(t->log.flushed, result_line, deferred), at_us);
}

bool session_trail_is_of_earlier_test(const struct session_trail *trail, int64_t test_began_us)
{
    bool is_of_test = trail->opened_us && !trail->is_of_setup;
    return is_of_test && trail->disconnected_us && trail->disconnected_us <= test_began_us;
}
