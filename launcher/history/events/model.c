/* Computes the state of the ensemble from events. */
#include "launcher/history/events/model.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/terminal/fields.h"

/* A server whose process is started and ended by events. */
struct server_past {
    struct view view;
    bool known;                /* an event has shown whether its process runs */
    enum server_state process; /* for SERVER_UP, `view` has the details */
    struct last_writes writes;
};

struct model {
    bool alone;
    int64_t last; /* the highest id of a server */
    struct server_past servers[MODEL_SIDS];
    struct ensemble_now ensemble;
};

struct model *model_new(void)
{
    return xcalloc(1, sizeof(struct model));
}

void model_free(struct model *m)
{
    free(m);
}

void model_begin(struct model *m, bool alone)
{
    memset(m, 0, sizeof *m);
    m->alone = alone;
}

static void take_server(struct server_past *p, const struct event_line *event, bool alone)
{
    bool reported = event->kind < TRACE_STARTED; /* by the server itself */
    switch (event->kind) {
    case TRACE_STARTED:
    case TRACE_REACHABLE:
        view_reset(&p->view);
        p->process = SERVER_UP;
        break;
    case TRACE_EXITED:
        view_reset(&p->view);
        p->process = server_state_after_exit(event);
        if (p->process == SERVER_STARTING) p->process = SERVER_UP;
        break;
    case TRACE_KILLED: p->process = SERVER_DOWN; break;
    case TRACE_STOPPED: p->process = SERVER_STOPPING; break;
    case TRACE_PAUSED: p->process = SERVER_PAUSED; break;
    case TRACE_RESUMED: p->process = SERVER_UP; break;
    case TRACE_UNREACHABLE: p->process = SERVER_UNREACHABLE; break;
    default:
        /* An attached server reports `ready` when monitoring begins. Of other servers, the first events may have been
         * deleted from the log. */
        if (event->kind == TRACE_READY || (reported && !p->known)) p->process = SERVER_UP;
        view_take(&p->view, event, alone);
    }
    p->known = p->known || p->process != SERVER_DOWN || !reported;
}

enum outage_change outage_change_by(const struct event_line *event)
{
    if (event->kind == TRACE_UNAVAILABLE) return OUTAGE_BEGINS;
    return event->kind == TRACE_WRITE || event->kind == TRACE_LED ? OUTAGE_ENDS : OUTAGE_UNCHANGED;
}

static void take_ensemble(struct model *m, const struct event_line *event)
{
    const struct view *leader = NULL;
    struct ensemble_now *e = &m->ensemble;
    switch (outage_change_by(event)) {
    case OUTAGE_BEGINS:
        e->stopped_us = FIELD_OR(event, TRACE_UNAVAILABLE, since, event->at_us);
        e->cause = outage_cause_named(FIELD(event, TRACE_UNAVAILABLE, cause));
        break;
    case OUTAGE_ENDS:
        e->stopped_us = 0;
        e->cause = OUTAGE_NONE;
        break;
    default: break;
    }
    e->leader = 0;
    for (int64_t id = 1; id <= m->last; id++) {
        const struct server_past *p = &m->servers[id];
        if (p->view.epoch > e->epoch) e->epoch = p->view.epoch;
        if (p->process != SERVER_UP || !view_leads(&p->view, leader)) continue;
        leader = &p->view;
        e->leader = id;
    }
}

struct moment model_take(struct model *m, const struct event_line *event)
{
    struct moment now = {0};
    if (event->sid > 0 && event->sid < MODEL_SIDS) {
        struct server_past *p = &m->servers[event->sid];
        take_server(p, event, m->alone);
        if (event->sid > m->last) m->last = event->sid;
        const struct server_past *leader = m->ensemble.leader > 0 ? &m->servers[m->ensemble.leader] : NULL;
        last_writes_update(&p->writes, event, leader ? &leader->writes : NULL);
        now.writes = p->writes;
        now.server = server_now(p->process, &p->view);
    }
    take_ensemble(m, event);
    now.ensemble = m->ensemble;
    return now;
}

/* --- the state as data --- */

/* Events do not show the short transitions of a process. */
static enum server_state state_in_events(enum server_state process, const struct view *v)
{
    switch (process) {
    case SERVER_UP: return server_state_of(v);
    case SERVER_RESTARTING: return SERVER_STARTING;
    case SERVER_KILLING: return SERVER_STOPPING;
    default: return process;
    }
}

static enum role role_in_state(enum server_state state, const struct view *v)
{
    switch (state) {
    case SERVER_ELECTING:
    case SERVER_READ_ONLY: return ROLE_LOOKING;
    case SERVER_ELECTED: return ROLE_LEADER;
    case SERVER_SYNCHRONISING: return ROLE_FOLLOWER;
    case SERVER_SERVING:
        if (view_leads(v, NULL)) return ROLE_LEADER;
        return v->role == ROLE_OBSERVER ? ROLE_OBSERVER : ROLE_FOLLOWER;
    default: return ROLE_NONE;
    }
}

struct server_now server_now(enum server_state process, const struct view *v)
{
    enum server_state state = state_in_events(process, v);
    bool runs = state != SERVER_DOWN && state != SERVER_CRASHED && state != SERVER_UNREACHABLE;
    return (struct server_now){.state = state,
                               .role = role_in_state(state, v),
                               .epoch = v->epoch,
                               .zxid = v->zxid,
                               .leader = runs && v->leader > 0 ? v->leader : 0,
                               .vote = runs ? v->vote : 0};
}

bool server_now_leads(const struct server_now *s)
{
    return s->state == SERVER_SERVING && s->role == ROLE_LEADER;
}

static json_t *number_or_null(int64_t n)
{
    return n > 0 ? json_integer((json_int_t)n) : json_null();
}

json_t *server_now_json(const struct server_now *s)
{
    char zxid[24];
    snprintf(zxid, sizeof zxid, "0x%" PRIx64, (uint64_t)s->zxid);
    json_t *all = json_pack("{s:s, s:s, s:b}", "state", server_state_name(s->state), "role", role_name(s->role),
                            "serving", s->state == SERVER_SERVING);
    json_object_set_new(all, "epoch", json_integer((json_int_t)s->epoch));
    json_object_set_new(all, "zxid", json_string(zxid));
    json_object_set_new(all, "leader", number_or_null(s->leader));
    json_object_set_new(all, "vote", number_or_null(s->vote));
    return all;
}

json_t *ensemble_now_json(const struct ensemble_now *e)
{
    bool stopped = e->stopped_us != 0;
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "leader", number_or_null(e->leader), "epoch",
                     number_or_null(e->epoch), "stopped_us", number_or_null(e->stopped_us), "stopped_cause",
                     stopped ? json_string(outage_cause_name(e->cause)) : json_null(), "stopped_text",
                     stopped ? json_string(outage_cause_text(e->cause)) : json_null());
}
