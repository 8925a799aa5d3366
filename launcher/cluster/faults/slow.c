/* Latency of the links between servers. */
#include "base/text/typed.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/status_fields.h"

static void store(json_t *faults, const json_t *request)
{
    fault_put_number(faults, FIELD_KEY(status_faults, delay_us), FIELD(request, slow_request, delay_us));
    fault_put_number(faults, FIELD_KEY(status_faults, jitter_us), FIELD(request, slow_request, jitter_us));
}

static void describe(json_t *lines, const json_t *faults)
{
    struct bytes b = {0};
    latency_put(&b, FIELD(faults, status_faults, delay_us), FIELD(faults, status_faults, jitter_us));
    bytes_printf(&b, " to and from other servers");
    fault_line_take(lines, "slow", &b);
    fault_brief(lines, "latency +%g ms", (double)FIELD(faults, status_faults, delay_us) / (double)US_PER_MS);
}

static void affect(struct links *l, size_t server, const json_t *faults)
{
    l->delay_us[server] = FIELD(faults, status_faults, delay_us);
    l->jitter_us[server] = FIELD(faults, status_faults, jitter_us);
}

const struct fault fault_slow = {
    .verb = {.name = "slow",
             .summary = "Add latency to the links between servers, until `heal`.",
             .help = "If you add a delay to both servers of a link, the latency of that link is the sum of the two "
                     "delays. Client connections are not affected.\n",
             .examples = "slow all --delay 20ms         # servers in three data centres\n"
                         "slow 3 --delay 100ms --jitter 50ms\n",
             .params =
                 PARAMS({"delay", "delay_us", PARAM_TIME, .letter = 'd', .needed = true, .value = "TIME",
                         .most = 10 * US_PER_S, .help = "latency in each direction, for example 50ms; 0 removes it"},
                        {"jitter", "jitter_us", PARAM_TIME, .letter = 'j', .value = "TIME", .most = 10 * US_PER_S,
                         .help = "vary the latency by plus or minus TIME, without reordering"}),
             .check = fault_check_jitter,
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"Network", "Add 50 ms latency", "$ --delay 50ms", WHEN_PEERS})},
    .fields = "delay_us jitter_us",
    .store = store,
    .describe = describe,
    .message = "",
    .affect = affect,
    .needs = ABLE_TO_LOSE_LINKS,
    .at_random = RANDOM_FAULTS({"slow", "slow", .deposes = true, .least_ms = 200, .most_ms = 3000, .words = "--delay 0",
                                .details = fault_random_delay}),
};
