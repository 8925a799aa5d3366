/* Creates the JSON values and objects for the macros of fields.h. */
#include "launcher/protocol/fields.h"

#include <inttypes.h>

json_t *hex_json(int64_t value)
{
    return json_sprintf("0x%" PRIx64, (uint64_t)value);
}

json_t *field_from_flag(bool flag)
{
    return json_boolean(flag);
}

json_t *field_from_text(const char *text)
{
    return text ? word_json(text) : NULL;
}

json_t *field_from_json(json_t *value)
{
    return value;
}

json_t *fields_set(json_t *object, const struct field_pair *pairs)
{
    for (const struct field_pair *pair = pairs; pair->key; pair++)
        if (pair->value) json_object_set_new_nocheck(object, pair->key, pair->value);
    return object;
}
