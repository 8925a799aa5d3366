/* Tests of a leader at the level of packets: the new epoch (phase 1), synchronisation (phase 2) and broadcast (phase
 * 3). The quoted rules are from quorum.md (3.8.0) unless another source is given. */
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"
#include "tree/tree.h"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

static void lead(int voters, int observers)
{
    driver_new(&d, 3, voters, observers);
}

static const char *to(int64_t sid)
{
    return driver_sent(&d, LINK_LEARNER, link_of(sid));
}

#define ck_to(sid, text) ck_assert_str_eq(to(sid), text)

static bool serving(void)
{
    return driver_status(&d).service == SERVICE_FULL;
}

/* --- phase 1: the new epoch --- */

CASE("epoch", NULL, teardown)

/* 3: "wait until leader + a quorum of voters are connected; newE = max(accE ...) + 1; leader stores acceptedEpoch;
 * LEADERINFO". */
TEST(leaderinfo_needs_a_quorum_and_the_disk)
{
    lead(3, 1);
    d.holds_disk = true;
    lead_elected(&d, -1, -1);
    learner_comes(&d, 4, 0, true); /* an observer is not a voter */
    ck_disk(&d, "");
    learner_comes(&d, 2, 0, false);
    ck_disk(&d, "epochs 1/0");
    ck_to(2, "");
    ck_to(4, "");
    driver_persist(&d);
    ck_to(2, "LEADERINFO 1:0");
    ck_to(4, "LEADERINFO 1:0");
}

TEST(leaderinfo_says_the_protocol_version)
{
    lead(3, 0);
    lead_elected(&d, -1, -1);
    learner_comes(&d, 2, 0, false);
    struct slice piece;
    struct quorum_packet q;
    ck_assert(driver_take(&d, LINK_LEARNER, link_of(2), &piece));
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q));
    ck_assert_int_eq(q.data.len, 4);
    ck_assert_uint_eq(be32_get(q.data.p), 0x10000);
}

TEST(the_new_epoch_is_above_all_that_were_accepted)
{
    lead(5, 1);
    driver_boot(&d, 3, 2);
    for (int64_t sid = 1; sid <= 2; sid++) {
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 2, 1);
    }
    driver_time(&d, 200 * 1000);
    driver_disk(&d);
    learner_comes(&d, 6, 9, true); /* "of all connected so far", including observers */
    learner_comes(&d, 1, 7, false);
    ck_disk(&d, "");
    learner_comes(&d, 2, 5, false);
    ck_disk(&d, "epochs 10/2");
    ck_to(1, "LEADERINFO 10:0");
}

TEST(the_leaders_own_accepted_epoch_counts_too)
{
    lead(3, 0);
    lead_elected(&d, 6, 2);
    learner_comes(&d, 2, 1, false);
    ck_to(2, "LEADERINFO 7:0");
}

/* "A late learner joining an established leader gets LEADERINFO with the existing epoch at once." */
TEST(a_late_learner_gets_the_epoch_at_once)
{
    lead(3, 0);
    lead_active(&d);
    learner_comes(&d, 1, 0, false);
    ck_disk(&d, "");
    ck_to(1, "LEADERINFO 1:0");
}

/* Sends a vote of a looking voter for itself, with its last zxid. */
static void votes_for_itself(int64_t sid, int64_t zxid, int64_t epoch)
{
    hear_vote(&d, sid, PEER_LOOKING, sid, zxid, epoch, 9);
}

/* A voter that has accepted a later epoch than the leader's can only follow a leader with an even later one. So the
 * leader steps down. (Not in Apache, which ignores the voter until the leader is lost.) The accepted epoch of an
 * observer has no effect. */
TEST(a_voter_that_promised_a_later_epoch_ends_the_lead)
{
    lead(3, 1);
    lead_active(&d);
    learner_comes(&d, 4, 9, true);
    ck_assert(serving());
    learner_comes(&d, 1, 1, false); /* not later */
    ck_assert(serving());
    driver_down(&d, LINK_LEARNER, link_of(1), REASON_RESET);
    votes_for_itself(1, 0, 0);
    driver_forget(&d);
    learner_comes(&d, 1, 2, false);
    ck_assert(!serving());
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_to(1, "");
}

/* An operator has restored the data of this voter, and all members must get them. */
TEST(a_restored_voter_ends_the_lead)
{
    lead(3, 0);
    lead_active(&d);
    votes_for_itself(1, Z(3, 0), 3);
    struct bytes info = {0};
    learner_info_put(&info, &(struct learner_info){1, LEARNER_PROTOCOL_VERSION, 0});
    bytes_i32(&info, LEARNER_RESTORED);
    driver_up(&d, LINK_LEARNER, link_of(1));
    hear_data(&d, LINK_LEARNER, link_of(1), PKT_FOLLOWERINFO, Z(3, 0), bytes_slice(&info));
    bytes_free(&info);
    ck_assert(!serving());
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

/* Learners may connect before our own election has ended. They count as soon as the server leads. */
TEST(who_came_while_we_looked_counts)
{
    lead(3, 0);
    driver_boot(&d, -1, -1);
    learner_comes(&d, 2, 0, false);
    ck_disk(&d, "");
    driver_down(&d, LINK_ELECTION, 1, REASON_REFUSED);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    ck_to(2, "LEADERINFO 1:0");
}

/* "wait for a quorum of ACKEPOCH; leader stores currentEpoch; DIFF | TRUNC | SNAP ... NEWLEADER". */
TEST(history_is_sent_after_a_quorum_of_ackepochs)
{
    lead(5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 2; sid++) {
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    }
    driver_time(&d, 200 * 1000);
    for (int64_t sid = 1; sid <= 2; sid++) learner_comes(&d, sid, 0, false);
    driver_forget(&d);
    learner_acks_epoch(&d, 1, 0, 0);
    ck_disk(&d, "");
    ck_to(1, "");
    learner_acks_epoch(&d, 2, 0, 0);
    ck_disk(&d, "epochs 1/1");
    ck_to(1, "DIFF 0:0, NEWLEADER 1:0");
    ck_to(2, "DIFF 0:0, NEWLEADER 1:0");
    ck_event(&d, TRACE_EPOCH, "epoch epoch=1");
}

/* "newE == acceptedEpoch: send -1 in ACKEPOCH (does not count as a vote for E, but gives lastZxid)". */
TEST(an_ackepoch_of_minus_one_is_no_vote)
{
    lead(3, 0);
    lead_elected(&d, -1, -1);
    learner_comes(&d, 2, 0, false);
    learner_comes(&d, 1, 0, false);
    driver_forget(&d);
    learner_acks_epoch(&d, 2, -1, 0);
    ck_to(2, "");
    ck_disk(&d, "");
    learner_acks_epoch(&d, 1, 0, 0);
    ck_to(2, "DIFF 0:0, NEWLEADER 1:0");
    ck_to(1, "DIFF 0:0, NEWLEADER 1:0");
}

/* "Only voters count". */
TEST(an_observers_ackepoch_is_no_vote)
{
    lead(3, 1);
    lead_elected(&d, -1, -1);
    learner_comes(&d, 2, 0, false);
    learner_comes(&d, 4, 0, true);
    driver_forget(&d);
    learner_acks_epoch(&d, 4, 0, 0);
    ck_to(4, "");
    ck_disk(&d, "");
}

/* "Leader rejects (closes) a learner whose (currentEpoch, lastZxid) is greater than the leader's own summary". */
TEST(a_learner_of_a_later_epoch_is_refused)
{
    lead(3, 0);
    driver_load_many(&d, 2, 1, 5, Z(2, 5));
    lead_elected(&d, 2, 2);
    learner_comes(&d, 2, 4, false);
    driver_forget(&d);
    learner_acks_epoch(&d, 2, 3, Z(2, 1));
    ck_links(&d, "close learner 12");
    ck_to(2, "");
    ck_event(&d, TRACE_PEER_REJECTED,
             "offender link=learner id=2 reason='epoch, zxid or configuration is ahead of the leader'");
}

TEST(a_learner_with_a_later_zxid_is_refused)
{
    lead(3, 0);
    driver_load_many(&d, 2, 1, 5, Z(2, 5));
    lead_elected(&d, 2, 2);
    learner_comes(&d, 2, 2, false);
    learner_comes(&d, 1, 2, false);
    driver_forget(&d);
    learner_acks_epoch(&d, 2, 2, Z(2, 6));
    ck_links(&d, "close learner 12");
    learner_acks_epoch(&d, 1, 2, Z(2, 5)); /* the same zxid */
    ck_to(1, "DIFF 2:5, NEWLEADER 3:0");
}

/* "... unless currentEpoch = -1 was sent". */
TEST(a_learner_that_accepted_before_may_be_ahead)
{
    lead(3, 0);
    driver_load_many(&d, 2, 1, 5, Z(2, 5));
    lead_elected(&d, 2, 2);
    learner_comes(&d, 2, 2, false);
    learner_comes(&d, 1, 2, false);
    driver_forget(&d);
    learner_acks_epoch(&d, 2, -1, Z(2, 6));
    ck_links(&d, "");
    learner_acks_epoch(&d, 1, 2, Z(2, 5));
    ck_to(2, "TRUNC 2:5, NEWLEADER 3:0");
}

/* Leader.waitForEpochAck: after a quorum has agreed, there is no further comparison. A longer log of the same epoch
 * then has a tail that was never committed. */
TEST(a_learner_with_a_tail_is_taken_once_the_epoch_is_established)
{
    lead(3, 0);
    driver_load_many(&d, 2, 1, 5, Z(2, 5));
    lead_elected(&d, 2, 2);
    learner_comes(&d, 1, 2, false);
    learner_acks_epoch(&d, 1, 2, Z(2, 5));
    learner_comes(&d, 2, 2, false);
    driver_forget(&d);
    learner_acks_epoch(&d, 2, 2, Z(2, 6));
    ck_links(&d, "");
    ck_to(2, "TRUNC 2:5, NEWLEADER 3:0");
}

/* After the epoch is established, our vote says so (election.md 5: "the vote's peerEpoch is updated to the new epoch").
 */
TEST(the_leaders_vote_carries_the_new_epoch)
{
    lead(3, 0);
    lead_active(&d);
    driver_up(&d, LINK_ELECTION, 1);
    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 1, "leading 3 0:0 epoch 1 round 1");
}

/* "If the leader did not reach quorum in a phase it gives up leading; learners see the socket close." */
TEST(without_a_quorum_of_learners_it_gives_up)
{
    lead(3, 1);
    lead_elected(&d, -1, -1);
    learner_comes(&d, 4, 0, true);
    driver_time(&d, DRIVER_INIT_LIMIT * DRIVER_TICK_US - 1);
    ck_assert_int_eq(driver_status(&d).state, PEER_LEADING);
    driver_links(&d);
    driver_time(&d, 1);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_event(&d, TRACE_ELECTED, "elected leader=3 votes=2 voters=3 round=1");
    ck_assert_ptr_nonnull(strstr(driver_links(&d), "close learner 14"));
}

TEST(without_a_quorum_of_newleader_acks_it_gives_up)
{
    lead(3, 0);
    lead_elected(&d, -1, -1);
    learner_comes(&d, 2, 0, false);
    learner_acks_epoch(&d, 2, 0, 0);
    driver_time(&d, DRIVER_INIT_LIMIT * DRIVER_TICK_US);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_assert(!serving());
}

TEST(each_phase_of_a_recovery_has_its_own_init_limit)
{
    const int64_t almost_us = DRIVER_INIT_LIMIT * DRIVER_TICK_US - 1;
    lead(3, 0);
    d.holds_disk = true;
    lead_elected(&d, -1, -1);
    driver_time(&d, almost_us);
    learner_comes(&d, 2, 0, false);
    driver_time(&d, DRIVER_SYNC_LIMIT * DRIVER_TICK_US);
    driver_persist(&d);
    driver_time(&d, almost_us);
    learner_acks_epoch(&d, 2, 0, 0);
    driver_time(&d, almost_us);
    driver_persist(&d);
    learner_acks(&d, 2, Z(1, 0));
    ck_assert(serving());
}

/* --- phase 2: one history --- */

CASE("history", NULL, teardown)

/* "wait for a quorum of these (own included)": the leader counts when the current epoch is on its own disk. */
TEST(uptodate_needs_the_leaders_own_disk)
{
    lead(3, 0);
    d.holds_disk = true;
    lead_elected(&d, -1, -1);
    learner_comes(&d, 2, 0, false);
    driver_persist(&d);
    learner_acks_epoch(&d, 2, 0, 0);
    ck_disk(&d, "epochs 1/0, epochs 1/1");
    driver_forget(&d);
    learner_acks(&d, 2, Z(1, 0));
    ck_to(2, "");
    ck_assert(!serving());
    driver_persist(&d);
    ck_to(2, "UPTODATE -1");
    ck_assert(serving());
    ck_event(&d, TRACE_SERVING, "serving state=leading epoch=1 zxid=0x100000000");
}

TEST(uptodate_needs_a_quorum_of_acks)
{
    lead(5, 1);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 2; sid++) {
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    }
    driver_time(&d, 200 * 1000);
    learner_comes(&d, 1, 0, false);
    learner_comes(&d, 2, 0, false);
    learner_comes(&d, 6, 0, true);
    learner_acks_epoch(&d, 1, 0, 0);
    learner_acks_epoch(&d, 2, 0, 0);
    learner_acks_epoch(&d, 6, 0, 0);
    driver_forget(&d);
    learner_acks(&d, 1, Z(1, 0));
    learner_acks(&d, 6, Z(1, 0)); /* from an observer */
    ck_to(1, "");
    ck_assert(!serving());
    learner_acks(&d, 2, Z(1, 0));
    ck_to(1, "UPTODATE -1");
    ck_to(2, "UPTODATE -1");
    ck_to(6, "UPTODATE -1");
    ck_assert(serving());
}

/* "An implementation that leads such followers should skip ACKs with other zxids while waiting." */
TEST(an_early_ack_of_a_proposal_is_not_taken_for_the_newleader_ack)
{
    lead(3, 0);
    driver_load_many(&d, 1, 1, 3, Z(1, 3));
    lead_elected(&d, 1, 1);
    learner_comes(&d, 2, 1, false);
    learner_acks_epoch(&d, 2, 1, Z(1, 1));
    driver_forget(&d);
    learner_acks(&d, 2, Z(1, 3));
    ck_to(2, "");
    ck_links(&d, "");
    ck_assert(!serving());
    learner_acks(&d, 2, Z(2, 0));
    ck_to(2, "UPTODATE -1");
}

/* "ACK(newE<<32) --> (ignored: counter is 0)". */
TEST(the_ack_of_uptodate_is_ignored)
{
    lead(3, 0);
    lead_active(&d); /* which has sent it already */
    learner_acks(&d, 2, Z(1, 0));
    ck_to(2, "");
    ck_links(&d, "");
    ck_assert(serving());
}

/* The transactions in a leader's log are committed with the epoch, even if it did not know that they were committed. */
TEST(the_leaders_pending_history_is_committed_with_the_epoch)
{
    lead(3, 0);
    driver_load_many(&d, 1, 1, 4, Z(1, 2));
    lead_elected(&d, 1, 1);
    ck_assert_int_eq(driver_status(&d).zxid, Z(1, 2));
    learner_comes(&d, 2, 1, false);
    learner_acks_epoch(&d, 2, 1, Z(1, 1));
    ck_to(2, "LEADERINFO 2:0, DIFF 1:4, PROPOSAL 1:2, COMMIT 1:2, PROPOSAL 1:3, COMMIT 1:3, PROPOSAL 1:4, COMMIT 1:4, "
             "NEWLEADER 2:0");
    ck_assert_int_eq(driver_status(&d).zxid, Z(1, 2)); /* not before there is a quorum */
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), Z(1, 2));
    learner_acks(&d, 2, Z(2, 0));
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), Z(1, 4));
    ck_to(2, "UPTODATE -1"); /* the COMMITs were sent with the synchronisation */
}

/* "A leader avoids this by holding back, per learner, all broadcast packets between NEWLEADER and UPTODATE and sending
 * them right after UPTODATE." */
TEST(broadcast_is_held_between_newleader_and_uptodate)
{
    lead(3, 0);
    lead_active(&d);
    learner_comes(&d, 1, 0, false);
    learner_acks_epoch(&d, 1, 0, 0);
    ck_to(1, "LEADERINFO 1:0, DIFF 0:0, NEWLEADER 1:0");
    client_connects(&d, 0);
    learner_acks(&d, 2, Z(1, 1));
    ck_to(2, "PROPOSAL 1:1, COMMIT 1:1");
    ck_to(1, "");
    learner_acks(&d, 1, Z(1, 0));
    ck_to(1, "UPTODATE -1, PROPOSAL 1:1, COMMIT 1:1");
}

/* --- phase 3: broadcast --- */

CASE("broadcast", NULL, teardown)

/* 6: "propose(zxid) -> PROPOSAL to all forwarding followers, logs locally". Epoch<<32|0 is no transaction (semantics.md
 * 5). */
TEST(the_first_proposal_has_counter_1)
{
    lead(3, 0);
    lead_active(&d);
    client_connects(&d, 0);
    ck_disk(&d, "append 1:1");
    ck_to(2, "PROPOSAL 1:1");
}

/* 6: "own ack after own fsync", "commit when acks satisfy the current verifier". */
TEST(a_commit_needs_a_quorum_of_disks)
{
    lead(3, 0);
    lead_active(&d);
    d.holds_disk = true;
    client_connects(&d, 0);
    ck_to(2, "PROPOSAL 1:1");
    driver_persist(&d); /* on one disk: the leader's */
    ck_to(2, "");
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), 0);
    learner_acks(&d, 2, Z(1, 1));
    ck_to(2, "COMMIT 1:1");
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), Z(1, 1));
    ck_event(&d, TRACE_FIRST_COMMIT, "first-commit zxid=0x100000001 epoch=1");
}

/* 3: followers before 3.8.5 acknowledge NEWLEADER before the transactions sent with it are on their disk. They
 * acknowledge each of those proposals separately. */
TEST(the_ack_of_newleader_is_not_one_of_a_proposal)
{
    lead(3, 0);
    lead_active(&d);
    client_connects(&d, 0); /* proposed, and on the leader's disk */
    learner_comes(&d, 1, 1, false);
    learner_acks_epoch(&d, 1, -1, 0);
    learner_acks(&d, 1, Z(1, 0));
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), 0);
    learner_acks(&d, 1, Z(1, 1));
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), Z(1, 1));
}

TEST(a_followers_disk_alone_does_not_commit)
{
    lead(3, 0);
    lead_active(&d);
    d.holds_disk = true;
    client_connects(&d, 0);
    driver_forget(&d);
    learner_acks(&d, 2, Z(1, 1));
    ck_to(2, "");
    driver_persist(&d);
    ck_to(2, "COMMIT 1:1");
}

/* Server 1 may be running, but only server 2 follows. */
static void lead_without_1(void)
{
    lead(3, 0);
    lead_active(&d);
    driver_up(&d, LINK_ELECTION, 1);
}

/* Server 1 may be frozen, or behind a cut link. _i: it refuses connections, so no server can replace the leader. */
TEST_LOOP(a_silent_voter_replaces_a_leader_only_if_the_disk_hangs, 0, 2)
{
    enum { TICKS_MOST = 100 };
    lead_without_1();
    if (_i) driver_down(&d, LINK_ELECTION, 1, REASON_REFUSED);
    d.holds_disk = true;
    client_connects(&d, 0);
    learner_acks(&d, 2, Z(1, 1));

    int half_ticks = 0;
    for (; serving() && half_ticks < 2 * TICKS_MOST; half_ticks++) {
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 1));
        learner_acks(&d, 2, driver_status(&d).logged);
        driver_time(&d, DRIVER_TICK_US / 2);
    }
    ck_assert_int_eq(half_ticks / 2, _i ? TICKS_MOST : DRIVER_SYNC_LIMIT + DRIVER_INIT_LIMIT);
}

TEST(followers_that_are_a_quorum_replace_a_slow_leader_after_sync_limit)
{
    lead_without_1();
    d.holds_disk = true;
    client_connects(&d, 0);
    for (int half_ticks = 0; half_ticks <= 2 * DRIVER_SYNC_LIMIT; half_ticks++) {
        ck_assert(serving());
        learner_acks(&d, 2, Z(1, 1));
        if (half_ticks == DRIVER_SYNC_LIMIT) learner_joins(&d, 1, 1, 0);
        driver_time(&d, DRIVER_TICK_US / 2);
    }
    ck_event(&d, TRACE_NOT_SERVING, "not-serving reason='own disk exceeded syncLimit'");
}

enum term { IDLE, PROPOSES, COMMITS, TERMS };

TEST_LOOP(a_leader_that_proposes_but_never_commits_stands_later, 0, TERMS)
{
    lead_without_1();
    if (_i == COMMITS) leader_has_client(&d, 1);
    if (_i != IDLE) client_connects(&d, 0);
    driver_forget(&d);

    driver_time(&d, DRIVER_SYNC_LIMIT * DRIVER_TICK_US);
    ck_assert(!serving());
    bool stands = *driver_event(&d, TRACE_VOTE) != '\0';
    ck_assert_int_eq(stands, _i != PROPOSES);
}

/* QuorumMaj: for an even number, a quorum is also more than half. */
TEST(half_of_the_disks_do_not_commit)
{
    lead(4, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 2; sid++) {
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    }
    driver_time(&d, 200 * 1000);
    for (int64_t sid = 1; sid <= 2; sid++) learner_comes(&d, sid, 0, false);
    for (int64_t sid = 1; sid <= 2; sid++) learner_acks_epoch(&d, sid, 0, 0);
    for (int64_t sid = 1; sid <= 2; sid++) learner_acks(&d, sid, Z(1, 0));
    ck_assert(serving());
    client_connects(&d, 0);
    driver_forget(&d);
    learner_acks(&d, 1, Z(1, 1)); /* on two of four disks */
    ck_to(1, "");
    learner_acks(&d, 2, Z(1, 1));
    ck_to(1, "COMMIT 1:1");
}

/* A quorum does not need the leader's disk. */
TEST(two_followers_commit_before_the_leaders_disk)
{
    lead(3, 0);
    lead_active(&d);
    learner_joins(&d, 1, 1, 0);
    d.holds_disk = true;
    client_connects(&d, 0);
    driver_forget(&d);
    learner_acks(&d, 1, Z(1, 1));
    learner_acks(&d, 2, Z(1, 1));
    ck_to(1, "COMMIT 1:1");
    ck_to(2, "COMMIT 1:1");
}

/* "Commit when (a) all earlier zxids committed": COMMITs are sent in the order of the zxids, without a gap. */
TEST(commits_leave_in_order)
{
    lead(3, 0);
    lead_active(&d);
    d.holds_disk = true;
    for (int64_t i = 0; i < 3; i++) client_connects(&d, i);
    ck_to(2, "PROPOSAL 1:1, PROPOSAL 1:2, PROPOSAL 1:3");
    for (int64_t i = 1; i <= 3; i++) learner_acks(&d, 2, Z(1, i));
    driver_persist_some(&d, 1);
    ck_to(2, "COMMIT 1:1");
    driver_persist_some(&d, 2);
    ck_to(2, "COMMIT 1:2, COMMIT 1:3");
}

TEST(an_ack_commits_only_up_to_itself)
{
    lead(3, 0);
    lead_active(&d);
    for (int64_t i = 0; i < 3; i++) client_connects(&d, i);
    driver_forget(&d);
    learner_acks(&d, 2, Z(1, 2));
    ck_to(2, "COMMIT 1:1, COMMIT 1:2");
    learner_acks(&d, 2, Z(1, 1)); /* an old acknowledgement has no effect */
    learner_acks(&d, 2, Z(1, 3));
    ck_to(2, "COMMIT 1:3");
}

/* 6: "INFORM (with full txn) to observers", "ACKs of non-voters are ignored". */
TEST(observers_are_informed_and_do_not_count)
{
    lead(3, 1);
    lead_active(&d);
    learner_comes(&d, 4, 0, true);
    learner_acks_epoch(&d, 4, 0, 0);
    learner_acks(&d, 4, Z(1, 0));
    driver_forget(&d);
    client_connects(&d, 0);
    ck_to(4, "");
    learner_acks(&d, 4, Z(1, 1));
    ck_to(2, "PROPOSAL 1:1"); /* without a COMMIT */
    driver_forget(&d);
    learner_acks(&d, 2, Z(1, 1));
    ck_to(2, "COMMIT 1:1");
}

TEST(observers_hear_of_commits_only)
{
    lead(3, 1);
    lead_active(&d);
    learner_comes(&d, 4, 0, true);
    learner_acks_epoch(&d, 4, 0, 0);
    learner_acks(&d, 4, Z(1, 0));
    driver_forget(&d);
    client_connects(&d, 0);
    client_connects(&d, 1);
    learner_acks(&d, 2, Z(1, 1));
    ck_to(4, "INFORM 1:1");
    learner_acks(&d, 2, Z(1, 2));
    ck_to(4, "INFORM 1:2");
}

TEST(an_ack_of_what_was_never_proposed_is_an_offence)
{
    lead(3, 0);
    lead_active(&d);
    learner_joins(&d, 1, 1, 0);
    client_connects(&d, 0);
    driver_forget(&d);
    learner_acks(&d, 1, Z(1, 2));
    ck_links(&d, "close learner 11");
    ck_to(2, "");
    ck_assert(serving());
}

/* A learner acknowledges zxids of an older epoch, which must not commit any transaction of this leader. */
TEST(an_ack_of_an_older_epoch_commits_nothing)
{
    lead(3, 0);
    lead_active(&d);
    client_connects(&d, 0);
    driver_forget(&d);
    learner_acks(&d, 2, Z(0, 7));
    ck_to(2, "");
}

/* --- learners' connections --- */

CASE("connections", NULL, teardown)

/* "The learner's first packet must be FOLLOWERINFO or OBSERVERINFO, else the leader closes." */
TEST(the_first_packet_must_be_an_info)
{
    static const int32_t others[] = {PKT_ACK, PKT_ACKEPOCH, PKT_PING, PKT_REQUEST, PKT_REVALIDATE, PKT_LEADERINFO, 99};
    lead(3, 0);
    lead_active(&d);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        driver_up(&d, LINK_LEARNER, 20);
        hear(&d, LINK_LEARNER, 20, others[i], Z(1, 0));
        ck_links(&d, "close learner 20");
        ck_sent(&d, LINK_LEARNER, 20, "");
    }
    ck_assert(serving());
}

TEST(a_second_info_is_an_offence)
{
    lead(3, 0);
    lead_active(&d);
    learner_joins(&d, 1, 1, 0);
    driver_forget(&d);
    uint8_t info[20] = {0};
    info[7] = 2;
    info[9] = 1;
    hear_data(&d, LINK_LEARNER, link_of(1), PKT_FOLLOWERINFO, 0, slice_of(info, 20));
    ck_links(&d, "close learner 11");
}

TEST(malformed_packets_close_the_connection)
{
    lead(3, 0);
    lead_active(&d);
    learner_joins(&d, 1, 1, 0);
    driver_forget(&d);
    driver_frame(&d, LINK_LEARNER, link_of(1), SLICE_OF("\x00\x00"));
    ck_links(&d, "close learner 11");
    ck_assert(serving());
}

/* A new connection of a member replaces the old one, even if the loss of the old one was not detected. */
TEST(a_members_new_connection_replaces_the_old_one)
{
    lead(3, 0);
    lead_active(&d);
    uint8_t info[20] = {0};
    info[7] = 1;
    info[9] = 1;
    learner_joins(&d, 1, 1, 0);
    driver_forget(&d);
    driver_up(&d, LINK_LEARNER, 30);
    hear_data(&d, LINK_LEARNER, 30, PKT_FOLLOWERINFO, Z(1, 0), slice_of(info, 20));
    ck_links(&d, "close learner 11");
    ck_sent(&d, LINK_LEARNER, 30, "LEADERINFO 1:0");
}

/* "Only voters count": a server without a vote does not count for a quorum, whatever sid it sends. */
TEST(strangers_make_no_quorum)
{
    lead(3, 0);
    lead_elected(&d, -1, -1);
    learner_comes(&d, 9, 0, false);
    ck_disk(&d, "");
    learner_comes(&d, 3, 0, false); /* the leader's own sid */
    ck_disk(&d, "");
    learner_comes(&d, 2, 0, true); /* a voter that connects as an observer */
    ck_disk(&d, "");
}

/* An unlisted peer is still synchronised (LearnerHandler only logs "not in the current config") and can reconnect. Its
 * accepted epoch does not depose the leader. */
TEST(strangers_learn_and_count_for_nothing)
{
    lead(3, 0);
    lead_active(&d);
    learner_joins(&d, 9, 0, 0);
    d.holds_disk = true;
    client_connects(&d, 1);
    ck_to(9, "PROPOSAL 1:1");
    learner_acks(&d, 9, Z(1, 1));
    driver_persist(&d);
    ck_to(9, "");
    learner_acks(&d, 2, Z(1, 1));
    ck_to(9, "COMMIT 1:1");
    driver_down(&d, LINK_LEARNER, link_of(9), REASON_RESET);
    ck_assert(serving());
    learner_comes(&d, 9, 7, false);
    ck_assert(serving());
}

TEST(the_same_member_twice_counts_once)
{
    lead(5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 2; sid++) {
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    }
    driver_time(&d, 200 * 1000);
    learner_comes(&d, 2, 0, false);
    uint8_t info[20] = {0};
    info[7] = 2;
    info[9] = 1;
    driver_up(&d, LINK_LEARNER, 30);
    driver_links(&d);
    hear_data(&d, LINK_LEARNER, 30, PKT_FOLLOWERINFO, 0, slice_of(info, 20));
    ck_links(&d, "close learner 12");
    ck_disk(&d, "");
}

/* Only a leader accepts learners. */
TEST(a_follower_takes_no_learners)
{
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    driver_up(&d, LINK_LEARNER, 12);
    ck_links(&d, "close learner 12");
}

TEST(a_learner_that_waits_is_let_go_when_we_follow)
{
    driver_new(&d, 1, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_LEARNER, 12);
    driver_up(&d, LINK_ELECTION, 2);
    driver_up(&d, LINK_ELECTION, 3);
    driver_links(&d);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    ck_links(&d, "close learner 12, open leader 3");
}

/* --- 7: liveness --- */

CASE("liveness", NULL, teardown)

/* "every tickTime/2 sends PING(zxid = last proposed) to each learner whose sender runs". */
TEST(pings_leave_every_half_tick)
{
    lead(3, 0);
    lead_active(&d);
    driver_time(&d, DRIVER_TICK_US / 2 - 1);
    ck_to(2, "");
    driver_time(&d, 1);
    ck_to(2, "PING 1:0");
    client_connects(&d, 0);
    driver_time(&d, DRIVER_TICK_US / 2);
    ck_to(2, "PROPOSAL 1:1, PING 1:1");
}

TEST(a_learner_that_answers_pings_keeps_the_leader)
{
    lead(3, 0);
    lead_active(&d);
    for (int i = 0; i < 100; i++) {
        driver_time(&d, DRIVER_TICK_US / 2);
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 0));
    }
    ck_assert(serving());
}

/* "requires that leader + synced learners form a quorum, else it steps down", "refreshed by any packet from it". */
TEST(silence_beyond_the_sync_limit_ends_the_lead)
{
    lead(3, 0);
    lead_active(&d);
    hear(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 0));
    driver_time(&d, DRIVER_SYNC_LIMIT * DRIVER_TICK_US - 1);
    ck_assert(serving());
    driver_links(&d);
    driver_time(&d, 1);
    ck_assert(!serving());
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_event(&d, TRACE_LOST_LEARNER, "lost-learner peer=2 reason='timeout'");
    ck_event(&d, TRACE_LOST_QUORUM, "lost-quorum synced=1 needed=2");
    ck_event(&d, TRACE_NOT_SERVING, "not-serving reason='no quorum'");
}

TEST(the_loss_of_a_quorum_ends_the_lead_at_once)
{
    lead(3, 0);
    lead_active(&d);
    client_connects(&d, 0);
    driver_links(&d);
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_assert(!serving());
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_assert_ptr_nonnull(strstr(driver_links(&d), "close client 0")); /* client.md 12 */
}

TEST(the_loss_of_one_too_many_is_not_the_loss_of_a_quorum)
{
    lead(3, 1);
    lead_active(&d);
    learner_joins(&d, 1, 1, 0);
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_assert(serving());
    learner_comes(&d, 4, 1, true); /* an observer does not count for the quorum */
    learner_acks_epoch(&d, 4, 1, 0);
    learner_acks(&d, 4, Z(1, 0));
    driver_down(&d, LINK_LEARNER, link_of(1), REASON_RESET);
    ck_assert(!serving());
}

/* "a learner with a proposal unacked for > syncLimit x tickTime is disconnected", even if it answers pings. */
TEST(a_learner_that_never_acks_is_disconnected)
{
    lead(3, 0);
    lead_active(&d);
    learner_joins(&d, 1, 1, 0);
    client_connects(&d, 0);
    learner_acks(&d, 2, Z(1, 1));
    driver_forget(&d);
    for (int i = 0; i < 2 * DRIVER_SYNC_LIMIT - 1; i++) {
        driver_time(&d, DRIVER_TICK_US / 2);
        hear(&d, LINK_LEARNER, link_of(1), PKT_PING, Z(1, 1));
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 1));
    }
    ck_links(&d, "");
    driver_time(&d, DRIVER_TICK_US / 2);
    ck_links(&d, "close learner 11");
    ck_assert(serving());
}

/* A deposed leader keeps its uncommitted proposals, and does not commit them. */
TEST(what_was_not_committed_stays_pending_after_the_lead)
{
    lead(3, 0);
    lead_active(&d);
    client_connects(&d, 0);
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 1));
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), 0);
}

/* semantics.md 5: "Standalone continues from the last logged zxid". After the highest counter, the next epoch
 * begins. */
TEST(a_standalone_server_goes_on_where_it_stopped)
{
    driver_new(&d, 1, 0, 0);
    driver_load(&d, Z(4, 7), 0);
    driver_boot(&d, -1, -1);
    ck_assert_int_eq(tree_zxid(zab_tree(core_zab(d.core))), Z(4, 7)); /* its log is committed */
    ck_assert(serving());
    client_connects(&d, 0);
    ck_disk(&d, "append 4:8");
}

TEST(a_standalone_server_has_no_end_of_zxids)
{
    driver_new(&d, 1, 0, 0);
    driver_load(&d, Z(4, 0xffffffff), 0);
    driver_boot(&d, -1, -1);
    client_connects(&d, 0);
    ck_disk(&d, "append 5:1");
}

/* --- limits --- */

CASE("limits", NULL, teardown)

/* Each row: the FOLLOWERINFO of a learner, and whether the leader accepts it. */
static const struct {
    int64_t sid, epoch;
    int32_t version;
    bool accepted;
} infos[] = {
    {1, 0x7ffffffe, LEARNER_PROTOCOL_VERSION, true}, {1, 0x7fffffff, LEARNER_PROTOCOL_VERSION, false},
    {1, -1, LEARNER_PROTOCOL_VERSION, false},        {1, 0, LEARNER_PROTOCOL_VERSION - 1, false},
    {3, 0, LEARNER_PROTOCOL_VERSION, false},
};

TEST_LOOP(a_followerinfo_has_limits, 0, sizeof infos / sizeof *infos)
{
    struct bytes info = {0};
    lead(3, 0);
    lead_elected(&d, 0, 0);
    driver_forget(&d);
    learner_info_put(&info, &(struct learner_info){infos[_i].sid, infos[_i].version, 0});
    driver_up(&d, LINK_LEARNER, 0);
    hear_data(&d, LINK_LEARNER, 0, PKT_FOLLOWERINFO, Z(infos[_i].epoch, 0), bytes_slice(&info));
    ck_links(&d, infos[_i].accepted ? "" : "close learner 0");
    ck_assert_int_eq(strstr(driver_event(&d, TRACE_PEER_REJECTED), "id=-1") == NULL, infos[_i].accepted);
    bytes_free(&info);
}

TEST(there_is_no_epoch_after_the_last_one)
{
    lead(3, 0);
    lead_elected(&d, 0x7fffffff, 1);
    learner_comes(&d, 2, 1, false);
    ck_disk(&d, "");
}

/* Each row: the last packet of a learner's synchronisation (1: FOLLOWERINFO, 2: ACKEPOCH, 3: ACK of NEWLEADER), the
 * next packet, and whether that one is rejected. */
static const struct {
    int steps;
    int32_t type;
    bool rejected;
} next_packets[] = {
    {1, PKT_ACK, true},      {1, PKT_PING, true},     {1, PKT_REQUEST, true}, {2, PKT_PING, false},
    {2, PKT_ACKEPOCH, true}, {3, PKT_ACKEPOCH, true}, {3, PKT_COMMIT, true},  {1, PKT_ACKEPOCH, true},
};

TEST_LOOP(a_packet_out_of_turn_ends_the_connection, 0, sizeof next_packets / sizeof *next_packets)
{
    lead(3, 0);
    lead_active(&d);
    learner_comes(&d, 1, 0, false);
    if (next_packets[_i].steps >= 2) learner_acks_epoch(&d, 1, 0, 0);
    if (next_packets[_i].steps >= 3) learner_acks(&d, 1, Z(1, 0));
    driver_down(&d, LINK_LEARNER, link_of(next_packets[_i].steps == 3 ? 2 : 9), REASON_RESET);
    hear(&d, LINK_LEARNER, link_of(1), next_packets[_i].type, 0);
    ck_assert_int_eq(strstr(driver_event(&d, TRACE_PEER_REJECTED), "id=1 ") != NULL, next_packets[_i].rejected);
    ck_assert_int_eq(serving(), next_packets[_i].steps < 3); /* otherwise it was the last follower */
}

/* In run 1, the successor never acknowledges the last proposal. */
TEST_LOOP(a_leader_steps_down_when_its_successor_has_everything, 0, 2)
{
    lead(3, 0);
    lead_active(&d);
    driver_time(&d, 1000);
    learner_forwards(&d, 2, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    driver_step(&d, (struct event){.type = EV_STEP_DOWN, .id = 2});
    learner_forwards(&d, 2, 8, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    driver_time(&d, 1000 * 1000 - 1);
    ck_assert(serving() && driver_status(&d).logged == Z(1, 1));
    if (_i == 0) learner_acks(&d, 2, Z(1, 1));
    if (_i == 1) driver_time(&d, 1);
    ck_assert(!serving());
}

TEST_LOOP(and_at_once_if_it_need_not_wait, 0, 2)
{
    lead(3, 0);
    if (_i == 0) lead_active(&d);
    if (_i == 1) lead_elected(&d, 0, 0);
    driver_step(&d, (struct event){.type = EV_STEP_DOWN, .id = 2});
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

/* The learner answers pings, so only its missing acknowledgement ends the connection. In run 1, the proposal is part of
 * its synchronisation. In run 2, it acknowledges an earlier proposal late. */
TEST_LOOP(an_acknowledgement_is_due_after_the_sync_limit, 0, 3)
{
    lead(3, 0);
    lead_active(&d);
    if (_i == 1) learner_forwards(&d, 2, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    learner_joins(&d, 1, 1, 0);
    if (_i != 1) learner_forwards(&d, 2, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    int ticks = DRIVER_SYNC_LIMIT + (_i == 2);
    for (int tick = 1; tick <= ticks; tick++) {
        learner_forwards(&d, 2, 7, tick, OP_SET_DATA, SET_BODY);
        learner_acks(&d, 2, driver_status(&d).logged);
        if (_i == 2 && tick == 2) learner_acks(&d, 1, Z(1, 1));
        hear(&d, LINK_LEARNER, link_of(1), PKT_PING, 0);
        ck_links(&d, "");
        driver_time(&d, DRIVER_TICK_US);
    }
    ck_links(&d, "close learner 11");
}

TEST(the_learner_that_forwards_a_request_gets_the_proposal_first)
{
    lead(3, 0);
    lead_active(&d);
    learner_joins(&d, 1, 1, 0);
    for (int64_t sid = 1; sid <= 2; sid++) {
        struct bytes frame = {0};
        struct slice request = SLICE_OF("\0\0\0\0\0\0\0\7\0\0\0\1\0\0\0\5");
        quorum_packet_put(&frame, &(struct quorum_packet){PKT_REQUEST, -1, request, VECTOR_NULL});
        struct event e = {EV_LINK_FRAME, d.now_us,           d.wall_ms,
                          LINK_LEARNER,  .id = link_of(sid), .frame = bytes_slice(&frame)};
        core_step(d.core, &e, &d.u);
        ck_assert(d.u.n_outputs == 2 && d.u.outputs[0].id == link_of(sid));
        driver_step(&d, (struct event){.type = EV_TIME});
        bytes_free(&frame);
    }
}

TEST(a_server_without_an_ensemble_closes_the_links_of_other_servers)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_LEARNER, 0);
    driver_up(&d, LINK_ELECTION, 2);
    driver_step(&d, (struct event){.type = EV_STEP_DOWN});
    ck_links(&d, "close learner 0, close election 2");
    ck_assert(serving());
}

TEST(a_learner_that_never_synchronises_is_closed_without_an_event)
{
    lead(3, 0);
    lead_active(&d);
    learner_comes(&d, 1, 0, false);
    for (int tick = 0; tick < DRIVER_INIT_LIMIT + DRIVER_SYNC_LIMIT; tick++) {
        ck_links(&d, "");
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, 0);
        driver_time(&d, DRIVER_TICK_US);
    }
    ck_links(&d, "close learner 11");
    ck_events(&d, "");
}

TEST(an_early_ack_counts_only_for_what_was_sent)
{
    lead(3, 0);
    lead_active(&d);
    learner_comes(&d, 1, 0, false);
    learner_acks_epoch(&d, 1, 0, 0);
    for (int64_t session = 7; session <= 9; session++)
        learner_forwards(&d, 2, session, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    learner_acks(&d, 1, Z(1, 2));
    learner_acks(&d, 1, Z(1, 1));
    learner_acks(&d, 1, Z(1, 4));
    learner_acks(&d, 1, Z(1, 0));
    ck_assert_int_eq(driver_status(&d).zxid, Z(1, 2));
}

/* Each row: a learner, the end of its history, and whether a leader at 1:1 steps down. */
static const struct {
    int64_t sid, epoch, counter;
    bool steps_down;
} later_epochs[] = {{1, 0, 9, true}, {1, 1, 1, true}, {1, 1, 2, false}, {1, 2, 0, false}, {4, 0, 0, false}};

TEST_LOOP(a_later_accepted_epoch_causes_an_election_unless_its_voter_would_win, 0,
          sizeof later_epochs / sizeof *later_epochs)
{
    int64_t sid = later_epochs[_i].sid, epoch = later_epochs[_i].epoch;
    lead(3, 1);
    lead_active(&d);
    leader_has_client(&d, 0);
    driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, sid, PEER_LOOKING, sid, Z(epoch, later_epochs[_i].counter), epoch, 1);
    /* These votes do not show its own history. */
    hear_vote(&d, sid, PEER_LOOKING, 2, Z(9, 0), 9, 1);
    hear_vote(&d, sid, PEER_LEADING, sid, Z(9, 0), 9, 1);
    learner_comes(&d, sid, 5, false);
    ck_assert_int_eq(!serving(), later_epochs[_i].steps_down);
    if (sid == 4 || !serving()) return;
    ck_assert_str_ne(driver_event(&d, TRACE_PEER_REJECTED), "");
    hear_vote(&d, sid, PEER_LOOKING, sid, Z(2, 0), 2, 1);
    driver_down(&d, LINK_LEARNER, link_of(sid), REASON_RESET);
    learner_comes(&d, sid, 5, false);
    ck_event(&d, TRACE_PEER_REJECTED, ""); /* it is reported once */
}

TEST(a_leader_without_digests_sends_no_checksum)
{
    struct slice packet;
    lead(3, 0);
    d.config.digest_off = true;
    driver_reconfig(&d);
    lead_elected(&d, 0, 0);
    learner_comes(&d, 2, 0, false);
    learner_acks_epoch(&d, 2, 0, 0);
    driver_forget(&d);
    learner_acks(&d, 2, Z(1, 0));
    ck_assert(driver_take(&d, LINK_LEARNER, link_of(2), &packet));
    ck_assert(be32_get(packet.p) == PKT_UPTODATE && (int32_t)be32_get(packet.p + 12) == -1);
}

UNIT("leader")
