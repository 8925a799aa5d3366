/* The verbs of zkserver. */
#include "cli/verbs.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "cli/supervised.h"
#include "conf/conf.h"
#include "control/exit_code.h"
#include "os/files/deployment.h"
#include "os/files/folder.h"
#include "os/files/text.h"
#include "os/process/child.h"
#include "os/process/platform.h"
#include "os/screen.h"
#include "runtime/call.h"
#include "runtime/pidfile.h"
#include "runtime/server.h"
#include "store/apache/apache_files.h"
#include "store/check/salvage.h"
#include "store/store.h"

/* --- start --- */

/* Sets the fix in messages about damaged files. A standalone server has no other members to synchronise with. */
static void suggest_fix(const struct conf *c)
{
    static char *text;
    char *command = call_text("rebuild", c);
    free(text);
    text =
        c->core.standalone
            ? xstrdup("the data is damaged: restore it from a backup")
            : xasprintf(
                  "the data is damaged: restore it from a backup, or run `%s`. That command moves the data aside, so "
                  "that the next start copies all data from the other servers (docs/reference/storage.md, Rebuilding a "
                  "member)",
                  command);
    store_suggest_fix(text);
    free(command);
}

/* Opens the log in $ZOO_LOG_DIR. If that is not possible, or not set, opens it in dataDir. */
static int open_log(const struct conf *c)
{
    enum { HOW = O_WRONLY | O_CREAT | O_APPEND };
    const char *dir = getenv(LOG_FOLDER_VARIABLE), *name = getenv(LOG_FILE_VARIABLE);
    char *path = dir ? xasprintf("%s/%s", dir, name ? name : "zkserver.log") : NULL;
    if (dir) folder_create(dir);
    int log = path ? open(path, HOW, 0644) : -1;
    if (path && log < 0)
        screen_print(stderr, "cannot write the log %s: %s; logging to %s/zkserver.log instead\n", path, strerror(errno),
                     c->data_dir);
    free(path);
    if (log >= 0) return log;
    mkdir(c->data_dir, 0777); /* if this fails, store_open() reports the error */
    path = xasprintf("%s/zkserver.log", c->data_dir);
    log = open(path, HOW, 0644);
    free(path);
    return log;
}

/* Runs in the new process: detaches it from the terminal and writes the log to a file. Closes all other inherited
 * descriptors, because the calling script may hold a lock with one of them, or wait until a pipe is closed. Ignores
 * SIGHUP, as nohup in zkServer.sh. The working folder stays, because dataDir may be relative. */
static int daemon_run(struct conf *c, int ready_fd)
{
    enum { READY = STDERR_FILENO + 1 };
    setsid();
    signal(SIGHUP, SIG_IGN);
    int null = open("/dev/null", O_RDWR), log = open_log(c);
    dup2(null, STDIN_FILENO);
    dup2(log >= 0 ? log : null, STDOUT_FILENO);
    dup2(log >= 0 ? log : null, STDERR_FILENO);
    dup2(ready_fd, READY);
    platform_close_from(READY + 1);
    fcntl(READY, F_SETFD, FD_CLOEXEC);
    int code = server_run(c, READY);
    conf_free(c);
    return code;
}

/* Prints the outcome of the start, followed by the server's warnings and its error. Returns the exit code. */
static int await_ready(int fd, pid_t child)
{
    enum { CHUNK = 4096 };
    struct bytes answer = {0}, messages = {0};
    for (ssize_t n; (n = read(fd, bytes_room(&answer, CHUNK), CHUNK)) > 0 || (n < 0 && errno == EINTR);)
        if (n > 0) bytes_grew(&answer, (size_t)n);

    bool is_ready = false;
    for (struct slice rest = bytes_slice(&answer), line; text_line(&rest, &line);) {
        is_ready = slice_equal(line, slice_str(SERVER_READY));
        if (!is_ready) bytes_printf(&messages, "%.*s\n", SLICE_ARG(line));
    }
    puts(is_ready ? "STARTED" : "FAILED TO START");
    fflush(stdout);
    fputs(bytes_text(&messages), stderr);
    bytes_free(&answer);
    bytes_free(&messages);
    if (is_ready) return EXIT_FINISHED;

    int status = child_wait(child);
    if (!WIFEXITED(status) || WEXITSTATUS(status) == 0) return EXIT_UNEXPECTED;
    return WEXITSTATUS(status);
}

/* Reports the process that has the pid file. It can be the server of another configuration, such as a copy of this one.
 */
static void report_holder(struct conf *c, pid_t holder)
{
    conf_take_myid(c, NULL); /* the server's own line can contain the client port */
    const int port = status_closed_port(c);
    if (!port) {
        printf("already running as process %ld.\n", (long)holder);
        return;
    }

    printf("FAILED TO START\n");
    fflush(stdout);
    const char *variable = getenv(PIDFILE_VARIABLE);
    const bool has_variable = variable && *variable;
    const char *key = has_variable ? PIDFILE_VARIABLE : "dataDir";
    screen_print(stderr,
                 "process %ld already uses the %s %s, but does not listen on the client port %d of %s. If it runs "
                 "with another file, give each server its own %s. Otherwise it is still starting, or needs a restart "
                 "for the new port\n",
                 (long)holder, key, has_variable ? variable : c->data_dir, port, c->path, key);
}

static int start(struct conf *c)
{
    char *pid_path = pidfile_path(c->data_dir), *why = NULL;
    pid_t holder = pidfile_holder(pid_path), child;
    int ready[2], code = EXIT_UNEXPECTED;
    free(pid_path);
    suggest_fix(c);
    printf("Starting zookeeper ... ");
    fflush(stdout);
    if (holder != 0) {
        report_holder(c, holder);
    } else if (conf_take_myid(c, &why) != 0) {
        printf("FAILED TO START\n");
        screen_print(stderr, "%s\n", why);
        code = EXIT_CONF;
    } else if (pipe(ready) != 0 || (child = fork()) < 0) {
        printf("FAILED TO START\n");
        screen_print(stderr, "zkserver: cannot create a process: %s; increase the limits of processes and open files\n",
                     strerror(errno));
    } else if (child == 0) {
        exit(daemon_run(c, ready[1]));
    } else {
        close(ready[1]);
        code = await_ready(ready[0], child);
        close(ready[0]);
    }
    if (code != EXIT_FINISHED && holder == 0) supervised_print_hint(c);
    free(why);
    return code;
}

/* --- stop --- */

static void pause_ms(long ms)
{
    struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    nanosleep(&t, NULL);
}

static int not_allowed(pid_t pid)
{
    printf("FAILED TO STOP\n");
    screen_print(stderr, "cannot stop process %ld: %s; stop it as the user who started it\n", (long)pid,
                 strerror(errno));
    return EXIT_UNEXPECTED;
}

/* Reports that no process has the lock of the pid file. why is the errno of pidfile_holder(). */
static int nothing_to_stop(const char *path, int why)
{
    if (why == ENOENT || why == ENOTDIR) {
        screen_print(stdout, "no zookeeper to stop (could not find file %s)\n", path);
    } else if (why == ESRCH) {
        screen_print(stdout, "no zookeeper to stop (the process that wrote %s has exited)\n", path);
    } else {
        printf("FAILED TO STOP\n");
        screen_print(stderr, "cannot read %s: %s; stop the server as the user who started it\n", path, strerror(why));
        return EXIT_UNEXPECTED;
    }
    return EXIT_FINISHED;
}

static int stop(const struct conf *c)
{
    enum { STEP_MS = 2, LIMIT_MS = 30000, EXIT_MS = 50 };
    char *path = pidfile_path(c->data_dir);
    int waited = 0, code = EXIT_FINISHED;
    printf("Stopping zookeeper ... ");
    fflush(stdout);
    pid_t pid = pidfile_holder(path);
    if (pid == 0 || (kill(pid, SIGTERM) != 0 && errno == EPERM)) {
        code = pid == 0 ? nothing_to_stop(path, errno) : not_allowed(pid);
        free(path);
        return code;
    }
    for (; pidfile_holder(path) == pid && waited < LIMIT_MS; waited += STEP_MS) pause_ms(STEP_MS);
    if (waited >= LIMIT_MS) {
        printf("FAILED TO STOP\n");
        screen_print(stderr, "process %ld is still running after %d s; see its log, or kill it: kill -9 %ld\n",
                     (long)pid, LIMIT_MS / 1000, (long)pid);
        code = EXIT_UNEXPECTED;
    } else {
        /* The server has closed its files. The process may remain as a zombie if its parent does not wait for it. */
        for (waited = 0; kill(pid, 0) == 0 && waited < EXIT_MS; waited += STEP_MS) pause_ms(STEP_MS);
        printf("STOPPED\n");
    }
    free(path);
    return code;
}

/* --- purge --- */

static void pass_over_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    (void)arg;
    (void)zxid;
    (void)elements;
}

static void pass_over_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    (void)committed;
    pass_over_snapshot(arg, zxid, record);
}

/* Loads the data first, so that nothing is deleted from a folder with which the server could not start. */
static void print_store_report(void *arg, const char *line)
{
    (void)arg;
    screen_print(stderr, "warning: %s\n", line);
}

static int purge(const struct conf *c, int keep)
{
    char *why = NULL;
    const struct store_config config = {.data_dir = c->data_dir,
                                        .data_log_dir = c->data_log_dir,
                                        .relaxed = !c->force_sync,
                                        .listener.report = print_store_report};
    const struct store_sink nobody = {.snapshot = pass_over_snapshot, .record = pass_over_record};
    struct store_epochs epochs;
    struct store_purged done;
    char *pid_path = pidfile_path(c->data_dir);
    pid_t holder = pidfile_holder(pid_path);
    free(pid_path);
    if (holder != 0) {
        screen_print(
            stderr,
            "the server is running as process %ld: stop it first, or set autopurge.purgeInterval in zoo.cfg so "
            "that the server purges its data while it runs\n",
            (long)holder);
        return EXIT_UNEXPECTED;
    }
    if (access(c->data_dir, F_OK) != 0) {
        screen_print(stderr, "dataDir %s: %s; nothing to purge\n", c->data_dir, strerror(errno));
        return EXIT_DATA_DIR;
    }
    suggest_fix(c);
    struct store *s = store_open(&config, &why);
    size_t before = !s ? store_make_room(&config, keep) : 0;
    if (before > 0) s = store_open(&config, &why);
    bool good = s && store_load(s, &nobody, &epochs, &why) == 0 && store_purge_now(s, keep, &done, &why) == 0;
    store_close(s);
    if (good)
        printf("deleted %zu snapshots, kept %zu; deleted %" PRId64 " log records\n", before + done.removed, done.kept,
               done.records);
    else if (before > 0)
        printf("deleted %zu snapshots, kept %d\n", before, keep);
    if (good && done.unused > 0) {
        char *again = call_text("purge", c);
        screen_print(stderr,
                     "cannot release %" PRId64 " KB of unused space in log.db, because a temporary copy of log.db "
                     "could not be written to %s: %s. Fix this error, then run: %s -n %d\n",
                     done.unused / 1024, c->data_log_dir, why, again, keep);
        free(again);
    } else if (!good) {
        screen_print(stderr, "%s\n", why);
    }
    free(why);
    return good && done.unused == 0 ? EXIT_FINISHED : EXIT_DATA_DIR;
}

/* --- rebuild --- */

static int rebuild(const struct conf *c)
{
    char *why = NULL, *folder = NULL;
    const struct store_config config = {.data_dir = c->data_dir, .data_log_dir = c->data_log_dir};
    size_t moved = 0;
    if (c->core.standalone) {
        screen_print(
            stderr,
            "this server runs standalone, so it cannot copy the data from other servers; restore %s from a backup\n",
            c->data_dir);
        return EXIT_UNEXPECTED;
    }
    int rc = store_quarantine(&config, &folder, &moved, &why);
    if (rc != 0)
        screen_print(stderr, "%s\n", why);
    else if (moved == 0)
        screen_print(stdout, "%s contains no data: nothing to move\n", c->data_dir);
    if (rc == 0 && moved > 0) {
        char *command = call_text("start", c);
        screen_print(stdout,
                     "moved the data to %s; start the server while a majority of the other servers is serving: %s\n",
                     folder, command);
        free(command);
    }
    free(folder);
    free(why);
    return rc == 0 ? EXIT_FINISHED : EXIT_DATA_DIR;
}

static int salvage(const struct conf *c)
{
    char *why = NULL, *folder = NULL, *command = call_text("start", c);
    int64_t zxid = 0;
    bool is_apache = !store_has_own(c->data_dir, c->data_log_dir) && store_has_apache(c->data_dir, c->data_log_dir);
    int rc = (is_apache ? apache_salvage : store_salvage)(c->data_dir, c->data_log_dir, &zxid, &folder, &why);
    if (rc == 0)
        screen_print(stdout,
                     "kept the data up to zxid 0x%" PRIx64 ", without any later write; the original files are in %s\n"
                     "start the server%s: %s\n",
                     (uint64_t)zxid, folder, c->core.standalone ? "" : " after each server that has newer data",
                     command);
    else
        screen_print(stderr, "%s\n", why);
    free(command);
    free(folder);
    free(why);
    return rc == 0 ? EXIT_FINISHED : EXIT_DATA_DIR;
}

/* --- public functions --- */

int verb_start_foreground(const char *path)
{
    struct conf c;
    char *why = NULL;
    int code = EXIT_CONF;
    if (conf_read(&c, path, &why) == 0 && conf_take_myid(&c, &why) == 0) {
        suggest_fix(&c);
        code = server_run(&c, -1);
        if (code == EXIT_CLIENT_PORT || code == EXIT_PEER_PORT) supervised_print_hint(&c);
    } else {
        screen_print(stderr, "%s\n", why);
    }
    free(why);
    conf_free(&c);
    return code;
}

static bool read_conf(struct conf *c, const char *path)
{
    char *why = NULL;
    screen_print(stderr, "Using config: %s\n", path);
    if (conf_read(c, path, &why) == 0) return true;
    screen_print(stderr, "%s\n", why);
    free(why);
    return false;
}

int verb_start(const char *path)
{
    struct conf c;
    int code = read_conf(&c, path) ? start(&c) : EXIT_CONF;
    conf_free(&c);
    return code;
}

int verb_stop(const char *path)
{
    struct conf c;
    int code = read_conf(&c, path) ? stop(&c) : EXIT_CONF;
    conf_free(&c);
    return code;
}

int verb_restart(const char *path)
{
    struct conf c;
    int code = EXIT_CONF;
    if (read_conf(&c, path)) {
        code = supervised_refuse_restart(&c) ? EXIT_UNEXPECTED : stop(&c);
        if (code == EXIT_FINISHED) code = start(&c);
    }
    conf_free(&c);
    return code;
}

int verb_status(const char *path)
{
    struct conf c;
    int code = EXIT_CONF;
    if (read_conf(&c, path)) {
        /* Finds the client port if the server's own line contains it; an error does not matter here. */
        conf_take_myid(&c, NULL);
        code = status_show(&c);
    }
    conf_free(&c);
    return code;
}

int verb_purge(const char *path, int keep)
{
    struct conf c;
    int code = read_conf(&c, path) ? purge(&c, keep) : EXIT_CONF;
    conf_free(&c);
    return code;
}

int verb_rebuild(const char *path, bool salvages)
{
    struct conf c;
    int code = EXIT_CONF;
    if (read_conf(&c, path)) code = salvages ? salvage(&c) : rebuild(&c);
    conf_free(&c);
    return code;
}
