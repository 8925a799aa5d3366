/* Replaces the steps of each finished election in the timeline of `watch` by one line. Pure. */
#include <inttypes.h>
#include <string.h>

#include "launcher/cluster/server_state.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "launcher/tools/watch/watch.h"

/* A follower can report the loss of its leader shortly before the outage is recorded. A server that the quorum has not
 * needed can join after the first write. */
enum { EARLY_US = 100 * 1000, LATE_US = 1000 * 1000 };

/* Returns true for the events that every election has. A truncation, a snapshot or a crash remains visible. */
static bool is_routine(const struct event_line *event)
{
    switch (event->kind) {
    case TRACE_UNAVAILABLE:
    case TRACE_LOST_LEADER:
    case TRACE_LOST_LEARNER:
    case TRACE_LOST_QUORUM:
    case TRACE_VOTE:
    case TRACE_ELECTED:
    case TRACE_EPOCH:
    case TRACE_SERVING:
    case TRACE_LED:
    case TRACE_FIRST_WRITE: return true;
    case TRACE_SYNCED: return strcmp(FIELD(event, TRACE_SYNCED, mode), "DIFF") == 0;
    case TRACE_EXITED: return !event_is_crash(event);
    default: return false;
    }
}

/* Returns true if an event after a write begins something else: an outage, a fault, or the start of a server. */
static bool is_new_cause(const struct event_line *event)
{
    switch (event->kind) {
    case TRACE_UNAVAILABLE:
    case TRACE_FAULT:
    case TRACE_KILLED:
    case TRACE_STOPPED:
    case TRACE_PAUSED:
    case TRACE_RESUMED:
    case TRACE_STARTED: return true;
    default: return false;
    }
}

/* Hides the election that the write with this index has finished. Returns the event with which its leader began to
 * serve, or NULL if the outage had no election. */
static const struct event_line *hide_election(const struct watch_model *m, size_t write, bool *hidden)
{
    const struct event_line *events = m->events, *serving = NULL;
    int64_t end_us = events[write].at_us, begin_us = end_us - FIELD(&events[write], TRACE_WRITE, unavailable_us);
    size_t first = write, end = write + 1;
    while (first > 0 && events[first - 1].kind != TRACE_WRITE && events[first - 1].at_us >= begin_us - EARLY_US)
        first--;
    while (end < m->n_events && !is_new_cause(&events[end]) && events[end].at_us <= end_us + LATE_US) end++;

    for (size_t i = first; i < end; i++)
        if (events[i].kind == TRACE_SERVING && strcmp(FIELD(&events[i], TRACE_SERVING, state), "leading") == 0)
            serving = &events[i];
    for (size_t i = first; serving && i < end; i++) hidden[i] |= is_routine(&events[i]);
    return serving;
}

void watch_elections_find(const struct watch_model *m, struct watch_elections *found)
{
    *found = (struct watch_elections){0};
    for (size_t i = 0; i < m->n_events; i++)
        if (m->events[i].kind == TRACE_WRITE) found->leaders[i] = hide_election(m, i, found->hidden);
}

json_t *watch_outage_note(const struct event_line *write, const struct event_line *leader)
{
    int64_t lasted_us = FIELD(write, TRACE_WRITE, unavailable_us);
    if (lasted_us <= 0 && !leader) return NULL;

    struct bytes text = {0};
    if (leader) bytes_printf(&text, "leads epoch %" PRId64, FIELD(leader, TRACE_SERVING, epoch));
    if (leader && lasted_us > 0) bytes_printf(&text, "; ");
    if (lasted_us > 0) put_unavailable_for(&text, lasted_us);

    json_t *note = OBJECT(TRACE_NOTE, (t, write->at_us), (fact, trace_name(TRACE_NOTE)), (text, bytes_text(&text)));
    event_set_sid(note, leader ? leader->sid : NO_SERVER);
    bytes_free(&text);
    return note;
}
