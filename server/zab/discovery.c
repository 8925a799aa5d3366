/* Phase 1 of ZAB: the elected leader establishes a new epoch.
 *
 *   learner                                leader
 *   FOLLOWERINFO (accepted epoch)    -->   chooses an epoch above those of a quorum, and stores it
 *   stores the epoch as accepted     <--   LEADERINFO (new epoch)
 *   ACKEPOCH (end of its history)    -->   with a quorum that is not ahead of it, the epoch is established
 *
 * The election only suggests a leader. This phase gives the two guarantees on which the later ones depend:
 *
 * - An epoch has at most one leader, so a zxid identifies one transaction. A server's ACKEPOCH counts only the first
 *   time that it accepts an epoch, and any two quorums share a server.
 * - The leader has each committed transaction. A quorum has that transaction on disk, so one of them is in the quorum
 *   for the epoch, and its history is not ahead of the leader's. No earlier leader can commit afterwards, because this
 *   quorum rejects earlier epochs.
 *
 * The paper calls the packets CEPOCH, NEWEPOCH and ACK-E. Source: Leader.java (getEpochToPropose, waitForEpochAck),
 * Learner.java (registerWithLeader), 3.8.0; docs/apache/quorum.md 3. */
#include <assert.h>

#include "zab/zab_private.h"

/* --- the learner --- */

void learner_send_info(struct zab *z)
{
    struct bytes info = {0};
    learner_info_put(&info, &(struct learner_info){z->config->sid, LEARNER_PROTOCOL_VERSION, members_version(z)});
    if (data_are_restored(z)) bytes_i32(&info, LEARNER_RESTORED);
    learner_move(z, LEARNER_INFO_SENT);
    learner_send(z, is_observer(z) ? PKT_OBSERVERINFO : PKT_FOLLOWERINFO, zxid_make(z->accepted_epoch, 0),
                 bytes_slice(&info));
    bytes_free(&info);
}

void learner_ack_epoch(struct zab *z, bool counts)
{
    bool stored = z->learner.phase == LEARNER_EPOCH_STORING && z->history.persisted >= z->learner.ticket;
    assert(stored || !counts);

    /* A server with different data reports an empty log, because an Apache leader then sends a snapshot. Such a leader
     * cannot check that it has all transactions of this server, so this server checks the leader's vote. A vote can be
     * older than a power failure of its candidate, so a zkserver leader gets the real zxid too. */
    bool differs = z->data == DATA_DIFFERENT;
    struct bytes data = {0};
    bytes_i32(&data, counts && data_may_support(z, z->election.decided) ? (int32_t)z->current_epoch : -1);
    bytes_i32(&data, differs ? ACKEPOCH_SNAPSHOT : 0);
    bytes_i64(&data, data_last_hash(z));
    if (differs) bytes_i64(&data, z->history.logged);
    learner_send(z, PKT_ACKEPOCH, differs ? 0 : z->history.logged, bytes_slice(&data));
    bytes_free(&data);

    learner_move(z, LEARNER_EPOCH_ACKED);
    ZAB_EVENT(z, TRACE_EPOCH_ACKED, .epoch = z->learner.epoch, .leader = z->learner.leader);
}

void learner_on_leaderinfo(struct zab *z, const struct quorum_packet *q)
{
    struct learner *ln = &z->learner;
    ln->epoch = zxid_epoch(q->zxid);
    if (ln->epoch < 0 || ln->epoch >= EPOCH_END) {
        learner_lose_leader(z, REASON_MALFORMED);
        return;
    }
    if (data_reject_epoch(z, q->data)) return;

    /* This server has accepted a later epoch, whose leader relies on it to support no earlier one. An observer may
     * still join, because it then counts towards no quorum (peer_counts()). */
    if (ln->epoch < z->accepted_epoch && !is_observer(z)) {
        learner_refuse_leader(z, REASON_EPOCH_OLD);
        return;
    }

    /* Another leader may have chosen the same epoch, and counted this server. */
    if (ln->epoch <= z->accepted_epoch) {
        learner_ack_epoch(z, false);
        return;
    }

    /* The two rules above must hold after a restart, so ACKEPOCH waits for the disk (learner_persisted()). */
    z->accepted_epoch = ln->epoch;
    ln->ticket = history_store_epochs(&z->history, z->u, z->accepted_epoch, z->current_epoch);
    learner_move(z, LEARNER_EPOCH_STORING);
}

/* --- the leader --- */

void leader_send_epoch(struct zab *z, struct learner_peer *p)
{
    uint8_t data[16];
    be32_put(data, LEARNER_PROTOCOL_VERSION);
    be32_put(data + 4, LEADERINFO_CONFIRMED);
    be64_put(data + 8, (uint64_t)z->history.logged);
    packet_put(outlink_bytes(&p->to, z->u), PKT_LEADERINFO, zxid_make(leader_epoch(z), 0),
               slice_of(data, p->phase == PEER_AHEAD ? sizeof data : 4));
    peer_move(p, PEER_EPOCH_SENT);
}

/* Chooses the new epoch after a quorum has sent FOLLOWERINFO. Each earlier established epoch was accepted by a member
 * of this quorum, so the new one is higher. */
static void leader_choose_epoch(struct zab *z)
{
    if (!is_agreed(z, peers_from(z, PEER_INFORMED))) return;

    int64_t newest = z->accepted_epoch;
    peers_each(l, z) {
        const struct learner_peer *p = peer_of(l);
        if (p->phase >= PEER_INFORMED && p->accepted_epoch > newest) newest = p->accepted_epoch;
    }
    if (newest >= EPOCH_END) return;

    /* The leader counts itself for the epoch, so it stores the epoch before it announces it. */
    struct leader *ld = &z->leader;
    ld->epoch = z->accepted_epoch = newest + 1;
    ld->ticket = history_store_epochs(&z->history, z->u, z->accepted_epoch, z->current_epoch);
    leader_begin_phase(z, LEADER_EPOCH_STORING);
    ZAB_EVENT(z, TRACE_EPOCH_PROPOSED, .epoch = ld->epoch);
}

static void leader_announce_epoch(struct zab *z)
{
    leader_begin_phase(z, LEADER_EPOCH);
    peers_each(l, z) {
        if (peer_of(l)->phase == PEER_INFORMED) leader_send_epoch(z, peer_of(l));
    }
}

/* Establishes the new epoch after a quorum has sent ACKEPOCH, and starts the synchronisation of these learners. */
static void leader_establish_epoch(struct zab *z)
{
    struct leader *ld = &z->leader;
    member_set agree = peers_from(z, PEER_EPOCH_ACKED);
    list_each(l, &z->peers) {
        if (!peer_of(l)->epoch_counts) agree &= ~member_bit(peer_of(l)->index);
    }
    if (!is_agreed(z, agree)) return;

    /* The leader's log is now the history of the new epoch. */
    z->current_epoch = ld->epoch;
    ld->ticket = history_store_epochs(&z->history, z->u, z->accepted_epoch, z->current_epoch);
    leader_begin_phase(z, LEADER_SYNC);
    z->election.decided.peer_epoch = ld->epoch;
    ZAB_EVENT(z, TRACE_EPOCH, .epoch = ld->epoch);

    members_name(z, zxid_make(ld->epoch, 0));
    peers_each(l, z) {
        if (peer_of(l)->phase == PEER_EPOCH_ACKED) sync_send(z, peer_of(l));
    }
}

void discovery_progress(struct zab *z)
{
    struct leader *ld = &z->leader;
    if (ld->phase == LEADER_DISCOVERY) leader_choose_epoch(z);
    if (ld->phase == LEADER_EPOCH_STORING && z->history.persisted >= ld->ticket) leader_announce_epoch(z);
    if (ld->phase == LEADER_EPOCH) leader_establish_epoch(z);
}

void leader_on_followerinfo(struct zab *z, struct learner_peer *p)
{
    bool too_late = z->leader.phase >= LEADER_EPOCH_STORING && p->accepted_epoch > z->leader.epoch;
    if (!too_late) {
        election_add_supporter(z, p->index);
        if (z->leader.phase >= LEADER_EPOCH)
            leader_send_epoch(z, p);
        else
            leader_progress(z);
        return;
    }

    /* The learner has accepted a later epoch, so it cannot follow this one. A new election brings a voter back, unless
     * it would win with data that the majority has lost. */
    bool votes = !p->observer && (voters(z) & member_bit(p->index));
    if (votes && (p->restored || data_allow_election(z, p))) {
        zab_look(z, REASON_EPOCH_OLD);
        return;
    }
    peer_move(p, PEER_AHEAD);
    probes_send(z);
    probes_count(z);
}

/* Returns whether the learner may have committed transactions that this leader lacks. */
static bool is_ahead(const struct zab *z, const struct learner_peer *p)
{
    /* Newer members may have committed transactions without the members of this leader (reconfig.c, rule 4). */
    if (z->config->reconfig && p->members_version > members_version(z)) return true;

    /* Each committed transaction is on a quorum of the active voters. */
    if (!zab_votes(z, p->sid)) return false;

    /* The epoch comes first: a longer log of an earlier epoch has transactions that the later epoch has discarded. */
    const struct leader *ld = &z->leader;
    if (p->current_epoch != ld->own_epoch) return p->current_epoch > ld->own_epoch;
    return p->logged > ld->own_zxid;
}

void leader_on_ackepoch(struct zab *z, struct learner_peer *p)
{
    /* After the epoch is established, a longer history does not matter: what its quorum lacks was never committed. */
    bool established = z->leader.phase >= LEADER_SYNC;
    if (!established && p->epoch_counts && is_ahead(z, p)) {
        peer_reject(z, p, REASON_AHEAD);
        return;
    }

    peer_move(p, PEER_EPOCH_ACKED);
    if (established)
        sync_send(z, p);
    else if (p->epoch_counts)
        leader_progress(z);
    else
        election_remove_supporter(z, p->index); /* It had accepted this epoch before, so only a later one counts it. */
}
