/* Ensembles for the runs of `explore`. Each belongs to a process of its own, which starts it, waits, and deletes it, so
 * that the others continue meanwhile. An ensemble ends with this program, however that ends. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cli/access.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/platform.h"
#include "launcher/system/sandbox.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/explore/explore.h"
#include "os/process/child.h"
#include "os/process/loan.h"
#include "os/process/platform.h"

#define RECORD_PATH "run/requests"

/* The keepers of ensembles that are being deleted. */
static struct {
    pid_t *pids;
    size_t n;
} leaving;

/* Keepers whose servers have the same port take turns by locking this file. NULL before the first of them. */
static FILE *port_turn;

/* --- the keeper --- */

enum { OWNER_FD = 3, TURN_FD = 4 };

/* Closes all descriptors but these two, which get their fixed numbers. turn is -1 if there is none. */
static void keep_descriptors(int owner, int turn)
{
    if (turn >= 0) turn = fcntl(turn, F_DUPFD, TURN_FD + 1);
    if (owner != OWNER_FD) dup2(owner, OWNER_FD);
    if (turn >= 0) dup2(turn, TURN_FD);
    platform_close_from(turn >= 0 ? TURN_FD + 1 : TURN_FD);
    fcntl(OWNER_FD, F_SETFD, FD_CLOEXEC);
    fcntl(TURN_FD, F_SETFD, FD_CLOEXEC);
}

/* Waits until the former ensemble has released the port. Returns false if this one is no longer needed by then. */
static bool await_turn(void)
{
    while (fcntl(TURN_FD, F_SETLKW, &(struct flock){.l_type = F_WRLCK}) != 0 && errno == EINTR) continue;
    return poll(&(struct pollfd){OWNER_FD, POLLIN, 0}, 1, 0) == 0;
}

static void set_variable(void *arg, const char *name, const char *value)
{
    (void)arg;
    if (value) setenv(name, value, 1);
}

void own_ensemble_export(const char *dir, const char *connect)
{
    access_variables(&(struct access){dir, connect}, set_variable, NULL);
}

/* Opens the sandbox, in which the files that the command line and the variables name stay visible. */
static int open_sandbox(struct sandbox *s, const struct run_setup *setup, const struct cluster_handle *e, char **why)
{
    struct bytes line = {0};
    own_ensemble_export(e->cluster.dir, e->connect);
    for (char **word = setup->command; word && *word; word++) bytes_printf(&line, "%s\n", *word);
    int result = sandbox_open(s, (char *[]){bytes_text(&line), (char *)setup->service, NULL}, why);
    bytes_free(&line);
    return result;
}

static pid_t server_of(struct cluster_handle *e)
{
    json_t *end = cluster_handle_status(e);
    pid_t pid = (pid_t)cluster_status_in(end).servers[0].pid;
    json_decref(end);
    return pid;
}

/* Creates the file that makes `spawn` refuse. Returns NULL, or an error message that the caller frees. */
static char *forbid_services(const char *dir)
{
    char *path = xasprintf("%s/" LOAN_SERVICES_PATH, dir), *why = NULL;
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) why = xasprintf("cannot create %s: %s", path, strerror(errno));
    if (fd >= 0) close(fd);
    free(path);
    return why;
}

/* Reports the ensemble to the owner, and lends its server until the owner closes the socket. */
static void serve(const struct run_setup *setup, struct cluster_handle *e)
{
    struct sandbox sandbox = {0};
    char *why = NULL;
    uint16_t port;
    int listener = lender_listen(&port);
    if (listener < 0) why = xasprintf("cannot listen on a loopback port: %s", strerror(errno));
    if (!why) why = forbid_services(e->cluster.dir);
    if (why || (setup->sandbox && open_sandbox(&sandbox, setup, e, &why) != 0)) {
        talk_fail(EXIT_NO_ENSEMBLE, why);
        return;
    }
    char *line =
        xasprintf("%d\t%d\t%s\t%u:%s", (int)server_of(e), (int)sandbox.holder, e->connect, port, e->cluster.dir);
    if (send(OWNER_FD, line, strlen(line) + 1, SEND_FLAGS) > 0)
        lender_serve(listener, OWNER_FD, e->cluster.dir, e->connect);
    free(line);
    sandbox_close(&sandbox);
}

__attribute__((noreturn)) static void keep(int fd, const struct run_setup *setup)
{
    struct cluster_handle ensemble;
    char *why = NULL;
    /* Ctrl-C reaches the whole process group. The ensemble ends when the other side closes the socket. */
    signal(SIGINT, SIG_IGN);
    signal(SIGTERM, SIG_IGN);
    signal(SIGCHLD, SIG_DFL);
    keep_descriptors(fd, port_turn ? fileno(port_turn) : -1);
    if (port_turn && !await_turn()) _exit(EXIT_DONE);
    if (setup->sandbox && sandbox_enter_network(&why) != 0) _exit(talk_fail(EXIT_NO_ENSEMBLE, why));
    if (cluster_handle_start(&ensemble, setup->globals, setup->ensemble) != 0) _exit(EXIT_NO_ENSEMBLE);
    serve(setup, &ensemble);
    cluster_handle_close(&ensemble);
    _exit(EXIT_DONE);
}

bool own_ensemble_start(struct own_ensemble *e, const struct run_setup *setup)
{
    int pair[2];
    *e = (struct own_ensemble){0};
    bool shares_port = setup->ensemble->topology.first_port && !setup->sandbox;
    if (shares_port && !port_turn) {
        if (!(port_turn = tmpfile())) return false;
        fcntl(fileno(port_turn), F_SETFD, FD_CLOEXEC);
    }
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, pair) != 0) return false;
    fcntl(pair[0], F_SETFD, FD_CLOEXEC);
    fflush(NULL);
    e->keeper = fork();
    if (e->keeper == 0) keep(pair[1], setup);
    close(pair[1]);
    e->fd = pair[0];
    if (e->keeper > 0) return true;
    close(e->fd);
    return false;
}

/* Takes the line of the keeper: the pids of the server and the sandbox, the connect string and the name of the lender.
 */
static void take_line(struct own_ensemble *e, char *line)
{
    e->server = (pid_t)strtol(strsep(&line, "\t"), NULL, 10);
    e->sandbox = (pid_t)strtol(strsep(&line, "\t"), NULL, 10);
    e->connect = xstrdup(strsep(&line, "\t"));
    e->lender = xstrdup(line);
    e->dir = xstrdup(strchr(line, ':') + 1);
    e->record = xasprintf("%s/" RECORD_PATH, e->dir);
}

bool own_ensemble_ready(struct own_ensemble *e)
{
    enum { STEP = 512 };
    while (!e->dir && !e->failed) {
        struct pollfd p = {e->fd, POLLIN, 0};
        if (poll(&p, 1, 0) <= 0) return false;
        ssize_t n = read(e->fd, bytes_room(&e->line, STEP), STEP);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) {
            e->failed = true;
            break;
        }
        bytes_grew(&e->line, (size_t)n);
        if (e->line.data[e->line.len - 1] == '\0') take_line(e, (char *)e->line.data);
    }
    return true;
}

/* --- clients --- */

/* If a borrower has relayed this connection, replaces its ports by those of the connection to the relay. */
static void look_through_relay(const struct own_ensemble *e, struct tcp_client *c)
{
    char *path = xasprintf("%s/" LOAN_RELAYED_PATH, e->dir);
    FILE *f = fopen(path, "r");
    uint16_t wanted = c->port;
    for (unsigned port, client, relay; f && fscanf(f, "%u %u %u", &port, &client, &relay) == 3;)
        if (port == wanted) *c = (struct tcp_client){.port = (uint16_t)client, .server_port = (uint16_t)relay};
    if (f) fclose(f);
    free(path);
}

pid_t own_ensemble_client(const struct own_ensemble *e, uint16_t port, uint16_t server_port)
{
    struct tcp_client client = {.port = port, .server_port = server_port};
    look_through_relay(e, &client);
    platform_name_clients_of(e->sandbox, &client, 1);
    return client.pid;
}

/* --- control --- */

/* Sends a request to the supervisor and waits for the answer. Steals the reference. */
static bool request(const struct own_ensemble *e, json_t *r, char **why)
{
    struct cluster_handle ensemble;
    if (cluster_handle_open_folder(&ensemble, e->dir, why) != 0) {
        json_decref(r);
        return false;
    }
    json_t *end = cluster_handle_request(&ensemble, r, NULL);
    bool ok = end && FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE;
    if (!ok) *why = xstrdup(end ? FIELD(end, result_line, error) : "the ensemble has ended");
    json_decref(end);
    cluster_handle_close(&ensemble);
    return ok;
}

static bool record(const struct own_ensemble *e, const char *file, const struct point *p, const struct send_order *o,
                   char **why)
{
    json_t *r = json_pack(
        "{s:s, s:s, s:o, s:s, s:o, s:I, s:o, s:I, s:I, s:i, s:I, s:I}", "cmd", "requests", "target", "all", "file",
        text_hex_json(file), "fault", p ? fault_name(p->fault) : "", "name", text_hex_json(p ? p->name : ""), "nth",
        (json_int_t)(p ? p->nth : 1), "until", text_hex_json(p && p->until ? p->until : ""), "until_nth",
        (json_int_t)(p && p->until ? p->until_nth : 1), "turns_us", (json_int_t)o->turns_us, "second_first",
        (int)o->second_first, "settle_us", (json_int_t)o->settle_us, "outage_us", (json_int_t)o->outage_us);
    json_object_set_new(r, "aliases", text_hex_json(o->aliases ? o->aliases : ""));
    return request(e, r, why);
}

bool own_ensemble_record(const struct own_ensemble *e, const struct point *p, const struct send_order *o, char **why)
{
    return record(e, e->record, p, o, why);
}

/* No fault ends the process of the server. A test can do that through its fixture, and the record ends with it. */
static bool has_lost_server(const struct own_ensemble *e)
{
    return e->server > 0 && kill(e->server, 0) != 0;
}

bool own_ensemble_end_record(const struct own_ensemble *e, char **why)
{
    if (record(e, "", NULL, &(struct send_order){0}, why)) return true;
    if (!has_lost_server(e)) return false;
    free(*why);
    *why = xstrdup("the ZooKeeper server exited during a run. `explore` starts only one server per run, so exclude the "
                   "tests that stop a server or need an election");
    return false;
}

void own_ensemble_name_session(const struct own_ensemble *e, const struct logged_session *s)
{
    char *why = NULL;
    request(e,
            json_pack("{s:s, s:s, s:I, s:i}", "cmd", "client", "target", "all", "session", (json_int_t)s->id, "of_test",
                      s->client == CLIENT_TEST),
            &why);
    free(why); /* the end of the run detects a lost server */
}

void own_ensemble_expire(const struct own_ensemble *e, int64_t session)
{
    char *why = NULL;
    request(e, OBJECT(expire_request, (cmd, "expire"), (session, session)), &why); /* it may have expired already */
    free(why);
}

/* --- the end --- */

bool own_ensemble_has_refused_service(const struct own_ensemble *e)
{
    char *path = xasprintf("%s/" LOAN_SERVICES_PATH, e->dir);
    struct stat file;
    bool has_name = stat(path, &file) == 0 && file.st_size > 0;
    free(path);
    return has_name;
}

static void count_loans(struct own_ensemble *e)
{
    uint8_t event;
    while (e->dir && poll(&(struct pollfd){e->fd, POLLIN, 0}, 1, 0) > 0 && read(e->fd, &event, 1) == 1)
        if (event < LENDER_EVENT_COUNT) e->loans.of[event]++;
}

void own_ensemble_end(struct own_ensemble *e)
{
    if (e->keeper <= 0) return;
    count_loans(e);
    e->was_restarted = has_lost_server(e);
    close(e->fd);
    leaving.pids = xrealloc(leaving.pids, (leaving.n + 1) * sizeof *leaving.pids);
    leaving.pids[leaving.n++] = e->keeper;
    for (size_t i = 0; i < leaving.n;) {
        if (child_poll(leaving.pids[i], NULL) == 0)
            i++;
        else
            leaving.pids[i] = leaving.pids[--leaving.n];
    }
    bytes_free(&e->line);
    free(e->dir);
    free(e->connect);
    free(e->record);
    free(e->lender);
    *e = (struct own_ensemble){.loans = e->loans, .was_restarted = e->was_restarted};
}

void own_ensembles_await(void)
{
    for (size_t i = 0; i < leaving.n; i++) child_wait(leaving.pids[i]);
    free(leaving.pids);
    leaving.pids = NULL;
    leaving.n = 0;
}
