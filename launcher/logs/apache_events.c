/* Derives events from the lines of one server. */
#include "launcher/logs/apache_events.h"

#include "control/trace_event.h"
#include "launcher/protocol/fields.h"

static bool is_sid(int32_t id)
{
    return id >= 0 && id < APACHE_SIDS;
}

/* A server logs each notification that it receives, and it sends its own vote to itself. */
static json_t *event_of_vote(struct apache_events *e, const struct apache_line *l)
{
    if (!is_sid(l->peer) || !is_sid(l->leader)) return NULL;
    e->failure[l->peer] = 0;
    e->votes[l->peer] = l->leader + 1;
    if (l->peer != e->id) {
        if (l->state == LOGGED_LEADING || l->state == LOGGED_FOLLOWING) e->settled = l->leader + 1;
        return NULL;
    }
    const struct apache_line *own = &e->own_vote;
    if (l->state != LOGGED_LOOKING || (own->leader == l->leader && own->round == l->round && own->zxid == l->zxid))
        return NULL;
    e->own_vote = *l;
    return EVENT_OBJECT(TRACE_VOTE, (leader, l->leader), (epoch, l->epoch), (zxid, l->zxid), (round, l->round));
}

static json_t *event_of_result(struct apache_events *e, const struct apache_line *l)
{
    int32_t leader = e->own_vote.kind == LINE_VOTE ? e->own_vote.leader : NO_ID, votes = 0;
    if (e->settled) leader = e->settled - 1;
    if (l->state == LOGGED_LEADING) leader = e->id;
    if (!is_sid(leader) || (leader == e->id && l->state != LOGGED_LEADING)) return NULL;
    for (int id = 0; id < APACHE_SIDS; id++) votes += e->votes[id] == leader + 1;
    if (votes == 0) return NULL; /* the log does not contain the election */
    return EVENT_OBJECT(TRACE_ELECTED, (leader, leader), (votes, votes),
                        (voters, e->voters > votes ? e->voters : votes), (round, e->own_vote.round));
}

static json_t *event_of_no_channel(struct apache_events *e, const struct apache_line *l)
{
    if (!is_sid(l->peer) || e->failure[l->peer] == l->failure + 1) return NULL;
    e->failure[l->peer] = l->failure + 1;
    return EVENT_OBJECT(TRACE_NO_CHANNEL, (peer, l->peer), (reason, line_failure_text(l->failure)));
}

static json_t *event_of_delay(enum trace_kind kind, const struct apache_line *l)
{
    return FIELD_SET(OBJECT(any_event, (fact, trace_name(kind))), inferred_event, lasted_us, l->number * 1000);
}

json_t *apache_events_take(struct apache_events *e, const struct apache_line *line)
{
    switch (line->kind) {
    case LINE_START: *e = (struct apache_events){.id = e->id, .voters = e->voters}; return NULL;
    case LINE_ELECTION:
        memset(e->votes, 0, sizeof e->votes);
        e->own_vote = (struct apache_line){0};
        e->settled = 0;
        return NULL;
    case LINE_VOTE: return event_of_vote(e, line);
    case LINE_STATE:
        return line->state == LOGGED_LEADING || line->state == LOGGED_FOLLOWING ? event_of_result(e, line) : NULL;
    case LINE_NO_CHANNEL: return event_of_no_channel(e, line);
    case LINE_FSYNC: return event_of_delay(TRACE_SLOW_FSYNC, line);
    case LINE_PAUSE: return event_of_delay(TRACE_JVM_PAUSE, line);
    default: return NULL;
    }
}
