/* Implements `pseudo-cluster ps`. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/command.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/running.h"
#include "launcher/cluster/view.h"
#include "launcher/system/program.h"
#include "launcher/terminal/fields.h"
#include "launcher/terminal/talk.h"
#include "os/clock.h"

enum { COLUMNS = 6, ANSWER_WITHIN_MS = 5000 };

/* Requests the status of a cluster. Returns false if it has been stopped in the meantime. */
static bool ask(struct control *control, const char *dir)
{
    struct cluster c = {.dir = (char *)dir, .name = (char *)dir, .call = (char *)"pseudo-cluster"};
    char *why = NULL;
    if (control_open(control, &c, &why) != 0) {
        free(why);
        return false;
    }
    control_request(control, OBJECT(any_request, (cmd, "status")));
    return true;
}

/* Returns the status, a new reference, and closes the connection. Returns NULL if the supervisor has exited, or if it
 * has not answered at the deadline. */
static json_t *await_status(struct control *control, const char *dir, int64_t deadline_us)
{
    json_t *cluster = NULL;
    bool timed_out = false;
    while (!cluster) {
        int64_t left_ms = (deadline_us - clock_us()) / 1000;
        json_t *line = control_next(control, left_ms > 0 ? (int)left_ms : 0, &timed_out);
        if (!line) break;
        cluster = json_incref(FIELD(line, result_line, cluster));
        json_decref(line);
    }
    control_close(control);

    if (timed_out)
        terminal_line(stderr,
                      "pseudo-cluster ps: the cluster in %s does not answer; its supervisor may be suspended. "
                      "Its process id is in " LOCK_PATH,
                      dir);
    return cluster;
}

/* Returns the cluster's name for --name, which the caller frees; "-" if its folder is not in the state folder. */
static char *name_of(const char *dir)
{
    char *all = cluster_state_path("");
    size_t len = all ? strlen(all) : 0;
    bool named = all && strncmp(dir, all, len) == 0 && dir[len] && !strchr(dir + len, '/');
    free(all);
    return xstrdup(named ? dir + len : "-");
}

static void put_row(const char **cells, char **made, const json_t *object)
{
    const struct cluster_status cluster = cluster_status_of(object);
    size_t serving = 0;
    servers_each(server, &cluster) serving += server->serving;

    cells[0] = made[0] = name_of(cluster.dir);
    cells[1] = made[1] = xasprintf("%zu of %zu", serving, cluster.n);
    cells[2] = made[2] = cluster.leader ? xasprintf("zoo%" PRId64, cluster.leader) : xstrdup("-");
    cells[3] = made[3] = xasprintf("%" PRId64, cluster.supervisor);
    cells[4] = cluster.connect;
    cells[5] = cluster.dir;
}

static int run_ps(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    char **dirs = running_list();
    size_t n = 0;
    while (dirs[n]) n++;
    json_t **all = xcalloc(n + 1, sizeof(json_t *));
    const char **cells = xcalloc((n + 1) * COLUMNS, sizeof *cells);
    char **made = xcalloc((n + 1) * COLUMNS, sizeof *made);
    static const char *const headings[COLUMNS] = {"NAME", "SERVERS", "LEADER", "PID", "CONNECT", "FOLDER"};
    memcpy(cells, headings, sizeof headings);

    /* All clusters are asked first, so that those that do not answer share one deadline. */
    struct control *controls = xcalloc(n + 1, sizeof *controls);
    size_t rows = 1, running = 0;
    for (size_t i = 0; i < n; i++) {
        controls[i].fd = -1;
        running += ask(&controls[i], dirs[i]);
    }
    int64_t deadline_us = clock_us() + ANSWER_WITHIN_MS * 1000;
    for (size_t i = 0; i < n; i++) {
        if (controls[i].fd < 0 || !(all[i] = await_status(&controls[i], dirs[i], deadline_us))) continue;
        if (g->json) talk_json(all[i]);
        put_row(cells + rows * COLUMNS, made + rows * COLUMNS, all[i]);
        rows++;
    }
    struct bytes b = {0};
    if (!g->json && rows > 1) table_put(&b, cells, COLUMNS, rows);
    char *program = program_call("pseudo-cluster");
    if (!g->json && running == 0) bytes_printf(&b, "no cluster is running; to start a cluster: %s up 3\n", program);
    free(program);
    talk_print(&b);
    for (size_t i = 0; i < rows * COLUMNS; i++) free(made[i]);
    for (size_t i = 0; i < n; i++) json_decref(all[i]);
    free(controls);
    free(made);
    free(cells);
    free(all);
    running_free(dirs);
    return EXIT_DONE;
}

const struct command cmd_ps = {
    .name = "ps",
    .args = "",
    .summary = "List your running clusters, including those that `run` started.",
    .help = "Examples\n"
            "  pseudo-cluster ps\n"
            "\n"
            "Exit codes: 0 done, 1 failed, 2 usage.\n",
    .run = run_ps,
};
