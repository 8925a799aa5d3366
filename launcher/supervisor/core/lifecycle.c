/* The step function of the supervisor's core, and the life of a job. */
#include <assert.h>

#include "launcher/supervisor/core/lifecycle_private.h"

/* --- ownership --- */

member_set job_claim(const struct job *job)
{
    if (job->kind == JOB_SIGNAL) return 0;
    return job->scope == SCOPE_CLUSTER ? ~(member_set)0 : job->servers | job->start.start;
}

static bool is_reset(const struct job *job)
{
    return job->kind == JOB_CHANGE && job->scope == SCOPE_CLUSTER && job->phase != JOB_WAITS;
}

static bool scopes_conflict(enum job_scope a, enum job_scope b)
{
    if (a == SCOPE_DATA || b == SCOPE_DATA) return a == SCOPE_MEMBERS || b == SCOPE_MEMBERS;
    return a != SCOPE_SERVERS && b != SCOPE_SERVERS;
}

static bool blocks(const struct job *owner, const struct job *job)
{
    if (owner == job || owner->phase == JOB_WAITS) return false;

    /* A hold changes no file, and its command may need the result of a reading. */
    const bool is_own = job->command && owner->command == job->command;
    if (owner->kind == JOB_HOLD && (is_own || job->kind == JOB_READ)) return false;

    if (is_reset(owner)) return job->kind != JOB_SIGNAL;

    return scopes_conflict(owner->scope, job->scope) || (job_claim(owner) & job_claim(job));
}

const struct job *lifecycle_blocker(const struct lifecycle *l, const struct job *job)
{
    list_each(link, &l->jobs) {
        if (blocks(job_at(link), job)) return job_at(link);
    }
    return NULL;
}

member_set lifecycle_in_use(const struct lifecycle *l)
{
    member_set used = 0;
    list_each(link, &l->jobs) {
        const struct job *job = job_at(link);
        if (job->phase == JOB_STOPS || job->phase == JOB_COPIES || job->phase == JOB_WORKS) used |= job->servers;
    }
    return used;
}

bool lifecycle_is_changing(const struct lifecycle *l)
{
    list_each(link, &l->jobs) {
        if (job_at(link)->kind == JOB_CHANGE && job_at(link)->phase == JOB_WORKS) return true;
    }
    return false;
}

/* --- the end of a job --- */

/* server: the one whose copy has failed, or -1. */
static void end_job(struct lifecycle_call *c, struct job *job, enum job_result result, int server)
{
    if (job->phase == JOB_COPIES) lifecycle_abort_copies(c, job->servers & ~lifecycle_alive(c->core));
    list_remove(&job->link);
    job->phase = JOB_HAS_ENDED;
    job->result = result;
    lifecycle_emit(
        c, (struct lifecycle_output){.kind = OUTPUT_RESULT, .command = job->command, .job = job, .server = server});
}

static void withdraw(struct lifecycle_call *c, struct job *job)
{
    if (job->must_complete || job->phase == JOB_HAS_ENDED) return;

    if (job->phase == JOB_WORKS)
        lifecycle_emit(c, (struct lifecycle_output){.kind = OUTPUT_ABORT_WORK, .command = job->command, .job = job});
    end_job(c, job, JOB_CANCELLED, -1);
}

/* --- the phases of a job --- */

/* Returns true if the job has begun. */
static bool begin_job(struct lifecycle_call *c, struct job *job)
{
    struct lifecycle *l = c->core;
    if (l->is_ending && job->kind != JOB_SIGNAL) {
        withdraw(c, job);
        return false;
    }

    const struct job *owner = lifecycle_blocker(l, job);
    if (owner && job->start.disks == DISKS_JUST_READ) job->start.disks = DISKS_TO_READ;
    if (owner && job->scope == SCOPE_CLUSTER && owner->scope == SCOPE_SETTINGS) withdraw(c, (struct job *)owner);
    if (owner) return false;

    lifecycle_emit(c, (struct lifecycle_output){.kind = OUTPUT_BEGIN, .command = job->command, .job = job});
    return true;
}

static void begin_request(struct lifecycle *l, struct job *job)
{
    job->phase = JOB_REQUESTS;
    if (job->start.disks == DISKS_TO_READ) l->has_disks = false;
    if (job->start.disks == DISKS_ALL_EQUAL && job->result == JOB_DONE) {
        l->disks = (struct disk_facts){.source = ENDS_EQUAL};
        l->has_disks = true;
    }
}

static void begin_work(struct lifecycle_call *c, struct job *job)
{
    if (job->kind == JOB_CHANGE) {
        assert(!(job->servers & (lifecycle_alive(c->core) | c->core->copying)));
        job->must_complete = true;
    }
    job->phase = JOB_WORKS;
    lifecycle_emit(c, (struct lifecycle_output){.kind = OUTPUT_WORK, .command = job->command, .job = job});
}

static void enter_first_phase(struct lifecycle_call *c, struct job *job)
{
    struct lifecycle *l = c->core;
    switch (job->kind) {
    case JOB_SIGNAL:
        indexes_each(i, job->servers) lifecycle_move(c, i, job->signal, job->command);
        end_job(c, job, JOB_DONE, -1);
        break;
    case JOB_START: begin_request(l, job); break;
    case JOB_READ: begin_work(c, job); break;
    case JOB_COPY: job->phase = JOB_COPIES; break;
    case JOB_CHANGE:
        /* A state that refuses the signal has no process, or one that is already exiting. */
        assert(job->signal == SUPERVISE_STOP || job->signal == SUPERVISE_KILL);
        job->phase = JOB_STOPS;
        job->must_complete = (job->servers & lifecycle_alive(l)) != 0;
        indexes_each(i, job->servers) {
            lifecycle_move(c, i, job->signal, job->command);
            lifecycle_expect_exit(c, i, job->command);
        }
        break;
    case JOB_HOLD: job->phase = JOB_HOLDS; break;
    }
}

/* Takes the next step of a job, if it can. */
static void advance(struct lifecycle_call *c, struct job *job)
{
    struct lifecycle *l = c->core;
    if (job->phase == JOB_WAITS) {
        if (begin_job(c, job)) enter_first_phase(c, job);
        return;
    }

    if (job->phase == JOB_STOPS && !(job->servers & lifecycle_alive(l))) job->phase = JOB_COPIES;
    if (job->phase == JOB_COPIES) {
        const bool copies = job->kind == JOB_COPY || job->copies_first;
        if (copies && lifecycle_copy(c, job->servers & ~lifecycle_alive(l), job->command)) return;

        l->copied &= ~job->servers;
        if (job->kind == JOB_COPY)
            end_job(c, job, JOB_DONE, -1);
        else
            begin_work(c, job);
    }
    if (job->phase == JOB_REQUESTS && (l->is_ending || starts_request(c, job))) end_job(c, job, job->result, -1);
}

/* --- inputs --- */

static void take_work(struct lifecycle_call *c, struct job *job, bool has_failed)
{
    struct lifecycle *l = c->core;
    assert(job->phase == JOB_WORKS);
    job->result = has_failed ? JOB_FAILED : JOB_DONE;
    if (job->kind == JOB_CHANGE) l->has_disks = false;

    if (job->removes) {
        l->removed |= job->servers;
        indexes_each(i, job->servers & lifecycle_in_state(l, SERVER_CRASHED)) {
            l->servers[i].state = SERVER_DOWN;
            lifecycle_emit(c, (struct lifecycle_output){
                                  .kind = OUTPUT_STATE, .command = job->command, .server = i, .state = SERVER_DOWN});
        }
    }

    const bool has_request = job->start.start && (!has_failed || job->starts_after_failure);
    if (has_request)
        begin_request(l, job);
    else
        end_job(c, job, job->result, -1);
}

static void take_copy(struct lifecycle_call *c, int server, bool has_failed)
{
    /* The failure of an earlier copy in the same list of outputs can have aborted this one. */
    struct lifecycle *l = c->core;
    if (!(l->copying & member_bit(server))) return;
    l->copying &= ~member_bit(server);
    if (!has_failed) {
        l->copied |= member_bit(server);
        return;
    }

    if (l->servers[server].state == SERVER_DEFERRED) {
        starts_refuse(c, server, NOTICE_NO_COPY, 0);
        return;
    }
    list_each_safe(link, &l->jobs) {
        struct job *job = job_at(link);
        if (job->phase == JOB_COPIES && (job->servers & member_bit(server))) end_job(c, job, JOB_NO_COPY, server);
    }
}

static void take_end(struct lifecycle_call *c, enum supervise_event signal, const void *command)
{
    struct lifecycle *l = c->core;
    l->is_ending = true;
    list_each_safe(link, &l->jobs) withdraw(c, job_at(link));
    for (int i = 0; i < MEMBERS_MAX; i++) {
        lifecycle_move(c, i, signal, command);
        lifecycle_expect_exit(c, i, command);
    }
}

static void take_time(struct lifecycle_call *c)
{
    /* A new leader adds transactions to the disks, and can turn further writes into lost ones. */
    struct lifecycle *l = c->core;
    if (c->ensemble->term != l->term) l->copied = 0;
    if (c->ensemble->is_led && l->disks.source == ENDS_READ) l->has_disks = false;
    l->term = c->ensemble->term;

    const size_t before = c->update->n;
    lifecycle_check_deadlines(c);
    for (struct list *link = l->jobs.next; c->update->n == before && link != &l->jobs;) {
        struct job *job = job_at(link);
        link = link->next;
        advance(c, job);
    }
    if (c->update->n == before) starts_decide(c);
}

/* --- public functions --- */

void lifecycle_init(struct lifecycle *l)
{
    *l = (struct lifecycle){0};
    list_init(&l->jobs);
}

void lifecycle_step(struct lifecycle *l, const struct lifecycle_input *in, struct lifecycle_update *u)
{
    struct lifecycle_call c = {.core = l, .update = u, .now_us = in->now_us, .ensemble = in->ensemble};
    switch (in->kind) {
    case INPUT_JOB:
        assert(in->job->phase == JOB_WAITS && in->job->result == JOB_DONE);
        list_append(&l->jobs, &in->job->link);
        break;
    case INPUT_WITHDRAWN: withdraw(&c, in->job); break;
    case INPUT_REPORT: lifecycle_move(&c, in->server, in->event, NULL); break;
    case INPUT_WORK_DONE: take_work(&c, in->job, in->has_failed); break;
    case INPUT_COPY_DONE: take_copy(&c, in->server, in->has_failed); break;
    case INPUT_DISKS:
        l->disks = *in->disks;
        l->has_disks = true;
        break;
    case INPUT_END: take_end(&c, in->event, in->command); break;
    case INPUT_TIME: take_time(&c); break;
    }
}

bool lifecycle_is_resetting(const struct lifecycle *l)
{
    list_each(link, &l->jobs) {
        if (is_reset(job_at(link))) return true;
    }
    return false;
}

bool lifecycle_mentions(const struct lifecycle *l, const void *command)
{
    list_each(link, &l->jobs) {
        if (job_at(link)->command == command) return true;
    }

    const member_set starting =
        lifecycle_in_state(l, SERVER_DEFERRED) | lifecycle_in_state(l, SERVER_RESTARTING) | l->resuming;
    for (int i = 0; i < MEMBERS_MAX; i++) {
        const struct lifecycle_server *v = &l->servers[i];
        if ((starting & member_bit(i)) && v->starter == command) return true;
        if (v->deadline_us && v->stopper == command) return true;
    }
    return false;
}

bool lifecycle_is_busy(const struct lifecycle *l)
{
    const member_set starting = lifecycle_in_state(l, SERVER_DEFERRED) | lifecycle_in_state(l, SERVER_RESTARTING);
    return !list_empty(&l->jobs) || starting || l->resuming || lifecycle_deadline(l);
}

bool lifecycle_has_ended(const struct lifecycle *l)
{
    return l->is_ending && list_empty(&l->jobs) && !lifecycle_alive(l);
}
