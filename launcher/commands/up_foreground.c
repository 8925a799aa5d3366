/* Implements `up --foreground`: a child process prints the events, and this process waits for signals. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/commands/up_private.h"
#include "launcher/terminal/talk.h"
#include "os/clock.h"
#include "os/process/child.h"

static const int awaited[] = {SIGINT, SIGTERM, SIGHUP, SIGCHLD};

/* This handler is needed because some systems discard blocked signals without one. */
static void on_signal(int signal)
{
    (void)signal;
}

/* Returns true with *exit if the child process has exited. In a container, the first process also receives the exit of
 * all orphans. If a signal has ended the child, this process will receive the same signal, as for Ctrl-C. */
static bool is_over(pid_t watcher, int *exit)
{
    int status;
    bool over = false;
    for (pid_t pid; (pid = child_poll(CHILD_ANY, &status)) > 0;) {
        if (pid != watcher || !WIFEXITED(status)) continue;
        *exit = WEXITSTATUS(status);
        over = true;
    }
    return over;
}

static int call(const char *verb, const char *option, struct globals *g)
{
    const struct command *c = command_find(verb);
    char *argv[] = {(char *)verb, (char *)option, NULL};
    command_restart_options();
    g->started_us = clock_us(); /* a command prints its own duration */
    return c->run(c, g, option ? 2 : 1, argv);
}

/* Returns the signals that up_foreground() waits for. */
static sigset_t awaited_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    for (size_t i = 0; i < sizeof awaited / sizeof *awaited; i++) sigaddset(&set, awaited[i]);
    return set;
}

void up_foreground_block_signals(void)
{
    const sigset_t set = awaited_signals();
    sigprocmask(SIG_BLOCK, &set, NULL);
}

int up_foreground(struct globals *g)
{
    const struct sigaction handler = {.sa_handler = on_signal};
    const sigset_t set = awaited_signals();
    fflush(stdout);
    pid_t watcher = fork();
    if (watcher < 0) return talk_fail(EXIT_FAILED, xasprintf("cannot start a process: %s", strerror(errno)));
    if (watcher == 0) {
        sigprocmask(SIG_UNBLOCK, &set, NULL);
        exit(call("watch", "--lines", g));
    }

    for (size_t i = 0; i < sizeof awaited / sizeof *awaited; i++) sigaction(awaited[i], &handler, NULL);
    for (int signal = 0, exit; signal == 0 || signal == SIGCHLD;) {
        if (sigwait(&set, &signal) != 0) signal = 0;
        if (signal == SIGCHLD && is_over(watcher, &exit)) return exit;
    }

    kill(watcher, SIGTERM);
    return call("down", NULL, g);
}
