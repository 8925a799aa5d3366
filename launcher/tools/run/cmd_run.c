/* Implements `pseudo-cluster run`: runs a command with an ephemeral ensemble. */
#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/access.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/engine_text.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/program.h"
#include "launcher/system/sandbox.h"
#include "launcher/system/spawn.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/output/capture.h"
#include "launcher/testing/scenario/scenario.h"
#include "launcher/testing/scenario/test_report.h"
#include "launcher/testing/workload/traffic_options.h"
#include "launcher/tools/run/run_report.h"
#include "launcher/tools/run/run_surroundings.h"
#include "launcher/twin/run_twin.h"
#include "os/clock.h"
#include "os/process/child.h"
#include "os/screen.h"

/* The parsed command line. */
struct run_request {
    long n, start_timeout_ms;
    const char *engine, *scenario;
    struct run_report_options report;
    struct script script; /* the content of `scenario` */
    char **traffic;       /* command line of `traffic`, or NULL */
    bool keep, sandbox;
    struct topology topology;
    struct twin_source original;
    char **command;     /* NULL: only the scenario runs */
    char *again;        /* the whole command line, for the report */
};

static struct run_request given;
static const char *load;

static const struct option_row option_rows[] = {
    OPT_NUMBER("n", "N", &given.n, 1, MEMBERS_MOST, "number of servers (default: 3)"),
    OPT_FILE("faults", "SCRIPT", &given.scenario,
             "run this shell script to inject faults while COMMAND runs; - reads standard input. With this option, "
             "COMMAND is optional. The script can call pseudo-cluster's commands as shell functions. It stops at the "
             "first command that fails, as with `set -e`; see SCENARIOS in the manual"),
    OPT_TEXT("traffic", "LIST", &load,
             "generate client load while COMMAND runs. LIST sets options of `pseudo-cluster traffic`, such as "
             "reads=90,rate=500"),
    OPT_REPORT("report", &given.report.formats.html,
               "write a web page with the result, a suggested fix, each fault and its effects, and a chart of the load "
               "from --traffic"),
    OPT_FLAG(
        "tap", &given.report.formats.tap,
        "print the results as TAP 13. The fault script, COMMAND and each `assert` in the script appear as separate "
        "tests. Other output goes to standard error"),
    OPT_JUNIT(&given.report.formats.junit,
              "write the test results to this file as JUnit XML, with the same tests as --tap"),
    OPT_FLAG("allow-missed-faults", &given.report.allows_missed,
             "do not fail the run if a fault is never triggered; only print a warning. Such a fault waits for a "
             "recovery step (--at) or a client request that never occurs"),
    OPT_FLAG("k,keep", &given.keep, "if the run fails, keep the folder of the ensemble, and print its path"),
    OPT_FLAG("q,quiet", &given.report.quiet, "print only errors, and warnings about a test that may be invalid"),
    TWIN_OPTIONS(&given.original, "FILE",
                 "copy the members and settings of your own ensemble. FILE is a zoo.cfg, a folder of such files, a "
                 "Compose file, or the output of `helm template`; see `up`"),
    OPT_FLAG("sandbox", &given.sandbox,
             "run the command in a sandbox with its own network, process ids and /tmp. In the sandbox, zoo1 listens on "
             "localhost:2181 (Linux only)"),
    PACE_OPTION(&given.topology),
    MEMBERS_OPTIONS(&given.topology),
    SERVER_OPTIONS(&given.topology),
    OPT_TEXT(
        "engine", "ENGINE", &given.engine,
        "the server implementation: zkserver (built in), apache (Apache ZooKeeper), or a release such as "
        "apache@3.10.0. With apache:N, N servers run Apache ZooKeeper and the others run zkserver (default: zkserver)"),
    OPT_MS("start-timeout", &given.start_timeout_ms,
           "maximum time to wait until all servers serve (default: 30s; 5m with Apache ZooKeeper)"),
    {0}};

/* The processes of the command, the scenario and the helpers of `run`. The signal handler reads the pids. */
static struct run_process {
    volatile sig_atomic_t pid; /* 0 if there is no process or it has exited */
    int exit;
    int64_t began_us, took_us;
    struct capture *capture; /* with --report, while it runs; otherwise NULL */
    struct bytes output;     /* with --report, its last output */
} command, scenario, traffic, heal;

static struct scenario_results results;

static struct sandbox sandbox;
static json_t *discarded; /* of sandbox_discarded() */
static bool has_own_terminal;
static volatile sig_atomic_t is_starting; /* a signal may be older than the processes, so they have not received it */
static volatile sig_atomic_t is_ending;   /* a signal has asked the command and the scenario to exit */
static struct service_results services;

/* --- the command and the scenario --- */

/* Returns true if the terminal sent the signal. The terminal sends signals to the whole foreground process group, so
 * the children have received it already. All other signals must be forwarded. A sender outside the PID namespace, such
 * as `docker stop`, has the pid 0 here, like the terminal; only Linux distinguishes them. */
static bool is_from_terminal(const siginfo_t *info)
{
#ifdef SI_KERNEL
    return info->si_code == SI_KERNEL;
#else
    return info->si_pid == 0;
#endif
}

static void pass_on(int signal, siginfo_t *info, void *context)
{
    (void)context;
    if (signal != SIGUSR1 && signal != SIGUSR2) is_ending = true;

    /* `run` has passed this key on already; see capture.c. */
    if (has_own_terminal && info->si_code == SI_USER && info->si_pid == getpid()) return;
    if (is_from_terminal(info) && !is_starting) {
        if (has_own_terminal && command.pid > 0) kill(-(pid_t)command.pid, signal);
        return;
    }
    if (command.pid > 0) kill((pid_t)command.pid, signal);
    if (scenario.pid > 0) kill((pid_t)scenario.pid, signal);
    if (heal.pid > 0 && is_ending) kill((pid_t)heal.pid, signal);
}

static const int passed[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2};
enum { PASSED = sizeof passed / sizeof *passed };
static struct sigaction former[PASSED];

static const struct sigaction passing = {.sa_sigaction = pass_on, .sa_flags = SA_SIGINFO | SA_RESTART};

/* Holds the signals until pass_signals(), so that they reach the command and the scenario. Returns the former mask. */
static sigset_t hold_signals(void)
{
    sigset_t set, before;
    sigemptyset(&set);
    for (size_t i = 0; i < PASSED; i++) sigaddset(&set, passed[i]);
    sigprocmask(SIG_BLOCK, &set, &before);

    is_starting = true;
    for (size_t i = 0; i < PASSED; i++) sigaction(passed[i], &passing, &former[i]);
    return before;
}

static void pass_signals(const sigset_t *before)
{
    sigprocmask(SIG_SETMASK, before, NULL);
    is_starting = false;
}

/* A signal that was ignored when `run` started is ignored by the command. */
static void prepare_command(const void *unused)
{
    (void)unused;
    for (size_t i = 0; i < PASSED; i++) sigaction(passed[i], &former[i], NULL);
    if (command.capture) capture_enter(command.capture);
}

/* Returns the pid; -1 with *why on failure. */
static pid_t start_command(char **argv, bool to_stderr, char **why)
{
    pid_t pid = spawn(&(struct spawn){.argv = argv,
                                      .out = to_stderr ? STDERR_FILENO : SPAWN_INHERIT,
                                      .dies_with_parent = !sandbox.holder,
                                      .sandbox = sandbox.holder,
                                      .prepare = prepare_command},
                      why);
    if (pid > 0) command.pid = pid;
    if (pid > 0 && command.capture) capture_begin(command.capture, pid);
    return pid;
}

static void start_scenario(const struct run_request *w, const char *folder)
{
    char *why = NULL;
    scenario.began_us = clock_us();
    scenario.capture = w->report.formats.html ? capture_new(CAPTURE_BESIDE) : NULL;
    pid_t pid = scenario_start(&w->script, folder, (pid_t)command.pid, scenario.capture, &why);
    if (scenario.capture) capture_begin(scenario.capture, pid);
    if (pid < 0) scenario.exit = talk_fail(EXIT_FAILED, why);
    scenario.pid = pid > 0 ? pid : 0;
}

/* Starts `heal --all` if the script has failed. Without a quorum, a correct client would retry without an end. */
static void heal_after_failure(const struct run_request *w, const char *folder)
{
    struct scenario_results so_far = scenario_read(&w->script, folder, scenario.exit);
    bool has_failed = so_far.exit != EXIT_DONE;
    scenario_results_free(&so_far);
    if (!has_failed) return;

    terminal_line(stderr,
                  "pseudo-cluster: the scenario %s has failed, so `run` removes its faults with `heal --all` and waits "
                  "for the command. If the command never ends, start it with `spawn` in the scenario, as `explore` "
                  "does with --service",
                  w->scenario);
    if (w->report.formats.html) run_report_ask_why(folder);
    heal.began_us = clock_us();
    heal.pid = run_start_own((char *[]){"pseudo-cluster", "heal", "--all", NULL}, "/dev/null");
}

static void await_jobs(const struct run_request *w, const char *folder)
{
    struct run_process *jobs[] = {&command, &scenario, &traffic, &heal};
    while (command.pid || scenario.pid || heal.pid) {
        int status = 0;
        pid_t pid = child_wait_or_signal(CHILD_ANY, &status);
        assert(pid > 0 || errno == EINTR); /* SIGCHLD has its default action: see process_begin() */
        for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
            if (pid <= 0 || jobs[i]->pid != pid) continue; /* the supervisor is also a child */
            jobs[i]->pid = 0;
            jobs[i]->exit = child_exit_code(status);
            jobs[i]->took_us = clock_us() - jobs[i]->began_us;
            if (jobs[i] == &scenario && command.pid && !is_ending) heal_after_failure(w, folder);
        }
    }
}

/* Ends the clients of `traffic` and waits for their summary. Unlike SIGINT, SIGTERM is not ignored by background
 * commands. */
static void end_traffic(void)
{
    if (!traffic.pid) return;
    kill((pid_t)traffic.pid, SIGTERM);
    traffic.exit = child_exit_code(child_wait((pid_t)traffic.pid));
    traffic.pid = 0;
}

/* Starts the command with its sandbox and the copy of its output. Returns -1 with *why on failure. */
static int begin_command(const struct run_request *w, char **why)
{
    if (w->report.formats.html &&
        !(command.capture = capture_new(w->report.formats.tap ? CAPTURE_TO_STDERR : CAPTURE_COMMAND)))
        return fail_with(why, "cannot copy the output of the command: %s", strerror(errno));
    has_own_terminal = command.capture && capture_separates(command.capture);
    if (w->sandbox && sandbox_open(&sandbox, w->command, why) != 0) return -1;
    return start_command(w->command, w->report.formats.tap, why) < 0 ? -1 : 0;
}

/* Judges and ends the services that the test has spawned. A signal ends `run` meanwhile, because no child gets it. */
static void end_services(struct cluster_handle *ensemble)
{
    json_t *listing = services_list(ensemble, NULL);
    bool has_services = json_array_size(FIELD(listing, result_line, services)) > 0;
    json_decref(listing);
    if (!has_services) return;

    for (size_t i = 0; i < PASSED; i++) sigaction(passed[i], &former[i], NULL);
    bool has_failed = scenario.exit || (command.exit && command.exit != RUN_EXIT_UNDECIDED);
    services = services_wait(ensemble, &(struct services_wait){.only_exits = has_failed, .ends = true});
    for (size_t i = 0; i < PASSED; i++) sigaction(passed[i], &passing, NULL);
}

/* Runs both and waits for both. A script that should run as long as the command uses `running`. ensemble: NULL if it is
 * borrowed. */
static void run_both(struct run_request *w, const char *folder, struct cluster_handle *ensemble)
{
    char *why = NULL;
    program_export_own();
    sigset_t mask = hold_signals();
    if (w->traffic) traffic.pid = w->report.traffic = run_start_own(w->traffic, NULL);
    command.began_us = clock_us();
    bool has_begun = !w->command || begin_command(w, &why) == 0;
    if (has_begun && w->scenario) start_scenario(w, folder);
    pass_signals(&mask);
    if (!has_begun) {
        command.exit = talk_fail(EXIT_NO_EXEC, why);
        end_traffic();
        return;
    }

    await_jobs(w, folder);
    if (w->scenario) {
        results = scenario_read(&w->script, folder, scenario.exit);
        scenario.exit = results.exit;
    }
    if (results.advice) terminal_line(stderr, "pseudo-cluster: %s", results.advice);
    if (ensemble) end_services(ensemble); /* they can run in the sandbox */

    discarded = sandbox_discarded(&sandbox, w->command);
    sandbox_close(&sandbox);
    end_traffic();
    if (command.capture) command.output = capture_end(command.capture);
    if (scenario.capture) scenario.output = capture_end(scenario.capture);
}

/* Returns the value of --engine if a server of the ensemble does not run zkserver, else NULL. */
static const char *other_engine(const struct run_request *w, const struct cluster_handle *ensemble)
{
    return ensemble->cluster.apaches != 0 ? w->engine : NULL;
}

/* Returns the exit code of `run`. */
static int report(const struct run_request *w, struct cluster_handle *ensemble)
{
    char *skipped = w->scenario && !scenario.exit ? script_skip_reason(ensemble->cluster.dir) : NULL;
    const struct run_process *job = w->command ? &command : &scenario;
    const struct test_result test = {.command = w->command,
                                     .exit = command.exit,
                                     .began_us = job->began_us,
                                     .took_us = job->took_us,
                                     .script = w->scenario,
                                     .script_exit = scenario.exit,
                                     .script_failure = results.failure,
                                     .script_advice = results.advice,
                                     .script_is_about_servers = results.is_about_servers,
                                     .heal_us = heal.began_us,
                                     .skipped = skipped,
                                     .engine = other_engine(w, ensemble),
                                     .assertions = results.assertions,
                                     .output = &command.output,
                                     .script_output = &scenario.output,
                                     .again = w->again};
    struct run_outcome outcome;
    run_outcome_begin(&outcome, &test, scenario.began_us, scenario.took_us);

    run_outcome_take_services(&outcome, &services);
    if (services.note && !w->report.quiet) terminal_line(stderr, "pseudo-cluster: note: %s", services.note);
    service_results_free(&services);

    /* await_jobs() sets took_us only if the clients have exited before the test. */
    bool traffic_has_failed = w->traffic && (!w->report.traffic || (traffic.exit && traffic.took_us));
    if (traffic_has_failed)
        run_outcome_add(
            &outcome, CHECK_TRAFFIC, CHECK_FAILED, "--traffic",
            xasprintf("the load generator (--traffic) exited with code %d before the test ended", traffic.exit));
    else if (traffic.exit)
        run_outcome_add(&outcome, CHECK_TRAFFIC, CHECK_SKIPPED, "--traffic",
                        xstrdup("the test ended before the load generator (--traffic) had completed a request"));

    for (size_t i = 0; i < json_array_size(discarded); i++)
        run_outcome_add(
            &outcome, CHECK_SANDBOX, CHECK_SKIPPED, json_string_value(json_array_get(discarded, i)),
            xstrdup("this file was deleted, because --sandbox discards its private temporary folders. To keep the "
                    "file, write it into your project, or into a folder that you create before the run"));

    int exit = run_report(&outcome, ensemble, &w->report);
    run_outcome_free(&outcome);
    scenario_results_free(&results);
    free(skipped);
    return exit;
}

/* --- the command line --- */

static int take_options(const struct command *self, struct globals *g, int argc, char **argv, bool *over)
{
    struct run_request *w = &given;
    int exit = EXIT_DONE;
    struct again again = {.omitted = ""};
    *over = true;
    if (!again_parse(&again, self, g, argc, argv, &exit)) return exit;
    char *whole = again_line(&again, "");
    w->again = again_masked(&again, whole);
    free(whole);
    again_free(&again);
    if (optind < argc) w->command = argv + optind;
    if (!w->command && !w->scenario) return command_usage(self, "a command is missing, for example: run -- make test");
    if (!w->scenario && (w->report.formats.tap || w->report.formats.junit))
        return command_usage(self, "--tap and --junit need --faults SCRIPT");
    const char *conflict = twin_source_conflict(&w->original, &w->topology, w->n > 0);
    if (conflict) return command_usage(self, "%s", conflict);
    if (!w->n) w->n = 3;
    if (g->dir || g->name) return command_usage(self, "`run` creates a temporary cluster; remove -C and --name");
    char *why = NULL;
    if (w->scenario && !script_read(&w->script, w->scenario, &why)) return talk_fail(EXIT_USAGE, why);
    if (report_options_check(&w->report.formats)) return EXIT_USAGE;
    if (load && !(w->traffic = traffic_command(load, g, &exit))) return exit;
    *over = false;
    return EXIT_DONE;
}

static int run_run(const struct command *self, struct globals *g, int argc, char **argv)
{
    bool over = false;
    int exit = take_options(self, g, argc, argv, &over);
    if (over) return exit;
    struct cluster_handle ensemble;
    command_doubt_settings(self, &given.topology, given.engine);
    if (!given.engine) engine_warn_of_variable(self->name);
    given.original.engine = given.engine;
    if (given.original.n) exit = run_twin(&given.original, &given.topology, &given.n, self->name, given.report.quiet);
    if (exit) return exit;
    struct access lent;
    if (run_borrow(&lent, &given.topology, given.engine, given.scenario || given.traffic || given.sandbox)) {
        access_export(&lent);
        given.report.formats.html = NULL; /* the record of requests belongs to `explore` */
        run_both(&given, lent.dir, NULL);
        return command.exit;
    }
    if (given.sandbox && (exit = run_enter_sandbox(&given.topology))) return exit;
    topology_drop_requirements(&given.topology);
    struct cluster_handle_options options = {.n = (size_t)given.n,
                                             .engine = given.engine,
                                             .topology = given.topology,
                                             .timeout_ms = given.start_timeout_ms,
                                             .timeout_option = "--start-timeout"};
    exit = cluster_handle_start(&ensemble, g, &options);
    if (exit) return exit;
    access_export(&(struct access){ensemble.cluster.dir, ensemble.connect});
    const char *engine = other_engine(&given, &ensemble);
    given.script.has_other_engine = engine != NULL;
    if (!given.report.quiet) {
        struct bytes took = {0};
        put_duration(&took, clock_us() - g->started_us);
        if (engine) bytes_printf(&took, " with the engine %s", engine);
        screen_print(stderr, "pseudo-cluster: %ld server%s up in %s: %s\n", given.n, plural(given.n), bytes_text(&took),
                     getenv("ZOOKEEPER_CONNECT"));
        bytes_free(&took);
    }
    if (given.report.formats.html || (given.scenario && given.command))
        json_decref(cluster_handle_request(&ensemble, OBJECT(any_request, (cmd, "record")), NULL));
    run_both(&given, ensemble.cluster.dir, &ensemble);
    exit = report(&given, &ensemble);
    ensemble.keep = given.keep && exit != EXIT_DONE;
    if (ensemble.keep) terminal_line(stderr, "pseudo-cluster: the folder was kept: %s", ensemble.cluster.dir);
    cluster_handle_close(&ensemble);
    return exit;
}

const struct command cmd_run = {
    .name = "run",
    .args = "[-n N] [--faults SCRIPT] [--] [COMMAND]",
    .summary = "Run a command against a temporary ensemble.",
    .help = "Starts servers on free ports, runs the command with the variables that `env` prints, and deletes the "
            "ensemble. If the command itself runs pseudo-cluster, for example to kill a server, the temporary ensemble "
            "is the target. $PSEUDO_CLUSTER is the path of this program, and its folder is added to the end of PATH. "
            "Signals are forwarded to the command. Writes skip fsync, as with `up --fast`, unless you "
            "add --set forceSync=yes.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster run -- pytest\n"
             "  pseudo-cluster run -n 5 --faults kill-leader.sh --tap -- make test\n"
             "  pseudo-cluster run --traffic rate=100 --faults kill-leader.sh\n"
             "\n"
             "Exit codes: if the command fails, `run` exits with the same code, or with 128+n if signal n killed the "
             "command. Otherwise: 1 the fault script, a service or --traffic failed, a fault was never triggered, or a "
             "report was "
             "not written; 2 usage; 125 the ensemble did not start; 126 the command cannot be executed; 127 the "
             "command was not found.\n",
    .operands = OPERANDS_COMMAND,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("command", PARAM_TEXT, .repeats = true)),
    .run = run_run,
};
