/* Finds the live sessions of services, and passes them to the supervisor (supervisor/ops/faults/ops_expire.c). */
#include "launcher/testing/services/service_expiry.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/protocol/services.h"

enum {
    SESSIONS_MOST = 2500, /* in one request, whose length is limited */

    /* A slow disk or a slow link of the leader must not delay the end of a test for long. */
    CLOSE_WITHIN_MS = 1000,
    CLOSE_EACH_MS = 20
};

/* Adds the live sessions of one service. Its name need not be unique among the services of a test. */
static void add_sessions(json_t *found, const json_t *service, const struct sessions *sessions,
                         const struct process_index *recorded, const struct process_index *connected)
{
    struct map own = {0}, present = {0};
    process_index_find(recorded, service, &own, service);
    process_index_find(connected, service, &present, service);

    /* The present connection decides, because another process can have resumed a session of the service. */
    connections_each(c, sessions)
        if (c->pid) map_del(&own, (uint64_t)c->session);

    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&own, &at));)
        if (sessions_have_live(sessions, (int64_t)slot->key)) map_put(&present, slot->key, slot->value);

    at = 0;
    for (const struct map_slot *slot; (slot = map_next(&present, &at));)
        json_array_append_new(found, hex_json((int64_t)slot->key));
    map_free(&own);
    map_free(&present);
}

/* The sessions of some services at one moment. */
struct found_sessions {
    json_t *ids;     /* a new array */
    bool has_apache; /* a server records no processes */
    bool has_quorum; /* the leader can commit */
};

static struct found_sessions find_sessions(struct cluster_handle *ensemble, const json_t *services)
{
    json_t *end = cluster_handle_status(ensemble);
    const struct cluster_status status = cluster_status_in(end);
    struct sessions listed;
    struct request_counts counts;
    sessions_read(&listed, &ensemble->cluster, &status);
    request_counts_read_clients(&counts, ensemble->cluster.dir);

    struct found_sessions found = {json_array(), .has_apache = counts.uncounted.n > 0};
    struct process_index recorded = process_index_build(&listed, &counts);
    struct process_index connected =
        process_index_build(&listed, &(struct request_counts){.ancestors = counts.ancestors});
    for (size_t i = 0; i < json_array_size(services); i++)
        add_sessions(found.ids, json_array_get(services, i), &listed, &recorded, &connected);
    servers_each(server, &status)
        found.has_quorum |= server->id == status.leader && server->serving && server->reach >= status.votes.needed;

    process_index_free(&recorded);
    process_index_free(&connected);
    request_counts_free(&counts);
    sessions_free(&listed);
    json_decref(end);
    return found;
}

bool service_expiry_prepare(struct cluster_handle *ensemble, json_t *request, char **why)
{
    const char *name = FIELD(request, service_expiry_request, service);
    *why = client_word_problem((struct client_word){CLIENT_BY_SERVICE, name}, ensemble->cluster.call);
    if (*why) return false;

    /* The supervisor refuses an unknown name. */
    json_t *end = cluster_handle_status(ensemble);
    json_t *services = json_pack("[O]", service_find(cluster_status_in(end).services, name));
    const struct found_sessions found = find_sessions(ensemble, services);
    if (services && found.has_apache)
        *why = xasprintf("the sessions of service %s are unknown, because Apache ZooKeeper does not show their "
                         "processes; use `expire --owner PATH` or `expire --all`",
                         name);
    else if (json_array_size(found.ids) > SESSIONS_MOST)
        *why = xasprintf("service %s has more than %d sessions; use `expire --all`", name, SESSIONS_MOST);

    FIELD_SET(request, service_expiry_request, sessions, found.ids);
    json_decref(services);
    json_decref(end);
    return !*why;
}

void services_close_sessions(struct cluster_handle *ensemble, const json_t *services)
{
    const struct found_sessions found = find_sessions(ensemble, services);
    for (size_t at = 0; found.has_quorum && at < json_array_size(found.ids);) {
        json_t *part = json_array();
        while (at < json_array_size(found.ids) && json_array_size(part) < SESSIONS_MOST)
            json_array_append(part, json_array_get(found.ids, at++));

        int64_t timeout_ms = CLOSE_WITHIN_MS + ((int64_t)json_array_size(part) * CLOSE_EACH_MS);
        json_t *request =
            OBJECT(service_expiry_request, (cmd, "close-sessions"), (timeout_ms, timeout_ms), (sessions, part));
        json_decref(cluster_handle_request(ensemble, request, NULL));
    }
    json_decref(found.ids);
}
