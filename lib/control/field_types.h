/* Lets the compiler check the keys and the values of our own JSON.
 *
 * A struct declares the fields of each kind of object, and is never instantiated. The name of a member is the key. Its
 * type is one of these:
 *
 *   int64_t        a number
 *   struct hex     a zxid or a session id, which is a number in C and a string such as "0x1f" in JSON
 *   bool           true or false
 *   const char *   a string
 *   struct slice   a string or null, only for RESULT_SET() of zkcli
 *   json_t *       a list, an object or any other value
 *
 * The server writes fields with FIELD_PUT(). The launcher reads and writes them with launcher/protocol/fields.h. */
#ifndef CONTROL_FIELD_TYPES_H
#define CONTROL_FIELD_TYPES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct json_t;
struct hex {
    int64_t value;
};

/* The types of the members for the types in a row of events or requests. */
#define MEMBER_OF_NUMBER       int64_t
#define MEMBER_OF_HEX          struct hex
#define MEMBER_OF_FLAG         bool
#define MEMBER_OF_JSON         struct json_t *
#define MEMBER_OF_TEXT         const char *
#define MEMBER_OF_STATE        const char *
#define MEMBER_OF_ZXID_OR_NULL struct hex
#define MEMBER_OF_SYNC_MODE    const char *
#define MEMBER_OF_RARE_REASON  const char *
#define MEMBER_OF_SNAP_REASON  const char *
#define MEMBER_OF_REASON       const char *
#define MEMBER_OF_LINK         const char *
#define MEMBER_OF_WEAK         const char *

enum { FITS_NUMBER = 1, FITS_FLAG = 2, FITS_TEXT = 4, FITS_SLICE = 8, FITS_JSON = 16 };

/* clang-format off */

#define FIELD_MEMBER(tag, key) (((struct tag *)0)->key)

/* Returns the name of a field, as a string. */
#define FIELD_KEY(tag, key) _Generic(FIELD_MEMBER(tag, key), default: #key)

/* Returns the kinds of fields that accept an expression. An int is a valid flag, because `true` and `a < b` are ints. */
#define FIELD_FITS(value)                                                                                              \
    _Generic(value, bool: FITS_FLAG, int: FITS_FLAG | FITS_NUMBER, unsigned: FITS_NUMBER, struct hex: FITS_NUMBER,     \
             signed char: FITS_NUMBER, unsigned char: FITS_NUMBER, short: FITS_NUMBER, unsigned short: FITS_NUMBER,    \
             long: FITS_NUMBER, unsigned long: FITS_NUMBER, long long: FITS_NUMBER, unsigned long long: FITS_NUMBER,   \
             char *: FITS_TEXT, const char *: FITS_TEXT, struct slice: FITS_SLICE, struct json_t *: FITS_JSON)

/* Returns the value. If the compiler reports an array of negative size here, the value has the wrong type for its field.
 * A function's parameter would not do, because C converts a pointer to a bool, and with a warning to a number. */
#define FIELD_CHECK_TYPE(tag, key, value)                                                                              \
    _Generic(sizeof(char[FIELD_FITS(FIELD_MEMBER(tag, key)) & FIELD_FITS(value) ? 1 : -1]), default: (value))

/* Appends a field to the open object of a struct json_writer. For a list or an object, pass FIELD_KEY() to the
 * functions of json_writer.h. */
#define FIELD_PUT(writer, tag, key, value)                                                                             \
    _Generic(FIELD_MEMBER(tag, key),                                                                                   \
             int64_t: json_put_int, struct hex: json_put_hex, bool: json_put_bool, const char *: json_put_text)        \
    (writer, #key, FIELD_CHECK_TYPE(tag, key, value))

/* clang-format on */

#endif
