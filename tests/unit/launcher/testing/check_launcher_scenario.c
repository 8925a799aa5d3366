/* Tests of the reports of scenarios, and of relations between their values. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/testing/scenario/assertion.h"
#include "launcher/testing/scenario/scenario.h"
#include "tests/lib/unit.h"

static void ck_report(const struct scenario_test *tests, size_t n, const char *tap, const char *junit)
{
    struct bytes b = {0};
    scenario_tap(&b, tests, n);
    bytes_u8(&b, 0);
    ck_assert_str_eq((char *)b.data, tap);
    bytes_clear(&b);
    scenario_junit(&b, "s", NULL, 1700 * 1000, tests, n);
    bytes_u8(&b, 0);
    ck_assert_str_eq((char *)b.data, junit);
    bytes_free(&b);
}

CASE("scenario", NULL, NULL)

TEST(a_report_escapes_what_its_format_reserves)
{
    static const struct scenario_test tests[] = {
        {.name = "znode /a = \"<&>\"", .passed = true, .took_us = 1500 * 1000},
        {.name = "#1\nnot ok 7 \\", .passed = false, .is = "'\x01\"\nBail out!\n\xff \xef\xbf\xbe'"},
    };
    ck_report(tests, 2,
              "TAP version 13\n1..2\nok 1 - znode /a = \"<&>\"\nnot ok 2 - \\#1\\\\nnot ok 7 \\\\\n"
              "  ---\n  message: \"it is '\\\\x01\\\"\\nBail out!\\n\\\\xff \\\\ufffe'\"\n  severity: fail\n  ...\n",
              "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n"
              "  <testsuite name=\"s\" tests=\"2\" failures=\"1\" errors=\"0\" skipped=\"0\" time=\"1.700\">\n"
              "    <testcase classname=\"s\" name=\"znode /a = &quot;&lt;&amp;&gt;&quot;\" time=\"1.500\"/>\n"
              "    <testcase classname=\"s\" name=\"#1&#10;not ok 7 \\\" time=\"0.000\">\n"
              "      <failure type=\"assertion\" message=\"it is '\\x01&quot;&#10;Bail out!&#10;\\xff \\ufffe'\">"
              "#1&#10;not ok 7 \\&#10;it is '\\x01&quot;&#10;Bail out!&#10;\\xff \\ufffe'</failure>\n"
              "    </testcase>\n  </testsuite>\n</testsuites>\n");
}

/* Some readers of reports ignore a second test with the same name. */
TEST(no_two_tests_of_a_file_have_one_name)
{
    static const struct scenario_test tests[] = {{.name = "b", .passed = true},
                                                 {.name = "a", .passed = true},
                                                 {.name = "b", .passed = true},
                                                 {.name = "b", .passed = true}};
    struct bytes b = {0};
    scenario_junit(&b, "s", NULL, 0, tests, 4);
    bytes_u8(&b, 0);
    const char *p = (char *)b.data;
    static const char *const names[] = {" name=\"b\"", " name=\"a\"", " name=\"b (2)\"", " name=\"b (3)\""};
    for (size_t i = 0; i < 4; i++) {
        p = strstr(p, names[i]);
        ck_assert_msg(p, "%s", names[i]);
    }
    bytes_free(&b);
}

TEST(relations_hold)
{
    static const struct {
        const char *text;
        bool less, same, more;
    } cases[] = {{"=", false, true, false}, {"==", false, true, false}, {"!=", true, false, true},
                 {"<", true, false, false}, {"<=", true, true, false},  {">", false, false, true},
                 {">=", false, true, true}};
    enum relation r;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        ck_assert(relation_parse(cases[i].text, &r));
        ck_assert_int_eq(relation_holds(r, 1, 2), cases[i].less);
        ck_assert_int_eq(relation_holds(r, 2, 2), cases[i].same);
        ck_assert_int_eq(relation_holds(r, 3, 2), cases[i].more);
    }
    ck_assert(!relation_parse("=<", &r) && !relation_parse("", &r) && !relation_parse("5", &r));
}

UNIT("launcher scenario")
