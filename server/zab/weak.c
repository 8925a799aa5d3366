/* The weak guarantees of Apache ZooKeeper that server/zab reproduces on request (docs/reference/weak-guarantees.md).
 * They change what clients experience. They do not change votes, epochs, logs or commits. */
#include "zab/zab_private.h"

/* --- WEAK_OLD_LEADER --- */

/* A leader that has lost its quorum, and still answers clients. Apache ZooKeeper checks the quorum once per tick, and
 * disconnects its clients and learners only then. Here, the leader steps down at once, so that the next election does
 * not wait. With WEAK_OLD_LEADER, the layer above continues to see a leader that is about to step down: it answers
 * reads, syncs and renewals from the old data, and proposes nothing. Its learners stay connected (PEER_KEPT), so their
 * clients experience the same. Meanwhile this server votes, follows and acknowledges as usual. The phase ends after at
 * most a tick, and earlier if this server can serve again. Source: Leader.lead() (3.9.6).
 *
 * A learner receives the first vote of its old leader. Therefore it can report which of its clients have read old data.
 * Observers get no other votes without asking. Clients of an Apache learner are not reported. */

bool deposed_begin(struct zab *z, enum reason why)
{
    bool leads = z->state == PEER_LEADING && z->leader.phase == LEADER_ACTIVE && why == REASON_NO_QUORUM;
    if (!leads || !is_weak(z->config, WEAK_OLD_LEADER)) return false;
    z->user.deposed(z->user.arg);
    z->deposed_until = z->now + 1 + (int64_t)rnd_below(&z->rnd, (uint64_t)ticks_us(z, 1));
    return true;
}

static void disconnect(struct zab *z, bool observers)
{
    list_each_safe(l, &z->peers) {
        struct learner_peer *p = list_entry(l, struct learner_peer, link);
        if (p->phase == PEER_KEPT && (observers || !p->observer)) peer_close(z, p);
    }
}

void deposed_on_vote(struct zab *z, int64_t sid)
{
    if (!is_deposed(z)) return;
    list_each(l, &z->peers) {
        const struct learner_peer *p = list_entry(l, struct learner_peer, link);
        if (p->phase == PEER_KEPT && p->sid == sid) return; /* it only says that it follows this server */
    }
    disconnect(z, false);
}

void deposed_tell_observers(struct zab *z)
{
    if (!is_deposed(z)) return;
    for (size_t i = 0; i < z->n_members; i++) {
        struct election_member *m = &z->members[i];
        if ((int)i != z->self && !zab_votes(z, m->sid) && m->channel == CHANNEL_UP) election_send_vote(z, &m->link);
    }
}

void deposed_heard(struct zab *z, int64_t sid, int64_t round)
{
    struct learner *ln = &z->learner;
    bool has_left = ln->phase == LEARNER_ACTIVE && sid == ln->leader && round > z->election.decided_round;
    if (has_left && ln->leader_left_us == 0 && is_weak(z->config, WEAK_OLD_LEADER)) ln->leader_left_us = z->now;
}

void deposed_end(struct zab *z)
{
    if (!is_deposed(z)) return;
    z->deposed_until = 0;
    disconnect(z, true);
    z->user.serve(z->user.arg, SERVICE_NONE, REASON_NO_QUORUM);
}

/* --- WEAK_UNCOMMITTED --- */

/* Apache ZooKeeper applies its whole log when it starts, and
 * truncates it when it has found a leader. Until then, read-only mode shows writes that a quorum may lack. With
 * WEAK_UNCOMMITTED, a copy of the tree does so here, because this server's own tree has only committed data. */
void uncommitted_show(struct zab *z)
{
    const struct entries *pending = &z->history.pending;
    if (!is_weak(z->config, WEAK_UNCOMMITTED) || pending->count == 0) return;
    z->shown = zab_tree_copy(z);
    if (!z->shown) return; /* a large tree shows only committed data */
    for (size_t i = 0; i < pending->count; i++)
        tree_apply(z->shown, buf_slice(entries_at(pending, i)->record), NULL, NULL, NULL);
}

void uncommitted_hide(struct zab *z)
{
    if (z->shown) zab_discard(z, z->shown);
    z->shown = NULL;
}

/* --- WEAK_OLD_WRITE: a learner sends the requests of its clients after the other output of the iteration --- */

bool zab_sends_later(const struct zab *z, int64_t session)
{
    const struct bytes *requests = &z->learner.requests;
    struct cursor at = cursor_slice(bytes_slice(requests));
    struct quorum_packet q;
    while (cursor_left(&at) > 0 && quorum_packet_get(&at, &q)) {
        struct cursor data = cursor_slice(q.data);
        if (cursor_i64(&data) == session) return true;
    }
    return false;
}

struct bytes *learner_output(struct zab *z)
{
    struct learner *ln = &z->learner;
    if (bytes_waiting(&ln->requests) > 0) {
        bytes_put(&ln->link.out, ln->requests.data + ln->requests.head, bytes_waiting(&ln->requests));
        bytes_clear(&ln->requests);
    }
    return &ln->link.out;
}

/* --- the fault of a late write --- */

bool zab_commits_held(const struct zab *z)
{
    return z->leader.commits_held;
}
