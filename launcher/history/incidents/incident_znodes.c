/* Selects the comparisons of ephemeral znodes by their times. */
#include "launcher/history/incidents/incident_znodes.h"

#include <string.h>

#include "launcher/history/requests/client_cause.h"
#include "launcher/protocol/services.h"

struct incident_znodes {
    json_t *lost_znodes;

    /* The further fields of an element. */
    const char *service, *remedy;
};

/* Returns true if the znodes were lost during an incident, or had not returned before it. If an incident has stopped a
 * service, the znodes that its earlier process lacked say nothing about the next one. */
static bool applies_to(const json_t *lost, int64_t since_us, int64_t until_us)
{
    int64_t lost_us = FIELD(lost, lost_znodes, lost_us), ended_us = FIELD_OR(lost, lost_znodes, ended_us, INT64_MAX);
    if (lost_us >= since_us) return lost_us < until_us;
    return ended_us >= (strcmp(FIELD(lost, lost_znodes, state), ZNODES_MISSING) == 0 ? until_us : since_us);
}

void incident_znodes_add(json_t *to, const struct incident *i, const struct events_log *log, const json_t *services)
{
    if (json_array_size(services) == 0 || i->run != &log->runs[log->n_runs - 1]) return;

    int64_t until_us = i->end < log->n_events ? log->events[i->end].at_us : INT64_MAX;
    json_t *all = json_array();
    for (size_t k = 0; k < json_array_size(services); k++) {
        const json_t *service = json_array_get(services, k), *history = FIELD(service, status_service, znode_history);
        size_t n = json_array_size(history);
        while (n > 0 && !applies_to(json_array_get(history, n - 1), i->at_us, until_us)) n--;
        if (n == 0) continue;

        json_array_append_new(all, FIELDS_SET(json_copy(json_array_get(history, n - 1)), incident_znodes,
                                              (service, FIELD(service, status_service, name)),
                                              (remedy, client_causes[CAUSE_LOST_SESSION].remedy)));
    }
    FIELD_SET(to, incident_znodes, lost_znodes, all);
}
