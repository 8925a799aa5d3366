/* Detects invisible characters and remarks in the lines of zoo.cfg. */
#include "conf/slips.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"

/* --- invisible characters --- */

struct invisible {
    uint32_t code;
    size_t len; /* in bytes; 0 if the character is visible or ASCII */
    const char *name;
};

static struct invisible invisible_at(const char *text)
{
    static const struct {
        uint32_t first, last;
        const char *name;
    } ranges[] = {{0x00a0, 0x00a0, "no-break space"},       {0x00ad, 0x00ad, "soft hyphen"},
                  {0x2000, 0x200a, "typographic space"},    {0x200b, 0x200f, "zero-width character"},
                  {0x2028, 0x2029, "line separator"},       {0x202a, 0x202e, "direction mark"},
                  {0x202f, 0x202f, "no-break space"},       {0x205f, 0x205f, "typographic space"},
                  {0x2060, 0x2069, "zero-width character"}, {0x3000, 0x3000, "ideographic space"},
                  {0xfeff, 0xfeff, "byte-order mark"}};
    const uint8_t *bytes = (const uint8_t *)text;
    const size_t len = *text ? utf8_sequence(bytes, strnlen(text, sizeof(uint32_t))) : 0;
    if (len < 2) return (struct invisible){0};

    const uint32_t code = utf8_code_point(bytes, len);
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++)
        if (code >= ranges[i].first && code <= ranges[i].last) return (struct invisible){code, len, ranges[i].name};
    return (struct invisible){0};
}

/* Returns a clause that names the first invisible character of the text, or NULL. The caller frees it. */
static char *invisible_clause(const char *text, const char *rest)
{
    for (; *text; text++) {
        const struct invisible found = invisible_at(text);
        if (found.len)
            return xasprintf("the line contains the invisible character U+%04" PRIX32 " (%s)%s", found.code, found.name,
                             rest);
    }
    return NULL;
}

char *conf_invisible_problem(const char *text)
{
    return invisible_clause(text, ", which ZooKeeper does not treat as a blank; delete it");
}

/* Returns the length in bytes of the blank or invisible character at the beginning of the text, or 0. */
static size_t blank_at(const char *text)
{
    return *text == ' ' || *text == '\t' ? 1 : invisible_at(text).len;
}

static const char *skip_blanks(const char *text)
{
    while (blank_at(text)) text += blank_at(text);
    return text;
}

char *conf_visible_key(const struct property *p)
{
    /* If an ordinary blank follows an invisible indentation, the whole line has become the value. */
    const char *key = *skip_blanks(p->key) ? skip_blanks(p->key) : skip_blanks(p->value), *end = key;
    while (*end && !blank_at(end) && *end != '=' && *end != ':') end++;
    return xasprintf("%.*s", (int)(end - key), key);
}

/* --- remarks behind a path --- */

static bool begins(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

static bool ends(const char *text, const char *end, const char *with)
{
    return (size_t)(end - text) >= strlen(with) && begins(end - strlen(with), with);
}

/* Returns true if a remark begins at `at`. Without a blank, a sign can be part of a name, as in /a//b and /c#/zk.
 * last_name: the text after the last slash of the path. end: the end of the path. */
static bool is_remark(const char *at, bool follows_blank, const char *last_name, const char *end)
{
    static const char *const signs[] = {"#", "//", ";", "/*", "＃", "；"};
    if (begins(at, "<!--")) return true;
    if (begins(at, "（") && ends(at, end, "）")) return follows_blank || at >= last_name;

    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        if (!begins(at, signs[i])) continue;
        const char *after = at + strlen(signs[i]);
        const bool is_in_last_name = at >= last_name && *after;
        return follows_blank || blank_at(after) || is_in_last_name;
    }
    return false;
}

char *conf_intended_path(const char *path)
{
    const char *first = skip_blanks(path), *end = path + strlen(path), *slash = strrchr(path, '/');
    const char *kept_end = first; /* after the last character that is no blank */
    for (const char *at = first; *at;) {
        if (at > first && is_remark(at, at > kept_end, slash ? slash + 1 : first, end)) break;

        const size_t blank = blank_at(at);
        at += blank ? blank : 1;
        if (!blank) kept_end = at;
    }
    if (first == path && kept_end == end) return NULL;
    return xasprintf("%.*s", (int)(kept_end - first), first);
}

char *conf_path_slip(const char *path)
{
    char *intended = conf_intended_path(path);
    if (!intended) return NULL;

    const char *rest = skip_blanks(path) + strlen(intended);
    free(intended);
    if (*skip_blanks(rest)) return xstrdup("a comment must be on its own line");
    return invisible_clause(blank_at(path) ? path : rest, "");
}
