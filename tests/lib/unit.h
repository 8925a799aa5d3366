/* Common functions of all unit tests that use Check. */
#ifndef UNIT_UNIT_H
#define UNIT_UNIT_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/assertions.h"

/* A test registers itself:
 *
 *     CASE("limits", setup, teardown)      the tests below belong to this case; both functions run for each test
 *     TEST(is_at_most_ten) { ... }
 *     TEST_LOOP(each_row, 0, ROWS) { ... } runs with _i from 0 to ROWS - 1
 *     TEST_IF(name, is_possible, "why not") { ... }    is reported as skipped unless the condition is true
 *     AGAIN(is_at_most_ten)                also runs a test of an earlier case with the functions of this one
 *     UNIT("numbers")                      the main function
 *
 * CK_FORK, CK_RUN_CASE and CK_VERBOSITY select how they run. UNIT_TEST=is_at_most_ten runs only this test. */
struct unit_entry {
    int line;         /* defines the order, because constructors run in any order */
    const char *name; /* of a case; NULL: a test */
    SFun setup, teardown;
    const TTest *const *test;
    int from, to;
    const char *skip; /* why the test cannot run, or NULL */
};

enum { UNIT_ENTRIES_MOST = 512, UNIT_TIMEOUT_S = 120, UNIT_EXIT_NO_MATCH = 2 };
__attribute__((unused)) static struct unit_entry unit_entries[UNIT_ENTRIES_MOST];
__attribute__((unused)) static int unit_count;

static inline void unit_add(struct unit_entry e)
{
    if (unit_count == UNIT_ENTRIES_MOST) abort();
    unit_entries[unit_count++] = e;
}

static inline int unit_compare(const void *a, const void *b)
{
    return ((const struct unit_entry *)a)->line - ((const struct unit_entry *)b)->line;
}

/* Runs all tests of the program. Returns its exit code. */
static inline int unit_run(const char *name)
{
    Suite *s = suite_create(name);
    TCase *c = NULL;
    int skipped = 0;
    const char *only = getenv("UNIT_TEST");
    qsort(unit_entries, (size_t)unit_count, sizeof *unit_entries, unit_compare);
    for (const struct unit_entry *e = unit_entries; e < unit_entries + unit_count; e++) {
        if (e->name) {
            c = tcase_create(e->name);
            tcase_set_timeout(c, UNIT_TIMEOUT_S);
            tcase_add_checked_fixture(c, e->setup, e->teardown);
            suite_add_tcase(s, c);
        } else if (!only || strcmp((*e->test)->name + strlen("test_"), only) == 0) {
            skipped += e->skip != NULL;
            if (e->skip)
                printf("ok - %s # SKIP %s\n", (*e->test)->name, e->skip);
            else
                tcase_add_loop_test(c, *e->test, e->from, e->to);
        }
    }
    fflush(stdout); /* each test is a child process, which would repeat buffered output */
    SRunner *runner = srunner_create(s);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    int ran = srunner_ntests_run(runner);
    srunner_free(runner);

    bool selected = only || getenv("CK_RUN_CASE") || getenv("CK_RUN_SUITE");
    if (selected && ran + skipped == 0) {
        fprintf(stderr, "%s: no test matches UNIT_TEST, CK_RUN_CASE or CK_RUN_SUITE\n", name);
        return UNIT_EXIT_NO_MATCH;
    }
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

#define UNIT_PASTE(a, b) a##b
#define UNIT_NAME(line)  UNIT_PASTE(unit_at_, line)
#define UNIT_ADD(...)                                                                                                  \
    __attribute__((constructor)) static void UNIT_NAME(__LINE__)(void)                                                 \
    {                                                                                                                  \
        unit_add((struct unit_entry){.line = __LINE__, __VA_ARGS__});                                                  \
    }

#define CASE(title, begin, end) UNIT_ADD(.name = title, .setup = begin, .teardown = end)
#define AGAIN(title)            UNIT_ADD(.test = &test_##title, .to = 1)
#define TEST(title)             TEST_LOOP(title, 0, 1)
#define TEST_LOOP(title, first, end)                                                                                   \
    static const TTest *test_##title;                                                                                  \
    UNIT_ADD(.test = &test_##title, .from = first, .to = end)                                                          \
    START_TEST(test_##title)
#define TEST_IF(title, is_possible, why_not)                                                                           \
    static const TTest *test_##title;                                                                                  \
    UNIT_ADD(.test = &test_##title, .to = 1, .skip = (is_possible) ? NULL : (why_not))                                 \
    START_TEST(test_##title)
#define UNIT(title)                                                                                                    \
    int main(void)                                                                                                     \
    {                                                                                                                  \
        return unit_run(title);                                                                                        \
    }

#define ck_slice_eq(s, text)                                                                                           \
    ck_assert_msg(slice_equal(s, slice_str(text)), "\"%.*s\" is not \"%s\"", SLICE_ARG(s), text)

#endif
