/* Tests of followers and observers at the level of packets: joining an epoch (phase 1), synchronisation (phase 2) and
 * broadcast (phase 3). Most of them check that data are on disk before they are acknowledged. The quoted rules are from
 * quorum.md (3.8.0) unless another source is given. */
#include <stdio.h>

#include "control/exit_code.h"
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/txn_make.h"
#include "tests/lib/unit.h"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

/* Creates server 1 of 3 without booting it. */
static void learner(void)
{
    driver_new(&d, 1, 3, 0);
}

/* Sends a packet from the leader, 3. */
static void leader(int32_t type, int64_t zxid)
{
    hear(&d, LINK_LEADER, 3, type, zxid);
}

static void proposes(int64_t zxid)
{
    hear_record(&d, 3, PKT_PROPOSAL, zxid);
}

#define ck_says(text) ck_sent(&d, LINK_LEADER, 3, text)

static struct quorum_packet take_packet(void)
{
    struct slice piece;
    struct quorum_packet q;
    ck_assert(driver_take(&d, LINK_LEADER, 3, &piece));
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q));
    return q;
}

static enum peer_state state(void)
{
    return driver_status(&d).state;
}

static bool serving(void)
{
    return driver_status(&d).service == SERVICE_FULL;
}

static int64_t applied(void)
{
    return tree_zxid(zab_tree(core_zab(d.core)));
}

/* --- phase 1: the epoch --- */

CASE("epoch", NULL, teardown)

/* 1: FOLLOWERINFO "acceptedEpoch<<32, LearnerInfo := long sid, int protocolVersion = 0x10000, long configVersion". */
TEST(followerinfo_says_who_it_is_and_what_it_accepted)
{
    learner();
    follow_elected(&d, 4, 3);
    struct slice piece;
    struct quorum_packet q;
    struct learner_info info;
    ck_assert(driver_take(&d, LINK_LEADER, 3, &piece));
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q));
    ck_assert_int_eq(q.type, PKT_FOLLOWERINFO);
    ck_assert_int_eq(q.zxid, Z(4, 0));
    ck_assert_int_eq(q.data.len, 20);
    c = cursor_slice(q.data);
    ck_assert(learner_info_get(&c, &info));
    ck_assert_int_eq(info.sid, 1);
    ck_assert_int_eq(info.protocol_version, 0x10000);
    ck_assert_int_eq(info.config_version, 0);
}

/* 2: "Missing files default to the epoch of the last zxid." */
TEST(unknown_epochs_are_those_of_the_last_zxid)
{
    learner();
    driver_load_many(&d, 6, 1, 2, Z(6, 2));
    follow_elected(&d, -1, -1);
    ck_says("FOLLOWERINFO 6:0 sid 1");
    ck_assert_int_eq(driver_status(&d).epoch, 6);
}

/* A crash during a synchronisation leaves the transactions of an epoch on the disk before the epoch itself. */
TEST(a_stored_epoch_is_not_older_than_the_last_zxid)
{
    learner();
    driver_load_many(&d, 6, 1, 2, Z(6, 2));
    driver_boot(&d, 5, 5);
    ck_event(&d, TRACE_VOTE, "vote leader=1 epoch=6 zxid=0x600000002 round=1");
}

TEST(a_log_with_the_same_zxid_twice_is_not_loaded)
{
    learner();
    driver_load(&d, Z(1, 1), 0);
    driver_load(&d, Z(1, 1), 0);
    ck_assert_int_eq(d.exit_code, EXIT_SNAPSHOT_LOAD);
}

/* 3: "newE > accE : store acceptedEpoch=newE; ACKEPOCH(lastZxid, currentEpoch)"; "acceptedEpoch before ACKEPOCH" on
 * disk. */
TEST(ackepoch_waits_for_the_disk)
{
    learner();
    driver_load_many(&d, 2, 1, 5, Z(2, 3));
    follow_elected(&d, 4, 3);
    driver_forget(&d);
    d.holds_disk = true;
    leader(PKT_LEADERINFO, Z(5, 0));
    ck_disk(&d, "epochs 5/3");
    ck_says("");
    driver_persist(&d);
    ck_says("ACKEPOCH 2:5 epoch 3"); /* the last logged zxid, committed or not */
}

/* 3: "newE == acceptedEpoch: send -1 in ACKEPOCH". */
TEST(an_epoch_accepted_before_is_acked_with_minus_one)
{
    learner();
    follow_elected(&d, 5, 3);
    driver_forget(&d);
    leader(PKT_LEADERINFO, Z(5, 0));
    ck_disk(&d, "");
    ck_says("ACKEPOCH 0:0 epoch -1");
}

/* 3: "newE < acceptedEpoch: abort". */
TEST(an_older_epoch_is_refused)
{
    learner();
    follow_elected(&d, 5, 3);
    driver_forget(&d);
    leader(PKT_LEADERINFO, Z(4, 0));
    ck_says("");
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_assert_ptr_nonnull(strstr(driver_links(&d), "close leader 3"));
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='proposed epoch is older than an accepted epoch'");
    ck_disk(&d, "");
}

/* A leader with an older epoch than that of our data cannot have the transactions acknowledged since then: most members
 * have lost them. Observers refuse such a leader as well. (Not in Apache, whose observers follow.) */
TEST(a_leader_from_before_our_data_is_refused)
{
    learner();
    follow_elected(&d, 5, 4);
    driver_forget(&d);
    leader(PKT_LEADERINFO, Z(3, 0));
    ck_says("");
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='epoch of the leader is older than the local data'");
}

/* Apache's leader keeps its epoch even if learners refuse it repeatedly. So there is a pause between the attempts. (Not
 * in Apache.) */
TEST(a_leader_that_keeps_an_older_epoch_is_asked_ever_more_seldom)
{
    learner();
    follow_elected(&d, 5, 3);
    int64_t longest = 0;
    for (int i = 0; i < 12; i++) {
        leader(PKT_LEADERINFO, Z(4, 0));
        ck_assert_int_eq(state(), PEER_LOOKING);
        driver_forget(&d);
        hear_vote(&d, 2, PEER_FOLLOWING, 3, 0, 0, 1);
        hear_vote(&d, 3, PEER_LEADING, 3, 0, 0, 1);
        ck_assert_int_eq(state(), PEER_FOLLOWING);
        int64_t since = d.now_us;
        while (!strstr(driver_links(&d), "open leader 3")) driver_time(&d, 1000);
        int64_t waited = d.now_us - since;
        ck_assert(i == 0 ? waited == 0 : waited >= longest);
        longest = waited;
        driver_up(&d, LINK_LEADER, 3);
    }
    ck_assert_int_eq(longest, 5000 * 1000);
}

/* If the election port shows that the leader may have crashed, the next attempt is immediate. */
TEST(the_pause_ends_when_the_leaders_channel_breaks)
{
    learner();
    follow_elected(&d, 5, 3);
    for (int i = 0; i < 2; i++) {
        leader(PKT_LEADERINFO, Z(4, 0));
        driver_forget(&d);
        hear_vote(&d, 2, PEER_FOLLOWING, 3, 0, 0, 1);
        hear_vote(&d, 3, PEER_LEADING, 3, 0, 0, 1);
        if (i == 0) driver_up(&d, LINK_LEADER, 3);
    }
    ck_assert_str_eq(driver_links(&d), "");
    driver_down(&d, LINK_ELECTION, 3, REASON_RESET);
    driver_time(&d, 0);
    ck_assert_ptr_nonnull(strstr(driver_links(&d), "open leader 3"));
}

/* An accepted epoch is kept, even if the leader is lost before the epoch is on disk. */
TEST(what_was_accepted_is_kept_after_the_leader_is_lost)
{
    learner();
    follow_elected(&d, 4, 3);
    leader(PKT_LEADERINFO, Z(6, 0));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    driver_forget(&d);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 1), 3, 2);
    driver_time(&d, 300 * 1000);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    driver_up(&d, LINK_LEADER, 3);
    ck_says("FOLLOWERINFO 6:0 sid 1");
    leader(PKT_LEADERINFO, Z(5, 0));
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* --- phase 2: the history --- */

/* Accepts epoch 2 up to ACKEPOCH, and discards the output. */
static void join(void)
{
    follow_elected(&d, 1, 1);
    leader(PKT_LEADERINFO, Z(2, 0));
    driver_forget(&d);
}

CASE("history", NULL, teardown)

/* "before ACK(NEWLEADER): everything received (log fsynced) and only then currentEpoch": the epoch is the last op. */
TEST(newleader_is_acked_when_all_before_it_is_on_disk)
{
    learner();
    driver_load_many(&d, 1, 1, 2, Z(1, 2));
    join();
    d.holds_disk = true;
    leader(PKT_DIFF, Z(1, 4));
    proposes(Z(1, 3));
    leader(PKT_COMMIT, Z(1, 3));
    proposes(Z(1, 4));
    leader(PKT_COMMIT, Z(1, 4));
    leader(PKT_NEWLEADER, Z(2, 0));
    ck_disk(&d, "append 1:3, append 1:4, epochs 2/2");
    ck_says("");
    driver_persist_some(&d, 2);
    ck_says("");
    driver_persist_some(&d, 1);
    ck_says("ACK 2:0");
}

/* "cut the log after the entry with that zxid". */
TEST(trunc_drops_what_the_leader_lacks)
{
    learner();
    driver_load_many(&d, 1, 1, 5, Z(1, 2));
    join();
    leader(PKT_TRUNC, Z(1, 3));
    ck_disk(&d, "trunc 1:3");
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 3));
    proposes(Z(1, 4));
    leader(PKT_COMMIT, Z(1, 4));
    leader(PKT_NEWLEADER, Z(2, 0));
    ck_disk(&d, "append 1:4, epochs 2/2");
    ck_says("ACK 2:0");
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(applied(), Z(1, 4));
}

/* The server exits only at the end of the iteration. */
TEST(packets_after_a_fatal_error_do_not_change_the_disk)
{
    learner();
    follow_active(&d, 1);
    leader(PKT_COMMIT, Z(1, 1));
    ck_assert_int_eq(d.exit_code, EXIT_COMMIT_MISMATCH);
    d.u.exit_code = d.exit_code; /* the same iteration */
    proposes(Z(1, 1));
    ck_disk(&d, "");
}

/* An Apache leader does this if it has sent the COMMIT of 1:4, and has not applied that transaction yet. */
TEST(trunc_of_a_commit_of_the_same_leader_causes_another_attempt)
{
    learner();
    driver_load_many(&d, 1, 1, 5, Z(1, 4));
    follow_elected(&d, 1, 1);
    leader(PKT_LEADERINFO, Z(1, 0));
    driver_forget(&d);
    leader(PKT_TRUNC, Z(1, 3));
    ck_assert_int_eq(d.exit_code, 0);
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_disk(&d, "");
}

/* Committed transactions are applied only after UPTODATE, because the leader may fail before it. */
TEST(nothing_is_applied_before_uptodate)
{
    learner();
    driver_load_many(&d, 1, 1, 3, Z(1, 1));
    join();
    leader(PKT_DIFF, Z(1, 4));
    proposes(Z(1, 4));
    leader(PKT_COMMIT, Z(1, 4));
    leader(PKT_NEWLEADER, Z(2, 0));
    ck_assert_int_eq(applied(), Z(1, 1));
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(applied(), Z(1, 4)); /* including its own transactions 2 and 3, which the leader has as well */
}

/* "A learner may not serve clients before UPTODATE", "UPTODATE: ACK(newE<<32)". */
TEST(service_begins_with_uptodate)
{
    learner();
    join();
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(2, 0));
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    ck_assert_ptr_nonnull(strstr(driver_links(&d), "close client 0"));
    ck_says("ACK 2:0");
    ck_assert(!serving());
    leader(PKT_UPTODATE, -1);
    ck_says("ACK 2:0");
    ck_assert(serving());
    ck_assert_int_eq(driver_status(&d).epoch, 2);
    ck_event(&d, TRACE_SYNCED, "synced leader=3 mode=DIFF zxid=0x0 transactions=0");
    ck_event(&d, TRACE_SERVING, "serving state=following epoch=2 zxid=0x200000000");
}

/* 7 of the checklist: "ACK order: NEWLEADER first, then proposals in zxid order, only after fsync." */
TEST(outstanding_proposals_are_acked_after_newleader)
{
    learner();
    join();
    d.holds_disk = true;
    leader(PKT_DIFF, Z(1, 1));
    proposes(Z(1, 1));
    leader(PKT_COMMIT, Z(1, 1));
    proposes(Z(2, 1)); /* the epoch is already established, so these are outstanding */
    proposes(Z(2, 2));
    leader(PKT_NEWLEADER, Z(2, 0));
    driver_persist_some(&d, 3);
    ck_says("");
    driver_persist_some(&d, 1);
    ck_says("ACK 2:0, ACK 2:1, ACK 2:2");
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(applied(), Z(1, 1));
    leader(PKT_COMMIT, Z(2, 1));
    ck_assert_int_eq(applied(), Z(2, 1));
}

/* "After NEWLEADER: COMMITs may arrive for proposals received before it. Queue and apply after UPTODATE." */
TEST(a_commit_between_newleader_and_uptodate_waits)
{
    learner();
    join();
    leader(PKT_DIFF, 0);
    proposes(Z(2, 1));
    leader(PKT_NEWLEADER, Z(2, 0));
    leader(PKT_COMMIT, Z(2, 1));
    ck_assert_int_eq(applied(), 0);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(applied(), Z(2, 1));
}

TEST(a_proposal_between_newleader_and_uptodate_is_acked_by_its_own)
{
    learner();
    join();
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(2, 0));
    driver_forget(&d);
    d.holds_disk = true;
    proposes(Z(2, 1));
    ck_says("");
    driver_persist(&d);
    ck_says("ACK 2:1");
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(applied(), 0);
}

/* This also applies to a proposal that arrives while the epoch is being written, because it is not on disk yet. */
TEST(a_proposal_behind_newleader_is_not_acked_with_it)
{
    learner();
    join();
    d.holds_disk = true;
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(2, 0));
    proposes(Z(2, 1));
    ck_disk(&d, "epochs 2/2, append 2:1");
    driver_persist_some(&d, 1);
    ck_says("ACK 2:0");
    driver_persist_some(&d, 1);
    ck_says("ACK 2:1");
}

/* "Between NEWLEADER and UPTODATE a PING is legal"; but the first packet that the leader receives after NEWLEADER must
 * be the ACK. */
TEST(pings_are_not_answered_before_the_newleader_ack)
{
    learner();
    join();
    d.holds_disk = true;
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(2, 0));
    leader(PKT_PING, Z(2, 0));
    ck_says("");
    driver_persist(&d);
    ck_says("ACK 2:0");
    leader(PKT_PING, Z(2, 0));
    ck_says("PING 2:0");
}

TEST(a_newleader_of_another_epoch_is_refused)
{
    learner();
    join();
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(3, 0));
    ck_says("");
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* After NEWLEADER, the vote contains the new epoch (election.md 5). */
TEST(a_followers_vote_carries_the_new_epoch)
{
    learner();
    join();
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(2, 0));
    leader(PKT_UPTODATE, -1);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 1, 1);
    ck_sent(&d, LINK_ELECTION, 2, "following 3 0:0 epoch 2 round 1");
}

/* If the leader is lost before UPTODATE, its transactions stay in the log, uncommitted. */
TEST(the_history_of_a_lost_leader_is_pending)
{
    learner();
    join();
    leader(PKT_DIFF, Z(1, 2));
    proposes(Z(1, 1));
    leader(PKT_COMMIT, Z(1, 1));
    proposes(Z(1, 2));
    leader(PKT_COMMIT, Z(1, 2));
    leader(PKT_NEWLEADER, Z(2, 0));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_assert_int_eq(applied(), 0);
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 2));
    ck_assert_int_eq(driver_status(&d).epoch, 2); /* the transactions belong to epoch 2 */
}

/* --- SNAP --- */

/* Returns the leader's data: three znodes and one session, at 1:9. */
static struct tree *leaders_tree(void)
{
    struct tree *t = tree_new(9);
    struct txn_maker m = {.session = 5, .zxid = Z(1, 5), .time = 77};
    must_create(t, &m, "/a", "one");
    must_create(t, &m, "/a/b", "two");
    must_apply(t, make_create_session(&m, 0x0300000000000001, 9000));
    must_apply(t, make_create(&m, "/e", SLICE_NULL, ACL_WORLD_READ, true, 2));
    ck_assert_int_eq(tree_zxid(t), Z(1, 9));
    bytes_free(&m.bytes);
    return t;
}

CASE("snapshot", NULL, teardown)

/* "(take snapshot if SNAP/TRUNC) store currentEpoch, sync everything received to disk; ACK". */
TEST(a_snapshot_is_on_disk_before_newleader_is_acked)
{
    learner();
    driver_load_many(&d, 1, 1, 3, Z(1, 1));
    join();
    d.holds_disk = d.holds_snapshots = true;
    struct tree *t = leaders_tree();
    leader(PKT_SNAP, Z(1, 9));
    hear_snapshot(&d, t, true);
    proposes(Z(1, 10));
    leader(PKT_COMMIT, Z(1, 10));
    ck_disk(&d, "");
    leader(PKT_NEWLEADER, Z(2, 0));
    ck_disk(&d, ""); /* the log is replaced only after the snapshot is complete */
    d.holds_snapshots = false;
    driver_step(&d, (struct event){.type = EV_SNAPSHOT_MORE});
    ck_disk(&d, "trunc 1:9, base 1:9, append 1:10, epochs 2/2");
    ck_says("");
    driver_persist(&d);
    ck_says("ACK 2:0");
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(applied(), Z(1, 10));
    ck_event(&d, TRACE_SNAPSHOT, "snapshot zxid=0x100000009");
    ck_event(&d, TRACE_SYNCED, "synced leader=3 mode=SNAP zxid=0x10000000a transactions=1");
    tree_free(t);
}

TEST(a_snapshots_data_are_the_leaders)
{
    learner();
    join();
    struct tree *t = leaders_tree();
    leader(PKT_SNAP, Z(1, 9));
    hear_snapshot(&d, t, true);
    leader(PKT_NEWLEADER, Z(2, 0));
    leader(PKT_UPTODATE, -1);
    ck_assert(tree_sum(zab_tree(core_zab(d.core))) == tree_sum(t));
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 9));
    /* 9: "a learner with reconfig disabled overwrites /zookeeper/config with its own config text" */
    ck_slice_eq(znode_data(tree_find(zab_tree(core_zab(d.core)), SLICE_OF("/zookeeper/config"))), d.members);
    tree_free(t);
}

/* LearnerHandler.run: forwarding begins before the zxid of the snapshot is determined, so the learner gets some
 * transactions that the snapshot contains. */
TEST(what_a_snapshot_has_may_come_again)
{
    learner();
    join();
    struct tree *t = leaders_tree();
    leader(PKT_SNAP, Z(1, 9));
    hear_snapshot(&d, t, true);
    tree_free(t);
    for (int n = 8; n <= 10; n++) {
        proposes(Z(1, n));
        leader(PKT_COMMIT, Z(1, n));
    }
    driver_forget(&d);
    leader(PKT_NEWLEADER, Z(2, 0));
    ck_says("ACK 2:0");
    leader(PKT_UPTODATE, -1);
    ck_assert(serving());
    ck_assert_int_eq(applied(), Z(1, 10));
    ck_event(&d, TRACE_SYNCED, "synced leader=3 mode=SNAP zxid=0x10000000a transactions=1");
}

TEST(a_malformed_snapshot_changes_nothing)
{
    learner();
    driver_load(&d, Z(1, 1), Z(1, 1));
    join();
    uint64_t before = tree_sum(zab_tree(core_zab(d.core)));
    leader(PKT_SNAP, Z(1, 9));
    driver_frame(&d, LINK_LEADER, 3, SLICE_OF("\xff\xff\xff\xff nonsense"));
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_assert(tree_sum(zab_tree(core_zab(d.core))) == before);
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 1));
    ck_disk(&d, "");
}

TEST(a_snapshot_that_breaks_off_changes_nothing)
{
    learner();
    driver_load(&d, Z(1, 1), Z(1, 1));
    join();
    struct tree *t = leaders_tree();
    uint64_t before = tree_sum(zab_tree(core_zab(d.core)));
    leader(PKT_SNAP, Z(1, 9));
    hear_snapshot(&d, t, false);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_assert(tree_sum(zab_tree(core_zab(d.core))) == before);
    ck_disk(&d, "");
    tree_free(t);
}

/* If the leader is lost while its snapshot is being written, the old data stay, and the next leader gets the old
 * state. */
TEST(a_leader_lost_while_its_snapshot_is_written)
{
    learner();
    driver_load(&d, Z(1, 1), Z(1, 1));
    join();
    d.holds_snapshots = true;
    struct tree *t = leaders_tree();
    leader(PKT_SNAP, Z(1, 9));
    hear_snapshot(&d, t, true);
    leader(PKT_NEWLEADER, Z(2, 0));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    d.holds_snapshots = false;
    driver_forget(&d);
    driver_step(&d, (struct event){.type = EV_SNAPSHOT_MORE});
    ck_disk(&d, "");
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 1));
    ck_assert_int_eq(applied(), Z(1, 1));
    ck_assert_int_eq(driver_status(&d).epoch, 1);
    tree_free(t);
}

/* --- phase 3: broadcast --- */

CASE("broadcast", NULL, teardown)

/* 6: "Follower: log, fsync, then ACK(zxid) per proposal (acks may be flushed in groups)". */
TEST(a_proposal_is_acked_when_it_is_on_disk)
{
    learner();
    follow_active(&d, 1);
    d.holds_disk = true;
    for (int64_t i = 1; i <= 3; i++) proposes(Z(1, i));
    ck_disk(&d, "append 1:1, append 1:2, append 1:3");
    ck_says("");
    driver_persist_some(&d, 2);
    ck_says("ACK 1:1, ACK 1:2");
    driver_persist_some(&d, 1);
    ck_says("ACK 1:3");
    ck_assert_int_eq(applied(), 0);
}

/* "Follower applies on COMMIT", even before the transaction is on its own disk. */
TEST(a_commit_applies_the_oldest_proposal)
{
    learner();
    follow_active(&d, 1);
    d.holds_disk = true;
    proposes(Z(1, 1));
    proposes(Z(1, 2));
    leader(PKT_COMMIT, Z(1, 1));
    ck_assert_int_eq(applied(), Z(1, 1));
    driver_persist(&d);
    ck_says("ACK 1:1, ACK 1:2"); /* the first acknowledgement is not needed any more and has no effect */
    leader(PKT_COMMIT, Z(1, 2));
    ck_assert_int_eq(applied(), Z(1, 2));
}

/* "COMMIT for a zxid other than its oldest pending proposal -> process exit 12". */
TEST(a_commit_of_another_than_the_oldest_is_fatal)
{
    learner();
    follow_active(&d, 1);
    proposes(Z(1, 1));
    proposes(Z(1, 2));
    leader(PKT_COMMIT, Z(1, 2));
    ck_assert_int_eq(d.exit_code, 12);
    ck_assert_int_eq(applied(), 0);
    ck_event(&d, TRACE_FATAL, "fatal reason='received a COMMIT without its PROPOSAL' exit=12 zxid=0x100000002");
}

TEST(a_commit_that_comes_twice_is_harmless)
{
    learner();
    follow_active(&d, 1);
    proposes(Z(1, 1));
    leader(PKT_COMMIT, Z(1, 1));
    leader(PKT_COMMIT, Z(1, 1));
    ck_assert_int_eq(d.exit_code, 0);
    ck_assert(serving());
}

/* Zxids must increase, so a repeated one ends the connection. */
TEST(a_proposal_out_of_order_ends_it)
{
    learner();
    follow_active(&d, 1);
    proposes(Z(1, 2));
    driver_forget(&d);
    proposes(Z(1, 2));
    ck_disk(&d, "");
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='unexpected packet'");
}

/* The zxid in the transaction's header must be that of the packet. */
TEST(a_proposal_whose_transaction_has_another_zxid_ends_it)
{
    learner();
    follow_active(&d, 1);
    struct bytes record = {0};
    struct txn_header h = {.session = 1, .cxid = 1, .zxid = Z(1, 2), .time = 1, .type = OP_ERROR};
    txn_header_put(&record, &h);
    bytes_i32(&record, -1);
    hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, Z(1, 1), bytes_slice(&record));
    bytes_free(&record);
    ck_disk(&d, "");
    ck_assert_int_eq(state(), PEER_LOOKING);
}

TEST(a_proposal_too_short_for_a_transaction_ends_it)
{
    learner();
    follow_active(&d, 1);
    hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, Z(1, 1), SLICE_OF("short"));
    ck_disk(&d, "");
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* 5: "Unknown type in a PROPOSAL -> Apache learner throws and disconnects". This server does so before it logs the
 * transaction, because it must not acknowledge one that cannot be applied. */
TEST(a_transaction_that_cannot_be_applied_is_neither_logged_nor_acked)
{
    static const struct {
        int32_t type;
        const char *body;
        size_t len;
    } bad[] = {{99, "future", 6},
               {OP_CREATE, "\x7f", 1},
               {OP_DELETE, "\0\0\0\x09/a", 6},
               {OP_ERROR, "", 0},
               {OP_MULTI, "\0\0\0\1", 4}};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        learner();
        follow_active(&d, 1);
        struct bytes record = {0};
        struct txn_header h = {.session = 1, .cxid = 1, .zxid = Z(1, 1), .time = 1, .type = bad[i].type};
        txn_header_put(&record, &h);
        bytes_put(&record, bad[i].body, bad[i].len);
        hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, Z(1, 1), bytes_slice(&record));
        bytes_free(&record);
        ck_disk(&d, "");
        ck_says("");
        ck_assert_int_eq(state(), PEER_LOOKING);
        driver_free(&d);
    }
    learner();
}

/* A proposal is acknowledged only on the connection on which it arrived, not to the next leader. */
TEST(a_disk_that_is_late_acks_nothing_to_the_next_leader)
{
    learner();
    follow_active(&d, 1);
    d.holds_disk = true;
    proposes(Z(1, 1));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 2), 1, 2);
    driver_time(&d, 300 * 1000);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    driver_up(&d, LINK_LEADER, 3);
    driver_forget(&d);
    driver_persist(&d);
    ck_says("");
}

/* --- observers --- */

/* 11: "OBSERVERINFO; same sync; INFORM instead of PROPOSAL/COMMIT afterwards; acks only NEWLEADER and UPTODATE". */
TEST(an_observer_applies_what_it_is_informed_of_and_acks_nothing)
{
    driver_new(&d, 4, 3, 1);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 2; sid <= 3; sid++) {
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    }
    driver_time(&d, 200 * 1000);
    ck_assert_int_eq(state(), PEER_OBSERVING);
    driver_up(&d, LINK_LEADER, 3);
    ck_says("OBSERVERINFO 0:0 sid 4");
    leader(PKT_LEADERINFO, Z(1, 0));
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(1, 0));
    leader(PKT_UPTODATE, -1);
    ck_says("ACKEPOCH 0:0 epoch 0, ACK 1:0, ACK 1:0");
    driver_disk(&d);
    hear_record(&d, 3, PKT_INFORM, Z(1, 1));
    ck_disk(&d, "append 1:1");
    ck_assert_int_eq(applied(), Z(1, 1));
    ck_says("");
    leader(PKT_PING, Z(1, 1));
    ck_says("PING 1:1");
}

/* Server 4 observes server 3, loses it, and finds the next leader, server 2. */
static void lose_observed(enum reason why)
{
    driver_new(&d, 4, 3, 1);
    d.config.observer_wait_ms = 850;
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 3; sid++) driver_up(&d, LINK_ELECTION, sid);
    for (int64_t sid = 2; sid <= 3; sid++) hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    driver_time(&d, 200 * 1000);
    driver_up(&d, LINK_LEADER, 3);
    leader(PKT_LEADERINFO, Z(1, 0));
    leader(PKT_DIFF, 0);
    leader(PKT_NEWLEADER, Z(1, 0));
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(driver_status(&d).service, SERVICE_FULL);
    if (why == REASON_TIMEOUT)
        driver_time(&d, d.config.sync_limit * DRIVER_TICK_US);
    else
        driver_down(&d, LINK_LEADER, 3, why);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

static void hear_next_leader(void)
{
    hear_vote(&d, 1, PEER_FOLLOWING, 2, Z(1, 0), 2, 2);
    hear_vote(&d, 2, PEER_LEADING, 2, Z(1, 0), 2, 2);
}

/* observerWait */
TEST(an_observer_can_follow_the_next_leader_later)
{
    lose_observed(REASON_RESET);
    hear_vote(&d, 1, PEER_LOOKING, 2, Z(1, 0), 1, 2);
    hear_vote(&d, 2, PEER_LOOKING, 2, Z(1, 0), 1, 2);
    driver_time(&d, 850 * 1000 - 1);
    hear_next_leader();
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_time(&d, 1);
    hear_next_leader();
    ck_assert_int_eq(state(), PEER_OBSERVING);
}

/* Only the connection was lost. */
TEST(an_observer_follows_the_same_leader_at_once)
{
    lose_observed(REASON_RESET);
    hear_vote(&d, 1, PEER_FOLLOWING, 3, 0, 1, 1);
    hear_vote(&d, 3, PEER_LEADING, 3, 0, 1, 1);
    ck_assert_int_eq(state(), PEER_OBSERVING);
}

TEST(an_observer_waits_for_a_leader_that_hangs)
{
    for (int answers = 0; answers <= 1; answers++) {
        lose_observed(REASON_TIMEOUT);
        if (answers) hear_vote(&d, 3, PEER_LOOKING, 3, 0, 1, 2);
        int64_t wait_us = 850 * 1000 + (answers ? 0 : d.config.init_limit * DRIVER_TICK_US);
        driver_time(&d, wait_us - 1);
        hear_next_leader();
        ck_assert_int_eq(state(), PEER_LOOKING);
        driver_time(&d, 1);
        hear_next_leader();
        ck_assert_int_eq(state(), PEER_OBSERVING);
        driver_free(&d);
    }
    learner();
}

/* 11: with observerMasterPort, an observer connects to a follower. A server that is not a member of its configuration
 * follows, and needs the leader: followers accept only observers. */
TEST(only_observers_connect_to_followers)
{
    for (int observers = 0; observers <= 1; observers++) {
        driver_new(&d, 4, 3, observers);
        d.config.observer_masters = true;
        driver_boot(&d, -1, -1);
        for (int64_t sid = 2; sid <= 3; sid++) {
            driver_up(&d, LINK_ELECTION, sid);
            hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
        }
        driver_time(&d, 200 * 1000);
        ck_assert_int_eq(state(), observers ? PEER_OBSERVING : PEER_FOLLOWING);
        ck_assert_int_eq(!strstr(driver_links(&d), "open leader 3"), observers);
        driver_free(&d);
    }
    learner();
}

/* --- 7: liveness, and misuse --- */

CASE("liveness", NULL, teardown)

/* "Learner answers each PING with PING(same zxid, touch table)". */
TEST(a_ping_is_answered_with_its_zxid)
{
    learner();
    follow_active(&d, 1);
    leader(PKT_PING, Z(1, 77));
    ck_says("PING 1:77");
}

/* Back pressure hides the pings of a client. Only the leader can extend the session. */
TEST(the_session_of_a_paused_client_is_reported)
{
    learner();
    follow_active(&d, 1);
    int64_t session = follower_has_client(&d, 0);
    leader(PKT_PING, Z(1, 1));
    driver_forget(&d);

    driver_step(&d, (struct event){.type = EV_CLIENT_ALIVE, .id = 0});
    leader(PKT_PING, Z(1, 1));
    struct quorum_packet ping = take_packet();
    ck_assert_int_eq(ping.data.len, 12);
    ck_assert_int_eq((int64_t)be64_get(ping.data.p), session);
}

/* On a slow link, the leader's pings wait behind its proposals. */
TEST(sessions_are_reported_while_only_proposals_arrive)
{
    learner();
    follow_active(&d, 1);
    client_renews(&d, 0, 7);
    hear_data(&d, LINK_LEADER, 3, PKT_REVALIDATE, -1, SLICE_OF("\0\0\0\0\0\0\0\7\1"));
    ck_assert_int_eq(connect_answer(&d, 0).session, 7);
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    driver_forget(&d);

    driver_time(&d, DRIVER_TICK_US - 1);
    proposes(Z(1, 1));
    ck_says("ACK 1:1");
    driver_time(&d, 1);
    ck_says(""); /* like Apache, a learner that receives nothing reports nothing */
    proposes(Z(1, 2));
    ck_says("PING 0:0, ACK 1:2");

    driver_time(&d, DRIVER_TICK_US);
    proposes(Z(1, 3));
    ck_says("ACK 1:3"); /* no client was active */
}

/* "both sides tickTime x initLimit until the NEWLEADER ack, then tickTime x syncLimit. Expiry = disconnect = LOOKING".
 */
TEST(a_silent_leader_is_left_after_the_sync_limit)
{
    learner();
    follow_active(&d, 1);
    driver_time(&d, DRIVER_SYNC_LIMIT * DRIVER_TICK_US - 1);
    leader(PKT_PING, Z(1, 0)); /* any packet refreshes it */
    driver_time(&d, DRIVER_SYNC_LIMIT * DRIVER_TICK_US - 1);
    ck_assert(serving());
    driver_time(&d, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_assert(!serving());
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='timeout'");
}

TEST(a_leader_that_does_not_begin_is_left_after_the_init_limit)
{
    learner();
    follow_elected(&d, -1, -1);
    driver_time(&d, DRIVER_INIT_LIMIT * DRIVER_TICK_US - 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    driver_time(&d, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* client.md 12: "loss of leader: all client connections closed, sessions kept". */
TEST(the_loss_of_the_leader_ends_service)
{
    learner();
    follow_active(&d, 1);
    driver_up(&d, LINK_CLIENT, 0);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_assert(!serving());
    const char *links = driver_links(&d);
    ck_assert_ptr_nonnull(strstr(links, "close client 0"));
    ck_assert_ptr_null(strstr(links, "close leader")); /* the link is closed already */
}

/* 1: the leader's port may not be open yet. The connection is retried until initLimit. */
TEST(a_refused_connection_is_tried_again)
{
    learner();
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 3);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    driver_forget(&d);
    int64_t began = d.now_us;
    int tries = 0;
    while (state() == PEER_FOLLOWING) {
        driver_down(&d, LINK_LEADER, 3, REASON_REFUSED);
        driver_time(&d, 100 * 1000);
        if (state() == PEER_FOLLOWING) ck_assert_ptr_nonnull(strstr(driver_links(&d), "open leader 3"));
        tries++;
    }
    ck_assert_int_eq(d.now_us - began, DRIVER_INIT_LIMIT * DRIVER_TICK_US);
    ck_assert_int_eq(tries, 100);
    ck_assert_ptr_null(strstr(driver_links(&d), "close leader"));
}

/* If the election port shows that the leader has crashed, the server does not wait for initLimit. (Not in Apache.) */
TEST(a_dead_leader_is_not_waited_for)
{
    learner();
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 3);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    driver_down(&d, LINK_ELECTION, 3, REASON_RESET);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    driver_down(&d, LINK_LEADER, 3, REASON_REFUSED);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* In each phase, an unexpected packet ends the connection and has no other effect. */
TEST(packets_out_of_turn_end_the_connection)
{
    static const int32_t before_info[] = {PKT_DIFF, PKT_PROPOSAL, PKT_NEWLEADER, PKT_UPTODATE, PKT_PING, PKT_ACK};
    static const int32_t before_sync[] = {PKT_LEADERINFO, PKT_PROPOSAL, PKT_COMMIT,
                                          PKT_NEWLEADER,  PKT_UPTODATE, PKT_ACK};
    static const int32_t in_sync[] = {PKT_LEADERINFO, PKT_DIFF, PKT_SNAP, PKT_UPTODATE, PKT_ACK, PKT_REQUEST};
    static const int32_t active[] = {PKT_LEADERINFO, PKT_DIFF,     PKT_TRUNC, PKT_SNAP,
                                     PKT_NEWLEADER,  PKT_UPTODATE, PKT_ACK,   99};
    static const struct {
        const int32_t *types;
        size_t count;
    } phases[] = {{before_info, 6}, {before_sync, 6}, {in_sync, 6}, {active, 8}};
    for (size_t phase = 0; phase < 4; phase++) {
        for (size_t i = 0; i < phases[phase].count; i++) {
            learner();
            follow_elected(&d, 1, 1);
            if (phase > 0) leader(PKT_LEADERINFO, Z(2, 0));
            if (phase > 1) leader(PKT_DIFF, 0);
            if (phase > 2) leader(PKT_NEWLEADER, Z(2, 0));
            if (phase > 2) leader(PKT_UPTODATE, -1);
            driver_forget(&d);
            leader(phases[phase].types[i], Z(2, 0));
            ck_assert_msg(state() == PEER_LOOKING, "phase %zu, %s", phase, packet_name(phases[phase].types[i]));
            ck_disk(&d, "");
            ck_says("");
            driver_free(&d);
        }
    }
    learner();
}

TEST(an_inform_out_of_order_ends_the_connection)
{
    learner();
    follow_active(&d, 1);
    hear_record(&d, 3, PKT_INFORM, Z(1, 1));
    hear_record(&d, 3, PKT_INFORM, Z(1, 1));
    ck_assert_int_eq(state(), PEER_LOOKING);
}

TEST(malformed_packets_end_the_connection)
{
    learner();
    follow_active(&d, 1);
    driver_frame(&d, LINK_LEADER, 3, SLICE_OF("\x00\x00\x00"));
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='malformed data'");
}

/* Packets from a previous leader are ignored. */
TEST(another_leaders_packets_are_not_heard)
{
    learner();
    follow_active(&d, 1);
    hear_record(&d, 2, PKT_PROPOSAL, Z(1, 1));
    driver_down(&d, LINK_LEADER, 2, REASON_RESET);
    ck_disk(&d, "");
    ck_assert(serving());
}

/* --- limits and unusual orders --- */

CASE("limits", NULL, teardown)

/* Each row: the packets after FOLLOWERINFO, of which only the last one ends the connection, and the reason. */
static const struct {
    struct {
        int32_t type;
        int64_t epoch;
    } packets[4];
    enum reason why;
} wrong_orders[] = {
    {{{PKT_LEADERINFO, 0x7fffffff}}, REASON_MALFORMED},
    {{{PKT_LEADERINFO, -1}}, REASON_MALFORMED},
    {{{PKT_LEADERINFO, 0x7ffffffe}, {PKT_PING, 0}}, REASON_UNEXPECTED},
    {{{PKT_LEADERINFO, 0}, {PKT_SNAP, 1}}, REASON_UNEXPECTED},
    {{{PKT_LEADERINFO, 2}, {PKT_SNAP, -1}}, REASON_UNEXPECTED},
    {{{PKT_LEADERINFO, 2}, {PKT_DIFF, 0}, {PKT_UPTODATE, -1}}, REASON_UNEXPECTED},
    {{{PKT_LEADERINFO, 2}, {PKT_DIFF, 0}, {PKT_SYNC, 0}}, REASON_UNEXPECTED},
    {{{PKT_LEADERINFO, 2}, {PKT_DIFF, 0}, {PKT_INFORM, 0}}, REASON_UNEXPECTED},
    {{{PKT_LEADERINFO, 2}, {PKT_DIFF, 0}, {PKT_INFORM_AND_ACTIVATE, 0}}, REASON_UNEXPECTED},
    {{{PKT_LEADERINFO, 2}, {PKT_DIFF, 0}, {PKT_NEWLEADER, 2}, {PKT_NEWLEADER, 2}}, REASON_UNEXPECTED},
};

TEST_LOOP(a_wrong_packet_ends_the_synchronisation, 0, sizeof wrong_orders / sizeof *wrong_orders)
{
    learner();
    follow_elected(&d, 0, 0);
    for (int i = 0; i < 4 && wrong_orders[_i].packets[i].type != 0; i++) {
        ck_assert_int_eq(state(), PEER_FOLLOWING);
        leader(wrong_orders[_i].packets[i].type, Z(wrong_orders[_i].packets[i].epoch, 0));
    }
    ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_LOST_LEADER), reason_text(wrong_orders[_i].why)));
}

TEST(transactions_of_a_diff_may_come_as_inform)
{
    learner();
    join();
    leader(PKT_DIFF, Z(1, 2));
    hear_record(&d, 3, PKT_INFORM, Z(1, 1));
    hear_record(&d, 3, PKT_INFORM, Z(1, 2));
    leader(PKT_NEWLEADER, Z(2, 0));
    leader(PKT_UPTODATE, -1);
    ck_assert_int_eq(applied(), Z(1, 2));
}

/* In run 1, the leader is lost before the first snapshot is complete. */
TEST_LOOP(the_snapshot_of_the_leader_is_written_after_the_own_one, 0, 2)
{
    struct tree *t = leaders_tree();
    learner();
    d.config.snap_count = 0; /* the first snapshot begins at the start */
    d.holds_snapshots = true;
    join();
    leader(PKT_SNAP, Z(1, 9));
    hear_snapshot(&d, t, true);
    leader(PKT_NEWLEADER, Z(2, 0));
    ck_assert(d.snap == SNAP_WANTS_MORE && d.snap_zxid == 0);
    if (_i == 1) driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    d.holds_snapshots = false;
    driver_step(&d, (struct event){.type = EV_TIME});
    ck_event(&d, TRACE_SNAPSHOT, "snapshot zxid=0x0");
    ck_event(&d, TRACE_SNAPSHOT, _i == 0 ? "snapshot zxid=0x100000009" : "");
    ck_says(_i == 0 ? "ACK 2:0" : "");
    tree_free(t);
}

enum { GARBAGE, NO_END, RECORD_BEFORE_END, LOAD_DAMAGES };

TEST_LOOP(a_server_with_a_damaged_snapshot_does_not_start, 0, LOAD_DAMAGES)
{
    learner();
    struct slice no_sessions = SLICE_OF("\0\0\0\0");
    driver_step(&d, (struct event){.type = EV_LOAD_SNAPSHOT,
                                   .zxid = 1,
                                   .frame = _i == GARBAGE ? SLICE_OF("\xff\0\0\0") : no_sessions});
    ck_assert_int_eq(d.exit_code != 0, _i == GARBAGE);
    if (_i == RECORD_BEFORE_END) driver_load(&d, 2, 0);
    if (_i == NO_END) driver_boot(&d, 0, 0);
    ck_assert_int_eq(d.exit_code, EXIT_SNAPSHOT_LOAD);
    ck_assert(d.n_events == 1 && d.events[0].kind == TRACE_FATAL &&
              d.events[0].as.TRACE_FATAL.reason == REASON_MALFORMED);
    ck_assert_int_eq(d.events[0].as.TRACE_FATAL.zxid, _i == GARBAGE ? 1 : _i == NO_END ? 0 : 2);
    ck_assert_int_eq(d.u.deadline_us, INT64_MAX);
}

/* Each row: a packet for an active follower with the proposal 2:1, the length of its data, and the reason to leave. */
static const struct {
    int32_t type;
    size_t len;
    enum reason why;
} short_packets[] = {
    {PKT_COMMIT_AND_ACTIVATE, 7, REASON_MALFORMED},
    {PKT_COMMIT_AND_ACTIVATE, 8, REASON_NONE},
    {PKT_INFORM_AND_ACTIVATE, 7, REASON_UNEXPECTED},
    {PKT_REVALIDATE, 8, REASON_NONE},
};

TEST_LOOP(short_packets_of_the_broadcast, 0, sizeof short_packets / sizeof *short_packets)
{
    learner();
    follow_active(&d, 2);
    proposes(Z(2, 1));
    client_renews(&d, 0, 3);
    hear_data(&d, LINK_LEADER, 3, short_packets[_i].type, Z(2, 1), slice_of("\0\0\0\0\0\0\0\3", short_packets[_i].len));
    ck_assert(!connect_answer(&d, 0).came && serving() == (short_packets[_i].why == REASON_NONE));
    if (!serving())
        ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_LOST_LEADER), reason_text(short_packets[_i].why)));
}

TEST(a_proposal_of_a_later_epoch_is_not_logged)
{
    learner();
    follow_active(&d, 2);
    proposes(Z(3, 1));
    ck_assert(!serving() && driver_status(&d).logged == 0);
}

TEST(a_commit_without_its_proposal_is_fatal)
{
    learner();
    follow_active(&d, 2);
    leader(PKT_COMMIT, Z(2, 1));
    ck_assert_int_eq(d.exit_code, EXIT_COMMIT_MISMATCH);
}

TEST(a_packet_before_ackepoch_ends_the_connection)
{
    learner();
    follow_elected(&d, 1, 1);
    d.holds_disk = true;
    leader(PKT_LEADERINFO, Z(2, 0));
    leader(PKT_DIFF, 0);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

TEST(a_transaction_without_its_body_is_not_loaded)
{
    struct txn_maker m = {0};
    learner();
    make_header(&m, OP_CREATE);
    driver_step(&d, (struct event){.type = EV_LOAD_RECORD, .zxid = 1, .frame = bytes_slice(&m.bytes)});
    ck_assert_int_eq(d.exit_code, EXIT_SNAPSHOT_LOAD);
    bytes_free(&m.bytes);
}

/* The leader must begin a later epoch for restored data, so its epoch is no evidence against them. */
TEST(restored_data_are_announced_until_they_were_served)
{
    struct slice info;
    learner();
    d.config.restored = true;
    follow_elected(&d, 4, 4);
    for (int served = 0; served <= 1; served++) {
        ck_assert(driver_take(&d, LINK_LEADER, 3, &info));
        ck_assert_int_eq(be32_get(info.p + 12), served ? 20 : 24); /* the length of the data */
        leader(PKT_LEADERINFO, Z(3, 0));
        ck_assert_ptr_nonnull(
            strstr(driver_event(&d, TRACE_LOST_LEADER), reason_text(served ? REASON_OTHER_HISTORY : REASON_EPOCH_OLD)));
        if (served) break;
        for (int64_t round = 2; round <= 3; round++) {
            hear_vote(&d, 3, PEER_LOOKING, 3, 0, 5, round);
            driver_time(&d, 200 * 1000);
            driver_forget(&d);
            driver_up(&d, LINK_LEADER, 3);
            if (round == 3) break;
            leader(PKT_LEADERINFO, Z(5, 0));
            leader(PKT_DIFF, 0);
            leader(PKT_NEWLEADER, Z(5, 0));
            leader(PKT_UPTODATE, -1);
            driver_down(&d, LINK_LEADER, 3, REASON_RESET);
        }
    }
}

/* The data replace a tree with more znodes than one step frees. */
TEST(a_replaced_tree_is_freed_in_portions)
{
    struct txn_maker m = {.zxid = Z(1, 0)};
    struct tree *t = leaders_tree();
    learner();
    for (int i = 0; i < 3000; i++) {
        char path[16];
        snprintf(path, sizeof path, "/%d", i);
        struct slice txn = make_create(&m, path, SLICE_NULL, ACL_WORLD_ALL, false, i + 1);
        driver_step(&d, (struct event){.type = EV_LOAD_RECORD, .zxid = m.zxid, .committed = m.zxid, .frame = txn});
    }
    join();
    leader(PKT_SNAP, Z(1, 9));
    hear_snapshot(&d, t, true);
    leader(PKT_NEWLEADER, Z(2, 0));
    driver_step(&d, (struct event){.type = EV_TIME});
    ck_assert(zab_untidy(core_zab(d.core)) && d.u.deadline_us == d.now_us);
    driver_time(&d, 0);
    ck_assert(!zab_untidy(core_zab(d.core)));
    tree_free(t);
    bytes_free(&m.bytes);
}

/* It is no voter, so the later epoch has not been promised to anybody. */
TEST(an_observer_joins_an_older_epoch_without_counting)
{
    driver_new(&d, 4, 3, 1);
    driver_boot(&d, 5, 1);
    for (int64_t sid = 1; sid <= 2; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_next_leader();
    driver_up(&d, LINK_LEADER, 2);
    hear(&d, LINK_LEADER, 2, PKT_LEADERINFO, Z(2, 0));
    ck_sent(&d, LINK_LEADER, 2, "OBSERVERINFO 5:0 sid 4, ACKEPOCH 0:0 epoch -1");
}

TEST(an_observer_ends_its_election_sooner_if_the_hanging_leader_is_dead)
{
    lose_observed(REASON_TIMEOUT);
    for (int64_t sid = 1; sid <= 2; sid++) hear_vote(&d, sid, PEER_LOOKING, 2, Z(1, 0), 1, 2);
    for (int n = 0; n < 2; n++) driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    driver_time(&d, 850 * 1000 - 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_time(&d, 1);
    ck_assert_int_eq(state(), PEER_OBSERVING);
}

UNIT("learner")
