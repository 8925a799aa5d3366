/* Tests of the limits for clients: concurrent requests, and new sessions per time. The quoted rules are from
 * RequestThrottler, Request and BlueThrottle (3.8.0). */
#include "request/core_private.h"

#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"
#include "zab/zab_private.h"

static struct driver d;

enum { MS = 1000 };

static const struct metrics *counted(void)
{
    return core_metrics(d.core);
}

/* --- requests: a standalone server whose disk is held, so that admitted requests stay in progress --- */

static void setup(void)
{
    driver_new(&d, 1, 0, 0);
    d.config.requests = (struct request_limits){
        .max = 2, .stall_ms = 100, .drop_stale = true, .stale_connection = true, .op_wait_ms = 0};
    driver_boot(&d, -1, -1);
    for (int64_t id = 0; id < 3; id++) ck_assert_int_ne(client_connects(&d, id), 0);
    driver_links(&d);
    d.holds_disk = true;
}

static void teardown(void)
{
    driver_free(&d);
}

static void fill(void)
{
    ask_create(&d, 0, 1, "/a", "x", 0);
    ask_create(&d, 0, 2, "/b", "x", 0);
    ck_assert_int_eq(driver_status(&d).outstanding, 2);
}

static bool exists(const char *path)
{
    return tree_find(zab_tree(core_zab(d.core)), slice_str(path)) != NULL;
}

CASE("requests", setup, teardown)

/* "If the total number of outstanding requests is higher than maxRequests, the throttler will stall": one queue for
 * all. */
TEST(what_is_above_the_limit_waits)
{
    fill();
    ask_create(&d, 1, 1, "/c", "x", 0);
    ask_read(&d, 2, 1, OP_EXISTS, "/", false);
    ask_raw(&d, 2, XID_PING, OP_PING, SLICE_NULL);
    ck_assert_int_eq(driver_status(&d).outstanding, 2);
    ck_assert_int_eq(counted()->request_throttle_wait_count, 1);
    ck_heard(&d, 2, "");
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 OK");
    ck_heard(&d, 2, "1 OK, -2 OK");
    ck_assert_int_eq(driver_status(&d).outstanding, 1);
    ck_heard(&d, 1, "");
    driver_persist(&d);
    ck_heard(&d, 1, "1 OK");
    ck_assert_int_eq(counted()->request_throttle_queue_time_ms.count, 3);
}

TEST(a_step_admits_one_expensive_request)
{
    static char data[COST_EXPENSIVE + 1];
    memset(data, 'x', COST_EXPENSIVE);
    ask_create(&d, 0, 1, "/large", data, 0);
    driver_persist(&d);
    fill();
    for (int32_t xid = 1; xid <= 20; xid++) ask_read(&d, 1, xid, OP_GET_DATA, "/large", false);

    driver_persist(&d);
    ck_assert_int_lt(counted()->request_throttle_queue_time_ms.count, 20);
    for (int i = 0; i < 20; i++) driver_step(&d, (struct event){.type = EV_TIME});
    ck_assert_int_eq(counted()->request_throttle_queue_time_ms.count, 20);
}

TEST(without_a_limit_nothing_waits)
{
    d.config.requests.max = 0;
    fill();
    ask_create(&d, 1, 1, "/c", "x", 0);
    ck_assert_int_eq(driver_status(&d).outstanding, 3);
    ck_assert_int_eq(counted()->request_throttle_wait_count, 0);
}

/* "throttler thread may wait [stallTime] to be notified", and counts each time. */
TEST(who_waits_is_looked_at_again_and_again)
{
    fill();
    ask_create(&d, 1, 1, "/c", "x", 0);
    driver_time(&d, 350 * MS);
    ck_assert_int_eq(counted()->request_throttle_wait_count, 4);
}

/* A createSession counts like any other request. */
TEST(new_sessions_wait_too)
{
    fill();
    driver_up(&d, LINK_CLIENT, 3);
    connect_request(&d, 3, 0, 10000, 0, NULL, 0);
    ck_assert_int_eq(driver_status(&d).outstanding, 2);
    driver_persist(&d);
    ck_assert(!connect_answer(&d, 3).came);
    ck_assert_int_eq(driver_status(&d).outstanding, 1);
    driver_persist(&d);
    ck_assert_int_ne(connect_answer(&d, 3).session, 0);
    ck_assert_int_eq(driver_status(&d).outstanding, 0);
}

/* "staleConnectionCheck: if the connection is closed, consider the request stale." "dropStaleRequests." */
TEST(what_a_closed_connection_asked_is_dropped)
{
    fill();
    ask_create(&d, 1, 1, "/c", "x", 0);
    ask_create(&d, 1, 2, "/d", "x", 0);
    driver_down(&d, LINK_CLIENT, 1, REASON_CLOSED);
    driver_persist(&d);
    driver_persist(&d);
    ck_assert(!exists("/c") && !exists("/d"));
    ck_assert_int_eq(counted()->stale_requests_dropped, 1); /* the request after it "must" be dropped: not counted */
    ck_assert_int_eq(driver_status(&d).outstanding, 0);
}

TEST(what_is_stale_may_be_done_all_the_same)
{
    d.config.requests.drop_stale = false;
    fill();
    ask_create(&d, 1, 1, "/c", "x", 0);
    ask_read(&d, 1, 2, OP_EXISTS, "/", false);
    driver_down(&d, LINK_CLIENT, 1, REASON_CLOSED);
    driver_persist(&d);
    driver_persist(&d);
    ck_assert(exists("/c"));
    ck_assert_int_eq(counted()->stale_requests, 2);
    ck_assert_int_eq(counted()->stale_requests_dropped, 0);
}

/* A leader of Apache ZooKeeper would execute this request without an ACL check. */
TEST(a_closed_connection_cannot_delete_a_container)
{
    d.config.requests.drop_stale = false;
    fill();
    int64_t prepared = counted()->requests_prepared;
    ask_path(&d, 1, 1, OP_DELETE_CONTAINER, "/a");
    driver_down(&d, LINK_CLIENT, 1, REASON_CLOSED);
    driver_persist(&d);
    ck_assert_int_eq(counted()->stale_requests, 1);
    ck_assert_int_eq(counted()->requests_prepared, prepared);
}

/* Between its two connections, the session may have sent later writes through another server. */
TEST(what_a_session_asked_before_it_came_back_is_dropped)
{
    d.config.requests.drop_stale = false;
    d.holds_disk = false;
    int64_t session = client_connects(&d, 3);
    uint8_t passwd[PASSWD_LEN];
    session_passwd(session, passwd);
    d.holds_disk = true;
    fill();
    ask_create(&d, 3, 1, "/c", "x", 0);
    ask_create(&d, 1, 1, "/d", "x", 0);
    driver_down(&d, LINK_CLIENT, 3, REASON_CLOSED);
    driver_down(&d, LINK_CLIENT, 1, REASON_CLOSED);
    driver_up(&d, LINK_CLIENT, 4);
    connect_request(&d, 4, 0, 10000, session, passwd, 0);
    driver_persist(&d);
    driver_persist(&d);
    ck_assert_int_eq(connect_answer(&d, 4).session, session);
    ask_create(&d, 4, 2, "/e", "x", 0);
    driver_persist(&d);
    ck_assert(!exists("/c") && exists("/d") && exists("/e"));
    ck_assert_int_eq(driver_status(&d).outstanding, 0);
}

TEST(nobody_is_waited_for_when_all_was_dropped)
{
    d.config.requests.drop_stale = false;
    d.holds_disk = false;
    int64_t session = client_connects(&d, 3);
    uint8_t passwd[PASSWD_LEN];
    session_passwd(session, passwd);
    d.holds_disk = true;
    fill();
    ask_create(&d, 3, 1, "/c", "x", 0);
    driver_down(&d, LINK_CLIENT, 3, REASON_CLOSED);
    driver_up(&d, LINK_CLIENT, 4);
    connect_request(&d, 4, 0, 10000, session, passwd, 0);
    driver_time(&d, 350 * MS);
    ck_assert_int_eq(counted()->request_throttle_wait_count, 1);
    ck_assert_int_gt(d.u.deadline_us, d.now_us);
}

/* Otherwise the ephemeral create would be rejected, and later requests executed. FollowerRequestProcessor upgrades the
 * session for every such request. */
TEST(a_local_session_gets_its_ephemeral_when_its_connection_is_gone)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 0);
    d.config.requests = (struct request_limits){.max = 1, .stall_ms = 100};
    d.config.local_sessions = d.config.local_sessions_upgrade = true;
    lead_active(&d);
    int64_t session = client_connects(&d, 0);
    ask_create(&d, 0, 1, "/a", "", 0);
    ask_create(&d, 0, 2, "/e", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 3, "/b", "", 0);
    driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);
    driver_time(&d, MS);
    learner_acks(&d, 2, driver_status(&d).logged);
    ck_assert(exists("/a") && exists("/e") && exists("/b"));
    ck_assert_int_eq(znode_owner(tree_find(zab_tree(core_zab(d.core)), SLICE_OF("/e"))), session);
}

/* A single voter wins the next election in the same step, but cannot propose before its epoch is on disk. */
TEST(a_single_voter_without_zxids_drops_the_request_of_a_closed_connection)
{
    driver_free(&d);
    driver_new(&d, 1, 1, 0);
    d.config.requests = (struct request_limits){.max = 1, .stall_ms = 100};
    d.config.local_sessions = d.config.local_sessions_upgrade = true;
    driver_boot(&d, 0, 0);
    client_connects(&d, 0);
    d.holds_disk = true;
    d.core->zab->leader.proposed = Z(1, 0xfffffffd);
    ask_create(&d, 0, 1, "/a", "", 0);
    ask_create(&d, 0, 2, "/e", "", MODE_EPHEMERAL);
    driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);

    d.holds_disk = false;
    driver_persist(&d);
    ck_assert_int_eq(driver_status(&d).epoch, 2);
    ck_assert(exists("/a") && !exists("/e"));
}

/* The createSession of the upgrade uses a zxid. If the leader has none left, it steps down and closes the connection
 * before the request itself is processed. */
TEST(a_leader_without_zxids_drops_the_request)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 0);
    d.config.local_sessions = d.config.local_sessions_upgrade = true;
    lead_active(&d);
    client_connects(&d, 0);
    d.core->zab->leader.proposed = Z(1, 0xffffffff);
    ask_create(&d, 0, 1, "/e", "", MODE_EPHEMERAL);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_assert_int_eq(driver_status(&d).outstanding, 0);
}

/* "closeSession requests should be able to outlive the session in order to clean-up state." */
TEST(the_end_of_a_session_outlives_its_connection)
{
    fill();
    ask_raw(&d, 1, 1, OP_CLOSE_SESSION, SLICE_NULL);
    driver_down(&d, LINK_CLIENT, 1, REASON_CLOSED);
    driver_persist(&d);
    driver_persist(&d);
    ck_assert_int_eq(driver_status(&d).sessions, 2);
    ck_assert_int_eq(counted()->stale_requests_dropped, 0);
}

/* "staleLatencyCheck: if the request latency is higher than session timeout": its connection is closed. */
TEST(what_waits_longer_than_its_session_may_is_dropped)
{
    d.config.requests.stale_latency = true;
    d.config.requests.stale_connection = false;
    fill();
    driver_time(&d, 5000 * MS);
    ask_create(&d, 1, 1, "/c", "x", 0);
    driver_time(&d, 5000 * MS);
    ask_raw(&d, 1, XID_PING, OP_PING, SLICE_NULL);
    driver_links(&d);
    driver_time(&d, 5000 * MS - 1);
    ck_links(&d, "");
    driver_time(&d, 200 * MS);
    ck_links(&d, "close client 1");
    ck_assert_int_eq(counted()->stale_requests_dropped, 1);
}

/* "elapsedTime > throttledOpWaitTime": THROTTLEDOP, in the order of requests; never a ping, nor the end of a session.
 */
TEST(what_waited_too_long_is_refused)
{
    d.config.requests.op_wait_ms = 50;
    fill();
    ask_create(&d, 0, 3, "/c", "x", 0);
    ask_read(&d, 1, 1, OP_EXISTS, "/", false);
    ask_raw(&d, 1, XID_PING, OP_PING, SLICE_NULL);
    ask_raw(&d, 1, 2, OP_CLOSE_SESSION, SLICE_NULL);
    driver_time(&d, 51 * MS);
    ask_read(&d, 2, 1, OP_EXISTS, "/", false); /* it has not waited */
    driver_persist_some(&d, 1);
    ck_heard(&d, 0, "1 OK");
    ck_heard(&d, 1, ""); /* a rejected request keeps its place in the order of replies */
    driver_persist(&d);
    ck_heard(&d, 0, "2 OK, 3 THROTTLEDOP");
    ck_heard(&d, 1, "1 THROTTLEDOP, -2 OK");
    ck_heard(&d, 2, "1 OK");
    driver_persist(&d);
    ck_heard(&d, 1, "2 OK");
    ck_assert(!exists("/c"));
    ck_assert_int_eq(counted()->throttled_ops, 2);
}

TEST(the_end_of_service_forgets_who_waits)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 0);
    d.config.requests = (struct request_limits){.max = 1, .stall_ms = 100, .drop_stale = true};
    lead_active(&d);
    driver_up(&d, LINK_CLIENT, 0);
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    connect_request(&d, 1, 0, 10000, 0, NULL, 0); /* it waits */
    ck_assert_int_eq(driver_status(&d).outstanding, 1);
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_assert_int_eq(driver_status(&d).outstanding, 0);
    driver_time(&d, 1000 * MS);
    ck_assert_int_eq(counted()->request_throttle_wait_count, 1);
}

/* Thousands of waiting requests are admitted over several loop iterations. */
TEST(many_are_let_in_in_portions)
{
    enum { MANY = 900 };
    fill();
    for (int32_t i = 0; i < MANY; i++) ask_read(&d, 1, i + 1, OP_EXISTS, "/", false);
    driver_persist(&d);
    ck_assert_int_eq(d.u.deadline_us, d.now_us); /* the core continues immediately */
    int64_t before = counted()->request_throttle_queue_time_ms.count;
    ck_assert(before > 0 && before < MANY);
    driver_time(&d, 1);
    ck_assert_int_eq(counted()->request_throttle_queue_time_ms.count, MANY);
}

/* --- new sessions per time --- */

static struct rnd rnd = {1};

static bool asks(struct throttle *t, const struct session_limits *l, int64_t now_ms)
{
    return throttle_take(t, l, THROTTLE_GLOBAL, now_ms * MS, &rnd);
}

CASE("sessions", NULL, NULL)

/* "starts with an initial set of tokens"; "providing fillCount tokens every fillTime milliseconds, capping at
 * maxTokens". */
TEST(tokens_are_spent_and_come_back)
{
    struct session_limits l = {.tokens = 2, .fill_ms = 10, .fill_count = 1, .freeze_ms = -1};
    struct throttle t;
    throttle_begin(&t, &l, 0);
    ck_assert(asks(&t, &l, 0) && asks(&t, &l, 0) && !asks(&t, &l, 0));
    ck_assert_int_eq(throttle_deficit(&t, &l), 2);
    ck_assert(!asks(&t, &l, 10)); /* only after more than fillTime */
    ck_assert(asks(&t, &l, 11) && !asks(&t, &l, 11));
    ck_assert(asks(&t, &l, 500) && asks(&t, &l, 500) && !asks(&t, &l, 500));
}

/* "A maxTokens setting of zero disables throttling". */
TEST(no_tokens_are_no_limit)
{
    struct session_limits l = {.tokens = 0, .fill_ms = 1, .freeze_ms = -1};
    struct throttle t;
    throttle_begin(&t, &l, 0);
    for (int i = 0; i < 100; i++) ck_assert(asks(&t, &l, 0));
    ck_assert_int_eq(throttle_deficit(&t, &l), 0);
}

/* Empty: drop + dropIncrease, at most 1; deficit <= decreasePoint * maxTokens: drop - dropDecrease; every freezeTime.
 */
TEST(the_chance_to_be_refused_follows_the_tokens)
{
    struct session_limits l = {
        .tokens = 1, .fill_ms = 1000, .fill_count = 1, .freeze_ms = 10, .drop_increase = 0.6, .drop_decrease = 0.5};
    struct throttle t;
    throttle_begin(&t, &l, 0);
    ck_assert(asks(&t, &l, 0));
    ck_assert(!asks(&t, &l, 5) && t.drop == 0);
    asks(&t, &l, 11);
    ck_assert(t.drop == 0.6);
    asks(&t, &l, 12);
    ck_assert(t.drop == 0.6);
    asks(&t, &l, 22);
    ck_assert(t.drop == 1);
    l.drop_decrease = 0;
    ck_assert(!asks(&t, &l, 1010)); /* a token is available again, but the request is rejected at random */
    ck_assert_int_eq(throttle_deficit(&t, &l), 0);
    l.drop_decrease = 0.5;
    asks(&t, &l, 1021);
    ck_assert(t.drop == 0.5);
    asks(&t, &l, 2500); /* a token is available in both cases */
    ck_assert(t.drop == 0);
}

/* "the weights for a global session, a local session, and a renew session are 3, 1, 2": tokens are for global sessions.
 */
TEST(sessions_have_weights)
{
    struct session_limits l = {.tokens = 2,
                               .fill_ms = 1,
                               .fill_count = 1,
                               .freeze_ms = -1,
                               .weighted = true,
                               .weight_global = 3,
                               .weight_local = 1,
                               .weight_renewed = 2};
    struct throttle t;
    throttle_begin(&t, &l, 0);
    ck_assert(throttle_take(&t, &l, THROTTLE_GLOBAL, 0, &rnd));
    ck_assert(throttle_take(&t, &l, THROTTLE_RENEWED, 0, &rnd));
    ck_assert(!throttle_take(&t, &l, THROTTLE_RENEWED, 0, &rnd));
    ck_assert(throttle_take(&t, &l, THROTTLE_LOCAL, 0, &rnd));
    ck_assert_int_eq(throttle_deficit(&t, &l), 6);
    l.weight_global = l.weight_renewed = 1; /* "less than the local session weight. Use the local session weight." */
    l.weight_local = 4;
    throttle_begin(&t, &l, 0);
    ck_assert_int_eq(t.tokens, 8);
    throttle_take(&t, &l, THROTTLE_RENEWED, 0, &rnd);
    ck_assert_int_eq(throttle_deficit(&t, &l), 4);
    l.weight_global = l.weight_renewed = l.weight_local = 0; /* "Invalid weight": the default */
    throttle_begin(&t, &l, 0);
    ck_assert_int_eq(t.tokens, 6);
    throttle_take(&t, &l, THROTTLE_RENEWED, 0, &rnd);
    ck_assert_int_eq(throttle_deficit(&t, &l), 2);
}

CASE("requests", setup, teardown)

/* ClientCnxnLimitException: closed, nothing is sent; connection_rejected. */
TEST(who_comes_too_soon_is_turned_away)
{
    d.holds_disk = false;
    d.config.asked = (struct session_limits){.tokens = 1, .fill_ms = 1000, .fill_count = 1, .freeze_ms = -1};
    driver_reboot(&d);
    driver_links(&d);
    ck_assert_int_ne(client_connects(&d, 0), 0);
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 1, 0, 10000, 0, NULL, 0);
    ck_assert(!connect_answer(&d, 1).came);
    ck_links(&d, "close client 1");
    ck_assert_int_eq(counted()->connection_rejected, 1);
    ck_assert_int_eq(counted()->connection_request_count, 1);
    ck_assert_int_eq(counted()->connection_token_deficit.max, 1);
    driver_time(&d, 1001 * MS);
    ck_assert_int_ne(client_connects(&d, 1), 0);
}

TEST(a_local_session_ends_after_its_connection)
{
    d.config.local_sessions = true;
    d.config.requests.drop_stale = false;
    int64_t session = client_connects(&d, 3);
    fill();
    ask_raw(&d, 3, 1, OP_DELETE, SLICE_OF("")); /* a malformed write and a read cost no zxid */
    ask_read(&d, 3, 2, OP_EXISTS, "/", false);
    ask_raw(&d, 3, 3, OP_CLOSE_SESSION, SLICE_NULL);
    driver_down(&d, LINK_CLIENT, 3, REASON_RESET);
    int64_t logged = driver_status(&d).logged;
    driver_persist(&d);
    ck_assert_int_eq(driver_status(&d).logged, logged);
    ck_assert_int_eq(counted()->stale_requests, 2);
    ck_assert_int_eq(counted()->request_throttle_queue_time_ms.count, 3);
    client_renews(&d, 3, session);
    struct connect_answer a = connect_answer(&d, 3);
    ck_assert(a.came && a.session == 0);
}

/* Each row: the type of a request, its wait in us with a limit of 10 ms, and its reply. */
static const struct {
    int32_t type;
    int64_t wait_us;
    const char *reply;
} waits[] = {
    {OP_WHO_AM_I, 10999, "1 OK"},
    {OP_WHO_AM_I, 11000, "1 THROTTLEDOP"},
    {OP_PING, 11000, "-2 OK"},
    {OP_CLOSE_SESSION, 11000, "1 OK"},
    {OP_CREATE_SESSION, 11000, "1 MARSHALLINGERROR"},
};

TEST_LOOP(only_ordinary_requests_can_wait_too_long, 0, sizeof waits / sizeof *waits)
{
    d.config.requests.op_wait_ms = 10;
    fill();
    ask_raw(&d, 1, 1, waits[_i].type, SLICE_NULL);
    driver_time(&d, waits[_i].wait_us);
    d.holds_disk = false;
    driver_persist(&d);
    ck_heard(&d, 1, waits[_i].reply);
}

TEST(a_waiting_request_of_an_ending_session_has_no_reply)
{
    struct core_client_status s;
    ask_create(&d, 0, 1, "/a", "x", 0);
    ask_create(&d, 0, 2, "/b", "x", 0);
    ask_read(&d, 1, 1, OP_EXISTS, "/", false);
    core_client_status(d.core, 1, &s);
    driver_step(&d, (struct event){.type = EV_EXPIRE, .id = s.session});
    driver_persist_some(&d, 1);
    ck_heard(&d, 1, "");
    ask_auth(&d, 1, "digest", "a:b");
    ck_heard(&d, 1, "-4 OK");
}

/* The limit applies to the requests in progress, and separately to those that wait. */
TEST_LOOP(a_client_with_requests_is_not_read_above_the_outstanding_limit, 0, 2)
{
    d.config.outstanding_max = 3;
    if (_i == 0) d.config.requests.max = 0;
    for (int32_t n = 1; n <= 4 + 2 * _i; n++) {
        ck_assert(core_accepts_input(d.core, LINK_CLIENT, 0));
        ask_create(&d, 0, n, "/a", "x", 0);
    }
    ck_assert(!core_accepts_input(d.core, LINK_CLIENT, 0) && core_accepts_input(d.core, LINK_CLIENT, 1));
}

TEST(the_chance_to_be_refused_falls_only_with_enough_tokens)
{
    const struct session_limits l = {
        .tokens = 4, .fill_ms = 1000, .freeze_ms = 1, .drop_decrease = 0.25, .decrease_ratio = 0.5};
    static const struct {
        int64_t tokens, now_ms;
        double before, after;
    } steps[] = {{1, 2, 0.5, 0.5}, {2, 3, 0.5, 0.5}, {2, 4, 0.5, 0.25}, {4, 6, 0.125, 0}};
    struct throttle t;
    throttle_begin(&t, &l, 0);
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        t.tokens = steps[i].tokens;
        t.drop = steps[i].before;
        asks(&t, &l, steps[i].now_ms);
        ck_assert_msg(t.drop == steps[i].after, "step %zu: %f", i, t.drop);
    }
}

UNIT("gate")
