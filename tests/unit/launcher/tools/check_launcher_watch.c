/* Tests of the command `watch`: its model and its screen. */
#include <check.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "launcher/tools/watch/watch.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

static void take(struct watch_model *m, const char *text)
{
    json_t *v = json_loads(text, 0, NULL);
    ck_assert_msg(v, "%s", text);
    watch_model_take(m, v);
    json_decref(v);
}

/* Sets n running servers, of which the last is the leader. faults is the JSON of the faults of zoo1. */
static void take_cluster(struct watch_model *m, int n, const char *faults, const char *more)
{
    struct bytes b = {0};
    bytes_printf(
        &b,
        "{\"fact\":\"cluster\",\"name\":\"/home/me/demo\",\"voters\":%d,\"running\":%d,\"needed\":%d,\"leader\":%d,"
        "\"epoch\":2,\"faults\":[%s],\"servers\":[",
        n, n, n / 2 + 1, n, more);
    for (int i = 1; i <= n; i++)
        bytes_printf(
            &b,
            "%s{\"id\":%d,\"name\":\"zoo%d\",\"role\":\"%s\",\"state\":\"serving\",\"serving\":true,\"pid\":%d,"
            "\"epoch\":2,"
            "\"zxid\":\"%s\",\"sessions\":4,\"connections\":%d,\"requests\":%d,\"latency_us\":%d,\"faults\":%s}",
            i > 1 ? "," : "", i, i, i == n ? "leader" : "follower", 12000 + i, i == n ? "0x20000002a" : "0x200000028",
            i, 10, 2000, i == 1 ? faults : "{}");
    bytes_printf(&b, "]}");
    bytes_u8(&b, 0);
    take(m, (char *)b.data);
    bytes_free(&b);
}

static struct watch_model model;
static struct cells cells;

static void render(int width, int height)
{
    cells_free(&cells);
    cells_init(&cells, width, height);
    watch_render(&model, &cells, true);
}

static void setup(void)
{
    setenv("TZ", "UTC", 1);
    memset(&model, 0, sizeof model);
    memset(&cells, 0, sizeof cells);
    model.now_us = 5000000;
    model.wall_offset_us = 0;
}

static void teardown(void)
{
    cells_free(&cells);
    watch_model_free(&model);
}

/* Compares the screen with the transcript of this name. */
static void ck_screen(const char *name)
{
    struct bytes b = {0};
    for (int row = 0; row < cells.height; row++) {
        char *text = cells_row(&cells, row);
        bytes_printf(&b, "%s\n", text);
        free(text);
    }
    bytes_u8(&b, 0);
    ck_golden(name, (char *)b.data);
    bytes_free(&b);
}

static void ck_row(int row, const char *expected)
{
    char *text = cells_row(&cells, row);
    ck_assert_str_eq(text, expected);
    free(text);
}

/* Returns the first row that begins with this text, or -1. */
static int find_row(const char *with)
{
    for (int row = 0; row < cells.height; row++) {
        char *text = cells_row(&cells, row);
        bool found = strncmp(text, with, strlen(with)) == 0;
        free(text);
        if (found) return row;
    }
    return -1;
}

CASE("watch", setup, teardown)

TEST(three_servers_on_a_small_terminal_are_rows)
{
    take_cluster(&model, 3, "{}", "");
    render(80, 24);
    ck_screen("small terminal");
    ck_assert_int_eq(cells.at[3 * 80 + 19].style, STYLE_GOOD);
    ck_assert_int_eq(cells.at[5 * 80 + 1].style, STYLE_LEAD);
}

TEST(a_large_terminal_gives_each_a_column)
{
    take_cluster(&model, 3, "{\"cut_in\":[2,3],\"cut_out\":[2,3]}", "\"zoo1 isolated\"");
    render(120, 40);
    ck_screen("large terminal");
}

TEST(long_sentences_continue_on_the_next_row)
{
    take_cluster(&model, 3, "{}",
                 "\"zoo3 will be killed at step `quorum-acked` of the next write, with a power failure\"");
    for (int i = 0; i < 20; i++) {
        model.now_us += 1000000;
        watch_model_note(&model,
                         "the other servers detect the fault within syncLimit (10 s) and then start an election");
    }
    render(80, 24);
    ck_screen("long sentences");
}

/* For any size and any number of servers, the output must stay within the screen, and the first and last line must be
 * visible. */
TEST(every_size_is_drawn)
{
    static const int counts[] = {1, 3, 5, 7, 9};
    for (size_t k = 0; k < sizeof counts / sizeof *counts; k++) {
        take_cluster(&model, counts[k], "{}", "\"zoo1 isolated\",\"zoo2 isolated\",\"zoo1 slow: each way 50 ms\"");
        for (int height = 1; height < 60; height += 3) {
            for (int width = 1; width < 200; width += 7) {
                model.help = !model.help;
                render(width, height);
                int empty = 0;
                for (int i = 0; i < width * height; i++) empty += cells.at[i].ch[0] == '\0';
                ck_assert_int_eq(empty, 0);
            }
        }
        model.help = false;
        render(80, 24);
        char last[16];
        snprintf(last, sizeof last, " zoo%d ", counts[k]);
        ck_assert_int_gt(find_row(last), 0);
        ck_assert_int_gt(find_row(" FAULTS"), 0);
        /* The minimal number of visible lines of the timeline. */
        int rule = find_row("- TIMELINE");
        ck_assert_int_gt(rule, 0);
        ck_assert_int_ge(22 - rule, counts[k] <= 7 ? 8 : 6);
    }
}

TEST(events_are_sooner_than_the_next_status)
{
    take_cluster(&model, 3, "{}", "");
    model.now_us = 3012000;
    take(&model, "{\"t\":3000000,\"sid\":3,\"fact\":\"killed\",\"now\":{\"state\":\"down\",\"role\":\"-\",\"epoch\":2,"
                 "\"zxid\":\"0x20000002a\"},\"ensemble\":{\"leader\":null,\"epoch\":2,\"stopped_us\":null},\"signal\":"
                 "\"SIGKILL\",\"role\":\"leader\",\"pid\":1,"
                 "\"op\":7,\"verb\":\"kill\"}");
    take(&model, "{\"t\":3000000,\"sid\":0,\"fact\":\"unavailable\",\"ensemble\":{\"leader\":null,\"epoch\":2,"
                 "\"stopped_us\":3000000},\"cause\":\"no-leader\",\"text\":\"there is no leader\"}");
    take(&model, "{\"t\":3000400,\"sid\":1,\"fact\":\"lost-leader\",\"now\":{\"state\":\"electing\",\"role\":"
                 "\"looking\",\"epoch\":2,\"zxid\":\"0x200000028\"},\"leader\":3,\"reason\":\"connection closed\"}");
    take(&model, "{\"t\":3000500,\"sid\":2,\"fact\":\"lost-leader\",\"now\":{\"state\":\"electing\",\"role\":"
                 "\"looking\",\"epoch\":2,\"zxid\":\"0x200000028\"},\"leader\":3,\"reason\":\"connection closed\"}");
    render(80, 24);
    ck_screen("leader killed");
    char *dead = watch_dead(&model);
    ck_assert_str_eq(dead, "3");
    free(dead);
    take(&model, "{\"t\":3003000,\"sid\":2,\"fact\":\"serving\",\"now\":{\"state\":\"serving\",\"role\":\"leader\","
                 "\"epoch\":3,\"zxid\":\"0x300000000\"},\"ensemble\":{\"leader\":2,\"epoch\":3,\"stopped_us\":3000000},"
                 "\"state\":\"leading\",\"epoch\":3,\"zxid\":\"0x300000000\"}");
    take(&model, "{\"t\":3004100,\"sid\":2,\"fact\":\"write\",\"ensemble\":{\"leader\":2,\"epoch\":3,"
                 "\"stopped_us\":null},\"unavailable_us\":4100}");
    render(80, 24);
    ck_screen("another leader");
}

/* Adds an event of zoo2 at this time. */
static void take_at(int at_ms, const char *fields)
{
    char event[200];
    snprintf(event, sizeof event, "{\"t\":%d000,\"sid\":2,%s}", at_ms, fields);
    take(&model, event);
}

static void ck_lines(const char *expected)
{
    struct watch_line *lines;
    struct bytes b = {0};
    size_t n = watch_lines(&model, 20, &lines);
    for (size_t i = 0; i < n; i++) bytes_printf(&b, "%.12s|", lines[i].text);
    ck_assert_str_eq(bytes_text(&b), expected);
    watch_lines_free(lines, n);
    bytes_free(&b);
}

TEST(only_the_routine_of_a_finished_election_is_hidden)
{
    take_cluster(&model, 3, "{}", "");
    take_at(1000, "\"fact\":\"vote\",\"leader\":1");
    take_at(3000, "\"fact\":\"vote\",\"leader\":2");
    take_at(3005, "\"fact\":\"synced\",\"mode\":\"TRUNC\"");
    take_at(3010, "\"fact\":\"serving\",\"state\":\"leading\",\"epoch\":3");
    ck_lines("votes for zo|votes for zo|synchronised|");

    take_at(3020, "\"fact\":\"write\",\"unavailable_us\":20000");
    take_at(3030, "\"fact\":\"synced\",\"mode\":\"DIFF\"");
    ck_lines("votes for zo|synchronised|leads epoch |");

    /* An outage without an election keeps its lines. */
    take_at(3040, "\"fact\":\"unavailable\"");
    take_at(3050, "\"fact\":\"write\",\"unavailable_us\":10000");
    ck_lines("votes for zo|synchronised|leads epoch |writes are u|first write |writes were |");
}

TEST(a_key_s_line_heads_what_comes_of_it)
{
    take_cluster(&model, 3, "{}", "");
    model.now_us = 3000000;
    watch_model_note(&model, "key k: kill leader");
    take(&model, "{\"t\":3001000,\"sid\":3,\"fact\":\"killed\",\"now\":{\"state\":\"down\",\"role\":\"-\"},\"signal\":"
                 "\"SIGKILL\",\"role\":\"leader\",\"op\":1,"
                 "\"verb\":\"kill\"}");
    take(&model, "{\"t\":4001000,\"sid\":3,\"fact\":\"started\",\"now\":{\"state\":\"starting\",\"role\":\"-\"},"
                 "\"pid\":1,\"op\":2,\"verb\":\"restart\"}");
    struct watch_line *lines;
    size_t n = watch_lines(&model, 10, &lines);
    ck_assert_uint_eq(n, 3);
    ck_assert_str_eq(lines[0].when, "00:00:03.000");
    ck_assert_str_eq(lines[1].when, "+1.0 ms");
    ck_assert_str_eq(lines[2].when, "00:00:04.001");
    watch_lines_free(lines, n);
    n = watch_lines(&model, 1, &lines);
    ck_assert_uint_eq(n, 1);
    ck_assert_str_eq(lines[0].text, "started, pid 1");
    watch_lines_free(lines, n);
}

/* The colour depends on the kind of the event, not on its text, because the text of a fault may come from the user. */
TEST(a_line_s_colour_comes_from_its_event)
{
    static const struct {
        const char *event;
        enum style style;
    } lines[] = {
        {"\"fact\":\"digest-mismatch\",\"zxid\":\"0x5\",\"expected\":1,\"actual\":2", STYLE_BAD},
        {"\"fact\":\"fault\",\"verb\":\"slow\",\"text\":\"healed it is not\"", STYLE_BAD},
        {"\"fact\":\"fault\",\"verb\":\"heal\",\"text\":\"isolated no more\"", STYLE_GOOD},
        {"\"fact\":\"exited\",\"state\":\"crashed\",\"exit\":16", STYLE_BAD},
        {"\"fact\":\"exited\",\"state\":\"down\",\"exit\":0", STYLE_DIM},
    };
    take_cluster(&model, 3, "{}", "");
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        char event[200];
        snprintf(event, sizeof event, "{\"t\":%zu00000,\"sid\":2,%s}", i + 10, lines[i].event);
        take(&model, event);
    }
    render(200, 24);
    int rule = find_row("- TIMELINE");
    for (int i = 0; i < 5; i++) ck_assert_int_eq(cells.at[(rule + 1 + i) * 200 + 27].style, lines[i].style);
}

TEST(latency_is_of_the_requests_since_the_last_look)
{
    take_cluster(&model, 1, "{}", "");
    ck_assert_int_eq(model.servers[0].latency_us, -1);
    take(&model, "{\"fact\":\"cluster\",\"servers\":[{\"id\":1,\"state\":\"serving\",\"requests\":14,\"latency_us\":"
                 "3000,\"zxid\":\"0x1\"}]}");
    ck_assert_int_eq(model.servers[0].latency_us, 250);

    /* The value stays long enough to be read. */
    model.now_us += 1000000;
    take(&model, "{\"fact\":\"cluster\",\"servers\":[{\"id\":1,\"requests\":14,\"latency_us\":3000}]}");
    ck_assert_int_eq(model.servers[0].latency_us, 250);
    model.now_us += 5000000;
    take(&model, "{\"fact\":\"cluster\",\"servers\":[{\"id\":1,\"state\":\"serving\",\"requests\":14,\"latency_us\":"
                 "3000,\"zxid\":\"0x1\"}]}");
    ck_assert_int_eq(model.servers[0].latency_us, -1);
}

TEST(links_say_which_way)
{
    take_cluster(&model, 3, "{\"cut_in\":[2]}", "");
    ck_golden("incoming packets are dropped", model.servers[0].links);
    take_cluster(&model, 3, "{\"cut_out\":[2,3],\"delay_us\":50000}", "");
    ck_golden("outgoing packets are dropped, and there is latency", model.servers[0].links);
    take_cluster(&model, 3, "{\"cut_in\":[3],\"cut_out\":[3],\"refuses_clients\":true}", "");
    ck_golden("links say which way", model.servers[0].links);
}

/* Adds a sample that ends at this time. */
static void take_sample(int64_t at_us, int operations, int waiting_us, const char *errors)
{
    struct bytes b = {0};
    bytes_printf(&b,
                 "{\"fact\":\"sample\",\"sid\":0,\"t\":%lld,\"span_us\":100000,\"operations\":%d,\"median_us\":%s,"
                 "\"max_us\":%s,\"waiting_us\":%d,\"errors\":{%s}}",
                 (long long)at_us, operations, operations ? "400" : "null", operations ? "3000" : "null", waiting_us,
                 errors);
    bytes_u8(&b, 0);
    take(&model, (char *)b.data);
    bytes_free(&b);
}

TEST(clients_are_shown_while_traffic_runs)
{
    take_cluster(&model, 3, "{}", "");
    render(80, 24);
    ck_assert_int_eq(find_row(" TRAFFIC"), -1);
    for (int i = 1; i < 20; i++) take_sample(3000000 + i * 100000, i <= 15 ? 20 : 0, i <= 15 ? 0 : 500000, "");
    take_sample(5000000, 0, 600000, "\"ConnectionLoss\":3,\"Session expired\":1");
    render(80, 24);
    int row = find_row(" TRAFFIC");
    ck_assert_int_gt(row, 0);
    ck_row(row, " TRAFFIC  100 operations/s   max 600 ms   4 errors");
    char bars[80];
    snprintf(bars, sizeof bars, "%66s:||.", "");
    ck_row(row + 1, bars);
    model.now_us += 2000000;
    render(80, 24);
    ck_assert_int_eq(find_row(" TRAFFIC"), -1);
}

TEST(more_event_than_are_kept)
{
    take_cluster(&model, 3, "{}", "");
    for (int i = 0; i < 2 * WATCH_FACTS; i++) {
        char text[160];
        snprintf(text, sizeof text,
                 "{\"t\":%d,\"sid\":1,\"fact\":\"vote\",\"leader\":%d,\"epoch\":1,\"zxid\":\"0x1\",\"round\":1}",
                 i * 1000, i);
        take(&model, text);
    }
    ck_assert_uint_eq(model.n_events, WATCH_FACTS);
    render(80, 24);
    char expected[100];
    snprintf(expected, sizeof expected, "votes for zoo%d ", 2 * WATCH_FACTS - 1);
    char *row = cells_row(&cells, 22);
    ck_assert_msg(strstr(row, expected), "%s", row);
    free(row);
}

TEST(strange_bytes_do_not_leave_their_cell)
{
    take_cluster(&model, 1, "{}", "\"a\\u0001b \\u00e9\\u20ac \\u001b[31m\"");
    render(80, 24);
    int row = find_row(" FAULTS");
    for (int i = 0; i < 80; i++) {
        const char *ch = cells.at[row * 80 + i].ch;
        ck_assert_int_ge((unsigned char)ch[0], ' ');
    }
    ck_row(row, " FAULTS   a?b \xc3\xa9\xe2\x82\xac ?[31m");
}

UNIT("watch")
