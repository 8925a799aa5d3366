/* Freezes the processes of servers. */
#include "launcher/cluster/faults/common/at_step.h"

const struct fault fault_pause = {
    .verb = {.name = "pause",
             .summary = "Freeze servers with SIGSTOP: connections stay open, but no data flows.",
             .help = "Returns at once. The other servers detect a silent leader or follower after syncLimit.\n",
             .examples = "pause leader --for 5s         # a long garbage collection\n"
                         "pause 3 --at sync-half        # during zoo3's next sync\n",
             .params = PARAMS(AT_STEP_PARAM),
             .check = at_step_check,
             .reverts_by = "resume",
             .buttons = PAGE_BUTTONS({"Process", "Pause", "$", WHEN_ALIVE | WHEN_NOT_PAUSED}),
             .keys = WATCH_KEYS({'p', "leader", .help = "pause the leader, or resume", .brief = "pause",
                                 .when = WHEN_NOT_PAUSED}),
             .left = "the servers stay paused; to resume them",
             .undo = "resume all"},
    .shows = SHOWS_DETECTION,
    .at_random = RANDOM_FAULTS({"pause", "paused", .deposes = true, .least_ms = 100, .most_ms = 5000}),
};
