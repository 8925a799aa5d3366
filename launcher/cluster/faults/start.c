/* Describes `start`. The supervisor carries it out in ops_start.c. */
#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/terminal/operands.h"

static char *take(json_t *request, size_t n, char *const *words)
{
    if (n > 0) return take_target(request, n, words);
    return xstrdup("a TARGET is missing, for example 2 or all; `up` starts a cluster");
}

const struct fault fault_start = {
    .verb = {.name = "start",
             .take = take,
             .summary = "Start servers that are down.",
             .help = "The command does not change a target that is running or paused. It returns when each started "
                     "server is a leader, follower or observer. If there is no quorum, it returns when the running "
                     "servers have exchanged their votes. A server that a fault separates from the leader stays in the "
                     "role `looking` until `heal`. The exit code is 1 if the start loses acknowledged writes.\n"
                     "\n"
                     "The cluster must be up. `up --no-start` creates a cluster in which all servers are down.\n",
             .examples = "start 2                       # after `kill 2`\n"
                         "start all                     # each server that is down\n",
             .blocks = true,
             .left = LEFT_RUNNING},
    .shows = SHOWS_START,
    .lists_absent = true,
};
