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
    struct map closed;    /* by session: its client has closed it */
    struct map exited;    /* by server: its last exit before the test */
};

static void take_event(struct last_events *last, struct event_line *event, int64_t test_began_us)
{
    if (event->kind == TRACE_SESSION_OPENED)
        map_put(&last->opened, (uint64_t)FIELD(event, TRACE_SESSION_OPENED, session), event);
    if (event->kind == TRACE_SESSION_OPENED || event->kind == TRACE_SESSION_RESUMED)
        map_put(&last->connected, (uint64_t)FIELD(event, TRACE_SESSION_RESUMED, session), event);
    if (event->kind == TRACE_SESSION_CLOSED)
        map_put(&last->closed, (uint64_t)FIELD(event, TRACE_SESSION_CLOSED, session), event);
    if (event->at_us > test_began_us) return;

    if (event->kind == TRACE_EXITED) map_put(&last->exited, (uint64_t)event->sid, event);
    if (event->kind == TRACE_SESSION_LEFT) {
        uint64_t session = (uint64_t)FIELD(event, TRACE_SESSION_LEFT, session);
        const struct event_line *connected = map_get(&last->connected, session);
        if (connected && connected->sid == event->sid) map_put(&last->left, session, event);
    }
}

/* Returns true if a session of a shared setup has ended while its client was in use, so that the client may have opened
 * another one. A client that the setup itself has closed, or the probe of the supervisor, opens none. */
static bool may_be_replaced(const struct last_events *last, const json_t *setups, const struct sessions *s,
                            const struct request_counts *counts, int64_t session)
{
    if (usage_list_of(&s->live, session).n > 0) return false;

    const struct event_line *closed = map_get(&last->closed, (uint64_t)session);
    if (!closed) return true; /* it has expired, or `reset` has deleted it */
    return !fault_periods_contain(setups, closed->at_us) && usage_list_of(&counts->requests, session).n > 0;
}

/* Returns the time after which a new session may replace one of a shared setup, or INT64_MAX. The events do not show
 * which one does. A client can give up its session before the leader expires it, so its last connection counts. */
static int64_t replacements_begin_us(const struct events_log *log, const struct last_events *last, const json_t *setups,
                                     const struct sessions *s, const struct request_counts *counts)
{
    int64_t first_us = INT64_MAX;
    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        bool is_opening = event->kind == TRACE_SESSION_OPENED && event->run + 1 == log->n_runs;
        if (!is_opening || !fault_periods_contain(setups, event->at_us)) continue;

        int64_t session = FIELD(event, TRACE_SESSION_OPENED, session);
        const struct event_line *connected = map_get(&last->connected, (uint64_t)session);
        if (may_be_replaced(last, setups, s, counts, session) && connected->at_us < first_us)
            first_us = connected->at_us;
    }
    return first_us;
}

static bool is_of_earlier_test(const struct last_events *last, const json_t *setups, int64_t replacements_us,
                               int64_t session)
{
    const struct event_line *opened = map_get(&last->opened, (uint64_t)session);
    if (!opened || opened->at_us > replacements_us || fault_periods_contain(setups, opened->at_us)) return false;

    const struct event_line *connected = map_get(&last->connected, (uint64_t)session);
    const struct event_line *left = map_get(&last->left, (uint64_t)session);
    const struct event_line *exited = map_get(&last->exited, (uint64_t)connected->sid);
    return (left && left > connected) || (exited && exited > connected);
}

static void remove_by_log(struct sessions *s, const struct request_counts *counts, const struct events_log *log,
                          const json_t *setups)
{
    struct last_events last = {0};
    for (size_t i = 0; i < log->n_events; i++)
        if (log->events[i].run + 1 == log->n_runs) take_event(&last, &log->events[i], s->test_began_us);

    int64_t replacements_us = replacements_begin_us(log, &last, setups, s, counts);
    for (size_t i = 0; i < s->disconnected.n; i++) {
        struct usage_item *item = &s->disconnected.items[i];
        if (is_of_earlier_test(&last, setups, replacements_us, item->session)) item->number = 0;
    }
    usage_list_merge(&s->disconnected);

    map_free(&last.opened);
    map_free(&last.connected);
    map_free(&last.left);
    map_free(&last.closed);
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
        remove_by_log(s, counts, &log, FIELD(flushed, result_line, deferred));
        events_log_free(&log);
    }

    json_decref(flushed);
    free(path);
    free(why);
}
