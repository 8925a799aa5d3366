/* Tests how text and tables are fitted into a terminal. */
#include <stdlib.h>

#include "base/text/fit.h"
#include "launcher/cli/table_fit.h"
#include "tests/lib/unit.h"

static void ck_fitted(const char *text, size_t width, const char *expected)
{
    struct bytes b = {0};
    fit_text(&b, slice_str(text), width);
    ck_assert_str_eq(bytes_text(&b), expected);
    bytes_free(&b);
}

CASE("fit", NULL, NULL)

TEST(short_lines_and_pipes_are_unchanged)
{
    ck_fitted("a  b \n\n  c", 10, "a  b \n\n  c");
    ck_fitted("there is no cluster; to start one: zkserver start\n", 0,
              "there is no cluster; to start one: zkserver start\n");
}

TEST(lines_break_between_words)
{
    ck_fitted("one two three four\n", 13, "one two three\n  four\n");
    ck_fitted("it has taken 12 ms", 16, "it has taken\n  12 ms");
    ck_fitted("then run `up --fast` again", 16, "then run\n  `up --fast`\n  again");
    ck_fitted("zoo1  lost the leader again", 22, "zoo1  lost the leader\n      again");
    ck_fitted("in /a/path/of/20/letters now", 10, "in\n/a/path/of/20/letters\n  now");
    ck_fitted("folder   /my long/path", 16, "folder\n/my long/path");
    ck_fitted("äöü äöü 漢字 x", 12, "äöü äöü 漢字\n  x");
}

TEST(a_command_gets_its_own_line)
{
    ck_fitted("it is not running; start it: ./pseudo-cluster up\n", 80,
              "it is not running; start it:\n  ./pseudo-cluster up\n");
    ck_fitted("to fix: pseudo-cluster heal", 80, "to fix: pseudo-cluster heal");
    ck_fitted("to fix: pseudo-cluster heal", 24, "to fix:\n  pseudo-cluster heal");
    ck_fitted("stop it: kill 12; or else wait", 80, "stop it:\n  kill 12\nor else wait");
    ck_fitted("to delete the kept data: rm -r 'a; b'", 80, "to delete the kept data:\n  rm -r 'a; b'");
}

TEST(a_long_command_gets_blanks_instead_of_a_newline)
{
    ck_fitted("try  zkcli -server 'a b c d e' ls", 16, "try\nzkcli -server   'a b c d e' ls");
}

TEST(a_sentence_about_a_program_is_no_command)
{
    ck_assert(!fit_has_command("pseudo-cluster kill: unknown option"));
    ck_assert(!fit_has_command("usage: pseudo-cluster kill TARGET"));
    ck_assert(!fit_has_command("active faults: kill leader"));
    ck_assert(fit_has_command("then run: '/my build/zkserver' start"));
}

TEST(each_width_keeps_each_letter)
{
    static const char text[] = "  a\tb `c d 'e: rm -r \\ 'f; [g 1 s: zkcli x;; kill 1;\n\xff: cd ";
    for (size_t width = 1; width < sizeof text; width++) {
        struct bytes b = {0};
        fit_text(&b, slice_str(text), width);
        const char *fitted = bytes_text(&b);
        for (const char *p = text; *p; p++) {
            fitted += strspn(fitted, " \n;");
            if (!strchr(" \n;", *p)) ck_assert_int_eq(*fitted++, *p);
        }
        bytes_free(&b);
    }
}

static void ck_table(size_t width, const char *expected)
{
    static const char *const cells[] = {"ID", "STATE", "PID", "ZXID", "1", "crashed (exit 3)", "12", "0x100000002"};
    struct bytes b = {0};
    table_fit(&b, cells, 4, 2, width);
    ck_assert_str_eq(bytes_text(&b), expected);
    bytes_free(&b);
}

TEST(a_table_keeps_its_columns)
{
    ck_table(80, "  ID  STATE             PID  ZXID\n"
                 "  1   crashed (exit 3)  12   0x100000002\n");
    ck_table(32, "  ID  STATE     PID  ZXID\n"
                 "  1   crashed   12   0x100000002\n"
                 "      (exit 3)\n");
    ck_table(29, "  ID STATE    PID ZXID\n"
                 "  1  crashed  12  0x100000002\n"
                 "     (exit 3)\n");
    ck_table(27, "  ID  STATE             PID\n"
                 "  1   crashed (exit 3)  12\n"
                 "\n"
                 "  ID  ZXID\n"
                 "  1   0x100000002\n");
}

UNIT("fit")
