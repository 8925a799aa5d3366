/* Collects the waypoints and events of one request, and derives how far it has come. Pure. */
#include "launcher/tools/follow/way.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/follow/way_fields.h"
#include "wire/proto.h"

const struct way_server *way_server(const struct way *w, int id)
{
    for (size_t i = 0; i < w->n; i++)
        if (w->servers[i].id == id) return &w->servers[i];
    return &w->unknown;
}

/* Returns the server with this id, which is added if it is new. Returns NULL if that is impossible. */
static struct way_server *server_add(struct way *w, int64_t id)
{
    size_t at = 0;
    while (at < w->n && w->servers[at].id < id) at++;
    if (at < w->n && w->servers[at].id == id) return &w->servers[at];
    if (id < 0 || id > INT32_MAX || w->n == MEMBERS_MOST) return NULL;
    memmove(&w->servers[at + 1], &w->servers[at], (w->n++ - at) * sizeof *w->servers);
    w->servers[at] = (struct way_server){.id = (int)id};
    return &w->servers[at];
}

void way_check(const struct way *w)
{
    assert(w->n <= MEMBERS_MOST && w->unknown.id == NO_SERVER);
    for (size_t i = 0; i < w->n; i++) assert(w->servers[i].id > (i ? w->servers[i - 1].id : NO_SERVER));
    assert((w->kind != WAY_NONE) == (w->type != NULL));
    assert(w->kind == WAY_NONE || w->path);
    assert(w->entry == NO_SERVER || !w->recorded || way_server(w, w->entry) != &w->unknown);
    assert(!w->answered_us || (w->sent_us && w->sent_us <= w->answered_us));
    assert(!w->lost || w->answered_us);
    assert(w->recorded || (w->kind == WAY_WRITE && !w->sent_us));
    assert(!w->crashed_at || w->kind != WAY_NONE);
}

/* Returns a way in which no server is known. */
static struct way way_unknown(void)
{
    return (struct way){.leader = NO_SERVER, .entry = NO_SERVER, .next_leader = NO_SERVER, .unknown.id = NO_SERVER};
}

void way_begin(struct way *w, const struct cluster_status *cluster)
{
    *w = way_unknown();
    w->recorded = true;
    w->leader = (int)cluster->leader;
    servers_each(row, cluster) {
        struct way_server *s = server_add(w, row->id);
        if (!s) continue;
        s->observer = row->observer;
        s->serving = row->serving;
        s->silent = strcmp(row->engine, "zkserver") != 0;
    }
}

void way_free(struct way *w)
{
    free(w->type);
    free(w->path);
}

/* --- lines of the supervisor --- */

static void time_set_once(int64_t *at_us, int64_t value)
{
    if (!*at_us) *at_us = value;
}

static void take_chosen(struct way *w, const json_t *line)
{
    assert(w->kind == WAY_NONE);
    bool syncs = strcmp(FIELD(line, waypoint_line, type), opcode_name(OP_SYNC)) == 0;
    w->kind = FIELD(line, waypoint_line, writes) ? WAY_WRITE : syncs ? WAY_SYNC : WAY_READ;
    w->type = xstrdup(FIELD(line, waypoint_line, type));
    if (!w->path) w->path = xstrdup(FIELD(line, waypoint_line, path)); /* a reply may have named a sequential znode */
    w->session = FIELD(line, waypoint_line, session);
    w->cxid = (int32_t)FIELD(line, waypoint_line, cxid);
}

static void take_server_waypoint(struct way *w, const json_t *line)
{
    enum waypoint_kind kind = 0;
    while (kind < WAYPOINT_KINDS && strcmp(waypoint_name(kind), FIELD(line, waypoint_line, waypoint)) != 0) kind++;
    struct way_server *s = server_add(w, field_number(line, kind == WAYPOINT_ACK ? "peer" : "sid", NO_SERVER));
    if (!s || kind == WAYPOINT_KINDS) return;
    time_set_once(kind == WAYPOINT_ACK ? &s->acked_us : &s->at_us[kind], FIELD(line, waypoint_line, at_us));
    if (kind == WAYPOINT_REQUEST) w->entry = s->id;
    /* An isolated server may still have a leader that the ensemble has replaced. */
    w->leader = (int)FIELD_OR(line, waypoint_line, leader, w->leader);
    if (kind != WAYPOINT_PROPOSAL) return;
    w->zxid = FIELD(line, waypoint_line, zxid);
    if (!w->code) w->code = (int32_t)FIELD(line, waypoint_line, code);
}

static bool is_end_of_process(enum trace_kind kind)
{
    return kind == TRACE_KILLED || kind == TRACE_EXITED || kind == TRACE_DYING;
}

/* Takes an event that happened before the request. */
static void take_earlier_event(struct way *w, const struct event_line *e)
{
    bool stops = e->kind == TRACE_NOT_SERVING || is_end_of_process(e->kind);
    struct way_server *s = stops || e->kind == TRACE_SERVING ? server_add(w, e->sid) : NULL;
    if (!s) return;
    s->serving = !stops;
    if (stops) return;
    s->observer = strcmp(FIELD(e, TRACE_SERVING, state), "observing") == 0;
    if (strcmp(FIELD(e, TRACE_SERVING, state), "leading") == 0) w->leader = s->id;
}

/* Takes an event that happened during the request or after it. */
static void take_later_event(struct way *w, const struct event_line *e)
{
    struct way_server *s = server_add(w, e->sid);
    if (!s) return;
    if (s->rejoined_us && e->at_us > s->rejoined_us) return; /* it belongs to a later incident */
    if (is_end_of_process(e->kind)) time_set_once(&s->died_us, e->at_us);
    if (e->kind == TRACE_NOT_SERVING) time_set_once(&s->stopped_us, e->at_us);
    if (e->kind == TRACE_DYING && w->zxid && FIELD(e, TRACE_DYING, zxid) == w->zxid)
        w->crashed_at = crash_point_named(slice_str(FIELD(e, TRACE_DYING, at)));
    if (e->kind == TRACE_UNFINISHED && FIELD(e, TRACE_UNFINISHED, committed) < w->zxid &&
        w->zxid <= FIELD(e, TRACE_UNFINISHED, logged))
        s->logged = true;
}

/* Takes an event about a later epoch than that of the write. */
static void take_succession(struct way *w, const struct event_line *e)
{
    struct way_server *s = e->kind == TRACE_SERVING ? server_add(w, e->sid) : NULL;
    if (s) time_set_once(&s->rejoined_us, e->at_us);
    if (e->kind != TRACE_INHERITED || w->next_leader != NO_SERVER) return;
    w->next_leader = (int)e->sid;
    w->next_epoch = FIELD(e, TRACE_INHERITED, epoch);
    w->elected_us = e->at_us;
    w->inherited = FIELD(e, TRACE_INHERITED, zxid);
}

void way_take(struct way *w, const json_t *line)
{
    const char *waypoint = FIELD(line, waypoint_line, waypoint);
    const struct event_line e = event_line_of(line);
    if (strcmp(waypoint, "chosen") == 0 && w->kind == WAY_NONE) {
        take_chosen(w, line);
    } else if (*waypoint) {
        take_server_waypoint(w, line);
    } else if (w->kind == WAY_NONE) {
        take_earlier_event(w, &e);
    } else {
        take_later_event(w, &e);
        take_succession(w, &e);
    }
    way_check(w);
}

/* --- the event log --- */

/* Returns the index of the event with which the epoch of the write began, or 0. `reset` repeats epochs, so it is the
 * last such event before the request. */
static size_t epoch_begin(const struct way *w, const struct events_log *log, int64_t run, int64_t since_us)
{
    size_t found = 0;
    for (size_t i = 0; i < log->n_events; i++) {
        const struct event_line *e = &log->events[i];
        bool begins = e->kind == TRACE_INHERITED && FIELD(e, TRACE_INHERITED, epoch) == zxid_epoch(w->zxid);
        if (begins && events_run_of(log, e)->id == run && e->at_us <= since_us) found = i;
    }
    return found;
}

/* An isolated leader can propose a write after the next election, so the succession may be older than the request. */
static void take_run(struct way *w, const struct events_log *log, int64_t run, int64_t since_us)
{
    size_t first = epoch_begin(w, log, run, since_us);
    if (first) w->leader = (int)log->events[first].sid;
    for (size_t i = first; i < log->n_events; i++) {
        const struct event_line *e = &log->events[i];
        if (events_run_of(log, e)->id != run) continue;
        if (w->zxid && FIELD(e, any_event, epoch) > zxid_epoch(w->zxid)) take_succession(w, e);
        if (e->at_us >= since_us) take_later_event(w, e);
    }
}

static void take_fate(struct way *w, const struct write_fate *f)
{
    w->logged_fate = f->fate;
    w->logged_reply = f->reply;
    w->deleted = f->removed.run != 0;
    if (!w->zxid) w->zxid = f->zxid;
    for (size_t i = 0; i < w->n; i++) w->servers[i].logged |= fate_is_on(f, w->servers[i].id);
}

/* Returns the time of the first waypoint. */
static int64_t first_waypoint_us(const struct way *w)
{
    int64_t first = INT64_MAX;
    for (size_t i = 0; i < w->n; i++)
        for (enum waypoint_kind k = 0; k < WAYPOINT_KINDS; k++)
            if (w->servers[i].at_us[k] && w->servers[i].at_us[k] < first) first = w->servers[i].at_us[k];
    return first;
}

void way_take_log(struct way *w, const struct events_log *log)
{
    if (log->n_runs == 0) return;
    int64_t run = log->runs[log->n_runs - 1].id, since_us = first_waypoint_us(w);
    for (size_t i = 0; i < log->n_writes; i++) {
        const struct write_fate *f = &log->writes[i];
        if (f->session == w->session && f->cxid == w->cxid && f->since.run == run && f->since.at_us >= since_us)
            take_fate(w, f);
    }
    take_run(w, log, run, since_us);
    way_check(w);
}

void way_of_fate(struct way *w, const struct events_log *log, const struct write_fate *f, int64_t since_us)
{
    *w = way_unknown();
    w->kind = WAY_WRITE;
    w->type = xstrdup(f->type);
    w->path = xstrdup(f->path);
    w->session = f->session;
    w->cxid = f->cxid;

    for (size_t i = 0; i < log->n_events; i++) {
        const struct event_line *e = &log->events[i];
        if (events_run_of(log, e)->id != f->since.run) continue;
        bool connects = e->kind == TRACE_SESSION_OPENED || e->kind == TRACE_SESSION_RESUMED;
        if (e->at_us < since_us) take_earlier_event(w, e);
        if (connects && e->at_us <= f->since.at_us && FIELD(e, TRACE_SESSION_RESUMED, session) == f->session)
            w->entry = (int)e->sid;
    }
    take_fate(w, f);
    take_run(w, log, f->since.run, since_us);
    way_check(w);
}

/* --- the state --- */

static bool has_failed(const struct way_server *s)
{
    return s->died_us || s->stopped_us || s->at_us[WAYPOINT_STOPPED];
}

bool way_is_answered(const struct way *w)
{
    const struct way_server *entry = way_server(w, w->entry);
    return w->answered_us || entry->at_us[WAYPOINT_REPLY] || entry->at_us[WAYPOINT_CLOSED] || has_failed(entry);
}

bool way_is_complete(const struct way *w)
{
    const struct way_server *entry = way_server(w, w->entry), *leader = way_server(w, w->leader);
    if (!entry->at_us[WAYPOINT_REPLY]) return false;
    if (w->kind == WAY_SYNC) return entry == leader || leader->silent || leader->at_us[WAYPOINT_FORWARDED];
    if (w->kind == WAY_READ || !w->zxid) return true;
    for (size_t i = 0; i < w->n; i++) {
        const struct way_server *s = &w->servers[i];
        if (!s->serving || has_failed(s)) continue;
        if (!s->silent && !(s->at_us[WAYPOINT_APPLIED] && s->at_us[WAYPOINT_DURABLE])) return false;
        if (s != leader && !s->observer && !leader->silent && !s->acked_us) return false;
    }
    return true;
}

enum fate_reply way_reply(const struct way *w)
{
    const struct way_server *entry = way_server(w, w->entry);
    if (w->answered_us) return w->lost ? REPLY_CONNECTION_LOSS : REPLY_SENT;
    if (entry->at_us[WAYPOINT_REPLY]) return REPLY_SENT;
    return w->recorded && way_is_answered(w) ? REPLY_CONNECTION_LOSS : w->logged_reply;
}

bool way_is_interrupted(const struct way *w)
{
    if (!w->recorded || w->crashed_at || way_reply(w) == REPLY_CONNECTION_LOSS) return true;
    return way_reply(w) != REPLY_SENT && w->kind != WAY_READ && has_failed(way_server(w, w->leader));
}

enum fate way_fate(const struct way *w)
{
    bool committed = way_reply(w) == REPLY_SENT;
    for (size_t i = 0; i < w->n; i++) committed |= w->servers[i].at_us[WAYPOINT_APPLIED] != 0;
    if (w->code) return FATE_REFUSED;
    if (committed) return FATE_SURVIVED;
    if (w->logged_fate != FATE_OPEN || w->next_leader == NO_SERVER || !w->zxid) return w->logged_fate;
    return w->zxid <= w->inherited ? FATE_SURVIVED : FATE_DISCARDED;
}
