/* Implements `pseudo-cluster drill`: its options and its help. */
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/engine_text.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/system/program.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "launcher/testing/services/service_ready.h"
#include "launcher/tools/drill/lanes.h"
#include "launcher/twin/run_twin.h"

enum { SHORT_TICK_MS = 500, WITHIN_MS = 30000, JOBS_MOST = 64, HELP_COLUMN = 22 };

static struct drill_options given = {.again = {.omitted = " only skip jobs report tap junit ", .selects_first = true},
                                     .instances = 1,
                                     .jobs = 1,
                                     .within_ms = WITHIN_MS,
                                     .service.timeout_ms = READY_WITHIN_MS};
static long servers;
static struct twin_source original;

static char *take_faults(const struct option_row *row, const char *value)
{
    return drill_plan_take_names(row->to, row->name, value);
}

static char *take_pattern(const struct option_row *row, const char *value)
{
    (void)row;
    if (*value != '/' && *value != '*') return xasprintf("--ignore takes a path such as '/cache/*', not '%s'", value);
    if (!given.ignored) given.ignored = json_array();
    json_array_append_new(given.ignored, json_string_nocheck(value));
    return NULL;
}

static const struct option_row option_rows[] = {
    OPT_NUMBER("instances", "N", &given.instances, 1, INSTANCES_MOST, "run the command N times at once (default: 1)"),
    OPT_TEXT("setup", "COMMAND", &given.setup,
             "run this shell command on each new ensemble, before the service starts"),
    OPT_TEXT("load", "COMMAND", &given.load,
             "run this shell command in a loop for each instance, with its variables, to make the service work"),
    OPT_LIST(
        "only", "FAULTS", take_faults, &given.only,
        "try only the faults or trials in this comma-separated list, such as 'outage,frozen:2,request-lost:get /a'"),
    OPT_LIST("skip", "FAULTS", take_faults, &given.skipped, "omit the faults or trials in this comma-separated list"),
    OPT_LIST("ignore", "PATTERN", take_pattern, NULL,
             "leave the paths that match PATTERN out of the routine, such as a watch that is set on demand. * matches "
             "any text; can be repeated"),
    OPT_MS("within", &given.within_ms,
           "time for the routine to return, after the abandoned sessions have expired (default: 30s)"),
    OPT_NUMBER("j,jobs", "N", &given.jobs, 1, JOBS_MOST,
               "use N ensembles at once, each with its own instances (default: 1)"),
    SERVICE_OPTION_ROWS(given.service),
    FAULT_REPORT_ROWS(given.reports,
                      "write a web page with the results, and the routine before and after each failure"),
    OPT_FLAG("k,keep", &given.keep, "after a failure, keep the folder of its ensemble, and print its path"),
    OPT_NUMBER("n", "N", &servers, 1, MEMBERS_MOST, "number of servers (default: 3)"),
    TWIN_OPTIONS(&original, "FILE", "copy the members and settings of your own ensemble; see `up`"),
    PACE_OPTION(&given.ensemble.topology),
    MEMBERS_OPTIONS(&given.ensemble.topology),
    SERVER_OPTIONS_WITH_TICK(&given.ensemble.topology, "500ms"),
    OPT_TEXT("engine", "ENGINE", &given.ensemble.engine, "the server implementation, as for `run` (default: zkserver)"),
    OPT_MS("start-timeout", &given.ensemble.timeout_ms,
           "maximum time to wait until all servers serve (default: 30s; 5m with Apache ZooKeeper)"),
    {0}};

/* Returns an error in the command line, which the caller frees, or NULL. */
static char *find_conflict(const struct globals *g)
{
    const struct topology *t = &given.ensemble.topology;
    const char *conflict = twin_source_conflict(&original, t, servers > 0);
    if (g->dir || g->name) conflict = "`drill` creates temporary clusters; remove -C and --name";
    if (given.reports.tap && g->json) conflict = "--tap and --json both use the standard output; remove one of them";
    if (given.jobs > 1 && (t->first_port || t->port_base > 0))
        conflict = "-j runs several ensembles, which cannot share fixed ports; remove -j, or --port and --ports";
    if (given.load && !given.load[strspn(given.load, " \t\n")])
        conflict = "--load needs a command, but its value is empty";
    if (given.load && given.instances == INSTANCES_MOST) conflict = "--load allows at most 31 instances";
    if (!*given.service.spec.argv) conflict = "a command is missing, for example: drill -- python3 examples/member.py";

    char *why = conflict ? xstrdup(conflict) : drill_plan_problem(&given);
    return why ? why : service_options_problem(&given.service);
}

/* Completes the options of the ensemble. Returns 0, or an exit code after printing the error. */
static int plan_ensemble(const struct command *self)
{
    struct cluster_handle_options *e = &given.ensemble;
    command_doubt_settings(self, &e->topology, e->engine);
    if (!e->engine) engine_warn_of_variable(self->name);
    original.engine = e->engine;
    int exit = original.n ? run_twin(&original, &e->topology, &servers, self->name, false) : EXIT_DONE;

    given.has_short_tick = !original.n && !e->topology.tick_ms && !topology_sets(&e->topology, "tickTime");
    if (given.has_short_tick) e->topology.tick_ms = SHORT_TICK_MS;
    given.has_short_tick &= !topology_sets(&e->topology, "maxSessionTimeout");

    /* In production, each instance has its own address. */
    if (!topology_sets(&e->topology, "maxClientCnxns"))
        topology_set(&e->topology, "maxClientCnxns", "0", ORIGIN_IMPLIED);

    topology_drop_requirements(&e->topology);
    e->n = servers ? (size_t)servers : 3;
    e->timeout_option = "--start-timeout";
    return exit;
}

static int run_drill(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!again_parse(&given.again, self, g, argc, argv, &exit)) return exit;
    given.globals = g;
    given.service.spec.argv = argv + optind;

    char *why = find_conflict(g);
    exit = why ? command_usage(self, "%s", why) : report_options_check(&given.reports);
    free(why);
    if (!exit) exit = plan_ensemble(self);
    if (exit) return exit;

    program_export_own();

    struct drill_output output = {.options = &given};
    lanes_run(&given, &output);
    return drill_output_end(&output);
}

static void put_faults(struct bytes *b)
{
    bytes_printf(b, "\nFaults\n");
    for (size_t i = 0; i < DRILL_FAULTS; i++) {
        bytes_printf(b, "  %-*s", HELP_COLUMN - 2, drill_faults[i].name);
        put_wrapped(b, drill_faults[i].help, HELP_COLUMN, HELP_COLUMN);
    }
}

const struct command cmd_drill = {
    .name = "drill",
    .args = "[--instances N] [--check COMMAND] [--] COMMAND",
    .summary = "Test whether a running service survives faults.",
    .help =
        "Starts the service on a temporary ensemble, and learns its routine: its sessions, ephemeral znodes, watches "
        "and regular requests. After each fault, the service must keep running, reconnect, pass its --check, and "
        "return to that routine. A difference is reported only if a run without a fault does not show it.\n"
        "\n"
        "Each instance gets the variables of `env`, $PSEUDO_CLUSTER_INSTANCE (1, 2, ...), its own $TMPDIR, and "
        "$PORT, the first of ten free ports. All instances, checks, the load and the set-up share the folder "
        "$PSEUDO_CLUSTER_SHARED. An instance's standard input is open, and PYTHONUNBUFFERED is set. After a "
        "failure, it starts on a fresh ensemble with empty folders.\n",
    .put_rows = put_faults,
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster drill -- python3 examples/member.py\n"
             "  pseudo-cluster drill -j 16 --instances 2 --restart -- ./start.sh\n"
             "  pseudo-cluster drill --load ./load.sh --check ./check.sh -- ./start.sh\n"
             "\n"
             "Exit codes: 0 no fault has failed, 1 a fault has failed, or a report was not written, 2 usage, 4 the "
             "service fails or ends without a fault, --load cannot run, or each fault was omitted and reply-lost "
             "has reset no connections, 125 an ensemble did not start or has failed.\n",
    .operands = OPERANDS_COMMAND,
    .operand_rows = OPERAND_ROWS(OPERAND("command", PARAM_TEXT, .repeats = true)),
    .run = run_drill,
};
