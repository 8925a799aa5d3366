/* Tests of the conversion of a command's output to plain text. */
#include <string.h>

#include "launcher/testing/output/capture.h"
#include "tests/lib/unit.h"

static void ck_plain(const char *output, size_t lines, const char *expected)
{
    struct bytes from = {0}, to = {0};
    bytes_put(&from, output, strlen(output));
    capture_plain(&to, &from, lines);
    bytes_u8(&to, 0);
    ck_assert_str_eq((char *)to.data, expected);
    bytes_free(&from);
    bytes_free(&to);
}

CASE("plain text", NULL, NULL)

TEST(escape_sequences_are_removed)
{
    ck_plain("\033[1;31mred\033[0m and \033[38:2::1:2:3mblue\033[K", 9, "red and blue");
    ck_plain("\033]0;title\a1\033]8;;http://x\033\\link\033]8;;\033\\ 2\033(B\0337", 9, "1link 2");
    ck_plain("a\033", 9, "a");
    ck_plain("a\033[12", 9, "a");
    ck_plain("a\033]never ends\nb\n", 9, "a\nb\n");
}

TEST(a_line_has_its_last_state)
{
    ck_plain("10 %\r20 %\r100 %\r\nnext\r\n", 9, "100 %\nnext\n");
    ck_plain("10 %\r\033[Kdone\n", 9, "done\n");
    ck_plain("abc\b\bx\n\xc3\xa4\by\n\b\b\n", 9, "ax\ny\n\n");
    ck_plain("bell\a, null and tab\t.\x01\x7f", 9, "bell, null and tab\t.");
}

TEST(only_the_last_lines)
{
    ck_plain("", 2, "");
    ck_plain("1\n2\n3\n", 2, "2\n3\n");
    ck_plain("1\n2\n3", 2, "2\n3");
    ck_plain("1\n2\n", 2, "1\n2\n");
    ck_plain("\n\n\n", 2, "\n\n");
}

/* Seeded: any bytes give text without control characters, and never more than the output. */
TEST(any_output)
{
    uint32_t seed = 7;
    for (int i = 0; i < 2000; i++) {
        struct bytes from = {0}, to = {0};
        static const char often[] = "\033\033[]\\;m\r\n\b\a0a";
        for (int k = 0; k < 60; k++) {
            seed = seed * 1103515245 + 12345;
            bytes_u8(&from, seed >> 30 ? (uint8_t)often[(seed >> 16) % (sizeof often - 1)] : (uint8_t)(seed >> 16));
        }
        capture_plain(&to, &from, 5);
        ck_assert_uint_le(to.len, from.len);
        for (size_t k = 0; k < to.len; k++)
            ck_assert((to.data[k] >= ' ' && to.data[k] != 0x7f) || to.data[k] == '\n' || to.data[k] == '\t');
        bytes_free(&from);
        bytes_free(&to);
    }
}

UNIT("capture")
