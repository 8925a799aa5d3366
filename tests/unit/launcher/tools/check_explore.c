/* Tests of the pure parts of `explore`: names of requests, the plan, the schedule, judgements, the comparison of data,
 * and accepted findings. check_error_text.c tests the errors of commands. */
#include <stdio.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/terminal/wrap.h"
#include "launcher/tools/explore/judge/aliases.h"
#include "launcher/tools/explore/judge/defects.h"
#include "launcher/tools/explore/judge/known.h"
#include "launcher/tools/explore/judge/renumbering.h"
#include "launcher/tools/explore/plan/races.h"
#include "launcher/tools/explore/plan/schedule.h"
#include "launcher/tools/explore/report/finding_text.h"
#include "tests/lib/txn_make.h"
#include "tests/lib/unit.h"
#include "wire/client_records.h"
#include "wire/proto.h"

/* --- names --- */

static const char *pattern(const char *path)
{
    static struct bytes b;
    bytes_clear(&b);
    path_pattern_put(&b, slice_str(path), SLICE_NULL);
    bytes_u8(&b, 0);
    return (const char *)b.data;
}

CASE("explore", NULL, NULL)

TEST(patterns_of_paths)
{
    ck_assert_str_eq(pattern("/visits"), "/visits");
    ck_assert_str_eq(pattern("/jobs/entry-100-0000000012"), "/jobs/entry-100-#");
    ck_assert_str_eq(pattern("/l/451d6ce4d3c34e3c8e38b4f7a0433558__lock__0000000000"), "/l/*__lock__#");
    ck_assert_str_eq(pattern("/l/_c_e8d6322c-78bc-41de-8cf5-e1f67b60f235-latch-0000000001"), "/l/_c_*-latch-#");
    ck_assert_str_eq(pattern("/election/x-100012345670000-n"), "/election/x-*-n");
    ck_assert_str_eq(pattern("/2026/1234567/defaced"), "/2026/1234567/defaced");
    ck_assert_str_eq(pattern("/a\nb\x1b"), "/a?b?");
}

TEST(names_of_points)
{
    static const char *const names[] = {
        "set /visits:reply lost",       "set /visits, 2nd:request lost",  "create /a-#, 11th:reply lost",
        "deleted /a:b, 2nd:event lost", "close, 3rd:request lost",        "get /a, 2nd, 1st:reply lost",
        "get /a, 1st, 1st:reply lost",  "get /a:late until x:reply lost", "set /a, 2nd:late",
        "set /a:late until get /a, 3rd"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct point p;
        ck_assert(point_parse(names[i], &p));
        char *again = point_text(&p);
        ck_assert_str_eq(again, names[i]);
        free(again);
        point_free(&p);
    }
    struct point none;
    ck_assert(!point_parse("set /visits", &none));
    ck_assert(!point_parse("set /visits:later", &none));
    ck_assert(!point_parse(":reply lost", &none));
}

/* Writes, reads, and whether the reply depends on the write. */
static const struct {
    const char *write, *read;
    bool changes;
} pairs[] = {
    {"set /a", "get /a", true},       {"set /a", "list /a", false},     {"create /a/b-#", "list /a", true},
    {"delete /a", "list /", true},    {"set /a/b", "list /a", false},   {"create /a/b", "get /a", false},
    {"create /a", "exists /a", true}, {"check /a", "get /a", false},    {"set /a", "sync /a", false},
    {"multi", "get /a", false},       {"create /ab", "list /a", false},
};

TEST_LOOP(writes_that_change_a_reply, 0, sizeof pairs / sizeof *pairs)
{
    ck_assert_int_eq(
        place_changes(request_name_parse(slice_str(pairs[_i].write)), request_name_parse(slice_str(pairs[_i].read))),
        pairs[_i].changes);
}

/* --- the record --- */

/* Appends a frame to a record, as a server writes it. */
static void put_frame(struct bytes *record, enum traced kind, int64_t session, const struct bytes *frame)
{
    static int64_t now = 1000;
    struct bytes one = {0};
    traced_frame_put(&one, &(struct traced_frame){now += 1000, kind, 1, session, bytes_slice(frame)});
    bytes_i32(record, (int32_t)one.len);
    bytes_put(record, one.data, one.len);
    bytes_free(&one);
}

static void put_set(struct bytes *record, int32_t xid, const char *path, const char *data, enum traced kind)
{
    struct bytes frame = {0};
    request_header_put(&frame, &(struct request_header){xid, OP_SET_DATA});
    set_data_request_put(&frame, &(struct set_data_request){slice_str(path), slice_str(data), -1});
    put_frame(record, kind, 7, &frame);
    bytes_free(&frame);
}

static void put_reply(struct bytes *record, int32_t xid, int32_t err)
{
    struct bytes frame = {0};
    reply_header_put(&frame, &(struct reply_header){xid, 5, err});
    put_frame(record, TRACED_REPLY, 7, &frame);
    bytes_free(&frame);
}

/* A log of two writes, the first of which is `lost`. */
static void make_log(struct request_log *l, bool lost)
{
    struct bytes record = {0};
    put_set(&record, 1, "/a", "1", TRACED_REQUEST);
    if (lost) put_set(&record, 1, "/a", "1", TRACED_LOST);
    put_reply(&record, 1, 0);
    put_set(&record, 2, "/a", "2", TRACED_REQUEST);
    put_reply(&record, 2, ZK_BAD_VERSION);
    *l = (struct request_log){0};
    for (size_t i = 0; i < record.len; i++) ck_assert(request_log_add(l, slice_of(record.data + i, 1)));
    bytes_free(&record);
}

TEST(log_of_requests)
{
    struct request_log l;
    struct bytes text = {0};
    make_log(&l, true);
    ck_assert_uint_eq(l.n, 2);
    ck_assert_int_eq(l.list[1].nth, 2);
    ck_assert_ptr_eq(request_log_lost(&l), &l.list[0]);
    logged_put(&text, &l.list[1]);
    logged_put_answer(&text, &l.list[1]);
    ck_slice_eq(bytes_slice(&text), "set /a = 2: BADVERSION");
    bytes_free(&text);
    request_log_free(&l);
    ck_assert(!request_log_add(&l, SLICE_OF("\x7f\xff\xff\xff....")));
    request_log_free(&l);
}

TEST(a_new_session_of_the_test_does_not_succeed_its_service)
{
    struct logged_session sessions[] = {{.client = CLIENT_SERVICE},
                                        {.client = CLIENT_TEST, .is_new = true},
                                        {.client = CLIENT_SERVICE, .is_new = true},
                                        {.client = CLIENT_UNKNOWN, .is_new = true}};
    const struct request_log l = {.sessions = sessions, .n_sessions = 4};
    const struct logged hit = {.session = 1};
    ck_assert(!logged_same_client(&l, &hit, &(struct logged){.session = 2}));
    ck_assert(logged_same_client(&l, &hit, &(struct logged){.session = 3}));
    ck_assert(logged_same_client(&l, &hit, &(struct logged){.session = 4}));
}

/* Points that share a run are joined by " + ". Frees the plan. */
static void ck_plan(struct plan *p, const char *expected)
{
    struct bytes names = {0};
    bytes_text(&names);
    for (size_t i = 0; i < p->n; i++) {
        point_put(&names, &p->list[i].point);
        bytes_printf(&names, i + 1 < p->n && p->list[i + 1].joins ? " + " : "\n");
    }
    ck_assert_str_eq(bytes_text(&names), expected);
    plan_clear(p);
    bytes_free(&names);
}

/* Adds a multi that creates an ephemeral znode and deletes another one. error: that of the delete. */
static void put_multi(struct bytes *record, int32_t xid, int32_t error)
{
    struct bytes frame = {0};
    request_header_put(&frame, &(struct request_header){xid, OP_MULTI});
    multi_header_put(&frame, &(struct multi_header){OP_CREATE, false, -1});
    create_request_put(
        &frame, &(struct create_request){SLICE_OF("/me-"), SLICE_OF("x"), ACL_WORLD_ALL, MODE_EPHEMERAL_SEQUENTIAL});
    multi_header_put(&frame, &(struct multi_header){OP_DELETE, false, -1});
    delete_request_put(&frame, &(struct delete_request){SLICE_OF("/job"), -1});
    multi_header_put(&frame, &(struct multi_header){OP_ERROR, true, -1});
    put_frame(record, TRACED_REQUEST, 7, &frame);
    bytes_clear(&frame);
    reply_header_put(&frame, &(struct reply_header){xid, 5, 0});
    multi_header_put(&frame, &(struct multi_header){error ? OP_ERROR : OP_CREATE, false, 0});
    if (error) bytes_i32(&frame, 0);
    if (!error) jute_put_string(&frame, SLICE_OF("/me-0000000003"));
    multi_header_put(&frame, &(struct multi_header){error ? OP_ERROR : OP_DELETE, false, error});
    if (error) bytes_i32(&frame, error);
    multi_header_put(&frame, &(struct multi_header){OP_ERROR, true, -1});
    put_frame(record, TRACED_REPLY, 7, &frame);
    bytes_free(&frame);
}

TEST(a_multi_with_its_result)
{
    struct request_log l = {0};
    struct bytes record = {0}, text = {0};
    put_multi(&record, 1, ZK_NO_NODE);
    put_multi(&record, 2, 0);
    ck_assert(request_log_add(&l, bytes_slice(&record)));
    for (size_t i = 0; i < l.n; i++) {
        logged_put(&text, &l.list[i]);
        logged_put_answer(&text, &l.list[i]);
        bytes_u8(&text, '\n');
    }
    ck_slice_eq(bytes_slice(&text), "multi (create -e /me- = 'x', delete /job): NONODE\n"
                                    "multi (create -e /me-0000000003 = 'x', delete /job)\n");
    ck_assert_uint_eq(l.n_ephemerals, 1);
    ck_assert_str_eq(l.ephemerals[0].pattern, "/me-#");
    bytes_free(&text);
    bytes_free(&record);
    request_log_free(&l);
}

/* _i: the writes succeed, so only their number shows that the client makes no progress. */
TEST_LOOP(a_repeated_write_is_no_progress, 0, 2)
{
    struct request_log l = {.nth_most = 5};
    struct bytes record = {0};
    for (int32_t xid = 1; xid <= 20; xid++) {
        put_set(&record, xid, "/a", "1", TRACED_REQUEST);
        put_reply(&record, xid, _i ? 0 : ZK_BAD_VERSION);
    }
    ck_assert(request_log_add(&l, bytes_slice(&record)));
    ck_assert_int_eq(l.active_us, l.list[_i ? 4 : 0].at_us);
    bytes_free(&record);
    request_log_free(&l);
}

/* --- the plan --- */

/* Adds a successful write for each of these paths, which are separated by blanks. */
static void add_writes(struct request_log *l, const char *paths)
{
    struct bytes record = {0};
    char *copy = xstrdup(paths), *rest = copy;
    for (int32_t xid = 1; rest; xid++) {
        put_set(&record, xid, strsep(&rest, " "), "1", TRACED_REQUEST);
        put_reply(&record, xid, 0);
    }
    ck_assert(request_log_add(l, bytes_slice(&record)));
    bytes_free(&record);
    free(copy);
}

static struct plan plan_of_writes(const char *paths, struct plan_filter filter, struct gaps *gaps)
{
    struct request_log l = {0};
    struct plan p = {0};
    add_writes(&l, paths);
    plan_faults(&p, &l, 1, &filter, gaps);
    plan_arrange(&p, &filter, gaps);
    request_log_free(&l);
    return p;
}

#define ONLY(fault) ((fault_set)1 << POINT_##fault)

TEST(plan_of_faults)
{
    struct request_log logs[2];
    struct plan p = {0};
    struct gaps gaps = {0};
    struct plan_filter filter = {.faults = faults_with(POINT_IS_DEFAULT)};
    make_log(&logs[0], false);
    make_log(&logs[1], false);
    add_writes(&logs[1], "/rare");
    plan_faults(&p, logs, 2, &filter, &gaps);
    plan_arrange(&p, &filter, &gaps);
    ck_plan(&p, "set /a:reply lost\nset /a, 2nd:reply lost\n"
                "set /a:killed\n" /* the second write has failed */
                "set /a:session expired\nset /a:late write\nset /a:request lost\nset /a:long outage\n"
                "set /a, 2nd:session expired\nset /a, 2nd:late write\nset /a, 2nd:request lost\n");
    ck_assert_str_eq(gaps.of[GAP_RARE].names[0], "set /rare");
    filter.requests = "set /b*";
    plan_faults(&p, logs, 2, &filter, &gaps);
    ck_plan(&p, "");
    gaps_free(&gaps);
    for (int i = 0; i < 2; i++) request_log_free(&logs[i]);
}

/* The first letters of `get` and `set` differ in the same bits as the numbers 16 and 4. */
TEST(requests_with_similar_names_and_numbers_are_not_confused)
{
    struct request_log l = {0};
    struct plan p = {0};
    struct gaps gaps = {0};
    struct bytes record = {0}, get = {0};
    for (int32_t xid = 1; xid <= 40; xid += 2) {
        bytes_clear(&get);
        request_header_put(&get, &(struct request_header){xid, OP_GET_DATA});
        path_watch_request_put(&get, &(struct path_watch_request){slice_str("/a"), false});
        put_frame(&record, TRACED_REQUEST, 7, &get);
        put_reply(&record, xid, ZK_NO_NODE);
        put_set(&record, xid + 1, "/a", "1", TRACED_REQUEST);
        put_reply(&record, xid + 1, 0);
    }
    ck_assert(request_log_add(&l, bytes_slice(&record)));
    plan_faults(&p, &l, 1, &(struct plan_filter){.faults = ONLY(REQUEST_LOST)}, &gaps);
    ck_assert_uint_eq(p.n, 40);
    plan_clear(&p);
    gaps_free(&gaps);
    bytes_free(&get);
    bytes_free(&record);
    request_log_free(&l);
}

TEST(kinds_come_first_and_faults_take_turns)
{
    struct gaps gaps = {0};
    struct plan_filter filter = {.faults = ONLY(KILLED) | ONLY(SESSION_EXPIRED)};
    struct plan p = plan_of_writes("/job-1 /job-2 /b", filter, &gaps);
    ck_plan(&p, "set /job-1:killed\nset /job-1:session expired\nset /b:killed\nset /b:session expired\n"
                "set /job-2:killed\nset /job-2:session expired\n");
    filter.quick = true;
    p = plan_of_writes("/job-1 /job-2 /b", filter, &gaps);
    ck_assert_uint_eq(p.n, 4);
    ck_assert_uint_eq(gaps.of[GAP_SAME_KIND].n, 2);
    plan_clear(&p);
    gaps_free(&gaps);
}

TEST(only_first_requests_share_a_run)
{
    struct gaps gaps = {0};
    struct plan p =
        plan_of_writes("/a /b /a /c /d", (struct plan_filter){.faults = ONLY(REPLY_LOST), .combines = true}, &gaps);
    ck_plan(&p,
            "set /a:reply lost + set /b:reply lost + set /c:reply lost + set /d:reply lost\nset /a, 2nd:reply lost\n");
    gaps_free(&gaps);
}

/* _i: with --quick. The second plan has a further request, as on another machine. */
TEST_LOOP(each_point_is_in_one_shard, 0, 2)
{
    struct gaps gaps = {0};
    struct plan_filter filter = {.faults = ONLY(REPLY_LOST) | ONLY(KILLED), .quick = _i, .shards = 3};
    struct map seen = {0};
    for (filter.shard = 1; filter.shard <= filter.shards; filter.shard++) {
        struct plan p =
            plan_of_writes(filter.shard == 2 ? "/x /a /b /c /d /e /f /g /a" : "/a /b /c /d /e /f /g /a", filter, &gaps);
        ck_assert_uint_gt(p.n, 0);
        for (size_t i = 0; i < p.n; i++) {
            char *name = point_text(&p.list[i].point);
            if (!strstr(name, "/x")) ck_assert_ptr_null(map_put(&seen, hash_bytes(1, name, strlen(name)), &seen));
            free(name);
        }
        plan_clear(&p);
    }
    ck_assert_uint_eq(seen.count, _i ? 14 : 16);
    map_free(&seen);
    gaps_free(&gaps);
}

/* The paths of three runs, and the names that the requests of the first one get. */
static const struct {
    const char *paths[USUAL_RUNS], *names;
} varying[] = {
    {{"/w/box-4711", "/w/box-4712", "/w/box-4720"}, "/w/box-*"},
    {{"/w/a.x /w/own", "/w/b.x /w/own", "/w/c.x /w/own"}, "/w/*.x /w/own"},
    {{"/w/kqz /w/own", "/w/abb /w/own", "/w/abb /w/own"}, "/w/* /w/own"},
    {{"/t1/h:80/s /t1/lock-a", "/t2/h:81/s /t2/lock-b", "/t3/lock-c /t3/h:82/s"}, "/*/h:*/s /*/lock-*"},
    {{"/a /once", "/a", "/a"}, "/a /once"},
};

TEST_LOOP(names_that_differ_in_each_run, 0, sizeof varying / sizeof *varying)
{
    struct request_log logs[USUAL_RUNS] = {0};
    struct bytes names = {0};
    for (int i = 0; i < USUAL_RUNS; i++) add_writes(&logs[i], varying[_i].paths[i]);
    char *aliases = aliases_learn(logs, USUAL_RUNS);
    for (size_t i = 0; i < logs[0].n; i++) bytes_printf(&names, "%s%s", i ? " " : "", logged_place(&logs[0].list[i]));
    ck_assert_str_eq(bytes_text(&names), varying[_i].names);
    for (int i = 0; i < USUAL_RUNS; i++) request_log_free(&logs[i]);
    bytes_free(&names);
    free(aliases);
}

TEST(a_multi_is_named_by_its_first_write)
{
    struct bytes frame = {0}, name = {0};
    request_header_put(&frame, &(struct request_header){1, OP_MULTI});
    multi_header_put(&frame, &(struct multi_header){OP_CHECK, false, -1});
    check_request_put(&frame, &(struct check_request){SLICE_OF("/epoch"), 0});
    multi_header_put(&frame, &(struct multi_header){OP_DELETE, false, -1});
    delete_request_put(&frame, &(struct delete_request){SLICE_OF("/job"), -1});
    multi_header_put(&frame, &(struct multi_header){OP_ERROR, true, -1});
    ck_assert(request_name_put(&name, bytes_slice(&frame), SLICE_NULL));
    ck_slice_eq(bytes_slice(&name), "multi /job");
    ck_assert(request_has_path(bytes_slice(&frame), SLICE_OF("/epoch")));
    ck_assert(!request_has_path(slice_of(frame.data, 30), SLICE_OF("/job")));
    bytes_free(&frame);
    bytes_free(&name);
}

/* --- the schedule --- */

/* The samples of one point (passed, missed, failed, as others, silent, data; upper case: judged again after a run
 * without a fault), and its runs and failures at the end. */
static const struct {
    const char *samples;
    int runs, failures;
} courses[] = {
    {"p", 1, 0},  {"ff", 2, 2}, {"o", 1, 1},  {"fpppp", 5, 1}, {"fpfpf", 5, 3}, {"mm", 0, 0},
    {"mp", 1, 0}, {"sp", 1, 0}, {"ss", 2, 2}, {"dP", 1, 0},    {"dFf", 2, 2},   {"fmf", 2, 2},
};

TEST_LOOP(runs_of_one_point, 0, sizeof courses / sizeof *courses)
{
    static const char letters[] = "pmfosd";
    struct gaps gaps = {0};
    struct plan p = plan_of_writes("/a", (struct plan_filter){.faults = ONLY(REPLY_LOST)}, &gaps);
    struct schedule s;
    schedule_init(&s, &p, &(struct schedule_rules){.repeats = true, .misses = 1});
    for (const char *c = courses[_i].samples; *c; c++) {
        ck_assert_uint_eq(schedule_due(&s), 1);
        bool is_control = schedule_next(&s).is_control;
        ck_assert_int_eq(is_control, *c < 'a');
        if (is_control) schedule_control_ended(&s);
        schedule_sample(&s, 0, (enum sample)(strchr(letters, *c | ' ') - letters));
    }
    ck_assert_uint_eq(schedule_due(&s), 0);
    ck_assert_uint_eq(s.done, 1);
    ck_assert_int_eq(s.trials[0].runs, courses[_i].runs);
    ck_assert_int_eq(s.trials[0].failures, courses[_i].failures);
    schedule_free(&s);
    plan_clear(&p);
    gaps_free(&gaps);
}

/* _i: the one point of 20 that fails. */
TEST_LOOP(a_failed_run_is_split_until_one_point_is_left, 0, 20)
{
    struct gaps gaps = {0};
    struct plan p = plan_of_writes("/a /b /c /d /e /f /g /h /i /j /k /l /m /n /o /p /q /r /s /t",
                                   (struct plan_filter){.faults = ONLY(REPLY_LOST), .combines = true}, &gaps);
    struct schedule s;
    size_t runs = 0;
    schedule_init(&s, &p, &(struct schedule_rules){0});
    for (; schedule_due(&s) > 0; runs++) {
        struct task t = schedule_next(&s);
        bool fails = false;
        for (size_t i = 0; i < t.n; i++) fails |= t.points[i] == (size_t)_i;
        if (fails && t.n > 1) schedule_split(&s, &t, true);
        for (size_t i = 0; i < t.n && (!fails || t.n == 1); i++)
            schedule_sample(&s, t.points[i], fails ? SAMPLE_FAILED : SAMPLE_PASSED);
    }
    ck_assert_uint_eq(s.done, 20);
    ck_assert_uint_lt(runs, 20);
    for (int i = 0; i < 20; i++) ck_assert_int_eq(s.trials[i].failures, i == _i);
    schedule_free(&s);
    plan_clear(&p);
    gaps_free(&gaps);
}

/* --- another order --- */

/* Adds a read or a write of a session. late: it has waited for others. */
static void add_request(struct request_log *l, int session, int32_t op, const char *path, bool late)
{
    static int64_t now = 1000;
    struct bytes frame = {0}, record = {0};
    request_header_put(&frame, &(struct request_header){1, op});
    if (op == OP_SET_DATA)
        set_data_request_put(&frame, &(struct set_data_request){slice_str(path), slice_str("1"), -1});
    else
        path_watch_request_put(&frame, &(struct path_watch_request){slice_str(path), false});
    for (int kind = late ? TRACED_LATE : TRACED_REQUEST; kind >= 0; kind = kind == TRACED_LATE ? TRACED_REQUEST : -1) {
        size_t at = record.len;
        bytes_i32(&record, 0);
        traced_frame_put(&record, &(struct traced_frame){now += 1000, kind, session, session, bytes_slice(&frame)});
        be32_put(record.data + at, (uint32_t)(record.len - at - 4));
    }
    ck_assert(request_log_add(l, bytes_slice(&record)));
    bytes_free(&record);
    bytes_free(&frame);
}

TEST(plan_of_races)
{
    struct request_log l = {0};
    struct plan p = {0};
    for (int session = 1; session <= 2; session++) {
        add_request(&l, session, OP_GET_DATA, "/a", false);
        add_request(&l, session, OP_SET_DATA, "/a", false);
        add_request(&l, session, OP_SET_DATA, session == 1 ? "/b" : "/c", false);
    }
    plan_races(&p, &l, 1, &(struct plan_filter){0}, NULL);
    ck_plan(&p, "get /a:late\nset /a:late\nset /a:late until get /a, 2nd\n");
    request_log_free(&l);
}

/* The next request of the second session depends on the reply to its read. */
TEST(a_race_ends_with_the_last_read)
{
    struct request_log l = {0};
    struct plan p = {0};
    add_request(&l, 1, OP_SET_DATA, "/a", false);
    add_request(&l, 2, OP_GET_DATA, "/a", false);
    plan_races(&p, &l, 1, &(struct plan_filter){0}, NULL);
    ck_plan(&p, "set /a:late\nset /a:late until get /a\n");
    request_log_free(&l);
}

TEST(polling_is_one_request)
{
    struct request_log l = {0};
    struct plan p = {0};
    for (int i = 0; i < 1000; i++) add_request(&l, 1, OP_EXISTS, "/a", false);
    add_request(&l, 2, OP_SET_DATA, "/a", false);
    add_request(&l, 1, OP_EXISTS, "/a", false);
    plan_races(&p, &l, 1, &(struct plan_filter){0}, NULL);
    ck_plan(&p, "exists /a:late\n");
    request_log_free(&l);
}

TEST(a_second_read_is_no_polling)
{
    struct request_log l = {0};
    struct plan p = {0};
    for (int i = 0; i < 2; i++) add_request(&l, 1, OP_EXISTS, "/a", false);
    add_request(&l, 2, OP_SET_DATA, "/a", false);
    plan_races(&p, &l, 1, &(struct plan_filter){0}, NULL);
    ck_plan(&p, "exists /a:late\nexists /a, 2nd:late\n");
    request_log_free(&l);
}

TEST(description_of_a_race)
{
    struct request_log l = {0};
    struct bytes text = {0};
    add_request(&l, 1, OP_GET_DATA, "/a", false);
    add_request(&l, 2, OP_SET_DATA, "/a", false);
    ck_assert_ptr_null(request_log_late(&l));
    add_request(&l, 1, OP_SET_DATA, "/a", true);
    ck_assert_ptr_eq(request_log_late(&l), &l.list[2]);
    race_put(&text, &l);
    ck_slice_eq(bytes_slice(&text), "    session 1                       session 2\n"
                                    "    get /a\n"
                                    "                                    set /a = 1\n"
                                    "    set /a = 1    <- usually earlier\n");
    bytes_free(&text);
    request_log_free(&l);
}

/* --- judgements --- */

/* The text of the last finding of judge_output(). */
static char described[1000];

/* exit: -1 if the command hangs. The judgement has no valid pointers. */
static struct judgement judge_output(int exit, const char *output, enum point_fault fault, bool is_strict)
{
    struct point p = {.name = "set /a", .nth = 1, .fault = fault ? fault : POINT_REPLY_LOST};
    struct evidence e = {.point = &p, .exit = exit, .hung = exit < 0};
    struct baseline usual = {.contents = &(struct contents){0}, .n_contents = 1, .is_strict = is_strict};
    struct bytes text = {0};
    make_log(&e.log, fault != POINT_NONE);
    e.log.is_cut = fault_has(fault, POINT_IS_LONG);
    if (fault_has(fault, POINT_RECURS)) e.log.list[e.log.hit++].lost = true; /* the next request is hit, too */
    bytes_printf(&e.output, "%s", output);
    struct judgement j = judge(&e, &usual);
    if (result_is_finding(j.result))
        finding_put_body(&text, &(struct finding){&e, &usual, &j, .runs = 5, .failures = 1});
    snprintf(described, sizeof described, "%s", bytes_text(&text));
    bytes_free(&text);
    evidence_free(&e);
    return j;
}

#define TRACE "Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n"

static const struct {
    int exit;
    const char *output;
    enum point_fault fault; /* POINT_NONE: a fault that was not reached */
    bool is_strict;
    enum result result;
    enum client_cause cause;
} judged[] = {
    {0, "", POINT_REPLY_LOST, false, RESULT_HANDLED, CAUSE_NONE},
    {1, "", POINT_NONE, false, RESULT_NOT_REACHED, CAUSE_NONE},
    {1, "ConnectionLoss", POINT_REPLY_LOST, false, RESULT_REPORTED, CAUSE_NONE},
    {1, "ConnectionLoss", POINT_REPLY_LOST, true, RESULT_FAILED, CAUSE_NOT_CAUGHT},
    {1, "ConnectionLoss", POINT_OTHER_ORDER, false, RESULT_FAILED, CAUSE_NO_MISTAKE},
    {1, TRACE "AssertionError: no answer\n", POINT_LONG_OUTAGE, false, RESULT_NOT_JUDGED, CAUSE_NONE},
    {1, TRACE "NameError: log\n", POINT_LONG_OUTAGE, false, RESULT_FAILED, CAUSE_NO_MISTAKE},
    {1, "1 expected\n", POINT_LATE_WRITE, false, RESULT_FAILED, CAUSE_BAD_VERSION},
};

TEST_LOOP(judgements, 0, sizeof judged / sizeof *judged)
{
    struct judgement j = judge_output(judged[_i].exit, judged[_i].output, judged[_i].fault, judged[_i].is_strict);
    ck_assert_int_eq(j.result, judged[_i].result);
    ck_assert_int_eq(j.mistake.cause, judged[_i].cause);
}

TEST(description_of_a_finding)
{
    judge_output(1, "1 expected\n", POINT_REPLY_LOST, false);
    ck_assert_ptr_nonnull(strstr(described, "1 expected"));
    ck_assert_ptr_nonnull(strstr(described, "set /a = 2: BADVERSION"));
    ck_assert_ptr_nonnull(strstr(described, client_causes[CAUSE_BAD_VERSION].remedy));
    ck_assert_ptr_nonnull(strstr(described, "1 of 5 runs"));
}

/* The first write of the log gets NONODE, and its reply is lost. */
TEST(a_rejected_write_was_not_applied)
{
    struct point p = {.name = "set /a", .nth = 1, .fault = POINT_REPLY_LOST};
    struct evidence e = {.point = &p, .exit = 1};
    struct bytes record = {0};
    put_set(&record, 1, "/a", "1", TRACED_REQUEST);
    put_set(&record, 1, "/a", "1", TRACED_LOST);
    put_reply(&record, 1, ZK_NO_NODE);
    ck_assert(request_log_add(&e.log, bytes_slice(&record)));
    ck_assert_int_eq(judge(&e, &(struct baseline){0}).mistake.cause, CAUSE_NO_MISTAKE);
    bytes_free(&record);
    evidence_free(&e);
}

/* The number of clients, the seconds from the end of a long outage to a failed assertion, and the result. */
static const struct {
    int clients, seconds;
    enum result result;
} recoveries[] = {{2, 1, RESULT_NOT_JUDGED}, {2, 10, RESULT_FAILED}, {1, 1, RESULT_FAILED}};

TEST_LOOP(a_failure_before_all_clients_are_back, 0, sizeof recoveries / sizeof *recoveries)
{
    struct point p = {.name = "set /a", .nth = 1, .fault = POINT_LONG_OUTAGE};
    struct evidence e = {.point = &p, .exit = 1};
    struct bytes record = {0}, get = {0};
    request_header_put(&get, &(struct request_header){1, OP_GET_DATA});
    path_watch_request_put(&get, &(struct path_watch_request){slice_str("/a"), false});
    if (recoveries[_i].clients > 1) put_frame(&record, TRACED_REQUEST, 8, &get);
    put_set(&record, 2, "/a", "1", TRACED_REQUEST);
    put_set(&record, 2, "/a", "1", TRACED_LOST);
    bytes_clear(&get);
    put_frame(&record, TRACED_HEALED, 0, &get);
    ck_assert(request_log_add(&e.log, bytes_slice(&record)));
    e.log.ended_us = e.log.active_us + (int64_t)recoveries[_i].seconds * 1000000;
    ck_assert_int_eq(judge(&e, &(struct baseline){0}).result, recoveries[_i].result);
    bytes_free(&get);
    bytes_free(&record);
    evidence_free(&e);
}

TEST_LOOP(each_fault_has_a_cause_and_a_story, POINT_NONE + 1, POINT_LATE)
{
    if (fault_has(_i, POINT_KILLS)) {
        ck_assert_int_eq(judge_output(1, "", _i, true).gap, GAP_NOT_KILLED);
        return;
    }
    ck_assert_int_ne(judge_output(1, "", _i, true).mistake.cause, CAUSE_NONE);
    ck_assert_ptr_nonnull(strstr(described, "set /a"));
}

/* The output of a command that does not exit. */
static const struct {
    const char *output;
    enum result result;
} hangs[] = {
    {"Traceback (most recent call last):\n  File \"c.py\", line 1, in read\nConnectionResetError\n", RESULT_HUNG},
    {"Exception in thread \"pool-1\" ConnectionLossException\n\tat A.run(A.java:1)\n", RESULT_HUNG},
    {"Exception in thread \"main\" ConnectionLossException\n\tat A.main(A.java:1)\n", RESULT_REPORTED},
    {"Exception in thread \"main\" java.lang.AssertionError: no leader\n\tat A.main(A.java:1)\n"
     "[main-SendThread] WARN lost\nConnectionLossException\n\tat B.run(B.java:1)\n",
     RESULT_FAILED},
};

TEST_LOOP(only_the_main_thread_ends_a_command_that_hangs, 0, sizeof hangs / sizeof *hangs)
{
    struct judgement j = judge_output(-1, hangs[_i].output, POINT_REPLY_LOST, false);
    ck_assert_int_eq(j.result, hangs[_i].result);
    ck_assert_int_gt(j.error.trace.len, 0);
}

TEST(each_cause_has_its_texts)
{
    for (enum client_cause c = CAUSE_NONE + 1; c < CLIENT_CAUSES; c++) {
        ck_assert_int_eq(client_cause_named(client_causes[c].key), c);
        ck_assert(*client_causes[c].cause && *client_causes[c].remedy);
    }
}

/* --- data --- */

static void make_contents(struct contents *c, size_t n, const char *const *znodes)
{
    *c = (struct contents){xcalloc(n, sizeof *c->list), n};
    for (size_t i = 0; i < n; i++) {
        c->list[i].path = xstrdup(znodes[2 * i]);
        c->list[i].pattern = xstrdup(znodes[2 * i]);
        bytes_put(&c->list[i].data, znodes[2 * i + 1], strlen(znodes[2 * i + 1]));
    }
}

TEST(differences_of_data)
{
    struct contents usual[2], run;
    struct bytes text = {0};
    make_contents(&usual[0], 4, (const char *const[]){"/a", "1", "/b-#", "x", "/b-#", "y", "/time", "17"});
    make_contents(&usual[1], 4, (const char *const[]){"/a", "1", "/b-#", "x", "/b-#", "y", "/time", "18"});
    make_contents(&run, 4, (const char *const[]){"/a", "2", "/b-#", "x", "/new", "", "/time", "19"});
    ck_assert_uint_eq(contents_compare(&(struct comparison){.run = &usual[1], .usual = usual, .n_usual = 2}).n, 0);
    struct differences found = contents_compare(&(struct comparison){.run = &run, .usual = usual, .n_usual = 2});
    for (size_t i = 0; i < found.n; i++) {
        difference_put(&text, &found.first[i]);
        bytes_u8(&text, '\n');
    }
    ck_slice_eq(bytes_slice(&text),
                "/a is 2, not 1\nthe number of znodes /b-# is 1, not 2\n/new exists, with the data ''\n");
    bytes_free(&text);
    contents_free(&usual[0]);
    contents_free(&usual[1]);
    contents_free(&run);
}

TEST(long_values_are_shown_where_they_differ)
{
    struct contents usual, run;
    struct bytes text = {0};
    make_contents(&usual, 1, (const char *const[]){"/a", "{name: a long name that fills the line of text, epoch: 1}"});
    make_contents(&run, 1, (const char *const[]){"/a", "{name: a long name that fills the line of text, epoch: 2}"});
    struct differences found = contents_compare(&(struct comparison){.run = &run, .usual = &usual, .n_usual = 1});
    difference_put(&text, &found.first[0]);
    ck_slice_eq(bytes_slice(&text), "/a is ...' epoch: 2}', not ...' epoch: 1}'");
    bytes_free(&text);
    contents_free(&usual);
    contents_free(&run);
}

/* The paths and data of two znodes without a fault and with it, and whether the sequence numbers 0 and 1 explain that.
 */
static const struct {
    const char *usual[4], *run[4];
    bool explains;
} renumbered[] = {
    {{"/all_0_0", "x", "/block", "all_0_0"}, {"/all_1_1", "x", "/block", "all_1_1"}, true},
    {{"/0", "x", "/last", "/0"}, {"/1", "x", "/last", "/1"}, true},
    {{"/0", "x", "/count", "0"}, {"/1", "x", "/count", "1"}, false},
    {{"/a", "", "/count", "n0"}, {"/a", "", "/count", "n1"}, false},
    {{"/a", "", "/part0", "x"}, {"/a", "", "/part1", "y"}, false},
    {{"/a", "", "/part0", "x"}, {"/a", "", "/part2", "x"}, false},
    {{"/a", "", "/part0", "x"}, {"/part0", "x", "/part1", "x"}, false},
    {{"/account0", "10", "/account1", "0"}, {"/account0", "0", "/account1", "10"}, false},
};

TEST_LOOP(znodes_that_are_named_after_a_sequence_number, 0, sizeof renumbered / sizeof *renumbered)
{
    struct contents usual, run;
    struct renumbering r = {.from = 0, .to = 2};
    make_contents(&usual, 2, renumbered[_i].usual);
    make_contents(&run, 2, renumbered[_i].run);
    renumbering_compare(&r, &run, &usual);
    ck_assert_int_eq(renumbering_explains(&r, run.list[1].pattern), renumbered[_i].explains);
    renumbering_free(&r);
    contents_free(&usual);
    contents_free(&run);
}

/* Each start of the command moves 10 from /a to /b. */
TEST(data_after_a_restart)
{
    static const struct {
        const char *a, *b;
        bool mixed;
    } rows[] = {{"90", "10", false}, {"80", "20", false}, {"80", "10", true}, {"85", "15", false}};
    struct contents once, twice, run;
    make_contents(&once, 2, (const char *const[]){"/a", "90", "/b", "10"});
    make_contents(&twice, 2, (const char *const[]){"/a", "80", "/b", "20"});
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        make_contents(&run, 2, (const char *const[]){"/a", rows[i].a, "/b", rows[i].b});
        ck_assert_int_eq(contents_mix(&(struct comparison){.run = &run, .usual = &once, .n_usual = 1}, &twice),
                         rows[i].mixed);
        contents_free(&run);
    }
    contents_free(&once);
    contents_free(&twice);
}

/* A server deletes empty containers, at a time that does not depend on the command. */
TEST(data_without_containers)
{
    struct tree *t = tree_new(1);
    struct txn_maker m = {.time = 1000};
    struct contents c = {0};
    must_apply(t, make_create(&m, "/a", SLICE_OF("1"), ACL_WORLD_ALL, false, 1));
    make_header(&m, OP_CREATE_CONTAINER);
    create_container_txn_put(&m.bytes, &(struct create_container_txn){SLICE_OF("/c"), SLICE_OF(""), ACL_WORLD_ALL, 2});
    must_apply(t, bytes_slice(&m.bytes));
    must_apply(t, make_create(&m, "/c/b", SLICE_OF("2"), ACL_WORLD_ALL, false, 1));
    contents_add(&c, t, 0);
    contents_rename(&c, SLICE_NULL);
    ck_assert_uint_eq(c.n, 2);
    ck_assert_str_eq(c.list[0].pattern, "/a");
    ck_assert_str_eq(c.list[1].pattern, "/c/b");
    contents_free(&c);
    tree_free(t);
    bytes_free(&m.bytes);
}

/* --- defects, and those that are accepted --- */

TEST(findings_of_one_defect)
{
    static const struct logged create = {.op = OP_CREATE}, set = {.op = OP_SET_DATA};
    static const struct judgement findings[] = {
        {.result = RESULT_FAILED, .mistake = {MISTAKE_IGNORED_WRITE, .request = &create}, .symptom = 1},
        {.result = RESULT_HUNG, .mistake = {MISTAKE_IGNORED_WRITE, .request = &create}, .symptom = 2},
        {.result = RESULT_FAILED, .mistake = {MISTAKE_IGNORED_WRITE, .request = &set}, .symptom = 1},
        {.result = RESULT_FAILED, .mistake = {MISTAKE_OWN_WRITE, .request = &set}, .symptom = 1, .rejection = 9},
        {.result = RESULT_FAILED, .mistake = {MISTAKE_KEPT_LOCK, .request = &set}, .symptom = 5},
        {.result = RESULT_FAILED, .mistake = {MISTAKE_KEPT_LOCK, .request = &create}, .symptom = 6},
        {.result = RESULT_FAILED, .mistake = {.kind = MISTAKE_ASSUMED_ORDER}, .symptom = 7},
        {.result = RESULT_FAILED, .mistake = {.kind = MISTAKE_ASSUMED_ORDER}, .symptom = 8},
        /* Without a mistake. */
        {.result = RESULT_FAILED, .symptom = 2},
        {.result = RESULT_HUNG, .symptom = 10, .rejection = 9},
        {.result = RESULT_HUNG, .symptom = 4},
    };
    static const size_t counts[] = {1, 1, 2, 3, 4, 4, 5, 6, 6, 6, 7};
    struct defects all = {0};
    for (size_t i = 0; i < sizeof findings / sizeof *findings; i++) {
        defects_find(&all, &findings[i]);
        ck_assert_uint_eq(all.n, counts[i]);
    }
    defects_free(&all);
}

/* A file, and what it accepts of "create /job-#, 2nd:reply lost". */
static const struct {
    const char *text;
    enum acceptance accepts;
} files[] = {
    {"# none\n\n", ACCEPTS_NOTHING},
    {" create /job-#, 2nd:reply lost \t\r\n", ACCEPTS_FAULT},
    {"create /job-#:reply lost", ACCEPTS_NOTHING},
    {"create /job-#, 2nd, reply lost: the command fails", ACCEPTS_DEFECT},
    {"create /job-#, 2nd, reply lost:", ACCEPTS_DEFECT},
    {"set /a, killed | create /job-#, *, reply lost # a comment: | #", ACCEPTS_DEFECT},
    {"*:reply lost", ACCEPTS_FAULT},
    {"create /job*", ACCEPTS_DEFECT},
};

TEST_LOOP(lines_of_known_findings, 0, sizeof files / sizeof *files)
{
    struct known k = {0};
    ck_assert_ptr_null(known_parse(&k, "known", files[_i].text));
    ck_assert_int_eq(
        known_match(&k, &(struct point){.name = "create /job-#", .nth = 2, .fault = POINT_REPLY_LOST}, KNOWN_FOUND),
        files[_i].accepts);
    char *why = known_parse(&k, "known", "\nset /a");
    ck_assert_ptr_nonnull(strstr(why, "line 2"));
    free(why);
    known_free(&k);
}

TEST(long_lines_break_between_words)
{
    struct bytes text = {0}, lines = {0};
    bytes_printf(&text, "  %070d ä word12 next\n    %090d end\n", 0, 0);
    wrap_lines(&lines, bytes_text(&text));
    bytes_clear(&text);
    bytes_printf(&text, "  %070d ä\n  word12 next\n    %090d\n      end\n", 0, 0);
    ck_assert_str_eq(bytes_text(&lines), bytes_text(&text));
    bytes_free(&text);
    bytes_free(&lines);
}

UNIT("explore")
