/* Random commands, which submit the same kinds of jobs as the supervisor's operations. They overlap, and their callers
 * leave at any time. */
#include "tests/sim/supervisor/model.h"

enum { TIMEOUT_US = 30 * SECOND };

/* --- the jobs of each command --- */

static member_set all_servers(const struct model *m)
{
    return member_bit(m->n) - 1;
}

static member_set some_servers(struct model *m)
{
    const member_set one = member_bit((int)rnd_below(&m->rnd, (uint64_t)m->n));
    return model_chance(m, 50) ? one : one | (rnd_next(&m->rnd) & all_servers(m));
}

static void add_job(struct model_command *c, struct job job, enum model_work work)
{
    job.command = c;
    c->jobs[c->n_jobs++] = (struct model_job){.job = job, .asked = job, .work = work};
}

static void add_start(struct model_command *c, struct start_request request)
{
    add_job(c, (struct job){.kind = JOB_START, .start = request}, WORK_KEEPS);
}

static void invent_signal(struct model *m, struct model_command *c)
{
    static const enum supervise_event signals[] = {SUPERVISE_KILL, SUPERVISE_KILL, SUPERVISE_STOP, SUPERVISE_PAUSE,
                                                   SUPERVISE_POWER_LOSS};
    const enum supervise_event signal = signals[rnd_below(&m->rnd, sizeof signals / sizeof *signals)];
    add_job(c, (struct job){.kind = JOB_SIGNAL, .servers = some_servers(m), .signal = signal}, WORK_KEEPS);
}

static void invent_start(struct model *m, struct model_command *c)
{
    add_start(c, (struct start_request){.start = some_servers(m)});
}

static void invent_heal(struct model *m, struct model_command *c)
{
    add_start(c, (struct start_request){.start = all_servers(m), .resume = all_servers(m)});
}

static void invent_restart(struct model *m, struct model_command *c)
{
    add_start(c, (struct start_request){.start = some_servers(m), .restarts = true, .gives_up_absent = true});
}

static void invent_lose_data(struct model *m, struct model_command *c)
{
    const member_set servers = some_servers(m);
    const struct start_request start = {.start = model_chance(m, 50) ? servers : 0, .policy = START_ACCEPT_LOSS};
    const struct job job = {
        .kind = JOB_CHANGE, .servers = servers, .scope = SCOPE_DATA, .signal = SUPERVISE_KILL, .start = start};
    add_job(c, job, WORK_DELETES);
}

static void invent_repair(struct model *m, struct model_command *c)
{
    const member_set servers = some_servers(m);
    add_job(c, (struct job){.kind = JOB_READ, .servers = some_servers(m)}, WORK_KEEPS);
    add_job(c, (struct job){.kind = JOB_CHANGE, .servers = servers, .signal = SUPERVISE_KILL, .start.start = servers},
            WORK_KEEPS);
}

static void invent_rolling(struct model *m, struct model_command *c)
{
    const member_set servers = some_servers(m);
    add_job(c, (struct job){.kind = JOB_HOLD, .scope = SCOPE_SETTINGS}, WORK_KEEPS);
    model_each(i, m, servers) {
        const struct job step = {.kind = JOB_CHANGE,
                                 .servers = member_bit(i),
                                 .signal = SUPERVISE_STOP,
                                 .copies_first = true,
                                 .start.start = member_bit(i),
                                 .starts_after_failure = true};
        add_job(c, step, WORK_KEEPS);
    }
}

/* The quorum of the model is fixed, so only an observer leaves. */
static void invent_remove(struct model *m, struct model_command *c)
{
    const member_set leaver = member_bit(m->n - 1) & ~m->quorum.voters;
    add_job(c, (struct job){.kind = JOB_HOLD, .servers = leaver, .scope = SCOPE_MEMBERS}, WORK_KEEPS);
    add_job(c, (struct job){.kind = JOB_COPY, .servers = leaver}, WORK_KEEPS);
    model_each(i, m, m->quorum.voters) {
        add_start(c, (struct start_request){.start = member_bit(i), .restarts = true, .policy = START_ACCEPT_LOSS});
    }

    const struct job last = {
        .kind = JOB_CHANGE, .servers = leaver, .signal = SUPERVISE_STOP, .copies_first = true, .removes = true};
    add_job(c, last, WORK_REMOVES);
}

static void invent_reset(struct model *m, struct model_command *c)
{
    add_job(c, (struct job){.kind = JOB_HOLD, .scope = SCOPE_CLUSTER}, WORK_KEEPS);
    if (model_chance(m, 30)) add_job(c, (struct job){.kind = JOB_COPY, .servers = all_servers(m)}, WORK_KEEPS);

    const struct job job = {.kind = JOB_CHANGE,
                            .servers = all_servers(m),
                            .scope = SCOPE_CLUSTER,
                            .signal = SUPERVISE_KILL,
                            .start = {.start = all_servers(m), .disks = DISKS_ALL_EQUAL}};
    add_job(c, job, WORK_RESETS);
}

void commands_invent(struct model *m)
{
    static const struct {
        const char *name;
        void (*invent)(struct model *m, struct model_command *c);
    } kinds[] = {{"heal", invent_heal},       {"signal", invent_signal},       {"signal", invent_signal},
                 {"start", invent_start},     {"start", invent_start},         {"restart", invent_restart},
                 {"repair", invent_repair},   {"lose-data", invent_lose_data}, {"lose-data", invent_lose_data},
                 {"rolling", invent_rolling}, {"remove", invent_remove},       {"reset", invent_reset}};

    /* The first command is the boot. A command without jobs is `down`. */
    m->n_commands = 2 + rnd_below(&m->rnd, COMMANDS_MOST - 1);
    for (size_t i = 0; i < m->n_commands; i++) {
        struct model_command *c = &m->commands[i];
        const size_t kind = i == 0 ? 0 : rnd_below(&m->rnd, sizeof kinds / sizeof *kinds);
        const bool is_down = i > 0 && model_chance(m, 2);
        c->name = is_down ? "down" : kinds[kind].name;
        if (!is_down) kinds[kind].invent(m, c);

        c->next_us = i == 0 ? m->now_us : model_within(m, m->calm_us);
        c->leave_us = c->next_us + (model_chance(m, 25) ? model_within(m, 200 * MS) : TIMEOUT_US);
    }
}

/* --- a command at work --- */

static void leave(struct model *m, struct model_command *c)
{
    model_trace(m, "%2d %-9s leaves", (int)(c - m->commands), c->name);
    c->has_left = true;
    c->next_us = c->leave_us = 0;
    for (struct model_job *j = c->jobs; j < c->jobs + c->next; j++) {
        if (j->has_ended) continue;
        j->is_withdrawn = true;
        model_deliver(m, (struct lifecycle_input){.kind = INPUT_WITHDRAWN, .job = &j->job});
    }
}

static void take_next_step(struct model *m, struct model_command *c)
{
    const struct model_job *hold = c->next == 1 && c->jobs[0].asked.kind == JOB_HOLD ? &c->jobs[0] : NULL;
    c->next_us = 0;
    if (hold && !hold->has_begun) {
        c->next_us = model_within(m, m->now_us > m->calm_us ? SECOND : 100 * MS);
    } else if (c->next < c->n_jobs) {
        struct model_job *j = &c->jobs[c->next++];
        j->is_submitted = true;
        if (j->asked.kind == JOB_HOLD) c->next_us = model_within(m, MS);
        model_deliver(m, (struct lifecycle_input){.kind = INPUT_JOB, .job = &j->job});
    } else {
        const bool ends_cluster = c->n_jobs == 0 && !m->is_ending;
        m->is_ending |= ends_cluster;
        if (ends_cluster)
            model_deliver(m, (struct lifecycle_input){.kind = INPUT_END, .event = SUPERVISE_STOP, .command = c});
        leave(m, c);
    }
}

void commands_act(struct model *m)
{
    for (struct model_command *c = m->commands; c < m->commands + m->n_commands; c++) {
        if (c->next_us && c->next_us <= m->now_us) take_next_step(m, c);
        if (c->leave_us && c->leave_us <= m->now_us) leave(m, c);
    }
}

void commands_take_result(struct model *m, struct model_job *job)
{
    struct model_command *c = (struct model_command *)job->asked.command;
    if (c->has_left) return;

    if (job->job.result == JOB_DONE)
        c->next_us = model_within(m, 100 * MS);
    else
        c->leave_us = m->now_us;
}
