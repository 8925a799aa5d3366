/* Keeps the events that `watch` receives, and groups them into the entries of its timeline. */
#include "launcher/tools/watch/watch_history.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/cards/card.h"
#include "launcher/protocol/fields.h"

/* Events of several processes arrive out of order, and those of Apache ZooKeeper only when its log is read. An event is
 * sorted into the events of the last LATE_US, but into LATE_EVENTS at most. */
enum { LATE_US = 5 * 1000 * 1000, LATE_EVENTS = 500 };

/* An incident that begins within this time after a key is the result of that key. */
enum { KEY_US = 1000 * 1000 };

/* --- events --- */

/* Deletes the oldest events. The next update finds all incidents again. */
static void drop_events(struct watch_history *h, size_t n)
{
    struct events_log *log = &h->log;
    if (n == 0) return;

    for (size_t i = 0; i < n; i++) json_decref(log->events[i].line);
    log->n_events -= n;
    memmove(log->events, log->events + n, log->n_events * sizeof *log->events);

    size_t n_kept = 0;
    for (size_t i = 0; i < log->n_outages; i++) {
        const struct events_outage *o = &log->outages[i];
        bool is_needed = !o->until_us || (log->n_events > 0 && o->until_us >= log->events[0].at_us);
        if (o->run == log->n_runs - 1 && is_needed) log->outages[n_kept++] = *o;
    }
    log->n_outages = n_kept;
    incidents_free(&h->incidents);
    h->settled = 0;
}

void watch_history_load(struct watch_history *h, struct events_log *recorded)
{
    h->log = *recorded;
    *recorded = (struct events_log){0};
    h->events_room = h->log.n_events;
    h->outages_room = h->log.n_outages;
    h->has_changed = true;

    size_t n_earlier = 0;
    while (n_earlier < h->log.n_events && h->log.events[n_earlier].run != h->log.n_runs - 1) n_earlier++;
    drop_events(h, n_earlier);
}

/* Updates the outages in the same way as the writer of the event log. */
static void follow_outages(struct watch_history *h, const struct event_line *event)
{
    struct events_log *log = &h->log;
    struct events_outage *last = log->n_outages ? &log->outages[log->n_outages - 1] : NULL;
    bool is_open = last && last->run == event->run && !last->until_us;
    enum outage_change change = outage_change_by(event);
    if (change == OUTAGE_ENDS && is_open) last->until_us = event->at_us;
    if (change != OUTAGE_BEGINS || is_open) return;

    if (log->n_outages == h->outages_room) {
        h->outages_room = (2 * h->outages_room) + 1;
        log->outages = xrealloc(log->outages, h->outages_room * sizeof *log->outages);
    }
    log->outages[log->n_outages++] =
        (struct events_outage){.run = event->run, .since_us = FIELD_OR(event, TRACE_UNAVAILABLE, since, event->at_us)};
}

/* Returns true if the event was read from the file. `watch` subscribes first and reads the file afterwards, so it can
 * get an event twice. Only a received event has the field `ensemble`. */
static bool is_recorded(const struct events_log *log, const struct event_line *event)
{
    for (size_t i = log->n_events; i > 0 && log->events[i - 1].at_us >= event->at_us; i--) {
        const struct event_line *known = &log->events[i - 1];
        bool is_same = known->at_us == event->at_us && known->sid == event->sid && known->kind == event->kind;
        if (is_same && !FIELD_HAS(known, any_event, ensemble)) return true;
    }
    return false;
}

void watch_history_add(struct watch_history *h, const struct event_line *event)
{
    struct events_log *log = &h->log;
    if (!FIELD_HAS(event, inferred_event, inferred) && is_recorded(log, event)) return;

    if (log->n_runs == 0) {
        log->runs = xcalloc(1, sizeof *log->runs);
        log->n_runs = 1;
    }
    if (log->n_events >= (size_t)2 * EVENTS_KEPT) drop_events(h, log->n_events - EVENTS_KEPT);
    if (log->n_events == h->events_room) {
        h->events_room = (2 * h->events_room) + 1;
        log->events = xrealloc(log->events, h->events_room * sizeof *log->events);
    }

    size_t at = log->n_events++;
    for (; at > h->settled && log->events[at - 1].at_us > event->at_us; at--) log->events[at] = log->events[at - 1];
    log->events[at] = *event;
    log->events[at].run = log->n_runs - 1;
    json_incref(event->line);
    follow_outages(h, &log->events[at]);
    h->has_changed = true;
}

/* --- notes and entries --- */

void watch_history_note(struct watch_history *h, int64_t at_us, const char *text, bool is_command)
{
    if (h->n_notes == WATCH_NOTES) {
        free(h->notes[0].text);
        memmove(h->notes, h->notes + 1, --h->n_notes * sizeof *h->notes);
    }
    h->notes[h->n_notes++] = (struct watch_note){at_us, xstrdup(text), is_command};
    h->has_changed = true;
}

static void add_entry(struct watch_history *h, struct watch_entry entry)
{
    int64_t last_us = h->n_entries ? h->entries[h->n_entries - 1].at_us : 0;
    if (entry.at_us <= last_us) entry.at_us = last_us + 1;
    h->entries[h->n_entries++] = entry;
}

static void add_incident(struct watch_history *h, const struct incident *incident)
{
    struct watch_entry *last = h->n_entries ? &h->entries[h->n_entries - 1] : NULL;
    bool follows_key = last && !last->incident && last->note->is_command && incident->at_us - last->at_us <= KEY_US;
    if (follows_key && FIELD(&h->log.events[incident->cause], any_event, op))
        last->incident = incident;
    else if (strcmp(incident->kind, "down") != 0)
        add_entry(h, (struct watch_entry){.at_us = incident->at_us, .incident = incident});
}

static size_t find_major(const struct watch_history *h)
{
    size_t latest = NO_ENTRY;
    for (size_t i = h->n_entries; i-- > 0;) {
        const struct incident *incident = h->entries[i].incident;
        if (incident && card_is_major(incident, &h->log)) return i;
        if (incident && latest == NO_ENTRY) latest = i;
    }
    return latest;
}

void watch_history_update(struct watch_history *h)
{
    if (!h->has_changed) return;
    h->has_changed = false;

    const struct events_log *log = &h->log;
    for (; h->settled < log->n_events; h->settled++) {
        bool is_old = log->events[log->n_events - 1].at_us - log->events[h->settled].at_us > LATE_US;
        if (!is_old && log->n_events - h->settled <= LATE_EVENTS) break;
    }
    incidents_update(&h->incidents, log, h->settled);

    const struct incidents *in = &h->incidents;
    h->entries = xrealloc(h->entries, (in->n + h->n_notes + 1) * sizeof *h->entries);
    h->n_entries = 0;
    size_t next = 0;
    for (const struct watch_note *note = h->notes; note < h->notes + h->n_notes; note++) {
        while (next < in->n && in->all[next].at_us < note->at_us) add_incident(h, &in->all[next++]);
        add_entry(h, (struct watch_entry){.at_us = note->at_us, .note = note});
    }
    while (next < in->n) add_incident(h, &in->all[next++]);
    h->major = find_major(h);
}

size_t watch_history_find(const struct watch_history *h, int64_t at_us)
{
    size_t low = 0, high = h->n_entries;
    while (high - low > 1) {
        size_t middle = (low + high) / 2;
        if (h->entries[middle].at_us <= at_us)
            low = middle;
        else
            high = middle;
    }
    return low;
}

void watch_history_free(struct watch_history *h)
{
    for (size_t i = 0; i < h->n_notes; i++) free(h->notes[i].text);
    free(h->entries);
    incidents_free(&h->incidents);
    events_log_free(&h->log);
    *h = (struct watch_history){0};
}
