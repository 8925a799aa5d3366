/* Client connections that are reset, refused or blocked. */
#include <inttypes.h>

#include "base/share.h"
#include "launcher/cluster/faults/common/one_client.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

static const char *check(json_t *request)
{
    bool refuse = FIELD(request, drop_clients_request, refuse);
    if (refuse && FIELD(request, drop_clients_request, cut)) return "--refuse and --cut cannot be combined";
    return refuse && FIELD(request, clients_request, share) < SHARE_ALL
               ? "--refuse and --share cannot be combined: a closed port refuses every connection"
               : one_client_check(request);
}

static const struct session_cause ends_sessions[] = {
    {.cause = "dropped",
     .option = "--cut",
     .did = "blocked the client's connection",
     .then = ", and the client did not connect to another server in time"},
    {.cause = "dropped",
     .did = "closed the client's connection",
     .then = ", and the client did not reconnect in time",
     .at_once = true},
    {0}};

static void store_client(json_t *faults, const json_t *request)
{
    bool cuts = FIELD(request, drop_clients_request, cut);
    if (!cuts && !FIELD(request, drop_clients_request, refuse)) return;

    json_t *effect = cuts ? OBJECT(status_client, (cut, true)) : OBJECT(status_client, (refuse, true));
    one_client_store(faults, FIELD_KEY(status_faults, blocked), request, effect);
}

/* A reset leaves no fault behind. */
static void store(json_t *faults, const json_t *request)
{
    if (one_client_is_named(request)) {
        store_client(faults, request);
        return;
    }
    int64_t share = FIELD_OR(request, clients_request, share, SHARE_ALL);
    if (FIELD(request, drop_clients_request, refuse)) FIELD_SET(faults, status_faults, refuses_clients, true);
    if (!FIELD(request, drop_clients_request, cut)) return;
    json_object_del(faults, "cuts_clients");
    if (share == SHARE_ALL) FIELD_SET(faults, status_faults, cuts_clients, true);
    fault_put_number(faults, FIELD_KEY(status_faults, cuts_share), share < SHARE_ALL ? share : 0);
}

/* Returns the percentage of the connections that are blocked. */
static int64_t cut_share(const json_t *faults)
{
    return FIELD_HAS(faults, status_faults, cuts_clients) ? SHARE_ALL : FIELD(faults, status_faults, cuts_share);
}

static void affect(struct links *l, size_t server, const json_t *faults)
{
    l->refuses[server] = FIELD_JSON(faults, status_faults, refuses_clients);
    l->cuts_clients[server] = cut_share(faults);
    json_decref(l->blocked[server]);
    l->blocked[server] = json_incref(FIELD(faults, status_faults, blocked));
}

static void describe_client(json_t *lines, const json_t *blocked)
{
    struct bytes b = {0};
    bool cut = FIELD_HAS(blocked, status_client, cut);
    bytes_printf(&b, "connections of %s are %s", FIELD(blocked, status_client, client), cut ? "blocked" : "reset");
    fault_line_take(lines, cut ? "cuts-client" : "refuses-client", &b);
    fault_brief(lines, cut ? "one client blocked" : "one client refused");
}

static void describe(json_t *lines, const json_t *faults)
{
    const json_t *blocked = FIELD(faults, status_faults, blocked);
    for (size_t i = 0; i < json_array_size(blocked); i++) describe_client(lines, json_array_get(blocked, i));
    int64_t share = cut_share(faults);
    struct bytes b = {0};
    if (FIELD_HAS(faults, status_faults, refuses_clients)) {
        fault_line(lines, "refuses-clients", "new client connections are refused");
        fault_brief(lines, "clients refused");
    }
    if (!share) return;
    if (share < SHARE_ALL) bytes_printf(&b, "%" PRId64 "%% of the ", share);
    bytes_printf(&b, "client connections are blocked");
    fault_line_take(lines, "cuts-clients", &b);
    fault_brief(lines, share < SHARE_ALL ? "some clients blocked" : "clients blocked");
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    int64_t share = FIELD_OR(request, clients_request, share, SHARE_ALL);
    bool cut = FIELD(request, drop_clients_request, cut), refuse = FIELD(request, drop_clients_request, refuse);
    bool one = one_client_is_named(request);
    bytes_printf(b, "client%s %s: %s", one ? "" : "s", cut ? "blocked" : "disconnected", one ? "" : who);
    if (one) one_client_put(b, request, who);
    if (share < SHARE_ALL) bytes_printf(b, " (%" PRId64 "%% of the connections)", share);
    bytes_printf(b, "; %s",
                 cut      ? "connections stay open but carry no data"
                 : one    ? (refuse ? "its new connections are reset" : "it can reconnect")
                 : refuse ? "new connections are refused"
                          : "they can reconnect");
}

static void put(json_t *message, const json_t *faults)
{
    int64_t share = cut_share(faults);
    FIELD_SET(message, control_message, refuse, FIELD(faults, status_faults, refuses_clients));
    FIELD_SET(message, control_message, cut, share > 0);
    FIELD_SET(message, control_message, cut_share, share);
    FIELD_SET(message, control_message, blocked, json_incref(FIELD(faults, status_faults, blocked)));
}

/* Connections that are blocked are not reset. Without a request, all are, because the credentials have changed. */
static void act(json_t *message, const json_t *request, int64_t now_us)
{
    int64_t share =
        FIELD(request, drop_clients_request, cut) ? 0 : FIELD_OR(request, clients_request, share, SHARE_ALL);
    FIELD_SET(message, control_message, drop, share > 0);
    FIELD_SET(message, control_message, drop_share, share);
    if (request) one_client_limit_reset(message, request, now_us);
}

/* --- torture --- */

static void refuses(struct rnd *rnd, json_t *request)
{
    FIELD_SET(request, drop_clients_request, refuse, rnd_below(rnd, 2) == 0);
}

const struct fault fault_drop_clients = {
    .verb = {.name = "drop-clients",
             .operands = ONE_CLIENT_OPERANDS,
             .take = one_client_take,
             .summary = "Reset or block the connections between servers and all or some clients.",
             .help = "Sessions survive if their clients reconnect within the session timeout.\n\n" ONE_CLIENT_HELP,
             .examples = "drop-clients all              # each client reconnects\n"
                         "drop-clients all --share 30%  # some clients reconnect\n"
                         "drop-clients 1 --refuse       # clients move to other servers\n"
                         "drop-clients --cut --owner /locks/a   # only the lock holder\n",
             .params =
                 PARAMS({"refuse", "refuse", PARAM_FLAG, .help = "also refuse new connections until `heal`"},
                        {"cut", "cut", PARAM_FLAG,
                         .help = "instead of a reset, drop all packets of existing and new connections until `heal`"},
                        {"share", "share", PARAM_SHARE, .value = "PERCENT", .least = 1, .most = 100, .preset = 100,
                         .help = "affect only this percentage of the connections, for example 30%"},
                        ONE_CLIENT_PARAMS),
             .check = check,
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS(
                 {"Clients", "Reset connections", "$", 0}, {"Clients", "Refuse connections", "$ --refuse", 0},
                 {"Clients", "Block connections", "$ --cut", 0}, {"", "Block", "--session $ --cut", WHEN_SESSION}),
             .keys = WATCH_KEYS({'d', "all", .help = "disconnect all clients"})},
    .fields = "refuses_clients cuts_clients cuts_share",
    .clients_field = "blocked",
    .store = store,
    .describe = describe,
    .headline = headline,
    .ends_sessions = ends_sessions,
    .message = "clients",
    .put = put,
    .act = act,
    .affect = affect,
    .running = true,
    .at_random =
        RANDOM_FAULTS({"drop-clients", "refusing clients", .least_ms = 100, .most_ms = 2000, .details = refuses},
                      {"cut-clients", "disconnected from clients", .least_ms = 200, .most_ms = 5000, .words = "--cut"}),
};
