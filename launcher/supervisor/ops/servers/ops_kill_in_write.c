/* `kill --at STEP` with a step of a write: sets a crash point in the leader, and ends when the leader has confirmed it.
 *
 * The leader later exits by itself, because a signal of the supervisor would miss the step. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/crash_point.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/servers/ops_kill.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"

static bool refuse_other_server(struct op *o, const struct server *target, const struct server *leader)
{
    struct bytes why = {0};
    bytes_printf(&why, "zoo%d is not the leader, and --at names a step that only the leader performs",
                 target->member->id);
    if (leader)
        bytes_printf(&why, "; the leader is zoo%d", leader->member->id);
    else
        bytes_printf(&why, "; there is no leader now");
    return op_refuse(o, EXIT_REFUSED, bytes_text(&why));
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    if (!op_choose_for_signal(o, request, kill_event(request)) || !op_able_inside(o)) return false;

    const char *step_name = FIELD(request, kill_request, at);
    enum crash_point *step = o->state;
    *step = crash_point_named(slice_str(step_name));
    bool is_step = *step >= CRASH_PROPOSE && *step < CRASH_STEPS;
    if (!is_step) return op_refuse(o, EXIT_USAGE, xstrdup("the steps are " CRASH_AT_LIST));

    struct server *leader = leader_now(s);
    targets_each(v, o) {
        if (v != leader) return refuse_other_server(o, v, leader);
    }

    /* The fault is stored, so that `status` shows it and `heal` cancels it. */
    injected_request(&s->faults, o->fault, server_index(leader), request);
    leader->armed.write_us = o->since_us;
    o->messages.first = s->message_id + 1;
    server_message_fault(leader, o->fault, request);
    o->messages.last = s->message_id;

    /* The field `at` shows that nothing has happened yet. */
    const char *power = FIELD(request, kill_request, power_loss) ? ", with a power failure" : "";
    char *headline = xasprintf("zoo%d will be killed at step `%s` of the next %s%s", leader->member->id, step_name,
                               crash_point_of(*step), power);
    SEND_EVENT(s, TRACE_FAULT, o->since_us, NO_SERVER, (verb, o->name), (text, headline), (at, step_name),
               (targets, op_target_ids(o)), (cut, cut_links(s)));
    free(headline);
    return true;
}

static bool done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const enum crash_point *step = o->state;
    if (!op_message_done(o)) return false;

    /* The server rejects the crash point if it has stopped leading in the meantime. */
    if (o->error) {
        targets_each(v, o) injected_heal(&s->faults, server_index(v), o->name);
        return true;
    }

    const char *trigger = *step == CRASH_RECONFIG ? "the membership changes" : "a client writes";
    o->note = xasprintf("the leader will be killed when %s\n"
                        "to wait for the next leader: %s\n"
                        "to cancel: %s",
                        trigger, op_advise_in(o, IN_NOTE, "wait leader"), op_advise_in(o, IN_NOTE, "heal"));
    return true;
}

static bool names_step_of_write(const json_t *request)
{
    bool names_step_of_recovery = at_step_requested(request).step != STEP_NONE;
    return *FIELD(request, kill_request, at) && !names_step_of_recovery;
}

const struct op_type kill_in_write_ops[] = {
    {"kill", begin, done, .takes = names_step_of_write, .flags = VERB_REPORT, .state_size = sizeof(enum crash_point)},
    {0},
};
