/* Election channels to unlisted peers, which are servers that neither configuration lists. A newer configuration
 * may list them, because members do not all receive it at the same time. An unlisted peer that is LOOKING therefore
 * gets our vote in reply, as in Apache, but its own vote does not count here. Source:
 * FastLeaderElection.java (WorkerReceiver), LearnerHandler.java (3.8.0).
 *
 * Other servers send an unlisted peer the id of the leader, and it may synchronise, but quorums do not include it. */
#include "zab/zab_private.h"

static struct unlisted_peer *unlisted_by_sid(struct zab *z, int64_t sid)
{
    for (int i = 0; i < UNLISTED_MAX; i++) {
        if (z->unlisted[i].here && z->unlisted[i].link.id == sid) return &z->unlisted[i];
    }
    return NULL;
}

static struct unlisted_peer *unlisted_add(struct zab *z, int64_t sid)
{
    struct unlisted_peer *s = unlisted_by_sid(z, sid);
    for (int i = 0; i < UNLISTED_MAX && !s; i++) {
        if (!z->unlisted[i].here) s = &z->unlisted[i];
    }
    if (!s) return NULL;
    s->here = true;
    s->link.kind = LINK_ELECTION;
    s->link.id = sid;
    bytes_clear(&s->link.out);
    return s;
}

static void reject(struct zab *z, int64_t sid, enum reason why)
{
    ZAB_EVENT(z, TRACE_PEER_REJECTED, .link = LINK_ELECTION, .id = sid, .reason = why);
    update_link(z->u, LINK_CLOSE, LINK_ELECTION, sid);
}

void unlisted_link(struct zab *z, const struct event *e)
{
    struct unlisted_peer *s = unlisted_by_sid(z, e->id);
    struct notification n;
    if (e->type == EV_LINK_UP && !unlisted_add(z, e->id)) {
        reject(z, e->id, REASON_STRANGER);
    } else if (e->type == EV_LINK_DOWN && s) {
        s->here = false;
    } else if (e->type == EV_LINK_FRAME && s) {
        if (!notification_get(e->frame, &n)) {
            s->here = false;
            reject(z, e->id, REASON_MALFORMED);
        } else if (!members_received(z, n.config) && n.state == PEER_LOOKING) {
            election_send_vote(z, &s->link);
        }
    }
}

bool unlisted_remove(struct zab *z, int64_t sid, struct bytes *out)
{
    struct unlisted_peer *s = unlisted_by_sid(z, sid);
    if (!s) return false;
    s->here = false;
    bytes_free(out);
    *out = s->link.out;
    s->link.out = (struct bytes){0};
    return true;
}

struct bytes *unlisted_output(struct zab *z, int64_t sid)
{
    struct unlisted_peer *s = unlisted_by_sid(z, sid);
    return !s ? NULL : &s->link.out;
}

void unlisted_free(struct zab *z)
{
    for (int i = 0; i < UNLISTED_MAX; i++) bytes_free(&z->unlisted[i].link.out);
}
