/* Separates the user's clients from those of `traffic`, by the pids in its samples, and from services that have exited.
 */
#include "launcher/history/incidents/incident_owners.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/incidents/incident_verdict.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"

struct owner_fields {
    json_t *verdict, *user_verdict, *sessions;
    bool has_services;
};

/* The argument of the filters for one incident. */
struct owner_search {
    const struct client_owners *owners;
    json_t *exits_us; /* the name of a service -> the time of its last exit before the incident */
};

struct client_owners client_owners_of(const struct events_log *log, const struct session_history *history)
{
    struct client_owners owners = {.history = history};
    for (size_t i = 0; i < log->n_samples; i++)
        map_put(&owners.traffic, (uint64_t)log->samples[i].client, &log->samples[i]);

    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        if (event->kind != TRACE_SERVICE) continue;
        owners.has_services = true;

        enum service_change change = service_change_of(event->line);
        if (change != CHANGE_EXITED && change != CHANGE_LOST) continue;
        owners.exits = xrealloc(owners.exits, (owners.n_exits + 1) * sizeof *owners.exits);
        owners.exits[owners.n_exits++] = (size_t)(event - log->events);
    }
    return owners;
}

void client_owners_free(struct client_owners *owners)
{
    map_free(&owners->traffic);
    free(owners->exits);
}

/* Returns false if the service of a session has exited between the opening of that session and the incident. */
static bool is_present(void *arg, int64_t session, [[maybe_unused]] int64_t at_us)
{
    const struct owner_search *search = arg;
    const struct session_trail *trail = map_get(&search->owners->history->by_session, (uint64_t)session);
    const json_t *exit_us = trail && trail->service ? json_object_get(search->exits_us, trail->service) : NULL;
    return !exit_us || !trail->opened_us || json_integer_value(exit_us) < trail->opened_us;
}

static bool is_of_user(void *arg, int64_t session, int64_t at_us)
{
    const struct client_owners *owners = ((const struct owner_search *)arg)->owners;
    const struct session_trail *trail = map_get(&owners->history->by_session, (uint64_t)session);
    bool is_of_traffic = trail && trail->process && map_get(&owners->traffic, (uint64_t)trail->process->number);
    return !is_of_traffic && is_present(arg, session, at_us);
}

void client_owners_add(json_t *to, const struct incident *i, const struct events_log *log, struct client_owners *owners)
{
    struct owner_search search = {owners, json_object()};
    for (size_t k = 0; k < owners->n_exits && owners->exits[k] < i->first; k++) {
        const struct event_line *exit = &log->events[owners->exits[k]];
        json_object_set_new(search.exits_us, FIELD(exit, TRACE_SERVICE, service), json_integer(exit->at_us));
    }

    json_t *all = FIELD(to, owner_fields, sessions), *present = json_array();
    for (size_t k = 0; k < json_array_size(all); k++) {
        json_t *one = json_array_get(all, k);
        if (is_present(&search, FIELD(one, any_event, session), 0)) json_array_append(present, one);
    }

    FIELD_SET(to, owner_fields, sessions, present);
    FIELD_SET(to, owner_fields, verdict, incident_verdict_json(i, log, &(struct client_filter){is_present, &search}));
    FIELD_SET(to, owner_fields, user_verdict,
              incident_verdict_json(i, log, &(struct client_filter){is_of_user, &search}));
    FIELD_SET(to, owner_fields, has_services, owners->has_services);
    json_decref(search.exits_us);
}
