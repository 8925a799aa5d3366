/* Tests of valid paths for znodes (semantics.md 3), and of the parent of a path. */
#include "request/core_private.h"
#include "tests/lib/unit.h"

static bool valid(const char *path)
{
    return path_is_valid(slice_str(path));
}

CASE("path", NULL, NULL)

TEST(ordinary_paths)
{
    static const char *const good[] = {"/",    "/a",       "/a/b", "/...", "/.a", "/a.",
                                       "/..a", "/a/.../b", "/ ",   "/a b", "/~",  "/\xc2\xa0"};
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) ck_assert_msg(valid(good[i]), "%s", good[i]);
}

/* "empty; first char not /; longer than 1 and ends with /; contains //; a component is . or .." */
TEST(bad_shapes)
{
    static const char *const bad[] = {"",    "a",    "a/b",   "/a/",  "//",    "//a",    "/a//b",  "/.",
                                      "/..", "/./a", "/../a", "/a/.", "/a/..", "/a/./b", "/a/../b"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) ck_assert_msg(!valid(bad[i]), "%s", bad[i]);
    ck_assert(!path_is_valid(SLICE_NULL));
}

/* Returns whether a path with this code point is valid. Surrogates are encoded as well, although UTF-8 does not allow
 * them. */
static bool valid_char(uint32_t c)
{
    uint8_t b[8] = "/a";
    size_t n = 2;
    if (c < 0x80) {
        b[n++] = (uint8_t)c;
    } else if (c < 0x800) {
        b[n++] = (uint8_t)(0xc0 | c >> 6);
        b[n++] = (uint8_t)(0x80 | (c & 0x3f));
    } else if (c < 0x10000) {
        b[n++] = (uint8_t)(0xe0 | c >> 12);
        b[n++] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
        b[n++] = (uint8_t)(0x80 | (c & 0x3f));
    } else {
        b[n++] = (uint8_t)(0xf0 | c >> 18);
        b[n++] = (uint8_t)(0x80 | (c >> 12 & 0x3f));
        b[n++] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
        b[n++] = (uint8_t)(0x80 | (c & 0x3f));
    }
    b[n++] = 'z';
    return path_is_valid(slice_of(b, n));
}

/* "U+0000, U+0001-U+001F, U+007F-U+009F, U+D800-U+F8FF, U+FFF0-U+FFFF (tested on UTF-16 units, so every supplementary
 * character is rejected)". */
TEST(every_character)
{
    for (uint32_t c = 0; c <= 0x10ffff; c++) {
        bool bad = c <= 0x1f || (c >= 0x7f && c <= 0x9f) || (c >= 0xd800 && c <= 0xf8ff) || c >= 0xfff0;
        if (c == '/') continue;
        ck_assert_msg(valid_char(c) == !bad, "U+%04X", c);
    }
}

/* Java reads invalid UTF-8 as U+FFFD (client.md 2), which is not allowed in paths. */
TEST(malformed_utf8)
{
    static const char *const bad[] = {"/\x80",
                                      "/\xff",
                                      "/\xc3",
                                      "/\xc3z",
                                      "/\xe2\x82",
                                      "/\xe2\x82z",
                                      "/\xc0\xaf",
                                      "/\xf8\x88\x80\x80\x80",
                                      "/\xf4\x90\x80\x80",
                                      "/a\xbfz"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) ck_assert_msg(!valid(bad[i]), "number %zu", i);
}

static void ck_parent(const char *path, const char *expected)
{
    struct slice parent;
    ck_assert(path_parent(slice_str(path), &parent));
    ck_slice_eq(parent, expected);
}

TEST(parents)
{
    ck_parent("/a", "");
    ck_parent("/", "");
    ck_parent("/a/b", "/a");
    ck_parent("/a/", "/a"); /* the path of a request for a sequential znode without a name */
    struct slice parent;
    ck_assert(!path_parent(SLICE_OF("a"), &parent));
    ck_assert(!path_parent(SLICE_OF(""), &parent));
}

UNIT("path")
