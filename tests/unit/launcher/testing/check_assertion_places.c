/* Tests which places of a script can have run `assert serving 9`. */
#include <check.h>

#include "launcher/testing/scenario/assertion_places.h"
#include "tests/lib/unit.h"

static const struct {
    const char *script;
    struct assertion_places places;
} rows[] = {
    {"if assert serving 9; then :; fi", {.condition = true}},
    {"  elif pseudo-cluster assert serving 9 2>/dev/null\nthen", {.condition = true, .same_program = true}},
    {"until running && assert serving \"$n\"; do :; done", {.condition = true}},
    {"while\tout=$(assert serving 9); do :; done", {.condition = true}},
    {"if assert serving 9; then :; fi\nassert serving 9 # again", {.condition = true, .elsewhere = true}},
    {"assert serving 9\nfalse || true\n", {.elsewhere = true}},
    {"if true; then assert serving 9; fi", {.elsewhere = true}},
    {"while true;do assert serving 9; done", {.elsewhere = true}},
    {"ifconfig; assert serving 9", {.elsewhere = true}},
    {"  assert serving 9", {.elsewhere = true}},
    {"assert serving 9 || failed=1", {.elsewhere = true}},
    {"assert serving 9 \\\n  | tee log", {.elsewhere = true}},
    {"check() { assert \"$@\"; }", {.elsewhere = true}},
    {"if assert \"$@\"; then :; else failed=1; fi", {.elsewhere = true}},
    {"alias check='pseudo-cluster assert'", {.elsewhere = true}},
    {"if assert serving 90; then assert running 9; assert serving 9 more; fi", {}},
    {"# assert serving 9\nreassert serving 9\nassert_all serving 9\n", {}},
    {"if pseudo-cluster assert serving $n; then :; fi", {.condition = true}},
    {"while ! assert serving 9; do :; done", {.condition = true}},
    {"if ! assert serving 9; then exit 1; fi", {.elsewhere = true}},
    {"elif ! pseudo-cluster assert serving 9", {.elsewhere = true}},
    {"if pseudo-cluster assert 'serving' \"9\"; then :; fi", {.condition = true, .same_program = true}},
    {"until assert serving '>' 0; do :; done", {}},
    {"until assert serving '9'$n; do :; done", {.condition = true}},
    {"until assert serving '9", {.condition = true}},
    {"${X:+assert} serving 9", {.elsewhere = true}},
    {"check=assert", {.elsewhere = true}},
    {"check=${CHECK:-assert}", {.elsewhere = true}},
    {"eval \"$line\"", {.elsewhere = true}},
    {"# eval\n./evaluate", {}},
    {"", {}},
};

CASE("assertion_places", NULL, NULL)

TEST_LOOP(each_row, 0, sizeof rows / sizeof *rows)
{
    struct assertion_places found = assertion_places_find(rows[_i].script, "serving 9 ");
    ck_assert_int_eq(found.condition, rows[_i].places.condition);
    ck_assert_int_eq(found.same_program, rows[_i].places.same_program);
    ck_assert_int_eq(found.elsewhere, rows[_i].places.elsewhere);
}

UNIT("assertion_places")
