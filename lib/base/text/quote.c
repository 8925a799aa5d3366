/* Quoting for shells. */
#include "base/text/quote.h"

#include "base/text/utf8.h"

static bool is_printable(const char *text)
{
    size_t len = strlen(text), at = 0;
    while (at < len && utf8_printable((const uint8_t *)text + at, len - at))
        at += utf8_printable((const uint8_t *)text + at, len - at);
    return at == len;
}

/* Appends the text with octal escapes for the special characters, and for all that are not printable ASCII. */
static void put_escaped(struct bytes *b, const char *text, size_t len, const char *special)
{
    for (const uint8_t *p = (const uint8_t *)text; p < (const uint8_t *)text + len; p++)
        bytes_printf(b, *p >= 0x7f || *p < ' ' || strchr(special, *p) ? "\\%03o" : "%c", *p);
}

void put_word(struct bytes *b, const char *text)
{
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,@%+=";
    if (*text && text[strspn(text, safe)] == '\0') {
        bytes_printf(b, "%s", text);
    } else if (is_printable(text)) {
        put_quoted(b, text);
    } else {
        /* Characters that a terminal does not show are written as escapes, which bash, zsh, ksh and POSIX 2024
         * understand. */
        bytes_printf(b, "$'");
        put_escaped(b, text, strlen(text), "'\\");
        bytes_u8(b, '\'');
    }
}

void put_portable_word(struct bytes *b, const char *text)
{
    if (is_printable(text)) {
        put_word(b, text);
        return;
    }

    /* A shell removes the line feeds at the end of a command's output. The third character of IFS restores each. */
    size_t len = strlen(text);
    while (len > 0 && text[len - 1] == '\n') len--;
    bytes_printf(b, "\"$(printf '");
    put_escaped(b, text, len, *text == '-' ? "'\\%!-" : "'\\%!");
    bytes_printf(b, "')");
    for (; text[len]; len++) bytes_printf(b, "${IFS#??}");
    bytes_u8(b, '"');
}

/* A single quote in the text ends the quotes, is escaped by a backslash, and starts them again. This works in sh and in
 * fish. */
void put_quoted(struct bytes *b, const char *text)
{
    bytes_u8(b, '\'');
    for (const char *p = text; *p; p++) {
        if (*p == '\'')
            bytes_printf(b, "'\\''");
        else
            bytes_u8(b, (uint8_t)*p);
    }
    bytes_u8(b, '\'');
}

/* Appends the content of the quotes that begin before p, and returns the position behind them. has_escapes: they have
 * the form $'...'. */
static const char *take_quoted(struct bytes *word, const char *p, bool has_escapes)
{
    while (*p && *p != '\'') {
        bool is_octal = has_escapes && *p == '\\' && strspn(p + 1, "01234567") >= 3;
        bytes_u8(word, (uint8_t)(is_octal ? (p[1] - '0') * 64 + (p[2] - '0') * 8 + (p[3] - '0') : *p));
        p += is_octal ? 4 : 1;
    }
    return *p ? p + 1 : p;
}

char *take_word(const char **text)
{
    const char *p = *text + strspn(*text, " ");
    if (!*p) return NULL;

    struct bytes word = {0};
    while (*p && *p != ' ') {
        if (*p == '\'') {
            p = take_quoted(&word, p + 1, false);
        } else if (*p == '$' && p[1] == '\'') {
            p = take_quoted(&word, p + 2, true);
        } else {
            if (*p == '\\' && p[1]) p++;
            bytes_u8(&word, (uint8_t)*p++);
        }
    }
    *text = p;
    return bytes_text(&word);
}
