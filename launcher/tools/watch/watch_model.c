/* Updates the model of `watch` from the supervisor's messages. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/xalloc.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/cluster/view.h"
#include "launcher/cluster/votes.h"
#include "launcher/history/events/timeline.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "launcher/tools/watch/watch.h"

/* --- servers --- */

static void copy(char *to, size_t size, const char *from)
{
    snprintf(to, size, "%s", from);
}

/* Stores the leader and the outage. now: the field `ensemble` of an event. */
static void take_ensemble(struct watch_model *m, const json_t *now)
{
    m->leader = FIELD_SERVER(now, status_cluster, leader);
    m->epoch = m->leader != NO_SERVER ? FIELD(now, status_cluster, epoch) : 0;
    m->stopped_us = FIELD(now, status_cluster, stopped_us);
    m->stopped_slept_us = FIELD(now, status_cluster, stopped_slept_us);
}

/* Stores the state of a server. now: the field `now` of an event. */
static void take_state(struct watch_server *v, const json_t *now)
{
    v->role = role_parse(FIELD(now, status_server, role));
    copy(v->state_text, sizeof v->state_text, FIELD(now, status_server, state));
    v->state = server_state_parse(v->state_text);
    v->epoch = FIELD(now, status_server, epoch);
    v->zxid = FIELD(now, status_server, zxid);
}

static void take_server(struct watch_server *v, const struct server_status *row, int64_t now_us)
{
    enum { LATENCY_SHOWN_US = 5000000 }; /* so that the latency of a single request can be read */
    v->id = (int)row->id;
    v->role = row->role;
    v->state = row->state;
    copy(v->state_text, sizeof v->state_text, row->state_text);
    v->epoch = row->epoch;
    v->zxid = row->zxid;
    v->pid = row->pid;
    v->sessions = row->sessions;
    v->clients = row->connections;

    int64_t requests = row->requests, total = row->latency_us;
    bool answered = v->seen && v->requests >= 0 && requests > v->requests && total >= v->latency_total_us;
    if (answered) {
        v->latency_us = (total - v->latency_total_us) / (requests - v->requests);
        v->answered_us = now_us;
    } else if (!v->seen || requests < v->requests || now_us - v->answered_us >= LATENCY_SHOWN_US) {
        v->latency_us = -1;
    }
    v->seen = true;
    v->requests = requests;
    v->latency_total_us = total;
}

static void put_ids(struct bytes *b, const char *word, const json_t *ids, size_t peers)
{
    size_t n = json_array_size(ids);
    if (n == 0) return;
    bytes_printf(b, "%s%s", b->len ? " " : "", word);
    if (n == peers) return;
    for (size_t i = 0; i < n; i++)
        bytes_printf(b, "%s%d", i ? "," : " ", (int)json_integer_value(json_array_get(ids, i)));
}

/* Describes the cut links and the other faults: "cut" for both directions, "cut-in" or "cut-out" for one. Ids of peers
 * are omitted if all links are cut. */
static void take_links(struct watch_server *v, const json_t *faults, size_t peers)
{
    struct bytes b = {0};
    const json_t *in = FIELD(faults, status_faults, cut_in), *out = FIELD(faults, status_faults, cut_out);
    if (json_equal(in, out)) {
        put_ids(&b, "cut", in, peers);
    } else {
        put_ids(&b, "cut-in", in, peers);
        put_ids(&b, "cut-out", out, peers);
    }
    json_t *briefs = fault_briefs(faults);
    for (size_t i = 0; i < json_array_size(briefs); i++)
        bytes_printf(&b, "%s%s", b.len ? ", " : "", json_string_value(json_array_get(briefs, i)));
    json_decref(briefs);
    if (b.len == 0) bytes_printf(&b, "ok");
    copy(v->links, sizeof v->links, bytes_text(&b));
    bytes_free(&b);
}

/* The lag can be computed from zxids only within the same epoch. */
static void set_lags(struct watch_model *m)
{
    int64_t top = -1;
    for (size_t i = 0; i < m->n; i++)
        if (m->servers[i].id == m->leader) top = m->servers[i].zxid;
    for (size_t i = 0; i < m->n; i++) {
        struct watch_server *v = &m->servers[i];
        bool same = top >= 0 && v->zxid >> 32 == top >> 32;
        v->lag = same ? (top > v->zxid ? top - v->zxid : 0) : -1;
    }
}

static void take_cluster(struct watch_model *m, const json_t *object)
{
    const struct cluster_status status = cluster_status_of(object), *cluster = &status;
    const json_t *faults = cluster->faults;
    const char *name = cluster->name, *slash = strrchr(name, '/');
    copy(m->name, sizeof m->name, slash ? slash + 1 : name);
    m->attached = cluster->attached;
    m->probes = cluster->probes;
    m->leader = cluster->leader;
    m->epoch = cluster->leader != NO_SERVER ? cluster->epoch : 0;
    m->stopped_us = cluster->stopped_us;
    m->stopped_slept_us = cluster->stopped_slept_us;
    m->voters = cluster->votes.all;
    m->running = cluster->votes.running;
    m->needed = cluster->votes.needed;
    struct bytes running = {0};
    votes_put_running(&running, &cluster->votes);
    copy(m->votes, sizeof m->votes, bytes_text(&running));
    bytes_free(&running);
    m->n = cluster->n;
    for (size_t i = 0; i < m->n; i++) {
        take_server(&m->servers[i], &cluster->servers[i], m->now_us);
        take_links(&m->servers[i], cluster->servers[i].faults, m->n - 1);
    }
    set_lags(m);
    for (size_t i = 0; i < m->n_faults; i++) free(m->faults[i]);
    m->n_faults = json_array_size(faults);
    m->faults = xrealloc(m->faults, (m->n_faults + 1) * sizeof *m->faults);
    for (size_t i = 0; i < m->n_faults; i++) {
        const char *text = json_string_value(json_array_get(faults, i));
        m->faults[i] = xstrdup(text ? text : "");
    }
}

/* Applies an event. It contains the state after it, so the screen does not have to wait for the next status. */
static void apply(struct watch_model *m, const struct event_line *event)
{
    const json_t *now = FIELD(event, any_event, now), *ensemble = FIELD(event, any_event, ensemble);
    if (ensemble) take_ensemble(m, ensemble);
    for (size_t i = 0; i < m->n && now; i++) {
        struct watch_server *v = &m->servers[i];
        if (v->id != event->sid) continue;
        take_state(v, now);
        if (event->kind == TRACE_EXITED && FIELD(event, TRACE_EXITED, damaged))
            copy(v->state_text, sizeof v->state_text, STATE_DAMAGED);
        bool ends = event->kind == TRACE_EXITED || event->kind == TRACE_UNREACHABLE || event->kind == TRACE_KILLED;
        if (event->kind == TRACE_STARTED) v->pid = FIELD(event, TRACE_STARTED, pid);
        if (ends) v->pid = 0;
    }
}

/* --- timeline --- */

struct collecting {
    const struct watch_model *m;
    struct watch_line *lines;
    size_t n, room;
    int64_t zero_us; /* 0: the next line is the first one of an incident */
};

static void add_line(void *arg, int64_t at_us, const char *names, const char *text, enum severity severity)
{
    struct collecting *c = arg;
    if (c->n == c->room) {
        c->room = c->room ? c->room * 2 : 64;
        c->lines = xrealloc(c->lines, c->room * sizeof *c->lines);
    }
    struct watch_line *l = &c->lines[c->n++];
    int64_t us = at_us - c->zero_us;
    if (c->zero_us == 0) {
        int64_t wall = at_us + c->m->wall_offset_us;
        time_t s = (time_t)(wall / 1000000);
        struct tm tm;
        localtime_r(&s, &tm);
        snprintf(l->when, sizeof l->when, "%02d:%02d:%02d.%03d", tm.tm_hour % 100, tm.tm_min % 100, tm.tm_sec % 100,
                 (int)(wall / 1000 % 1000));
        c->zero_us = at_us;
    } else if (us < 99999950 && us > -99999950) {
        snprintf(l->when, sizeof l->when, "%+.1f ms", (double)us / 1e3);
    } else {
        snprintf(l->when, sizeof l->when, "%+.0f s", (double)us / 1e6);
    }
    snprintf(l->names, sizeof l->names, "%s", names);
    l->text = xstrdup(text);
    l->severity = severity;
}

/* Returns true if the event begins a new incident: a key was pressed, a command was executed, or a server crashed. */
static bool begins(const struct event_line *event, int64_t *op, int64_t last_us)
{
    enum { QUIET_US = 5000000, KEY_US = 1000000 };
    int64_t its = FIELD(event, any_event, op);
    bool other = its && its != *op && event->kind != TRACE_NOTE;
    if (other) {
        /* An operation that a key has started belongs to its line. */
        bool first = *op != -1 || event->at_us - last_us > KEY_US;
        *op = its;
        return first;
    }
    if (FIELD(event, TRACE_NOTE, begins)) {
        *op = -1;
        return true;
    }
    return event->at_us - last_us > QUIET_US || event_is_crash(event);
}

size_t watch_lines(const struct watch_model *m, size_t most, struct watch_line **lines)
{
    struct collecting c = {.m = m};
    struct timeline *t = timeline_new(0);
    int64_t op = 0, last_us = 0;
    timeline_detail(t, DETAIL_INCIDENT);
    struct watch_elections elections;
    watch_elections_find(m, &elections);

    for (size_t i = 0; i < m->n_events; i++) {
        const struct event_line *f = &m->events[i];
        bool is_folded = elections.hidden[i] || elections.leaders[i];
        if (!is_folded && begins(f, &op, last_us)) {
            timeline_lines(t, INT64_MAX, add_line, &c);
            c.zero_us = 0;
        }
        /* These steps of an election are shown only by `timeline`. */
        if (!is_folded && f->kind != TRACE_EPOCH_PROPOSED && f->kind != TRACE_EPOCH_ACKED) timeline_add(t, f);
        last_us = f->at_us;

        json_t *note = f->kind == TRACE_WRITE ? watch_outage_note(f, elections.leaders[i]) : NULL;
        if (!note) continue;
        const struct event_line summary = event_line_of(note);
        timeline_add(t, &summary);
        json_decref(note);
    }
    timeline_lines(t, INT64_MAX, add_line, &c);
    timeline_free(t);
    size_t drop = c.n > most ? c.n - most : 0;
    for (size_t i = 0; i < drop; i++) free(c.lines[i].text);
    if (c.n > drop && drop) memmove(c.lines, c.lines + drop, (c.n - drop) * sizeof *c.lines);
    *lines = c.lines;
    return c.n - drop;
}

void watch_lines_free(struct watch_line *lines, size_t n)
{
    for (size_t i = 0; i < n; i++) free(lines[i].text);
    free(lines);
}

/* --- targets of keys --- */

static char *ids_where(const struct watch_model *m,
                       bool (*holds)(const struct watch_model *m, const struct watch_server *v))
{
    struct bytes b = {0};
    for (size_t i = 0; i < m->n; i++)
        if (holds(m, &m->servers[i])) bytes_printf(&b, "%s%d", b.len ? "," : "", m->servers[i].id);
    if (b.len == 0) return NULL;
    return bytes_text(&b);
}

static bool is_paused(const struct watch_model *m, const struct watch_server *v)
{
    (void)m;
    return v->state == SERVER_PAUSED;
}

char *watch_dead(const struct watch_model *m)
{
    return ids_where(m, watch_down);
}

char *watch_paused(const struct watch_model *m)
{
    return ids_where(m, is_paused);
}

/* --- the model --- */

void watch_model_free(struct watch_model *m)
{
    for (size_t i = 0; i < m->n_faults; i++) free(m->faults[i]);
    for (size_t i = 0; i < m->n_events; i++) json_decref(m->events[i].line);
    free(m->faults);
    *m = (struct watch_model){0};
}

/* Adds an event to the timeline, and removes the oldest one if it is full. Steals the reference. */
static void keep(struct watch_model *m, json_t *line)
{
    if (m->n_events == WATCH_FACTS) {
        json_decref(m->events[0].line);
        memmove(m->events, m->events + 1, (WATCH_FACTS - 1) * sizeof *m->events);
        m->n_events--;
    }
    m->events[m->n_events++] = event_line_of(line);
}

void watch_model_take(struct watch_model *m, const json_t *line)
{
    const struct event_line event = event_line_of(line);
    if (event.kind == TRACE_CLUSTER) {
        take_cluster(m, line);
        return;
    }
    if (event.kind == TRACE_SAMPLE) {
        watch_traffic_take(&m->traffic, line);
        return;
    }
    apply(m, &event);
    keep(m, json_incref(event.line));
}

void watch_model_note(struct watch_model *m, const char *text)
{
    keep(m, OBJECT(TRACE_NOTE, (t, m->now_us), (sid, 0), (fact, trace_name(TRACE_NOTE)), (text, text), (begins, true)));
}
