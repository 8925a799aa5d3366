/* Tests which error is found in the output of a command, and whether it is the report of a client. */
#include "base/bytes.h"
#include "launcher/testing/output/error_text.h"
#include "tests/lib/unit.h"

#define LOG    "2026-12-22 17:19:10,123 WARNING Connection dropped: ConnectionLoss\n"
#define TRACE  "Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n    count(ConnectionLoss)\n"
#define LOSS   "kazoo.exceptions.ConnectionLoss\n"
#define DURING "\nDuring handling of the above exception, another exception occurred:\n\n"
#define CAUSE  "\nThe above exception was the direct cause of the following exception:\n\n"
#define TESTTOOLS                                                                                                      \
    "'NoneType' object is not iterable\n" DURING                                                                       \
    "NOTE: Incompatible Exception Representation\n\ntesttools._StringException: "
#define GROUP                                                                                                          \
    "  + Exception Group Traceback (most recent call last):\n  |   File \"a.py\", line 9, in <module>\n  | "           \
    "ExceptionGroup: unhandled errors (2 sub-exceptions)\n  +-+---------------- 1 ----------------\n    | Traceback "  \
    "(most recent call last):\n    |   File \"a.py\", line 3, in work\n"

/* The output of a command, the client's error in it, and the headline. */
static const struct {
    const char *output, *reported, *headline;
} errors[] = {
    {TRACE "kazoo.exceptions.ConnectionLoss\n", "ConnectionLoss", "kazoo.exceptions.ConnectionLoss"},
    {TRACE LOG LOSS, "ConnectionLoss", "kazoo.exceptions.ConnectionLoss"},
    {TRACE "Connection dropped: socket connection broken\n" LOSS, "ConnectionLoss", "kazoo.exceptions.ConnectionLoss"},
    {TRACE "    ~~~Session has expired\n~~^^^\n" LOSS, "ConnectionLoss", "kazoo.exceptions.ConnectionLoss"},
    {TRACE "    Session has expired\nclient.stop()\n" LOSS, "ConnectionLoss", "kazoo.exceptions.ConnectionLoss"},
    {TRACE LOSS DURING TRACE "my-app.f.<locals>.Error[int]: no\n", NULL, "my-app.f.<locals>.Error[int]: no"},
    {LOG TRACE "AssertionError: 1 != 2\n", NULL, "AssertionError: 1 != 2"},
    {TRACE "kazoo.exceptions.SessionExpiredError\n\nThe above exception was the direct cause of the following "
           "exception:\n\n" TRACE "RuntimeError: cannot count\n",
     "SessionExpired", "RuntimeError: cannot count"},
    {TRACE "kazoo.exceptions.ConnectionLoss\nback again\n" TRACE "AssertionError\n", NULL, "AssertionError"},
    {"____ test_a ____\nE   AssertionError: 1\n---- Captured log call ----\n" LOG "FAILED a.py::test_a\n", NULL,
     "AssertionError: 1"},
    {"____ test_a ____\nE   kazoo.exceptions.ConnectionLoss\n____ test_b ____\nE   assert 1 == 2\n", NULL,
     "assert 1 == 2"},
    {"Exception in thread \"main\" java.lang.RuntimeException: no lock\n\tat A.main(A.java:1)\nCaused by: "
     "org.apache.zookeeper.KeeperException$ConnectionLossException: KeeperErrorCode = ConnectionLoss for /a\n\tat "
     "B.b(B.java:2)\n\t... 1 more\n",
     "ConnectionLoss", "java.lang.RuntimeException: no lock"},
    {"java.lang.IllegalStateException: 2 leaders\n\tat ConnectionLossTest.main(A.java:1)\n", NULL,
     "java.lang.IllegalStateException: 2 leaders"},
    {"a.js:1\n\nError: CONNECTION_LOSS[-4]\n    at f (a.js:1:2) {\n  code: -4\n}\n\nNode.js v18\n", "ConnectionLoss",
     "Error: CONNECTION_LOSS[-4]"},
    {"a.js:5\n  Exception.create(header.err),\n            ^\nNODE_EXISTS: Exception: NODE_EXISTS[-110]\n    at f "
     "(a.js:5:2)\n",
     NULL, "NODE_EXISTS: Exception: NODE_EXISTS[-110]"},
    {"2026/12/22 17:00:00 recv loop terminated: EOF\n2026/12/22 17:00:00 zk: connection closed\nexit status 1\n",
     "ConnectionClosed", "2026/12/22 17:00:00 zk: connection closed"},
    {"panic: zk: session has been expired by the server\n\ngoroutine 1 [running]:\n", "SessionExpired",
     "panic: zk: session has been expired by the server"},
    {"--- FAIL: TestA (0.01s)\n    a_test.go:9: got 2\nFAIL\nexit status 1\n", NULL, "a_test.go:9: got 2"},
    {LOG "got 2, not 1\n", NULL, "got 2, not 1"},
    {"Connection dropped: socket connection error: Connection reset by peer\n", NULL, ""},
    {"got 2\nConnection time-out: socket time-out during read\nTransition to CONNECTING\n", NULL, "got 2"},
    {"2026/12/22 17:00:00 write tcp 127.0.0.1:1->127.0.0.1:2: write: connection reset by peer\n2026/12/22 17:00:00 "
     "recv loop terminated: EOF\n",
     "ConnectionReset", "2026/12/22 17:00:00 write tcp 127.0.0.1:1->127.0.0.1:2: write: connection reset by peer"},
    {"2026/12/22 17:00:00 got 2\n2026/12/22 17:00:00 send loop terminated: write: broken pipe\n", NULL,
     "2026/12/22 17:00:00 got 2"},
    {"", NULL, ""},
    /* an error that the command has survived */
    {"Traceback (most recent call last):\n  File \"a.py\", line 1, in work\nkazoo.exceptions.ConnectionLoss\n2 "
     "leaders\n",
     NULL, "2 leaders"},
    {LOG "org.apache.zookeeper.KeeperException$ConnectionLossException\n\tat B.b(B.java:2)\n0 leaders\n", NULL,
     "0 leaders"},
    /* an error of another thread or task after that of the main thread */
    {TRACE "AssertionError: 2\nTask exception was never retrieved\nfuture: <Task>\nTraceback (most recent call last):\n"
           "  File \"a.py\", line 1, in watch\nkazoo.exceptions.ConnectionLoss\n",
     NULL, "AssertionError: 2"},
    {TRACE "kazoo.exceptions.ConnectionLoss\nException in thread Thread-1:\nTraceback (most recent call last):\n"
           "  File \"a.py\", line 1, in work\nRuntimeError\n",
     "ConnectionLoss", "kazoo.exceptions.ConnectionLoss"},
    /* timeouts of aiozk: of a request, and of a recipe */
    {TRACE "  File \"/lib/aiozk/session.py\", line 334, in close\nTimeoutError\n", "TimeoutError", "TimeoutError"},
    {TRACE "  File \"/lib/aiozk/recipes/election.py\", line 52, in wait_for_leadership\naiozk.exc.TimeoutError\n", NULL,
     "aiozk.exc.TimeoutError"},
    /* messages of several lines */
    {"a.js:1\n  throw e\n  ^\n\nError: cannot register\nException: CONNECTION_LOSS[-4]\nin /workers\n    at f "
     "(a.js:1:2)\n\nNode.js v18\n",
     "ConnectionLoss", "Error: cannot register"},
    {"AssertionError [ERR_ASSERTION]: Expected values to be equal:\n\n2 !== 1\n\n    at f (a.js:1:2) {\n  actual: "
     "2\n}\n",
     NULL, "AssertionError [ERR_ASSERTION]: Expected values to be equal:"},
    {"java.lang.IllegalStateException: no lock\nfor /a\n\tat A.main(A.java:1)\nCaused by: java.io.IOException: "
     "failed:\nKeeperErrorCode = ConnectionLoss\n\tat B.b(B.java:2)\n",
     NULL, "java.lang.IllegalStateException: no lock"},
    {"panic: cannot start:\nzk: connection closed\n\ngoroutine 1 [running]:\n", "ConnectionClosed",
     "panic: cannot start:"},
    {"--- FAIL: TestA (0.01s)\n    a_test.go:9: \n        \tError Trace:\t/a_test.go:9\n        \tError:      "
     "\tReceived unexpected error:\n        \t            \tzk: connection closed\n        \tTest:       "
     "\tTestA\nFAIL\n",
     "ConnectionClosed", "zk: connection closed"},
    {"--- FAIL: TestA (0.01s)\n    a_test.go:9: \n        \tError Trace:\t/a_test.go:9\n        \tError:      "
     "\tReceived unexpected error:\n        \t            \tzk: connection closed\n    a_test.go:20: timeout\nFAIL\n",
     "ConnectionClosed", "zk: connection closed"},
    /* Rust */
    {"thread 'main' panicked at src/main.rs:9:5:\ncalled `Result::unwrap()` on an `Err` value: ConnectionLoss\nstack "
     "backtrace:\n   0: rust_begin_unwind\n             at /rustc/library/std/src/panicking.rs:645:5\nnote: Some "
     "details are omitted\n",
     "ConnectionLoss", "called `Result::unwrap()` on an `Err` value: ConnectionLoss"},
    {"---- adds stdout ----\nthread 'adds' panicked at 'lost: ConnectionLoss', src/lib.rs:3:5\nnote: run with "
     "`RUST_BACKTRACE=1`\n\nfailures:\n    adds\n\ntest result: FAILED. 0 passed; 1 failed\n\nerror: test failed, to "
     "rerun pass `--lib`\n",
     "ConnectionLoss", ""},
    {"---- a stdout ----\nError: ConnectionLoss\n\n---- b stdout ----\nthread 'b' panicked at src/lib.rs:3:5:\ngot "
     "2\n\nfailures:\n    a\n    b\n\ntest result: FAILED.\n",
     NULL, "got 2"},
    {"Error: no lock\n\nCaused by:\n    connection loss\n\nStack backtrace:\n   0: main\n             at "
     "./src/main.rs:3:5\n",
     "ConnectionLoss", "Error: no lock"},
    /* groups of Python, Jest, and the test runner of Node.js */
    {GROUP "    | kazoo.exceptions.ConnectionLoss\n    +------------------------------------\n", "ConnectionLoss",
     "kazoo.exceptions.ConnectionLoss"},
    {GROUP "    | AssertionError: 2\n    +---------------- 2 ----------------\n    | kazoo.exceptions.ConnectionLoss\n "
           "   +------------------------------------\n",
     NULL, "AssertionError: 2"},
    {"FAIL ./a.test.js\n  ● adds\n\n    Exception: CONNECTION_LOSS[-4]\n\n    > 3 |   await add()\n        |   ^\n\n   "
     "   at add (a.js:3:3)\n\nTest Suites: 1 failed\n",
     "ConnectionLoss", "Exception: CONNECTION_LOSS[-4]"},
    {"  ● adds\n\n    expect(received).toBe(expected)\n\n      2 |   retry('CONNECTION_LOSS')\n    > 3 |   "
     "expect(n).toBe(1)\n\n      at a.js:3:3\n\nTest Suites: 1 failed\n",
     NULL, "expect(received).toBe(expected)"},
    {"TAP version 13\nnot ok 1 - adds\n  ---\n  duration_ms: 1.5\n  failureType: 'testCodeFailure'\n  error: |-\n    "
     "cannot add\n    CONNECTION_LOSS[-4]\n  stack: |-\n    add (a.js:3:3)\n  ...\n1..1\n",
     "ConnectionLoss", "cannot add"},
    /* the context of an exception is no cause, and a clean-up hides no assertion */
    {TRACE LOSS DURING TRACE "KeyError: 'a'\n", NULL, "KeyError: 'a'"},
    {TRACE "AssertionError: 2\n" DURING TRACE LOSS, NULL, "AssertionError: 2"},
    {TRACE LOSS DURING TRACE "kazoo.retry.RetryFailedError: Too many retry attempts\n", "ConnectionLoss", ""},
    {"____ test_a ____\nE       " LOSS DURING "E       KeyError: 'a'\n==== short test summary ====\n1 failed\n", NULL,
     "KeyError: 'a'"},
    {"____ test_a ____\nE       " LOSS "\na.py:1: ConnectionLoss\n" CAUSE "E       app.Failure: no job\n",
     "ConnectionLoss", "app.Failure: no job"},
    {"java.lang.AssertionError: 2\n\tat A.main(A.java:1)\n\tSuppressed: java.io.IOException\n\t\tat B.b(B.java:2)\n"
     "\tCaused by: org.apache.zookeeper.KeeperException$ConnectionLossException\n\t\tat B.b(B.java:2)\n",
     NULL, "java.lang.AssertionError: 2"},
    /* words in a message, and the errors of other libraries */
    {TRACE "AssertionError: two leaders after: ConnectionLoss\n", NULL, ""},
    {TRACE "Exception: connection loss\n", NULL, ""},
    {TRACE "RuntimeError: failed\nkazoo.exceptions.ConnectionLoss\n", NULL, "RuntimeError: failed"},
    {TRACE "websockets.exceptions.ConnectionClosedError: no close frame\n", NULL, ""},
    {TRACE "ConnectionResetError: [Errno 104] Connection reset by peer\n", NULL, ""},
    {"java.lang.IllegalStateException: lost: session expired\n\tat A.main(A.java:1)\n", NULL, ""},
    {"the counter is wrong after a connection loss\n", NULL, ""},
    {"set: connection loss\ngot 2\n", NULL, "got 2"},
    {"Get \"http://a/\": read tcp 127.0.0.1:1->127.0.0.1:2: read: connection reset by peer\n", NULL, ""},
    {"set: connection loss\n", "ConnectionLoss", ""},
    {"zkcli: KeeperErrorCode = Session expired for /a\n", "SessionExpired", ""},
    /* testtools, under pytest and under unittest */
    {"____ T.test_a ____\n" TESTTOOLS TRACE LOSS CAUSE TRACE "app.Failure: no job\n  " LOSS
     "\n==== summary ====\n1 failed, 37 deselected\n",
     "ConnectionLoss", "app.Failure: no job"},
    {"____ T.test_a ____\n" TESTTOOLS "traceback-1: {{{\n" TRACE LOSS "}}}\n\n" TRACE
     "testtools.MismatchError: 1 != 2\n",
     NULL, "testtools.MismatchError: 1 != 2"},
    {"======\nFAIL: test_a (T)\n------\n" TRACE "AssertionError: 2\n\n======\nERROR: test_b (T)\n------\n" TRACE LOSS
     "\n------\nRan 2 tests\n",
     NULL, "AssertionError: 2"},
};

#define JAVA_LOSS  "org.apache.zookeeper.KeeperException$ConnectionLossException"
#define JAVA_CHECK "java.lang.AssertionError"
#define FRAME      "\n\tat A.a(A.java:4)\n"

/* The report of a runner: its beginning, a test with a failed assertion, a test with the client's error, and its end.
 */
static const struct {
    const char *begin, *check, *loss, *end, *headline;
} reports[] = {
    {"[INFO] Running A\njava.io.IOException: logged" FRAME "[ERROR] Tests run: 2, Failures: 1 <<< FAILURE! -- in A\n",
     "[ERROR] A.a -- Time elapsed: 0 s <<< ERROR!\njava.lang.NullPointerException" FRAME
     "\njava.io.IOException: logged" FRAME "Caused by: " JAVA_LOSS FRAME,
     "[ERROR] A.b -- Time elapsed: 0 s <<< ERROR!\njava.lang.RuntimeException: no lock" FRAME
     "Caused by: " JAVA_LOSS FRAME,
     "\n[INFO] Results:\n[ERROR] Errors: \n[INFO] BUILD FAILURE\n", "java.lang.NullPointerException"},
    {"JUnit version 4.13.2\nThere were 2 failures:\n", "1) a(A)\njava.lang.IllegalStateException" FRAME,
     "2) b(A)\n" JAVA_LOSS FRAME, "\nFAILURES!!!\nTests run: 2,  Failures: 2\n", "java.lang.IllegalStateException"},
    {"Failures (2):\n", "  JUnit Jupiter:A:a()\n    => " JAVA_CHECK "\n       A.a(A.java:4)\n",
     "  JUnit Jupiter:A:b()\n    => java.lang.RuntimeException\n       A.b(A.java:5)\n     Caused by: " JAVA_LOSS "\n",
     "\n[         2 tests failed          ]\n", JAVA_CHECK},
    {"", "FAILED: a\njava.lang.IllegalStateException" FRAME "\n",
     "FAILED CONFIGURATION: @AfterClass b\n" JAVA_LOSS FRAME,
     "\n======\nTotal tests run: 2, Failures: 2, Skips: 0\n======\n", "java.lang.IllegalStateException"},
    {"> Task :test\n\n", "A > a FAILED\n    " JAVA_CHECK " at A.java:4\n\n",
     "A > b FAILED\n    java.lang.RuntimeException at A.java:5\n        Caused by: " JAVA_LOSS " at A.java:5\n\n",
     "2 tests completed, 2 failed\n\nBUILD FAILED in 6s\n", JAVA_CHECK " at A.java:4"},
    {"  lock\n    1) a\nError: only logged\n\n  2 failing\n\n",
     "  1) lock\n       a:\n     TypeError: no lock\n      at Context.<anonymous> (a.js:3:1)\n\n",
     "  2) lock\n       b:\n     Error: CONNECTION_LOSS[-4]\n      at Context.<anonymous> (a.js:4:1)\n", "",
     "TypeError: no lock"},
    {"⎯⎯ Failed Tests 2 ⎯⎯\n\n",
     " FAIL  a.js > a\nAssertionError: expected 1 to be 2\n      1| throw new Error('CONNECTION_LOSS')\n",
     " FAIL  a.js > b\nError: CONNECTION_LOSS[-4]\n", "\n      Tests  2 failed (2)\n",
     "AssertionError: expected 1 to be 2"},
    {"Failures:\n\n",
     "  1) lock a\n     Failure/Error: expect(a).to eq(2)\n\n       expected: 2\n            got: "
     "\"ConnectionLoss\"\n\n",
     "  2) lock b\n     Failure/Error: zk.get('/a')\n\n     ZK::Exceptions::ConnectionLoss:\n       /a\n     # "
     "./a_spec.rb:2\n",
     "\nFinished in 0.1 seconds\n\nFailed examples:\n\nrspec ./a_spec.rb:2\n", "expected: 2"},
    {"", "--- FAIL: TestA (0.00s)\n    a_test.go:2: retrying: zk: connection closed\n    a_test.go:3: got 2\n",
     "--- FAIL: TestB (0.00s)\n    a_test.go:4: starting\n    a_test.go:5: zk: connection closed\n", "FAIL\n",
     "a_test.go:3: got 2"},
    {"=== RUN   TestC\n    a_test.go:1: fine\n--- PASS: TestC (0.00s)\n",
     "=== RUN   TestA\n    a_test.go:3: \n        \tError Trace:\t/a_test.go:3\n        \tError:      \tShould be "
     "true\n"
     "    a_test.go:4: zk: connection closed\n--- FAIL: TestA (0.00s)\n",
     "=== RUN   TestB\n    a_test.go:5: zk: connection closed\n--- FAIL: TestB (0.00s)\n", "FAIL\n",
     "Error:      \tShould be true"},
    {"✖ failing tests:\n\n", "test at a.js:3:1\n✖ a (1ms)\n  TypeError: no lock\n      at f (a.js:3:1)\n\n",
     "test at a.js:4:1\n✖ b (1ms)\n  Error: CONNECTION_LOSS[-4]\n      at f (a.js:4:1)\n\n", "", "TypeError: no lock"},
    {"Finished in 0.1s, 20.0 runs/s, 10.0 assertions/s.\n\n",
     "  1) Failure:\nT#test_a [a.rb:5]:\nExpected: 1\n  Actual: \"ConnectionLoss\"\n\n",
     "  2) Error:\nT#test_b:\nZK::Exceptions::ConnectionLoss: /a\n    a.rb:6:in `test_b'\n\n",
     "2 runs, 1 assertions, 1 failures\n", "Expected: 1"},
    {"==== short test summary info ====\n", "FAILED a.py::test_a - assert 1 == 2\n", "FAILED a.py::test_b - " LOSS,
     "2 failed in 0.1s\n", "assert 1 == 2"},
    /* no known runner */
    {"", "Exception in thread \"worker\" " JAVA_CHECK ": two owners" FRAME,
     "Exception in thread \"main\" " JAVA_LOSS FRAME, "", JAVA_CHECK ": two owners"},
};

CASE("error_text", NULL, NULL)

TEST_LOOP(errors_of_commands, 0, sizeof errors / sizeof *errors)
{
    struct error_text e = error_text_find(slice_str(errors[_i].output));
    if (errors[_i].reported)
        ck_assert_str_eq(e.reported, errors[_i].reported);
    else
        ck_assert_ptr_null(e.reported);
    if (*errors[_i].headline) ck_slice_eq(e.headline, errors[_i].headline);
}

TEST(an_earlier_message_of_go_is_doubtful)
{
#define GO_LOSS "    a_test.go:5: zk: connection closed\n"
    struct error_text e = error_text_find(slice_str("--- FAIL: TestA (0.00s)\n    a_test.go:4: got: 2\n" GO_LOSS));
    ck_assert_ptr_nonnull(e.reported);
    ck_slice_eq(e.doubtful, "a_test.go:4");
    e = error_text_find(slice_str("--- FAIL: TestA (0.00s)\n" GO_LOSS GO_LOSS));
    ck_assert_int_le(e.doubtful.len, 0);
    e = error_text_find(slice_str("=== RUN   TestB\n    a_test.go:1: fine\n--- PASS: TestB (0.00s)\n"
                                  "=== RUN   TestA\n" GO_LOSS "--- FAIL: TestA (0.00s)\n"));
    ck_assert_int_le(e.doubtful.len, 0);
}

/* Returns the error of an output with these two tests. It is valid until the next call. */
static struct error_text error_of_report(size_t row, const char *first, const char *second)
{
    static struct bytes b;
    bytes_clear(&b);
    bytes_printf(&b, "%s%s%s%s", reports[row].begin, first, second, reports[row].end);
    return error_text_find(bytes_slice(&b));
}

TEST_LOOP(the_first_failed_test_decides, 0, sizeof reports / sizeof *reports)
{
    const char *check = reports[_i].check, *loss = reports[_i].loss;
    ck_assert_ptr_nonnull(error_of_report((size_t)_i, "", loss).reported);

    /* TestNG, the summary of pytest, and threads do not list their errors by time. */
    bool is_unordered = strstr(check, "FAILED: ") || strstr(check, "FAILED a.py") || strstr(check, "in thread");
    ck_assert_int_eq(error_of_report((size_t)_i, loss, check).reported == NULL, is_unordered);

    struct error_text e = error_of_report((size_t)_i, check, loss);
    ck_assert_ptr_null(e.reported);
    ck_slice_eq(e.headline, reports[_i].headline);
}

TEST(a_count_of_tests_is_no_error)
{
    struct error_text e = error_text_find(SLICE_OF("======\nTotal tests run: 1, Failures: 1, Skips: 0\n======\n"));
    ck_assert(e.is_count && !e.is_exception);
    ck_assert(!error_text_find(SLICE_OF("test 3 failed, got 2\n")).is_count);
}

UNIT("error_text")
