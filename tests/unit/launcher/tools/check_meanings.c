/* Tests of the meanings of messages. */
#include <check.h>
#include <ctype.h>

#include "base/bytes.h"
#include "launcher/tools/postmortem/meanings/meaning.h"
#include "tests/lib/unit.h"

static const struct meaning *const tables[] = {server_meanings, client_meanings, common_meanings, NULL};

static const char *code_of(const char *text)
{
    const struct meaning *m = meaning_find(slice_str(text), NULL);
    return m ? m->code : "none";
}

CASE("rows", NULL, NULL)

TEST(no_pattern_is_hidden_by_another_row)
{
    struct bytes text = {0}, hidden = {0};
    for (const struct meaning *const *table = tables; *table; table++) {
        for (const struct meaning *m = *table; m->code; m++) {
            for (const char *p = m->patterns;; p++) {
                if (*p && *p != '|') {
                    bytes_u8(&text, *p == '*' || *p == '$' ? '?' : (uint8_t)*p);
                    continue;
                }
                if (meaning_find(bytes_slice(&text), NULL) != m) bytes_printf(&hidden, "[%s] ", bytes_text(&text));
                bytes_clear(&text);
                if (!*p) break;
            }
        }
    }
    ck_assert_str_eq(bytes_text(&hidden), "");
    bytes_free(&text);
    bytes_free(&hidden);
}

TEST(each_code_has_one_row_and_each_problem_has_advice)
{
    struct bytes codes = {0};
    for (const struct meaning *const *table = tables; *table; table++) {
        for (const struct meaning *m = *table; m->code; m++) {
            size_t at = codes.len;
            bytes_printf(&codes, "[%s]", m->code);
            const char *all = bytes_text(&codes);
            ck_assert_msg(strstr(all, all + at) == all + at, "%s has two rows", m->code);
            ck_assert_msg(m->check || m->severity != MEANING_PROBLEM, "%s has no advice", m->code);
        }
    }
    bytes_free(&codes);
}

TEST(a_pattern_begins_and_ends_with_a_word)
{
    static const char *const rows[][2] = {{"- Got zxid 0x200000001 expected 0x1", "first-proposal"},
                                          {"- Got zxid 0x200000001 expected 0x100000007", "proposal-gap"},
                                          {"NotToo busy to snap", "none"},
                                          {"Too busy to sna", "none"},
                                          {"\xc3\xa4\xff Too busy to snap", "slow-snapshot"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) ck_assert_str_eq(code_of(rows[i][0]), rows[i][1]);
}

/* Returns true if a pattern has fewer than four words, and no name such as "maxCnxns" or "JMX". */
static bool is_general_phrase(const char *pattern, size_t length)
{
    size_t words = 1;
    for (size_t i = 1; i < length; i++) {
        if (isalpha(pattern[i - 1]) && isupper(pattern[i])) return false;
        words += pattern[i - 1] == ' ' && pattern[i] != '*';
    }
    return words < 4;
}

TEST(no_general_phrase_is_harmless)
{
    for (const struct meaning *const *table = tables; *table; table++) {
        for (const struct meaning *m = *table; m->code; m++) {
            for (const char *p = m->patterns; m->severity == MEANING_HARMLESS && *p; p += *p == '|') {
                size_t length = strcspn(p, "|");
                ck_assert_msg(!is_general_phrase(p, length), "%s: \"%.*s\"", m->code, (int)length, p);
                p += length;
            }
        }
    }
}

UNIT("meanings")
