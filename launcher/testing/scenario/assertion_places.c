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
static bool is_in_condition(const char *first, const char *at, bool has_held_later)
{
    static const char *const branches[] = {"if", "elif", nullptr};
    static const char *const loops[] = {"while", "until", nullptr};
    static const char *const closers[] = {"then", "do", nullptr};

    /* `if ! assert` handles a failure, as `assert ||` does. */
    bool is_branch = begins_with_one_of(first, branches) && !memchr(first, '!', (size_t)(at - first));
    bool is_finished_wait = has_held_later && begins_with_one_of(first, loops);
    if (!is_branch && !is_finished_wait) return false;
    for (const char *p = first + 1; p < at; p++)
        if (!is_literal(p[-1]) && begins_with_one_of(p, closers)) return false;
    return true;
}

/* A word can also begin as the value of a variable, as in check=assert or ${CHECK:-assert}. */
static bool begins_word(const char *first, const char *at)
{
    return at == first || !is_literal(at[-1]) || strchr("=-+", at[-1]);
}

/* A jump or an assignment can record a success. The script can then fail because it has not run that code. */
static bool records_success(const char *first, const char *at)
{
    static const char *const jumps[] = {"break", "return", nullptr};
    bool is_assigned = at - first >= 2 && at[-1] == '=' && !strchr(BLANKS "!<=>", at[-2]);
    return is_assigned || begins_with_one_of(at, jumps);
}

bool assertion_is_only_condition(const char *script, const char *words, bool has_held_later)
{
    /* `eval` can run any assertion, and the others can be the reaction to a condition. */
    static const char *const obstacles[] = {"eval", "else", "exit", nullptr};
    static const char *const branch_ends[] = {"fi", "done", nullptr};
    static const char *const verbs[] = {ASSERT, nullptr};
    bool is_found = false, is_in_branch = false;
    for (const char *first = script; *(first += strspn(first, BLANKS "\n")); first += strcspn(first, "\n")) {
        for (const char *at = first; *first != '#' && *at && *at != '\n'; at++) {
            if (!begins_word(first, at)) continue;
            if (begins_with_one_of(at, obstacles) || (is_in_branch && records_success(first, at))) return false;
            if (begins_with_one_of(at, branch_ends)) is_in_branch = false;

            const char *rest = begins_with_one_of(at, verbs) ? after_literals(at + strlen(ASSERT), words) : nullptr;
            if (!rest) continue;
            if (*rest || !is_in_condition(first, at, has_held_later)) return false;
            is_found = is_in_branch = true;
        }
    }
    return is_found;
}
