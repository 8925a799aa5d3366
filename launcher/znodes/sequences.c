/* Finds the parents of imported sequential znodes, and the counters that they need. */
#include "launcher/znodes/sequences.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "os/clock.h"
#include "tree/versions.h"

enum { DIGITS = 10, READS_AT_ONCE = 1000, SILENCE_MS = 5000 };

/* The lowest number whose first digit is not 0. Such a name is more often a timestamp than a sequence number. */
enum { GUESSED_END = 1000 * 1000 * 1000 };

/* A znode of the file as a child. */
struct sequence_child {
    struct sequence *parent; /* NULL if the file has no counter for its parent */
    int32_t mark;
};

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

struct present_znode present_znode_of(const struct zk_reply *reply)
{
    if (reply->err == ZK_NO_AUTH) return (struct present_znode){.exists = true, .is_unreadable = true};
    if (reply->err != ZK_OK) return (struct present_znode){0};
    return (struct present_znode){.exists = true,
                                  .counter = sequence_of_stat(reply->stat.cversion, reply->stat.num_children),
                                  .children = reply->stat.num_children};
}

/* --- the parents in a file --- */

static bool is_imported(const struct file_znode *z, const struct import *im)
{
    return z->mode != MODE_EPHEMERAL || im->ephemerals;
}

static bool states_counter(const struct file_znode *z)
{
    return z->counters.is_given[COUNTER_CVERSION] || z->counters.is_given[COUNTER_SEQUENCE];
}

/* What the file shows about the children of a znode. */
struct family {
    size_t parent; /* the index of its own parent; f->n: a root that the file omits; NO_PARENT */
    int32_t children;
    int32_t guessed; /* one above the highest number in a backup that looks like a sequence number */
    struct sequence *sequence;
};

#define NO_PARENT SIZE_MAX

/* Returns an entry for each znode, and one for an omitted root. The caller frees them. */
static struct family *families_of(const struct znode_file *f)
{
    struct family *all = xcalloc(f->n + 1, sizeof *all);
    for (size_t k = 0; k < f->n; k++) {
        const struct file_znode *z = &f->list[k];
        char *path = znode_parent(z->path);
        const struct file_znode *parent = znode_file_find(f, path);
        bool is_below_root = !path[1];
        free(path);

        all[k].parent = NO_PARENT;
        if (parent == z || (!parent && !is_below_root)) continue;
        all[k].parent = parent ? (size_t)(parent - f->list) : f->n;

        struct family *above = &all[all[k].parent];
        int64_t number = z->is_from_backup ? number_of(slice_str(z->path)) : -1;
        if (number < GUESSED_END && number >= above->guessed) above->guessed = (int32_t)number + 1;
        above->children++;
    }
    return all;
}

/* Returns the counter of a parent in the file, or 0. z is NULL for an omitted root. */
static int32_t counter_in_file(const struct znode_file *f, const struct file_znode *z, const struct family *family)
{
    if (!z && f->root_sequence > 0) return f->root_sequence;
    if (!z || !states_counter(z)) return family->guessed;

    const struct file_counters *c = &z->counters;
    if (c->is_given[COUNTER_SEQUENCE]) return c->values[COUNTER_SEQUENCE];

    /* The Stat of the root counts /zookeeper, which no file contains. */
    int32_t listed = family->children + !z->path[1];
    return sequence_of_stat(c->values[COUNTER_CVERSION],
                            c->is_given[COUNTER_CHILDREN] ? c->values[COUNTER_CHILDREN] : listed);
}

static struct sequences sequences_of(const struct znode_file *f, const struct import *im)
{
    struct sequences s = {0};
    bool has_counters = f->root_sequence > 0;
    for (size_t k = 0; k < f->n && !has_counters; k++)
        has_counters = states_counter(&f->list[k]) || f->list[k].is_from_backup;
    if (!has_counters) return s;

    /* The children point into the list, so it must not grow. Its untouched pages use no memory. */
    struct family *families = families_of(f);
    s.list = xcalloc(f->n + 1, sizeof *s.list);
    for (size_t k = 0; k <= f->n; k++) {
        const struct file_znode *z = k < f->n ? &f->list[k] : NULL;
        if (z ? !is_imported(z, im) : znode_file_find(f, "/") != NULL) continue;

        int32_t counter = counter_in_file(f, z, &families[k]);
        if (counter == 0) continue;

        bool is_stated = z ? states_counter(z) : f->root_sequence > 0;
        families[k].sequence = &s.list[s.n];
        s.list[s.n++] =
            (struct sequence){.path = z ? z->path : "/", .znode = z, .counter = counter, .is_guessed = !is_stated};
    }

    s.children = xcalloc(f->n + 1, sizeof *s.children);
    for (size_t k = 0; k < f->n; k++) {
        bool has_parent = families[k].parent != NO_PARENT && is_imported(&f->list[k], im);
        struct sequence *q = has_parent ? families[families[k].parent].sequence : NULL;
        int64_t number = number_of(slice_str(f->list[k].path));
        if (q && number < q->counter && number >= q->next) q->next = (int32_t)number + 1;
        s.children[k].parent = q;
    }
    free(families);
    return s;
}

void sequences_free(struct sequences *s)
{
    for (size_t i = 0; i < s->n; i++) free(s->list[i].child);
    free(s->list);
    free(s->children);
    *s = (struct sequences){0};
}

static void note_lower(struct import *im, const struct sequence *q)
{
    if (im->lower.n++ == 0) im->lower.path = q->path;
}

/* --- as a client --- */

static struct present_znode read_root(struct zk *zk)
{
    struct zk_answer a = {0};
    zk_exists(zk, "/", NULL, zk_answer_take, &a);
    zk_await(zk, &a);
    struct present_znode root = present_znode_of(&a.reply);
    root.exists = true;
    zk_answer_free(&a);
    return root;
}

/* Returns true if the ACL in the file lets these identities create and delete a child. */
static bool lets_child_pass(const struct file_znode *z, const struct import_rules *rules, struct vector ids)
{
    struct slice raw = bytes_slice(&z->acl->raw);
    assert(raw.p); /* it has at least its count */
    struct vector acl = vector_trusted(raw);
    return rules->skip_acl ||
           (acl_allows(&rules->auth, acl, PERM_CREATE, ids) && acl_allows(&rules->auth, acl, PERM_DELETE, ids));
}

/* Marks the creations. A sequential child raises the counter above its own number, because an earlier multi can fail,
 * and another client can create children. The last child of a parent brings the counter of the file. */
static void plan_marks(struct sequences *s, const struct znode_file *f, const struct present_znode *present)
{
    size_t *marked = xcalloc(s->n + 1, sizeof *marked);
    for (size_t k = 0; k < f->n; k++) {
        struct sequence *q = s->children[k].parent;
        if (!q || (present && present[k].exists)) continue;

        int64_t number = number_of(slice_str(f->list[k].path));
        int64_t least = number < q->counter ? number + 1 : 0;
        if (++marked[q - s->list] == q->created) least = q->counter;

        /* A high number can precede other names, whose creations must not push the counter beyond that of the file. */
        bool can_be_exact = !q->present.is_unreadable && q->present.counter + (int64_t)q->created <= q->counter;
        if (can_be_exact && q->expected == q->counter) {
            s->children[k].mark = COUNTER_KEEP;
        } else {
            s->children[k].mark = (int32_t)least;
            if (++q->expected < least) q->expected = least;
        }
    }
    free(marked);
}

/* Plans one marked passing child for each parent whose counter is still too low. */
static void plan_passing_marks(struct sequences *s, const struct import_rules *rules)
{
    for (struct sequence *q = s->list; q < s->list + s->n; q++) {
        /* The leader protects a container that the file does not declare. */
        bool is_container = q->znode && q->znode->mode == MODE_CONTAINER;
        bool is_empty = q->present.children == 0 && !q->present.is_unreadable;
        if (q->expected >= q->counter || (is_container && is_empty)) continue;

        /* A child that cannot fail may share its multi with others. A TTL znode can expire at any time. */
        bool is_new = q->znode && !q->present.exists;
        q->is_optional = !is_new || q->znode->mode == MODE_TTL || !lets_child_pass(q->znode, rules, VECTOR_EMPTY);
        q->passing = 1;
        q->mark = q->counter;
        q->expected = q->counter;
    }
}

/* Plans a passing child for each number that is missing below an imported child. Returns an exit code, with *why if
 * there are too many. */
static int plan_passing_series(struct sequences *s, const struct import_rules *rules, char **why)
{
    const struct slice ids = bytes_slice(&rules->ids);
    assert(ids.p); /* it has at least its count */

    const struct sequence *worst = NULL;
    uint64_t missing = 0;
    for (struct sequence *q = s->list; q < s->list + s->n; q++) {
        q->expected += (int64_t)q->created;
        if (q->is_guessed || q->expected >= q->next) continue;

        bool is_new = q->znode && !q->present.exists;
        q->is_closed = is_new && !lets_child_pass(q->znode, rules, vector_trusted(ids));
        q->passing = (size_t)(q->next - q->expected);
        q->expected = q->next;
        missing += q->passing;
        if (!worst || q->passing > worst->passing) worst = q;
    }
    if (worst && missing > SEQUENCES_MISSING_MOST) {
        *why = xasprintf("the next sequence number below %s must be at least %" PRId32 ". The leader runs Apache "
                         "ZooKeeper, so the import would have to skip %" PRIu64 " numbers in total, one by one. The "
                         "limit is %d, so nothing was written. Import into an ensemble whose leader runs zkserver",
                         worst->path, worst->next, missing, SEQUENCES_MISSING_MOST);
        return EXIT_REFUSED;
    }

    /* A guess must not make an import fail, so it gets only the rest of the limit. */
    for (struct sequence *q = s->list; q < s->list + s->n; q++) {
        int64_t gap = q->next - q->expected;
        if (!q->is_guessed || gap <= 0 || missing + (uint64_t)gap > SEQUENCES_MISSING_MOST) continue;

        q->is_optional = true;
        q->passing = (size_t)gap;
        q->expected = q->next;
        missing += q->passing;
    }
    return 0;
}

int sequences_plan(struct sequences *s, struct zk *zk, const struct znode_file *f, const struct import *im,
                   const struct import_rules *rules, const struct present_znode *present, char **why)
{
    *s = sequences_of(f, im);
    if (s->n == 0) return 0;

    for (struct sequence *q = s->list; q < s->list + s->n; q++) {
        if (!q->path[1])
            q->present = read_root(zk);
        else if (present)
            q->present = present[q->znode - f->list];
        q->expected = q->present.counter;
    }
    for (size_t k = 0; k < f->n; k++)
        if (s->children[k].parent && !(present && present[k].exists)) s->children[k].parent->created++;

    /* --versions sets the counters after the last write, so it needs the marks only for a failure before that. */
    if (im->has_marks) plan_marks(s, f, present);
    if (im->versions) return 0;

    int exit = 0;
    if (im->has_marks)
        plan_passing_marks(s, rules);
    else
        exit = plan_passing_series(s, rules, why);

    for (struct sequence *q = s->list; q < s->list + s->n; q++)
        if (q->passing > 0)
            q->child = xasprintf("%s/import-%" PRIx64, q->path[1] ? q->path : "", (uint64_t)zk_session_id(zk));
    return exit;
}

int32_t sequences_mark(const struct sequences *s, size_t index)
{
    return s->children ? s->children[index].mark : COUNTER_UNMARKED;
}

struct zk_op sequence_create_op(const struct sequence *q)
{
    return (struct zk_op){
        .type = OP_CREATE, .path = q->child, .data = SLICE_NULL, .acl = ACL_WORLD_ALL, .counter = q->mark};
}

struct zk_op sequence_delete_op(const struct sequence *q)
{
    return (struct zk_op){.type = OP_DELETE, .path = q->child, .version = -1};
}

char *sequences_failure(const struct sequences *s, const char *path, int32_t err)
{
    const char *remedy =
        err == ZK_NO_AUTH ? "; the client must be allowed to create and delete a child, so use --auth" : "";
    for (const struct sequence *q = s->list; q && q < s->list + s->n; q++)
        if (q->child && strcmp(q->child, path) == 0)
            return xasprintf("cannot raise the next sequence number below %s to %" PRId64 ": %s%s", q->path,
                             q->expected, zk_error_text(err), remedy);
    return NULL;
}

struct verification {
    const struct sequence *of;
    struct import *im;
    size_t *pending;
};

static void on_verified(void *arg, const struct zk_reply *reply)
{
    const struct verification *v = arg;
    const struct sequence *q = v->of;
    const struct present_znode now = present_znode_of(reply);
    (*v->pending)--;

    /* If an ACL hides the counter, the results of the writes decide. After any other error, it counts as 0. */
    bool is_lower = now.is_unreadable ? q->is_rejected || q->expected < q->counter : now.counter < q->counter;
    if (is_lower && reply->err != ZK_NO_NODE) note_lower(v->im, q);
}

void sequences_verify(const struct sequences *s, struct zk *zk, struct import *im)
{
    struct verification *all = xcalloc(s->n + 1, sizeof *all);
    size_t pending = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct sequence *q = &s->list[i];
        if (q->present.counter + (int64_t)q->created >= q->counter) continue; /* plain creations reach it */

        all[i] = (struct verification){q, im, &pending};
        pending++;
        zk_exists(zk, q->path, NULL, on_verified, &all[i]);
        while (pending >= READS_AT_ONCE) zk_step(zk, -1);
    }
    while (pending > 0) zk_step(zk, -1);
    free(all);
}

/* --- after a failure --- */

/* The result of `exists` for a list of paths. Replies arrive in the order of the requests. */
struct inspection {
    struct present_znode *found;
    size_t sent, answered;
    int64_t until_ms;
    bool has_failed;
};

static void on_inspected(void *arg, const struct zk_reply *reply)
{
    struct inspection *i = arg;
    if (reply->err == ZK_OK || reply->err == ZK_NO_NODE)
        i->found[i->answered] = present_znode_of(reply);
    else if (reply->err != ZK_NO_AUTH)
        i->has_failed = true;
    i->answered++;
    i->until_ms = clock_ms() + SILENCE_MS;
}

/* Returns an entry for each path, which the caller frees. A path without a result counts as an unreadable znode. If the
 * servers fail to reply, *zk becomes NULL, and later calls send nothing. */
static struct present_znode *inspect(struct zk **zk, const char *const *paths, size_t n)
{
    struct inspection i = {.found = xcalloc(n + 1, sizeof *i.found), .until_ms = clock_ms() + SILENCE_MS};
    for (size_t k = 0; k < n; k++) i.found[k] = (struct present_znode){.exists = true, .is_unreadable = true};

    while (*zk && i.answered < n) {
        while (i.sent < n && i.sent - i.answered < READS_AT_ONCE)
            zk_exists(*zk, paths[i.sent++], NULL, on_inspected, &i);
        int64_t left = i.until_ms - clock_ms();
        if (left > 0) zk_step(*zk, (int)left);
        if (left > 0 && !i.has_failed) continue;

        zk_drop_callbacks(*zk, &i);
        *zk = NULL;
    }
    return i.found;
}

/* Returns false if the server does not confirm that it has applied all committed writes. */
static bool catch_up(struct zk *zk)
{
    struct zk_answer a = {0};
    zk_sync(zk, "/", zk_answer_take, &a);
    int32_t err = zk_await_within(zk, &a, SILENCE_MS);
    zk_answer_free(&a);
    return err == ZK_OK;
}

void sequences_put_low(struct bytes *b, const struct sequences *s, struct zk *zk, const struct znode_file *f)
{
    const char **paths = xcalloc(f->n + 1, sizeof *paths);
    size_t *places = xcalloc(s->n + 1, sizeof *places), n = 0;
    for (size_t i = 0; i < s->n; i++) {
        places[i] = n;
        if (s->list[i].next > 0) paths[n++] = s->list[i].path;
    }
    if (zk && n > 0 && !catch_up(zk)) zk = NULL;
    struct present_znode *parents = inspect(&zk, paths, n);

    /* A counter is too low if it has not passed the number of a child that exists. */
    size_t *owners = xcalloc(f->n + 1, sizeof *owners);
    n = 0;
    for (size_t k = 0; s->children && k < f->n; k++) {
        const struct sequence *q = s->children[k].parent;
        if (!q || q->next == 0) continue;

        const struct present_znode *parent = &parents[places[q - s->list]];
        int64_t number = number_of(slice_str(f->list[k].path));
        if (!parent->exists || number < parent->counter || number >= q->next) continue;
        owners[n] = (size_t)(q - s->list);
        paths[n++] = f->list[k].path;
    }
    struct present_znode *children = inspect(&zk, paths, n);

    struct bytes names = {0};
    bool *is_named = xcalloc(s->n + 1, sizeof *is_named), is_certain = true;
    for (size_t k = 0; k < n; k++) {
        if (!children[k].exists || is_named[owners[k]]) continue;
        is_named[owners[k]] = true;
        is_certain &= !children[k].is_unreadable && !parents[places[owners[k]]].is_unreadable;
        bytes_printf(&names, "%s%s", names.len ? ", " : "", s->list[owners[k]].path);
    }
    if (names.len)
        bytes_printf(b,
                     "; sequential creates can fail until `import --merge` of this file succeeds and repairs the next "
                     "sequence number, which %s too low below %s",
                     is_certain ? "is" : "may be", bytes_text(&names));

    bytes_free(&names);
    free(is_named);
    free(children);
    free(owners);
    free(parents);
    free(places);
    free(paths);
}

/* --- in a tree --- */

void sequences_raise_in(struct tree *t, const struct znode_file *f, struct import *im)
{
    struct sequences s = sequences_of(f, im);
    for (size_t i = 0; i < s.n; i++) {
        const struct sequence *q = &s.list[i];
        const struct znode *n = tree_find(t, slice_str(q->path));
        if (!n || znode_cversion(n) >= q->counter) continue;

        /* The servers delete an empty container as soon as its counter is above 0. */
        if (znode_owner(n) == OWNER_CONTAINER && znode_child_count(n) == 0)
            note_lower(im, q);
        else
            tree_set_versions(t, slice_str(q->path),
                              (struct znode_versions){n->version, znode_aversion(n), q->counter});
    }
    sequences_free(&s);
}
