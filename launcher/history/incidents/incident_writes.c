/* Finds the interrupted writes of an incident. */
#include "launcher/history/incidents/incident_writes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"

/* Returns whether the time is in the incident. It ends when the next one begins. */
static bool contains(const struct incident *i, const struct events_log *log, struct fate_time t)
{
    bool last = i->end == log->n_events || events_run_of(log, &log->events[i->end]) != i->run;
    return t.run == i->run->id && t.at_us >= i->at_us && (last || t.at_us < log->events[i->end].at_us);
}

static int by_zxid(const void *pa, const void *pb)
{
    const struct write_fate *a = *(const struct write_fate *const *)pa, *b = *(const struct write_fate *const *)pb;
    int64_t za = a->zxid ? a->zxid : INT64_MAX, zb = b->zxid ? b->zxid : INT64_MAX; /* not proposed: last */
    if (za != zb) return za < zb ? -1 : 1;
    return a->id == b->id ? 0 : a->id < b->id ? -1 : 1;
}

/* Returns the number of writes that the servers have reported. Most of them report the same ones, so this is the
 * highest number of one server. */
static int64_t count_reported(const struct incident *i, const struct events_log *log)
{
    int64_t most = 0;
    for (size_t at = i->first; at < i->end; at++) {
        const struct event_line *e = &log->events[at];
        int64_t more = e->kind == TRACE_UNFINISHED ? FIELD(e, TRACE_UNFINISHED, more) : 0;
        int64_t all = more ? more + (int64_t)json_array_size(FIELD(e, TRACE_UNFINISHED, writes)) : 0;
        if (all > most) most = all;
    }
    return most;
}

bool incident_writes_unknown(const struct incident *i, const struct events_log *log)
{
    if (!i->stopped || strcmp(i->kind, "boot") == 0) return false;
    for (size_t at = i->end; at > 0 && events_run_of(log, &log->events[at - 1]) == i->run; at--) {
        const struct event_line *e = &log->events[at - 1];
        bool ready = e->kind == TRACE_READY || e->kind == TRACE_REACHABLE;
        if (ready && !*FIELD(e, TRACE_READY, client)) return true; /* only zkserver reports this address */
    }
    return false;
}

struct incident_writes incident_writes(const struct incident *i, const struct events_log *log)
{
    enum { HALF = INCIDENT_WRITES / 2 };
    struct incident_writes w = {.n = 0};
    const struct write_fate **all = xcalloc(log->n_writes + 1, sizeof *all);
    size_t n = 0;
    for (size_t k = 0; k < log->n_writes; k++) {
        const struct write_fate *f = &log->writes[k];
        if (f->fate == FATE_LOST) continue;
        if (contains(i, log, f->since) || contains(i, log, f->decided) || contains(i, log, f->removed)) all[n++] = f;
    }
    qsort(all, n, sizeof *all, by_zxid);
    for (size_t k = 0; k < n; k++)
        if (n <= INCIDENT_WRITES || k < HALF || k + HALF >= n) w.named[w.n++] = all[k];
    int64_t reported = count_reported(i, log);
    w.more = (reported > (int64_t)n ? reported : (int64_t)n) - (int64_t)w.n;
    free(all);
    return w;
}

void incident_writes_say(const struct incident_writes *w, void (*say)(void *arg, const char *sentence), void *arg)
{
    char *last = NULL;
    for (size_t k = 0, times = 1; k <= w->n; k++) {
        struct bytes b = {0};
        if (k < w->n) fate_put(&b, w->named[k]);
        bytes_u8(&b, 0);
        if (last && strcmp(last, (char *)b.data) == 0) {
            times++;
            bytes_free(&b);
            continue;
        }
        char *counted = last && times > 1 ? xasprintf("%s (%zu times)", last, times) : NULL;
        if (last) say(arg, counted ? counted : last);
        free(counted);
        free(last);
        last = (char *)b.data;
        times = 1;
    }
    free(last);
    if (!w->more) return;
    char *rest = xasprintf("%" PRId64 " other writes were interrupted", w->more);
    say(arg, rest);
    free(rest);
}

json_t *incident_writes_json(const struct incident_writes *w)
{
    json_t *all = json_array();
    for (size_t k = 0; k < w->n; k++) json_array_append_new(all, fate_json(w->named[k]));
    return all;
}
