/* Phase 3 of ZAB: the leader proposes transactions, and commits them in order.
 *
 *   follower                         leader                                       observer
 *   logs it                   <--    PROPOSAL (zxid, record)
 *   ACK, when it is on disk   -->    with a quorum, it is committed and applied
 *   applies it                <--    COMMIT (zxid)             INFORM (record)    -->   logs and applies it
 *
 * A client's write is answered when it is applied, so it is then on the disks of a quorum, and each later leader has it
 * (discovery.c). Links and logs keep the order of the zxids. So an ACK also covers all earlier proposals, and all
 * servers apply the same sequence.
 *
 * Source: Leader.java (propose, tryToCommit), Follower.java, Observer.java (3.8.0); docs/apache/quorum.md 5 to 7. */
#include <assert.h>

#include "control/exit_code.h"
#include "zab/zab_private.h"

/* --- the leader proposes --- */

/* Returns the buffer for a broadcast packet to this learner. Apache's followers cannot process broadcast packets
 * between NEWLEADER and UPTODATE, so these packets are stored in `held` until UPTODATE is sent. */
static struct bytes *broadcast_bytes(struct zab *z, struct learner_peer *p)
{
    return p->phase == PEER_ACTIVE ? outlink_bytes(&p->to, z->u) : &p->held;
}

/* The leader of an ensemble steps down instead of proposing the last zxid of its epoch (Leader.propose()). A standalone
 * server continues in the next epoch. */
int64_t zab_next_zxid(struct zab *z)
{
    struct leader *ld = &z->leader;
    if (zab_steps_down(z)) return -1;
    assert(ld->phase == LEADER_ACTIVE);
    if (!z->config->standalone && zxid_counter(ld->proposed) >= UINT32_MAX - 1) {
        zab_look(z, REASON_COUNTER_FULL);
        return -1;
    }
    if (zxid_counter(ld->proposed) == UINT32_MAX) ld->proposed = zxid_make(zxid_epoch(ld->proposed) + 1, 0);
    return ld->proposed + 1;
}

void zab_propose(struct zab *z, int64_t zxid, struct buf *record)
{
    struct leader *ld = &z->leader;
    assert(zxid == ld->proposed + 1);
    ld->proposed = zxid;
    members_of_record(z, buf_slice(record));
    if (!ld->committed_one) candidate_begin_attempt(z);

    ld->proposal_last = record->len;
    if (ld->proposal_min < 0 || ld->proposal_last < ld->proposal_min) ld->proposal_min = ld->proposal_last;
    if (ld->proposal_last > ld->proposal_max) ld->proposal_max = ld->proposal_last;
    if (!z->config->standalone) z->metrics.proposal_count++;

    /* A learner in an earlier phase gets the proposal with its synchronisation. */
    peers_each(l, z) {
        struct learner_peer *p = peer_of(l);
        if (p->phase < PEER_SYNC_SENT || p->observer) continue;
        packet_put(broadcast_bytes(z, p), PKT_PROPOSAL, zxid, buf_slice(record));
        if (p->acked >= p->sent) p->ack_due_at = z->now + ticks_us(z, z->config->sync_limit);
        p->sent = zxid;
    }

    /* The leader's disk works in parallel with those of the followers, and counts like one of them. */
    history_append(&z->history, z->u, (struct entry){zxid, record});
}

void zab_reset_proposal_stats(struct zab *z)
{
    z->leader.proposal_last = z->leader.proposal_min = z->leader.proposal_max = -1;
}

int64_t zab_outstanding(const struct zab *z)
{
    return z->history.pending.count > 0 && !is_deposed(z) ? z->history.logged : 0;
}

/* --- a learner logs and acknowledges --- */

bool learner_log_record(struct zab *z, const struct quorum_packet *q)
{
    struct learner *ln = &z->learner;
    struct cursor c = cursor_slice(q->data);
    struct txn_header h;
    if (!txn_header_get(&c, &h) || h.zxid != q->zxid || zxid_epoch(h.zxid) > ln->epoch) return false;

    /* An Apache leader starts to forward proposals before it reads the zxid of its snapshot, so the snapshot may
     * already contain this transaction. */
    if (ln->incoming && h.zxid <= ln->incoming_zxid) return true;

    /* A transaction that cannot be applied must not be logged or acknowledged. If it were in the log, this server
     * would exit at every start. */
    int64_t newest = z->history.logged;
    if (ln->incoming)
        newest = ln->behind.count > 0 ? entries_at(&ln->behind, ln->behind.count - 1)->zxid : ln->incoming_zxid;
    if (h.zxid <= newest || !txn_is_whole(q->data, q->zxid) || !members_of_record(z, q->data)) return false;

    struct entry e = {q->zxid, buf_new(q->data.p, (size_t)q->data.len)};
    if (ln->incoming)
        entries_push(&ln->behind, e);
    else
        history_append(&z->history, z->u, e);
    ln->received++;
    return true;
}

/* The leader counts this ACK for a commit, so it is sent only for a transaction that survives a power failure. */
void learner_durable(struct zab *z, int64_t zxid)
{
    assert(zxid <= z->history.durable);
    if (z->learner.phase >= LEARNER_SYNCED && !is_observer(z)) learner_send(z, PKT_ACK, zxid, SLICE_NULL);
}

/* --- the leader commits --- */

/* A voter, and the zxid up to which its log is on disk. */
struct voter_disk {
    member_set whose;
    int64_t zxid;
};

/* Writes the voters that count for commits to `sorted`, in descending order of zxid, and returns their number. These
 * are the voters that have acknowledged NEWLEADER, and this server if it is a voter. */
static int voter_disks_sorted(const struct zab *z, struct voter_disk sorted[MEMBERS_MAX])
{
    int n = 0;
    if (voters(z) & member_bit(z->self)) sorted[n++] = (struct voter_disk){member_bit(z->self), z->history.durable};
    list_each(l, &z->peers) {
        const struct learner_peer *p = peer_of(l);
        if (p->phase < PEER_ACKED || !(voters(z) & member_bit(p->index))) continue;
        int at = n++;
        for (; at > 0 && sorted[at - 1].zxid < p->acked; at--) sorted[at] = sorted[at - 1];
        sorted[at] = (struct voter_disk){member_bit(p->index), p->acked};
    }
    return n;
}

/* Returns the highest zxid that a quorum has on disk, or 0 if no quorum is connected. */
static int64_t agreed_zxid(const struct zab *z)
{
    if (z->config->standalone) return z->history.durable;
    struct voter_disk sorted[MEMBERS_MAX];
    member_set have = 0;
    int n = voter_disks_sorted(z, sorted);
    for (int i = 0; i < n; i++) {
        have |= sorted[i].whose;
        if (!is_agreed(z, have)) continue;
        return sorted[i].zxid;
    }
    return 0;
}

/* Returns whether a quorum has the transaction on disk. leader_commit() asserts it, because everything else depends on
 * it. */
static bool is_on_quorum(const struct zab *z, int64_t zxid)
{
    if (z->config->standalone) return zxid <= z->history.durable;
    member_set have = zxid <= z->history.durable ? member_bit(z->self) : 0;
    list_each(l, &z->peers) {
        const struct learner_peer *p = peer_of(l);
        if (p->phase >= PEER_ACKED && zxid <= p->acked) have |= member_bit(p->index);
    }
    struct quorum_count c = agreement(z, have);
    return c.have >= c.need;
}

void leader_send_commit(struct zab *z, const struct entry *e, int64_t leader)
{
    static const int32_t types[2][2] = {{PKT_COMMIT, PKT_INFORM}, {PKT_COMMIT_AND_ACTIVATE, PKT_INFORM_AND_ACTIVATE}};
    bool change = leader != LEADER_UNSAID;
    struct bytes data[2] = {{0}, {0}}; /* index 0: followers, index 1: observers */
    for (int i = 0; i < 2 && change; i++) bytes_i64(&data[i], leader);
    if (change) bytes_put(&data[1], buf_slice(e->record).p, (size_t)buf_slice(e->record).len);
    peers_each(l, z) {
        struct learner_peer *p = peer_of(l);
        if (p->phase < PEER_SYNC_SENT) continue;
        struct slice with = p->observer ? buf_slice(e->record) : SLICE_NULL;
        if (change) with = bytes_slice(&data[p->observer]);
        packet_put(broadcast_bytes(z, p), types[change][p->observer], e->zxid, with);
    }
    for (int i = 0; i < 2; i++) bytes_free(&data[i]);
}

/* Records that all open proposals need a quorum of the active members, which are about to be replaced. */
static void keep_former_members(struct zab *z)
{
    struct membership_problem wrong;
    membership_free(&z->leader.former);
    membership_get(&z->leader.former, members_text(z), &wrong);
    z->leader.former_upto = z->leader.proposed;
}

void leader_commit(struct zab *z)
{
    struct leader *ld = &z->leader;
    if (ld->commits_held) return;

    int64_t agreed = agreed_zxid(z);
    while (ld->phase == LEADER_ACTIVE && z->history.pending.count > 0) {
        struct entry *e = entries_at(&z->history.pending, 0);
        if (e->zxid > agreed) break;
        assert(is_on_quorum(z, e->zxid));

        /* A learner may have acknowledged this proposal without having received the activation. The former members can
         * then still elect a leader, so a quorum of them must have it (reconfig.c, rule 2). */
        if (e->zxid <= ld->former_upto && !members_have(z, &ld->former, e->zxid)) break;

        if (!z->config->standalone) {
            z->metrics.commit_count++;
            summary_add(&z->metrics.quorum_ack_latency, record_age_us(z, buf_slice(e->record)));
        }
        if (!ld->committed_one) ZAB_EVENT(z, TRACE_FIRST_COMMIT, .zxid = e->zxid, .epoch = ld->epoch);
        ld->committed_one = true;

        bool change = members_change_at(z, e->zxid);
        int64_t leader = change ? members_leader(z, e->zxid) : LEADER_UNSAID;
        if (change) keep_former_members(z);
        leader_send_commit(z, e, leader);
        zab_commit_next(z);

        /* The activation changes the quorum, and may end the leadership of this server. */
        if (change && !members_hold(z, members_newest(z), leader)) agreed = agreed_zxid(z);
    }
}

void leader_on_ack(struct zab *z, struct learner_peer *p, int64_t zxid)
{
    /* Apache followers before 3.8.5 may acknowledge a proposal before they acknowledge NEWLEADER. The proposal is on
     * their disk. Its acknowledgement counts as soon as the follower has acknowledged NEWLEADER. */
    if (p->phase == PEER_SYNC_SENT) {
        if (zxid > p->acked && zxid <= p->sent) p->acked = zxid;
        return;
    }
    if (zxid > p->sent) {
        peer_reject(z, p, REASON_UNEXPECTED);
        return;
    }

    if (zxid > p->acked) p->acked = zxid;
    p->ack_due_at = p->acked < p->sent ? z->now + ticks_us(z, z->config->sync_limit) : TIME_NEVER;
    leader_progress(z);
}

/* --- a learner applies --- */

struct slice record_after_leader(struct slice data)
{
    enum { ID = 8 };
    return data.len < ID ? SLICE_NULL : slice_of(data.p + ID, (size_t)data.len - ID);
}

/* Activates the newest configuration after its transaction is committed. The packet contains the id of the server
 * that leads the new members. */
static void change_members(struct zab *z, const struct quorum_packet *q)
{
    struct cursor c = cursor_slice(q->data);
    int64_t leader = cursor_i64(&c);
    if (c.bad)
        learner_lose_leader(z, REASON_MALFORMED);
    else if (z->u->exit_code == 0 && !zab_doubts_data(z))
        members_hold(z, members_newest(z), leader);
}

/* `leader` is as for host_commit(). */
static void learner_commit(struct zab *z, int64_t zxid, int64_t leader)
{
    if (z->history.pending.count > 0 && entries_at(&z->history.pending, 0)->zxid == zxid) {
        if (zab_hosts_observers(z)) host_commit(z, leader);
        zab_commit_next(z);
        if (zab_hosts_observers(z)) host_committed(z);
    } else if (z->history.pending.count > 0 || zxid > z->history.applied) {
        zab_fatal(z, REASON_COMMIT_MISMATCH, EXIT_COMMIT_MISMATCH, zxid);
    }
}

void learner_on_broadcast(struct zab *z, const struct quorum_packet *q)
{
    switch (q->type) {
    case PKT_PROPOSAL:
        z->metrics.learner_proposal_received_count++;
        summary_add(&z->metrics.proposal_latency, record_age_us(z, q->data));
        if (!learner_log_record(z, q)) learner_lose_leader(z, REASON_UNEXPECTED);
        break;
    case PKT_COMMIT:
        z->metrics.learner_commit_received_count++;
        if (z->history.pending.count > 0)
            summary_add(&z->metrics.commit_propagation_latency,
                        record_age_us(z, buf_slice(entries_at(&z->history.pending, 0)->record)));
        learner_commit(z, q->zxid, LEADER_UNSAID);
        break;
    case PKT_INFORM:
        if (learner_log_record(z, q))
            learner_commit(z, q->zxid, LEADER_UNSAID);
        else
            learner_lose_leader(z, REASON_UNEXPECTED);
        break;
    case PKT_COMMIT_AND_ACTIVATE:
        learner_commit(z, q->zxid, q->data.len >= 8 ? (int64_t)be64_get(q->data.p) : LEADER_UNSAID);
        change_members(z, q);
        break;
    case PKT_INFORM_AND_ACTIVATE:
        if (learner_log_record(z, &(struct quorum_packet){.zxid = q->zxid, .data = record_after_leader(q->data)})) {
            learner_commit(z, q->zxid, LEADER_UNSAID);
            change_members(z, q);
        } else {
            learner_lose_leader(z, REASON_UNEXPECTED);
        }
        break;
    case PKT_PING: learner_answer_ping(z, q->zxid); break;
    case PKT_REVALIDATE:
    case PKT_SYNC: z->user.from_leader(z->user.arg, q); break;
    default: learner_lose_leader(z, REASON_UNEXPECTED); break;
    }
    if (zab_doubts_data(z)) learner_replace_data(z);
}
