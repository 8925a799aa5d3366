/* Starts, opens and closes an ensemble, and exchanges lines with its supervisor. */
#include "launcher/supervisor/cluster_handle.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/by_hand.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/running.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/boot.h"
#include "launcher/system/plain_path.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "os/files/remedy.h"

/* --- begin and end --- */

/* Creates the folder of a temporary ensemble. Returns -1 with *why on failure. */
static int locate_temporary(struct cluster_handle *e, const struct globals *g, const char *default_tmp, char **why)
{
    const char *tmp = getenv("TMPDIR");
    char *folder = xasprintf("%s/pseudo-cluster-XXXXXX", tmp && *tmp ? tmp : default_tmp);
    int result = -1;
    running_free(running_list()); /* deletes the folders of killed supervisors */
    if (mkdtemp(folder)) {
        struct globals there = *g;
        there.dir = folder;
        result = cluster_locate(&e->cluster, &there, why);
        e->owner_fd = running_own(folder);
    } else {
        *why = xasprintf("cannot create the folder %s: %s; %s, or set TMPDIR to another folder", folder,
                         strerror(errno), file_remedy(errno));
    }
    free(folder);
    return result;
}

int cluster_handle_start(struct cluster_handle *e, const struct globals *g, const struct cluster_handle_options *o)
{
    char *why = NULL;
    json_t *end = NULL;
    *e = (struct cluster_handle){.link = HANDLE_OWNED};

    /* A signal would leave the new folder behind until its supervisor exists, which deletes it after our exit. */
    interrupt_defer();
    if (locate_temporary(e, g, o->default_tmp ? o->default_tmp : "/tmp", &why) != 0) {
        interrupt_deliver();
        return talk_fail(EXIT_NO_ENSEMBLE, why);
    }
    e->cluster.tick_ms = o->tick_ms;
    e->cluster.topology = o->topology;
    const struct boot boot = {.cluster = &e->cluster,
                              .n = o->n,
                              .ephemeral = true,
                              .engine = o->engine,
                              .timeout_ms = o->timeout_ms,
                              .on_launch = o->on_launch};
    if (boot_cluster(&boot, &e->control, &end) != 0) {
        remove_tree(e->cluster.dir);
        if (e->owner_fd >= 0) close(e->owner_fd);
        cluster_free(&e->cluster);
        interrupt_deliver();
        return EXIT_NO_ENSEMBLE;
    }
    e->connect = xstrdup(cluster_status_in(end).connect);
    int exit = talk_end(end);
    if (exit == EXIT_DONE) return EXIT_DONE;
    if (exit == EXIT_TIMEOUT && o->timeout_option)
        talk_fail(exit, xasprintf("to allow a slower start, set the option %s", o->timeout_option));
    cluster_handle_close(e);
    return EXIT_NO_ENSEMBLE;
}

int cluster_handle_locate(struct cluster_handle *e, const struct globals *g)
{
    char *why = NULL;
    *e = (struct cluster_handle){.link = HANDLE_UNCONNECTED};
    return cluster_locate(&e->cluster, g, &why) == 0 ? EXIT_DONE : talk_fail(EXIT_USAGE, why);
}

static int open_selected(struct cluster_handle *e, const struct globals *g, char **why)
{
    *e = (struct cluster_handle){.link = HANDLE_CONNECTED};
    if (cluster_locate(&e->cluster, g, why) != 0) return EXIT_USAGE;
    int code = control_open(&e->control, &e->cluster, why);
    if (code == 0) return EXIT_DONE;

    /* The usual advice is `up`, which fails while such servers run. */
    char *by_hand = code == EXIT_NO_CLUSTER ? by_hand_text(&e->cluster) : NULL;
    if (by_hand) fail_with(why, "no cluster is running in %s, but %s", e->cluster.dir, by_hand);
    free(by_hand);
    cluster_free(&e->cluster);
    return EXIT_NO_CLUSTER;
}

int cluster_handle_open(struct cluster_handle *e, const struct globals *g)
{
    char *why = NULL;
    int exit = open_selected(e, g, &why);
    return exit ? talk_fail(exit, why) : EXIT_DONE;
}

int cluster_handle_open_folder(struct cluster_handle *e, const char *dir, char **why)
{
    return open_selected(e, &(struct globals){.dir = dir}, why);
}

/* The supervisor deletes the folder, then closes the connection. If it was killed, the connection ends as well. */
static void end_temporary(struct cluster_handle *e)
{
    if (e->keep) running_release(e->cluster.dir);

    /* If this file stayed open after the deletion, this process would wait for the disk at its exit. */
    if (e->owner_fd >= 0) close(e->owner_fd);

    bool timed_out;
    if (cluster_handle_send(e, OBJECT(down_request, (cmd, "down"), (keep, e->keep)))) {
        for (json_t *line; (line = cluster_handle_next(e, -1, &timed_out));) json_decref(line);
    }
    if (e->keep) return;
    remove_tree(e->cluster.dir);
    plain_path_end(e->cluster.dir);
}

void cluster_handle_close(struct cluster_handle *e)
{
    if (e->link == HANDLE_OWNED) end_temporary(e);
    if (e->link != HANDLE_UNCONNECTED) control_close(&e->control);
    cluster_free(&e->cluster);
    free(e->connect);
    json_decref(e->status);
    json_decref(e->services);
}

/* --- requests and events --- */

/* Connects unless a connection is open. Returns false if the supervisor has exited. */
static bool cluster_handle_connect(struct cluster_handle *e)
{
    char *why = NULL;
    if (e->link == HANDLE_UNCONNECTED && control_open(&e->control, &e->cluster, &why) == 0) e->link = HANDLE_CONNECTED;
    free(why);
    return e->link != HANDLE_UNCONNECTED;
}

json_t *cluster_handle_request(struct cluster_handle *e, json_t *request, const struct event_listener *l)
{
    if (!cluster_handle_connect(e)) {
        json_decref(request);
        return NULL;
    }
    json_t *end = control_run(&e->control, request, l);
    if (e->link == HANDLE_CONNECTED) {
        control_close(&e->control);
        e->link = HANDLE_UNCONNECTED;
    }
    return end;
}

bool cluster_handle_send(struct cluster_handle *e, json_t *line)
{
    if (cluster_handle_connect(e)) return control_request(&e->control, line);
    json_decref(line);
    return false;
}

json_t *cluster_handle_next(struct cluster_handle *e, int timeout_ms, bool *timed_out)
{
    *timed_out = false;
    return e->link == HANDLE_UNCONNECTED ? NULL : control_next(&e->control, timeout_ms, timed_out);
}

/* --- state --- */

json_t *cluster_handle_status(struct cluster_handle *e)
{
    if (e->status) return json_incref(e->status);

    json_t *end = cluster_handle_request(e, OBJECT(any_request, (cmd, "status")), NULL);
    if (e->cluster.only_displays) e->status = json_incref(end);
    return end;
}

struct tls_context *cluster_tls(const struct cluster *c)
{
    return security_client(c->dir);
}

/* --- a cluster that need not be running --- */

int cluster_request_if_running(const struct cluster *c, json_t *request, json_t **end, char **why)
{
    struct control control;
    int reached = control_reach(&control, c, NULL, why);
    if (reached == 0) {
        *end = control_run(&control, request, NULL);
        control_close(&control);
        return 0;
    }
    json_decref(request);
    if (reached == EXIT_NO_CLUSTER) {
        free(*why);
        *why = NULL;
    }
    return reached;
}

bool cluster_has_own_confs(const struct cluster *c)
{
    for (size_t at = 0; at < MEMBERS_MOST; at++)
        if (cluster_has_users_conf(c, cluster_id_at(c, at))) return true;
    return false;
}

int cluster_refuse_attached(const struct globals *g, const char *what)
{
    struct cluster c;
    char *why = NULL;
    if (cluster_locate(&c, g, &why) != 0) return talk_fail(EXIT_USAGE, why);
    int exit = attached_is(&c) ? talk_fail(EXIT_REFUSED, attached_refusal(&c, what)) : 0;
    cluster_free(&c);
    return exit;
}
