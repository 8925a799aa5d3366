/* Describes a service with the lists of the servers, the trails of its sessions, and its log. */
#include "launcher/testing/services/service_block.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/protocol/services.h"
#include "launcher/system/platform.h"
#include "launcher/system/text.h"
#include "launcher/testing/services/service_text.h"
#include "launcher/testing/services/service_wait.h"
#include "os/clock.h"

/* A service can have had thousands of sessions. The block lists the latest ones. */
enum { SESSIONS_LISTED = 6 };

struct block_session {
    int64_t id;
    const struct session_trail *trail;   /* NULL if no event reports it */
    const struct connection *connection; /* NULL unless a server lists it */
};

struct block_sessions {
    struct block_session *all; /* in the order of their opening */
    size_t n, n_connected;
    int64_t lost_us;  /* when the last connection was lost that its client has not closed; 0 if none was */
    bool has_unknown; /* a connection can be missing, or belongs to an unknown process */
};

/* --- the facts --- */

/* Returns when the session has lost its last connection, or 0. An expiry can precede the end of the connection. */
static int64_t lost_us_of(const struct block_session *one)
{
    const struct session_trail *trail = one->trail;
    if (!trail || one->connection || trail->closed_us) return 0;
    return session_has_expired_first(trail) ? trail->expired_us : trail->last.disconnected_us;
}

static void add_session(struct block_sessions *found, struct block_session one)
{
    found->all[found->n++] = one;
    found->n_connected += one.connection != NULL;
    if (lost_us_of(&one) > found->lost_us) found->lost_us = lost_us_of(&one);
}

/* The caller frees `all`. */
static struct block_sessions find_sessions(const json_t *service, const struct away_clients *e)
{
    const struct trail_list trails = away_clients_trails_of(e, service);
    struct block_sessions found = {.all = xcalloc(trails.n + e->sessions.n + 1, sizeof *found.all)};
    struct map names = {0}, connections = {0};
    process_index_find(&e->processes, service, &names, service);

    connections_each(c, &e->sessions) {
        map_put(&connections, (uint64_t)c->session, (void *)c);
        found.has_unknown |= !c->pid && !c->is_own && !map_get(&names, (uint64_t)c->session);
    }
    for (size_t i = 0; i < e->sessions.n_listings; i++)
        found.has_unknown |=
            e->sessions.listings[i].state == LISTING_PAUSED || e->sessions.listings[i].state == LISTING_FAILED;

    for (size_t i = 0; i < trails.n; i++) {
        const struct session_trail *trail = trails.all[i];
        uint64_t id = (uint64_t)trail->session;
        if (map_del(&names, id))
            add_session(&found, (struct block_session){trail->session, trail, map_get(&connections, id)});
    }
    connections_each(c, &e->sessions)
        if (map_del(&names, (uint64_t)c->session)) add_session(&found, (struct block_session){c->session, NULL, c});

    map_free(&names);
    map_free(&connections);
    free((void *)trails.all);
    return found;
}

/* --- the text --- */

/* An event can be newer than the lists of the servers. */
static void put_age(struct bytes *b, const struct away_clients *e, int64_t at_us)
{
    put_duration(b, e->at_us > at_us ? e->at_us - at_us : 0);
}

static void put_state(struct bytes *b, const json_t *service, const struct away_clients *e)
{
    char *state = service_state_text(service);
    bytes_printf(b, "Service %s: %s", FIELD(service, status_service, name), state);
    free(state);

    const json_t *events = FIELD(service, status_service, events);
    const json_t *last = json_array_get(events, json_array_size(events) - 1);
    int64_t pid = FIELD(service, status_service, pid), restarts = FIELD(service, status_service, restarts);
    if (pid) {
        bytes_printf(b, ", pid %" PRId64, pid);
    } else if (last && !service_state_is_alive(service_state_of(service))) {
        bytes_printf(b, " for ");
        put_age(b, e, FIELD(last, any_event, t));
    }
    if (restarts) bytes_printf(b, ", restarted %" PRId64 " time%s", restarts, plural(restarts));
}

static void put_summary(struct bytes *b, const struct block_sessions *found, const struct away_clients *e)
{
    if (found->n_connected > 0) {
        bytes_printf(b, ", %zu connected session%s", found->n_connected, plural(found->n_connected));
    } else if (found->has_unknown || platform_clients_problem()) {
        bytes_printf(b, ", and it is unknown whether it is connected");
    } else if (found->lost_us) {
        bytes_printf(b, ", no connection for ");
        put_age(b, e, found->lost_us);
    } else {
        bytes_printf(b, ", no connection");
    }
}

static void put_connection(struct bytes *b, const struct block_session *one, const struct away_clients *e)
{
    const struct connection *c = one->connection;
    bytes_printf(b, "connected to %s", c->at->server->name);
    if (one->trail && one->trail->last.connected_us) {
        bytes_printf(b, " for ");
        put_age(b, e, one->trail->last.connected_us);
        if (one->trail->last.is_resumed) bytes_printf(b, " after a reconnect");
    }

    /* Each server lists the ephemeral znodes of all sessions. */
    const struct usage_list ephemerals = usage_list_of(&e->sessions.ephemerals, one->id);
    const struct usage_list watches = usage_list_of(&e->sessions.watches, one->id);
    int n_ephemerals = 0, n_watches = 0;
    usage_each(item, &ephemerals) n_ephemerals += item->server == c->at->server->id;
    usage_each(item, &watches) n_watches += item->server == c->at->server->id;

    if (c->at->has_ephemerals) bytes_printf(b, ", %d ephemeral znode%s", n_ephemerals, plural(n_ephemerals));
    if (c->at->state == LISTING_COMPLETE && !c->is_restoring)
        bytes_printf(b, ", %d watch%s", n_watches, n_watches == 1 ? "" : "es");
}

static void put_session(struct bytes *b, const struct block_session *one, const struct away_clients *e)
{
    const struct session_trail *trail = one->trail;
    bytes_printf(b, "  session 0x%" PRIx64 ": ", (uint64_t)one->id);
    if (one->connection) {
        put_connection(b, one, e);
    } else if (trail->closed_us || lost_us_of(one)) {
        bytes_printf(b, trail->closed_us ? "closed by the service " : "lost its connection ");
        put_age(b, e, trail->closed_us ? trail->closed_us : lost_us_of(one));
        bytes_printf(b, " ago%s", trail->expired_us && !trail->closed_us ? ", and has expired" : "");
    } else if (trail->last.server != NO_SERVER) {
        bytes_printf(b, "its last connection was to zoo%" PRId64 ", which has not listed it", trail->last.server);
    } else {
        bytes_printf(b, "no server has listed a connection");
    }
    bytes_u8(b, '\n');
}

void service_block_put(struct bytes *b, const json_t *service, const struct away_clients *evidence, bool shows_output)
{
    const struct block_sessions found = find_sessions(service, evidence);
    put_state(b, service, evidence);
    put_summary(b, &found, evidence);
    bytes_printf(b, ".\n");

    size_t n_omitted = found.n > SESSIONS_LISTED ? found.n - SESSIONS_LISTED : 0;
    if (n_omitted) bytes_printf(b, "  [%zu earlier session%s omitted]\n", n_omitted, plural(n_omitted));
    for (size_t i = n_omitted; i < found.n; i++) put_session(b, &found.all[i], evidence);
    free(found.all);
    if (!shows_output) return;

    bytes_u8(b, ' ');
    service_put_output(b, service, NULL);
    bytes_u8(b, '\n');
}

/* Reads the evidence, which is incomplete if Apache ZooKeeper has TLS. It then lists its sessions at its client port,
 * so it is not asked while a fault blocks that port. */
static void read_evidence(struct away_clients *e, struct cluster_handle *ensemble)
{
    *e = (struct away_clients){.end = cluster_handle_status(ensemble), .at_us = clock_us()};
    e->status = cluster_status_in(e->end);
    request_counts_read_clients(&e->counts, ensemble->cluster.dir);
    if (e->counts.lacks_sessions) {
        for (struct server_status *server = e->status.servers; server < e->status.servers + e->status.n; server++) {
            if (!client_is_blocked_at(server, (struct client_key){.session = -1, .is_strict = true})) continue;
            server->state = SERVER_SILENT;
            server->serving = false;
        }
        sessions_read(&e->sessions, &ensemble->cluster, &e->status);
        e->processes = process_index_build(&e->sessions, &e->counts);
        return;
    }

    char *why = NULL;
    away_clients_free(e);
    away_clients_read_for_services(e, ensemble, &why);
    free(why);
}

void service_blocks_put(struct bytes *b, struct cluster_handle *ensemble, const char *name)
{
    json_t *listing = services_list(ensemble, NULL);
    const json_t *services = FIELD(listing, result_line, services);
    if (json_array_size(services) == 0) {
        json_decref(listing);
        return;
    }

    struct away_clients evidence;
    read_evidence(&evidence, ensemble);

    /* A later service with the same name has replaced the log of an earlier one. */
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        const char *own = FIELD(service, status_service, name);
        bool is_selected = !name || strcmp(own, name) == 0;
        if (is_selected && service_find(services, own) == service) service_block_put(b, service, &evidence, true);
    }

    away_clients_free(&evidence);
    json_decref(listing);
}
