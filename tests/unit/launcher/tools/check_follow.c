/* Tests of the pure core of `follow`: from the lines of the supervisor to the steps, the fate and the text. */
#include <stdarg.h>
#include <string.h>

#include "base/rnd.h"
#include "base/xalloc.h"
#include "launcher/tools/follow/way.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"

#define ZXID "0x100000007"
enum { LEADER = 3, SENT_US = 1000, COLUMNS = 80 };

static struct way way;
static json_t *described; /* the last result of describe() */

/* Begins a way in an ensemble of three servers, which zoo3 leads. The status lists them out of order. */
static void begin(void)
{
    json_t *servers = json_array();
    for (int id = 3; id > 0; id--)
        json_array_append_new(servers, json_pack("{s:i, s:b, s:s}", "id", id, "serving", true, "engine", "zkserver"));
    json_t *cluster = json_pack("{s:i, s:o}", "leader", LEADER, "servers", servers);
    const struct cluster_status status = cluster_status_of(cluster);
    way_begin(&way, &status);
    json_decref(cluster);
}

static void end(void)
{
    way_free(&way);
    json_decref(described);
    described = NULL;
}

/* Passes a line of JSON, which is written with ' instead of ". */
__attribute__((format(printf, 1, 2))) static void take(const char *format, ...)
{
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (char *quote = text; (quote = strchr(quote, '\''));) *quote = '"';
    json_t *line = json_loads(text, 0, NULL);
    ck_assert_msg(line != NULL, "%s", text);
    way_take(&way, line);
    json_decref(line);
}

static void pass(int sid, const char *waypoint, int at_us)
{
    take("{'waypoint':'%s','sid':%d,'at_us':%d,'zxid':'" ZXID "'}", waypoint, sid, at_us);
}

static void acknowledge(int peer, int at_us)
{
    take("{'waypoint':'ack','sid':%d,'peer':%d,'at_us':%d}", LEADER, peer, at_us);
}

/* The own client sends a create to the leader, which proposes it. */
static void propose(const char *path)
{
    way.sent_us = SENT_US;
    take("{'waypoint':'chosen','type':'create','writes':true,'path':'%s','session':'0x5','cxid':1}", path);
    pass(LEADER, "request", 1100);
    pass(LEADER, "proposal", 1100);
}

/* The leader and zoo1 form the quorum. */
static void reach_quorum(void)
{
    pass(1, "proposal", 1300);
    pass(LEADER, "durable", 2000);
    pass(1, "durable", 2300);
    acknowledge(1, 2400);
    pass(LEADER, "applied", 2450);
}

/* The slow zoo2 follows after the reply. */
static void complete(void)
{
    pass(LEADER, "reply", 2450);
    way.answered_us = 2600;
    pass(1, "applied", 2700);
    pass(2, "proposal", 5000);
    pass(2, "durable", 9000);
    acknowledge(2, 9100);
    pass(2, "applied", 9200);
}

/* The leader dies, and zoo1 leads the next epoch with a log that ends at this zxid. */
static void crash(const char *step, const char *inherited)
{
    take("{'fact':'dying','sid':%d,'t':3000,'at':'%s','zxid':'" ZXID "'}", LEADER, step);
    way.answered_us = 3100;
    way.lost = true;
    take("{'fact':'inherited','sid':1,'t':8000,'epoch':2,'zxid':'%s'}", inherited);
    take("{'fact':'serving','sid':1,'t':9000}");
    take("{'fact':'serving','sid':2,'t':9500}");
}

static const json_t *describe(void)
{
    json_decref(described);
    return described = way_json(&way);
}

/* Returns one field of each element of an array, separated by commas. inner: the object that has the field, or NULL. */
static const char *joined(const char *array, const char *inner, const char *field)
{
    static char text[256];
    const json_t *element;
    size_t i, len = 0;
    json_array_foreach(json_object_get(describe(), array), i, element)
    {
        const char *value = field_string(inner ? json_object_get(element, inner) : element, field);
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%s", i ? "," : "", value);
    }
    return text;
}

/* Returns the length of the longest line of the text for a terminal. Fails if the text lacks this word. */
static size_t widest_line(const char *word)
{
    struct bytes b = {0};
    size_t widest = 0;
    way_put_text(&b, describe());
    const char *text = bytes_text(&b);
    ck_assert_msg(strstr(text, word) != NULL, "%s", text);
    for (const char *line = text; *line; line += strcspn(line, "\n") + 1)
        if (strcspn(line, "\n") > widest) widest = strcspn(line, "\n");
    bytes_free(&b);
    return widest;
}

CASE("follow", begin, end)

TEST(the_latency_is_that_of_the_follower_in_the_quorum)
{
    propose("/paid");
    reach_quorum();
    ck_assert(!way_is_answered(&way) && !way_is_complete(&way));
    complete();
    ck_assert(way_is_complete(&way) && !way_is_interrupted(&way));
    ck_assert_str_eq(joined("steps", NULL, "step"), "request,propose,log,ack,quorum,commit,reply");
    const json_t *spent = json_object_get(described, "spent");
    ck_assert_int_eq(field_number(described, "took_us", 0), 1600);
    ck_assert_int_eq(field_number(spent, "network_us", 0), 100 + 200 + 100 + 150);
    ck_assert_int_eq(field_number(spent, "disk_us", 0), 1000);
    ck_assert_int_eq(field_number(spent, "waiting_us", 0), 50);
}

TEST(a_write_of_the_next_leader_survives)
{
    propose("/paid");
    reach_quorum();
    crash("quorum-acked", ZXID);
    ck_assert_int_eq(way_fate(&way), FATE_SURVIVED);
    ck_assert_int_eq(way_reply(&way), REPLY_CONNECTION_LOSS);
    ck_assert_str_eq(joined("steps", NULL, "step"), "request,propose,log,ack,quorum,crash,lost,elect,recover");
    ck_assert_str_eq(joined("members", "before", "write"), "logged,none,logged");
    ck_assert_str_eq(joined("members", "after", "write"), "committed,committed,logged");
}

TEST(a_write_of_the_old_leader_alone_is_lost)
{
    propose("/paid");
    pass(LEADER, "durable", 2000);
    crash("propose", "0x100000006");
    ck_assert_int_eq(way_fate(&way), FATE_DISCARDED);
    ck_assert_str_eq(joined("members", "after", "write"), "none,none,logged");
    take("{'fact':'serving','sid':%d,'t':20000}", LEADER);
    ck_assert_str_eq(joined("members", "after", "write"), "none,none,none");
    ck_assert_str_eq(joined("steps", NULL, "step"), "request,propose,crash,log,lost,elect,recover,rejoin");
}

TEST(the_fate_is_open_until_there_is_a_next_leader)
{
    propose("/paid");
    take("{'fact':'killed','sid':%d,'t':3000}", LEADER);
    ck_assert(way_is_interrupted(&way));
    ck_assert_int_eq(way_fate(&way), FATE_OPEN);
}

TEST(a_rejected_write_has_no_crash_points)
{
    propose("/paid");
    take("{'waypoint':'proposal','sid':%d,'at_us':1100,'zxid':'" ZXID "','code':%d}", LEADER, ZK_NODE_EXISTS);
    reach_quorum();
    complete();
    ck_assert_int_eq(way_fate(&way), FATE_REFUSED);
    ck_assert_str_eq(joined("steps", NULL, "kill_at"), ",,,,,,");
}

TEST(a_read_stays_on_its_server)
{
    take("{'waypoint':'chosen','type':'getData','path':'/a'}");
    pass(1, "request", 1100);
    pass(1, "reply", 1150);
    ck_assert(way_is_complete(&way));
    ck_assert_str_eq(joined("steps", NULL, "step"), "request,read,reply");
    ck_assert_str_eq(field_string(described, "request"), "get /a");
}

TEST_LOOP(lines_fit_a_terminal_and_break_between_words, 0, 2)
{
    const char *path = "/services/payments/orders/order-0000000123";
    propose(path);
    reach_quorum();
    if (_i == 0) complete();
    if (_i == 1) crash("quorum-acked", ZXID);
    ck_assert_uint_le(widest_line(path), COLUMNS);
}

/* The assertions of the core must hold for lines in any order, of any server, and with any times. */
TEST(any_lines_give_a_description)
{
    static const char *const facts[] = {"killed", "dying", "serving", "not-serving", "inherited", "unfinished"};
    for (uint64_t seed = 1; seed <= 400; seed++) {
        struct rnd rnd = {seed};
        end();
        begin();
        if (seed % 2) way.sent_us = SENT_US;
        take("{'waypoint':'chosen','type':'%s','writes':%s}", seed % 5 ? "create" : "sync",
             seed % 3 ? "true" : "false");
        for (uint64_t left = rnd_below(&rnd, 30); left > 0; left--) {
            int sid = (int)rnd_below(&rnd, 6), at_us = (int)rnd_below(&rnd, 5000);
            if (rnd_below(&rnd, 4))
                take("{'waypoint':'%s','sid':%d,'peer':%d,'at_us':%d,'zxid':'" ZXID "'}",
                     waypoint_name((enum waypoint_kind)rnd_below(&rnd, WAYPOINT_KINDS)), sid, sid, at_us);
            else
                take("{'fact':'%s','sid':%d,'t':%d,'at':'commit','zxid':'" ZXID "'}",
                     facts[rnd_below(&rnd, sizeof facts / sizeof *facts)], sid, at_us);
        }
        ck_assert_uint_le(widest_line("request"), COLUMNS);
    }
}

UNIT("follow")
