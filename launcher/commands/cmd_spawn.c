/* Implements `pseudo-cluster spawn`. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/access.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/services.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/services/keeper.h"
#include "launcher/testing/services/service_ready.h"
#include "launcher/testing/services/service_wait.h"
#include "os/clock.h"
#include "os/process/loan.h"

static struct {
    struct service_spec spec;
    json_t *variables; /* of --env */
    long timeout_ms;
} given = {.timeout_ms = READY_WITHIN_MS};

/* A value of a variable need not be UTF-8, and never leaves this process as JSON. */
static void append_text(json_t *list, char *text)
{
    json_array_append_new(list, json_string_nocheck(text));
    free(text);
}

static char *take_variable(const struct option_row *row, const char *value)
{
    (void)row;
    if (*value == '=' || !strchr(value, '=')) return xasprintf("--env takes NAME=VALUE, not '%s'", value);
    if (!given.variables) given.variables = json_array();
    append_text(given.variables, xstrdup(value));
    return NULL;
}

static const struct option_row option_rows[] = {
    OPT_TEXT(
        "ready", "CONDITION", &given.spec.ready,
        "return when this condition of `assert` is true, such as 'znode /workers/a', and do not wait for a session"),
    OPT_FLAG("lazy", &given.spec.is_lazy,
             "the service connects only on demand: wait for no session, and accept each exit with 0"),
    OPT_FLAG("restart", &given.spec.restarts,
             "start the service again after a failed exit, at most three times. Such an exit does not fail the test"),
    OPT_FILE("cwd", "FOLDER", &given.spec.folder, "run the command in this folder (default: the current one)"),
    OPT_LIST("env", "NAME=VALUE", take_variable, NULL, "set a further variable; can be repeated"),
    OPT_MS("timeout", &given.timeout_ms, "kill the service if it is not ready after this time (default: 60s)"),
    {0}};

static void add_cluster_variable(void *list, const char *name, const char *value)
{
    append_text(list, value ? xasprintf("%s=%s", name, value) : xstrdup(name));
}

/* Returns true if the ensemble is that of a run of `explore`, and reports the service to it. */
static bool report_to_explore(const struct cluster *cluster)
{
    char *path = cluster_path(cluster, LOAN_SERVICES_PATH);
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    free(path);
    if (fd < 0) return false;

    dprintf(fd, "%s\n", given.spec.name);
    close(fd);
    return true;
}

/* Starts the keeper. Returns an exit code with *why, or 0 with the id of the service. */
static int launch(struct cluster_handle *ensemble, int64_t *id, char **why)
{
    if (report_to_explore(&ensemble->cluster)) {
        *why = xasprintf("service %s was not started. " LOAN_NO_SERVICES, given.spec.name);
        return EXIT_REFUSED;
    }

    json_t *status = cluster_handle_status(ensemble), *variables = json_array();
    const struct access access = {ensemble->cluster.dir, cluster_status_in(status).connect};
    access_variables(&access, add_cluster_variable, variables);
    json_array_extend(variables, given.variables);
    given.spec.variables = variables;
    int exit = keeper_launch(ensemble, &given.spec, why);
    json_decref(variables);
    json_decref(status);
    if (exit) return exit;

    json_t *listing = services_list(ensemble, NULL);
    *id = FIELD(service_find(FIELD(listing, result_line, services), given.spec.name), status_service, id);
    json_decref(listing);
    if (!*id) *why = xasprintf("the keeper process of service %s has exited before it started it", given.spec.name);
    return *id ? EXIT_DONE : EXIT_FAILED;
}

static int spawn_service(const struct command *self, struct globals *g)
{
    struct cluster_handle ensemble;
    int exit = cluster_refuse_attached(g, self->name);
    if (!exit) exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;

    struct map earlier;
    struct ready_wait wait = {.globals = g, .earlier = &earlier, .stops_at_timeout = true};
    char *why = NULL;
    ready_list_sessions(&earlier, &ensemble);
    exit = launch(&ensemble, &wait.id, &why);

    json_t *end = OBJECT(result_line, (end, self->name), (exit, exit), (error, why));
    if (!exit) {
        wait.until_us = clock_us() + (given.timeout_ms * US_PER_MS);
        command_interruptible(self, g, ensemble.cluster.call);
        service_await_ready(&ensemble, &wait, end);
        interrupt_release();
    }

    struct bytes text = {0};
    if (*FIELD(end, result_line, note)) bytes_printf(&text, "%s\n", FIELD(end, result_line, note));
    if (g->json) talk_json(end);
    if (!g->json) talk_print(&text);
    bytes_free(&text);
    map_free(&earlier);
    free(why);
    cluster_handle_close(&ensemble);
    return talk_end(end);
}

/* Returns the number of words after the first "--", or -1 if there is none. */
static int count_after_dashes(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--") == 0) return argc - i - 1;
    return -1;
}

/* Takes the operands. Returns NULL, or an error message that the caller frees. */
static char *take_operands(int n, char **operands, int n_after_dashes)
{
    /* Without "--", an option of the command could be taken for one of `spawn`. */
    if (n < 2 || n_after_dashes < n - 1)
        return xstrdup("write a name, then --, then the command, for example: spawn worker -- python3 worker.py");
    given.spec.name = operands[0];
    given.spec.argv = operands + 1;

    char *why = service_name_problem(given.spec.name);
    if (why || !given.spec.ready) return why;

    struct ready_condition condition;
    if (!ready_condition_parse(&condition, given.spec.ready, &why)) fail_with(&why, "--ready: %s", why);
    ready_condition_free(&condition);
    return why;
}

static int run_spawn(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE, n_after_dashes = count_after_dashes(argc, argv);
    if (!command_parse(self, g, argc, argv, &exit)) return exit;

    char *why = take_operands(argc - optind, argv + optind, n_after_dashes);
    exit = why ? command_usage(self, "%s", why) : spawn_service(self, g);
    free(why);
    return exit;
}

const struct command cmd_spawn = {
    .name = "spawn",
    .args = "NAME [--ready CONDITION] [--lazy] [--restart] -- COMMAND...",
    .summary = "Start your service, so that its crash fails the test.",
    .help = "The command gets the variables of `env` and its own process group. `spawn` returns when the service has a "
            "session whose ephemeral znodes and watches have not changed for 300 ms, and at most 2 s after its first "
            "session. With Apache ZooKeeper, a session without any of them needs 2 s. It returns at once if the "
            "service exits, or if a fault prevents sessions.\n"
            "\n"
            "service:NAME is a target of `kill`, `stop`, `start`, `restart`, `pause`, `resume` and `logs`. It selects "
            "the sessions of the service wherever client:PID or --client does. `start` and `restart` wait until the "
            "service is ready. `wait services` gives the verdict. `run` and `heal --armed` give it at the end of a "
            "test, and then end the service, as `down` does: with SIGTERM, and SIGKILL after 2 s.\n"
            "\n"
            "The service is its whole group, so a start script can exit with 0 and leave it running. After a failed "
            "exit, its other processes are ended. --restart waits 0.5 s, 1 s and 2 s. NAME has up to 64 letters, "
            "digits, - and _. At most 32 services run. The log keeps the last 10 MB of the output.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster spawn a -- python3 worker.py\n"
             "  pseudo-cluster spawn b --ready 'znode /workers/b' -- java -jar worker.jar\n"
             "  pseudo-cluster spawn api --lazy --restart -- ./start.sh\n"
             "\n"
             "Exit codes: 0 done, 1 the service has failed, 2 usage, 3 the cluster is not running, 4 a running "
             "service has that name, or 32 are running, 5 timeout, 126 the program cannot be executed, 127 the program "
             "was not found.\n",
    .operands = OPERANDS_MANY,
    .operand_rows = OPERAND_ROWS(OPERAND("name", PARAM_TEXT), OPERAND("command", PARAM_TEXT, .repeats = true)),
    .left = "the service keeps running; check its state",
    .undo = "status",
    .run = run_spawn,
};
