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

/* --- options --- */

/* The value of such an option is a name, a separator, and the part that can be secret. */
static const struct secret_option {
    const char *word;
    const char *separators;
    bool (*is_secret)(const char *name); /* NULL: the value is always secret */
} secret_options[] = {{"--set", "=: \t", setting_is_secret}, {"--env", "=", NULL}, {"--auth", ":", NULL}};

/* Returns the option with which the text begins, or NULL. */
static const struct secret_option *option_at(const char *text)
{
    for (size_t i = 0; i < sizeof secret_options / sizeof *secret_options; i++)
        if (strncmp(text, secret_options[i].word, strlen(secret_options[i].word)) == 0) return &secret_options[i];
    return NULL;
}

/* Returns the length of the name with which a value begins, or -1 if the value has no secret part. */
static int secret_name_len(const struct secret_option *option, const char *value)
{
    const size_t blanks = strspn(value, " \t"), len = strcspn(value + blanks, option->separators);
    if (!value[blanks + len]) return -1;

    char *name = xasprintf("%.*s", (int)len, value + blanks);
    const bool is_secret = !option->is_secret || option->is_secret(name);
    free(name);
    return is_secret ? (int)(blanks + len) : -1;
}

/* --- texts --- */

static bool is_quote(char c)
{
    return c == '\'' || c == '"';
}

/* Returns the quote that closes the one at `open`, or else the end of the line. A backslash escapes a double quote. It
 * escapes a single one in Python, but not in a shell, so it does only if a further one follows. */
static const char *closing_quote(const char *open)
{
    const char *p = open + 1, *escaped = NULL;
    for (; *p && *p != '\n' && *p != *open; p++) {
        if (*p != '\\' || !p[1] || p[1] == '\n') continue;
        if (*++p == '\'' && *open == '\'') escaped = p;
    }
    return *p != *open && escaped ? escaped : p;
}

/* Returns true if a word can end before this character, as in a list or at the end of a sentence. */
static bool follows_word(char c)
{
    return !c || isspace((unsigned char)c) || strchr(",.;:)]}", c);
}

/* Returns the end of the word at `start`, which is on the same line. */
static const char *word_end(const char *start)
{
    static const char printed[] = "\"$(printf '"; /* the form of put_portable_word() */
    const char *p = start, *unquoted = start;
    while (*p && !isspace((unsigned char)*p)) {
        if (!is_quote(*p)) {
            p += *p == '\\' && p[1] && p[1] != '\n' ? 2 : 1;
            continue;
        }

        /* Within a word, a quote can also close a text around the whole command. */
        const bool begins_value = p == start || p[-1] == '=' || p[-1] == '$';
        const bool continues_quotes = *p == '\'' && p > start && is_quote(p[-1]); /* as in 'a'\'' b' */
        const bool is_printed = strncmp(p, printed, strlen(printed)) == 0;
        const char *close = closing_quote(is_printed ? p + strlen(printed) - 1 : p);
        const bool is_closed = is_quote(*close);
        if (!begins_value && follows_word(p[1]) && !(continues_quotes && is_closed)) return p;
        if (!is_closed && begins_value) return close;

        p = is_closed ? close + 1 : p + 1;
        if (is_printed && is_closed) p += strcspn(p, "\"\n") + (p[strcspn(p, "\"\n")] == '"');
        if (is_closed && follows_word(*p)) return p;
        unquoted = p;
    }

    /* These signs separate commands, or the words of a list. */
    while (p > unquoted && strchr(";,)]`", p[-1])) p--;
    return p;
}

/* Returns the word with the value of the option at `at`, or NULL. The forms are `--env A=b`, `--env=A=b`,
 * `'--env=A=b c'`, and two words of a list such as `'--env', 'A=b c'`. after: the end of the text that is done. */
static const char *value_word(const char *after, const char *at, const struct secret_option *option)
{
    const char *behind = at + strlen(option->word);
    const bool is_quoted = at > after && is_quote(at[-1]);
    if (*behind == '=') return is_quoted ? at - 1 : at;

    if (is_quoted && behind[0] == '\\' && behind[1] == at[-1]) behind++;
    if (is_quoted && *behind == at[-1]) behind++;

    /* Only a list and a backslash continue on the next line. */
    const bool is_list = *behind == ',';
    const char *p = behind + is_list;
    while (isspace((unsigned char)*p) || (p[0] == '\\' && (p[1] == '\n' || p[1] == '"'))) {
        if (*p == '\n' && !is_list && p[-1] != '\\') return NULL;
        p++;
    }
    return p > behind ? p : NULL;
}

/* Returns true for a mask in a script that was quoted afterwards. The sign behind it belongs to that script. */
static bool is_quoted_mask(const char *secret)
{
    const size_t len = strlen(SECRET_MASK);
    return strncmp(secret, SECRET_MASK, len) == 0 && (is_quote(secret[len]) || secret[len] == '\\');
}

/* If the value of the option at `at` is secret, appends the text from *copied to the end of that value, and advances
 * *copied. */
static void mask_option(struct bytes *b, const char **copied, const char *at, const struct secret_option *option)
{
    const char *start = value_word(*copied, at, option);
    if (!start) return;

    /* The name follows the quotes, and the option if that is in the same word. */
    const char *end = word_end(start), *name = start <= at ? at + strlen(option->word) + 1 : start;
    static const char *const openings[][2] = {
        {"\"$(printf '", "')\""}, {"$'", "'"}, {"'", "'"}, {"\"", "\""}, {"", ""}};
    const char *quoted = start < at ? start : name;
    size_t kind = 0;
    while (strncmp(quoted, openings[kind][0], strlen(openings[kind][0])) != 0) kind++;
    if (quoted == name) name += strlen(openings[kind][0]);
    if (name >= end) return;

    char *value = xasprintf("%.*s", (int)(end - name), name);
    const int len = secret_name_len(option, value);
    free(value);
    if (len < 0 || is_quoted_mask(name + len + 1)) return;

    bytes_printf(b, "%.*s%c" SECRET_MASK "%s", (int)(name + len - *copied), *copied, *option->separators,
                 openings[kind][1]);
    *copied = end;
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

/* --- words --- */

/* Returns the text before the secret if the word is the value of an option, or else NULL. The caller frees it. */
static char *public_part(const char *before, const char *word)
{
    const struct secret_option *option = before ? option_at(before) : NULL;
    int prefix = 0;
    if (!option || strcmp(before, option->word) != 0) {
        option = option_at(word);
        prefix = option ? (int)strlen(option->word) + 1 : 0;
        if (option && word[prefix - 1] != '=') option = NULL;
    }

    const int len = option ? secret_name_len(option, word + prefix) : -1;
    return len < 0 ? NULL : xasprintf("%.*s%c", prefix + len, word, *option->separators);
}

char *secrets_masked_word(const char *before, const char *word)
{
    /* Any other word can be a script, as after `sh -c`. */
    char *part = public_part(before, word);
    char *masked = part ? xasprintf("%s" SECRET_MASK, part) : secrets_masked(word);
    free(part);
    return masked;
}

void secrets_put_word(struct bytes *b, const char *before, const char *word, put_word_fn *put)
{
    /* The mask of a value needs no quotes, because the user replaces it. A script keeps its masks inside its quotes. */
    char *part = public_part(before, word), *text = part ? part : secrets_masked(word);
    put(b, text);
    if (part) bytes_printf(b, SECRET_MASK);
    free(text);
}

/* --- JSON --- */

/* before: the previous element of the array that contains the string, or NULL. */
static json_t *masked_string(json_t *string, const json_t *before)
{
    const char *text = json_string_value(string), *word = json_string_value(before);
    if (!strstr(text, "--") && !(word && option_at(word))) return json_incref(string);

    char *masked = word ? secrets_masked_word(word, text) : secrets_masked(text);
    json_t *result = strcmp(masked, text) != 0 ? json_string_nocheck(masked) : json_incref(string);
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
