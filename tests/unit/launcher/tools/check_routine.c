/* Tests of the routine of `drill`: patterns, what is steady or regular, the leader, and the comparison. */
#include <check.h>

#include "base/rnd.h"
#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/tools/drill/routine_text.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"

/* A routine has these samples. */
enum { SAMPLES = 21, STEP_US = ROUTINE_US / (SAMPLES - 1), LAST = SAMPLES - 1 };

static struct routine_sample samples[SAMPLES];
static struct routine before, after;
static struct routine_differences found;

static void add_sessions(int n, int first, int last)
{
    for (int at = first; at <= last; at++)
        for (int i = 0; i < n; i++) sample_add_session(&samples[at], 1);
}

static void add_ephemeral(const char *path, int instance, int first, int last)
{
    for (int at = first; at <= last; at++) sample_add_ephemeral(&samples[at], slice_str(path), instance, false);
}

static void add_watch(const char *path, int first, int last)
{
    for (int at = first; at <= last; at++) sample_add_watch(&samples[at], slice_str(path), 0, false);
}

/* The session has the number of its instance. */
static void add_writes(const char *path, int instance, int first, int last, int step)
{
    for (int at = first; at <= last; at += step)
        sample_add_write(&samples[at], instance, instance, slice_str(path), false);
}

/* Turns the samples into a routine, and empties them. */
static void finish(struct routine *r)
{
    for (int at = 0; at < SAMPLES; at++) samples[at].at_us = (int64_t)at * STEP_US;
    routine_free(r);
    *r = routine_of(samples, SAMPLES);
    for (int at = 0; at < SAMPLES; at++) sample_free(&samples[at]);
}

/* Compares the samples with `before`, and checks the numbers of all differences and of the certain ones. */
static void assert_differences(size_t n, size_t n_certain, bool is_lazy)
{
    finish(&after);
    free(found.all);
    found = routine_compare(&before, &after, is_lazy);

    size_t certain = 0;
    for (size_t i = 0; i < found.n; i++) certain += found.all[i].is_certain;
    ck_assert_uint_eq(found.n, n);
    ck_assert_uint_eq(certain, n_certain);
}

static void teardown(void)
{
    routine_free(&before);
    routine_free(&after);
    free(found.all);
    found = (struct routine_differences){0};
}

CASE("routine", NULL, teardown)

TEST(a_word_with_a_digit_stands_for_any_such_word)
{
    static const char *const rows[][2] = {
        {"/members/host-12", "/members/host-*"},
        {"/a/127.0.0.1:9092/b2b_x", "/a/*.*.*.*:*/*_x"},
        {"/l/_c_abcdefab-abcd-4bcd-abcd-abcdefabcdef-lock-0000000001", "/l/_c_*-lock-*"},
        {"/caf\xc3\xa9/", "/caf\xc3\xa9/"},
        {"", ""}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bytes b = {0};
        path_words_put(&b, slice_str(rows[i][0]));
        ck_assert_str_eq(bytes_text(&b), rows[i][1]);
        bytes_free(&b);
    }
}

TEST(sessions_may_be_neither_fewer_nor_more)
{
    add_sessions(2, 0, LAST);
    finish(&before);
    for (int n = 0; n <= 3; n++) {
        add_sessions(n, 0, LAST);
        assert_differences(n != 2, n != 2, false);
        add_sessions(n, 0, LAST);
        assert_differences(n > 2, n > 2, true);
    }
}

TEST(a_number_that_has_just_returned_is_not_back_yet_and_no_failure)
{
    add_ephemeral("/m/a1", 1, 0, LAST);
    finish(&before);
    add_ephemeral("/m/a2", 1, LAST, LAST);
    assert_differences(1, 0, false);
    ck_assert(!found.all[0].is_present);
    add_ephemeral("/m/a2", 2, 0, LAST);
    assert_differences(0, 0, false);
}

TEST(a_new_parent_differs_unless_it_has_varied_before)
{
    add_ephemeral("/jobs/x", 1, 3, 9);
    finish(&before);
    ck_assert(!before.is_steady);
    ck_assert(routine_is_empty(&before));

    add_ephemeral("/jobs/x", 1, 0, LAST);
    add_ephemeral("/x", 1, 0, LAST);
    assert_differences(1, 1, false);
    ck_assert_str_eq(found.all[0].item->key, "/");
    ck_assert_int_eq(found.all[0].found, 1);
}

TEST(only_a_steady_watch_must_return)
{
    add_watch("/config", 0, LAST);
    add_watch("/brief", 0, LAST - 1);
    finish(&before);

    add_watch("/other", 0, LAST);
    assert_differences(1, 1, false);
    add_watch("/config", 0, LAST - 1);
    assert_differences(1, 0, false);
    add_watch("/config", LAST, LAST);
    assert_differences(0, 0, false);
}

static void add_watchers(const char *path, int instances)
{
    for (int at = 0; at < SAMPLES; at++) {
        samples[at].instances = 3;
        for (int i = 0; i < 2 * instances; i++) sample_add_watch(&samples[at], slice_str(path), 1 + (i / 2), false);
    }
}

TEST(a_path_that_each_instance_watched_must_be_watched_by_each_again)
{
    add_watchers("/all", 3);
    add_watchers("/some", 2);
    add_watchers("/all1", 3);
    finish(&before);

    for (int n = 0; n <= 3; n++) {
        add_watchers("/all", n);
        add_watchers("/some", 1);
        add_watchers("/all1", 1);
        assert_differences(n < 3, n < 3, false);
        if (n < 3) ck_assert_int_eq(found.all[0].item->rule, n ? RULE_WATCHERS : RULE_WATCH);
    }

    routine_forget_watch(&before, "/all");
    add_watchers("/all", 1);
    add_watchers("/some", 1);
    add_watchers("/all1", 1);
    assert_differences(0, 0, false);
}

/* Three candidates watch the children of /election, except for one. has_data_watch: they also watch its data. */
static void add_election(int winner, int absent, bool has_data_watch)
{
    for (int at = 0; at <= LAST; at++) samples[at].instances = 3;
    for (int instance = 1; instance <= 3; instance++)
        add_ephemeral(instance == winner ? "/election/n-0000000001" : "/election/n-0000000002", instance, 0, LAST);
    for (int at = 0; at <= LAST; at++) {
        for (int instance = 1; instance <= 3; instance++) {
            if (instance == absent) continue;
            sample_add_watch(&samples[at], SLICE_OF("/election"), instance, true);
            if (has_data_watch) sample_add_watch(&samples[at], SLICE_OF("/election"), instance, false);
        }
    }
}

TEST(only_the_winner_of_an_election_need_not_watch_the_candidates)
{
    add_election(1, 0, false);
    finish(&before);
    add_election(2, 2, false);
    assert_differences(0, 0, false);
    add_election(2, 1, false);
    assert_differences(1, 1, false);
    ck_assert_int_eq(found.all[0].found, 2);

    add_election(1, 0, true);
    finish(&before);
    add_election(2, 2, true);
    assert_differences(1, 1, false);
}

static void add_empty(const char *path, int first, int last)
{
    for (int at = first; at <= last; at++) sample_add_ephemeral(&samples[at], slice_str(path), 1, true);
}

TEST(a_znode_must_not_stay_empty_if_all_of_its_pattern_had_data)
{
    add_ephemeral("/members/m1", 1, 0, LAST);
    add_ephemeral("/mixed/m1", 1, 0, LAST);
    add_empty("/mixed/m2", 0, LAST);
    finish(&before);

    for (int is_lasting = 0; is_lasting <= 1; is_lasting++) {
        add_empty("/members/m2", 0, LAST / 2);
        add_empty(is_lasting ? "/members/m2" : "/members/m3", (LAST / 2) + 1, LAST);
        add_empty("/mixed/m1", 0, LAST);
        add_empty("/mixed/m2", 0, LAST);
        assert_differences(1, (size_t)is_lasting, false);
        ck_assert_int_eq(found.all[0].item->rule, RULE_EMPTY);
    }
}

static void add_results(const char *path, int32_t error, int first, int last)
{
    for (int at = first; at <= last; at++)
        sample_add_results(&samples[at], OP_SET_DATA, slice_str(path), 1, !error, error);
}

TEST(a_kind_that_succeeded_differs_only_if_it_is_still_regular_and_never_succeeds)
{
    add_results("/offsets/p1", ZK_OK, 0, LAST);
    add_results("/taken", ZK_BAD_VERSION, 0, LAST);
    finish(&before);

    assert_differences(0, 0, false);
    add_results("/offsets/p2", ZK_NO_AUTH, 0, LAST);
    add_results("/offsets/p3", ZK_OK, 3, 3);
    assert_differences(0, 0, false);
    add_results("/offsets/p2", ZK_NO_AUTH, 3, 5);
    assert_differences(1, 0, false);
    add_results("/offsets/p2", ZK_NO_AUTH, 0, LAST);
    add_results("/taken", ZK_BAD_VERSION, 0, LAST);
    assert_differences(1, 1, false);
    ck_assert_str_eq(found.all[0].item->key, "set /offsets/*");
    ck_assert_int_eq(found.all[0].error, ZK_NO_AUTH);
}

TEST(a_silent_session_always_differs)
{
    for (int round = 0; round < 2; round++) {
        for (int at = 0; at < SAMPLES; at++) sample_add_silent_session(&samples[at]);
        if (round == 0) finish(&before);
    }
    assert_differences(1, 1, false);
}

TEST(writes_are_regular_at_each_phase_of_two_seconds_but_a_burst_is_not)
{
    for (int phase = 0; phase < LAST / 2; phase++) {
        add_writes("/beat", 1, phase, LAST, LAST / 2);
        finish(&before);
        ck_assert_uint_eq(routine_count(&before, RULE_WRITERS), 1);
    }

    add_writes("/beat", 1, 8, 12, 1);
    assert_differences(1, 0, false);
    assert_differences(1, 1, false);
    ck_assert_int_eq(found.all[0].item->rule, RULE_WRITERS);
}

TEST(two_writers_in_turns_differ_but_a_handover_does_not)
{
    add_writes("/orders", 1, 0, LAST, 1);
    finish(&before);
    ck_assert_int_eq(before.leader, 1);

    add_writes("/orders", 1, 0, 10, 1);
    add_writes("/orders", 2, 10, LAST, 1);
    assert_differences(1, 0, false);
    add_writes("/orders", 2, 0, LAST, 1);
    assert_differences(0, 0, false);
    add_writes("/orders", 1, 0, LAST, 2);
    add_writes("/orders", 2, 1, LAST, 2);
    assert_differences(1, 1, false);
    ck_assert_int_eq(found.all[0].item->rule, RULE_TURNS);
}

TEST(one_instance_may_take_over_the_jobs_of_another_but_not_drop_them)
{
    add_writes("/progress/job1", 1, 0, LAST, 1);
    add_writes("/progress/job2", 2, 0, LAST, 1);
    finish(&before);

    add_writes("/progress/job1", 2, 0, LAST, 1);
    add_writes("/progress/job2", 2, 0, LAST, 1);
    assert_differences(0, 0, false);
    add_writes("/progress/job2", 2, 0, LAST, 1);
    assert_differences(1, 1, false);
}

TEST(a_new_sibling_replaces_one_missing_path_except_under_the_root)
{
    add_watch("/hosts/alpha", 0, LAST);
    add_watch("/hosts/beta", 0, LAST);
    add_watch("/config", 0, LAST);
    finish(&before);

    add_watch("/hosts/gamma", 0, LAST);
    add_watch("/other", 0, LAST);
    assert_differences(2, 2, false);
    ck_assert_str_eq(found.all[0].item->key, "/config");
}

TEST(a_steady_znode_must_return_although_its_sibling_comes_and_goes)
{
    add_ephemeral("/app/worker", 1, 0, LAST);
    add_ephemeral("/app/busy", 1, 3, 9);
    finish(&before);

    add_ephemeral("/app/busy", 1, 3, 9);
    assert_differences(1, 1, false);
    ck_assert_str_eq(found.all[0].item->key, "/app/worker");
    add_ephemeral("/app/worker", 1, 0, LAST);
    assert_differences(0, 0, false);
}

TEST(the_leader_has_what_no_other_instance_has)
{
    for (int signs = 0; signs <= 3; signs++) {
        for (int instance = 1; instance <= 3; instance++) {
            char *own = xasprintf("/status/m%d", instance);
            add_ephemeral(own, instance, 0, LAST);
            add_writes(own, instance, 0, LAST, 1);
            free(own);
        }
        if (signs >= 1) add_ephemeral("/lock/z-0000000004", 3, 0, LAST);
        if (signs >= 1) add_ephemeral("/lock/a-0000000005", 1, 0, LAST);
        if (signs >= 2) add_writes("/orders", 1, 0, LAST, 1);
        if (signs >= 3) add_ephemeral("/controller", 2, 0, LAST);
        finish(&before);

        static const int leaders[] = {0, 3, 1, 2};
        ck_assert_int_eq(before.leader, leaders[signs]);
    }
}

TEST(a_difference_names_the_one_missing_znode)
{
    add_ephemeral("/worker", 1, 0, LAST);
    add_ephemeral("/other", 1, 0, LAST);
    finish(&before);
    add_ephemeral("/other", 1, 0, LAST);
    assert_differences(1, 1, false);

    struct bytes b = {0};
    routine_put_difference(&b, &found.all[0], &before, &after, false);
    ck_assert_ptr_eq(strstr(bytes_text(&b), "/worker "), bytes_text(&b));
    bytes_free(&b);
}

/* The same service in another run has other ids, and its instances have other roles. */
static void add_random_service(uint64_t shape, struct rnd *run)
{
    struct rnd r = {shape};
    for (int part = 0; part < 300; part++) {
        char name[200] = "/";
        for (uint64_t i = 1, len = 1 + (rnd_next(&r) % 150); i <= len; i++) name[i] = (char)('a' + (rnd_next(&r) % 26));
        char *path = xasprintf("%s/id%u", name, (unsigned)rnd_next(run));

        int instance = 1 + (int)(rnd_next(run) % INSTANCES_MOST), period = 1 + (int)(rnd_next(&r) % (LAST / 2));
        if (part % 3 == 0) add_ephemeral(path, instance, 0, LAST);
        if (part % 3 == 1) add_watch(path, 0, LAST);
        if (part % 3 == 2) add_writes(path, instance, (int)(rnd_next(run) % (uint64_t)period), LAST, period);
        free(path);
    }
    add_sessions(INSTANCES_MOST, 0, LAST);
}

TEST_LOOP(a_random_service_equals_itself_and_has_a_brief_description, 1, 6)
{
    struct rnd run = {(uint64_t)_i + 1000};
    add_random_service((uint64_t)_i, &run);
    finish(&before);
    add_random_service((uint64_t)_i, &run);
    assert_differences(0, 0, false);

    struct bytes b = {0};
    routine_put_brief(&b, &before);
    ck_assert_uint_lt(b.len, 10 * 60);
    bytes_free(&b);
}

UNIT("routine")
