/* Tests of what a core reports about itself: events, the writes that an outage has interrupted, metrics and status. */
#include <inttypes.h>

#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"

enum { MS = 1000 };

static struct driver d;
static struct bytes text;
static int64_t session; /* of client 0 */

static void standalone(void)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    session = client_connects(&d, 0);
    driver_forget(&d);
}

static void lead(void)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    session = leader_has_client(&d, 0);
    driver_forget(&d);
}

static void follow(void)
{
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    session = follower_has_client(&d, 0);
    driver_forget(&d);
}

static void teardown(void)
{
    driver_free(&d);
    bytes_free(&text);
}

static void commit_all(void)
{
    learner_acks(&d, 2, driver_status(&d).logged);
}

static void set(int64_t client, int32_t xid)
{
    ask_raw(&d, client, xid, OP_SET_DATA, SET_BODY);
}

static void propose_set(int64_t zxid, int64_t of, int32_t cxid)
{
    leader_proposes(&d, (struct txn_header){of, cxid, zxid, d.wall_ms, OP_SET_DATA}, SET_BODY);
}

static int count(const char *in, const char *word)
{
    int n = 0;
    for (; (in = strstr(in, word)); in++) n++;
    return n;
}

/* --- events --- */

CASE("events", NULL, teardown)

TEST(of_a_leader)
{
    driver_new(&d, 3, 3, 0);
    driver_load(&d, Z(1, 1), 0);
    lead_elected(&d, 1, 1);
    learner_joins(&d, 2, 1, 0);
    ck_events(&d, "state state=looking, vote leader=3 epoch=1 zxid=0x100000001 round=1, elected leader=3 votes=2 "
                  "voters=3 round=1, state state=leading, epoch-proposed epoch=2, epoch epoch=2, sync-sent peer=2 "
                  "mode=DIFF zxid=0x100000001 transactions=1, inherited zxid=0x100000001 epoch=2, serving "
                  "state=leading epoch=2 zxid=0x200000000");
    leader_has_client(&d, 0);
    set(0, 1);
    set(0, 2);
    commit_all();
    ck_events(&d, "first-commit zxid=0x200000001 epoch=2, session-opened session=0x300000f42400000 timeout=10000, "
                  "first-write zxid=0x200000002 session=0x300000f42400000");
    driver_time(&d, 5 * DRIVER_TICK_US);
    ck_events(&d, "lost-learner peer=2 reason='timeout', lost-quorum synced=1 needed=2, not-serving reason='no "
                  "quorum', last-write zxid=0x200000003 at=1000000000 writes=2, state state=looking, vote leader=3 "
                  "epoch=2 zxid=0x200000003 round=2");
}

TEST(of_a_follower)
{
    driver_new(&d, 1, 3, 0);
    follow_elected(&d, 0, 0);
    hear(&d, LINK_LEADER, 3, PKT_LEADERINFO, Z(2, 0));
    hear(&d, LINK_LEADER, 3, PKT_DIFF, Z(1, 1));
    propose_set(Z(1, 1), 7, 1);
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(1, 1));
    hear(&d, LINK_LEADER, 3, PKT_NEWLEADER, Z(2, 0));
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    ck_events(&d,
              "state state=looking, vote leader=1 epoch=0 zxid=0x0 round=1, vote leader=3 epoch=0 zxid=0x0 round=1, "
              "elected leader=3 votes=2 voters=3 round=1, state state=following, epoch-acked epoch=2 leader=3, synced "
              "leader=3 mode=DIFF zxid=0x100000001 transactions=1, serving state=following epoch=2 zxid=0x200000000");
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_events(
        &d,
        "lost-leader leader=3 reason='connection reset', not-serving reason='connection reset', state state=looking, "
        "vote leader=1 epoch=2 zxid=0x100000001 round=2"); /* no last-write: the write is from before its service */
}

TEST(of_sessions)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    session = client_connects(&d, 0);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    client_renews(&d, 0, session);
    ask_raw(&d, 0, 1, OP_CLOSE_SESSION, SLICE_NULL);
    client_renews(&d, 1, session);
    ck_events(&d, "state state=leading, inherited zxid=0x0 epoch=0, serving state=leading epoch=0 zxid=0x0, "
                  "first-commit zxid=0x1 epoch=0, session-opened session=0x100000f42400000 timeout=10000, session-left "
                  "session=0x100000f42400000 reason='connection reset', session-resumed session=0x100000f42400000 "
                  "timeout=10000, session-closed session=0x100000f42400000, session-refused session=0x100000f42400000 "
                  "reason='session has expired or was closed'");
    driver_up(&d, LINK_CLIENT, 2);
    driver_down(&d, LINK_CLIENT, 2, REASON_CLOSED);
    session = client_connects(&d, 3);
    driver_forget(&d);
    driver_step(&d, (struct event){.type = EV_EXPIRE, .id = session});
    ck_events(&d, "session-expired session=0x100000f42400001 timeout=10000 reason='ordered'");
}

TEST(of_an_expired_local_session)
{
    driver_new(&d, 1, 3, 0);
    d.config.local_sessions = true;
    follow_active(&d, 1);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 2000, 0, NULL, 0);
    driver_time(&d, 3000 * MS);
    ck_event(&d, TRACE_SESSION_EXPIRED, "session-expired session=0x100000f42400000 timeout=2000 reason='none'");
    ck_links(&d, "close client 0");
}

/* Half of snapCount is fixed, and the other half is random. */
TEST(of_snapshots)
{
    enum { COUNT = 4, WRITES = 300 };
    int64_t last = 0;
    int gaps[2 * COUNT] = {0};
    driver_new(&d, 1, 0, 0);
    d.config.snap_count = COUNT;
    driver_boot(&d, -1, -1);
    client_connects(&d, 0);
    for (int32_t xid = 1; xid <= WRITES; xid++) {
        set(0, xid);
        if (!*driver_event(&d, TRACE_SNAPSHOT)) continue;
        ck_assert_int_lt(d.snap_zxid - last, 2 * COUNT);
        if (last > 0) gaps[d.snap_zxid - last]++;
        last = d.snap_zxid;
    }
    for (int gap = 0; gap < 2 * COUNT; gap++) ck_assert_int_eq(gaps[gap] > 0, gap >= 3 && gap <= 5);
}

/* --- interrupted writes --- */

CASE("writes", NULL, teardown)

TEST(a_leader_names_its_last_and_its_unfinished_writes)
{
    lead();
    for (int32_t xid = 1; xid <= 2; xid++) set(0, xid);
    commit_all();
    ask_create(&d, 0, 3, "/a", "", 0);
    ask_read(&d, 0, 4, OP_EXISTS, "/a", false);
    ask_delete(&d, 0, 5, "/missing", -1);
    learner_forwards(&d, 2, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    learner_forwards(&d, 2, 7, 1, OP_SET_DATA, SET_BODY);
    struct slice so_far = core_unfinished_writes(d.core);
    bytes_printf(&text, "%.*s", SLICE_ARG(so_far));
    ck_assert_int_eq(count(bytes_text(&text), "zxid"), 3);
    driver_step(&d, (struct event){.type = EV_STEP_DOWN});
    ck_writes(&d,
              "last-write zxid=0x100000003 at=1000000000 writes=2 "
              "[{zxid:0x100000003,session:0x300000f42400000,cxid:2,type:setData,path:/"
              "zookeeper,committed:true},{zxid:0x100000004,session:0x300000f42400000,cxid:3,type:create,path:/"
              "a,committed:false},{zxid:0x100000007,session:0x7,cxid:1,type:setData,path:/zookeeper,committed:false}], "
              "unfinished committed=0x100000003 logged=0x100000007 more=0 "
              "[{zxid:0x100000004,session:0x300000f42400000,cxid:3,type:create,path:/"
              "a,waiting:true},{zxid:0x100000005,session:0x300000f42400000,cxid:5,type:delete,path:/"
              "missing,error:NONODE,waiting:true},{zxid:0x100000007,session:0x7,cxid:1,type:setData,path:/zookeeper}]");
}

TEST(a_follower_names_requests_that_are_not_in_its_log)
{
    struct bytes multi = {0};
    follow();
    ck_assert(slice_is_null(core_unfinished_writes(d.core)));
    set(0, 1);
    multi_delete(&multi, "/first", -1);
    ask_multi(&d, 0, 2, &multi);
    ask_delete(&d, 0, 3, "/a-path-that-is-longer-than-the-sixty-two-bytes-which-a-request-keeps", -1);
    ask_raw(&d, 0, 4, OP_RECONFIG, SLICE_OF("\0\0\0\1x\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"));
    propose_set(Z(1, 2), session, 9); /* from an earlier connection */
    propose_set(Z(1, 3), session, 1);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_writes(&d, "unfinished committed=0x100000001 logged=0x100000003 more=0 "
                  "[{zxid:0x100000002,session:0x100000f42400000,cxid:9,type:setData,path:/"
                  "zookeeper},{zxid:0x100000003,session:0x100000f42400000,cxid:1,type:setData,path:/"
                  "zookeeper,waiting:true},{session:0x100000f42400000,cxid:2,type:multi,path:/"
                  "first,waiting:true},{session:0x100000f42400000,cxid:3,type:delete,path:/"
                  "a-path-that-is-longer-than-the-sixty-two-bytes-which-a-reques,waiting:true},{session:"
                  "0x100000f42400000,cxid:4,type:reconfig,waiting:true}]");
}

TEST_LOOP(an_event_names_at_most_twenty_writes, 20, 23)
{
    follow();
    for (int32_t xid = 1; xid <= _i; xid++) set(0, xid);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    const char *writes = driver_writes(&d);
    bytes_printf(&text, "more=%d ", _i - 20);
    ck_assert_msg(count(writes, "cxid") == 20 && strstr(writes, bytes_text(&text)), "%s", writes);
    ck_assert_int_eq(count(writes, "cxid:11,"), _i == 20);
}

TEST(the_writes_of_a_lost_client_are_named_when_they_are_committed)
{
    lead();
    leader_has_client(&d, 1);
    set(1, 2);
    set(0, 1);
    ask_delete(&d, 0, 2, "/missing", -1);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    driver_down(&d, LINK_CLIENT, 1, REASON_CLOSED); /* it waits for nothing */
    learner_acks(&d, 2, Z(1, 4));
    ck_writes(&d, "");
    commit_all();
    ck_writes(&d,
              "unanswered more=0 "
              "[{zxid:0x100000004,session:0x300000f42400000,cxid:1,type:setData,path:/"
              "zookeeper},{zxid:0x100000005,session:0x300000f42400000,cxid:2,type:delete,path:/missing,error:NONODE}]");
}

TEST(or_when_the_server_stops_serving)
{
    follow();
    for (int32_t xid = 1; xid <= 12; xid++) set(0, xid);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    const char *writes = driver_writes(&d);
    ck_assert_msg(strstr(writes, "unanswered more=2 ") && count(writes, "cxid") == 10 && !strstr(writes, "zxid"), "%s",
                  writes);
}

TEST(a_leader_names_the_writes_of_a_lost_learner)
{
    lead();
    learner_joins(&d, 1, 1, Z(1, 1));
    learner_forwards(&d, 1, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    learner_forwards(&d, 1, 7, 1, OP_SET_DATA, SET_BODY);
    learner_acks(&d, 1, Z(1, 3));
    learner_forwards(&d, 1, 7, 2, OP_SET_DATA, SET_BODY);
    learner_forwards(&d, 1, 7, 3, OP_CHECK, SLICE_OF(""));
    set(0, 1);
    learner_forwards(&d, 1, 7, 4, OP_SET_DATA, SET_BODY);
    driver_down(&d, LINK_LEARNER, link_of(1), REASON_RESET);
    ck_writes(&d, "forwarded peer=1 more=0 "
                  "[{zxid:0x100000004,session:0x7,cxid:2,type:setData,path:/"
                  "zookeeper},{zxid:0x100000007,session:0x7,cxid:4,type:setData,path:/zookeeper}]");
}

static const char *const truncated[] = {
    "truncated mode=TRUNC zxid=0x100000002 more=0 [{zxid:0x100000004,session:0x7,cxid:3,type:setData,path:/zookeeper}]"
    ", discarded mode=TRUNC zxid=0x100000002 transactions=2 [{zxid:0x100000003,session:0x1,cxid:1,type:error},"
    "{zxid:0x100000004,session:0x7,cxid:3,type:setData,path:/zookeeper}]",
    "truncated mode=SNAP zxid=0x100000002 more=0 "
    "[{zxid:0x100000002,session:0x7,cxid:1,type:setData,path:/"
    "zookeeper},{zxid:0x100000004,session:0x7,cxid:3,type:setData,path:/zookeeper}]",
};

TEST_LOOP(a_learner_names_the_writes_that_it_drops, 0, 2)
{
    struct tree *t = tree_new(1);
    follow();
    propose_set(Z(1, 2), 7, 1);
    hear_record(&d, 3, PKT_PROPOSAL, Z(1, 3));
    propose_set(Z(1, 4), 7, 3);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(2, 0), 2, 2);
    driver_time(&d, 200 * MS);
    driver_up(&d, LINK_LEADER, 3);
    driver_forget(&d);
    hear(&d, LINK_LEADER, 3, PKT_LEADERINFO, Z(3, 0));
    hear(&d, LINK_LEADER, 3, _i == 0 ? PKT_TRUNC : PKT_SNAP, Z(1, 2));
    if (_i == 1) hear_snapshot(&d, t, true);
    hear(&d, LINK_LEADER, 3, PKT_NEWLEADER, Z(3, 0));
    ck_writes(&d, truncated[_i]);
    tree_free(t);
}

/* --- metrics --- */

static void put_counter(const char *name, int64_t value)
{
    if (value != 0) bytes_printf(&text, " %s=%" PRId64, name, value);
}

static void put_summary(const char *name, const struct summary *s)
{
    if (s->count != 0) bytes_printf(&text, " %s=%" PRId64 "/%" PRId64, name, s->sum, s->count);
}

/* Returns the metrics that are not 0, a summary as sum/count, and resets them. */
static const char *metrics(void)
{
    const struct metrics *m = core_metrics(d.core);
    bytes_clear(&text);
#define PUT_COUNTER(name, help)       put_counter(#name, m->name);
#define PUT_SUMMARY(name, unit, help) put_summary(#name, &m->name);
    METRICS(PUT_COUNTER, PUT_SUMMARY, PUT_SUMMARY)
    PUT_COUNTER(requests_prepared, "")
    core_reset_stats(d.core);
    return bytes_text(&text) + (text.len > 0);
}

CASE("metrics", NULL, teardown)

TEST(of_requests)
{
    standalone();
    ck_assert_str_eq(metrics(),
                     "connection_request_count=1 bytes_received_count=49 op_count_total=1 op_count_create_session=1 "
                     "connection_token_deficit=0/1 updatelatency=0/1 propagation_latency=0/1 requests_prepared=1");
    ask_read(&d, 0, 1, OP_EXISTS, "/a", true);
    ask_read(&d, 0, 2, OP_GET_CHILDREN, "/", true);
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    ask_auth(&d, 0, "digest", "a:b");
    ask_path(&d, 0, 3, OP_SYNC, "/");
    ck_assert_str_eq(metrics(), "bytes_received_count=99 response_bytes=70 op_count_total=4 op_count_exists=1 "
                                "op_count_get_children=1 op_count_ping=1 op_count_sync=1 readlatency=0/4");
    d.holds_disk = true;
    ask_create(&d, 0, 4, "/a", "", 0);
    ask_read(&d, 0, 5, OP_GET_DATA, "/a", true);
    driver_time(&d, 3 * MS);
    driver_persist(&d);
    ck_assert_str_eq(
        metrics(),
        "bytes_received_count=72 response_bytes=110 watch_bytes=59 outstanding_changes_removed=2 op_count_total=2 "
        "op_count_create=1 op_count_get_data=1 node_created_watch_count=1/1 node_children_watch_count=1/1 "
        "readlatency=3000/1 updatelatency=3000/1 propagation_latency=3000/1 requests_prepared=1");
    d.holds_disk = false;
    ask_set(&d, 0, 6, "/a", "", -1);
    ask_read(&d, 0, 7, OP_GET_DATA, "/a", true);
    ask_delete(&d, 0, 8, "/a", -1);
    ck_assert_str_eq(
        metrics(),
        "bytes_received_count=67 response_bytes=188 watch_bytes=60 outstanding_changes_removed=3 op_count_total=3 "
        "op_count_delete=1 op_count_get_data=1 op_count_set_data=1 node_deleted_watch_count=1/1 "
        "node_changed_watch_count=1/1 readlatency=0/1 updatelatency=0/2 propagation_latency=0/2 requests_prepared=2");
    ask_delete(&d, 0, 9, "/a", -1);
    ask_raw(&d, 0, 10, OP_DELETE, SLICE_NULL);
    ck_assert_str_eq(
        metrics(),
        "bytes_received_count=34 response_bytes=32 updatelatency=0/2 propagation_latency=0/2 requests_prepared=2");
    ask_raw(&d, 0, 11, 999, SLICE_NULL);
    ck_assert_str_eq(metrics(), "bytes_received_count=12");
}

TEST(of_a_broadcast)
{
    lead();
    metrics();
    set(0, 1);
    driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);
    learner_forwards(&d, 2, session, 2, OP_SYNC, SLICE_OF(""));
    learner_renews(&d, 2, session);
    driver_time(&d, 2 * MS);
    commit_all();
    ck_assert_str_eq(metrics(), "proposal_count=1 commit_count=1 connection_drop_count=1 revalidate_count=1 "
                                "bytes_received_count=34 stale_replies=1 outstanding_changes_removed=1 "
                                "propagation_latency=2000/1 quorum_ack_latency=2000/1 requests_prepared=2");
}

TEST(of_a_learner)
{
    follow();
    metrics();
    leader_proposes(&d, (struct txn_header){7, 1, Z(1, 2), d.wall_ms - 1, OP_SET_DATA}, SET_BODY);
    leader_proposes(&d, (struct txn_header){7, 2, Z(1, 3), d.wall_ms + 9, OP_SET_DATA},
                    SET_BODY); /* its clock is ahead */
    leader_proposes(&d, (struct txn_header){7, 3, Z(1, 4), 0, OP_SET_DATA}, SET_BODY);
    driver_time(&d, 2 * MS);
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(1, 2));
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(1, 3));
    client_renews(&d, 1, session);
    ck_assert_str_eq(metrics(),
                     "learner_proposal_received_count=3 learner_commit_received_count=2 connection_request_count=1 "
                     "connection_revalidate_count=1 bytes_received_count=49 connection_token_deficit=0/1 "
                     "propagation_latency=3000/1 proposal_latency=1000/3 commit_propagation_latency=3000/2");
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    client_connects(&d, 2);
    ck_assert_str_eq(metrics(), "cnxn_closed_without_zk_server_running=1 bytes_received_count=49");
}

#define COUNTS(type, name)                                                                                             \
    {                                                                                                                  \
        type, "op_count_total=1 op_count_" name "=1"                                                                   \
    }
static const struct {
    int32_t type;
    const char *expected;
} operations[] = {
    COUNTS(OP_ADD_WATCH, "add_watch"),
    COUNTS(OP_CHECK, "check"),
    COUNTS(OP_CHECK_WATCHES, "check_watches"),
    COUNTS(OP_CLOSE_SESSION, "close_session"),
    COUNTS(OP_CREATE_TTL, "create"),
    COUNTS(OP_DELETE_CONTAINER, "delete"),
    COUNTS(OP_GET_ACL, "get_acl"),
    COUNTS(OP_GET_ALL_CHILDREN_NUMBER, "get_all_children_number"),
    COUNTS(OP_GET_EPHEMERALS, "get_ephemerals"),
    COUNTS(OP_MULTI, "multi"),
    COUNTS(OP_MULTI_READ, "multi_read"),
    COUNTS(OP_RECONFIG, "reconfig"),
    COUNTS(OP_REMOVE_WATCHES, "remove_watches"),
    COUNTS(OP_SET_ACL, "set_acl"),
    COUNTS(OP_SET_WATCHES2, "set_watches"),
    COUNTS(OP_WHO_AM_I, "who_am_i"),
    {OP_AUTH, ""},
};

TEST(each_operation_has_its_counter)
{
    driver_new(&d, 1, 0, 0);
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++) {
        metrics_count_op(core_metrics(d.core), operations[i].type);
        ck_assert_str_eq(metrics(), operations[i].expected);
    }
}

static const char *exceeded(const struct metrics *m)
{
    bytes_clear(&text);
    for (const struct name_count *c = m->quota_exceeded; c; c = c->next)
        bytes_printf(&text, "%.*s=%d ", (int)c->len, c->name, (int)c->n);
    return bytes_text(&text);
}

TEST(exceeded_quotas_are_counted_by_the_top_znode)
{
    static struct metrics moved;
    standalone();
    d.config.enforce_quota = true;
    ask_create(&d, 0, 1, "/q", "xx", 0);
    ask_create(&d, 0, 2, "/zookeeper/quota/q", "", 0);
    ask_create(&d, 0, 3, "/zookeeper/quota/q/zookeeper_limits", "count=-1,bytes=-1=;byteHardLimit=4;countHardLimit=2",
               0);
    ask_create(&d, 0, 4, "/zookeeper/quota/q/zookeeper_stats", "count=1,bytes=2", 0);
    ask_set(&d, 0, 5, "/q", "xxxx", -1);
    ask_set(&d, 0, 6, "/q", "xxxxx", -1);
    ask_create(&d, 0, 7, "/q/a", "x", 0);
    ask_create(&d, 0, 8, "/q/a", "", 0);
    ask_create(&d, 0, 9, "/q/b", "", 0);
    ck_heard(&d, 0, "1 OK, 2 OK, 3 OK, 4 OK, 5 OK, 6 QUOTAEXCEEDED, 7 QUOTAEXCEEDED, 8 OK, 9 QUOTAEXCEEDED");
    struct metrics *m = core_metrics(d.core);
    metrics_quota_exceeded(m, SLICE_OF("/r/q"));
    metrics_quota_exceeded(m, slice_of("/qq/", 3));
    ck_assert_str_eq(exceeded(m), "q=3 r=1 qq=1 ");
    metrics_quota_exceeded(&moved, SLICE_OF("/former"));
    metrics_move(&moved, m);
    metrics_reset(&moved);
    ck_assert_str_eq(exceeded(&moved), "q=0 r=0 qq=0 ");
    ck_assert_str_eq(metrics(), "");
    metrics_free(&moved);
    ck_assert_str_eq(exceeded(&moved), "");
}

CASE("quantiles", NULL, NULL)

TEST(a_quantile_is_at_most_an_eighth_too_high)
{
    static const int64_t values[] = {3, 7, 8, 16, 100, 1000, INT64_C(1) << 50, INT64_C(1) << 60};
    static const int64_t quantiles[] = {3, 7, 8, 17, 103, 1023, INT64_C(1) << 60, INT64_C(1) << 60};
    struct summary s = {0};
    ck_assert_int_eq(summary_quantile(&s, 0.5), 0);
    for (int i = 0; i < 8; i++) summary_add(&s, values[i]);
    for (int i = 0; i < 8; i++) ck_assert_int_eq(summary_quantile(&s, (i + 1) / 8.0), quantiles[i]);
    s = (struct summary){0};
    summary_add(&s, 100);
    ck_assert_int_eq(summary_quantile(&s, 0.5), 100);
}

/* --- status --- */

#define PUT(field) put_counter(#field, s.field)

static const char *traffic(void)
{
    struct core_status s = driver_status(&d);
    bytes_clear(&text);
    PUT(received), PUT(sent), PUT(reply_last), PUT(reply_min), PUT(reply_max);
    PUT(latency_min_us), PUT(latency_max_us), PUT(latency_total_us), PUT(latency_count);
    PUT(proposal_last), PUT(proposal_min), PUT(proposal_max);
    return bytes_text(&text) + 1;
}

static const char *state(void)
{
    struct core_status s = driver_status(&d);
    bytes_clear(&text);
    PUT(sid), PUT(leader), PUT(standalone), PUT(observer), PUT(epoch), PUT(round), PUT(connections), PUT(sessions);
    PUT(outstanding), PUT(changes), PUT(znodes), PUT(ephemerals), PUT(watches), PUT(data_size);
    PUT(learners), PUT(synced_followers), PUT(synced_observers), PUT(synced_non_voters);
    return bytes_text(&text) + 1;
}

static const char *client_status(int64_t id)
{
    struct core_client_status s;
    bytes_clear(&text);
    if (!core_client_status(d.core, id, &s)) return "none";
    put_counter("session", s.session != 0);
    PUT(queued), PUT(received), PUT(sent), PUT(timeout_ms), PUT(heard_us), PUT(last_op), PUT(last_cxid), PUT(last_zxid);
    PUT(last_answer_us), PUT(last_latency_us), PUT(min_latency_us), PUT(max_latency_us), PUT(total_latency_us),
        PUT(answers);
    return bytes_text(&text) + 1;
}

CASE("status", NULL, teardown)

static void write_in(int32_t xid, const char *path, int64_t us)
{
    d.holds_disk = true;
    ask_create(&d, 0, xid, path, "", MODE_EPHEMERAL);
    driver_time(&d, us);
    driver_persist(&d);
}

TEST(of_a_standalone_server)
{
    standalone();
    core_reset_stats(d.core);
    core_reset_proposal_stats(d.core);
    core_reset_client_stats(d.core);
    ck_assert_str_eq(traffic(),
                     "reply_last=-1 reply_min=-1 reply_max=-1 proposal_last=-1 proposal_min=-1 proposal_max=-1");
    ck_assert_str_eq(client_status(0), "session=1 timeout_ms=10000 heard_us=1000000000 last_cxid=-1 last_zxid=-1");
    write_in(1, "/mid", 5);
    write_in(2, "/the-longest", 9);
    write_in(3, "/s", 2);
    write_in(4, "/last", 4);
    ck_assert_str_eq(traffic(),
                     "received=4 sent=4 reply_last=25 reply_min=22 reply_max=32 latency_min_us=2 latency_max_us=9 "
                     "latency_total_us=20 latency_count=4 proposal_last=89 proposal_min=86 proposal_max=96");
    ck_assert_str_eq(
        client_status(0),
        "session=1 received=4 sent=4 timeout_ms=10000 heard_us=1000000016 last_op=1 last_cxid=4 last_zxid=5 "
        "last_answer_us=1000000020 last_latency_us=4 min_latency_us=2 max_latency_us=9 total_latency_us=20 answers=4");
    ask_read(&d, 0, 0, OP_EXISTS, "/s", true);
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    set(0, 6);
    ck_assert_str_eq(traffic(), "received=7 sent=6 reply_last=16 reply_min=16 reply_max=84 latency_max_us=9 "
                                "latency_total_us=20 latency_count=6 proposal_last=66 proposal_min=66 proposal_max=96");
    ck_assert_str_eq(client_status(0),
                     "session=1 queued=1 received=7 sent=6 timeout_ms=10000 heard_us=1000000020 last_op=11 "
                     "last_zxid=5 last_answer_us=1000000020 max_latency_us=9 total_latency_us=20 answers=6");
    driver_up(&d, LINK_CLIENT, 16);
    ck_assert_str_eq(client_status(16), "last_op=-1");
    connect_request(&d, 16, 0, 10000, 0, NULL, 0);
    ck_assert_str_eq(client_status(16), "received=1 timeout_ms=10000 heard_us=1000000020 last_op=-1");
    ck_assert_str_eq(state(), "sid=1 leader=1 standalone=1 connections=2 sessions=1 outstanding=2 changes=1 znodes=9 "
                              "ephemerals=4 watches=1 data_size=67");
    for (int64_t id = -1; id <= 32; id += 11) {
        ck_assert_str_eq(client_status(id), "none");
        ck_assert_ptr_null(core_output(d.core, LINK_CLIENT, id));
    }
    core_reset_client_stats(d.core);
    ck_assert_str_eq(client_status(0),
                     "session=1 queued=1 timeout_ms=10000 heard_us=1000000020 last_cxid=-1 last_zxid=-1");
}

static void put_expiry(void *arg, int64_t id, int64_t expires_us)
{
    (void)arg;
    put_counter(id == session ? "expires" : "other", expires_us - d.now_us);
}

TEST(of_a_leader_with_all_kinds_of_learners)
{
    driver_new(&d, 3, 3, 1);
    lead_active(&d);
    session = leader_has_client(&d, 0);
    learner_joins(&d, 9, 1, Z(1, 1));
    learner_comes(&d, 4, 1, true);
    learner_acks_epoch(&d, 4, 1, Z(1, 1));
    learner_acks(&d, 4, Z(1, 0));
    learner_comes(&d, 1, 1, false);
    driver_up(&d, LINK_LEARNER, 0);
    ck_assert_str_eq(state(), "sid=3 leader=3 epoch=1 round=1 connections=1 sessions=1 znodes=5 data_size=214 "
                              "learners=4 synced_followers=2 synced_observers=1 synced_non_voters=1");
    driver_time(&d, 2500 * MS);
    bytes_clear(&text);
    core_each_session(d.core, put_expiry, NULL);
    driver_step(&d, (struct event){.type = EV_RENEW, .id = session});
    driver_step(&d, (struct event){.type = EV_RENEW, .id = 7});
    core_each_session(d.core, put_expiry, NULL);
    ck_assert_str_eq(bytes_text(&text), " expires=8500000 expires=10500000");
}

TEST(of_servers_that_do_not_lead)
{
    driver_new(&d, 4, 3, 1);
    driver_boot(&d, 2, 2);
    ck_assert_str_eq(state(), "sid=4 leader=-1 observer=1 epoch=2 znodes=5 data_size=214");
    driver_free(&d);
    follow();
    ck_assert_str_eq(state(), "sid=1 leader=3 epoch=1 round=1 connections=1 sessions=1 znodes=5 data_size=176");
}

UNIT("reports")
