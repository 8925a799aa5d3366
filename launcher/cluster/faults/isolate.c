/* Isolates servers from the others. */
#include <string.h>

#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

/* A second request can add the other direction. */
static void store(json_t *faults, const json_t *request)
{
    const char *way = FIELD(request, isolate_request, way), *before = FIELD(faults, status_faults, isolated);
    bool both = !*way || (*before && strcmp(way, before) != 0);
    FIELD_SET(faults, status_faults, isolated, both ? "both" : way);
}

static void describe(json_t *lines, const json_t *faults)
{
    const char *way = FIELD(faults, status_faults, isolated);
    fault_line(lines, "cut",
               strcmp(way, "in") == 0    ? "isolated: incoming packets are dropped"
               : strcmp(way, "out") == 0 ? "isolated: outgoing packets are dropped"
                                         : "isolated");
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    const char *way = FIELD(request, isolate_request, way);
    bytes_printf(b, "isolated: %s; %s", who,
                 strcmp(way, "in") == 0    ? "incoming packets are dropped"
                 : strcmp(way, "out") == 0 ? "outgoing packets are dropped"
                                           : "client connections are not affected");
}

/* Appends "isolated", and the direction if more links of the server are cut in one direction than in the other. */
static void incident(struct bytes *b, int64_t server, const json_t *cut)
{
    size_t outgoing = 0, incoming = 0;
    for (size_t i = 0; i < json_array_size(cut); i++) {
        const json_t *link = json_array_get(cut, i);
        outgoing += json_integer_value(json_array_get(link, 0)) == server;
        incoming += json_integer_value(json_array_get(link, 1)) == server;
    }

    bytes_printf(b, "isolated");
    if (incoming != outgoing)
        bytes_printf(b, ": %s packets are dropped", incoming > outgoing ? "incoming" : "outgoing");
}

static void affect(struct links *l, size_t server, const json_t *faults)
{
    const char *way = FIELD(faults, status_faults, isolated);
    l->deaf[server] = *way && strcmp(way, "out") != 0;
    l->mute[server] = *way && strcmp(way, "in") != 0;
}

static int cuts(const json_t *request)
{
    const char *way = FIELD(request, isolate_request, way);
    return !*way || strcmp(way, "both") == 0 ? 2 : 1;
}

/* --- torture --- */

static void one_way(struct rnd *rnd, json_t *request)
{
    FIELD_SET(request, isolate_request, way, rnd_below(rnd, 2) ? "in" : "out");
}

const struct fault fault_isolate = {
    .verb = {.name = "isolate",
             .summary = "Isolate servers from the rest of the ensemble, until `heal`.",
             .help =
                 "Packets between TARGET and the other servers are dropped. The servers detect this after "
                 "syncLimit. Client connections are not blocked. The command waits until a write is acknowledged.\n",
             .examples = "isolate leader                # the others elect a new leader\n"
                         "isolate 2 --one-way in        # zoo2 sends but does not receive\n"
                         "isolate next-leader --at elected # just after its election\n",
             .params = PARAMS({"one-way", "way", PARAM_CHOICE, .value = "in|out", .choices = "in out:both",
                               .help = "drop only incoming or only outgoing packets. With this option, the command "
                                       "does not wait for a write"},
                              AT_STEP_PARAM),
             .check = at_step_check,
             .timeout_s = 60,
             .blocks = true,
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"Network", "Isolate", "$", WHEN_PEERS},
                                     {"Network", "Drop incoming traffic", "$ --one-way in", WHEN_PEERS},
                                     {"Network", "Drop outgoing traffic", "$ --one-way out", WHEN_PEERS},
                                     {"", "Isolate the leader", "leader", WHEN_ENSEMBLE | WHEN_PEERS}),
             .keys = WATCH_KEYS({'i', "leader", .help = "isolate the leader", .brief = "isolate"})},
    .fields = "isolated",
    .store = store,
    .describe = describe,
    .headline = headline,
    .incident = incident,
    .ends_sessions = fault_cuts_sessions,
    .message = "",
    .affect = affect,
    .cuts = cuts,
    .again = "already isolated",
    .needs = ABLE_TO_LOSE_LINKS,
    .at_random = RANDOM_FAULTS({"isolate", "isolated", .deposes = true, .least_ms = 200, .most_ms = 5000},
                               {"one-way", "isolated in one direction", .deposes = true, .least_ms = 200,
                                .most_ms = 5000, .details = one_way})};
