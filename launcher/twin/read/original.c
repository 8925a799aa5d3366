/* Stores the lines and gaps of an original, and reads zoo.cfg files. */
#include "launcher/twin/read/original.h"

#include <stdlib.h>
#include <string.h>

#include "base/secret.h"
#include "base/xalloc.h"
#include "conf/portability.h"
#include "os/files/file.h"
#include "os/files/text.h"
#include "wire/properties.h"

void original_add_gap(struct original *o, const char *file, const char *what, const char *remedy, bool decisive)
{
    enum { LISTED_MOST = 100 }; /* beyond that, only the first decisive one is added */
    for (size_t i = 0; i < o->n_gaps; i++) {
        const struct original_gap *g = &o->gaps[i];
        bool same_owner = strcmp(g->owner ? g->owner : "", o->owner ? o->owner : "") == 0;
        if (same_owner && strcmp(g->what, what) == 0 && strcmp(g->file, file) == 0) return;
    }
    if (o->n_gaps > LISTED_MOST || (o->n_gaps == LISTED_MOST && !decisive)) return;
    bool last = o->n_gaps >= LISTED_MOST - 1; /* it stands for all others, so it belongs to all servers */
    o->gaps = xrealloc(o->gaps, (o->n_gaps + 1) * sizeof *o->gaps);
    o->gaps[o->n_gaps++] = (struct original_gap){xstrdup(file), xstrdup(what), xstrdup(remedy),
                                                 o->owner && !last ? xstrdup(o->owner) : NULL, decisive};
}

void original_gap_free(struct original_gap *g)
{
    free(g->file);
    free(g->what);
    free(g->remedy);
    free(g->owner);
}

static void lines_free(struct original_line *lines, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        free(lines[i].key);
        secret_clear(lines[i].value, strlen(lines[i].value));
        free(lines[i].value);
        free(lines[i].place);
    }
    free(lines);
}

void original_conf_free(struct original_conf *c)
{
    lines_free(c->lines, c->n);
    lines_free(c->dropped, c->n_dropped);
    json_decref(c->index);
    free(c->owner);
    free(c->remedy);
    *c = (struct original_conf){0};
}

void original_free(struct original *o)
{
    for (size_t i = 0; i < o->n_gaps; i++) original_gap_free(&o->gaps[i]);
    free(o->gaps);
    for (size_t i = 0; i < o->n; i++) original_conf_free(&o->confs[i]);
    free(o->confs);
    free(o->missing);
    free(o->doubt);
    json_decref(o->streams);
    *o = (struct original){0};
}

/* --- lines --- */

struct original_conf *original_add(struct original *o)
{
    o->confs = xrealloc(o->confs, (o->n + 1) * sizeof *o->confs);
    o->confs[o->n] = (struct original_conf){.owner = o->owner ? xstrdup(o->owner) : NULL};
    return &o->confs[o->n++];
}

struct original_line *original_line_of(const struct original_conf *c, const char *key)
{
    const json_t *at = json_object_get(c->index, key);
    return at ? &c->lines[json_integer_value(at)] : NULL;
}

struct original_line *original_put(struct original_conf *c, const char *key, const char *value, char *place)
{
    struct original_line *l = original_line_of(c, key);
    if (!l) {
        if (!c->index) c->index = json_object();
        if (c->n == c->cap) c->lines = xrealloc(c->lines, (c->cap = 2 * c->cap + 16) * sizeof *c->lines);
        json_object_set_new_nocheck(c->index, key, json_integer((json_int_t)c->n));
        l = &c->lines[c->n++];
        *l = (struct original_line){0};
    }
    free(l->key);
    free(l->value);
    free(l->place);
    *l = (struct original_line){.key = xstrdup(key), .value = xstrdup(value), .place = place};
    return l;
}

void original_confirm(struct original_conf *c, const char *key, const char *value)
{
    char *prefixed = xasprintf(CONF_PREFIX "%s", key);
    struct original_line *lines[] = {original_line_of(c, key), original_line_of(c, prefixed)};
    for (size_t i = 0; i < 2; i++) {
        if (!lines[i] || lines[i]->property != PROPERTY_NONE) continue;
        lines[i]->property = conf_same_value(key, lines[i]->value, value) ? PROPERTY_SAME : PROPERTY_OTHER;
    }
    free(prefixed);
}

void original_put_defaults(struct original_conf *c, const char *lines, const char *place)
{
    char *copy = xstrdup(lines), *at = NULL;
    for (char *value = strtok_r(copy, " ", &at); value; value = strtok_r(NULL, " ", &at)) {
        const char *key = strsep(&value, "=");
        if (!original_find(c, key)) original_put(c, key, value, xstrdup(place));
    }
    free(copy);
}

void original_drop(struct original_conf *c, const char *key, const char *value, char *place, const char *reason)
{
    enum { LISTED_MOST = 100 };
    if (c->n_dropped == LISTED_MOST) {
        free(place);
        return;
    }
    c->dropped = xrealloc(c->dropped, (c->n_dropped + 1) * sizeof *c->dropped);
    c->dropped[c->n_dropped++] =
        (struct original_line){.key = xstrdup(key), .value = xstrdup(value), .place = place, .unused = reason};
}

void original_take_dropped(struct original_conf *c, struct original_conf *from)
{
    for (const struct original_line *l = from->dropped; l && l < from->dropped + from->n_dropped; l++)
        original_drop(c, l->key, l->value, xstrdup(l->place), l->unused);
    lines_free(from->dropped, from->n_dropped);
    from->dropped = NULL;
    from->n_dropped = 0;
}

void original_take_lines(struct original_conf *c, struct original_conf *from)
{
    original_take_dropped(c, from);
    for (size_t i = 0; i < from->n; i++) {
        const struct original_line *old = &from->lines[i];
        struct original_line *l = original_put(c, old->key, old->value, xstrdup(old->place));
        l->unused = old->unused;
        l->certainty = old->certainty;
        l->property = old->property;
    }
    c->list_unknown |= from->list_unknown;
    original_conf_free(from);
}

const struct original_line *original_find(const struct original_conf *c, const char *key)
{
    char *prefixed = xasprintf("zookeeper.%s", key);
    const struct original_line *plain = original_line_of(c, key), *other = original_line_of(c, prefixed);
    free(prefixed);
    return plain && !plain->unused ? plain : other && !other->unused ? other : NULL;
}

bool original_put_text(struct original_conf *c, struct slice text, const char *name, bool numbered, char **why)
{
    struct properties props = {0};
    int bad = properties_parse(&props, (const char *)text.p, text.len > 0 ? (size_t)text.len : 0);
    if (bad)
        *why = xasprintf("%s:%d: \\u: invalid escape sequence; write four hexadecimal digits after \\u", name, bad);
    for (size_t i = 0; i < props.count && !*why; i++) {
        const struct property *p = &props.items[i];
        if (strstr(p->value, "{{") || strstr(p->key, "{{") || strncmp(p->key, "{%", 2) == 0)
            *why = xasprintf("%s:%d: this file is a template; render it first, and use the result", name, p->line);
        else
            original_put(c, p->key, p->value, numbered ? xasprintf("%s:%d", name, p->line) : xstrdup(name));
    }
    for (size_t i = 0; i < props.n_replaced; i++) {
        const struct property *p = &props.replaced[i];
        original_drop(c, p->key, p->value, numbered ? xasprintf("%s:%d", name, p->line) : xstrdup(name),
                      DROPPED_BY_LATER_LINE);
    }
    properties_free(&props);
    return !*why;
}

/* --- zoo.cfg --- */

char *original_folder_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (!slash || file_is_stream(path)) return xstrdup(".");
    return xasprintf("%.*s", slash == path ? 1 : (int)(slash - path), path);
}

int original_read_text(const struct original *o, struct bytes *text, const char *path, const char *kind, char **why)
{
    const json_t *piped = json_object_get(o->streams, path);
    if (!piped) return text_read(text, path, kind, why);

    *text = (struct bytes){0};
    bytes_put(text, json_string_value(piped), json_string_length(piped));
    *bytes_room(text, 1) = 0;
    return 0;
}

/* Reads a text file. Returns false if it cannot be read. */
static bool read_text(struct bytes *text, const char *path)
{
    return text_read(text, path, "file", NULL) == 0;
}

/* Adds the list of servers from the file in dynamicConfigFile, which is next to zoo.cfg if the files were copied from
 * another machine. */
static bool put_dynamic(struct original *o, struct original_conf *c, const char *folder, char **why)
{
    const struct original_line *l = original_find(c, "dynamicConfigFile");
    if (!l || !*l->value) return true;
    const char *value = l->value + (*l->value == '"'), *slash = strrchr(value, '/');
    int len = (int)strcspn(value, "\"");
    char *name = slash ? xasprintf("%.*s", len - (int)(slash + 1 - value), slash + 1) : xasprintf("%.*s", len, value);
    char *beside = xasprintf("%s/%s", folder, name), *there = xasprintf("%.*s", len, value);
    struct bytes text = {0};
    bool found = read_text(&text, beside), ok = true;
    if (!found && *there == '/') {
        text_free(&text);
        found = read_text(&text, there);
    }
    if (found) ok = original_put_text(c, bytes_slice(&text), name, true, why);
    if (!found && !o->missing) o->missing = xstrdup(there);
    text_free(&text);
    free(name);
    free(beside);
    free(there);
    return ok;
}

bool original_put_file(struct original *o, struct original_conf *c, const char *path, const char *name, char **why)
{
    char *folder = original_folder_of(path);
    struct bytes text;
    bool ok = original_read_text(o, &text, path, "zoo.cfg", why) == 0;
    ok = ok && original_put_text(c, bytes_slice(&text), name, true, why) && put_dynamic(o, c, folder, why);
    text_free(&text);
    free(folder);
    return ok;
}
