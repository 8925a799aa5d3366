/* Tests which lines of a scenario get a check of their lists with &&. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "launcher/testing/scenario/and_lists.h"
#include "tests/lib/unit.h"

/* `marked` is a script with '@' wherever a check belongs. */
static void ck_checks(const char *marked)
{
    struct bytes script = {0}, expected = {0};
    for (const char *p = marked; *p; p++) {
        if (*p == '@') {
            bytes_printf(&expected, "; " AND_LIST_CHECK " $?");
        } else {
            bytes_u8(&script, (uint8_t)*p);
            bytes_u8(&expected, (uint8_t)*p);
        }
    }

    char *checked = and_lists_add_checks(bytes_text(&script));
    ck_assert_pstr_eq(checked, strchr(marked, '@') ? bytes_text(&expected) : NULL);
    free(checked);
    bytes_free(&script);
    bytes_free(&expected);
}

CASE("and_lists", NULL, NULL)

TEST(a_line_with_a_verb_gets_a_check)
{
    static const char *const scripts[] = {
        "wait znode /a && kill 1@\n",
        "assert a&&assert b@ # why || not\n",
        "drop-clients all && x@\ndrop_clients all && x@",
        "kill 1 && echo $x@\nkill -KILL leader && x@\n",
        "assert a && b@; c; d && e@;\n",
        "assert a = '||' && b \"$(c || d)\" 2>&1@\n",
        "assert a && { b; c; }@\n",
        "assert a && cat <<END@\nassert b && c\nEND\nassert d && e@\n",
        "for i in 1 2; do\nassert a && b@\ndone\n",
        "for i in 1 2; do\nassert a && b@; done && c\n",
        "case $x in\n(a | if)\nassert a && b@ ;;\nwait ) c && d ;;\nesac\nwait a && b@\n",
        "(\nassert a && b@)\n",
        "assert a && echo break@\n"};
    for (size_t i = 0; i < sizeof scripts / sizeof *scripts; i++) ck_checks(scripts[i]);
}

TEST(other_lines_stay)
{
    static const char *const scripts[] = {" assert a && b\n\tassert a && b\n",
                                          "true && assert a\nwaiting && b\nassert a\n",
                                          "assert a && b || c\n",
                                          "assert a = '&&'\nassert a # && b\nassert a \\&\\& b\n",
                                          "assert a &&\nassert b && c\n",
                                          "a ||\n\n# why\nassert b && c\n",
                                          "assert a && b \\\nassert c && d\n",
                                          "assert a && b |\nc\n",
                                          "assert a && b 'c\nassert d && e\n'\n",
                                          "assert a && {\nb\n}\n",
                                          "assert a && break\nassert a && continue 2\nassert a && return 0;\n",
                                          "assert a && { echo b; break; }\n",
                                          "kill -0 $pid && b\nkill $! && b\nkill -TERM $pid && b\n",
                                          "x=$(\nassert a && b\n)\n"};
    for (size_t i = 0; i < sizeof scripts / sizeof *scripts; i++) ck_checks(scripts[i]);
}

TEST(the_rule_applies_again_after_a_function_or_a_text)
{
    static const char *const beginnings[] = {"f() {\nassert a && b\n}\n",
                                             "f ( )\n{\nif a; then { b; }; fi\nassert a && b\n}\n",
                                             "function f {\necho }\nassert a && b\n}\n",
                                             "function f() (\ncase a in a) b ;; esac\nassert a && b\n)\n",
                                             "f() { a; }\nx=()\n",
                                             "cat <<-'A' <<\"B\"\nit's\n\tA\nassert a && b\nB\n",
                                             "x=$(cat <<E\n)'\nE\n)\n",
                                             "x=$((1 << 2)); ((x <<= 1)); cat <<<x\n",
                                             "echo ${#x} $# \"${x:-'}\" $'\\'' `a \\` b` # it's\n"};
    for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++) {
        struct bytes script = {0};
        bytes_printf(&script, "%sassert c && d@\n", beginnings[i]);
        ck_checks(bytes_text(&script));
        bytes_free(&script);
    }
}

TEST(a_job_contains_its_check_and_the_script_keeps_its_path)
{
    char *checked = and_lists_add_checks(". \"${BASH_SOURCE[0]}.lib\" '$BASH_SOURCE'\nwait a && b &\n");
    ck_assert_str_eq(checked, ". \"${" AND_LIST_SOURCE "[0]}.lib\" '$BASH_SOURCE'\n"
                              "{ wait a && b; " AND_LIST_CHECK " $?; } &\n");
    free(checked);
}

TEST(any_text_only_gets_longer)
{
    static const char *const parts[] = {"assert ", "&&", "&",  "\n", "\n", "(", ")", "$(", "${", "((", "{ ",   "} ",
                                        "'",       "\"", "\\", "<<", ";",  "a", "$", "`",  "#",  ";;", "case "};
    uint32_t seed = 1;
    for (int n = 0; n < 20000; n++) {
        struct bytes script = {0};
        for (int i = 0; i < 12; i++) {
            seed = (seed * 1664525) + 1013904223;
            bytes_printf(&script, "%s", parts[(seed >> 16) % (sizeof parts / sizeof *parts)]);
        }
        char *checked = and_lists_add_checks(bytes_text(&script));
        if (checked) ck_assert_uint_gt(strlen(checked), script.len);
        free(checked);
        bytes_free(&script);
    }

    struct bytes deep = {0};
    for (int i = 0; i < 100000; i++) bytes_printf(&deep, "\"$(");
    ck_assert_ptr_null(and_lists_add_checks(bytes_text(&deep)));
    bytes_free(&deep);
}

UNIT("and_lists")
