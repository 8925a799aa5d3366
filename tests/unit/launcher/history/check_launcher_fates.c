/* Tests of the fate of interrupted writes: each kind, and events that arrive in another order. */
#include <check.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/history/events/fates.h"
#include "launcher/history/events/last_writes.h"
#include "tests/lib/unit.h"

static struct fates *f;

static void setup(void)
{
    f = fates_new();
    fates_begin(f, 1);
}

static void teardown(void)
{
    fates_free(f);
}

static void take(int64_t t, int sid, const char *fact, const char *more)
{
    json_t *line = json_loads(more, 0, NULL);
    ck_assert_msg(line, "%s", more);
    json_object_set_new(line, "t", json_integer((json_int_t)t));
    json_object_set_new(line, "sid", json_integer(sid));
    json_object_set_new(line, "fact", json_string(fact));
    const struct event_line event = event_line_of(line);
    ck_assert_int_ne(event.kind, TRACE_KINDS);
    ck_assert(fates_uses(event.kind));
    fates_take(f, &event);
    json_decref(line);
}

#define WRITE(zxid, path)                                                                                              \
    "{\"zxid\":\"" zxid "\",\"session\":\"0xa\",\"cxid\":7,\"type\":\"setData\",\"path\":\"" path "\""
#define RANGE "\"committed\":\"0x100000005\",\"logged\":\"0x100000006\",\"writes\":["

/* zoo3 leads epoch 1, and a client is connected to this server. */
static void begin(int sid)
{
    take(1, 3, "inherited", "{\"zxid\":\"0x0\",\"epoch\":1}");
    take(1, 3, "serving", "{\"state\":\"leading\",\"epoch\":1}");
    take(2, sid, "session-opened", "{\"session\":\"0xa\"}");
}

static void ck_says(const char *expected)
{
    const struct write_fate *w = fates_next_changed(f);
    struct bytes b = {0};
    ck_assert_ptr_nonnull(w);
    fate_put(&b, w);
    bytes_u8(&b, 0);
    ck_assert_str_eq((char *)b.data, expected);
    bytes_free(&b);
    ck_assert_ptr_null(fates_next_changed(f));
}

CASE("all", setup, teardown)

TEST(it_survived_and_its_client_got_no_reply)
{
    begin(3);
    take(10, 2, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    take(10, 1, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    take(11, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\"}");
    ck_says("set /a (0x100000006) is on zoo1 and zoo2; the next leader decides whether it survives; its client got "
            "ConnectionLoss");
    take(20, 2, "inherited", "{\"zxid\":\"0x100000006\",\"epoch\":2}");
    ck_says("set /a survived, but its client got ConnectionLoss");
    /* The log of the killed leader is read last, and says nothing new. */
    take(11, 3, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    ck_says("set /a survived, but its client got ConnectionLoss");
}

/* The others detect the death of the leader before the supervisor does. Until then, the reply is unknown. */
TEST(its_leader_is_ending)
{
    begin(3);
    take(9, 3, "killed", "{}");
    take(10, 2, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    ck_says("set /a (0x100000006) is on zoo2; the next leader decides whether it survives");
    take(11, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\"}");
    ck_says("set /a (0x100000006) is on zoo2; the next leader decides whether it survives; its client got "
            "ConnectionLoss");
}

/* The leader has sent the commit to the server of the client. */
TEST(it_survived_and_its_client_knows)
{
    begin(1);
    take(10, 2, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    take(11, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\"}");
    take(12, 1, "not-serving", "{}");
    take(20, 2, "inherited", "{\"zxid\":\"0x100000006\",\"epoch\":2}");
    ck_says("set /a survived, and its client got the reply");
}

/* The server of the client names only some of many writes, and another server names this one. */
TEST(its_server_had_too_many_to_name_it)
{
    begin(1);
    take(10, 1, "not-serving", "{}");
    take(10, 1, "unfinished", "{\"committed\":\"0x100000005\",\"logged\":\"0x100000040\",\"more\":39,\"writes\":[]}");
    take(10, 2, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    take(20, 2, "inherited", "{\"zxid\":\"0x100000040\",\"epoch\":2}");
    ck_says("set /a survived, but its client got ConnectionLoss");
}

/* The leader was killed while it sent the result. */
TEST(nobody_knows_whether_the_reply_arrived)
{
    begin(3);
    take(10, 2, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    take(11, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\",\"answering\":\"0x100000006\"}");
    take(20, 2, "inherited", "{\"zxid\":\"0x100000006\",\"epoch\":2}");
    ck_says("set /a survived");
    /* The server is started and killed again, which says nothing about the earlier process. */
    take(40, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x200000009\"}");
    ck_assert_ptr_null(fates_next_changed(f));
}

/* The killed leader had not sent the write to the server of the client. That one reports that it has joined the new
 * leader before the new leader reports its history. */
TEST(only_its_client_is_there)
{
    begin(1);
    take(10, 3, "dying", "{\"unfinished\":[" WRITE("0x100000006", "/a") "}]}");
    take(11, 1, "unfinished",
         "{\"committed\":\"0x100000005\",\"logged\":\"0x100000005\",\"writes\":[{\"session\":\"0xa\",\"cxid\":7,"
         "\"type\":\"setData\",\"path\":\"/a\",\"waiting\":true}]}");
    take(20, 1, "serving", "{\"state\":\"following\",\"epoch\":2}");
    take(20, 2, "inherited", "{\"zxid\":\"0x100000005\",\"epoch\":2}");
    ck_says("set /a (0x100000006) was in no server's log, so it was lost; its client got ConnectionLoss");
}

TEST(it_was_on_one_server)
{
    begin(3);
    take(20, 2, "inherited", "{\"zxid\":\"0x100000005\",\"epoch\":2}");
    take(30, 3, "unfinished", "{" RANGE WRITE("0x100000006", "/a") ",\"waiting\":true}]}");
    ck_says("set /a (0x100000006) is on zoo3 only, so it will be discarded; its client got ConnectionLoss");
    take(40, 3, "truncated",
         "{\"mode\":\"SNAP\",\"zxid\":\"0x200000009\",\"writes\":[" WRITE("0x100000006", "/a") "}]}");
    ck_says("set /a (0x100000006) was on zoo3 only, so it was discarded; its client got ConnectionLoss");
    /* Later leaders have longer histories, which do not contain it either. */
    take(50, 1, "inherited", "{\"zxid\":\"0x200000009\",\"epoch\":3}");
    ck_assert_ptr_null(fates_next_changed(f));
}

/* The server of the client has applied the write, and a later leader lacks it nevertheless. */
TEST(a_discarded_write_does_not_show_an_error)
{
    begin(3);
    take(11, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x100000006\"}");
    take(20, 2, "inherited", "{\"zxid\":\"0x100000005\",\"epoch\":2}");
    take(21, 1, "truncated",
         "{\"mode\":\"SNAP\",\"zxid\":\"0x100000005\",\"writes\":[" WRITE("0x100000006", "/a") "}]}");
    ck_says("set /a (0x100000006) was discarded by zoo1, because the leader's history lacks it");
}

/* A killed leader starts again in a later run, and its log is truncated. */
TEST(it_is_decided_in_a_later_run)
{
    begin(3);
    take(11, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\"}");
    take(11, 3, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    struct write_fate *w = fates_next_changed(f);
    ck_assert_int_eq(w->fate, FATE_OPEN);
    fates_begin(f, 2);
    take(5, 1, "inherited", "{\"zxid\":\"0x100000005\",\"epoch\":2}");
    take(9, 3, "truncated", "{\"mode\":\"TRUNC\",\"zxid\":\"0x100000005\",\"writes\":[]}");
    ck_says("set /a (0x100000006) was on zoo3 only, so it was discarded; its client got ConnectionLoss");
    ck_assert(w->since.run == 1 && w->decided.run == 2 && w->removed.run == 2 && w->removed.at_us == 9);
}

TEST(it_did_not_reach_the_leader)
{
    begin(1);
    take(10, 1, "unfinished",
         "{\"committed\":\"0x100000005\",\"logged\":\"0x100000005\",\"writes\":[{\"session\":\"0xa\",\"cxid\":7,"
         "\"type\":\"create\",\"path\":\"/\\u001b[31m\",\"waiting\":true}]}");
    take(20, 2, "inherited", "{\"zxid\":\"0x100000005\",\"epoch\":2}");
    ck_says("create /\\x1b[31m did not reach the leader, so it was lost; its client got ConnectionLoss");
}

/* A follower was killed before it had the write, and the leader continues. */
TEST(only_a_follower_was_lost)
{
    begin(1);
    take(10, 1, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\"}");
    take(10, 3, "forwarded", "{\"peer\":1,\"writes\":[" WRITE("0x100000006", "/a") "}]}");
    ck_says("set /a survived, but its client got ConnectionLoss");
}

/* A killed follower had writes of clients of other servers, which nothing has interrupted. */
TEST(writes_as_usual_are_not_reported)
{
    begin(3);
    take(10, 1, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\"}");
    take(10, 1, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    ck_assert_ptr_null(fates_next_changed(f));
}

TEST(it_failed)
{
    begin(3);
    take(10, 3, "unfinished", "{" RANGE WRITE("0x100000006", "/a") ",\"error\":\"BADVERSION\",\"waiting\":true}]}");
    ck_says("set /a failed (BADVERSION), but its client got ConnectionLoss");
}

/* A server of Apache ZooKeeper leads next, and reports no history. */
TEST(nobody_reports_it)
{
    begin(3);
    take(10, 3, "unfinished", "{" RANGE WRITE("0x100000006", "/a") ",\"waiting\":true}]}");
    take(20, 2, "serving", "{\"state\":\"leading\",\"epoch\":2}");
    ck_says("set /a: it is unknown whether it survived, because the leader runs Apache ZooKeeper; its client got "
            "ConnectionLoss");
}

/* A follower that has the write joins this leader, which thus has the write, too. */
TEST(a_follower_of_such_a_leader_keeps_it)
{
    begin(3);
    take(10, 1, "unfinished", "{" RANGE WRITE("0x100000006", "/a") "}]}");
    take(11, 3, "exited", "{\"state\":\"down\",\"applied\":\"0x100000005\"}");
    take(20, 2, "serving", "{\"state\":\"leading\",\"epoch\":2}");
    take(21, 1, "serving", "{\"state\":\"following\",\"epoch\":2}");
    ck_says("set /a survived, but its client got ConnectionLoss");
}

TEST(names_are_read_as_they_are_written)
{
    for (enum fate i = 0; i < FATES; i++) ck_assert_int_eq(fate_named(fate_name(i)), i);
    for (enum fate_reply i = 0; i < REPLIES; i++) ck_assert_int_eq(fate_reply_named(fate_reply_name(i)), i);
}

/* --- the last writes of a server --- */

static void follow(struct last_writes *w, const struct last_writes *leader, const char *text, const char *expected)
{
    json_t *line = json_loads(text, 0, NULL);
    const struct event_line event = event_line_of(line);
    ck_assert_msg(event.kind != TRACE_KINDS, "%s", text);
    last_writes_update(w, &event, leader);
    struct bytes b = {0};
    for (size_t i = 0; i < w->n; i++) {
        w->all[i].what = NULL; /* the line is freed */
        bytes_printf(&b, "%d%s ", (int)w->all[i].zxid, w->all[i].committed ? "" : "?");
    }
    bytes_u8(&b, 0);
    ck_assert_str_eq((char *)b.data, expected);
    bytes_free(&b);
    json_decref(line);
}

TEST(the_last_three_writes)
{
    const struct last_writes leader = {.n = 1, .all = {{.zxid = 9, .committed = true}}};
    struct last_writes w = {0};
    follow(
        &w, NULL,
        "{\"t\":1,\"sid\":1,\"fact\":\"last-write\",\"zxid\":\"0x3\",\"last\":[{\"zxid\":\"0x2\",\"committed\":true}]}",
        "2 3 ");
    follow(&w, NULL,
           "{\"t\":1,\"sid\":1,\"fact\":\"unfinished\",\"writes\":[{\"zxid\":\"0x4\"},{\"zxid\":\"0x5\"},{\"session\":"
           "\"0x1\"}]}",
           "3 4? 5? ");
    follow(&w, NULL, "{\"t\":1,\"sid\":1,\"fact\":\"truncated\",\"mode\":\"TRUNC\",\"zxid\":\"0x4\"}", "3 4? ");
    follow(&w, NULL, "{\"t\":1,\"sid\":1,\"fact\":\"inherited\",\"zxid\":\"0x4\",\"epoch\":2}", "3 4 ");
    follow(&w, &leader, "{\"t\":1,\"sid\":1,\"fact\":\"serving\",\"state\":\"following\"}", "9 ");
}

UNIT("fates")
