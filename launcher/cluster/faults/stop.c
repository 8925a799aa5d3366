/* Stops servers with SIGTERM. */
#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/terminal/operands.h"

static char *take(json_t *request, size_t n, char *const *words)
{
    if (n > 0) return take_target(request, n, words);
    return xstrdup("a TARGET is missing, for example leader or 2; `down` stops the whole cluster");
}

const struct fault fault_stop = {
    .verb = {.name = "stop",
             .take = take,
             .summary = "Stop servers with SIGTERM, and kill them if they take longer than 5 s.",
             .help = "Shows how the other servers react, as `kill` does.\n",
             .examples = "stop follower                 # for example during an upgrade\n",
             .reverts_by = "restart",
             .buttons = PAGE_BUTTONS({"Process", "Stop", "$", WHEN_ALIVE}),
             .blocks = true,
             .left = LEFT_DOWN},
    .shows = SHOWS_WRITES,
    .at_random = RANDOM_FAULTS({"stop", "stopped", .least_ms = 100, .most_ms = 2000}),
};
