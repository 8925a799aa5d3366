/* Tests of the control messages of a core: expire a session, and step down. */
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

static void message(enum event_type type, int64_t id)
{
    driver_step(&d, (struct event){.type = type, .id = id});
}

CASE("orders", NULL, teardown)

TEST(a_leader_steps_down_and_looks)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    int64_t round = driver_status(&d).round;
    message(EV_STEP_DOWN, 0);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_assert_int_gt(driver_status(&d).round, round);
    ck_assert(driver_status(&d).service != SERVICE_FULL);
    ck_event(&d, TRACE_NOT_SERVING, "not-serving reason='step-down requested'");
}

TEST(a_leader_steps_down_for_a_successor_with_its_history)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    message(EV_STEP_DOWN, 2);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

TEST(it_does_not_wait_long_for_a_successor)
{
    driver_new(&d, 3, 3, 0);
    lead_active(&d);
    message(EV_STEP_DOWN, 1); /* server 1 is down */
    ck_assert_int_eq(driver_status(&d).state, PEER_LEADING);
    driver_disk(&d);
    client_connects(&d, 1); /* a proposal would be the first for the disk */
    ck_disk(&d, "");
    driver_time(&d, 1000 * 1000);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

TEST(who_does_not_lead_others_stays_as_it_is)
{
    driver_new(&d, 1, 3, 0);
    follow_elected(&d, 0, 0);
    int64_t round = driver_status(&d).round;
    message(EV_STEP_DOWN, 0);
    message(EV_EXPIRE, 1);
    ck_assert_int_eq(driver_status(&d).state, PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).round, round);
}

static void alone(void)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    driver_forget(&d);
}

TEST(a_server_alone_does_not_step_down)
{
    alone();
    message(EV_STEP_DOWN, 0);
    ck_assert(driver_status(&d).service == SERVICE_FULL);
}

TEST(expiry_is_a_transaction_and_ends_the_connection)
{
    alone();
    int64_t one = client_connects(&d, 1), two = client_connects(&d, 2);
    ask_create(&d, 1, 1, "/mine", "x", MODE_EPHEMERAL);
    ck_heard(&d, 1, "1 OK");
    driver_forget(&d);
    d.holds_disk = true;
    message(EV_EXPIRE, one);
    ck_assert_str_ne(driver_disk(&d), "");
    ck_assert_int_eq(driver_status(&d).sessions, 2); /* unchanged until the transaction is durable */
    message(EV_EXPIRE, one);                         /* the command has an effect only once */
    ck_disk(&d, "");
    driver_persist(&d);
    ck_assert_int_eq(driver_status(&d).sessions, 1);
    ck_assert_int_eq(driver_status(&d).ephemerals, 0);
    ck_links(&d, "close client 1");
    ck_assert_int_eq(driver_status(&d).connections, 1);
    d.holds_disk = false;
    ask_create(&d, 2, 1, "/theirs", "x", 0);
    ck_heard(&d, 2, "1 OK");
    ck_assert_int_ne(one, two);
}

TEST(a_session_that_is_not_there_is_not_expired)
{
    alone();
    client_connects(&d, 1);
    driver_forget(&d);
    message(EV_EXPIRE, 4711);
    ck_disk(&d, "");
    ck_event(&d, TRACE_SESSION_EXPIRED, "");
}

static int32_t message_members(const char *text, int64_t version)
{
    driver_step(&d, (struct event){.type = EV_RECONFIG, .frame = slice_str(text), .zxid = version});
    return core_members_error(d.core);
}

TEST(members_change_whatever_the_acl_says)
{
    static const char two[] = "server.2=127.0.0.1:1:2,server.3=127.0.0.1:3:4";
    driver_new(&d, 3, 3, 0);
    d.config.reconfig = true;
    lead_active(&d);
    ck_assert_int_eq(message_members(two, 4711), ZK_BAD_VERSION);
    ck_assert_int_eq(message_members("server.3", -1), ZK_BAD_ARGUMENTS);
    ck_event(&d, TRACE_RECONFIG, "");
    ck_assert_int_eq(message_members(two, -1), 0);
    ck_event(&d, TRACE_RECONFIG, "reconfig version=0x100000003 voters=2 observers=0");
    ck_assert_int_eq(message_members(two, -1), ZK_RECONFIG_IN_PROGRESS);
}

TEST(who_does_not_lead_changes_no_members)
{
    driver_new(&d, 1, 3, 0);
    d.config.reconfig = true;
    follow_active(&d, 1);
    ck_assert_int_eq(message_members("server.2=127.0.0.1:1:2,server.3=127.0.0.1:3:4", -1), ZK_CONNECTION_LOSS);
}

UNIT("orders")
