/* Implements `pseudo-cluster assert`. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/shell/terminal.h"
#include "launcher/cli/command.h"
#include "launcher/protocol/event_line.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/scenario/assertion.h"
#include "launcher/testing/scenario/scenario.h"
#include "launcher/testing/services/service_failures.h"
#include "os/clock.h"

/* Reading a znode and the end of an outage can need an election. */
enum { ELECTED_WITHIN_MS = 30000 };

static struct {
    struct condition_options options;
    long timeout_ms; /* 0: not given */
} given;

static const struct option_row option_rows[] = {
    OPT_VALUE_IS_FILE(&given.options.value_is_file),
    OPT_FLAG("exact", &given.options.needs_exact, "fail if only a lower limit of the number is known"),
    OPT_MS("timeout", &given.timeout_ms,
           "maximum time to wait for a value that is unknown (default: 5s; 30s for a znode or an outage)"),
    {0}};

/* Calls condition_check(), and repeats it while the value is about to become known. */
static int check_when_known(struct condition *condition, struct globals *g, struct assertion *a, char **why)
{
    int64_t known_until_us = clock_us() + (given.timeout_ms ? given.timeout_ms : KNOWN_WITHIN_MS) * US_PER_MS;
    int64_t elected_until_us = clock_us() + (given.timeout_ms ? given.timeout_ms : ELECTED_WITHIN_MS) * US_PER_MS;
    for (;;) {
        int exit = condition_check(condition, g, elected_until_us, a, why);
        if (!a->is_transient || clock_us() >= (a->is_growing ? elected_until_us : known_until_us)) return exit;

        assertion_free(a);
        free(*why);
        *why = NULL;
        poll(NULL, 0, RECHECK_PAUSE_MS);
    }
}

static void report(const struct globals *g, const struct assertion *a)
{
    assertion_warn(a);
    char *value = assertion_value_text(a);
    scenario_report(a->text, a->holds, value);
    free(value);
    if (g->json) {
        json_t *line = assertion_json(a);
        talk_json(line);
        json_decref(line);
    } else if (a->holds) {
        terminal_line(stdout, "holds: %s (%s)", a->text, a->is);
    }
}

/* Returns the number of words of the option that begins with this word; 0 if it is no option of `assert`. */
static int option_length(const char *word)
{
    static const struct option_row global_rows[] = {
        OPT_SHOWN("name", "NAME", ""), OPT_SHOWN("json", NULL, ""), OPT_SHOWN("help", NULL, ""), {0}};
    static const struct option_row *const tables[] = {option_rows, global_rows};
    if (strcmp(word, "-C") == 0) return 2;
    if (strncmp(word, "--", 2) != 0) return 0;

    const struct slice name = slice_of(word + 2, strcspn(word + 2, "="));
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
        for (const struct option_row *row = tables[i]; row->name; row++)
            if (slice_equal(name, slice_str(row->name))) return row->value && !strchr(word, '=') ? 2 : 1;
    return 0;
}

/* Moves the options before the condition. getopt() cannot do this, because the data of a znode can begin with '-'. A
 * word after a relation is always a value. Returns the number of arguments to parse. */
static int move_options_first(int argc, char **argv)
{
    int n_first = 1;
    bool is_value = false;
    for (int at = 1; at < argc && (is_value || strcmp(argv[at], "--") != 0);) {
        int length = is_value ? 0 : option_length(argv[at]);
        is_value = !is_value && relation_parse(argv[at], &(enum relation){0});
        if (length == 0) at++;

        for (; length > 0; length--, at++) {
            if (at == argc) return n_first; /* the parser reports that the value of the option is missing */
            char *word = argv[at];
            memmove(argv + n_first + 1, argv + n_first, (size_t)(at - n_first) * sizeof *argv);
            argv[n_first++] = word;
        }
    }
    return argc;
}

static int run_assert(const struct command *self, struct globals *g, int argc, char **argv)
{
    struct assertion a;
    char *why = NULL;
    int exit = EXIT_DONE;
    argc = move_options_first(argc, argv);
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    struct condition *condition = condition_parse(argc - optind, argv + optind, given.options, &why);
    if (!condition) {
        exit = command_usage(self, "%s", why);
        free(why);
        return exit;
    }

    progress_begin("waiting until the value is known");
    exit = check_when_known(condition, g, &a, &why);
    if (exit == EXIT_DONE && !a.holds) condition_suggest_wait(condition, g, &a);
    progress_end();
    condition_free(condition);
    if (exit == EXIT_DONE || a.unknown) report(g, &a);
    if (exit == EXIT_DONE && !a.holds) {
        char *failure = assertion_failure(&a);
        terminal_line(stderr, "pseudo-cluster: does not hold: %s", failure);
        free(failure);
        exit = EXIT_FAILED;
    }
    assertion_free(&a);
    if (why) talk_fail(exit, why);

    if (condition_is_about_servers(argv[optind])) {
        scenario_call_mark_servers();
        services_after_server_condition(g, exit);
    } else {
        services_after_condition(g, exit, NULL);
    }
    return exit;
}

const struct command cmd_assert = {
    .name = "assert",
    .args = "[OPTION]... WHAT [OF] [RELATION] VALUE",
    .summary = "Check a condition in a script; the exit code is the result.",
    .help =
        "`assert` checks the condition once. To wait until it is true, use `wait`. In a script of `run --faults`, each "
        "assertion without `try` is a test in the report.\n"
        "\n",
    .put_rows = conditions_put_help,
    .describe_rows = conditions_describe,
    .options = option_rows,
    .notes =
        "A multi is one request. It matches `type:multi`, and the type of each of its operations. Pings, "
        "authentication, the restoring of watches, and the opening and closing of sessions are not counted. Of "
        "the commands of pseudo-cluster, only `cli`, `follow` and `traffic` count as clients.\n"
        "\n"
        "A condition fails if it depends on a value that is unknown. For example, a server does not answer, the "
        "client of a live session has not reconnected, or Apache ZooKeeper does not report the number. An outage that "
        "has not ended has only a lower limit, so `assert` waits until the comparison is decided.\n"
        "\n"
        "`always` and `writes-without-lock` examine each committed transaction, and a multi is one step. A failure "
        "names the first transaction, its process, and the fault before it. They need a zkserver as the leader, and a "
        "server whose log has all transactions since the mark. The owner of a lock is the session that owner:PATH "
        "selects. A multi may write if it takes the lock or checks the znode of the owner. These conditions cannot see "
        "reads, stale data in a client, a write under a read lock, or a write to another system.\n"
        "\n"
        "Before `always`, `expirations` and `writes-without-lock` hold, they wait for the clients that are away (`help "
        "wait`). They wait once for each lost connection, for at most 3 s or half of the session timeout. If a client "
        "is then still away, they print a warning. They also warn about a client that has crashed after a fault. "
        "`znode`, `children` and `ephemerals` warn if they hold only because of such a client's ephemeral znodes.\n"
        "\n"
        "`leader != zoo3` holds if there is no leader, with a warning. To check a failover, use `wait leader` first.\n"
        "\n"
        "Examples\n"
        "  pseudo-cluster assert leader-changes = 1\n"
        "  pseudo-cluster assert outage '<' 200ms\n"
        "  pseudo-cluster assert watches client:4711 /jobs = 0\n"
        "  pseudo-cluster assert always children /providers '>=' 1 since:ready\n"
        "  pseudo-cluster assert writes-without-lock /orders lock:/locks/a = 0\n"
        "\n"
        "Exit codes: 0 the condition is true, 1 it is false or cannot be checked, 2 usage, 3 the cluster is not "
        "running, 4 there is no such server or mark.\n",
    .operands = OPERANDS_COMMAND,
    .operand_rows = OPERAND_ROWS(OPERAND("condition", PARAM_TEXT, .repeats = true)),
    .run = run_assert,
};
