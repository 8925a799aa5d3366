/* Searches the text of a script for the word `assert`, and compares the arguments after it. */
#include "launcher/testing/scenario/assertion_places.h"

#include <ctype.h>
#include <string.h>

#define BLANKS " \t"
#define ASSERT "assert"

static bool is_literal(char c)
{
    return isalnum((unsigned char)c) || (c && strchr("/_.:,=+-", c));
}

/* Returns the words that remain after the literal arguments at `p`, or NULL if these arguments are other ones. */
static const char *after_literals(const char *p, const char *words)
{
    for (;;) {
        p += strspn(p, BLANKS);
        size_t n = 0;
        while (is_literal(p[n])) n++;
        if (n == 0 || !strchr(BLANKS "\n;&|)", p[n])) return words;
        if (strncmp(p, words, n) != 0 || words[n] != ' ') return nullptr;
        p += n;
        words += n + 1;
    }
}

/* keywords: terminated by NULL. */
static bool begins_with_one_of(const char *p, const char *const *keywords)
{
    for (; *keywords; keywords++)
        if (strncmp(p, *keywords, strlen(*keywords)) == 0 && !is_literal(p[strlen(*keywords)])) return true;
    return false;
}

/* first: the first word of the line that contains `at`. */
static bool is_in_condition(const char *first, const char *at)
{
    static const char *const openers[] = {"if", "elif", "while", "until", nullptr};
    static const char *const closers[] = {"then", "do", nullptr};
    if (!begins_with_one_of(first, openers)) return false;
    for (const char *p = first + 1; p < at; p++)
        if (!is_literal(p[-1]) && begins_with_one_of(p, closers)) return false;
    return true;
}

struct assertion_places assertion_places_find(const char *script, const char *words)
{
    struct assertion_places places = {};
    for (const char *at = script; (at = strstr(at, ASSERT)); at++) {
        const char *arguments = at + strlen(ASSERT), *line = at;
        bool is_word = (at == script || !is_literal(at[-1])) && !is_literal(*arguments);
        const char *rest = is_word ? after_literals(arguments, words) : nullptr;
        if (!rest) continue;

        while (line > script && line[-1] != '\n') line--;
        const char *first = line + strspn(line, BLANKS);
        if (*first == '#') continue;

        if (rest == words || !is_in_condition(first, at))
            places.elsewhere = true;
        else if (*rest)
            places.similar_condition = true;
        else
            places.same_condition = true;
    }
    return places;
}
