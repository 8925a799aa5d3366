/* A parser for the assignments in a shell script. */
#include "os/files/assignments.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"

const char *const assignments_files[] = {"zookeeper-env.sh", "java.env", NULL};

/* Each line A=$A$A doubles a variable. */
enum { EXPANDED_MOST = 16 << 20 };

struct script {
    const char *at, *end;
    int line;
    const struct assignments_scope *scope;
    size_t *expanded; /* the bytes that variables have added to words */
};

static bool is_name(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

static size_t name_length(const char *p)
{
    size_t n = 0;
    while (is_name(p[n])) n++;
    return isdigit((unsigned char)*p) ? 0 : n;
}

/* Skips blanks, comments and continued lines. */
static void skip_blanks(struct script *s)
{
    for (;; s->at++) {
        if (s->at[0] == '\\' && (s->at[1] == '\n' || (s->at[1] == '\r' && s->at[2] == '\n'))) {
            s->at += s->at[1] == '\r' ? 2 : 1;
            s->line++;
        } else if (*s->at == '#') {
            s->at += strcspn(s->at, "\n") - 1;
        } else if (*s->at != ' ' && *s->at != '\t' && *s->at != '\r') {
            return;
        }
    }
}

/* Returns true at the end of a command, and moves behind it. */
static bool ends_command(struct script *s)
{
    skip_blanks(s);
    if (s->at >= s->end) return true;
    if (*s->at != '\n' && (*s->at != ';' || s->at[1] == ';')) return false;
    s->line += *s->at++ == '\n';
    return true;
}

/* Appends the value of a variable. Returns false if the script has exceeded its limit. */
static bool put_variable(struct script *s, struct bytes *word, const char *name, size_t len)
{
    if (*s->expanded > EXPANDED_MOST) return false;

    char *copy = xasprintf("%.*s", (int)len, name);
    const char *value = s->scope->get(s->scope->arg, copy);
    size_t n = value ? strlen(value) : 0;
    if (n > 0) bytes_put(word, value, n);
    *s->expanded += n;
    free(copy);
    return true;
}

static bool take_quoted(struct script *s, struct bytes *word, char end);

/* Takes "NAME}", "NAME:-WORD}" or "NAME:+WORD}". Returns false for other expansions. */
static bool take_braces(struct script *s, struct bytes *word)
{
    size_t len = name_length(s->at);
    const char *after = s->at + len;
    bool plain = *after == '}', other = strncmp(after, ":-", 2) == 0, instead = strncmp(after, ":+", 2) == 0;
    struct bytes value = {0}, second = {0};
    if (len == 0 || (!plain && !other && !instead)) return false;
    if (!put_variable(s, &value, s->at, len)) return false;
    s->at = after + (plain ? 1 : 2);
    bool good = plain || take_quoted(s, &second, '}');
    const struct bytes *chosen = plain || (other && value.len > 0) ? &value : other || value.len > 0 ? &second : NULL;
    if (chosen) bytes_put(word, chosen->data, chosen->len);
    bytes_free(&value);
    bytes_free(&second);
    return good;
}

/* Takes an expansion after '$'. */
static bool take_expansion(struct script *s, struct bytes *word)
{
    if (*s->at == '{') {
        s->at++;
        return take_braces(s, word);
    }
    size_t len = name_length(s->at);
    if (len == 0) {
        bytes_u8(word, '$');
        return *s->at != '(' && !isdigit((unsigned char)*s->at) && !strchr("@*#?$!-'\"", *s->at);
    }
    s->at += len;
    return put_variable(s, word, s->at - len, len);
}

static bool take_single(struct script *s, struct bytes *word)
{
    for (; *s->at != '\''; s->at++) {
        if (s->at >= s->end) return false;
        s->line += *s->at == '\n';
        bytes_u8(word, (uint8_t)*s->at);
    }
    s->at++;
    return true;
}

/* Takes the value of an assignment. Returns false for what only a shell can evaluate, such as $(hostname). */
static bool take_word(struct script *s, struct bytes *word)
{
    if (*s->at == '~' && strchr("/ \t\r\n;", s->at[1])) {
        if (!put_variable(s, word, "HOME", 4)) return false;
        s->at++;
    }
    while (s->at < s->end && !strchr(" \t\r\n;", *s->at)) {
        char c = *s->at++;
        bool good = true;
        if (c == '\'') {
            good = take_single(s, word);
        } else if (c == '"') {
            good = take_quoted(s, word, '"');
        } else if (c == '$') {
            good = take_expansion(s, word);
        } else if (c == '\\' && s->at < s->end) {
            if (*s->at != '\n') bytes_u8(word, (uint8_t)*s->at);
            s->line += *s->at++ == '\n';
        } else {
            good = !strchr("`&|<>()", c);
            bytes_u8(word, (uint8_t)c);
        }
        if (!good) return false;
    }
    return true;
}

/* Takes one command that consists only of assignments. Returns false for any other command. The variables are set only
 * if `set`, because the last word may show that it is another command: A=1 program. */
static bool take_command(struct script *s, bool set)
{
    static const char export[] = "export";
    enum { EXPORT = sizeof export - 1 };
    skip_blanks(s);
    bool exports = strncmp(s->at, export, EXPORT) == 0 && (s->at[EXPORT] == ' ' || s->at[EXPORT] == '\t');
    if (exports) s->at += EXPORT;
    while (!ends_command(s)) {
        size_t len = name_length(s->at);
        const char *after = s->at + len;
        bool append = after[0] == '+' && after[1] == '=', assigns = append || *after == '=';
        /* `export NAME` is accepted, because every variable is exported here. */
        if (len == 0 || (!assigns && (!exports || !strchr(" \t\r\n;", *after)))) return false;
        char *name = xasprintf("%.*s", (int)len, s->at);
        struct bytes word = {0};
        s->at = after + (append ? 2 : assigns ? 1 : 0);
        bool good = !append || put_variable(s, &word, name, len);
        if (good && assigns) good = take_word(s, &word);
        if (good && assigns && set) s->scope->set(s->scope->arg, name, bytes_text(&word));
        bytes_free(&word);
        free(name);
        if (!good) return false;
    }
    return true;
}

/* Moves to the next line. A backslash continues the line. */
static void skip_line(struct script *s)
{
    for (; s->at < s->end && *s->at != '\n'; s->at++) {
        if (*s->at != '\\' || s->at + 1 >= s->end) continue;
        s->line += *++s->at == '\n';
    }
    if (s->at < s->end) s->at++;
    s->line++;
}

/* Returns how many compound commands are open after a line. */
static int depth_after(struct slice line, int depth)
{
    static const char *const begins[] = {"if", "case", "do", "{"}, *const ends[] = {"fi", "esac", "done", "}"};
    const char *p = (const char *)line.p, *end = p + line.len;
    while (p < end && *p != '#') {
        size_t len = 0;
        while (p + len < end && !strchr(" \t\r\n;", p[len])) len++;
        for (size_t i = 0; i < sizeof begins / sizeof *begins; i++) {
            if (strlen(begins[i]) == len && memcmp(begins[i], p, len) == 0) depth++;
            if (strlen(ends[i]) == len && memcmp(ends[i], p, len) == 0 && depth > 0) depth--;
        }
        p += len;
        while (p < end && strchr(" \t\r\n;", *p)) p++;
    }
    return depth;
}

void assignments_read(struct slice text, const struct assignments_scope *scope)
{
    /* The parser looks at the next character, so a zero byte follows the text. */
    char *copy = xmalloc((size_t)text.len + 1);
    if (text.len > 0) memcpy(copy, text.p, (size_t)text.len);
    copy[text.len] = '\0';

    /* A lone CR ends a line, as an editor shows it. */
    for (char *cr = copy; (cr = strchr(cr, '\r')); cr++)
        if (cr[1] != '\n' && cr[1] != '\r') *cr = '\n';

    size_t expanded = 0;
    struct script s = {.at = copy, .end = copy + text.len, .line = 1, .scope = scope, .expanded = &expanded};
    for (int depth = 0; s.at < s.end;) {
        struct script ahead = s;
        if (depth == 0 && take_command(&ahead, false)) {
            ahead = s;
            bool is_set = take_command(&ahead, true); /* it can still exceed the limit */
            if (is_set) s = ahead;
            if (is_set) continue;
        }
        const char *from = s.at + strspn(s.at, " \t;");
        int line = s.line, before = depth;
        skip_line(&s);
        size_t len = strcspn(from, "\r\n");
        depth = depth_after(slice_of(from, (size_t)(s.at - from)), depth);
        if (before == 0) scope->skipped(scope->arg, line, slice_of(from, len));
    }
    free(copy);
}

/* Takes text in which variables are expanded, up to `end`: a double quote or a closing brace. */
static bool take_quoted(struct script *s, struct bytes *word, char end)
{
    while (*s->at != end) {
        if (s->at >= s->end || *s->at == '`') return false;
        char c = *s->at++;
        s->line += c == '\n';
        if (c == '$') {
            if (!take_expansion(s, word)) return false;
        } else if (c == '\\' && s->at < s->end && strchr("$`\"\\\n", *s->at)) {
            if (*s->at != '\n') bytes_u8(word, (uint8_t)*s->at);
            s->line += *s->at++ == '\n';
        } else if (c != '"') {
            bytes_u8(word, (uint8_t)c);
        }
    }
    s->at++;
    return true;
}
