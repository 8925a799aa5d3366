/* Combines the trails of the sessions with the connections that the servers list, and with the processes of clients. */
#include "launcher/testing/clients/away_clients.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/testing/clients/earlier_sessions.h"
#include "launcher/testing/clients/kept_evidence.h"
#include "launcher/testing/clients/selected_clients.h"
#include "os/clock.h"

/* A session of a client. */
struct client_session {
    struct away_client client;
    const struct server_status *serving_it; /* NULL unless it has a connection that works */
    bool is_selected;
    bool is_closed; /* by its client */
    bool is_replaced;
    const struct away_client *predecessor; /* whose session it replaces, or NULL */
};

struct away_search {
    struct away_clients *away;
    struct selected_clients selected;
    struct client_session *all; /* in the order of their opening */
    size_t n;
};

/* --- one session --- */

static bool is_deleted(const struct away_clients *away, const struct session_trail *trail)
{
    return trail->last.connected_us && trail->last.connected_us < away->sessions.origin_us;
}

/* Returns true if a client of the user has had the session, and if the session counts. */
static bool has_client(const struct away_clients *away, const struct session_trail *trail)
{
    bool is_newer_than_lists = trail->opened_us > away->at_us;
    if (trail->is_own || is_newer_than_lists) return false;

    if (trail->has_request) return true;
    bool is_restored = away->includes_deleted && trail->process && is_deleted(away, trail);
    if (trail->last.connected_us < away->sessions.origin_us && !is_restored) return false;
    if (trail->last.is_resumed) return true;

    /* A client can abandon its attempt before it receives the session, for example while the server is paused. */
    bool has_left_at_once = trail->last.has_socket_end &&
                            trail->last.disconnected_us - trail->opened_us < (int64_t)BACK_AFTER_MS * US_PER_MS;
    return !trail->is_withheld && (!has_left_at_once || trail->process);
}

static uint64_t relayed_key(int64_t session, int64_t connected_us)
{
    return hash_u64((uint64_t)session) ^ (uint64_t)connected_us;
}

/* Returns true if the last connection of the session has passed the relay of Apache ZooKeeper. */
static bool is_relayed(const struct away_clients *away, const struct session_trail *trail)
{
    return map_get(&away->relayed, relayed_key(trail->session, trail->last.connected_us)) != NULL;
}

/* connection: NULL if no server lists one. */
static bool has_ended(const struct away_clients *away, const struct session_trail *trail,
                      const struct connection *connection)
{
    /* The leader's `dump` omits the local sessions of other servers. A relay does not detect the end of a connection
     * that a fault has cut, so a reported end has priority. */
    bool is_refused_by_apache = trail->refused_us && is_relayed(away, trail);
    if (connection && connection->at->is_of_relay && !trail->expired_us && !trail->refused_us) return false;

    if (!sessions_of_leader(&away->sessions))
        return trail->expired_us || is_refused_by_apache || is_deleted(away, trail);
    return !sessions_have_live(&away->sessions, trail->session);
}

/* A server of an earlier epoch has not detected the loss of its quorum yet, and will close its connections. */
static bool works(const struct cluster_status *status, const struct server_status *server, struct client_key client)
{
    bool is_behind = server_has_role(server) && status->leader != NO_SERVER && server->epoch < status->epoch;
    return !is_behind && !client_is_blocked_at(server, client);
}

static struct client_key key_of(const struct away_client *client)
{
    return (struct client_key){.session = client->trail->session, .pid = client->pid};
}

static struct client_session session_of(const struct away_search *s, const struct session_trail *trail)
{
    const struct connection *connection = map_get(&s->away->connections, (uint64_t)trail->session);
    struct client_session one = {.client = {.trail = trail}};
    struct away_client *client = &one.client;
    one.is_selected = selected_clients_match(&s->selected, trail->session) != MATCH_NO;
    if (trail->process) {
        client->pid = trail->process->number;
        client->process = (const char *)trail->process->text.p;
    } else if (connection) {
        client->pid = connection->pid;
        client->process = connection->process;
    }

    /* A server in read-only mode has sessions that the leader does not list. */
    bool is_read_only = connection && connection->at->server->state == SERVER_READ_ONLY;
    client->lost_us = trail->last.disconnected_us;
    if (!is_read_only && has_ended(s->away, trail, connection)) {
        client->state = AWAY_ENDED;
        if (session_has_expired_first(trail)) client->lost_us = trail->expired_us;
    } else if (connection && works(&s->away->status, connection->at->server, key_of(client))) {
        client->state = AWAY_RECONNECTED;
        one.serving_it = connection->at->server;
    } else if (trail->last.connected_us > s->away->at_us && session_is_connected(trail)) {
        client->state = AWAY_RECONNECTED; /* after its server has written the list */
    }

    /* zkserver reports a close only if the client has waited for the reply, whereas a relay reports each one. `reset`
     * also ends a session without an event. */
    bool has_ended_quietly =
        client->state == AWAY_ENDED && !trail->expired_us && !is_deleted(s->away, trail) && !is_relayed(s->away, trail);
    bool has_server_stop = trail->last.disconnected_us && !trail->last.has_socket_end;
    one.is_closed = trail->closed_us || (has_ended_quietly && !has_server_stop);
    return one;
}

/* --- replacements --- */

/* A reason for a client to open a new session: the loss of the connection, or the refusal of the old session. */
struct session_loss {
    int64_t at_us;
    struct client_session *session;
    struct session_loss *earlier; /* of the same process */
};

struct session_losses {
    struct session_loss *all; /* sorted by time */
    size_t n, n_past;
    struct map latest; /* pid -> the last one of the first n_past */
};

static int by_time(const void *a, const void *b)
{
    const struct session_loss *x = a, *y = b;
    return (x->at_us > y->at_us) - (x->at_us < y->at_us);
}

/* Lists the losses of the ended sessions that their clients have not closed. */
static struct session_losses losses_of(struct away_search *s, bool only_refused)
{
    struct session_losses losses = {.all = xcalloc((2 * s->n) + 1, sizeof *losses.all)};
    for (struct client_session *one = s->all; one < s->all + s->n; one++) {
        if (one->client.state != AWAY_ENDED || one->is_closed || !one->client.pid) continue;
        int64_t refused_us = one->client.trail->refused_us;
        if (refused_us) losses.all[losses.n++] = (struct session_loss){refused_us, .session = one};
        if (!only_refused) losses.all[losses.n++] = (struct session_loss){one->client.lost_us, .session = one};
    }
    qsort(losses.all, losses.n, sizeof *losses.all, by_time);
    return losses;
}

static void losses_free(struct session_losses *losses)
{
    map_free(&losses->latest);
    free(losses->all);
}

/* Returns the session that a new one replaces, or NULL. This is the latest loss of its process, because the client of
 * an older one has probably been closed. The calls have the order in which the sessions were opened. */
static struct client_session *losses_take(struct session_losses *losses, const struct away_client *client)
{
    while (losses->n_past < losses->n && losses->all[losses->n_past].at_us < client->trail->opened_us) {
        struct session_loss *past = &losses->all[losses->n_past++];
        past->earlier = map_put(&losses->latest, (uint64_t)past->session->client.pid, past);
    }

    struct session_loss *loss = map_del(&losses->latest, (uint64_t)client->pid);
    while (loss && loss->session->is_replaced) loss = loss->earlier;
    if (!loss) return NULL;
    map_put(&losses->latest, (uint64_t)client->pid, loss);
    return loss->session;
}

static int64_t closed_us_of(const struct session_trail *trail)
{
    return trail->closed_us ? trail->closed_us : trail->last.disconnected_us;
}

/* Lets each session replace one ended session of its process. Without a refusal before it, a brief session is more
 * likely a check of the test than the return of a client. */
static void find_replacements(struct away_search *s)
{
    struct session_losses all = losses_of(s, false), refused = losses_of(s, true);
    for (struct client_session *one = s->all; one < s->all + s->n; one++) {
        if (!one->client.trail->opened_us) continue;
        int64_t lasted_us = closed_us_of(one->client.trail) - one->client.trail->received_us;
        bool is_brief = one->is_closed && lasted_us < (int64_t)BACK_AFTER_MS * US_PER_MS;
        if (is_brief && !one->client.trail->has_request && s->away->brief_return == BRIEF_RETURN_WITH_REQUEST) continue;

        struct client_session *old = losses_take(is_brief ? &refused : &all, &one->client);
        if (!old) continue;

        old->is_replaced = true;
        map_put(&s->away->replacements, (uint64_t)one->client.trail->session, s->away);
        one->predecessor = &old->client;
        one->is_selected |= old->is_selected;
    }
    losses_free(&all);
    losses_free(&refused);
}

/* --- the rule --- */

/* Returns the time from which a client is back if its last connection lasts; 0 if it has never lost a connection. */
static int64_t back_us_of(const struct client_session *one)
{
    const struct session_trail *trail = one->client.trail;
    if (!trail->last.is_resumed && !one->predecessor) return 0;

    int64_t back_us =
        (trail->last.is_resumed ? trail->last.connected_us : trail->received_us) + ((int64_t)BACK_AFTER_MS * US_PER_MS);
    if (one->serving_it) back_us += client_delay_us(one->serving_it, key_of(&one->client));
    return one->is_closed && closed_us_of(trail) < back_us ? closed_us_of(trail) : back_us;
}

static bool was_back(const struct client_session *one)
{
    const struct session_trail *trail = one->client.trail;
    bool has_ended_alone = trail->last.has_socket_end && one->client.lost_us == trail->last.disconnected_us;
    return has_ended_alone && back_us_of(one) <= trail->last.disconnected_us;
}

static int64_t earlier_us_of(const struct client_session *one)
{
    if (!one->client.lost_us || one->client.lost_us >= back_us_of(one)) return 0;

    const struct away_client *old = one->predecessor;
    if (!old) return one->client.trail->opened_us;
    return old->earlier_us ? old->earlier_us : old->trail->last.connected_us;
}

/* Assumes that the process exists. */
static bool is_away(const struct away_clients *away, const struct client_session *one)
{
    if (one->serving_it) return back_us_of(one) > away->at_us;

    int64_t began_us = away->sessions.test_began_us;
    bool is_of_earlier_test = one->client.state == AWAY_ENDED
                                  ? one->client.lost_us <= began_us
                                  : session_is_of_earlier_test(one->client.trail, &away->log, began_us);
    return !is_of_earlier_test;
}

static void index_evidence(struct away_clients *away)
{
    session_history_count(&away->trails, &away->counts, away->status.services);
    map_free(&away->connections);
    for (size_t i = 0; i < away->sessions.n; i++) {
        struct connection *c = &away->sessions.connections[i];
        int64_t server = session_history_get(&away->trails, c->session)->last.server;
        if (server == NO_SERVER || server == c->at->server->id) map_put(&away->connections, (uint64_t)c->session, c);
    }

    map_free(&away->relayed);
    usage_each(item, &away->counts.relayed) map_put(&away->relayed, relayed_key(item->session, item->number), away);

    /* The event log may have deleted all events of an old session. */
    usage_each(item, &away->sessions.disconnected) session_history_get(&away->trails, item->session);

    process_index_free(&away->processes);
    away->processes = process_index_build(&away->sessions, &away->counts);
}

static void find_away(struct away_search *s, struct trail_list trails)
{
    struct away_clients *away = s->away;
    s->all = xcalloc(trails.n + 1, sizeof *s->all);
    for (size_t i = 0; i < trails.n; i++)
        if (has_client(away, trails.all[i])) s->all[s->n++] = session_of(s, trails.all[i]);
    find_replacements(s);

    const json_t *endings = FIELD(away->log.flushed, result_line, endings);
    away->all = xcalloc(s->n + 1, sizeof *away->all);
    away->exited = xcalloc(s->n + 1, sizeof *away->exited);
    away->replaced = xcalloc(s->n + 1, sizeof *away->replaced);
    for (struct client_session *one = s->all; one < s->all + s->n; one++) {
        one->client.earlier_us = earlier_us_of(one);
        if (!one->is_selected) continue;
        if (one->is_replaced) {
            away->replaced[away->n_replaced++] = one->client;
        } else if (one->is_closed || !is_away(away, one)) {
            bool has_returned = one->serving_it || one->is_closed;
            if (has_returned && back_us_of(one) > away->last_back_us) away->last_back_us = back_us_of(one);
            if (one->serving_it) away->n_connected++;
        } else if (!one->serving_it && request_counts_has_exited(&away->counts, one->client.trail->process)) {
            one->client.was_back = was_back(one);
            away->exited[away->n_exited++] = one->client;
        } else {
            if (!one->serving_it) one->client.access = client_access_of(&away->status, endings, key_of(&one->client));
            away->all[away->n++] = one->client;
        }
    }
    free(s->all);
}

/* --- the evidence --- */

/* Returns false with *why if the evidence is incomplete. */
static bool read_evidence(struct away_clients *away, struct cluster_handle *ensemble, char **why)
{
    away->end = cluster_handle_status(ensemble);
    away->status = cluster_status_in(away->end);
    away->at_us = clock_us();
    if (!FIELD(away->end, result_line, cluster))
        *why = xstrdup("the cluster has stopped");
    else if (away->status.attached || away->status.voters > (int64_t)away->status.n)
        *why = xstrdup("servers that pseudo-cluster has not started do not report lost connections");
    if (*why) return false;

    /* The servers answer after their earlier events, so the trails are at least as new as the lists. */
    sessions_read_with_relays(&away->sessions, &ensemble->cluster, &away->status);
    request_counts_read_clients(&away->counts, away->status.dir);
    if (away->counts.lacks_sessions)
        *why = xstrdup("a server has run Apache ZooKeeper, which does not report lost connections, or could not write "
                       "to " USAGE_FOLDER);
    else if (!away->sessions.origin_us)
        *why = xstrdup("the cluster is being reset or stopped");
    if (*why || !recorded_read(&away->log, ensemble, (struct recorded_query){.traffic = true}, why)) return false;
    if (away->log.unwritten) {
        *why = xstrdup(away->log.unwritten);
        return false;
    }

    if (!kept_evidence_restore(&away->log, away->includes_deleted ? &away->counts : NULL, ensemble, why)) return false;
    session_history_fold(&away->trails, &away->log, false);
    return true;
}

static void clear_result(struct away_clients *away)
{
    free(away->all);
    free(away->exited);
    free(away->replaced);
    map_free(&away->replacements);
    away->all = away->exited = away->replaced = NULL;
    away->n = away->n_exited = away->n_replaced = away->n_connected = 0;
    away->last_back_us = 0;
}

bool away_clients_find(struct away_clients *away, struct client_word selected)
{
    clear_result(away);
    struct away_search s = {.away = away};
    bool exists = !selected.by || selected_clients_find(&s.selected, selected, &away->sessions, &away->counts) ||
                  map_get(&away->trails.by_session, (uint64_t)s.selected.session);
    if (exists) {
        index_evidence(away);
        find_away(&s, (struct trail_list){(const struct session_trail **)away->trails.all, away->trails.n});
    }

    selected_clients_free(&s.selected);
    return exists;
}

static int by_order(const void *a, const void *b)
{
    const struct session_trail *x = *(const struct session_trail *const *)a;
    const struct session_trail *y = *(const struct session_trail *const *)b;
    return (x->order > y->order) - (x->order < y->order);
}

struct trail_list away_clients_trails_of(const struct away_clients *away, const json_t *service)
{
    struct map sessions = {0};
    process_index_find(&away->processes, service, &sessions, service);

    const size_t size = sizeof(struct session_trail *);
    struct trail_list trails = {.all = (const struct session_trail **)xcalloc(sessions.count + 1, size)};
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&sessions, &at));) {
        const struct session_trail *trail = map_get(&away->trails.by_session, slot->key);
        if (trail) trails.all[trails.n++] = trail;
    }
    qsort((void *)trails.all, trails.n, size, by_order);
    map_free(&sessions);
    return trails;
}

void away_clients_find_among(struct away_clients *away, struct trail_list trails)
{
    clear_result(away);
    find_away(&(struct away_search){.away = away}, trails);
}

bool away_clients_read_for_services(struct away_clients *away, struct cluster_handle *ensemble, char **why)
{
    *away = (struct away_clients){.brief_return = BRIEF_RETURN_ANY, .includes_deleted = true};
    bool is_complete = read_evidence(away, ensemble, why);

    /* A service belongs to its own test, which need not be the current one. */
    away->sessions.test_began_us = 0;
    index_evidence(away);
    return is_complete;
}

bool away_clients_read(struct away_clients *away, struct cluster_handle *ensemble, struct client_word selected,
                       enum brief_return brief_return, char **why)
{
    *away = (struct away_clients){.brief_return = brief_return};
    if (!read_evidence(away, ensemble, why)) return false;
    if (away_clients_find(away, selected)) return true;

    *why = selected_clients_missing(selected, ensemble->cluster.call, true);
    return false;
}

void away_clients_free(struct away_clients *away)
{
    clear_result(away);
    map_free(&away->connections);
    map_free(&away->relayed);
    process_index_free(&away->processes);
    session_history_free(&away->trails);
    events_log_free(&away->log);
    request_counts_free(&away->counts);
    sessions_free(&away->sessions);
    json_decref(away->end);
}
