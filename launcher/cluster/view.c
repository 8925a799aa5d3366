/* Updates the state of a server from its events. */
#include "launcher/cluster/view.h"

#include <stdio.h>
#include <string.h>

#include "launcher/protocol/fields.h"

static const char *const role_names[] = {
    [ROLE_NONE] = "-",        [ROLE_LOOKING] = "looking",   [ROLE_FOLLOWER] = "follower",
    [ROLE_LEADER] = "leader", [ROLE_OBSERVER] = "observer", [ROLE_STANDALONE] = "standalone",
};

const char *role_name(enum role r)
{
    return role_names[r];
}

enum role role_parse(const char *name)
{
    for (enum role r = ROLE_LOOKING; r <= ROLE_STANDALONE; r++) {
        if (strcmp(role_names[r], name) == 0) return r;
    }
    return ROLE_NONE;
}

bool view_leads(const struct view *v, const struct view *other)
{
    bool leads = v->role == ROLE_LEADER || v->role == ROLE_STANDALONE;
    return v->serving && leads && (!other || v->epoch > other->epoch);
}

bool view_follows(const struct view *v, const struct view *leader)
{
    return v->serving || v->alone_us <= leader->served_us;
}

bool view_has_learner(const struct view *v, int64_t id)
{
    for (size_t i = 0; i < v->n_learner_ids; i++)
        if (v->learner_ids[i] == id) return true;
    return false;
}

static void add_learner(struct view *v, int64_t id)
{
    if (v->n_learner_ids < MEMBERS_MOST && !view_has_learner(v, id)) v->learner_ids[v->n_learner_ids++] = id;
}

static void remove_learner(struct view *v, int64_t id)
{
    for (size_t i = 0; i < v->n_learner_ids; i++)
        if (v->learner_ids[i] == id) v->learner_ids[i] = v->learner_ids[--v->n_learner_ids];
}

void view_reset(struct view *v)
{
    *v = (struct view){.epoch = v->epoch,
                       .zxid = v->zxid,
                       .leader = NO_SERVER,
                       .vote = NO_SERVER,
                       .status_id = v->status_id,
                       .answered = v->answered};
#define UNKNOWN(name, member, help) v->name = -1;
    STATUS_NUMBERS(UNKNOWN)
}

static void take_ready(struct view *v, const json_t *event)
{
    v->ready = true;
    snprintf(v->engine, sizeof v->engine, "%s", FIELD(event, TRACE_READY, engine));
    snprintf(v->version, sizeof v->version, "%s", FIELD(event, TRACE_READY, version));
    snprintf(v->admin, sizeof v->admin, "%s", FIELD(event, TRACE_READY, admin));
    snprintf(v->metrics, sizeof v->metrics, "%s", FIELD(event, TRACE_READY, metrics));
}

static enum role role_of_state(const char *state, bool alone)
{
    if (alone && strcmp(state, "following") != 0) return ROLE_STANDALONE; /* an attached server can be reconfigured */
    if (strcmp(state, "looking") == 0) return ROLE_LOOKING;
    if (strcmp(state, "following") == 0) return ROLE_FOLLOWER;
    if (strcmp(state, "leading") == 0) return ROLE_LEADER;
    if (strcmp(state, "observing") == 0) return ROLE_OBSERVER;
    return role_parse(state);
}

static void set_serving(struct view *v, bool serving, int64_t at_us)
{
    if (serving && !v->serving) v->served_us = at_us;
    if (!serving) v->served_us = 0;
    if (serving) v->refused_us = 0;
    v->serving = serving;
}

static void take_status(struct view *v, const struct event_line *told, bool alone)
{
    const json_t *event = told->line;
    v->role = role_of_state(FIELD(event, TRACE_STATUS, state), alone);
    set_serving(v, FIELD(event, TRACE_STATUS, serving), told->at_us);
    v->read_only = FIELD(event, TRACE_STATUS, read_only);
    v->epoch = FIELD_OR(event, TRACE_STATUS, epoch, v->epoch);
    v->zxid = FIELD_OR(event, TRACE_STATUS, zxid, v->zxid);
    v->leader = FIELD_SERVER(event, TRACE_STATUS, leader);
    if (alone && v->leader != NO_SERVER) v->leader = told->sid; /* a standalone server ignores its myid */
    if (v->leader != NO_SERVER) v->vote = v->leader;
#define READ(name, member, help) v->name = field_number(event, #name, -1);
    STATUS_NUMBERS(READ)
    v->status_id = FIELD_OR(event, TRACE_STATUS, id, v->status_id);
}

static void raise_to(int64_t *v, int64_t to)
{
    if (to > *v) *v = to;
}

void view_take(struct view *v, const struct event_line *event, bool alone)
{
    const json_t *f = event->line;
    switch (event->kind) {
    case TRACE_STATE:
        v->role = role_of_state(FIELD(f, TRACE_STATE, state), alone);
        v->read_only = false;
        v->n_learner_ids = 0;
        set_serving(v, false, event->at_us);
        break;
    case TRACE_READ_ONLY:
        v->role = ROLE_LOOKING;
        v->read_only = true;
        raise_to(&v->zxid, FIELD_OR(f, TRACE_READ_ONLY, zxid, -1));
        break;
    case TRACE_SERVING:
        v->role = role_of_state(FIELD(f, TRACE_SERVING, state), alone);
        set_serving(v, true, event->at_us);
        /* Both numbers fall if the server has lost or replaced its data. */
        v->epoch = FIELD_OR(f, TRACE_SERVING, epoch, v->epoch);
        v->zxid = FIELD_OR(f, TRACE_SERVING, zxid, v->zxid);
        break;
    case TRACE_LOADED: v->loaded = FIELD(f, TRACE_LOADED, zxid); break;
    case TRACE_NOT_SERVING: set_serving(v, false, event->at_us); break;
    case TRACE_VOTE: v->vote = FIELD_SERVER(f, TRACE_VOTE, leader); break;
    case TRACE_ELECTED: v->vote = v->leader = FIELD_SERVER(f, TRACE_ELECTED, leader); break;
    case TRACE_LOST_LEADER:
        if (strcmp(FIELD(f, TRACE_LOST_LEADER, reason), reason_text(REASON_OTHER_HISTORY)) == 0) {
            v->refused_us = event->at_us;
            v->refused_leader = v->leader;
        }
        v->leader = v->vote = NO_SERVER;
        v->role = ROLE_LOOKING; /* its next event says so, too */
        set_serving(v, false, event->at_us);
        break;
    case TRACE_SYNC_SENT: add_learner(v, FIELD(f, TRACE_SYNC_SENT, peer)); break;
    case TRACE_LOST_LEARNER: remove_learner(v, FIELD(f, TRACE_LOST_LEARNER, peer)); break;
    case TRACE_EPOCH: v->epoch = FIELD_OR(f, TRACE_EPOCH, epoch, v->epoch); break;
    case TRACE_SYNCED:
    case TRACE_FIRST_COMMIT: raise_to(&v->zxid, FIELD_OR(f, TRACE_FIRST_COMMIT, zxid, -1)); break;
    case TRACE_READY:
    case TRACE_REACHABLE: take_ready(v, f); break;
    case TRACE_SLOW_FSYNC:
    case TRACE_JVM_PAUSE:
    case TRACE_NO_CHANNEL: return; /* the server may have a leader that no poll has shown yet */
    case TRACE_ANSWER: raise_to(&v->answered, FIELD(f, TRACE_ANSWER, id)); break;
    case TRACE_STATUS: take_status(v, event, alone); break;
    default: break; /* other events do not change the state */
    }
    if (v->role == ROLE_NONE || v->role == ROLE_LOOKING) raise_to(&v->alone_us, event->at_us);
}
