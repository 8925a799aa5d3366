/* Separates the clients of `traffic` from those of the user by the pids in its samples. */
#include "launcher/history/incidents/incident_owners.h"

#include "launcher/history/incidents/incident_verdict.h"
#include "launcher/protocol/fields.h"

struct owner_fields {
    json_t *user_verdict;
    bool has_services;
};

struct client_owners client_owners_of(const struct events_log *log, const struct session_history *history)
{
    struct client_owners owners = {.history = history};
    for (size_t i = 0; i < log->n_samples; i++)
        map_put(&owners.traffic, (uint64_t)log->samples[i].client, &log->samples[i]);
    for (size_t i = 0; i < log->n_events; i++) owners.has_services |= log->events[i].kind == TRACE_SERVICE;
    return owners;
}

void client_owners_free(struct client_owners *owners)
{
    map_free(&owners->traffic);
}

static bool is_of_user(void *arg, int64_t session, [[maybe_unused]] int64_t at_us)
{
    const struct client_owners *owners = arg;
    const struct session_trail *trail = map_get(&owners->history->by_session, (uint64_t)session);
    return !trail || !trail->process || !map_get(&owners->traffic, (uint64_t)trail->process->number);
}

void client_owners_add(json_t *to, const struct incident *i, const struct events_log *log, struct client_owners *owners)
{
    FIELD_SET(to, owner_fields, user_verdict,
              incident_verdict_json(i, log, &(struct client_filter){is_of_user, owners}));
    FIELD_SET(to, owner_fields, has_services, owners->has_services);
}
