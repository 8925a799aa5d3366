/* Runs the checker: one loop for the orders of the keeper, and for the exit and the output of a check. */
#include "launcher/testing/services/checker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/system/platform.h"
#include "launcher/system/signal_name.h"
#include "launcher/system/spawn.h"
#include "launcher/testing/services/service_log.h"
#include "os/clock.h"
#include "os/process/child.h"
#include "os/process/platform.h"

enum {
    LOOK_EVERY_MS = 5,       /* for the exit of a check */
    KILLED_WITHIN_MS = 1000, /* a process that outlasts SIGKILL for this time belongs to another user */
    KEEPER_FD = 3
};

/* The state of the checker's process. */
struct checking {
    const char *command;
    struct control keeper;
    int output[2];
    struct service_log log; /* it has no file, and keeps only the end of the output */

    pid_t shell; /* of the running check, or 0; it leads the group */
    int64_t serial, began_us, until_us;
};

static volatile sig_atomic_t is_signalled;

/* --- one check --- */

/* Ends all processes of the running check. Returns the end of their output, which the caller frees. */
static char *end_check(struct checking *c)
{
    if (c->shell) kill(-c->shell, SIGKILL);
    c->shell = 0;

    /* On Linux, the processes that have left the group become children of the checker. */
    for (int64_t until_us = clock_us() + ((int64_t)KILLED_WITHIN_MS * US_PER_MS); clock_us() < until_us;) {
        int status;
        pid_t pid = child_poll(CHILD_ANY, &status);
        if (pid < 0) break;
        if (pid > 0) continue;

        pid_t *all = NULL;
        for (size_t i = platform_descendants(getpid(), &all); i-- > 0;) kill(all[i], SIGKILL);
        free(all);
        poll(NULL, 0, 1);
    }

    service_log_copy(&c->log, c->output[0], CHUNKS_IN_PIPE_MOST);
    return service_log_take_end(&c->log);
}

/* Ends the check, and sends its result. Steals the reference to the fields about its end. */
static void report(struct checking *c, json_t *result)
{
    int64_t took_us = clock_us() - c->began_us;
    char *output = end_check(c);
    control_request(&c->keeper,
                    FIELDS_SET(result, health_result, (check, c->serial), (took_us, took_us), (output, output)));
    free(output);
}

static void begin_check(struct checking *c, const json_t *order)
{
    c->serial = FIELD(order, keeper_line, serial);
    c->until_us = FIELD(order, keeper_line, until_us);
    c->began_us = clock_us();

    char *why = NULL, *argv[] = {(char *)"/bin/sh", (char *)"-c", (char *)c->command, NULL};
    pid_t pid = spawn(&(struct spawn){.argv = argv,
                                      .in = SPAWN_DEV_NULL,
                                      .out = c->output[1],
                                      .err = c->output[1],
                                      .own_group = true,
                                      .ignores_none = true,
                                      .dies_with_parent = true},
                      &why);
    c->shell = pid > 0 ? pid : 0;
    if (pid > 0) return;

    service_log_add(&c->log, slice_str(why));
    free(why);
    report(c, OBJECT(health_result, (exit, EXIT_NO_EXEC)));
}

static void look_at_check(struct checking *c)
{
    int status = 0;
    if (child_poll(c->shell, &status) != c->shell) {
        if (clock_us() >= c->until_us) report(c, OBJECT(health_result, (timed_out, true)));
    } else if (WIFSIGNALED(status)) {
        report(c, OBJECT(health_result, (signal, signal_name(WTERMSIG(status)))));
    } else {
        report(c, OBJECT(health_result, (exit, WEXITSTATUS(status))));
    }
}

/* --- the process --- */

static void on_signal(int number)
{
    if (number != SIGPIPE) is_signalled = true;
}

__attribute__((noreturn)) static void serve(const char *command, int keeper)
{
    struct checking c = {.command = command, .log.fd = -1};
    dup2(keeper, KEEPER_FD);
    platform_close_from(KEEPER_FD + 1);
    fcntl(KEEPER_FD, F_SETFD, FD_CLOEXEC);
    control_take_socket(&c.keeper, KEEPER_FD);

    char *why = NULL;
    if (!spawn_pipe(c.output, &why)) _exit(EXIT_FAILED);
    fcntl(c.output[0], F_SETFL, O_NONBLOCK);

    static const int handled[] = {SIGPIPE, SIGTERM, SIGINT, SIGHUP};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    for (size_t i = 0; i < sizeof handled / sizeof *handled; i++) sigaction(handled[i], &action, NULL);
    signal(SIGCHLD, SIG_DFL);
    platform_adopt_orphans();

    control_request(&c.keeper, OBJECT(status_service, (checker, getpid())));
    for (bool is_connected = true; is_connected && !is_signalled;) {
        struct pollfd all[] = {{c.keeper.fd, POLLIN, 0}, {c.output[0], POLLIN, 0}};
        poll(all, sizeof all / sizeof *all, c.shell ? LOOK_EVERY_MS : -1);
        service_log_copy(&c.log, c.output[0], 1);

        for (json_t *order; (order = control_next(&c.keeper, 0, &is_connected)); json_decref(order)) {
            free(end_check(&c));
            if (keeper_order_named(FIELD(order, keeper_line, order)) == ORDER_CHECK) begin_check(&c, order);
        }
        if (c.shell) look_at_check(&c);
    }
    free(end_check(&c));
    _exit(EXIT_DONE);
}

/* --- for the keeper --- */

bool checker_open(struct checker *c, const char *command, char **why)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        *why = xasprintf("cannot create a socket for --check: %s", strerror(errno));
        return false;
    }

    /* The exit of the middle process makes the checker an orphan. */
    pid_t middle = fork();
    if (middle == 0) {
        close(ends[0]);
        if (fork() == 0) serve(command, ends[1]);
        _exit(EXIT_DONE);
    }
    close(ends[1]);
    if (middle > 0) child_wait(middle);
    fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    control_take_socket(&c->control, ends[0]);

    bool timed_out;
    json_t *greeting = control_next(&c->control, -1, &timed_out);
    c->pid = (pid_t)FIELD(greeting, status_service, checker);
    json_decref(greeting);
    if (!c->pid) *why = xstrdup("cannot start a process for --check; a limit of processes or files may be reached");
    return c->pid != 0;
}

void checker_close(struct checker *c)
{
    if (c->control.fd < 0) return;

    shutdown(c->control.fd, SHUT_WR);
    bool timed_out;
    for (json_t *line; (line = control_next(&c->control, 2 * KILLED_WITHIN_MS, &timed_out));) json_decref(line);
    control_close(&c->control);
    c->control.fd = -1;
}

bool checker_order(struct checker *c, const json_t *order)
{
    return c->control.fd >= 0 && control_request(&c->control, json_deep_copy(order));
}

json_t *checker_next_result(struct checker *c)
{
    bool timed_out = true;
    json_t *result = c->control.fd >= 0 ? control_next(&c->control, 0, &timed_out) : NULL;
    if (!result && !timed_out) checker_close(c);
    return result;
}
