/* Starts server processes, sends signals to them, and handles their exit. */
#include "launcher/supervisor/process/children.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/changes/restart.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/extension.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/jobs.h"
#include "launcher/supervisor/process/kdc.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/platform.h"
#include "launcher/system/signal_name.h"
#include "launcher/system/spawn.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/process/child.h"

/* --- start --- */

/* Returns true if a change is expected: the ensemble is recovering, or an operation is waiting. For an attached
 * ensemble, only for a limited time after the begin of an outage. */
static bool hurried(void *server)
{
    enum { HURRIED_US = 30 * 1000 * 1000 };
    struct supervisor *s = ((struct server *)server)->of;
    if (s->cluster->attached) return s->measuring && clock_us() - s->outage_us < HURRIED_US;
    return s->measuring || !list_empty(&s->ops) || !has_leader(s);
}

static size_t reach_clients(void *server, int64_t share, bool drop)
{
    const struct server *v = server;
    relays_apply(&v->of->relays); /* first, so that there are no new connections */
    return relays_clients(&v->of->relays, (size_t)(v - v->of->servers), share, drop);
}

static void depose(void *server)
{
    server_depose(server);
}

static size_t reset_links(void *server)
{
    return server_reset_links(server);
}

static void tap_clients(void *server, struct relayed_sessions *sessions)
{
    const struct server *v = server;
    relays_tap(&v->of->relays, (size_t)(v - v->of->servers), sessions);
}

static bool is_paused(void *server)
{
    return ((const struct server *)server)->state == SERVER_PAUSED;
}

void server_fail_spawn(struct server *v, char *why)
{
    fprintf(stderr, "zoo%d cannot start: %s\n", v->member->id, why);
    v->last_words = why;
    v->ended = false; /* the exit of the previous process is not the cause */
    server_report(v, SUPERVISE_EXITED);
}

void server_spawn(struct server *v)
{
    const struct adapter_host host = {hurried, reach_clients, depose, reset_links, tap_clients, is_paused, v};
    struct supervisor *s = v->of;
    const struct member_kind *kind = member_kind(v->member->engine);
    int pair[2] = {-1, -1};
    data_health_clear(v);
    unfinished_read(v);
    s->hooks->on_spawn(v);
    char *why = start_prepare(v);
    v->begun_us = clock_us();
    view_reset(&v->view);
    v->disk_stamp = 0;
    free(v->last_words);
    v->last_words = NULL;
    /* Injects the current faults before the process starts, so that it is never without them. */
    if (!why && (socketpair(AF_UNIX, SOCK_STREAM, 0, pair) != 0 || !faults_preload(v, pair[0])))
        why = xasprintf("cannot create a control channel to the server: %s", strerror(errno));
    /* A server that inherited the supervisor's end would not detect the death of the supervisor. */
    for (size_t i = 0; i < 2 && pair[i] >= 0; i++) fcntl(pair[i], F_SETFD, FD_CLOEXEC);
    bool can_fork = !why && !kind->speak && start_place_is_plain(&v->member->place);
    bool asked = can_fork && forkserver_request(v, pair[1]);
    if (!why && !asked && kind->command) why = server_execute(v, kind->speak ? -1 : pair[1]);
    if (why) {
        if (pair[0] >= 0) close(pair[0]);
        if (pair[1] >= 0) close(pair[1]);
        server_fail_spawn(v, why);
        return;
    }
    channel_open(v, pair[0]);
    if (kind->speak)
        v->member_adapter = kind->speak(s->base, pair[1], v->member, &host);
    else
        close(pair[1]);
}

/* Records the pid for the user's scripts. The launcher never reads the file, because a number identifies no process
 * after a reboot. */
static void note_pid(pid_t pid)
{
    int fd = open(PIDS_PATH, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd < 0) return;
    dprintf(fd, "%ld\n", (long)pid);
    close(fd);
}

void server_started(struct server *v, pid_t pid)
{
    v->pid = pid;
    v->stale = false;
    v->members_version = v->member->membership == MEMBER_JOINING ? 0 : INT64_MAX;
    note_pid(pid);
    SEND_EVENT(v->of, TRACE_STARTED, v->begun_us, v->member->id, (pid, pid));
}

/* The surroundings of a new process. */
struct child_setup {
    int channel;                     /* becomes its descriptor CHANNEL_FD; -1: none */
    const struct start_place *place; /* NULL: it is no server */
};

/* Runs in the new process, whose standard error is its log. */
static void prepare_child(const void *arg)
{
    const struct child_setup *setup = arg;

    /* Duplicates it above CHANNEL_FD first, because dup2() to the same number would keep the close-on-exec flag. */
    if (setup->channel >= 0) dup2(fcntl(setup->channel, F_DUPFD_CLOEXEC, CHANNEL_FD + 1), CHANNEL_FD);
    if (setup->channel > CHANNEL_FD) close(setup->channel);

    if (setup->place && !start_place_enter(setup->place)) {
        fprintf(stderr, "cannot enter the working folder %s: %s\n", setup->place->folder, strerror(errno));
        _exit(EXIT_DATA_DIR);
    }
}

/* Some systems cannot kill a child with its parent. There, a server exits when its channel closes, which a paused
 * server cannot detect. So each child gets a process group: the death of the supervisor makes it an orphan, and POSIX
 * then resumes its stopped processes. A program without a channel gets a watcher. */
static pid_t start_process(char **command, const char *log, const struct child_setup *setup, char **why)
{
    const struct spawn child = {.argv = command,
                                .log = log,
                                .ignores_none = true,
                                .dies_with_parent = true,
                                .needs_watcher = setup->channel < 0,
                                .own_group = true,
                                .prepare = prepare_child,
                                .arg = setup};
    return spawn(&child, why);
}

pid_t child_start(char **command, const char *log, int channel, char **why)
{
    return start_process(command, log, &(struct child_setup){.channel = channel}, why);
}

char *server_execute(struct server *v, int channel)
{
    const struct member *m = v->member;
    char *why = NULL, **command = member_kind(m->engine)->command(m, v->of->zkserver, &why);
    pid_t pid = command ? start_process(command, m->log, &(struct child_setup){channel, &m->place}, &why) : -1;
    command_free(command);
    if (pid > 0) server_started(v, pid);
    return pid > 0 ? NULL : why;
}

/* --- exit --- */

static void let_go(struct server *v)
{
    if (v->channel) channel_close(v);
    if (v->member_adapter) v->member_adapter->end(v->member_adapter);
    v->member_adapter = NULL;
}

static void ended(struct server *v, int status)
{
    struct supervisor *s = v->of;
    let_go(v);
    relays_watch(&s->relays, (size_t)(v - s->servers), false);
    v->pid = 0;
    v->stale = false;
    v->ended = true;
    injected_exited(&s->faults, (size_t)(v - s->servers));
    v->wait_status = status;
    bool led = v->view.role == ROLE_LEADER || v->view.role == ROLE_STANDALONE;
    view_reset(&v->view);
    enum server_state now = supervise_next(v->state, SUPERVISE_EXITED).next;
    if (now == SERVER_CRASHED && !v->last_words)
        v->last_words = member_kind(v->member->engine)->last_words(v->member->log);
    int64_t now_us = clock_us();
    json_t *event = OBJECT(TRACE_EXITED, (state, server_state_name(now)));
    if (WIFSIGNALED(status)) FIELD_SET(event, TRACE_EXITED, signal, signal_name(WTERMSIG(status)));
    if (WIFEXITED(status)) FIELD_SET(event, TRACE_EXITED, exit, WEXITSTATUS(status));
    if (now == SERVER_CRASHED && v->last_words) FIELD_SET(event, TRACE_EXITED, last, v->last_words);
    if (now == SERVER_CRASHED && FIELD_HAS(v->data.reason, TRACE_LOAD_FAILED, part))
        FIELD_SET(event, TRACE_EXITED, damaged, true);
    if (now == SERVER_CRASHED && led) outage_begin(s, now_us);
    if (now == SERVER_CRASHED) start_keep_record(v); /* the user may now edit a generated file */
    unfinished_exited(v, now_us, event);
    send_own(s, TRACE_EXITED, now_us, v->member->id, event);
    server_report(v, SUPERVISE_EXITED);
    if (now == SERVER_CRASHED && WIFEXITED(status)) data_health_take_crash(v);
}

/* --- signals --- */

static void send_signal(struct server *v, int signal)
{
    if (v->pid > 0) kill(v->pid, signal);
}

static void act(struct server *v, enum supervise_action action)
{
    switch (action) {
    case ACTION_NONE:
    case ACTION_REFUSE:
    case ACTION_SPAWN: abort();
    case ACTION_CONT_TERM:
        send_signal(v, SIGTERM);
        send_signal(v, SIGCONT);
        break;
    case ACTION_TERM:
        send_signal(v, SIGTERM);
        if (!v->pid) { /* there is no process to wait for */
            let_go(v);
            server_report(v, SUPERVISE_EXITED);
        }
        break;
    case ACTION_KILL: send_signal(v, SIGKILL); break;
    case ACTION_CUT_POWER:
        server_message(v, OBJECT(control_message, (cmd, "die"), (at, "now"), (power_loss, true)));
        send_signal(v, SIGCONT); /* a stopped process could not read the message */
        break;
    case ACTION_STOP: send_signal(v, SIGSTOP); break;
    case ACTION_CONT:
        v->disk_stamp = 0;
        send_signal(v, SIGCONT);
        break;
    }
}

void server_send_signal(struct server *v, enum supervise_action action, enum supervise_event e)
{
    static const struct {
        enum trace_kind event;
        const char *signal;
    } events[SUPERVISE_EVENTS] = {
        [SUPERVISE_PAUSE] = {TRACE_PAUSED, "SIGSTOP"},
        [SUPERVISE_RESUME] = {TRACE_RESUMED, "SIGCONT"},
        [SUPERVISE_STOP] = {TRACE_STOPPED, "SIGTERM"},
        [SUPERVISE_KILL] = {TRACE_KILLED, "SIGKILL"},
        [SUPERVISE_RESTART] = {TRACE_STOPPED, "SIGTERM"},
        [SUPERVISE_LATE] = {TRACE_KILLED, "SIGKILL"},
        [SUPERVISE_POWER_LOSS] = {TRACE_KILLED, "a loss of power"},
    };
    const int64_t at_us = clock_us();
    act(v, action);
    if (!v->pid) return;
    send_own(v->of, events[e].event, at_us, v->member->id,
             OBJECT(TRACE_KILLED, (signal, events[e].signal), (role, role_name(v->view.role)), (pid, v->pid)));
}

/* --- the state of a process --- */

void server_request_status(struct server *v, int64_t id)
{
    char line[64];
    int len = snprintf(line, sizeof line, "{\"cmd\":\"status\",\"id\":%" PRId64 "}\n", id);
    if (v->channel) bufferevent_write(v->channel, line, (size_t)len);
}

bool server_disk_failed(const struct server *v)
{
    if (v->state != SERVER_CRASHED || !v->ended || !WIFEXITED(v->wait_status)) return false;
    return server_exit_is_disk(WEXITSTATUS(v->wait_status));
}

bool server_rejected_settings(const struct server *v)
{
    if (v->state != SERVER_CRASHED || !v->ended || !WIFEXITED(v->wait_status)) return false;
    return WEXITSTATUS(v->wait_status) == EXIT_CONF || WEXITSTATUS(v->wait_status) == EXIT_SECURITY;
}

enum obstacle server_obstacle(const struct server *v)
{
    const struct member *m = v->member;
    if (supervise_alive(v->state) || !v->tried_settings) return OBSTACLE_NONE;

    /* If two members share a folder, its lock belongs to the healthy one, which must not be stopped. */
    bool is_locked = member_folder_user(m) != 0;
    struct failure f = failure_new();
    if (is_locked) member_check_edits(v->of->cluster, m, &f);
    char *conflict = failure_take_message(&f);
    bool has_conflict = conflict != NULL;
    free(conflict);
    if (is_locked && !has_conflict) return OBSTACLE_LOCKED;
    const enum obstacle of_data = data_health_obstacle(v);
    if (v->state != SERVER_CRASHED || of_data == OBSTACLE_DAMAGED) return of_data;

    /* A server that could not be executed has the shell's exit code. */
    int exit = v->ended && WIFEXITED(v->wait_status) ? WEXITSTATUS(v->wait_status) : EXIT_FINISHED;
    if (exit == EXIT_NO_COMMAND && access(v->of->zkserver, F_OK) != 0) return OBSTACLE_PROGRAM;

    /* The user may have removed the cause since the failure, so the files decide. */
    if (start_is_edited(v)) return OBSTACLE_NONE;
    bool has_lost_folder = exit == EXIT_DISK && access(m->log_dir, F_OK) != 0 && errno == ENOENT;
    if (has_lost_folder && !has_leader(v->of)) return OBSTACLE_MISSING;
    if (!v->has_bad_source && !member_has_usable_folders(m)) return OBSTACLE_FOLDER;
    if (v->has_bad_source || server_rejected_settings(v)) return OBSTACLE_SETTINGS;
    return of_data;
}

void children_reap(struct supervisor *s)
{
    int status;
    for (pid_t pid; (pid = child_poll(CHILD_ANY, &status)) > 0;) {
        for (size_t i = 0; i < s->n; i++) {
            if (s->servers[i].pid == pid) ended(&s->servers[i], status);
        }
        kdc_reap(s, pid, status);
        runner_reap(s, pid);
        extension_reap(pid, status);
    }
}
