/* Searches the text of a script for the word `assert`, and compares the arguments after it. */
#include "launcher/testing/scenario/assertion_places.h"

#include <ctype.h>
#include <string.h>

#define BLANKS  " \t"
#define ASSERT  "assert"
#define PROGRAM "pseudo-cluster"

static bool is_literal(char c)
{
    return isalnum((unsigned char)c) || (c && strchr("/_.:,=+-", c));
}

/* Returns the words that remain after the literal arguments at `p`, or NULL if these arguments are other ones. */
static const char *after_literals(const char *p, const char *words)
{
    for (;;) {
        p += strspn(p, BLANKS);
        const char *quote = *p == '\'' || *p == '"' ? p : nullptr, *word = quote ? p + 1 : p;
        size_t n = quote ? strcspn(word, "'\"$`\\\n") : 0;
        while (!quote && is_literal(word[n])) n++;
        if (n == 0 || (quote && word[n] != *quote)) return words;

        p = word + n + (quote != nullptr);
        if (!strchr(BLANKS "\n;&|)", *p)) return words;
        if (strncmp(word, words, n) != 0 || words[n] != ' ') return nullptr;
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
    static const char *const branches[] = {"if", "elif", nullptr};
    static const char *const loops[] = {"while", "until", nullptr};
    static const char *const closers[] = {"then", "do", nullptr};

    /* `if ! assert` handles a failure, as `assert ||` does. */
    bool is_branch = begins_with_one_of(first, branches) && !memchr(first, '!', (size_t)(at - first));
    if (!is_branch && !begins_with_one_of(first, loops)) return false;
    for (const char *p = first + 1; p < at; p++)
        if (!is_literal(p[-1]) && begins_with_one_of(p, closers)) return false;
    return true;
}

/* Returns true if the word of the program precedes `at`. */
static bool follows_program(const char *first, const char *at)
{
    while (at > first && strchr(BLANKS, at[-1])) at--;
    size_t n = strlen(PROGRAM);
    return (size_t)(at - first) >= n && strncmp(at - n, PROGRAM, n) == 0;
}

/* A word can also begin as the value of a variable, as in check=assert or ${CHECK:-assert}. */
static bool begins_word(const char *first, const char *at)
{
    return at == first || !is_literal(at[-1]) || strchr("=-+", at[-1]);
}

/* first: the first word of a line that is no comment. */
static void search_line(struct assertion_places *places, const char *first, const char *words)
{
    static const char *const evaluators[] = {"eval", nullptr};
    static const char *const verbs[] = {ASSERT, nullptr};
    for (const char *at = first; *at && *at != '\n'; at++) {
        if (!begins_word(first, at)) continue;
        if (begins_with_one_of(at, evaluators)) places->elsewhere = true;

        const char *rest = begins_with_one_of(at, verbs) ? after_literals(at + strlen(ASSERT), words) : nullptr;
        if (!rest) continue;
        if (rest == words || !is_in_condition(first, at)) {
            places->elsewhere = true;
        } else {
            places->condition = true;
            places->same_program |= !*rest && follows_program(first, at);
        }
    }
}

struct assertion_places assertion_places_find(const char *script, const char *words)
{
    struct assertion_places places = {};
    for (const char *first = script; *(first += strspn(first, BLANKS "\n")); first += strcspn(first, "\n"))
        if (*first != '#') search_line(&places, first, words);
    return places;
}
