/* Connects the supervisor's core (core/lifecycle.h) with the system: delivers its inputs, and executes its outputs.
 *
 * Operations use op_submit() and op_claim() of ops/op_jobs.h, which build on this file. */
#ifndef LAUNCHER_JOBS_H
#define LAUNCHER_JOBS_H

#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/runner.h"

/* The steps of a job outside the core. Each may be NULL. The work consists of `act`, `run` and `take`, in this order,
 * and ends at the first failure. A failure sets *why. */
struct job_steps {
    /* Called when the job no longer waits for an owner, before its signals. */
    void (*begin)(void *arg);
    /* Runs in the event loop: for quick work, and for work that changes the supervisor's own state. */
    bool (*act)(void *arg, char **why);
    /* Runs in a child process (runner.h). */
    runner_function *run;
    /* Receives the result of `run` in the event loop. */
    bool (*take)(void *arg, const json_t *result, char **why);
};

/* Receives the end of a job, and owns `why`, which is NULL unless the job has failed. The job is freed afterwards. */
typedef void job_callback(void *arg, const struct job *job, char *why);

/* Returns a new job for job_submit(). steps may be NULL. */
struct job *job_new(struct supervisor *s, struct job description, const struct job_steps *steps, job_callback *end,
                    void *arg);
/* Submits the job, and executes all that is possible now. So the job may end during the call. */
void job_submit(struct job *job);
/* Cancels the job, unless it must complete. A cancelled job ends during the call. */
void job_withdraw(struct job *job);

/* Sends a signal for the supervisor itself, if the state of the server allows it. */
void server_signal(struct server *v, enum supervise_event signal);
/* Reports what has happened to the process of a server. */
void server_report(struct server *v, enum supervise_event event);
/* Answers OUTPUT_COPY. why: NULL, or the reason of a failure, which the function frees. */
void server_report_copy(struct server *v, char *why);
/* Delivers fresh facts about the disks. */
void jobs_take_disks(struct supervisor *s, const struct disk_facts *disks);

void jobs_open(struct supervisor *s);
/* Advances the jobs and the pending starts. */
void jobs_end_iteration(struct supervisor *s);

#endif
