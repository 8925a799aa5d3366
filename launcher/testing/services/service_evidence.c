/* Assigns sessions to services, and decides which of them a fault has cut. */
#include "launcher/testing/services/service_evidence.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/history/incidents/incidents.h"
#include "launcher/protocol/services.h"
#include "launcher/system/platform.h"
#include "launcher/testing/clients/crashed_clients.h"
#include "launcher/testing/clients/earlier_sessions.h"
#include "launcher/testing/clients/kept_evidence.h"
#include "launcher/testing/services/service_returns.h"

/* --- faults --- */

/* Returns the name of a fault, which the caller frees. */
static char *fault_name(const struct incident *incident, const struct events_log *log)
{
    const char *command = FIELD(&log->events[incident->cause], any_event, command);
    if (*command) return xasprintf("`%s`", command);
    return strcmp(incident->kind, "expire") == 0 ? xstrdup("`expire`")
                                                 : xasprintf("the incident \"%s\"", incident->what);
}

static bool is_detected(const struct incident *incident)
{
    static const char *const kinds[] = {"crash", "lost", "sleep", "service-fault"};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strcmp(incident->kind, kinds[i]) == 0) return true;
    return false;
}

/* For the verdict, each `reset` is a fault. It can belong to the incident of an outage that it ends. */
static void add_resets(struct test_faults *faults, const struct events_log *log)
{
    int64_t op = 0;
    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        if (event->run + 1 != log->n_runs || !event_is_of_reset(event) || FIELD(event, any_event, op) == op) continue;

        op = FIELD(event, any_event, op);
        faults->all[faults->n++] = (struct test_fault){event->at_us, xstrdup("a reset of the data"), .is_reset = true};
    }
}

static int by_time(const void *a, const void *b)
{
    const struct test_fault *x = a, *y = b;
    return (x->at_us > y->at_us) - (x->at_us < y->at_us);
}

static void find_faults(struct service_evidence *e)
{
    const struct events_log *log = &e->away.log;
    struct incidents in;
    incidents_find(&in, log);
    e->faults.all = xcalloc(in.n + log->n_events + 1, sizeof *e->faults.all);

    /* The deleted events can have reported the fault that has cut a session. */
    if (log->pruned) e->faults.all[e->faults.n++] = (struct test_fault){1, .name = xstrdup("an earlier fault")};

    for (size_t i = 0; i < in.n; i++) {
        const struct incident *incident = &in.all[i];
        if (incident->run != &log->runs[log->n_runs - 1]) continue;

        e->changed_us = incident->marks[MARK_WRITTEN] ? incident->marks[MARK_WRITTEN] : incident->at_us;
        if (incident_outage_us(incident) > 0) {
            e->outage_us = incident_outage_us(incident);
            e->outage_end_us = log->outages[incident->first_outage + incident->n_outages - 1].until_us;
        }
        if (incident_is_fault(incident))
            e->faults.all[e->faults.n++] =
                (struct test_fault){incident->at_us, fault_name(incident, log), .is_detected = is_detected(incident),
                                    .is_lose_data = strcmp(incident->kind, "lose-data") == 0};
    }
    incidents_free(&in);

    add_resets(&e->faults, log);
    qsort(e->faults.all, e->faults.n, sizeof *e->faults.all, by_time);
}

/* `reset` has deleted the processes of the older sessions, so each service records whether one was unknown. */
static int64_t last_unknown_us(const struct away_clients *away)
{
    int64_t last_us = 0;
    for (size_t i = 0; i < away->trails.n; i++) {
        const struct session_trail *trail = away->trails.all[i];
        if (!trail->process && !trail->is_own && trail->last.connected_us > last_us) last_us = trail->last.connected_us;
    }
    return last_us < away->sessions.origin_us ? 0 : last_us;
}

void service_evidence_read(struct service_evidence *e, struct cluster_handle *ensemble)
{
    *e = (struct service_evidence){0};
    struct away_clients *away = &e->away;
    char *why = NULL;
    away_clients_read_for_services(away, ensemble, &why);

    bool has_other_servers = away->counts.lacks_sessions || away->status.voters > (int64_t)away->status.n;
    if (has_other_servers) {
        free(why);
        why = NULL;
        session_history_read(&away->trails, &away->log, ensemble, &why); /* only for the faults */
    }
    e->is_blind = has_other_servers || platform_clients_problem();
    e->problem = why;
    e->unknown_us = last_unknown_us(away);
    find_faults(e);
}

void service_evidence_free(struct service_evidence *e)
{
    for (size_t i = 0; i < e->faults.n; i++) free(e->faults.all[i].name);
    free(e->faults.all);
    free(e->problem);
    away_clients_free(&e->away);
}

enum client_access access_for_new_session(const struct cluster_status *status, const json_t *endings)
{
    /* No fault for one client has this session. */
    return client_access_of(status, endings, (struct client_key){.session = -1, .is_strict = true});
}

/* --- sessions --- */

static bool is_alive(const struct sessions *sessions, const struct session_trail *trail)
{
    if (sessions_of_leader(sessions)) return sessions_have_live(sessions, trail->session);
    return !trail->closed_us && !trail->expired_us && trail->last.connected_us >= sessions->origin_us;
}

static bool is_used(const struct away_clients *away, const struct session_trail *trail)
{
    bool is_kept = session_is_connected(trail) && !trail->is_withheld;
    return trail->has_request || is_kept || map_get(&away->replacements, (uint64_t)trail->session);
}

/* Returns true if a session has no connection, although its process exists. existing: a cache of such pids, because one
 * process can have had thousands of sessions. */
static bool is_given_up(const struct away_clients *away, const struct session_trail *trail, struct map *existing)
{
    if (!trail->process || session_is_connected(trail)) return false;

    uint64_t pid = (uint64_t)trail->process->number;
    if (!map_get(existing, pid) && request_counts_has_exited(&away->counts, trail->process)) return false;
    map_put(existing, pid, existing);
    return true;
}

/* An expiry, a reset, a signal and the end of serving are recorded before the client can react. If the client has
 * closed the connection, its server records that afterwards. */
static int64_t recorded_loss_us(const struct away_client *client)
{
    const struct session_trail *trail = client->trail;
    if (!client->lost_us) return INT64_MAX;
    if (session_has_expired_first(trail)) return trail->expired_us;
    if (trail->last.is_reset) return client->lost_us;
    if (trail->last.has_socket_end) return client->lost_us - ((int64_t)TIMES_APART_MS * US_PER_MS);
    return trail->last.signalled_us ? trail->last.signalled_us : client->lost_us;
}

/* Returns the last fault that can have ended the connection of a client, or NULL. A reset only reveals the end of a
 * connection that an earlier fault has blocked. */
static const struct test_fault *fault_of(const struct service_evidence *e, const struct away_client *client)
{
    const struct test_fault *fault = test_fault_before(&e->faults, client->lost_us ? client->lost_us : INT64_MAX);
    bool was_blocked = fault && fault->is_reset && client_hidden_us(&e->away, client, fault->at_us) != INT64_MAX;
    return was_blocked && fault > e->faults.all ? fault - 1 : fault;
}

/* Returns true if a final reset excuses the loss of a session. That is so if the reset has cut it, or if its client has
 * tried to reconnect while only the reset prevented that. */
static bool is_excused(const struct service_facts *facts, const struct session_trail *trail,
                       const struct test_fault *fault)
{
    if (!facts->final_reset_us) return false;

    bool has_expired_before = trail->expired_us && trail->expired_us < facts->final_reset_us;
    bool was_cut_by_reset = fault->at_us >= facts->final_reset_us;
    return !has_expired_before && (was_cut_by_reset || trail->refused_us >= facts->final_reset_us);
}

/* Completes a session that is away, or that would be away if its process still existed. newest: pid -> the last session
 * of that process. */
static void take_absence(struct service_session *one, const struct service_evidence *e,
                         const struct service_facts *facts, const struct away_client *client, bool has_exited,
                         const struct map *newest)
{
    const json_t *endings = FIELD(e->away.log.flushed, result_line, endings);
    const struct client_key key = {one->id, client->pid, .is_strict = true};
    one->access =
        has_exited ? access_for_new_session(&e->away.status, endings) : client_access_of(&e->away.status, endings, key);
    if (client->state == AWAY_RECONNECTED) {
        if (!has_exited) one->state = SESSION_RETURNING;
        return;
    }

    const struct session_trail *trail = client->trail;
    const struct test_fault *fault = fault_of(e, client);
    if (!fault) return;

    /* Without the reset, the service would still have this session, so it can replace an older one. */
    if (is_excused(facts, trail, fault)) {
        one->is_used |= !trail->is_withheld;
        one->is_given_up = false;
        return;
    }

    /* A client that runs can also close its own connection, because the fault has delayed its replies. For a process
     * that has exited, the exit is the more likely cause. */
    bool has_met_fault = fault->at_us >= (client->earlier_us ? client->earlier_us : trail->last.connected_us);
    bool is_cut =
        session_has_expired_first(trail) || client_was_cut(&e->away, client) || (has_met_fault && !has_exited);
    if (!is_cut) return;

    one->state = has_exited ? SESSION_ORPHANED : SESSION_CUT;
    one->cut_us = fault->at_us;
    one->lost_us = recorded_loss_us(client);

    /* A hidden loss needs evidence from the client's own process: its exit, or a later session. */
    const struct service_session *last = map_get(newest, (uint64_t)client->pid);
    int64_t hidden_us = client_hidden_us(&e->away, client, fault->at_us);
    bool has_left = has_exited || (last && last->opened_us > hidden_us);
    if (has_left && hidden_us < one->lost_us) one->lost_us = hidden_us;
}

/* Returns the time from which the verdict watches for a crash that a final reset causes: the first new session, or at
 * the latest the time that a library needs to reconnect. Returns 0 if the reset has ended no session. */
static int64_t reaction_us(const struct service_facts *facts, struct trail_list trails)
{
    enum { REACTS_WITHIN_US = 1000 * US_PER_MS };
    int64_t at_us = facts->reset_us + REACTS_WITHIN_US;
    bool has_ended_one = false;
    for (size_t i = 0; i < trails.n; i++) {
        const struct session_trail *trail = trails.all[i];
        has_ended_one |= trail->opened_us < facts->reset_us && !trail->closed_us;
        if (trail->opened_us >= facts->reset_us && trail->opened_us < at_us) at_us = trail->opened_us;
    }
    return has_ended_one ? at_us : 0;
}

/* Finds the sessions of the descendants of the keeper. */
static void find_sessions(struct service_facts *facts, struct service_evidence *e)
{
    struct away_clients *away = &e->away;
    int64_t since_us = FIELD(facts->service, status_service, spawned_us);
    const struct trail_list trails = away_clients_trails_of(away, facts->service);
    away_clients_find_among(away, trails);

    struct map by_id = {0}, newest = {0}, existing = {0};
    struct service_session *all = xcalloc(trails.n + 1, sizeof *all);
    size_t n = 0;
    for (size_t i = 0; i < trails.n; i++) {
        const struct session_trail *trail = trails.all[i];
        if (trail->last.connected_us < since_us || trail->is_own) continue;

        /* A search of the connections can also find a process, but not after a fault has cut its connection. */
        const struct usage_item *process = trail->process;
        if (!process && !map_get(&away->replacements, (uint64_t)trail->session)) continue;

        all[n] = (struct service_session){.id = trail->session,
                                          .timeout_ms = trail->timeout_ms,
                                          .pid = process ? process->number : 0,
                                          .opened_us = trail->opened_us,
                                          .connected_us = trail->last.connected_us,
                                          .is_alive = is_alive(&away->sessions, trail),
                                          .is_used = is_used(away, trail),
                                          .is_stateful = trail->is_stateful,
                                          .is_given_up = is_given_up(away, trail, &existing)};
        if (process) map_put(&newest, (uint64_t)process->number, &all[n]);
        map_put(&by_id, (uint64_t)trail->session, &all[n++]);
    }

    for (size_t i = 0; i < away->n + away->n_exited; i++) {
        const struct away_client *client = i < away->n ? &away->all[i] : &away->exited[i - away->n];
        struct service_session *one = map_get(&by_id, (uint64_t)client->trail->session);
        if (one) take_absence(one, e, facts, client, i >= away->n, &newest);
    }

    /* The verdict counts the sessions itself, so it also needs those that seem to have a successor. */
    for (const struct away_client *client = away->replaced; client < away->replaced + away->n_replaced; client++) {
        struct service_session *one = map_get(&by_id, (uint64_t)client->trail->session);
        if (!one) continue;

        one->seems_replaced = true;
        bool has_exited = request_counts_has_exited(&away->counts, client->trail->process);
        take_absence(one, e, facts, client, has_exited, &newest);
    }

    facts->sessions = all;
    facts->n_sessions = n;
    facts->back_us = away->last_back_us;
    if (facts->final_reset_us && reaction_us(facts, trails) > facts->back_us)
        facts->back_us = reaction_us(facts, trails);

    bool has_unknown = e->unknown_us >= since_us || FIELD(facts->service, status_service, had_unknown);
    facts->knows_processes = n > 0 || !has_unknown;
    map_free(&by_id);
    map_free(&newest);
    map_free(&existing);
    free((void *)trails.all);
}

/* Returns the time by which a server of the service will have detected that it has no leader or no quorum. Returns 0
 * if the service has no connection to such a server. */
static int64_t find_coming_cut(const struct service_evidence *e, const struct service_facts *facts)
{
    const struct cluster_status *status = &e->away.status;
    struct map own = {0};
    for (size_t i = 0; i < facts->n_sessions; i++) map_put(&own, (uint64_t)facts->sessions[i].id, &own);

    /* A leader that has lost its quorum keeps its clients for a moment, although it has no role any more. */
    bool is_coming = false;
    connections_each(c, &e->away.sessions) {
        const struct server_status *server = c->at->server;

        /* A fault for clients is also an outage, but no server detects it. */
        if (client_is_blocked_at(server, (struct client_key){c->session, .pid = c->pid})) continue;

        bool lacks_quorum = status->stopped_us || server->reach < status->votes.needed || !server_has_role(server);
        is_coming |= lacks_quorum && server->state != SERVER_READ_ONLY &&
                     (!facts->knows_processes || map_get(&own, (uint64_t)c->session));
    }
    map_free(&own);

    /* A leader checks its quorum only once in each tick, and syncLimit is at least one tick. */
    return is_coming ? e->changed_us + (2 * status->sync_limit_ms * US_PER_MS) : 0;
}

/* Returns true if a fault for one client blocks a running process of the service. */
static bool has_blocked_process(const struct away_clients *away, const json_t *service)
{
    const json_t *endings = FIELD(away->log.flushed, result_line, endings);
    pid_t *all = NULL, keeper = (pid_t)FIELD(service, status_service, keeper);
    bool is_blocked = false;
    for (size_t i = keeper ? platform_descendants(keeper, &all) : 0; i-- > 0;) {
        const struct client_key key = {.session = -1, .pid = all[i], .is_strict = true};
        is_blocked |= client_access_of(&away->status, endings, key) == ACCESS_BLOCKED;
    }
    free(all);
    return is_blocked;
}

struct service_facts service_evidence_of(struct service_evidence *e, const json_t *service, bool ends_test)
{
    const struct away_clients *away = &e->away;
    struct service_facts facts = {
        .at_us = away->at_us,
        .service = service,
        .faults = &e->faults,
        .access = access_for_new_session(&away->status, FIELD(away->log.flushed, result_line, endings)),
        .has_blocked_process = FIELD(service, status_service, can_check) && has_blocked_process(away, service),
        .lacks_evidence = e->problem != NULL,
        .lacks_leader = away->status.leader == NO_SERVER,
        .outage_us = e->outage_end_us > FIELD(service, status_service, spawned_us) ? e->outage_us : 0,
        .has_disconnected = away->sessions.disconnected.n > 0,
        .reset_us = away->sessions.origin_us,
        .final_reset_us = ends_test ? FIELD(service, status_service, final_reset_us) : 0,
        .changed_us = e->changed_us};
    if (!e->is_blind && !e->problem) find_sessions(&facts, e);
    if (FIELD_HAS(service, status_service, pid)) facts.cut_by_us = find_coming_cut(e, &facts);
    return facts;
}

/* --- for a keeper --- */

bool process_had_session(const char *dir, pid_t pid)
{
    struct request_counts counts;
    request_counts_read_clients(&counts, dir);
    bool has_session = false;
    usage_each(process, &counts.processes) has_session |= process->number == pid;
    usage_each(ancestor, &counts.ancestors) has_session |= ancestor->number == pid;
    request_counts_free(&counts);
    return has_session;
}
