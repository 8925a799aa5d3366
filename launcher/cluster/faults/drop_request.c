/* Loses a request of a client. */
#include "launcher/cluster/faults/common/at_request.h"

const struct fault fault_drop_request = {
    .verb = {.name = "drop-request",
             AT_REQUEST_VERB,
             .summary = "Reset the connection of a client instead of reading its next request.",
             .help = "The server does not execute the request. Earlier requests are answered first. Heartbeats and the "
                     "closing of a session do not trigger the fault. " AT_REQUEST_HELP,
             .examples = "drop-request --path /config\n"},
    .at_request = "request lost",
    .hits = "request",
    AT_REQUEST_FAULT,
};
