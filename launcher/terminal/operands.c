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
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"

char *take_none(json_t *request, size_t n, char *const *words)
{
    (void)request;
    return n == 0 ? NULL : xasprintf("unexpected argument '%s'", words[0]);
}

/* Returns true if the word has the form of a TARGET. */
static bool resembles_target(const char *word)
{
    static const char *const beginnings[] = {"zoo",  "leader",   "follower", "observer", "random",  "all",
                                             "down", "session:", "owner:",   "client:",  "service:"};
    for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++)
        if (strncmp(word, beginnings[i], strlen(beginnings[i])) == 0) return true;

    /* An id ends the word, or begins a list or a range. A time such as 5s is no TARGET. */
    size_t digits = strspn(word, "0123456789");
    return digits > 0 && strchr(",-", word[digits]) != NULL;
}

static bool ends_with_comma(const char *word)
{
    return *word && word[strlen(word) - 1] == ',';
}

/* Returns why the word does not continue the TARGET before it, or NULL if it does. The caller frees the text. */
static char *continuation_problem(const char *before, const char *word)
{
    if (!resembles_target(word)) return xasprintf("unexpected argument '%s'", word);

    /* "follower 2" can mean one server, "2 followers" a number of servers, and "leader 2" a time. */
    bool is_mixed = !isdigit((unsigned char)*before) != !isdigit((unsigned char)*word);
    if (!is_mixed || ends_with_comma(before)) return NULL;
    return xasprintf("'%s %s' is ambiguous; write %s,%s for both targets. One server is written as 2 or follower:2",
                     before, word, before, word);
}

char *target_of_operands(size_t n, char *const *words, char **why)
{
    for (size_t i = 1; i < n && !*why; i++) *why = continuation_problem(words[i - 1], words[i]);
    if (*why) return NULL;

    struct bytes target = {0};
    for (size_t i = 0; i < n; i++) {
        bool needs_comma = i > 0 && !ends_with_comma(words[i - 1]);
        bytes_printf(&target, "%s%s", needs_comma ? "," : "", words[i]);
    }
    return bytes_text(&target);
}

char *take_target(json_t *request, size_t n, char *const *words)
{
    if (n == 0) return xstrdup("a TARGET is missing, for example leader or 2");

    char *why = NULL, *target = target_of_operands(n, words, &why);
    if (target) FIELD_SET(request, target_request, target, target);
    free(target);
    return why;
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
