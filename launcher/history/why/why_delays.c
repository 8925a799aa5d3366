/* Explains problems that members report themselves: slow fsyncs, pauses of the JVM, and members that they cannot reach.
 */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

/* A delay explains the present state for this time, in microseconds. */
enum { RECENT_US = 60 * US_PER_S };

void why_add_delay(struct why *w, const struct why_scene *s, const struct event_line *event)
{
    struct bytes text = {0};
    trace_sentence(&text, event, false, DETAIL_ALL);
    why_add(w, trace_name(event->kind), event->sid, event->at_us, bytes_text(&text))->run =
        events_run_of(s->log, event);
    why_advise(w, event->kind == TRACE_SLOW_FSYNC ? "disk" : trace_name(event->kind),
               FIELD(event, TRACE_NO_CHANNEL, reason));
}

static bool has_cause_about(const struct why *w, int64_t server)
{
    for (size_t i = 0; i < w->n; i++)
        if (w->causes[i].server == server) return true;
    return false;
}

/* Adds the last member that a server without a leader has not reached, unless the reason is already known. */
static void add_no_channel(struct why *w, const struct why_scene *s, int64_t server)
{
    size_t at = why_last(s->log, TRACE_NO_CHANNEL, server, SIZE_MAX);
    if (at == SIZE_MAX || why_time(s, at) < why_time(s, why_last(s->log, TRACE_SERVING, server, SIZE_MAX))) return;
    int64_t peer = FIELD(&s->log->events[at], TRACE_NO_CHANNEL, peer);
    bool has_started_since = why_time(s, why_last(s->log, TRACE_READY, peer, SIZE_MAX)) > why_time(s, at);
    if (!has_started_since && !has_cause_about(w, peer)) why_add_delay(w, s, &s->log->events[at]);
}

void why_delays(struct why *w, const struct why_scene *s, int64_t server)
{
    static const enum trace_kind kinds[] = {TRACE_SLOW_FSYNC, TRACE_JVM_PAUSE};
    if (!s->cluster) return;

    servers_each(row, s->cluster) {
        int64_t id = row->id;
        if (server != NO_SERVER && id != server) continue;
        for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++) {
            size_t at = why_last(s->log, kinds[k], id, SIZE_MAX);
            if (at != SIZE_MAX && why_age_us(s, why_time(s, at)) < RECENT_US) why_add_delay(w, s, &s->log->events[at]);
        }
        if (row->role == ROLE_LOOKING) add_no_channel(w, s, id);
        why_add_replaced(w, s, id);
    }
}
