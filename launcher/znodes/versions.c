/* Reads the counters of znodes from a file, and sets them in a state. */
#include "launcher/znodes/versions.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/znodes/sequences.h"
#include "launcher/znodes/znode_file_private.h"
#include "tree/versions.h"

static const struct {
    const char *name;
    int32_t least;
    bool gives_sequence; /* the next sequence number depends on it */
} counter_rows[COUNTERS] = {
    [COUNTER_VERSION] = {"version", INT32_MIN, false},   [COUNTER_CVERSION] = {"cversion", INT32_MIN, true},
    [COUNTER_AVERSION] = {"aversion", INT32_MIN, false}, [COUNTER_CHILDREN] = {"children", 0, true},
    [COUNTER_SEQUENCE] = {"sequence", 0, true},
};

/* --- reading --- */

/* Returns whether `export` writes this field of a Stat, although it is no counter. */
static bool is_ignored(const char *key)
{
    static const char *const names[] = {"czxid", "mzxid", "pzxid", "ctime", "mtime"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(key, names[i]) == 0) return true;
    return false;
}

/* Returns NULL, or an error message that the caller frees. */
static char *read_counter(struct file_counters *c, const char *key, const json_t *value)
{
    for (enum counter i = 0; i < COUNTERS; i++) {
        if (strcmp(key, counter_rows[i].name) != 0) continue;

        json_int_t number = json_integer_value(value);
        if (!json_is_integer(value) || number < counter_rows[i].least || number > INT32_MAX)
            return xasprintf("stat.%s must be an integer from %" PRId32 " to %" PRId32, key, counter_rows[i].least,
                             INT32_MAX);
        c->values[i] = (int32_t)number;
        c->is_given[i] = true;
        return NULL;
    }

    if (is_ignored(key)) return NULL;
    return xasprintf("stat has an unknown field '%s'; use version, cversion, aversion or sequence", key);
}

/* Keeps the first error. Takes ownership of the message, which may be NULL. */
static void note_wrong(struct znode_file *f, const struct file_znode *z, char *wrong)
{
    char *name = wrong && !f->wrong_stat ? znode_file_name(f, z) : NULL;
    if (name) f->wrong_stat = xasprintf("%s: %s", name, wrong);
    free(name);
    free(wrong);
}

static bool gives_sequence(const char *key)
{
    for (enum counter i = 0; i < COUNTERS; i++)
        if (strcmp(key, counter_rows[i].name) == 0) return counter_rows[i].gives_sequence;
    return false;
}

char *reading_counters(struct znode_file *f, struct file_znode *z, json_t *stat)
{
    if (stat && !json_is_object(stat)) note_wrong(f, z, xstrdup("stat is not an object"));

    /* Without its counter, a queue would issue existing names. Only --versions rejects any other wrong field. */
    for (void *at = json_object_iter(stat); at; at = json_object_iter_next(stat, at)) {
        const char *key = json_object_iter_key(at);
        char *wrong = read_counter(&z->counters, key, json_object_iter_value(at));
        if (wrong && gives_sequence(key)) return wrong;
        note_wrong(f, z, wrong);
    }
    return NULL;
}

char *reading_root_sequence(struct znode_file *f, const json_t *value)
{
    if (!value) return NULL;

    struct file_counters root = {0};
    char *wrong = read_counter(&root, counter_rows[COUNTER_SEQUENCE].name, value);
    f->root_sequence = root.values[COUNTER_SEQUENCE];
    if (!wrong) return NULL;

    free(wrong);
    return xasprintf("root_sequence, the next sequence number below /, must be an integer from 0 to %" PRId32,
                     INT32_MAX);
}

static bool has_counters(const struct file_znode *z)
{
    const bool *is_given = z->counters.is_given;
    return is_given[COUNTER_VERSION] || is_given[COUNTER_CVERSION] || is_given[COUNTER_AVERSION] ||
           is_given[COUNTER_SEQUENCE];
}

char *versions_problem(const struct znode_file *f)
{
    if (f->wrong_stat) return xstrdup(f->wrong_stat);
    for (size_t i = 0; i < f->n; i++)
        if (has_counters(&f->list[i])) return NULL;
    return xstrdup("--versions needs a znode with counters, for example "
                   "[{\"path\": \"/a\", \"stat\": {\"version\": 2147483647}}]");
}

/* --- setting --- */

static int32_t counter_or(const struct file_counters *c, enum counter which, int32_t otherwise)
{
    return c->is_given[which] ? c->values[which] : otherwise;
}

/* Returns the number of created children, which is the next sequence number. */
static int32_t sequence_of(const struct file_counters *c, const struct znode *n)
{
    if (c->is_given[COUNTER_SEQUENCE]) return c->values[COUNTER_SEQUENCE];
    if (!c->is_given[COUNTER_CVERSION]) return znode_cversion(n);

    int32_t children = counter_or(c, COUNTER_CHILDREN, (int32_t)znode_child_count(n));
    return sequence_of_stat(c->values[COUNTER_CVERSION], children);
}

struct versions_result versions_set(struct state *s, const struct znode_file *f, const struct import *im)
{
    struct versions_result result = {0};
    for (const struct file_znode *z = f->list; z < f->list + f->n; z++) {
        bool is_left_out = z->mode == MODE_EPHEMERAL && !im->ephemerals;
        const struct znode *n = has_counters(z) && !is_left_out ? tree_find(s->tree, slice_str(z->path)) : NULL;
        if (!n) continue;

        struct znode_versions versions = {.version = counter_or(&z->counters, COUNTER_VERSION, n->version),
                                          .aversion = counter_or(&z->counters, COUNTER_AVERSION, znode_aversion(n)),
                                          .sequence = sequence_of(&z->counters, n)};
        tree_set_versions(s->tree, slice_str(z->path), versions);

        result.n++;
        if (versions.sequence > result.sequence) {
            result.parent = z;
            result.sequence = versions.sequence;
        }
    }

    const struct znode *root = tree_find(s->tree, SLICE_OF("/"));
    if (!znode_file_find(f, "/") && f->root_sequence > znode_cversion(root))
        tree_set_versions(s->tree, SLICE_OF("/"),
                          (struct znode_versions){root->version, znode_aversion(root), f->root_sequence});
    return result;
}
