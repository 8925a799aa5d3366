/* Tests of the JSON that the macros of fields.h write. tests/repo/check_fields.py tests what must not compile. */
#include <stdlib.h>

#include "launcher/protocol/fields.h"
#include "tests/lib/unit.h"

struct example {
    int64_t number;
    struct hex zxid;
    bool flag;
    const char *text;
    json_t *inner;
};

/* Compares the text of an object, and frees the object. */
static void ck_json(json_t *object, const char *expected)
{
    char *text = json_dumps(object, JSON_COMPACT);
    ck_assert_str_eq(text, expected);
    free(text);
    json_decref(object);
}

CASE("writing", NULL, NULL)

TEST(empty_values_are_written_in_the_given_order)
{
    ck_json(OBJECT(example, (text, ""), (flag, false), (zxid, 0), (inner, OBJECT(example, (number, 0)))),
            "{\"text\":\"\",\"flag\":false,\"zxid\":\"0x0\",\"inner\":{\"number\":0}}");
}

TEST(a_null_pointer_omits_its_field)
{
    const char *text = NULL;
    json_t *inner = NULL;
    ck_json(OBJECT(example, (text, text), (inner, inner), (number, 1)), "{\"number\":1}");
}

TEST(a_value_is_evaluated_once_unless_it_is_null)
{
    int known = 0, unknown = 0;
    ck_json(OBJECT(example, (number, NULL_UNLESS(true, ++known)), (zxid, NULL_UNLESS(false, ++unknown))),
            "{\"number\":1,\"zxid\":null}");
    ck_assert_int_eq(known, 1);
    ck_assert_int_eq(unknown, 0);
}

TEST(a_replaced_field_keeps_its_place)
{
    json_t *object = OBJECT(example, (number, 1), (flag, true));
    FIELD_SET(object, example, number, 2);
    ck_json(object, "{\"number\":2,\"flag\":true}");
}

TEST(all_64_bits_are_read_back)
{
    json_t *object = OBJECT(example, (number, INT64_MAX), (zxid, -2));
    ck_assert_int_eq(FIELD(object, example, zxid), -2);
    ck_json(object, "{\"number\":9223372036854775807,\"zxid\":\"0xfffffffffffffffe\"}");
}

TEST(invalid_utf8_is_escaped)
{
    ck_json(OBJECT(example, (text, "caf\xe9")), "{\"text\":\"caf\\\\xe9\"}");
}

UNIT("fields")
