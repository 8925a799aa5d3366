/* Runs many seeds in several processes. Process k of j runs the seeds first + k, first + k + j, ... and reports each
 * through its pipe to the parent, which adds up the results. */
#include "tests/sim/sim_many.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/clock.h"

enum { PROGRESS_S = 10, JOBS_MAX = 64 };
enum { ASSERTION_REPORTED = 3 }; /* exit code of a process that has reported a failed assertion */

struct sim_process {
    pid_t pid;
    int fd;        /* -1 if the process is done */
    uint64_t next; /* the current seed, as an offset */
};

struct crew {
    const struct many *m;
    struct sim_process workers[JOBS_MAX];
    int n;
    struct run_totals *totals;
    double from, told;
};

static volatile sig_atomic_t interrupted;

/* --- results --- */

static void take(struct crew *c, const struct run_report *r)
{
    struct run_totals *t = c->totals;
    const struct run_totals *one = &r->totals;
    t->runs += one->runs;
    t->violations += one->violations;
    t->events += one->events;
    t->transactions += one->transactions;
    t->acknowledged += one->acknowledged;
    t->reads += one->reads;
    t->faults += one->faults;
    t->simulated_us += one->simulated_us;
    c->m->report(c->m->arg, r);
}

static void tell_progress(struct crew *c)
{
    double now = seconds_now();
    if (c->m->quiet || now - c->told < (double)PROGRESS_S) return;
    c->told = now;
    double took = now - c->from, runs = (double)c->totals->runs;
    fprintf(stderr, "%" PRIu64 " of %" PRIu64 " runs, violations %" PRIu64 ", %.0f simulated seconds a second",
            c->totals->runs, c->m->count, c->totals->violations, (double)c->totals->simulated_us / 1e6 / took);
    if (runs > 0) fprintf(stderr, ", %.0f s to go", took / runs * ((double)c->m->count - runs));
    fputc('\n', stderr);
}

/* --- one process --- */

/* The seed that this process runs, and the pipe for its report; no pipe in the parent. */
static struct {
    uint64_t seed;
    int fd;
} running = {.fd = -1};

#ifdef __GLIBC__
/* Replaces the function that the C library calls after a failed assertion: the assertion becomes the violated rule.
 * With other C libraries, the rule is only that the process breaks down. */
void __assert_fail(const char *text, const char *file, unsigned line, const char *function)
{
    struct run_report r = {.seed = running.seed, .totals = {.runs = 1, .violations = 1}};
    snprintf(r.broken, sizeof r.broken, "%s() asserts %s: %s:%u", function, text, file, line);
    if (running.fd >= 0 && write(running.fd, &r, sizeof r) == (ssize_t)sizeof r) _exit(ASSERTION_REPORTED);
    fprintf(stderr, "%s\n", r.broken);
    abort();
}
#endif

static void work(const struct many *m, uint64_t from, uint64_t step, int fd)
{
    running.fd = fd;
    for (uint64_t i = from; i < m->count; i += step) {
        struct run_report r;
        running.seed = m->first + i;
        run_seed(m->first + i, &m->run, &r);
        if (write(fd, &r, sizeof r) != (ssize_t)sizeof r) _exit(1);
    }
    exit(0); /* unlike _exit(), it writes the counters of gcov */
}

static void worker_start(struct crew *c, struct sim_process *w)
{
    int fds[2];
    fflush(stdout);
    fflush(stderr);
    w->fd = -1;
    if (w->next >= c->m->count) return;
    if (pipe(fds) != 0 || (w->pid = fork()) < 0) {
        perror("sim: no process");
        exit(1);
    }
    if (w->pid == 0) {
        signal(SIGINT, SIG_IGN); /* the parent handles the signal */
        signal(SIGTERM, SIG_DFL);
        close(fds[0]);
        for (int i = 0; i < c->n; i++)
            if (&c->workers[i] != w && c->workers[i].fd > 0) close(c->workers[i].fd);
        work(c->m, w->next, (uint64_t)c->n, fds[1]);
    }
    close(fds[1]);
    w->fd = fds[0];
}

/* The process has completed its seeds, or has crashed. After a crash, another process continues with the next seed. */
static void worker_ended(struct crew *c, struct sim_process *w)
{
    int status = 0;
    close(w->fd);
    w->fd = -1;
    while (waitpid(w->pid, &status, 0) < 0 && errno == EINTR) continue;
    w->pid = 0;
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return;
    if (WIFEXITED(status) && WEXITSTATUS(status) == ASSERTION_REPORTED) {
        if (c->m->keep_going) worker_start(c, w);
        return;
    }
    struct run_report r = {.seed = c->m->first + w->next, .totals = {.runs = 1, .violations = 1}};
    snprintf(r.broken, sizeof r.broken, "the process breaks down: %s",
             WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it ends");
    take(c, &r);
    w->next += (uint64_t)c->n;
    if (c->m->keep_going) worker_start(c, w);
}

static void worker_hear(struct crew *c, struct sim_process *w)
{
    struct run_report r;
    size_t got = 0;
    while (got < sizeof r) {
        ssize_t n = read(w->fd, (char *)&r + got, sizeof r - got);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) break;
        got += (size_t)n;
    }
    if (got < sizeof r) {
        worker_ended(c, w);
        return;
    }
    w->next += (uint64_t)c->n;
    take(c, &r);
}

static void workers_kill(struct crew *c)
{
    for (int i = 0; i < c->n; i++) {
        struct sim_process *w = &c->workers[i];
        if (w->fd < 0) continue;
        kill(w->pid, SIGKILL);
        while (waitpid(w->pid, NULL, 0) < 0 && errno == EINTR) continue;
        close(w->fd);
    }
}

/* --- public functions --- */

double seconds_now(void)
{
    return (double)clock_ns() / 1e9;
}

static void on_signal(int sig)
{
    (void)sig;
    interrupted = 1;
}

enum many_end many_run(const struct many *m, struct run_totals *totals)
{
    struct crew c = {.m = m, .n = m->jobs, .totals = totals, .from = seconds_now()};
    if (c.n > JOBS_MAX) c.n = JOBS_MAX;
    if ((uint64_t)c.n > m->count) c.n = (int)m->count;
    c.told = c.from;
    struct sigaction act = {.sa_handler = on_signal}, was_int, was_term;
    sigaction(SIGINT, &act, &was_int);
    sigaction(SIGTERM, &act, &was_term);
    interrupted = 0;
    for (int i = 0; i < c.n; i++) {
        c.workers[i].next = (uint64_t)i;
        worker_start(&c, &c.workers[i]);
    }
    enum many_end end = MANY_ALL;
    for (int busy = c.n; busy > 0 && end == MANY_ALL;) {
        struct pollfd fds[JOBS_MAX];
        for (int i = 0; i < c.n; i++) fds[i] = (struct pollfd){c.workers[i].fd, POLLIN, 0};
        poll(fds, (nfds_t)c.n, 1000);
        busy = 0;
        for (int i = 0; i < c.n; i++) {
            if (interrupted) break;
            if (fds[i].revents != 0 && fds[i].fd >= 0) worker_hear(&c, &c.workers[i]);
            busy += c.workers[i].fd >= 0;
        }
        if (interrupted) end = MANY_INTERRUPTED;
        if (totals->violations > 0 && !m->keep_going) end = MANY_STOPPED;
        tell_progress(&c);
    }
    workers_kill(&c);
    sigaction(SIGINT, &was_int, NULL);
    sigaction(SIGTERM, &was_term, NULL);
    return end;
}
