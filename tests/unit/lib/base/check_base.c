/* Tests of layer 0: bytes, cursors, shared buffers, maps, heaps, lists and random numbers. */
#include "base/buf.h"
#include "base/bytes.h"
#include "base/chains.h"
#include "base/crc32.h"
#include "base/cursor.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/rnd.h"
#include "base/secret.h"
#include "base/text/quote.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "tests/lib/unit.h"

CASE("base", NULL, NULL)

TEST(slices)
{
    ck_assert(slice_equal(SLICE_NULL, SLICE_NULL));
    ck_assert(!slice_equal(SLICE_NULL, SLICE_OF("")));
    ck_assert(slice_equal(SLICE_OF(""), slice_str("")));
    ck_assert(slice_equal(SLICE_OF("ab"), slice_of("abc", 2)));
    ck_assert(!slice_equal(SLICE_OF("ab"), SLICE_OF("ac")));
    ck_assert(!slice_equal(SLICE_OF("ab"), SLICE_OF("abc")));
    ck_assert(slice_is_null(SLICE_NULL) && !slice_is_null(SLICE_OF("")));
}

TEST(bytes)
{
    struct bytes b = {0};
    ck_assert_uint_eq(bytes_waiting(&b), 0);
    ck_assert_int_eq(bytes_slice(&b).len, 0);
    bytes_put(&b, NULL, 0);
    bytes_u8(&b, 1);
    bytes_i32(&b, 0x02030405);
    bytes_i64(&b, 0x060708090a0b0c0d);
    static const uint8_t want[] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13};
    ck_assert_uint_eq(b.len, sizeof want);
    ck_assert_mem_eq(b.data, want, sizeof want);
    bytes_printf(&b, "%d-%s", 42, "x");
    bytes_consume(&b, sizeof want);
    ck_slice_eq(bytes_slice(&b), "42-x");
    bytes_consume(&b, 4);
    ck_assert_uint_eq(b.len, 0);
    ck_assert_uint_eq(b.head, 0);
    bytes_free(&b);
    ck_assert_ptr_null(b.data);
}

TEST(formatted_texts_of_each_length_are_whole)
{
    char wanted[600] = "";
    for (size_t len = 0; len + 1 < sizeof wanted; len++) {
        struct bytes b = {0};
        bytes_printf(&b, "%s", wanted);
        ck_assert_uint_eq(b.len, len);
        ck_assert_str_eq((const char *)b.data, wanted);
        bytes_free(&b);

        char *text = xasprintf("%s", wanted);
        ck_assert_str_eq(text, wanted);
        free(text);
        wanted[len] = (char)('a' + len % 26);
    }
}

/* A queue of numbers: they must come out in the order in which they were put in, however they are consumed. */
TEST(bytes_as_queue)
{
    struct bytes b = {0};
    struct rnd r = {1};
    uint64_t in = 0, out = 0;
    for (int i = 0; i < 20000; i++) {
        for (uint64_t n = rnd_below(&r, 20); n > 0; n--) bytes_i64(&b, (int64_t)in++);
        for (uint64_t n = rnd_below(&r, 22); n > 0 && bytes_waiting(&b) > 0; n--) {
            ck_assert_uint_eq(be64_get(b.data + b.head), out++);
            bytes_consume(&b, 8);
        }
        ck_assert_uint_eq(bytes_waiting(&b), (in - out) * 8);
    }
    ck_assert_uint_lt(b.cap, 1 << 20); /* consumed space is reused */
    bytes_free(&b);
}

/* An empty buffer keeps up to 64 KiB and frees a larger allocation. */
TEST(bytes_gives_back)
{
    struct bytes b = {0};
    bytes_room(&b, 60000);
    bytes_grew(&b, 60000);
    bytes_consume(&b, 60000);
    ck_assert_uint_ge(b.cap, 60000);
    bytes_room(&b, 200000);
    bytes_grew(&b, 200000);
    bytes_consume(&b, 199999);
    ck_assert_uint_ge(b.cap, 200000);
    bytes_consume(&b, 1);
    ck_assert_uint_eq(b.cap, 0);
    bytes_free(&b);
}

TEST(printf_grows)
{
    struct bytes b = {0};
    for (int i = 0; i < 300; i++) bytes_printf(&b, "%c", 'a' + i % 26);
    ck_assert_uint_eq(b.len, 300);
    ck_assert_int_eq(b.data[299], 'a' + 299 % 26);
    bytes_free(&b);
}

TEST(cursor)
{
    static const uint8_t in[] = {0x80, 0xff, 0xff, 0xff, 0xfe, 0x80, 0, 0, 0, 0, 0, 0, 1};
    struct cursor c = cursor_over(in, sizeof in);
    ck_assert_int_eq(cursor_u8(&c), 0x80);
    ck_assert_int_eq(cursor_i32(&c), -2);
    ck_assert_int_eq(cursor_i64(&c), INT64_MIN + 1);
    ck_assert(!c.bad);
    ck_assert_uint_eq(cursor_left(&c), 0);
    ck_assert_ptr_nonnull(cursor_take(&c, 0));
    ck_assert_int_eq(cursor_u8(&c), 0);
    ck_assert(c.bad);
}

/* After an error, a cursor returns only zeros, even if later bytes are readable. */
TEST(cursor_stays_bad)
{
    static const uint8_t in[] = {1, 2, 3, 4, 5};
    struct cursor c = cursor_over(in, sizeof in);
    ck_assert_int_eq(cursor_i64(&c), 0);
    ck_assert(c.bad);
    ck_assert_int_eq(cursor_u8(&c), 0);
    ck_assert_int_eq(cursor_i32(&c), 0);
    c = cursor_over(in, sizeof in);
    ck_assert_ptr_null(cursor_take(&c, SIZE_MAX));
    ck_assert(c.bad);
    c = cursor_slice(SLICE_NULL);
    ck_assert_uint_eq(cursor_left(&c), 0);
    ck_assert(!c.bad);
}

TEST(buf)
{
    struct buf *b = buf_new("hello", 5);
    ck_slice_eq(buf_slice(b), "hello");
    ck_assert_ptr_eq(buf_ref(b), b);
    buf_unref(b);
    ck_slice_eq(buf_slice(b), "hello");
    buf_unref(b);
    buf_unref(NULL);
    b = buf_new(NULL, 0);
    ck_assert_uint_eq(b->len, 0);
    buf_unref(b);
    struct bytes text = {0};
    buf_begin(&text);
    for (int i = 0; i < 1000; i++) bytes_printf(&text, "%d,", i);
    b = buf_end(&text);
    ck_assert_uint_eq(b->len, 3890);
    ck_assert(memcmp(b->data, "0,1,2,", 6) == 0 && memcmp(b->data + b->len - 4, "999,", 4) == 0);
    ck_assert_ptr_null(text.data);
    buf_unref(b);
}

/* Compares the map with an array. There are few keys, so that adjacent entries form clusters, are broken by deletions,
 * and wrap around the end. */
TEST(map_model)
{
    enum { KEYS = 60 };
    static int values[KEYS];
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct map m = {0};
        struct rnd r = {seed};
        void *model[KEYS] = {0};
        size_t count = 0;
        for (int i = 0; i < 3000; i++) {
            size_t k = rnd_below(&r, KEYS);
            uint64_t key = k * seed * 0x10001;
            ck_assert_ptr_eq(map_get(&m, key), model[k]);
            /* The map is filled first and emptied then, to test both limits of its load. */
            if (rnd_below(&r, 10) < (i % 1000 < 500 ? 7u : 3u)) {
                void *value = &values[rnd_below(&r, KEYS)];
                ck_assert_ptr_eq(map_put(&m, key, value), model[k]);
                count += !model[k];
                model[k] = value;
            } else {
                ck_assert_ptr_eq(map_del(&m, key), model[k]);
                count -= model[k] != NULL;
                model[k] = NULL;
            }
            ck_assert_uint_eq(m.count, count);
        }
        for (size_t k = 0; k < KEYS; k++) ck_assert_ptr_eq(map_get(&m, k * seed * 0x10001), model[k]);
        size_t at = 0, seen = 0;
        for (struct map_slot *s; (s = map_next(&m, &at)); seen++) {
            ck_assert_ptr_eq(s->value, model[s->key / (seed * 0x10001)]);
        }
        ck_assert_uint_eq(seen, count);
        map_free(&m);
    }
}

TEST(map_edges)
{
    struct map m = {0};
    int x, y;
    size_t at = 0;
    ck_assert_ptr_null(map_get(&m, 0));
    ck_assert_ptr_null(map_del(&m, 0));
    ck_assert_ptr_null(map_next(&m, &at));
    ck_assert_ptr_null(map_put(&m, 0, &x));
    ck_assert_ptr_null(map_put(&m, UINT64_MAX, &y));
    ck_assert_ptr_eq(map_put(&m, 0, &y), &x);
    ck_assert_uint_eq(m.count, 2);
    ck_assert_ptr_eq(map_get(&m, UINT64_MAX), &y);
    map_free(&m);
    ck_assert_ptr_null(map_get(&m, 0));
}

TEST(map_many)
{
    enum { COUNT = 100000 };
    struct map m = {0};
    static int value[COUNT];
    for (uint64_t i = 0; i < COUNT; i++) ck_assert_ptr_null(map_put(&m, i << 20, &value[i]));
    for (uint64_t i = 0; i < COUNT; i += 2) ck_assert_ptr_eq(map_del(&m, i << 20), &value[i]);
    for (uint64_t i = 0; i < COUNT; i++) ck_assert_ptr_eq(map_get(&m, i << 20), i % 2 ? &value[i] : NULL);
    map_free(&m);
}

/* The table grows while items are inserted and removed; each must always be found by its hash. */
TEST(chains)
{
    enum { N = 20000 };
    static struct chain items[N];
    struct chains t = {0};
    ck_assert_ptr_null(chains_at(&t, 1));
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < N; i++) {
            chains_insert(&t, &items[i], hash_u64(i / 3)); /* some have the same hash */
            if (i % 5 == 4) chains_remove(&t, &items[i - 4]);
        }
        ck_assert_uint_eq(t.count, N - N / 5);
        for (size_t i = 0; i < N; i++) {
            struct chain *at = chains_at(&t, hash_u64(i / 3));
            while (at && at != &items[i]) at = at->next;
            ck_assert((at != NULL) == (i % 5 != 0));
        }
        for (size_t i = 0; i < N; i++)
            if (i % 5 != 0) chains_remove(&t, &items[i]);
        ck_assert_uint_eq(t.count, 0);
    }
    chains_free(&t);
}

TEST(hash)
{
    /* The hash must depend on the length, on every byte and on the seed. */
    uint8_t text[40] = {0};
    for (size_t len = 0; len < sizeof text; len++) {
        uint64_t h = hash_bytes(1, text, len);
        ck_assert_uint_eq(h, hash_bytes(1, text, len));
        ck_assert_uint_ne(h, hash_bytes(2, text, len));
        ck_assert_uint_ne(h, hash_bytes(1, text, len + 1));
        for (size_t i = 0; i < len; i++) {
            text[i] = 1;
            ck_assert_uint_ne(h, hash_bytes(1, text, len));
            text[i] = 0;
        }
    }
    ck_assert_uint_ne(hash_u64(1), hash_u64(2));
}

struct item {
    int number;
    struct heap_node node;
    struct list link;
};

/* Compares insertions, moves and removals with the minimum of an array. */
TEST(heap_model)
{
    enum { ITEMS = 50 };
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct heap h = {0};
        struct item items[ITEMS] = {{0}};
        struct rnd r = {seed};
        bool in[ITEMS] = {false};
        for (int i = 0; i < 2000; i++) {
            size_t k = rnd_below(&r, ITEMS);
            if (rnd_below(&r, 3) > 0) {
                heap_set(&h, &items[k].node, (int64_t)rnd_below(&r, 100) - 50);
                in[k] = true;
            } else {
                heap_remove(&h, &items[k].node);
                in[k] = false;
            }
            int64_t least = INT64_MAX;
            size_t count = 0;
            for (size_t n = 0; n < ITEMS; n++) {
                ck_assert_int_eq(items[n].node.slot != 0, in[n]);
                if (!in[n]) continue;
                count++;
                if (items[n].node.key < least) least = items[n].node.key;
            }
            ck_assert_uint_eq(h.count, count);
            ck_assert(count == 0 ? !heap_min(&h) : heap_min(&h)->key == least);
        }
        int64_t last = INT64_MIN;
        for (struct heap_node *n; (n = heap_min(&h)); heap_remove(&h, n)) {
            ck_assert_int_ge(n->key, last);
            last = n->key;
        }
        heap_free(&h);
    }
}

TEST(list)
{
    struct list head;
    struct item items[5] = {{.number = 0}, {.number = 1}, {.number = 2}, {.number = 3}, {.number = 4}};
    list_init(&head);
    ck_assert(list_empty(&head));
    for (int i = 0; i < 5; i++) list_append(&head, &items[i].link);
    int at = 0;
    list_each(l, &head) ck_assert_int_eq(list_entry(l, struct item, link)->number, at++);
    ck_assert_int_eq(at, 5);
    list_remove(&items[0].link);
    list_remove(&items[0].link); /* removing it twice has no effect */
    ck_assert(list_empty(&items[0].link));
    ck_assert_int_eq(list_first(&head, struct item, link)->number, 1);
    list_each_safe(l, &head) {
        if (list_entry(l, struct item, link)->number % 2 == 0) list_remove(l);
    }
    ck_assert_ptr_eq(head.next, &items[1].link);
    ck_assert_ptr_eq(head.next->next, &items[3].link);
    ck_assert_ptr_eq(head.prev, &items[3].link);
    list_each_safe(l, &head) list_remove(l);
    ck_assert(list_empty(&head));
}

TEST(rnd)
{
    struct rnd a = {5}, b = {5}, c = {6};
    bool differs = false;
    int seen[7] = {0};
    for (int i = 0; i < 7000; i++) {
        uint64_t x = rnd_next(&a);
        ck_assert_uint_eq(x, rnd_next(&b));
        differs |= x != rnd_next(&c);
        seen[rnd_below(&a, 7)]++;
        rnd_next(&b);
    }
    ck_assert(differs);
    for (int i = 0; i < 7; i++) ck_assert_int_gt(seen[i], 800);
}

TEST(secret)
{
    char text[] = "abc";
    ck_assert(secret_equal(SLICE_OF("abc"), slice_str(text)));
    ck_assert(!secret_equal(SLICE_OF("abd"), slice_str(text)));
    ck_assert(!secret_equal(SLICE_OF("bbc"), slice_str(text)));
    ck_assert(!secret_equal(SLICE_OF("abcd"), slice_str(text)));
    ck_assert(secret_equal(SLICE_OF(""), slice_of(NULL, 0)));
    ck_assert(secret_equal(SLICE_NULL, SLICE_NULL));
    ck_assert(!secret_equal(SLICE_NULL, SLICE_OF("")));
    secret_clear(text, 3);
    ck_assert_mem_eq(text, "\0\0\0", 4);
}

/* A simple implementation that computes the polynomial bit by bit. */
static uint32_t crc32_slowly(const uint8_t *p, size_t n)
{
    uint32_t crc = UINT32_MAX;
    for (; n > 0; n--) {
        crc ^= *p++;
        for (int bit = 0; bit < 8; bit++) crc = crc >> 1 ^ (crc & 1 ? 0xedb88320 : 0);
    }
    return ~crc;
}

TEST(utf16_is_decoded_across_pieces)
{
    static const uint8_t text[] = {'a', 0, 'a', 0, 0x3d, 0xd8, 0x00, 0xde, 'b', 0};
    for (size_t cut = 2; cut <= sizeof text; cut += 2) {
        struct text_decoder d = {0};
        struct bytes out = {0};
        text_decoder_put(&d, &out, text, cut);
        text_decoder_put(&d, &out, text + cut, sizeof text - cut);
        ck_assert_str_eq(bytes_text(&out), "aa\U0001f600b");
        ck_assert(!d.is_malformed);
        bytes_free(&out);

        bytes_put(&out, text, cut);
        ck_assert(text_decode(&out) == (cut != 6));
        bytes_free(&out);
    }
}

TEST(crc32)
{
    uint8_t bytes[300];
    struct rnd r = {7};
    ck_assert_uint_eq(crc32_add(0, "123456789", 9), 0xcbf43926);
    ck_assert_uint_eq(crc32_add(0, NULL, 0), 0);
    for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = (uint8_t)rnd_next(&r);
    for (size_t n = 0; n <= sizeof bytes; n++) {
        size_t part = rnd_below(&r, n + 1);
        uint32_t right = crc32_slowly(bytes, n);
        ck_assert_uint_eq(crc32_add(0, bytes, n), right);
        ck_assert_uint_eq(crc32_add(crc32_add(0, bytes, part), bytes + part, n - part), right);
    }
}

/* Each character is written as a valid sequence that gives the character again. Surrogates are not characters. */
TEST(utf8_characters_come_back)
{
    struct bytes b = {0};
    for (uint32_t c = 0; c <= 0x10ffff; c++) {
        bool surrogate = c >= 0xd800 && c < 0xe000;
        bytes_clear(&b);
        utf8_put(&b, c);
        ck_assert_uint_eq(utf8_sequence(b.data, b.len), surrogate ? 0 : b.len);
        ck_assert(surrogate || utf8_code_point(b.data, b.len) == c);
    }
    bytes_free(&b);
}

TEST(invalid_utf8_is_found_and_replaced)
{
    static const char bad[] = "a\xc3\xa4\xff\xe2\x82z\xed\xa0\x80", good[] = "a\xc3\xa4";
    struct bytes b = {0};
    ck_assert_ptr_eq(utf8_find_invalid((const uint8_t *)bad, sizeof bad - 1), bad + 3);
    ck_assert_ptr_null(utf8_find_invalid((const uint8_t *)good, sizeof good - 1));
    utf8_put_valid(&b, (const uint8_t *)bad, sizeof bad - 1);
    bytes_u8(&b, 0);
#define R "\xef\xbf\xbd"
    ck_assert_str_eq((const char *)b.data, "a\xc3\xa4" R R R "z" R R R);
    bytes_free(&b);
}

TEST(utf8)
{
    static const struct {
        const char *text;
        size_t sequence, printable;
    } all[] = {{"a", 1, 1},        {"\xc3\xa9", 2, 2},     {"\xe2\x82\xac", 3, 3}, {"\xf0\x9f\x90\x98", 4, 4},
               {"\xc0\xaf", 0, 0}, {"\xe0\x80\xaf", 0, 0}, {"\xed\xa0\x80", 0, 0}, {"\xf4\x90\x80\x80", 0, 0},
               {"\xff", 0, 0},     {"\xe2\x82", 0, 0},     {"\x1b", 1, 0},         {"\x7f", 1, 0},
               {"\xc2\x9b", 2, 0}, {"\xc2\xa0", 2, 2},     {"\xe2\x80\xae", 3, 0}, {"\xe2\x81\xa6", 3, 0},
               {"\xd8\x9c", 2, 0}, {"\xe2\x80\xa8", 3, 0}, {"\xe2\x80\x8d", 3, 3}};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        const uint8_t *p = (const uint8_t *)all[i].text;
        ck_assert_uint_eq(utf8_sequence(p, strlen(all[i].text)), all[i].sequence);
        ck_assert_uint_eq(utf8_printable(p, strlen(all[i].text)), all[i].printable);
    }
}

/* For any input, the output must have only printable characters, line feeds and tabs. */
TEST(terminal)
{
    struct bytes b = {0};
    terminal_put(&b, "a\tb\r\nc\rd\x1b[2J\xc2\x9b\xe2\x80\xae\xff\xc3", 19);
    ck_slice_eq(bytes_slice(&b), "a\tb\r\nc\\rd\\x1b[2J\\u009b\\u202e\\xff\\xc3");
    struct rnd r = {3};
    for (int round = 0; round < 2000; round++) {
        uint8_t text[40];
        for (size_t i = 0; i < sizeof text; i++) text[i] = (uint8_t)(rnd_next(&r) >> (round & 1));
        bytes_clear(&b);
        terminal_put(&b, text, rnd_below(&r, sizeof text + 1));
        for (size_t i = 0, n; i < b.len; i += n) {
            bool moves = b.data[i] == '\n' || b.data[i] == '\t' || (b.data[i] == '\r' && b.data[i + 1] == '\n');
            n = moves ? 1 : utf8_printable(b.data + i, b.len - i);
            ck_assert_uint_gt(n, 0);
        }
    }
    bytes_free(&b);
}

TEST(quote)
{
    static const char *const all[][2] = {{"zoo-1.cfg", "zoo-1.cfg"},
                                         {"", "''"},
                                         {"my zoo", "'my zoo'"},
                                         {"it's", "'it'\\''s'"},
                                         {"$HOME", "'$HOME'"},
                                         {"caf\xc3\xa9", "'caf\xc3\xa9'"},
                                         {"~", "'~'"},
                                         {"a\nb'\\", "$'a\\012b\\047\\134'"},
                                         {"caf\xe9", "$'caf\\351'"},
                                         {"\xc2\x9b", "$'\\302\\233'"}};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        struct bytes b = {0};
        put_word(&b, all[i][0]);
        ck_slice_eq(bytes_slice(&b), all[i][1]);
        bytes_free(&b);
    }
}

UNIT("base")
