/* `pause` freezes servers with SIGSTOP. `resume` continues them with SIGCONT, and waits until they serve. */
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/servers/ops_restart.h"

/* --- pause --- */

static bool begin_pause(struct op *o, const json_t *request)
{
    if (!op_choose_for_signal(o, request, SUPERVISE_PAUSE)) return false;

    bool pauses_leader = op_targets_leader(o);
    op_signal_targets(o, SUPERVISE_PAUSE);

    /* The connections stay open, so the others react only after syncLimit. The command does not wait for that. */
    o->outcome = op_outcome_after(o, pauses_leader ? IMPACT_SILENCES_LEADER : IMPACT_KEEPS_LEADER);
    return true;
}

/* --- resume --- */

static bool begin_resume(struct op *o, const json_t *request)
{
    if (!op_choose_for_signal(o, request, SUPERVISE_RESUME)) return false;

    op_start_targets(o, (struct start_request){.resume = op_target_set(o), .policy = START_ACCEPT_LOSS});
    return true;
}

static void resume_on_event(struct op *o, const struct event_line *event)
{
    interruption_take_event(o->state, o, event);
}

static bool resume_done(struct op *o)
{
    if (op_is_interrupted(o, o->state)) return true;

    /* Until a server reports again, the supervisor has its role from before the pause. */
    bool has_reported = op_targets_reported(o);
    return restart_await_service(o) && has_reported;
}

const struct op_type pause_ops[] = {
    {"pause", begin_pause, op_at_once, .flags = VERB_REPORT},
    {"resume", begin_resume, resume_done, .flags = VERB_REPORT, .state_size = sizeof(struct interruption),
     .on_event = resume_on_event},
    {0},
};
