/* Applies the rules of session_history.h. The cost of an event depends only on the connections that it changes. */
#include "launcher/history/sessions/session_history.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/services.h"

struct session_server {
    struct list connected; /* the trails whose last connection is to this server, and has not ended */
    int64_t epoch;         /* in which it has last begun to serve; -1 if that is unknown, or if it is read-only */
};

static const struct session_connection no_connection = {NO_SERVER, .connected_event = NO_EVENT,
                                                        .disconnected_event = NO_EVENT};

/* --- processes and services --- */

static void add_service_pid(struct session_history *h, struct map *pids, int64_t pid, const char *name)
{
    if (!h->service_names) h->service_names = json_object();
    if (!json_object_get(h->service_names, name)) json_object_set_new(h->service_names, name, json_string(name));
    if (pid) map_put(pids, (uint64_t)pid, json_object_get(h->service_names, name));
}

static const json_t *service_of_pid(const struct session_history *h, int64_t pid)
{
    const json_t *name = map_get(&h->keepers, (uint64_t)pid);
    return name ? name : map_get(&h->starts, (uint64_t)pid);
}

static void find_service(const struct session_history *h, struct session_trail *trail)
{
    if (trail->service || !trail->process) return;

    /* The ancestors of a process are consecutive items. */
    int64_t pid = trail->process->number;
    const json_t *name = service_of_pid(h, pid);
    const struct usage_list *all = &h->counts->ancestors;
    for (const struct usage_item *item = map_get(&h->ancestors, (uint64_t)pid);
         !name && item && item < all->items + all->n && item->session == pid; item++)
        name = service_of_pid(h, item->number);
    trail->service = json_string_value(name);
}

static void take_counts(const struct session_history *h, struct session_trail *trail)
{
    if (!h->counts) return;

    const struct usage_list released = usage_list_of(&h->counts->released, trail->session);
    trail->received_us = released.n > 0 ? released.items->number : trail->opened_us;
    trail->is_own = usage_list_of(&h->counts->own, trail->session).n > 0;
    trail->has_request = usage_list_of(&h->counts->requests, trail->session).n > 0;
    trail->is_stateful = usage_list_of(&h->counts->stateful, trail->session).n > 0;
    trail->is_withheld = usage_list_of(&h->counts->withheld, trail->session).n > 0;
    trail->process = map_get(&h->processes, (uint64_t)trail->session);
    find_service(h, trail);
}

/* Maps the member `session` to the first item that has it. */
static void index_items(struct map *index, const struct usage_list *list)
{
    map_free(index);
    for (size_t i = list->n; i-- > 0;) map_put(index, (uint64_t)list->items[i].session, &list->items[i]);
}

/* --- connections --- */

static struct session_server *server_of(struct session_history *h, int64_t id)
{
    struct session_server *server = map_get(&h->servers, (uint64_t)id);
    if (server) return server;

    server = xmalloc(sizeof *server);
    server->epoch = -1;
    list_init(&server->connected);
    map_put(&h->servers, (uint64_t)id, server);
    return server;
}

static void add_changed(struct session_history *h, struct session_trail *trail)
{
    trail->next_changed = h->changed;
    h->changed = trail;
}

static void lose(struct session_history *h, struct session_trail *trail, int64_t at_us)
{
    if (trail->last.lost_us || trail->closed_us) return;
    trail->last.lost_us = at_us;
    add_changed(h, trail);
}

static void disconnect(struct session_history *h, struct session_trail *trail, int64_t at_us)
{
    list_remove(&trail->link);
    trail->last.disconnected_us = at_us;
    trail->last.disconnected_event = h->n_events;
    lose(h, trail, at_us);
}

static bool is_stale_resume(struct session_history *h, const struct session_trail *trail,
                            const struct event_line *event)
{
    const struct session_connection *last = &trail->last;
    bool has_own_end = last->has_socket_end || last->disconnected_event == last->connected_event;
    int64_t epoch = server_of(h, event->sid)->epoch;
    return !has_own_end && epoch >= 0 && epoch < server_of(h, last->server)->epoch;
}

static void take_connection(struct session_history *h, struct session_trail *trail, const struct event_line *event)
{
    const struct session_connection previous = trail->last;
    if (previous.server != NO_SERVER || previous.disconnected_us) {
        if (h->is_endless) trail->n_earlier = 0;

        /* The array doubles whenever its length is a power of two. */
        size_t n = trail->n_earlier++;
        if ((n & (n - 1)) == 0) trail->earlier = xrealloc(trail->earlier, (n ? 2 * n : 1) * sizeof previous);
        trail->earlier[n] = previous;
    }

    trail->timeout_ms = FIELD(event, TRACE_SESSION_RESUMED, timeout);
    trail->expired_us = trail->refused_us = 0;
    trail->refusal_event = NO_EVENT;
    trail->last =
        (struct session_connection){event->sid, event->at_us, .connected_event = h->n_events,
                                    .disconnected_event = NO_EVENT, .is_resumed = event->kind == TRACE_SESSION_RESUMED};
    if (*FIELD(event, TRACE_SESSION_RESUMED, reason)) {
        trail->last.lost_us = previous.lost_us;
        disconnect(h, trail, event->at_us);
        return;
    }

    list_remove(&trail->link);
    list_append(&server_of(h, event->sid)->connected, &trail->link);
    add_changed(h, trail);
}

static void take_server_event(struct session_history *h, const struct event_line *event)
{
    struct session_server *server = server_of(h, event->sid);
    if (event->kind == TRACE_SERVING) server->epoch = FIELD(event, TRACE_SERVING, epoch);
    if (event->kind == TRACE_READ_ONLY) server->epoch = -1;

    bool is_signal = event->kind == TRACE_KILLED || event->kind == TRACE_STOPPED;
    if (!is_signal && !event_ends_connections(event)) return;

    list_each_safe(l, &server->connected) {
        struct session_trail *trail = (struct session_trail *)l;
        if (is_signal && !trail->last.signalled_us) trail->last.signalled_us = event->at_us;
        if (event->kind == TRACE_KILLED) lose(h, trail, event->at_us);
        if (!is_signal) disconnect(h, trail, event->at_us);
    }
}

/* Ends all connections, and deletes the state of the servers. */
static void end_run(struct session_history *h)
{
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&h->servers, &at));) {
        struct session_server *server = slot->value;
        list_each_safe(l, &server->connected) disconnect(h, (struct session_trail *)l, h->last_us);
        free(server);
    }
    map_free(&h->servers);
    map_free(&h->starts);
}

/* --- sessions --- */

static bool has_reason(const struct event_line *event, enum reason reason)
{
    return strcmp(FIELD(event, any_event, reason), reason_text(reason)) == 0;
}

static void take_end(struct session_history *h, struct session_trail *trail, const struct event_line *event)
{
    if (event->kind == TRACE_SESSION_CLOSED) {
        trail->closed_us = event->at_us;
        trail->end = has_reason(event, REASON_SERVICE_STOPPED) ? SESSION_END_OF_TEST : SESSION_END_CLOSED;
    } else {
        trail->expired_us = event->at_us;
        trail->expiry_event = h->n_events;
        if (trail->closed_us) return;

        trail->end = has_reason(event, REASON_ORDERED) ? SESSION_END_ORDERED : SESSION_END_TIMEOUT;
        lose(h, trail, event->at_us);
    }
    trail->ended_us = event->at_us;
    trail->end_event = h->n_events;
}

static void take_session_event(struct session_history *h, struct session_trail *trail, const struct event_line *event)
{
    switch (event->kind) {
    case TRACE_SESSION_OPENED:
        trail->opened_us = event->at_us;
        take_counts(h, trail);
        take_connection(h, trail, event);
        break;
    case TRACE_SESSION_RESUMED:
        trail->was_presented = true;
        if (!is_stale_resume(h, trail, event)) take_connection(h, trail, event);
        break;
    case TRACE_SESSION_REFUSED:
        trail->was_presented = true;
        trail->refusal_event = h->n_events;
        if (!trail->refused_us && has_reason(event, REASON_SESSION_GONE)) trail->refused_us = event->at_us;
        break;
    case TRACE_SESSION_LEFT:
        if (trail->last.server != event->sid && trail->last.server != NO_SERVER) break;
        trail->last.has_socket_end = true;
        trail->last.is_reset = has_reason(event, REASON_RESET);
        disconnect(h, trail, event->at_us);
        break;
    case TRACE_SESSION_CLOSED:
    case TRACE_SESSION_EXPIRED: take_end(h, trail, event); break;
    default: break;
    }
}

static void trail_free(struct session_trail *trail)
{
    list_remove(&trail->link);
    free(trail->earlier);
    free(trail);
}

static void make_room(struct session_history *h)
{
    size_t n_all = h->n;
    h->n = 0;
    for (size_t i = 0; i < n_all; i++) {
        if (h->is_endless && session_end_of(h->all[i]))
            trail_free(map_del(&h->by_session, (uint64_t)h->all[i]->session));
        else
            h->all[h->n++] = h->all[i];
    }
    h->cap = (2 * h->n) + 1024;
    h->all = (struct session_trail **)xrealloc((void *)h->all, h->cap * sizeof(struct session_trail *));
}

/* --- public functions --- */

struct session_trail *session_history_get(struct session_history *h, int64_t session)
{
    struct session_trail *trail = map_get(&h->by_session, (uint64_t)session);
    if (trail) return trail;

    if (h->n == h->cap) make_room(h);
    trail = h->all[h->n++] = xmalloc(sizeof *trail);
    *trail = (struct session_trail){.order = h->n_trails++,
                                    .session = session,
                                    .end_event = NO_EVENT,
                                    .refusal_event = NO_EVENT,
                                    .expiry_event = NO_EVENT,
                                    .last = no_connection};
    list_init(&trail->link);
    map_put(&h->by_session, (uint64_t)session, trail);
    take_counts(h, trail);
    return trail;
}

void session_history_count(struct session_history *h, const struct request_counts *counts, const json_t *services)
{
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        add_service_pid(h, &h->keepers, FIELD(service, status_service, keeper), FIELD(service, status_service, name));
    }

    h->counts = counts;
    index_items(&h->processes, &counts->processes);
    index_items(&h->ancestors, &counts->ancestors);
    for (size_t i = 0; i < h->n; i++) take_counts(h, h->all[i]);
}

const struct session_trail *session_history_take(struct session_history *h, const struct event_line *event)
{
    if (event->run != h->run) end_run(h);
    h->run = event->run;
    h->last_us = event->at_us;
    h->changed = NULL;

    int64_t session = trace_is_traffic(event->kind) ? FIELD(event, any_event, session) : 0;
    struct session_trail *trail = session ? session_history_get(h, session) : NULL;
    if (trail) {
        find_service(h, trail);
        take_session_event(h, trail, event);
    } else if (event->kind != TRACE_SERVICE) {
        take_server_event(h, event);
    } else if (service_change_of(event->line) == CHANGE_STARTED) {
        add_service_pid(h, &h->starts, FIELD(event, TRACE_SERVICE, pid), FIELD(event, TRACE_SERVICE, service));
    }
    h->n_events++;
    return trail;
}

void session_history_fold(struct session_history *h, const struct events_log *log, bool has_all_runs)
{
    for (size_t i = 0; i < log->n_events; i++) {
        const struct event_line *event = &log->events[i];
        if (!has_all_runs && event->run + 1 != log->n_runs) continue;

        h->n_events = i;
        session_history_take(h, event);
    }
}

void session_history_free(struct session_history *h)
{
    for (size_t i = 0; i < h->n; i++) trail_free(h->all[i]);
    end_run(h);
    map_free(&h->keepers);
    free((void *)h->all);
    map_free(&h->by_session);
    map_free(&h->processes);
    map_free(&h->ancestors);
    json_decref(h->service_names);
}

bool event_ends_connections(const struct event_line *event)
{
    return event->kind == TRACE_KILLED || event->kind == TRACE_EXITED || event->kind == TRACE_NOT_SERVING;
}

enum session_end session_end_of(const struct session_trail *trail)
{
    return trail->closed_us || trail->expired_us || trail->refused_us ? trail->end : SESSION_END_NONE;
}

bool session_is_connected(const struct session_trail *trail)
{
    return trail->last.server != NO_SERVER && !trail->last.lost_us && !trail->closed_us;
}

bool session_has_expired_first(const struct session_trail *trail)
{
    return trail->expired_us && (!trail->last.disconnected_us || trail->expired_us <= trail->last.disconnected_us);
}

struct session_connection session_previous(const struct session_trail *trail)
{
    return trail->n_earlier > 0 ? trail->earlier[trail->n_earlier - 1] : no_connection;
}
