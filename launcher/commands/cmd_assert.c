/* Implements `pseudo-cluster assert`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/shell/terminal.h"
#include "launcher/cli/command.h"
#include "launcher/terminal/event_line.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/scenario/assertion.h"
#include "launcher/testing/scenario/scenario.h"
#include "os/clock.h"

enum { ZNODE_WITHIN_US = 30000000 };

static int run_assert(const struct command *self, struct globals *g, int argc, char **argv)
{
    struct assertion a;
    char *why = NULL;
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    /* The options of this command precede its condition, but all other commands accept --json at the end. */
    if (argc - optind > 1 && strcmp(argv[argc - 1], "--json") == 0) {
        g->json = true;
        argc--;
    }
    struct condition *condition = condition_parse(argc - optind, argv + optind, &why);
    if (!condition) {
        exit = command_usage(self, "%s", why);
        free(why);
        return exit;
    }
    exit = condition_check(condition, g, clock_us() + ZNODE_WITHIN_US, &a, &why);
    condition_free(condition);
    if (exit) return why ? talk_fail(exit, why) : exit;
    scenario_report(a.text, a.holds, a.is);
    if (g->json) {
        json_t *line = assertion_json(&a);
        talk_json(line);
        json_decref(line);
    } else if (a.holds) {
        terminal_line(stdout, "holds: %s (%s)", a.text, a.is);
    }
    if (!a.holds) terminal_line(stderr, "pseudo-cluster: does not hold: %s; it is %s", a.text, a.is);
    exit = a.holds ? EXIT_DONE : EXIT_FAILED;
    assertion_free(&a);
    return exit;
}

const struct command cmd_assert = {
    .name = "assert",
    .args = "WHAT [OF] [RELATION] VALUE",
    .summary = "Check a condition in a script; the exit code is the result.",
    .help =
        "`assert` checks the condition once. To wait until it is true, use `wait`. In a script of `run --faults`, each "
        "assertion is a test in the report.\n"
        "\n"
        "WHAT\n"
        "  leader-changes = 1        leader changes since `up` or `reset`\n"
        "  outage '<' 200ms          longest write outage since `up` or `reset`, or 0\n"
        "  last-outage '<' 200ms     latest outage\n"
        "  writes = available        whether writes are available or unavailable\n"
        "  serving = 3               number of servers that serve clients\n"
        "  running = 3               number of running servers that are not paused; after `attach`, number of "
        "servers that answer\n"
        "  leader = zoo2             name of the leader, or none\n"
        "  epoch '>' 1               epoch of the leader\n"
        "  state zoo1 = serving      state in `status`; `crashed` matches any exit code or signal\n"
        "  role zoo1 = follower      role of a server\n"
        "  sessions zoo1 = 2         number of sessions on a server\n"
        "  znode /a = x              data of a znode. `znode /a` checks that it exists, and `znode /a = absent` "
        "that it does not\n"
        "  children /a = 3           number of children\n"
        "  watches = 0               number of watches of the connected clients\n"
        "  ephemerals = 0            number of ephemeral znodes\n"
        "  requests '<' 100          number of requests since `up` or `reset`\n"
        "\n"
        "RELATION is = (default), !=, <, <=, > or >=.\n"
        "\n"
        "Filters can follow `watches`, `ephemerals` and `requests`:\n"
        "  /a                        only this znode and its descendants\n"
        "  session:ID, owner:PATH    only this session, or the owner of this ephemeral znode or lock\n"
        "  client:PID, client:NAME   only the sessions of this process\n"
        "  type:child,data           only these watches: data, child, persistent or recursive\n"
        "  type:get,list             only these requests: read, write, or a type of `sessions --json`\n"
        "  since:NAME                only the requests after `sessions --mark NAME`\n"
        "\n"
        "A multi is one request. Pings, authentication, the restoring of watches, the opening and closing of sessions, "
        "and the probes of pseudo-cluster are not counted. If a server cannot report a number, as with Apache "
        "ZooKeeper, "
        "a condition that depends on the number fails.\n"
        "\n"
        "Examples\n"
        "  pseudo-cluster assert leader-changes = 1\n"
        "  pseudo-cluster assert outage '<' 200ms\n"
        "  pseudo-cluster assert watches client:4711 /jobs = 0\n"
        "\n"
        "Exit codes: 0 the condition is true, 1 it is false or cannot be checked, 2 usage, 3 the cluster is not "
        "running, 4 there is no such server or mark.\n",
    .operands = OPERANDS_COMMAND,
    .operand_rows = OPERAND_ROWS(OPERAND("condition", PARAM_TEXT, .repeats = true)),
    .run = run_assert,
};
