/* Collects the changes of connections in one open line for each service and kind of change. */
#include "launcher/history/sessions/service_lines.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/events/model.h"
#include "launcher/protocol/services.h"
#include "launcher/system/text.h"

enum line_kind { LINE_LOST, LINE_RECONNECTED, LINE_OPENED, LINE_KINDS };

static const struct {
    const char *one, *several, *then;
    int64_t pause_ms; /* without a change, which ends the line; libraries wait up to a second before they reconnect */
} line_kinds[LINE_KINDS] = {{"lost its connection to", "lost", "connections to", 100},
                            {"reconnected to", "reconnected", "sessions to", 1100},
                            {"opened a new session at", "opened", "new sessions at", 1100}};

struct open_line {
    int n; /* of changes */
    int64_t first_us, last_us;
    int64_t absence_us; /* the longest known time without a connection; 0 if none is known */
    bool servers[MODEL_SIDS];
};

struct lost_session {
    int64_t session, lost_us;
    struct lost_session *earlier;
};

struct followed_service {
    const char *name;
    struct open_line lines[LINE_KINDS];
    struct lost_session *lost; /* a stack; some of its sessions have reconnected */
    int64_t newest_session;    /* that has connected last */
    bool is_pool;              /* it has had several connections at once; otherwise no line waits for a second change */
};

static void put_line(struct bytes *b, enum line_kind kind, const struct open_line *line)
{
    if (line->n == 1) bytes_printf(b, "%s", line_kinds[kind].one);
    if (line->n > 1) bytes_printf(b, "%s %d %s", line_kinds[kind].several, line->n, line_kinds[kind].then);
    for (int id = 0, n = 0; id < MODEL_SIDS; id++)
        if (line->servers[id]) bytes_printf(b, "%s zoo%d", n++ ? "," : "", id);
    if (!line->absence_us) return;

    bytes_printf(b, line->n == 1 ? " after " : " within ");
    put_duration(b, line->absence_us);
}

/* A loss has the time of its first session, and a return that of its last one. */
static void finish_line(struct service_lines *l, struct followed_service *service, enum line_kind kind)
{
    struct open_line *line = &service->lines[kind];
    if (line->n == 0) return;

    struct bytes b = {0};
    bytes_printf(&b, "service %s ", service->name);
    put_line(&b, kind, line);
    int64_t at_us = kind == LINE_LOST ? line->first_us : line->last_us;
    json_t *event = EVENT_OBJECT(TRACE_SERVICE, (service, service->name),
                                 (change, kind == LINE_LOST ? CHANGE_DISCONNECTED : CHANGE_CONNECTED));
    FIELD_SET(event, any_event, t, at_us);
    FIELD_SET(event, inferred_event, inferred, bytes_text(&b));
    bytes_free(&b);
    *line = (struct open_line){0};

    if (!l->lines) l->lines = json_array();
    size_t at = json_array_size(l->lines);
    while (at > 0 && FIELD(json_array_get(l->lines, at - 1), any_event, t) > at_us) at--;
    json_array_insert_new(l->lines, at, event);
}

static void finish_lines(struct service_lines *l, struct followed_service *service, int64_t now_us)
{
    for (enum line_kind kind = 0; kind < LINE_KINDS; kind++)
        if (service->lines[kind].last_us + (line_kinds[kind].pause_ms * US_PER_MS) < now_us)
            finish_line(l, service, kind);
}

static void finish_services(struct service_lines *l, int64_t now_us)
{
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&l->services, &at));) finish_lines(l, slot->value, now_us);
}

/* lost_us: of the connection that the present one follows, or 0. */
static void add_change(struct service_lines *l, struct followed_service *service, enum line_kind kind,
                       const struct session_connection *connection, int64_t lost_us)
{
    int64_t at_us = kind == LINE_LOST ? connection->lost_us : connection->connected_us;
    finish_lines(l, service, at_us);

    struct open_line *line = &service->lines[kind];
    if (line->n++ == 0) line->first_us = at_us;
    line->last_us = at_us;
    if (lost_us && at_us - lost_us > line->absence_us) line->absence_us = at_us - lost_us;
    if (connection->server >= 0 && connection->server < MODEL_SIDS) line->servers[connection->server] = true;
    if (!service->is_pool) finish_line(l, service, kind);
}

static void pop_loss(struct followed_service *service)
{
    struct lost_session *loss = service->lost;
    service->lost = loss->earlier;
    free(loss);
}

/* Returns the latest lost session that has not reconnected, or NULL. It stays on the stack. */
static struct lost_session *latest_loss(struct service_lines *l, struct followed_service *service)
{
    for (; service->lost; pop_loss(service)) {
        const struct session_trail *trail = map_get(&l->history.by_session, (uint64_t)service->lost->session);
        if (!trail || trail->last.lost_us == service->lost->lost_us) break;
    }
    return service->lost;
}

static void take_change(struct service_lines *l, const struct session_trail *trail)
{
    struct followed_service *service = map_get(&l->services, (uintptr_t)trail->service);
    if (!service) {
        service = xcalloc(1, sizeof *service);
        service->name = trail->service;
        map_put(&l->services, (uintptr_t)trail->service, service);
    }

    const struct session_connection *last = &trail->last;
    struct lost_session *loss = latest_loss(l, service);
    if (last->lost_us) {
        /* A line counts each session once. */
        for (const struct open_line *line = &service->lines[LINE_RECONNECTED]; line < service->lines + LINE_KINDS;
             line++)
            if (line->n > 0 && last->connected_us >= line->first_us) finish_lines(l, service, INT64_MAX);
        service->lost = xmalloc(sizeof *loss);
        *service->lost = (struct lost_session){trail->session, last->lost_us, loss};
        add_change(l, service, LINE_LOST, last, 0);
        return;
    }

    const struct session_trail *newest = map_get(&l->history.by_session, (uint64_t)service->newest_session);
    service->is_pool |= newest && newest != trail && session_is_connected(newest);
    service->newest_session = trail->session;

    /* A client can leave a server that has not detected that, such as a paused one. The loss then has no time. */
    if (last->is_resumed) {
        add_change(l, service, LINE_RECONNECTED, last, session_previous(trail).lost_us);
    } else if (loss) {
        if (!l->history.is_endless) map_put(&l->successors, (uint64_t)loss->session, (void *)trail);
        add_change(l, service, LINE_OPENED, last, loss->lost_us);
        pop_loss(service);
    }
}

/* --- public functions --- */

const struct session_trail *service_lines_take(struct service_lines *l, const struct event_line *event)
{
    /* The next command has its own lines. */
    if (!trace_is_traffic(event->kind) && FIELD_HAS(event, any_event, verb)) finish_services(l, INT64_MAX);

    const struct session_trail *trail = session_history_take(&l->history, event);
    for (const struct session_trail *changed = l->history.changed; changed; changed = changed->next_changed)
        if (changed->service && changed->last.server != NO_SERVER) take_change(l, changed);
    return trail;
}

json_t *service_lines_finish(struct service_lines *l, int64_t now_us)
{
    finish_services(l, now_us);
    json_t *lines = l->lines ? l->lines : json_array();
    l->lines = NULL;
    return lines;
}

void service_lines_insert(struct service_lines *l, struct events_log *log)
{
    /* The merge begins at the end. A line follows its cause, so it stays within the last run. */
    json_t *lines = service_lines_finish(l, INT64_MAX);
    size_t n_lines = json_array_size(lines), n_old = log->n_events;
    log->n_events += n_lines;
    log->events = xrealloc(log->events, (log->n_events + 1) * sizeof *log->events);
    while (n_lines > 0) {
        struct event_line event = event_line_of(json_incref(json_array_get(lines, --n_lines)));
        event.run = log->n_runs - 1;
        for (; n_old > 0 && log->events[n_old - 1].run == event.run && log->events[n_old - 1].at_us > event.at_us;
             n_old--)
            log->events[n_old + n_lines] = log->events[n_old - 1];
        log->events[n_old + n_lines] = event;
    }
    json_decref(lines);
}

void service_lines_free(struct service_lines *l)
{
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&l->services, &at));) {
        struct followed_service *service = slot->value;
        while (service->lost) pop_loss(service);
        free(service);
    }
    map_free(&l->services);
    map_free(&l->successors);
    json_decref(l->lines);
    session_history_free(&l->history);
}
