/* `kill`: chooses the servers, signals them, waits for an acknowledged write, and reports the outcome. `stop` differs
 * only in its signal.
 *
 * The command prints the events of the election as they arrive, and outage.c sends the test write. The variants of
 * `kill` are in ops_kill_outage.c, ops_kill_in_write.c and ops_step.c. */
#include "launcher/supervisor/ops/servers/ops_kill.h"

#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"

/* The survivors detect a closed connection at once, unless a cut link hides it. They then need syncLimit, which is too
 * long for the command. */
enum { DETECTION_LIMIT_US = 1000 * 1000 };

/* The phase that follows the exit of the targets. */
enum kill_phase {
    KILL_AWAITS_WRITE,     /* the ensemble needs a new leader */
    KILL_AWAITS_DETECTION, /* the leader survives, and must detect the loss of its learners */
};

struct killing {
    enum kill_phase after_exit;
    bool has_exited[MEMBERS_MOST];  /* by index; stays true if another command starts the server again */
    bool is_detected[MEMBERS_MOST]; /* the leader has reported the loss of this server */
};

/* --- choose and signal --- */

static bool begin(struct op *o, const json_t *request, enum supervise_event event)
{
    struct killing *killing = o->state;
    if (!op_choose_for_signal(o, request, event)) return false;

    /* This is decided before the signal, because a signalled server no longer counts as the leader. */
    bool needs_election = op_targets_leader(o) || outage_ends_soon(o->supervisor);
    killing->after_exit = needs_election ? KILL_AWAITS_WRITE : KILL_AWAITS_DETECTION;

    op_signal_targets(o, event);
    return true;
}

enum supervise_event kill_event(const json_t *request)
{
    return FIELD(request, kill_request, power_loss) ? SUPERVISE_POWER_LOSS : SUPERVISE_KILL;
}

static bool begin_kill(struct op *o, const json_t *request)
{
    return begin(o, request, kill_event(request));
}

static bool begin_stop(struct op *o, const json_t *request)
{
    return begin(o, request, SUPERVISE_STOP);
}

/* --- wait for the exit --- */

static void on_event(struct op *o, const struct event_line *event)
{
    struct killing *killing = o->state;
    if (event->kind == TRACE_EXITED) {
        const struct server *exited = server_by_id(o->supervisor, event->sid);
        if (exited) killing->has_exited[server_index(exited)] = true;
    } else if (event->kind == TRACE_LOST_LEARNER) {
        const struct server *lost = server_by_id(o->supervisor, FIELD_OR(event, TRACE_LOST_LEARNER, peer, -1));
        if (lost) killing->is_detected[server_index(lost)] = true;
    }
}

static bool await_exit(const struct op *o)
{
    const struct killing *killing = o->state;
    targets_each(v, o) {
        if (supervise_alive(v->state) && !killing->has_exited[server_index(v)]) return false;
    }
    return true;
}

/* --- wait for the survivors, and report --- */

/* No write can succeed. The user's next command must not find a server that still accepts clients. */
static bool await_end_of_service(struct op *o)
{
    return none_serves(o->supervisor) || op_past(o, o->since_us + DETECTION_LIMIT_US);
}

bool kill_await_write(struct op *o)
{
    struct supervisor *s = o->supervisor;
    o->outcome = op_outcome_after(o, IMPACT_REPLACES_LEADER);
    if (o->outcome == OUTCOME_NO_QUORUM) return await_end_of_service(o);

    /* A write needs only a quorum, but the user's next command may connect to any survivor. */
    return !outage_ends_soon(s) && all_running_serve(s);
}

static bool await_detection(struct op *o)
{
    const struct killing *killing = o->state;
    o->outcome = op_outcome_after(o, IMPACT_KEEPS_LEADER);
    if (o->outcome == OUTCOME_NO_QUORUM) return await_end_of_service(o);

    /* Writes continue. The command waits only in order to print the reaction of the leader. */
    bool all_detected = true;
    targets_each(v, o) all_detected &= killing->is_detected[server_index(v)];
    return all_detected || op_past(o, o->since_us + DETECTION_LIMIT_US);
}

/* When this returns true, ops.c reports the outcome, the new leader and the length of the outage. */
static bool done(struct op *o)
{
    const struct killing *killing = o->state;
    if (!await_exit(o)) return false;
    return killing->after_exit == KILL_AWAITS_WRITE ? kill_await_write(o) : await_detection(o);
}

const struct op_type kill_ops[] = {
    {"kill", begin_kill, done, .flags = VERB_REPORT, .state_size = sizeof(struct killing), .on_event = on_event},
    {"stop", begin_stop, done, .flags = VERB_REPORT, .state_size = sizeof(struct killing), .on_event = on_event},
    {0},
};
