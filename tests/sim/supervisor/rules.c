/* The checkers. They use the commands' own descriptions of their jobs, the outputs, and the simulated processes and
 * disks. The numbers are those of the rules in launcher/supervisor/core/lifecycle.h. */
#include "tests/sim/supervisor/model.h"

#define jobs_each(j, m)                                                                                                \
    for (struct model_command *c = (m)->commands; c < (m)->commands + (m)->n_commands; c++)                            \
        for (struct model_job *j = c->jobs; (j) < c->jobs + c->n_jobs; (j)++)

void rules_fail(struct model *m, const char *violation)
{
    model_trace(m, "VIOLATION: %s", violation);
    if (!m->violation) m->violation = violation;
}

static void require(struct model *m, bool holds, const char *violation)
{
    if (!holds) rules_fail(m, violation);
}

static bool is_active(const struct model_job *j)
{
    return j->has_begun && !j->has_ended;
}

/* --- rule 1: one owner --- */

static member_set touched_by(const struct model *m, const struct job *job)
{
    return job->scope == SCOPE_CLUSTER ? member_bit(m->n) - 1 : job->servers | job->start.start;
}

static void judge_begin(struct model *m, struct model_job *job)
{
    const struct job *mine = &job->asked;
    jobs_each(j, m) {
        const struct job *theirs = &j->asked;
        if (!is_active(j) || mine->kind == JOB_SIGNAL) continue;
        if (theirs->kind == JOB_HOLD && (theirs->command == mine->command || mine->kind == JOB_READ)) continue;

        require(m, mine->scope < SCOPE_SETTINGS || theirs->scope < SCOPE_SETTINGS,
                "rule 1: two commands change the whole ensemble at once");
        const bool deletes = job->work == WORK_DELETES || j->work == WORK_DELETES;
        require(m, !deletes || (mine->scope != SCOPE_MEMBERS && theirs->scope != SCOPE_MEMBERS),
                "rule 1: data are deleted during a change of the members");
        require(m, !(touched_by(m, mine) & touched_by(m, theirs)),
                "rule 1: a job begins on a server that has an owner");
    }

    job->has_begun = true;
    for (int i = 0; i < m->n; i++) job->processes[i] = m->servers[i].process;
}

/* --- rule 2: no file changes while its process lives --- */

static void judge_work(struct model *m, struct model_job *job)
{
    require(m, is_active(job) && !job->has_worked, "a job works twice, or outside its life");
    job->has_worked = true;
    if (job->asked.kind != JOB_CHANGE) return;

    model_each(i, m, job->asked.servers) {
        const struct model_server *v = &m->servers[i];
        require(m, !v->has_process, "rule 2: files change while their process lives");
        require(m, v->process == job->processes[i], "rule 2: a job acts at the exit of a later process");
        require(m, !v->is_copied, "rule 2: files change while they are copied");
    }
}

static void judge_signal(struct model *m, const struct lifecycle_output *out)
{
    require(m, m->servers[out->server].has_process, "a server without a process gets a signal");
    jobs_each(j, m) {
        const bool is_its_own = j->asked.command == out->command && (j->asked.servers & member_bit(out->server));
        if (is_active(j) && is_its_own && j->asked.kind == JOB_CHANGE) j->has_stopped = true;
    }
}

/* --- starts --- */

/* Returns the last job of the command that has requested the start of the server, or NULL. */
static const struct model_job *request_for(const struct model_command *c, int server)
{
    const struct model_job *found = NULL;
    for (size_t i = 0; c && i < c->n_jobs; i++) {
        const struct model_job *j = &c->jobs[i];
        if (j->has_begun && ((j->asked.start.start | j->asked.start.resume) & member_bit(server))) found = j;
    }
    return found;
}

/* A start that must keep the data gives no quorum to voters that lack an acknowledged write, while a disk has it. */
static void judge_vote(struct model *m, int server, const struct model_job *request)
{
    const bool keeps_data = request->asked.start.policy == START_KEEP_DATA && !request->asked.start.gives_up_absent;
    if (!keeps_data || m->serving) return;

    member_set complete = 0, running = 0;
    model_each(i, m, m->quorum.voters) {
        const struct model_server *v = &m->servers[i];
        if (v->zxid >= m->acknowledged) complete |= member_bit(i);
        if (v->has_process && !v->is_paused && !v->is_exiting) running |= member_bit(i);
    }
    const bool could_outvote = is_quorum(&m->quorum, running & ~complete);
    const bool can_outvote = is_quorum(&m->quorum, (running | member_bit(server)) & ~complete);
    require(m, !complete || could_outvote || !can_outvote, "a start that must keep the data outvotes them");
}

static void judge_start(struct model *m, const struct lifecycle_output *out)
{
    const struct model_job *request = request_for(out->command, out->server);
    require(m, request != NULL, "a start does not name the command that has requested it");
    if (request) judge_vote(m, out->server, request);
    if (out->kind != OUTPUT_SPAWN) return;

    const struct model_server *v = &m->servers[out->server];
    require(m, !v->has_process, "a server gets a second process");
    require(m, !v->is_removed, "a removed server starts");
    require(m, !m->is_ending, "a server starts after `down`");
    require(m, !v->is_copied && !v->has_lost_writes, "a server starts before its lost writes have a copy");
    jobs_each(j, m) {
        const bool uses_files = j->asked.kind == JOB_CHANGE || j->asked.kind == JOB_READ;
        const bool is_in_use = is_active(j) && uses_files && (j->asked.servers & member_bit(out->server));
        require(m, !is_in_use, "rule 1: a server starts while a job uses its files");
    }
}

/* --- rules 3 and 4: no job is left half done, and a result follows its effect --- */

static void judge_result(struct model *m, struct model_job *job)
{
    const struct job *asked = &job->asked;
    const enum job_result result = job->job.result;
    require(m, job->is_submitted && !job->has_ended, "a job has two results");
    require(m, !job->work_us, "rule 4: a job ends during its work");
    job->has_ended = true;

    const bool may_cancel = job->is_withdrawn || m->is_ending || asked->scope == SCOPE_SETTINGS;
    require(m, result != JOB_CANCELLED || may_cancel, "rule 3: a job is cancelled although its caller waits");
    if (asked->kind != JOB_CHANGE) return;

    require(m, result != JOB_CANCELLED || !(job->has_stopped || job->has_worked), "rule 3: a job is left half done");
    require(m, (result == JOB_DONE) == job->has_succeeded, "rule 4: the result differs from the effect");
    require(m, result != JOB_NO_COPY || !job->has_worked, "rule 4: the result denies the work");

    const bool must_start = result == JOB_DONE || (result == JOB_FAILED && asked->starts_after_failure);
    model_each(i, m, must_start && !m->is_ending ? asked->start.start & ~job->job.started : 0) {
        require(m, m->servers[i].is_removed, "rule 3: a job does not start its servers again");
    }
}

/* --- public functions --- */

void rules_judge(struct model *m, const struct lifecycle_output *out)
{
    const struct model_command *command = out->command;
    require(m, !command || !command->is_freed, "an output names a command that has been freed");

    struct model_job *job = (struct model_job *)out->job;
    const bool resumes = out->kind == OUTPUT_SIGNAL && out->action == ACTION_CONT;
    if (out->kind == OUTPUT_BEGIN) judge_begin(m, job);
    if (out->kind == OUTPUT_WORK) judge_work(m, job);
    if (out->kind == OUTPUT_ABORT_WORK) require(m, job->asked.kind == JOB_READ, "rule 3: a change is aborted");
    if (out->kind == OUTPUT_SIGNAL) judge_signal(m, out);
    if (out->kind == OUTPUT_SPAWN || resumes) judge_start(m, out);
    if (out->kind == OUTPUT_RESULT) judge_result(m, job);
}

void rules_judge_rest(struct model *m)
{
    jobs_each(j, m) require(m, !j->is_submitted || j->has_ended, "rule 5: a job never ends");
    for (const struct model_command *c = m->commands; c < m->commands + m->n_commands; c++)
        require(m, c->is_freed, "rule 5: a requested start is neither made nor refused");

    for (int i = 0; i < m->n; i++) {
        const struct model_server *v = &m->servers[i];
        require(m, !v->has_process || !(v->is_exiting || m->is_ending), "rule 5: a process that must exit remains");
    }
    require(m, lifecycle_has_ended(&m->core) == m->is_ending, "the supervisor exits too early or never");
}
