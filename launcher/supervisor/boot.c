/* Starts a cluster: launches a supervisor that keeps running after the command exits, or uses the running one. */
#include "launcher/supervisor/boot.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/setup.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/launch.h"
#include "launcher/system/program.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"

/* The default limit for a start of Apache ZooKeeper. On a busy machine, three JVMs often need more than 30 s. */
enum { APACHE_START_MS = 300000 };

/* If two commands start the same cluster at the same time, the second one waits here and then finds it running. Returns
 * a descriptor, which holds the lock until it is closed. Returns -1 if there is no lock; the supervisor's own lock
 * makes this harmless. */
static int lock_startup(const struct cluster *cluster)
{
    char *path = cluster_path(cluster, "run/up.lock");
    made_open(cluster->dir);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0 && flock(fd, LOCK_EX) != 0) {
        close(fd);
        fd = -1;
    }
    free(path);
    return fd;
}

int boot_choose_servers(const struct boot *b, size_t *n)
{
    struct cluster *cluster = b->cluster;
    struct topology *topology = &cluster->topology;
    char *why = NULL, *release = NULL;
    if (b->engine && !engine_parse(b->engine, &cluster->apaches, &release, &why)) return talk_fail(EXIT_USAGE, why);

    /* The release of --engine replaces the one of the last start. */
    struct failure f = failure_new();
    bool is_chosen = cluster_choose(cluster, b->n, b->engine != NULL, n, &f);
    if (b->engine) {
        free(topology->release);
        topology->release = release;
    }
    if (!is_chosen) return talk_failure(&f);

    /* A single voter runs standalone, so an observer could not connect to it. */
    size_t voters = *n - (size_t)topology->observers;
    bool observes_standalone = voters == 1 && topology->observers > 0 && !topology->n_members;
    if (observes_standalone)
        why = advice_after(xstrdup("observers need at least two voters; for example"),
                           advice_new(cluster->call, "up 2 --observers 1"));
    else if (*n > MEMBERS_MOST)
        why = xasprintf("%zu servers are too many; the limit is %d", *n, MEMBERS_MOST);
    return why ? talk_fail(EXIT_USAGE, why) : 0;
}

/* Launches a supervisor, and waits for the end of its boot (ops_boot.c). The result is that of boot_cluster(). */
static int launch(const struct boot *b, struct control *control, json_t **end)
{
    size_t n = 0;
    int exit_code = boot_choose_servers(b, &n);
    if (exit_code) return exit_code;

    char *why = NULL;
    if (!members_prepare(b->cluster, &why)) return talk_fail(EXIT_FAILED, why);
    char *zkserver = program_zkserver(&why);
    if (!zkserver) return talk_fail(EXIT_FAILED, why);

    struct supervisor_options options = {.cluster = b->cluster,
                                         .n = n,
                                         .zkserver = zkserver,
                                         .ephemeral = b->ephemeral,
                                         .foreground = b->foreground,
                                         .no_start = b->no_start,
                                         .timeout_ms = b->timeout_ms,
                                         .on_launch = b->on_launch};
    if (!b->timeout_ms && b->cluster->apaches) options.timeout_ms = APACHE_START_MS;
    int fd = supervisor_launch(&options, &why);
    free(zkserver);
    if (fd < 0) return talk_fail(EXIT_FAILED, why);

    /* The supervisor stops its servers if this connection closes during the boot. */
    control_take_socket(control, fd);
    interrupt_report(xstrdup("interrupted; the servers that had already started were stopped"));
    *end = control_await(control, NULL);
    interrupt_release();
    if (!*end) {
        control_close(control);
        return talk_end(NULL);
    }

    /* The advice of a failed boot can need a cluster that is down. A supervisor that keeps running closes the
     * connection at once. */
    if (!b->ephemeral && FIELD(*end, result_line, exit) != EXIT_DONE) control_await_close(control);
    return 0;
}

/* Sends `up` to a running supervisor (ops_up.c). Returns its last line, or NULL if the connection was closed. */
static json_t *request_up(const struct boot *b, struct control *control)
{
    const struct topology *topology = &b->cluster->topology;
    json_t *request =
        OBJECT(up_request, (cmd, "up"), (n, (int64_t)b->n), (timeout_ms, b->timeout_ms), (engine, b->engine != NULL),
               (topology, topology->said), (options, topology_options_json(topology)));

    interrupt_report(advice_after(xstrdup("interrupted; servers continue to start; check their state"),
                                  advice_new(b->cluster->call, "status")));
    json_t *end = control_run(control, request, NULL);
    interrupt_release();
    return end;
}

/* Returns why a running cluster cannot take this request, or NULL. The supervisor checks the other options. */
static const char *needs_stop(const struct boot *b)
{
    if (b->no_start) return "--no-start needs a cluster that is down";
    if (!b->cluster->files) return NULL;

    bool has_other_files = conf_files_are_new(b->cluster) || cluster_replaces_users_confs(b->cluster);
    return has_other_files ? "the cluster is already running with other configurations" : NULL;
}

static int reach_or_launch(const struct boot *b, struct control *control, json_t **end)
{
    char *why = NULL;
    int exit_code = control_reach(control, b->cluster, NULL, &why);
    if (exit_code && exit_code != EXIT_NO_CLUSTER) return talk_fail(exit_code, why);
    free(why);

    const char *obstacle = exit_code == 0 ? needs_stop(b) : NULL;
    if (obstacle) {
        control_close(control);
        return talk_fail(EXIT_FAILED, advice_after(xasprintf("%s; stop the cluster first", obstacle),
                                                   advice_new(b->cluster->call, "down")));
    }

    if (exit_code == 0) {
        *end = request_up(b, control);
        if (*end) return 0;

        /* The supervisor was killed, but its socket accepted the connection before the system closed it. */
        control_close(control);
    }
    return launch(b, control, end);
}

int boot_cluster(const struct boot *b, struct control *control, json_t **end)
{
    char *why = NULL;
    if (attached_is(b->cluster)) return talk_fail(EXIT_REFUSED, attached_refusal(b->cluster, "up"));
    if (cluster_make_dir(b->cluster, &why) != 0) return talk_fail(EXIT_FAILED, why);

    /* A temporary ensemble has a new folder, in which no other command can start a supervisor. */
    if (b->ephemeral) return launch(b, control, end);

    if (!made_can_open(b->cluster->dir, &why)) return talk_fail(EXIT_REFUSED, why);
    int lock = lock_startup(b->cluster);
    int exit_code = reach_or_launch(b, control, end);
    if (lock >= 0) close(lock);
    return exit_code;
}
