/* Parses, matches and writes the lines of --known. */
#include "launcher/tools/explore/judge/known.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "os/files/text.h"

#define SEPARATOR " | "

/* --- reading --- */

/* Removes the blanks around a text, in place. */
static char *trim(char *text)
{
    size_t len = strlen(text);
    while (len > 0 && isspace((unsigned char)text[len - 1])) text[--len] = '\0';
    return text + strspn(text, " \t");
}

/* A '#' inside of a name stands for a sequence number, so a comment needs a blank in front. */
static char *without_comment(char *line)
{
    for (char *p = line; (p = strchr(p, '#')); p++)
        if (p == line || isspace((unsigned char)p[-1])) {
            *p = '\0';
            break;
        }
    return trim(line);
}

/* Removes what follows the name in a headline: ": the command fails". */
static void remove_result(char *name)
{
    char *result = strstr(name, ": the ");
    size_t len = result ? (size_t)(result - name) : strlen(name);
    if (len > 0 && name[len - 1] == ':') len--;
    name[len] = '\0';
}

/* Returns false if the text is neither a name nor a pattern. */
static bool add_name(struct known_line *line, char *text)
{
    struct point p = {0};
    remove_result(text);
    bool is_fault = point_parse(text, &p);
    if (!is_fault && !point_is_title(text) && !strchr(text, '*')) return false;
    line->names = xrealloc(line->names, (line->n_names + 1) * sizeof *line->names);
    line->names[line->n_names++] = (struct known_name){xstrdup(text), is_fault ? ACCEPTS_FAULT : ACCEPTS_DEFECT};
    point_free(&p);
    return true;
}

/* Returns the first text that is no name, or NULL. */
static const char *add_line(struct known *k, char *text)
{
    k->lines = xrealloc(k->lines, (k->n + 1) * sizeof *k->lines);
    struct known_line *line = &k->lines[k->n++];
    *line = (struct known_line){.text = xstrdup(text)};
    for (char *next; text; text = next ? next + strlen(SEPARATOR) : NULL) {
        if ((next = strstr(text, SEPARATOR))) *next = '\0';
        if (!add_name(line, trim(text))) return trim(text);
    }
    return NULL;
}

char *known_parse(struct known *k, const char *file, const char *text)
{
    char *copy = xstrdup(text), *rest = copy, *why = NULL;
    bytes_printf(&k->text, "%s%s", text, *text && text[strlen(text) - 1] != '\n' ? "\n" : "");
    for (size_t number = 1; rest && !why; number++) {
        char *line = without_comment(strsep(&rest, "\n"));
        const char *wrong = *line ? add_line(k, line) : NULL;
        if (wrong)
            why = xasprintf("%s, line %zu: '%s' is not the name of a fault; copy the first line of a finding from the "
                            "output of `explore`, or use a pattern such as 'set /visits*'",
                            file, number, wrong);
    }
    free(copy);
    return why;
}

void known_free(struct known *k)
{
    for (struct known_line *line = k->lines; line && line < k->lines + k->n; line++) {
        for (size_t i = 0; i < line->n_names; i++) free(line->names[i].pattern);
        free(line->names);
        free(line->text);
    }
    free(k->lines);
    bytes_free(&k->text);
    *k = (struct known){0};
}

/* --- matching and writing --- */

enum acceptance known_match(struct known *k, const struct point *p, enum known_use use)
{
    enum acceptance accepts = ACCEPTS_NOTHING;
    struct bytes name = {0}, title = {0};
    point_put(&name, p);
    point_put_title(&title, p);
    for (struct known_line *line = k->lines; line && line < k->lines + k->n; line++)
        for (const struct known_name *x = line->names; x < line->names + line->n_names; x++) {
            struct slice pattern = slice_str(x->pattern);
            if (!wildcard_matches(pattern, bytes_slice(&name)) && !wildcard_matches(pattern, bytes_slice(&title)))
                continue;
            if (use > line->use) line->use = use;
            if (x->accepts > accepts) accepts = x->accepts;
        }
    bytes_free(&name);
    bytes_free(&title);
    return accepts;
}

static bool has_line(const struct bytes *text, struct slice wanted)
{
    for (struct slice rest = bytes_slice(text), line; text_line(&rest, &line);)
        if (slice_equal(line, wanted)) return true;
    return false;
}

/* Returns true if the file has a line with the same names, or else with the same comment. */
static bool contains(const struct known *k, struct slice line)
{
    char *copy = xasprintf("%.*s", SLICE_ARG(line));
    const char *names = without_comment(copy);
    bool does = !*names && has_line(&k->text, line);
    for (size_t i = 0; i < k->n && !does; i++) does = strcmp(k->lines[i].text, names) == 0;
    free(copy);
    return does;
}

void known_put_union(struct bytes *b, const struct known *first, const struct known *second)
{
    bytes_put(b, first->text.data, first->text.len);
    for (struct slice rest = bytes_slice(&second->text), line; text_line(&rest, &line);)
        if (!contains(first, line)) bytes_printf(b, "%.*s\n", SLICE_ARG(line));
}

void known_put_name(struct bytes *line, const struct point *p)
{
    struct bytes name = {0};
    bytes_printf(&name, SEPARATOR);
    if (p->nth > 1 && !p->until)
        bytes_printf(&name, "%s, *, %s", p->name, fault_name(p->fault));
    else
        point_put_title(&name, p);
    const char *separated = bytes_text(&name), *alone = separated + strlen(SEPARATOR);
    if (line->len == 0)
        bytes_printf(line, "%s", alone);
    else if (!strstr(bytes_text(line), separated) && strncmp(bytes_text(line), alone, strlen(alone)) != 0)
        bytes_printf(line, "%s", separated);
    bytes_free(&name);
}
