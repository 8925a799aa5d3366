/* What JSON files have that people write by hand: values that are not text, and znodes without their parents. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/znodes/import.h"
#include "launcher/znodes/znode_file_private.h"
#include "launcher/znodes/znode_text.h"

static bool is_white(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/* Each of these functions gets valid JSON. */

static const char *skip_white(const char *p)
{
    while (is_white(*p)) p++;
    return p;
}

static const char *skip_string(const char *p)
{
    for (p++; *p != '"'; p++)
        if (*p == '\\') p++;
    return p + 1;
}

static const char *skip_value(const char *p)
{
    if (*p == '"') return skip_string(p);
    if (*p != '{' && *p != '[') return p + strcspn(p, ",]} \t\r\n");
    size_t depth = 0;
    do {
        if (*p == '"') {
            p = skip_string(p);
            continue;
        }
        if (*p == '{' || *p == '[') depth++;
        if (*p == '}' || *p == ']') depth--;
        p++;
    } while (depth > 0);
    return p;
}

/* --- values --- */

struct slice data_of_value(const json_t *value, const char *from, const char *to)
{
    if (json_is_null(value)) return SLICE_NULL;
    struct bytes b = {0};
    if (json_is_string(value)) bytes_put(&b, json_string_value(value), json_string_length(value));
    while (!json_is_string(value) && from < to) {
        const char *next = *from == '"' ? skip_string(from) : from + 1;
        if (!is_white(*from)) bytes_put(&b, from, (size_t)(next - from));
        from = next;
    }
    bytes_room(&b, 1); /* an empty value is not null */
    return bytes_slice(&b);
}

void row_take_value(json_t *row, const char *from)
{
    const json_t *data = json_object_get(row, "data");
    if (!data || json_is_string(data) || json_is_null(data)) return;
    const char *p = skip_white(from + 1);
    while (*p != '}') {
        const char *key = p, *value = skip_white(skip_white(skip_string(p)) + 1), *end = skip_value(value);
        if (strncmp(key, "\"data\"", 6) == 0) {
            struct slice text = data_of_value(data, value, end);
            FIELD_SET(row, znode_object, data, json_stringn((const char *)text.p, (size_t)text.len));
            free((void *)text.p);
            return;
        }
        p = skip_white(end);
        if (*p == ',') p = skip_white(p + 1);
    }
}

/* --- objects of paths and data --- */

bool read_by_path(struct znode_file_reader *r)
{
    r->f->form = ZNODES_BY_PATH;
    for (int c = reading_next(r);; c = reading_next(r)) {
        if (c == '}') return reading_fail(r, "no path follows this comma; remove the comma");
        if (c != '"') return reading_fail(r, "a path in quotes expected");
        json_t *name = reading_value(r);
        if (!name) return false;
        struct file_znode *z = reading_add(r);
        z->path = xstrdup(json_string_value(name));
        const char *problem =
            strlen(z->path) != json_string_length(name) ? "contains a zero byte" : reading_path_problem(z->path);
        json_decref(name);
        if (reading_next(r) != ':') return reading_fail(r, "':' expected");
        r->at++;
        reading_next(r);
        const char *from = r->at;
        json_t *value = reading_value(r);
        if (!value) return false;
        enum backup_row row = backup_take(r, z, value);
        if (row == BACKUP_NONE) z->data = data_of_value(value, from, r->at);
        z->has_data = true;
        json_decref(value);
        if (!z->acl) reading_open_acl(r, z);
        if (row == BACKUP_SKIPPED)
            free(r->f->list[--r->f->n].path);
        else if (problem)
            reading_wrong(r, z, xstrdup(problem));
        c = reading_next(r);
        if (c == '}') break;
        if (c != ',') return reading_fail(r, "',' or '}' expected");
        r->at++;
    }
    r->at++;
    return reading_next(r) == -1 || reading_fail(r, "unexpected text after the last '}'");
}

/* --- parents --- */

static void add_implied(struct znode_file_reader *r, char *path)
{
    struct file_znode *z = reading_add(r);
    z->path = path;
    z->implied = true;
    z->data = slice_of(xcalloc(1, 1), 0);
    reading_open_acl(r, z);
}

static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct file_znode *)a)->path, ((const struct file_znode *)b)->path);
}

/* The limit for the paths of all missing parents together. Their length is the square of the depth of a path. */
enum { MISSING_MIB_MOST = 128 };

/* The parents that a file does not contain. Each is the beginning of a path in the file. */
struct missing_parents {
    struct slice *list;
    size_t n, room;
    size_t bytes; /* the sum of their lengths */
};

/* Adds the missing parents of a path, except those of the path before it in the sorted file. The descendants of a znode
 * are neighbours there, so no parent is added twice. Returns false if the parents exceed the limit. */
static bool find_missing(struct missing_parents *m, const struct znode_file *f, const char *path, const char *before)
{
    size_t shared = 1;
    while (path[shared] && path[shared] == before[shared]) shared++;
    if (!strchr(path + shared, '/')) return true;

    bool fits = true;
    char *parent = xstrdup(path);
    for (char *slash = strchr(parent + shared, '/'); slash && fits; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        bool is_missing = !znode_is_servers_own(parent) && !znode_file_find(f, parent);
        *slash = '/';
        if (!is_missing) continue;

        if (m->n == m->room) m->list = xrealloc(m->list, (m->room = 2 * m->room + 64) * sizeof *m->list);
        m->list[m->n++] = slice_of(path, (size_t)(slash - parent));
        m->bytes += (size_t)(slash - parent);
        fits = m->bytes <= (size_t)MISSING_MIB_MOST << 20;
    }
    free(parent);
    return fits;
}

char *add_missing_parents(struct znode_file_reader *r)
{
    struct znode_file *f = r->f;
    struct missing_parents m = {0};
    char *why = NULL;
    for (size_t i = 0; i < f->n && !why; i++) {
        const char *path = f->list[i].path;
        if (find_missing(&m, f, path, i > 0 ? f->list[i - 1].path : "/")) continue;

        enum { SHOWN_BYTES = 60 };
        size_t shown = strnlen(path, SHOWN_BYTES);
        while ((path[shown] & 0xc0) == 0x80) shown--; /* keeps a character of UTF-8 whole */
        why = xasprintf(
            "%s: %.*s%s: the paths of the missing parents exceed the limit of %d MiB in total; use paths with "
            "fewer levels, or several smaller files",
            r->file, (int)shown, path, path[shown] ? "..." : "", MISSING_MIB_MOST);
    }

    for (size_t i = 0; i < m.n && !why; i++) add_implied(r, xasprintf("%.*s", SLICE_ARG(m.list[i])));
    if (m.n > 0 && !why) qsort(f->list, f->n, sizeof *f->list, by_path);
    free(m.list);
    return why;
}
