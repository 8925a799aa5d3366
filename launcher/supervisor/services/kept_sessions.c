/* Follows the records of the servers to find the sessions of services, and stores their events with these services. */
#include "launcher/supervisor/services/kept_sessions.h"

#include <stdlib.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/history/events/events.h"
#include "launcher/supervisor/services/services.h"

/* An event waits for the record of its process until this many later events have arrived. */
constexpr size_t EVENTS_BUFFERED = 2048;

/* The state that all services share. */
struct kept_sessions {
    struct usage_tail tail;
    struct map by_id;    /* session -> struct kept_session */
    struct map services; /* the pid of a client -> struct service */
    json_t *buffered;    /* the events without a known service, oldest first */
};

/* --- one session --- */

static void add_session(struct kept_sessions *k, struct service *service, int64_t id)
{
    struct kept_session *one = xmalloc(sizeof *one);
    *one = (struct kept_session){.service = service, .id = id, .events = json_array()};
    list_init(&one->closed);
    list_append(&service->sessions.all, &one->link);
    map_put(&k->by_id, (uint64_t)id, one);
}

static void delete_session(struct kept_sessions *k, struct kept_session *one)
{
    map_del(&k->by_id, (uint64_t)one->id);
    list_remove(&one->link);
    list_remove(&one->closed);
    json_decref(one->events);
    json_decref(one->counts);
    free(one);
}

static void add_event(struct kept_sessions *k, struct kept_session *one, json_t *event)
{
    json_array_append(one->events, event);
    if (event_line_of(event).kind != TRACE_SESSION_CLOSED || !list_empty(&one->closed)) return;

    struct closed_sessions *closed = &one->service->sessions.closed[one->is_stateful];
    list_append(&closed->queue, &one->closed);
    if (closed->n < CLOSED_SESSIONS_KEPT) {
        closed->n++;
        return;
    }
    /* NOLINTNEXTLINE(bugprone-casting-through-void): the cast of an intrusive list */
    delete_session(k, list_first(&closed->queue, struct kept_session, closed));
}

struct kept_session *kept_session_find(const struct supervisor *s, int64_t session)
{
    return s->kept_sessions ? map_get(&s->kept_sessions->by_id, (uint64_t)session) : NULL;
}

struct usage_list kept_session_deletions(const struct kept_session *session)
{
    const struct supervisor *s = session->service->of;
    return usage_tail_deletions(&s->kept_sessions->tail, s->cluster->dir, session->id);
}

/* --- one service --- */

void service_sessions_init(struct service *service)
{
    list_init(&service->sessions.all);
    list_init(&service->sessions.closed[false].queue);
    list_init(&service->sessions.closed[true].queue);
    if (service->of->kept_sessions) return;

    service->of->kept_sessions = xmalloc(sizeof(struct kept_sessions));
    *service->of->kept_sessions = (struct kept_sessions){.tail.tracks_deletions = true, .buffered = json_array()};
}

void service_sessions_free(struct service *service)
{
    struct kept_sessions *k = service->of->kept_sessions;
    list_each_safe(l, &service->sessions.all) delete_session(k, (struct kept_session *)l);

    struct map others = {0};
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&k->services, &at));)
        if (slot->value != service) map_put(&others, slot->key, slot->value);
    map_free(&k->services);
    k->services = others;
}

/* --- the update --- */

/* The ancestors of a process are consecutive items. They replace those of an earlier process with the same pid. */
static void take_ancestors(struct supervisor *s, const struct usage_list *ancestors)
{
    struct map keepers = {0}, *services = &s->kept_sessions->services;
    services_each(service, s) map_put(&keepers, (uint64_t)service->keeper_pid, service);

    usage_each(item, ancestors) {
        if (item == ancestors->items || item[-1].session != item->session) map_del(services, (uint64_t)item->session);

        struct service *service = map_get(&keepers, (uint64_t)item->number);
        if (service) map_put(services, (uint64_t)item->session, service);
    }
    map_free(&keepers);
}

static void read_records(struct supervisor *s)
{
    struct kept_sessions *k = s->kept_sessions;
    struct request_counts added;
    usage_tail_read(&k->tail, s->cluster->dir, &added);
    take_ancestors(s, &added.ancestors);

    usage_each(process, &added.processes) {
        struct service *service = map_get(&k->services, (uint64_t)process->number);
        if (service && !kept_session_find(s, process->session)) add_session(k, service, process->session);
    }
    usage_each(item, &added.stateful) {
        struct kept_session *one = kept_session_find(s, item->session);
        if (one) one->is_stateful = true;
    }
    request_counts_free(&added);
}

void kept_sessions_update(struct supervisor *s)
{
    if (list_empty(&s->services)) return;
    read_records(s);

    struct kept_sessions *k = s->kept_sessions;
    json_t *events = k->buffered;
    k->buffered = json_array();
    for (size_t i = 0, n = json_array_size(events); i < n; i++) {
        json_t *event = json_array_get(events, i);
        struct kept_session *one = kept_session_find(s, FIELD(event, any_event, session));
        if (one)
            add_event(k, one, event);
        else if (n - i <= EVENTS_BUFFERED)
            json_array_append(k->buffered, event);
    }
    json_decref(events);
}

void kept_sessions_take_event(struct supervisor *s, const struct event_line *event)
{
    if (list_empty(&s->services) || !trace_is_traffic(event->kind) || !FIELD(event, any_event, session)) return;

    json_array_append(s->kept_sessions->buffered, event->line);
    if (json_array_size(s->kept_sessions->buffered) >= 2 * EVENTS_BUFFERED) kept_sessions_update(s);
}

/* --- `reset` --- */

static void save_count(struct kept_session *one, enum usage_kind kind, const struct usage_item *item)
{
    json_t *count = OBJECT(kept_count, (kind, kind), (session, item->session), (number, item->number));
    if (item->text.len > 0) FIELD_SET(count, kept_count, text, (const char *)item->text.p);
    if (!one->counts) one->counts = json_array();
    json_array_append_new(one->counts, count);
}

/* Of the ancestors, only the keeper is needed. In a sandbox, it has a second pid. */
static void save_keeper(struct kept_session *one, int64_t pid)
{
    int64_t outer = one->service->keeper_pid, inner = FIELD(one->service->request, keep_request, pid);
    save_count(one, USAGE_ANCESTOR, &(struct usage_item){.session = pid, .number = outer});
    if (inner != outer) save_count(one, USAGE_ANCESTOR, &(struct usage_item){.session = pid, .number = inner});
}

static void save_records(struct supervisor *s)
{
    struct request_counts counts;
    request_counts_read_clients(&counts, s->cluster->dir);
    for (enum usage_kind kind = 0; kind < USAGE_KINDS; kind++) {
        const struct usage_list *list = request_counts_list(&counts, kind);
        if (!list || kind == USAGE_ANCESTOR) continue;

        usage_each(item, list) {
            struct kept_session *one = kept_session_find(s, item->session);
            if (!one) continue;

            save_count(one, kind, item);
            bool is_own_process =
                kind == USAGE_PROCESS && map_get(&s->kept_sessions->services, (uint64_t)item->number) == one->service;
            if (is_own_process) save_keeper(one, item->number);
        }
    }

    struct map known = {0};
    bool has_unknown = counts.lacks_sessions;
    usage_each(process, &counts.processes) map_put(&known, (uint64_t)process->session, &known);
    usage_each(item, &counts.requests) has_unknown |= !map_get(&known, (uint64_t)item->session);
    services_each(service, s) service->sessions.has_unknown |= has_unknown;

    map_free(&known);
    request_counts_free(&counts);
}

void kept_sessions_save_counts(struct supervisor *s)
{
    kept_sessions_update(s);
    if (!list_empty(&s->services)) save_records(s);
    if (s->kept_sessions) usage_tail_clear(&s->kept_sessions->tail);
}

/* --- results --- */

json_t *kept_sessions_json(struct supervisor *s, bool has_events)
{
    kept_sessions_update(s);

    json_t *all = json_array();
    services_each(service, s)
    {
        json_t *events = json_array(), *counts = json_array();
        kept_sessions_each(one, service)
        {
            if (has_events) json_array_extend(events, one->events);
            if (one->counts) json_array_extend(counts, one->counts);
        }
        json_array_append_new(all, OBJECT(kept_evidence, (events, events), (counts, counts)));
    }
    return all;
}

void kept_sessions_close(struct supervisor *s)
{
    struct kept_sessions *k = s->kept_sessions;
    if (!k) return;

    services_each(service, s) service_sessions_free(service);
    usage_tail_clear(&k->tail);
    map_free(&k->by_id);
    map_free(&k->services);
    json_decref(k->buffered);
    free(k);
    s->kept_sessions = NULL;
}
