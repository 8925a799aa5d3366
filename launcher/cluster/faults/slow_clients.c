/* Latency, bandwidth limits and other faults of the responses to clients. */
#include <inttypes.h>

#include "base/share.h"
#include "base/text/typed.h"
#include "launcher/cluster/faults/common/one_client.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

enum { GB = 1000 * 1000 * 1000 };

static const struct option_row params[] = {
    {"delay", "delay_us", PARAM_TIME, .letter = 'd', .value = "TIME", .most = 10 * US_PER_S,
     .help = "add this latency to responses and watch events"},
    {"jitter", "jitter_us", PARAM_TIME, .letter = 'j', .value = "TIME", .most = 10 * US_PER_S,
     .help = "vary the latency by plus or minus TIME, without reordering"},
    {"rate", "rate", PARAM_BYTES, .value = "RATE", .least = 1, .most = GB,
     .help = "bandwidth limit of each connection, for example 50KB/s"},
    {"slice", "slice", PARAM_BYTES, .value = "SIZE", .least = 1, .most = GB,
     .help = "split responses into pieces of this size"},
    {"gap", "gap_us", PARAM_TIME, .value = "TIME", .most = 10 * US_PER_S,
     .help = "with --slice: wait this long before sending each piece; at least 1ms"},
    {"break-after", "limit", PARAM_BYTES, .value = "SIZE", .least = 1, .most = GB,
     .help = "reset each connection after the server has sent this many bytes, for example 10KB"},
    {"late-end", "end_us", PARAM_TIME, .value = "TIME", .most = 10 * US_PER_S,
     .help = "when the server closes a connection, wait this long before closing it on the client's side"},
    {"silent", "silent", PARAM_FLAG, .help = "execute requests, but send no responses"},
    {"requests", "requests", PARAM_FLAG, .help = "apply --delay and --jitter to requests, in addition to responses"},
    {"share", "share", PARAM_SHARE, .value = "PERCENT", .least = 1, .most = 100, .preset = 100,
     .help = "affect only this percentage of the connections, for example 30%"},
    ONE_CLIENT_PARAMS,
    {0}};

static const char *check(json_t *request)
{
    bool pieces = FIELD(request, slow_clients_request, slice) > 0;
    if (FIELD(request, slow_clients_request, requests) && !FIELD(request, slow_request, delay_us))
        return "--requests needs --delay, because it applies that delay to requests";
    if (!pieces && FIELD(request, slow_clients_request, gap_us))
        return "--gap needs --slice, because it sets the pause before each piece of a response";
    if (pieces && FIELD(request, slow_clients_request, gap_us) < US_PER_MS)
        FIELD_SET(request, slow_clients_request, gap_us, US_PER_MS);
    const char *wrong = one_client_check(request);
    return wrong ? wrong : fault_check_jitter(request);
}

static bool affects_responses(const struct client_pace *p)
{
    return p->delay_us || p->jitter_us || p->pace.rate || p->pace.slice || p->pace.gap_us || p->limit || p->silent;
}

/* Without an effect, the request removes the fault. */
static void store(json_t *faults, const json_t *request)
{
    const struct client_pace pace = client_pace_of(request);
    json_t *options = affects_responses(&pace) || pace.end_us ? fault_options_of(params, request) : NULL;
    if (pace.share == SHARE_ALL) json_object_del(options, "share");
    json_object_del(options, "owner");
    if (one_client_is_named(request))
        one_client_store(faults, FIELD_KEY(status_faults, slowed), request, options);
    else if (options)
        FIELD_SET(faults, status_faults, clients, options);
    else
        json_object_del(faults, "clients");
}

static void affect(struct links *l, size_t server, const json_t *faults)
{
    l->pace[server] = client_pace_of(FIELD(faults, status_faults, clients));
    json_decref(l->slowed[server]);
    l->slowed[server] = json_incref(FIELD(faults, status_faults, slowed));
}

static void put_share(struct bytes *b, const struct client_pace *p)
{
    if (p->share < SHARE_ALL) bytes_printf(b, " on %" PRId64 "%% of the connections", p->share);
}

/* Appends the effects on the responses, separated by commas. */
static void put_effects(struct bytes *b, const struct client_pace *p)
{
    size_t before = b->len;
    if (p->delay_us) latency_put(b, p->delay_us, p->jitter_us);
    if (p->pace.rate) bytes_printf(b, "%sat most %" PRId64 " bytes/s", b->len > before ? ", " : "", p->pace.rate);
    if (p->pace.slice) {
        bytes_printf(b, "%sin pieces of %" PRId64 " byte%s with a pause of ", b->len > before ? ", " : "",
                     p->pace.slice, plural(p->pace.slice));
        put_duration(b, p->pace.gap_us);
    }
    if (p->limit) bytes_printf(b, "%sconnections reset after %" PRId64 " bytes", b->len > before ? ", " : "", p->limit);
    if (p->silent) bytes_printf(b, "%sblocked", b->len > before ? ", " : "");
}

/* responses: their name in the text. */
static void put_pace(struct bytes *b, const struct client_pace *p, const char *responses)
{
    bool affected = affects_responses(p);
    if (affected) {
        bytes_printf(b, "%s%s", p->requests ? "requests and " : "", responses);
        put_share(b, p);
        bytes_printf(b, ": ");
        put_effects(b, p);
    }
    if (!p->end_us) return;
    bytes_printf(b, "%sdisconnects delayed by ", affected ? ", " : "");
    put_duration(b, p->end_us);
    if (!affected) put_share(b, p);
}

static void describe_client(json_t *lines, const json_t *slowed)
{
    struct bytes b = {0};
    const struct client_pace pace = client_pace_of(slowed);
    bytes_printf(&b, "for %s, ", FIELD(slowed, status_client, client));
    put_pace(&b, &pace, "responses");
    fault_line_take(lines, "slow-client", &b);
    fault_brief(lines, "one client slowed down");
}

static void describe(json_t *lines, const json_t *faults)
{
    const json_t *slowed = FIELD(faults, status_faults, slowed);
    for (size_t i = 0; i < json_array_size(slowed); i++) describe_client(lines, json_array_get(slowed, i));
    if (!FIELD(faults, status_faults, clients)) return;
    struct bytes b = {0};
    const struct client_pace pace = client_pace_of(FIELD(faults, status_faults, clients));
    put_pace(&b, &pace, "responses to clients");
    fault_line_take(lines, "slow-clients", &b);
    fault_brief(lines, pace.silent ? "responses blocked" : "clients slowed down");
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    const struct client_pace pace = client_pace_of(request);
    bool one = one_client_is_named(request);
    bytes_printf(b, "slow %s%s", one ? "client: " : "clients: ", one ? "" : who);
    if (one) one_client_put(b, request, who);
    bytes_printf(b, "; ");
    put_pace(b, &pace, "responses");
    if (!affects_responses(&pace) && !pace.end_us) bytes_printf(b, "no limits");
}

static void put(json_t *message, const json_t *faults)
{
    json_object_update(message, FIELD(faults, status_faults, clients));
    FIELD_SET(message, control_message, slowed, json_incref(FIELD(faults, status_faults, slowed)));
}

/* --- torture --- */

/* Faults of client connections: latency, bandwidth limit, fragmentation, disconnect after some bytes, delayed close, or
 * no responses. */
static void paces(struct rnd *rnd, json_t *request)
{
    enum { LATE_MOST_US = 200 * 1000, RATE_MOST = 20000, SLICE_MOST = 100 };
    switch (rnd_below(rnd, 6)) {
    case 0: fault_random_delay(rnd, request); break;
    case 1: FIELD_SET(request, slow_clients_request, rate, 1000 + (int64_t)rnd_below(rnd, RATE_MOST)); break;
    case 2: FIELD_SET(request, slow_clients_request, limit, 1 + (int64_t)rnd_below(rnd, RATE_MOST)); break;
    case 3:
        FIELD_SET(request, slow_clients_request, slice, 1 + (int64_t)rnd_below(rnd, SLICE_MOST));
        FIELD_SET(request, slow_clients_request, gap_us, 1000);
        break;
    case 4: FIELD_SET(request, slow_clients_request, end_us, rnd_below(rnd, LATE_MOST_US)); break;
    default: FIELD_SET(request, slow_clients_request, silent, true); break;
    }
}

const struct fault fault_slow_clients = {
    .verb = {.name = "slow-clients",
             .operands = ONE_CLIENT_OPERANDS,
             .take = one_client_take,
             .summary = "Delay, throttle or block the responses that servers send to clients, until `heal`.",
             .help = "The fault applies to existing and new connections. Each call replaces the previous settings. A "
                     "call without options removes the fault.\n\n" ONE_CLIENT_HELP,
             .examples = "slow-clients all --delay 200ms\n"
                         "slow-clients all --delay 1s --share 30%   # 30% are slow\n"
                         "slow-clients 1 --silent --for 10s   # clients time out\n"
                         "slow-clients --client 4711 --delay 1s   # only this process\n",
             .params = params,
             .check = check,
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"Clients", "Add 100 ms latency", "$ --delay 100ms", 0},
                                     {"Clients", "Limit to 10 KB/s", "$ --rate 10KB/s", 0},
                                     {"Clients", "Block responses", "$ --silent", 0},
                                     {"", "Add 1 s latency", "--session $ --delay 1s", WHEN_SESSION})},
    .fields = "clients",
    .clients_field = "slowed",
    .store = store,
    .describe = describe,
    .headline = headline,
    .message = "clients",
    .put = put,
    .affect = affect,
    .at_random = RANDOM_FAULTS(
        {"slow-clients", "with slow client responses", .least_ms = 200, .most_ms = 4000, .details = paces}),
};
