/* Merges the incidents with the events that affect a single client. */
#include "launcher/history/incidents/incident_brief.h"

#include <inttypes.h>
#include <string.h>

#include "base/text/utf8.h"
#include "launcher/cluster/engine_text.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/incidents/incident_writes.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

/* Thousands of sessions can expire together, and would hide the failure of the test. */
enum { EXPIRIES_SHOWN = 20, CONNECTIONS_SHOWN = 20 };

/* Appends the time with milliseconds, as the logs of clients have it. */
static void put_time(struct bytes *b, int64_t wall_us)
{
    put_clock(b, wall_us);
    b->len -= strlen("000");
    bytes_u8(b, ' ');
}

static void put_write(void *b, const char *sentence)
{
    bytes_printf(b, "%*s", (int)strlen("00:00:00.000   "), "");
    line_put(b, sentence, strlen(sentence));
    bytes_u8(b, '\n');
}

/* Appends a text about a fault, and the name of its command unless the text contains it. */
static void put_with_command(struct bytes *b, const char *text, const char *command)
{
    line_put(b, text, strlen(text));
    if (fault_find(command) && !strstr(text, command)) bytes_printf(b, " (`%s`)", command);
}

static void put_incident(struct bytes *b, const struct incident *incident, const struct events_log *log)
{
    put_with_command(b, incident->what, incident->kind);
    if (incident_outage_us(incident) > 0) {
        bytes_printf(b, "; no writes for ");
        put_duration(b, incident_outage_us(incident));
    } else if (incident->open_us) {
        bytes_printf(b, "; no writes since then");
    }
    bytes_u8(b, '\n');

    const struct incident_writes writes = incident_writes(incident, log);
    incident_writes_say(&writes, put_write, b);
}

static void put_event(struct bytes *b, const struct event_line *event)
{
    struct bytes sentence = {0};
    if (event->sid != NO_SERVER) bytes_printf(&sentence, "zoo%" PRId64 ": ", event->sid);
    if (event->kind == TRACE_FAULT)
        bytes_printf(&sentence, "%s", FIELD(event, TRACE_FAULT, text));
    else
        trace_sentence(&sentence, event, false, DETAIL_SESSIONS);
    put_with_command(b, bytes_text(&sentence), FIELD(event, any_event, verb));
    bytes_u8(b, '\n');
    bytes_free(&sentence);
}

/* Returns true if the event is the action of a command, and the line of its incident does not describe it. An incident
 * includes all faults until the end of its outage. */
static bool is_further_action(const struct event_line *event, const struct event_line *cause)
{
    int64_t op = FIELD(event, any_event, op);
    bool is_of_cause = event == cause || (op && op == FIELD(cause, any_event, op));
    if (event->kind == TRACE_FAULT) return !is_of_cause || strcmp(FIELD(event, any_event, verb), "damage") == 0;

    bool is_about_process = event->kind == TRACE_KILLED || event->kind == TRACE_STOPPED ||
                            event->kind == TRACE_PAUSED || event->kind == TRACE_RESUMED || event->kind == TRACE_STARTED;
    return is_about_process && op && !is_of_cause;
}

static void put_servers(struct bytes *b, const struct cluster_status *now)
{
    servers_each(server, now)
        bytes_printf(b, "%s %s %s", server == now->servers ? "now:" : ",", server->name,
                     server->serving ? role_name(server->role) : server->state_text);
    if (now->n > 0) bytes_u8(b, '\n');
}

void incidents_put_brief(struct bytes *b, const struct incidents *in, const struct events_log *log, int64_t since_us,
                         const struct cluster_status *now)
{
    size_t next = 0, n_expiries = 0, n_connections = 0;
    for (size_t at = 0; at < log->n_events; at++) {
        for (; next < in->n && in->all[next].first <= at; next++) {
            int64_t began_us = events_wall_us(in->all[next].run, in->all[next].at_us);
            if (began_us < since_us) continue;
            put_time(b, began_us);
            put_incident(b, &in->all[next], log);
        }

        const struct event_line *event = &log->events[at];
        int64_t wall_us = events_wall_us(events_run_of(log, event), event->at_us);
        bool is_expiry = event->kind == TRACE_SESSION_EXPIRED;
        bool is_listed =
            is_expiry || event->kind == TRACE_HIT || event->kind == TRACE_MISSED || event->kind == TRACE_WRITES_LOST;
        is_listed |= next > 0 && is_further_action(event, &log->events[in->all[next - 1].cause]);
        bool is_connection = event->kind == TRACE_SERVICE && FIELD_HAS(event, inferred_event, inferred);
        if (!(is_listed || is_connection) || wall_us < since_us) continue;
        if (is_connection && ++n_connections > CONNECTIONS_SHOWN) continue;
        if (is_expiry && ++n_expiries > EXPIRIES_SHOWN) continue;
        put_time(b, wall_us);
        put_event(b, event);
    }

    if (n_expiries > EXPIRIES_SHOWN) bytes_printf(b, "%zu sessions expired in total\n", n_expiries);
    if (n_connections > CONNECTIONS_SHOWN)
        bytes_printf(b, "the connections of services changed %zu times in total\n", n_connections);
    engine_put_line(b, now);
    put_servers(b, now);
}
