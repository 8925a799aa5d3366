/* Starts other programs: fork, descriptors, signals, exec. */
#include "launcher/system/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/system/exits.h"
#include "launcher/system/platform.h"
#include "launcher/system/sandbox.h"
#include "os/process/process.h"

enum { STANDARD_SIGNALS = 32 };

/* SIGXFSZ is ignored by process_begin(), not by the user. */
static void reset_signals(bool all)
{
    for (int i = 1; i < STANDARD_SIGNALS; i++) {
        if (signal(i, SIG_DFL) == SIG_IGN && !all && i != SIGXFSZ) signal(i, SIG_IGN);
    }
}

static void redirect(int from, int to)
{
    if (from == SPAWN_DEV_NULL) from = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (from > SPAWN_INHERIT) dup2(from, to);
}

__attribute__((noreturn)) static void become(const struct spawn *s, pid_t parent)
{
    sigset_t none;
    if (s->dies_with_parent) platform_die_with_parent(parent);
    if (s->own_group) setpgid(0, 0);
    if (s->needs_watcher) platform_watch_parent(parent);
    reset_signals(s->ignores_none);
    if (s->dir && chdir(s->dir) != 0) {
        terminal_line(stderr, "pseudo-cluster: cannot enter %s: %s", s->dir, strerror(errno));
        _exit(EXIT_NO_EXEC);
    }
    int log = s->log ? open(s->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666) : -1;
    redirect(s->in, STDIN_FILENO);
    redirect(log >= 0 ? log : s->out, STDOUT_FILENO);
    redirect(log >= 0 ? log : s->err, STDERR_FILENO);
    if (s->prepare) s->prepare(s->arg);
    if (s->sandbox) sandbox_set_variables();
    process_restore_file_limit();
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    const char *program = s->program ? s->program : s->argv[0];
    execvp(program, s->argv);
    int error = errno;
    terminal_line(stderr, "pseudo-cluster: cannot run %s: %s", program, strerror(error));
    _exit(error == ENOENT ? EXIT_NO_COMMAND : EXIT_NO_EXEC);
}

pid_t spawn(const struct spawn *s, char **why)
{
    pid_t parent = getpid();
    sigset_t all, former;
    fflush(NULL);
    /* Blocks signals, because a signal to the child before exec would run the handlers of this process. */
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &former);
    pid_t pid = s->sandbox ? sandbox_fork(s->sandbox) : fork();
    if (pid == 0) become(s, parent);
    if (pid < 0) *why = xasprintf("cannot start a process: %s", strerror(errno));
    if (pid > 0 && s->own_group) setpgid(pid, pid);
    sigprocmask(SIG_SETMASK, &former, NULL);
    return pid;
}

bool spawn_pipe(int ends[2], char **why)
{
    if (pipe(ends) != 0) {
        *why = xasprintf("cannot create a pipe: %s", strerror(errno));
        return false;
    }
    fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    return true;
}

bool spawn_preload(int fd, const void *data, size_t len)
{
    /* The default is 8 KiB on macOS. The system also needs a part of the buffer for its own records. */
    int size = 0, needed = (int)(2 * len);
    socklen_t size_len = sizeof size;
    getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, &size_len);
    if (size < needed) setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &needed, sizeof needed);

    /* No process reads yet, so a blocked write would never end. */
    int flags = fcntl(fd, F_GETFL);
    fcntl(fd, F_SETFL, flags | O_NONBLOCK);
    ssize_t written = write(fd, data, len);
    int error = written < 0 ? errno : ENOBUFS;
    fcntl(fd, F_SETFL, flags);
    errno = error;
    return written == (ssize_t)len;
}
