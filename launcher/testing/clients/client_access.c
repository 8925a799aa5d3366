/* Compares a client with the faults and the state of each server. */
#include "launcher/testing/clients/client_access.h"

#include <string.h>

#include "base/share.h"
#include "launcher/cluster/faults/common/one_client.h"
#include "launcher/protocol/status_fields.h"

static bool follows(const json_t *chosen, struct client_key client)
{
    const struct chosen_client rule = one_client_rule(chosen);
    bool is_of_process = rule.pid && rule.pid == client.pid;
    for (size_t k = 0; k < rule.n_spared; k++) is_of_process &= rule.spared[k] != client.session;
    return is_of_process || rule.session == client.session;
}

/* Returns the element of `blocked` or `slowed` that follows the client, or NULL. */
static const json_t *find_chosen(const json_t *list, struct client_key client)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (follows(json_array_get(list, i), client)) return json_array_get(list, i);
    return NULL;
}

/* Returns the options of `slow-clients` that apply to the client, or NULL. */
static const json_t *slow_options(const struct server_status *server, struct client_key client)
{
    const json_t *own = find_chosen(FIELD(server->faults, status_faults, slowed), client);
    return own ? own : FIELD(server->faults, status_faults, clients);
}

/* A fault for clients. */
struct block {
    const char *verb;   /* NULL: there is none */
    const char *client; /* the text of the one client that it follows, or "" */
};

static struct block block_at(const struct server_status *server, struct client_key client)
{
    const json_t *faults = server->faults, *blocked = find_chosen(FIELD(faults, status_faults, blocked), client);
    if (blocked || FIELD(faults, status_faults, refuses_clients) || FIELD(faults, status_faults, cuts_clients))
        return (struct block){"drop-clients", FIELD(blocked, status_client, client)};

    const json_t *options = slow_options(server, client);
    const struct client_pace pace = client_pace_of(options);
    bool gets_no_reply = client.is_strict ? client_pace_blocks(&pace) : pace.silent;
    if (gets_no_reply && pace.share == SHARE_ALL)
        return (struct block){"slow-clients", FIELD(options, status_client, client)};

    if (client.is_strict && FIELD(faults, status_faults, nameless)) return (struct block){"drop-name", ""};
    if (client.is_strict && *FIELD(faults, status_faults, certificate)) return (struct block){"certificate", ""};
    return (struct block){0};
}

static bool can_serve(const struct cluster_status *status, const struct server_status *server)
{
    bool has_quorum = server->reach >= status->votes.needed && !FIELD(server->faults, status_faults, leaderless);
    return !server_is_gone(server) && (server->serving || has_quorum);
}

/* Returns true if the end of a --for removes the block. Without a block, the server is down or lacks a quorum. */
static bool removes(const json_t *ending, struct block block)
{
    const char *verb = FIELD(ending, status_ending, verb);
    if (block.verb)
        return strcmp(verb, block.verb) == 0 && strcmp(FIELD(ending, status_ending, client), block.client) == 0;

    const struct fault *fault = fault_find(verb);
    return fault && (fault->cuts || fault->fatal || strcmp(fault->verb.reverts_by, "heal") != 0);
}

enum client_access client_access_of(const struct cluster_status *status, const json_t *endings,
                                    struct client_key client)
{
    bool is_timed = false;
    servers_each(server, status) {
        const struct block block = block_at(server, client);
        if (!block.verb && can_serve(status, server)) return ACCESS_OPEN;

        is_timed |= FIELD(server->faults, status_faults, leaderless); /* `kill --outage` */
        for (size_t i = 0; i < json_array_size(endings); i++) is_timed |= removes(json_array_get(endings, i), block);
    }
    return is_timed ? ACCESS_BLOCKED_TIMED : ACCESS_BLOCKED;
}

bool client_is_blocked_at(const struct server_status *server, struct client_key client)
{
    return block_at(server, client).verb != NULL;
}

bool client_is_among_blocked(const json_t *blocked, int64_t server, struct client_key client)
{
    for (size_t i = 0; i < json_array_size(blocked); i++) {
        const json_t *entry = json_array_get(blocked, i), *chosen = json_array_get(entry, 1);
        if (json_integer_value(json_array_get(entry, 0)) == server && (!chosen || follows(chosen, client))) return true;
    }
    return false;
}

int64_t client_delay_us(const struct server_status *server, struct client_key client)
{
    const struct client_pace pace = client_pace_of(slow_options(server, client));
    return pace.delay_us + pace.jitter_us;
}
