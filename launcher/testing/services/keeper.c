/* Runs the keeper: one loop for the orders of the supervisor, and for the exits and the output of the service. */
#include "launcher/testing/services/keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/system/limits.h"
#include "launcher/system/platform.h"
#include "launcher/system/program.h"
#include "launcher/system/sandbox.h"
#include "launcher/system/signal_name.h"
#include "launcher/system/spawn.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/services/checker.h"
#include "launcher/testing/services/service_evidence.h"
#include "launcher/testing/services/service_log.h"
#include "os/clock.h"
#include "os/files/file.h"
#include "os/process/child.h"
#include "os/process/platform.h"

enum {
    END_WITHIN_MS = 2000,    /* between SIGTERM and SIGKILL at the end of a test */
    KILLED_WITHIN_MS = 2000, /* a process that outlasts SIGKILL for this time belongs to another user, or is a zombie */
    LOOK_EVERY_MS = 20,      /* for processes that are no children of the keeper */
    REQUEST_MOST = LINE_MOST - 1024, /* bytes; control_request() adds some fields */
    RESULT_FD = 3                    /* the pipe to `spawn` */
};

/* The processes of one start of the service. */
struct service_run {
    enum {
        RUN_NONE,
        RUN_ALIVE,
        RUN_STOPPING, /* an order ends it */
        RUN_CRASHED   /* its exit is reported, and the keeper ends its other processes */
    } state;
    pid_t group;
    bool has_leader; /* the first process has not been reaped */
    int status;      /* of the first process that has failed, or 0 */
    int64_t started_us;
    int64_t kill_us; /* the time for SIGKILL, in RUN_STOPPING and RUN_CRASHED */
    bool has_grace;  /* the last order has requested an orderly exit */
    bool was_forced; /* that exit has taken too long */
};

struct keeper {
    struct cluster_handle *ensemble;
    const struct service_spec *spec;
    struct control control; /* fd is -1 after the supervisor has gone */
    struct service_log log;
    int input[2], output[2]; /* input[0] is SPAWN_DEV_NULL without --stdin */
    bool adopts;
    int64_t began_us;

    struct checker checker;
    int64_t check; /* the serial of the order for the running check, or 0 */

    struct service_run run;
    int64_t start_us; /* the earliest time for the next start; 0 if none is planned */
    struct restart_count restarts;
    bool is_ending;
};

static int wake_pipe[2];
static volatile sig_atomic_t is_signalled;

/* --- reports --- */

/* Steals the reference. If a signal ends the keeper, it reports nothing, because no command of the test has ended the
 * service. The supervisor then records that the status is unknown. */
static void report(struct keeper *k, json_t *line)
{
    if (k->control.fd >= 0 && !is_signalled)
        control_request(&k->control, line);
    else
        json_decref(line);
}

/* Returns the pause before --restart starts the service after this exit, or 0 if it does not. */
static int64_t plan_restart(struct keeper *k, const json_t *exit)
{
    json_t *service = OBJECT(status_service, (keeper, getpid()), (spawned_us, k->began_us), (lazy, k->spec->is_lazy));
    struct service_evidence e = {0};
    struct service_facts facts = {.service = service, .faults = &e.faults};

    /* A server that does not answer would delay the restart. */
    if (service_restart_needs_sessions(service, exit, &k->restarts)) {
        service_evidence_read(&e, k->ensemble);
        facts = service_evidence_of(&e, service, false);
    }
    int64_t pause_ms = service_plan_restart(&facts, k->run.started_us, exit, &k->restarts);

    free((void *)facts.sessions);
    json_decref(service);
    service_evidence_free(&e);
    return pause_ms;
}

/* Reports the exit of the service, and plans the restart of --restart. */
static void report_exit(struct keeper *k)
{
    const struct service_run *run = &k->run;
    int64_t at_us = clock_us();
    service_log_copy(&k->log, k->output[0], CHUNKS_IN_PIPE_MOST);

    bool is_ordered = run->state == RUN_STOPPING;
    char *output = service_log_take_end(&k->log);
    json_t *line = OBJECT(TRACE_SERVICE, (t, at_us), (change, service_change_name(CHANGE_EXITED)),
                          (ordered, is_ordered), (output, is_ordered ? NULL : output));
    free(output);
    if (WIFSIGNALED(run->status))
        FIELD_SET(line, TRACE_SERVICE, signal, signal_name(WTERMSIG(run->status)));
    else
        FIELD_SET(line, TRACE_SERVICE, exit, WEXITSTATUS(run->status));

    if (is_ordered) k->restarts.killed_us = at_us;
    int n_uncounted = k->restarts.n_uncounted;
    int64_t pause_ms = k->spec->restarts && !is_ordered ? plan_restart(k, line) : 0;
    if (pause_ms) k->start_us = at_us + (pause_ms * US_PER_MS);
    if (k->restarts.n_uncounted > n_uncounted) FIELD_SET(line, TRACE_SERVICE, uncounted, true);

    FIELD_SET(line, TRACE_SERVICE, restarts, k->start_us != 0);
    report(k, FIELD_SET(line, keeper_line, was_forced, run->was_forced));
}

static void report_refusal(struct keeper *k, int number)
{
    report(k, OBJECT(TRACE_SERVICE, (change, service_change_name(CHANGE_REFUSED)), (signal, signal_name(number))));
}

/* Passes the result of the running check on. */
static void report_check(struct keeper *k)
{
    for (json_t *result; (result = checker_next_result(&k->checker));) {
        if (FIELD(result, health_result, check) == k->check) k->check = 0;
        report(k, result);
    }
    if (!k->check || k->checker.control.fd >= 0) return;

    report(k, OBJECT(health_result, (check, k->check), (error, "the process that runs the checks has been killed")));
    k->check = 0;
}

/* --- processes --- */

static void start(struct keeper *k)
{
    char *why = NULL;
    k->start_us = 0;
    k->run = (struct service_run){.state = RUN_ALIVE, .started_us = clock_us()};
    pid_t pid = spawn(&(struct spawn){.argv = k->spec->argv,
                                      .in = k->input[0],
                                      .out = k->output[1],
                                      .err = k->output[1],
                                      .own_group = true,
                                      .ignores_none = true,
                                      .dies_with_parent = true},
                      &why);
    k->run.group = pid > 0 ? pid : 0;
    k->run.has_leader = pid > 0;
    report(k, OBJECT(TRACE_SERVICE, (t, k->run.started_us), (change, service_change_name(CHANGE_STARTED)),
                     (pid, k->run.group)));
    if (pid > 0) return;

    service_log_add(&k->log, slice_str(why));
    free(why);
    k->run.status = EXIT_NO_EXEC << 8; /* as waitpid() reports it; musl has no W_EXITCODE() */
    report_exit(k);
    k->run.state = RUN_NONE;
}

/* Sends a signal once to each process of the service. */
static void signal_all(const struct keeper *k, int number)
{
    if (k->run.state == RUN_NONE) return;

    pid_t *all = NULL;
    size_t n = platform_descendants(getpid(), &all);

    /* After the last member of the group has exited, another process can get its number. */
    bool has_member = k->run.has_leader || n == 0;
    for (size_t i = 0; i < n; i++) has_member |= getpgid(all[i]) == k->run.group;
    if (has_member) kill(-k->run.group, number);

    for (size_t i = 0; i < n; i++)
        if (getpgid(all[i]) != k->run.group) kill(all[i], number);
    free(all);
}

/* Returns true if the service has a process to which the keeper may not send signals. */
static bool has_foreign_process(const struct keeper *k)
{
    pid_t *all = NULL;
    bool is_found = k->run.has_leader && kill(k->run.group, 0) != 0 && errno == EPERM;
    for (size_t i = platform_descendants(getpid(), &all); i-- > 0 && !is_found;)
        is_found = kill(all[i], 0) != 0 && errno == EPERM && platform_process_exists(all[i], NULL);
    free(all);
    return is_found;
}

/* Pauses all processes, or none. */
static void pause_all(struct keeper *k)
{
    if (k->run.state == RUN_ALIVE && has_foreign_process(k))
        report_refusal(k, SIGSTOP);
    else
        signal_all(k, SIGSTOP);
}

/* Ends all processes: with SIGKILL if within_ms is 0, and otherwise with SIGTERM first. */
static void terminate(struct keeper *k, int64_t within_ms)
{
    if (k->run.state == RUN_NONE) return;

    int64_t kill_us = clock_us() + (within_ms * US_PER_MS);
    if (!k->run.kill_us || kill_us < k->run.kill_us) k->run.kill_us = kill_us;
    if (k->run.state == RUN_ALIVE) k->run.state = RUN_STOPPING;
    k->run.has_grace = within_ms == SERVICE_STOP_WITHIN_MS;
    signal_all(k, within_ms ? SIGTERM : SIGKILL);
    signal_all(k, SIGCONT);
}

/* Reaps the children, and reports the exit of the service. */
static void reap(struct keeper *k)
{
    struct service_run *run = &k->run;
    int status = 0, orphan_status = 0;
    pid_t pid;
    while ((pid = child_poll(CHILD_ANY, &status)) > 0) {
        bool is_leader = run->has_leader && pid == run->group;
        if (is_leader) run->has_leader = false;
        if (status == 0 || run->status != 0) continue;

        /* An orphan can be a helper of a start script. Its failure is that of the service if it had a session. */
        if (is_leader || run->state != RUN_ALIVE || process_had_session(k->ensemble->cluster.dir, pid))
            run->status = status;
        else
            orphan_status = status;
    }
    if (run->state == RUN_NONE) return;

    bool has_children = pid == 0;
    bool is_gone = !run->has_leader && (k->adopts ? !has_children : kill(-run->group, 0) != 0);
    bool is_overdue = run->kill_us && clock_us() > run->kill_us + ((int64_t)KILLED_WITHIN_MS * US_PER_MS);

    /* A program such as sudo can pass SIGTERM on, so only the outcome shows that the order has failed. */
    if (is_overdue && !is_gone && run->state == RUN_STOPPING && !k->is_ending && has_foreign_process(k)) {
        *run = (struct service_run){RUN_ALIVE, run->group, run->has_leader, .started_us = run->started_us};
        k->start_us = 0;
        report_refusal(k, SIGKILL);
        return;
    }
    is_gone |= is_overdue;

    /* Without a known session, the last process is the best evidence. */
    bool is_last_decisive = is_gone && orphan_status && !run->status;
    if (is_last_decisive && !process_had_session(k->ensemble->cluster.dir, getpid())) run->status = orphan_status;

    bool has_crashed = run->state == RUN_ALIVE && run->status != 0;
    if (has_crashed || (is_gone && run->state != RUN_CRASHED)) report_exit(k);
    if (is_gone) {
        *run = (struct service_run){.state = RUN_NONE};
    } else if (has_crashed) {
        run->state = RUN_CRASHED;
        terminate(k, END_WITHIN_MS);
    }
}

/* Sends a due SIGKILL, and carries out a due start. */
static void act_on_time(struct keeper *k)
{
    if (k->run.kill_us && clock_us() >= k->run.kill_us) {
        k->run.was_forced |= k->run.has_grace && k->run.state == RUN_STOPPING;
        signal_all(k, SIGKILL);
    }
    if (k->start_us && clock_us() >= k->start_us && k->run.state == RUN_NONE) start(k);
}

/* --- orders --- */

static void carry_out(struct keeper *k, enum keeper_order order)
{
    /* An exit that precedes the order must not count as its effect. */
    reap(k);

    switch (order) {
    case ORDER_PAUSE: pause_all(k); break;
    case ORDER_RESUME: signal_all(k, SIGCONT); break;
    case ORDER_KILL: terminate(k, 0); break;
    case ORDER_STOP:
    case ORDER_RESTART: terminate(k, SERVICE_STOP_WITHIN_MS); break;
    case ORDER_END: terminate(k, END_WITHIN_MS); break;
    case ORDER_RESET_RESTARTS: k->restarts.n = k->restarts.n_uncounted = 0; break;
    default: break;
    }

    k->is_ending |= order == ORDER_END;
    if (order == ORDER_KILL || order == ORDER_STOP || order == ORDER_END) k->start_us = 0;
    bool starts = order == ORDER_RESTART || (order == ORDER_START && k->run.state != RUN_ALIVE);
    if (starts && !k->is_ending) k->start_us = clock_us();
    act_on_time(k);
}

static void take_order(struct keeper *k, const json_t *line)
{
    if (!FIELD_HAS(line, keeper_line, order)) return;
    enum keeper_order order = keeper_order_named(FIELD(line, keeper_line, order));
    carry_out(k, order);
    if (order == ORDER_CHECK || order == ORDER_CANCEL_CHECK) {
        k->check = order == ORDER_CHECK ? FIELD(line, keeper_line, serial) : 0;
        if (!checker_order(&k->checker, line)) checker_close(&k->checker);
    }

    bool has_process = k->run.state == RUN_ALIVE || k->run.state == RUN_STOPPING;
    report(k, OBJECT(keeper_line, (serial, FIELD(line, keeper_line, serial)), (is_idle, !has_process && !k->start_us)));
}

static void take_orders(struct keeper *k)
{
    bool timed_out = true;
    for (json_t *line; k->control.fd >= 0 && (line = control_next(&k->control, 0, &timed_out)); json_decref(line))
        take_order(k, line);

    if (!timed_out) {
        control_close(&k->control);
        k->control.fd = -1;
    }
    if ((!timed_out || is_signalled) && !k->is_ending) carry_out(k, ORDER_END);
}

/* --- the process --- */

static void on_signal(int number)
{
    int saved = errno;
    if (number != SIGCHLD && number != SIGPIPE) is_signalled = true;
    ssize_t written = write(wake_pipe[1], "", 1);
    (void)written;
    errno = saved;
}

static void serve(struct keeper *k)
{
    while (!k->is_ending || k->run.state != RUN_NONE) {
        bool watches_group = k->run.state != RUN_NONE && !k->run.has_leader && !k->adopts;
        bool has_timer = watches_group || k->run.kill_us || k->start_us;
        struct pollfd all[] = {{k->control.fd, POLLIN, 0},
                               {k->output[0], POLLIN, 0},
                               {wake_pipe[0], POLLIN, 0},
                               {k->checker.control.fd, POLLIN, 0}};
        poll(all, sizeof all / sizeof *all, has_timer ? LOOK_EVERY_MS : -1);

        char wakes[64];
        while (read(wake_pipe[0], wakes, sizeof wakes) > 0) continue;
        service_log_copy(&k->log, k->output[0], 1);
        reap(k);
        take_orders(k);
        report_check(k);
        act_on_time(k);
    }
}

/* Sends the reason of a failed start to `spawn`, and exits. */
__attribute__((noreturn)) static void refuse(int exit_code, const char *why)
{
    json_dumpfd(OBJECT(result_line, (exit, exit_code), (error, why)), RESULT_FD, JSON_COMPACT);
    _exit(exit_code);
}

/* Leaves the terminal and the descriptors of the caller, which would otherwise wait for the end of the output. */
static void detach(struct keeper *k, int result)
{
    setsid();
    int null = open("/dev/null", O_RDWR);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO && null >= 0; fd++) dup2(null, fd);
    dup2(result, RESULT_FD);
    platform_close_from(RESULT_FD + 1);
    fcntl(RESULT_FD, F_SETFD, FD_CLOEXEC);

    /* The connection of the caller is among the closed descriptors. */
    k->ensemble->link = HANDLE_UNCONNECTED;
}

/* Opens the pipes of the service, and makes this process the parent of its orphans. */
static void prepare(struct keeper *k)
{
    char *why = NULL;
    if (k->spec->check && !checker_open(&k->checker, k->spec->check, &why)) refuse(EXIT_FAILED, why);
    if (k->spec->keeps_stdin && !spawn_pipe(k->input, &why)) refuse(EXIT_FAILED, why);
    if (!spawn_pipe(wake_pipe, &why) || !spawn_pipe(k->output, &why)) refuse(EXIT_FAILED, why);
    const int nonblocking[] = {wake_pipe[0], wake_pipe[1], k->output[0]};
    for (size_t i = 0; i < sizeof nonblocking / sizeof *nonblocking; i++) fcntl(nonblocking[i], F_SETFL, O_NONBLOCK);

    static const int handled[] = {SIGCHLD, SIGPIPE, SIGTERM, SIGINT, SIGHUP};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    for (size_t i = 0; i < sizeof handled / sizeof *handled; i++) sigaction(handled[i], &action, NULL);
    k->adopts = platform_adopt_orphans();
}

/* Gives this process the folder and the variables of the service, and checks its program. */
static void enter_surroundings(const struct service_spec *spec)
{
    if (spec->folder && chdir(spec->folder) != 0)
        refuse(EXIT_USAGE, xasprintf("cannot enter the folder %s: %s", spec->folder, strerror(errno)));
    for (size_t i = 0; i < json_array_size(spec->variables); i++) {
        char *variable = xstrdup(json_string_value(json_array_get(spec->variables, i)));
        if (strchr(variable, '='))
            putenv(variable);
        else
            unsetenv(variable);
    }

    const char *program = spec->argv[0];
    bool is_path = strchr(program, '/') != NULL;
    char *found = is_path ? program_at(program) : program_on_path(program);
    bool is_usable = found || (!is_path && !getenv("PATH"));
    free(found);
    if (is_usable) return;

    if (!is_path)
        refuse(EXIT_NO_COMMAND, xasprintf("cannot start service %s: PATH contains no program '%s'; install it, or give "
                                          "its path. Each word of the command is one argument",
                                          spec->name, program));
    if (access(program, F_OK) != 0)
        refuse(EXIT_NO_COMMAND, xasprintf("cannot start service %s: %s: %s", spec->name, program, strerror(errno)));
    refuse(EXIT_NO_EXEC, xasprintf("cannot start service %s: %s is no executable file; use `chmod +x`, or name its "
                                   "interpreter first",
                                   spec->name, program));
}

/* Registers the service, and carries out the first order, which starts it. */
static void register_service(struct keeper *k)
{
    const struct service_spec *spec = k->spec;
    char *why = NULL;
    int code = control_open(&k->control, &k->ensemble->cluster, &why);
    if (code != 0) refuse(code, why);

    json_t *request = OBJECT(keep_request, (cmd, "keep"), (timeout_ms, 0), (name, spec->name), (pid, getpid()),
                             (pid_space, sandbox_pid_space()), (ready, spec->ready), (lazy, spec->is_lazy),
                             (restart, spec->restarts), (drilled, spec->is_drilled));
    FIELD_SET(request, any_request, test, getenv("PSEUDO_CLUSTER_TEST"));
    if (spec->check) FIELD_SET(request, keep_request, checker, k->checker.pid);

    /* The supervisor closes the connection if a line is too long. */
    size_t size = json_dumpb(request, NULL, 0, JSON_COMPACT);
    if (size > REQUEST_MOST)
        refuse(EXIT_USAGE, xasprintf("--ready: the condition is too long; the limit is about %d KB. Use --check for it",
                                     REQUEST_MOST / 1000));
    control_request(&k->control, request);

    bool timed_out;
    json_t *line = NULL;
    while (!FIELD_HAS(line, keeper_line, order)) {
        json_decref(line);
        line = control_next(&k->control, -1, &timed_out);
        if (!line) refuse(EXIT_NO_CLUSTER, "the cluster has stopped");
        if (FIELD_HAS(line, result_line, end))
            refuse((int)FIELD(line, result_line, exit), FIELD(line, result_line, error));
    }

    service_log_clear(&k->log);
    take_order(k, line);
    json_decref(line);
}

__attribute__((noreturn)) static void keep(struct cluster_handle *ensemble, const struct service_spec *spec, int result)
{
    struct keeper k = {.ensemble = ensemble,
                       .spec = spec,
                       .input = {SPAWN_DEV_NULL},
                       .checker.control.fd = -1,
                       .began_us = clock_us()};
    detach(&k, result);
    unsetenv(WARNINGS_VARIABLE); /* the service and its check write to a log for people */
    enter_surroundings(spec);
    prepare(&k);

    char *why = NULL;
    if (!service_log_open(&k.log, ensemble->cluster.dir, spec->name, &why)) refuse(EXIT_FAILED, why);

    register_service(&k);
    close(RESULT_FD);
    take_orders(&k); /* those that have arrived with the first one */
    report_check(&k);
    serve(&k);
    checker_close(&k.checker);
    _exit(EXIT_DONE);
}

int keeper_launch(struct cluster_handle *ensemble, const struct service_spec *spec, char **why)
{
    int result[2];
    if (!spawn_pipe(result, why)) return EXIT_FAILED;

    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) keep(ensemble, spec, result[1]);
    if (pid < 0) *why = xasprintf("cannot start a process: %s", strerror(errno));
    close(result[1]);

    struct bytes text = {0};
    file_read_from(&text, result[0], FILE_ANY_SIZE);
    close(result[0]);
    json_t *refusal = json_loads(bytes_text(&text), 0, NULL);
    bytes_free(&text);
    if (!refusal) return pid < 0 ? EXIT_FAILED : EXIT_DONE;

    int code = (int)FIELD(refusal, result_line, exit);
    *why = xstrdup(FIELD(refusal, result_line, error));
    json_decref(refusal);
    child_wait(pid);
    return code;
}
