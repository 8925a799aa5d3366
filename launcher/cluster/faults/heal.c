/* Removes the faults. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/operands.h"

/* `heal 1 2` could mean only the link between the two servers. */
static char *take(json_t *request, size_t n, char *const *words)
{
    char *why = take_target_or_all(request, n, words);
    if (why || n <= 1) return why;
    return xasprintf("TARGET must be a single argument; separate several servers with commas: heal %s",
                     FIELD(request, heal_request, target));
}

/* Tools that keep servers down on purpose build their requests without this field. */
static const char *check(json_t *request)
{
    const char *target = FIELD(request, heal_request, target);
    bool is_armed = FIELD(request, heal_request, armed), has_target = *target && strcmp(target, "all") != 0;
    if (is_armed && (has_target || FIELD(request, heal_request, all)))
        return "--armed cannot be combined with TARGET or --all";
    if (is_armed && FIELD(request, heal_request, accept_loss)) return "--armed cannot be combined with --accept-loss";
    if (!is_armed && FIELD(request, heal_request, allow_missed)) return "--allow-missed-faults needs --armed";

    bool defers = *FIELD(request, heal_request, defer), has_scope = *FIELD(request, heal_request, scope);
    if (!is_armed && (defers || has_scope)) return "--defer and --scope need --armed";
    if (defers && has_scope) return "--defer cannot be combined with --scope";

    bool is_own = FIELD(request, heal_request, own);
    if (is_own && !is_armed) return "--own needs --armed";
    if (is_own && (defers || has_scope)) return "--own cannot be combined with --defer or --scope";

    FIELD_SET(request, heal_request, processes, true);
    return NULL;
}

const struct fault fault_heal = {
    .verb =
        {.name = "heal",
         .operands = "[TARGET]",
         .take = take,
         .summary = "Remove all injected network, disk, client, name, clock, certificate and Kerberos faults.",
         .help =
             "`heal` delivers the packets that network faults have held back. It restarts servers that exited after a "
             "disk fault, and cancels a pending `kill --at`. If no fault is active, `heal` instead resumes paused "
             "servers and starts servers that are down. The command returns when a write has been acknowledged and "
             "every server that can reach the leader is serving. If there is nothing to do, the exit code is 0. If "
             "acknowledged writes are lost during the command, it is 1.\n"
             "\n"
             "`heal` moves damaged data to the folder damaged-N, and the server copies the leader's data. Without a "
             "leader, it checks all disks, and continues the longest readable history. If that can lose an "
             "acknowledged write, it changes no disk, lists the writes, and exits with 1.\n"
             "\n"
             "A fault that is injected while the variable PSEUDO_CLUSTER_TEST is set belongs to the test with that "
             "name. `heal --armed` includes such a fault only if the variable has the same value.\n",
         .examples = "heal         # all faults\n"
                     "heal --all   # all faults, and all stopped servers\n"
                     "heal 2       # only the faults of zoo2\n",
         .params = PARAMS(
             {"all", "all", PARAM_FLAG,
              .help = "remove the faults, and then resume paused servers and start servers that are down"},
             {"accept-loss", "accept_loss", PARAM_FLAG, .preset = PARAM_ABSENT,
              .help = "recover from damaged disks even if that loses acknowledged writes"},
             {"armed", "armed", PARAM_FLAG, .preset = PARAM_ABSENT,
              .help = "cancel only the faults that wait for a step or a request. Fail if a fault since the previous "
                      "`heal --armed` was never triggered. Use this between tests that share an ensemble"},
             {"defer", "defer", PARAM_TEXT, .value = "NAME", .preset = PARAM_ABSENT,
              .help = "with --armed, cancel nothing, and assign those faults to the scope NAME. Use this between a "
                      "shared setup and a test"},
             {"scope", "scope", PARAM_TEXT, .value = "NAME", .preset = PARAM_ABSENT,
              .help = "with --armed, include the faults of the scope NAME. Use this at the end of that scope"},
             {"own", "own", PARAM_FLAG, .preset = PARAM_ABSENT,
              .help = "with --armed, include only the faults of the test $PSEUDO_CLUSTER_TEST. Use this while other "
                      "tests are running"},
             {"allow-missed-faults", "allow_missed", PARAM_FLAG, .preset = PARAM_ABSENT,
              .help = "with --armed, print a warning instead of failing"}),
         .check = check,
         .timeout_s = 60,
         .buttons = PAGE_BUTTONS({"Repair", "Heal", "$", WHEN_FAULTS},
                                 {"", "Heal both servers", "$,$", WHEN_LINK | WHEN_FAULTS}),
         .keys = WATCH_KEYS({'h', "", .help = "heal the network", .brief = "heal"}),
         .left = LEFT_RUNNING},
    .lists_absent = true,
};
