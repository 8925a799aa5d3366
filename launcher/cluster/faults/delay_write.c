/* Commits a write late. */
#include "launcher/cluster/faults/common/at_request.h"

const struct fault fault_delay_write = {
    .verb = {.name = "delay-write",
             AT_REQUEST_VERB,
             .summary = "Reset the connection of a client at its next write, and commit the write after the client has "
                        "reconnected.",
             .help = "The write is delayed until the same session sends its next read or write. If the delayed write "
                     "blocks another client for 200 ms, the delay ends early. TARGET must be the leader or a "
                     "standalone server. " AT_REQUEST_HELP,
             .examples = "delay-write leader --path /lock\n"},
    .at_request = "late write",
    .hits = "write",
    AT_REQUEST_FAULT,
};
