/* Finds the end of each session's last connection in the event log. */
#include "launcher/testing/scenario/earlier_sessions.h"

#include <stdlib.h>

#include "base/map.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/terminal/fields.h"

/* Maps to events of the log. */
struct last_events {
    struct map opened;    /* by session */
    struct map connected; /* by session: its last connection */
    struct map left;      /* by session: the last end of a connection before the test, at the server of `connected` */
    struct map exited;    /* by server: its last exit before the test */
};

static void take_event(struct last_events *last, struct event_line *event, int64_t test_began_us)
{
    if (event->kind == TRACE_SESSION_OPENED)
        map_put(&last->opened, (uint64_t)FIELD(event, TRACE_SESSION_OPENED, session), event);
    if (event->kind == TRACE_SESSION_OPENED || event->kind == TRACE_SESSION_RESUMED)
        map_put(&last->connected, (uint64_t)FIELD(event, TRACE_SESSION_RESUMED, session), event);
    if (event->at_us > test_began_us) return;

    if (event->kind == TRACE_EXITED) map_put(&last->exited, (uint64_t)event->sid, event);
    if (event->kind == TRACE_SESSION_LEFT) {
        uint64_t session = (uint64_t)FIELD(event, TRACE_SESSION_LEFT, session);
        const struct event_line *connected = map_get(&last->connected, session);
        if (connected && connected->sid == event->sid) map_put(&last->left, session, event);
    }
}

static bool is_of_earlier_test(const struct last_events *last, const json_t *setups, int64_t session)
{
    const struct event_line *opened = map_get(&last->opened, (uint64_t)session);
    if (!opened || fault_periods_contain(setups, opened->at_us)) return false;

    const struct event_line *connected = map_get(&last->connected, (uint64_t)session);
    const struct event_line *left = map_get(&last->left, (uint64_t)session);
    const struct event_line *exited = map_get(&last->exited, (uint64_t)connected->sid);
    return (left && left > connected) || (exited && exited > connected);
}

static void remove_by_log(struct sessions *s, const struct events_log *log, const json_t *setups)
{
    struct last_events last = {0};
    for (size_t i = 0; i < log->n_events; i++)
        if (log->events[i].run + 1 == log->n_runs) take_event(&last, &log->events[i], s->test_began_us);

    for (size_t i = 0; i < s->disconnected.n; i++)
        if (is_of_earlier_test(&last, setups, s->disconnected.items[i].session)) s->disconnected.items[i].number = 0;
    usage_list_merge(&s->disconnected);

    map_free(&last.opened);
    map_free(&last.connected);
    map_free(&last.left);
    map_free(&last.exited);
}

void earlier_sessions_remove(struct sessions *s, const struct request_counts *counts, struct cluster_handle *ensemble)
{
    /* Apache ZooKeeper, which counts no requests, does not report its connections either. */
    if (!s->test_began_us || s->disconnected.n == 0 || counts->uncounted.n > 0) return;

    struct events_log log;
    json_t *flushed = cluster_handle_request(ensemble, OBJECT(flush_request, (cmd, "flush")), NULL);
    char *why = NULL, *path = cluster_path(&ensemble->cluster, EVENTS_PATH);
    bool is_current = flushed && FIELD(flushed, result_line, unwritten) == 0;
    if (is_current && events_read(&log, path, true, 0, &why)) {
        remove_by_log(s, &log, FIELD(flushed, result_line, deferred));
        events_log_free(&log);
    }

    json_decref(flushed);
    free(path);
    free(why);
}
