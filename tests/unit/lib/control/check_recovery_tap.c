/* Tests that the tap finds each step of a recovery at the right byte, however the streams are cut into pieces. */
#include <check.h>

#include "base/rnd.h"
#include "control/recovery_tap.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"
#include "wire/snap_stream.h"

enum { KEY = 7, PACKETS_MOST = 32, NOT_REACHED = -1 };

/* A recovery as a list of writes. Its learner has 0x100000002, and the leader has 0x200000004. */
static struct transfer {
    bool by_leader;
    struct bytes bytes;
} talk[PACKETS_MOST];
static int n_talk;
static struct recovery_tap tap;

static void teardown(void)
{
    while (n_talk > 0) bytes_free(&talk[--n_talk].bytes);
    recovery_tap_set(&tap, (struct step_trap){0});
}

static struct bytes *next_write(bool by_leader)
{
    talk[n_talk] = (struct transfer){.by_leader = by_leader};
    return &talk[n_talk++].bytes;
}

/* Returns the index of the write. */
static int packet(bool by_leader, int32_t type, int64_t zxid, struct slice data)
{
    quorum_packet_put(next_write(by_leader), &(struct quorum_packet){type, zxid, data, VECTOR_NULL});
    return n_talk - 1;
}

static void discover(void)
{
    struct bytes info = {0};
    learner_info_put(&info, &(struct learner_info){1, LEARNER_PROTOCOL_VERSION, 0});
    packet(false, PKT_FOLLOWERINFO, zxid_make(1, 0), bytes_slice(&info));
    packet(true, PKT_LEADERINFO, zxid_make(3, 0), SLICE_OF("vers"));
    packet(false, PKT_ACKEPOCH, zxid_make(1, 2), SLICE_OF("epoc"));
    bytes_free(&info);
}

static void conclude(void)
{
    packet(true, PKT_NEWLEADER, zxid_make(3, 0), SLICE_NULL);
    packet(false, PKT_ACK, zxid_make(3, 0), SLICE_NULL);
    packet(true, PKT_UPTODATE, -1, SLICE_NULL);
    packet(false, PKT_ACK, zxid_make(3, 0), SLICE_NULL);
}

/* The writes are 0 FOLLOWERINFO, 1 LEADERINFO, 2 ACKEPOCH, 3 DIFF, 4 to 8 proposals, 9 NEWLEADER, 10 ACK, 11 UPTODATE
 * and 12 ACK. */
static void talk_diff(void)
{
    discover();
    packet(true, PKT_DIFF, zxid_make(2, 4), SLICE_NULL);
    packet(true, PKT_PROPOSAL, zxid_make(1, 3), SLICE_OF("a transaction"));
    for (int i = 1; i <= 4; i++) packet(true, PKT_PROPOSAL, zxid_make(2, i), SLICE_OF("a transaction"));
    conclude();
}

/* Passes a write in random portions. Returns true if the step is reached; *passed counts the bytes before it. */
static bool pass(enum tap_way way, struct slice rest, struct rnd *rnd, int64_t *passed)
{
    while (rest.len > 0) {
        size_t offered = rnd ? 1 + (size_t)rnd_below(rnd, (uint64_t)rest.len) : (size_t)rest.len;
        size_t allowed = recovery_tap_offer(&tap, KEY, way, slice_of(rest.p, offered));
        if (allowed == 0) return true;
        size_t taken = rnd ? 1 + (size_t)rnd_below(rnd, allowed) : allowed;
        *passed += (int64_t)taken;
        if (recovery_tap_passed(&tap, KEY, way, slice_of(rest.p, taken))) return true;
        rest = slice_of(rest.p + taken, (size_t)rest.len - taken);
    }
    return false;
}

/* Returns the number of writes that pass completely before the step. The first packet is always written at once. */
static int writes_before(struct step_trap trap, enum recovery_side side, struct rnd *rnd)
{
    recovery_tap_set(&tap, trap);
    for (int i = 0; i < n_talk; i++) {
        int64_t passed = 0;
        struct slice bytes = bytes_slice(&talk[i].bytes);
        enum tap_way way = talk[i].by_leader == (side == SIDE_LEADER) ? TAP_OUT : TAP_IN;
        if (pass(way, bytes, i ? rnd : NULL, &passed)) return i + (passed == bytes.len);
    }
    return NOT_REACHED;
}

CASE("steps", NULL, teardown)

TEST(each_step_lies_between_the_right_packets)
{
    static const struct {
        enum recovery_step step;
        int learner, leader;
    } expected[] = {{STEP_ELECTED, 0, 0},
                    {STEP_EPOCH_ACCEPTED, 2, 1},
                    {STEP_EPOCH_PROPOSED, NOT_REACHED, 2},
                    {STEP_EPOCH_ACKED, 3, 3},
                    {STEP_SYNC_HALF, 7, 7},
                    {STEP_SYNC_SENT, NOT_REACHED, 10},
                    {STEP_SYNC_RECEIVED, 9, NOT_REACHED},
                    {STEP_NEWLEADER_ACKED, 11, NOT_REACHED},
                    {STEP_QUORUM_SYNCED, NOT_REACHED, 11},
                    {STEP_UPTODATE, 12, 12}};
    talk_diff();
    for (uint64_t seed = 0; seed < 200; seed++)
        for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
            struct rnd rnd = {seed};
            const struct step_trap trap = {.step = expected[i].step};
            ck_assert_int_eq(writes_before(trap, SIDE_LEARNER, seed ? &rnd : NULL), expected[i].learner);
            ck_assert_int_eq(writes_before(trap, SIDE_LEADER, seed ? &rnd : NULL), expected[i].leader);
        }
}

TEST(a_write_of_several_packets_is_cut_at_the_step)
{
    struct bytes all = {0};
    int64_t passed = 0;
    talk_diff();
    int n = n_talk;
    n_talk = 3;
    ck_assert_int_eq(writes_before((struct step_trap){.step = STEP_SYNC_HALF}, SIDE_LEADER, NULL), NOT_REACHED);
    n_talk = n;
    for (int i = 3; i <= 9; i++) bytes_put(&all, talk[i].bytes.data, talk[i].bytes.len);
    ck_assert(pass(TAP_OUT, bytes_slice(&all), NULL, &passed));
    ck_assert_int_eq(passed, (int64_t)(talk[3].bytes.len + 3 * talk[4].bytes.len));
    ck_assert(tap.reached.has_mode && tap.reached.mode == SYNC_DIFF && tap.reached.side == SIDE_LEADER);
    ck_assert_int_eq(tap.reached.learner, 1);
    bytes_free(&all);
}

TEST(a_snapshot_has_a_middle_and_an_end)
{
    discover();
    packet(true, PKT_SNAP, zxid_make(2, 4), SLICE_NULL);
    bytes_i32(next_write(true), 0); /* sessions */
    bytes_i32(next_write(true), 0); /* ACLs */
    for (int i = 0; i < 4; i++)
        snap_node_put(next_write(true),
                      &(struct snap_node){.path = SLICE_OF("/a"), .data = SLICE_NULL, .acl = ACL_OPEN});
    snap_end_put(next_write(true));
    snap_signature_put(next_write(true));
    conclude();
    ck_assert_int_eq(writes_before((struct step_trap){.step = STEP_SYNC_HALF}, SIDE_LEARNER, NULL), 8);
    ck_assert_int_eq(writes_before((struct step_trap){.step = STEP_SYNC_RECEIVED}, SIDE_LEARNER, NULL), 12);
    ck_assert_int_eq(tap.reached.mode, SYNC_SNAP);
}

static bool votes(enum peer_state state, size_t skipped)
{
    struct bytes b = {0};
    notification_put(&b, &(struct notification){.state = state, .leader = 1, .config = SLICE_OF("server.1=x")});
    bool reached = recovery_tap_passed(&tap, KEY + 1, TAP_OUT, slice_of(b.data + skipped, b.len - skipped));
    bytes_free(&b);
    return reached;
}

TEST(a_vote_is_found_with_and_without_its_length)
{
    recovery_tap_set(&tap, (struct step_trap){.step = STEP_VOTED});
    ck_assert(!votes(PEER_LEADING, 0) && !votes(PEER_FOLLOWING, 4));
    ck_assert(votes(PEER_LOOKING, 0) && votes(PEER_LOOKING, 4));
}

TEST(the_next_leader_has_that_role_and_has_voted)
{
    struct step_trap trap = {.step = STEP_ELECTED, .side = SIDE_LEADER, .after_vote = true};
    talk_diff();
    ck_assert_int_eq(writes_before(trap, SIDE_LEADER, NULL), NOT_REACHED);
    ck_assert(!votes(PEER_LOOKING, 0));
    ck_assert_int_eq(writes_before(tap.trap, SIDE_LEARNER, NULL), NOT_REACHED);
    ck_assert_int_eq(writes_before(tap.trap, SIDE_LEADER, NULL), 0);
}

TEST(disk_operations_count_only_in_the_synchronisation_of_a_learner)
{
    const struct step_trap trap = {.step = STEP_HISTORY_STORED};
    talk_diff();
    int n = n_talk;
    n_talk = 2; /* the learner stores its accepted epoch here */
    writes_before(trap, SIDE_LEARNER, NULL);
    ck_assert_int_eq(recovery_tap_disk(&tap, SIGN_CURRENT_EPOCH), TIMING_NEVER);
    n_talk = 10;
    writes_before(trap, SIDE_LEADER, NULL);
    ck_assert_int_eq(recovery_tap_disk(&tap, SIGN_CURRENT_EPOCH), TIMING_NEVER);
    writes_before(trap, SIDE_LEARNER, NULL);
    ck_assert_int_eq(recovery_tap_disk(&tap, SIGN_LOG_CUT), TIMING_NEVER);
    ck_assert_int_eq(recovery_tap_disk(&tap, SIGN_CURRENT_EPOCH), TIMING_SETTLED);
    votes(PEER_LOOKING, 0);
    ck_assert_int_eq(recovery_tap_disk(&tap, SIGN_CURRENT_EPOCH), TIMING_NEVER);
    n_talk = n;
}

/* A peer may send anything. The sanitizers check the accesses. */
TEST(damaged_streams_end_or_reach_a_step)
{
    struct rnd rnd = {1};
    int reached = 0;
    talk_diff();
    for (int round = 0; round < 5000; round++) {
        struct bytes *b = &talk[1 + rnd_below(&rnd, (uint64_t)n_talk - 1)].bytes;
        uint8_t *byte = &b->data[rnd_below(&rnd, b->len)], before = *byte;
        *byte = (uint8_t)rnd_below(&rnd, 256);
        const struct step_trap trap = {.step = 1 + (enum recovery_step)rnd_below(&rnd, STEP_COUNT - 1)};
        reached += writes_before(trap, round % 2 ? SIDE_LEADER : SIDE_LEARNER, &rnd) != NOT_REACHED;
        *byte = before;
    }
    ck_assert(reached > 1000 && reached < 4000);
}

UNIT("recovery_tap")
