/* Follows the connection of each session, and reports the changes of those that belong to a service. */
#include "launcher/history/events/service_connections.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/service_sessions.h"
#include "launcher/history/events/stale_resumes.h"
#include "launcher/protocol/services.h"
#include "launcher/system/text.h"

struct followed_service {
    struct followed_service *next;
    char *name;
    int n_lost;      /* connections that no later one has replaced */
    int64_t lost_us; /* the last loss */
};

struct followed_session {
    int64_t id;
    int64_t server;                   /* NO_SERVER while it has no connection */
    int64_t lost_us;                  /* 0 unless the loss of its last connection was reported */
    struct followed_service *service; /* NULL while none is known */
};

struct service_connections {
    struct served_epochs epochs;
    const char *dir;
    json_t *services; /* of the status, or NULL */
    json_t *queue, *derived;
    int64_t last_us; /* of the last derived event */

    struct followed_service *first;
    struct map starts;   /* pid -> the name of a followed service */
    struct map sessions; /* id -> struct followed_session, until it ends */
    bool needs_names;    /* a session has been opened since shortly before the records were read */
};

/* --- the services of sessions --- */

static struct followed_service *service_named(struct service_connections *c, const char *name)
{
    struct followed_service *service = c->first;
    while (service && strcmp(service->name, name) != 0) service = service->next;
    if (service) return service;

    service = xmalloc(sizeof *service);
    *service = (struct followed_service){.next = c->first, .name = xstrdup(name)};
    return c->first = service;
}

static void name_session(struct service_connections *c, struct followed_session *session, const struct map *names)
{
    const char *name = map_get(names, (uint64_t)session->id);
    if (name) session->service = service_named(c, name);
}

/* --- changes --- */

/* Takes ownership of the sentence. Each event gets its own time, because `watch` discards an event that it has. */
static void derive(struct service_connections *c, const struct followed_service *service, const char *change,
                   int64_t at_us, char *sentence)
{
    c->last_us = at_us > c->last_us ? at_us : c->last_us + 1;
    json_t *event = OBJECT(TRACE_SERVICE, (service, service->name), (change, change));
    FIELDS_SET(event, any_event, (fact, trace_name(TRACE_SERVICE)), (t, c->last_us));
    FIELD_SET(event, inferred_event, inferred, sentence);
    json_array_append_new(c->derived, event);
    free(sentence);
}

static void lose(struct service_connections *c, struct followed_session *session, int64_t at_us)
{
    struct followed_service *service = session->service;
    if (service && session->server != NO_SERVER) {
        derive(c, service, CHANGE_DISCONNECTED, at_us,
               xasprintf("service %s lost its connection to zoo%" PRId64, service->name, session->server));
        session->lost_us = service->lost_us = at_us;
        service->n_lost++;
    }
    session->server = NO_SERVER;
}

/* A client can leave a server that has not detected that, such as a paused one. The loss then has no time. */
static void connect_to(struct service_connections *c, struct followed_session *session, const struct event_line *event)
{
    struct followed_service *service = session->service;
    bool is_new = event->kind == TRACE_SESSION_OPENED;
    int64_t lost_us = session->lost_us;
    session->server = event->sid;
    session->lost_us = 0;
    if (!service || (is_new && service->n_lost == 0)) return;

    if (is_new) lost_us = service->lost_us;
    if (lost_us && service->n_lost > 0) service->n_lost--;

    struct bytes b = {0};
    bytes_printf(&b, "service %s %s zoo%" PRId64, service->name, is_new ? "opened a new session at" : "reconnected to",
                 event->sid);
    if (lost_us && lost_us <= event->at_us) {
        bytes_printf(&b, " after ");
        put_duration(&b, event->at_us - lost_us);
    }
    derive(c, service, CHANGE_CONNECTED, event->at_us, bytes_text(&b));
}

/* A server that is killed or stops serving reports no event for each connection. */
static bool ends_all_connections(const struct event_line *event)
{
    return event->kind == TRACE_KILLED || event->kind == TRACE_EXITED || event->kind == TRACE_NOT_SERVING;
}

static void follow(struct service_connections *c, const struct event_line *event, const struct map *names)
{
    served_epochs_take(&c->epochs, event);
    if (ends_all_connections(event)) {
        size_t at = 0;
        for (const struct map_slot *slot; (slot = map_next(&c->sessions, &at));) {
            struct followed_session *session = slot->value;
            if (session->server == event->sid) lose(c, session, event->at_us);
        }
        return;
    }

    int64_t id = FIELD(event, any_event, session);
    struct followed_session *session = map_get(&c->sessions, (uint64_t)id);
    bool resumes = event->kind == TRACE_SESSION_RESUMED && !*FIELD(event, TRACE_SESSION_RESUMED, reason);
    bool connects = event->kind == TRACE_SESSION_OPENED || resumes;
    if (connects && !session) {
        session = xmalloc(sizeof *session);
        *session = (struct followed_session){.id = id, .server = NO_SERVER};
        name_session(c, session, names);
        map_put(&c->sessions, (uint64_t)id, session);
    }
    if (!session || is_stale_resume(&c->epochs, event, session->server)) return;

    /* The former server can report the end of its connection after the client has moved. */
    bool has_left = event->kind == TRACE_SESSION_LEFT && event->sid == session->server;
    if (connects) connect_to(c, session, event);
    if (has_left || event->kind == TRACE_SESSION_EXPIRED) lose(c, session, event->at_us);
    if (event->kind == TRACE_SESSION_CLOSED || event->kind == TRACE_SESSION_EXPIRED)
        free(map_del(&c->sessions, (uint64_t)id));
}

/* --- public functions --- */

struct service_connections *service_connections_new(const char *dir)
{
    struct service_connections *c = xmalloc(sizeof *c);
    *c = (struct service_connections){.dir = dir, .queue = json_array()};
    return c;
}

void service_connections_free(struct service_connections *c)
{
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&c->sessions, &at));) free(slot->value);
    for (struct followed_service *service = c->first, *next; service; service = next) {
        next = service->next;
        free(service->name);
        free(service);
    }
    map_free(&c->sessions);
    map_free(&c->starts);
    served_epochs_free(&c->epochs);
    json_decref(c->services);
    json_decref(c->queue);
    free(c);
}

void service_connections_set_services(struct service_connections *c, const json_t *services)
{
    json_decref(c->services);
    c->services = json_incref((json_t *)services);
}

void service_connections_take(struct service_connections *c, const struct event_line *event)
{
    int64_t pid = service_change_of(event->line) == CHANGE_STARTED ? FIELD(event, TRACE_SERVICE, pid) : 0;
    if (pid) map_put(&c->starts, (uint64_t)pid, service_named(c, FIELD(event, TRACE_SERVICE, service))->name);

    /* A session that precedes all services belongs to none. */
    bool is_about_session = trace_is_traffic(event->kind) && FIELD(event, any_event, session);
    bool has_services = c->first || c->services;
    if (has_services && (is_about_session || ends_all_connections(event))) json_array_append(c->queue, event->line);
}

json_t *service_connections_derive(struct service_connections *c, int64_t settled_us)
{
    size_t n = 0;
    bool has_opening = false;
    for (; n < json_array_size(c->queue); n++) {
        const struct event_line event = event_line_of(json_array_get(c->queue, n));
        if (event.kind == TRACE_SESSION_OPENED && event.at_us > settled_us) break;
        has_opening |= event.kind == TRACE_SESSION_OPENED;
    }
    c->derived = json_array();
    if (n == 0) return c->derived;

    struct map names = {0};
    if (has_opening || c->needs_names) {
        service_sessions_read(&names, c->dir, c->services, &c->starts);
        size_t at = 0;
        for (const struct map_slot *slot; (slot = map_next(&c->sessions, &at));) name_session(c, slot->value, &names);
    }
    c->needs_names = has_opening;

    json_t *later = json_array();
    for (size_t i = 0; i < json_array_size(c->queue); i++) {
        const struct event_line event = event_line_of(json_array_get(c->queue, i));
        if (i < n)
            follow(c, &event, &names);
        else
            json_array_append(later, event.line);
    }
    json_decref(c->queue);
    c->queue = later;
    map_free(&names);
    return c->derived;
}

void service_connections_insert(struct events_log *log, const char *dir, const json_t *services)
{
    struct service_connections *c = service_connections_new(dir);
    service_connections_set_services(c, services);
    for (size_t i = 0; i < log->n_events; i++)
        if (log->events[i].run + 1 == log->n_runs) service_connections_take(c, &log->events[i]);
    json_t *derived = service_connections_derive(c, INT64_MAX);
    service_connections_free(c);

    /* The merge begins at the end. A derived event follows its cause, so it stays within the last run. */
    size_t n_derived = json_array_size(derived), n_old = log->n_events;
    log->n_events += n_derived;
    log->events = xrealloc(log->events, (log->n_events + 1) * sizeof *log->events);
    while (n_derived > 0) {
        struct event_line event = event_line_of(json_incref(json_array_get(derived, --n_derived)));
        for (; n_old > 0 && log->events[n_old - 1].at_us > event.at_us; n_old--)
            log->events[n_old + n_derived] = log->events[n_old - 1];
        event.run = log->n_runs - 1;
        log->events[n_old + n_derived] = event;
    }
    json_decref(derived);
}
