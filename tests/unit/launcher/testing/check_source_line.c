/* Tests of finding the user's own line in stack traces. */
#include <check.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/testing/output/source_line.h"
#include "tests/lib/unit.h"

/* expected: "FILE:LINE", or "" if the output has no such line. */
static void expect_line(const char *output, const char *expected)
{
    struct source_line l;
    char *found =
        source_line_find(&l, slice_str(output)) ? xasprintf("%.*s:%ld", SLICE_ARG(l.file), l.number) : xstrdup("");
    ck_assert_str_eq(found, expected);
    free(found);
}

CASE("source line", NULL, NULL)

TEST(python_prints_the_innermost_frame_last)
{
    expect_line("Traceback (most recent call last):\r\n"
                "  File \"/app/my pay.py\", line 20, in <module>\r\n"
                "    pay()\r\n"
                "  File \"/usr/lib/python3/dist-packages/kazoo/retry.py\", line 132, in __call__\r\n"
                "  File \"/app/my pay.py\", line 15, in pay\r\n"
                "  File \"/app/venv/lib/python3.11/site-packages/kazoo/client.py\", line 955, in create\r\n"
                "kazoo.exceptions.NodeExistsError\r\n",
                "/app/my pay.py:15");
    expect_line("  + Exception Group Traceback (most recent call last):\n    |   File \"pay.py\", line 3, in pay\n",
                "pay.py:3");
    expect_line("  File \"<string>\", line 1, in <module>\n", "");
}

TEST(a_warning_of_pytest_is_no_frame)
{
    expect_line("tests/test_pay.py:12: in test_pay\n    pay()\npay.py:15: AssertionError\n"
                "other.py:3: DeprecationWarning: old\n",
                "pay.py:15");
}

TEST(java_prints_the_root_cause_last)
{
    expect_line("Exception in thread \"main\" java.lang.IllegalStateException: failed\n"
                "\tat shop.Main.main(Main.java:7)\n"
                "Caused by: org.apache.zookeeper.KeeperException$NodeExistsException: NodeExists for /a\n"
                "\tat org.apache.zookeeper.KeeperException.create(KeeperException.java:126)\n"
                "\tat java.base/java.lang.reflect.Method.invoke(Method.java:568)\n"
                "\tat app//shop.Pay.charge(Pay.java:15)\n"
                "\tat shop.Main.main(Main.java:5)\n"
                "WARN Session closed\njava.io.IOException: Connection reset\n"
                "\tat java.base/sun.nio.ch.Net.poll(Native Method)\n"
                "\tat org.apache.zookeeper.ClientCnxn$SendThread.run(ClientCnxn.java:1290)\n",
                "Pay.java:15");
}

TEST(node_has_frames_with_and_without_a_function)
{
    expect_line("Error: NODE_EXISTS\n    at Object.create (/app/node_modules/zk/index.js:3:1)\n"
                "    at async file:///app/pay.mjs:15:9\n    at main (/app/main.js:4:2)\n"
                "    at run (node:internal/main.js:1:1)\n",
                "/app/pay.mjs:15");
    expect_line("Error\n    at new Pay (/app/pay.ts:8:3)\n", "/app/pay.ts:8");
}

TEST(go_panics_and_fails_tests)
{
    expect_line("panic: zk: node already exists\n\ngoroutine 1 [running]:\n"
                "zk.(*Conn).Create()\n\t/home/a/go/pkg/mod/zk@v1/conn.go:99 +0x1\n"
                "main.pay()\n\t/app/pay.go:15 +0x1d\nmain.main()\n\t/app/main.go:4 +0x2\n",
                "/app/pay.go:15");
    expect_line("--- FAIL: TestPay (0.01s)\n    pay_test.go:9: connected\n    pay_test.go:15: 101 instead of 100\n",
                "pay_test.go:15");
}

TEST(rust_panics_in_its_own_code_or_in_a_crate)
{
    expect_line("thread 'main' panicked at src/main.rs:15:9:\nNodeExists\n", "src/main.rs:15");
    expect_line("thread 'main' panicked at 'NodeExists', src/main.rs:15:9\n", "src/main.rs:15");
    expect_line(
        "thread 'main' panicked at /home/a/.cargo/registry/src/zk/lib.rs:3:1:\nno\nstack backtrace:\n"
        "   0: core::panicking::panic\n             at /rustc/abc/library/core/src/panicking.rs:72:14\n"
        "   1: pay::pay\n             at ./src/pay.rs:15:5\n   2: pay::main\n             at ./src/main.rs:4:5\n",
        "./src/pay.rs:15");
}

TEST(other_text_has_no_line)
{
    expect_line("", "");
    expect_line("panicked at \n  at (\n  at \n  File \"\n  see pay.go:15\nmeet at 10:15\n", "");
}

TEST(a_file_outside_of_the_current_folder_is_not_read)
{
    ck_assert_ptr_null(source_line_read(&(struct source_line){slice_str("/etc/passwd"), 1}));
}

UNIT("source line")
