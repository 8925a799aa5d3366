/* Tests of the command `watch`: its model and its screen. */
#include <check.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "launcher/tools/watch/watch.h"
#include "launcher/tools/watch/watch_keys.h"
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
static struct watch_layout layout;

static void render(int width, int height)
{
    cells_free(&cells);
    cells_init(&cells, width, height);
    cells.ascii = true;
    watch_history_update(&model.history);
    layout = watch_render(&model, &cells);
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

static void ck_command(int key, const char *expected)
{
    char *why = NULL, *line = watch_key_command(&model, key, &why);
    ck_assert_pstr_eq(line, expected);
    free(line);
    free(why);
}

/* Returns the first row that contains this text, or -1. */
static int row_with(const char *part)
{
    for (int row = 0; row < cells.height; row++) {
        char *text = cells_row(&cells, row);
        bool found = strstr(text, part) != NULL;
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
    ck_command('r', "restart 3");
    take(&model, "{\"t\":3003000,\"sid\":2,\"fact\":\"serving\",\"now\":{\"state\":\"serving\",\"role\":\"leader\","
                 "\"epoch\":3,\"zxid\":\"0x300000000\"},\"ensemble\":{\"leader\":2,\"epoch\":3,\"stopped_us\":3000000},"
                 "\"state\":\"leading\",\"epoch\":3,\"zxid\":\"0x300000000\"}");
    take(&model, "{\"t\":3004100,\"sid\":2,\"fact\":\"write\",\"ensemble\":{\"leader\":2,\"epoch\":3,"
                 "\"stopped_us\":null},\"unavailable_us\":4100}");
    render(80, 24);
    ck_screen("another leader");
}

/* Adds an event of a server, or of the ensemble if sid is 0. */
__attribute__((format(printf, 3, 4))) static void take_at(int64_t at_us, int sid, const char *fields, ...)
{
    char own[200], event[300];
    va_list args;
    va_start(args, fields);
    vsnprintf(own, sizeof own, fields, args);
    va_end(args);
    snprintf(event, sizeof event, "{\"t\":%lld,\"sid\":%d,%s}", (long long)at_us, sid, own);
    for (char *c = event; (c = strchr(c, '\'')); c++) *c = '"';
    json_t *line = json_loads(event, 0, NULL);
    if (!line) ck_abort_msg("%s", event);
    watch_model_take(&model, line);
    json_decref(line);
}

/* Adds the kill of the last of n servers, and an election of the one before it, in which each server changes its vote
 * as often as possible. */
static void take_election(int64_t at_us, int n, int epoch)
{
    int winner = n - 1;
    take_at(at_us, n, "'fact':'killed','signal':'SIGKILL','role':'leader','op':%d,'verb':'kill'", epoch);
    take_at(at_us, 0, "'fact':'unavailable','cause':'no-leader','text':'there is no leader'");
    take_at(at_us + 1000, 1, "'fact':'lost-leader','leader':%d,'reason':'connection closed'", n);
    for (int sid = 1; sid <= winner; sid++)
        for (int best = sid; best <= winner; best++)
            take_at(at_us + 2000 + best * 100, sid, "'fact':'vote','leader':%d,'epoch':%d,'zxid':'0x%x00000002'", best,
                    epoch - 1, epoch - 1);
    take_at(at_us + 3000, winner, "'fact':'elected','leader':%d,'votes':%d,'voters':%d", winner, winner, n);
    take_at(at_us + 4000, winner, "'fact':'epoch','epoch':%d", epoch);
    for (int sid = 1; sid < winner; sid++)
        take_at(at_us + 4500 + sid, winner, "'fact':'sync-sent','peer':%d,'mode':'DIFF'", sid);
    take_at(at_us + 5000, winner, "'fact':'serving','state':'leading','epoch':%d", epoch);
    take_at(at_us + 7000, winner, "'fact':'write','unavailable_us':7000");
}

/* Adds an incident without an outage. Its title is "fault N". */
static void take_fault(int64_t at_us, int number)
{
    take_at(at_us, 0, "'fact':'fault','verb':'slow','op':%d,'text':'fault %d'", 1000 + number, number);
}

static void press(enum list_key key)
{
    watch_history_update(&model.history);
    watch_list_press(&model.list, &model.history, &layout.list, key);
    render(cells.width, cells.height);
}

TEST(an_election_fits_a_small_terminal)
{
    static const char *const names[] = {[3] = "election of three", [5] = "election of five", [7] = "election of seven"};
    for (int n = 3; n <= 7; n += 2) {
        teardown();
        setup();
        take_cluster(&model, n, "{}", "");
        take_election(1000000, n, 2);
        take_election(2000000, n, 3);
        render(80, 24);
        ck_screen(names[n]);
        ck_assert_int_gt(row_with("won because"), 0);
        ck_assert_int_gt(row_with("First write"), 0);
    }
}

TEST(a_truncation_keeps_its_line)
{
    take_cluster(&model, 3, "{}", "");
    take_election(1000000, 3, 2);
    take_at(1004800, 1, "'fact':'synced','mode':'TRUNC','zxid':'0x100000002'");
    take_at(1004900, 1, "'fact':'synced','mode':'DIFF'");
    render(80, 24);
    ck_assert_int_eq(row_with("synchronised: TRUNC"), row_with("Synchronise") - 1);
    ck_assert_int_eq(row_with("synchronised: DIFF"), -1);
}

TEST(the_election_stays_above_later_entries)
{
    take_cluster(&model, 3, "{}", "");
    take_election(1000000, 3, 2);
    for (int i = 1; i <= 30; i++) take_fault(2000000 + i * 1000, i);
    render(80, 24);
    ck_assert_int_gt(row_with("First write"), 0);
    ck_assert_int_eq(row_with("fault 30"), 22);
}

TEST(a_key_s_line_belongs_to_its_incident)
{
    take_cluster(&model, 3, "{}", "");
    watch_history_note(&model.history, 999000, "key k: kill leader", true);
    take_election(1000000, 3, 2);
    watch_history_note(&model.history, 2000000, "key h: heal", true);
    take_fault(4000000, 1);
    render(80, 24);
    ck_assert_uint_eq(model.history.n_entries, 3);
    ck_assert_int_gt(row_with("key k"), row_with("won because"));
    ck_assert_int_gt(row_with("00:00:02  key h"), 0);
}

TEST(new_events_do_not_move_a_selection)
{
    take_cluster(&model, 3, "{}", "");
    for (int i = 1; i <= 40; i++) take_fault(i * 1000, i);
    render(80, 24);
    for (int i = 0; i < 3; i++) press(LIST_UP);
    int row = find_row(">");
    ck_assert_int_eq(row_with("fault 38"), row);

    take_election(1000000, 3, 2);
    watch_model_note(&model, "a note");
    render(80, 24);
    ck_assert_int_eq(find_row(">"), row);
    ck_assert_int_eq(row_with("fault 38"), row);
}

/* After any keys and sizes, the selection is on the screen, unless the user has scrolled into its card. */
TEST(the_selection_stays_visible)
{
    take_cluster(&model, 5, "{}", "");
    for (int i = 1; i <= 30; i++) {
        take_election(i * 1000000, 5, i + 1);
        take_fault(i * 1000000 + 500000, i);
    }
    render(80, 24);
    unsigned seed = 1;
    for (int i = 0; i < 1000; i++) {
        seed = seed * 1103515245 + 12345;
        enum list_key key = (enum list_key)((seed >> 16) % (LIST_ENTER + 1));
        if ((seed >> 24) % 8 == 0) render(60 + (int)(seed >> 8) % 60, 14 + (int)(seed >> 12) % 30);
        press(key);
        ck_assert(model.list.selected_us);
        bool is_inside_card = model.list.top_us == model.list.selected_us && model.list.top_row > 0;
        bool is_page = key == LIST_PAGE_UP || key == LIST_PAGE_DOWN;
        if (!is_page || !is_inside_card) ck_assert_int_gt(find_row(">"), 0);
    }
}

TEST(pages_reach_both_ends)
{
    take_cluster(&model, 3, "{}", "");
    for (int i = 1; i <= 50; i++) take_fault(i * 1000, i);
    render(80, 24);
    for (int i = 0; i < 5; i++) press(LIST_PAGE_UP);
    ck_assert_int_eq(find_row(">"), find_row("- TIMELINE") + 1);
    ck_row(find_row(">"), ">+ 00:00:00  fault 1");
    for (int i = 0; i < 5; i++) press(LIST_PAGE_DOWN);
    ck_assert_int_eq(find_row(">"), row_with("fault 50"));
}

/* The events of each election arrive out of order, and the incidents are updated after each event. */
TEST(live_incidents_equal_those_of_the_whole_log)
{
    take_cluster(&model, 5, "{}", "");
    for (int i = 1; i <= 20; i++) take_election(i * 3000000, 5, i + 1);
    const struct events_log *log = &model.history.log;
    struct incidents whole;
    incidents_find(&whole, log);
    ck_assert_uint_eq(whole.n, 20);

    struct watch_history live = {0};
    for (size_t i = 0; i < log->n_events; i++) {
        bool swaps = (i ^ 1) < log->n_events && log->events[i].at_us != log->events[i ^ 1].at_us &&
                     log->events[i].kind != TRACE_WRITE && log->events[i ^ 1].kind != TRACE_WRITE;
        watch_history_add(&live, &log->events[swaps ? i ^ 1 : i]);
        watch_history_update(&live);
    }
    ck_assert_uint_eq(live.n_entries, whole.n);
    for (size_t i = 0; i < whole.n; i++) {
        const struct incident *a = live.entries[i].incident, *b = &whole.all[i];
        ck_assert_str_eq(a->what, b->what);
        ck_assert_mem_eq(a->marks, b->marks, sizeof a->marks);
        ck_assert(a->first == b->first && a->end == b->end && a->rounds == b->rounds && a->over == b->over);
        ck_assert_int_eq(incident_outage_us(a), 7000);
    }
    watch_history_free(&live);
    incidents_free(&whole);
}

TEST(an_event_of_the_file_is_not_added_again)
{
    take_at(1000, 1, "'fact':'vote','leader':1");
    take_at(1000, 1, "'fact':'vote','leader':1,'ensemble':{}");
    ck_assert_uint_eq(model.history.log.n_events, 1);

    /* One step of a server can report several events of one kind. */
    take_at(2000, 1, "'fact':'vote','leader':1,'ensemble':{}");
    take_at(2000, 1, "'fact':'vote','leader':2,'ensemble':{}");
    ck_assert_uint_eq(model.history.log.n_events, 3);
}

TEST(keys_act_on_the_selection)
{
    take_cluster(&model, 3, "{}", "");
    ck_command('k', "kill leader");
    ck_command('r', NULL);
    watch_select_next(&model, false);
    watch_select_next(&model, false);
    ck_command('k', "kill zoo2");
    ck_command('r', "restart zoo2");
    ck_command('p', "pause zoo2");
    ck_command('i', "isolate zoo2");
    ck_command('f', "kill follower");
    model.servers[1].state = SERVER_PAUSED;
    ck_command('p', "resume zoo2");
    render(80, 24);
    ck_row(23, " zoo2: k kill  r restart  p resume  i isolate  h heal  Esc back  ? help  q quit");

    /* A key never hits another server because the selected one was removed. */
    take_cluster(&model, 1, "{}", "");
    ck_command('k', "kill zoo2");
}

TEST(each_of_many_services_can_be_selected)
{
    enum { SERVICES = 32 };
    json_t *services = json_array();
    json_array_append_new(services, json_pack("{s:s,s:s}", "name", "worker-1", "state", "exited"));
    for (int i = 1; i <= SERVICES; i++) {
        json_t *name = i == 3 ? json_sprintf("%060d", i) : json_sprintf("worker-%d", i);
        json_array_append_new(services, i == 2
                                            ? json_pack("{s:o,s:s,s:i}", "name", name, "state", "crashed", "exit", 1)
                                            : json_pack("{s:o,s:s,s:i}", "name", name, "state", "running", "pid", i));
    }
    json_t *status = json_pack("{s:s,s:[{s:i}],s:o}", "fact", "cluster", "servers", "id", 1, "services", services);
    watch_model_take(&model, status);
    json_decref(status);

    watch_select_next(&model, true);
    for (int i = 1; i <= SERVICES; i++) {
        watch_select_next(&model, true);
        render(80, 24);
        if (i == 3) ck_screen("services");
        char shown[40];
        snprintf(shown, sizeof shown, i == 3 ? ">000" : ">worker-%d ", i);
        ck_assert_int_gt(row_with(shown), 0);
        ck_assert_int_eq(row_with("isolate"), -1);
        ck_assert_int_eq(row_with("h heal"), 23);
    }
    ck_command('k', "kill service:worker-32");
    ck_command('i', NULL);
}

TEST(the_countdown_ends_with_sync_limit)
{
    take_cluster(&model, 3, "{}", "");
    model.sync_limit_us = 10000000;
    model.stopped_us = model.now_us - 2500000;
    render(80, 24);
    ck_assert_int_eq(find_row(" ELECTION"), -1);

    model.servers[0].is_cut_off = true;
    render(80, 24);
    ck_row(find_row(" ELECTION"), " ELECTION within 7.5 s, when the followers time out (syncLimit: 10 s)");
    model.now_us += 8000000;
    render(80, 24);
    ck_row(find_row(" ELECTION"), " ELECTION as soon as the followers time out (syncLimit: 10 s)");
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
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        teardown();
        setup();
        take_cluster(&model, 3, "{}", "");
        take_at(1000000, 2, "%s", lines[i].event);
        render(200, 24);
        ck_assert_int_eq(cells.at[row_with("+0.0 ms") * 200 + 26].style, lines[i].style);
    }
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
    ck_row(row, " TRAFFIC  100 operations/s   max 600 ms   4 errors in 10 s");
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
    json_t *line = json_pack("{s:s,s:s,s:s}", "fact", "fault", "verb", "slow", "text", "an old fault");
    struct event_line event = event_line_of(line);
    for (event.at_us = 1; event.at_us <= 2 * EVENTS_KEPT; event.at_us++) watch_history_add(&model.history, &event);
    json_decref(line);
    render(80, 24);
    ck_assert_int_gt(row_with("more events"), 0);

    take_election(1000000, 3, 2);
    ck_assert_uint_lt(model.history.log.n_events, EVENTS_KEPT + 100);
    render(80, 24);
    ck_assert_int_gt(row_with("zoo2 won because"), 0);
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
