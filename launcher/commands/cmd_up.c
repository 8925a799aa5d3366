/* Implements `pseudo-cluster up`. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/browse.h"
#include "launcher/cli/command.h"
#include "launcher/cli/fault_command.h"
#include "launcher/cli/older_programs.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/engine_text.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/cluster/view.h"
#include "launcher/commands/up_private.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/outcome.h"
#include "launcher/system/text.h"
#include "launcher/terminal/globals.h"
#include "launcher/terminal/talk.h"
#include "os/clock.h"

static struct {
    struct up up;
    long voters, timeout_ms;
    const char *engine;
    bool foreground, page, fast, no_start;
} given = {.timeout_ms = 30000};

static struct twin_setup twin = {.rate = 1000, .admin_port = 8080};

static const struct option_row option_rows[] = {
    OPT_HEADING("Options"),
    OPT_NUMBER("n", "N", &given.voters, 1, MEMBERS_MOST, "number of servers; the same as `up N`"),
    OPT_FLAG("fast", &given.fast,
             "skip fsync (forceSync=no). Acknowledged writes can then be lost, but only if this machine loses power or "
             "its kernel crashes"),
    PACE_OPTION(&given.up.topology),
    MEMBERS_OPTIONS(&given.up.topology),
    SERVER_OPTIONS(&given.up.topology),
    OPT_TEXT("engine", "ENGINE", &given.engine,
             "server implementation: zkserver (default), apache ($ZOOKEEPER_HOME or Debian's package), or a release "
             "such as apache@3.10.0, which Maven downloads into $XDG_CACHE_HOME/pseudo-cluster. With apache:N, only "
             "the last N servers run Apache ZooKeeper"),
    IMPORT_OPTION(&given.up.topology),
    OPT_FLAG("defaults", &given.up.topology.resets, "do not reuse the options and the members of the previous `up`"),
    OPT_MS("timeout", &given.timeout_ms, "maximum time to wait until all servers serve (default: 30s)"),
    OPT_FLAG("f,foreground", &given.foreground,
             "stay in the foreground, print events as `watch` does, and stop the cluster on Ctrl-C or SIGTERM. Use it "
             "in containers and service managers"),
    OPT_FLAG("ui", &given.page, "open the web page, like `ui`"),
    OPT_FLAG("no-start", &given.no_start,
             "create the cluster, but leave its servers down. Start them one by one with `start`"),
    OPT_FLAG("dry-run", &given.up.is_dry, "print the servers, ports, files and settings, and start nothing"),
    OPT_HEADING("Options to start a local copy of another ensemble (a twin)"),
    TWIN_OPTIONS(
        &twin.source, "SOURCE",
        "copy the members and settings of SOURCE: a zoo.cfg, a folder of such files, a Compose file, the output of "
        "`helm template`, or HOST:PORT,... of a running ensemble. `up` opens at most one session on that ensemble"),
    OPT_FLAG("data", &twin.data, "also copy the znodes of SOURCE, from its data folder or from its running servers"),
    OPT_FILE("data-from", "PATH", &twin.data_from,
             "copy the znodes from a backup: a dataDir, a copy made by `save`, a snapshot of Apache ZooKeeper, or a "
             "file or folder that `import` accepts"),
    OPT_FLAG("ephemerals", &twin.ephemerals,
             "copy ephemeral znodes as persistent znodes (default: skip ephemeral znodes)"),
    OPT_NUMBER("rate", "N", &twin.rate, 1, 1000000,
               "read at most N znodes per second from a running ensemble (default: 1000)"),
    OPT_LIST("auth", "SCHEME:CREDENTIAL", command_take_auth, &twin.auth,
             "authenticate with these credentials, such as digest:joe:password, to access znodes with ACLs; can be "
             "repeated. @FILE reads credentials from a file"),
    OPT_NUMBER("admin-port", "PORT", &twin.admin_port, 1, 65535,
               "AdminServer port of the running ensemble, from which `up` reads settings (default: 8080)"),
    {0}};

/* --- parse --- */

static int parse_count(const struct command *self, const char *word)
{
    if (strncmp(word, "zoo", 3) == 0)
        return command_usage(
            self, "`up` takes a number of servers, not a target; to start a server that is down, use `start %s`", word);

    long voters;
    if (!parse_number(word, 1, MEMBERS_MOST, &voters))
        return command_usage(self, "'%s' is not a number of servers from 1 to %d, a file or a folder", word,
                             MEMBERS_MOST);
    if (given.voters && given.voters != voters)
        return command_usage(self, "-n %ld and %ld both give the number of servers; give one of them", given.voters,
                             voters);
    given.voters = voters;
    return EXIT_DONE;
}

/* A number is never a path, even if a folder has this name. */
static bool is_path(const char *word)
{
    if (!word[strspn(word, "0123456789.")] && *word != '.') return false;
    return strpbrk(word, "./") || access(word, F_OK) == 0;
}

static int parse_operands(const struct command *self, char **operands, int n)
{
    int n_paths = 0;
    for (int i = 0; i < n; i++) n_paths += is_path(operands[i]);
    if (n_paths == 0 && n > 1) return command_usage(self, "unexpected argument '%s'", operands[1]);
    if (n_paths == 0) return n ? parse_count(self, operands[0]) : EXIT_DONE;

    for (int i = 0; i < n; i++) {
        if (parse_number(operands[i], 1, MEMBERS_MOST, &given.voters)) break;
        if (access(operands[i], F_OK) != 0) return command_usage(self, "%s: %s", operands[i], strerror(errno));
    }
    if (given.voters) return command_usage(self, "the files define the servers; leave out the number of servers");

    given.up.paths = operands;
    given.up.n_paths = n;
    return EXIT_DONE;
}

/* Completes `given` with the operands, and checks it as a whole. Returns an exit code. */
static int parse(const struct command *self, char **operands, int n)
{
    int exit = parse_operands(self, operands, n);
    if (exit) return exit;

    command_doubt_settings(self, &given.up.topology, given.engine);
    given.up.topology.said |= given.up.topology.resets || given.up.topology.imports;
    if (given.fast) topology_drop_requirements(&given.up.topology);
    return EXIT_DONE;
}

/* --- plan --- */

/* Finds the cluster, and gives it the options and its servers. Returns an exit code. */
static int plan(struct up *up, struct cluster *cluster, const struct command *self, const struct globals *g)
{
    up->boot = (struct boot){.cluster = cluster,
                             .n = (size_t)given.voters,
                             .timeout_ms = given.timeout_ms,
                             .engine = given.engine,
                             .no_start = given.no_start};

    char *why = NULL;
    int located = up->n_paths ? cluster_locate_here(cluster, g, &why) : cluster_locate(cluster, g, &why);
    if (located != 0) return talk_fail(EXIT_USAGE, why);
    cluster->topology = up->topology;

    int exit = up_take_twin(up, &twin, self, g);
    return exit || up->has_source ? exit : up_take_files(up);
}

/* --- report --- */

/* Appends a line if the command has started servers that had data. */
static void put_recovered(struct bytes *b, const json_t *end, const struct cluster_status *status)
{
    const json_t *ids = FIELD(end, result_line, recovered);
    size_t n = json_array_size(ids);
    if (n == 0) return;

    if (n == 1)
        bytes_printf(b, "zoo%d recovered its", (int)json_integer_value(json_array_get(ids, 0)));
    else
        bytes_printf(b, "%zu servers recovered their", n);
    bytes_printf(b, " data from disk, up to zxid %s", FIELD_TEXT(end, result_line, recovered_zxid));

    bool has_apache = false;
    servers_each(server, status) has_apache |= member_kind(engine_named(server->engine))->is_jvm;
    bytes_printf(b, "%s\n", has_apache ? " (Apache's are not counted)" : "");
}

static void put_headline(struct bytes *b, const struct globals *g, const json_t *end,
                         const struct cluster_status *status)
{
    if (given.no_start) {
        bytes_printf(b, "%zu server%s configured, none started\n\n", status->n, plural(status->n));
        return;
    }

    bool already = op_outcome_in(end) == OUTCOME_ALREADY_UP;
    server_count_put(b, status);
    bytes_printf(b, " %s", already ? "already up" : "up in ");
    if (!already) put_duration(b, clock_us() - g->started_us);
    if (status->n > 1) bytes_printf(b, ", leader zoo%" PRId64 ", epoch %" PRId64, status->leader, status->epoch);
    relaxed_put(b, status);
    bytes_u8(b, '\n');
    put_recovered(b, end, status);
    bytes_u8(b, '\n');
}

/* Prints the status in the last line of the supervisor's answer. */
static void report(const struct globals *g, const struct up *up, const json_t *end)
{
    const struct cluster *cluster = up->boot.cluster;
    json_t *object = FIELD(end, result_line, cluster);
    if (g->json) {
        if (up->fields) json_object_update(object, up->fields);
        FIELD_SET(object, result_line, commands, json_incref(FIELD(end, result_line, commands)));
        talk_json(object);
        return;
    }

    struct bytes b = {0};
    const struct cluster_status status = cluster_status_of(object);
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE) put_headline(&b, g, end, &status);
    servers_put(&b, &status);
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) != EXIT_DONE) {
        addresses_put(&b, &status);
    } else if (given.no_start) {
        addresses_put(&b, &status);
        bytes_printf(&b, "try      %s start %d\n", cluster->call, (int)status.servers[0].id);
    } else {
        connect_put(&b, &status, cluster->call);
    }
    cluster_put_folder(&b, cluster);
    talk_print(&b);
}

/* --- start --- */

/* Starts the cluster, waits until it serves, and reports it. Returns an exit code. */
static int start(const struct globals *g, const struct up *up)
{
    struct control control;
    json_t *end = NULL;
    int exit = boot_cluster(&up->boot, &control, &end);
    if (exit) return exit;

    /* A harness may send its signal as soon as it has read the first line. */
    if (given.foreground) up_foreground_block_signals();
    if (op_outcome_in(end) == OUTCOME_ALREADY_UP) up_print_notices(up->boot.cluster);
    talk_notice(end);
    if (FIELD(end, result_line, cluster)) report(g, up, end);
    older_programs_warn(up->boot.cluster, end);
    const struct cluster_status status = cluster_status_in(end);
    if (!given.engine && status.n > 0 && engine_count_apaches(&status) == 0) engine_warn_of_variable("up");
    exit = talk_end(end);
    if (!given.foreground) control_close(&control);
    return exit;
}

static int run_up(const struct command *self, struct globals *g, int argc, char **argv)
{
    g->accepts_any_protocol = true;
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    exit = parse(self, argv + optind, argc - optind);
    if (exit) return exit;

    struct cluster cluster;
    struct up *up = &given.up;
    exit = plan(up, &cluster, self, g);
    up->boot.foreground = given.foreground;
    if (exit == EXIT_DONE) {
        exit = up->is_dry ? up_dry_run(g, up) : start(g, up);
        if (!up->has_source) up_suggest_files(&cluster, g);
    }

    conf_files_free(&up->files);
    json_decref(up->fields);
    cluster_free(&cluster);
    twin_setup_free(&twin);
    if (exit || up->is_dry) return exit;

    if (given.page) exit = browse(g, true);
    return exit == EXIT_DONE && given.foreground ? up_foreground(g) : exit;
}

const struct command cmd_up = {
    .name = "up",
    .args = "[N | FOLDER | FILE... | --like SOURCE [--data]] [--fast] [--tls] [--sasl] [--kerberos] [--pace apache] "
            "[--observers M] [--engine ENGINE] [--foreground] [--ui]",
    .summary = "Start N servers and return when the ensemble accepts writes.",
    .help =
        "Without N, `up` starts the servers that are configured in confs/, or 3 servers if there are none. If the "
        "cluster is already running, `up` starts the servers that are down, and rejects options that would change "
        "the cluster. It reports edits in confs/ that the running servers lack; `restart` applies them.\n"
        "\n"
        "With a FOLDER or FILEs, `up` runs your own configurations, with their ports and dataDirs. The current folder "
        "then becomes the cluster's folder until `down --clean`, unless you use -C, --name or $PSEUDO_CLUSTER_DIR. The "
        "servers need ids up to 255 and addresses of this machine. Samples, templates and standalone configurations "
        "beside them are skipped. Each server starts as with `zkserver start FILE`: with the variables of java.env "
        "and zookeeper-env.sh beside its file, and in the folder from which its relative dataDir leads to its myid.\n",
    .options = option_rows,
    .notes =
        "Examples\n"
        "  pseudo-cluster up                        # three servers\n"
        "  pseudo-cluster up conf/                  # your own zoo1.cfg, zoo2.cfg, ...\n"
        "  pseudo-cluster up 5 --fast\n"
        "  pseudo-cluster up 3 --tick 200ms --set maxClientCnxns=0\n"
        "  pseudo-cluster --name prod up --like compose.yaml\n"
        "  pseudo-cluster --name prod up --like zk1:2181 --data\n"
        "\n"
        "If you give no option that changes a setting, `up` reuses the settings of the previous `up`. Without N, `up` "
        "keeps the membership changes made by `add` and `remove`, and completes an interrupted change. With new "
        "options, `up` keeps only the voters. If you have your own configurations, it returns to their servers "
        "instead.\n"
        "\n"
        "Without your own configurations, `up` generates confs/zooN.cfg. It does not edit your files: for options that "
        "change a setting, it copies them to run/confs/ and adds the options there. If N differs from the number of "
        "your files, `up` generates new files in run/confs/. In generated files, the server with id i has "
        "client port 2181+i, quorum port 2665+i and election port 3665+i. With -C or --name, a cluster without "
        "configurations gets free ports.\n"
        "\n"
        "With reconfigEnabled=true in your files, the servers themselves rewrite them, as Apache ZooKeeper does.\n"
        "\n"
        "If the set of voters has changed since the previous start, `up` copies the newest data to the servers that "
        "need it, so that no acknowledged write is lost.\n"
        "\n"
        "Exit codes: 0 all servers serve, 1 failed or lost acknowledged writes, 2 usage, 5 timeout (the servers keep "
        "running), 6 a port is in use.\n",
    .operands = OPERANDS_MANY,
    .operand_rows =
        OPERAND_ROWS(OPTIONAL_OPERAND("servers", PARAM_NUMBER), OPTIONAL_OPERAND("files", PARAM_FILE, .repeats = true)),
    .run = run_up,
};
