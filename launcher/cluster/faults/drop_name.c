/* A host name that does not resolve. */
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

static void store(json_t *faults, const json_t *request)
{
    (void)request;
    FIELD_SET(faults, status_faults, nameless, true);
}

static void describe(json_t *lines, const json_t *faults)
{
    (void)faults;
    fault_line(lines, "no-name", "its host name does not resolve");
    fault_brief(lines, "name removed");
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    (void)request;
    bytes_printf(b, "name removed: %s; lookups fail, but open connections are not affected", who);
}

const struct fault fault_drop_name = {
    .verb = {.name = "drop-name",
             .summary = "Remove the host names of servers until `heal`, so that clients cannot resolve them.",
             .help =
                 "Needs `up --hostnames`. The servers keep running and keep their connections, so a client is "
                 "affected only when it resolves the name again. Use `drop-clients` to force clients to reconnect.\n",
             .examples = "drop-name 1 --for 10s         # simulate replacing a pod\n"
                         "drop-name all\n",
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"Clients", "Remove the host name", "$", WHEN_HOSTNAMES})},
    .fields = "nameless",
    .store = store,
    .describe = describe,
    .headline = headline,
    .message = "",
};
