/* Tests of the order of requests: replies of a session are in the order of its requests, reads wait only for the writes
 * of their own session, and sync waits for the leader. Sources: semantics.md 13, client.md 1 and 9, quorum.md 6. */
#include "request/core_private.h"
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"

#include "tests/lib/unit.h"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

static void standalone(void)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    client_connects(&d, 0);
    client_connects(&d, 1);
}

/* "Per session FIFO: replies in request order; a read waits for the session's earlier writes to be applied." */
CASE("standalone", NULL, teardown)

/* FinalRequestProcessor.java: a request that ends with an error and a closed connection keeps its place in the
 * order. */
TEST(an_unknown_opcode_waits_its_turn)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    client_connects(&d, 0);
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/a", "", 0);
    ask_raw(&d, 0, 2, 10, SLICE_NULL);
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 UNIMPLEMENTED");
}

TEST(reads_behind_writes_are_answered_in_order)
{
    standalone();
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/a", "one", MODE_PERSISTENT);
    ask_read(&d, 0, 2, OP_GET_DATA, "/a", false);
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    ask_set(&d, 0, 3, "/a", "two", -1);
    ask_read(&d, 0, 4, OP_GET_DATA, "/a", false);
    ask_path(&d, 0, 5, OP_SYNC, "/a");
    ask_delete(&d, 0, 6, "/a", -1);
    ask_read(&d, 0, 7, OP_EXISTS, "/a", false);
    ck_heard(&d, 0, "");
    driver_persist_some(&d, 1);
    ck_heard(&d, 0, "1 OK, 2 OK, -2 OK");
    driver_persist_some(&d, 1);
    ck_heard(&d, 0, "3 OK, 4 OK, 5 OK");
    driver_persist_some(&d, 1);
    ck_heard(&d, 0, "6 OK, 7 NONODE");
}

/* A read sees the writes before it, and not those after it. */
TEST(a_read_sees_the_writes_before_it_alone)
{
    standalone();
    ask_create(&d, 0, 1, "/a", "0", MODE_PERSISTENT);
    ck_heard(&d, 0, "1 OK");
    d.holds_disk = true;
    for (int32_t i = 0; i < 5; i++) {
        char text[2] = {(char)('1' + i), 0};
        ask_set(&d, 0, 10 + i, "/a", text, -1);
        ask_read(&d, 0, 20 + i, OP_GET_DATA, "/a", false);
    }
    driver_persist(&d); /* all writes at the same time */
    for (int32_t i = 0; i < 5; i++) {
        char text[2] = {(char)('1' + i), 0};
        ck_assert_int_eq(client_reply(&d, 0).xid, 10 + i);
        struct reply r = client_reply(&d, 0);
        ck_assert_int_eq(r.xid, 20 + i);
        struct slice data;
        jute_get_string(&r.body, &data);
        ck_slice_eq(data, text);
    }
}

/* Requests before a closeSession get their normal replies, even if they are processed after the session has started to
 * close. */
TEST(what_waits_is_answered_before_close_session)
{
    standalone();
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/a", "", MODE_PERSISTENT);
    ask_read(&d, 0, 2, OP_EXISTS, "/a", false);
    ask_path(&d, 0, 3, OP_SYNC, "/a");
    ask_raw(&d, 0, 4, OP_CLOSE_SESSION, SLICE_NULL);
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 OK, 3 OK, 4 OK");
}

/* "Reads of other sessions are not blocked by them." */
TEST(other_sessions_do_not_wait)
{
    standalone();
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/a", "", MODE_PERSISTENT);
    ask_read(&d, 1, 1, OP_EXISTS, "/a", false);
    ck_heard(&d, 1, "1 NONODE"); /* the write is not applied yet */
    driver_persist(&d);
    ask_read(&d, 1, 2, OP_EXISTS, "/a", false);
    ck_heard(&d, 1, "2 OK");
}

/* Error replies are sent in the order of the requests as well. */
TEST(errors_keep_their_place)
{
    standalone();
    d.holds_disk = true;
    ask_delete(&d, 0, 1, "/none", -1);
    ask_read(&d, 0, 2, OP_GET_DATA, "/none", false);
    ask_raw(&d, 0, 3, OP_CREATE, SLICE_OF("?"));
    ask_raw(&d, 0, 4, OP_GET_DATA, SLICE_OF("?"));
    ask_create(&d, 0, 5, "/a", "", MODE_PERSISTENT);
    ck_heard(&d, 0, "");
    driver_persist(&d);
    ck_heard(&d, 0, "1 NONODE, 2 NONODE, 3 MARSHALLINGERROR, 4 MARSHALLINGERROR, 5 OK");
}

/* Requests after a closeSession get no reply: the connection is closed after the reply to closeSession. */
TEST(nothing_is_answered_behind_close_session)
{
    standalone();
    driver_links(&d);
    d.holds_disk = true;
    ask_raw(&d, 0, 1, OP_CLOSE_SESSION, SLICE_NULL);
    ask_read(&d, 0, 2, OP_EXISTS, "/", false);
    ask_create(&d, 0, 3, "/a", "", MODE_PERSISTENT);
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK");
    ck_links(&d, "close client 0");
    ck_assert_ptr_null(tree_find(zab_tree(core_zab(d.core)), SLICE_OF("/a"))); /* the session was closing */
}

/* A client may repeat an xid; each request gets its own reply. */
TEST(equal_xids_are_answered_one_by_one)
{
    standalone();
    d.holds_disk = true;
    for (int i = 0; i < 3; i++) ask_create(&d, 0, 7, "/n", "", MODE_PERSISTENT_SEQUENTIAL);
    driver_persist_some(&d, 1);
    ck_heard(&d, 0, "7 OK");
    driver_persist_some(&d, 2);
    ck_heard(&d, 0, "7 OK, 7 OK");
}

TEST(a_client_that_leaves_with_requests_waiting)
{
    standalone();
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/a", "", MODE_PERSISTENT);
    ask_read(&d, 0, 2, OP_EXISTS, "/a", true);
    ck_assert_int_eq(driver_status(&d).outstanding, 2);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    ck_assert_int_eq(driver_status(&d).outstanding, 0);
    driver_persist(&d);
    ck_assert_ptr_nonnull(tree_find(zab_tree(core_zab(d.core)), SLICE_OF("/a"))); /* it was proposed */
}

/* core.h: the server stops reading from a connection with too many waiting requests. */
TEST(a_queue_has_an_end)
{
    standalone();
    d.holds_disk = true;
    int32_t asked = 0;
    while (core_accepts_input(d.core, LINK_CLIENT, 0)) {
        ask_create(&d, 0, ++asked, "/n", "", MODE_PERSISTENT_SEQUENTIAL);
        ck_assert_int_le(asked, 5000);
    }
    ck_assert_int_eq(asked, 1000);
    ck_assert(core_accepts_input(d.core, LINK_CLIENT, 1)); /* other connections are still read */
    driver_persist(&d);
    ck_assert(core_accepts_input(d.core, LINK_CLIENT, 0));
}

/* Returns the frame of a read. It is valid until the next call. */
static struct slice read_frame(int32_t type, const char *path)
{
    static struct bytes frame;
    bytes_clear(&frame);
    request_header_put(&frame, &(struct request_header){1, type});
    if (type == OP_MULTI_READ) multi_header_put(&frame, &(struct multi_header){.type = OP_GET_CHILDREN});
    path_watch_request_put(&frame, &(struct path_watch_request){slice_str(path), false});
    return bytes_slice(&frame);
}

/* Sends reads while the core accepts them. Returns their number. */
static int32_t reads_accepted(int64_t client, int32_t type, const char *path)
{
    int32_t reads = 0;
    while (core_accepts_input(d.core, LINK_CLIENT, client) && !core_postpones(d.core, client, read_frame(type, path)))
        ask_read(&d, client, 2 + reads++, type, path, false);
    return reads;
}

/* The reads behind a write are answered in one step, and their replies are in memory together. */
TEST(few_large_reads_wait_behind_a_write)
{
    enum { LARGE = 500 * 1000 };
    static char data[LARGE + 1];
    memset(data, 'x', LARGE);
    standalone();
    d.holds_disk = true;

    ask_create(&d, 0, 1, "/large", data, 0);
    ck_assert_int_le(reads_accepted(0, OP_GET_DATA, "/large"), 10); /* the znode does not exist yet */
    driver_persist(&d);

    /* The limit applies to all clients together, but leaves room for small reads. */
    ask_create(&d, 0, 1, "/a", "", 0);
    ask_create(&d, 1, 1, "/b", "", 0);
    ck_assert_int_le(reads_accepted(0, OP_GET_DATA, "/large"), 10);
    ck_assert_int_eq(reads_accepted(1, OP_GET_DATA, "/large"), 0);
    ck_assert_int_ge(reads_accepted(1, OP_GET_DATA, "/a"), 50);

    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    ck_assert(!core_postpones(d.core, 1, read_frame(OP_GET_DATA, "/large")));
    driver_persist(&d);

    ask_create(&d, 1, 1, "/c", "", 0);
    ck_assert_int_eq(reads_accepted(1, OP_GET_DATA, "/a"), 999);
}

TEST(the_cost_of_a_read_follows_from_the_tree)
{
    static const struct {
        int32_t type;
        const char *path;
        bool is_expensive;
    } reads[] = {
        {OP_GET_CHILDREN, "/q", true},
        {OP_GET_CHILDREN2, "/q", true},
        {OP_MULTI_READ, "/q", true},
        {OP_GET_ALL_CHILDREN_NUMBER, "/q", true},
        {OP_GET_ALL_CHILDREN_NUMBER, "/q/n0000000000", false},
        {OP_GET_CHILDREN, "/q/n0000000000", false},
        {OP_GET_DATA, "/q", false},
        {OP_EXISTS, "/q", false},
        {OP_GET_EPHEMERALS, "/", false},
    };
    standalone();
    ask_create(&d, 1, 1, "/q", "", 0);
    for (int i = 0; i < 2000; i++) ask_create(&d, 1, 2 + i, "/q/n", "", MODE_EPHEMERAL_SEQUENTIAL);

    for (size_t i = 0; i < sizeof reads / sizeof reads[0]; i++) {
        int64_t cost = core_cost(d.core, 0, read_frame(reads[i].type, reads[i].path));
        ck_assert_msg((cost >= COST_EXPENSIVE) == reads[i].is_expensive, "read %zu", i);
    }
    ck_assert_int_ge(core_cost(d.core, 1, read_frame(OP_GET_EPHEMERALS, "/")), COST_EXPENSIVE);
}

/* --- on a follower --- */

/* Returns the next packet to the leader. Its data are valid until the next call. */
static struct quorum_packet to_leader(void)
{
    struct slice piece;
    struct quorum_packet q;
    ck_assert(driver_take(&d, LINK_LEADER, 3, &piece));
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q));
    return q;
}

/* Sends PROPOSAL and COMMIT for a transaction of this type with this body. */
static void leader_commits(int64_t zxid, int64_t session, int32_t cxid, int32_t type, struct bytes *body)
{
    struct bytes record = {0};
    struct txn_header h = {.session = session, .cxid = cxid, .zxid = zxid, .time = 1, .type = type};
    txn_header_put(&record, &h);
    bytes_put(&record, bytes_slice(body).p, bytes_waiting(body));
    hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, zxid, bytes_slice(&record));
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, zxid);
    bytes_free(&record);
    bytes_free(body);
}

/* Lets server 1 follow 3. Client 0 gets a session here, which the transaction 1:1 creates. */
static int64_t follow_with_client(void)
{
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    struct quorum_packet q = to_leader();
    ck_assert_int_eq(q.type, PKT_REQUEST);
    ck_assert_int_eq(q.data.len, 20); /* quorum.md 6: "createSession = int timeout (4 bytes)" */
    int64_t session = (int64_t)be64_get(q.data.p);
    ck_assert_int_eq((int32_t)be32_get(q.data.p + 8), 0);
    ck_assert_int_eq((int32_t)be32_get(q.data.p + 12), OP_CREATE_SESSION);
    ck_assert_int_eq((int32_t)be32_get(q.data.p + 16), 10000);
    ck_assert_int_eq(session >> 56, 1); /* our sid */
    struct bytes body = {0};
    bytes_i32(&body, 10000);
    leader_commits(Z(1, 1), session, 0, OP_CREATE_SESSION, &body);
    ck_assert_int_eq(connect_answer(&d, 0).session, session);
    driver_sent(&d, LINK_LEADER, 3);
    return session;
}

static void error_body(struct bytes *b, int32_t err)
{
    bytes_i32(b, err);
}

CASE("follower", NULL, teardown)

/* quorum.md 1: "REQUEST: long sessionId, int cxid, int opcode, request body; authinfo = client identities"; 6: "The txn
 * comes back with (clientId, cxid); the learner matches it against its oldest pending local write". */
TEST(a_followers_writes_go_through_the_leader)
{
    int64_t session = follow_with_client();
    ask_delete(&d, 0, 5, "/a", 3);
    struct quorum_packet q = to_leader();
    ck_assert_int_eq(q.type, PKT_REQUEST);
    ck_assert_int_eq(q.zxid, -1);
    struct cursor c = cursor_slice(q.data);
    ck_assert_int_eq(cursor_i64(&c), session);
    ck_assert_int_eq(cursor_i32(&c), 5);
    ck_assert_int_eq(cursor_i32(&c), OP_DELETE);
    struct delete_request r;
    ck_assert(delete_request_get(&c, &r));
    ck_slice_eq(r.path, "/a");
    ck_assert_int_eq(r.version, 3);
    ck_assert_int_eq(q.auth.count, 1); /* ip:127.0.0.1 */
    struct identity who;
    c = vector_elements(q.auth);
    jute_get_identity(&c, &who);
    ck_slice_eq(who.scheme, "ip");
    ck_slice_eq(who.id, "127.0.0.1");
    struct bytes body = {0};
    error_body(&body, ZK_NO_NODE);
    leader_commits(Z(1, 2), session, 5, OP_ERROR, &body);
    ck_heard(&d, 0, "5 NONODE");
}

/* On a follower, reads also wait for the writes of their own session. Transactions of other sessions complete no
 * request. */
TEST(a_followers_reads_wait_for_its_clients_writes)
{
    int64_t session = follow_with_client();
    ask_create(&d, 0, 5, "/a", "", MODE_PERSISTENT);
    ask_read(&d, 0, 6, OP_EXISTS, "/a", false);
    struct bytes body = {0};
    error_body(&body, ZK_NO_NODE);
    leader_commits(Z(1, 2), session + 1, 5, OP_ERROR, &body); /* another session with the same cxid */
    ck_heard(&d, 0, "");
    create_txn_put(&body, &(struct create_txn){SLICE_OF("/a"), SLICE_OF(""), ACL_WORLD_ALL, false, 1});
    leader_commits(Z(1, 3), session, 5, OP_CREATE, &body);
    ck_heard(&d, 0, "5 OK, 6 OK");
}

/* A transaction that the session requested through another server completes no request here. */
TEST(a_transaction_asked_elsewhere_answers_nothing_here)
{
    int64_t session = follow_with_client();
    ask_delete(&d, 0, 6, "/a", -1);
    struct bytes body = {0};
    error_body(&body, ZK_NO_NODE);
    leader_commits(Z(1, 2), session, 5, OP_ERROR, &body);
    ck_heard(&d, 0, "");
    error_body(&body, ZK_NO_AUTH);
    leader_commits(Z(1, 3), session, 6, OP_ERROR, &body);
    ck_heard(&d, 0, "6 NOAUTH");
}

/* 13: "sync: on a follower forwarded to the leader; the learner completes it in stream order, so later reads see
 * everything committed before." */
TEST(a_sync_at_a_follower_waits_for_the_leader)
{
    int64_t session = follow_with_client();
    ask_path(&d, 0, 5, OP_SYNC, "/a");
    ask_read(&d, 0, 6, OP_EXISTS, "/a", false);
    struct quorum_packet q = to_leader();
    ck_assert_int_eq((int32_t)be32_get(q.data.p + 12), OP_SYNC);
    ck_heard(&d, 0, "");
    struct bytes body = {0};
    create_txn_put(&body, &(struct create_txn){SLICE_OF("/a"), SLICE_OF(""), ACL_WORLD_ALL, false, 1});
    leader_commits(Z(1, 2), session + 1, 9, OP_CREATE, &body); /* of another client, before the SYNC */
    ck_heard(&d, 0, "");
    hear(&d, LINK_LEADER, 3, PKT_SYNC, 0);
    ck_heard(&d, 0, "5 OK, 6 OK");
}

/* A sync keeps its place between writes, in whatever order the answers arrive. */
TEST(a_sync_keeps_its_place_among_writes)
{
    int64_t session = follow_with_client();
    ask_delete(&d, 0, 5, "/a", -1);
    ask_path(&d, 0, 6, OP_SYNC, "/a");
    ask_delete(&d, 0, 7, "/a", -1);
    struct bytes body = {0};
    hear(&d, LINK_LEADER, 3, PKT_SYNC, 0); /* the leader had no other outstanding proposal */
    ck_heard(&d, 0, "");
    error_body(&body, ZK_NO_NODE);
    leader_commits(Z(1, 2), session, 5, OP_ERROR, &body);
    ck_heard(&d, 0, "5 NONODE, 6 OK");
    error_body(&body, ZK_NO_NODE);
    leader_commits(Z(1, 3), session, 7, OP_ERROR, &body);
    ck_heard(&d, 0, "7 NONODE");
}

/* "learner matches FIFO" (quorum.md 6), even if the client of the first sync has disconnected. */
TEST(syncs_are_matched_in_order)
{
    follow_with_client();
    uint8_t answer[9] = {0};
    for (int64_t client = 1; client <= 2; client++) { /* two more clients, with sessions that are renewed here */
        int64_t session = 0x0300000000000000 + client;
        uint8_t passwd[16];
        driver_up(&d, LINK_CLIENT, client);
        session_passwd(session, passwd);
        connect_request(&d, client, 0, 10000, session, passwd, 0);
        be64_put(answer, (uint64_t)session);
        answer[8] = 1;
        hear_data(&d, LINK_LEADER, 3, PKT_REVALIDATE, -1, slice_of(answer, 9));
        ck_assert_int_eq(connect_answer(&d, client).session, session);
    }
    ask_path(&d, 1, 5, OP_SYNC, "/");
    ask_path(&d, 2, 6, OP_SYNC, "/");
    ask_path(&d, 0, 7, OP_SYNC, "/");
    driver_down(&d, LINK_CLIENT, 1, REASON_RESET);
    hear(&d, LINK_LEADER, 3, PKT_SYNC, 0);
    ck_heard(&d, 2, "");
    hear(&d, LINK_LEADER, 3, PKT_SYNC, 0);
    ck_heard(&d, 2, "6 OK");
    ck_heard(&d, 0, "");
    hear(&d, LINK_LEADER, 3, PKT_SYNC, 0);
    ck_heard(&d, 0, "7 OK");
    hear(&d, LINK_LEADER, 3, PKT_SYNC, 0); /* an additional SYNC has no effect */
    ck_assert(driver_status(&d).service == SERVICE_FULL);
}

/* --- on the leader --- */

CASE("leader", NULL, teardown)

/* quorum.md 6: "leader answers SYNC right away or after the last outstanding proposal commits". */
TEST(the_leader_answers_a_sync_after_what_is_outstanding)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    uint8_t sync[16] = {0};
    sync[15] = OP_SYNC;
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, slice_of(sync, 16));
    ck_sent(&d, LINK_LEARNER, link_of(2), "SYNC 0:0");
    client_connects(&d, 0);
    client_connects(&d, 1);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, slice_of(sync, 16));
    ck_sent(&d, LINK_LEARNER, link_of(2), "PROPOSAL 1:1, PROPOSAL 1:2");
    learner_acks(&d, 2, Z(1, 1));
    ck_sent(&d, LINK_LEARNER, link_of(2), "COMMIT 1:1");
    learner_acks(&d, 2, Z(1, 2));
    ck_sent(&d, LINK_LEARNER, link_of(2), "COMMIT 1:2, SYNC 0:0");
}

/* Requests of learners and of the leader's own clients are processed in the order of their arrival. */
TEST(requests_of_learners_and_clients_are_one_order)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    client_connects(&d, 0);
    struct bytes req = {0};
    bytes_i64(&req, 0x0200000000000001);
    bytes_i32(&req, 0);
    bytes_i32(&req, OP_CREATE_SESSION);
    bytes_i32(&req, 8000);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, bytes_slice(&req));
    client_connects(&d, 1);
    ck_sent(&d, LINK_LEARNER, link_of(2), "PROPOSAL 1:1, PROPOSAL 1:2, PROPOSAL 1:3");
    learner_acks(&d, 2, Z(1, 3));
    ck_assert_int_eq(tree_session_timeout(zab_tree(core_zab(d.core)), 0x0200000000000001), 8000);
    ck_assert_int_eq(driver_status(&d).sessions, 3);
    bytes_free(&req);
}

CASE("follower", NULL, teardown)

/* 7: "Learner answers each PING with sessions it touched since the last ping; then the table restarts empty. The leader
 * extends those sessions." */
TEST(touches_travel_with_pings)
{
    int64_t session = follow_with_client();
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    ask_read(&d, 0, 5, OP_EXISTS, "/", false);
    hear(&d, LINK_LEADER, 3, PKT_PING, Z(1, 1));
    struct quorum_packet q = to_leader();
    ck_assert_int_eq(q.type, PKT_PING);
    ck_assert_int_eq(q.data.len, 12); /* each session is sent once */
    ck_assert_int_eq((int64_t)be64_get(q.data.p), session);
    ck_assert_int_eq((int32_t)be32_get(q.data.p + 8), 10000);
    hear(&d, LINK_LEADER, 3, PKT_PING, Z(1, 1));
    ck_assert_int_eq(to_leader().data.len, 0);
}

TEST(a_touch_outlives_its_connection)
{
    int64_t session = follow_with_client();
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);
    hear(&d, LINK_LEADER, 3, PKT_PING, Z(1, 1));
    struct quorum_packet q = to_leader();
    ck_assert_int_eq(q.data.len, 12);
    ck_assert_int_eq((int64_t)be64_get(q.data.p), session);
}

CASE("leader", NULL, teardown)

TEST(the_leader_extends_what_learners_touched)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    struct bytes req = {0};
    int64_t session = 0x0200000000000001;
    bytes_i64(&req, session);
    bytes_i32(&req, 0);
    bytes_i32(&req, OP_CREATE_SESSION);
    bytes_i32(&req, 8000);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, bytes_slice(&req));
    learner_acks(&d, 2, Z(1, 1));
    uint8_t table[12];
    be64_put(table, (uint64_t)session);
    be32_put(table + 8, 8000);
    for (int i = 0; i < 30; i++) {
        driver_time(&d, DRIVER_TICK_US);
        hear_data(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 1), slice_of(table, 12));
    }
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 1));
    for (int i = 0; i < 10; i++) {
        driver_time(&d, DRIVER_TICK_US);
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 1));
    }
    ck_assert_int_eq(driver_status(&d).logged, Z(1, 2)); /* closeSession */
    bytes_free(&req);
}

static void learner_asks(int64_t session, int32_t cxid, int32_t type, const struct bytes *body)
{
    struct bytes req = {0};
    bytes_i64(&req, session);
    bytes_i32(&req, cxid);
    bytes_i32(&req, type);
    bytes_put(&req, body->data, body->len);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, bytes_slice(&req));
    bytes_free(&req);
}

static bool learner_creates(int64_t session, const char *path)
{
    struct bytes body = {0};
    create_request_put(&body, &(struct create_request){slice_str(path), SLICE_OF(""), ACL_WORLD_ALL, MODE_PERSISTENT});
    learner_asks(session, 7, OP_CREATE, &body);
    learner_acks(&d, 2, driver_status(&d).logged);
    bytes_free(&body);
    return tree_find(zab_tree(core_zab(d.core)), slice_str(path)) != NULL;
}

/* With local sessions, a leader accepts writes of unknown sessions. But a late request of a closed global session must
 * not be accepted as that of a local session, because the session may have sent later requests through another
 * server. */
TEST(what_comes_after_a_sessions_end_is_not_a_local_sessions)
{
    driver_new(&d, 3, 3, 0);
    d.config.local_sessions = true;
    lead_active(&d);
    int64_t ends = 0x0200000000000001, local = 0x0200000000000002;
    struct bytes timeout = {0}, none = {0};
    bytes_i32(&timeout, 8000);
    learner_asks(ends, 0, OP_CREATE_SESSION, &timeout);
    ck_assert(learner_creates(ends, "/a"));
    learner_asks(ends, 8, OP_CLOSE_SESSION, &none);
    ck_assert(!learner_creates(ends, "/b"));
    ck_assert(learner_creates(local, "/c"));
    for (int i = 0; i < 20; i++) { /* the learner has not answered any newer ping */
        driver_time(&d, DRIVER_TICK_US);
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 1));
    }
    ck_assert(!learner_creates(ends, "/d"));
    for (int i = 0; i < 2; i++) {
        ck_assert(!learner_creates(ends, "/d"));
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, driver_status(&d).logged);
        driver_time(&d, DRIVER_TICK_US);
    }
    ck_assert(learner_creates(ends, "/d")); /* closed sessions are not remembered permanently */
    bytes_free(&timeout);
}

static bool hears_of_renewal(int64_t session)
{
    struct slice piece;
    bool heard = false;
    while (driver_take(&d, LINK_LEARNER, link_of(2), &piece)) {
        struct cursor c = cursor_slice(piece);
        struct quorum_packet q;
        ck_assert(quorum_packet_get(&c, &q));
        heard |= q.type == PKT_REVALIDATE && (int64_t)be64_get(q.data.p) == session && q.data.p[8] == 1;
    }
    return heard;
}

/* "All requests from a given client are executed in the order that they were sent by the client" (Hunt et al., USENIX
 * 2010): writes from before a reconnection must not be executed after its later reads. */
TEST(a_session_is_renewed_behind_what_it_wrote)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    int64_t session = 0x0200000000000001;
    struct bytes b = {0};
    bytes_i32(&b, 8000);
    learner_asks(session, 0, OP_CREATE_SESSION, &b);
    learner_acks(&d, 2, Z(1, 1));
    uint8_t renewal[12], passwd[PASSWD_LEN];
    be64_put(renewal, (uint64_t)session);
    be32_put(renewal + 8, 8000);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1, slice_of(renewal, 12));
    ck_assert(hears_of_renewal(session)); /* no request is in progress */
    bytes_clear(&b);
    create_request_put(&b, &(struct create_request){SLICE_OF("/a"), SLICE_OF(""), ACL_WORLD_ALL, MODE_PERSISTENT});
    learner_asks(session, 7, OP_CREATE, &b);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1, slice_of(renewal, 12));
    ck_assert(!hears_of_renewal(session));
    session_passwd(session, passwd);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 8000, session, passwd, 0);
    ck_assert(!connect_answer(&d, 0).came);
    learner_acks(&d, 2, Z(1, 2));
    ck_assert(hears_of_renewal(session));
    ck_assert_int_eq(connect_answer(&d, 0).session, session);
    ask_read(&d, 0, 8, OP_EXISTS, "/a", false);
    ck_heard(&d, 0, "8 OK");
    bytes_free(&b);
}

/* The writes of a local session are complete before it closes, so its closeSession waits in the queue. */
TEST(a_local_session_does_not_write_after_its_close_request)
{
    driver_new(&d, 3, 3, 0);
    d.config.local_sessions = true;
    lead_active(&d);
    client_connects(&d, 0);
    ask_create(&d, 0, 1, "/before", "", MODE_PERSISTENT);
    ask_raw(&d, 0, 2, OP_CLOSE_SESSION, SLICE_NULL);
    ask_create(&d, 0, 3, "/after", "", MODE_PERSISTENT);
    learner_acks(&d, 2, driver_status(&d).logged);
    ck_heard(&d, 0, "1 OK, 2 OK");
    ck_assert_ptr_null(tree_find(zab_tree(core_zab(d.core)), SLICE_OF("/after")));
}

/* Some clients number their requests from 0. The error of such a request looks like that of a refused upgrade. */
TEST(a_failed_request_with_number_0_leaves_no_ephemeral_behind)
{
    struct bytes body = {0};
    create_request_put(&body, &(struct create_request){SLICE_OF("/c"), SLICE_OF(""), ACL_WORLD_ALL, MODE_EPHEMERAL});
    driver_new(&d, 3, 3, 0);
    d.config.local_sessions = d.config.local_sessions_upgrade = true;
    lead_active(&d);
    int64_t session = client_connects(&d, 0);
    ask_raw(&d, 0, 0, OP_CREATE_CONTAINER, bytes_slice(&body));
    ask_create(&d, 0, 1, "/lock", "", MODE_EPHEMERAL);
    learner_acks(&d, 2, driver_status(&d).logged);
    ck_heard(&d, 0, "0 SESSIONEXPIRED, 1 OK");

    driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);
    for (int tick = 0; tick < 30; tick++) {
        driver_time(&d, DRIVER_TICK_US);
        hear(&d, LINK_LEARNER, link_of(2), PKT_PING, Z(1, 1));
        learner_acks(&d, 2, driver_status(&d).logged);
    }
    ck_assert_int_lt(tree_session_timeout(zab_tree(core_zab(d.core)), session), 0);
    ck_assert_ptr_null(tree_find(zab_tree(core_zab(d.core)), SLICE_OF("/lock")));
    bytes_free(&body);
}

/* A local session can only be renewed on its own server, which has all its pending requests. */
TEST(a_local_session_is_renewed_behind_what_it_wrote)
{
    driver_new(&d, 3, 3, 0);
    d.config.local_sessions = true;
    lead_active(&d);
    int64_t session = client_connects(&d, 0);
    uint8_t passwd[PASSWD_LEN];
    session_passwd(session, passwd);
    for (int64_t client = 0; client < 2; client++) {
        ask_create(&d, client, 1, client == 0 ? "/a" : "/b", "", 0);
        ask_create(&d, client, 2, client == 0 ? "/c" : "/d", "", 0);
        driver_down(&d, LINK_CLIENT, client, REASON_CLOSED);
        driver_up(&d, LINK_CLIENT, client + 1);
        connect_request(&d, client + 1, 0, 8000, session, passwd, 0);
        ck_assert(!connect_answer(&d, client + 1).came);
        learner_acks(&d, 2, driver_status(&d).logged - 1);
        ck_assert(!connect_answer(&d, client + 1).came);
        learner_acks(&d, 2, driver_status(&d).logged);
        ck_assert_int_eq(connect_answer(&d, client + 1).session, session);
    }
    ask_read(&d, 2, 8, OP_EXISTS, "/d", false);
    ck_heard(&d, 2, "8 OK");
    driver_down(&d, LINK_CLIENT, 2, REASON_CLOSED);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 8000, session, passwd, 0);
    ck_assert_int_eq(connect_answer(&d, 0).session, session); /* no request is in progress */
}

/* --- a follower that serves the observers 4 and 5 --- */

static void observer_connects(int64_t sid, int32_t type)
{
    struct bytes info = {0};
    learner_info_put(&info, &(struct learner_info){sid, LEARNER_PROTOCOL_VERSION, 0});
    driver_step(&d,
                (struct event){.type = EV_LINK_UP, .kind = LINK_LEARNER, .id = link_of(sid), .at_observer_port = true});
    hear_data(&d, LINK_LEARNER, link_of(sid), type, Z(1, 0), bytes_slice(&info));
    bytes_free(&info);
}

static void host(void)
{
    driver_new(&d, 1, 3, 2);
    d.config.observer_masters = true;
    follow_active(&d, 1);
    for (int64_t sid = 4; sid <= 5; sid++) {
        observer_connects(sid, PKT_OBSERVERINFO);
        learner_acks_epoch(&d, sid, 1, 0);
        learner_acks(&d, sid, Z(1, 0));
    }
    driver_forget(&d);
}

static void commit_for(int64_t session, int32_t type)
{
    struct txn_header h = {session, 0, driver_status(&d).zxid + 1, 1, type};
    leader_proposes(&d, h, type == OP_CREATE_SESSION ? TIMEOUT_BODY : SLICE_OF(""));
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, h.zxid);
    driver_forget(&d);
}

/* Returns whether the follower passes a write of this observer to the leader. */
static bool passes(int64_t sid, int64_t session)
{
    driver_sent(&d, LINK_LEADER, 3);
    learner_forwards(&d, sid, session, 1, OP_SET_DATA, SET_BODY);
    return *driver_sent(&d, LINK_LEADER, 3) != '\0';
}

static void leader_confirms(int64_t session)
{
    uint8_t valid[9] = {[8] = 1};
    be64_put(valid, (uint64_t)session);
    hear_data(&d, LINK_LEADER, 3, PKT_REVALIDATE, -1, slice_of(valid, sizeof valid));
}

CASE("observers", host, teardown)

TEST(the_replies_to_renewals_may_overtake_each_other)
{
    learner_renews(&d, 4, 7);
    learner_renews(&d, 5, 8);
    driver_forget(&d);
    leader_confirms(8);
    ck_assert_str_ne(driver_sent(&d, LINK_LEARNER, link_of(5)), "");
    ck_sent(&d, LINK_LEARNER, link_of(4), "");
    leader_confirms(7);
    ck_assert_str_ne(driver_sent(&d, LINK_LEARNER, link_of(4)), "");
}

/* The first reply is for the follower's own client. If the observer got it, its client could write and move to another
 * server. The second renewal would then take the session back, and the leader would accept these writes too late. */
TEST(an_observer_does_not_get_the_reply_to_an_earlier_renewal)
{
    commit_for(7, OP_CREATE_SESSION);
    client_renews(&d, 0, 7);
    learner_renews(&d, 4, 7);
    driver_forget(&d);
    leader_confirms(7);
    ck_sent(&d, LINK_LEARNER, link_of(4), "");
    leader_confirms(7);
    ck_assert_str_ne(driver_sent(&d, LINK_LEARNER, link_of(4)), "");
}

/* In run 0, the session has just become global, and the follower has not applied that yet. */
TEST_LOOP(only_the_last_server_of_a_session_may_write, 0, 2)
{
    learner_forwards(&d, 4, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
    if (_i == 1) commit_for(7, OP_CREATE_SESSION);
    ck_assert(passes(4, 7) && !passes(5, 7));
    learner_renews(&d, 5, 7);
    ck_assert(!passes(4, 7) && passes(5, 7));
    client_renews(&d, 0, 7);
    ck_assert(!passes(4, 7) && !passes(5, 7));
    learner_renews(&d, 4, 7);
    ck_links(&d, "close client 0");
    ck_assert(passes(4, 7) && !passes(5, 7));
}

TEST(a_session_from_another_follower_has_one_owner_too)
{
    commit_for(7, OP_CREATE_SESSION);
    learner_renews(&d, 5, 7);
    ck_assert(!passes(4, 7) && passes(5, 7));
}

TEST(local_sessions_write_and_ended_ones_do_not)
{
    d.config.local_sessions = true;
    int64_t own = INT64_C(1) << 56;
    learner_renews(&d, 5, 7);
    ck_assert(passes(4, 7) && !passes(4, own));
    commit_for(own, OP_CREATE_SESSION);
    commit_for(7, OP_CREATE_SESSION);
    commit_for(7, OP_CLOSE_SESSION);
    ck_assert(!passes(4, 7) && passes(4, own));
}

/* The leader has reported the session as expired, and its observer has forwarded further writes behind the upgrade. */
TEST(a_local_session_whose_upgrade_was_refused_does_not_write)
{
    uint8_t error[4];
    be32_put(error, (uint32_t)ZK_SESSION_EXPIRED);
    d.config.local_sessions = true;
    ck_assert(passes(4, 7));
    leader_proposes(&d, (struct txn_header){7, 0, Z(1, 1), 1, OP_ERROR}, slice_of(error, sizeof error));
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(1, 1));
    ck_assert(!passes(4, 7) && passes(4, 8));
}

TEST(replies_go_to_the_server_that_asked)
{
    client_renews(&d, 0, 6);
    learner_renews(&d, 4, 7);
    learner_renews(&d, 5, 8);
    learner_forwards(&d, 5, 8, 1, OP_SYNC, SLICE_OF(""));
    hear(&d, LINK_LEARNER, link_of(4), PKT_REQUEST, -1); /* it is malformed */
    ck_sent(&d, LINK_LEADER, 3, "REVALIDATE -1, REVALIDATE -1, REVALIDATE -1, REQUEST -1");
    leader_confirms(6);
    ck_assert_int_eq(connect_answer(&d, 0).session, 6);
    leader_confirms(7);
    hear(&d, LINK_LEADER, 3, PKT_SYNC, 0);
    ck_sent(&d, LINK_LEARNER, link_of(4), "REVALIDATE -1 valid 1");
    ck_sent(&d, LINK_LEARNER, link_of(5), "SYNC 0:0");
}

TEST(observers_get_pings_and_their_touches_are_passed_on_at_once)
{
    driver_time(&d, DRIVER_TICK_US / 2 - 1);
    ck_sent(&d, LINK_LEARNER, link_of(4), "PING 0:0");
    hear_data(&d, LINK_LEARNER, link_of(4), PKT_PING, 0, SLICE_OF(""));
    ck_sent(&d, LINK_LEADER, 3, "");
    hear_data(&d, LINK_LEARNER, link_of(4), PKT_PING, 0, SLICE_OF("\0\0\0\0\0\0\0\7\0\0\0\1"));
    ck_sent(&d, LINK_LEADER, 3, "PING 0:0");
}

TEST(a_voter_is_not_served)
{
    observer_connects(2, PKT_FOLLOWERINFO);
    ck_links(&d, "close learner 12");
}

/* The observer has received the commit from another server. */
TEST(an_observer_that_is_ahead_waits_for_the_commit)
{
    driver_down(&d, LINK_LEARNER, link_of(4), REASON_RESET);
    observer_connects(4, PKT_OBSERVERINFO);
    learner_acks_epoch(&d, 4, 1, Z(1, 1));
    hear_record(&d, 3, PKT_PROPOSAL, Z(1, 1));
    ck_sent(&d, LINK_LEARNER, link_of(4), "LEADERINFO 1:0");
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(1, 1));
    ck_sent(&d, LINK_LEARNER, link_of(4), "DIFF 1:1, NEWLEADER 1:0");
    ck_sent(&d, LINK_LEARNER, link_of(5), "INFORM 1:1");
}

UNIT("order")
