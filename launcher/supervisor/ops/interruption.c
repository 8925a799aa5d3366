/* Detects that a server for which an operation waits will not serve. */
#include "launcher/supervisor/ops/interruption.h"

#include "base/xalloc.h"
#include "launcher/supervisor/ops/damaged_servers.h"
#include "launcher/supervisor/ops/start_advice.h"
#include "launcher/supervisor/process/status.h"

/* A server also refuses a leader that has been replaced. So the refusal is final only if that leader commits writes. */
static char *exclusion_text(struct op *o, const struct server *v)
{
    struct supervisor *s = o->supervisor;
    const struct server *leader = leader_now(s);
    if (!leader || v->view.refused_leader != leader->member->id) return NULL;

    bool is_recent = v->view.refused_us > leader->view.served_us;
    bool commits = !s->measuring && availability_now(s).cause == OUTAGE_NONE;
    if (!is_recent || !commits || v->state != SERVER_UP) return NULL;
    return xasprintf(
        "zoo%d cannot join, because it has data that the leader zoo%d has lost; find out how to continue: %s",
        v->member->id, leader->member->id, op_advise(o, "why"));
}

bool op_finds_excluded(struct op *o)
{
    for (size_t i = 0; i < o->supervisor->n && !o->error; i++) o->error = exclusion_text(o, &o->supervisor->servers[i]);
    if (o->error) o->exit_code = EXIT_FAILED;
    return o->error != NULL;
}

char *op_overtaken(struct op *o, const struct server *v)
{
    char *refusal = op_start_failure(o, v);
    if (!refusal) refusal = exclusion_text(o, v);
    if (refusal || (o->supervisor->lifecycle.resuming & server_bit(v))) return refusal;

    if (v->state != SERVER_DOWN && v->state != SERVER_PAUSED) return NULL;
    if (!v->begun_us) return xasprintf("zoo%d was not started", v->member->id);
    const char *action = v->state == SERVER_DOWN ? "stopped" : "paused";
    return xasprintf("another command has %s zoo%d in the meantime", action, v->member->id);
}

bool op_targets_failed(struct op *o)
{
    if (!o->error && op_any_target_is(o, SERVER_CRASHED)) {
        o->error = not_serving_text(o->supervisor);
        if (op_damaged_targets(o)) op_fail_with_plan(o);
    }
    targets_each(v, o) {
        if (!o->error) o->error = op_overtaken(o, v);
    }

    if (o->error) o->exit_code = EXIT_FAILED;
    return o->error != NULL;
}

void interruption_take_event(struct interruption *at_step, const struct op *o, const struct event_line *event)
{
    if (event->kind != TRACE_STEP) return;
    targets_each(v, o) {
        if (v->member->id == event->sid) *at_step = (struct interruption){true, v->member->id, at_step_of(event->line)};
    }
}

bool op_is_interrupted(struct op *o, const struct interruption *at_step)
{
    if (o->error) return true;

    /* A requested fault does not excuse a crash. */
    if (!at_step->has_happened || op_any_target_is(o, SERVER_CRASHED)) return op_targets_failed(o);

    /* The user's next command must find a killed server down. */
    if (op_any_target_is(o, SERVER_KILLING)) return false;

    struct step_trap trap = at_step->trap;
    const char *remedy = verb_find(step_fault_verb(trap.fault))->reverts_by;
    o->outcome = OUTCOME_STEP;
    o->note =
        xasprintf("zoo%d was %s at step `%s`\nto continue: %s", at_step->server_id, step_fault_done(trap.fault),
                  recovery_step_name(trap.step), op_advise_in(o, IN_NOTE, "%s zoo%d", remedy, at_step->server_id));
    return true;
}
