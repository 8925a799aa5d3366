/* Computes the state of the ensemble from events. */
#include "launcher/history/events/model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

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
    struct model *m = xmalloc(sizeof *m);
    model_begin(m, false);
    return m;
}

struct model *model_copy(const struct model *m)
{
    struct model *copy = xmalloc(sizeof *copy);
    *copy = *m;
    return copy;
}

void model_free(struct model *m)
{
    free(m);
}

void model_begin(struct model *m, bool alone)
{
    memset(m, 0, sizeof *m);
    m->alone = alone;
    m->ensemble.leader = NO_SERVER;
    for (size_t id = 0; id < MODEL_SIDS; id++) m->servers[id].view.leader = m->servers[id].view.vote = NO_SERVER;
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
    e->leader = NO_SERVER;
    for (int64_t id = 0; id <= m->last; id++) {
        const struct server_past *p = &m->servers[id];
        if (p->view.epoch > e->epoch) e->epoch = p->view.epoch;
        if (p->process != SERVER_UP || !view_leads(&p->view, leader)) continue;
        leader = &p->view;
        e->leader = id;
    }
}

struct moment model_take(struct model *m, const struct event_line *event)
{
    struct moment now = {.server = {.leader = NO_SERVER, .vote = NO_SERVER}};
    if (event->sid >= 0 && event->sid < MODEL_SIDS) {
        struct server_past *p = &m->servers[event->sid];
        take_server(p, event, m->alone);
        if (event->sid > m->last) m->last = event->sid;
        const struct server_past *leader = m->ensemble.leader >= 0 ? &m->servers[m->ensemble.leader] : NULL;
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
                               .leader = runs ? v->leader : NO_SERVER,
                               .vote = runs ? v->vote : NO_SERVER};
}

bool server_now_leads(const struct server_now *s)
{
    return s->state == SERVER_SERVING && s->role == ROLE_LEADER;
}

json_t *server_now_json(const struct server_now *s)
{
    json_t *all = OBJECT(status_server, (state, server_state_name(s->state)), (role, role_name(s->role)),
                         (serving, s->state == SERVER_SERVING));
    FIELD_SET(all, status_server, epoch, s->epoch);
    FIELD_SET(all, status_server, zxid, s->zxid);
    FIELD_SET(all, status_server, leader, SERVER_OR_NULL(s->leader));
    FIELD_SET(all, status_server, vote, SERVER_OR_NULL(s->vote));
    return all;
}

json_t *ensemble_now_json(const struct ensemble_now *e)
{
    bool stopped = e->stopped_us != 0;
    json_t *all =
        OBJECT(status_cluster, (leader, SERVER_OR_NULL(e->leader)), (epoch, NULL_UNLESS(e->epoch > 0, e->epoch)),
               (stopped_us, NULL_UNLESS(e->stopped_us > 0, e->stopped_us)),
               (stopped_cause, NULL_UNLESS(stopped, outage_cause_name(e->cause))),
               (stopped_text, NULL_UNLESS(stopped, outage_cause_text(e->cause))));
    if (e->slept_us) FIELD_SET(all, status_cluster, stopped_slept_us, e->slept_us);
    return all;
}
