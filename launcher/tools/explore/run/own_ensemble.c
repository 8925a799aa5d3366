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
#include "os/process/loan.h"
#include "os/process/platform.h"

#define RECORD_PATH "run/requests"

/* The keepers of ensembles that are being deleted. */
static struct {
    struct worker *all;
    size_t n;
} leaving;

/* Keepers whose servers have the same port take turns by locking this file. NULL before the first of them. */
static FILE *port_turn;

/* --- the keeper --- */

/* Waits until the former ensemble has released the port. Returns false if this one is no longer needed by then. */
static bool await_turn(void)
{
    while (fcntl(WORKER_SHARED_FD, F_SETLKW, &(struct flock){.l_type = F_WRLCK}) != 0 && errno == EINTR) continue;
    return poll(&(struct pollfd){STDIN_FILENO, POLLIN, 0}, 1, 0) == 0;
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
    if (send(STDIN_FILENO, line, strlen(line) + 1, SEND_FLAGS) > 0)
        lender_serve(listener, STDIN_FILENO, e->cluster.dir, e->connect);
    free(line);
    sandbox_close(&sandbox);
}

static void keep(void *arg)
{
    const struct run_setup *setup = arg;
    struct cluster_handle ensemble;
    char *why = NULL;
    if (port_turn && !await_turn()) return;
    if (setup->sandbox && sandbox_enter_network(&why) != 0) _exit(talk_fail(EXIT_NO_ENSEMBLE, why));
    if (cluster_handle_start(&ensemble, setup->globals, setup->ensemble) != 0) return;
    serve(setup, &ensemble);
    cluster_handle_close(&ensemble);
}

bool own_ensemble_start(struct own_ensemble *e, const struct run_setup *setup, char **why)
{
    *e = (struct own_ensemble){0};
    bool shares_port = setup->ensemble->topology.first_port && !setup->sandbox;
    if (shares_port && !port_turn && !(port_turn = tmpfile())) {
        *why = xasprintf("cannot create a temporary file: %s", strerror(errno));
        return false;
    }
    const struct worker_spec keeper = {
        .run = keep, .arg = (void *)setup, .cleans_up = true, .shared_fd = port_turn ? fileno(port_turn) : 0};
    return worker_begin(&e->keeper, &keeper, why);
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
    struct bytes *unread = &e->keeper.unread;
    while (!e->dir && worker_read(&e->keeper, 0)) {
        const uint8_t *end = memchr(unread->data, '\0', unread->len);
        if (end) take_line(e, (char *)unread->data);
        if (end) bytes_consume(unread, (size_t)(end - unread->data) + 1);
    }
    e->failed = !e->dir && e->keeper.has_closed;
    return e->dir || e->failed;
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
    while (worker_read(&e->keeper, 0)) continue;
    const struct slice events = bytes_slice(&e->keeper.unread);
    for (int32_t i = 0; e->dir && i < events.len; i++)
        if (events.p[i] < LENDER_EVENT_COUNT) e->loans.of[events.p[i]]++;
}

void own_ensemble_end(struct own_ensemble *e)
{
    if (!e->keeper.pid) return;
    count_loans(e);
    e->was_restarted = has_lost_server(e);
    worker_dismiss(&e->keeper);
    leaving.all = xrealloc(leaving.all, (leaving.n + 1) * sizeof *leaving.all);
    leaving.all[leaving.n++] = e->keeper;
    for (size_t i = leaving.n; i-- > 0;) {
        if (worker_read(&leaving.all[i], 0) || !leaving.all[i].has_closed) continue;
        worker_end(&leaving.all[i], 0);
        leaving.all[i] = leaving.all[--leaving.n];
    }
    free(e->dir);
    free(e->connect);
    free(e->record);
    free(e->lender);
    *e = (struct own_ensemble){.loans = e->loans, .was_restarted = e->was_restarted};
}

void own_ensembles_await(void)
{
    while (leaving.n > 0) worker_end(&leaving.all[--leaving.n], WORKER_NO_LIMIT);
}
