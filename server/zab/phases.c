/* The phases of a learner, of a leader and of a learner's connection at the leader: which phase may follow which, and
 * what must be true between two steps. A violation is a bug of this server, so it ends the process before it can
 * acknowledge or commit anything. */
#include <assert.h>

#include "zab/zab_private.h"

#define TO(PHASE) (1u << (PHASE))

/* Each phase can also end in IDLE, because every server can return to LOOKING at any time. */
static const unsigned learner_moves[] = {
    [LEARNER_IDLE] = TO(LEARNER_CONNECTING),
    [LEARNER_CONNECTING] = TO(LEARNER_CONNECTING) | TO(LEARNER_INFO_SENT),
    [LEARNER_INFO_SENT] =
        TO(LEARNER_CONNECTING) | TO(LEARNER_EPOCH_STORING) | TO(LEARNER_EPOCH_ACKED) | TO(LEARNER_KEEPING),
    [LEARNER_EPOCH_STORING] = TO(LEARNER_EPOCH_ACKED),
    [LEARNER_EPOCH_ACKED] = TO(LEARNER_SYNCING) | TO(LEARNER_KEEPING),
    [LEARNER_SYNCING] = TO(LEARNER_RECEIVING) | TO(LEARNER_INSTALLING) | TO(LEARNER_STORING) | TO(LEARNER_KEEPING),
    [LEARNER_RECEIVING] = TO(LEARNER_SYNCING),
    [LEARNER_INSTALLING] = TO(LEARNER_STORING),
    [LEARNER_STORING] = TO(LEARNER_SYNCED),
    [LEARNER_SYNCED] = TO(LEARNER_ACTIVE) | TO(LEARNER_KEEPING),
    [LEARNER_KEEPING] = 0,
    [LEARNER_ACTIVE] = TO(LEARNER_KEEPING),
};

static const unsigned leader_moves[] = {
    [LEADER_IDLE] = TO(LEADER_DISCOVERY) | TO(LEADER_ACTIVE), /* a standalone server leads at once */
    [LEADER_DISCOVERY] = TO(LEADER_EPOCH_STORING),
    [LEADER_EPOCH_STORING] = TO(LEADER_EPOCH),
    [LEADER_EPOCH] = TO(LEADER_SYNC),
    [LEADER_SYNC] = TO(LEADER_ACTIVE),
    [LEADER_ACTIVE] = 0,
};

static const unsigned peer_moves[] = {
    [PEER_CONNECTED] = TO(PEER_INFORMED),
    [PEER_INFORMED] = TO(PEER_AHEAD) | TO(PEER_EPOCH_SENT),
    [PEER_AHEAD] = TO(PEER_EPOCH_SENT),
    [PEER_EPOCH_SENT] = TO(PEER_EPOCH_ACKED),
    [PEER_EPOCH_ACKED] = TO(PEER_SNAPSHOT) | TO(PEER_SYNC_SENT),
    [PEER_SNAPSHOT] = TO(PEER_SYNC_SENT),
    [PEER_SYNC_SENT] = TO(PEER_ACKED),
    [PEER_ACKED] = TO(PEER_ACTIVE),
    [PEER_ACTIVE] = TO(PEER_KEPT),
    [PEER_KEPT] = 0,
};

void learner_move(struct zab *z, enum learner_phase to)
{
    assert(to == LEARNER_IDLE || (learner_moves[z->learner.phase] & TO(to)));
    z->learner.phase = to;
}

void leader_move(struct zab *z, enum leader_phase to)
{
    assert(to == LEADER_IDLE || (leader_moves[z->leader.phase] & TO(to)));
    z->leader.phase = to;
}

void peer_move(struct learner_peer *p, enum peer_phase to)
{
    assert(peer_moves[p->phase] & TO(to));
    p->phase = to;
}

static void check_history(const struct zab *z)
{
    const struct history *h = &z->history;
    size_t n = h->pending.count;
    assert(h->durable <= h->logged);
    assert(h->logged == (n > 0 ? entries_at(&h->pending, n - 1)->zxid : h->applied));
    assert(n == 0 || entries_at(&h->pending, 0)->zxid > h->applied);
    /* The zxids of a standalone server go on into the next epoch without an election. */
    assert(z->config->standalone || zxid_epoch(h->applied) <= z->current_epoch);
    assert(z->current_epoch <= z->accepted_epoch);
    assert(tree_zxid(z->tree) == h->applied);
}

void zab_check_members(const struct zab *z)
{
    /* An observer may have learned of a change in the election, before the follower that serves it applies the change.
     */
    bool early = z->state == PEER_OBSERVING && z->config->observer_masters;
    assert(early || z->service != SERVICE_FULL || !z->config->reconfig || members_version(z) <= zab_zxid(z));
}

void zab_check(const struct zab *z)
{
    bool leads = z->state == PEER_LEADING, follows = z->state == PEER_FOLLOWING || z->state == PEER_OBSERVING;
    assert((z->leader.phase != LEADER_IDLE) == leads);
    assert((z->learner.phase != LEARNER_IDLE) == follows);
    assert(!z->leader.stepping_down || leads);
    if (z->service == SERVICE_FULL)
        assert(leads ? z->leader.phase == LEADER_ACTIVE : z->learner.phase == LEARNER_ACTIVE);
    /* A server whose data are known to differ neither leads nor serves. */
    assert(data_may_lead(z) || (!leads && z->service == SERVICE_NONE));
    assert(!zab_doubts_data(z));
    check_history(z);
    /* A learner that serves clients stops within syncLimit after the last packet of its leader. */
    assert(z->learner.phase != LEARNER_ACTIVE || z->learner.give_up_at <= z->now + ticks_us(z, z->config->sync_limit));
    list_each(l, &z->peers) {
        const struct learner_peer *p = list_entry(l, struct learner_peer, link);
        assert((p->snap != NULL) == (p->phase == PEER_SNAPSHOT));
        assert(leads || p->phase <= PEER_INFORMED || (zab_hosts_observers(z) && p->observer));
    }
}
