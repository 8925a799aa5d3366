/* zkserver: the command line. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/version.h"
#include "base/xalloc.h"
#include "cli/verbs.h"
#include "conf/conf.h"
#include "control/exit_code.h"
#include "faults/faults.h"
#include "os/files/deployment.h"
#include "os/files/mapped.h"
#include "os/process/process.h"
#include "os/screen.h"
#include "runtime/call.h"
#include "runtime/forkserver.h"
#include "runtime/log.h"
#include "runtime/pidfile.h"
#include "runtime/server.h"

struct server_command {
    const char *name;
    int (*run)(const char *path);
    const char *help;
};

static int verb_version(const char *path)
{
    (void)path;
    printf("%s, version %s\n", script_called() ? "Apache ZooKeeper" : "zkserver", version_text());
    return EXIT_FINISHED;
}

static const struct server_command verbs[] = {
    {"start", verb_start, "Start the server in the background, and return when it accepts connections."},
    {"start-foreground", verb_start_foreground, "Run the server in the foreground, and log to standard error."},
    {"stop", verb_stop, "Stop the server, and wait until it has exited."},
    {"restart", verb_restart, "Stop the server, then start it."},
    {"status", verb_status, "Print the mode of the server: leader, follower, observer or standalone."},
    {"version", verb_version, "Print the version."},
    {"print-classpath", script_print_class_path,
     "Print $CLASSPATH, for scripts that expect zkServer.sh. The server ignores it."},
    {"print-cmd", script_print_command, "Print the command that runs the server in the foreground."},
};
enum { N_VERBS = sizeof verbs / sizeof verbs[0] };

static void usage(FILE *to)
{
    screen_print(to, "usage: zkserver [--config DIR] start|start-foreground|stop|restart|status|version [zoo.cfg]\n"
                     "       zkserver [--config DIR] rebuild [zoo.cfg] [--salvage]\n"
                     "       zkserver [--config DIR] purge [zoo.cfg] [-n KEEP]\n"
                     "       zkserver [--config DIR] import [zoo.cfg] [--no-logs]\n"
                     "       zkserver --from-env [COMMAND [ARGUMENT...]]\n");
}

static void help(void)
{
    usage(stdout);
    screen_print(stdout, "\nRun a ZooKeeper server: standalone, or as a member of an ensemble.\n"
                         "The configuration file is zoo.cfg in DIR (default: the current folder).\n\n"
                         "commands\n");
    for (size_t i = 0; i < N_VERBS; i++) screen_print(stdout, "  %-18s%s\n", verbs[i].name, verbs[i].help);
    screen_print(stdout, "  %-18s%s\n", "rebuild",
                 "Move a stopped server's data aside. The next start copies all data from the leader.");
    screen_print(stdout, "  %-18s%s\n", "purge", "Delete old snapshots and log records of a stopped server.");
    screen_print(stdout, "  %-18s%s\n", "import",
                 "Import the data of Apache ZooKeeper from dataDir into a stopped server.");
    screen_print(
        stdout,
        "\noptions\n"
        "  %-18s%s\n  %-18s%s\n  %-18s%s\n  %-18s%s\n",
        "--from-env",
        "write zoo.cfg and myid from ZOO_SERVERS, ZOO_MY_ID and the other variables of the\n"
        "                    container image `zookeeper`, then run COMMAND: a program, or a command of zkserver\n"
        "                    (default: start-foreground)",
        "--config DIR", "folder of the configuration file (default: the current folder)", "-n KEEP",
        "purge: number of snapshots to keep (default: 3)", "--no-logs",
        "import: import only the newest snapshot, without the transaction logs");
    screen_print(stdout, "  %-18s%s\n", "--salvage",
                 "rebuild: keep the transactions before the damage; use it if no server is intact");
    screen_print(
        stdout,
        "\nenvironment variables, also read from zookeeper-env.sh and java.env next to the configuration file\n"
        "  %-18s%s\n  %-18s%s\n  %-18s%s\n  %-18s%s\n  %-18s%s\n  %-18s%s\n",
        DEPLOYMENT_FOLDER, "the same as --config", DEPLOYMENT_CONF, "name of the configuration file (default: zoo.cfg)",
        PIDFILE_VARIABLE, "pid file (default: zookeeper_server.pid in dataDir)", CONF_LISTEN,
        "listen address, such as 0.0.0.0, for ports without a configured address (default: localhost)",
        LOG_FOLDER_VARIABLE, "folder of zkserver.log, the log of a background server (default: dataDir)",
        CONF_SERVER_FLAGS,
        "options -Dzookeeper.KEY=VALUE, which act like lines of zoo.cfg; also read from " CONF_FLAGS);
    screen_print(stdout, "\nexit codes\n");
#define EXIT_CODE_LINE(name, number, text) screen_print(stdout, "  %-4d%s\n", number, text);
    EXIT_CODES(EXIT_CODE_LINE)
}

/* The variables of a deployment do not concern a member of a supervisor, whose file has an absolute path. */
static bool is_supervised(void)
{
    return getenv("PSEUDO_CLUSTER_FD") != NULL;
}

static void take_variables(const char *path)
{
    const char *slash = strrchr(path, '/');
    char *folder = slash ? xasprintf("%.*s/", (int)(slash - path), path) : xstrdup(".");
    deployment_variables(folder);
    free(folder);
}

/* Returns the path of the configuration by the rules of zkServer.sh: a name refers to $ZOOCFGDIR, a path is used
 * unchanged. Also takes the variables from the files next to it. */
static char *conf_path(const char *name)
{
    const char *dir = getenv(DEPLOYMENT_FOLDER);
    if (is_supervised()) return xstrdup(name ? name : "zoo.cfg");
    bool given = dir && *dir != '\0';
    if (given) deployment_variables(dir);
    if (!name) name = getenv(DEPLOYMENT_CONF);
    if (!name || *name == '\0') name = "zoo.cfg";
    if (given && !strchr(name, '/')) return xasprintf("%s/%s", getenv(DEPLOYMENT_FOLDER), name);
    if (!given) take_variables(name);
    return xstrdup(name);
}

/* Parses [zoo.cfg] [-n KEEP], in any order. */
static int run_purge(int argc, char **argv)
{
    enum { KEEP = 3, KEEP_MAX = 1000000 };
    const char *path = NULL;
    long keep = KEEP;
    bool good = true;
    for (int i = 0; i < argc && good; i++) {
        char *end = NULL;
        if (strcmp(argv[i], "-n") == 0 && i + 1 < argc) {
            keep = strtol(argv[++i], &end, 10);
            good = *argv[i] != '\0' && *end == '\0' && keep >= 1 && keep <= KEEP_MAX;
        } else {
            good = !path && *argv[i] != '-';
            path = argv[i];
        }
    }
    if (good) {
        char *whole = conf_path(path);
        int code = verb_purge(whole, (int)keep);
        free(whole);
        return code;
    }
    screen_print(stderr, "usage: zkserver purge [zoo.cfg] [-n KEEP]; KEEP must be at least 1\n");
    return EXIT_CONF;
}

/* Parses [zoo.cfg] [FLAG], in any order. */
static int run_with_flag(const char *verb, const char *flag, int (*run)(const char *path, bool has_flag), int argc,
                         char **argv)
{
    const char *path = NULL;
    bool has_flag = false, good = true;
    for (int i = 0; i < argc && good; i++) {
        if (strcmp(argv[i], flag) == 0) {
            has_flag = true;
        } else {
            good = !path && *argv[i] != '-';
            path = argv[i];
        }
    }
    if (!good) {
        screen_print(stderr, "usage: zkserver %s [zoo.cfg] [%s]\n", verb, flag);
        return EXIT_CONF;
    }
    char *whole = conf_path(path);
    int code = run(whole, has_flag);
    free(whole);
    return code;
}

static int run_verb(const struct server_command *v, const char *name)
{
    char *path = conf_path(name);
    script_set_log();
    if (v->run == verb_start || v->run == verb_restart) script_check_env_file();
    if (script_called() && v->run == verb_start_foreground) {
        screen_print(stderr, "Using config: %s\n", path);
        log_to_stdout();
    }
    int code = v->run(path);
    free(path);
    return code;
}

/* forkserver_serve() returns once in each member's process. */
static int run_members(const char *requests, char *room)
{
    int fd = atoi(requests);
    unsetenv(FORKSERVER_VARIABLE);
    char *path = forkserver_serve(fd, room);
    int code = verb_start_foreground(path);
    free(path);
    return code;
}

static bool is_command(const char *name)
{
    size_t i = 0;
    while (i < N_VERBS && strcmp(verbs[i].name, name) != 0) i++;
    return i < N_VERBS || strcmp(name, "rebuild") == 0;
}

static int run_command(const char *name, int argc, char **argv)
{
    if (strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0 || strcmp(name, "help") == 0) {
        help();
        return EXIT_FINISHED;
    }
    if (strcmp(name, "--version") == 0) return verb_version(NULL);
    if (strcmp(name, "purge") == 0) return run_purge(argc - 2, argv + 2);
    if (strcmp(name, "import") == 0) return run_with_flag(name, "--no-logs", verb_import, argc - 2, argv + 2);
    if (strcmp(name, "rebuild") == 0) return run_with_flag(name, "--salvage", verb_rebuild, argc - 2, argv + 2);
    for (size_t i = 0; i < N_VERBS && argc <= 3; i++)
        if (strcmp(verbs[i].name, name) == 0) return run_verb(&verbs[i], argc > 2 ? argv[2] : NULL);
    if (script_called()) return script_usage(argv[0]);
    if (*name && !is_command(name)) screen_print(stderr, "unknown command '%s'\n", name);
    usage(stderr);
    char *more = call_text("--help", NULL);
    screen_print(stderr, "For help, run: %s\n", more);
    free(more);
    return EXIT_CONF;
}

int main(int argc, char **argv)
{
    process_begin();
    /* With a private index of the log, a server could acknowledge writes that the next start does not find. */
    mapped_exit_when_full("cannot write to a file in the folder of the transaction log: the disk is full; free some "
                          "space, then start the server again\n",
                          EXIT_DISK);
    const char *requests = getenv(FORKSERVER_VARIABLE);
    deployment_take_script(argv);
    call_begin(argv[0]);
    server_supervise_by(faults_open);
    if (is_supervised()) unsetenv(PIDFILE_VARIABLE);
    if (requests && argc == 3) return run_members(requests, argv[2]);
    int kafka_code = kafka_script_run(argc, argv);
    if (kafka_code >= 0) return kafka_code;
    if (argc > 2 && strcmp(argv[1], "--config") == 0) {
        setenv(DEPLOYMENT_FOLDER, argv[2], 1);
        argv[2] = argv[0];
        argv += 2;
        argc -= 2;
    }
    char *foreground[] = {argv[0], "start-foreground", NULL};
    if (argc > 1 && strcmp(argv[1], "--from-env") == 0) {
        bool own = argc > 2 && is_command(argv[2]);
        int code = container_run(own ? argv + argc : argv + 2);
        if (code >= 0) return code;
        if (own) argv[1] = argv[0];
        argc = own ? argc - 1 : 2;
        argv = own ? argv + 1 : foreground;
    }
    const char *name = argc > 1 ? argv[1] : "";
    script_begin(argv[0]);
    int code = run_command(name, argc, argv);
    return script_called() ? script_exit_code(name, code) : code;
}
