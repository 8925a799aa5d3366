/* Forces the leader to step down.
 *
 * `--to` first sends all servers the id to prefer among candidates with the same history (EV_PREFER). Then the leader
 * proposes nothing more, waits until its successor has its whole history, and steps down. So the choice never affects
 * which transactions survive. If only some servers have the preference, for example after a restart, they may not
 * agree. It therefore ends after 5 s. The process of the former leader continues. */
#include "launcher/cluster/faults/fault.h"
#include "launcher/terminal/operands.h"

const struct fault fault_stepdown = {
    .verb =
        {.name = "stepdown",
         .operands = "",
         .take = take_none,
         .takes = "",
         .summary = "Force the leader to step down; the ensemble elects a new one.",
         .help = "The old leader may win again, with a new epoch. The command waits until a write is acknowledged.\n",
         .examples = "stepdown                      # an election without a crash\n"
                     "stepdown --to zoo2\n",
         .params = PARAMS(
             {"to", "to", PARAM_SERVER, .value = "SERVER",
              .help =
                  "make SERVER the next leader. The current leader steps down after SERVER has received all writes"}),
         .buttons = PAGE_BUTTONS({"Process", "Step down", "", WHEN_LEADER | WHEN_PEERS},
                                 {"Process", "Make leader", "--to $", WHEN_FOLLOWER}),
         .keys = WATCH_KEYS({'s', "", .help = "force a leader stepdown"}),
         .gentle = true,
         .blocks = true,
         .left = "the request was sent and cannot be undone; `timeline` shows its result",
         .undo = "status"},
    .at_random = RANDOM_FAULTS({"stepdown", "stepping down", .hits = HITS_LEADER, .deposes = true}),
};
