/* Connects commands to a supervisor. */
#include "launcher/cluster/control_client.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/control_socket.h"
#include "launcher/cluster/targets.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "os/clock.h"
#include "os/files/remedy.h"
#include "os/process/platform.h"

/* Events that belong together arrive through several sockets. After this many milliseconds without an event, they are
 * complete. */
enum { LULL_MS = 30 };

/* While a supervisor starts or exits, it holds the lock but has no socket. A supervisor that has lost its socket exits
 * or creates a new one within seconds. */
enum { REACH_MS = 10000, REACH_EVERY_MS = 5 };

/* Reason of a failed connection: there is no supervisor, a supervisor holds the lock, or the lock is unreadable. */
enum connect_result { REACH_NONE, REACH_BUSY, REACH_UNKNOWN };

/* --- connecting --- */

static int connect_in(const char *dir)
{
    int here = open(".", O_RDONLY | O_CLOEXEC), fd = -1;
    if (chdir(dir) == 0) {
        fd = control_socket_connect();
        if (here >= 0 && fchdir(here) != 0)
            fprintf(stderr, "cannot go back to the current directory: %s\n", strerror(errno));
    }
    if (here >= 0) close(here);
    return fd;
}

static char *why_busy(const struct cluster *cluster, int lock)
{
    char text[24] = "";
    long pid = read(lock, text, sizeof text - 1) > 0 ? strtol(text, NULL, 10) : 0;
    if (!pid) return xasprintf("the cluster %s is starting or stopping; try again", cluster->name);
    return xasprintf("the supervisor of the cluster %s (process %ld) runs, but does not accept commands. It may be "
                     "starting or stopping; try again, or stop the supervisor: kill %ld",
                     cluster->name, pid, pid);
}

/* Deletes the files of a killed supervisor. */
static void clear_stale(const struct cluster *cluster)
{
    char *pids = cluster_path(cluster, PIDS_PATH), *sock = cluster_path(cluster, SOCKET_PATH);
    unlink(pids);
    unlink(sock);
    free(pids);
    free(sock);
}

/* Returns the message for a cluster that is not running, which the caller frees. Deletes the files of a killed
 * supervisor. This requires the lock, because otherwise they could belong to a new one. */
static char *why_none(const struct cluster *cluster, int lock)
{
    char *sock = cluster_path(cluster, SOCKET_PATH), *up = cluster_restart_words(cluster), *why;
    if (lock >= 0 && access(sock, F_OK) == 0) {
        if (flock(lock, LOCK_EX | LOCK_NB) == 0) clear_stale(cluster);
        why = advice_after(xasprintf("the cluster %s is not running: its supervisor process was killed, or the machine "
                                     "was reset; to start the cluster again",
                                     cluster->name),
                           advice_parse(cluster->call, up ? up : "up"));
    } else if (attached_is(cluster)) {
        char *to = attached_to(cluster);
        why = advice_after(xasprintf("the external ensemble %s is not attached; to monitor it again", cluster->name),
                           advice_new(cluster->call, "attach %s", to));
        free(to);
    } else if (up) {
        why = advice_after(xasprintf("no cluster is running in %s; to start the cluster again", cluster->dir),
                           advice_parse(cluster->call, up));
    } else {
        why = advice_after(xasprintf("no cluster is running in %s; to start a cluster", cluster->dir),
                           advice_new(cluster->call, "up 3"));
    }
    free(up);
    free(sock);
    return why;
}

/* Sets *reach and *why to the reason of a failed connection. Returns the result of control_open(). A supervisor holds
 * the lock until it exits. */
static int explain(const struct cluster *cluster, enum connect_result *reach, char **why)
{
    char *path = cluster_path(cluster, LOCK_PATH);
    int lock = open(path, O_RDWR | O_CLOEXEC);
    if (lock < 0 && errno == EROFS) lock = open(path, O_RDONLY | O_CLOEXEC);
    int error = lock < 0 || flock(lock, LOCK_SH | LOCK_NB) != 0 ? errno : 0;

    if (error == 0 || error == ENOENT || error == ENOTDIR) {
        *reach = REACH_NONE;
        *why = why_none(cluster, lock);
    } else if (error == EWOULDBLOCK) {
        *reach = REACH_BUSY;
        *why = why_busy(cluster, lock);
    } else if (error == EACCES) {
        *reach = REACH_UNKNOWN;
        *why = xasprintf("the cluster in %s belongs to another user; run this command as the owner of %s/run, or "
                         "choose another folder with -C DIR",
                         cluster->dir, cluster->dir);
    } else {
        *reach = REACH_UNKNOWN;
        *why = xasprintf("cannot find out whether the cluster runs: %s: %s; %s", path, strerror(error),
                         file_remedy(error));
    }

    if (lock >= 0) close(lock);
    free(path);
    return *reach == REACH_NONE ? EXIT_NO_CLUSTER : EXIT_FAILED;
}

/* --- progress --- */

static void show_waiting(const json_t *line)
{
    static const char dropped[] = "interrupted while waiting for another command; this command does not continue";
    interrupt_replace(FIELD(line, progress_line, awaits_owner) ? dropped : NULL);

    const char *what = *FIELD(line, progress_line, waiting) ? FIELD(line, progress_line, waiting) : "waiting";
    if (progress_on()) /* the line of the command stays and shows this text */
        progress_begin("%s", what);
    else
        progress_show("%.0f s  %s", (double)(clock_us() - FIELD(line, progress_line, since_us)) / 1e6, what);
}

/* --- public functions --- */

static int connect_to(struct control *c, const struct cluster *cluster, enum connect_result *reach, char **why)
{
    int fd = connect_in(cluster->dir);
    if (fd < 0) return explain(cluster, reach, why);
    control_take_socket(c, fd);
    c->call = cluster->call;
    return 0;
}

bool control_listens(const struct cluster *cluster)
{
    int fd = connect_in(cluster->dir);
    if (fd >= 0) close(fd);
    return fd >= 0;
}

int control_open(struct control *c, const struct cluster *cluster, char **why)
{
    enum connect_result reach;
    return connect_to(c, cluster, &reach, why);
}

int control_reach(struct control *c, const struct cluster *cluster, bool *ended, char **why)
{
    enum connect_result reach;
    for (int ms = 0;; ms += REACH_EVERY_MS) {
        int code = connect_to(c, cluster, &reach, why);
        if (ended) *ended = ms > 0 && code == EXIT_NO_CLUSTER;
        if (code != EXIT_FAILED || reach != REACH_BUSY || ms >= REACH_MS) return code;
        free(*why);
        poll(NULL, 0, REACH_EVERY_MS);
    }
}

void control_take_socket(struct control *c, int fd)
{
    *c = (struct control){.fd = fd};
#ifdef SO_NOSIGPIPE
    int on = 1;
    setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
#endif
}

void control_close(struct control *c)
{
    close(c->fd);
    bytes_free(&c->in);
}

bool control_request(struct control *c, json_t *request)
{
    if (!request) return false;
    if (c->call) FIELD_SET(request, any_request, call, c->call);
    const char *allow_loss = getenv("PSEUDO_CLUSTER_ALLOW_LOSS");
    if (allow_loss && strcmp(allow_loss, "1") == 0) FIELD_SET(request, any_request, allow_loss, true);

    char *text = json_dumps(request, JSON_COMPACT);
    struct bytes line = {0};
    bytes_printf(&line, "%s\n", text);
    ssize_t n = send(c->fd, line.data, line.len, SEND_FLAGS);
    bool ok = n == (ssize_t)line.len;
    bytes_free(&line);
    free(text);
    json_decref(request);
    return ok;
}

static json_t *take_line(struct control *c)
{
    struct slice waiting = bytes_slice(&c->in);
    const uint8_t *end = waiting.len > 0 ? memchr(waiting.p, '\n', (size_t)waiting.len) : NULL;
    if (!end) return NULL;
    json_t *line = json_loadb((const char *)waiting.p, (size_t)(end - waiting.p), 0, NULL);
    bytes_consume(&c->in, (size_t)(end - waiting.p) + 1);
    return line ? line : json_object();
}

json_t *control_next(struct control *c, int timeout_ms, bool *timed_out)
{
    *timed_out = false;
    for (;;) {
        json_t *line = take_line(c);
        if (line) return line;
        struct pollfd p = {c->fd, POLLIN, 0};
        int ready = poll(&p, 1, timeout_ms);
        if (ready < 0 && errno == EINTR) continue;
        if (ready == 0) {
            *timed_out = true;
            return NULL;
        }
        ssize_t n = read(c->fd, bytes_room(&c->in, 16384), 16384);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return NULL;
        bytes_grew(&c->in, (size_t)n);
    }
}

json_t *control_run(struct control *c, json_t *request, const struct event_listener *l)
{
    if (!request) return OBJECT(result_line, (end, ""), (exit, EXIT_USAGE), (error, "an argument is not valid UTF-8"));
    return control_request(c, request) ? control_await(c, l) : NULL;
}

json_t *control_await(struct control *c, const struct event_listener *l)
{
    bool heard = false, timed_out;
    for (;;) {
        json_t *line = control_next(c, heard ? LULL_MS : -1, &timed_out);
        if (timed_out) {
            if (l && l->lull) l->lull(l->arg);
            heard = false;
            continue;
        }
        if (!line || FIELD_HAS(line, result_line, end)) {
            progress_hide();
            interrupt_replace(NULL);
            return line;
        }
        if (FIELD_HAS(line, progress_line, waiting)) {
            show_waiting(line);
        } else {
            progress_hide();
            if (l && l->hear) l->hear(l->arg, line);
            heard = l && l->lull;
        }
        json_decref(line);
    }
}

void control_await_close(struct control *c)
{
    bool timed_out;
    for (json_t *line; (line = control_next(c, -1, &timed_out));) json_decref(line);
}

json_t *control_status(const struct cluster *cluster)
{
    struct control control;
    char *why = NULL;
    if (control_open(&control, cluster, &why) != 0) {
        free(why);
        return NULL;
    }
    json_t *end = control_run(&control, OBJECT(any_request, (cmd, "status")), NULL);
    json_t *all = json_incref(FIELD(end, result_line, cluster));
    json_decref(end);
    control_close(&control);
    return all;
}

void control_roles(const struct cluster *c, struct candidate *all, size_t n)
{
    json_t *status = control_status(c);
    const struct cluster_status cluster = cluster_status_of(status);
    for (size_t k = 0; k < n; k++) {
        const struct server_status *server = cluster_status_server(&cluster, all[k].id);
        all[k].down = server ? server_is_down(server) : !status;
        if (server) all[k].role = server->role;
    }
    json_decref(status);
}
