/* Tests of the administration interface: JSON layout, averages and quantiles, listing watches in portions, and the
 * four-letter words and pages of a running core. */
#include <check.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/admin_commands.h"
#include "admin/metrics.h"
#include "admin/words.h"
#include "base/map.h"
#include "base/text/json_writer.h"
#include "tests/lib/unit.h"
#include "tree/watch.h"
#include "wire/client_records.h"

static void text_is(struct bytes *b, const char *text)
{
    bytes_u8(b, 0);
    ck_assert_str_eq((const char *)b->data, text);
    bytes_free(b);
}

CASE("panel", NULL, NULL)

TEST(page_layout)
{
    struct bytes b = {0};
    struct json_writer p = {.to = &b};
    json_put_begin(&p, NULL);
    json_put_begin(&p, "none");
    json_put_end(&p);
    json_put_list(&p, "empty");
    json_put_list_end(&p);
    json_put_list(&p, "numbers");
    json_put_int(&p, NULL, 1);
    json_put_int(&p, NULL, -2);
    json_put_list_end(&p);
    json_put_list(&p, "objects");
    json_put_begin(&p, NULL);
    json_put_bool(&p, "yes", true);
    json_put_end(&p);
    json_put_begin(&p, NULL);
    json_put_null(&p, "nothing");
    json_put_end(&p);
    json_put_list_end(&p);
    json_put_list_of(&p, SLICE_OF("a\"b"));
    json_put_text(&p, NULL, "x");
    json_put_list_end(&p);
    json_put_raw(&p, "raw", SLICE_OF("0.5"));
    json_put_end(&p);
    text_is(&b, "{\n  \"none\" : { },\n  \"empty\" : [ ],\n  \"numbers\" : [ 1, -2 ],\n  \"objects\" : [ {\n    "
                "\"yes\" : true\n  }, {\n"
                "    \"nothing\" : null\n  } ],\n  \"a\\\"b\" : [ \"x\" ],\n  \"raw\" : 0.5\n}");
}

TEST(json_on_one_line)
{
    struct bytes b = {0};
    struct json_writer p = {.to = &b, .compact = true};
    json_put_begin(&p, NULL);
    json_put_hex(&p, "zxid", 0x100000004);
    json_put_list(&p, "numbers");
    json_put_int(&p, NULL, 1);
    json_put_int(&p, NULL, 2);
    json_put_list_end(&p);
    json_put_begin(&p, "none");
    json_put_end(&p);
    json_put_text(&p, "text", "a \"b\"\\\n\x01");
    json_put_end(&p);
    text_is(&b, "{\"zxid\":\"0x100000004\",\"numbers\":[1,2],\"none\":{},\"text\":\"a \\\"b\\\"\\\\\\n\\u0001\"}");
}

/* An independent parser must accept the output for any bytes, and return valid text unchanged. */
TEST(page_text)
{
    static const struct {
        struct slice in;
        const char *out;
    } rows[] = {
        {SLICE_OF("plain"), "plain"},
        {SLICE_OF("\"\\\b\f\n\r\t\x01\x7f"), "\"\\\b\f\n\r\t\x01\x7f"},
        {SLICE_OF("\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80"), "\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80"},
        {SLICE_OF("\x80"
                  "a\xc3"),
         "\xef\xbf\xbd"
         "a\xef\xbf\xbd"},
        {SLICE_OF("\xed\xa0\x80"), "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
        {SLICE_OF("\xc0\xaf\xf5"), "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
        {SLICE_OF("\xe0\x80\x80\xf4\x90\x80\x80"),
         "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bytes b = {0};
        struct json_writer p = {.to = &b};
        json_put_begin(&p, NULL);
        json_put_slice(&p, "t", rows[i].in);
        json_put_end(&p);
        json_t *o = json_loadb((const char *)b.data, b.len, 0, NULL);
        ck_assert_msg(o, "%.*s", (int)b.len, (const char *)b.data);
        ck_assert_str_eq(json_string_value(json_object_get(o, "t")), rows[i].out);
        json_decref(o);
        bytes_free(&b);
    }
}

TEST(quantiles)
{
    static struct summary s;
    ck_assert_int_eq(summary_quantile(&s, 0.5), 0);
    for (int64_t v = 1; v <= 1000; v++) summary_add(&s, v);
    ck_assert_int_eq(s.count, 1000);
    ck_assert_int_eq(s.sum, 500500);
    ck_assert(s.min == 1 && s.max == 1000);
    static const double parts[] = {0.001, 0.01, 0.5, 0.9, 0.99, 1};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        int64_t right = (int64_t)(parts[i] * 1000 + 0.5), said = summary_quantile(&s, parts[i]);
        ck_assert_msg(said >= right && said <= right + right / 8, "%f: %lld", parts[i], (long long)said);
    }
    memset(&s, 0, sizeof s);
    summary_add(&s, INT64_MAX);
    summary_add(&s, 0);
    ck_assert(s.min == 0 && summary_quantile(&s, 1) == INT64_MAX && summary_quantile(&s, 0.5) == 0);
    /* The buckets have no gaps. */
    for (int64_t v = 0; v < 100000; v++) ck_assert_uint_le(summary_bucket(v + 1) - summary_bucket(v), 1);
}

/* --- listing watches in portions --- */

struct seen_watches {
    struct map counts; /* path number -> how often */
    int calls;
};

static void see(void *arg, const struct watch_seen *watch)
{
    struct seen_watches *s = arg;
    uint64_t n = strtoull((const char *)watch->path.p + 1, NULL, 10) + 1; /* the path ends with a dot */
    map_put(&s->counts, n, (void *)((uintptr_t)map_get(&s->counts, n) + 1));
    s->calls++;
}

static void add_watches(struct watches *w, int from, int to)
{
    for (int n = from; n < to; n++) {
        char path[16];
        snprintf(path, sizeof path, "/%d.", n);
        watch_add(w, WATCH_DATA, WATCH_ONCE, slice_str(path), n % 3);
    }
}

/* The table grows several times during the listing. Watches that exist all the time must be listed exactly once. */
TEST(watches_while_more_come)
{
    enum { FIRST = 500, STEP = 400 };
    struct watches *w = watches_new(7);
    struct seen_watches s = {0};
    uint64_t at = 0;
    int there = FIRST, pieces = 0;
    ck_assert(!watch_scan(w, WATCH_DATA, &at, 10, see, &s));
    add_watches(w, 0, FIRST);
    while (watch_scan(w, WATCH_DATA, &at, 10, see, &s)) {
        if (pieces++ < 20) {
            add_watches(w, there, there + STEP);
            there += STEP;
        }
    }
    ck_assert_int_gt(pieces, 20);
    for (uint64_t n = 0; n < FIRST; n++)
        ck_assert_msg((uintptr_t)map_get(&s.counts, n + 1) == 1, "/%d was seen %d times", (int)n,
                      (int)(uintptr_t)map_get(&s.counts, n + 1));
    for (uint64_t n = FIRST; n < (uint64_t)there; n++) ck_assert_uint_le((uintptr_t)map_get(&s.counts, n + 1), 1);
    at = 0;
    ck_assert(!watch_scan(w, WATCH_CHILD, &at, SIZE_MAX, see, &s));
    map_free(&s.counts);
    watches_free(w);
}

/* --- words and pages of a standalone core --- */

static struct core *core;
static struct update u;
static struct conf conf;
static struct admin_state admin_state;
static const struct core_config config = {.sid = 1,
                                          .standalone = true,
                                          .tick_ms = 100,
                                          .min_session_ms = 200,
                                          .max_session_ms = 2000,
                                          .snap_count = 100000,
                                          .config_text = "",
                                          .seed = 3};

static void begin(void)
{
    static const char text[] = "dataDir=/dev/null/zk\nclientPort=2181\n4lw.commands.whitelist=ruok,gtmk,stmk,wchc\n";
    ck_assert_int_eq(conf_parse(&conf, "zoo.cfg", text, sizeof text - 1, NULL), 0);
    core = core_new(&config);
    admin_state = (struct admin_state){
        .conf = &conf, .core = core, .trace_mask = TRACE_MASK_USUAL, .snapshot_zxid = -1, .snapshot_s = -1};
}

static void serve(void)
{
    core_step(core, &(struct event){.type = EV_START, .now_us = 1000, .accepted_epoch = -1, .current_epoch = -1}, &u);
    update_clear(&u);
}

static void end(void)
{
    core_free(core);
    update_free(&u);
    u = (struct update){0};
    conf_free(&conf);
}

static enum net_word ask(struct slice word, struct bytes *answer)
{
    struct words_answer a = {0};
    enum net_word said = words_request(&admin_state, word, answer, &a);
    while (said == WORD_LATER && words_step(&admin_state, &a, answer)) continue;
    return said;
}

CASE("core", begin, end)

TEST(words)
{
    struct bytes b = {0};
    ck_assert_int_eq(ask(SLICE_OF("ruok"), &b), WORD_ANSWERED);
    text_is(&b, "imok");
    ck_assert_int_eq(ask(SLICE_OF("wchc"), &b), WORD_ANSWERED);
    text_is(&b, "This ZooKeeper instance is not currently serving requests\n");
    ck_assert_int_eq(ask(SLICE_OF("mntr"), &b), WORD_ANSWERED);
    text_is(&b, "mntr is not executed because it is not in the whitelist.\n");
    ck_assert_int_eq(ask(SLICE_OF("\xff\xf4\xff\xfd"), &b), WORD_ANSWERED);
    text_is(&b, "telnet close is not executed because it is not in the whitelist.\n");
    ck_assert_int_eq(ask(SLICE_OF("what"), &b), WORD_NONE);
    ck_assert_int_eq(ask(SLICE_OF("stmk\0\0\0"), &b), WORD_MORE);
    ck_assert_int_eq(ask(SLICE_OF("stmk\0\0\0\0\0\0\1\0"), &b), WORD_ANSWERED);
    text_is(&b, "256");
    serve();
    ck_assert_int_eq(ask(SLICE_OF("wchc"), &b), WORD_LATER);
    text_is(&b, "\n");
    /* The counts include two rejections and all answers except the missing one. */
    ck_assert(admin_state.received == 6 && admin_state.sent == 6);
    admin_state_reset(&admin_state);
    ck_assert(admin_state.received == 0 && admin_state.sent == 0);
}

TEST(every_page_is_json)
{
    for (int serving = 0; serving < 2; serving++) {
        if (serving) serve();
        for (size_t i = 0; admin_command_name(i); i++) {
            char path[128];
            struct admin_answer a = {0};
            snprintf(path, sizeof path, "/commands/%s", admin_command_name(i));
            if (admin_request(&admin_state, path, "", &a))
                while (admin_step(&a)) continue;
            json_t *o = json_loadb((const char *)a.body.data, a.body.len, JSON_REJECT_DUPLICATES, NULL);
            ck_assert_msg(o, "%s: %.*s", path, (int)a.body.len, (const char *)a.body.data);
            ck_assert_str_eq(json_string_value(json_object_get(o, "command")), admin_command_name(i));
            ck_assert_ptr_nonnull(json_object_get(o, "error"));
            json_decref(o);
            admin_answer_free(&a);
        }
    }
}

TEST(where_pages_are)
{
    static const struct {
        const char *path;
        bool found;
    } rows[] = {{"/commands", true}, {"/commands/", true},  {"/commands/x/y", true},
                {"/command", false}, {"/commandsx", false}, {"/", false},
                {"", false}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct admin_answer a = {0};
        ck_assert(!admin_request(&admin_state, rows[i].path, "", &a));
        ck_assert_msg(a.found == rows[i].found, "%s", rows[i].path);
        admin_answer_free(&a);
    }
}

/* --- words and pages of a member without a leader --- */

static void begin_alone(void)
{
    static const char text[] = "dataDir=/dev/null/zk\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n"
                               "readonlymode.enabled=true\nlocalSessionsEnabled=true\n"
                               "4lw.commands.whitelist=stat,mntr,conf\n"
                               "server.1=127.0.0.1:2888:3888\nserver.2=127.0.0.1:2889:3889\n";
    static struct core_config member;
    ck_assert_int_eq(conf_parse(&conf, "zoo.cfg", text, sizeof text - 1, NULL), 0);
    ck_assert_int_eq(conf_take_id(&conf, 1, NULL), 0);
    member = config;
    member.standalone = false;
    member.config_text = conf.core.config_text;
    member.read_only = member.local_sessions = true;
    core = core_new(&member);
    admin_state = (struct admin_state){.conf = &conf, .core = core};
    serve();
}

/* Returns whether the word or page with this name contains the text, as in Apache. */
static bool says(const char *word, const char *text)
{
    struct bytes b = {0};
    ck_assert_int_ne(ask(slice_str(word), &b), WORD_NONE);
    bytes_u8(&b, 0);
    bool there = strstr((const char *)b.data, text) != NULL;
    bytes_free(&b);
    return there;
}

static bool page_says(const char *name, const char *text)
{
    char path[64];
    struct admin_answer a = {0};
    snprintf(path, sizeof path, "/commands/%s", name);
    if (admin_request(&admin_state, path, "", &a))
        while (admin_step(&a)) continue;
    bytes_u8(&a.body, 0);
    bool there = strstr((const char *)a.body.data, text) != NULL;
    admin_answer_free(&a);
    return there;
}

CASE("read_only", begin_alone, end)

/* StatCommand, IsroCommand, FourLetterCommands, Commands.java (3.8.0): a read-only server is no QuorumZooKeeperServer.
 */
TEST(read_only)
{
    ck_assert(says("isro", "null")); /* isro is allowed even if the whitelist does not contain it */
    ck_assert(says("srvr", "not currently serving requests"));
    core_step(core, &(struct event){.type = EV_TIME, .now_us = 1000 + 2000000}, &u);
    ck_assert(says("isro", "ro"));
    ck_assert(says("srvr", "\nREAD-ONLY mode; serving only read-only clients\nLatency"));
    ck_assert(says("srvr", "\nMode: read-only\n"));
    ck_assert(says("stat", "\nREAD-ONLY mode; serving only read-only clients\nClients:\n"));
    ck_assert(says("mntr", "zk_server_state\tread-only\nzk_avg_latency"));
    ck_assert(!says("mntr", "zk_quorum_size"));
    ck_assert(says("conf", "peerType=0\n") && !says("conf", "membership"));
    ck_assert(says("ruok", "not in the whitelist"));
    ck_assert(page_says("is_read_only", "\"read_only\" : true"));
    ck_assert(page_says("server_stats", "\"read_only\" : true"));
    ck_assert(page_says("server_stats", "\"server_state\" : \"read-only\""));
    ck_assert(page_says("monitor", "\"server_state\" : \"read-only\"") && !page_says("monitor", "peer_state"));
    ck_assert(page_says("leader", "server is not initialized"));
    ck_assert(page_says("voting_view", "\"current_config\" : { }"));
    ck_assert(page_says("zabstate", "\"voting\" : false") && page_says("zabstate", "\"zabstate\" : \"\""));
    ck_assert(page_says("ruok", "\"error\" : null"));
}

TEST(local_sessions_are_counted)
{
    struct bytes frame = {0};
    connect_request_put(&frame, &(struct connect_request){.timeout = 2000, .passwd = SLICE_OF("")});
    bytes_u8(&frame, true); /* read-only */
    struct event e = {.type = EV_TIME, .now_us = 1000 + 2000000, .kind = LINK_CLIENT, .frame = SLICE_OF("127.0.0.1")};
    core_step(core, &e, &u);
    e.type = EV_LINK_UP;
    core_step(core, &e, &u);
    ck_assert(says("mntr", "zk_local_sessions\t0\n"));

    e.type = EV_LINK_FRAME;
    e.frame = bytes_slice(&frame);
    core_step(core, &e, &u);
    ck_assert(says("mntr", "zk_global_sessions\t0\nzk_local_sessions\t1\n"));
    bytes_free(&frame);
}

/* NettyServerCnxnFactory.java, CertificateVerifier. */
TEST(a_failed_handshake_counts_as_a_failed_authentication)
{
    core_step(core, &(struct event){.type = EV_TIME, .now_us = 1000 + 2000000}, &u);
    core_metrics(core)->unsuccessful_handshake = 2;
    ck_assert(says("mntr", "zk_auth_failed_count\t2\n"));
    ck_assert(page_says("server_stats", "\"auth_failed_count\" : 2,"));
}

static bool name_is_metric(const char *p, size_t n)
{
    return strspn(p, "abcdefghijklmnopqrstuvwxyz0123456789_") >= n;
}

CASE("core", begin, end)

/* Every metric has exactly one HELP and TYPE, followed by the samples with its name. */
TEST(prometheus_text)
{
    struct bytes b = {0};
    serve();
    metrics_put_prometheus(&admin_state, &b);
    bytes_u8(&b, 0);
    int families = 0;
    char *rest = NULL, family[128] = "";
    for (char *line = strtok_r((char *)b.data, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        char name[128], type[16];
        if (sscanf(line, "# HELP %127s", name) == 1) {
            ck_assert_ptr_nonnull(strchr(line + 7, ' '));
            ck_assert_str_ne(name, family);
            snprintf(family, sizeof family, "%s", name);
            families++;
        } else if (sscanf(line, "# TYPE %127s %15s", name, type) == 2) {
            ck_assert_str_eq(name, family);
        } else {
            size_t n = strcspn(line, "{ ");
            ck_assert_msg(name_is_metric(line, n) && strncmp(line, family, strlen(family)) == 0, "%s", line);
            ck_assert_ptr_nonnull(strchr(line, ' '));
        }
    }
    ck_assert_int_gt(families, 50);
    bytes_free(&b);
}

UNIT("panel")
