/* Decides from the event log whether a fault has ended the connection of a process that has exited. The exit itself
 * also ends a connection, so a fault during that connection is not enough. */
#include "launcher/testing/clients/crashed_clients.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "os/clock.h"

enum {
    NAMED_MOST = 5, /* the number of clients that a warning names */

    /* The events of the supervisor and of a server about the same moment differ by at most this time. */
    SAME_MOMENT_US = BACK_AFTER_MS * US_PER_MS,

    /* The time that a crashed process can need to exit on a busy machine. */
    EXIT_US = 2000 * US_PER_MS,

    /* A keeper reports the exit of a service at most this long after its socket has closed, except on a busy machine.
     */
    REPORT_US = 1000 * US_PER_MS
};

/* The events about faults during a connection of a client. */
struct faults_met {
    const struct event_line *hit; /* the request at which a fault such as `drop-reply` has ended it, or NULL */
    bool is_aimed_at;             /* a fault can have reset or blocked the connection */
    bool ends_with_repair;        /* a long block has hidden the end of the connection until `heal` or `resume` */
    bool was_starved;             /* before its end, `slow-clients` had withheld the replies for too long */
};

/* --- signs of life --- */

/* Returns the hit that has failed a request, and has reset the connection before the last one; or NULL. */
static const struct event_line *earlier_hit(const struct events_log *log, const struct session_trail *trail)
{
    const struct session_connection previous = session_previous(trail);
    for (size_t i = log->n_events; previous.is_reset && i-- > 0;) {
        const struct event_line *event = &log->events[i];
        if (event->kind == TRACE_HIT && llabs(event->at_us - previous.disconnected_us) <= SAME_MOMENT_US) return event;
    }
    return NULL;
}

/* Returns true if the client has resumed its session, and has sent no request since then. */
static bool is_silent(const struct away_clients *away, const struct session_trail *trail)
{
    if (!trail->last.is_resumed) return false;

    usage_each(item, &away->counts.active)
        if (item->session == trail->session && item->number >= trail->last.connected_us) return false;
    return true;
}

/* Returns true if a fault has failed a request of the client, and the client has resumed its session, but its service
 * has not shown that it has survived. */
static bool has_returned_briefly(const struct away_clients *away, const struct away_client *client)
{
    const struct session_trail *trail = client->trail;
    bool was_brief =
        client->earlier_us || (trail->last.has_socket_end && client->lost_us < trail->last.connected_us + EXIT_US);
    return was_brief && is_silent(away, trail) && earlier_hit(&away->log, trail);
}

int64_t crashed_clients_known_us(const struct away_clients *away)
{
    int64_t known_us = 0;
    for (size_t i = 0; i < away->trails.n; i++) {
        const struct session_trail *trail = away->trails.all[i];
        int64_t until_us = trail->last.connected_us + EXIT_US;
        if (until_us <= away->at_us || until_us <= known_us) continue;

        /* The events are newer than the lists of connections, so a later end needs another reading. */
        if (trail->closed_us || (trail->last.disconnected_us && trail->last.disconnected_us < away->at_us)) continue;

        bool has_znodes = usage_list_of(&away->sessions.ephemerals, trail->session).n > 0;
        if (has_znodes && is_silent(away, trail) && earlier_hit(&away->log, trail)) known_us = until_us;
    }
    return known_us;
}

/* --- the fault --- */

const struct incident *last_fault_between(const struct incidents *in, const struct events_log *log, int64_t from_us,
                                          int64_t until_us)
{
    for (size_t i = in->n; i-- > 0;) {
        const struct incident *incident = &in->all[i];
        if (incident->run != &log->runs[log->n_runs - 1]) break;

        bool is_between = incident->at_us >= from_us && (!until_us || incident->at_us <= until_us);
        if (is_between && incident_is_fault(incident)) return incident;
    }
    return NULL;
}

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
    return has_session && (json_array_size(targets) == 0 || numbers_contain(targets, trail->last.server));
}

/* A client pings after a third of its session timeout, and disconnects after two thirds. */
static int64_t tolerated_silence_us(const struct session_trail *trail)
{
    return trail->timeout_ms * US_PER_MS / 3;
}

/* Returns the first event of the last run that is not older than this time, or the end of the log. */
static const struct event_line *first_event_at(const struct events_log *log, int64_t at_us)
{
    size_t first = 0;
    for (size_t end = log->n_events; first < end;) {
        size_t middle = first + ((end - first) / 2);
        if (log->events[middle].run + 1 != log->n_runs || log->events[middle].at_us < at_us)
            first = middle + 1;
        else
            end = middle;
    }
    return log->events + first;
}

static struct faults_met find_faults(const struct away_client *client, const struct events_log *log)
{
    const struct session_trail *trail = client->trail;
    int64_t until_us = client->lost_us ? client->lost_us + SAME_MOMENT_US : INT64_MAX;
    const int64_t tolerated_us = tolerated_silence_us(trail);

    struct faults_met met = {0};
    int64_t blocked_us = 0; /* when the present block began; 0 if there is none */
    int64_t starved_us = 0; /* the same for replies that are missing or too late */
    for (const struct event_line *event = first_event_at(log, trail->last.connected_us);
         event < log->events + log->n_events && event->at_us <= until_us; event++) {
        bool is_of_server = event->sid == trail->last.server;
        bool is_at_end = is_of_server && event->at_us >= client->lost_us - SAME_MOMENT_US;
        if (event->kind == TRACE_HIT && is_at_end) met.hit = event;

        bool is_repair = is_fault_of(event, "heal") || (event->kind == TRACE_RESUMED && is_of_server);
        bool was_long = blocked_us && event->at_us - blocked_us >= tolerated_us;
        met.ends_with_repair |= is_repair && was_long && event->at_us >= client->lost_us - SAME_MOMENT_US;
        if (client->lost_us && event->at_us > client->lost_us) continue;

        /* The connection has outlasted the earlier faults. */
        if (is_repair) blocked_us = 0;
        if (is_fault_of(event, "heal")) met.is_aimed_at = false;

        bool is_dropped = is_fault_of(event, "drop-clients") && selects(event, trail);
        bool is_slowed = is_fault_of(event, "slow-clients") && selects(event, trail);
        bool has_new_credentials = is_fault_of(event, "certificate") || is_fault_of(event, "kerberos");
        bool may_block = is_dropped || (event->kind == TRACE_PAUSED && is_of_server);
        if (may_block && !blocked_us) blocked_us = event->at_us;
        met.is_aimed_at |= is_dropped || is_slowed || (has_new_credentials && selects(event, trail));

        bool starves = FIELD(event, TRACE_FAULT, silent) || FIELD(event, TRACE_FAULT, delay_us) >= tolerated_us;
        if (is_fault_of(event, "heal") || (is_slowed && !starves)) starved_us = 0;
        if (is_slowed && starves && !starved_us) starved_us = event->at_us;
    }
    met.was_starved = starved_us && client->lost_us - starved_us >= tolerated_us;
    return met;
}

int64_t client_hidden_us(const struct away_clients *away, const struct away_client *client, int64_t last_fault_us)
{
    const struct session_trail *trail = client->trail;
    const struct client_key key = {trail->session, .pid = client->pid};
    const struct events_log *log = &away->log;
    int64_t paused_us = INT64_MAX, blocked_us = INT64_MAX;
    for (const struct event_line *event = first_event_at(log, trail->last.connected_us);
         event < log->events + log->n_events; event++) {
        /* A repair just before the recorded loss has only revealed it, unless another fault has followed. */
        bool is_at_end = client->lost_us && event->at_us >= client->lost_us - SAME_MOMENT_US;
        if (is_at_end && event->at_us > last_fault_us) break;

        if (event->sid == trail->last.server && event->kind == TRACE_RESUMED) paused_us = INT64_MAX;
        if (event->sid == trail->last.server && event->kind == TRACE_PAUSED && event->at_us < paused_us)
            paused_us = event->at_us;
        if (!is_fault_of(event, "drop-clients") && !is_fault_of(event, "heal")) continue;

        if (!client_is_among_blocked(FIELD(event, TRACE_FAULT, blocked), trail->last.server, key))
            blocked_us = INT64_MAX;
        else if (event->at_us < blocked_us)
            blocked_us = event->at_us;
    }

    int64_t silent_us = paused_us < blocked_us ? paused_us : blocked_us;
    return silent_us == INT64_MAX ? INT64_MAX : silent_us + tolerated_silence_us(trail);
}

static bool was_cut(const struct away_clients *away, const struct away_client *client, const struct faults_met *met)
{
    /* Without the end of its socket, the server has stopped serving, or an active fault hides that end. */
    const struct session_trail *trail = client->trail;
    if (!trail->last.has_socket_end || met->ends_with_repair) return true;
    if (trail->last.is_reset && (met->hit || met->is_aimed_at)) return true;

    /* A client closes its connection if it receives no replies. */
    bool is_blocked = false;
    servers_each(server, &away->status) {
        if (server->id == trail->last.server)
            is_blocked = client_is_blocked_at(server, (struct client_key){trail->session, .pid = client->pid});
    }
    return met->is_aimed_at && is_blocked;
}

bool client_was_cut(const struct away_clients *away, const struct away_client *client)
{
    const struct session_trail *trail = client->trail;
    const struct faults_met met = find_faults(client, &away->log);
    bool has_worked = trail->last.is_resumed ? !is_silent(away, trail) : trail->has_request;
    if (met.was_starved || (client->earlier_us && !has_worked)) return true;
    return has_returned_briefly(away, client) || was_cut(away, client, &met);
}

/* Returns the name of the fault that has cut the connection, which the caller frees; NULL if there is none. */
static char *cut_text(const struct away_clients *away, const struct away_client *client, const struct incidents *in)
{
    const struct events_log *log = &away->log;
    const struct faults_met met = find_faults(client, log);
    bool has_returned = has_returned_briefly(away, client);
    if (!has_returned && !was_cut(away, client, &met)) return NULL;

    /* A server detects some faults late, so the fault can be older than the connection. */
    const struct incident *last = last_fault_between(in, log, INT64_MIN, client->lost_us);

    const struct event_line *hit = has_returned && !met.hit ? earlier_hit(log, client->trail) : met.hit;
    if (hit) return xasprintf("%s hit %s", FIELD(hit, TRACE_HIT, verb), FIELD(hit, TRACE_HIT, request));
    return last ? xstrdup(last->what) : NULL;
}

/* --- the exits of services --- */

enum own_exit {
    OWN_EXIT_NONE,  /* a command or the test may have ended the process, or --restart replaces it */
    OWN_EXIT_EARLY, /* the service has exited with 0, and no fault has begun since its start */
    OWN_EXIT_OTHER
};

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

/* Returns the element of the status for the service that has started a process, which is borrowed; NULL if there is
 * none. */
static const json_t *service_of_process(const struct away_clients *away, int64_t pid)
{
    usage_each(ancestor, &away->counts.ancestors) {
        for (size_t i = 0; ancestor->session == pid && i < json_array_size(away->status.services); i++) {
            const json_t *service = json_array_get(away->status.services, i);
            if (FIELD(service, status_service, keeper) == ancestor->number) return service;
        }
    }
    return NULL;
}

/* Decides whether a client in away->exited, which belongs to this service, has ended by itself. The verdict misses such
 * an end if the status is 0, or if a start script hides it. */
static enum own_exit own_exit_of(const struct away_clients *away, const struct away_client *client,
                                 const json_t *service, const struct incidents *in)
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
        bool has_met_fault = last_fault_between(in, log, run.started_us, client->lost_us) ||
                             (client->lost_us && client_was_cut(away, client));
        if (is_child && !has_met_fault) return OWN_EXIT_NONE;

        bool may_be_reported = !is_child || !client->lost_us || away->at_us - client->lost_us < REPORT_US;
        return may_be_reported && FIELD(service, status_service, restart) ? OWN_EXIT_NONE : OWN_EXIT_OTHER;
    }
    if (FIELD(run.exit, TRACE_SERVICE, restarts)) return OWN_EXIT_NONE;

    const bool is_early =
        !service_event_is_crash(run.exit->line) && !last_fault_between(in, log, run.started_us, run.exit->at_us);
    return is_early ? OWN_EXIT_EARLY : OWN_EXIT_OTHER;
}

/* --- the warning --- */

static bool is_selected(const struct ephemeral_selection *selection, struct slice path)
{
    if (!selection->path) return true;

    const struct slice top = slice_str(selection->path);
    if (!path_is_within(path, top)) return false;
    if (selection->depth == EPHEMERAL_WITHIN) return true;
    if (path.len == top.len) return selection->depth == EPHEMERAL_AT;

    /* The byte after the parent is a slash, or below the root the first byte of a name. */
    bool is_child = !memchr(path.p + top.len + 1, '/', (size_t)(path.len - top.len - 1));
    return selection->depth == EPHEMERAL_CHILDREN && is_child;
}

/* The selected ephemeral znodes of one session. */
struct owned_znodes {
    int64_t n;
    const char *first; /* borrowed */
};

/* Uses the list of the leader, because a follower may not have applied a deletion. */
static struct owned_znodes owned_by(const struct sessions *sessions, int64_t session,
                                    const struct ephemeral_selection *selection)
{
    struct owned_znodes owned = {0};
    const struct server_listing *leader = sessions_of_leader(sessions);
    const struct usage_list listed = usage_list_of(&sessions->ephemerals, session);
    usage_each(item, &listed) {
        if ((leader && item->server != leader->server->id) || !is_selected(selection, item->text)) continue;
        if (owned.n++ == 0) owned.first = (const char *)item->text.p;
    }
    return owned;
}

static struct owned_znodes left_by(const struct away_clients *away, const struct away_client *client,
                                   const struct ephemeral_selection *selection)
{
    if (client->state == AWAY_ENDED) return (struct owned_znodes){0};
    return owned_by(&away->sessions, client->trail->session, selection);
}

static const struct ephemeral_selection all_ephemerals = {.depth = EPHEMERAL_WITHIN};

/* Returns the number of sessions with ephemeral znodes that the process of a client has left. */
static size_t count_sessions(const struct away_clients *away, int64_t pid)
{
    size_t n = 0;
    for (size_t i = 0; i < away->n_exited; i++)
        n += away->exited[i].pid == pid && left_by(away, &away->exited[i], &all_ephemerals).n > 0;
    return n;
}

/* The state of a warning that is being written. */
struct crash_search {
    const struct away_clients *away;
    bool includes_services; /* otherwise the exits of services are left to their verdict */
    struct incidents in;    /* found at their first use */
    bool has_service, has_other;
};

/* Returns the words after "process 7 (java)", which the caller frees; NULL if the exit needs no warning. */
static char *exit_text(struct crash_search *s, const struct away_client *client)
{
    const json_t *service = service_of_process(s->away, client->pid);
    if (service && !s->includes_services) return NULL;
    if (!s->in.all) incidents_find(&s->in, &s->away->log);

    if (service) {
        const enum own_exit exit = own_exit_of(s->away, client, service, &s->in);
        if (exit == OWN_EXIT_NONE) return NULL;

        s->has_service = true;
        return xasprintf(
            "of the service %s has exited by itself%s", FIELD(service, status_service, name),
            exit == OWN_EXIT_EARLY
                ? ". The service exited with 0 before any fault. If it waits for input, use `spawn --stdin`"
                : "");
    }

    char *fault = cut_text(s->away, client, &s->in);
    char *text = fault ? xasprintf("has exited after a fault had cut its connection. The fault was: %s", fault) : NULL;
    s->has_other |= text != NULL;
    free(fault);
    return text;
}

/* Returns the warning about the crashed clients that have left selected znodes, or NULL. Adds the number of these
 * znodes to *n_left. */
static char *warning_about(struct crash_search s, const struct ephemeral_selection *selection, int64_t *n_left)
{
    const struct away_clients *away = s.away;
    if (away->n_exited == 0) return NULL;

    struct map killed = {0};  /* the pids that the test has killed before a fault */
    struct map crashed = {0}; /* the pids that the warning covers */
    client_processes_read_killed(&killed, away->status.dir);

    struct bytes b = {0};
    size_t n = 0;
    for (size_t i = 0; i < away->n_exited; i++) {
        const struct away_client *client = &away->exited[i];
        const struct owned_znodes left = left_by(away, client, selection);
        if (left.n == 0 || map_get(&killed, (uint64_t)client->pid)) continue;
        if (map_get(&crashed, (uint64_t)client->pid)) {
            *n_left += left.n;
            continue;
        }

        char *exit = exit_text(&s, client);
        if (!exit) continue;

        map_put(&crashed, (uint64_t)client->pid, &crashed);
        *n_left += left.n;
        if (++n <= NAMED_MOST) {
            bytes_printf(&b, "%s %" PRId64 " (%s) %s. ", n == 1 ? "process" : "Process", client->pid, client->process,
                         exit);
            bytes_printf(&b, "Its znode %s will disappear when the session 0x%" PRIx64 " expires. ", left.first,
                         (uint64_t)client->trail->session);
            size_t sessions = count_sessions(away, client->pid);
            if (sessions > 1) bytes_printf(&b, "It has left %zu sessions with ephemeral znodes. ", sessions);
        }
        free(exit);
    }
    incidents_free(&s.in);
    map_free(&killed);
    map_free(&crashed);
    if (n == 0) return NULL;

    if (n > NAMED_MOST) bytes_printf(&b, "In total, %zu such processes have exited. ", n);
    if (s.has_service) bytes_printf(&b, "Look for the reason in the output of the service. ");
    if (s.has_other)
        bytes_printf(&b, "Look for an uncaught ConnectionLoss in the output of the process. To fail the test at such "
                         "an exit, start the service with `spawn`. ");
    bytes_printf(&b, "If the test intends this exit, end the session with `expire`");
    return bytes_text(&b);
}

char *crashed_clients_warning(const struct away_clients *away)
{
    return warning_about((struct crash_search){.away = away}, &all_ephemerals, &(int64_t){0});
}

/* --- the owners of the znodes that a condition examines --- */

/* Returns true if the process of a session has exited. With `sessions`, that session must own a selected znode. */
static bool has_exit(const struct request_counts *counts, const struct sessions *sessions,
                     const struct ephemeral_selection *selection)
{
    usage_each(process, &counts->processes) {
        bool is_first_of_session = process == counts->processes.items || process[-1].session != process->session;
        bool is_relevant = is_first_of_session && (!sessions || owned_by(sessions, process->session, selection).n > 0);
        if (is_relevant && request_counts_has_exited(counts, process)) return true;
    }
    return false;
}

/* Returns true if the owner of a selected znode has exited. The servers are asked only if some client has exited. */
static bool has_exited_owner(const struct cluster *cluster, const struct cluster_status *status,
                             const struct ephemeral_selection *selection)
{
    struct request_counts counts;
    request_counts_read_clients(&counts, cluster->dir);

    /* Only zkserver reports lost connections. Any other server would be asked in vain at its client port, which a fault
     * can block. */
    const bool has_other_servers = counts.uncounted.n > 0 || status->attached || status->voters > (int64_t)status->n;

    bool has_owner = false;
    if (!has_other_servers && has_exit(&counts, NULL, selection)) {
        struct sessions sessions;
        sessions_read(&sessions, cluster, status);
        has_owner = has_exit(&counts, &sessions, selection);
        sessions_free(&sessions);
    }
    request_counts_free(&counts);
    return has_owner;
}

char *crashed_owners_find(struct cluster_handle *ensemble, const struct cluster_status *status,
                          const struct ephemeral_selection *selection, int64_t *n_left)
{
    /* Most conditions need no reading of the event log, which can be long. */
    *n_left = 0;
    if (!has_exited_owner(&ensemble->cluster, status, selection)) return NULL;

    struct away_clients away;
    char *unknown = NULL;
    bool is_known = away_clients_read(&away, ensemble, selection->client, BRIEF_RETURN_ANY, &unknown);
    const struct crash_search search = {.away = &away, .includes_services = true};
    char *warning = is_known ? warning_about(search, selection, n_left) : NULL;
    free(unknown);
    away_clients_free(&away);
    return warning;
}
