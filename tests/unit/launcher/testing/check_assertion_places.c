/* Tests which places of a script can have run `assert serving 9`. */
#include <check.h>

#include "launcher/testing/scenario/assertion_places.h"
#include "tests/lib/unit.h"

#define CONDITION "if assert serving 9; then :; fi\n"

static const struct {
    const char *script;
    bool is_only_condition;
} rows[] = {
    {"if assert serving 9; then :; fi", true},
    {"  elif pseudo-cluster assert serving 9 2>/dev/null\nthen", true},
    {"until running && assert serving \"$n\"; do :; done", false},
    {"while\tout=$(assert serving 9); do :; done", true},
    {"if assert serving 9; then :; fi\nassert serving 9 # again", false},
    {CONDITION "assert serving 9\nfalse || true\n", false},
    {CONDITION "if true; then assert serving 9; fi", false},
    {CONDITION "while true;do assert serving 9; done", false},
    {CONDITION "ifconfig; assert serving 9", false},
    {CONDITION "  assert serving 9", false},
    {CONDITION "assert serving 9 || failed=1", false},
    {CONDITION "assert serving 9 \\\n  | tee log", false},
    {CONDITION "check() { assert \"$@\"; }", false},
    {CONDITION "if assert \"$@\"; then :; else failed=1; fi", false},
    {CONDITION "alias check='pseudo-cluster assert'", false},
    {"if assert serving 90; then assert running 9; assert serving 9 more; fi", false},
    {CONDITION "if assert serving 90; then assert running 9; assert serving 9 more; fi", true},
    {"# assert serving 9\nreassert serving 9\nassert_all serving 9\n", false},
    {CONDITION "# assert serving 9\nreassert serving 9\nassert_all serving 9\n", true},
    {"if pseudo-cluster assert serving $n; then :; fi", false},
    {"while ! assert serving 9; do :; done", true},
    {CONDITION "if ! assert serving 9; then false; fi", false},
    {CONDITION "elif ! pseudo-cluster assert serving 9", false},
    {"if pseudo-cluster assert 'serving' \"9\"; then :; fi", true},
    {"until assert serving '>' 0; do :; done", false},
    {CONDITION "until assert serving '>' 0; do :; done", true},
    {"until assert serving '9'$n; do :; done", false},
    {"until assert serving '9", false},
    {CONDITION "${X:+assert} serving 9", false},
    {CONDITION "check=assert", false},
    {CONDITION "check=${CHECK:-assert}", false},
    {CONDITION "eval \"$line\"", false},
    {"# eval\n./evaluate", false},
    {CONDITION "# eval\n./evaluate", true},
    {"if assert serving 9; then :; else false; fi", false},
    {"if assert serving 9; then return; fi", false},
    {"for i in 1 2; do\nif assert serving 9; then break; fi\ndone", false},
    {CONDITION "f() { return 3; }", true},
    {"", false},
};

CASE("assertion_places", NULL, NULL)

TEST_LOOP(each_row, 0, sizeof rows / sizeof *rows)
{
    ck_assert_int_eq(assertion_is_only_condition(rows[_i].script, "serving 9 ", true), rows[_i].is_only_condition);
}

UNIT("assertion_places")
