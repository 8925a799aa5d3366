/* Recognises secrets, and hides them in texts and in the list of processes. */
#include "launcher/system/secrets.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/conf.h"

/* --- names --- */

static bool contains_any(const char *name, const char *const *words)
{
    for (; *words; words++)
        for (const char *p = name; *p; p++)
            if (strncasecmp(p, *words, strlen(*words)) == 0) return true;
    return false;
}

static const char *const secret_words[] = {"password", "passwd", "secret", "digest", "token", NULL};

bool setting_is_secret(const char *key)
{
    const struct conf_option *option = conf_option_find(key);
    return option ? (option->flags & CONF_SECRET) != 0 : contains_any(key, secret_words);
}

bool variable_is_secret(const char *name)
{
    static const char *const further_words[] = {"key", "pass", "auth", "credential", NULL};
    return contains_any(name, secret_words) || contains_any(name, further_words);
}

/* --- options --- */

/* The value of such an option is a name, a separator, and the part that can be secret. */
static const struct secret_option {
    const char *word;
    const char *separators;
    bool (*is_secret)(const char *name); /* NULL: the value is always secret */
} secret_options[] = {{"--set", "=: \t", setting_is_secret}, {"--env", "=", variable_is_secret}, {"--auth", ":", NULL}};

/* Returns the option with which the text begins, or NULL. */
static const struct secret_option *option_at(const char *text)
{
    for (size_t i = 0; i < sizeof secret_options / sizeof *secret_options; i++)
        if (strncmp(text, secret_options[i].word, strlen(secret_options[i].word)) == 0) return &secret_options[i];
    return NULL;
}

/* --- texts --- */

static bool is_quote(char c)
{
    return c == '\'' || c == '"';
}

/* Returns the quote that closes the one before p, or NULL. */
static const char *closing_quote(const char *p, char quote)
{
    for (; *p && *p != quote; p++)
        if (quote == '"' && *p == '\\' && p[1]) p++;
    return *p ? p : NULL;
}

/* Appends the shell word at p without its quotes, and returns its end. */
static const char *read_word(struct bytes *word, const char *p)
{
    static const char printed[] = "\"$(printf '"; /* the form of put_portable_word() */
    while (*p && !strchr(" \t\r\n;&|<>()`", *p)) {
        const bool is_printed = strncmp(p, printed, strlen(printed)) == 0;
        if (is_printed) p += strlen(printed) - 1;
        if (p[0] == '$' && p[1] == '\'') p++;
        if (!is_quote(*p)) {
            if (*p == '\\' && p[1]) p++;
            bytes_u8(word, (uint8_t)*p++);
            continue;
        }

        /* A quote without a partner closes a text around the command, or opens a value whose end was cut off. */
        const char *last = closing_quote(p + 1, *p);
        const bool may_open = word->len == 0 || p[-1] == '=';
        if (!last && !may_open) break;

        const size_t len = last ? (size_t)(last - p - 1) : strcspn(p + 1, "\n");
        bytes_put(word, p + 1, len);
        p += 1 + len + (last != NULL);
        if (is_printed && strchr(p, '"')) p = strchr(p, '"') + 1;
    }
    return p;
}

/* Returns the start of the next word if the text begins with a separator of words, or else NULL. */
static const char *next_word(const char *text)
{
    const char *p = text;
    while (isspace((unsigned char)*p) || (p[0] == '\\' && p[1] == '\n')) p++;
    return p > text ? p : NULL;
}

/* Returns the masked form of the option's value, which the caller frees, or NULL if the value is not secret. */
static char *masked_value(const struct secret_option *option, const char *value)
{
    value += strspn(value, " \t");
    const size_t len = strcspn(value, option->separators);
    if (!value[len]) return NULL;

    char *name = xasprintf("%.*s", (int)len, value), *masked = NULL;
    if (!option->is_secret || option->is_secret(name))
        masked = xasprintf("%s%c" SECRET_MASK, name, *option->separators);
    free(name);
    return masked;
}

/* Copies the text from *copied to the end of the option at `at`, if its value is secret, and advances *copied. */
static void mask_option(struct bytes *b, const char **copied, const char *at, const struct secret_option *option)
{
    const char *behind = at + strlen(option->word);
    const bool is_quoted = at > *copied && is_quote(at[-1]);
    const bool is_joined = *behind == '=';

    /* The forms are `--set A=b`, `'--set' 'A=b'`, `--set=A=b` and `'--set=A=b c'`. */
    const char *start = is_joined ? at : next_word(is_quoted && *behind == at[-1] ? behind + 1 : behind);
    if (is_joined && is_quoted && closing_quote(at, at[-1])) start--;
    if (!start) return;

    struct bytes word = {0};
    const char *end = read_word(&word, start);
    const int prefix = is_joined ? (int)strlen(option->word) + 1 : 0;
    char *text = bytes_text(&word), *masked = masked_value(option, text + prefix);
    if (masked) {
        if (is_joined && start > *copied && start[-1] == '$') start--;
        bytes_printf(b, "%.*s%.*s%s", (int)(start - *copied), *copied, prefix, text, masked);
        *copied = end;
    }
    free(masked);
    free(text);
}

char *secrets_masked(const char *text)
{
    struct bytes b = {0};
    const char *copied = text;
    for (const char *at = text; (at = strstr(at, "--")); at = copied > at ? copied : at + 1) {
        const struct secret_option *option = option_at(at);
        const bool begins_word = at == text || !(isalnum((unsigned char)at[-1]) || at[-1] == '-');
        if (option && begins_word) mask_option(&b, &copied, at, option);
    }
    bytes_printf(&b, "%s", copied);
    return bytes_text(&b);
}

char *secrets_masked_setting(const char *line)
{
    char *masked = masked_value(option_at("--set"), line);
    return masked ? masked : xstrdup(line);
}

/* --- JSON --- */

/* before: the previous element of the array that contains the string, or NULL. */
static json_t *masked_string(json_t *string, const json_t *before)
{
    const char *text = json_string_value(string), *word = json_string_value(before);
    const struct secret_option *option = word ? option_at(word) : NULL, *joined = option_at(text);
    char *masked = option && strcmp(word, option->word) == 0 ? masked_value(option, text) : NULL;

    /* The value in a word such as --env=A=b has no quotes, so it ends with the string. */
    if (!masked && before && joined && text[strlen(joined->word)] == '=') {
        char *value = masked_value(joined, text + strlen(joined->word) + 1);
        if (value) masked = xasprintf("%s=%s", joined->word, value);
        free(value);
    }
    if (!masked && strstr(text, "--")) masked = secrets_masked(text);

    json_t *result = masked && strcmp(masked, text) != 0 ? json_string_nocheck(masked) : json_incref(string);
    free(masked);
    return result;
}

static json_t *masked_json(json_t *value, const json_t *before)
{
    if (json_is_string(value)) return masked_string(value, before);

    /* An array or an object is copied when its first member changes. */
    json_t *copy = NULL;
    for (size_t i = 0; i < json_array_size(value); i++) {
        json_t *member = json_array_get(value, i),
               *masked = masked_json(member, i ? json_array_get(value, i - 1) : NULL);
        if (masked != member && !copy) copy = json_copy(value);
        if (masked != member) json_array_set(copy, i, masked);
        json_decref(masked);
    }
    for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at)) {
        json_t *member = json_object_iter_value(at), *masked = masked_json(member, NULL);
        if (masked != member && !copy) copy = json_copy(value);
        if (masked != member) json_object_set_nocheck(copy, json_object_iter_key(at), masked);
        json_decref(masked);
    }
    return copy ? copy : json_incref(value);
}

json_t *secrets_masked_json(json_t *value)
{
    return masked_json(value, NULL);
}

/* --- the list of processes --- */

/* The name stays, so that the user can recognise the process. A value without a name is overwritten completely. */
static void overwrite_value(const struct secret_option *option, char *value)
{
    char *separator = value + strcspn(value, option->separators);
    char *secret = *separator ? separator + 1 : value;
    memset(secret, '*', strlen(secret));
}

char **secrets_hide_arguments(int argc, char **argv)
{
    /* One block contains the pointers and the texts, because commands replace some pointers. It is never freed. */
    static char **volatile copy;
    size_t size = ((size_t)argc + 1) * sizeof *copy;
    for (int i = 0; i < argc; i++) size += strlen(argv[i]) + 1;
    copy = xcalloc(1, size);

    char *next = (char *)(copy + argc + 1);
    for (int i = 0; i < argc; i++) {
        copy[i] = next;
        next = stpcpy(next, argv[i]) + 1;
    }

    for (int i = 1; i < argc; i++) {
        const struct secret_option *option = option_at(copy[i]);
        if (!option) continue;

        const size_t len = strlen(option->word);
        if (copy[i][len] == '=') overwrite_value(option, argv[i] + len + 1);
        if (copy[i][len] == '\0' && i + 1 < argc) overwrite_value(option, argv[i + 1]);
    }
    return copy;
}
