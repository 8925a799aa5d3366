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
#include "launcher/supervisor/process/supervisor.h"
#include "launcher/system/program.h"
#include "launcher/terminal/fields.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"

/* If two commands start the same cluster at the same time, the second one waits here and then finds it running. Returns
 * a descriptor, which holds the lock until it is closed. Returns -1 if there is no lock; the supervisor's own lock
 * makes this harmless. */
static int lock_startup(const struct cluster *cluster)
{
    char *run = cluster_path(cluster, "run"), *path = cluster_path(cluster, "run/up.lock");
    mkdir(run, 0700);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0 && flock(fd, LOCK_EX) != 0) {
        close(fd);
        fd = -1;
    }
    free(run);
    free(path);
    return fd;
}

static int launch(const struct boot *b, struct control *control)
{
    char *why = NULL, *zkserver = NULL;
    struct topology *t = &b->cluster->topology;
    char *release = NULL;
    if (b->engine && !engine_parse(b->engine, &b->cluster->apaches, &release, &why)) return talk_fail(EXIT_USAGE, why);
    size_t n = cluster_choose(b->cluster, b->n, b->engine != NULL);
    if (b->engine) {
        free(t->release);
        t->release = release;
    }
    if (!members_prepare(b->cluster, &why)) return talk_fail(EXIT_FAILED, why);
    if (!(zkserver = program_zkserver(&why))) return talk_fail(EXIT_FAILED, why);
    if (n - (size_t)b->cluster->topology.observers == 1 && n > 1 && !b->cluster->topology.n_members) {
        free(zkserver);
        return talk_fail(EXIT_USAGE, xasprintf("observers need at least two voters; for example: %s up 2 --observers 1",
                                               b->cluster->call));
    }
    if (n > MEMBERS_MOST) {
        free(zkserver);
        return talk_fail(EXIT_USAGE, xasprintf("%zu servers are too many; the limit is %d", n, MEMBERS_MOST));
    }
    struct supervisor_options o = {
        .cluster = b->cluster, .n = n, .zkserver = zkserver, .ephemeral = b->ephemeral, .timeout_ms = b->timeout_ms};
    int fd = supervisor_launch(&o, &why);
    free(zkserver);
    if (fd < 0) return talk_fail(EXIT_FAILED, why);
    control_take_socket(control, fd);
    return 0;
}

int boot_cluster(const struct boot *b, struct control *control, json_t **end)
{
    char *why = NULL;
    if (attached_is(b->cluster)) return talk_fail(EXIT_REFUSED, attached_refusal(b->cluster, "up"));
    if (cluster_make_dir(b->cluster, &why) != 0) return talk_fail(EXIT_FAILED, why);
    int startup_lock = b->ephemeral ? -1 : lock_startup(b->cluster);
    int reached = b->ephemeral ? EXIT_NO_CLUSTER : control_reach(control, b->cluster, NULL, &why);
    bool found = reached == 0;
    if (!found && reached != EXIT_NO_CLUSTER) {
        if (startup_lock >= 0) close(startup_lock);
        return talk_fail(reached, why);
    }
    if (found) {
        json_t *request = OBJECT(up_request, (cmd, "up"), (n, b->n), (timeout_ms, b->timeout_ms),
                                 (engine, b->engine != NULL), (topology, b->cluster->topology.said));
        FIELD_SET(request, up_request, options, topology_options_json(&b->cluster->topology));
        interrupt_report(
            xasprintf("interrupted; servers continue to start; check their state: %s status", b->cluster->call));
        *end = control_run(control, request, NULL);
        interrupt_release();
        /* The supervisor was killed, but its socket accepted the connection before the system closed it. */
        found = *end != NULL;
        if (!found) control_close(control);
    }
    if (!found) {
        free(why);
        int code = launch(b, control);
        interrupt_report(xstrdup("interrupted; the servers that had already started were stopped"));
        if (code == 0) *end = control_await(control, NULL);
        interrupt_release();
        if (code && startup_lock >= 0) close(startup_lock);
        if (code) return code;
    }
    if (startup_lock >= 0) close(startup_lock);
    if (*end) return 0;
    control_close(control);
    return talk_end(NULL);
}
