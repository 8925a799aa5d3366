/* Finds the recovery that follows a fault at a step. */
#include "launcher/history/incidents/incident_step.h"

#include <inttypes.h>
#include <string.h>

#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/cluster/server_state.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

void step_put_title(struct bytes *b, const struct event_line *step)
{
    const struct step_trap trap = at_step_of(step->line);
    bytes_printf(b, "zoo%" PRId64 "%s %s at step %s", step->sid, trap.side == SIDE_LEADER ? " (leader)" : "",
                 step_fault_done(trap.fault), FIELD(step, TRACE_STEP, at));
}

void step_put_state(struct bytes *b, const struct event_line *step)
{
    const struct step_trap trap = at_step_of(step->line);
    const char *mode = FIELD(step, TRACE_STEP, mode);
    bytes_printf(b, "zoo%" PRId64 " was %s at step %s%s%s: %s", step->sid, step_fault_done(trap.fault),
                 FIELD(step, TRACE_STEP, at), *mode ? " of a " : "", mode, recovery_step_text(trap.step));
}

/* The events of a server after the fault, up to the end of its next recovery. Each is NULL if it was not recorded. */
struct sequel {
    const struct event_line *restarted; /* a new process, or a new election */
    const struct event_line *truncated, *synced;
    const struct event_line *end; /* it serves, has crashed, or has reached another step */
};

static struct sequel find_sequel(const struct events_log *log, size_t at)
{
    const struct event_line *step = &log->events[at];
    struct sequel s = {0};
    for (const struct event_line *e = step + 1; e < log->events + log->n_events && !s.end; e++) {
        if (e->sid != step->sid) continue;
        if (e->kind == TRACE_STARTED || e->kind == TRACE_VOTE || e->kind == TRACE_LOST_LEADER) s.restarted = e;
        if (e->kind == TRACE_DISCARDED) s.truncated = e;
        if (e->kind == TRACE_SYNCED) s.synced = e;
        if (event_is_crash(e) || e->kind == TRACE_SERVING || e->kind == TRACE_STEP) s.end = e;
    }
    return s;
}

static void put_received(struct bytes *b, const struct sequel *s)
{
    int64_t n = FIELD_OR(s->synced, TRACE_SYNCED, transactions, -1),
            leader = FIELD_SERVER(s->synced, TRACE_SYNCED, leader);
    bytes_printf(b, "received a %s", FIELD(s->synced, TRACE_SYNCED, mode));
    if (n >= 0 && strcmp(FIELD(s->synced, TRACE_SYNCED, mode), "DIFF") == 0)
        bytes_printf(b, " with %" PRId64 " transaction%s", n, plural(n));
    if (leader != NO_SERVER) bytes_printf(b, " from zoo%" PRId64, leader);
    if (s->truncated) bytes_printf(b, ", and truncated its log to remove transactions that the leader did not have");
}

void step_put_sequel(struct bytes *b, const struct events_log *log, size_t at)
{
    const struct sequel s = find_sequel(log, at);
    int64_t id = log->events[at].sid;
    if (!s.end) {
        bytes_printf(b, "zoo%" PRId64 " has not recovered since", id);
        return;
    }
    bytes_printf(b, "%s, zoo%" PRId64 " ", s.restarted ? "in its next recovery" : "afterwards", id);
    const char *reason = s.end->kind == TRACE_EXITED ? exit_reason_in(s.end->line) : "";
    if (s.end->kind == TRACE_EXITED && FIELD(s.end, TRACE_EXITED, damaged))
        bytes_printf(b, "could not start, because its data are damaged");
    else if (s.end->kind == TRACE_EXITED)
        bytes_printf(b, "crashed%s%s", *reason ? ": " : "", reason);
    else if (s.end->kind == TRACE_STEP)
        bytes_printf(b, "was %s at step %s", step_fault_done(at_step_of(s.end->line).fault),
                     FIELD(s.end, TRACE_STEP, at));
    else if (strcmp(FIELD(s.end, TRACE_SERVING, state), "leading") == 0)
        bytes_printf(b, "became the leader of epoch %" PRId64, FIELD(s.end, TRACE_SERVING, epoch));
    else if (s.synced)
        put_received(b, &s);
    else
        bytes_printf(b, "joined the leader");
}

/* An element of `steps` in an incident. */
struct incident_step_object {
    int64_t server;
    const char *at, *fault, *as, *mode, *state, *next;
};

json_t *step_json(const struct events_log *log, size_t at)
{
    const struct event_line *step = &log->events[at];
    const char *mode = FIELD(step, TRACE_STEP, mode);
    struct bytes next = {0};
    step_put_sequel(&next, log, at);
    json_t *all = OBJECT(incident_step_object, (server, step->sid), (at, FIELD(step, TRACE_STEP, at)),
                         (fault, FIELD(step, TRACE_STEP, fault)), (as, FIELD(step, TRACE_STEP, as)),
                         (mode, NULL_UNLESS(*mode, mode)), (state, recovery_step_text(at_step_of(step->line).step)),
                         (next, bytes_text(&next)));
    bytes_free(&next);
    return all;
}
