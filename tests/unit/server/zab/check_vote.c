/* Tests of votes: which of two votes is better, and which votes are equal. */
#include "tests/lib/unit.h"
#include "zab/quorum.h"
#include "zab/vote.h"

CASE("order", NULL, NULL)

/* election.md 4: "compare peerEpoch, then zxid, then sid - larger wins each time". */
TEST(epoch_decides_first)
{
    struct vote newer = {.leader = 1, .zxid = 5, .peer_epoch = 2}, older = {.leader = 3, .zxid = 9, .peer_epoch = 1};
    ck_assert(vote_is_better(newer, older));
    ck_assert(!vote_is_better(older, newer));
}

TEST(zxid_decides_within_an_epoch)
{
    struct vote longer = {.leader = 1, .zxid = 6, .peer_epoch = 2}, shorter = {.leader = 3, .zxid = 5, .peer_epoch = 2};
    ck_assert(vote_is_better(longer, shorter));
    ck_assert(!vote_is_better(shorter, longer));
}

TEST(sid_decides_between_equal_histories)
{
    struct vote larger = {.leader = 3, .zxid = 5, .peer_epoch = 2}, smaller = {.leader = 1, .zxid = 5, .peer_epoch = 2};
    ck_assert(vote_is_better(larger, smaller));
    ck_assert(!vote_is_better(smaller, larger));
    ck_assert(!vote_is_better(larger, larger));
}

/* The vote of an observer is lower than any other (election.md 4: Long.MIN_VALUE). */
TEST(any_vote_beats_an_observers)
{
    struct vote observer = {INT64_MIN, INT64_MIN, INT64_MIN}, any = {1, 0, 0};
    ck_assert(vote_is_better(any, observer));
    ck_assert(!vote_is_better(observer, any));
}

/* "if either vote is LOOKING: leader, zxid and peerEpoch must all be equal" (the round is compared elsewhere). */
TEST(equal_means_all_three)
{
    struct vote v = {1, 2, 3};
    ck_assert(vote_equal(v, (struct vote){1, 2, 3}));
    ck_assert(!vote_equal(v, (struct vote){9, 2, 3}));
    ck_assert(!vote_equal(v, (struct vote){1, 9, 3}));
    ck_assert(!vote_equal(v, (struct vote){1, 2, 9}));
}
CASE("members", NULL, NULL)

TEST(sets_have_a_bit_for_each_member)
{
    ck_assert_uint_eq(member_bit(-1), 0);
    ck_assert_uint_eq(member_bit(63), (member_set)1 << 63);
}

UNIT("vote")
