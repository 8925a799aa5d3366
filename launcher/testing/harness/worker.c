/* Starts workers, reads their lines, and ends them. */
#include "launcher/testing/harness/worker.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/platform.h"
#include "launcher/system/spawn.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "os/clock.h"
#include "os/process/child.h"
#include "os/process/platform.h"

enum {
    WORDS_MOST = 24,
    CHUNK_BYTES = 16 << 10,
    POLL_MS = 200,
    HELPER_POLL_MS = 10,
    HELPER_ENDS_WITHIN_US = 15 * US_PER_S /* a supervisor gives its keepers 8 s */
};

struct helper_line {
    int64_t helper;
};

/* --- one worker --- */

/* A copy of another worker's socket would hide the end of its input, so all other descriptors are closed. */
static void run_and_exit(const void *arg)
{
    const struct worker_spec *spec = arg;
    if (spec->shared_fd) dup2(spec->shared_fd, WORKER_SHARED_FD);
    if (spec->shared_fd) fcntl(WORKER_SHARED_FD, F_SETFD, FD_CLOEXEC);
    platform_close_from(WORKER_SHARED_FD + (spec->shared_fd != 0));

    /* spawn() has blocked all signals for an exec that does not follow. SIGTTOU stays blocked: a worker is not in
     * the terminal's foreground, so `stty tostop` would stop it at its first message. */
    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGTTOU);
    sigprocmask(SIG_SETMASK, &blocked, NULL);

    spec->run(spec->arg);
    _exit(EXIT_DONE);
}

bool worker_begin(struct worker *w, const struct worker_spec *spec, char **why)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        *why = xasprintf("cannot create a socket: %s", strerror(errno));
        return false;
    }
    fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    fcntl(ends[1], F_SETFD, FD_CLOEXEC);

    const char *rest = spec->line;
    char *program = rest ? platform_own_path() : NULL;
    char *argv[WORDS_MOST + 1] = {"pseudo-cluster", "-C", (char *)spec->dir};
    const size_t first = spec->dir ? 3 : 1;
    size_t n = first;
    for (; rest && (argv[n] = take_word(&rest)); n++) assert(n < WORDS_MOST);

    pid_t pid = spawn(&(struct spawn){.argv = argv,
                                      .program = program,
                                      .in = ends[1],
                                      .out = ends[1],
                                      .err = spec->reports_errors ? ends[1] : SPAWN_INHERIT,
                                      .own_group = true,
                                      .ignores_none = !spec->run,
                                      .dies_with_parent = !spec->cleans_up,
                                      .needs_watcher = !spec->cleans_up,
                                      .sandbox = spec->sandbox,
                                      .prepare = spec->run ? run_and_exit : NULL,
                                      .arg = spec},
                      why);
    while (n > first) free(argv[--n]);
    free(program);
    close(ends[1]);
    if (pid < 0) close(ends[0]);
    if (pid > 0) *w = (struct worker){.pid = pid, .fd = ends[0]};
    return pid > 0;
}

bool worker_send(const struct worker *w, const void *data, size_t len)
{
    return send(w->fd, data, len, SEND_FLAGS) == (ssize_t)len;
}

void worker_dismiss(const struct worker *w)
{
    if (w->pid) shutdown(w->fd, SHUT_WR);
}

void worker_stop(const struct worker *w)
{
    if (w->pid) kill(w->pid, SIGTERM);
}

bool worker_read(struct worker *w, int within_ms)
{
    if (!w->pid || w->has_closed) return false;

    int n_ready;
    do n_ready = poll(&(struct pollfd){w->fd, POLLIN, 0}, 1, within_ms);
    while (n_ready < 0 && errno == EINTR);
    if (n_ready <= 0) return false;

    ssize_t n = read(w->fd, bytes_room(&w->unread, CHUNK_BYTES), CHUNK_BYTES);
    if (n > 0) bytes_grew(&w->unread, (size_t)n);
    w->has_closed = n <= 0;
    return n > 0;
}

char *worker_line(struct worker *w, int within_ms)
{
    do {
        const struct slice rest = bytes_slice(&w->unread);
        const uint8_t *end = rest.p ? memchr(rest.p, '\n', (size_t)rest.len) : NULL;
        if (!end) continue;

        char *line = xasprintf("%.*s", (int)(end - rest.p), (const char *)rest.p);
        bytes_consume(&w->unread, (size_t)(end - rest.p) + 1);
        return line;
    } while (worker_read(w, within_ms));
    return NULL;
}

int worker_end(struct worker *w, int within_ms)
{
    if (!w->pid) return -1;
    worker_dismiss(w);
    while (worker_read(w, within_ms)) continue;
    if (!w->has_closed) kill(w->pid, SIGKILL);

    int status = child_wait(w->pid);
    close(w->fd);
    bytes_free(&w->unread);
    *w = (struct worker){0};
    return status;
}

/* --- inside a worker --- */

void worker_report(json_t *line)
{
    talk_json(line);
    json_decref(line);
}

void worker_report_helper(pid_t pid)
{
    worker_report(OBJECT(helper_line, (helper, pid)));
}

bool worker_receive(void *data, size_t len)
{
    return recv(STDIN_FILENO, data, len, MSG_WAITALL) == (ssize_t)len;
}

/* --- interrupts --- */

static const int caught[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
enum { CAUGHT = sizeof caught / sizeof *caught };
static struct sigaction former[CAUGHT];

static volatile sig_atomic_t *interrupts; /* in memory that the workers share */
static volatile sig_atomic_t has_lost_output;

/* Each write to a closed output raises SIGPIPE, which must not count as a second interrupt. */
static void count_interrupt(int number)
{
    if (number == SIGPIPE) has_lost_output = 1;
    if (number != SIGPIPE || !*interrupts) *interrupts = *interrupts + 1;
}

volatile sig_atomic_t *interrupts_catch(void)
{
    void *shared = mmap(NULL, sizeof *interrupts, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANON, -1, 0);
    if (shared == MAP_FAILED) abort(); /* like each other allocation */
    interrupts = shared;

    for (size_t i = 0; i < CAUGHT; i++) {
        sigaction(caught[i], NULL, &former[i]);
        if (former[i].sa_handler != SIG_IGN)
            sigaction(caught[i], &(struct sigaction){.sa_handler = count_interrupt}, NULL);
    }
    return interrupts;
}

void interrupts_release(void)
{
    for (size_t i = 0; i < CAUGHT; i++) sigaction(caught[i], &former[i], NULL);
    if (has_lost_output) raise(SIGPIPE);
}

/* --- a pool --- */

bool worker_pool_add(struct worker_pool *p, const struct worker_spec *spec, char **why)
{
    assert(p->n < WORKERS_MOST);
    if (!p->helpers) p->helpers = json_array();
    if (!p->printed) p->printed = json_object();
    if (!worker_begin(&p->all[p->n], spec, why)) return false;

    p->n++;
    p->n_running++;
    return true;
}

static void take_line(struct worker_pool *p, size_t index, const char *text)
{
    json_t *line = json_loads(text, 0, NULL);
    if (FIELD_HAS(line, helper_line, helper)) {
        json_array_append_new(p->helpers, json_integer(FIELD(line, helper_line, helper)));
    } else if (json_is_object(line)) {
        p->on_line(p->arg, index, line);
    } else if (!json_object_get(p->printed, text)) {
        progress_hide();
        terminal_line(stderr, "%s", text);
        json_object_set_new_nocheck(p->printed, text, json_true());
    }
    json_decref(line);
}

/* Drops the helpers that have exited, before other processes get their pids. Returns true if one remains. */
static bool has_helpers(struct worker_pool *p)
{
    for (size_t i = json_array_size(p->helpers); i-- > 0;)
        if (!platform_process_exists((pid_t)json_integer_value(json_array_get(p->helpers, i)), NULL))
            json_array_remove(p->helpers, i);
    return json_array_size(p->helpers) > 0;
}

static void signal_workers(const struct worker_pool *p, int number)
{
    for (size_t i = 0; i < p->n; i++)
        if (p->all[i].pid) kill(p->all[i].pid, number);
}

bool worker_pool_serve(struct worker_pool *p)
{
    if (p->n_running == 0) return false;

    struct pollfd fds[WORKERS_MOST];
    const size_t n = p->n;
    for (size_t i = 0; i < n; i++) fds[i] = (struct pollfd){p->all[i].pid ? p->all[i].fd : -1, POLLIN, 0};
    poll(fds, (nfds_t)n, POLL_MS);
    if (*interrupts > 1) signal_workers(p, SIGKILL);

    for (size_t i = 0; i < n; i++) {
        for (char *text; fds[i].revents && (text = worker_line(&p->all[i], 0)); free(text)) take_line(p, i, text);
        if (!p->all[i].has_closed) continue;
        p->n_running--;
        p->on_exit(p->arg, i, worker_end(&p->all[i], 0));
    }
    has_helpers(p);
    return true;
}

void worker_pool_abort(const struct worker_pool *p)
{
    signal_workers(p, SIGUSR1);
    signal_workers(p, SIGCONT);
}

void worker_pool_end(struct worker_pool *p)
{
    int64_t until_us = clock_us() + HELPER_ENDS_WITHIN_US;
    while (has_helpers(p) && *interrupts < 2 && clock_us() < until_us) poll(NULL, 0, HELPER_POLL_MS);
    json_decref(p->helpers);
    json_decref(p->printed);
}
