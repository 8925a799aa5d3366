/* The verb that makes servers write a snapshot. */
#include "launcher/terminal/operands.h"
#include "launcher/terminal/verb.h"

const struct verb verb_snapshot = {
    .name = "snapshot",
    .group = VERBS_DATA,
    .operands = "[TARGET]",
    .take = take_target_or_all,
    .summary = "Make servers write a snapshot to their dataDirs.",
    .help = "The default TARGET is all serving servers. Each writes an ordinary snapshot, as it does when it reaches "
            "snapCount. The command returns when the files contain each write that was acknowledged before it. At its "
            "next start, a server loads its newest snapshot, and then the later transactions of its log.\n"
            "\n"
            "A snapshot is not a backup. To return to the present data later, use `save` and `reset`.\n"
            "\n"
            "The targets must run zkserver, and the ensemble needs a leader. A server exits if its disk has no space "
            "for the snapshot.\n",
    .examples = "snapshot                      # all serving servers\n"
                "snapshot zoo1\n",
    .buttons = PAGE_BUTTONS({"Disk and clock", "Write snapshot", "$", WHEN_ALIVE | WHEN_NOT_PAUSED}),
    .gentle = true,
    .left = "the servers complete the snapshots that they have begun; to request the others",
    .undo = "snapshot",
};
