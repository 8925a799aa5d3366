/* Tests of the lines of a service's output that a failure shows. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "launcher/testing/services/service_excerpt.h"
#include "tests/lib/unit.h"

#define LOG_LINE "2027-01-04 10:00:00,123 INFO tick\n"

/* Returns the excerpt of a beginning that is followed by n copies of a line. The caller frees it. */
static char *excerpt_of(const char *beginning, const char *line, int n)
{
    struct bytes output = {0};
    bytes_printf(&output, "%s", beginning);
    for (int i = 0; i < n; i++) bytes_printf(&output, "%s", line);
    char *excerpt = service_excerpt(bytes_slice(&output));
    bytes_free(&output);
    return excerpt;
}

static void expect_beginning(char *excerpt, const char *expected)
{
    ck_assert_msg(strncmp(excerpt, expected, strlen(expected)) == 0, "%s", excerpt);
    ck_assert_uint_lt(strlen(excerpt), 3000);
    free(excerpt);
}

CASE("service excerpt", NULL, NULL)

TEST(an_output_without_a_trace_keeps_its_last_lines)
{
    char *empty = excerpt_of("\r\n", "", 0), *escaped = excerpt_of("a\n\x1b[2J\xff\n", "", 0);
    ck_assert_str_eq(empty, "");
    ck_assert_str_eq(escaped, "a\n\\x1b[2J\\xff");
    free(empty);
    free(escaped);

    expect_beginning(excerpt_of("first\nsecond\n", "x\n", 11), "second\nx\n");
    expect_beginning(excerpt_of("first\n", "x", 100000), "xxx");
}

TEST(the_exception_precedes_its_frames)
{
    expect_beginning(excerpt_of("started\njava.lang.IllegalStateException: cause\n", "\tat A.b(A.java:1)\n", 25),
                     "java.lang.IllegalStateException: cause\n\tat A.b(A.java:1)\n\tat A.b(A.java:1)\n"
                     "\tat A.b(A.java:1)\n[10 lines omitted]\n\tat A.b");
    expect_beginning(excerpt_of("started\nTypeError: x is null\n", "    at f (/a.js:1:2)\n", 25), "TypeError: x is");
    expect_beginning(excerpt_of("started\npanic: no\n\ngoroutine 1 [running]:\n", "main.f()\n\t/a.go:1 +0x1\n", 25),
                     "panic: no\n");
    expect_beginning(excerpt_of("started\nthread 'main' panicked at src/a.rs:1:1:\nno\nstack backtrace:\n",
                                "   1: a::f\n             at ./src/a.rs:1:1\n", 25),
                     "thread 'main' panicked at src/a.rs:1:1:\nno\n");
}

TEST(later_lines_do_not_hide_the_last_trace)
{
    const char *python = "Error: earlier\n    at f (/a.js:1:2)\n"
                         "Traceback (most recent call last):\n  1\n  2\n  3\n  4\n    from a import b\n  6\n  7\n  8\n"
                         "RuntimeError: gave up\n";
    expect_beginning(excerpt_of(python, LOG_LINE, 100),
                     "Traceback (most recent call last):\n  1\n  2\n  3\n[2 lines omitted]\n  6\n  7\n  8\n"
                     "RuntimeError: gave up\n");

    const char *java = "Traceback (most recent call last):\n  1\nKeyError\n" LOG_LINE
                       "a.Exception: outer\n\tat 1\n\tat 2\n\tat 3\n\tat 4\n\tat 5\n\tat 6\n\tat 7\n\tat 8\n"
                       "Caused by: b.Exception: inner\n\tat 9\n";
    expect_beginning(excerpt_of(java, LOG_LINE, 100),
                     "a.Exception: outer\n\tat 1\n\tat 2\n\tat 3\n[2 lines omitted]\n\tat 6\n\tat 7\n\tat 8\n"
                     "Caused by: b.Exception: inner\n");
}

UNIT("service excerpt")
