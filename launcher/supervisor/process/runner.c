/* Forks a child for each task, and receives its result as JSON through a pipe. */
#include "launcher/supervisor/process/runner.h"

#include <errno.h>
#include <event2/buffer.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/fork_guard.h"
#include "launcher/system/spawn.h"
#include "os/process/child.h"
#include "os/process/platform.h"

struct runner_task {
    struct list link;
    runner_function *run;
    runner_callback *done;
    void *arg;
    pid_t pid;
    struct event *readable; /* a result can be larger than the pipe, so it is read while the child runs */
    struct evbuffer *received;
};

/* The child writes this object as its last action. So a killed child leaves no valid JSON. */
struct runner_answer {
    json_t *result;
    const char *error;
};

static struct runner_task *task_at(const struct list *link)
{
    /* NOLINTNEXTLINE(bugprone-casting-through-void): the cast of an intrusive list */
    return list_entry(link, struct runner_task, link);
}

/* Runs in the child, whose standard output is the pipe. */
static void run_and_exit(const void *arg)
{
    const struct runner_task *task = arg;
    platform_close_from(STDERR_FILENO + 1);

    char *why = NULL;
    json_t *result = task->run(task->arg, &why);
    json_t *answer = result ? OBJECT(runner_answer, (result, result)) : OBJECT(runner_answer, (error, why));
    _exit(json_dumpfd(answer, STDOUT_FILENO, JSON_COMPACT) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

static void on_readable(evutil_socket_t fd, short what, void *arg)
{
    (void)what;
    struct runner_task *task = arg;
    int len = 0;
    do len = evbuffer_read(task->received, fd, -1);
    while (len > 0 || (len < 0 && errno == EINTR));
    if (len == 0) event_del(task->readable);
}

static void task_free(struct runner_task *task)
{
    const int fd = event_get_fd(task->readable);
    list_remove(&task->link);
    event_free(task->readable);
    close(fd);
    evbuffer_free(task->received);
    free(task);
}

struct runner_task *runner_begin(struct supervisor *s, runner_function *run, runner_callback *done, void *arg,
                                 char **why)
{
    int ends[2];
    if (!spawn_pipe(ends, why)) return NULL;

    struct runner_task *task = xcalloc(1, sizeof *task);
    *task = (struct runner_task){.run = run, .done = done, .arg = arg};
    const struct spawn child = {.out = ends[1], .dies_with_parent = true, .prepare = run_and_exit, .arg = task};
    fork_guard_close();
    task->pid = spawn(&child, why);
    fork_guard_open();
    close(ends[1]);
    if (task->pid < 0) {
        close(ends[0]);
        free(task);
        return NULL;
    }

    evutil_make_socket_nonblocking(ends[0]);
    task->received = evbuffer_new();
    task->readable = event_new(s->base, ends[0], EV_READ | EV_PERSIST, on_readable, task);
    event_add(task->readable, NULL);
    list_append(&s->tasks, &task->link);
    return task;
}

void runner_abort(struct runner_task *task)
{
    kill(task->pid, SIGKILL);
    child_wait(task->pid);
    task_free(task);
}

static void finish(struct runner_task *task)
{
    on_readable(event_get_fd(task->readable), EV_READ, task);
    const size_t len = evbuffer_get_length(task->received);
    json_t *answer = len ? json_loadb((const char *)evbuffer_pullup(task->received, -1), len, 0, NULL) : NULL;
    const json_t *result = FIELD(answer, runner_answer, result);
    const char *error = FIELD_OR(answer, runner_answer, error, "the process that works on the files was killed");

    runner_callback *done = task->done;
    void *arg = task->arg;
    task_free(task);
    done(arg, result, result ? NULL : xstrdup(error));
    json_decref(answer);
}

void runner_reap(struct supervisor *s, pid_t pid)
{
    list_each(link, &s->tasks) {
        if (task_at(link)->pid != pid) continue;
        finish(task_at(link));
        return;
    }
}

void runner_close(struct supervisor *s)
{
    list_each_safe(link, &s->tasks) runner_abort(task_at(link));
}
