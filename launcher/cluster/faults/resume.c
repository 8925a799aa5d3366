/* Continues the processes of servers. */
#include "launcher/cluster/faults/fault.h"
#include "launcher/terminal/operands.h"

const struct fault fault_resume = {
    .verb = {.name = "resume",
             .operands = "[TARGET]",
             .take = take_target_or_all,
             .summary = "Continue paused servers (SIGCONT).",
             .help = "The command returns when each target is a leader, follower or observer again. The target "
                     "`leader` selects the server that was the leader when it was paused.\n",
             .examples = "resume                        # all that are paused\n",
             .buttons = PAGE_BUTTONS({"Process", "Resume", "$", WHEN_PAUSED}),
             .keys = WATCH_KEYS({'p', "$", .when = WHEN_PAUSED}),
             .blocks = true,
             .left = LEFT_RUNNING},
    .shows = SHOWS_ROLES,
};
