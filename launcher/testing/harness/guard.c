/* The guard sends a line after the start of the program, which is empty or an error, and a line with the status after
 * its exit. A byte to the guard kills the program's process group. */
#include "launcher/testing/harness/guard.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/select.h>
#include <unistd.h>

#include "launcher/system/platform.h"
#include "launcher/system/sandbox.h"
#include "os/process/child.h"

struct guarded {
    const struct spawn *spec;
    enum guard_group at_exit;
    pid_t program, group; /* 0 after their end */
};

static void wake(int signal)
{
    (void)signal; /* SIGCHLD interrupts pselect() */
}

/* Waits for the children that have exited, and reports the program if it is one of them. Returns false if no child
 * remains. */
static bool reap(struct guarded *g)
{
    int status;
    pid_t pid;
    while ((pid = child_poll(CHILD_ANY, &status)) > 0) {
        if (pid != g->program) continue;
        if (g->at_exit == GUARD_KILLS_GROUP) kill(-pid, SIGKILL);
        dprintf(STDOUT_FILENO, "%d\n", status);
        g->program = 0;
    }

    /* Without a member, the number of the group can pass to another process. */
    if (!g->program && (g->at_exit == GUARD_KILLS_GROUP || kill(-g->group, 0) != 0)) g->group = 0;
    return pid == 0;
}

/* A descendant can fork before its signal arrives, so the search is repeated. The processes of another user, which
 * sudo has started, cannot be killed and remain. */
static void kill_descendants(struct guarded *g)
{
    if (g->group && kill(-g->group, SIGKILL) == 0) child_wait(g->program);
    g->program = g->group = 0;
    for (pid_t child = 1; child && reap(g);) {
        pid_t *all;
        size_t n = platform_descendants(getpid(), &all);
        child = 0;
        for (size_t i = 0; i < n; i++)
            if (kill(all[i], SIGKILL) == 0 && platform_parent_of(all[i]) == getpid()) child = all[i];
        free(all);
        child_wait(child);
    }
}

/* Returns at the end of the input. */
static void watch_program(struct guarded *g)
{
    sigset_t waiting;
    sigfillset(&waiting);
    sigdelset(&waiting, SIGCHLD);
    for (;;) {
        fd_set readable;
        FD_ZERO(&readable);
        FD_SET(STDIN_FILENO, &readable);
        reap(g);
        if (pselect(STDIN_FILENO + 1, &readable, NULL, NULL, NULL, &waiting) <= 0) continue;
        if (!worker_receive(&(char){0}, 1)) return;
        if (g->group) kill(-g->group, SIGKILL);
    }
}

/* The variables of the sandbox replace those that the caller sets. */
static void prepare_program(const void *arg)
{
    const struct spawn *spec = arg;
    if (spec->prepare) spec->prepare(spec->arg);
    if (spec->sandbox) sandbox_set_variables();
}

static void run_guard(void *arg)
{
    struct guarded *g = arg;
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = wake}, NULL);
    platform_adopt_orphans();

    /* The guard is in the sandbox already. */
    struct spawn program = *g->spec;
    program.sandbox = 0;
    program.prepare = prepare_program;
    program.arg = g->spec;
    program.in = program.out = SPAWN_DEV_NULL;
    program.own_group = program.dies_with_parent = true;

    char *why = NULL;
    g->program = g->group = spawn(&program, &why);
    dprintf(STDOUT_FILENO, "%s\n", why ? why : "");
    if (why) return;

    watch_program(g);
    kill_descendants(g);
}

bool guard_begin(struct worker *guard, const struct spawn *program, enum guard_group group, char **why)
{
    struct guarded g = {.spec = program, .at_exit = group};
    const struct worker_spec spec = {.run = run_guard, .arg = &g, .cleans_up = true, .sandbox = program->sandbox};
    if (!worker_begin(guard, &spec, why)) return false;

    /* In a sandbox, the order of the starts decides the pids, so the next one must not overtake this one. */
    char *problem = worker_line(guard, WORKER_NO_LIMIT);
    if (problem && *problem) {
        worker_end(guard, WORKER_NO_LIMIT);
        *why = problem;
        return false;
    }
    free(problem);
    return true;
}

bool guard_await(struct worker *guard, int within_ms, int *status)
{
    char *line = worker_line(guard, within_ms);
    bool has_exited = line || guard->has_closed;
    *status = line ? (int)strtol(line, NULL, 10) : SIGKILL; /* if the guard was killed, so was the program */
    free(line);
    return has_exited;
}

bool guard_kill(const struct worker *guard)
{
    return worker_send(guard, "", 1);
}
