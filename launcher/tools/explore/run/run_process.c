/* Starts, observes and kills the processes of a run. */
#include "launcher/tools/explore/run/run_process.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/system/platform.h"
#include "launcher/testing/output/capture.h"
#include "os/process/child.h"

enum {
    OUTPUT_MOST = 256 * 1024, /* the last part of the output, in which the error is searched */
    READ_STEP = 64 * 1024,
};

bool run_process_start(struct run_process *p, char *const *words, void (*prepare)(const void *arg), const void *arg,
                       char **why)
{
    const struct spawn program = {
        .argv = words, .log = p->path, .ignores_none = true, .sandbox = p->sandbox, .prepare = prepare, .arg = arg};
    bytes_clear(&p->output);
    p->exit = 0;
    p->guards = xrealloc(p->guards, (p->n_guards + 1) * sizeof *p->guards);
    if (!guard_begin(&p->guards[p->n_guards], &program, GUARD_KILLS_GROUP, why)) return false;

    p->pid = p->guards[p->n_guards++].pid;
    return true;
}

void run_process_read(struct run_process *p)
{
    ssize_t n;
    if (p->fd <= 0 && p->path) p->fd = open(p->path, O_RDONLY | O_CLOEXEC);
    while (p->fd > 0 && (n = read(p->fd, bytes_room(&p->output, READ_STEP), READ_STEP)) > 0) {
        if (p->shows_output) {
            terminal_write(stdout, p->output.data + p->output.len, (size_t)n);
            fflush(stdout);
        }
        bytes_grew(&p->output, (size_t)n);
        if (bytes_waiting(&p->output) > OUTPUT_MOST) bytes_consume(&p->output, bytes_waiting(&p->output) - OUTPUT_MOST);
    }
}

/* Some test runners print colours even into a file, which would hide the beginnings of their lines. */
static void complete_output(struct run_process *p)
{
    struct bytes plain = {0};
    run_process_read(p);
    capture_plain(&plain, &p->output, SIZE_MAX);
    bytes_free(&p->output);
    p->output = plain;
}

bool run_process_exited(struct run_process *p)
{
    int status;
    if (p->pid <= 0 || !guard_await(&p->guards[p->n_guards - 1], 0, &status)) return false;
    p->pid = 0;
    p->exit = child_exit_code(status);
    complete_output(p);
    return true;
}

bool run_process_owns(const struct run_process *p, pid_t pid)
{
    for (size_t i = 0; i < p->n_guards; i++)
        if (platform_descends_from(pid, p->guards[i].pid)) return true;
    return false;
}

bool run_process_kill_client(const struct run_process *p, pid_t client)
{
    bool reports_clients = platform_parent_of(p->pid) > 0;
    if (client > 0) return run_process_owns(p, client) && kill(client, SIGKILL) == 0;
    return p->pid > 0 && !reports_clients && guard_kill(&p->guards[p->n_guards - 1]);
}

size_t run_process_ports(const struct run_process *p, uint16_t *ports, size_t most)
{
    size_t found = 0;
    for (size_t i = 0; i < p->n_guards; i++) {
        pid_t *all;
        size_t n = platform_descendants(p->guards[i].pid, &all);
        found += platform_listening_ports(all, n, ports + found, most - found);
        free(all);
    }
    return found;
}

void run_process_kill(struct run_process *p)
{
    if (p->n_guards == 0) return;
    for (size_t i = 0; i < p->n_guards; i++) worker_end(&p->guards[i], WORKER_NO_LIMIT);
    p->n_guards = 0;
    p->pid = 0;
    complete_output(p);
}

void run_process_free(struct run_process *p)
{
    run_process_kill(p);
    bytes_free(&p->output);
    if (p->fd > 0) close(p->fd);
    free(p->guards);
    free(p->path);
    *p = (struct run_process){0};
}
