/* Tests of the order of Java's hash sets, against a table with real chains. tests/interop/diff compares it with Apache
 * ZooKeeper. */
#include "tree/java_set.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/rnd.h"
#include "base/xalloc.h"
#include "tests/lib/txn_make.h"
#include "tests/lib/unit.h"
#include "wire/java_text.h"

static uint32_t spread(uint32_t hash_code)
{
    return hash_code ^ hash_code >> 16;
}

static uint32_t hash_of_ascii(const char *text)
{
    uint32_t hash = 0;
    for (; *text; text++) hash = 31 * hash + (uint8_t)*text;
    return spread(hash);
}

CASE("java_set", NULL, NULL)

TEST(ascii_of_each_length_has_the_hash_of_java)
{
    struct rnd r = {1};
    for (size_t len = 0; len < 100; len++) {
        char text[100] = "";
        for (size_t i = 0; i < len; i++) text[i] = (char)(len % 3 == 0 ? 0x7f : 1 + rnd_below(&r, 0x7f));
        ck_assert_uint_eq(java_key_of(slice_str(text)).hash, hash_of_ascii(text));
    }
}

/* A character of two bytes is tried at each place, because the text is read in words. */
TEST(other_characters_are_hashed_as_utf_16)
{
    for (int at = 0; at <= 20; at++) {
        char utf8[64], latin1[64];
        snprintf(utf8, sizeof utf8, "%.*s\xc3\xbc%.*s", at, "abcdefghijklmnopqrst", 20 - at, "ABCDEFGHIJKLMNOPQRST");
        snprintf(latin1, sizeof latin1, "%.*s\xfc%.*s", at, "abcdefghijklmnopqrst", 20 - at, "ABCDEFGHIJKLMNOPQRST");
        ck_assert_uint_eq(java_key_of(slice_str(utf8)).hash, hash_of_ascii(latin1));
    }
    ck_assert_uint_eq(java_key_of(SLICE_OF("\xf0\x9f\x98\x80")).hash, spread(31 * 0xd83d + 0xde00));
}

TEST(valid_and_malformed_sequences_are_decoded_like_java)
{
    static const uint8_t later[] = {'a', 0x80, 0x9f, 0xa0, 0xbf, 0xc3};
    const size_t n = sizeof later;
    for (int lead = 0x80; lead <= 0xff; lead++) {
        bool is_same = true;
        for (size_t i = 0; i < 3 * n * n; i++) {
            const uint8_t bytes[] = {(uint8_t)lead, later[i % n], later[i / n % n]};
            const struct slice text = slice_of(bytes, 1 + i / n / n);
            uint32_t hash = 0;
            for (int32_t at = 0; at < text.len;) hash = 31 * hash + (uint32_t)java_char(text, &at);
            is_same &= java_key_of(text).hash == spread(hash);
        }
        ck_assert_msg(is_same, "first byte %x", lead);
    }
}

TEST(the_sort_is_stable_for_each_size_of_table)
{
    static const size_t counts[] = {0, 1, 2, 3, 17, 5000};
    struct rnd r = {2};
    for (const size_t *n = counts; n < counts + sizeof counts / sizeof *counts; n++) {
        for (uint8_t bits = 0; bits <= 32; bits++) {
            /* The length serves as the number of a key. */
            struct java_key *keys = xcalloc(*n + 1, sizeof *keys);
            for (size_t i = 0; i < *n; i++) keys[i] = (struct java_key){NULL, (int32_t)i, (uint32_t)rnd_next(&r)};
            java_keys_sort(keys, *n, bits);

            uint64_t mask = (UINT64_C(1) << bits) - 1;
            bool is_sorted = true;
            for (size_t i = 1; i < *n; i++) {
                uint64_t before = keys[i - 1].hash & mask, bucket = keys[i].hash & mask;
                is_sorted &= before < bucket || (before == bucket && keys[i - 1].len < keys[i].len);
            }
            ck_assert_msg(is_sorted, "%zu keys, %d bits", *n, bits);
            free(keys);
        }
    }
}

/* --- children --- */

enum { NAMES = 150, BUCKETS_MOST = 256 };

/* A HashSet of the names with these numbers. */
struct model {
    char paths[NAMES][32];
    int chains[BUCKETS_MOST][NAMES], lengths[BUCKETS_MOST];
    int buckets, size;
};

static const char *name_at(const struct model *m, int name)
{
    return m->paths[name] + strlen("/p/");
}

static int bucket_of(const struct model *m, int name)
{
    return (int)(hash_of_ascii(name_at(m, name)) % (uint32_t)m->buckets);
}

static void model_append(struct model *m, int name)
{
    int bucket = bucket_of(m, name);
    m->chains[bucket][m->lengths[bucket]++] = name;
}

static void model_add(struct model *m, int name)
{
    model_append(m, name);
    if (++m->size <= m->buckets * 3 / 4) return;

    m->buckets *= 2;
    for (int bucket = 0; bucket < m->buckets / 2; bucket++) {
        int length = m->lengths[bucket];
        m->lengths[bucket] = 0;
        for (int i = 0; i < length; i++) model_append(m, m->chains[bucket][i]);
    }
}

/* Returns false if the set lacks the name. */
static bool model_remove(struct model *m, int name)
{
    int bucket = bucket_of(m, name), length = m->lengths[bucket];
    m->lengths[bucket] = 0;
    for (int i = 0; i < length; i++)
        if (m->chains[bucket][i] != name) model_append(m, m->chains[bucket][i]);
    m->size -= length - m->lengths[bucket];
    return m->lengths[bucket] < length;
}

static void must_list_like(const struct model *m, const struct tree *t)
{
    struct bytes expected = {0}, listed = {0};
    bytes_i32(&expected, m->size);
    for (int bucket = 0; bucket < m->buckets; bucket++)
        for (int i = 0; i < m->lengths[bucket]; i++)
            jute_put_string(&expected, slice_str(name_at(m, m->chains[bucket][i])));

    znode_children_put_hashed(tree_find(t, SLICE_OF("/p")), &listed);
    ck_assert_uint_eq(listed.len, expected.len);
    ck_assert(listed.data && expected.data && memcmp(listed.data, expected.data, listed.len) == 0);
    bytes_free(&expected);
    bytes_free(&listed);
}

TEST_LOOP(children_have_the_order_of_a_set_that_grows_and_shrinks, 0, 5)
{
    struct rnd r = {(uint64_t)_i + 1};
    struct tree *t = tree_new(1);
    struct txn_maker maker = {0};
    struct model *m = xcalloc(1, sizeof *m);
    m->buckets = 8;
    for (int name = 0; name < NAMES; name++)
        snprintf(m->paths[name], sizeof *m->paths, "/p/%c%0*d", 'a' + (int)rnd_below(&r, 26), name % 20, name);
    must_create(t, &maker, "/p", "");

    for (int step = 0; step < 1600; step++) {
        int name = (int)rnd_below(&r, NAMES);
        bool may_grow = step % 800 < 40 * (_i + 1) + step / 4;
        if (model_remove(m, name)) {
            must_apply(t, make_delete(&maker, m->paths[name]));
        } else if (may_grow) {
            model_add(m, name);
            must_create(t, &maker, m->paths[name], "");
        }
        must_list_like(m, t);
    }
    ck_assert_int_gt(m->buckets, 64);

    free(m);
    bytes_free(&maker.bytes);
    tree_free(t);
}

UNIT("java_set")
