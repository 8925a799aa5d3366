/* Tests of the paths and the points in time that users type. */
#include <stdlib.h>
#include <time.h>

#include "control/request_trace.h"
#include "launcher/terminal/typed_path.h"
#include "launcher/terminal/typed_time.h"
#include "tests/lib/unit.h"

CASE("typed", NULL, NULL)

static bool is_path(const char *path, enum path_use use)
{
    char *why = typed_path_check(path, use);
    bool is_valid = why == NULL;
    free(why);
    return is_valid;
}

TEST(only_a_prefix_may_end_with_a_slash)
{
    static const struct {
        const char *path;
        bool is_znode, is_prefix;
    } rows[] = {{"/", true, true},  {"/a/...", true, true}, {"/a/*", true, true},    {"/a/", false, true},
                {"", false, false}, {"a", false, false},    {"/a//b", false, false}, {"/a/../", false, false}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        ck_assert_msg(is_path(rows[i].path, PATH_OF_ZNODE) == rows[i].is_znode, "row %zu", i);
        ck_assert_msg(is_path(rows[i].path, PATH_AS_PREFIX) == rows[i].is_prefix, "row %zu", i);
    }
}

TEST(filters_select_paths)
{
    static const struct {
        const char *filter, *path;
        bool is_selected, is_in_subtree;
    } rows[] = {{"/a", "/a", true, true},     {"/a", "/a/b", false, true},    {"/a", "/ab", false, false},
                {"/a/", "/a", false, true},   {"/a/", "/a/", true, true},     {"/a/", "/a/b", true, true},
                {"/a/*", "/a", false, false}, {"/a/*", "/a/b/c", true, true}, {"/a/*", "/ab", false, false},
                {"/", "/a", false, true},     {"/*", "/", false, false},      {"/*", "/a", true, true}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct slice path = slice_str(rows[i].path), filter = slice_str(rows[i].filter);
        ck_assert_msg(path_is_selected(path, filter) == rows[i].is_selected, "row %zu", i);
        ck_assert_msg(path_is_in_subtree(path, filter) == rows[i].is_in_subtree, "row %zu", i);
    }
}

TEST(all_forms_give_the_same_time)
{
    /* Summer time has begun in the night before. */
    static const char *const forms[] = {"@1774787405.25", "2026-03-29 14:30:05.250000", "2026-03-29T12:30:05.250Z",
                                        "2026-3-29T09:00:05.25-03:30", "14:30:05,25"};
    const int64_t at_us = INT64_C(1774787405250000), hour_us = INT64_C(3600000000);
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();

    struct typed_time t;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++)
        ck_assert_msg(typed_time_parse(forms[i], at_us - hour_us, &t) && t.at_us == at_us, "%s", forms[i]);
    ck_assert_int_eq(t.day_before_us, at_us - 23 * hour_us);
    ck_assert_int_eq(t.day_after_us, at_us + 24 * hour_us);
}

TEST(impossible_times_are_rejected)
{
    static const char *const texts[] = {"",
                                        "@",
                                        "@nan",
                                        "14",
                                        "24:00",
                                        "-1:30",
                                        "14:30:",
                                        "14:30Z",
                                        "2026-31-01 10:00",
                                        "2026-02-29",
                                        "2026-00-10",
                                        "2026-01-00",
                                        "2026-01-31 10:00Zx"};
    struct typed_time t;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        ck_assert_msg(!typed_time_parse(texts[i], 0, &t), "%s", texts[i]);
}

UNIT("typed_values")
