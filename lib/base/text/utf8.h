/* UTF-8, and safe output of untrusted text on a terminal. */
#ifndef BASE_UTF8_H
#define BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* Returns the length of the UTF-8 sequence at p, or 0 if it is invalid. `left` is the number of bytes at p, at least
 * 1. */
size_t utf8_sequence(const uint8_t *p, size_t left);

/* Returns the character of a valid sequence of n bytes at p. */
uint32_t utf8_code_point(const uint8_t *p, size_t n);
/* Appends a character. A surrogate becomes three bytes, which are not valid UTF-8. */
void utf8_put(struct bytes *b, uint32_t c);
/* Returns the first byte of a text that is not valid UTF-8, or NULL if all are valid. */
const uint8_t *utf8_find_invalid(const uint8_t *p, size_t len);
/* Appends a text. Each byte that is not valid UTF-8 becomes U+FFFD. */
void utf8_put_valid(struct bytes *b, const uint8_t *p, size_t len);

/* Like utf8_sequence(), but returns 0 for characters that a terminal does not print: control characters (C0, DEL, C1),
 * line and paragraph separators, and marks that change the writing direction. */
size_t utf8_printable(const uint8_t *p, size_t left);

/* Returns the length of the byte-order mark at the beginning of a UTF-8 text, or 0 if there is none. */
size_t utf8_mark(const uint8_t *p, size_t len);
/* Returns true if a text is in UTF-16. It is recognised by its byte-order mark, or by an ASCII character at the
 * beginning. */
bool utf16_begins(const uint8_t *p, size_t len, bool *big_endian);

/* Converts a text in UTF-8 or UTF-16 to UTF-8, piece by piece. It begins as zero. */
struct text_decoder {
    bool has_begun, is_utf16, is_big_endian;
    bool is_malformed; /* a surrogate has no partner, or a piece of UTF-16 has an odd length */
    uint32_t high;     /* the first half of a pair of surrogates, or 0 */
};
/* Appends the next piece. Only the last piece may have an odd length. */
void text_decoder_put(struct text_decoder *d, struct bytes *out, const uint8_t *p, size_t len);
/* Does the same for a whole text in place, skips its byte-order mark, and overwrites the old bytes of UTF-16. Returns
 * false if that is malformed. */
bool text_decode(struct bytes *b);

/* Appends text that is safe to print on a terminal. Line feeds and tabs stay. Other characters that are not printable
 * are escaped: \r, \x1b, \u202e, and \xff for a byte that is not valid UTF-8. */
void terminal_put(struct bytes *b, const void *text, size_t len);
/* Like terminal_put(), but line feeds are escaped as \n, so that the text cannot start a new line. */
void line_put(struct bytes *b, const void *text, size_t len);

#endif
