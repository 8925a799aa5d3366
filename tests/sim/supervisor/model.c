/* Simulates what surrounds the supervisor's core: processes that exit late or crash, slow and failing work on disks,
 * and an ensemble that elects the best of its running servers. */
#include "tests/sim/supervisor/model.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "wire/proto.h"

/* A run that exceeds one of these limits does not end. */
enum { EVENTS_MOST = 100000, STEPS_MOST = 1000 };

void model_trace(const struct model *m, const char *format, ...)
{
    if (!m->traces) return;

    va_list args;
    va_start(args, format);
    printf("%10.3f ms  ", (double)m->now_us / (double)MS);
    vprintf(format, args);
    printf("\n");
    va_end(args);
}

/* --- the ensemble --- */

static member_set able_servers(const struct model *m)
{
    member_set able = 0;
    for (int i = 0; i < m->n; i++) {
        const struct model_server *v = &m->servers[i];
        if (v->has_process && v->is_ready && !v->is_paused && !v->is_exiting) able |= member_bit(i);
    }
    return able;
}

static void check_leader(struct model *m)
{
    m->serving &= able_servers(m);
    if (!(m->serving & member_bit(m->leader)) || !is_quorum(&m->quorum, m->serving)) m->serving = 0;
}

/* A write reaches a quorum, and perhaps further followers. */
static void commit_write(struct model *m)
{
    m->acknowledged = m->servers[m->leader].zxid + 1;
    member_set stored = member_bit(m->leader);
    model_each(i, m, m->serving) {
        if (!is_quorum(&m->quorum, stored) || model_chance(m, 50)) stored |= member_bit(i);
    }
    model_each(i, m, stored) m->servers[i].zxid = m->acknowledged;
}

static void elect(struct model *m, member_set electors)
{
    m->leader = -1;
    model_each(i, m, electors & m->quorum.voters) {
        if (m->leader < 0 || m->servers[i].zxid >= m->servers[m->leader].zxid) m->leader = i;
    }

    for (int i = 0; i < m->n; i++) {
        struct model_server *v = &m->servers[i];
        const bool has_lost = m->servers[m->leader].zxid < m->acknowledged && v->zxid >= m->acknowledged;
        m->may_have_forked |= has_lost;
        v->has_lost_writes |= has_lost && !v->has_process;
    }
    m->serving = electors;
    m->servers[m->leader].zxid = zxid_make(++m->epoch, 0);
    model_each(i, m, electors) m->servers[i].zxid = m->servers[m->leader].zxid;
    commit_write(m);
    model_trace(m, "server %d leads %#" PRIx64, m->leader, electors);
}

static void report(struct model *m, int server, enum supervise_event event)
{
    model_deliver(m, (struct lifecycle_input){.kind = INPUT_REPORT, .server = server, .event = event});
}

/* A server ends by itself. It may announce that first, and then take long. */
static void crash(struct model *m, int server)
{
    struct model_server *v = &m->servers[server];
    if (!v->has_process || v->is_exiting || v->is_paused) return;

    model_trace(m, "server %d ends by itself", server);
    const bool is_announced = model_chance(m, 50);
    v->exit_us = model_within(m, is_announced ? 300 * MS : 1);
    v->is_exiting = is_announced;
    check_leader(m);
    if (is_announced) report(m, server, model_chance(m, 50) ? SUPERVISE_QUITS : SUPERVISE_DYING);
}

static void ensemble_act(struct model *m)
{
    const member_set able = able_servers(m);
    const bool is_calm = m->now_us > m->calm_us;
    if (!is_calm && model_chance(m, 5)) {
        crash(m, (int)rnd_below(&m->rnd, (uint64_t)m->n));
    } else if (!m->serving && is_quorum(&m->quorum, able)) {
        elect(m, able);
    } else if (m->serving) {
        model_each(i, m, able & ~m->serving) m->servers[i].zxid = m->servers[m->leader].zxid;
        m->serving = able;
        commit_write(m);
    }
    m->ensemble_us = is_calm ? 0 : model_within(m, 150 * MS);
}

/* --- the outputs of the core --- */

static void spawn_server(struct model *m, int server)
{
    struct model_server *v = &m->servers[server];
    if (model_chance(m, 3)) {
        report(m, server, SUPERVISE_EXITED);
        return;
    }
    v->has_process = true;
    v->has_lost_writes = false;
    v->process++;
    v->ready_us = model_within(m, 60 * MS);
}

static void signal_server(struct model *m, int server, enum supervise_action action)
{
    struct model_server *v = &m->servers[server];
    v->is_paused = action == ACTION_STOP;
    if (action != ACTION_STOP && action != ACTION_CONT) {
        /* Only SIGKILL ends a server that hangs, and even that can take long. */
        const bool hangs = action != ACTION_KILL && model_chance(m, 10);
        v->is_exiting = true;
        if (!hangs && !v->exit_us) v->exit_us = model_within(m, model_chance(m, 20) ? 400 * MS : 3 * MS);
    }
    check_leader(m);
}

static bool is_being_changed(const struct model *m, int server)
{
    for (const struct model_command *c = m->commands; c < m->commands + m->n_commands; c++)
        for (const struct model_job *j = c->jobs; j < c->jobs + c->n_jobs; j++)
            if (j->work_us && j->asked.kind == JOB_CHANGE && (j->asked.servers & member_bit(server))) return true;
    return false;
}

/* A disk looks empty during a change, as in a salvage. */
static void read_disks(struct model *m, bool with_ends)
{
    const bool is_united = m->serving == member_bit(m->n) - 1;
    struct disk_facts disks = {.source = is_united ? ENDS_EQUAL : ENDS_SKIPPED};
    if (with_ends) disks.source = ENDS_READ;
    if (m->has_ledger) disks.acknowledged = m->acknowledged;

    model_each(i, m, with_ends ? m->quorum.voters : 0) {
        const int64_t zxid = is_being_changed(m, i) ? 0 : m->servers[i].zxid;
        disks.ends[i] = (struct history_end){.epoch = zxid_epoch(zxid), .zxid = zxid};
    }
    model_deliver(m, (struct lifecycle_input){.kind = INPUT_DISKS, .disks = &disks});
}

static void end_work(struct model *m, struct model_job *j)
{
    j->work_us = 0;
    j->has_succeeded = !model_chance(m, 10);
    const bool has_changed = j->has_succeeded && j->work != WORK_KEEPS;
    if (has_changed && j->work == WORK_RESETS) m->acknowledged = zxid_make(++m->epoch, 1);

    model_each(i, m, j->asked.servers) {
        m->servers[i].is_removed |= j->work == WORK_REMOVES;
        if (!has_changed) continue;
        m->servers[i].zxid = j->work == WORK_RESETS ? m->acknowledged : 0;
        m->servers[i].has_lost_writes = false;
    }
    model_trace(m, "work on %#" PRIx64 " %s", j->asked.servers, j->has_succeeded ? "is done" : "fails");
    model_deliver(m,
                  (struct lifecycle_input){.kind = INPUT_WORK_DONE, .job = &j->job, .has_failed = !j->has_succeeded});
}

static void end_copy(struct model *m, int server)
{
    struct model_server *v = &m->servers[server];
    const bool has_failed = model_chance(m, 10);
    v->copy_us = 0;
    v->is_copied = false;
    if (!has_failed) v->has_lost_writes = false;
    model_deliver(m, (struct lifecycle_input){.kind = INPUT_COPY_DONE, .server = server, .has_failed = has_failed});
}

static void execute(struct model *m, const struct lifecycle_output *out)
{
    struct model_job *j = (struct model_job *)out->job;
    switch (out->kind) {
    case OUTPUT_SPAWN: spawn_server(m, out->server); break;
    case OUTPUT_SIGNAL: signal_server(m, out->server, out->action); break;
    case OUTPUT_WORK:
        j->work_us = model_within(m, 300 * MS);
        if (model_chance(m, 40)) end_work(m, j);
        break;
    case OUTPUT_ABORT_WORK: j->work_us = 0; break;
    case OUTPUT_COPY:
        m->servers[out->server].is_copied = true;
        m->servers[out->server].copy_us = model_within(m, 200 * MS);
        if (model_chance(m, 60)) end_copy(m, out->server);
        break;
    case OUTPUT_ABORT_COPY:
        m->servers[out->server].is_copied = false;
        m->servers[out->server].copy_us = 0;
        break;
    case OUTPUT_READ: read_disks(m, out->with_ends); break;
    case OUTPUT_RESULT: commands_take_result(m, j); break;
    case OUTPUT_BEGIN:
    case OUTPUT_STATE:
    case OUTPUT_NOTICE: break;
    }
}

static void trace_output(const struct model *m, const struct lifecycle_output *out)
{
    static const char *const names[] = {"begin", "state",      "spawn", "signal", "work",  "abort work",
                                        "copy",  "abort copy", "read",  "notice", "result"};
    const struct model_command *c = out->command;
    const int number = c ? (int)(c - m->commands) : -1;
    const char *name = c ? c->name : "";
    if (out->job)
        model_trace(m, "%2d %-9s %s: job of kind %d for %#" PRIx64 ", result %d", number, name, names[out->kind],
                    out->job->kind, job_claim(out->job), out->job->result);
    else
        model_trace(m, "%2d %-9s %s: server %d, state %d, action %d", number, name, names[out->kind], out->server,
                    out->state, out->action);
}

/* Returns false if there was no output. */
static bool execute_all(struct model *m)
{
    const bool has_outputs = m->update.n > 0;
    m->is_executing = true;
    for (size_t i = 0; i < m->update.n && !m->violation; i++) {
        const struct lifecycle_output out = m->update.outputs[i];
        trace_output(m, &out);
        rules_judge(m, &out);
        execute(m, &out);
    }
    m->update.n = 0;
    m->is_executing = false;
    return has_outputs;
}

void model_deliver(struct model *m, struct lifecycle_input input)
{
    if (m->violation) return;

    input.now_us = m->now_us;
    lifecycle_step(&m->core, &input, &m->update);
    if (!m->is_executing) execute_all(m);
}

static void end_iteration(struct model *m)
{
    struct ensemble_facts e = {.quorum = &m->quorum, .voters = m->quorum.voters};
    for (int i = 0; i < m->n; i++) e.reaches[i] = member_bit(m->n) - 1;

    int steps = 0;
    for (bool has_acted = true; has_acted && !m->violation && lifecycle_is_busy(&m->core); has_acted = execute_all(m)) {
        e.is_led = m->serving != 0;
        e.term = m->serving ? m->epoch : 0;
        e.may_have_forked = m->may_have_forked;
        lifecycle_step(&m->core, &(struct lifecycle_input){.kind = INPUT_TIME, .now_us = m->now_us, .ensemble = &e},
                       &m->update);
        if (++steps > STEPS_MOST) rules_fail(m, "the core does not come to rest");
    }

    for (struct model_command *c = m->commands; c < m->commands + m->n_commands; c++)
        if (c->has_left && !c->is_freed) c->is_freed = !lifecycle_mentions(&m->core, c);
}

/* --- time --- */

static void keep_earliest(int64_t *earliest_us, int64_t at_us)
{
    if (at_us && (!*earliest_us || at_us < *earliest_us)) *earliest_us = at_us;
}

/* Returns 0 if no event is due. */
static int64_t next_event_us(struct model *m)
{
    const bool can_elect = !m->serving && is_quorum(&m->quorum, able_servers(m));
    if (can_elect && !m->ensemble_us) m->ensemble_us = model_within(m, 50 * MS);

    int64_t at_us = lifecycle_deadline(&m->core);
    keep_earliest(&at_us, m->ensemble_us);
    for (const struct model_server *v = m->servers; v < m->servers + m->n; v++) {
        keep_earliest(&at_us, v->is_paused ? 0 : v->ready_us);
        keep_earliest(&at_us, v->exit_us);
        keep_earliest(&at_us, v->copy_us);
    }
    for (const struct model_command *c = m->commands; c < m->commands + m->n_commands; c++) {
        keep_earliest(&at_us, c->next_us);
        keep_earliest(&at_us, c->leave_us);
        for (size_t i = 0; i < c->n_jobs; i++) keep_earliest(&at_us, c->jobs[i].work_us);
    }
    return at_us;
}

static bool is_due(const struct model *m, int64_t at_us)
{
    return at_us && at_us <= m->now_us;
}

static void server_act(struct model *m, int server)
{
    struct model_server *v = &m->servers[server];
    if (is_due(m, v->ready_us) && !v->is_paused) {
        v->ready_us = 0;
        v->is_ready = true;
        report(m, server, SUPERVISE_READY);
    }
    if (is_due(m, v->exit_us)) {
        model_trace(m, "server %d exits", server);
        v->has_process = v->is_ready = v->is_paused = v->is_exiting = false;
        v->ready_us = v->exit_us = 0;
        check_leader(m);
        report(m, server, SUPERVISE_EXITED);
    }
    if (is_due(m, v->copy_us)) end_copy(m, server);
}

static void run_until_rest(struct model *m)
{
    end_iteration(m);
    int events = 0;
    for (int64_t at_us; !m->violation && (at_us = next_event_us(m));) {
        /* A busy supervisor receives several events in one iteration. */
        if (at_us > m->now_us) m->now_us = at_us;
        if (model_chance(m, 10)) m->now_us = model_within(m, 20 * MS);

        if (is_due(m, m->ensemble_us)) ensemble_act(m);
        for (int i = 0; i < m->n; i++) server_act(m, i);
        for (struct model_command *c = m->commands; c < m->commands + m->n_commands; c++)
            for (struct model_job *j = c->jobs; j < c->jobs + c->n_jobs; j++)
                if (is_due(m, j->work_us)) end_work(m, j);
        commands_act(m);
        end_iteration(m);
        if (++events > EVENTS_MOST) rules_fail(m, "the run does not end");
    }
    if (!m->violation) rules_judge_rest(m);
}

const char *model_run(uint64_t seed, bool traces)
{
    struct model *m = xcalloc(1, sizeof *m);
    m->seed = m->rnd.state = seed;
    m->traces = traces;
    m->now_us = m->ensemble_us = 1;
    m->calm_us = model_within(m, 3L * SECOND);
    m->has_ledger = model_chance(m, 70);
    m->may_have_forked = model_chance(m, 20);
    lifecycle_init(&m->core);

    const int voters = 3 + (int)rnd_below(&m->rnd, 3);
    struct core_peer peers[SERVERS_MOST];
    m->n = voters + (int)rnd_below(&m->rnd, 3);
    for (int i = 0; i < m->n; i++) peers[i] = (struct core_peer){.sid = i + 1, .observer = i >= voters};
    quorum_make(&m->quorum, peers, (size_t)m->n, NULL, 0);

    commands_invent(m);
    run_until_rest(m);
    if (!m->is_ending) {
        m->is_ending = true;
        model_deliver(m, (struct lifecycle_input){.kind = INPUT_END, .event = SUPERVISE_STOP});
        run_until_rest(m);
    }

    const char *violation = m->violation;
    free(m->update.outputs);
    free(m);
    return violation;
}
