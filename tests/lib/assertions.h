/* The assertions of Check, for the tests and their shared code. */
#ifndef LIB_ASSERTIONS_H
#define LIB_ASSERTIONS_H

#include <check.h>

/* Check writes a note to a file for each passed assertion, which takes most of the time of a loop with assertions. This
 * version does so only for failures. For a crash, Check then reports only the name and first line of the test. */
#undef ck_assert_msg
#define ck_assert_msg(expr, ...)                                                                                       \
    ((expr) ? (void)0 : _ck_assert_failed(__FILE__, __LINE__, "Assertion '" #expr "' failed", ##__VA_ARGS__))

#endif
