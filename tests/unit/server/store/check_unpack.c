/* Tests that compressed files are decompressed, and that damaged ones are detected. */
#include <check.h>
#include <stdlib.h>
#include <zlib.h>

#include "store/apache/unpack.h"
#include "tests/lib/unit.h"

enum { SIZE = 5000 };
static uint64_t most = UINT64_MAX;

static struct bytes content(void)
{
    struct bytes b = {0};
    for (int i = 0; i < SIZE; i++) bytes_u8(&b, (uint8_t)(i % 7 * i));
    return b;
}

static struct bytes gzip(const struct bytes *b)
{
    struct bytes packed = {0};
    z_stream z = {.next_in = b->data, .avail_in = (uInt)b->len};
    ck_assert_int_eq(deflateInit2(&z, 9, Z_DEFLATED, 15 + 16, 9, Z_DEFAULT_STRATEGY), Z_OK);
    z.next_out = bytes_room(&packed, 2 * SIZE);
    z.avail_out = 2 * SIZE;
    ck_assert_int_eq(deflate(&z, Z_FINISH), Z_STREAM_END);
    bytes_grew(&packed, 2 * SIZE - z.avail_out);
    deflateEnd(&z);
    return packed;
}

/* Two blocks as snappy-java writes them. The second one has a literal "ab" and a copy of 10 bytes from 2 bytes before.
 */
static struct bytes snappy(void)
{
    static const uint8_t blocks[] = {0, 0, 0, 5, 3, 8, 'x', 'y', 'z', 0, 0, 0, 6, 12, 4, 'a', 'b', (10 - 4) << 2 | 1,
                                     2};
    struct bytes b = {0};
    bytes_put(&b, "\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
    bytes_put(&b, blocks, sizeof blocks);
    return b;
}

static enum unpacked try(const struct bytes *packed, size_t len, struct bytes *result)
{
    const char *problem = NULL;
    *result = (struct bytes){0};
    bytes_put(result, packed->data, len);
    enum unpacked is = unpack(result, most, &problem);
    ck_assert((is == UNPACK_DONE) == (problem == NULL));
    return is;
}

/* Changes and truncates the file at every position. */
static void damage(struct bytes *packed, size_t magic)
{
    struct bytes result;
    for (size_t i = magic; i < packed->len; i++) {
        packed->data[i] ^= 0x55;
        try(packed, packed->len, &result);
        bytes_free(&result);
        packed->data[i] ^= 0x55;
    }
}

CASE("unpack", NULL, NULL)

TEST(gzip_files)
{
    struct bytes plain = content(), packed = gzip(&plain), result;
    ck_assert_int_eq(try(&plain, plain.len, &result), UNPACK_DONE);
    ck_assert(slice_equal(bytes_slice(&result), bytes_slice(&plain)));
    bytes_free(&result);
    ck_assert_int_eq(try(&packed, packed.len, &result), UNPACK_DONE);
    ck_assert(slice_equal(bytes_slice(&result), bytes_slice(&plain)));
    bytes_free(&result);
    for (size_t len = 2; len < packed.len; len++) {
        ck_assert_int_eq(try(&packed, len, &result), UNPACK_DAMAGED);
        bytes_free(&result);
    }
    damage(&packed, 2);
    bytes_free(&plain);
    bytes_free(&packed);
}

/* The members together are longer than the piece that is decompressed at once. */
TEST(gzip_files_with_several_members)
{
    enum { MEMBERS = 5000 };
    struct bytes plain = content(), packed = gzip(&plain), all = {0}, result;
    for (int i = 0; i < MEMBERS && all.len <= 1 << 20; i++) bytes_put(&all, packed.data, packed.len);
    ck_assert_uint_gt(all.len, 1 << 20);
    ck_assert_int_eq(try(&all, all.len, &result), UNPACK_DONE);
    ck_assert_uint_eq(result.len, all.len / packed.len * SIZE);
    ck_assert_mem_eq(result.data + result.len - SIZE, plain.data, SIZE);
    bytes_free(&result);
    bytes_free(&all);
    bytes_free(&plain);
    bytes_free(&packed);
}

TEST(snappy_files)
{
    struct bytes packed = snappy(), result;
    enum unpacked is = try(&packed, packed.len, &result);
    if (is == UNPACK_DONE) ck_assert(slice_equal(bytes_slice(&result), SLICE_OF("xyzabababababab")));
    bytes_free(&result);
    if (is == UNPACK_DONE) {
        ck_assert_int_eq(try(&packed, packed.len - 1, &result), UNPACK_DAMAGED);
        bytes_free(&result);
    }
    ck_assert_int_ne(is, UNPACK_DAMAGED); /* UNPACK_MISSING: this machine lacks the library */
    damage(&packed, 8);
    bytes_free(&packed);
}

TEST_LOOP(the_size_of_the_content_is_limited, 0, 2)
{
    struct bytes plain = content(), packed = _i == 0 ? gzip(&plain) : snappy(), result;
    size_t size = _i == 0 ? SIZE : 15;
    for (most = size - 1; most <= size; most++) {
        enum unpacked is = try(&packed, packed.len, &result);
        if (is != UNPACK_MISSING) ck_assert_int_eq(is, most < size ? UNPACK_TOO_LARGE : UNPACK_DONE);
        bytes_free(&result);
    }
    most = UINT64_MAX;
    bytes_free(&plain);
    bytes_free(&packed);
}

UNIT("unpack")
