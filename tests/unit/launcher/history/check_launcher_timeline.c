/* Tests of the timeline, and of the state of servers that is derived from events. */
#include <check.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/cluster/view.h"
#include "launcher/history/events/timeline.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

static json_t *json(const char *text)
{
    json_t *v = json_loads(text, 0, NULL);
    ck_assert_msg(v, "%s", text);
    return v;
}

static void add(struct timeline *t, const char *text)
{
    json_t *line = json(text);
    const struct event_line event = event_line_of(line);
    timeline_add(t, &event);
    json_decref(line);
}

CASE("all", NULL, NULL)

TEST(the_fall_of_a_leader_reads_like_one)
{
    struct timeline *t = timeline_new(1000000);
    /* The events come from three sockets and are not sorted. */
    add(t, "{\"t\":1000400,\"sid\":2,\"fact\":\"lost-leader\",\"leader\":3,\"reason\":\"connection reset\"}");
    add(t, "{\"t\":1000410,\"sid\":2,\"fact\":\"state\",\"state\":\"looking\"}");
    add(t, "{\"t\":1001900,\"sid\":2,\"fact\":\"elected\",\"leader\":2,\"votes\":2,\"voters\":3,\"round\":2}");
    add(t, "{\"t\":1006000,\"sid\":2,\"fact\":\"epoch\",\"epoch\":2}");
    add(t, "{\"t\":1007250,\"sid\":2,\"fact\":\"serving\",\"state\":\"leading\",\"epoch\":2,\"zxid\":\"0x200000000\"}");
    add(t, "{\"t\":1000420,\"sid\":1,\"fact\":\"lost-leader\",\"leader\":3,\"reason\":\"connection reset\"}");
    add(t, "{\"t\":1001100,\"sid\":1,\"fact\":\"vote\",\"leader\":2,\"epoch\":1,\"zxid\":\"0x100000004\",\"round\":2}");
    add(t, "{\"t\":1002000,\"sid\":1,\"fact\":\"elected\",\"leader\":2,\"votes\":2,\"voters\":3,\"round\":2}");
    add(t, "{\"t\":1006100,\"sid\":1,\"fact\":\"epoch\",\"epoch\":2}");
    add(t, "{\"t\":1007200,\"sid\":1,\"fact\":\"synced\",\"leader\":2,\"mode\":\"DIFF\",\"zxid\":\"0x100000004\","
           "\"transactions\":0}");
    add(t, "{\"t\":1009300,\"sid\":2,\"fact\":\"write\",\"unavailable_us\":9300}");
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    bytes_u8(&out, 0);
    ck_golden("the fall of a leader reads like one", (char *)out.data);
    bytes_free(&out);
    timeline_free(t);
}

TEST(several_servers_have_a_plural_verb)
{
    struct timeline *t = timeline_new(0);
    timeline_detail(t, DETAIL_ALL);
    for (int sid = 1; sid <= 2; sid++) {
        static const char *const events[] = {
            "\"t\":1000,\"fact\":\"lost-leader\",\"leader\":3,\"reason\":\"connection reset\"",
            "\"t\":2000,\"fact\":\"vote\",\"leader\":2,\"epoch\":1,\"zxid\":\"0x4\"",
            "\"t\":3000,\"fact\":\"epoch-acked\",\"epoch\":2", "\"t\":4000,\"fact\":\"epoch\",\"epoch\":2",
            "\"t\":5000,\"fact\":\"state\",\"state\":\"following\""};
        for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
            char line[160];
            snprintf(line, sizeof line, "{\"sid\":%d,%s}", sid, events[i]);
            add(t, line);
        }
    }
    add(t, "{\"t\":6000,\"sid\":1,\"fact\":\"vote\",\"leader\":2,\"epoch\":1,\"zxid\":\"0x4\"}");
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    bytes_u8(&out, 0);
    ck_golden("several servers have a plural verb", (char *)out.data);
    bytes_free(&out);
    timeline_free(t);
}

TEST(a_part_is_printed_and_the_rest_kept)
{
    struct timeline *t = timeline_new(0);
    add(t, "{\"t\":3000,\"sid\":1,\"fact\":\"started\",\"pid\":12}");
    add(t, "{\"t\":9000,\"sid\":1,\"fact\":\"synced\",\"leader\":2,\"mode\":\"SNAP\",\"zxid\":\"0x5\",\"transactions\":"
           "0}");
    struct bytes out = {0};
    timeline_print(t, 5000, &out);
    bytes_u8(&out, 0);
    ck_assert_str_eq((char *)out.data, "    +3.0 ms  zoo1        started, pid 12\n");
    bytes_clear(&out);
    timeline_print(t, INT64_MAX, &out);
    bytes_u8(&out, 0);
    ck_golden("a part is printed and the rest kept", (char *)out.data);
    bytes_clear(&out);
    timeline_print(t, INT64_MAX, &out);
    ck_assert_uint_eq(out.len, 0);
    bytes_free(&out);
    timeline_free(t);
}

TEST(equal_event_far_apart_are_two_lines)
{
    struct timeline *t = timeline_new(0);
    add(t, "{\"t\":1000,\"sid\":1,\"fact\":\"lost-leader\",\"leader\":3,\"reason\":\"connection reset\"}");
    add(t, "{\"t\":9000,\"sid\":2,\"fact\":\"lost-leader\",\"leader\":3,\"reason\":\"connection reset\"}");
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    bytes_u8(&out, 0);
    ck_assert_ptr_nonnull(strstr((char *)out.data, "zoo1        lost"));
    ck_assert_ptr_nonnull(strstr((char *)out.data, "zoo2        lost"));
    bytes_free(&out);
    timeline_free(t);
}

TEST(what_a_server_did_stays_in_order)
{
    struct timeline *t = timeline_new(0);
    add(t, "{\"t\":1000,\"sid\":2,\"fact\":\"vote\",\"leader\":2,\"epoch\":1,\"zxid\":\"0x5\",\"round\":2}");
    add(t, "{\"t\":1100,\"sid\":1,\"fact\":\"vote\",\"leader\":1,\"epoch\":1,\"zxid\":\"0x5\",\"round\":2}");
    add(t, "{\"t\":1200,\"sid\":1,\"fact\":\"vote\",\"leader\":2,\"epoch\":1,\"zxid\":\"0x5\",\"round\":2}");
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    bytes_u8(&out, 0);
    ck_golden("what a server did stays in order", (char *)out.data);
    bytes_free(&out);
    timeline_free(t);
}

/* Each of `voters` servers votes for itself, and then for the last one. */
static unsigned lines_of_election(int voters, enum detail detail)
{
    struct timeline *t = timeline_new(0);
    timeline_detail(t, detail);
    for (int sid = 1; sid <= voters; sid++) {
        for (int vote = 0; vote < 2; vote++) {
            char line[160];
            snprintf(line, sizeof line,
                     "{\"t\":%d,\"sid\":%d,\"fact\":\"vote\",\"leader\":%d,\"epoch\":1,\"zxid\":\"0x4\"}",
                     1000 + 1000 * vote, sid, vote ? voters : sid);
            add(t, line);
        }
    }
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    unsigned lines = 0;
    for (size_t i = 0; i < out.len; i++) lines += out.data[i] == '\n';
    bytes_free(&out);
    timeline_free(t);
    return lines;
}

TEST(a_large_election_is_short)
{
    ck_assert_uint_eq(lines_of_election(9, DETAIL_TIMELINE), 10);
    ck_assert_uint_eq(lines_of_election(35, DETAIL_TIMELINE), 1);
    ck_assert_uint_eq(lines_of_election(35, DETAIL_ALL), 36);
}

TEST(strange_event_do_no_harm)
{
    struct timeline *t = timeline_new(0);
    add(t, "{\"t\":1,\"sid\":-5,\"fact\":\"vote\"}");
    add(t, "{\"t\":1,\"sid\":100000,\"fact\":\"vote\"}");
    add(t, "{\"t\":\"x\",\"sid\":{},\"fact\":[]}");
    add(t, "{\"t\":1,\"sid\":1,\"fact\":\"never heard of\"}");
    add(t, "[]");
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    ck_assert_uint_eq(out.len, 0);
    timeline_free(t);
}

static void take(struct view *v, const char *text, bool alone)
{
    json_t *line = json(text);
    const struct event_line event = event_line_of(line);
    view_take(v, &event, alone);
    json_decref(line);
}

/* A server of Apache ZooKeeper reports its new state and that it serves one after the other, when the new leader may
 * already have committed a write. */
TEST(a_late_follower_has_not_lost_the_leader)
{
    struct view leader = {0}, v = {0};
    take(&v, "{\"t\":1,\"fact\":\"state\",\"state\":\"looking\"}", false);
    take(&leader, "{\"t\":2,\"fact\":\"serving\",\"state\":\"leading\",\"epoch\":2}", false);
    ck_assert(view_follows(&v, &leader));
    take(&v, "{\"t\":3,\"fact\":\"state\",\"state\":\"following\"}", false);
    ck_assert(view_follows(&v, &leader));
    take(&v, "{\"t\":3,\"fact\":\"serving\",\"state\":\"following\",\"epoch\":2}", false);
    take(&v, "{\"t\":4,\"fact\":\"lost-leader\",\"leader\":1}", false);
    ck_assert(!view_follows(&v, &leader));
    take(&v, "{\"t\":5,\"fact\":\"state\",\"state\":\"following\"}", false);
    ck_assert(!view_follows(&v, &leader)); /* it is synchronising */
    take(&v, "{\"t\":6,\"fact\":\"serving\",\"state\":\"following\",\"epoch\":2}", false);
    ck_assert(view_follows(&v, &leader));
}

TEST(a_view_follows_the_events)
{
    struct view v = {0};
    view_reset(&v);
    ck_assert(v.role == ROLE_NONE && !v.serving && v.leader == -1);
    take(&v, "{\"t\":1,\"fact\":\"ready\",\"pid\":5,\"client\":2182}", false);
    take(&v, "{\"t\":2,\"fact\":\"state\",\"state\":\"looking\"}", false);
    ck_assert(v.ready && v.role == ROLE_LOOKING);
    take(&v, "{\"t\":3,\"fact\":\"elected\",\"leader\":3,\"votes\":2,\"voters\":3,\"round\":1}", false);
    take(&v, "{\"t\":4,\"fact\":\"state\",\"state\":\"following\"}", false);
    ck_assert(v.role == ROLE_FOLLOWER && !v.serving && v.leader == 3);
    take(&v, "{\"t\":5,\"fact\":\"serving\",\"state\":\"following\",\"epoch\":2,\"zxid\":\"0x200000007\"}", false);
    ck_assert(v.serving && v.epoch == 2 && v.zxid == 0x200000007);
    take(&v,
         "{\"t\":6,\"fact\":\"status\",\"state\":\"following\",\"serving\":true,\"epoch\":2,\"zxid\":"
         "\"0x200000009\",\"leader\":3,"
         "\"connections\":4,\"sessions\":3,\"znodes\":5,\"outstanding\":0,\"id\":7}",
         false);
    ck_assert(v.zxid == 0x200000009 && v.connections == 4 && v.status_id == 7);
    take(&v, "{\"t\":7,\"fact\":\"lost-leader\",\"leader\":3,\"reason\":\"connection reset\"}", false);
    ck_assert(!v.serving && v.leader == -1);
    take(&v, "{\"t\":8,\"fact\":\"state\",\"state\":\"looking\"}", false);
    take(&v, "{\"t\":9,\"fact\":\"read-only\",\"zxid\":\"0x200000009\"}", false);
    ck_assert(v.role == ROLE_LOOKING && v.read_only && !v.serving);
    take(&v, "{\"t\":10,\"fact\":\"state\",\"state\":\"following\"}", false);
    ck_assert(!v.read_only);
    view_reset(&v);
    ck_assert(v.role == ROLE_NONE && v.zxid == 0x200000009 && v.connections == -1);
}

TEST(the_only_server_is_alone)
{
    struct view v = {0};
    take(&v, "{\"t\":1,\"fact\":\"state\",\"state\":\"leading\"}", true);
    ck_assert_int_eq(v.role, ROLE_STANDALONE);
}

/* The name of a kind is converted once. An unknown kind, for example of a later version, is recognised as such and has
 * no effect. */
TEST(the_name_becomes_a_kind)
{
    static const char *const none[] = {"{\"hello\":1}", "{\"t\":1,\"fact\":\"later\"}", "{\"fact\":7}", "[]"};
    for (enum trace_kind k = 0; k < TRACE_KINDS; k++) {
        json_t *line = json_pack("{s:i, s:i, s:s}", "t", 5, "sid", 2, "fact", trace_name(k));
        const struct event_line event = event_line_of(line);
        ck_assert(event.kind == k && event.at_us == 5 && event.sid == 2);
        json_decref(line);
    }
    for (size_t i = 0; i < sizeof none / sizeof *none; i++) {
        json_t *line = json(none[i]);
        ck_assert_int_eq(event_line_of(line).kind, TRACE_KINDS);
        json_decref(line);
    }
}

/* Replies to the supervisor, the overall state and the samples of `traffic` are omitted. All other events have a
 * description. */
TEST(every_kind_of_event_has_a_sentence)
{
    for (enum trace_kind k = 0; k < TRACE_KINDS; k++) {
        json_t *line = json_pack("{s:i, s:i, s:s, s:s, s:s}", "t", 5, "sid", 2, "fact", trace_name(k), "text", "so",
                                 "at", "commit");
        if (k == TRACE_LOGS || k == TRACE_FINDING) json_object_set_new(line, "inferred", json_string("so"));
        const struct event_line event = event_line_of(line);
        bool news =
            k != TRACE_ANSWER && k != TRACE_STATUS && k != TRACE_WARNING && k != TRACE_CLUSTER && k != TRACE_SAMPLE;
        struct bytes b = {0};
        ck_assert_msg(trace_sentence(&b, &event, true, DETAIL_SESSIONS) == news, "%s", trace_name(k));
        ck_assert_msg((b.len > 0) == news, "%s", trace_name(k));
        bytes_free(&b);
        json_decref(line);
    }
}

/* A change of the members is reported by the leader, and only if they differ. */
TEST(members_that_change_are_told)
{
    struct timeline *t = timeline_new(0);
    add(t, "{\"t\":1000,\"sid\":3,\"fact\":\"reconfigured\",\"version\":\"0x100000000\",\"voters\":3,\"observers\":0,"
           "\"leader\":3}");
    add(t, "{\"t\":2000,\"sid\":3,\"fact\":\"reconfigured\",\"version\":\"0x100000007\",\"voters\":1,\"observers\":2,"
           "\"leader\":3}");
    add(t, "{\"t\":2000,\"sid\":1,\"fact\":\"reconfigured\",\"version\":\"0x100000007\",\"voters\":1,\"observers\":2,"
           "\"leader\":3}");
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    bytes_u8(&out, 0);
    ck_golden("members that change are told", (char *)out.data);
    bytes_free(&out);
    timeline_free(t);
}

/* Different data on two servers are always reported. */
TEST(data_that_differ_are_told)
{
    struct timeline *t = timeline_new(0);
    add(t, "{\"t\":1000,\"sid\":2,\"fact\":\"digest-mismatch\",\"zxid\":\"0x5\",\"expected\":7,\"actual\":8}");
    timeline_detail(t, DETAIL_INCIDENT);
    add(t, "{\"t\":2000,\"sid\":1,\"fact\":\"dropped\",\"lines\":1}");
    add(t, "{\"t\":9000,\"sid\":1,\"fact\":\"dropped\",\"lines\":20}");
    struct bytes out = {0};
    timeline_print(t, INT64_MAX, &out);
    bytes_u8(&out, 0);
    ck_golden("data that differ are told", (char *)out.data);
    bytes_free(&out);
    timeline_free(t);
}

UNIT("timeline")
