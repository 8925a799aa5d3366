/* Decides from the event log whether a fault has ended the connection of a process that has exited. The exit itself
 * also ends a connection, so a fault during that connection is not enough. */
#include "launcher/testing/clients/crashed_clients.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/history/incidents/incidents.h"
#include "launcher/terminal/fields.h"
#include "os/clock.h"

enum {
    NAMED_MOST = 5, /* the number of clients that a warning names */

    /* The events of the supervisor and of a server about the same moment differ by at most this time. */
    SAME_MOMENT_US = BACK_AFTER_MS * US_PER_MS
};

/* The events about faults during a connection of a client. */
struct faults_met {
    const struct event_line *hit; /* the last request that a fault such as `drop-reply` has hit, or NULL */
    bool is_aimed_at;             /* a fault can have reset or blocked the connection */
    bool ends_with_repair;        /* a block has hidden the end of the connection until `heal` or `resume` */
};

/* --- the fault --- */

static bool is_fault_of(const struct event_line *event, const char *verb)
{
    return event->kind == TRACE_FAULT && strcmp(FIELD(event, TRACE_FAULT, verb), verb) == 0;
}

/* Returns true if a fault applies to the server of a session, and selects no other client. */
static bool selects(const struct event_line *fault, const struct session_trail *trail)
{
    const json_t *sessions = FIELD(fault, TRACE_FAULT, sessions), *targets = FIELD(fault, TRACE_FAULT, targets);
    bool has_session = json_array_size(sessions) == 0;
    for (size_t i = 0; i < json_array_size(sessions); i++) {
        const char *text = json_string_value(json_array_get(sessions, i));
        int64_t session = 0;
        has_session |= text && parse_session(text, &session) && session == trail->session;
    }
    return has_session && (json_array_size(targets) == 0 || numbers_contain(targets, trail->server));
}

/* Returns true if the client has resumed its session, but has lost that connection before it was back. A library
 * reconnects in its own thread while the service exits. */
static bool has_returned_briefly(const struct away_client *client)
{
    return client->earlier_us && client->trail->is_resumed;
}

static struct faults_met find_faults(const struct away_client *client, const struct events_log *log)
{
    const struct session_trail *trail = client->trail;
    bool has_returned = has_returned_briefly(client);
    int64_t since_us = has_returned ? client->earlier_us : trail->connected_us;
    int64_t until_us = client->lost_us ? client->lost_us + SAME_MOMENT_US : INT64_MAX;

    struct faults_met met = {0};
    bool may_be_blocked = false;
    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        if (event->run + 1 != log->n_runs || event->at_us < since_us || event->at_us > until_us) continue;
        bool is_of_server = event->sid == trail->server;

        /* A hit resets the connection at once. After a brief return, the trail lacks the earlier connection. */
        bool is_at_end = is_of_server && event->at_us >= client->lost_us - SAME_MOMENT_US;
        if (event->kind == TRACE_HIT && (is_at_end || has_returned)) met.hit = event;

        bool is_repair = is_fault_of(event, "heal") || (event->kind == TRACE_RESUMED && is_of_server);
        met.ends_with_repair |= may_be_blocked && is_repair && event->at_us >= client->lost_us - SAME_MOMENT_US;
        if (client->lost_us && event->at_us > client->lost_us) continue;

        bool is_dropped = is_fault_of(event, "drop-clients") && selects(event, trail);
        bool is_slowed = is_fault_of(event, "slow-clients") && selects(event, trail);
        bool has_new_credentials = is_fault_of(event, "certificate") || is_fault_of(event, "kerberos");
        may_be_blocked |= is_dropped || (event->kind == TRACE_PAUSED && is_of_server);
        met.is_aimed_at |= is_dropped || is_slowed || (has_new_credentials && selects(event, trail));
    }
    return met;
}

static bool was_cut(const struct away_clients *away, const struct away_client *client, const struct faults_met *met)
{
    /* Without the end of its socket, the server has stopped serving, or an active fault hides that end. */
    const struct session_trail *trail = client->trail;
    if (has_returned_briefly(client) || !trail->has_socket_end || met->ends_with_repair) return true;
    if (trail->is_reset && (met->hit || met->is_aimed_at)) return true;

    /* A client closes its connection if it receives no replies. */
    bool is_blocked = false;
    servers_each(server, &away->status) {
        if (server->id == trail->server)
            is_blocked = client_is_blocked_at(server, (struct client_key){trail->session, client->pid});
    }
    return met->is_aimed_at && is_blocked;
}

/* Returns the name of the fault that has cut the connection, which the caller frees; NULL if there is none. */
static char *cut_text(const struct away_clients *away, const struct away_client *client, const struct incidents *in)
{
    const struct events_log *log = &away->trails.log;
    const struct faults_met met = find_faults(client, log);
    if (!was_cut(away, client, &met)) return NULL;

    /* A server detects some faults late, so the fault can be older than the connection. */
    const struct incident *last = NULL;
    for (const struct incident *incident = in->all; incident && incident < in->all + in->n; incident++) {
        bool is_earlier = !client->lost_us || incident->at_us <= client->lost_us;
        if (incident->run == &log->runs[log->n_runs - 1] && is_earlier && incident_is_fault(incident)) last = incident;
    }

    if (met.hit && (!last || last->at_us <= met.hit->at_us))
        return xasprintf("%s hit %s", FIELD(met.hit, TRACE_HIT, verb), FIELD(met.hit, TRACE_HIT, request));
    return last ? xstrdup(last->what) : NULL;
}

/* --- the warning --- */

/* Returns the path of an ephemeral znode of the client's session, or NULL. A follower may not have applied a deletion.
 */
static const char *ephemeral_of(const struct away_clients *away, const struct away_client *client)
{
    if (client->state == AWAY_ENDED) return NULL;

    const struct server_listing *leader = sessions_of_leader(&away->sessions);
    const struct usage_list owned = usage_list_of(&away->sessions.ephemerals, client->trail->session);
    usage_each(item, &owned)
        if (!leader || item->server == leader->server->id) return (const char *)item->text.p;
    return NULL;
}

char *crashed_clients_warning(const struct away_clients *away)
{
    struct incidents in = {0};
    struct bytes b = {0};
    size_t n = 0;
    for (size_t i = 0; i < away->n_exited; i++) {
        const struct away_client *client = &away->exited[i];
        const char *znode = ephemeral_of(away, client);
        if (!znode) continue;

        if (!in.all) incidents_find(&in, &away->trails.log);
        char *fault = cut_text(away, client, &in);
        if (fault && ++n <= NAMED_MOST) {
            bytes_printf(&b, "%s %" PRId64 " (%s) has exited after a fault had cut its connection. The fault was: %s. ",
                         n == 1 ? "process" : "Process", client->pid, client->process, fault);
            bytes_printf(&b, "Its znode %s will disappear when the session 0x%" PRIx64 " expires. ", znode,
                         (uint64_t)client->trail->session);
        }
        free(fault);
    }
    incidents_free(&in);
    if (n == 0) return NULL;

    if (n > NAMED_MOST) bytes_printf(&b, "In total, %zu such sessions remain. ", n);
    bytes_printf(&b, "Look for an uncaught ConnectionLoss in the output of the process. If the test intends this exit, "
                     "end the session with `expire`");
    return bytes_text(&b);
}
