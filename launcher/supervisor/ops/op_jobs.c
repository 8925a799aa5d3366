/* Submits the jobs of operations, and turns their ends into results. */
#include "launcher/supervisor/ops/op_jobs.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/supervisor/losses/start_order.h"

/* Takes ownership of why. */
static void fail(struct op *o, char *why)
{
    o->has_failed = true;
    if (o->error) {
        free(why);
        return;
    }
    o->error = why;
    o->exit_code = EXIT_FAILED;
}

static bool is_of_servers(enum job_scope scope)
{
    return scope == SCOPE_SERVERS || scope == SCOPE_DATA;
}

/* --- holds --- */

/* The operation clears its pointer before it withdraws a hold. Any other end is an interruption. */
static void end_hold(void *arg, const struct job *job, char *why)
{
    struct op *o = arg;
    free(why);
    if (job == o->turn) o->turn = NULL;
    if (job != o->hold) return;

    o->hold = NULL;
    if (o->phase != PHASE_WAITING) return; /* its work is complete */
    fail(o, xstrdup(o->supervisor->ending ? "the cluster is stopping" : "`reset` has interrupted the command"));
}

/* Submits a hold, and then ends the previous one, so that no other command comes in between. */
static void replace_hold(struct op *o, struct job **slot, struct job description)
{
    struct job *former = *slot;
    *slot = job_new(o->supervisor, description, NULL, end_hold, o);
    job_submit(*slot);
    if (former) job_withdraw(former);
}

bool op_claim(struct op *o, member_set servers, enum job_scope scope)
{
    const struct job hold = {.kind = JOB_HOLD, .command = o, .servers = servers, .scope = scope};
    if (lifecycle_blocker(&o->supervisor->lifecycle, &hold)) {
        o->has_new_turn = true;
        replace_hold(o, &o->turn, hold);
        return false;
    }
    if (!is_of_servers(scope)) replace_hold(o, &o->hold, hold);
    return true;
}

void op_begin_again(struct op *o)
{
    o->phase = PHASE_AWAITING_OWNER;
    supervisor_end_iteration_soon(o->supervisor);
}

bool start_must_wait(const struct supervisor *s, const struct op *o, member_set servers)
{
    return lifecycle_blocker(&s->lifecycle, &(struct job){.kind = JOB_START, .command = o, .servers = servers}) != NULL;
}

bool op_awaits_owner(const struct op *o)
{
    return o->turn && o->turn->phase == JOB_WAITS;
}

/* --- jobs --- */

static void end_job(void *arg, const struct job *job, char *why)
{
    struct op *o = arg;
    o->n_jobs--;
    if (o->phase != PHASE_WAITING && o->phase != PHASE_AWAITING_OWNER) {
        if (why) op_record_failure(o, why);
        free(why);
        return;
    }

    const bool lacks_start = o->supervisor->ending && (job->start.start || job->start.resume);
    if (why)
        fail(o, why);
    else if (lacks_start && job->kind == JOB_CHANGE && job->result == JOB_DONE)
        fail(o, xstrdup("the change was made, but no server was started, because the cluster is stopping"));
    else if (lacks_start || job->result == JOB_CANCELLED)
        fail(o, xstrdup("the cluster is stopping"));
}

void op_submit(struct op *o, struct job description, const struct job_steps *steps)
{
    description.command = o;
    o->n_jobs++;
    job_submit(job_new(o->supervisor, description, steps, end_job, o));
}

void op_submit_start(struct op *o, struct start_request request)
{
    op_submit(o, (struct job){.kind = JOB_START, .start = request}, NULL);
}

void op_withdraw(struct op *o)
{
    o->hold = o->turn = NULL;
    list_each_safe(link, &o->supervisor->lifecycle.jobs) {
        if (job_at(link)->command == o) job_withdraw(job_at(link));
    }
}

/* --- the owner --- */

/* The caller frees the text. wanted: the servers that the waiting job needs. */
static char *owner_text(const struct supervisor *s, const struct job *owner, member_set wanted)
{
    static const char *const activities[] = {[SCOPE_SETTINGS] = "restarting servers",
                                             [SCOPE_MEMBERS] = "changing the ensemble",
                                             [SCOPE_CLUSTER] = "replacing the data"};
    const struct op *command = owner->command;
    const member_set shared = job_claim(owner) & wanted;
    char *names = servers_text(s, shared ? shared : job_claim(owner)), *text;
    if (!command) {
        text = xasprintf("the files of %s are still being checked", names);
    } else {
        const char *line = command->line && *command->line ? command->line : command->name;
        const char *activity = owner->kind == JOB_CHANGE ? "changing" : "using";
        text = is_of_servers(owner->scope) ? xasprintf("`%s` is still %s %s", line, activity, names)
                                           : xasprintf("`%s` is still %s", line, activities[owner->scope]);
    }
    free(names);
    return text;
}

char *op_owner_text(const struct op *o)
{
    /* At the end of the cluster, only the jobs that must complete are left, and `down` waits for them. */
    const struct supervisor *s = o->supervisor;
    list_each(link, &s->lifecycle.jobs) {
        const struct job *job = job_at(link);
        if (s->ending && job->command != o) return owner_text(s, job, job->servers);

        const bool waits = job->command == o && job->phase == JOB_WAITS;
        const struct job *owner = waits ? lifecycle_blocker(&s->lifecycle, job) : NULL;
        if (owner) return owner_text(s, owner, job_claim(job));
    }
    return NULL;
}
