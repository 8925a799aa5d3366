/* Tests of members whose data differ from the leader's: which evidence changes the state of the data, and what a server
 * does in each state (server/zab/divergence.c). Apache ZooKeeper has none of these rules. */
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"
#include "tree/digest.h"
#include "wire/txn_records.h"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

/* --- server 1 of 3, with server 3 as its leader --- */

static void leader(int32_t type, int64_t zxid)
{
    hear(&d, LINK_LEADER, 3, type, zxid);
}

static bool serving(void)
{
    return driver_status(&d).service == SERVICE_FULL;
}

/* Starts the server with the committed transactions 1:1 to 1:3, and lets it accept epoch 2. */
static void join(void)
{
    driver_new(&d, 1, 3, 0);
    driver_load_many(&d, 1, 1, 3, Z(1, 3));
    follow_elected(&d, 1, 1);
    leader(PKT_LEADERINFO, Z(2, 0));
    driver_forget(&d);
}

/* The other servers report that server 3 leads with this history. */
static void find_leader(int64_t zxid, int64_t epoch, int64_t round)
{
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_FOLLOWING, 3, zxid, epoch, round);
    hear_vote(&d, 3, PEER_LEADING, 3, zxid, epoch, round);
    ck_assert_int_eq(driver_status(&d).state, PEER_FOLLOWING);
}

/* Connects to the leader of epoch 2 again, up to ACKEPOCH. */
static void rejoin(void)
{
    if (driver_status(&d).state != PEER_LOOKING) driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    find_leader(Z(1, 3), 2, 1);
    driver_up(&d, LINK_LEADER, 3);
    driver_forget(&d);
    leader(PKT_LEADERINFO, Z(2, 0));
}

static void take_snapshot(int64_t zxid)
{
    struct tree *t = tree_new(9);
    leader(PKT_SNAP, zxid);
    hear_snapshot(&d, t, true);
    tree_free(t);
    leader(PKT_NEWLEADER, Z(2, 0));
}

enum { RIGHT = 0, WRONG = 1 };

/* Proposes a transaction that changes nothing. `error` is added to its digest. */
static void propose(struct txn_header h, int64_t error)
{
    struct bytes b = {0};
    h.type = OP_ERROR;
    txn_header_put(&b, &h);
    bytes_i32(&b, ZK_NO_NODE);
    txn_digest_put(&b, &(struct txn_digest){DIGEST_VERSION, (int64_t)tree_digest(zab_tree(core_zab(d.core))) + error});
    hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, h.zxid, bytes_slice(&b));
    bytes_free(&b);
}

static void commit(int64_t zxid, int64_t error)
{
    propose((struct txn_header){.session = 1, .cxid = 1, .zxid = zxid}, error);
    leader(PKT_COMMIT, zxid);
}

/* Ends a synchronisation like an Apache leader, which sends no checksum. */
static void end_sync(void)
{
    leader(PKT_NEWLEADER, Z(2, 0));
    leader(PKT_UPTODATE, -1);
}

static void uptodate_with_sum(int64_t zxid, int64_t sum)
{
    uint8_t said[16];
    be64_put(said, (uint64_t)zxid);
    be64_put(said + 8, (uint64_t)sum);
    hear_data(&d, LINK_LEADER, 3, PKT_UPTODATE, -1, slice_of(said, sizeof said));
}

/* Checks that the server has copied its data and left the leader, without a vote for itself. */
static void ck_differs(void)
{
    ck_assert(!serving());
    ck_assert_ptr_nonnull(strstr(driver_disk(&d), "keep"));
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='local data differs from the leader'");
    ck_event(&d, TRACE_VOTE, "");
}

/* --- a TRUNC below the applied zxid --- */

CASE("trunc", NULL, teardown)

TEST(a_trunc_of_applied_transactions_leads_to_a_snapshot)
{
    join();
    leader(PKT_TRUNC, Z(1, 2));
    ck_assert_int_eq(d.exit_code, 0);
    ck_disk(&d, "keep");
    ck_event(&d, TRACE_APPLIED_REPLACED,
             "applied-replaced leader=3 zxid=0x100000002 applied=0x100000003 "
             "reason='received a TRUNC of committed transactions'");

    rejoin();
    take_snapshot(Z(1, 2));
    leader(PKT_UPTODATE, -1);
    ck_assert(serving());
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 2));
}

/* A busy Apache leader applies its own commits late. */
TEST(a_leader_that_repeats_the_trunc_of_its_own_commit_must_send_a_snapshot)
{
    join();
    leader(PKT_DIFF, Z(1, 3));
    end_sync();
    commit(Z(2, 1), RIGHT);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);

    int attempts = 0;
    do {
        ck_assert_int_lt(attempts++, 20);
        find_leader(Z(1, 3), 2, 1);
        driver_time(&d, 1000 * 1000);
        driver_up(&d, LINK_LEADER, 3);
        leader(PKT_LEADERINFO, Z(2, 0));
        driver_forget(&d);
        leader(PKT_TRUNC, Z(1, 3));
    } while (!*driver_event(&d, TRACE_APPLIED_REPLACED));
    ck_assert_int_gt(attempts, 1);
    ck_differs();
}

/* An Apache leader has sent a snapshot with the zxid 2:0, and then a proposal that no quorum has. The history of the
 * next leader ends at 1:3. _i: its checksum differs. */
TEST_LOOP(the_start_of_an_epoch_is_no_applied_transaction, 0, 2)
{
    join();
    take_snapshot(Z(2, 0));
    leader(PKT_UPTODATE, -1);
    hear_record(&d, 3, PKT_PROPOSAL, Z(2, 1));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    find_leader(Z(1, 3), 3, 2);
    driver_up(&d, LINK_LEADER, 3);
    leader(PKT_LEADERINFO, Z(3, 0));
    driver_forget(&d);

    leader(PKT_TRUNC, Z(1, 3));
    ck_disk(&d, "trunc 2:0");
    leader(PKT_NEWLEADER, Z(3, 0));
    uptodate_with_sum(Z(1, 3), (int64_t)tree_digest(zab_tree(core_zab(d.core))) + _i);
    if (_i)
        ck_differs();
    else
        ck_assert(serving());
}

/* Here the leader has such a snapshot. */
TEST(the_start_of_an_epoch_is_no_missing_transaction)
{
    driver_new(&d, 1, 3, 0);
    driver_load_many(&d, 1, 1, 3, Z(1, 3));
    driver_load(&d, Z(2, 1), Z(1, 3));
    follow_elected(&d, 2, 2);
    leader(PKT_LEADERINFO, Z(3, 0));
    leader(PKT_TRUNC, Z(2, 0));
    leader(PKT_NEWLEADER, Z(3, 0));
    uptodate_with_sum(Z(2, 0), (int64_t)tree_digest(zab_tree(core_zab(d.core))));
    ck_assert(serving());
}

/* --- a leader whose epoch is older than the data --- */

static void leaderinfo_confirmed(int64_t epoch)
{
    uint8_t data[8];
    be32_put(data, LEARNER_PROTOCOL_VERSION);
    be32_put(data + 4, LEADERINFO_CONFIRMED);
    hear_data(&d, LINK_LEADER, 3, PKT_LEADERINFO, Z(epoch, 0), slice_of(data, sizeof data));
}

static void follow_with_epoch_4(void)
{
    driver_new(&d, 1, 3, 0);
    d.config.read_only = true;
    follow_elected(&d, 5, 4);
    driver_forget(&d);
}

/* Returns the time until the server connects to the leader. */
static int64_t connect_us(void)
{
    int64_t since = d.now_us;
    while (!strstr(driver_links(&d), "open leader 3")) driver_time(&d, 1000);
    driver_up(&d, LINK_LEADER, 3);
    return d.now_us - since;
}

CASE("older epoch", NULL, teardown)

/* The leader may have been replaced, however often it is found. */
TEST(an_unconfirmed_leader_keeps_no_member_out)
{
    follow_with_epoch_4();
    for (int i = 0; i < 20; i++) {
        leader(PKT_LEADERINFO, Z(3, 0));
        ck_event(&d, TRACE_LOST_LEADER,
                 "lost-leader leader=3 reason='epoch of the leader is older than the local data'");
        ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_VOTE), "vote leader=1 epoch=4 "));
        find_leader(0, 3, 1);
        ck_assert_int_eq(connect_us(), 5000 * 1000);
    }
    leader(PKT_LEADERINFO, Z(6, 0));
    ck_disk(&d, "epochs 6/4");
}

TEST(the_next_leader_is_joined_without_a_delay)
{
    follow_with_epoch_4();
    leader(PKT_LEADERINFO, Z(3, 0));
    find_leader(0, 4, 2);
    ck_assert_int_eq(connect_us(), 0);
}

TEST(a_leader_that_was_joined_is_no_longer_delayed)
{
    follow_with_epoch_4();
    leader(PKT_LEADERINFO, Z(3, 0));
    find_leader(0, 4, 1);
    connect_us();
    leader(PKT_LEADERINFO, Z(6, 0));
    leader(PKT_DIFF, 0);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    find_leader(0, 6, 1);
    ck_assert_int_eq(connect_us(), 0);
}

/* Otherwise the transactions that the majority has written since could be lost with their leader. */
TEST(a_member_with_foreign_data_neither_votes_nor_serves_reads)
{
    follow_with_epoch_4();
    leaderinfo_confirmed(3);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(9, 1), 9, 7);
    driver_time(&d, INT64_C(3600) * 1000 * 1000);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_assert_int_eq(driver_status(&d).service, SERVICE_NONE);
    ck_event(&d, TRACE_VOTE, "");
}

/* The server has only accepted the later epoch, which proves nothing about the data. */
TEST(a_confirmed_leader_of_the_same_data_keeps_no_member_out)
{
    follow_with_epoch_4();
    leaderinfo_confirmed(4);
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='proposed epoch is older than an accepted epoch'");
    ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_VOTE), "vote leader=1 epoch=4 "));
}

/* Each row: the last zxid of the leader of epoch 1, and whether the server with 1:3 and accepted epoch 2 still votes.
 */
static const struct {
    int64_t counter;
    bool votes;
} same_epoch[] = {{2, false}, {3, true}};

TEST_LOOP(a_leader_that_lacks_a_transaction_of_its_epoch_has_lost_data, 0, 2)
{
    driver_new(&d, 1, 3, 0);
    driver_load_many(&d, 1, 1, 3, Z(1, 3));
    follow_elected(&d, 2, 1);
    driver_forget(&d);

    uint8_t data[16];
    be32_put(data, LEARNER_PROTOCOL_VERSION);
    be32_put(data + 4, LEADERINFO_CONFIRMED);
    be64_put(data + 8, (uint64_t)Z(1, same_epoch[_i].counter));
    hear_data(&d, LINK_LEADER, 3, PKT_LEADERINFO, Z(1, 0), slice_of(data, sizeof data));
    ck_assert_int_eq(*driver_event(&d, TRACE_VOTE) != '\0', same_epoch[_i].votes);
}

/* The delay lets a new leader choose its epoch without this server. */
TEST(foreign_data_are_replaced_when_the_leader_has_their_epoch)
{
    follow_with_epoch_4();
    leaderinfo_confirmed(3);
    find_leader(0, 3, 2);
    ck_assert_int_eq(connect_us(), 5000 * 1000);
    driver_forget(&d);
    leader(PKT_LEADERINFO, Z(4, 0));
    ck_differs();
}

TEST(late_votes_do_not_make_such_a_member_the_leader)
{
    follow_with_epoch_4();
    leaderinfo_confirmed(3);
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_FOLLOWING, 1, 0, 4, 0);
    hear_vote(&d, 3, PEER_FOLLOWING, 1, 0, 4, 0);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

/* --- checksums --- */

CASE("checksum", NULL, teardown)

/* After a majority has lost data, two servers can have the same zxids but different data. */
TEST(data_that_differ_are_kept_and_then_replaced)
{
    join();
    leader(PKT_DIFF, Z(1, 3));
    leader(PKT_NEWLEADER, Z(2, 0));
    driver_forget(&d);
    d.holds_disk = true;
    uptodate_with_sum(Z(1, 3), 1);
    ck_links(&d, "close leader 3");
    ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_DIGEST_MISMATCH), "zxid=0x100000003 expected=1 "));
    ck_assert_int_eq(driver_status(&d).state, PEER_FOLLOWING); /* until the copy is complete */
    driver_persist(&d);
    ck_differs();
    d.holds_disk = false;
    rejoin();
    struct slice piece;
    struct quorum_packet q;
    ck_assert(driver_take(&d, LINK_LEADER, 3, &piece));
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q));
    ck_assert_int_eq(q.zxid, 0); /* for an Apache leader */
    ck_assert_int_eq(q.data.len, 24);
    ck_assert_int_eq(be32_get(q.data.p + 4), ACKEPOCH_SNAPSHOT);
    ck_assert_int_gt((int64_t)be64_get(q.data.p + 16), 0); /* for a zkserver leader */
    take_snapshot(Z(1, 3));
    leader(PKT_UPTODATE, -1);
    ck_assert(serving());
}

/* The checksum is for an earlier zxid than ours. */
TEST(a_sum_that_cannot_be_compared_changes_nothing)
{
    join();
    leader(PKT_DIFF, Z(1, 3));
    leader(PKT_NEWLEADER, Z(2, 0));
    uptodate_with_sum(Z(1, 2), 1);
    ck_assert(serving());
}

/* The log has a gap where the leader has its last transaction, so a TRUNC removes more than the leader knows. */
TEST(a_transaction_missing_after_a_trunc_makes_the_data_differ)
{
    join();
    leader(PKT_TRUNC, Z(1, 4));
    leader(PKT_NEWLEADER, Z(2, 0));
    uptodate_with_sum(Z(1, 4), (int64_t)tree_digest(zab_tree(core_zab(d.core))));
    ck_differs();
}

/* The transaction may be from an earlier Apache leader. */
TEST(a_checksum_overrules_a_digest)
{
    join();
    leader(PKT_DIFF, Z(1, 4));
    commit(Z(1, 4), WRONG);
    leader(PKT_NEWLEADER, Z(2, 0));
    uptodate_with_sum(Z(1, 4), (int64_t)tree_digest(zab_tree(core_zab(d.core))));
    ck_assert(serving());
}

/* --- the DIFF of an Apache leader (ZOOKEEPER-4925) --- */

CASE("gap", NULL, teardown)

TEST(a_transaction_after_a_gap_is_not_logged)
{
    const int64_t after_gap[] = {Z(1, 6), Z(2, 2), Z(2, 0)};
    for (size_t i = 0; i < 2 * 3; i++) {
        join();
        leader(PKT_DIFF, after_gap[i / 2]);
        commit(Z(1, 4), RIGHT);
        hear_record(&d, 3, i % 2 ? PKT_INFORM : PKT_PROPOSAL, after_gap[i / 2]);
        ck_assert_int_eq(driver_status(&d).logged, Z(1, 4));
        ck_differs();
        driver_free(&d);
    }
    join();
}

TEST(an_epoch_may_begin_with_the_initial_counter)
{
    join();
    d.config.initial_counter = 100;
    leader(PKT_DIFF, Z(2, 101));
    commit(Z(2, 101), RIGHT);
    end_sync();
    ck_assert(serving());
}

TEST(the_initial_counter_is_a_gap_after_a_transaction_of_its_epoch)
{
    join();
    d.config.initial_counter = 100;
    leader(PKT_DIFF, Z(1, 101));
    hear_record(&d, 3, PKT_PROPOSAL, Z(1, 101));
    ck_differs();
}

/* Repeats the vote of server 3 for itself in one round, until server 1 adopts it. Returns false after 5 s. */
static bool is_supported(int64_t round)
{
    for (int64_t until = d.now_us + 5000 * 1000; d.now_us < until; driver_time(&d, 200 * 1000)) {
        hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 9), 2, round);
        if (driver_status(&d).state == PEER_FOLLOWING) return true;
    }
    return false;
}

/* Server 3 fails to lead and is elected again. Then its DIFF has a gap. */
static void differ_from_a_failed_leader(void)
{
    join();
    d.config.sync_limit = 1;
    driver_up(&d, LINK_ELECTION, 2);
    while (driver_status(&d).state != PEER_LOOKING) driver_time(&d, 100 * 1000);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 9), 2, 2);
    while (driver_status(&d).round == 2) driver_time(&d, 100 * 1000);
    ck_assert(is_supported(3));

    driver_up(&d, LINK_LEADER, 3);
    leader(PKT_LEADERINFO, Z(2, 0));
    leader(PKT_DIFF, Z(1, 9));
    driver_forget(&d);
    hear_record(&d, 3, PKT_PROPOSAL, Z(1, 9));
    ck_differs();
}

/* Server 2 is silent. Server 3 ignores a vote that names no leader, so it stays in round 4. */
TEST(a_member_with_different_data_returns_to_the_only_candidate)
{
    differ_from_a_failed_leader();
    ck_assert(is_supported(4));
}

/* It ranks the candidates like every other voter, whether or not one of them has failed to lead. */
TEST(a_member_with_different_data_votes_for_a_failed_member_that_ranks_first)
{
    differ_from_a_failed_leader();
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 9), 2, 5);
    ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_VOTE), "vote leader=3 "));

    driver_forget(&d);
    hear_vote(&d, 2, PEER_LOOKING, 2, Z(1, 9), 2, 5);
    ck_assert_ptr_null(strstr(driver_event(&d, TRACE_VOTE), "vote leader=2 "));
}

/* The end of epoch 1 is missing, which the zxids do not show. */
TEST(the_last_digest_of_a_diff_shows_a_difference)
{
    join();
    leader(PKT_DIFF, Z(2, 1));
    commit(Z(2, 1), WRONG);
    end_sync();
    ck_differs();
}

/* An Apache leader computes a wrong digest for some transactions. A real difference lasts. */
TEST(an_earlier_digest_of_a_diff_does_not)
{
    join();
    leader(PKT_DIFF, Z(1, 5));
    commit(Z(1, 4), WRONG);
    commit(Z(1, 5), RIGHT);
    end_sync();
    ck_assert(serving());
}

/* The end of the DIFF is missing. */
TEST(the_first_digest_after_a_diff_shows_a_difference)
{
    join();
    leader(PKT_DIFF, Z(1, 4));
    commit(Z(1, 4), RIGHT);
    end_sync();
    commit(Z(2, 1), WRONG);
    ck_event(&d, TRACE_NOT_SERVING, "not-serving reason='local data differs from the leader'");
    ck_differs();
}

TEST(each_diff_is_checked)
{
    join();
    leader(PKT_DIFF, Z(1, 3));
    end_sync();
    commit(Z(2, 1), RIGHT);
    commit(Z(2, 2), WRONG);
    commit(Z(2, 3), RIGHT);
    ck_assert(serving());
    rejoin();
    leader(PKT_DIFF, Z(2, 3));
    end_sync();
    commit(Z(2, 4), WRONG);
    ck_differs();
}

TEST(a_read_behind_that_transaction_is_not_answered)
{
    join();
    leader(PKT_DIFF, Z(1, 3));
    end_sync();
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    struct slice piece;
    struct quorum_packet q = {0};
    while (q.type != PKT_REQUEST && driver_take(&d, LINK_LEADER, 3, &piece)) {
        struct cursor c = cursor_slice(piece);
        quorum_packet_get(&c, &q);
    }
    int64_t session = (int64_t)be64_get(q.data.p);
    struct bytes b = {0};
    txn_header_put(&b, &(struct txn_header){.session = session, .zxid = Z(2, 1), .type = OP_CREATE_SESSION});
    bytes_i32(&b, 10000);
    hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, Z(2, 1), bytes_slice(&b));
    bytes_free(&b);
    leader(PKT_COMMIT, Z(2, 1));
    ck_assert(connect_answer(&d, 0).came);
    ask_delete(&d, 0, 1, "/a", -1);
    ask_read(&d, 0, 2, OP_EXISTS, "/bar", false);
    propose((struct txn_header){.session = session, .cxid = 1, .zxid = Z(2, 2)}, WRONG);
    leader(PKT_COMMIT, Z(2, 2));
    ck_assert_int_eq(client_reply(&d, 0).xid, 1);
    ck_assert(!client_reply(&d, 0).came);
}

/* The leader's digests never match, for example because its JVM encodes paths differently. */
TEST(one_snapshot_is_enough_if_digests_are_incomparable)
{
    join();
    take_snapshot(Z(1, 3));
    leader(PKT_UPTODATE, -1);
    commit(Z(2, 1), WRONG);
    ck_assert(serving());
    rejoin();
    leader(PKT_DIFF, Z(2, 2));
    commit(Z(2, 2), WRONG);
    end_sync();
    commit(Z(2, 3), WRONG);
    ck_assert(serving());
}

/* --- elections --- */

/* Lets the server acknowledge 2:1, and then detect that its data differ. */
static void differ_after_ack(void)
{
    join();
    leader(PKT_DIFF, Z(1, 3));
    end_sync();
    commit(Z(2, 1), WRONG);
    ck_differs();
    driver_forget(&d);
}

CASE("election", NULL, teardown)

TEST(it_votes_only_for_a_server_with_all_that_it_acknowledged)
{
    differ_after_ack();
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 2, Z(1, 3), 2, 2);
    driver_time(&d, 1000 * 1000);
    ck_event(&d, TRACE_VOTE, "");
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(2, 1), 2, 2);
    ck_event(&d, TRACE_VOTE, "vote leader=3 epoch=2 zxid=0x200000001 round=2");
}

/* Another server may still vote for it, from the time before it detected the difference. */
TEST(it_does_not_adopt_a_late_vote_for_itself)
{
    differ_after_ack();
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LOOKING, 1, Z(2, 1), 2, 2);
    driver_time(&d, 1000 * 1000);
    ck_event(&d, TRACE_VOTE, "");
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

/* The others ignore the round of a server that votes for nobody, so they would never reach it (seed 7138108). */
TEST(it_does_not_take_the_round_of_a_vote_that_it_cannot_support)
{
    differ_after_ack();
    driver_up(&d, LINK_ELECTION, 3);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 3), 1, 5);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(2, 1), 2, 1);
    ck_event(&d, TRACE_VOTE, "vote leader=3 epoch=2 zxid=0x200000001 round=1");
}

/* The leader cannot compare the histories, because this server reports an empty one. */
TEST(it_counts_only_for_the_epoch_of_such_a_server)
{
    for (int complete = 0; complete <= 1; complete++) {
        differ_after_ack();
        find_leader(complete ? Z(2, 1) : Z(1, 3), 2, 2);
        driver_up(&d, LINK_LEADER, 3);
        driver_forget(&d);
        leader(PKT_LEADERINFO, Z(3, 0));
        ck_sent(&d, LINK_LEADER, 3, complete ? "ACKEPOCH 0:0 epoch 2" : "ACKEPOCH 0:0 epoch -1");
        driver_free(&d);
    }
    join();
}

TEST(it_accepts_only_a_snapshot)
{
    differ_after_ack();
    rejoin();
    leader(PKT_DIFF, 0);
    ck_event(&d, TRACE_LOST_LEADER, "lost-leader leader=3 reason='local data differs from the leader'");
    ck_disk(&d, "");
}

TEST(it_is_a_candidate_as_soon_as_it_has_the_snapshot)
{
    differ_after_ack();
    rejoin();
    take_snapshot(Z(2, 5));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_event(&d, TRACE_VOTE, "vote leader=1 epoch=2 zxid=0x200000005 round=2");
    rejoin();
    ck_sent(&d, LINK_LEADER, 3, "ACKEPOCH 2:5 epoch -1");
}

/* --- the leader: server 3 leads epoch 1 with server 2, and server 1 has data of epoch 2 --- */

static void later_voter_comes(void)
{
    hear_vote(&d, 1, PEER_LOOKING, 1, Z(2, 7), 2, 9);
    learner_comes(&d, 1, 2, false);
    ck_assert(serving());
    ck_sent(&d, LINK_LEARNER, link_of(1), "");
}

/* Returns the zxid of the last probe that was sent to a learner, or 0. */
static int64_t last_probe(int64_t sid)
{
    struct slice piece;
    struct quorum_packet q;
    int64_t zxid = 0;
    while (driver_take(&d, LINK_LEARNER, link_of(sid), &piece)) {
        struct cursor c = cursor_slice(piece);
        if (quorum_packet_get(&c, &q) && q.type == PKT_PING && q.zxid < 0) zxid = q.zxid;
    }
    return zxid;
}

static void answer(int64_t sid, int64_t zxid)
{
    hear(&d, LINK_LEARNER, link_of(sid), PKT_PING, zxid);
}

static void lead(void)
{
    driver_new(&d, 3, 3, 1);
    lead_active(&d);
}

CASE("leader", NULL, teardown)

/* The voter would win an election, and the transactions that were acknowledged since the loss would be lost. */
TEST(a_quorum_confirms_the_leader_to_a_voter_with_a_later_epoch)
{
    lead();
    later_voter_comes();
    ck_event(&d, TRACE_PEER_REJECTED,
             "offender link=learner id=1 reason='epoch, zxid or configuration is ahead of the leader'");
    answer(2, last_probe(2));
    struct slice piece;
    struct quorum_packet q;
    ck_assert(driver_take(&d, LINK_LEARNER, link_of(1), &piece));
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q) && q.type == PKT_LEADERINFO && q.data.len == 16);
    ck_assert_int_eq(be32_get(q.data.p + 4), LEADERINFO_CONFIRMED);
    driver_down(&d, LINK_LEARNER, link_of(1), REASON_CLOSED);
    later_voter_comes();
    ck_event(&d, TRACE_PEER_REJECTED, ""); /* reported once */
    driver_down(&d, LINK_LEARNER, link_of(1), REASON_CLOSED);
    learner_comes(&d, 1, 2, false); /* it sends its last zxid only when it looks for a leader again */
    ck_assert(serving());
}

TEST(only_an_answer_to_a_later_probe_from_a_voter_confirms)
{
    lead();
    learner_comes(&d, 4, 0, true);
    learner_acks_epoch(&d, 4, 0, 0);
    learner_acks(&d, 4, Z(1, 0));
    later_voter_comes();
    int64_t earlier = last_probe(2);
    driver_down(&d, LINK_LEARNER, link_of(1), REASON_CLOSED);
    later_voter_comes();
    int64_t probe = last_probe(2);
    answer(2, earlier);
    answer(2, Z(1, 0));
    answer(2, probe - 1); /* never sent */
    answer(2, INT64_MIN);
    answer(4, probe);
    ck_sent(&d, LINK_LEARNER, link_of(1), "");
    answer(2, probe);
    ck_sent(&d, LINK_LEARNER, link_of(1), "LEADERINFO 1:0");
}

TEST(probes_are_repeated_while_a_peer_waits)
{
    lead();
    driver_time(&d, DRIVER_TICK_US);
    ck_assert_int_eq(last_probe(2), 0);
    later_voter_comes();
    last_probe(2);
    driver_time(&d, DRIVER_TICK_US);
    ck_assert_int_lt(last_probe(2), 0);
}

TEST(a_deposed_leader_confirms_nothing)
{
    lead();
    later_voter_comes();
    driver_time(&d, DRIVER_SYNC_LIMIT * DRIVER_TICK_US);
    ck_assert(!serving());
    ck_sent(&d, LINK_LEARNER, link_of(1), "");
    ck_assert_ptr_nonnull(strstr(driver_links(&d), "close learner 11"));
}

UNIT("divergence")
