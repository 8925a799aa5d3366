/* Tests of writes that a server forwards to its leader, and of those that it answers itself. Sources: client.md 11,
 * quorum.md 5 and 6; for a `check` outside a multi, FollowerRequestProcessor.java and PrepRequestProcessor.java (3.8.5,
 * 3.9.3). */
#include "request/core_private.h"
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"

static struct driver d;
static struct bytes body;

static const int32_t writes[] = {OP_CREATE,  OP_CREATE2, OP_CREATE_CONTAINER, OP_CREATE_TTL, OP_DELETE, OP_SET_DATA,
                                 OP_SET_ACL, OP_MULTI,   OP_RECONFIG};
enum { WRITES = sizeof writes / sizeof *writes };

static void teardown(void)
{
    driver_free(&d);
    bytes_free(&body);
}

/* Lets server 1 follow 3. Client 0 has a session here. */
static void follow(void)
{
    driver_new(&d, 1, 3, 0);
    d.config.local_sessions = true;
    follow_active(&d, 1);
    ck_assert_int_ne(client_connects(&d, 0), 0);
    driver_forget(&d);
}

/* Lets server 3 lead 2. Client 0 has a session here. */
static void lead(void)
{
    driver_new(&d, 3, 3, 0);
    d.config.local_sessions = true;
    lead_active(&d);
    ck_assert_int_ne(client_connects(&d, 0), 0);
    driver_forget(&d);
}

/* Returns a valid body for this type. */
static struct slice body_of(int32_t type)
{
    struct slice path = SLICE_OF("/a"), data = SLICE_OF("x");
    bytes_clear(&body);
    switch (type) {
    case OP_CREATE_TTL:
        create_ttl_request_put(&body, &(struct create_ttl_request){path, data, ACL_WORLD_ALL, MODE_TTL, 1000});
        break;
    case OP_DELETE: delete_request_put(&body, &(struct delete_request){path, -1}); break;
    case OP_SET_DATA: set_data_request_put(&body, &(struct set_data_request){path, data, -1}); break;
    case OP_SET_ACL: set_acl_request_put(&body, &(struct set_acl_request){path, ACL_WORLD_ALL, -1}); break;
    case OP_MULTI:
        multi_delete(&body, "/a", -1);
        multi_header_put(&body, &(struct multi_header){-1, true, -1});
        break;
    case OP_RECONFIG:
        for (int i = 0; i < 3; i++) jute_put_string(&body, SLICE_NULL);
        bytes_i64(&body, -1);
        break;
    default: create_request_put(&body, &(struct create_request){path, data, ACL_WORLD_ALL, 0}); break;
    }
    return bytes_slice(&body);
}

/* Returns the opcode of the next request to the leader, which must have this body, or 0 if there is none. */
static int32_t passed_on(struct slice want)
{
    struct slice piece;
    struct quorum_packet q;
    if (!driver_take(&d, LINK_LEADER, 3, &piece)) return 0;
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q));
    ck_assert_int_eq(q.type, PKT_REQUEST);
    c = cursor_slice(q.data);
    cursor_i64(&c);
    cursor_i32(&c);
    int32_t type = cursor_i32(&c);
    ck_assert(slice_equal(slice_of(c.p, cursor_left(&c)), want));
    return type;
}

CASE("write", NULL, teardown)

TEST(a_learner_passes_on_what_can_be_read)
{
    follow();
    for (int i = 0; i < WRITES; i++) {
        struct slice sound = body_of(writes[i]);
        ask_raw(&d, 0, 7, writes[i], sound);
        ck_assert_int_eq(passed_on(sound), writes[i]);
    }
    ck_heard(&d, 0, "");
}

/* The expiry of a session has the cxid 0. */
TEST(an_expiry_does_not_answer_a_write_with_the_xid_0)
{
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    int64_t session = follower_has_client(&d, 0);
    ask_create(&d, 0, 0, "/a", "", 0);
    driver_forget(&d);

    struct txn_header h = {session, 0, driver_status(&d).zxid + 1, 1, OP_CLOSE_SESSION};
    leader_proposes(&d, h, SLICE_OF(""));
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, h.zxid);
    ck_heard(&d, 0, "");
    ck_links(&d, "close client 0");
}

/* Apache's leader does not parse requests from a learner again, so the learner must reject invalid ones. */
TEST(a_learner_answers_what_cannot_be_read)
{
    follow();
    for (int i = 0; i < WRITES; i++) {
        struct slice sound = body_of(writes[i]);
        for (int32_t len = 0; len < sound.len; len++) {
            ask_raw(&d, 0, 7, writes[i], slice_of(sound.p, (size_t)len));
            ck_heard(&d, 0, "7 MARSHALLINGERROR");
        }
        ask_raw(&d, 0, 8, writes[i], SLICE_OF("\x7f\xff\xff\xff"));
        ck_heard(&d, 0, "8 MARSHALLINGERROR");
    }
    ask_raw(&d, 0, 9, OP_SYNC, SLICE_OF("?"));
    ask_raw(&d, 0, 10, OP_CREATE_SESSION, SLICE_OF("?"));
    ck_heard(&d, 0, "9 MARSHALLINGERROR, 10 MARSHALLINGERROR");
    ck_assert_int_eq(passed_on(SLICE_NULL), 0);
    ck_links(&d, "");
}

TEST(a_leader_answers_what_cannot_be_read)
{
    lead();
    for (int i = 0; i < WRITES; i++) {
        if (writes[i] == OP_RECONFIG) continue; /* it is rejected before it is parsed */
        ask_raw(&d, 0, 7, writes[i], slice_of(body_of(writes[i]).p, 3));
        learner_acks(&d, 2, driver_status(&d).logged);
        ck_heard(&d, 0, "7 MARSHALLINGERROR");
    }
    ck_links(&d, "");
}

/* These requests are valid but must not be forwarded, because members could not apply the transactions that Apache's
 * leader creates from them. */
TEST(a_learner_refuses_what_would_end_members)
{
    follow();
    create_ttl_request_put(&body, &(struct create_ttl_request){SLICE_OF("/a"), SLICE_OF(""), ACL_WORLD_ALL, 0, -1});
    ask_raw(&d, 0, 1, OP_CREATE_TTL, bytes_slice(&body));
    ck_heard(&d, 0, "1 BADARGUMENTS");
    bytes_clear(&body);
    multi_delete(&body, "/a", -1);
    multi_header_put(&body, &(struct multi_header){OP_DELETE, false, -1});
    delete_request_put(&body, &(struct delete_request){SLICE_NULL, -1});
    ask_multi(&d, 0, 3, &body);
    ck_heard(&d, 0, "3 MARSHALLINGERROR");
    bytes_clear(&body);
    multi_header_put(&body, &(struct multi_header){OP_PING, false, -1});
    ask_multi(&d, 0, 4, &body);
    ck_heard(&d, 0, "4 MARSHALLINGERROR");
    ck_assert_int_eq(passed_on(SLICE_NULL), 0);
}

TEST(a_refusal_keeps_its_place)
{
    follow();
    struct slice sound = body_of(OP_DELETE);
    ask_raw(&d, 0, 1, OP_DELETE, sound);
    ask_raw(&d, 0, 2, OP_SET_DATA, SLICE_OF("?"));
    ck_heard(&d, 0, "");
    ck_assert_int_eq(passed_on(sound), OP_DELETE);
    ck_assert_int_eq(passed_on(SLICE_NULL), 0);
}

/* "header{xid, zxid -1, err -6}, then the connection is closed", like for any unknown opcode. */
static void check_is_unknown(void)
{
    int64_t logged = driver_status(&d).logged;
    ask_check(&d, 0, 5, "/", -1);
    struct reply r = client_reply(&d, 0);
    ck_assert(r.came);
    ck_assert_int_eq(r.xid, 5);
    ck_assert_int_eq(r.err, ZK_UNIMPLEMENTED);
    ck_assert_int_eq(r.zxid, -1);
    ck_links(&d, "close client 0");
    ck_assert_int_eq(driver_status(&d).logged, logged);
}

TEST(a_check_alone_is_unknown_at_a_learner)
{
    follow();
    check_is_unknown();
    ck_assert_int_eq(passed_on(SLICE_NULL), 0);
}

TEST(a_check_alone_is_unknown_at_a_leader)
{
    lead();
    check_is_unknown();
}

/* Followers of 3.8.0 to 3.8.4 forward it and wait for its transaction. No member could read that, so an error
 * transaction replaces it. */
TEST(a_leader_answers_a_check_that_a_learner_passes_on)
{
    static const int32_t versions[] = {-1, 5}, errors[] = {0, ZK_BAD_VERSION};
    lead();
    for (int i = 0; i < 2; i++) {
        bytes_clear(&body);
        bytes_i64(&body, 0x0200000000000001);
        bytes_i32(&body, 7);
        bytes_i32(&body, OP_CHECK);
        check_request_put(&body, &(struct check_request){SLICE_OF("/"), versions[i]});
        hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, bytes_slice(&body));
        struct cursor c = cursor_slice(buf_slice(d.log[d.n_log - 1].record));
        struct txn_header h;
        ck_assert(txn_header_get(&c, &h));
        ck_assert_int_eq(h.type, OP_ERROR);
        ck_assert_int_eq(cursor_i32(&c), errors[i]);
    }
}

/* Each row: the flags and the time to live of a createTTL, and whether a learner passes it on. */
static const struct {
    int32_t flags;
    int64_t ttl;
    bool passed;
} ttls[] = {{-1, -1, true},
            {MODE_PERSISTENT, -1, false},
            {MODE_PERSISTENT, 0, true},
            {MODE_CONTAINER, -1, false},
            {MODE_TTL, -1, true}};

TEST_LOOP(a_learner_refuses_only_a_ttl_that_the_leader_would_accept, 0, sizeof ttls / sizeof *ttls)
{
    follow();
    bytes_clear(&body);
    create_ttl_request_put(
        &body, &(struct create_ttl_request){SLICE_OF("/a"), SLICE_OF(""), ACL_WORLD_ALL, ttls[_i].flags, ttls[_i].ttl});
    ask_raw(&d, 0, 1, OP_CREATE_TTL, bytes_slice(&body));
    ck_heard(&d, 0, ttls[_i].passed ? "" : "1 BADARGUMENTS");
}

UNIT("write")
