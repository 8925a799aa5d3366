/* Distributes the cells to worker processes, and collects their results. */
#include "launcher/tools/torture/recovery/recovery_run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/capacity.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/torture/recovery/recovery_output.h"
#include "launcher/tools/torture/recovery/recovery_trial.h"
#include "os/clock.h"
#include "os/process/child.h"

enum {
    ATTEMPTS = 3,      /* for a single fault that misses its step, because a busy machine causes unplanned elections */
    TRIALS_MOST = 12,  /* on one ensemble, whose logs would otherwise make each start slower */
    WORKERS_MOST = 64, /* the limit of --jobs */
};

/* --- a worker: it reads the index of a cell, and answers with a line of JSON ---
 *
 * Before that, it may send an empty line to request a turn in which no other trial runs. The reply is a bool. */

static bool has_step_since(const struct incident *i, const struct events_log *log, int64_t since_us)
{
    for (size_t at = i->first; at < i->end; at++)
        if (log->events[at].kind == TRACE_STEP && log->events[at].at_us >= since_us) return true;
    return false;
}

/* Returns the incidents in which the faults of a trial have struck, and for a failure all later ones. A new reference.
 */
static json_t *incidents_of(struct rig *r, const struct trial *t)
{
    json_t *all = json_array();
    struct events_log log;
    struct incidents in;
    char *why = NULL;
    if (recorded_read(&log, &r->ensemble, (struct recorded_query){0}, &why)) {
        incidents_find(&in, &log);
        for (const struct incident *i = in.all; i < in.all + in.n; i++) {
            bool follows = t->result == TRIAL_FAILED && (json_array_size(all) > 0 || i + 1 == in.all + in.n);
            if (follows || (t->recovery_us && has_step_since(i, &log, t->recovery_us)))
                json_array_append_new(all, incident_json(i, &log, "pseudo-cluster"));
        }
        incidents_free(&in);
    }
    events_log_free(&log);
    free(why);
    return all;
}

/* The field that a trial has only in a report. */
struct trial_incidents {
    json_t *incidents;
};

/* Runs a trial until its fault has struck. *is_patient: the trial has its own ensemble, with longer timeouts; it
 * becomes true if the trial needs one. Returns false, with an empty trial, if the ensemble does not start. */
static bool attempt_cell(struct trial *t, struct rig *r, const struct recovery_options *o, const struct cell *c,
                         bool *is_patient)
{
    enum rig_shape shape = trial_shape(c);
    for (int attempt = 0; attempt < (c->second.step ? 1 : ATTEMPTS); attempt++) {
        trial_free(t);
        *t = (struct trial){0};
        *is_patient |= !o->rig.has_jvm && (attempt > 0 || trial_needs_new_ensemble(c));
        if (*is_patient || r->shape != shape || r->trials >= TRIALS_MOST) rig_close(r, false);
        if (r->n == 0 && rig_open(r, &o->rig, shape, *is_patient) != 0) return false;

        trial_run(t, r, c);
        if (t->result != TRIAL_NOT_REACHED) break;
    }
    return true;
}

/* Waits until no other trial runs. Returns false if the parent refuses that. */
static bool await_turn(struct rig *r, int fd)
{
    if (write(fd, "\n", 1) != 1) return false;

    /* The events of the servers must still be read. */
    struct pollfd parent = {.fd = fd, .events = POLLIN};
    r->is_quiet = true;
    while (poll(&parent, 1, 0) == 0 && rig_pass(r, r->tick_us)) continue;
    r->is_quiet = false;

    bool is_granted = false;
    return read(fd, &is_granted, sizeof is_granted) == sizeof is_granted && is_granted;
}

/* Returns the result of a cell, a new reference; NULL if the ensemble does not start. fd: leads to the parent. */
static json_t *try_cell(struct rig *r, const struct recovery_options *o, const struct cell *c, int fd)
{
    int64_t began_us = clock_us();
    struct trial t = {0};
    bool is_patient = false;
    if (!attempt_cell(&t, r, o, c, &is_patient)) return NULL;

    /* Servers that get too little processor time miss their pings, and elect again and again. Their data are checked
     * before the repetition, which must not hide a loss. */
    bool may_be_starved = t.result == TRIAL_FAILED && t.problem.kind == VIOLATED_SERVICE && rig_has_short_tick(r);
    if (may_be_starved && await_turn(r, fd) && trial_has_only_stalled(&t, r, c)) {
        char *stall = trial_failure_text(c, &t);
        is_patient = true;
        if (!attempt_cell(&t, r, o, c, &is_patient)) {
            free(stall);
            return NULL;
        }
        t.stall = stall;
    }

    bool keeps = o->keep && t.result == TRIAL_FAILED;
    json_t *result = trial_json(c, &t, clock_us() - began_us, keeps ? r->ensemble.cluster.dir : NULL);
    if (o->html && t.result != TRIAL_UNTRIED) FIELD_SET(result, trial_incidents, incidents, incidents_of(r, &t));
    if (is_patient || t.result == TRIAL_FAILED) rig_close(r, keeps);
    trial_free(&t);
    return result;
}

__attribute__((noreturn)) static void work(const struct recovery_options *o, int fd)
{
    struct rig rig = {0};
    bool goes_on = true;
    for (size_t index; goes_on && read(fd, &index, sizeof index) == sizeof index;) {
        json_t *result = try_cell(&rig, o, &o->cells.all[index], fd);
        char *line = result ? json_dumps(result, JSON_COMPACT) : NULL;
        goes_on = line && dprintf(fd, "%s\n", line) > 0 && !*o->rig.interrupts;
        free(line);
        json_decref(result);
    }
    rig_close(&rig, false);
    _exit(0);
}

/* --- the parent --- */

enum worker_state { WORKER_IDLE, WORKER_RUNNING, WORKER_AWAITS_TURN, WORKER_HAS_TURN, WORKER_DISMISSED };

struct worker {
    enum worker_state state;
    pid_t pid;
    int fd; /* -1 after it has no more work */
    size_t cell;
    struct bytes in;
};

struct pool {
    const struct recovery_options *o;
    struct recovery_output *output;
    struct worker workers[WORKERS_MOST];
    size_t n, wanted, busy;
    size_t next; /* index of the first cell that has not been assigned */
    int64_t until_us;
    /* Shared with the workers. They receive no signal of the terminal, so that each can delete its ensemble first. */
    volatile sig_atomic_t *stops;
    bool is_broken; /* a worker has ended without a result */
};

static void dismiss(struct pool *p, struct worker *w)
{
    close(w->fd);
    w->fd = -1;
    w->state = WORKER_DISMISSED;
    p->busy--;
}

static bool has_work(const struct pool *p)
{
    return p->next < p->o->cells.n && clock_us() < p->until_us && !*p->o->rig.interrupts && !p->is_broken;
}

static void assign(struct pool *p, struct worker *w)
{
    bool goes_on = has_work(p);
    w->state = WORKER_RUNNING;
    if (goes_on) w->cell = p->next++;
    if (!goes_on || write(w->fd, &w->cell, sizeof w->cell) != sizeof w->cell) dismiss(p, w);
}

static void start_worker(struct pool *p)
{
    int pair[2];
    pid_t pid = socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 ? fork() : -1;
    if (pid < 0) {
        talk_fail(EXIT_FAILED, xasprintf("cannot start a worker: %s; use fewer --jobs", strerror(errno)));
        p->is_broken = true;
        return;
    }
    if (pid == 0) {
        for (size_t i = 0; i < p->n; i++) close(p->workers[i].fd);
        close(pair[0]);
        fcntl(pair[1], F_SETFD, FD_CLOEXEC);
        setpgid(0, 0);
        struct recovery_options own = *p->o;
        own.rig.interrupts = p->stops;
        work(&own, pair[1]);
    }
    close(pair[1]);
    p->workers[p->n] = (struct worker){.pid = pid, .fd = pair[0]};
    p->busy++;
    assign(p, &p->workers[p->n++]);
}

/* Returns the first worker in this state, or NULL. */
static struct worker *worker_in(struct pool *p, enum worker_state state)
{
    for (size_t i = 0; i < p->n; i++)
        if (p->workers[i].state == state) return &p->workers[i];
    return NULL;
}

static void answer_turn(struct pool *p, struct worker *w, bool is_granted)
{
    w->state = is_granted ? WORKER_HAS_TURN : WORKER_RUNNING;
    if (write(w->fd, &is_granted, sizeof is_granted) != sizeof is_granted) {
        p->is_broken |= !*p->o->rig.interrupts;
        dismiss(p, w);
    }
}

/* Grants the next turn, or assigns cells if no worker needs a turn. */
static void schedule(struct pool *p)
{
    /* After a failure, no repetition can change the verdict. Those of a defective server would take hours. */
    bool grants = !output_has_failure(p->output);
    for (struct worker *w; (w = worker_in(p, WORKER_AWAITS_TURN));) {
        if (grants && (worker_in(p, WORKER_RUNNING) || worker_in(p, WORKER_HAS_TURN))) return;
        answer_turn(p, w, grants);
    }
    if (worker_in(p, WORKER_HAS_TURN) || !worker_in(p, WORKER_IDLE)) return;

    for (struct worker *w; (w = worker_in(p, WORKER_IDLE));) assign(p, w);
    /* The first worker runs alone until now, so that a problem with the start is reported only once. */
    while (p->n < p->wanted && has_work(p)) start_worker(p);
}

static void receive(struct pool *p, struct worker *w)
{
    enum { PIECE = 1 << 16 };
    ssize_t got = read(w->fd, bytes_room(&w->in, PIECE), PIECE);
    if (got < 0 && errno == EINTR) return;
    if (got <= 0) {
        p->is_broken |= !*p->o->rig.interrupts;
        dismiss(p, w);
        return;
    }
    bytes_grew(&w->in, (size_t)got);
    if (w->in.data[w->in.len - 1] != '\n') return;

    w->state = w->in.len == 1 ? WORKER_AWAITS_TURN : WORKER_IDLE;
    if (w->state == WORKER_IDLE)
        output_add(p->output, w->cell, json_loadb((const char *)w->in.data, w->in.len, 0, NULL));
    bytes_clear(&w->in);
}

static void collect(struct pool *p)
{
    enum { PROGRESS_MS = 1000 };
    struct pollfd fds[WORKERS_MOST];
    while (p->busy > 0) {
        size_t n = p->n;
        for (size_t i = 0; i < n; i++) fds[i] = (struct pollfd){.fd = p->workers[i].fd, .events = POLLIN};
        int ready = poll(fds, (nfds_t)n, PROGRESS_MS);
        *p->stops = *p->o->rig.interrupts;
        /* A worker completes the start of its ensemble first. After a second Ctrl-C, the supervisor deletes the folder.
         */
        for (size_t i = 0; i<n && * p->stops> 1; i++) kill(p->workers[i].pid, SIGKILL);
        for (size_t i = 0; i < n && ready > 0; i++)
            if (fds[i].revents) receive(p, &p->workers[i]);
        schedule(p);
        output_progress(p->output);
    }
}

/* A trial with zkserver mostly waits for timeouts. The start of a JVM keeps two processors busy. */
static size_t workers_for(const struct recovery_options *o)
{
    enum { USUAL_MOST = 16 };
    long processors = processors_usable(), n = o->rig.has_jvm ? (processors + 1) / 2 : 7 * processors;
    return (size_t)(o->jobs ? o->jobs : n < USUAL_MOST ? n : USUAL_MOST);
}

int recovery_run(const struct recovery_options *o)
{
    struct pool p = {.o = o, .output = output_new(o), .until_us = o->limit_us ? clock_us() + o->limit_us : INT64_MAX};
    void *shared = mmap(NULL, sizeof *p.stops, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANON, -1, 0);
    if (shared == MAP_FAILED) abort(); /* like each other allocation */
    p.stops = shared;
    signal(SIGPIPE, SIG_IGN);
    fflush(NULL);
    p.wanted = workers_for(o);
    start_worker(&p);
    collect(&p);
    for (size_t i = 0; i < p.n; i++) {
        child_wait(p.workers[i].pid);
        bytes_free(&p.workers[i].in);
    }
    munmap(shared, sizeof *p.stops);
    return output_end(p.output, p.is_broken);
}
