/* The simulator of the supervisor's core (launcher/supervisor/core/lifecycle.h): one run with one seed, in virtual
 * time.
 *
 * model.c simulates the processes, the disks and the elections, and executes the outputs of the core. commands.c
 * submits the jobs of random commands. rules.c judges the outputs, and reads no field of the core. */
#ifndef SIM_SUPERVISOR_MODEL_H
#define SIM_SUPERVISOR_MODEL_H

#include "base/rnd.h"
#include "launcher/supervisor/core/lifecycle.h"

enum { SERVERS_MOST = 7, COMMANDS_MOST = 24, JOBS_MOST = SERVERS_MOST + 2 };
enum { MS = 1000, SECOND = 1000 * MS };

/* All times are 0 if the event is not due. */
struct model_server {
    bool has_process;
    int64_t process; /* the number of its last process */
    bool is_ready, is_paused;
    bool is_exiting; /* it has received a signal, or has announced its exit */
    int64_t ready_us, exit_us;

    int64_t zxid;         /* of its disk; 0: empty */
    bool has_lost_writes; /* of which no copy exists */
    bool is_removed;
    bool is_copied; /* a copy is in progress */
    int64_t copy_us;
};

/* The effect of a job's work on the disks. */
enum model_work { WORK_KEEPS, WORK_DELETES, WORK_RESETS, WORK_REMOVES };

struct model_job {
    struct job job;   /* first, so that the core's pointer leads to this struct */
    struct job asked; /* the description before the core has seen it */
    enum model_work work;
    int64_t work_us;

    /* The record of rules.c. */
    bool is_submitted, has_begun, has_stopped, has_worked, has_succeeded, is_withdrawn, has_ended;
    int64_t processes[SERVERS_MOST]; /* at its begin */
};

/* A command submits its jobs one after the other. Only the first one can be a hold. */
struct model_command {
    const char *name;
    struct model_job jobs[JOBS_MOST];
    size_t n_jobs, next;
    int64_t next_us, leave_us;
    bool has_left;
    bool is_freed; /* the supervisor would have freed it */
};

struct model {
    uint64_t seed;
    struct rnd rnd;
    bool traces;
    int64_t now_us;
    const char *violation; /* the first one, or NULL */

    struct lifecycle core;
    struct lifecycle_update update;
    bool is_executing, is_ending;

    int n;
    struct quorum quorum;
    struct model_server servers[SERVERS_MOST];
    member_set serving; /* the leader and its followers; 0 without a leader */
    int leader;
    int64_t epoch, acknowledged;
    bool has_ledger, may_have_forked;
    int64_t calm_us;     /* no fault and no command begins after this time */
    int64_t ensemble_us; /* the next election, write or crash */

    struct model_command commands[COMMANDS_MOST];
    size_t n_commands;
};

#define model_each(i, m, set)                                                                                          \
    for (int i = 0; (i) < (m)->n; (i)++)                                                                               \
        if ((set) & member_bit(i))

/* --- model.c --- */

/* Runs the seed. Returns the violation, or NULL. */
const char *model_run(uint64_t seed, bool traces);
/* Gives an input to the core, and executes its outputs. */
void model_deliver(struct model *m, struct lifecycle_input input);
void model_trace(const struct model *m, const char *format, ...) __attribute__((format(printf, 2, 3)));

static inline bool model_chance(struct model *m, uint64_t percent)
{
    return rnd_below(&m->rnd, 100) < percent;
}

/* Returns a time in the future, at most this far. */
static inline int64_t model_within(struct model *m, int64_t most_us)
{
    return m->now_us + 1 + (int64_t)rnd_below(&m->rnd, (uint64_t)most_us);
}

/* --- commands.c --- */

void commands_invent(struct model *m);
/* Lets each command submit its next job or leave, if that is due. */
void commands_act(struct model *m);
void commands_take_result(struct model *m, struct model_job *job);

/* --- rules.c --- */

void rules_fail(struct model *m, const char *violation);
/* Judges an output before it is executed. */
void rules_judge(struct model *m, const struct lifecycle_output *out);
/* Judges the state in which no event is due any more. */
void rules_judge_rest(struct model *m);

#endif
