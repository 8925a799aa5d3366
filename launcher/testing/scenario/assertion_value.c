/* Parses the values of conditions, and checks their words against the enums. */
#include "launcher/testing/scenario/assertion_value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/system/signal_name.h"
#include "launcher/system/text.h"

const char *writes_name(bool are_available)
{
    return are_available ? "available" : "unavailable";
}

/* --- words of an enum --- */

const char *value_word(enum value_type type, int number)
{
    if (type == VALUE_WRITES) return number <= 1 ? writes_name(number) : NULL;
    if (type == VALUE_ROLE) return number <= ROLE_STANDALONE ? role_name((enum role)number) : NULL;

    bool is_shown = number != SERVER_UP && number != SERVER_DEFERRED;
    return type == VALUE_STATE && is_shown ? server_state_name((enum server_state)number) : NULL;
}

static char *parse_word(struct value *v, enum value_type type, const char *text)
{
    const char *words[VALUE_WORDS_MOST + 1] = {NULL};
    size_t n = 0;
    for (int number = 0; number < VALUE_WORDS_MOST; number++) {
        const char *word = value_word(type, number);
        v->number = number;
        if (word && strcmp(word, text) == 0) return NULL;
        if (word) words[n++] = word;
    }

    struct bytes why = {0};
    const char *near = nearest_word(text, words);
    bytes_printf(&why, "unknown value '%s'; ", text);
    if (near) bytes_printf(&why, "did you mean %s? ", near);
    bytes_printf(&why, "%s values are", near ? "The" : "the");
    for (size_t i = 0; i < n; i++) bytes_printf(&why, "%s '%s'", i ? "," : "", words[i]);
    return bytes_text(&why);
}

static bool is_signal_name(const char *text)
{
    enum { SIGNAL_MOST = 64 };
    for (int signal = 1; signal <= SIGNAL_MOST; signal++)
        if (strcmp(text, signal_name(signal)) == 0) return true;
    return false;
}

/* Parses a state with the end of its process: "crashed (SIGKILL)", "down (exit 1)". Returns false for other text. */
static bool parse_ended_state(struct value *v, const char *text)
{
    char details[sizeof v->signal];
    int end = 0;
    enum server_state state = server_state_parse(text);
    if (sscanf(text, "%*s (%15[^)])%n", details, &end) != 1 || end == 0 || text[end]) return false;
    v->number = state;

    if (strncmp(details, "exit ", strlen("exit ")) == 0)
        return (state == SERVER_CRASHED || state == SERVER_DOWN) &&
               parse_number(details + strlen("exit "), 0, UINT8_MAX, &v->exit);
    memcpy(v->signal, details, sizeof details);
    return state == SERVER_CRASHED && is_signal_name(details);
}

bool value_is_state_of(const struct value *v, const struct server_status *server)
{
    bool has_exit = v->exit < 0 || v->exit == server->exit;
    bool has_signal = !*v->signal || strcmp(v->signal, server->signal) == 0;
    return v->number == server->state && has_exit && has_signal;
}

/* --- all values --- */

static char *parse_leader(struct value *v, const char *text)
{
    long id = NO_SERVER;
    const char *digits = strncmp(text, "zoo", strlen("zoo")) == 0 ? text + strlen("zoo") : text;
    if (strcmp(text, "none") != 0 && !parse_number(digits, 0, INT32_MAX, &id))
        return xasprintf("unknown value '%s'; the leader is a server such as zoo2, or none", text);
    v->number = id;
    return NULL;
}

char *value_parse(struct value *v, enum value_type type, const char *text)
{
    long number;
    *v = (struct value){.exit = -1};
    switch (type) {
    case VALUE_NUMBER:
        if (!parse_number(text, 0, INT32_MAX, &number)) return xasprintf("'%s' is not a whole number", text);
        v->number = number;
        break;
    case VALUE_DURATION:
        if (!parse_duration(text, US_PER_MS, &v->number))
            return xasprintf("'%s' is not a time such as 200ms or 1.5s", text);
        break;
    case VALUE_WRITES:
    case VALUE_ROLE: return parse_word(v, type, text);
    case VALUE_STATE: return parse_ended_state(v, text) ? NULL : parse_word(v, type, text);
    case VALUE_LEADER: return parse_leader(v, text);
    case VALUE_DATA: v->is_absent = strcmp(text, VALUE_ABSENT) == 0; break;
    }
    return NULL;
}

const char *value_example(enum value_type type)
{
    static const char *const examples[] = {
        [VALUE_NUMBER] = "1",      [VALUE_DURATION] = "200ms", [VALUE_WRITES] = "available", [VALUE_LEADER] = "zoo1",
        [VALUE_STATE] = "serving", [VALUE_ROLE] = "follower",  [VALUE_DATA] = VALUE_ABSENT};
    return examples[type];
}
