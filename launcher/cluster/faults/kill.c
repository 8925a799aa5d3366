/* Describes `kill`: its options, its help, and the faults that --at and --outage store for a server. The supervisor
 * carries it out in ops_kill.c. */
#include <string.h>

#include "base/text/typed.h"
#include "control/crash_point.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

static const char *check(json_t *request)
{
    bool at_step = *FIELD_OR(request, kill_request, at, NULL);
    int64_t outage_ms = FIELD(request, kill_request, outage_us) / US_PER_MS;
    if (at_step && outage_ms) return "--outage cannot be combined with --at";
    /* The command waits for the outage in addition to its timeout. */
    FIELD_SET(request, kill_request, timeout_ms, FIELD(request, any_request, timeout_ms) + outage_ms);
    return at_step_check(request);
}

/* A line of the help for a step of a recovery. It names the role if only one role has the step. */
#define ONLY_IF_LEARNER_NEVER   " (leader)"
#define ONLY_IF_LEARNER_BEFORE  ""
#define ONLY_IF_LEARNER_SETTLED ""
#define ONLY_IF_LEARNER_AFTER   ""
#define ONLY_IF_LEADER_NEVER    " (learner)"
#define ONLY_IF_LEADER_BEFORE   ""
#define ONLY_IF_LEADER_AFTER    ""
#define STEP_HELP(step, name, learner, learner_sign, leader, leader_sign, text)                                        \
    "  " name "\t" text ONLY_IF_LEARNER_##learner ONLY_IF_LEADER_##leader "\n"

/* --- faults of servers that still run: a step at which they will be killed, and no election during an outage --- */

static void store(json_t *faults, const json_t *request)
{
    const char *step = FIELD(request, kill_request, at);
    if (FIELD(request, kill_request, leaderless)) FIELD_SET(faults, status_faults, leaderless, true);
    if (!*step) return;
    FIELD_SET(faults, status_faults, dies_at, step);
    json_object_del(faults, "dies_powerless");
    if (FIELD(request, kill_request, power_loss)) FIELD_SET(faults, status_faults, dies_powerless, true);
}

/* The outage ends for all servers. */
static void forget(json_t *faults, size_t healed)
{
    (void)healed;
    json_object_del(faults, "leaderless");
}

static void describe(json_t *lines, const json_t *faults)
{
    const char *step = FIELD(faults, status_faults, dies_at);
    struct bytes b = {0};
    if (!*step) return;
    bytes_printf(&b, "will be killed at step `%s` of the next %s%s", step,
                 crash_point_of(crash_point_named(slice_str(step))),
                 FIELD_HAS(faults, status_faults, dies_powerless) ? ", with a power failure" : "");
    fault_line_take(lines, "dies", &b);
    fault_brief(lines, "crash at %s", step);
}

static void describe_all(json_t *lines, const struct links *l, const int *ids)
{
    if (memchr(l->leaderless, true, sizeof l->leaderless))
        fault_line_all(lines, "outage", "`kill --outage` prevents the election of a leader", l->leaderless, ids);
}

static void put(json_t *message, const json_t *faults)
{
    const char *step = FIELD(faults, status_faults, dies_at);
    FIELD_SET(message, control_message, at, *step ? step : "never");
    FIELD_SET(message, control_message, power_loss, FIELD(faults, status_faults, dies_powerless));
}

static void affect(struct links *l, size_t server, const json_t *faults)
{
    l->leaderless[server] = FIELD_JSON(faults, status_faults, leaderless);
}

/* --- torture --- */

static void at_a_step(struct rnd *rnd, json_t *request)
{
    enum crash_point step = CRASH_PROPOSE + (enum crash_point)rnd_below(rnd, CRASH_COMMIT + 1 - CRASH_PROPOSE);
    FIELD_SET(request, kill_request, at, crash_point_name(step));
    FIELD_SET(request, kill_request, power_loss, rnd_below(rnd, 2) == 0);
}

const struct fault fault_kill = {
    .verb =
        {.name = "kill",
         .summary = "Kill servers with SIGKILL, now or at a step of a write or recovery.",
         .help = "The command prints how the other servers react, and returns when a write is acknowledged. If no "
                 "quorum remains, the command returns when all servers have stopped serving. The other servers detect "
                 "the kill at once, because their connections are reset. To make them detect the kill only after a "
                 "timeout, run `isolate` on the target first.\n"
                 "\n"
                 "If --at names a step of a write, the command returns at once. The leader is killed during the next "
                 "write, and the client that sent the write gets ConnectionLoss. Messages that are still queued on "
                 "slow or cut links are lost. `heal` or a restart cancels the pending kill.\n"
                 "  propose        the proposal was sent: the write may or may not survive\n"
                 "  quorum-acked   a quorum has logged the write, but no COMMIT was sent: the write survives\n"
                 "  commit         COMMIT was sent to one follower: the write survives\n"
                 "  reconfig       quorums of the old and the new members have logged a reconfiguration: the next "
                 "leader completes it (needs `up --reconfig`)\n"
                 "\n"
                 "If --at names a step of a recovery, TARGET can be any server, even one that is down or runs Apache "
                 "ZooKeeper. The targets next-leader and next-follower select the first server that reaches the step "
                 "in that role. `heal` cancels the pending kill. See docs/reference/recovery.md. The steps of a "
                 "recovery are listed below (a learner is a follower or an observer).\n" RECOVERY_STEPS(STEP_HELP),
         .examples = "kill leader                   # shows the election\n"
                     "kill -9 1 2                   # the same as `kill 1,2`\n"
                     "kill leader --outage 10s      # no leader for 10 seconds\n"
                     "kill 1,3 --power-loss         # two servers lose power\n"
                     "kill leader --at quorum-acked # the client gets no reply\n"
                     "kill next-leader --at sync-sent # during the next recovery\n",
         .params = PARAMS(
             {"power-loss", "power_loss", PARAM_FLAG,
              .help = "simulate a power failure: each file loses all changes since its last fsync, and the last write "
                      "may be torn. This also works with `up --fast`"},
             {"at", "at", PARAM_CHOICE, .value = "STEP",
              .choices = "propose quorum-acked commit reconfig" RECOVERY_STEP_NAMES ":",
              .help = "delay the kill until the leader's next write, or the next recovery, reaches STEP"},
             {"outage", "outage_us", PARAM_TIME, .value = "TIME", .least = US_PER_MS, .most = INT64_C(3600) * US_PER_S,
              .help =
                  "kill the leader, and prevent an election for this time. `heal` or Ctrl-C ends the outage earlier"}),
         .redundant = (const char *const[]){"-9", "-KILL", "-SIGKILL", NULL},
         .check = check,
         .reverts_by = "restart",
         .buttons = PAGE_BUTTONS({"Process", "Kill", "$", WHEN_ALIVE},
                                 {"Process", "Power failure", "$ --power-loss", WHEN_ALIVE},
                                 {"Process", "Kill in the next write", "$ --at quorum-acked", WHEN_LEADER | WHEN_PEERS},
                                 {"Process", "Kill, no leader for 10 s", "$ --outage 10s", WHEN_LEADER | WHEN_PEERS},
                                 {"", "Kill the leader", "leader", WHEN_ENSEMBLE}),
         .keys = WATCH_KEYS({'k', "leader", .help = "kill the leader", .brief = "kill leader"},
                            {'f', "follower", .help = "kill a follower"}),
         .blocks = true,
         .left = LEFT_DOWN},
    .fields = "dies_at dies_powerless leaderless",
    .process_fields = "dies_at dies_powerless",
    .store = store,
    .forget = forget,
    .describe = describe,
    .describe_all = describe_all,
    .shows = SHOWS_WRITES,
    .acts_later = true,
    .message = "die",
    .put = put,
    .affect = affect,
    .not_in_apache = "only zkserver supports --power-loss, and --at with a step of a write; with Apache ZooKeeper, use "
                     "a plain `kill`, or a step of a recovery such as --at elected",
    .at_random = RANDOM_FAULTS(
        {"kill", "killed", .least_ms = 100, .most_ms = 3000},
        {"power-loss", "after a power failure", .least_ms = 100, .most_ms = 3000, .words = "--power-loss"},
        {"blackout", "after a power failure", .hits = HITS_ALL, .least_ms = 100, .most_ms = 1000,
         .words = "--power-loss"},
        {"kill-at", "to be killed during a write", .hits = HITS_LEADING, .least_ms = 200, .most_ms = 3000,
         .details = at_a_step}),
};
