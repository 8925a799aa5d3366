/* Updates the model of `watch` from the supervisor's messages. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/view.h"
#include "launcher/cluster/votes.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"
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
    v->leader = FIELD_SERVER(now, status_server, leader);
    v->vote = FIELD_SERVER(now, status_server, vote);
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
    v->leader = row->leader;
    v->vote = row->vote;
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
    v->is_cut_off = numbers_contain(in, v->leader) || numbers_contain(out, v->leader);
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

/* A name can be used again, and then means the latest service. */
static void take_services(struct watch_model *m, const json_t *services)
{
    json_decref(m->services);
    m->services = services ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(services); i++) {
        json_t *service = json_array_get(services, i);
        if (service_find(services, FIELD(service, status_service, name)) == service)
            json_array_append(m->services, service);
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
    m->sync_limit_us = cluster->sync_limit_ms * 1000;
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
    take_services(m, cluster->services);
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

/* --- the model --- */

void watch_model_free(struct watch_model *m)
{
    for (size_t i = 0; i < m->n_faults; i++) free(m->faults[i]);
    watch_history_free(&m->history);
    json_decref(m->services);
    free(m->logs);
    free(m->faults);
    *m = (struct watch_model){0};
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
    watch_history_add(&m->history, &event);
}

void watch_model_note(struct watch_model *m, const char *text)
{
    watch_history_note(&m->history, m->now_us, text, false);
}
