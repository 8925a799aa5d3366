/* Tests of the rules that depend on time. Each exception of a rule has a history that needs it. Times are in ms. */
#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict.h"
#include "tests/lib/unit.h"

enum { TIMEOUT = 6000, REPORT = 100, DETECT = 700, EXPIRE = 300, RECOVER = 3000, ID = 0xa, NONE = RULE_COUNT };

static struct client_history h;

static int64_t us(int ms)
{
    return INT64_C(1000) * ms;
}

static void contact(enum contact_kind kind, int server, bool served, int at)
{
    history_contact_add(&h, (struct history_contact){0, server, kind, served, us(at), us(at + 1)});
}

static struct history_fault *fault(int server, int from, int to)
{
    size_t at = history_fault_add(&h, "pause", "", false, us(from));
    h.faults[at].ended_us = us(to);
    h.faults[at].servers = history_server_bit(server);
    return &h.faults[at];
}

static size_t request(size_t session, int32_t type, const char *value, int at, int64_t zxid)
{
    size_t op = history_op_add(&h, session, false, us(at));
    history_part_add(&h, op, type, "/e", value);
    history_answer(&h, op, zxid ? HISTORY_OK : HISTORY_UNKNOWN, 0, zxid, us(at + 1));
    return op;
}

/* Returns the only violated rule, or NONE. */
static int violated(void)
{
    struct verdict v = {0};
    verdict_give(&v, &h);
    ck_assert_uint_le(v.count, 1);
    int rule = v.count ? (int)v.list[0].rule : NONE;
    verdict_free(&v);
    return rule;
}

static size_t occasions(enum rule rule)
{
    struct verdict v = {0};
    verdict_give(&v, &h);
    size_t n = v.occasions[rule];
    verdict_free(&v);
    return n;
}

static void setup(void)
{
    client_history_init(&h, "", 0);
    h.limits = (struct history_limits){us(REPORT), us(DETECT), us(EXPIRE), us(RECOVER), .tolerated = 1};
    history_session_connected(&h, history_session_add(&h, 1), ID);
    h.sessions[0].timeout_us = us(TIMEOUT);
    contact(CONTACT_NEW_SESSION, 1, true, 0);
}

static void teardown(void)
{
    client_history_free(&h);
}

CASE("a session lasts", setup, teardown)

static void expires(int at)
{
    history_session_end(&h, 0, HISTORY_EXPIRED, us(at));
}

TEST_LOOP(the_timeout_begins_with_each_answered_request, 0, 2)
{
    contact(CONTACT_READ, 1, true, 2000);
    contact(CONTACT_READ, 1, false, 3000);
    expires(2000 + TIMEOUT - _i);
    ck_assert_int_eq(violated(), _i ? RULE_SESSION_LASTS : NONE);
}

TEST_LOOP(a_fault_near_a_request_voids_it_and_other_faults_do_not, 0, 4)
{
    static const int at[] = {2000 - DETECT - 10, 2000 - DETECT + 10, 2000 + REPORT - 10, 2000 + REPORT + 10};
    contact(CONTACT_READ, 1, true, 2000);
    fault(2, at[_i], at[_i]);
    expires(TIMEOUT + 1000);
    ck_assert_int_eq(violated(), _i == 0 || _i == 3 ? RULE_SESSION_LASTS : NONE);
}

TEST(a_request_at_the_end_of_the_timeout_counts_after_a_later_reply)
{
    contact(CONTACT_READ, 1, true, TIMEOUT - REPORT / 2);
    expires(TIMEOUT + 2000);
    ck_assert_int_eq(violated(), NONE);
    contact(CONTACT_READ, 1, true, TIMEOUT + 1000);
    ck_assert_int_eq(violated(), RULE_SESSION_LASTS);
}

TEST_LOOP(a_session_can_end_early_for_a_reason, 0, 5)
{
    request(0, OP_SYNC, NULL, 1, 1);
    struct history_fault *f = fault(2, 1000, 2000);
    expires(2000);
    ck_assert_int_eq(violated(), RULE_SESSION_LASTS);

    if (_i == 0) f->expires = ID;
    if (_i == 1) f->hastens_time = true;
    if (_i == 2) h.sessions[0].is_local = true;
    if (_i == 3) request(0, OP_CLOSE_SESSION, NULL, 100, 0);
    if (_i == 4) h.ops[0].zxid = 0; /* nothing keeps the client from a former leader */
    ck_assert_int_eq(violated(), NONE);
}

CASE("a session ends", setup, teardown)

static void shows_ephemeral(size_t op)
{
    struct history_part *p = h.ops[op].parts;
    p->has_stat = true;
    p->stat = (struct zk_stat){.czxid = 1, .mzxid = 1, .pzxid = 1, .ephemeral_owner = ID};
    if (p->type != OP_CREATE) return;
    p->mode = MODE_EPHEMERAL;
    p->made = xstrdup(p->path);
}

TEST(an_ephemeral_is_deleted_in_time_unless_a_fault_restarts_the_timeout)
{
    size_t reader = history_session_add(&h, 2);
    shows_ephemeral(request(0, OP_CREATE, "value", 10, 1));
    history_session_end(&h, 0, HISTORY_ABANDONED, us(1000));

    shows_ephemeral(request(reader, OP_EXISTS, NULL, 1000 + TIMEOUT + EXPIRE - 10, 1));
    ck_assert_int_eq(violated(), NONE);
    shows_ephemeral(request(reader, OP_EXISTS, NULL, 1000 + TIMEOUT + EXPIRE + 10, 1));
    ck_assert_int_eq(violated(), RULE_SESSION_ENDS);
    fault(1, 2000, 2001);
    ck_assert_int_eq(violated(), NONE);
}

TEST(an_election_without_a_fault_restarts_the_timeout)
{
    size_t reader = history_session_add(&h, 2);
    shows_ephemeral(request(0, OP_CREATE, "value", 10, 1));
    history_session_end(&h, 0, HISTORY_ABANDONED, us(1000));

    shows_ephemeral(request(reader, OP_EXISTS, NULL, 2 * TIMEOUT, zxid_make(2, 1)));
    ck_assert_int_eq(violated(), NONE);
    shows_ephemeral(request(reader, OP_EXISTS, NULL, 4 * TIMEOUT, zxid_make(2, 1)));
    ck_assert_int_eq(violated(), RULE_SESSION_ENDS);
}

TEST_LOOP(a_deleted_ephemeral_shows_when_its_session_has_ended, 0, 2)
{
    shows_ephemeral(request(0, OP_CREATE, "value", 10, 1));
    history_session_end(&h, 0, HISTORY_ABANDONED, us(20));
    ck_assert_uint_eq(occasions(RULE_SESSION_ENDS), 0);

    size_t read = request(history_session_add(&h, 2), OP_EXISTS, NULL, TIMEOUT - 10 * _i, 2);
    h.ops[read].outcome = HISTORY_FAILED;
    h.ops[read].err = ZK_NO_NODE;
    ck_assert_int_eq(violated(), _i ? RULE_SESSION_LASTS : NONE);
    ck_assert_uint_eq(occasions(RULE_SESSION_ENDS), 1);
}

CASE("timestamps", setup, teardown)

TEST_LOOP(a_write_before_the_first_fault_has_the_time_of_day, 0, 3)
{
    h.wall_offset_us = us(50000);
    shows_ephemeral(request(0, OP_CREATE, "value", 10, 1));
    struct zk_stat *stat = &h.ops[0].parts->stat;
    stat->ctime = stat->mtime = 50010 + 3000 * (_i - 1);
    ck_assert_int_eq(violated(), _i == 1 ? NONE : RULE_TIMESTAMPS);

    fault(1, 1, 2);
    ck_assert_uint_eq(occasions(RULE_TIMESTAMPS), 0);
}

CASE("service", setup, teardown)

static void is_refused(int server, int until)
{
    for (int at = 100; at < until; at += 100) contact(CONTACT_NEW_SESSION, server, false, at);
}

TEST(a_minority_with_faults_does_not_excuse_an_outage)
{
    fault(3, 0, 0);
    is_refused(1, 2 * RECOVER);
    ck_assert_int_eq(violated(), RULE_MAJORITY_SERVES);
    fault(2, RECOVER, RECOVER + 1);
    ck_assert_int_eq(violated(), NONE);
}

TEST(only_a_long_period_tests_the_majority)
{
    fault(3, 0, 0);
    contact(CONTACT_WRITE, 1, true, RECOVER);
    ck_assert_uint_eq(occasions(RULE_MAJORITY_SERVES), 0);
    contact(CONTACT_WRITE, 1, true, 2 * RECOVER);
    ck_assert_uint_gt(occasions(RULE_MAJORITY_SERVES), 0);
}

TEST(a_faulty_server_may_refuse_its_clients)
{
    fault(3, 0, 0);
    is_refused(3, 2 * RECOVER);
    ck_assert_int_eq(violated(), NONE);
}

TEST(a_pause_of_the_clients_is_no_outage)
{
    is_refused(1, RECOVER);
    contact(CONTACT_WRITE, 1, true, 10 * RECOVER);
    ck_assert_int_eq(violated(), NONE);
}

TEST(each_server_serves_after_the_faults)
{
    fault(3, 0, 50);
    for (int at = 100; at < 2 * RECOVER; at += 100) {
        contact(CONTACT_WRITE, 1, true, at);
        contact(CONTACT_NEW_SESSION, 3, false, at);
    }
    ck_assert_int_eq(violated(), RULE_SERVES_AGAIN);
}

UNIT("rules of time")
