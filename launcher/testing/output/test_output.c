/* Reads the summaries of test runners, and the frames of their stack traces. */
#include "launcher/testing/output/test_output.h"

#include "control/request_trace.h"
#include "launcher/testing/output/error_private.h"
#include "launcher/testing/output/source_line.h"

bool test_output_has_summary(struct slice output)
{
    static const char *const summaries[] = {
        "Ran * test* in *s",           /* unittest, testtools */
        "* passed* in *s*",            /* pytest */
        "PASS",                        /* a test program of Go */
        "ok  \t*",                     /* go test */
        "*Tests run: *, Failures: *",  /* Maven */
        "Total tests run: *",          /* TestNG */
        "OK (* test*)",                /* JUnit 4 */
        "[* tests successful *]",      /* JUnit 5 */
        "> Task *:test",               /* Gradle */
        "test result: ok. *",          /* cargo */
        "Tests* passed*",              /* Jest, Vitest */
        "* passing (*)",               /* Mocha */
        "# pass *",                    /* node --test */
        "ℹ pass *",                    /* the same on a terminal */
        "* example*, 0 failures*",     /* RSpec */
        "* assertions, 0 failures, *", /* Minitest */
    };
    while (output.len > 0) {
        struct slice line = trimmed(slice_take_line(&output));
        for (size_t i = 0; i < sizeof summaries / sizeof *summaries; i++)
            if (wildcard_matches(slice_str(summaries[i]), line)) return true;
    }
    return false;
}

static bool has_any(struct slice text, const char *const *words)
{
    while (*words && !has(text, *words)) words++;
    return *words != NULL;
}

enum error_origin test_output_origin(struct slice trace)
{
    static const char *const recipes[] = {"/recipe/", "/recipes/", ".recipes.", NULL};
    /* The titles and frames by which the runners show that they have called a setup or a teardown. */
    static const char *const fixtures[] = {" at setup of ",
                                           " at teardown of ",
                                           "call_fixture_func",
                                           "_teardown_yield_fixture",
                                           "in setUp",
                                           "in tearDown",
                                           "def setUp(",
                                           "def tearDown(",
                                           ".setUp(",
                                           ".tearDown(",
                                           "interceptLifecycleMethod",
                                           "RunBefores.invokeMethod",
                                           "RunAfters.invokeMethod",
                                           "hookFailed",
                                           " each\" hook",
                                           " all\" hook",
                                           NULL};
    if (has_any(trace, fixtures)) return ORIGIN_FIXTURE;

    size_t lines = source_line_count(trace);
    if (lines == 0) return ORIGIN_UNKNOWN;
    if (lines > 1 || has_any(trace, recipes)) return ORIGIN_APPLICATION;

    /* A script or a thread has only one frame as well, so the trace must show that a runner has called this one. The
     * runners of Go, Rust and JavaScript print the line that has checked an error, and not the call that raised it. */
    static const char *const titles[] = {"ERROR: ", "FAIL: ", "_", "1) ", "FAILED: ", NULL};
    static const char *const callers[] = {
        "_pytest/", "unittest/case.py", "org.junit.", "org.testng.", "reflect.Method.invoke", " <<< ERROR!", NULL};
    return starts_any(trace, titles) || has_any(trace, callers) ? ORIGIN_TEST : ORIGIN_UNKNOWN;
}
