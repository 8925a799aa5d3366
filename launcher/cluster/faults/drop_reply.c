/* Loses the reply to a write. */
#include "launcher/cluster/faults/common/at_request.h"

const struct fault fault_drop_reply = {
    .verb = {.name = "drop-reply",
             AT_REQUEST_VERB,
             .summary = "Execute the next write of a client, and reset its connection instead of replying.",
             .help = "The client cannot know whether the write was applied. The client still receives the replies to "
                     "its earlier requests. " AT_REQUEST_HELP,
             .examples = "drop-reply --path /visits\n"
                         "drop-reply --no-wait --path '/orders/*'\n"},
    .at_request = "reply lost",
    .hits = "write",
    AT_REQUEST_FAULT,
};
