/* Combines the trails of the sessions with the connections that the servers list, and with the processes of clients. */
#include "launcher/testing/clients/away_clients.h"

#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "launcher/testing/clients/selected_clients.h"
#include "os/clock.h"

/* A session of a client. */
struct client_session {
    struct away_client client;
    const struct usage_item *record;        /* of its process, or NULL */
    const struct server_status *serving_it; /* NULL unless it has a connection that works */
    bool is_selected;
    bool is_closed; /* by its client */
    bool is_replaced, is_replacement;
    struct client_session *lost_before; /* the previous ended session of its process that lacks a replacement */
};

struct away_search {
    struct away_clients *away;
    struct selected_clients selected;
    struct map records;         /* session -> the first item of counts.processes */
    struct map connections;     /* session -> its last connection, if a server lists it */
    struct client_session *all; /* in the order of their opening */
    size_t n;
};

/* --- one session --- */

/* Returns true if a client of the user has had the session since `up` or `reset`. */
static bool has_client(const struct away_search *s, const struct session_trail *trail)
{
    const struct away_clients *away = s->away;
    bool is_own = usage_list_of(&away->counts.own, trail->session).n > 0;
    bool is_newer_than_lists = trail->opened_us > away->at_us;
    if (is_own || is_newer_than_lists) return false;

    if (usage_list_of(&away->counts.requests, trail->session).n > 0) return true;
    if (trail->connected_us < away->sessions.origin_us) return false;
    if (trail->is_resumed) return true;

    /* A client can abandon its attempt before it receives the session, for example while the server is paused. */
    bool has_left_at_once =
        trail->has_socket_end && trail->disconnected_us - trail->opened_us < (int64_t)BACK_AFTER_MS * US_PER_MS;
    if (has_left_at_once && !map_get(&s->records, (uint64_t)trail->session)) return false;
    return usage_list_of(&away->counts.withheld, trail->session).n == 0;
}

static bool has_ended(const struct sessions *sessions, const struct session_trail *trail)
{
    if (!sessions_of_leader(sessions)) return trail->expired_us != 0;
    return !sessions_have_live(sessions, trail->session);
}

/* A server of an earlier epoch has not detected the loss of its quorum yet, and will close its connections. */
static bool works(const struct cluster_status *status, const struct server_status *server, struct client_key client)
{
    bool is_behind = server_has_role(server) && status->leader != NO_SERVER && server->epoch < status->epoch;
    return !is_behind && !client_is_blocked_at(server, client);
}

static struct client_key key_of(const struct away_client *client)
{
    return (struct client_key){client->trail->session, client->pid};
}

static struct client_session session_of(const struct away_search *s, const struct session_trail *trail)
{
    const struct connection *connection = map_get(&s->connections, (uint64_t)trail->session);
    struct client_session one = {.client = {.trail = trail}, .record = map_get(&s->records, (uint64_t)trail->session)};
    struct away_client *client = &one.client;
    one.is_selected = selected_clients_match(&s->selected, trail->session) != MATCH_NO;
    if (one.record) {
        client->pid = one.record->number;
        client->process = (const char *)one.record->text.p;
    } else if (connection) {
        client->pid = connection->pid;
        client->process = connection->process;
    }

    /* A server in read-only mode has sessions that the leader does not list. */
    bool is_read_only = connection && connection->at->server->state == SERVER_READ_ONLY;
    client->lost_us = trail->disconnected_us;
    if (!is_read_only && has_ended(&s->away->sessions, trail)) {
        client->state = AWAY_ENDED;
        bool has_expired_first = trail->expired_us && (!client->lost_us || trail->expired_us < client->lost_us);
        if (has_expired_first) client->lost_us = trail->expired_us;
    } else if (connection && works(&s->away->status, connection->at->server, key_of(client))) {
        client->state = AWAY_RECONNECTED;
        one.serving_it = connection->at->server;
    } else if (trail->connected_us > s->away->at_us && !trail->disconnected_us) {
        client->state = AWAY_RECONNECTED; /* after its server has written the list */
    }

    /* The server reports a close only if the client has waited for the reply. */
    bool has_ended_quietly = client->state == AWAY_ENDED && !trail->expired_us;
    bool has_server_stop = trail->disconnected_us && !trail->has_socket_end;
    one.is_closed = trail->closed_us || (has_ended_quietly && !has_server_stop);
    return one;
}

/* --- replacements --- */

struct session_loss {
    int64_t at_us;
    struct client_session *session;
};

static int by_time(const void *a, const void *b)
{
    const struct session_loss *x = a, *y = b;
    return (x->at_us > y->at_us) - (x->at_us < y->at_us);
}

/* Returns true if the client has closed the session before it could count as back. */
static bool was_closed_early(const struct client_session *one)
{
    const struct session_trail *trail = one->client.trail;
    int64_t ended_us = trail->closed_us ? trail->closed_us : trail->disconnected_us;
    return one->is_closed && ended_us - trail->opened_us < (int64_t)BACK_AFTER_MS * US_PER_MS;
}

/* Lets each session replace one ended session of its process that had lost its connection before. It replaces the
 * latest one, because the client of an older one has probably been closed. */
static void find_replacements(struct away_search *s)
{
    struct session_loss *losses = xcalloc(s->n + 1, sizeof *losses);
    size_t n_losses = 0;
    for (struct client_session *one = s->all; one < s->all + s->n; one++)
        if (one->client.state == AWAY_ENDED && !one->is_closed && one->client.pid)
            losses[n_losses++] = (struct session_loss){one->client.lost_us, one};
    qsort(losses, n_losses, sizeof *losses, by_time);

    struct map latest = {0}; /* pid -> struct client_session */
    const struct session_loss *loss = losses;
    for (struct client_session *one = s->all; one < s->all + s->n; one++) {
        int64_t opened_us = one->client.trail->opened_us;
        for (; loss < losses + n_losses && loss->at_us < opened_us; loss++)
            loss->session->lost_before = map_put(&latest, (uint64_t)loss->session->client.pid, loss->session);

        if (was_closed_early(one)) continue;
        struct client_session *old = opened_us ? map_del(&latest, (uint64_t)one->client.pid) : NULL;
        if (!old) continue;
        assert(!old->is_replaced);
        if (old->lost_before) map_put(&latest, (uint64_t)one->client.pid, old->lost_before);
        old->is_replaced = one->is_replacement = true;
        one->is_selected |= old->is_selected;
    }
    map_free(&latest);
    free(losses);
}

/* --- the rule --- */

/* Returns the time from which a connected client is back; 0 if it has never lost a connection. */
static int64_t back_us_of(const struct client_session *one)
{
    const struct session_trail *trail = one->client.trail;
    if (!trail->is_resumed && !one->is_replacement) return 0;
    return trail->connected_us + client_delay_us(one->serving_it, key_of(&one->client)) +
           (int64_t)BACK_AFTER_MS * US_PER_MS;
}

static bool is_away(const struct away_clients *away, const struct client_session *one)
{
    if (one->serving_it) return back_us_of(one) > away->at_us;

    int64_t began_us = away->sessions.test_began_us;
    bool is_of_earlier_test = one->client.state == AWAY_ENDED
                                  ? one->client.lost_us <= began_us
                                  : session_trail_is_of_earlier_test(one->client.trail, began_us);
    return !is_of_earlier_test && !request_counts_has_exited(&away->counts, one->record);
}

static void find_away(struct away_search *s)
{
    struct away_clients *away = s->away;
    for (size_t i = away->counts.processes.n; i-- > 0;)
        map_put(&s->records, (uint64_t)away->counts.processes.items[i].session, &away->counts.processes.items[i]);
    for (size_t i = 0; i < away->sessions.n; i++) {
        struct connection *c = &away->sessions.connections[i];
        int64_t server = session_trails_get(&away->trails, c->session)->server;
        if (server == NO_SERVER || server == c->at->server->id) map_put(&s->connections, (uint64_t)c->session, c);
    }

    /* The event log may have deleted all events of an old session. */
    usage_each(item, &away->sessions.disconnected) session_trails_get(&away->trails, item->session);

    s->all = xcalloc(away->trails.n + 1, sizeof *s->all);
    for (size_t i = 0; i < away->trails.n; i++)
        if (has_client(s, away->trails.all[i])) s->all[s->n++] = session_of(s, away->trails.all[i]);
    find_replacements(s);

    const json_t *endings = FIELD(away->trails.flushed, result_line, endings);
    away->all = xcalloc(s->n + 1, sizeof *away->all);
    for (struct client_session *one = s->all; one < s->all + s->n; one++) {
        if (!one->is_selected || one->is_closed || one->is_replaced) continue;
        if (is_away(away, one)) {
            if (!one->serving_it) one->client.access = client_access_of(&away->status, endings, key_of(&one->client));
            away->all[away->n++] = one->client;
        } else if (one->serving_it && back_us_of(one) > away->last_back_us) {
            away->last_back_us = back_us_of(one);
        }
    }
}

/* --- the evidence --- */

/* Returns false with *why if the evidence is incomplete. */
static bool read_evidence(struct away_clients *away, struct cluster_handle *ensemble, char **why)
{
    away->end = cluster_handle_status(ensemble);
    away->status = cluster_status_in(away->end);
    if (!FIELD(away->end, result_line, cluster))
        *why = xstrdup("the cluster has stopped");
    else if (away->status.attached || away->status.voters > (int64_t)away->status.n)
        *why = xstrdup("servers that pseudo-cluster has not started do not report lost connections");
    if (*why) return false;

    /* The servers answer after their earlier events, so the trails are at least as new as the lists. */
    away->at_us = clock_us();
    sessions_read(&away->sessions, &ensemble->cluster, &away->status);
    request_counts_read_clients(&away->counts, away->status.dir);
    if (away->counts.uncounted.n > 0)
        *why = xstrdup("a server has run Apache ZooKeeper, which does not report lost connections, or could not write "
                       "to " USAGE_FOLDER);
    else if (!away->sessions.origin_us)
        *why = xstrdup("the cluster is being reset or stopped, or another release of pseudo-cluster has started it");
    return !*why && session_trails_read(&away->trails, ensemble, why);
}

bool away_clients_read(struct away_clients *away, struct cluster_handle *ensemble, struct client_word selected,
                       char **why)
{
    *away = (struct away_clients){0};
    if (!read_evidence(away, ensemble, why)) return false;

    struct away_search s = {.away = away};
    bool exists = !selected.by || selected_clients_find(&s.selected, selected, &away->sessions, &away->counts) ||
                  map_get(&away->trails.by_session, (uint64_t)s.selected.session);
    if (exists)
        find_away(&s);
    else
        *why = selected_clients_missing(selected, ensemble->cluster.call);

    selected_clients_free(&s.selected);
    map_free(&s.records);
    map_free(&s.connections);
    free(s.all);
    return exists;
}

void away_clients_free(struct away_clients *away)
{
    free(away->all);
    session_trails_free(&away->trails);
    request_counts_free(&away->counts);
    sessions_free(&away->sessions);
    json_decref(away->end);
}
