/* Matches the requests for waiting faults with the events of their strikes. */
#include "launcher/history/incidents/waiting_faults.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/protocol/fields.h"

static bool same_text(const struct event_line *a, const struct event_line *b, const char *key)
{
    return strcmp(field_string(a->line, key), field_string(b->line, key)) == 0;
}

static bool is_same_fault(const struct event_line *a, const struct event_line *b)
{
    return same_text(a, b, FIELD_KEY(any_event, verb)) && same_text(a, b, FIELD_KEY(TRACE_FAULT, at));
}

static bool waits_in(const struct waiting_fault *f, int64_t server)
{
    if (f->state != FAULT_WAITS) return false;
    return f->server != NO_SERVER ? f->server == server
                                  : numbers_contain(FIELD(f->request, TRACE_FAULT, targets), server);
}

/* --- requests --- */

static void add(struct waiting_faults *w, struct waiting_fault next)
{
    /* A server stores one step of a recovery and one step of a write. The same request again is the same fault. */
    for (size_t i = 0; i < w->n && next.waits_for != WAITS_FOR_REQUEST; i++) {
        struct waiting_fault *old = &w->all[i];
        if (old->state != FAULT_WAITS || old->waits_for != next.waits_for || old->server != next.server) continue;
        bool is_same_side = same_text(old->request, next.request, FIELD_KEY(TRACE_FAULT, as));
        bool is_same_test = same_text(old->request, next.request, FIELD_KEY(any_event, test));
        if (is_same_fault(old->request, next.request) && is_same_side && is_same_test) return;
        old->state = FAULT_CANCELLED;
    }

    if (w->n == w->cap) w->all = xrealloc(w->all, (w->cap = 2 * w->cap + 4) * sizeof *w->all);
    w->all[w->n++] = next;
}

static void add_for_each_target(struct waiting_faults *w, struct waiting_fault f)
{
    const json_t *targets = FIELD(f.request, TRACE_FAULT, targets);
    for (size_t i = 0; i < json_array_size(targets); i++) {
        f.server = json_integer_value(json_array_get(targets, i));
        add(w, f);
    }
}

static void add_at_step(struct waiting_faults *w, const struct event_line *request)
{
    bool of_recovery = recovery_step_named(slice_str(FIELD(request, TRACE_FAULT, at))) != STEP_NONE;
    struct waiting_fault f = {
        .waits_for = of_recovery ? WAITS_FOR_RECOVERY : WAITS_FOR_WRITE, .request = request, .server = NO_SERVER};

    /* The targets next-leader and next-follower are one fault. Named servers have one each. */
    if (recovery_side_named(slice_str(FIELD(request, TRACE_FAULT, as))) != SIDE_ANY)
        add(w, f);
    else
        add_for_each_target(w, f);
}

/* --- strikes and cancellations --- */

/* Marks the last request that fits the event. A cancelled fault fits, because it can strike while `heal` is on its way
 * to the server. Returns false if there is none. */
static bool strike(struct waiting_faults *w, const struct event_line *event)
{
    for (size_t i = w->n; i-- > 0;) {
        struct waiting_fault *f = &w->all[i];
        if (f->state == FAULT_STRUCK || f->waits_for == WAITS_FOR_DISK) continue;

        bool is_target = f->server != NO_SERVER ? f->server == event->sid
                                                : numbers_contain(FIELD(f->request, TRACE_FAULT, targets), event->sid);
        bool fits = f->waits_for == WAITS_FOR_REQUEST ? same_text(f->request, event, FIELD_KEY(any_event, verb))
                                                      : same_text(f->request, event, FIELD_KEY(TRACE_FAULT, at));
        if (!is_target || !fits || (f->waits_for == WAITS_FOR_REQUEST) != (event->kind == TRACE_HIT)) continue;
        f->state = FAULT_STRUCK;
        return true;
    }
    return false;
}

static void cancel(struct waiting_faults *w, int64_t server, enum waiting_for waits_for)
{
    for (size_t i = 0; i < w->n; i++)
        if (w->all[i].waits_for == waits_for && waits_in(&w->all[i], server)) w->all[i].state = FAULT_CANCELLED;
}

static void take_exit(struct waiting_faults *w, const struct event_line *event)
{
    cancel(w, event->sid, WAITS_FOR_WRITE);
    if (!server_exit_is_disk((int)FIELD(event, TRACE_EXITED, exit))) return;
    for (size_t i = 0; i < w->n; i++)
        if (w->all[i].waits_for == WAITS_FOR_DISK && waits_in(&w->all[i], event->sid)) w->all[i].state = FAULT_STRUCK;
}

/* Takes an event `fault`. Returns true if the fault has acted at once. */
static bool take_fault(struct waiting_faults *w, const struct event_line *event)
{
    const char *verb = FIELD(event, any_event, verb);
    const struct fault *fault = fault_find(verb);

    if (strcmp(verb, "heal") == 0 || strcmp(verb, "reset") == 0) {
        const json_t *targets = FIELD(event, TRACE_FAULT, targets);
        for (size_t i = 0; i < json_array_size(targets); i++) {
            cancel(w, json_integer_value(json_array_get(targets, i)), WAITS_FOR_RECOVERY);
            cancel(w, json_integer_value(json_array_get(targets, i)), WAITS_FOR_WRITE);
            cancel(w, json_integer_value(json_array_get(targets, i)), WAITS_FOR_REQUEST);
        }
        return false;
    }
    if (*FIELD(event, TRACE_FAULT, at)) {
        add_at_step(w, event);
        return false;
    }
    if (fault && fault->at_request) {
        add(w, (struct waiting_fault){.waits_for = WAITS_FOR_REQUEST, .request = event, .server = NO_SERVER});
        return false;
    }
    if (FIELD(event, TRACE_FAULT, fatal))
        add_for_each_target(w, (struct waiting_fault){.waits_for = WAITS_FOR_DISK, .request = event});
    return fault != NULL;
}

/* Returns true if the event shows that a fault has acted. */
static bool take_event(struct waiting_faults *w, const struct event_line *event)
{
    switch (event->kind) {
    case TRACE_FAULT: return take_fault(w, event);
    case TRACE_STEP:
    case TRACE_DYING:
    case TRACE_HIT: return strike(w, event);
    case TRACE_EXITED: take_exit(w, event); return false;
    case TRACE_KILLED:
    case TRACE_STOPPED:
    case TRACE_PAUSED: return fault_find(FIELD(event, any_event, verb)) != NULL;
    default: return false;
    }
}

void waiting_faults_find(struct waiting_faults *w, const struct events_log *log, int64_t since_us)
{
    *w = (struct waiting_faults){0};
    for (size_t i = 0; i < log->n_events; i++) {
        if (log->events[i].at_us <= since_us) continue;
        bool has_struck = take_event(w, &log->events[i]);
        if (has_struck && !w->first_strike_us) w->first_strike_us = log->events[i].at_us;
    }
}

void waiting_faults_free(struct waiting_faults *w)
{
    free(w->all);
    *w = (struct waiting_faults){0};
}

bool waiting_fault_is_covered(const struct waiting_faults *w, const struct waiting_fault *f)
{
    for (const struct waiting_fault *other = w->all; other < w->all + w->n; other++) {
        if (other->state != FAULT_STRUCK) continue;
        bool is_repeated = f->state == FAULT_WAITS && other < f && is_same_fault(other->request, f->request);
        if (is_repeated || other->request == f->request) return true;
    }
    return false;
}
