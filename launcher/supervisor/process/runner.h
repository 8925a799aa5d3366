/* Runs slow work on disks in a child process, so that the event loop continues and the work can be aborted. */
#ifndef LAUNCHER_RUNNER_H
#define LAUNCHER_RUNNER_H

#include "launcher/supervisor/process/supervisor.h"

/* Runs in the child, which has a copy of the supervisor's memory, but none of its descriptors. Returns any JSON value,
 * or NULL with *why. */
typedef json_t *runner_function(const void *arg, char **why);
/* Runs in the event loop. result is borrowed. If it is NULL, the function owns `why`. */
typedef void runner_callback(void *arg, const json_t *result, char *why);

/* Returns the task, which is valid until its callback or its abort. Returns NULL with *why if no process can start. */
struct runner_task *runner_begin(struct supervisor *s, runner_function *run, runner_callback *done, void *arg,
                                 char **why);
/* Kills the process, and waits for its exit. The callback is not called. */
void runner_abort(struct runner_task *task);

/* Takes the exit of any child process. */
void runner_reap(struct supervisor *s, pid_t pid);
/* Aborts all tasks. */
void runner_close(struct supervisor *s);

#endif
