/* Tests of the session handshake: formats of the connect request, new sessions, renewals and rejections. The quoted
 * rules are from client.md 4 (3.8.0) unless another source is given. */
#include <stdio.h>

#include "request/core_private.h"

#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"

static struct driver d;

static void setup(void)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
}

static void teardown(void)
{
    driver_free(&d);
}

static int64_t zxid(void)
{
    return driver_status(&d).zxid;
}

static struct connect_answer connects(int64_t client, int32_t timeout_ms, int64_t session, const uint8_t *passwd)
{
    driver_up(&d, LINK_CLIENT, client);
    connect_request(&d, client, 0, timeout_ms, session, passwd, 0);
    return connect_answer(&d, client);
}

/* --- new sessions --- */

CASE("new", setup, teardown)

/* 8a: "allocate id, run a createSession transaction (zxid consumed), reply after commit". */
TEST(a_new_session_is_a_transaction)
{
    d.holds_disk = true;
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    ck_disk(&d, "append 0:1");
    ck_assert(!connect_answer(&d, 0).came);
    ck_assert_int_eq(driver_status(&d).sessions, 0);
    driver_persist(&d);
    struct connect_answer a = connect_answer(&d, 0);
    ck_assert(a.came);
    ck_assert_int_eq(a.timeout_ms, 10000);
    ck_assert_int_eq(driver_status(&d).sessions, 1);
    uint8_t passwd[PASSWD_LEN];
    session_passwd(a.session, passwd);
    ck_assert_mem_eq(a.passwd, passwd, PASSWD_LEN);
}

/* "nextId = ((elapsed_ms << 24) >>> 8) | (serverId << 56), then incremented by one per session"; "standalone uses 1".
 */
TEST(session_ids)
{
    int64_t first = connects(0, 10000, 0, NULL).session;
    ck_assert_int_eq(first, (int64_t)(1000000ull << 16 | 1ull << 56));
    ck_assert_int_eq(connects(1, 10000, 0, NULL).session, first + 1);
    ck_assert_int_eq(connects(2, 10000, 0, NULL).session, first + 2);
}

/* The clock of session ids starts again with the machine, so it can repeat a time. */
TEST(the_id_of_an_open_session_is_not_assigned_again)
{
    int64_t open = connects(0, 10000, 0, NULL).session;
    driver_reboot(&d);
    ck_assert_int_eq(connects(1, 10000, 0, NULL).session, open + 1);
}

/* "timeout = clamp(requested, minSessionTimeout, maxSessionTimeout)": 2000 and 20000 here. */
TEST(timeouts_are_clamped)
{
    static const int32_t asked[] = {0, -5, INT32_MIN, 1999, 2000, 2001, 20000, 20001, INT32_MAX};
    static const int32_t given[] = {2000, 2000, 2000, 2000, 2000, 2001, 20000, 20000, 20000};
    for (size_t i = 0; i < sizeof asked / sizeof *asked; i++) {
        struct connect_answer a = connects((int64_t)i, asked[i], 0, NULL);
        ck_assert_int_eq(a.timeout_ms, given[i]);
        ck_assert_int_eq(tree_session_timeout(zab_tree(core_zab(d.core)), a.session), given[i]);
    }
}

/* "boolean readOnly: only present if the request carried its readOnly byte"; true only of a read-only server. */
TEST(the_readonly_byte_is_answered_when_it_was_sent)
{
    for (int readonly = -1; readonly <= 1; readonly++) {
        driver_up(&d, LINK_CLIENT, 0);
        connect_request(&d, 0, 0, 10000, 0, NULL, readonly);
        struct slice frame;
        ck_assert(driver_take(&d, LINK_CLIENT, 0, &frame));
        ck_assert_int_eq(frame.len, readonly < 0 ? 36 : 37); /* 0x24 or 0x25 */
        if (readonly >= 0) ck_assert_uint_eq(frame.p[36], 0);
        driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);
    }
}

/* "int protocolVersion (0; value ignored)"; a new session accepts a null or invalid password. */
TEST(the_protocol_version_and_a_needless_password_are_ignored)
{
    struct bytes b = {0};
    connect_request_put(&b, &(struct connect_request){77, 0, 10000, 0, SLICE_NULL});
    driver_up(&d, LINK_CLIENT, 0);
    driver_frame(&d, LINK_CLIENT, 0, bytes_slice(&b));
    ck_assert_int_ne(connect_answer(&d, 0).session, 0);
    bytes_free(&b);
}

/* --- rejections without a reply --- */

static void closed_silently(int64_t client)
{
    char expected[32];
    snprintf(expected, sizeof expected, "close client %lld", (long long)client);
    ck_links(&d, expected);
    ck_assert(!connect_answer(&d, client).came);
}

CASE("refused", setup, teardown)

/* "Parse; short body -> close"; 11: "ordinary request as first frame: parsed as ConnectRequest: usually short ->
 * close". */
TEST(short_requests_are_refused)
{
    struct bytes b = {0};
    connect_request_put(&b, &(struct connect_request){0, 0, 10000, 0, SLICE_OF("0123456789abcdef")});
    for (int32_t n = 0; n < 44; n++) {
        driver_up(&d, LINK_CLIENT, 0);
        driver_frame(&d, LINK_CLIENT, 0, slice_of(b.data, (size_t)n));
        closed_silently(0);
    }
    ck_assert_int_eq(zxid(), 0);
    bytes_free(&b);
}

TEST(a_request_before_connect_is_refused)
{
    driver_up(&d, LINK_CLIENT, 0);
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    closed_silently(0);
}

/* "lastZxidSeen > server's lastProcessedZxid -> close. Applies also to sessionId 0." */
TEST(a_client_that_has_seen_more_is_refused)
{
    connects(0, 10000, 0, NULL);
    int64_t now = zxid();
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 1, now + 1, 10000, 0, NULL, 0);
    closed_silently(1);
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 1, now, 10000, 0, NULL, 0);
    ck_assert_int_ne(connect_answer(&d, 1).session, 0);
}

/* Replies show clients a zxid of the new epoch even before its first transaction. No client may be rejected for
 * that. */
TEST(an_epoch_without_transactions_counts_as_seen)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    ck_assert_int_eq(zxid(), Z(1, 0));
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, Z(1, 0), 10000, 0, NULL, 0);
    ck_links(&d, "");
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 1, Z(1, 1), 10000, 0, NULL, 0);
    ck_links(&d, "close client 1");
}

/* 1: "Server not serving (LOOKING, starting, shutting down) -> close". */
TEST(a_server_that_looks_refuses)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    driver_boot(&d, -1, -1);
    driver_links(&d);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    closed_silently(0);
}

/* 7: "Stop reading from this connection until step 8 finishes". */
TEST(no_frame_is_wanted_while_connecting)
{
    d.holds_disk = true;
    driver_up(&d, LINK_CLIENT, 0);
    ck_assert(core_accepts_input(d.core, LINK_CLIENT, 0));
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    ck_assert(!core_accepts_input(d.core, LINK_CLIENT, 0));
    driver_persist(&d);
    ck_assert(core_accepts_input(d.core, LINK_CLIENT, 0));
    ck_assert(!core_accepts_input(d.core, LINK_CLIENT, 7)); /* there is no such client */
}

/* If a client disconnects while its session is being created, the session exists afterwards, and no reply is sent. */
TEST(a_client_that_leaves_while_connecting)
{
    d.holds_disk = true;
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    driver_up(&d, LINK_CLIENT, 0); /* another client with the same id */
    driver_persist(&d);
    ck_assert(!connect_answer(&d, 0).came);
    ck_assert_int_eq(driver_status(&d).sessions, 1);
    d.holds_disk = false;
    driver_time(&d, 12 * DRIVER_TICK_US);
    ck_assert_int_eq(driver_status(&d).sessions, 0);
}

/* --- renewals --- */

static void ck_expired(struct connect_answer a)
{
    static const uint8_t zeros[PASSWD_LEN];
    ck_assert(a.came && a.has_readonly);
    ck_assert_int_eq(a.timeout_ms, 0);
    ck_assert_int_eq(a.session, 0);
    ck_assert_mem_eq(a.passwd, zeros, PASSWD_LEN);
}

CASE("renewed", setup, teardown)

/* 8b: "valid reply with the newly negotiated timeout"; "A renewal consumes no zxid and does not change the timeout
 * stored". */
TEST(a_session_is_renewed)
{
    struct connect_answer a = connects(0, 10000, 0, NULL);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    int64_t before = zxid();
    struct connect_answer again = connects(1, 15000, a.session, a.passwd);
    ck_assert_int_eq(again.session, a.session);
    ck_assert_int_eq(again.timeout_ms, 15000);
    ck_assert_mem_eq(again.passwd, a.passwd, PASSWD_LEN);
    ck_assert_int_eq(zxid(), before);
    ck_assert_int_eq(tree_session_timeout(zab_tree(core_zab(d.core)), a.session), 10000);
    driver_time(&d, 14 * DRIVER_TICK_US);
    ck_assert_int_eq(driver_status(&d).sessions, 1);
    ask_create(&d, 1, 1, "/a", "", MODE_EPHEMERAL);
    ck_heard(&d, 1, "1 OK");
}

/* "wrong -> expired reply"; "Expired reply = ConnectResponse{0, 0, 0, 16 x 00} followed by close". */
TEST(a_wrong_password_is_answered_as_expired)
{
    struct connect_answer a = connects(0, 10000, 0, NULL);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    for (int i = 0; i < PASSWD_LEN; i++) {
        a.passwd[i] ^= 1;
        driver_links(&d);
        ck_expired(connects(1, 10000, a.session, a.passwd));
        ck_links(&d, "close client 1");
        a.passwd[i] ^= 1;
    }
    ck_assert_int_eq(connects(1, 10000, a.session, a.passwd).session, a.session); /* the session lives */
}

TEST(a_password_of_another_length_is_wrong)
{
    struct connect_answer a = connects(0, 10000, 0, NULL);
    uint8_t longer[17] = {0};
    memcpy(longer, a.passwd, 16);
    const struct slice wrong[] = {SLICE_NULL, SLICE_OF(""), slice_of(longer, 15), slice_of(longer, 17)};
    for (size_t i = 0; i < 4; i++) {
        struct bytes b = {0};
        connect_request_put(&b, &(struct connect_request){0, 0, 10000, a.session, wrong[i]});
        bytes_u8(&b, 0);
        driver_up(&d, LINK_CLIENT, 1);
        driver_frame(&d, LINK_CLIENT, 1, bytes_slice(&b));
        ck_expired(connect_answer(&d, 1));
        bytes_free(&b);
    }
}

/* "... or expired reply when unknown/closing". */
TEST(an_unknown_session_is_expired)
{
    uint8_t passwd[PASSWD_LEN];
    session_passwd(0x123456, passwd);
    ck_expired(connects(0, 10000, 0x123456, passwd));
    ck_assert_int_eq(driver_status(&d).sessions, 0);
}

/* check_weak.c tests that the refusal waits without this behaviour. */
TEST(a_closing_session_is_expired)
{
    d.config.weak = 1u << WEAK_EARLY_EXPIRY;
    struct connect_answer a = connects(0, 10000, 0, NULL);
    d.holds_disk = true;
    ask_raw(&d, 0, 1, OP_CLOSE_SESSION, SLICE_NULL);
    ck_expired(connects(1, 10000, a.session, a.passwd));
}

TEST(an_expired_session_stays_expired)
{
    struct connect_answer a = connects(0, 2000, 0, NULL);
    driver_time(&d, 4 * DRIVER_TICK_US);
    ck_expired(connects(1, 10000, a.session, a.passwd));
}

/* "close any other connection of that session on this server". */
TEST(a_renewal_closes_the_older_connection)
{
    struct connect_answer a = connects(0, 10000, 0, NULL);
    ask_read(&d, 0, 1, OP_GET_DATA, "/", true);
    driver_links(&d);
    ck_assert_int_eq(connects(1, 10000, a.session, a.passwd).session, a.session);
    ck_links(&d, "close client 0");
    ask_create(&d, 1, 2, "/x", "", MODE_EPHEMERAL); /* the new connection works, and the old watches are gone */
    ck_heard(&d, 1, "2 OK");
    ck_heard(&d, 0, "1 OK");
    driver_down(&d, LINK_CLIENT, 1, REASON_RESET);
    ck_assert_int_eq(driver_status(&d).sessions, 1);
}

TEST(what_the_older_connection_asked_is_not_answered_on_the_new_one)
{
    struct connect_answer a = connects(0, 10000, 0, NULL);
    d.holds_disk = true;
    ask_create(&d, 0, 41, "/x", "", MODE_PERSISTENT);
    ck_assert(!connects(1, 10000, a.session, a.passwd).came); /* no reply before /x exists */
    driver_persist(&d);
    ck_assert_int_eq(connect_answer(&d, 1).session, a.session);
    ask_create(&d, 1, 42, "/y", "", MODE_PERSISTENT);
    driver_persist(&d);
    ck_heard(&d, 1, "42 OK");
    ck_heard(&d, 0, "");
}

/* quorum.md 8: "password checked locally, then REVALIDATE(sessionId, timeout) to the leader"; the answer decides. */
TEST(a_follower_asks_the_leader)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    int64_t session = 0x0300000000000007;
    uint8_t passwd[PASSWD_LEN];
    session_passwd(session, passwd);
    for (int valid = 0; valid <= 1; valid++) {
        driver_up(&d, LINK_CLIENT, 0);
        connect_request(&d, 0, 0, 7000, session, passwd, 0);
        ck_assert(!connect_answer(&d, 0).came);
        struct slice piece;
        struct quorum_packet q;
        ck_assert(driver_take(&d, LINK_LEADER, 3, &piece));
        struct cursor c = cursor_slice(piece);
        ck_assert(quorum_packet_get(&c, &q));
        ck_assert_int_eq(q.type, PKT_REVALIDATE);
        ck_assert_int_eq(q.data.len, 12);
        ck_assert_int_eq((int64_t)be64_get(q.data.p), session);
        ck_assert_int_eq((int32_t)be32_get(q.data.p + 8), 7000);
        uint8_t answer[9];
        be64_put(answer, (uint64_t)session);
        answer[8] = (uint8_t)valid;
        hear_data(&d, LINK_LEADER, 3, PKT_REVALIDATE, -1, slice_of(answer, 9));
        if (valid)
            ck_assert_int_eq(connect_answer(&d, 0).session, session);
        else
            ck_expired(connect_answer(&d, 0));
    }
}

static void revalidated(int64_t session, bool valid)
{
    uint8_t answer[9];
    be64_put(answer, (uint64_t)session);
    answer[8] = valid;
    hear_data(&d, LINK_LEADER, 3, PKT_REVALIDATE, -1, slice_of(answer, sizeof answer));
}

/* The leader's answer to a renewal on an old connection does not show where the client has been since. So only the
 * answer to the current connection's renewal counts. (Not in Apache. The simulator found it: a write left behind here
 * was executed after two later ones on other servers.) */
TEST(a_follower_waits_for_the_answer_to_its_own_question)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    int64_t session = 0x0300000000000007;
    uint8_t passwd[PASSWD_LEN];
    session_passwd(session, passwd);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 7000, session, passwd, 0);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 1, 0, 7000, session, passwd, 0);
    revalidated(session, true);
    ck_assert(!connect_answer(&d, 1).came);
    revalidated(session, true);
    ck_assert_int_eq(connect_answer(&d, 1).session, session);
}

/* Returns the session for which the core has asked the leader. */
static int64_t asked_for(int32_t type)
{
    struct slice piece;
    struct quorum_packet q;
    ck_assert(driver_take(&d, LINK_LEADER, 3, &piece));
    struct cursor c = cursor_slice(piece);
    ck_assert(quorum_packet_get(&c, &q));
    ck_assert_int_eq(q.type, type);
    return (int64_t)be64_get(q.data.p);
}

/* A reply that belongs to no request of this server does not grant a session that the leader is still creating. */
TEST(a_needless_reply_of_the_leader_is_ignored)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 7000, 0, NULL, 0);
    revalidated(asked_for(PKT_REQUEST), true);
    ck_assert(!connect_answer(&d, 0).came);
}

/* Anyone can compute the password of a session. A client that presents the id of the next session must not get it. */
TEST(an_id_that_a_client_has_guessed_is_not_assigned)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 7000, 0, NULL, 0);
    int64_t first = asked_for(PKT_REQUEST);
    uint8_t passwd[PASSWD_LEN];
    session_passwd(first + 1, passwd);
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 1, 0, 7000, first + 1, passwd, 0);
    ck_assert_int_eq(asked_for(PKT_REVALIDATE), first + 1);
    driver_up(&d, LINK_CLIENT, 2);
    connect_request(&d, 2, 0, 7000, 0, NULL, 0);
    ck_assert_int_eq(asked_for(PKT_REQUEST), first + 2);
    revalidated(first + 1, false);
    ck_expired(connect_answer(&d, 1));
    ck_assert(!connect_answer(&d, 2).came);
}

/* A slow follower can apply the createSession transaction after the client has connected to it to renew the session. It
 * must not take that transaction for the answer. (Not in Apache. The simulator found it: requests here were executed
 * after later ones on the leader.) */
TEST(a_follower_tells_a_renewal_from_the_making_of_a_session)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    int64_t session = 0x0300000000000007, at = zxid() + 1;
    uint8_t passwd[PASSWD_LEN];
    session_passwd(session, passwd);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 7000, session, passwd, 0);
    struct bytes record = {0};
    struct txn_header h = {.session = session, .zxid = at, .time = 1, .type = OP_CREATE_SESSION};
    txn_header_put(&record, &h);
    bytes_i32(&record, 7000);
    hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, at, bytes_slice(&record));
    bytes_free(&record);
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, at);
    ck_assert_int_eq(tree_session_timeout(zab_tree(core_zab(d.core)), session), 7000);
    ck_assert(!connect_answer(&d, 0).came);
    revalidated(session, true);
    ck_assert_int_eq(connect_answer(&d, 0).session, session);
}

TEST(a_follower_checks_the_password_itself)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 7000, 0x0300000000000007, NULL, 0);
    ck_expired(connect_answer(&d, 0));
    ck_sent(&d, LINK_LEADER, 3, "");
}

/* "the leader touches the session, makes this learner the owner, answers valid=1/0"; writes through the former owner
 * are SESSIONMOVED, "which the server turns into a plain connection close". */
TEST(a_session_moves_to_the_learner_that_renews_it)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    learner_acks(&d, 2, Z(1, 1));
    int64_t session = connect_answer(&d, 0).session;
    ck_assert_int_ne(session, 0);
    driver_forget(&d);
    uint8_t ask[12];
    be64_put(ask, (uint64_t)session);
    be32_put(ask + 8, 9000);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1, slice_of(ask, 12));
    ck_sent(&d, LINK_LEARNER, link_of(2), "REVALIDATE -1 valid 1");
    ask_create(&d, 0, 1, "/x", "", MODE_PERSISTENT);
    learner_acks(&d, 2, Z(1, 2));
    ck_heard(&d, 0, "");
    ck_links(&d, "close client 0");
    ck_assert_ptr_null(tree_find(zab_tree(core_zab(d.core)), SLICE_OF("/x")));
    be64_put(ask, 0x77);
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1, slice_of(ask, 12));
    ck_assert_ptr_nonnull(strstr(driver_sent(&d, LINK_LEARNER, link_of(2)), "REVALIDATE -1 valid 0"));
}

/* --- many sessions, and sessions that cannot begin --- */

CASE("limits", setup, teardown)

TEST(sessions_expire_in_portions)
{
    enum { MANY = 70, PORTION = 64 };
    for (int i = 0; i < MANY; i++) {
        client_connects(&d, 0);
        driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);
    }
    d.now_us += 11 * DRIVER_TICK_US;
    driver_step(&d, (struct event){.type = EV_TIME});
    ck_assert_int_eq(driver_status(&d).sessions, MANY - PORTION);
    driver_time(&d, 0);
    ck_assert_int_eq(driver_status(&d).sessions, 0);
}

/* The value is reserved for containers. */
TEST(no_session_has_the_smallest_id)
{
    driver_free(&d);
    driver_new(&d, 128, 0, 0);
    d.now_us = 0;
    driver_boot(&d, -1, -1);
    ck_assert(client_connects(&d, 0) == INT64_MIN + 1);
}

TEST(a_request_before_the_session_exists_ends_the_connection)
{
    d.holds_disk = true;
    client_connects(&d, 0);
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_PEER_REJECTED), reason_text(REASON_NOT_CONNECTED)));
}

TEST(a_client_leaves_if_its_session_could_not_become_global)
{
    driver_free(&d);
    driver_new(&d, 1, 3, 0);
    d.config.local_sessions = true;
    follow_active(&d, 1);
    int64_t session = client_connects(&d, 0);
    for (int32_t cxid = 1; cxid >= 0; cxid--) {
        struct txn_header h = {session, cxid, zxid() + 1, 1, OP_ERROR};
        leader_proposes(&d, h, SLICE_OF("\xff\xff\xff\x90"));
        hear(&d, LINK_LEADER, 3, PKT_COMMIT, h.zxid);
        ck_links(&d, cxid == 0 ? "close client 0" : "");
    }
}

TEST_LOOP(a_local_session_waits_for_its_writes_unless_they_are_held, 0, 2)
{
    d.config.local_sessions = true;
    int64_t session = client_connects(&d, 0);
    d.holds_disk = true;
    driver_step(&d, (struct event){.type = EV_HOLD_COMMITS, .id = _i});
    ask_create(&d, 0, 1, "/a", "", 0);
    ask_create(&d, 0, 2, "/b", "", 0);
    client_renews(&d, 1, session);
    driver_persist_some(&d, 1);
    ck_assert_int_eq(connect_answer(&d, 1).came, _i);
    driver_persist(&d);
    ck_assert_int_eq(connect_answer(&d, 1).came, !_i);
}

UNIT("connect")
