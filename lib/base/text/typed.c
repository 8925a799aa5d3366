/* Durations, session ids and suggestions for mistyped words. */
#include "base/text/typed.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { WORD_MAX = 48, TOO_FAR = 3 };

bool parse_duration(const char *text, int64_t bare_us, int64_t *us)
{
    const struct {
        const char *unit;
        double us;
    } units[] = {{"", (double)bare_us}, {"us", 1}, {"ms", 1e3}, {"s", 1e6}, {"m", 60e6}, {"min", 60e6}, {"h", 3600e6}};
    const double day_us = 86400e6;
    char *end;
    if (!isdigit((unsigned char)*text) || strlen(text) > 16 || strpbrk(text, "xXeEpP")) return false;
    double number = strtod(text, &end);
    bool ok = false;
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strcmp(end, units[i].unit) != 0 || number * units[i].us > day_us) continue;
        *us = (int64_t)(number * units[i].us + 0.5);
        ok = true;
    }
    return ok;
}

bool parse_session(const char *text, int64_t *id)
{
    enum { HEX_DIGITS = 16 };
    bool decimal = strlen(text) > HEX_DIGITS && text[strspn(text, "0123456789")] == '\0';
    char *end;
    errno = 0;
    unsigned long long v = strtoull(text, &end, decimal ? 10 : 16);
    if (!isxdigit((unsigned char)*text) || *end || errno || v == 0) return false;
    *id = (int64_t)v;
    return true;
}

static int least(int a, int b, int c)
{
    int d = a < b ? a : b;
    return d < c ? d : c;
}

static bool same(char a, char b)
{
    return tolower((unsigned char)a) == tolower((unsigned char)b);
}

/* Returns the number of edits (insert, delete, change, swap neighbours) from a to b, ignoring case. Returns
 * TOO_FAR if the lengths alone need that many edits, or if a word is longer than any command or setting. */
static int distance(const char *a, const char *b)
{
    size_t n = strlen(a), m = strlen(b);
    bool lengths_are_far = n >= m + TOO_FAR || m >= n + TOO_FAR;
    if (n >= WORD_MAX || m >= WORD_MAX || lengths_are_far) return TOO_FAR;
    int d[WORD_MAX][WORD_MAX];
    for (size_t i = 0; i <= n; i++) d[i][0] = (int)i;
    for (size_t j = 0; j <= m; j++) d[0][j] = (int)j;
    for (size_t i = 1; i <= n; i++) {
        for (size_t j = 1; j <= m; j++) {
            d[i][j] = least(d[i - 1][j] + 1, d[i][j - 1] + 1, d[i - 1][j - 1] + !same(a[i - 1], b[j - 1]));
            bool swapped = i > 1 && j > 1 && same(a[i - 1], b[j - 2]) && same(a[i - 2], b[j - 1]);
            if (swapped && d[i - 2][j - 2] + 1 < d[i][j]) d[i][j] = d[i - 2][j - 2] + 1;
        }
    }
    return d[n][m];
}

const char *nearest_word(const char *typed, const char *const *words)
{
    const char *best = NULL;
    int best_distance = TOO_FAR;
    for (; *words; words++) {
        size_t len = strlen(typed);
        /* A prefix of a word counts as similar, however short it is. */
        int d = len >= 2 && strncmp(*words, typed, len) == 0 ? 1 : distance(typed, *words);
        if (d < best_distance && d < (int)strlen(*words)) {
            best = *words;
            best_distance = d;
        }
    }
    return best;
}
