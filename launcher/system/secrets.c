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

/* Appends the shell word at p without its quotes, and returns its end. A quote without a partner ends the word, because
 * it closes a text that surrounds the command. */
static const char *read_word(struct bytes *word, const char *p)
{
    while (*p && !strchr(" \t\r\n;&|<>()`", *p)) {
        if (p[0] == '$' && p[1] == '\'') p++;

        if (is_quote(*p)) {
            const char *last = closing_quote(p + 1, *p);
            if (!last) break;
            bytes_printf(word, "%.*s", (int)(last - p - 1), p + 1);
            p = last + 1;
        } else {
            if (*p == '\\' && p[1]) p++;
            bytes_u8(word, (uint8_t)*p++);
        }
    }
    return p;
}

/* Returns the start of the next word if the text begins with a separator of words, or else NULL. */
static const char *next_word(const char *text)
{
    const char *p = text;
    while (*p == ' ' || *p == '\t' || (p[0] == '\\' && p[1] == '\n')) p += *p == '\\' ? 2 : 1;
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
