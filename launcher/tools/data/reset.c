/* Replaces the data of a cluster, whether it is running or not. */
#include "launcher/tools/data/reset.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/inside.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/talk.h"
#include "launcher/znodes/saves.h"
#include "os/clock.h"

/* Returns the exit code of the supervisor's answer, with *why if it is not 0. */
static int answer_exit(json_t *end, char **why)
{
    if (!end) {
        *why = xstrdup("the supervisor closed the connection without an answer; its log is logs/supervisor.log");
        return EXIT_FAILED;
    }
    talk_notice(end);
    int exit = (int)FIELD_OR(end, result_line, exit, EXIT_FAILED);
    if (exit) *why = xstrdup(*FIELD(end, result_line, error) ? FIELD(end, result_line, error) : "failed");
    return exit;
}

/* Runs `kill` or `start`. Returns an exit code, with *why on failure. A cluster that is down is no failure. */
static int run_verb(const struct reset *r, const char *verb, const char *target, char **why)
{
    json_t *end = NULL, *request = OBJECT(target_request, (cmd, verb), (target, target), (timeout_ms, r->timeout_ms));
    int exit = cluster_request_if_running(r->cluster, request, &end, why);
    if (exit == EXIT_NO_CLUSTER) return 0;

    if (!exit) exit = answer_exit(end, why);
    json_decref(end);
    return exit;
}

int reset_kill_servers(struct reset *r, char **why)
{
    json_t *end = NULL;
    int reached = cluster_request_if_running(r->cluster, OBJECT(any_request, (cmd, "status")), &end, why);
    if (reached) return reached == EXIT_NO_CLUSTER ? 0 : reached;

    const struct cluster_status cluster = cluster_status_in(end);
    struct bytes running = {0};
    servers_each(server, &cluster) {
        if (!server_is_down(server)) bytes_printf(&running, "%s%" PRId64, running.len ? "," : "", server->id);
    }
    json_decref(end);
    if (!running.len) return 0;

    r->killed = bytes_text(&running);
    return run_verb(r, "kill", "all", why);
}

void reset_restart_servers(const struct reset *r, char **why)
{
    char *problem = NULL;
    if (!r->killed || run_verb(r, "start", r->killed, &problem) == 0) return;

    char *both = xasprintf("%s. The servers were stopped, and their start has failed: %s", *why, problem);
    free(problem);
    free(*why);
    *why = both;
}

int reset_cluster(struct reset *r, char **why)
{
    json_t *request = OBJECT(reset_request, (cmd, "reset"), (name, r->name), (epoch, r->epoch), (unseen, r->unseen),
                             (timeout_ms, r->timeout_ms));
    int reached = cluster_request_if_running(r->cluster, request, &r->end, why);
    if (reached == 0) return answer_exit(r->end, why);
    if (reached != EXIT_NO_CLUSTER) return reached; /* a server may be using its files */
    if (!r->cluster->n && cluster_read_members(r->cluster, why) != 0) return EXIT_FAILED;
    if ((*why = save_refusal(r->cluster, r->name))) return EXIT_REFUSED;
    return save_reset_stopped(r->cluster, r->name, r->epoch, why);
}

static void put_what(struct bytes *b, const char *name)
{
    bytes_printf(b, *name ? "%s" : "the empty state", name);
}

/* Returns the data folders that are outside the cluster's folder, as a new array. */
static json_t *outside_folders(struct cluster *c)
{
    char *unknown = NULL;
    if (!c->n) cluster_read_members(c, &unknown);
    free(unknown);

    json_t *folders = json_array();
    for (size_t i = 0; i < c->n && c->members[i].data_dir; i++) {
        char *data = path_resolved(c->dir, c->members[i].data_dir), *log = path_resolved(c->dir, c->members[i].log_dir);
        if (data && *data == '/') json_array_append_new(folders, word_json(data));
        if (log && *log == '/' && (!data || strcmp(data, log) != 0)) json_array_append_new(folders, word_json(log));
        free(data);
        free(log);
    }
    return folders;
}

/* The output of --json. */
struct reset_result {
    const char *name;
    bool running;
    int64_t took_us, leader, epoch;
    const char *connect;
    json_t *outside;
};

int reset_print(const struct globals *g, const struct reset *r)
{
    const struct cluster_status cluster = cluster_status_in(r->end);
    struct bytes b = {0};
    json_t *outside = outside_folders(r->cluster);
    if (g->json) {
        json_t *line = OBJECT(reset_result, (name, r->name), (running, r->end != NULL));
        if (r->end) {
            FIELD_SET(line, reset_result, took_us, clock_us() - g->started_us);
            FIELD_SET(line, reset_result, leader, sid_as_written(cluster.leader));
            FIELD_SET(line, reset_result, epoch, cluster.epoch);
            FIELD_SET(line, reset_result, connect, cluster.connect);
        }
        if (json_array_size(outside)) FIELD_SET(line, reset_result, outside, json_incref(outside));
        json_decref(outside);
        talk_json(line);
        json_decref(line);
        return EXIT_DONE;
    }
    bytes_printf(&b, "reset to ");
    put_what(&b, r->name);
    if (r->end) {
        bytes_printf(&b, " in ");
        put_duration(&b, clock_us() - g->started_us);
        if (cluster.n > 1) bytes_printf(&b, ", leader zoo%" PRId64 ", epoch %" PRId64, cluster.leader, cluster.epoch);
        bytes_printf(&b, "\nall sessions have expired (%s)\n", FIELD(r->end, result_line, note));
    } else {
        advice_put_line(&b, "; the cluster is down", advice_new(r->cluster->call, "up"));
    }

    for (size_t i = 0; i < json_array_size(outside); i++)
        bytes_printf(&b, "replaced the data in %s, outside the cluster's folder\n",
                     json_string_value(json_array_get(outside, i)));
    json_decref(outside);
    talk_print(&b);
    return EXIT_DONE;
}

void reset_free(struct reset *r)
{
    json_decref(r->end);
    free(r->killed);
}
