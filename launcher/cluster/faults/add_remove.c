/* The verbs that change the members of an ensemble. */
#include "launcher/terminal/operands.h"
#include "launcher/terminal/verb.h"

const struct verb verb_add = {
    .name = "add",
    .group = VERBS_MEMBERS,
    .operands = "",
    .take = take_none,
    .takes = "",
    .summary = "Add a server to the running ensemble.",
    .help = "The new server gets the next free id. The other servers restart one by one, the leader last, and clients "
            "keep their sessions. With reconfigEnabled=true (`up --reconfig`), no server restarts. `timeline` shows "
            "the events of each step.\n",
    .examples = "add                           # one more voter\n"
                "add --observer\n",
    .params = PARAMS({"observer", "observer", PARAM_FLAG, .help = "add an observer instead of a voter"},
                     {"engine", "engine", PARAM_TEXT, .value = "ENGINE", .preset = PARAM_ABSENT,
                      .help = "server implementation: zkserver (default), apache, or a release such as apache@3.10.0"},
                     {"group", "group", PARAM_NUMBER, .value = "G", .least = 1, .most = 64,
                      .help = "quorum group of the new server"},
                     {"weight", "weight", PARAM_NUMBER, .value = "W", .most = 1000000, .preset = PARAM_ABSENT,
                      .help = "voting weight of the new server. A weight above 1 needs reconfigEnabled=true"}),
    .timeout_s = 120,
    .not_in = IN_PAGE,
    .left = LEFT_INCOMPLETE,
};

const struct verb verb_remove = {
    .name = "remove",
    .group = VERBS_MEMBERS,
    .summary = "Remove a server from the running ensemble.",
    .help = "TARGET must be one server. The other servers restart one by one, and then TARGET stops. Clients keep "
            "their sessions. If the removal leaves only two voters, TARGET stops before the restarts, and writes are "
            "unavailable during an election. With reconfigEnabled=true (`up --reconfig`), no server restarts, and if "
            "TARGET is the leader, another server becomes leader first. `timeline` shows the events of each step.\n",
    .examples = "remove 3\n"
                "remove leader --keep-data\n",
    .params = PARAMS({"keep-data", "keep_data", PARAM_FLAG,
                      .help = "keep the dataDir of the removed server instead of deleting it"}),
    .timeout_s = 120,
    .not_in = IN_PAGE,
    .left = LEFT_INCOMPLETE,
};
