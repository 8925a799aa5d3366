/* `restart`: chooses the servers, restarts their processes, waits until they serve, and reports the outcome.
 *
 * A restart that changes the servers, or takes them one by one, is in ops_rolling.c. */
#include "launcher/supervisor/ops/servers/ops_restart.h"

#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"

/* --- choose and signal --- */

static bool begin(struct op *o, const json_t *request)
{
    if (!op_choose_for_signal(o, request, SUPERVISE_RESTART)) return false;
    if (!op_claim(o, op_target_set(o), SCOPE_SERVERS)) return true;

    /* A server that is down starts at once. A running one gets SIGTERM, and starts after its exit. The table in
     * supervise.c takes these steps, so the restart completes even after Ctrl-C. */
    op_start_targets(o, (struct start_request){.start = op_target_set(o), .restarts = true, .gives_up_absent = true});
    return true;
}

/* --- wait for the service, and report --- */

static void on_event(struct op *o, const struct event_line *event)
{
    interruption_take_event(o->state, o, event);
}

/* Returns true if the server has come as far as the network allows. */
static bool has_rejoined(struct supervisor *s, const struct server *v)
{
    if (v->state != SERVER_UP) return false;
    if (v->view.serving) return true;

    /* A partition outlasts the restart, and the server cannot serve before `heal`. */
    const struct server *leader = leader_now(s);
    bool is_cut_off = leader && !links_joined(&s->links, server_index(v), server_index(leader));
    return is_cut_off && v->view.ready;
}

bool restart_await_service(struct op *o)
{
    /* The outcome is set before the wait, because a command that fails reports it too. */
    struct supervisor *s = o->supervisor;
    o->outcome = op_outcome_after(o, IMPACT_RESTORES);

    /* After the loss of the quorum, users restart the servers one by one. The first ones cannot serve yet. */
    if (o->outcome == OUTCOME_NO_QUORUM) return op_targets_listen(o);
    targets_each(v, o) {
        if (!has_rejoined(s, v)) return false;
    }

    /* If the restart has replaced the leader or restored the quorum, only an acknowledged write ends the outage. */
    return !outage_ends_soon(s);
}

static bool done(struct op *o)
{
    return op_is_interrupted(o, o->state) || restart_await_service(o);
}

const struct op_type restart_ops[] = {
    {"restart", begin, done, .flags = VERB_REPORT, .state_size = sizeof(struct interruption), .on_event = on_event},
    {0},
};
