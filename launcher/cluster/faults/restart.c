/* Restarts servers. */
#include "launcher/cluster/faults/fault.h"

const struct fault fault_restart = {
    .verb =
        {.name = "restart",
         .summary = "Restart servers, or start those that are down.",
         .help = "The command returns when each target is a leader, follower or observer again. If there is no quorum, "
                 "the command returns when each target listens on its ports.\n"
                 "\n"
                 "`restart` can lose acknowledged writes: it starts empty or restored servers even if the only servers "
                 "with newer data stay down or paused. `start`, `up`, `heal` and --rolling refuse such a start.\n"
                 "\n"
                 "--set and --engine apply only to the target servers, and stay in effect after the next `up`. After a "
                 "switch between zkserver and Apache ZooKeeper, the server copies the data from the leader. With "
                 "--rolling, --timeout applies to each server, and the command stops at the first server that fails. "
                 "It exits with 1 if acknowledged writes are lost.\n",
         .examples = "restart all                   # all at once\n"
                     "restart 2                     # start zoo2 after `kill 2`\n"
                     "restart all --rolling --set maxClientCnxns=10\n"
                     "restart all --rolling --engine apache@3.10.0   # an upgrade\n",
         .params = PARAMS(
             {"rolling", "rolling", PARAM_FLAG,
              .help =
                  "restart one server after the other, the leader last, and print the outage that each restart causes"},
             {"set", "set", PARAM_TEXT, .repeats = true, .value = "KEY=VALUE", .preset = PARAM_ABSENT,
              .help = "change a setting in zoo.cfg; can be repeated. An empty VALUE restores the default"},
             {"engine", "engine", PARAM_TEXT, .value = "ENGINE", .preset = PARAM_ABSENT,
              .help = "select the server implementation: zkserver, apache (Apache ZooKeeper), or a specific release "
                      "such as apache@3.10.0; see `help up`"},
             {"new-address", "new_address", PARAM_FLAG,
              .help = "give each target a new loopback address, and make its host name resolve to that address; needs "
                      "`up --hostnames`"}),
         .buttons = PAGE_BUTTONS({"Process", "Start", "$", WHEN_GONE}, {"Process", "Restart", "$", WHEN_ALIVE},
                                 {"Process", "Restart at another address", "$ --new-address", WHEN_HOSTNAMES},
                                 {"", "Rolling restart", "all --rolling", WHEN_ENSEMBLE}),
         .keys = WATCH_KEYS({'r', "$", .help = "restart stopped servers", .brief = "restart", .when = WHEN_GONE}),
         .blocks = true,
         .left = LEFT_RUNNING},
    .shows = SHOWS_ROLES,
    .lists_absent = true,
    .at_random = RANDOM_FAULTS({"restart-all", "restarting", .hits = HITS_ALL}),
};
