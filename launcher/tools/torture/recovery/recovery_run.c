/* Distributes the cells to worker processes, and collects their results. */
#include "launcher/tools/torture/recovery/recovery_run.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/capacity.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/harness/worker.h"
#include "launcher/tools/torture/recovery/recovery_output.h"
#include "launcher/tools/torture/recovery/recovery_trial.h"
#include "os/clock.h"

enum {
    ATTEMPTS = 3,     /* for a single fault that misses its step, because a busy machine causes unplanned elections */
    TRIALS_MOST = 12, /* on one ensemble, whose logs would otherwise make each start slower */
};

/* --- a worker: it reads the index of a cell, and answers with a line of JSON --- */

/* An earlier line, which requests a turn in which no other trial runs. The reply is a bool. */
struct turn_request {
    bool needs_turn;
};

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
static bool await_turn(struct rig *r)
{
    worker_report(OBJECT(turn_request, (needs_turn, true)));

    /* The events of the servers must still be read. */
    struct pollfd parent = {.fd = STDIN_FILENO, .events = POLLIN};
    r->is_quiet = true;
    while (poll(&parent, 1, 0) == 0 && rig_pass(r, r->tick_us)) continue;
    r->is_quiet = false;

    bool is_granted = false;
    return worker_receive(&is_granted, sizeof is_granted) && is_granted;
}

/* Returns the result of a cell, a new reference; NULL if the ensemble does not start. */
static json_t *try_cell(struct rig *r, const struct recovery_options *o, const struct cell *c)
{
    int64_t began_us = clock_us();
    struct trial t = {0};
    bool is_patient = false;
    if (!attempt_cell(&t, r, o, c, &is_patient)) return NULL;

    /* Servers that get too little processor time miss their pings, and elect again and again. Their data are checked
     * before the repetition, which must not hide a loss. */
    bool may_be_starved = t.result == TRIAL_FAILED && t.problem.kind == VIOLATED_SERVICE && rig_has_short_tick(r);
    if (may_be_starved && await_turn(r) && trial_has_only_stalled(&t, r, c)) {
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
    if (o->reports.html && t.result != TRIAL_UNTRIED)
        FIELD_SET(result, trial_incidents, incidents, incidents_of(r, &t));
    if (is_patient || t.result == TRIAL_FAILED) rig_close(r, keeps);
    trial_free(&t);
    return result;
}

/* After an interrupt, a worker completes the start of its ensemble, and deletes that. */
static void work(void *options)
{
    const struct recovery_options *o = options;
    struct rig rig = {0};
    signal(SIGPIPE, SIG_IGN);
    for (size_t index; !*o->rig.interrupts && worker_receive(&index, sizeof index);) {
        json_t *result = try_cell(&rig, o, &o->cells.all[index]);
        if (!result) break;
        worker_report(result);
    }
    rig_close(&rig, false);
}

/* --- the parent --- */

enum worker_state { WORKER_IDLE, WORKER_RUNNING, WORKER_AWAITS_TURN, WORKER_HAS_TURN, WORKER_DISMISSED };

struct recovery {
    struct recovery_options *o;
    struct recovery_output *output;
    struct worker_pool pool;
    enum worker_state states[WORKERS_MOST];
    size_t cells[WORKERS_MOST]; /* the last one of each worker */
    size_t wanted;              /* number of workers */
    size_t next;                /* index of the first cell that has not been assigned */
    int64_t until_us;
    bool is_broken; /* a worker has ended without a result */
};

static bool has_work(const struct recovery *r)
{
    return r->next < r->o->cells.n && clock_us() < r->until_us && !*r->o->rig.interrupts && !r->is_broken;
}

static void assign(struct recovery *r, size_t worker)
{
    if (has_work(r)) {
        r->states[worker] = WORKER_RUNNING;
        r->cells[worker] = r->next++;
        worker_send(&r->pool.all[worker], &r->cells[worker], sizeof *r->cells);
    } else {
        r->states[worker] = WORKER_DISMISSED;
        worker_dismiss(&r->pool.all[worker]);
    }
}

static void start_worker(struct recovery *r)
{
    char *why = NULL;
    r->is_broken = !worker_pool_add(&r->pool, &(struct worker_spec){.run = work, .arg = r->o}, &why);
    if (r->is_broken)
        talk_fail(EXIT_FAILED, xasprintf("%s; use fewer --jobs", why));
    else
        assign(r, r->pool.n - 1);
    free(why);
}

static bool has_worker_in(const struct recovery *r, enum worker_state state)
{
    for (size_t i = 0; i < r->pool.n; i++)
        if (r->states[i] == state) return true;
    return false;
}

/* Grants the next turn, or assigns cells if no worker needs a turn. */
static void schedule(struct recovery *r)
{
    /* After a failure, no repetition can change the verdict. Those of a defective server would take hours. */
    bool grants = !output_has_failure(r->output);
    for (size_t i = 0; i < r->pool.n; i++) {
        if (r->states[i] != WORKER_AWAITS_TURN) continue;
        if (grants && (has_worker_in(r, WORKER_RUNNING) || has_worker_in(r, WORKER_HAS_TURN))) return;
        r->states[i] = grants ? WORKER_HAS_TURN : WORKER_RUNNING;
        worker_send(&r->pool.all[i], &grants, sizeof grants);
    }
    if (has_worker_in(r, WORKER_HAS_TURN) || !has_worker_in(r, WORKER_IDLE)) return;

    for (size_t i = 0; i < r->pool.n; i++)
        if (r->states[i] == WORKER_IDLE) assign(r, i);
    /* The first worker runs alone until now, so that a problem with the start is reported only once. */
    while (r->pool.n < r->wanted && has_work(r)) start_worker(r);
}

static void take_line(void *arg, size_t worker, json_t *line)
{
    struct recovery *r = arg;
    r->states[worker] = FIELD(line, turn_request, needs_turn) ? WORKER_AWAITS_TURN : WORKER_IDLE;
    if (r->states[worker] == WORKER_IDLE) output_add(r->output, r->cells[worker], json_incref(line));
}

static void take_exit(void *arg, size_t worker, int status)
{
    struct recovery *r = arg;
    (void)status;
    r->is_broken |= r->states[worker] != WORKER_DISMISSED && !*r->o->rig.interrupts;
    r->states[worker] = WORKER_DISMISSED;
}

/* A trial with zkserver mostly waits for timeouts. The start of a JVM keeps two processors busy. */
static size_t workers_for(const struct recovery_options *o)
{
    enum { USUAL_MOST = 16 };
    long processors = processors_usable(), n = o->rig.has_jvm ? (processors + 1) / 2 : 7 * processors;
    return (size_t)(o->jobs ? o->jobs : n < USUAL_MOST ? n : USUAL_MOST);
}

int recovery_run(struct recovery_options *o)
{
    o->rig.interrupts = interrupts_catch();
    struct recovery r = {.o = o,
                         .output = output_new(o),
                         .pool = {take_line, take_exit, .arg = &r},
                         .wanted = workers_for(o),
                         .until_us = o->limit_us ? clock_us() + o->limit_us : INT64_MAX};
    start_worker(&r);
    while (worker_pool_serve(&r.pool)) {
        schedule(&r);
        output_progress(r.output);
    }
    worker_pool_end(&r.pool);

    int exit = output_end(r.output, r.is_broken);
    interrupts_release();
    return exit;
}
