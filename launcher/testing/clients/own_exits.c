/* Reads the events of a service between the start that precedes a session and the next exit. */
#include "launcher/testing/clients/own_exits.h"

#include <string.h>

#include "base/text/typed.h"
#include "launcher/protocol/services.h"
#include "launcher/testing/clients/crashed_clients.h"

/* A keeper reports the exit of a service at most this long after its socket has closed, except on a busy machine. */
enum { REPORT_US = 1000 * US_PER_MS };

/* One run of a service. */
struct service_run {
    int64_t started_us;
    bool is_ended_by_command;
    const struct event_line *exit; /* NULL if its keeper has not reported one */
};

static struct service_run find_run(const struct events_log *log, const char *name, int64_t connected_us)
{
    struct service_run run = {0};
    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        if (event->kind != TRACE_SERVICE || event->run + 1 != log->n_runs) continue;
        if (strcmp(FIELD(event, TRACE_SERVICE, service), name) != 0) continue;

        const enum service_change change = service_change_of(event->line);
        if (change == CHANGE_STARTED && event->at_us <= connected_us) run = (struct service_run){event->at_us, 0, NULL};
        if (run.exit) continue;

        run.is_ended_by_command |= change == CHANGE_KILLED || change == CHANGE_STOPPED || change == CHANGE_LOST;
        run.is_ended_by_command |= change == CHANGE_EXITED && FIELD(event, TRACE_SERVICE, ordered);
        if (change == CHANGE_EXITED) run.exit = event;
    }
    return run;
}

static bool has_fault(const struct incidents *in, const struct events_log *log, int64_t from_us, int64_t until_us)
{
    for (size_t i = 0; i < in->n; i++) {
        const struct incident *incident = &in->all[i];
        bool is_between = incident->at_us >= from_us && incident->at_us <= until_us;
        if (incident->run == &log->runs[log->n_runs - 1] && is_between && incident_is_fault(incident)) return true;
    }
    return false;
}

const json_t *service_of_process(const struct away_clients *away, int64_t pid)
{
    usage_each(ancestor, &away->counts.ancestors) {
        for (size_t i = 0; ancestor->session == pid && i < json_array_size(away->status.services); i++) {
            const json_t *service = json_array_get(away->status.services, i);
            if (FIELD(service, status_service, keeper) == ancestor->number) return service;
        }
    }
    return NULL;
}

enum own_exit own_exit_of(const struct away_clients *away, const struct away_client *client, const json_t *service,
                          const struct incidents *in)
{
    const struct events_log *log = &away->log;
    const struct service_run run =
        find_run(log, FIELD(service, status_service, name), client->trail->last.connected_us);

    /* Without the start, the event log may also have deleted the command that has ended the process. */
    if (!run.started_us || run.is_ended_by_command) return OWN_EXIT_NONE;

    /* The process is a child of a service that still runs, or the report of the exit is on its way. */
    if (!run.exit) {
        /* No event shows that a test has killed a child. A fault that was armed before the start can cut it. */
        bool is_child = client->pid != FIELD(service, status_service, pid);
        bool has_met_fault = has_fault(in, log, run.started_us, client->lost_us ? client->lost_us : INT64_MAX) ||
                             (client->lost_us && client_was_cut(away, client));
        if (is_child && !has_met_fault) return OWN_EXIT_NONE;

        bool may_be_reported = !is_child || !client->lost_us || away->at_us - client->lost_us < REPORT_US;
        return may_be_reported && FIELD(service, status_service, restart) ? OWN_EXIT_NONE : OWN_EXIT_OTHER;
    }
    if (FIELD(run.exit, TRACE_SERVICE, restarts)) return OWN_EXIT_NONE;

    const bool is_early =
        !service_event_is_crash(run.exit->line) && !has_fault(in, log, run.started_us, run.exit->at_us);
    return is_early ? OWN_EXIT_EARLY : OWN_EXIT_OTHER;
}
