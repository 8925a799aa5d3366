/* Implements `pseudo-cluster up`. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/browse.h"
#include "launcher/cli/command.h"
#include "launcher/cli/fault_command.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/view.h"
#include "launcher/supervisor/boot.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "launcher/terminal/globals.h"
#include "launcher/terminal/talk.h"
#include "launcher/twin/setup.h"
#include "os/clock.h"
#include "os/process/child.h"

static struct {
    struct topology topology;
    struct twin_setup twin;
    long timeout_ms;
    const char *engine, *pace;
    bool foreground, page, fast, dry;
} given = {.timeout_ms = 30000, .twin = {.rate = 1000, .admin_port = 8080}};

static const struct option_row option_rows[] = {
    OPT_HEADING("Options"),
    OPT_FLAG("fast", &given.fast,
             "skip fsync (forceSync=no). Acknowledged writes can then be lost, but only if this machine loses power or "
             "its kernel crashes"),
    OPT_TEXT("pace", "apache", &given.pace,
             "slow down startup, elections and joining the leader to the speed of Apache ZooKeeper 3.9.6 "
             "(startWait=1100, electionWait=480, joinWait=300, observerWait=850)"),
    MEMBERS_OPTIONS(topology_take, &given.topology),
    SERVER_OPTIONS(topology_take, &given.topology),
    OPT_TEXT("engine", "ENGINE", &given.engine,
             "server implementation: zkserver (default), apache ($ZOOKEEPER_HOME or Debian's package), or a release "
             "such as apache@3.10.0, which Maven downloads into $XDG_CACHE_HOME/pseudo-cluster. With apache:N, only "
             "the last N servers run Apache ZooKeeper"),
    OPT_FLAG("defaults", &given.topology.said, "do not reuse the options and the members of the previous `up`"),
    OPT_MS("timeout", &given.timeout_ms, "maximum time to wait until all servers serve (default: 30s)"),
    OPT_FLAG("f,foreground", &given.foreground,
             "stay in the foreground, print events as `watch` does, and stop the cluster on Ctrl-C or SIGTERM. Use it "
             "in containers and service managers"),
    OPT_FLAG("ui", &given.page, "open the web page, like `ui`"),
    OPT_FLAG("dry-run", &given.dry, "print the servers, ports, files and settings, and start nothing"),
    OPT_HEADING("Options to start a local copy of another ensemble (a twin)"),
    TWIN_OPTIONS(
        &given.twin.source, "SOURCE",
        "copy the members and settings of SOURCE: a zoo.cfg, a folder of such files, a Compose file, the output of "
        "`helm template`, or HOST:PORT,... of a running ensemble. `up` opens at most one session on that ensemble"),
    OPT_FLAG("data", &given.twin.data,
             "also copy the znodes of SOURCE, from its data folder or from its running servers"),
    OPT_FILE("data-from", "PATH", &given.twin.data_from,
             "copy the znodes from a backup: a dataDir, a copy made by `save`, a snapshot of Apache ZooKeeper, or a "
             "file or folder that `import` accepts"),
    OPT_FLAG("ephemerals", &given.twin.ephemerals,
             "copy ephemeral znodes as persistent znodes (default: skip ephemeral znodes)"),
    OPT_NUMBER("rate", "N", &given.twin.rate, 1, 1000000,
               "read at most N znodes per second from a running ensemble (default: 1000)"),
    OPT_LIST("auth", "SCHEME:CREDENTIAL", command_take_auth, &given.twin.auth,
             "authenticate with these credentials, such as digest:joe:password, to access znodes with ACLs; can be "
             "repeated. @FILE reads credentials from a file"),
    OPT_NUMBER("admin-port", "PORT", &given.twin.admin_port, 1, 65535,
               "AdminServer port of the running ensemble, from which `up` reads settings (default: 8080)"),
    {0}};

/* --- up --foreground: a child process prints events, and this process waits for signals --- */

/* This handler is needed because some systems discard blocked signals without one. */
static void on_signal(int signal)
{
    (void)signal;
}

/* Returns true with *exit if the child process has exited. In a container, the first process also receives the exit of
 * all orphans. If a signal has ended the child, this process will receive the same signal, as for Ctrl-C. */
static bool is_over(pid_t watcher, int *exit)
{
    int status;
    bool over = false;
    for (pid_t pid; (pid = child_poll(CHILD_ANY, &status)) > 0;) {
        if (pid != watcher || !WIFEXITED(status)) continue;
        *exit = WEXITSTATUS(status);
        over = true;
    }
    return over;
}

static int call(const char *verb, const char *option, struct globals *g)
{
    const struct command *c = command_find(verb);
    char *argv[] = {(char *)verb, (char *)option, NULL};
    command_restart_options();
    return c->run(c, g, option ? 2 : 1, argv);
}

/* Prints the events of the running cluster like `watch --lines`. SIGINT, SIGTERM and SIGHUP stop the cluster. Returns
 * the exit code of `down` after such a signal, or 0 if another command has stopped the cluster. */
static int foreground_stay(struct globals *g)
{
    static const int awaited[] = {SIGINT, SIGTERM, SIGHUP, SIGCHLD};
    const struct sigaction heard = {.sa_handler = on_signal};
    sigset_t set, former;
    sigemptyset(&set);
    for (size_t i = 0; i < sizeof awaited / sizeof *awaited; i++) sigaddset(&set, awaited[i]);
    sigprocmask(SIG_BLOCK, &set, &former);
    fflush(stdout);
    pid_t watcher = fork();
    if (watcher < 0) return talk_fail(EXIT_FAILED, xasprintf("cannot start a process: %s", strerror(errno)));
    if (watcher == 0) {
        sigprocmask(SIG_SETMASK, &former, NULL);
        exit(call("watch", "--lines", g));
    }
    for (size_t i = 0; i < sizeof awaited / sizeof *awaited; i++) sigaction(awaited[i], &heard, NULL);
    for (int signal = 0, exit; signal == 0 || signal == SIGCHLD;) {
        if (sigwait(&set, &signal) != 0) signal = 0;
        if (signal == SIGCHLD && is_over(watcher, &exit)) return exit;
    }
    kill(watcher, SIGTERM);
    return call("down", NULL, g);
}

/* --- the command --- */

/* The field that --like adds to the status or to the plan. */
struct like_fields {
    json_t *like;
};

static void print_up(const struct globals *g, const json_t *end, const char *call, const struct twin_setup *setup)
{
    json_t *cluster = FIELD(end, result_line, cluster);
    if (g->json) {
        if (setup->source.n) FIELD_SET(cluster, like_fields, like, twin_setup_json(setup));
        talk_json(cluster);
        return;
    }
    struct bytes b = {0};
    const struct cluster_status status = cluster_status_of(cluster);
    bool already = strcmp(FIELD(end, result_line, outcome), "already-up") == 0;
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE) {
        server_count_put(&b, &status);
        bytes_printf(&b, " %s", already ? "already up" : "up in ");
        if (!already) put_duration(&b, clock_us() - g->started_us);
        if (status.n > 1) bytes_printf(&b, ", leader zoo%" PRId64 ", epoch %" PRId64, status.leader, status.epoch);
        relaxed_put(&b, &status);
        bytes_printf(&b, "\n\n");
    }
    servers_put(&b, &status);
    connect_put(&b, &status, call);
    talk_print(&b);
}

/* Starts the cluster, waits until it serves, and prints it. */
static int start(const struct globals *g, const struct boot *boot, const struct twin_setup *setup)
{
    struct control control;
    json_t *end = NULL;
    struct bytes differences = {0};
    if (setup->source.n && !g->json) {
        twin_setup_put(&differences, setup);
        talk_print(&differences);
    }
    int exit = boot_cluster(boot, &control, &end);
    if (exit) return exit;
    talk_notice(end);
    if (FIELD(end, result_line, cluster)) print_up(g, end, boot->cluster->call, setup);
    exit = talk_end(end);
    control_close(&control);
    return exit;
}

/* Returns an error message if the options do not fit together, else NULL. */
static char *check_twin(const struct twin_setup *setup, const struct topology *t, bool counted)
{
    const char *conflict = twin_source_conflict(&setup->source, t, counted);
    if (conflict) return xstrdup(conflict);
    if (!setup->source.n)
        return setup->data || setup->ephemerals || setup->auth.n
                   ? xstrdup("--data, --data-from, --ephemerals and --auth work only with --like SOURCE")
                   : NULL;
    if (setup->ephemerals && !setup->data) return xstrdup("--ephemerals needs --data");
    return NULL;
}

static int usage_free(const struct command *self, char *wrong)
{
    int exit = command_usage(self, "%s", wrong);
    free(wrong);
    return exit;
}

/* Returns the text of a table cell, which the caller frees. */
static char *cell_text(const json_t *v)
{
    return json_is_integer(v)  ? xasprintf("%" PRId64, (int64_t)json_integer_value(v))
           : json_is_string(v) ? xstrdup(json_string_value(v))
                               : xstrdup("-");
}

/* Appends rows of JSON objects as a table. The headings are the keys in capitals. */
static void put_rows(struct bytes *b, const json_t *rows, const char *const *keys, size_t columns)
{
    size_t n = (json_array_size(rows) + 1) * columns;
    char **cells = xcalloc(n, sizeof *cells);
    for (size_t i = 0; i < n; i++) {
        const char *key = keys[i % columns];
        cells[i] = i < columns ? xstrdup(key) : cell_text(json_object_get(json_array_get(rows, i / columns - 1), key));
        for (char *p = cells[i]; i < columns && *p; p++) *p = (char)toupper((unsigned char)*p);
    }
    if (n > columns) {
        table_put(b, (const char *const *)cells, columns, n / columns);
        bytes_u8(b, '\n');
    }
    for (size_t i = 0; i < n; i++) free(cells[i]);
    free(cells);
}

/* Prints the plan without carrying it out. */
static int print_plan(const struct globals *g, struct cluster *c, size_t n, const char *engine,
                      const struct twin_setup *setup)
{
    static const char *const servers[] = {"id", "role", "engine", "client", "quorum", "election", "ports"};
    static const char *const files[] = {"path", "action", "reason"}, *const settings[] = {"line", "reason"};
    char *why = NULL, *release = NULL;
    int exit = EXIT_USAGE;
    bool ok = !engine || engine_parse(engine, &c->apaches, &release, &why);
    free(release);
    json_t *plan = ok ? cluster_plan(c, cluster_choose(c, n, engine != NULL), &why, &exit) : NULL;
    if (!plan) return talk_fail(exit, why);
    if (setup->source.n) FIELD_SET(plan, like_fields, like, twin_setup_json(setup));
    struct bytes b = {0};
    if (g->json) {
        talk_json(plan);
    } else {
        if (setup->source.n) twin_setup_put(&b, setup);
        bytes_printf(&b, "nothing was started; this is the plan for %s:\n\n", c->dir);
        put_rows(&b, json_object_get(plan, "servers"), servers, sizeof servers / sizeof *servers);
        put_rows(&b, json_object_get(plan, "files"), files, sizeof files / sizeof *files);
        put_rows(&b, json_object_get(plan, "settings"), settings, sizeof settings / sizeof *settings);
        talk_print(&b);
    }
    json_decref(plan);
    return EXIT_DONE;
}

static int run_up(const struct command *self, struct globals *g, int argc, char **argv)
{
    struct topology *t = &given.topology;
    struct twin_setup *setup = &given.twin;
    long n = 0;
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (given.pace && strcmp(given.pace, "apache") != 0)
        return command_usage(self, "--pace takes apache, not '%s'", given.pace);
    if (optind < argc && strncmp(argv[optind], "zoo", 3) == 0)
        return command_usage(
            self, "`up` takes a number of servers, not a target; to start a server that is down, use `restart %s`",
            argv[optind]);
    if (optind < argc && !parse_number(argv[optind], 1, MEMBERS_MOST, &n))
        return command_usage(self, "'%s' is not a number of servers from 1 to %d", argv[optind], MEMBERS_MOST);
    setup->data |= setup->data_from != NULL;
    char *why = check_twin(setup, t, n > 0);
    if (why) return usage_free(self, why);
    command_doubt_settings(self, t, given.engine);
    struct cluster cluster;
    if (cluster_locate(&cluster, g, &why) != 0) return talk_fail(EXIT_USAGE, why);
    if (given.fast) topology_drop_requirements(t);
    if (given.pace) topology_slow_elections(t);
    cluster.topology = *t;
    setup->data &= !given.dry;
    setup->engine = given.engine;
    if (setup->source.n) exit = twin_setup_prepare(setup, &cluster);
    if (setup->source.n) n = (long)(setup->twin.servers - setup->twin.observers);
    if (exit == EXIT_DONE)
        exit = given.dry ? print_plan(g, &cluster, (size_t)n, given.engine, setup)
                         : start(g, &(struct boot){&cluster, (size_t)n, false, given.timeout_ms, given.engine}, setup);
    cluster_free(&cluster);
    twin_setup_free(setup);
    if (given.dry) return exit;
    if (exit == EXIT_DONE && given.page) exit = browse(g, true);
    return exit == EXIT_DONE && given.foreground ? foreground_stay(g) : exit;
}

const struct command cmd_up = {
    .name = "up",
    .args = "[N | --like SOURCE [--data]] [--fast] [--tls] [--sasl] [--kerberos] [--pace apache] [--observers M] "
            "[--engine ENGINE] "
            "[--foreground] [--ui]",
    .summary = "Start N servers and return when the ensemble accepts writes.",
    .help = "Without N, `up` starts the servers that are configured in confs/, or 3 servers if there are none. If the "
            "cluster is already running, `up` starts the servers that are down, and rejects options that would change "
            "the cluster. It reports edits in confs/ that the running servers lack; `restart` applies them.\n",
    .options = option_rows,
    .notes =
        "Examples\n"
        "  pseudo-cluster up                        # three servers\n"
        "  pseudo-cluster up 5 --fast\n"
        "  pseudo-cluster up 3 --tick 200ms --set maxClientCnxns=0\n"
        "  pseudo-cluster --name prod up --like compose.yaml\n"
        "  pseudo-cluster --name prod up --like zk1:2181 --data\n"
        "\n"
        "If you give no option that changes a setting, `up` reuses the settings of the previous `up`. Without N, `up` "
        "keeps the membership changes made by `add` and `remove`, and completes an interrupted change.\n"
        "\n"
        "`up` never changes the files in confs/. It copies them to run/confs/ and adds the options there. If N differs "
        "from the number of files in confs/, `up` generates new files in run/confs/. The server with id i then has "
        "client port 2181+i, quorum port 2665+i and election port 3665+i. With -C or --name, a cluster without "
        "configurations gets free ports.\n"
        "\n"
        "If the set of voters has changed since the previous start, `up` copies the newest data to the servers that "
        "need it, so that no acknowledged write is lost.\n"
        "\n"
        "Exit codes: 0 all servers serve, 1 failed, 2 usage, 5 timeout (the servers keep running), 6 a port is in "
        "use.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("servers", PARAM_NUMBER)),
    .run = run_up,
};
