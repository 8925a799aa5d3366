/* Members whose data differ from those of the leader. There are two causes: a majority has lost its data, so that one
 * zxid can identify two transactions, or a leader has omitted transactions from a DIFF (ZOOKEEPER-4925). Such a member
 * must neither win an election nor serve clients. See docs/reference/storage.md, "Members whose data differ".
 *
 * An ensemble that has lost nothing must never be affected. Therefore only evidence changes the state of the data, and
 * never the passing of time. A leader with an older epoch than the local data is no evidence, because it may have been
 * replaced without having detected it. It becomes evidence if a quorum still follows this leader afterwards
 * (probes_send()): another quorum has accepted the later epoch, so a member of both has lost its data. */
#include "base/map.h"
#include "zab/zab_private.h"

/* --- the state of the data --- */

/* The next state for each kind of evidence (row) and each state (column). */
// clang-format off
#define ROW(a, b, c, d, e, f) {DATA_##a, DATA_##b, DATA_##c, DATA_##d, DATA_##e, DATA_##f}
static const enum data_state data_moves[EVIDENCE_KINDS][DATA_STATES] = {
    /*                          UNCHECKED  SUSPECT    EQUAL         INCOMPARABLE  DIFFERENT  FOREIGN */
    [EVIDENCE_DIFF]       = ROW(UNCHECKED, SUSPECT,   UNCHECKED,    INCOMPARABLE, DIFFERENT, FOREIGN),
    [EVIDENCE_OLD_MATCH]  = ROW(UNCHECKED, UNCHECKED, EQUAL,        UNCHECKED,    DIFFERENT, FOREIGN),
    [EVIDENCE_MATCH]      = ROW(EQUAL,     EQUAL,     EQUAL,        EQUAL,        DIFFERENT, FOREIGN),
    [EVIDENCE_MISMATCH]   = ROW(SUSPECT,   SUSPECT,   INCOMPARABLE, INCOMPARABLE, DIFFERENT, FOREIGN),
    [EVIDENCE_DIFFERENCE] = ROW(DIFFERENT, DIFFERENT, DIFFERENT,    DIFFERENT,    DIFFERENT, DIFFERENT),
    [EVIDENCE_LOST_EPOCH] = ROW(FOREIGN,   FOREIGN,   FOREIGN,      FOREIGN,      FOREIGN,   FOREIGN),
    [EVIDENCE_SNAPSHOT]   = ROW(EQUAL,     EQUAL,     EQUAL,        EQUAL,        EQUAL,     EQUAL),
};
// clang-format on

void data_observe(struct zab *z, enum evidence e)
{
    z->data = data_moves[e][z->data];
}

void zab_compared_digest(struct zab *z, bool equal)
{
    enum evidence match = z->learner.phase == LEARNER_ACTIVE ? EVIDENCE_MATCH : EVIDENCE_OLD_MATCH;
    data_observe(z, equal ? match : EVIDENCE_MISMATCH);
}

bool zab_doubts_data(const struct zab *z)
{
    return z->learner.phase == LEARNER_ACTIVE && z->data == DATA_SUSPECT;
}

bool data_may_lead(const struct zab *z)
{
    return z->data != DATA_DIFFERENT && z->data != DATA_FOREIGN;
}

/* A server with different data may have acknowledged the last transactions of its log before it detected the
 * difference. The next leader must have them. A late vote can name this server itself, which must not lead. */
bool data_may_support(const struct zab *z, struct vote v)
{
    if (z->data != DATA_DIFFERENT) return z->data != DATA_FOREIGN;
    if (v.leader == z->config->sid) return false;
    return vote_reaches(v, z->current_epoch, z->history.logged);
}

/* --- checksums --- */

/* Size in bytes of the data of UPTODATE: a zxid, and the checksum of the leader's data at this zxid. */
enum { SUM_SIZE = 16 };

uint64_t data_sum(const struct zab *z)
{
    if (!tree_digests(z->tree)) return 0;
    uint64_t sum = tree_digest(z->tree);
    size_t at = 0;
    int64_t session;
    int32_t timeout_ms;
    while (tree_session_next(z->tree, &at, &session, &timeout_ms))
        sum += hash_u64((uint64_t)session ^ hash_u64((uint64_t)timeout_ms));
    return sum != 0 ? sum : 1;
}

/* The hash covers only the header, which identifies a transaction. The bytes after the header may differ between
 * members if one of them received the transaction from an Apache member. */
int64_t data_hash(struct slice record)
{
    size_t len = record.len > TXN_HEADER_SIZE ? TXN_HEADER_SIZE : record.len > 0 ? (size_t)record.len : 0;
    int64_t hash = (int64_t)hash_bytes(0, record.p, len);
    return hash != 0 ? hash : 1;
}

int64_t data_last_hash(const struct zab *z)
{
    const struct history *h = &z->history;
    const struct entries *q = h->pending.count > 0 ? &h->pending : &h->window;
    if (q->count == 0 || entries_at(q, q->count - 1)->zxid != h->logged) return 0;
    return data_hash(buf_slice(entries_at(q, q->count - 1)->record));
}

/* --- leader --- */

/* Apache learners ignore the data of UPTODATE. */
void data_send_checksum(const struct learner_peer *p, struct bytes *b)
{
    if (p->synced_sum == 0) return;
    bytes_i64(b, p->synced_to);
    bytes_i64(b, (int64_t)p->synced_sum);
}

bool data_allow_election(struct zab *z, const struct learner_peer *p)
{
    struct election_member *m = &z->members[p->index];
    struct vote own = m->own;
    bool known = m->own_known, established = z->leader.phase >= LEADER_SYNC;
    int64_t epoch = established ? z->current_epoch : z->leader.epoch;
    m->own_known = false;
    if (!known) return !established; /* the member sends its vote when it is LOOKING again */
    bool ahead = own.peer_epoch > epoch || (established && own.peer_epoch == epoch && own.zxid > z->history.logged);
    if (ahead && !m->rejection_logged)
        ZAB_EVENT(z, TRACE_PEER_REJECTED, .link = LINK_LEARNER, .id = p->sid, .reason = REASON_AHEAD);
    if (ahead) m->rejection_logged = true;
    return !ahead;
}

/* A probe is a PING, whose zxid the learners of both engines return. Its zxid is the negated serial of the next
 * connection, so an answer shows that the learner still followed this leader after the peer had connected. */
void probes_send(struct zab *z)
{
    bool wanted = false;
    list_each(l, &z->peers) wanted |= peer_of(l)->phase == PEER_AHEAD;
    list_each(l, &z->peers) {
        struct learner_peer *p = peer_of(l);
        if (wanted && p->phase == PEER_ACTIVE)
            packet_put(outlink_bytes(&p->to, z->u), PKT_PING, -z->next_serial, SLICE_NULL);
    }
}

/* A leader that has been replaced never gets these answers. It steps down after syncLimit, which closes the
 * connection. */
void probes_count(struct zab *z)
{
    if (z->leader.phase != LEADER_ACTIVE) return;
    list_each(l, &z->peers) {
        struct learner_peer *ahead = peer_of(l);
        if (ahead->phase != PEER_AHEAD) continue;
        member_set following = member_bit(z->self);
        list_each(k, &z->peers) {
            const struct learner_peer *p = peer_of(k);
            if (p->probed > ahead->serial && peer_counts(z, p)) following |= member_bit(p->index);
        }
        if (is_agreed(z, following)) leader_send_epoch(z, ahead);
    }
}

/* The zxid is that of a ping or of a probe. A follower also forwards the answers of its observers, which may be
 * older. */
void probes_on_ping(struct zab *z, struct learner_peer *p, int64_t zxid)
{
    if (zxid > p->ponged) p->ponged = zxid;
    if (p->phase != PEER_ACTIVE || zxid >= -p->probed || zxid < -z->next_serial) return;
    p->probed = -zxid;
    probes_count(z);
}

/* --- learner --- */

/* These cases show that the data differ:
 * - The leader has another transaction with the last zxid of this server, or another checksum.
 * - The leader's DIFF has a gap, or a digest does not match after it.
 * - The leader sends a TRUNC of applied transactions.
 * - The leader has reached the epoch of foreign data. */
void learner_replace_data(struct zab *z)
{
    struct learner *ln = &z->learner;
    zab_serve(z, SERVICE_NONE, REASON_DIFFERS);
    if (ln->phase == LEARNER_ACTIVE) peers_close(z);
    update_link(z->u, LINK_CLOSE, LINK_LEADER, ln->link.id);
    ln->up = false;
    ln->retry_at = z->now; /* learner_stop() then does not close the link again */
    ln->give_up_at = TIME_NEVER;
    learner_move(z, LEARNER_KEEPING);
    data_observe(z, EVIDENCE_DIFFERENCE);
    ln->ticket = history_keep(&z->history, z->u);
}

bool data_reject_epoch(struct zab *z, struct slice leaderinfo)
{
    struct cursor c = cursor_slice(leaderinfo);
    cursor_i32(&c); /* the protocol version */
    bool confirmed = cursor_i32(&c) == LEADERINFO_CONFIRMED;
    int64_t leaders_last = cursor_i64(&c);

    /* A leader has each transaction of its own epoch, unless a majority has lost its data and used the epoch again. A
     * synchronisation would show that, but a server that has accepted a later epoch gets none. */
    int64_t last = z->history.logged;
    bool is_of_this_epoch = zxid_epoch(last) == z->learner.epoch && zxid_counter(last) > 0;
    bool leader_lacks_it = confirmed && !c.bad && is_of_this_epoch && last > leaders_last;

    /* A quorum has accepted the epoch of the local data. Either this leader has been replaced and has not detected it
     * yet, or a majority has lost its data. Only in the second case can a quorum confirm the leader. */
    bool leader_is_older = z->learner.epoch < z->current_epoch || leader_lacks_it;
    if (leader_is_older && !data_are_restored(z)) {
        if (confirmed) data_observe(z, EVIDENCE_LOST_EPOCH);
        learner_refuse_leader(z, REASON_OTHER_HISTORY);
        return true;
    }

    /* The leader's epoch has reached the epoch of the local data, so a snapshot can replace these data. */
    if (z->data != DATA_FOREIGN) return false;
    learner_replace_data(z);
    return true;
}

bool data_are_restored(const struct zab *z)
{
    return z->config->restored && z->opened == 0;
}

bool data_differ(struct zab *z, struct slice said)
{
    struct cursor c = cursor_slice(said);
    int64_t zxid = cursor_i64(&c), theirs = cursor_i64(&c), ours = (int64_t)data_sum(z);
    /* The leader has sent all transactions up to `zxid`. If one of them is missing here, its zxid is below the end
     * of the local log, which then belongs to another history. The start of an epoch is no transaction. */
    bool missing = zxid > z->history.applied && zxid_counter(zxid) != 0;
    bool has_later = zxid < z->history.applied && zxid_counter(z->history.applied) != 0;
    bool comparable = said.len == SUM_SIZE && !has_later && ours != 0;
    if (!comparable) return z->data == DATA_SUSPECT;
    if (theirs == ours && !missing) {
        data_observe(z, EVIDENCE_MATCH);
        return false;
    }
    z->metrics.digest_mismatches_count++;
    ZAB_EVENT(z, TRACE_DIGEST_MISMATCH, .zxid = zxid, .expected = theirs, .actual = ours);
    return true;
}

bool data_part(struct zab *z, struct slice said)
{
    struct cursor c = cursor_slice(said);
    int32_t what = cursor_i32(&c);
    int64_t theirs = cursor_i64(&c);
    if (c.bad || what != SNAP_DIFFERS) return false;
    ZAB_EVENT(z, TRACE_DIGEST_MISMATCH, .zxid = z->history.logged, .expected = theirs, .actual = data_last_hash(z));
    return true;
}

/* The zxids of an epoch are consecutive. The end of an epoch cannot be checked here; only a digest shows that it is
 * missing. */
bool data_have_gap(const struct zab *z, int64_t zxid)
{
    int64_t last = z->history.logged;
    if (zxid <= last || zxid == last + 1) return false;
    bool begins_epoch = zxid_epoch(zxid) > zxid_epoch(last) || zxid_counter(last) == 0;
    bool first = zxid_counter(zxid) == 1 || zxid == zxid_make(zxid_epoch(zxid), z->config->initial_counter) + 1;
    return !(begins_epoch && first);
}
