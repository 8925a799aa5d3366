/* Parses the operands of verbs. */
#include "launcher/terminal/operands.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/terminal/event_line.h"
#include "launcher/terminal/fields.h"

char *take_none(json_t *request, size_t n, char *const *words)
{
    (void)request;
    return n == 0 ? NULL : xasprintf("unexpected argument '%s'", words[0]);
}

/* Returns true if the word has the form of a TARGET. */
static bool resembles_target(const char *word)
{
    static const char *const beginnings[] = {"zoo", "leader",   "follower", "observer", "random",
                                             "all", "session:", "owner:",   "client:"};
    for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++)
        if (strncmp(word, beginnings[i], strlen(beginnings[i])) == 0) return true;
    return *word && word[strspn(word, "0123456789,")] == '\0';
}

char *take_target(json_t *request, size_t n, char *const *words)
{
    if (n == 0) return xstrdup("a TARGET is missing, for example leader or 2");
    if (n > 1 && !resembles_target(words[1])) return take_none(request, n - 1, words + 1);
    if (n > 1)
        return xasprintf("TARGET must be a single argument; separate several servers with commas: %s,%s", words[0],
                         words[1]);
    FIELD_SET(request, target_request, target, words[0]);
    return NULL;
}

char *take_target_or_all(json_t *request, size_t n, char *const *words)
{
    static char word[] = "all";
    char *const all[] = {word};
    return take_target(request, n ? n : 1, n ? words : all);
}

bool is_shift(const char *word)
{
    return strcmp(word, "reset") == 0 || ((*word == '+' || *word == '-') && isdigit((unsigned char)word[1]));
}

char *take_offset(json_t *request, const char *word)
{
    int64_t us = 0;
    bool reset = strcmp(word, "reset") == 0, sign = *word == '+' || *word == '-';
    if (!reset && (!sign || !parse_duration(word + 1, US_PER_S, &us)))
        return xasprintf("a clock offset is +TIME, -TIME or reset, for example +30s, not '%s'", word);
    if (*word == '-') us = -us;
    FIELD_SET(request, clock_request, shift_ms, (int64_t)us / US_PER_MS);
    return NULL;
}
