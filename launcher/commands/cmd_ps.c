/* Implements `pseudo-cluster ps`. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/command.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/running.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/program.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/talk.h"
#include "os/clock.h"
#include "store/dir.h"

enum { ANSWER_WITHIN_MS = 5000 };

static struct {
    bool all;
} given;

static const struct option_row option_rows[] = {OPT_FLAG("a,all", &given.all,
                                                         "also list the stopped clusters in your state folder, with "
                                                         "their sizes. `--name NAME down --clean` deletes one"),
                                                {0}};

/* --- running clusters --- */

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

static void add_row(struct text_table *table, const json_t *object)
{
    const struct cluster_status cluster = cluster_status_of(object);
    size_t serving = 0;
    servers_each(server, &cluster) serving += server->serving;

    text_table_add(table, name_of(cluster.dir));
    text_table_add(table, xasprintf("%zu of %zu", serving, cluster.n));
    text_table_add(table, cluster.leader != NO_SERVER ? xasprintf("zoo%" PRId64, cluster.leader) : xstrdup("-"));
    text_table_add(table, xasprintf("%" PRId64, cluster.supervisor));
    text_table_add(table, xstrdup(cluster.connect));
    text_table_add(table, xstrdup(cluster.dir));
}

static void print_running(const struct globals *g, char **dirs)
{
    size_t n = 0, running = 0;
    while (dirs[n]) n++;

    /* All clusters are asked first, so that those that do not answer share one deadline. */
    struct control *controls = xcalloc(n + 1, sizeof *controls);
    for (size_t i = 0; i < n; i++) {
        controls[i].fd = -1;
        running += ask(&controls[i], dirs[i]);
    }

    struct text_table table = text_table_begin("NAME SERVERS LEADER PID CONNECT FOLDER");
    int64_t deadline_us = clock_us() + ANSWER_WITHIN_MS * 1000;
    for (size_t i = 0; i < n; i++) {
        json_t *status = controls[i].fd < 0 ? NULL : await_status(&controls[i], dirs[i], deadline_us);
        if (status && g->json) talk_json(status);
        if (status && !g->json) add_row(&table, status);
        json_decref(status);
    }
    free(controls);

    struct bytes b = {0};
    text_table_end(&table, &b);
    char *program = program_call("pseudo-cluster");
    if (!g->json && running == 0)
        advice_put_line(&b, "no cluster is running; to start a cluster", advice_new(program, "up 3"));
    free(program);
    talk_print(&b);
}

/* --- stopped clusters --- */

/* A line of --json. */
struct stopped_cluster {
    const char *name, *dir;
    bool stopped;
    int64_t members, bytes;
};

/* Returns the disk space of a file or folder. Does not follow symbolic links. Hard links share the space. */
static int64_t disk_bytes(const char *path)
{
    enum { BLOCK = 512 };
    struct stat st;
    if (lstat(path, &st) != 0) return 0;
    int64_t bytes = (int64_t)st.st_blocks * BLOCK;
    if (!S_ISDIR(st.st_mode)) return st.st_nlink > 1 ? bytes / (int64_t)st.st_nlink : bytes;

    struct folder_list entries = folder_list(path);
    for (size_t i = 0; i < entries.n; i++) {
        char *inner = xasprintf("%s/%s", path, entries.names[i]);
        bytes += disk_bytes(inner);
        free(inner);
    }
    folder_list_free(&entries);
    return bytes;
}

static bool is_stopped(const struct cluster *c, char **running)
{
    for (char **dir = running; *dir; dir++)
        if (dir_same(*dir, c->dir)) return false;

    struct stat st;
    return stat(c->dir, &st) == 0 && S_ISDIR(st.st_mode);
}

/* Prints the line of --json, or adds a row to the table. */
static void report_stopped(const struct globals *g, struct text_table *table, struct cluster *c)
{
    char *unreadable = NULL;
    bool has_members = cluster_read_members(c, &unreadable) == 0;
    int64_t bytes = disk_bytes(c->dir);
    free(unreadable);

    if (g->json) {
        json_t *line = OBJECT(stopped_cluster, (name, c->name), (dir, c->dir), (stopped, true),
                              (members, NULL_UNLESS(has_members, (int64_t)c->n)), (bytes, bytes));
        talk_json(line);
        json_decref(line);
        return;
    }

    text_table_add(table, xstrdup(c->name));
    text_table_add(table, xstrdup("stopped"));
    text_table_add(table, has_members ? xasprintf("%zu", c->n) : xstrdup("-"));
    text_table_add(table, xasprintf("%.1f MB", (double)bytes / 1e6));
    text_table_add(table, xstrdup(c->dir));
}

static void print_stopped(const struct globals *g, char **running)
{
    struct text_table table = text_table_begin("NAME STATE SERVERS SIZE FOLDER");
    char *state = cluster_state_path("");
    struct folder_list names = state ? folder_list(state) : (struct folder_list){0};
    for (size_t i = 0; i < names.n; i++) {
        struct cluster c;
        char *invalid = NULL;
        bool is_name = cluster_locate(&c, &(struct globals){.name = names.names[i]}, &invalid) == 0;
        if (is_name && is_stopped(&c, running)) report_stopped(g, &table, &c);
        cluster_free(&c);
        free(invalid);
    }
    folder_list_free(&names);
    free(state);

    struct bytes b = {0};
    bytes_u8(&b, '\n');
    if (text_table_end(&table, &b)) talk_print(&b);
    bytes_free(&b);
}

static int run_ps(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;

    char **running = running_list();
    print_running(g, running);
    if (given.all) print_stopped(g, running);
    running_free(running);
    return EXIT_DONE;
}

const struct command cmd_ps = {
    .name = "ps",
    .args = "[--all]",
    .summary = "List your running clusters, including those that `run` started.",
    .help = "",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster ps\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage.\n",
    .run = run_ps,
};
