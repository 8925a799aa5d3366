/* The list of all commands, in the groups and the order of `pseudo-cluster --help`. */
#include "launcher/cli/command.h"
#include "launcher/terminal/verb.h"

/* G is the topic and the title of a group, C a command, V the verbs of a group of verb.h. */
/* clang-format off */
#define COMMANDS(G, C, V)                                                                                              \
    G("start", "Start and inspect") C(up) C(status) C(attach) V(VERBS_MEMBERS) C(down) C(ps) C(sessions) C(env) C(cli) \
    G("tests", "Test your service") C(drill) C(run) C(spawn) C(explore) C(traffic) C(wait) C(assert) C(torture)        \
    G("faults", "Inject and remove faults") V(VERBS_FAULTS) C(every)                                                   \
    G("explain", "Find out what happened") C(ui) C(learn) C(watch) C(follow) C(timeline) C(why) C(logs) C(postmortem)  \
    G("data", "Read and replace data") C(tree) C(log) C(diff) V(VERBS_DATA) C(save) C(reset) C(export) C(import)       \
    G(NULL, "Other") C(completion) C(help) C(version)
/* clang-format on */

#define DECLARE(name) extern const struct command cmd_##name;
#define NOTHING(...)
#define GROUP_ENTRY(topic, title) {.group = &(const struct command_group){topic, title}},
#define COMMAND_ENTRY(name)       {.command = &cmd_##name},
#define VERBS_ENTRY(of)           {.verbs = of},
COMMANDS(NOTHING, DECLARE, NOTHING)

const struct command_entry command_entries[] = {COMMANDS(GROUP_ENTRY, COMMAND_ENTRY, VERBS_ENTRY){0}};
