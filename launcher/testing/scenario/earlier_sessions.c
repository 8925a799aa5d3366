/* Finds the end of each session's last connection in the event log. */
#include "launcher/testing/scenario/earlier_sessions.h"

#include <stdlib.h>

#include "base/map.h"
#include "launcher/history/events/events.h"
#include "launcher/terminal/fields.h"

/* Maps to events of the log. */
struct last_events {
    struct map connected; /* by session: its last connection */
    struct map left;      /* by session: the last end of a connection before the test, at the server of `connected` */
    struct map exited;    /* by server: its last exit before the test */
};

static void take_event(struct last_events *last, struct event_line *event, int64_t test_began_us)
{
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

static bool has_left_before_test(const struct last_events *last, int64_t session)
{
    const struct event_line *connected = map_get(&last->connected, (uint64_t)session);
    if (!connected) return false;

    const struct event_line *left = map_get(&last->left, (uint64_t)session);
    const struct event_line *exited = map_get(&last->exited, (uint64_t)connected->sid);
    return (left && left > connected) || (exited && exited > connected);
}

/* Returns false if the log cannot be read, or lacks the latest events. */
static bool read_log(struct events_log *log, struct cluster_handle *ensemble)
{
    json_t *flushed = cluster_handle_request(ensemble, OBJECT(flush_request, (cmd, "flush")), NULL);
    char *why = NULL, *path = cluster_path(&ensemble->cluster, EVENTS_PATH);
    bool is_current = flushed && FIELD(flushed, result_line, unwritten) == 0;
    bool is_read = is_current && events_read(log, path, true, 0, &why);

    json_decref(flushed);
    free(path);
    free(why);
    return is_read;
}

void earlier_sessions_remove(struct sessions *s, const struct request_counts *counts, struct cluster_handle *ensemble)
{
    /* Apache ZooKeeper, which counts no requests, does not report its connections either. */
    struct events_log log;
    bool can_have_some = s->test_began_us && s->disconnected.n > 0;
    if (!can_have_some || counts->uncounted.n > 0 || !read_log(&log, ensemble)) return;

    struct last_events last = {0};
    for (size_t i = 0; i < log.n_events; i++)
        if (log.events[i].run + 1 == log.n_runs) take_event(&last, &log.events[i], s->test_began_us);

    for (size_t i = 0; i < s->disconnected.n; i++)
        if (has_left_before_test(&last, s->disconnected.items[i].session)) s->disconnected.items[i].number = 0;
    usage_list_merge(&s->disconnected);

    map_free(&last.connected);
    map_free(&last.left);
    map_free(&last.exited);
    events_log_free(&log);
}
