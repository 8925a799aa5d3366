/* Resets the connections between servers. */
#include "launcher/cluster/faults/fault.h"

const struct fault fault_drop_links = {
    .verb = {.name = "drop-links",
             .summary = "Reset the connections between the target servers and the rest of the ensemble.",
             .help = "This simulates the restart of a firewall. The servers reconnect to each other at once, but their "
                     "clients are disconnected.\n",
             .examples = "drop-links follower           # it reconnects to the leader\n"
                         "drop-links leader             # an election follows\n",
             .buttons = PAGE_BUTTONS({"Network", "Reset connections", "$", WHEN_PEERS}),
             .blocks = true,
             .left = LEFT_RUNNING},
};
