/* Strings as Java's String class converts them. */
#include "wire/java_text.h"

#include <string.h>

#include "base/cursor.h"
#include "base/text/utf8.h"

enum { REPLACEMENT = 0xfffd };

static bool follows(uint8_t b)
{
    return (b & 0xc0) == 0x80;
}

/* Returns true if b is valid as the second byte of a sequence of three or four. */
static bool second_fits(uint8_t lead, uint8_t b)
{
    if (!follows(b)) return false;
    if (lead == 0xe0) return b >= 0xa0;
    if (lead == 0xf0) return b >= 0x90;
    return lead != 0xf4 || b < 0x90;
}

int32_t java_char(struct slice s, int32_t *at)
{
    const uint8_t *p = s.p + *at;
    int32_t left = s.len - *at;
    uint8_t lead = p[0];
    ++*at;
    if (lead < 0x80) return lead;
    int more = lead >= 0xf0 ? 3 : lead >= 0xe0 ? 2 : 1;
    if (lead < 0xc2 || lead > 0xf4) return REPLACEMENT;
    int32_t c = lead & (0x3f >> more);
    for (int i = 1; i <= more; i++) {
        /* An incomplete sequence is replaced by one character, up to its first wrong byte. */
        if (i >= left || !(i == 1 && more > 1 ? second_fits(lead, p[i]) : follows(p[i]))) return REPLACEMENT;
        c = c << 6 | (p[i] & 0x3f);
        ++*at;
    }
    return c >= 0xd800 && c <= 0xdfff ? REPLACEMENT : c;
}

bool java_long_get(struct slice s, int64_t *v)
{
    int32_t at = s.len > 0 && (s.p[0] == '-' || s.p[0] == '+');
    bool minus = at > 0 && s.p[0] == '-';
    if (at >= s.len) return false;
    uint64_t sum = 0, max = (uint64_t)INT64_MAX + minus;
    for (; at < s.len; at++) {
        unsigned digit = (unsigned)s.p[at] - '0';
        if (digit > 9 || sum > (max - digit) / 10) return false;
        sum = sum * 10 + digit;
    }
    *v = minus ? (int64_t)(0 - sum) : (int64_t)sum;
    return true;
}

/* Returns the length of the ASCII text at the start of s. Most texts are ASCII, so it tests 8 bytes at a time. */
static int32_t ascii_length(struct slice s)
{
    int32_t at = 0;
    for (uint64_t word; s.len - at >= (int32_t)sizeof word; at += (int32_t)sizeof word) {
        memcpy(&word, s.p + at, sizeof word);
        if (word & UINT64_C(0x8080808080808080)) break;
    }
    while (at < s.len && s.p[at] < 0x80) at++;
    return at;
}

bool java_text_is_plain(struct slice s)
{
    int32_t at = ascii_length(s);
    while (at < s.len) {
        int32_t from = at, c = java_char(s, &at);
        if (c > 0xffff) return false;
        if (c == REPLACEMENT && (at - from != 3 || s.p[from] != 0xef)) return false;
    }
    return true;
}

void java_text_put(struct bytes *b, struct slice s)
{
    for (int32_t at = 0; at < s.len;) {
        uint32_t c = (uint32_t)java_char(s, &at);
        if (c > 0xffff) {
            utf8_put(b, 0xd800 + ((c - 0x10000) >> 10));
            c = 0xdc00 + ((c - 0x10000) & 0x3ff);
        }
        utf8_put(b, c);
    }
}

void java_text_put_utf8(struct bytes *b, struct slice s)
{
    for (int32_t at = 0; at < s.len;) utf8_put(b, (uint32_t)java_char(s, &at));
}

void java_string_put(struct bytes *b, struct slice s)
{
    size_t mark = bytes_waiting(b);
    bytes_i32(b, s.len);
    if (s.len <= 0) return;
    if (java_text_is_plain(s)) {
        bytes_put(b, s.p, (size_t)s.len);
        return;
    }
    java_text_put(b, s);
    be32_put(b->data + b->head + mark, (uint32_t)(bytes_waiting(b) - mark - 4));
}
