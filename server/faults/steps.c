/* Injects a fault at a step of a recovery (control/recovery_step.h). The core is not involved: the network shows its
 * packets to the tap, and the updates show the disk operations.
 *
 * At the step, the server reports the event `step`. For `isolate`, it cuts its links and continues. Otherwise it stops
 * itself with SIGSTOP, and the supervisor completes the fault, as it does for Apache ZooKeeper. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/event_fields.h"
#include "control/recovery_tap.h"
#include "faults/messages.h"
#include "net/conn.h"
#include "runtime/log.h"

struct steps {
    struct net_tap of_net; /* must be the first member */
    struct messages *messages;
    struct recovery_tap tap;
    uint64_t strikes_at; /* the step is reached when this ticket is persisted; 0: it is not */
};

/* --- the fault --- */

static void cut_links(struct net *n)
{
    const struct net_fault cut = {.in_cut = true, .out_cut = true};
    list_each(l, &n->peers) net_set_fault(n, list_entry(l, struct peer, of_net)->sid, &cut);
}

/* Returns when the process continues. */
static void strike(struct steps *s)
{
    struct messages *m = s->messages;
    const struct step_trap trap = s->tap.trap;
    const struct tap_progress *seen = &s->tap.reached;
    log_line(LOG_WARN_LINE, "%s requested at: %s", step_fault_name(trap.fault), recovery_step_name(trap.step));
    struct json_writer *line = control_begin(m->control, TRACE_STEP);
    FIELD_PUT(line, TRACE_STEP, at, recovery_step_name(trap.step));
    FIELD_PUT(line, TRACE_STEP, fault, step_fault_name(trap.fault));
    FIELD_PUT(line, TRACE_STEP, as, recovery_side_name(seen->side));
    if (seen->side == SIDE_LEADER) FIELD_PUT(line, TRACE_STEP, peer, seen->learner);
    if (seen->has_mode) FIELD_PUT(line, TRACE_STEP, mode, sync_mode_name(seen->mode));
    if (trap.fault == STRIKE_POWER_LOSS) crash_lose_power(line);
    control_end(line);
    control_drain(m->control);
    recovery_tap_set(&s->tap, (struct step_trap){0});
    s->strikes_at = 0;
    if (trap.fault == STRIKE_ISOLATE)
        cut_links(m->net);
    else
        raise(SIGSTOP);
}

/* --- packets --- */

static bool is_tapped(const struct steps *s, const struct conn *c)
{
    return s->tap.trap.step != STEP_NONE && c->state == CONN_UP;
}

static uint64_t key_of(const struct conn *c)
{
    return (uint64_t)c->id << 2 | c->kind;
}

static ssize_t transmit(struct net_tap *tap, struct conn *c, const void *p, size_t len)
{
    enum { EXAMINED_MOST = 1 << 20 };
    struct steps *s = (struct steps *)tap;
    if (is_tapped(s, c)) {
        if (len > EXAMINED_MOST) len = EXAMINED_MOST;
        size_t allowed = recovery_tap_offer(&s->tap, key_of(c), TAP_OUT, slice_of(p, len));
        if (allowed == 0) strike(s);
        if (allowed > 0) len = allowed;
    }
    if (fault_stops_out(c)) { /* the fault has cut the link since the caller began to send */
        errno = EAGAIN;
        return -1;
    }
    ssize_t sent = conn_transmit(c, p, len);
    if (sent > 0 && is_tapped(s, c) && recovery_tap_passed(&s->tap, key_of(c), TAP_OUT, slice_of(p, (size_t)sent)))
        strike(s);
    return sent;
}

/* Returns true if the last frame of the leader must wait for the disk. The core would otherwise put the history and the
 * current epoch into one update, which is atomic, and the step between them would not exist. */
static bool waits_for_disk(const struct steps *s, bool is_reached)
{
    struct recovery_trigger trigger = recovery_step_trigger(s->tap.trap.step, SIDE_LEARNER);
    bool stores_epoch = trigger.sign == SIGN_CURRENT_EPOCH && s->tap.learner.sign == SIGN_NEWLEADER;
    return trigger.timing == TIMING_SETTLED && (is_reached || stores_epoch) &&
           s->messages->tickets.persisted < s->messages->tickets.submitted;
}

static bool defers(struct net_tap *tap, struct conn *c, struct slice frame)
{
    struct steps *s = (struct steps *)tap;
    if (!is_tapped(s, c) || c->kind == LINK_ELECTION) return false;
    if (s->strikes_at) return true;
    bool is_reached = recovery_tap_offer(&s->tap, key_of(c), TAP_IN, frame) == 0;
    if (c->kind == LINK_LEADER && waits_for_disk(s, is_reached)) return true;
    if (is_reached)
        strike(s);
    else
        recovery_tap_passed(&s->tap, key_of(c), TAP_IN, frame);
    return fault_stops_in(c);
}

/* --- disk operations --- */

static void take_disk_op(struct steps *s, const struct disk_op *op)
{
    enum recovery_sign sign = op->type == DISK_TRUNC    ? SIGN_LOG_CUT
                              : op->type == DISK_EPOCHS ? SIGN_CURRENT_EPOCH
                                                        : SIGN_NONE;
    enum recovery_timing timing = recovery_tap_disk(&s->tap, sign);
    if (timing == TIMING_AFTER)
        s->strikes_at = op->ticket;
    else if (timing != TIMING_NEVER)
        strike(s);
}

void steps_update(struct messages *o, const struct event *e, const struct update *u)
{
    struct steps *s = o->steps;
    uint64_t known = o->tickets.submitted;
    if (e->type == EV_PERSISTED) o->tickets.persisted = e->ticket;
    if (u->n_disk > 0) o->tickets.submitted = u->disk[u->n_disk - 1].ticket;
    if (!s || s->tap.trap.step == STEP_NONE) return;
    o->net->tap = &s->of_net; /* the restore of a snapshot replaces the network */
    size_t first = u->n_disk;
    while (first > 0 && u->disk[first - 1].ticket > known) first--;
    for (size_t i = first; i < u->n_disk && !s->strikes_at; i++) take_disk_op(s, &u->disk[i]);
    if (s->strikes_at && o->tickets.persisted >= s->strikes_at) strike(s);
}

void steps_free(struct messages *o)
{
    if (o->steps) recovery_tap_set(&o->steps->tap, (struct step_trap){0});
    free(o->steps);
}

/* --- the control message --- */

/* Returns the text of a field without its quotation marks. */
static struct slice word_of(struct slice line, const char *key)
{
    struct slice quoted = control_field(line, key);
    return quoted.len >= 2 ? slice_of(quoted.p + 1, (size_t)quoted.len - 2) : SLICE_OF("");
}

/* {"cmd":"step","at":"epoch-accepted","fault":"kill","as":"any","after_vote":false,"id":13}
 * Sets the fault for a step, as in struct step_trap. With "at":"never", it removes the fault. */
static void set_trap(struct messages *o, struct slice line)
{
    const struct step_trap trap = {.step = recovery_step_named(word_of(line, "at")),
                                   .fault = step_fault_named(word_of(line, "fault")),
                                   .side = recovery_side_named(word_of(line, "as")),
                                   .after_vote = message_says(line, "after_vote", SLICE_OF("true"))};
    if (trap.fault == STRIKE_COUNT) {
        message_refuse(o, line, "unknown fault");
        return;
    }
    if (!o->steps) o->steps = xcalloc(1, sizeof *o->steps);
    o->steps->of_net = (struct net_tap){transmit, defers};
    o->steps->messages = o;
    o->steps->strikes_at = 0;
    recovery_tap_set(&o->steps->tap, trap);
    o->net->tap = &o->steps->of_net;
    message_done(o, line);
}

const struct message steps_messages[] = {{"step", set_trap, false}, {0}};
