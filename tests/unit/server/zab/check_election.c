/* Tests of fast leader election (phase 0): one server receives prepared votes. The quoted rules are from election.md
 * (3.8.0) unless another source is given. */
#include <inttypes.h>
#include <stdio.h>

#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

/* Starts server 1 of 3 voters and an observer, 4. The channels to 2 and 3 are up, and its first votes are discarded. */
static void look(void)
{
    driver_new(&d, 1, 3, 1);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 2);
    driver_up(&d, LINK_ELECTION, 3);
    driver_forget(&d);
}

static enum peer_state state(void)
{
    return driver_status(&d).state;
}

/* --- sending votes --- */

/* 5.1: "round += 1 ... Propose self. Send notification(LOOKING) to every voter". */
CASE("speaking", NULL, teardown)

/* election.md 5: a server that has lost its database sends the zxid -1, and its vote must not affect the result. */
TEST(a_vote_of_an_untrusted_database_does_not_count)
{
    driver_new(&d, 1, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 2, -1, 5, 1);
    driver_time(&d, 500 * 1000);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

TEST(start_proposes_oneself_to_every_voter)
{
    driver_new(&d, 1, 3, 1);
    driver_boot(&d, -1, -1);
    ck_links(&d, "open election 2, open election 3");
    ck_event(&d, TRACE_VOTE, "vote leader=1 epoch=0 zxid=0x0 round=1");
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_up(&d, LINK_ELECTION, 2);
    ck_sent(&d, LINK_ELECTION, 2, "looking 1 0:0 epoch 0 round 1");
    ck_sent(&d, LINK_ELECTION, 3, ""); /* the channel is not up */
}

/* 4: "Initial proposal of a participant: (myid, last logged zxid, currentEpoch)": logged, not committed. */
TEST(the_first_proposal_is_the_last_logged_zxid)
{
    driver_new(&d, 1, 3, 0);
    driver_load_many(&d, 2, 1, 5, Z(2, 3));
    driver_boot(&d, 4, 3);
    ck_event(&d, TRACE_VOTE, "vote leader=1 epoch=3 zxid=0x200000005 round=1");
    driver_up(&d, LINK_ELECTION, 2);
    ck_sent(&d, LINK_ELECTION, 2, "looking 1 2:5 epoch 3 round 1");
}

/* 7.5: "Include a valid config text"; 2: the last message is sent again on a new channel. */
TEST(a_channel_that_comes_up_again_gets_the_vote_again)
{
    look();
    driver_down(&d, LINK_ELECTION, 2, REASON_RESET);
    ck_links(&d, "open election 2");
    driver_up(&d, LINK_ELECTION, 2);
    struct slice piece;
    struct notification n;
    ck_assert(driver_take(&d, LINK_ELECTION, 2, &piece));
    ck_assert(notification_get(piece, &n));
    ck_assert_int_eq(n.version, 2);
    ck_slice_eq(n.config, d.members);
    ck_assert_int_eq(n.leader, 1);
}

/* 5.2: "start 200 ms ... resend notifications to all ... t = min(2t, ...)"; the upper limit of 1 s is different from
 * Apache (docs/apache/protocol.md). */
TEST(votes_are_sent_again_ever_more_rarely)
{
    static const int64_t waits_ms[] = {200, 400, 800, 1000, 1000, 1000};
    look();
    for (size_t i = 0; i < sizeof waits_ms / sizeof *waits_ms; i++) {
        driver_time(&d, waits_ms[i] * 1000 - 1);
        ck_sent(&d, LINK_ELECTION, 2, "");
        driver_time(&d, 1);
        ck_sent(&d, LINK_ELECTION, 2, "looking 1 0:0 epoch 0 round 1");
        ck_sent(&d, LINK_ELECTION, 3, "looking 1 0:0 epoch 0 round 1");
    }
}

/* 5.2: "otherwise (re)connect to all peers". */
TEST(a_refused_channel_is_asked_for_again)
{
    driver_new(&d, 1, 3, 0);
    driver_boot(&d, -1, -1);
    driver_links(&d);
    driver_down(&d, LINK_ELECTION, 2, REASON_REFUSED);
    ck_links(&d, "");
    driver_time(&d, 200 * 1000);
    ck_links(&d, "open election 2"); /* 3 is still connecting */
}

/* --- votes of looking members --- */

CASE("hearing", NULL, teardown)

/* 5.4: "equal: if its vote beats our proposal, adopt and send to all". */
TEST(a_better_vote_is_adopted_and_sent_on)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 2, "looking 2 0:0 epoch 0 round 1");
    ck_sent(&d, LINK_ELECTION, 3, "looking 2 0:0 epoch 0 round 1");
    ck_event(&d, TRACE_VOTE, "vote leader=2 epoch=0 zxid=0x0 round=1");
}

TEST(the_preferred_member_wins_among_equal_histories)
{
    look();
    driver_step(&d, (struct event){.type = EV_PREFER, .id = 2});
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    ck_event(&d, TRACE_VOTE, "vote leader=3 epoch=0 zxid=0x0 round=1");
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    ck_event(&d, TRACE_VOTE, "vote leader=2 epoch=0 zxid=0x0 round=1");
}

TEST(a_longer_history_wins_against_the_preferred_member)
{
    look();
    driver_step(&d, (struct event){.type = EV_PREFER, .id = 2});
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    ck_event(&d, TRACE_VOTE, "vote leader=2 epoch=0 zxid=0x0 round=1");
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 1), 1, 1);
    ck_event(&d, TRACE_VOTE, "vote leader=3 epoch=1 zxid=0x100000001 round=1");
}

TEST(a_preference_ends_with_a_new_round)
{
    look();
    driver_step(&d, (struct event){.type = EV_PREFER, .id = 1});
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    ck_assert_int_eq(driver_status(&d).round, 1);
    driver_time(&d, 5 * 1000 * 1000);
    ck_assert_int_eq(driver_status(&d).round, 2);
    driver_event(&d, TRACE_VOTE);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 2);
    ck_event(&d, TRACE_VOTE, "vote leader=3 epoch=0 zxid=0x0 round=2");
}

/* electionWait: a quorum agrees, and no better vote is possible. */
TEST(an_election_can_take_a_minimum_time)
{
    look();
    d.config.election_wait_ms = 500;
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    driver_time(&d, 500 * 1000 - 1);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    driver_time(&d, 1);
    ck_assert_int_eq(driver_status(&d).state, PEER_FOLLOWING);
}

/* joinWait: the leader was elected without this server, which asks for it again when the time has passed. */
TEST(a_server_can_join_a_leader_later)
{
    look();
    d.config.join_wait_ms = 300;
    hear_vote(&d, 2, PEER_FOLLOWING, 3, Z(4, 2), 5, 8);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    driver_time(&d, 300 * 1000 - 1);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_forget(&d);
    driver_time(&d, 1);
    ck_sent(&d, LINK_ELECTION, 3, "looking 1 0:0 epoch 0 round 1");
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
}

TEST(a_worse_vote_changes_nothing)
{
    driver_new(&d, 2, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 1);
    driver_forget(&d);
    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 1, "");
    driver_time(&d, 100 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* "its round > ours: round := its; clear recvset; proposal := better of (its vote, our initial vote); send to all". */
TEST(a_later_round_is_joined_with_the_better_vote)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 3, Z(1, 1), 1, 1); /* adopted in round 1 */
    driver_forget(&d);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 7); /* but the new round begins with our own vote */
    ck_sent(&d, LINK_ELECTION, 3, "looking 2 0:0 epoch 0 round 7");
    ck_assert_int_eq(driver_status(&d).round, 7);
}

TEST(a_later_round_with_a_worse_vote_gets_ours)
{
    driver_new(&d, 1, 3, 0);
    driver_load(&d, Z(1, 1), 0);
    driver_boot(&d, 1, 1);
    driver_up(&d, LINK_ELECTION, 2);
    driver_forget(&d);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 7);
    ck_sent(&d, LINK_ELECTION, 2, "looking 1 1:1 epoch 1 round 7");
}

TEST(a_later_round_forgets_who_voted_before)
{
    driver_new(&d, 5, 5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 4; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, 1, PEER_LOOKING, 5, 0, 0, 1);
    hear_vote(&d, 2, PEER_LOOKING, 5, 0, 0, 2);
    hear_vote(&d, 3, PEER_LOOKING, 5, 0, 0, 2); /* 2, 3 and this server are a quorum in round 2; 1 is not in it */
    driver_time(&d, 200 * 1000);
    ck_event(&d, TRACE_ELECTED, "elected leader=5 votes=3 voters=5 round=2");
}

/* "its round < ours: ignore (the receiver thread already replied with our vote)". */
TEST(an_earlier_round_is_answered_and_not_counted)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 4);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 2);
    ck_sent(&d, LINK_ELECTION, 3, "looking 2 0:0 epoch 0 round 4, looking 2 0:0 epoch 0 round 4");
    hear_vote(&d, 3, PEER_LOOKING, 2, 0, 0, 3); /* would otherwise be the last missing vote */
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* 5.3: "voting for a sid that is not a voter: ignore". */
TEST(a_vote_for_a_stranger_or_an_observer_is_ignored)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 9, Z(5, 5), 5, 1);
    hear_vote(&d, 2, PEER_LOOKING, 4, Z(5, 5), 5, 1);
    hear_vote(&d, 2, PEER_LEADING, 9, Z(5, 5), 5, 1);
    ck_sent(&d, LINK_ELECTION, 2, "");
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* 5.3: "A non-voter sender is answered immediately with our current vote/state whatever our state, and not counted". */
TEST(an_observer_is_answered_and_not_counted)
{
    look();
    driver_up(&d, LINK_ELECTION, 4);
    driver_forget(&d);
    hear_vote(&d, 4, PEER_LOOKING, 1, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 4, "looking 1 0:0 epoch 0 round 1");
    driver_down(&d, LINK_ELECTION, 2, REASON_TIMEOUT);
    driver_down(&d, LINK_ELECTION, 3, REASON_TIMEOUT);
    driver_time(&d, 1000 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING); /* there are two votes for 1, but only one is from a voter */
    hear_vote(&d, 4, PEER_OBSERVING, 1, 0, 0, 1);
    driver_sent(&d, LINK_ELECTION, 4);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* The same applies to a server that is not in the configuration: a newer configuration may include it. */
TEST(a_stranger_is_answered_and_not_counted)
{
    look();
    driver_up(&d, LINK_ELECTION, 9);
    ck_links(&d, "");
    hear_vote(&d, 9, PEER_LOOKING, 1, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 9, "looking 1 0:0 epoch 0 round 1");
    hear_vote(&d, 9, PEER_FOLLOWING, 1, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 9, "");
    driver_time(&d, 500 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_down(&d, LINK_ELECTION, 9, REASON_RESET);
    driver_links(&d);
    driver_up(&d, LINK_ELECTION, 9);
    hear_vote(&d, 9, PEER_LOOKING, 9, Z(9, 9), 9, 9);
    ck_sent(&d, LINK_ELECTION, 9, "looking 1 0:0 epoch 0 round 1");
    ck_assert_int_eq(driver_status(&d).round, 1);
}

TEST(a_stranger_is_told_who_leads)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    hear_vote(&d, 3, PEER_LOOKING, 2, 0, 0, 1);
    driver_up(&d, LINK_ELECTION, 9);
    hear_vote(&d, 9, PEER_LOOKING, 9, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 9, "following 2 0:0 epoch 0 round 1");
}

/* The number of connections from unlisted peers is limited. */
TEST(strangers_are_few_and_well_behaved)
{
    look();
    for (int64_t sid = 10; sid < 18; sid++) driver_up(&d, LINK_ELECTION, sid);
    ck_links(&d, "");
    driver_up(&d, LINK_ELECTION, 99);
    ck_links(&d, "close election 99");
    ck_event(&d, TRACE_PEER_REJECTED, "offender link=election id=99 reason='not a member of this ensemble'");
    driver_frame(&d, LINK_ELECTION, 10, slice_of("x", 1));
    ck_links(&d, "close election 10");
    driver_up(&d, LINK_ELECTION, 99);
    ck_links(&d, "");
    hear_vote(&d, 1, PEER_LOOKING, 3, 0, 0, 1); /* another server with the same sid */
    ck_links(&d, "close election 1");
}

/* 3: "< 28 -> dropped". */
TEST(malformed_messages_close_the_channel_only)
{
    look();
    driver_frame(&d, LINK_ELECTION, 2, SLICE_OF("nonsense"));
    ck_links(&d, "close election 2");
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    driver_time(&d, 200 * 1000);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
}

/* --- deciding --- */

CASE("deciding", NULL, teardown)

/* "If the voters in recvset equal to our proposal form a quorum: keep reading for 200 ms": server 3 might still send a
 * better vote. */
TEST(a_quorum_waits_200_ms_for_the_unheard)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    driver_time(&d, 200 * 1000 - 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_time(&d, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_event(&d, TRACE_ELECTED, "elected leader=2 votes=2 voters=3 round=1");
    ck_event(&d, TRACE_STATE, "state state=following");
}

/* docs/apache/protocol.md, Election: "at once when each voter has voted". */
TEST(all_heard_decides_at_once)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    hear_vote(&d, 3, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_event(&d, TRACE_ELECTED, "elected leader=2 votes=3 voters=3 round=1");
}

/* A refused or reset connection counts as well. */
TEST(a_refused_connection_needs_no_wait)
{
    driver_new(&d, 2, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 1);
    driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    hear_vote(&d, 1, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LEADING);
}

/* A follower's vote belongs to the previous election. Its new vote is missing and may be better. */
TEST(who_follows_a_looking_leader_is_unheard)
{
    look();
    hear_vote(&d, 3, PEER_FOLLOWING, 2, 0, 0, 0);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 9), 1, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_event(&d, TRACE_ELECTED, "elected leader=3 votes=2 voters=3 round=1");
}

/* Starts server 3 of 5 voters in the given round. Server 5 is dead, and server 4 answers that it follows server 5 since
 * round 1. Then servers 1 and 2 vote for server 3. */
static void look_beside_a_follower_of_the_dead(int64_t round)
{
    driver_new(&d, 3, 5, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 1);
    driver_up(&d, LINK_ELECTION, 2);
    driver_up(&d, LINK_ELECTION, 4);
    hear_vote(&d, 1, PEER_LOOKING, 3, 0, 0, round);
    driver_down(&d, LINK_ELECTION, 5, REASON_REFUSED);
    hear_vote(&d, 4, PEER_FOLLOWING, 5, 0, 0, 1);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, round);
}

TEST(a_follower_of_a_dead_leader_is_waited_for)
{
    for (int64_t round = 1; round <= 2; round++) {
        if (round > 1) driver_free(&d);
        look_beside_a_follower_of_the_dead(round);
        ck_assert_int_eq(state(), PEER_LOOKING);
        hear_vote(&d, 4, PEER_LOOKING, 3, 0, 0, round);
        ck_assert_int_eq(state(), PEER_LEADING);
    }
}

/* Server 3 has lost its leader. It adopts the round of this server as soon as it receives the reply. */
TEST(a_former_follower_in_an_earlier_round_is_waited_for)
{
    driver_new(&d, 1, 4, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 2; sid <= 4; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, 3, PEER_LEADING, 3, 0, 0, 0);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 0);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    hear_vote(&d, 4, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 3, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
}

/* A new vote is also sent to a server that refused the connection. If it refuses again, the election is decided. */
TEST(who_refused_is_asked_again_with_a_new_vote)
{
    driver_new(&d, 1, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 2);
    driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    driver_links(&d);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    ck_links(&d, "open election 3");
    driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
}

TEST(a_reset_connection_is_tried_once_more)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    driver_down(&d, LINK_ELECTION, 3, REASON_RESET);
    ck_links(&d, "open election 3");
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
}

/* A voter that does not respond may still be running, unlike one that refuses the connection. */
TEST(an_unreachable_voter_is_waited_for)
{
    driver_new(&d, 2, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 1);
    driver_down(&d, LINK_ELECTION, 3, REASON_TIMEOUT);
    hear_vote(&d, 1, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_time(&d, 200 * 1000);
    ck_assert_int_eq(state(), PEER_LEADING);
}

/* Without a quorum there is no decision, even if no other server can join. */
TEST(a_minority_never_decides)
{
    driver_new(&d, 3, 3, 0);
    driver_boot(&d, -1, -1);
    driver_down(&d, LINK_ELECTION, 1, REASON_REFUSED);
    driver_down(&d, LINK_ELECTION, 2, REASON_REFUSED);
    driver_time(&d, 60 * 1000 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

TEST(half_is_no_quorum)
{
    driver_new(&d, 4, 4, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 1);
    driver_down(&d, LINK_ELECTION, 2, REASON_REFUSED);
    driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    hear_vote(&d, 1, PEER_LOOKING, 4, 0, 0, 1);
    driver_time(&d, 1000 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* "if one beats the proposal push it back and continue": the wait starts again. */
TEST(a_better_vote_within_the_wait_starts_over)
{
    driver_new(&d, 1, 5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 2; sid <= 5; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    driver_time(&d, 150 * 1000);
    hear_vote(&d, 4, PEER_LOOKING, 4, Z(1, 1), 1, 1);
    driver_time(&d, 150 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 2, PEER_LOOKING, 4, Z(1, 1), 1, 1);
    driver_time(&d, 200 * 1000 - 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    driver_time(&d, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).leader, 4);
}

/* Only the last vote of a member counts. */
TEST(only_the_last_vote_of_a_member_counts)
{
    driver_new(&d, 3, 5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 5; sid++) {
        if (sid != 3) driver_up(&d, LINK_ELECTION, sid);
    }
    hear_vote(&d, 1, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    driver_time(&d, 100 * 1000);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    driver_time(&d, 1000 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* "leader==myid -> LEADING, else FOLLOWING (OBSERVING for observers)". */
TEST(the_elected_leads_the_others_follow)
{
    driver_new(&d, 3, 3, 0);
    driver_boot(&d, -1, -1);
    driver_down(&d, LINK_ELECTION, 1, REASON_REFUSED);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LEADING);
    ck_assert_int_eq(driver_status(&d).leader, 3);
}

TEST(an_observer_votes_for_nobody_and_observes_the_elected)
{
    driver_new(&d, 4, 3, 1);
    driver_boot(&d, -1, -1);
    ck_links(&d, "open election 1, open election 2, open election 3");
    for (int64_t sid = 1; sid <= 3; sid++) driver_up(&d, LINK_ELECTION, sid);
    struct slice piece;
    struct notification n;
    ck_assert(driver_take(&d, LINK_ELECTION, 1, &piece) && notification_get(piece, &n));
    ck_assert_int_eq(n.leader, INT64_MIN); /* 4: "leader=zxid=peerEpoch=Long.MIN_VALUE" */
    ck_assert_int_eq(n.zxid, INT64_MIN);
    ck_assert_int_eq(n.peer_epoch, INT64_MIN);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    driver_time(&d, 1000 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING); /* a non-voter's own support is not a vote */
    hear_vote(&d, 1, PEER_LOOKING, 2, 0, 0, 1);
    driver_time(&d, 200 * 1000);
    ck_assert_int_eq(state(), PEER_OBSERVING);
    ck_assert_int_eq(driver_status(&d).leader, 2);
}

/* --- joining an ensemble with a leader --- */

CASE("joining", NULL, teardown)

/* "outofelection[sender] := vote; if outofelection supports it by quorum and leader check passes -> round := its round,
 * follow". */
TEST(a_settled_ensemble_is_joined)
{
    look();
    hear_vote(&d, 2, PEER_FOLLOWING, 3, Z(4, 2), 5, 8);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).leader, 3);
    ck_assert_int_eq(driver_status(&d).round, 8);
    ck_links(&d, "open leader 3");
}

/* 4: "otherwise leader and peerEpoch (zxid and round ignored)". */
TEST(settled_votes_agree_on_leader_and_epoch_alone)
{
    look();
    hear_vote(&d, 2, PEER_FOLLOWING, 3, Z(4, 1), 5, 7);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
}

TEST(settled_votes_of_different_epochs_do_not_agree)
{
    look();
    hear_vote(&d, 2, PEER_FOLLOWING, 3, Z(4, 2), 4, 8);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    driver_time(&d, 500 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* "leader check: leader != me requires that the leader itself was heard with state LEADING". */
TEST(a_leader_that_does_not_say_so_is_not_followed)
{
    driver_new(&d, 1, 5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 2; sid <= 5; sid++) driver_up(&d, LINK_ELECTION, sid);
    for (int64_t sid = 2; sid <= 4; sid++) hear_vote(&d, sid, PEER_FOLLOWING, 5, Z(1, 1), 1, 3);
    driver_time(&d, 500 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 5, PEER_LOOKING, 5, Z(1, 1), 1, 3); /* it is looking as well */
    ck_assert_int_ne(driver_status(&d).round, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* "leader = me requires round == its round": a server must not lead because of followers from before its restart. */
TEST(followers_of_a_former_life_do_not_make_one_lead)
{
    driver_new(&d, 3, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 1);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 1, PEER_FOLLOWING, 3, 0, 1, 6);
    hear_vote(&d, 2, PEER_FOLLOWING, 3, 0, 1, 6);
    driver_time(&d, 500 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* "if its round == ours: recvset[sender] := vote": votes of followers and looking ones add up within a round. */
TEST(settled_and_looking_votes_of_a_round_add_up)
{
    driver_new(&d, 1, 5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 2; sid <= 5; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, 2, PEER_LOOKING, 5, 0, 0, 1);
    hear_vote(&d, 5, PEER_LEADING, 5, 0, 0, 1); /* 1, 2 and 5 */
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).leader, 5);
}

/* "OBSERVING: ignored". */
TEST(a_voter_that_says_it_observes_is_ignored)
{
    look();
    hear_vote(&d, 2, PEER_OBSERVING, 3, Z(4, 2), 5, 8);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    driver_time(&d, 500 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* --- a server that follows --- */

/* Lets server 1 follow 3 in round 8, epoch 5. The channel to 2 is up. */
static void settle(void)
{
    look();
    hear_vote(&d, 2, PEER_FOLLOWING, 3, Z(4, 2), 5, 8);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    driver_forget(&d);
}

CASE("settled", NULL, teardown)

/* "not LOOKING, sender LOOKING -> reply (leader, zxid, electionEpoch, peerEpoch) of our decided vote with our state".
 */
TEST(a_settled_server_answers_a_looking_one_with_its_decision)
{
    settle();
    hear_vote(&d, 2, PEER_LOOKING, 2, Z(4, 2), 4, 1);
    ck_sent(&d, LINK_ELECTION, 2, "following 3 4:2 epoch 5 round 8");
    hear_vote(&d, 2, PEER_LOOKING, 2, Z(4, 2), 4, 30); /* 7.4: neither the sender's round nor our current one */
    ck_sent(&d, LINK_ELECTION, 2, "following 3 4:2 epoch 5 round 8");
    ck_assert_int_eq(state(), PEER_FOLLOWING);
}

/* "otherwise no reply". */
TEST(settled_servers_do_not_talk)
{
    settle();
    hear_vote(&d, 2, PEER_FOLLOWING, 3, Z(4, 2), 5, 8);
    hear_vote(&d, 3, PEER_LEADING, 3, Z(4, 2), 5, 8);
    ck_sent(&d, LINK_ELECTION, 2, "");
    ck_sent(&d, LINK_ELECTION, 3, "");
    driver_up(&d, LINK_ELECTION, 2); /* a channel that is up again */
    ck_sent(&d, LINK_ELECTION, 2, "");
}

TEST(a_settled_server_answers_an_observer)
{
    settle();
    driver_up(&d, LINK_ELECTION, 4);
    hear_vote(&d, 4, PEER_LOOKING, INT64_MIN, INT64_MIN, INT64_MIN, 1);
    ck_sent(&d, LINK_ELECTION, 4, "following 3 4:2 epoch 5 round 8");
}

/* 6: "When it ends for any reason the peer goes back to LOOKING (round+1)". */
TEST(the_loss_of_the_leader_begins_the_next_round)
{
    settle();
    driver_up(&d, LINK_LEADER, 3);
    driver_forget(&d);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_assert_int_eq(state(), PEER_LOOKING);
    ck_assert_int_eq(driver_status(&d).round, 9);
    ck_sent(&d, LINK_ELECTION, 2, "looking 1 0:0 epoch 0 round 9");
}

/* Votes of a previous election are not used in the next one. */
TEST(settled_votes_of_the_last_election_are_forgotten)
{
    settle();
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 2, PEER_FOLLOWING, 3, Z(4, 2), 5, 8);
    driver_time(&d, 500 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* A chosen leader whose supporters have elected another one need not wait for initLimit. (Not in Apache; election.md 6
 * has only the limit.) */
TEST(a_leader_without_epoch_yields_when_its_electors_look_elsewhere)
{
    driver_new(&d, 2, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 1);
    driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    hear_vote(&d, 1, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LEADING);
    driver_up(&d, LINK_ELECTION, 3);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1); /* it never supported this server */
    ck_assert_int_eq(state(), PEER_LEADING);
    hear_vote(&d, 1, PEER_LOOKING, 3, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

TEST(a_late_vote_replaces_the_vote_of_an_elector)
{
    driver_new(&d, 4, 5, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 2; sid <= 3; sid++) driver_up(&d, LINK_ELECTION, sid);
    driver_down(&d, LINK_ELECTION, 1, REASON_REFUSED);
    driver_down(&d, LINK_ELECTION, 5, REASON_REFUSED);
    for (int64_t sid = 2; sid <= 3; sid++) hear_vote(&d, sid, PEER_LOOKING, 4, 0, 0, 1);

    driver_up(&d, LINK_ELECTION, 1);
    hear_vote(&d, 1, PEER_LOOKING, 4, 0, 0, 1);
    hear_vote(&d, 2, PEER_LOOKING, 5, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LEADING);

    hear_vote(&d, 1, PEER_LOOKING, 5, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* Server 5 wins again in round 2. The servers 2 and 3 have answered before they lost it as the leader of round 1. They
 * count the vote of this server only if it has round 2. */
TEST(a_late_report_does_not_lower_the_round_of_the_decision)
{
    driver_new(&d, 1, 5, 0);
    driver_boot(&d, 1, 1);
    for (int64_t sid = 2; sid <= 5; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, 5, PEER_LOOKING, 5, 0, 1, 2);
    hear_vote(&d, 5, PEER_LEADING, 5, 0, 1, 2);
    for (int64_t sid = 2; sid <= 3; sid++) hear_vote(&d, sid, PEER_FOLLOWING, 5, 0, 1, 1);
    ck_event(&d, TRACE_ELECTED, "elected leader=5 votes=3 voters=5 round=2");
}

/* During a rolling restart that adds server 4, server 3 still has the old list of members. */
TEST(a_vote_for_an_unlisted_server_withdraws_the_previous_vote)
{
    driver_new(&d, 3, 3, 0);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 2; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 2, PEER_LOOKING, 4, 0, 0, 1);
    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 0, 1);
    driver_time(&d, 250 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

TEST(the_round_of_a_vote_for_an_unlisted_server_applies)
{
    look();
    hear_vote(&d, 2, PEER_LOOKING, 5, 0, 0, 23);
    ck_event(&d, TRACE_VOTE, "vote leader=1 epoch=0 zxid=0x0 round=23");
}

TEST(a_follower_leaves_a_leader_that_looks_again)
{
    driver_new(&d, 1, 3, 0);
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    driver_down(&d, LINK_ELECTION, 3, REASON_REFUSED);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1); /* a late duplicate has no effect */
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 2);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* The vote of the observer may be needed: it can be a voter of the next configuration. */
TEST(an_observer_leaves_a_leader_that_looks_again)
{
    driver_new(&d, 4, 3, 1);
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 3; sid++) driver_up(&d, LINK_ELECTION, sid);
    for (int64_t sid = 1; sid <= 3; sid++) hear_vote(&d, sid, PEER_LOOKING, 2, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_OBSERVING);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 2);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* Each row: the history of the preferred member 2, and the vote of a server that had adopted 3 with 1:5 in epoch 2. */
static const struct {
    int64_t counter, epoch, chosen;
} preferred[] = {{5, 2, 2}, {4, 2, 3}, {5, 1, 3}};

TEST_LOOP(a_preference_needs_the_same_zxid_and_epoch, 0, sizeof preferred / sizeof *preferred)
{
    driver_new(&d, 1, 7, 0);
    driver_boot(&d, 0, 0);
    driver_step(&d, (struct event){.type = EV_PREFER, .id = 2});
    for (int64_t sid = 2; sid <= 3; sid++) driver_up(&d, LINK_ELECTION, sid);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 5), 2, 1);
    driver_forget(&d);
    hear_vote(&d, 2, PEER_LOOKING, 2, Z(1, preferred[_i].counter), preferred[_i].epoch, 1);
    ck_assert_int_eq(*driver_event(&d, TRACE_VOTE) != '\0', preferred[_i].chosen == 2);
}

/* Advances the time in steps of 100 ms until server 1 votes, and returns that event. Returns "" after 20 x initLimit.
 */
static const char *next_vote(void)
{
    driver_forget(&d);
    int64_t until = d.now_us + 20 * d.config.init_limit * DRIVER_TICK_US;
    const char *vote = "";
    while (d.now_us < until && *vote == '\0') {
        driver_time(&d, 100 * 1000);
        vote = driver_event(&d, TRACE_VOTE);
    }
    return vote;
}

/* --- a server that has failed to lead stands later --- */

enum { STEP_US = 300 * 1000 + DRIVER_SYNC_LIMIT * DRIVER_TICK_US / 2 };

static void start_with_five(int64_t self)
{
    driver_new(&d, self, 5, 0);
    driver_boot(&d, 1, 1);
    for (int64_t sid = 1; sid <= 5; sid++)
        if (sid != self) driver_up(&d, LINK_ELECTION, sid);
}

/* Server 3 wins the round, but no follower connects within initLimit. */
static void fail_to_lead(int64_t round)
{
    for (int64_t sid = 1; sid <= 2; sid++) hear_vote(&d, sid, PEER_LOOKING, 3, 0, 1, round);
    driver_time(&d, 200 * 1000);
    ck_assert_int_eq(state(), PEER_LEADING);
    driver_forget(&d);
    driver_time(&d, DRIVER_INIT_LIMIT * DRIVER_TICK_US);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* Checks that server 3 votes for itself in this round after exactly this time. */
static void expect_to_stand(int64_t after_us, int64_t round)
{
    char vote[64];
    snprintf(vote, sizeof vote, "vote leader=3 epoch=1 zxid=0x0 round=%" PRId64, round);
    if (after_us > 0) {
        driver_time(&d, after_us - 1);
        ck_event(&d, TRACE_VOTE, "");
        driver_time(&d, 1);
    }
    ck_event(&d, TRACE_VOTE, vote);
}

TEST(each_failure_adds_a_step_to_the_wait)
{
    start_with_five(3);
    for (int64_t round = 1; round <= 3; round++) {
        fail_to_lead(round);
        expect_to_stand(round * STEP_US, round + 1);
    }
}

TEST(the_wait_grows_although_the_leader_has_served)
{
    start_with_five(3);
    fail_to_lead(1);
    expect_to_stand(STEP_US, 2);

    for (int64_t sid = 1; sid <= 2; sid++) hear_vote(&d, sid, PEER_LOOKING, 3, 0, 1, 2);
    driver_time(&d, 200 * 1000);
    for (int64_t sid = 1; sid <= 2; sid++) learner_comes(&d, sid, 1, false);
    for (int64_t sid = 1; sid <= 2; sid++) learner_acks_epoch(&d, sid, 1, 0);
    for (int64_t sid = 1; sid <= 2; sid++) learner_acks(&d, sid, Z(2, 0));
    ck_assert_int_eq(driver_status(&d).service, SERVICE_FULL);

    /* No follower acknowledges the first proposal. */
    learner_forwards(&d, 1, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    driver_forget(&d);
    driver_time(&d, DRIVER_SYNC_LIMIT * DRIVER_TICK_US);
    driver_time(&d, 2 * STEP_US - 1);
    ck_event(&d, TRACE_VOTE, "");
    driver_time(&d, 1);
    ck_event(&d, TRACE_VOTE, "vote leader=3 epoch=2 zxid=0x200000001 round=3");
}

TEST(a_waiting_server_votes_for_an_equal_history_but_not_for_an_older_one)
{
    start_with_five(3);
    fail_to_lead(1);
    hear_vote(&d, 4, PEER_LOOKING, 4, 0, 0, 2);
    ck_event(&d, TRACE_VOTE, "");

    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 1, 2);
    ck_event(&d, TRACE_VOTE, "vote leader=1 epoch=1 zxid=0x0 round=2");
    expect_to_stand(STEP_US, 2);
}

/* Only the time without a leader counts. Server 4 wins round 3, and fails after initLimit. */
TEST(the_rest_of_a_wait_carries_over_to_the_next_round)
{
    start_with_five(3);
    fail_to_lead(1);
    driver_time(&d, 100 * 1000);
    for (int64_t sid = 4; sid <= 5; sid++) hear_vote(&d, sid, PEER_LOOKING, 4, 0, 1, 3);
    driver_time(&d, 200 * 1000);
    ck_assert_int_eq(state(), PEER_FOLLOWING);

    driver_forget(&d);
    driver_time(&d, DRIVER_INIT_LIMIT * DRIVER_TICK_US);
    expect_to_stand(STEP_US - 300 * 1000, 4);
}

TEST(a_server_keeps_a_better_vote_after_its_wait)
{
    start_with_five(3);
    fail_to_lead(1);
    hear_vote(&d, 4, PEER_LOOKING, 4, 0, 1, 2);
    ck_event(&d, TRACE_VOTE, "vote leader=4 epoch=1 zxid=0x0 round=2");
    ck_assert_str_eq(next_vote(), "");
}

TEST(a_server_does_not_wait_if_the_others_are_no_quorum)
{
    start_with_five(3);
    for (int64_t sid = 4; sid <= 5; sid++) driver_down(&d, LINK_ELECTION, sid, REASON_RESET);
    for (int64_t sid = 4; sid <= 5; sid++) driver_down(&d, LINK_ELECTION, sid, REASON_REFUSED);
    fail_to_lead(1);
    expect_to_stand(0, 2);

    /* That failure does not add to a later wait. */
    for (int64_t sid = 4; sid <= 5; sid++) driver_up(&d, LINK_ELECTION, sid);
    fail_to_lead(2);
    expect_to_stand(STEP_US, 3);
}

/* Each row: the vote of server 1, the time until it starts the next round, and the wait of server 3 in that round. */
static const struct {
    int64_t vote, lasts_us, wait_us;
} attempts[] = {
    {3, 300 * 1000, STEP_US}, /* server 3 may have won without receiving the other votes */
    {3, 300 * 1000 - 1, 0},   /* the attempt was no longer than an election */
    {1, 60 * 1000 * 1000, 0}, /* no server has voted for server 3 */
};

TEST_LOOP(a_failure_needs_a_supporter_and_some_time, 0, sizeof attempts / sizeof *attempts)
{
    start_with_five(3);
    hear_vote(&d, 1, PEER_LOOKING, attempts[_i].vote, 0, 1, 1);
    driver_time(&d, attempts[_i].lasts_us);
    driver_forget(&d);
    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 0, 2);
    expect_to_stand(attempts[_i].wait_us, 2);
}

/* With a short cnxTimeout, the followers give up an unreachable leader in less time than an election takes. */
TEST(short_attempts_in_a_row_are_a_failure)
{
    start_with_five(3);
    for (int64_t round = 1; round <= 2; round++) {
        hear_vote(&d, 1, PEER_LOOKING, 3, 0, 1, round);
        driver_time(&d, 150 * 1000);
    }
    driver_forget(&d);
    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 0, 3);
    expect_to_stand(STEP_US, 3);
}

/* Each row: why server 3 cannot connect to the servers 4 and 5, and its wait in the next round. */
static const struct {
    enum reason reason;
    int64_t wait_us;
} absences[] = {
    {REASON_REFUSED, 0},       /* too few servers were running */
    {REASON_TIMEOUT, STEP_US}, /* the servers 1, 4 and 5 may have waited for server 3 */
};

TEST_LOOP(only_servers_that_are_down_excuse_a_long_attempt, 0, sizeof absences / sizeof *absences)
{
    driver_new(&d, 3, 5, 0);
    driver_boot(&d, 1, 1);
    driver_up(&d, LINK_ELECTION, 1);
    hear_vote(&d, 1, PEER_LOOKING, 3, 0, 1, 1);
    driver_time(&d, 300 * 1000);

    driver_down(&d, LINK_ELECTION, 2, REASON_REFUSED);
    for (int64_t sid = 4; sid <= 5; sid++) driver_down(&d, LINK_ELECTION, sid, absences[_i].reason);
    driver_up(&d, LINK_ELECTION, 2);
    driver_up(&d, LINK_ELECTION, 4);

    driver_forget(&d);
    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 0, 2);
    expect_to_stand(absences[_i].wait_us, 2);
}

/* Server 3 has a supporter, and much later a better vote arrives. The quorum may have waited for server 3 meanwhile. */
TEST(a_late_change_of_the_vote_is_a_failure)
{
    start_with_five(3);
    hear_vote(&d, 1, PEER_LOOKING, 3, 0, 1, 1);
    driver_time(&d, 300 * 1000);
    hear_vote(&d, 5, PEER_LOOKING, 5, 0, 1, 1);
    driver_forget(&d);
    hear_vote(&d, 1, PEER_LOOKING, 1, 0, 0, 2);
    expect_to_stand(STEP_US, 2);
}

/* The other servers use the same order of votes, whether or not a candidate has failed. */
TEST(a_voter_elects_a_failed_leader_again)
{
    start_with_five(1);
    for (int64_t sid = 2; sid <= 5; sid++) hear_vote(&d, sid, PEER_LOOKING, 5, 0, 1, 1);
    ck_assert_str_eq(next_vote(), "vote leader=1 epoch=1 zxid=0x0 round=2");
    hear_vote(&d, 5, PEER_LOOKING, 5, 0, 1, 2);
    ck_event(&d, TRACE_VOTE, "vote leader=5 epoch=1 zxid=0x0 round=2");
}

/* --- late events --- */

/* The deadlines of the decision, of the next notification and of read-only mode have all passed. */
TEST(a_late_timer_only_ends_the_election)
{
    driver_new(&d, 1, 3, 0);
    d.config.read_only = true;
    driver_boot(&d, 0, 0);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    driver_down(&d, LINK_ELECTION, 3, REASON_TIMEOUT);
    driver_forget(&d);
    d.now_us += 3 * DRIVER_TICK_US;
    driver_step(&d, (struct event){.type = EV_TIME});
    ck_links(&d, "open leader 2");
    ck_assert_int_eq(driver_status(&d).service, SERVICE_NONE);
}

TEST(events_of_a_closed_link_to_a_stranger_are_ignored)
{
    look();
    driver_forget(&d);
    hear_vote(&d, 9, PEER_LOOKING, 9, 0, 0, 1);
    driver_down(&d, LINK_ELECTION, 9, REASON_RESET);
    ck_assert_ptr_null(core_output(d.core, LINK_ELECTION, 9));
    ck_links(&d, "");
}

UNIT("election")
