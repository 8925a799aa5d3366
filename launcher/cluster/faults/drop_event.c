/* Loses a watch event. */
#include "launcher/cluster/faults/common/at_request.h"

const struct fault fault_drop_event = {
    .verb = {.name = "drop-event",
             AT_REQUEST_VERB,
             .summary = "Reset the connection of a client instead of sending its next watch event.",
             .help = "A client that restores its watches gets the event after it reconnects. " AT_REQUEST_HELP,
             .examples = "drop-event --path /config\n"},
    .at_request = "event lost",
    .hits = "watch event",
    AT_REQUEST_FAULT,
};
