/* Implements `pseudo-cluster spawn`. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/protocol/services.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/services/service_launch.h"
#include "launcher/testing/services/service_ready.h"
#include "os/clock.h"
#include "os/process/loan.h"

static struct service_options given;
static const struct option_row option_rows[] = {SERVICE_OPTION_ROWS(given), {0}};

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
    return service_launch(ensemble, &given, id, why);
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
        wait.has_default_limit = !given.timeout_ms;
        wait.until_us = clock_us() + ((given.timeout_ms ? given.timeout_ms : READY_WITHIN_MS) * US_PER_MS);
        command_interruptible(self, g, ensemble.cluster.call);
        services_await_ready(&ensemble, &wait, 1, end);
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
        return xstrdup("write a name, then --, then the command, for example: spawn a -- python3 examples/member.py");
    given.spec.name = operands[0];
    given.spec.argv = operands + 1;

    char *why = service_name_problem(given.spec.name);
    return why ? why : service_options_problem(&given);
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
    .args = "NAME [--ready CONDITION] [--check COMMAND] [--lazy] [--restart] -- COMMAND...",
    .summary = "Start your service, so that its crash fails the test.",
    .help =
        "The command gets the variables of `env` and its own process group. `spawn` returns when the service has a "
        "session whose ephemeral znodes and watches have not changed for 300 ms, and at most 2 s after its first "
        "session. With Apache ZooKeeper, a session without any of them needs 2 s. It returns at once if the "
        "service exits, or if a fault prevents sessions. An exit before any session fails, unless you use --lazy, or "
        "--ready or --check holds. --ready treats the znode of an earlier process as "
        "`wait znode` does.\n"
        "\n"
        "--check has the folder and the variables of the service. `spawn`, `start`, `restart` and the verdict repeat "
        "it until it succeeds, and kill it at their limit. The verdict omits it for a service that is killed, "
        "stopped or paused, or that no server accepts.\n"
        "\n"
        "service:NAME is a target of `kill`, `stop`, `start`, `restart`, `pause`, `resume`, `expire` and `logs`. It "
        "selects "
        "the sessions of the service wherever client:PID or --client does. `start` and `restart` wait until the "
        "service is ready. `wait services` gives the verdict. `run` and `heal --armed` give it at the end of a "
        "test, and then end the service, as `down` does: with SIGTERM, and SIGKILL after 2 s. `heal --armed` also "
        "closes its known sessions.\n"
        "\n"
        "The service is its whole group, so a start script can exit with 0 and leave it running. `stop` signals "
        "the whole group, and sends SIGKILL after 5 s. After a failed exit, its other processes are ended. "
        "--restart waits 0.5 s, 1 s and 2 s. An exit does not count while the session of a killed process is "
        "alive, unless a fault had cut a session of that start, or there is no leader. NAME has up to 64 letters, "
        "digits, - and _. At most 32 services run. The log keeps the last 10 MB of the output.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster spawn a -- python3 examples/member.py\n"
             "  pseudo-cluster spawn b --ready 'znode /workers/b' -- java -jar worker.jar\n"
             "  pseudo-cluster spawn api --lazy --restart -- ./start.sh\n"
             "  pseudo-cluster spawn web --check 'curl -fsS localhost:8080/health' -- ./web\n"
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
