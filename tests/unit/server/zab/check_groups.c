/* Tests of groups and weights in an election and for a leader: one server receives prepared messages of the other
 * members. Sources: FastLeaderElection.totalOrderPredicate, Leader.java, QuorumHierarchical.java (3.8.0). */
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

static enum peer_state state(void)
{
    return driver_status(&d).state;
}

static bool serving(void)
{
    return driver_status(&d).service == SERVICE_FULL;
}

/* Starts the server with the election channels to all others up, and discards its first votes. */
static void look(int64_t sid, int n, const int *groups, const int64_t *weights)
{
    driver_new_grouped(&d, sid, n, groups, weights);
    driver_boot(&d, -1, -1);
    for (int i = 1; i <= n; i++)
        if (i != sid) driver_up(&d, LINK_ELECTION, i);
    driver_forget(&d);
}

static const int one_group[] = {0, 0, 0, 0, 0};

/* --- the election --- */

CASE("election", NULL, teardown)

/* "If the weight of the new candidate is 0, it does not win", even if it has the newest zxid. */
TEST(a_candidate_without_weight_is_never_adopted)
{
    look(1, 3, one_group, (int64_t[]){1, 1, 0});
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(7, 7), 7, 1);
    ck_sent(&d, LINK_ELECTION, 2, "");
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 0, 1);
    ck_sent(&d, LINK_ELECTION, 3, "looking 2 0:0 epoch 0 round 1, following 2 0:0 epoch 0 round 1");
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).leader, 2);
}

TEST(nor_in_a_later_round)
{
    look(1, 3, one_group, (int64_t[]){1, 1, 0});
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(7, 7), 7, 9);
    ck_sent(&d, LINK_ELECTION, 2, "looking 1 0:0 epoch 0 round 9");
}

/* A server with weight 0 votes for itself like any other while it has the newest zxid, and follows a leader that others
 * have elected. */
TEST(who_weighs_nothing_does_not_lead_and_follows)
{
    driver_new_grouped(&d, 3, 3, one_group, (int64_t[]){1, 1, 0});
    driver_load_many(&d, 2, 1, 5, Z(2, 3));
    driver_boot(&d, 2, 2);
    driver_up(&d, LINK_ELECTION, 1);
    driver_up(&d, LINK_ELECTION, 2);
    ck_sent(&d, LINK_ELECTION, 1, "looking 3 2:5 epoch 2 round 1");
    hear_vote(&d, 1, PEER_LOOKING, 2, Z(2, 3), 2, 1);
    hear_vote(&d, 2, PEER_LOOKING, 2, Z(2, 3), 2, 1);
    driver_time(&d, 1000 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 1, PEER_FOLLOWING, 2, Z(2, 3), 2, 1);
    hear_vote(&d, 2, PEER_LEADING, 2, Z(2, 3), 2, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).leader, 2);
}

/* Server 3 wins, but no follower connects. Apache ZooKeeper needs a leader with a weight in its next vote. */
TEST(a_server_that_does_not_stand_names_itself_with_an_ignored_zxid)
{
    look(3, 3, one_group, (int64_t[]){1, 1, 1});
    for (int64_t sid = 1; sid <= 2; sid++) hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_LEADING);
    driver_forget(&d);
    driver_time(&d, DRIVER_INIT_LIMIT * DRIVER_TICK_US);

    struct slice piece;
    struct notification n;
    ck_assert(driver_take(&d, LINK_ELECTION, 1, &piece) && notification_get(piece, &n));
    ck_assert_int_eq(n.leader, 3);
    ck_assert_int_eq(n.zxid, -1);
    ck_assert_int_eq(n.peer_epoch, INT64_MIN);
}

TEST(a_follower_leaves_a_leader_that_no_longer_stands)
{
    look(1, 3, one_group, (int64_t[]){1, 1, 1});
    for (int64_t sid = 2; sid <= 3; sid++) hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    hear_vote(&d, 3, PEER_LOOKING, 3, -1, INT64_MIN, 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* All servers but one agree, but they have less than half of the weight. */
TEST(heads_decide_nothing)
{
    look(1, 5, one_group, (int64_t[]){1, 1, 1, 1, 4});
    for (int64_t sid = 2; sid <= 4; sid++) hear_vote(&d, sid, PEER_LOOKING, 4, 0, 0, 1);
    driver_down(&d, LINK_ELECTION, 5, REASON_REFUSED);
    driver_down(&d, LINK_ELECTION, 5, REASON_REFUSED);
    driver_time(&d, 1000 * 1000);
    ck_assert_int_eq(state(), PEER_LOOKING);
}

/* zab/election.c: the vote of a voter with weight 0 cannot change the result, so the election does not wait for it. */
TEST(an_election_does_not_wait_for_who_weighs_nothing)
{
    look(1, 4, one_group, (int64_t[]){1, 1, 1, 0});
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_event(&d, TRACE_ELECTED, "elected leader=3 votes=3 voters=4 round=1");
}

/* The election waits for any server that could be elected, even with a low weight. */
TEST(an_election_waits_for_every_candidate)
{
    look(1, 3, one_group, (int64_t[]){9, 1, 1});
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 2, PEER_LOOKING, 1, 0, 0, 1);
    driver_time(&d, 200 * 1000 - 1);
    ck_assert_int_eq(state(), PEER_LOOKING);
    hear_vote(&d, 3, PEER_LOOKING, 3, 0, 0, 1);
    ck_assert_int_eq(state(), PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).leader, 3);
}

/* Votes of servers that already follow a leader need the same quorum. */
TEST(a_settled_ensemble_is_joined_by_weight)
{
    look(1, 5, (int[]){0, 0, 1, 1, 1}, (int64_t[]){1, 1, 1, 1, 1});
    hear_vote(&d, 5, PEER_LEADING, 5, Z(4, 2), 5, 8);
    hear_vote(&d, 4, PEER_FOLLOWING, 5, Z(4, 2), 5, 8);
    hear_vote(&d, 3, PEER_FOLLOWING, 5, Z(4, 2), 5, 8);
    ck_assert_int_eq(state(), PEER_LOOKING); /* one group of two, which is not a majority */
}

/* --- the leader --- */

/* Server 3 leads with weight 2. Servers 1 and 2 have the weights 1 and 2, and server 4 has 0: a quorum needs more than
 * half of 5. */
static void lead(void)
{
    driver_new_grouped(&d, 3, 4, one_group, (int64_t[]){1, 2, 2, 0});
    driver_boot(&d, -1, -1);
    for (int64_t sid = 1; sid <= 4; sid++) {
        if (sid == 3) continue;
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    }
    ck_assert_int_eq(state(), PEER_LEADING);
    driver_forget(&d);
}

CASE("leader", NULL, teardown)

/* Each phase waits for a quorum by weight: the accepted epochs, their acknowledgements, and the synchronisation. */
TEST(every_phase_waits_for_weight)
{
    lead();
    learner_comes(&d, 4, 0, false);
    ck_disk(&d, "");
    learner_comes(&d, 1, 0, false);
    ck_disk(&d, "epochs 1/0");
    learner_acks_epoch(&d, 4, 0, 0);
    ck_disk(&d, "");
    learner_acks_epoch(&d, 1, 0, 0);
    ck_disk(&d, "epochs 1/1");
    learner_acks(&d, 4, Z(1, 0));
    ck_assert(!serving());
    learner_acks(&d, 1, Z(1, 0));
    ck_assert(serving());
}

/* A leader steps down when it loses the quorum by weight. The loss of a server with weight 0 has no effect. */
TEST(the_loss_of_weight_ends_the_lead)
{
    lead();
    learner_joins(&d, 1, 0, 0);
    learner_joins(&d, 4, 0, 0);
    ck_assert(serving());
    driver_down(&d, LINK_LEARNER, link_of(4), REASON_RESET);
    ck_assert(serving());
    driver_down(&d, LINK_LEARNER, link_of(1), REASON_RESET);
    ck_assert(!serving());
    ck_event(&d, TRACE_LOST_QUORUM, "lost-quorum synced=2 needed=3");
}

/* With several groups, a quorum needs a majority of the groups. */
TEST(groups_are_what_is_lost)
{
    driver_new_grouped(&d, 3, 3, (int[]){0, 1, 2}, (int64_t[]){1, 1, 1});
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_ELECTION, 2);
    driver_down(&d, LINK_ELECTION, 1, REASON_REFUSED);
    hear_vote(&d, 2, PEER_LOOKING, 3, 0, 0, 1);
    driver_forget(&d);
    learner_comes(&d, 2, 0, false);
    learner_acks_epoch(&d, 2, 0, 0);
    learner_acks(&d, 2, Z(1, 0));
    ck_assert(serving());
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_event(&d, TRACE_LOST_QUORUM, "lost-quorum synced=1 needed=2");
}

UNIT("groups")
