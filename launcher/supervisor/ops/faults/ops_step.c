/* Sets a fault for a step of a recovery, and completes the fault when a server has reached the step.
 *
 * The server detects the step itself and does nothing more, because a round trip to the supervisor would miss the
 * moment. The supervisor then applies the fault in the usual way, so `resume`, `restart` and `heal` revert it. */
#include "launcher/supervisor/ops/faults/ops_step.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/jobs.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"

static void set_trap(struct supervisor *s, size_t server, struct step_trap trap)
{
    json_t *fields = at_step_json(trap);
    injected_request(&s->faults, &fault_at_step, server, fields);
    json_decref(fields);
}

/* --- the request --- */

/* Marks the targets. The server with the next role is not known yet, so each voter is a target. Returns false if the
 * request was refused. */
static bool choose_targets(struct op *o, const json_t *request, struct step_trap trap)
{
    struct supervisor *s = o->supervisor;
    if (trap.side == SIDE_ANY && !op_begin_targets(o, request)) return false;
    bool only_leaders = recovery_step_trigger(trap.step, SIDE_LEARNER).timing == TIMING_NEVER;
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        if (trap.side != SIDE_ANY) o->target[i] = m->membership == MEMBER_IN && !m->observer;
        const char *why = m->standalone ? "runs standalone, so it has no election and no recovery"
                          : m->observer && only_leaders
                              ? "is an observer, and only a leader performs this step of the recovery"
                              : NULL;
        if (!o->target[i] || !why) continue;
        op_refuse(o, EXIT_REFUSED, xasprintf("zoo%d %s", m->id, why));
        return false;
    }
    return op_able(o, ABLE_TO_FIND_STEPS) && (trap.fault != STRIKE_ISOLATE || op_able(o, ABLE_TO_LOSE_LINKS));
}

/* Records the waiting fault. The field `at` shows that nothing has happened yet. */
static void announce(struct op *o, struct step_trap trap)
{
    struct bytes b = {0};
    json_t *targets = op_target_ids(o);
    targets_each(v, o) v->armed.recovery_us = o->since_us;
    if (trap.side == SIDE_ANY) bytes_printf(&b, "%s", json_array_size(targets) > 1 ? "each of " : "");
    if (trap.side == SIDE_ANY) op_put_targets(&b, o);
    if (trap.side != SIDE_ANY) bytes_printf(&b, "the next %s", trap.side == SIDE_LEADER ? "leader" : "follower");
    bytes_printf(&b, " will be %s at step `%s`: %s", step_fault_done(trap.fault), recovery_step_name(trap.step),
                 recovery_step_text(trap.step));
    SEND_EVENT(o->supervisor, TRACE_FAULT, o->since_us, NO_SERVER, (verb, o->name), (text, bytes_text(&b)),
               (at, recovery_step_name(trap.step)), (as, recovery_side_name(trap.side)), (targets, targets),
               (cut, cut_links(o->supervisor)));
    bytes_free(&b);
}

/* Returns the lines that say how to cause the recovery, which the caller frees. */
static char *next_commands(struct op *o, struct step_trap trap)
{
    size_t first = 0;
    while (!o->target[first]) first++;
    bool needs_election =
        trap.side != SIDE_ANY || recovery_step_trigger(trap.step, SIDE_LEARNER).timing == TIMING_NEVER;
    const char *cancel = op_advise_in(o, IN_NOTE, "heal");
    if (needs_election)
        return xasprintf("to start an election: %s\nto cancel: %s", op_advise_in(o, IN_NOTE, "kill leader"), cancel);
    return xasprintf("to start a recovery: %s\nto cancel: %s",
                     op_advise_in(o, IN_NOTE, "restart zoo%d", o->supervisor->servers[first].member->id), cancel);
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    struct step_trap trap = at_step_requested(request);
    const char *wrong = at_step_check((json_t *)request);
    if (wrong) op_refuse(o, EXIT_USAGE, xstrdup(wrong));
    if (wrong || !choose_targets(o, request, trap)) return false;
    for (size_t i = 0; i < s->n; i++) {
        /* The present leader passes the same steps when a follower returns, but it is not the next leader. */
        trap.after_vote = trap.side == SIDE_LEADER && &s->servers[i] == leader_now(s);
        if (o->target[i]) set_trap(s, i, trap);
    }
    faults_apply(s);
    announce(o, trap);
    o->outcome = OUTCOME_DONE;
    o->note = next_commands(o, trap);
    return true;
}

static bool done(struct op *o)
{
    return messages_answered(o->supervisor);
}

static bool names_step(const json_t *request)
{
    return at_step_requested(request).step != STEP_NONE;
}

#define OP_AT_STEP begin, done, .flags = VERB_REPORT, .takes = names_step
const struct op_type step_ops[] = {{"kill", OP_AT_STEP}, {"pause", OP_AT_STEP}, {"isolate", OP_AT_STEP}, {0}};

/* --- the fault --- */

/* Removes the trap of this server. A trap for the next leader or follower ends for all servers. */
static void remove_traps(struct supervisor *s, size_t server)
{
    enum recovery_side side = at_step_stored(s->faults.faults[server]).side;
    for (size_t i = 0; i < s->n; i++)
        if (i == server || (side != SIDE_ANY && at_step_stored(s->faults.faults[i]).side == side))
            injected_heal(&s->faults, i, fault_at_step.verb.name);
}

/* Waits until a process that is stopping itself has stopped, because an earlier SIGCONT would have no effect. The
 * process sends itself the signal right after its report. Returns false if it has exited. */
static bool await_stop(pid_t pid)
{
    siginfo_t info = {0};
    while (waitid(P_PID, (id_t)pid, &info, WSTOPPED | WEXITED | WNOWAIT) != 0)
        if (errno != EINTR) return false;

    /* gVisor reports a stop with the si_code of a kill, so a second call asks only for an exit. */
    info = (siginfo_t){0};
    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid == 0;
}

static void kill_now(struct server *v, const struct event_line *event, enum step_fault fault)
{
    char *how =
        xasprintf("%s, at step %s", fault == STRIKE_KILL ? "SIGKILL" : "a loss of power", FIELD(event, TRACE_STEP, at));
    SEND_EVENT(v->of, TRACE_KILLED, event->at_us, v->member->id, (signal, how), (role, role_name(v->view.role)),
               (pid, v->pid));
    free(how);
    server_report(v, SUPERVISE_DYING);
    kill(v->pid, SIGKILL);
}

static void isolate_now(struct server *v, const struct event_line *event)
{
    struct supervisor *s = v->of;
    const struct fault *isolate = fault_find("isolate");
    json_t *request = json_object();
    struct bytes text = {0};
    char *who = xasprintf("zoo%d", v->member->id);
    injected_request(&s->faults, isolate, (size_t)(v - s->servers), request);
    faults_apply(s);
    fault_headline(&text, isolate, who, request);
    SEND_EVENT(s, TRACE_FAULT, event->at_us, NO_SERVER, (verb, "isolate"), (text, bytes_text(&text)),
               (targets, json_pack("[i]", v->member->id)), (cut, cut_links(s)));
    bytes_free(&text);
    free(who);
    json_decref(request);
}

void step_strike(struct server *v, const struct event_line *event)
{
    struct supervisor *s = v->of;
    enum step_fault fault = at_step_of(event->line).fault;
    /* zkserver cuts its own links. The links of a server with an adapter pass through relays. */
    bool stops = fault != STRIKE_ISOLATE || v->member_adapter;
    remove_traps(s, (size_t)(v - s->servers));
    faults_apply(s);
    if (v->pid <= 0 || (stops && !await_stop(v->pid))) return;
    if (leader_now(s) == v) outage_begin(s, event->at_us);
    if (fault == STRIKE_ISOLATE) {
        isolate_now(v, event);
        if (stops && v->state != SERVER_PAUSED) kill(v->pid, SIGCONT);
    } else if (fault != STRIKE_PAUSE) {
        kill_now(v, event, fault);
    } else {
        server_signal(v, SUPERVISE_PAUSE);
        if (v->state != SERVER_PAUSED) kill(v->pid, SIGCONT); /* a command is stopping it, so it must be able to exit */
    }
}
