/* Writes the state of a session into each of its events, and the affected sessions into each incident. */
#include "launcher/history/sessions/session_fields.h"

#include "launcher/protocol/fields.h"

/* The fields that an event gets. */
struct followed_event {
    json_t *connection;    /* {server, ended}: the state of its session after it */
    bool ends_connections; /* of its server, including those that precede a live stream */
    json_t *lost_sessions; /* private: the ids of the sessions that lose their connections with it */
};

struct connection_fields {
    int64_t server, began_us, lost_us;
    bool ended;
};

/* An element of the field `sessions` of an incident. Its end can lie in a later incident. */
struct session_fields {
    struct hex session;
    const char *service, *end;
    int64_t pid, ended_us;
    json_t *connections;      /* those during the incident, and the next one */
    int64_t lost_us, back_us; /* its first loss of a connection in the incident, and its next connection */
    json_t *successor;        /* {session, opened_us} */
    int64_t opened_us;
};

void session_fields_take(struct service_lines *l, const struct event_line *event)
{
    const struct session_trail *trail = service_lines_take(l, event);
    if (event_ends_connections(event)) FIELD_SET(event->line, followed_event, ends_connections, true);
    if (trail)
        FIELD_SET(event->line, followed_event, connection,
                  OBJECT(connection_fields, (server, NULL_UNLESS(session_is_connected(trail), trail->last.server)),
                         (ended, session_end_of(trail) || trail->refused_us)));
    if (l->history.is_endless) return;

    json_t *lost = NULL;
    for (const struct session_trail *changed = l->history.changed; changed; changed = changed->next_changed) {
        if (!changed->last.lost_us) continue;
        if (!lost) lost = json_array();
        json_array_append_new(lost, json_integer(changed->session));
    }
    FIELD_SET(event->line, followed_event, lost_sessions, lost);
}

/* since_us, until_us: the first and the last event of the incident. lost_us: 0 if the session is not affected. */
static json_t *session_json(const struct service_lines *l, const struct session_trail *trail, int64_t since_us,
                            int64_t until_us, int64_t lost_us)
{
    static const char *const ends[] = {[SESSION_END_CLOSED] = "closed",
                                       [SESSION_END_OF_TEST] = "closed",
                                       [SESSION_END_TIMEOUT] = "expired",
                                       [SESSION_END_ORDERED] = "expire"};
    json_t *connections = json_array();
    int64_t back_us = 0;
    for (size_t k = 0; k <= trail->n_earlier; k++) {
        const struct session_connection *c = k < trail->n_earlier ? &trail->earlier[k] : &trail->last;
        bool was_refused = c->connected_event == c->disconnected_event;
        if (c->lost_us && c->lost_us < since_us) continue;

        json_array_append_new(connections, OBJECT(connection_fields, (server, SERVER_OR_NULL(c->server)),
                                                  (began_us, NULL_UNLESS(c->connected_us, c->connected_us)),
                                                  (lost_us, NULL_UNLESS(c->lost_us, c->lost_us))));
        if (lost_us && !back_us && c->connected_us >= lost_us && !was_refused) back_us = c->connected_us;
        if (c->connected_us > until_us && !was_refused) break;
    }

    enum session_end end = session_end_of(trail);
    const struct session_trail *next = map_get(&l->successors, (uint64_t)trail->session);
    return OBJECT(
        session_fields, (session, trail->session), (service, NULL_UNLESS(trail->service, trail->service)),
        (pid, NULL_UNLESS(trail->process, trail->process->number)), (connections, connections),
        (lost_us, NULL_UNLESS(lost_us, lost_us)), (back_us, NULL_UNLESS(back_us, back_us)),
        (end, NULL_UNLESS(end, ends[end])), (ended_us, NULL_UNLESS(end, trail->ended_us)),
        (successor, NULL_UNLESS(next, OBJECT(session_fields, (session, next->session), (opened_us, next->opened_us)))));
}

void session_fields_add(json_t *to, const struct incident *i, const struct events_log *log,
                        const struct service_lines *l)
{
    const struct event_line *first = &log->events[i->first], *last = &log->events[i->end - 1];
    struct map listed = {0};
    json_t *all = json_array();
    for (const struct event_line *event = first; event <= last; event++) {
        const json_t *lost = FIELD(event, followed_event, lost_sessions);
        for (size_t k = 0; k < json_array_size(lost); k++) {
            uint64_t session = (uint64_t)json_integer_value(json_array_get(lost, k));
            const struct session_trail *trail = map_get(&l->history.by_session, session);
            if (!map_put(&listed, session, all))
                json_array_append_new(all, session_json(l, trail, first->at_us, last->at_us, event->at_us));
        }
        json_object_del(json_array_get(json_object_get(to, "facts"), (size_t)(event - first)),
                        FIELD_KEY(followed_event, lost_sessions));
    }

    /* The other sessions of services are listed for their names, and for an end that follows an earlier loss. */
    for (const struct event_line *event = first; event <= last; event++) {
        const struct session_trail *trail = map_get(&l->history.by_session, (uint64_t)FIELD(event, any_event, session));
        bool is_needed = trail && (trail->service || event->kind == TRACE_SESSION_EXPIRED);
        if (is_needed && !map_put(&listed, (uint64_t)trail->session, all))
            json_array_append_new(all, session_json(l, trail, first->at_us, last->at_us, 0));
    }
    json_object_set_new(to, "sessions", all);
    map_free(&listed);
}
