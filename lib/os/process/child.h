/* Waits for child processes. A status is that of waitpid(), for WIFEXITED() and its relatives. */
#ifndef PROCESS_CHILD_H
#define PROCESS_CHILD_H

#include <sys/types.h>
#include <sys/wait.h>

enum { CHILD_ANY = -1 };

/* Waits until the process has exited, and returns its status; -1 if pid is no child. */
int child_wait(pid_t pid);

/* Returns the exit code of a status as a shell does: 128+n after signal n. */
static inline int child_exit_code(int status)
{
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

/* Waits for the process, or for CHILD_ANY, and returns the pid of the one that has exited. Returns -1 with errno after
 * a signal (EINTR), or if there is no such child. status may be NULL. */
pid_t child_wait_or_signal(pid_t pid, int *status);

/* Does the same without waiting: returns 0 if no such child has exited yet. */
pid_t child_poll(pid_t pid, int *status);

#endif
