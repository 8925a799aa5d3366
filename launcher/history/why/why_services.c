/* Adds the services of `spawn` that have crashed, or that lack their ephemeral znodes, to an answer. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/requests/client_cause.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/services.h"

/* Returns the last event of a service in the last run, or NULL. */
static const struct event_line *last_event_of(const struct events_log *log, const char *name)
{
    for (size_t i = log->n_events; i > 0 && log->events[i - 1].run + 1 == log->n_runs; i--) {
        const struct event_line *event = &log->events[i - 1];
        if (event->kind == TRACE_SERVICE && strcmp(FIELD(event, TRACE_SERVICE, service), name) == 0) return event;
    }
    return NULL;
}

static void add_missing_znodes(struct why *w, const json_t *service)
{
    char *missing = service_missing_znodes_text(service);
    if (!missing) return;

    int64_t lost_us = FIELD(FIELD(service, status_service, lost_znodes), lost_znodes, lost_us);
    why_add(w, "service-lacks-znodes", NO_SERVER, lost_us,
            xasprintf("service %s opened a new session, but %s", FIELD(service, status_service, name), missing));
    why_add_once(&w->advice, client_causes[CAUSE_LOST_SESSION].remedy);
    free(missing);
}

void why_failed_services(struct why *w, const struct why_scene *s, const char *only)
{
    const json_t *services = s->cluster ? s->cluster->services : NULL;
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        const char *name = FIELD(service, status_service, name);
        if (only && strcmp(name, only) != 0) continue;

        add_missing_znodes(w, service);
        if (service_state_of(service) != SERVICE_CRASHED) continue;

        const struct event_line *exit = last_event_of(s->log, name);
        char *state = service_state_text(service);
        why_add(w, "service-crashed", NO_SERVER, exit ? exit->at_us : 0,
                xasprintf("service %s has %s; `logs " SERVICE_PREFIX "%s` prints its output", name, state, name));
        free(state);
    }
}
