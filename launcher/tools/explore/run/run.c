/* One run of the command, or of a test that another program runs, with its own ensemble. */
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/system/exits.h"
#include "launcher/system/platform.h"
#include "launcher/testing/output/error_text.h"
#include "launcher/tools/explore/explore.h"
#include "launcher/znodes/state.h"
#include "os/clock.h"
#include "os/process/loan.h"

enum {
    ADDRESSES = 3, /* some clients pause after the last address of the connect string */
    READ_STEP = 64 * 1024,
    RESTARTS_MOST = 3, /* of a service that exits with the error of its client */
    /* After the command, the service runs until it is silent, but not longer than the second time. A service that was
     * killed may need the third time to connect. */
    SERVICE_SILENT_US = 300 * 1000,
    SERVICE_MOST_US = 1500 * 1000,
    SERVICE_START_US = 10 * 1000000,
    /* While its data differ from the usual ones, the service gets these longer limits for its silence and in total. A
     * Java client pauses for up to 2 s before it reconnects. */
    CATCH_UP_SILENT_US = 5 * 1000000,
    CATCH_UP_MOST_US = 20 * 1000000,
};

#define RECORD_DAMAGED                                                                                                 \
    "the server's record of requests is damaged. A test may only append the lines `setup`, `test` and `teardown` to "  \
    "the file $" MARKS_VARIABLE ", and must not overwrite it"

bool run_boot(struct run *r, const struct run_setup *setup, char **why)
{
    *r = (struct run){.setup = setup};
    return own_ensemble_start(&r->ensemble, setup, why);
}

static void fail(struct run *r, char *why)
{
    r->state = RUN_BROKEN;
    free(r->error);
    r->error = why;
}

/* Returns a connect string with the addresses repeated, which the caller frees. */
static char *repeated(const char *connect)
{
    struct bytes b = {0};
    for (int i = 0; i < ADDRESSES; i++) bytes_printf(&b, "%s%s", i > 0 ? "," : "", connect);
    return bytes_text(&b);
}

/* Starts the record, and sets the fault. */
static void prepare(struct run *r)
{
    char *why = NULL;
    struct point all = r->point ? *r->point : (struct point){.name = ""};
    struct bytes names = {0};
    bytes_printf(&names, "%s", all.name);
    for (size_t i = 0; i < r->n_more; i++) bytes_printf(&names, "\n%s", r->more[i]->name);
    all.name = bytes_text(&names);
    bool records = own_ensemble_record(&r->ensemble, r->point ? &all : NULL, &r->order, &why);
    bytes_free(&names);
    if (!records) {
        fail(r, why);
        return;
    }
    r->connect = repeated(r->ensemble.connect);
    r->record_fd = open(r->ensemble.record, O_RDONLY | O_CLOEXEC);
    r->log.aliases = slice_str(r->order.aliases);
    r->log.nth_most = r->limits.nth_most;
    if (r->limits.ignores_marks) request_log_ignore_marks(&r->log);
    r->command.path = xasprintf("%s/run/output", r->ensemble.dir);
    r->service.path = xasprintf("%s/run/service", r->ensemble.dir);
    r->waiter.path = xstrdup(r->command.path);
    r->command.sandbox = r->service.sandbox = r->waiter.sandbox = r->ensemble.sandbox;
    r->command.shows_output = r->service.shows_output = r->setup->shows_output && r->point && r->limits.silent_us > 0;
    r->state = RUN_GOING;
}

/* --- the processes --- */

/* Returns the value of FAULT_VARIABLE, with one line for each point. The caller frees it. */
static char *run_fault_names(const struct run *r)
{
    struct bytes b = {0};
    if (r->point) point_put(&b, r->point);
    for (size_t i = 0; i < r->n_more; i++) {
        bytes_u8(&b, '\n');
        point_put(&b, r->more[i]);
    }
    return bytes_text(&b);
}

static void set_environment(const void *arg)
{
    const struct run *r = arg;
    char *tmp = xasprintf("%s/tmp", r->ensemble.dir);
    mkdir(tmp, 0700);
    own_ensemble_export(r->ensemble.dir, r->connect);
    setenv("TMPDIR", tmp, 1);
    setenv(LOAN_VARIABLE, r->ensemble.lender, 1);
    setenv(FAULT_VARIABLE, run_fault_names(r), 1);
}

static void set_environment_of_command(const void *arg)
{
    const struct run *r = arg;
    set_environment(r);
    phases_set_environment(r->ensemble.dir, r->ensemble.record);
}

static void start_process(struct run *r, struct run_process *p)
{
    char *shell[] = {"sh", "-c", (char *)r->setup->service, NULL};
    r->patience_from_us = clock_us();
    char *why = NULL;
    if (r->state != RUN_GOING) return;
    bool has_started = p == &r->service ? run_process_start(p, shell, set_environment, r, &why)
                                        : run_process_start(p, r->setup->command, set_environment_of_command, r, &why);
    if (!has_started) fail(r, why);
}

/* Starts to wait for the condition at which the command is stopped. */
static void start_wait(struct run *r)
{
    enum { WORDS = 16 };
    char *own = platform_own_path();
    char *words[WORDS + 1] = {own ? own : "pseudo-cluster", "-C", r->ensemble.dir, "wait", "--timeout", "0"};
    for (size_t n = 6, i = 0; n < WORDS && r->setup->until[i]; i++) words[n++] = r->setup->until[i];
    char *why = NULL;
    if (r->state == RUN_GOING && !run_process_start(&r->waiter, words, set_environment, r, &why)) fail(r, why);
    free(own);
}

void run_start(struct run *r, const struct point *point)
{
    assert(r->state == RUN_READY && (r->n_more == 0 || fault_has(point->fault, POINT_COMBINES)));
    r->point = point;
    prepare(r);
    r->began_us = r->patience_from_us = clock_us();
    if (r->setup->service && !r->shifts_pids) start_process(r, &r->service);
    if (r->setup->command) start_process(r, &r->command);
    if (r->setup->service && r->shifts_pids) start_process(r, &r->service);
    if (r->setup->command && r->setup->until) start_wait(r);
}

/* --- observing --- */

static void read_record(struct run *r)
{
    uint8_t buffer[READ_STEP];
    ssize_t n;
    while (r->record_fd > 0 && (n = read(r->record_fd, buffer, sizeof buffer)) > 0) {
        if (r->setup->records) bytes_put(&r->record, buffer, (size_t)n);
        if (!request_log_add(&r->log, slice_of(buffer, (size_t)n))) fail(r, xstrdup(RECORD_DAMAGED));
    }

    struct stat file;
    bool is_truncated =
        r->record_fd > 0 && fstat(r->record_fd, &file) == 0 && file.st_size < lseek(r->record_fd, 0, SEEK_CUR);
    if (is_truncated) fail(r, xstrdup(RECORD_DAMAGED));
}

static int64_t last_activity(const struct run *r)
{
    return r->log.active_us > r->patience_from_us ? r->log.active_us : r->patience_from_us;
}

/* Returns true if the command waits for something that does not happen. A session whose client is gone may block it
 * until it expires: this happens now instead of after its timeout. */
static bool hangs(struct run *r)
{
    const struct run_limits *limits = &r->limits;
    int64_t now = clock_us(), silent_us = r->log.is_cut ? 0 : now - last_activity(r);
    if (limits->silent_us > 0 && silent_us > limits->silent_us) {
        struct logged_session *orphan = request_log_orphan(&r->log);
        if (!orphan && silent_us > limits->silent_us + limits->patience_us) return r->hung = true;

        /* A client whose connection has just closed may be exiting or reconnecting, so it keeps its session. */
        if (orphan && now - orphan->disconnected_us > limits->silent_us) {
            request_log_expire(&r->log, orphan);
            own_ensemble_expire(&r->ensemble, orphan->id);
            r->patience_from_us = clock_us();
        }
    }
    return r->late = limits->total_us > 0 && now - r->began_us > limits->total_us;
}

/* Notes which sessions belong to the test, so that the plan has no kills for them, and a finding does not take their
 * requests for those of the service. */
static void name_clients(struct run *r)
{
    for (struct logged_session *s = r->log.sessions; s && s < r->log.sessions + r->log.n_sessions; s++) {
        if (s->client != CLIENT_UNNAMED) continue;
        pid_t pid = own_ensemble_client(&r->ensemble, s->port, s->server_port);
        enum logged_client owner = run_process_owns(&r->service, pid) ? CLIENT_SERVICE : CLIENT_TEST;
        request_log_name_client(&r->log, s, pid == 0 ? CLIENT_UNKNOWN : owner);
        if (r->point && r->point->fault == POINT_QUICK_RESTART) own_ensemble_name_session(&r->ensemble, s);
    }
}

/* The fault may close a connection before its process is found. The same request without a fault then shows whose it
 * is. */
static void name_victim(struct run *r)
{
    const struct logged *hit = request_log_lost(&r->log);
    if (!hit || hit->session == 0 || !r->limits.usual) return;
    const struct request_log *usual = &r->limits.usual->logs[0];
    const struct logged *same = request_log_find(usual, hit->name, hit->nth);
    struct logged_session *s = &r->log.sessions[hit->session - 1];
    if (s->client < CLIENT_TEST && same && same->session > 0)
        request_log_name_client(&r->log, s, usual->sessions[same->session - 1].client);
}

/* --- the end of a run --- */

/* Reads the znodes at the end of the run, and before the teardown of each test up to that of the fault. */
static void read_contents(struct run *r)
{
    struct sources all;
    struct state state;
    char *why = NULL;
    if (sources_of_cluster(&all, &(struct globals){.dir = r->ensemble.dir}, &why) != 0) {
        fail(r, why);
        return;
    }
    const struct source *from = sources_newest(&all, DISK_TO_SHOW, false, &why);
    const struct logged *hit = request_log_lost(&r->log);
    size_t tests = hit && hit->tests_ended < r->log.tests_ended ? hit->tests_ended + 1 : r->log.tests_ended;
    contents_free(&r->contents);
    for (size_t test = 0; test <= tests && !why; test++) {
        const struct logged *write = test > 0 ? request_log_write_after(&r->log, test) : NULL;
        struct reply_header reply = {.zxid = STATE_NEWEST + 1};
        if (write) logged_answer(write, &reply, &(struct cursor){0});
        if (state_read(&state, from, reply.zxid - 1, &why) != 0) break;
        contents_add(&r->contents, state.tree, test);
        state_free(&state);
    }
    contents_rename(&r->contents, r->log.aliases);
    if (why) fail(r, why);
    sources_free(&all);
}

/* Stops the processes, collects what the run has left, and deletes its ensemble. */
static void end_run(struct run *r, int exit)
{
    char *why = NULL;
    r->has_spawned = own_ensemble_has_refused_service(&r->ensemble);
    r->exit = exit == 0 && r->has_spawned ? EXIT_REFUSED : exit; /* the test can ignore the error of `spawn` */
    r->ended_us = r->log.ended_us = clock_us();
    r->state = RUN_OVER;
    run_note_ports(r);
    run_process_kill(&r->command);
    run_process_kill(&r->service);
    run_process_kill(&r->waiter);
    if (!own_ensemble_end_record(&r->ensemble, &why)) {
        fail(r, why);
        return;
    }
    read_record(r);
    name_victim(r);
    int64_t active = last_activity(r);
    r->quiet_us = r->log.gap_us > r->ended_us - active ? r->log.gap_us : r->ended_us - active;
    r->start_us = r->log.n > 0 ? r->log.list[0].at_us - r->began_us : 0;
    if (r->exit == 0 || r->log.tests_ended > 0) read_contents(r);
    own_ensemble_end(&r->ensemble);
}

/* Returns true if the service has reacted to everything that has happened before the end of the command. */
static bool service_is_settled(const struct run *r)
{
    int64_t now = clock_us(), since = r->finished_us > r->patience_from_us ? r->finished_us : r->patience_from_us;
    const struct logged_session *last = r->log.n_sessions > 0 ? &r->log.sessions[r->log.n_sessions - 1] : NULL;
    if (r->service.pid <= 0) return true;
    if (r->log.restart > 0 && request_log_is_silent(&r->log, r->log.restart)) return now - since > SERVICE_START_US;
    if (last && last->opened_us > since) since = last->opened_us;
    bool is_pending = r->log.is_cut || r->log.lingers;
    return (!is_pending && now - last_activity(r) > SERVICE_SILENT_US) || now - since > SERVICE_MOST_US;
}

/* Returns true if the service may still complete work that the fault has delayed, and for which the test has not
 * waited. The data are read again only after further requests. */
static bool service_may_catch_up(struct run *r)
{
    int64_t now = clock_us(), active_us = last_activity(r) > r->finished_us ? last_activity(r) : r->finished_us;
    if (!r->limits.usual || !r->log.hit || r->service.pid <= 0) return false;

    /* The server ends an old session twice this time after the service has seen its znode (session_fault.c). */
    int64_t linger_us = r->log.has_seen ? 2 * r->order.settle_us : 0;
    if (now - active_us > CATCH_UP_SILENT_US + (r->log.lingers ? linger_us : 0)) return false;
    if (now - r->finished_us > CATCH_UP_MOST_US + linger_us) return false;

    if (r->compared_at > 0 && (r->compared_at == r->log.n || now - active_us < SERVICE_SILENT_US)) return true;
    read_contents(r);
    r->compared_at = r->log.n;
    struct evidence e = {
        .point = r->point, .log = r->log, .killed = r->killed, .has_service = true, .contents = r->contents};
    e.log.ended_us = now;
    return r->state != RUN_GOING || evidence_has_other_data(&e, r->limits.usual);
}

/* The command has ended. A service is judged as well, so the run may last a moment longer. */
static void finish_command(struct run *r, int exit)
{
    if (exit != 0 || !r->setup->service)
        end_run(r, exit);
    else
        r->finished_us = clock_us();
}

/* --- kills and restarts --- */

/* Returns true if the server has applied the chosen write, and its client waits for the reply. */
static bool kill_is_due(const struct run *r)
{
    const struct logged *lost = request_log_lost(&r->log);
    return r->point && fault_has(r->point->fault, POINT_KILLS) && !r->killed && !r->hung && lost &&
           lost->answer.len > 0;
}

/* Kills the process that has sent the chosen write. Any other process, such as the test of a service or the proxy of a
 * container, is left alone, and the fault is not reached. */
static void kill_client(struct run *r)
{
    const struct run_process *owner = r->setup->service ? &r->service : &r->command;
    int session = request_log_lost(&r->log)->session;
    const struct logged_session *s = session > 0 ? &r->log.sessions[session - 1] : NULL;
    r->killed = run_process_kill_client(owner, s ? own_ensemble_client(&r->ensemble, s->port, s->server_port) : 0);
    if (!r->killed) {
        if (r->setup->command) end_run(r, -1);
        r->hung = !r->setup->command; /* the other program must interrupt its test */
        return;
    }
    r->killed_at = r->log.n;
    r->patience_from_us = clock_us();
}

static void restart_process(struct run *r, struct run_process *p)
{
    bool lingers = r->point && fault_has(r->point->fault, POINT_LINGERS);
    for (size_t i = 0; i < r->log.n_sessions && p == &r->command && !lingers; i++) {
        struct logged_session *s = &r->log.sessions[i];
        if (s->closed) continue;
        request_log_expire(&r->log, s);
        own_ensemble_expire(&r->ensemble, s->id);
    }
    if (p->shows_output) printf("--- started again\n");
    if (p == &r->command && r->log.phase == PHASE_TEST) phases_mark_setup(r->ensemble.record);
    r->restarts++;
    r->log.restart = r->log.n;
    start_process(r, p);
}

/* Returns true if the killed process has taken all connections with it, and the command waits without a new one. The
 * killed process was then a proxy, or a client that is not restarted, so the kill must include the whole command. */
static bool is_cut_off_by_kill(const struct run *r)
{
    bool can_restart = r->killed && r->restarts == 0 && r->setup->command && !r->setup->service;
    if (!can_restart || r->log.n > r->killed_at) return false;
    for (size_t i = 0; i < r->log.n_sessions; i++)
        if (r->log.sessions[i].open > 0) return false;
    return r->limits.silent_us > 0 && clock_us() - last_activity(r) > r->limits.silent_us;
}

static void command_exited(struct run *r)
{
    int exit = r->command.exit;
    bool taken_over = exit == 0 && r->log.n > r->killed_at;
    bool again = r->starts_twice ? exit == 0 : r->killed && !taken_over && !r->setup->service;
    if (again && r->restarts == 0)
        restart_process(r, &r->command);
    else
        finish_command(r, exit);
}

/* A service is started again if it was killed, or if its client has reported the fault. Other failures end the run. */
static void service_exited(struct run *r)
{
    int exit = r->service.exit;
    struct error_text error = error_text_find(bytes_slice(&r->service.output));
    bool reported = exit != 0 && r->log.hit && error_is_excused(&error, r->point->fault, r->setup->is_strict);
    if ((r->killed && r->restarts == 0) || (reported && r->restarts < RESTARTS_MOST)) {
        restart_process(r, &r->service);
    } else if (exit != 0) {
        r->service_failed = true;
        if (r->setup->command || r->finished_us) end_run(r, exit);
    }
}

/* --- the interface --- */

/* Reads the record, whose last lines decide what the exit of a process means. */
static bool has_exited(struct run *r, struct run_process *p)
{
    if (r->state != RUN_GOING || !run_process_exited(p)) return false;
    read_record(r);
    return r->state == RUN_GOING;
}

void run_step(struct run *r)
{
    if (r->state == RUN_BOOTING && own_ensemble_ready(&r->ensemble))
        r->state = r->ensemble.failed ? RUN_BROKEN : RUN_READY;
    if (r->state != RUN_GOING) return;
    read_record(r);
    if (r->command.shows_output) run_process_read(&r->command);
    if (r->service.shows_output) run_process_read(&r->service);
    if (r->setup->service) name_clients(r);
    run_note_ports(r);
    if (r->state == RUN_GOING && kill_is_due(r)) kill_client(r);
    if (has_exited(r, &r->service)) service_exited(r);
    if (has_exited(r, &r->command)) command_exited(r);
    if (has_exited(r, &r->waiter) && r->waiter.exit == EXIT_DONE) end_run(r, 0);
    if (r->state != RUN_GOING || run_hangs(r)) return;
    if (r->finished_us) {
        if (service_is_settled(r) && !service_may_catch_up(r)) end_run(r, 0);
    } else if (is_cut_off_by_kill(r)) {
        run_process_kill(&r->command);
        restart_process(r, &r->command);
    } else if (hangs(r) && r->setup->command) {
        end_run(r, -1);
    }
}

void run_finish(struct run *r, const char *error)
{
    if (r->state != RUN_GOING) return;
    if (error) bytes_put(&r->command.output, error, strlen(error));
    finish_command(r, r->service_failed ? r->service.exit : run_hangs(r) ? -1 : error != NULL);
}

void run_free(struct run *r)
{
    run_process_free(&r->command);
    run_process_free(&r->service);
    run_process_free(&r->waiter);
    own_ensemble_end(&r->ensemble);
    request_log_free(&r->log);
    contents_free(&r->contents);
    bytes_free(&r->record);
    if (r->record_fd > 0) close(r->record_fd);
    free(r->connect);
    free(r->error);
    *r = (struct run){0};
}

bool run_hangs(const struct run *r)
{
    return r->hung || r->late;
}

bool run_is_idle(const struct run *r)
{
    if (r->log.is_cut || r->compared_at > 0) return true;
    return r->limits.silent_us > 0 && clock_us() - last_activity(r) > r->limits.silent_us;
}

struct slice run_output(const struct run *r)
{
    return bytes_slice(r->service_failed ? &r->service.output : &r->command.output);
}

struct evidence run_take_evidence(struct run *r)
{
    assert(r->state == RUN_OVER);
    struct bytes *output = r->service_failed ? &r->service.output : &r->command.output;
    struct evidence e = {.point = r->point,
                         .log = r->log,
                         .exit = r->exit,
                         .hung = run_hangs(r) && !r->service_failed,
                         .killed = r->killed,
                         .has_service = r->setup->service != NULL,
                         .of_service = r->service_failed,
                         .output = *output,
                         .contents = r->contents,
                         .took_us = r->ended_us - r->began_us,
                         .record = r->record};
    r->record = (struct bytes){0};
    r->log = (struct request_log){0};
    r->contents = (struct contents){0};
    *output = (struct bytes){0};
    return e;
}
