/* Connects the core, the disk and the network of a server. The core's decisions are carried out only here and in
 * iteration.c. */
#include "runtime/server.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "admin/version.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "control/exit_code.h"
#include "os/clock.h"
#include "os/files/remedy.h"
#include "os/process/process.h"
#include "runtime/call.h"
#include "runtime/forkserver.h"
#include "runtime/log.h"
#include "runtime/pidfile.h"
#include "runtime/server_private.h"
#include "runtime/stand_in.h"
#include "store/apache/apache_files.h"
#include "store/apache/since_import.h"
#include "store/start/advice.h"

static supervision_open *supervised_by;

/* --- options of the Java virtual machine, which have no effect --- */

static void warn(const char *from, int len, const char *option)
{
    log_line(LOG_WARN_LINE,
             "%s: %.*s has no effect, because zkserver is not a Java program. For metrics, use `mntr`, the page "
             "/metrics (metricsProvider.httpPort), or the admin pages",
             from, len, option);
}

static void check_flags(const char *from)
{
    static const char blanks[] = " \t\r\n";
    static const char *const unavailable[] = {"-javaagent", "-agentlib", "-agentpath",
                                              "-Dcom.sun.management.jmxremote.port"};
    const char *flags = getenv(from);
    for (const char *at = flags ? flags : ""; *(at += strspn(at, blanks)) != '\0'; at += strcspn(at, blanks)) {
        int len = (int)strcspn(at, ":= \t\r\n"); /* without the value, which may contain a password */
        for (size_t i = 0; i < sizeof unavailable / sizeof *unavailable; i++)
            if (strncmp(at, unavailable[i], (size_t)len) == 0 && unavailable[i][len] == '\0') warn(from, len, at);
    }
}

/* Logs a warning for each request to monitor the server by JMX or by a Java agent, because nothing listens there:
 * JMXPORT of zkServer.sh, and options in SERVER_JVMFLAGS and JVMFLAGS. */
static void jvm_log_ignored(void)
{
    static const char port[] = "JMXPORT";
    const char *set = getenv(port);
    if (set && *set != '\0') warn("environment", sizeof port - 1, port);
    check_flags(CONF_SERVER_FLAGS);
    check_flags(CONF_FLAGS);
}

/* --- signals, supervisor and timers --- */

static const char *leaving; /* path of the pid file, for too_long() */

static void too_long(int signo)
{
    (void)signo;
    if (leaving) unlink(leaving);
    _exit(EXIT_FINISHED);
}

/* Limits the time for stopping. If the disk is slow, only data that was not acknowledged can be lost. */
static void stop_soon(struct zkserver *s)
{
    enum { WAIT_US = 500000 };
    const struct itimerval wait = {.it_value = {.tv_usec = WAIT_US}};
    leaving = s->pid_path;
    signal(SIGALRM, too_long);
    setitimer(ITIMER_REAL, &wait, NULL);
}

static void stop_requested(void *arg)
{
    struct zkserver *s = arg;
    if (!s->stopping) stop_soon(s);
    log_line(LOG_INFO_LINE, "shutting down");
    if (s->supervision) s->supervision->exiting(s->supervision, EXIT_FINISHED, "clean shutdown");
    s->stopping = true;
}

/* Java prints its threads. */
static void dump_requested(void *arg)
{
    (void)arg;
    log_line(LOG_INFO_LINE, "ignoring SIGQUIT: zkserver is not a Java program, so it prints no thread dump");
}

static void purge_again(void *arg)
{
    struct zkserver *s = arg;
    store_purge(s->store, s->conf->purge_keep);
    waiter_after(s->purge, s->conf->purge_ms * 1000);
}

/* --- creation of the parts, in order --- */

static void open_supervision(struct zkserver *s)
{
    const char *fd = getenv("PSEUDO_CLUSTER_FD");
    if (fd && supervised_by) s->supervision = supervised_by(s->loop, atoi(fd), s->conf->myid);
}

static bool is_ignored(int signo)
{
    struct sigaction now;
    return sigaction(signo, NULL, &now) == 0 && now.sa_handler == SIG_IGN;
}

static void prepare(struct zkserver *s)
{
    process_raise_file_limit();
    signal(SIGPIPE, SIG_IGN);
    log_set_id(s->conf->core.standalone ? -1 : s->conf->myid);
    s->loop = loop_new();
    if (!s->conf->core.standalone) loop_detect_pauses(s->loop);
    open_supervision(s);
    s->terminated = waiter_signal(s->loop, SIGTERM, stop_requested, s);
    s->interrupted = waiter_signal(s->loop, SIGINT, stop_requested, s);
    s->hung_up = waiter_signal(s->loop, SIGHUP, stop_requested, s);
    s->dumped = waiter_signal(s->loop, SIGQUIT, dump_requested, s);
    waiter_on(s->terminated);
    waiter_on(s->interrupted);
    waiter_on(s->dumped);
    if (!is_ignored(SIGHUP)) waiter_on(s->hung_up); /* ignored in the background, as with Java and nohup */
}

static int open_security(struct zkserver *s)
{
    char *why = NULL;
    int rc = security_load(&s->security, s->conf, &why);
    if (rc != 0) server_fail(s, EXIT_SECURITY, "%s", why);
    free(why);
    return rc;
}

/* Refuses to start if dataDir contains only data of Apache ZooKeeper, because an empty server would look like a loss of
 * data. */
static bool refuse_apache(struct zkserver *s)
{
    const char *data_dir = s->conf->data_dir, *log_dir = s->conf->data_log_dir;
    if (store_has_own(data_dir, log_dir)) return false;
    char *import = call_text("import", s->conf), *rebuild = call_text("rebuild", s->conf);
    char *instead = s->conf->core.standalone
                        ? xstrdup("")
                        : xasprintf(", or copy all data from the other servers of the ensemble: `%s`", rebuild);
    server_fail(s, EXIT_DATA_DIR,
                "%s/version-2 contains data of Apache ZooKeeper, and zkserver has no data of its own yet; import the "
                "data: `%s`%s",
                data_dir, import, instead);
    free(instead);
    free(import);
    free(rebuild);
    return true;
}

/* Refuses to start if Apache ZooKeeper has changed znodes since the import, because its files can have the only copy of
 * these writes. */
static bool refuse_newer_apache(struct zkserver *s)
{
    const char *data_dir = s->conf->data_dir, *log_dir = s->conf->data_log_dir;
    const enum import_change change = import_change_of_apache(data_dir, log_dir);
    s->is_apache_imported = change == IMPORT_UNCHANGED;
    if (change != IMPORT_CHANGED) return false;

    struct bytes text = {0};
    char *import = call_text("import", s->conf);
    advise_on_newer_apache(&text, data_dir, log_dir, import);
    server_fail(s, EXIT_DATA_DIR, "%s", bytes_text(&text));
    bytes_free(&text);
    free(import);
    return true;
}

static void log_store_report(void *arg, const char *line)
{
    (void)arg;
    log_line(LOG_WARN_LINE, "%s", line);
}

struct store *server_open_store(const struct zkserver *s, char **why)
{
    int64_t sync_limit_ms = (int64_t)s->conf->core.sync_limit * s->conf->core.tick_ms;
    int64_t threshold_ms = s->conf->fsync_warning_ms > 0 ? s->conf->fsync_warning_ms : 0;
    const struct store_config config = {.data_dir = s->conf->data_dir,
                                        .data_log_dir = s->conf->data_log_dir,
                                        .relaxed = !s->conf->force_sync,
                                        .tick_ms = s->conf->core.tick_ms,
                                        .slow_sync_ms = threshold_ms + 1,
                                        .write_limit_ms = s->conf->core.standalone ? 0 : sync_limit_ms,
                                        .listener.report = log_store_report};
    return store_open(&config, why);
}

static int open_disk(struct zkserver *s)
{
    char *why = NULL;
    bool has_apache = store_has_apache(s->conf->data_dir, s->conf->data_log_dir);
    if (has_apache && (refuse_apache(s) || refuse_newer_apache(s))) return -1;

    s->store = server_open_store(s, &why);
    if (!s->store) server_fail(s, EXIT_DATA_DIR, "%s", why);
    free(why);
    if (!s->store) return -1;

    s->pid_path = pidfile_path(s->conf->data_dir);
    s->pid_fd = pidfile_take(s->pid_path);
    if (s->pid_fd >= 0) return 0;

    const char *remedy = errno == EWOULDBLOCK ? "stop the other server that uses this folder" : file_remedy(errno);
    return server_fail(s, EXIT_DATA_DIR, "%s: %s; %s", s->pid_path, strerror(errno), remedy);
}

/* Frees the text. */
static int port_failed(struct zkserver *s, enum net_port which, char *why)
{
    static const char *const names[] = {"client", "secure client", "quorum", "election"};
    const struct conf *c = s->conf;
    const struct membership_server *line = c->core.standalone ? NULL : c->self;
    int exit = which <= PORT_SECURE ? EXIT_CLIENT_PORT : EXIT_PEER_PORT;
    /* With the myid of another server, this one takes the addresses from the line of that server. */
    if (line && (which > PORT_SECURE || (which == PORT_SECURE ? line->secure_port : line->client_port)))
        server_fail(s, exit,
                    "%s port: %s. This server uses the address of server.%" PRId64 ", because %s/myid contains %" PRId64
                    ". If that id belongs to another server, correct myid",
                    names[which], why, line->sid, c->data_dir, line->sid);
    else
        server_fail(s, exit, "%s port: %s", names[which], why);
    free(why);
    return -1;
}

static int bind_ports(struct zkserver *s)
{
    char *why = NULL;
    enum net_port which;
    int rc;
    while ((rc = net_bind(s->net, &which, &why)) > 0) {
        loop_iterate(s->loop, false); /* a signal has arrived, which may ask the server to stop */
        if (s->stopping) return -1;
    }
    if (rc < 0) return port_failed(s, which, why);
    free(why);
    /* If the configured port was 0, stores the actual one for status and messages. */
    if (s->conf->serves_plain) s->conf->client_port = address_port(net_address(s->net, PORT_CLIENT));
    if (s->conf->serves_secure) s->conf->secure_port = address_port(net_address(s->net, PORT_SECURE));
    return 0;
}

static void keep_apache_out(const struct zkserver *s)
{
    char *why = NULL;
    if (apache_barrier_write(s->conf->data_dir, &why) != 0)
        log_line(LOG_WARN_LINE, "do not start Apache ZooKeeper on this dataDir, where it would serve an empty tree: %s",
                 why);
    free(why);
}

/* Warns of the data of Apache ZooKeeper in dataDir, which this server does not read. */
static void warn_of_apache(const struct zkserver *s)
{
    const char *advice =
        s->is_apache_imported
            ? "delete only the files log.<zxid> and snapshot.<zxid>"
            : "keep the files log.<zxid> and snapshot.<zxid>, which may have writes that were not imported";
    log_line(LOG_WARN_LINE,
             "%s/version-2 contains data of Apache ZooKeeper, which this server ignores. Its own data are in the same "
             "folder: %s",
             s->conf->data_dir, advice);

    /* The import may have been interrupted, or made by a release that stored the log outside version-2. */
    char *why = NULL;
    if (apache_disable_purge(s->conf->data_dir, &why) != 0)
        log_line(LOG_WARN_LINE, "do not run Apache's zkCleanup.sh, which would delete the log: %s", why);
    free(why);
}

int server_open(struct zkserver *s, uint64_t seed, struct store_epochs *epochs)
{
    char *why = NULL;
    enum net_port which;
    *epochs = (struct store_epochs){-1, -1};
    assemble_core(s, seed);
    assemble_net(s, seed);
    if (bind_ports(s) != 0 || load_disk(s, epochs) != 0 || iteration_open(s) != 0) return -1;
    return net_listen(s->net, &which, &why) == 0 ? 0 : port_failed(s, which, why);
}

int server_start(struct zkserver *s, const struct store_epochs *epochs)
{
    load_report(s);

    s->mutes_warnings = true; /* the user has injected the faults that are logged here */
    if (s->supervision) s->supervision->begin(s->supervision, s->net, &s->security, s->conf);
    s->mutes_warnings = false;

    struct event e = {.type = EV_START, .accepted_epoch = epochs->accepted, .current_epoch = epochs->current};
    net_step(s->net, &e);
    iteration_end(s);
    return s->stopping ? -1 : 0;
}

static void log_folders(const struct conf *c)
{
    char *data = realpath(c->data_dir, NULL), *log = realpath(c->data_log_dir, NULL);
    const char *data_shown = data ? data : c->data_dir, *log_shown = log ? log : c->data_log_dir;
    if (strcmp(data_shown, log_shown) == 0)
        log_line(LOG_INFO_LINE, "data folder: %s", data_shown);
    else
        log_line(LOG_INFO_LINE, "data folder: %s; transaction log: %s", data_shown, log_shown);
    free(data);
    free(log);
}

/* The configuration of a supervised server also contains the options of `up`, so `up` reports the user's lines. */
static void note_differences(const struct zkserver *s)
{
    const struct conf *c = s->conf;
    for (size_t i = 0; i < c->n_differences && !s->supervision; i++) {
        char *note = xasprintf("note: %s:%d: %s", c->path, c->differences[i].line, c->differences[i].text);
        log_line(LOG_INFO_LINE, "%s", note);
        if (s->ready_fd >= 0) dprintf(s->ready_fd, "%s\n", note);
        free(note);
    }
}

static int begin(struct zkserver *s, const struct store_epochs *epochs)
{
    /* Logged only after a successful start, so that a server that cannot start prints a single line with the reason. */
    log_line(LOG_INFO_LINE, "zkserver %s", version_text());
    log_folders(s->conf);
    s->mutes_warnings = true; /* server_run() has sent these */
    for (size_t i = 0; i < s->conf->n_warnings; i++) log_line(LOG_WARN_LINE, "%s", s->conf->warnings[i]);
    s->mutes_warnings = false;
    for (size_t i = 0; i < s->conf->n_notes; i++) log_line(LOG_DEBUG_LINE, "%s", s->conf->notes[i]);
    note_differences(s);
    jvm_log_ignored();
    if (s->security.tls_doubt) log_line(LOG_WARN_LINE, "%s", s->security.tls_doubt);
    if (s->security.sasl_doubt) log_line(LOG_WARN_LINE, "%s", s->security.sasl_doubt);
    if (store_has_apache(s->conf->data_dir, s->conf->data_log_dir))
        warn_of_apache(s);
    else
        keep_apache_out(s);
    if (store_warning(s->store)) log_line(LOG_WARN_LINE, "%s", store_warning(s->store));
    members_open(s);
    s->certs = certs_watch(s->loop, &s->security, s->conf);
    s->admin_state.leaves_default_port = s->supervision && s->supervision->leaves_admin_port;
    s->admin = admin_new(s->loop, &s->admin_state, s->net);
    return server_start(s, epochs);
}

static void announce_port(struct zkserver *s, enum net_port port, const char *how, bool anywhere, const char *key)
{
    struct bytes at = {0};
    net_addresses_text(s->net, port, &at);
    if (at.len > 0 && anywhere)
        log_line(LOG_INFO_LINE, "clients are served%s at %.*s", how, SLICE_ARG(bytes_slice(&at)));
    else if (at.len > 0 && s->supervision) /* the launcher writes the configuration again at each start */
        log_line(LOG_INFO_LINE,
                 "clients are served%s at %.*s, only on this machine; to accept clients from other machines, use "
                 "`pseudo-cluster up --listen 0.0.0.0`",
                 how, SLICE_ARG(bytes_slice(&at)));
    else if (at.len > 0)
        log_line(LOG_INFO_LINE,
                 "clients are served%s at %.*s, only on this machine; to accept clients from other machines, set "
                 "%s=0.0.0.0 in %s, or " CONF_LISTEN "=0.0.0.0 in the environment",
                 how, SLICE_ARG(bytes_slice(&at)), key, s->conf->path);
    bytes_free(&at);
}

/* Returns the host as Apache prints it, where 0.0.0.0 stands for all addresses of both families. */
static const char *apache_host(const struct address *a, char text[ADDRESS_TEXT_MAX])
{
    return address_is_wildcard(address_host(a, text)) ? "0.0.0.0" : text;
}

/* Logs the lines of Apache ZooKeeper that Testcontainers, Compose scripts and CI jobs wait for. They are an interface.
 * Apache spells the client address in two ways, depending on whether it comes from clientPort or from a server line.
 * Source: NIOServerCnxnFactory.java, JettyAdminServer.java, PrepRequestProcessor.java, ZKAuditProvider.java (3.9). */
static void log_awaited_lines(const struct zkserver *s, const struct address *clients)
{
    char text[ADDRESS_TEXT_MAX];
    const char *host = apache_host(clients, text);
    log_line(LOG_INFO_LINE, "binding to port %s/%s:%u", host, host, address_port(clients));
    log_line(LOG_INFO_LINE, "binding to port /%s:%u", host, address_port(clients));
    const struct address *pages = admin_pages_address(s->admin);
    if (pages->len > 0)
        log_line(LOG_INFO_LINE, "Started AdminServer on address %s, port %u and command URL %s",
                 apache_host(pages, text), address_port(pages), s->conf->admin_url);
    if (s->conf->core.standalone)
        log_line(LOG_INFO_LINE, "PrepRequestProcessor (sid:0) started, reconfigEnabled=%s",
                 s->conf->core.reconfig ? "true" : "false");
    log_line(LOG_INFO_LINE, "ZooKeeper audit is disabled.");
}

/* Returns the address of the plain client port, or else that of the port with TLS. */
static const struct address *client_address(const struct zkserver *s)
{
    const struct address *plain = net_address(s->net, PORT_CLIENT);
    return plain->len > 0 ? plain : net_address(s->net, PORT_SECURE);
}

void server_report_ready(struct zkserver *s)
{
    char text[ADDRESS_TEXT_MAX];
    if (!s->supervision) return;
    address_text(client_address(s), text);
    s->supervision->ready(s->supervision, text, admin_pages_url(s->admin), admin_metrics_url(s->admin));
}

static void announce(struct zkserver *s)
{
    forkserver_follow_parent();
    announce_port(s, PORT_SECURE, " with TLS", *s->conf->secure_address != '\0', "secureClientPortAddress");
    announce_port(s, PORT_CLIENT, s->conf->port_unification ? ", with and without TLS," : "",
                  *s->conf->client_address != '\0', "clientPortAddress");
    if (log_is_awaited()) log_awaited_lines(s, client_address(s));
    if (s->ready_fd >= 0) {
        if (write(s->ready_fd, SERVER_READY, strlen(SERVER_READY)) < 0)
            log_line(LOG_WARN_LINE, "the server is ready, but cannot report this to the process that started the "
                                    "server, because that process has exited");
        close(s->ready_fd);
        s->ready_fd = -1;
    }
    server_report_ready(s);
    if (s->conf->purge_ms > 0) {
        s->purge = waiter_timer(s->loop, purge_again, s);
        purge_again(s);
    }
}

void server_close(struct zkserver *s)
{
    net_free(s->net);
    store_close(s->store);
    iteration_close(s);
    s->net = NULL;
    s->store = NULL;
}

/* A large tree is not freed, because the system does this much faster when the process exits. */
static void free_core(struct core *c)
{
    enum { WORTH_IT = 100000 };
    struct core_status st = {0};
    if (c) core_status(c, &st);
    if (c && st.znodes < WORTH_IT) core_free(c);
}

/* Closes the ports first, so that clients reconnect to other servers, then writes pending data to disk. */
static void clean_up(struct zkserver *s)
{
    admin_free(s->admin);
    server_close(s);
    free_core(s->core);
    certs_free(s->certs);
    security_free(&s->security);
    if (s->pid_fd >= 0) pidfile_drop(s->pid_path, s->pid_fd);
    if (s->ready_fd >= 0) close(s->ready_fd);
    if (s->supervision) load_report_failure(s);
    if (s->supervision) s->supervision->close(s->supervision);
    waiter_free(s->terminated);
    waiter_free(s->interrupted);
    waiter_free(s->hung_up);
    waiter_free(s->dumped);
    waiter_free(s->purge);
    loop_free(s->loop);
    bytes_free(&s->text);
    leaving = NULL;
    free(s->pid_path);
}

/* --- the loop --- */

void server_supervise_by(supervision_open *open)
{
    supervised_by = open;
}

/* With `--pace apache`, a start takes as long as that of a JVM. A signal ends the process, which has nothing to save.
 */
static void wait_for_start(int32_t ms)
{
    struct timespec left = {ms / 1000, ms % 1000 * 1000000L};
    while (ms > 0 && nanosleep(&left, &left) != 0 && errno == EINTR) continue;
}

/* The order matters, since each step can fail: lock the folder, bind the ports, load the data, listen. While it loads,
 * the server refuses connections instead of letting clients wait. */
int server_run(struct conf *conf, int ready_fd)
{
    int code;
    if (stand_in_run(conf, ready_fd, &code)) return code;
    wait_for_start(conf->start_wait_ms);
    struct zkserver s = {.conf = conf, .ready_fd = ready_fd, .pid_fd = -1, .wake_pipe = {-1, -1}};
    uint64_t seed = (uint64_t)clock_us();
    if (getentropy(&seed, sizeof seed) != 0)
        log_line(LOG_WARN_LINE, "cannot get random numbers from the system: %s", strerror(errno));
    prepare(&s);

    /* A misspelt key can be the cause of a failed start, so these warnings are sent first. */
    for (size_t i = 0; i < conf->n_warnings; i++) start_warning_send(&s, conf->warnings[i]);
    log_copy_warnings(start_warning_send, &s);
    struct store_epochs epochs;
    bool has_disk = open_security(&s) == 0 && open_disk(&s) == 0;
    bool has_begun = has_disk && server_open(&s, seed, &epochs) == 0 && begin(&s, &epochs) == 0;
    log_copy_warnings(NULL, NULL);

    if (has_begun) announce(&s);
    if (has_disk) iteration_repeat(&s);
    clean_up(&s);
    return s.exit_code;
}

int server_fail(struct zkserver *s, int exit_code, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    log_line(LOG_ERROR_LINE, "%s", text);
    if (s->ready_fd >= 0 && write(s->ready_fd, text, strlen(text)) < 0)
        log_line(LOG_WARN_LINE,
                 "cannot send the error above to the process that started the server: that process has exited");
    if (s->supervision) s->supervision->exiting(s->supervision, exit_code, text);
    free(text);
    s->exit_code = exit_code;
    s->stopping = true;
    return -1;
}
