/* Decoding of UTF-8 sequences. Source: RFC 3629, section 4; the direction marks are Unicode's Bidi_Control (UAX 9). */
#include "base/text/utf8.h"

#include "base/secret.h"

void line_put(struct bytes *b, const void *text, size_t len)
{
    if (len == 0) return; /* text may be NULL */

    const char *p = text, *end = p + len;
    for (const char *feed; p < end && (feed = memchr(p, '\n', (size_t)(end - p))); p = feed + 1) {
        terminal_put(b, p, (size_t)(feed - p));
        bytes_printf(b, "\\n");
    }
    terminal_put(b, p, (size_t)(end - p));
}

size_t utf8_sequence(const uint8_t *p, size_t left)
{
    size_t n = *p < 0x80                 ? 1
               : *p >= 0xc2 && *p < 0xe0 ? 2
               : *p >= 0xe0 && *p < 0xf0 ? 3
               : *p >= 0xf0 && *p < 0xf5 ? 4
                                         : 0;
    if (n == 0 || n > left) return 0;
    for (size_t i = 1; i < n; i++) {
        if ((p[i] & 0xc0) != 0x80) return 0;
    }
    bool overlong = (n == 3 && *p == 0xe0 && p[1] < 0xa0) || (n == 4 && *p == 0xf0 && p[1] < 0x90);
    bool outside = (n == 3 && *p == 0xed && p[1] >= 0xa0) || (n == 4 && *p == 0xf4 && p[1] >= 0x90);
    return overlong || outside ? 0 : n;
}

void utf8_put(struct bytes *b, uint32_t c)
{
    if (c < 0x80) {
        bytes_u8(b, (uint8_t)c);
        return;
    }
    if (c < 0x800) {
        bytes_u8(b, (uint8_t)(0xc0 | c >> 6));
    } else {
        if (c >= 0x10000) bytes_u8(b, (uint8_t)(0xf0 | c >> 18));
        bytes_u8(b, (uint8_t)(c < 0x10000 ? 0xe0 | c >> 12 : 0x80 | (c >> 12 & 0x3f)));
        bytes_u8(b, (uint8_t)(0x80 | (c >> 6 & 0x3f)));
    }
    bytes_u8(b, (uint8_t)(0x80 | (c & 0x3f)));
}

const uint8_t *utf8_find_invalid(const uint8_t *p, size_t len)
{
    for (size_t at = 0, n; at < len; at += n) {
        n = utf8_sequence(p + at, len - at);
        if (n == 0) return p + at;
    }
    return NULL;
}

void utf8_put_valid(struct bytes *b, const uint8_t *p, size_t len)
{
    if (len == 0) return; /* p may be NULL */

    const uint8_t *end = p + len;
    while (p < end) {
        const uint8_t *wrong = utf8_find_invalid(p, (size_t)(end - p)), *upto = wrong ? wrong : end;
        bytes_put(b, p, (size_t)(upto - p));
        if (wrong) utf8_put(b, 0xfffd);
        p = wrong ? wrong + 1 : end;
    }
}

static bool is_hidden(uint32_t c)
{
    bool control = c < 0x20 || (c >= 0x7f && c < 0xa0);
    bool direction =
        c == 0x61c || c == 0x200e || c == 0x200f || (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
    return control || direction || c == 0x2028 || c == 0x2029;
}

size_t utf8_printable(const uint8_t *p, size_t left)
{
    size_t n = utf8_sequence(p, left);
    return n > 0 && is_hidden(utf8_code_point(p, n)) ? 0 : n;
}

size_t utf8_mark(const uint8_t *p, size_t len)
{
    static const uint8_t mark[] = {0xef, 0xbb, 0xbf};
    return len >= sizeof mark && memcmp(p, mark, sizeof mark) == 0 ? sizeof mark : 0;
}

bool utf16_begins(const uint8_t *p, size_t len, bool *big_endian)
{
    if (len < 2) return false;
    uint8_t x = p[0], y = p[1];
    *big_endian = x == 0xfe || x == 0;
    if ((x == 0xff && y == 0xfe) || (x == 0xfe && y == 0xff)) return true;

    /* A single zero in a longer text is a stray byte. */
    return !x != !y && (len < 4 || memchr(p + 2, 0, len - 2));
}

static void put_unit(struct text_decoder *d, struct bytes *out, uint32_t unit)
{
    bool is_high = unit >= 0xd800 && unit < 0xdc00, is_low = unit >= 0xdc00 && unit < 0xe000;
    d->is_malformed |= is_low != (d->high != 0);
    if (d->high && !is_low) utf8_put(out, d->high);
    if (!is_high) utf8_put(out, d->high && is_low ? 0x10000 + ((d->high & 0x3ff) << 10) + (unit & 0x3ff) : unit);
    d->high = is_high ? unit : 0;
}

void text_decoder_put(struct text_decoder *d, struct bytes *out, const uint8_t *p, size_t len)
{
    if (!d->has_begun) d->is_utf16 = utf16_begins(p, len, &d->is_big_endian);
    d->has_begun = true;
    d->is_malformed |= d->is_utf16 && len % 2 != 0;

    if (!d->is_utf16) bytes_put(out, p, len);
    for (size_t i = 0; d->is_utf16 && i + 1 < len; i += 2)
        put_unit(d, out, d->is_big_endian ? (uint32_t)p[i] << 8 | p[i + 1] : (uint32_t)p[i + 1] << 8 | p[i]);
}

bool text_decode(struct bytes *b)
{
    struct text_decoder d = {0};
    if (utf16_begins(b->data, b->len, &d.is_big_endian)) {
        struct bytes out = {0};
        bytes_room(&out,
                   b->len / 2 * 3 + 4); /* allocated once, because a growing buffer leaves copies in freed memory */
        text_decoder_put(&d, &out, b->data, b->len);
        secret_clear(b->data, b->len);
        bytes_free(b);
        *b = out;
    }
    b->head = utf8_mark(b->data, b->len);
    return !d.is_malformed && !d.high;
}

/* n is the length of the sequence, or 0 for an invalid byte. */
static void spell(struct bytes *b, const uint8_t *p, size_t n)
{
    uint32_t c = n > 0 ? utf8_code_point(p, n) : *p;
    if (c == '\r')
        bytes_printf(b, "\\r");
    else
        bytes_printf(b, n > 1 ? "\\u%04x" : "\\x%02x", (unsigned)c);
}

void terminal_put(struct bytes *b, const void *text, size_t len)
{
    if (len == 0) return; /* text may be NULL */

    const uint8_t *p = text, *end = p + len, *from = p;
    while (p < end) {
        size_t left = (size_t)(end - p), n = utf8_printable(p, left);
        /* A carriage return before a line feed has no effect. */
        bool harmless = *p == '\n' || *p == '\t' || (*p == '\r' && left > 1 && p[1] == '\n');
        if (n == 0 && !harmless) {
            bytes_put(b, from, (size_t)(p - from));
            n = utf8_sequence(p, left);
            spell(b, p, n);
            from = p + (n > 0 ? n : 1);
        }
        p += n > 0 ? n : 1;
    }
    bytes_put(b, from, (size_t)(end - from));
}

uint32_t utf8_code_point(const uint8_t *p, size_t n)
{
    if (n == 1) return *p;
    uint32_t c = *p & (0x7fU >> n);
    for (size_t i = 1; i < n; i++) c = c << 6 | (p[i] & 0x3f);
    return c;
}
