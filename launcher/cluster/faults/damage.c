/* Describes `damage`. The supervisor carries it out in ops_damage.c. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/operands.h"

static char *take(json_t *request, size_t n, char *const *words)
{
    if (n < 2) return xstrdup("specify a TARGET and the file to damage: log or snapshot");
    if (strcmp(words[1], "log") != 0 && strcmp(words[1], "snapshot") != 0)
        return xasprintf("the file to damage is log or snapshot, not '%s'", words[1]);
    if (n > 2) return xasprintf("unexpected argument '%s'", words[2]);

    FIELD_SET(request, damage_request, part, words[1]);
    return take_target(request, 1, words);
}

const struct fault fault_damage = {
    .verb = {.name = "damage",
             .operands = "TARGET log|snapshot",
             .take = take,
             .takes = "target part",
             .operand_rows = OPERAND_ROWS(OPERAND("target", PARAM_TARGET),
                                          OPERAND("part", PARAM_CHOICE, .choices = "log snapshot")),
             .summary = "Kill servers, damage their log or snapshot, and start them.",
             .help = "  log        flip one bit at the end of the transaction log\n"
                     "  snapshot   flip one bit in the newest snapshot\n"
                     "\n"
                     "A server that was down stays down. zkserver skips a damaged snapshot if its other files have "
                     "the same data. Otherwise it does not start until `heal`. Apache ZooKeeper starts with a cut log, "
                     "and can then lose acknowledged writes. The exit code is 0 if the damage was done, even if a "
                     "server does not start.\n",
             .examples = "damage leader log             # it stays down until `heal`\n"
                         "damage follower log --cut\n",
             .params = PARAMS({"cut", "cut", PARAM_FLAG, .help = "cut off the end of the file instead"}),
             .timeout_s = 60,
             .buttons = PAGE_BUTTONS({"Disk and clock", "Damage log", "$ log", 0},
                                     {"Disk and clock", "Damage snapshot", "$ snapshot", 0}),
             .asks = "Damage a file of this server? It may then need the data of the other servers.",
             .blocks = true,
             .left = "a server may still be down or damaged; to bring it back",
             .undo = "heal --all"},
    .shows = SHOWS_ADVICE,
};
