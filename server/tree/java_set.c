/* Computes Java's hash codes of strings, and sorts strings by their buckets. */
#include "tree/java_set.h"

#include <stdbool.h>
#include <stdlib.h>

#include "base/cursor.h"
#include "base/xalloc.h"
#include "wire/java_text.h"

enum {
    WORD = sizeof(uint64_t),
    DIGIT_BITS_MOST = 11, /* the counters of one pass of the sort fit into the first-level cache */
    FETCH_AHEAD = 16,
};

/* --- hash codes --- */

/* String.hashCode() is the polynomial in 31 whose coefficients are the UTF-16 units of the text. It is computed for
 * each listing, so that a znode need not store it. Therefore the usual kinds of text have fast paths. */

static bool is_ascii(uint64_t word)
{
    return (word & 0x8080808080808080) == 0;
}

/* Continues a hash code with 8 ASCII characters, of which the first is in the highest bits. Each step combines all
 * neighbouring coefficients at once. */
static uint32_t hash_word(uint32_t hash, uint64_t word)
{
    const uint64_t low_bytes = 0x00ff00ff00ff00ff, low_pairs = 0x0000ffff0000ffff;
    const uint32_t power2 = 31 * 31, power4 = power2 * power2, power8 = power4 * power4;

    uint64_t pairs = (word >> 8 & low_bytes) * 31 + (word & low_bytes);
    uint64_t quads = (pairs >> 16 & low_pairs) * power2 + (pairs & low_pairs);
    return hash * power8 + (uint32_t)(quads >> 32) * power4 + (uint32_t)quads;
}

/* Continues a hash code with the character at *at, which is not ASCII, and advances *at. */
static uint32_t hash_character(uint32_t hash, struct slice text, int32_t *at)
{
    const uint8_t *p = text.p + *at;
    int32_t left = text.len - *at;
    if (left >= 3 && (p[0] & 0xf0) == 0xe0 && (p[1] & 0xc0) == 0x80 && (p[2] & 0xc0) == 0x80) {
        uint32_t unit = (p[0] & 0x0fu) << 12 | (p[1] & 0x3fu) << 6 | (p[2] & 0x3fu);
        bool is_surrogate = (unit & 0xf800) == 0xd800;
        if (unit >= 0x800 && !is_surrogate) {
            *at += 3;
            return 31 * hash + unit;
        }
    }
    if (left >= 2 && p[0] >= 0xc2 && p[0] < 0xe0 && (p[1] & 0xc0) == 0x80) {
        *at += 2;
        return 31 * hash + ((p[0] & 0x1fu) << 6 | (p[1] & 0x3fu));
    }

    int32_t end = *at; /* a copy, so that *at can stay in a register */
    uint32_t c = (uint32_t)java_char(text, &end);
    *at = end;
    if (c < 0x10000) return 31 * hash + c;
    hash = 31 * hash + 0xd800 + ((c - 0x10000) >> 10);
    return 31 * hash + 0xdc00 + ((c - 0x10000) & 0x3ff);
}

static uint32_t hash_code(struct slice text)
{
    uint32_t hash = 0;
    int32_t at = 0;

    /* Leading zeros do not change a hash code, so the first word can be incomplete, and all others are whole. */
    if (text.len >= WORD && is_ascii(be64_get(text.p))) {
        at = (text.len - 1) % WORD + 1;
        hash = hash_word(0, be64_get(text.p) >> 8 * (WORD - at));
    }

    while (at < text.len) {
        if (text.p[at] >= 0x80) {
            hash = hash_character(hash, text, &at);
        } else if (text.len - at >= WORD && is_ascii(be64_get(text.p + at))) {
            hash = hash_word(hash, be64_get(text.p + at));
            at += WORD;
        } else {
            hash = 31 * hash + text.p[at++];
        }
    }
    return hash;
}

struct java_key java_key_of(struct slice text)
{
    uint32_t hash = hash_code(text);
    return (struct java_key){text.p, text.len, hash ^ hash >> 16};
}

/* --- sorting --- */

/* Copies the keys in the order of one digit of their hashes. Keys with the same digit keep their order. */
static void sort_by_digit(const struct java_key *from, struct java_key *to, size_t n, int shift, int width)
{
    uint32_t places[1 << DIGIT_BITS_MOST], mask = (UINT32_C(1) << width) - 1;
    memset(places, 0, sizeof *places << width);
    for (size_t i = 0; i < n; i++) places[from[i].hash >> shift & mask]++;

    for (uint32_t digit = 0, before = 0; digit <= mask; digit++) {
        uint32_t count = places[digit];
        places[digit] = before;
        before += count;
    }

    for (size_t i = 0; i < n; i++) to[places[from[i].hash >> shift & mask]++] = from[i];
}

/* This is a radix sort, so names with equal hash codes cost no more than others. */
void java_keys_sort(struct java_key *keys, size_t n, uint8_t bits)
{
    if (n < 2) return;

    /* A pass has at most four counters for each key. */
    int most = 2;
    while (most < DIGIT_BITS_MOST && (size_t)1 << most < 2 * n) most++;

    struct java_key *spare = xmalloc(n * sizeof *spare), *from = keys, *to = spare;
    for (int shift = 0, passes = (bits + most - 1) / most; passes > 0; passes--) {
        int width = (bits - shift) / passes;
        sort_by_digit(from, to, n, shift, width);
        shift += width;

        struct java_key *sorted = to;
        to = from;
        from = sorted;
    }
    if (from != keys) memcpy(keys, from, n * sizeof *keys);
    free(spare);
}

void java_keys_put(const struct java_key *keys, size_t n, struct bytes *b)
{
    size_t size = 0;
    for (size_t i = 0; i < n; i++) size += sizeof(int32_t) + (size_t)keys[i].len;
    bytes_i32(b, (int32_t)n);
    if (n == 0) return;

    /* The texts are scattered over the memory. */
    uint8_t *at = bytes_room(b, size);
    for (size_t i = 0; i < n; i++) {
        if (i + FETCH_AHEAD < n) __builtin_prefetch(keys[i + FETCH_AHEAD].p);
        be32_put(at, (uint32_t)keys[i].len);
        memcpy(at + sizeof(int32_t), keys[i].p, (size_t)keys[i].len);
        at += sizeof(int32_t) + (size_t)keys[i].len;
    }
    bytes_grew(b, size);
}

/* --- lists of paths --- */

void path_list_index(struct path_list *l, const uint32_t *serials)
{
    l->keys = xcalloc(l->n + 1, sizeof *l->keys);
    const uint8_t *at = l->text.data;
    for (size_t i = 0; i < l->n; i++) {
        int32_t len = (int32_t)be32_get(at);
        l->keys[i] = (struct java_key){at + sizeof len, len, serials ? serials[i] : 0};
        at += sizeof len + (size_t)len;
    }

    /* The serial numbers take the place of the hashes for this sort. */
    if (serials) java_keys_sort(l->keys, l->n, 32);
    for (size_t i = 0; i < l->n; i++) l->keys[i] = java_key_of(java_key_text(&l->keys[i]));
}

void path_list_free(struct path_list *l)
{
    bytes_free(&l->text);
    free(l->keys);
    *l = (struct path_list){0};
}
