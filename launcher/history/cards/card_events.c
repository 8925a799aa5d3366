/* Selects the events of an incident that no step of its card describes. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/cards/card_private.h"
#include "launcher/history/events/timeline.h"
#include "launcher/protocol/fields.h"

/* Thousands of sessions can expire in one incident, and the screen is drawn several times in a second. */
enum { EVENTS_LISTED = 200 };

/* Returns true if the steps of the election describe the event. A truncation, a snapshot, a crash and the result of an
 * earlier attempt keep their own lines. */
static bool is_step_of_election(const struct card_story *s, const struct event_line *e)
{
    if (e->at_us > s->until_us) return false;

    bool is_after_result = s->is_elected && e->at_us >= s->incident->marks[MARK_ELECTED];
    switch (e->kind) {
    case TRACE_LOST_LEADER:
    case TRACE_LOST_LEARNER:
    case TRACE_LOST_QUORUM:
    case TRACE_VOTE: return true;
    case TRACE_UNAVAILABLE: return s->incident->over;
    case TRACE_ELECTED:
    case TRACE_EPOCH:
    case TRACE_SERVING:
    case TRACE_WRITE:
    case TRACE_FIRST_WRITE: return is_after_result;
    case TRACE_SYNCED: return is_after_result && strcmp(FIELD(e, TRACE_SYNCED, mode), "DIFF") == 0;
    default: return false;
    }
}

/* Returns true if the event is a step of a recovery, as the last one of its kind. */
static bool is_step_of_recovery(const struct card_story *s, const struct event_line *e)
{
    if (!card_is_of_server(e) || !s->recovering.has[e->sid]) return false;
    if (e->kind == TRACE_VOTE) return true;

    bool ends_step =
        e->kind == TRACE_LOADED || (card_is_recovery(s) && (e->kind == TRACE_SYNCED || e->kind == TRACE_SERVING));
    return ends_step && e == card_last_event(card_recovery_range(s, e->sid), e->sid, e->kind);
}

static bool needs_own_line(const struct card_story *s, const struct event_line *e, const struct event_line *cause)
{
    if (e->kind == TRACE_EPOCH_PROPOSED || e->kind == TRACE_EPOCH_ACKED) return false;
    if (!s->has_election && s->n_recovering == 0) return true;

    /* The title of the incident describes its cause. */
    bool is_routine_exit = e->kind == TRACE_EXITED && !event_is_crash(e);
    bool is_routine_start = e->kind == TRACE_STARTED || (e->kind == TRACE_LOADED && s->is_first_boot);
    bool is_like_cause = e->kind == cause->kind && FIELD(e, any_event, op) == FIELD(cause, any_event, op);
    bool is_signal = e->kind == TRACE_KILLED || e->kind == TRACE_STOPPED || e->kind == TRACE_PAUSED;
    if (is_routine_exit || (is_like_cause && is_signal)) return false;
    if (is_routine_start && (is_like_cause || s->is_first_boot || card_is_recovery(s))) return false;
    if (e == cause && e->kind == TRACE_FAULT) return false;

    /* A fault such as `isolate` announces the election in a second event. */
    bool is_same_verb = strcmp(FIELD(e, any_event, verb), FIELD(cause, any_event, verb)) == 0;
    bool is_announcement = is_like_cause && is_same_verb && e->kind == TRACE_FAULT && incident_is_fault(s->incident);
    if (is_announcement && s->has_election) return false;

    return !(s->has_election && is_step_of_election(s, e)) && !is_step_of_recovery(s, e);
}

static void add_event_line(void *card, int64_t at_us, const char *names, const char *text, enum severity severity)
{
    card_add_line(card, FORM_TERMINAL, names,
                  (struct card_line){.kind = CARD_EVENT, .at_us = at_us, .text = xstrdup(text), .severity = severity});
}

void card_add_events(struct card *c, const struct card_story *s)
{
    const struct event_line *cause = &s->log->events[s->incident->cause];
    size_t n = 0;
    for (const struct event_line *e = s->first; e < s->end; e++) n += needs_own_line(s, e, cause);
    c->n_unlisted = n > EVENTS_LISTED ? n - EVENTS_LISTED : 0;

    struct timeline *t = timeline_new(0);
    timeline_detail(t, DETAIL_INCIDENT);
    size_t skipped = 0;
    for (const struct event_line *e = s->first; e < s->end; e++)
        if (needs_own_line(s, e, cause) && skipped++ >= c->n_unlisted) timeline_add(t, e);
    timeline_lines(t, INT64_MAX, add_event_line, c);
    timeline_free(t);
}
