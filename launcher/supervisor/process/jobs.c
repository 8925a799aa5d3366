/* Executes the outputs of the supervisor's core.
 *
 * An output can cause the next input at once, for example a spawn that fails. The outputs of that input are appended to
 * the same list, so all outputs are executed in the order of their creation. */
#include "launcher/supervisor/process/jobs.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/kdc.h"
#include "launcher/supervisor/process/starts.h"
#include "os/clock.h"

struct submitted_job {
    struct job job; /* first, so that the core's pointer leads to this struct */
    struct supervisor *supervisor;
    struct job_steps steps;
    job_callback *end;
    void *arg;
    struct runner_task *task; /* while `run` runs */
    char *why;
};

static struct submitted_job *submitted(struct job *job)
{
    return (struct submitted_job *)job;
}

static void deliver(struct supervisor *s, struct lifecycle_input input);

/* --- the work of a job --- */

static void end_work(struct submitted_job *j, bool is_done)
{
    deliver(j->supervisor, (struct lifecycle_input){.kind = INPUT_WORK_DONE, .job = &j->job, .has_failed = !is_done});
}

static json_t *run_step(const void *arg, char **why)
{
    const struct submitted_job *j = arg;
    return j->steps.run(j->arg, why);
}

static void take_result(void *arg, const json_t *result, char *why)
{
    struct submitted_job *j = arg;
    struct supervisor *s = j->supervisor;
    j->task = NULL;
    j->why = why;

    const struct op *former = supervisor_act_for(s, j->job.command);
    const bool is_done = result && (!j->steps.take || j->steps.take(j->arg, result, &j->why));
    supervisor_act_for(s, former);
    end_work(j, is_done);
}

static void begin_work(struct submitted_job *j)
{
    bool is_good = !j->steps.act || j->steps.act(j->arg, &j->why);
    if (is_good && j->steps.run) {
        j->task = runner_begin(j->supervisor, run_step, take_result, j, &j->why);
        if (j->task) return;
        is_good = false;
    }
    end_work(j, is_good);
}

/* --- outputs --- */

/* Returns the reason for which the copy of this server has failed. The caller frees it. */
static char *take_copy_error(struct server *v)
{
    char *why = v->copy_error;
    v->copy_error = NULL;
    return why;
}

static void execute_for_job(struct supervisor *s, const struct lifecycle_output *out)
{
    struct submitted_job *j = submitted(out->job);
    if (out->kind == OUTPUT_BEGIN && j->steps.begin) j->steps.begin(j->arg);
    if (out->kind == OUTPUT_WORK) begin_work(j);
    if (out->kind == OUTPUT_ABORT_WORK && j->task) runner_abort(j->task);
    if (out->kind != OUTPUT_RESULT) return;

    if (j->job.result == JOB_NO_COPY) j->why = take_copy_error(&s->servers[out->server]);
    if (j->end) j->end(j->arg, &j->job, j->why);
    free(j);
}

/* All servers of one start become SERVER_DEFERRED before the first of them gets a process. */
static void set_state(struct supervisor *s, int server, enum server_state state)
{
    member_set alive = 0, deferred = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (supervise_alive(s->servers[i].state)) alive |= member_bit((int)i);
        if (s->servers[i].state == SERVER_DEFERRED) deferred |= member_bit((int)i);
    }
    if (state == SERVER_DEFERRED && alive == deferred) s->first_started = deferred | member_bit(server);
    s->servers[server].state = state;
}

static void execute(struct supervisor *s, const struct lifecycle_output *out)
{
    struct server *v = out->job ? NULL : &s->servers[out->server];
    switch (out->kind) {
    case OUTPUT_BEGIN:
    case OUTPUT_WORK:
    case OUTPUT_ABORT_WORK:
    case OUTPUT_RESULT: execute_for_job(s, out); break;
    case OUTPUT_STATE: set_state(s, out->server, out->state); break;
    case OUTPUT_SPAWN: server_spawn(v); break;
    case OUTPUT_SIGNAL: server_send_signal(v, out->action, out->event); break;
    case OUTPUT_COPY:
    case OUTPUT_ABORT_COPY:
    case OUTPUT_READ: s->hooks->execute(s, out); break;
    case OUTPUT_NOTICE:
        if (out->notice == NOTICE_NO_COPY)
            starts_notify_all(s, take_copy_error(&s->servers[out->server]));
        else
            s->hooks->execute(s, out);
        break;
    }
}

/* Returns false if there was no output. */
static bool execute_all(struct supervisor *s)
{
    struct lifecycle_update *u = &s->jobs.update;
    if (u->n == 0) return false;

    s->jobs.is_executing = true;
    const struct op *former = s->acting;
    for (size_t i = 0; i < u->n; i++) {
        /* The list can move while an output is executed. */
        const struct lifecycle_output out = u->outputs[i];
        supervisor_act_for(s, out.command);
        execute(s, &out);

        /* A later signal needs the pids of the servers that the fork server has started. */
        if (i + 1 == u->n && s->forks.n > 0) forks_end(s);
    }
    supervisor_act_for(s, former);
    u->n = 0;
    s->jobs.is_executing = false;
    supervisor_end_iteration_soon(s);
    return true;
}

/* --- inputs --- */

static void deliver(struct supervisor *s, struct lifecycle_input input)
{
    input.now_us = clock_us();
    lifecycle_step(&s->lifecycle, &input, &s->jobs.update);
    if (!s->jobs.is_executing) execute_all(s);
    supervisor_end_iteration_soon(s);
}

static void on_deadline(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    supervisor_end_iteration_soon(arg);
}

void jobs_open(struct supervisor *s)
{
    lifecycle_init(&s->lifecycle);
    s->jobs.deadline = evtimer_new(s->base, on_deadline, s);
}

void jobs_end_iteration(struct supervisor *s)
{
    if (s->jobs.is_executing) return;

    for (bool has_acted = true; has_acted && lifecycle_is_busy(&s->lifecycle); has_acted = execute_all(s)) {
        const struct ensemble_facts ensemble = s->hooks->ensemble(s);
        const struct lifecycle_input input = {.kind = INPUT_TIME, .now_us = clock_us(), .ensemble = &ensemble};
        lifecycle_step(&s->lifecycle, &input, &s->jobs.update);
    }

    const int64_t deadline_us = lifecycle_deadline(&s->lifecycle), now_us = clock_us();
    const int64_t left_us = deadline_us > now_us ? deadline_us - now_us : 0;
    if (deadline_us) evtimer_add(s->jobs.deadline, (&(struct timeval){left_us / 1000000, left_us % 1000000}));
}

struct job *job_new(struct supervisor *s, struct job description, const struct job_steps *steps, job_callback *end,
                    void *arg)
{
    struct submitted_job *j = xcalloc(1, sizeof *j);
    *j = (struct submitted_job){.job = description, .supervisor = s, .end = end, .arg = arg};
    if (steps) j->steps = *steps;
    return &j->job;
}

void job_submit(struct job *job)
{
    struct supervisor *s = submitted(job)->supervisor;
    deliver(s, (struct lifecycle_input){.kind = INPUT_JOB, .job = job});
    jobs_end_iteration(s);
}

void job_withdraw(struct job *job)
{
    deliver(submitted(job)->supervisor, (struct lifecycle_input){.kind = INPUT_WITHDRAWN, .job = job});
}

void server_signal(struct server *v, enum supervise_event signal)
{
    const struct job description = {.kind = JOB_SIGNAL, .servers = server_bit(v), .signal = signal};
    job_submit(job_new(v->of, description, NULL, NULL, NULL));
}

void server_report(struct server *v, enum supervise_event event)
{
    /* A server creates version-2 at some time before it listens. */
    if (event == SUPERVISE_READY || event == SUPERVISE_EXITED) made_note_run(".", v->member);
    deliver(v->of, (struct lifecycle_input){.kind = INPUT_REPORT, .server = (int)server_index(v), .event = event});
}

void server_report_copy(struct server *v, char *why)
{
    free(v->copy_error);
    v->copy_error = why;
    deliver(v->of,
            (struct lifecycle_input){.kind = INPUT_COPY_DONE, .server = (int)server_index(v), .has_failed = why});
}

void jobs_take_disks(struct supervisor *s, const struct disk_facts *disks)
{
    deliver(s, (struct lifecycle_input){.kind = INPUT_DISKS, .disks = disks});
}

/* --- supervisor.h --- */

const struct op *supervisor_act_for(struct supervisor *s, const struct op *o)
{
    const struct op *former = s->acting;
    s->acting = o;
    return former;
}

void supervisor_end(struct supervisor *s, const char *why)
{
    if (s->ending) return;
    fprintf(stderr, "the supervisor exits: %s\n", why);
    s->ending = true;
    s->end_why = why;
    SEND_EVENT(s, TRACE_DOWN, clock_us(), NO_SERVER, (why, why));

    /* If the folder will be deleted, the servers need not write their data. */
    const enum supervise_event signal = supervisor_deletes_folder(s) ? SUPERVISE_KILL : SUPERVISE_STOP;
    deliver(s, (struct lifecycle_input){.kind = INPUT_END, .event = signal, .command = s->acting});
    kdc_stop(s);
}

void supervisor_end_iteration_soon(struct supervisor *s)
{
    event_active(s->iteration_end, EV_TIMEOUT, 0);
}
