/* Finds the parents of imported sequential znodes, and the counters that they need. */
#include "launcher/znodes/sequences.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "tree/versions.h"

enum { DIGITS = 10 };

/* --- names and counters --- */

/* The cversion of a Stat counts the creation and the deletion of each child, modulo 2^32. */
int32_t sequence_of_stat(int32_t cversion, int32_t children)
{
    return (int32_t)(((uint32_t)cversion + (uint32_t)children) / 2);
}

/* Returns the number in the last ten characters of a name or a path, or -1 if they are not all digits. */
static int64_t number_of(struct slice name)
{
    int64_t number = name.len < DIGITS ? -1 : 0;
    for (int32_t i = name.len - DIGITS; number >= 0 && i < name.len; i++)
        number = name.p[i] >= '0' && name.p[i] <= '9' ? 10 * number + (name.p[i] - '0') : -1;
    return number;
}

bool sequence_is_in_name(struct slice name, int32_t counter)
{
    int64_t number = number_of(name);
    return number >= 0 && number < counter;
}

/* --- the parents in a file --- */

/* Returns the index of the first znode whose path does not sort before the text. */
static size_t first_from(const struct znode_file *f, const char *text)
{
    size_t low = 0, high = f->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(f->list[middle].path, text) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Sets the range of the descendants. Their paths sort between "PARENT/" and "PARENT0", because '0' follows '/'. */
static void find_descendants(struct sequence *q, const struct znode_file *f)
{
    bool is_root = !q->path[1];
    char *bound = xasprintf("%s/", is_root ? "" : q->path);
    q->first = first_from(f, bound) + (is_root && q->znode);
    bound[strlen(bound) - 1] = '0';
    q->end = first_from(f, bound);
    free(bound);
}

static bool is_child(const struct sequence *q, const struct file_znode *descendant)
{
    return !strchr(descendant->path + strlen(q->path) + 1, '/');
}

static bool is_imported(const struct file_znode *z, const struct import *im)
{
    return z->mode != MODE_EPHEMERAL || im->ephemerals;
}

/* Returns the counter that the file states for a parent. */
static int32_t counter_in_file(const struct sequence *q, const struct znode_file *f)
{
    if (!q->znode) return f->root_sequence;

    const struct file_counters *c = &q->znode->counters;
    if (c->is_given[COUNTER_SEQUENCE]) return c->values[COUNTER_SEQUENCE];

    int32_t children = c->values[COUNTER_CHILDREN];
    for (size_t k = q->first; !c->is_given[COUNTER_CHILDREN] && k < q->end; k++) children += is_child(q, &f->list[k]);
    return sequence_of_stat(c->values[COUNTER_CVERSION], children);
}

/* Adds a parent if the import has a sequential child of it. */
static void add_parent(struct sequences *s, const struct znode_file *f, const struct import *im,
                       const struct file_znode *parent)
{
    struct sequence q = {.path = parent ? parent->path : "/", .znode = parent};
    find_descendants(&q, f);
    int32_t counter = counter_in_file(&q, f);
    for (const struct file_znode *z = f->list + q.first; z < f->list + q.end; z++) {
        int64_t number = is_child(&q, z) && is_imported(z, im) ? number_of(slice_str(z->path)) : -1;
        if (number < counter && number >= q.next) q.next = (int32_t)number + 1;
    }
    if (q.next == 0) return;

    if ((s->n & (s->n + 1)) == 0) s->list = xrealloc(s->list, 2 * (s->n + 1) * sizeof *s->list);
    s->list[s->n++] = q;
}

static struct sequences sequences_of(const struct znode_file *f, const struct import *im)
{
    struct sequences s = {0};
    bool has_numbers = false;
    for (size_t k = 0; k < f->n && !has_numbers; k++) has_numbers = number_of(slice_str(f->list[k].path)) >= 0;
    if (!has_numbers) return s;

    if (f->root_sequence > 0 && !znode_file_find(f, "/")) add_parent(&s, f, im, NULL);
    for (const struct file_znode *z = f->list; z < f->list + f->n; z++) {
        bool has_had_children = z->counters.values[COUNTER_CVERSION] != 0 || z->counters.values[COUNTER_SEQUENCE] != 0;
        if (has_had_children) add_parent(&s, f, im, z);
    }
    return s;
}

void sequences_free(struct sequences *s)
{
    for (size_t i = 0; i < s->n; i++) free(s->list[i].filler);
    free(s->list);
    *s = (struct sequences){0};
}

/* --- as a client --- */

static struct present_znode read_root(struct zk *zk)
{
    struct zk_answer a = {0};
    struct present_znode root = {.exists = true};
    zk_exists(zk, "/", NULL, zk_answer_take, &a);
    if (zk_await(zk, &a) == ZK_OK) root.counter = sequence_of_stat(a.reply.stat.cversion, a.reply.stat.num_children);
    zk_answer_free(&a);
    return root;
}

static bool may_delete_children(const struct file_znode *z, const struct import_rules *rules)
{
    struct slice acl = bytes_slice(&z->acl->raw), ids = bytes_slice(&rules->ids);
    assert(acl.p && ids.p); /* each has at least its count */
    return rules->skip_acl || acl_allows(&rules->auth, vector_trusted(acl), PERM_DELETE, vector_trusted(ids));
}

int sequences_plan(struct sequences *s, struct zk *zk, const struct znode_file *f, const struct import *im,
                   const struct import_rules *rules, const struct present_znode *present, char **why)
{
    *s = sequences_of(f, im);
    const struct sequence *worst = NULL;
    uint64_t missing = 0;
    size_t kept = 0;
    for (size_t i = 0; i < s->n; i++) {
        struct sequence q = s->list[i];
        struct present_znode parent = {0};
        if (!q.path[1])
            parent = read_root(zk);
        else if (present)
            parent = present[q.znode - f->list];

        /* Each child that the import creates uses up one number. */
        int64_t counter = parent.counter;
        for (size_t k = q.first; k < q.end; k++)
            counter += is_child(&q, &f->list[k]) && is_imported(&f->list[k], im) && !(present && present[k].exists);
        if (counter >= q.next) continue;

        q.exists = parent.exists;
        q.is_closed = !q.exists && !may_delete_children(q.znode, rules);
        q.missing = (size_t)(q.next - counter);
        q.filler = xasprintf("%s/import-%" PRIx64, q.path[1] ? q.path : "", (uint64_t)zk_session_id(zk));
        missing += q.missing;
        if (!worst || q.missing > worst->missing) worst = &s->list[kept];
        s->list[kept++] = q;
    }
    s->n = kept;
    if (!worst || missing <= SEQUENCES_MISSING_MOST) return 0;

    *why = xasprintf("the next sequence number below %s must be at least %" PRId32 ". The import would have to skip "
                     "%" PRIu64 " numbers in total, but the limit is %d, so nothing was written. Add --versions, which "
                     "restarts the servers, or import the data folder with --apache",
                     worst->path, worst->next, missing, SEQUENCES_MISSING_MOST);
    return EXIT_REFUSED;
}

struct zk_op sequence_create_op(const struct sequence *q)
{
    return (struct zk_op){.type = OP_CREATE, .path = q->filler, .data = SLICE_NULL, .acl = ACL_WORLD_ALL};
}

struct zk_op sequence_delete_op(const struct sequence *q)
{
    return (struct zk_op){.type = OP_DELETE, .path = q->filler, .version = -1};
}

char *sequences_failure(const struct sequences *s, const char *path, int32_t err)
{
    const char *remedy = err == ZK_NO_AUTH
                             ? "; the client must be allowed to create and delete a child, so use --auth or --versions"
                             : "";
    for (const struct sequence *q = s->list; q && q < s->list + s->n; q++)
        if (strcmp(q->filler, path) == 0)
            return xasprintf("cannot raise the next sequence number below %s to %" PRId32 ": %s%s", q->path, q->next,
                             zk_error_text(err), remedy);
    return NULL;
}

/* --- in a tree --- */

void sequences_raise_in(struct tree *t, const struct znode_file *f, const struct import *im)
{
    struct sequences s = sequences_of(f, im);
    for (size_t i = 0; i < s.n; i++) {
        const struct sequence *q = &s.list[i];
        const struct znode *n = tree_find(t, slice_str(q->path));
        if (n && znode_cversion(n) < q->next)
            tree_set_versions(t, slice_str(q->path), (struct znode_versions){n->version, znode_aversion(n), q->next});
    }
    sequences_free(&s);
}
