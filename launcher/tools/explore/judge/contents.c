/* Reads and compares the persistent znodes of runs. */
#include "launcher/tools/explore/judge/contents.h"

#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "control/request_trace.h"
#include "wire/proto.h"

/* --- reading --- */

static bool is_own(struct slice path)
{
    return path.len <= 1 /* the root */ || path_is_within(path, SLICE_OF("/zookeeper"));
}

/* A server deletes an empty container at some time, so containers say nothing about the command. */
static bool is_lasting(const struct znode *n)
{
    return !owner_is_session(znode_owner(n)) && znode_owner(n) != OWNER_CONTAINER;
}

static bool is_time(struct slice data, int64_t written_ms)
{
    enum { DIGITS_MOST = 13, NEAR_MS = 10 * 60 * 1000 };
    int64_t number = 0;
    if (data.len <= 0 || data.len > DIGITS_MOST || written_ms <= 2 * NEAR_MS) return false;
    for (int32_t i = 0; i < data.len; i++) {
        if (data.p[i] < '0' || data.p[i] > '9') return false;
        number = 10 * number + (data.p[i] - '0');
    }
    return llabs(number - written_ms) < NEAR_MS || llabs(number * 1000 - written_ms) < NEAR_MS;
}

struct tree_reading {
    struct contents *contents;
    const struct tree *tree;
    size_t test;
};

static void take_znode(void *arg, const struct znode *n)
{
    const struct tree_reading *reading = arg;
    struct contents *c = reading->contents;
    struct bytes path = {0};
    znode_path(n, &path);
    if (is_lasting(n) && !is_own(bytes_slice(&path))) {
        struct slice data = znode_data(n);
        c->list = xrealloc(c->list, (c->n + 1) * sizeof *c->list);
        struct content *made = &c->list[c->n++];
        *made = (struct content){reading->test, xstrdup(bytes_text(&path)), .is_null = slice_is_null(data)};
        struct zk_stat stat;
        znode_stat(n, &stat);
        struct slice acl = znode_acl(reading->tree, n).raw;
        made->acl = hash_bytes(1, acl.p, (size_t)acl.len);
        made->is_time = is_time(data, stat.mtime);
        if (data.len > 0) bytes_put(&made->data, data.p, (size_t)data.len);
    }
    bytes_free(&path);
}

static int compare_data(const struct content *x, const struct content *y)
{
    size_t least = x->data.len < y->data.len ? x->data.len : y->data.len;
    int order = least > 0 ? memcmp(x->data.data, y->data.data, least) : 0;
    return order ? order : (x->data.len > y->data.len) - (x->data.len < y->data.len);
}

static int compare_znodes(const struct content *x, const struct content *y)
{
    int order = compare_data(x, y);
    return order ? order : (x->acl > y->acl) - (x->acl < y->acl);
}

static int compare_place(const struct content *x, size_t test, const char *pattern)
{
    return x->test != test ? (x->test > test) - (x->test < test) : strcmp(x->pattern, pattern);
}

static int by_pattern(const void *a, const void *b)
{
    const struct content *x = a, *y = b;
    int order = compare_place(x, y->test, y->pattern);
    return order ? order : compare_znodes(x, y);
}

void contents_rename(struct contents *c, struct slice aliases)
{
    for (size_t i = 0; i < c->n; i++) {
        struct bytes pattern = {0};
        path_pattern_put(&pattern, slice_str(c->list[i].path), aliases);
        free(c->list[i].pattern);
        c->list[i].pattern = bytes_text(&pattern);
    }
    if (c->n > 0) qsort(c->list, c->n, sizeof *c->list, by_pattern);
}

void contents_add(struct contents *c, const struct tree *t, size_t test)
{
    tree_each(t, take_znode, &(struct tree_reading){c, t, test});
}

struct contents contents_of_test(const struct contents *c, size_t test)
{
    struct contents part = {0};
    for (size_t i = 0; i < c->n; i++)
        if (c->list[i].test == test && part.n++ == 0) part.list = &c->list[i];
    return part;
}

void contents_free(struct contents *c)
{
    for (size_t i = 0; i < c->n; i++) {
        free(c->list[i].path);
        free(c->list[i].pattern);
        bytes_free(&c->list[i].data);
    }
    free(c->list);
    *c = (struct contents){0};
}

/* --- comparing --- */

/* The znodes with one pattern. */
struct group {
    const struct content *first; /* NULL if there are none */
    size_t n;
};

static struct group group_of(const struct contents *c, size_t test, const char *pattern)
{
    size_t low = 0, high = c->n;
    if (high == 0) return (struct group){0};
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_place(&c->list[middle], test, pattern) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    struct group g = {.first = &c->list[low]};
    while (low + g.n < c->n && compare_place(&c->list[low + g.n], test, pattern) == 0) g.n++;
    return g.n > 0 ? g : (struct group){0};
}

static bool is_same(struct group a, struct group b)
{
    if (a.n != b.n) return false;
    for (size_t i = 0; i < a.n; i++)
        if (compare_znodes(&a.first[i], &b.first[i]) != 0) return false;
    return true;
}

static struct difference difference_of(const char *pattern, struct group run, struct group usual)
{
    struct difference d = {DIFFERS_IN_DATA, pattern, run.n, usual.n, run.first, usual.first};
    if (run.n != usual.n)
        d.kind = run.n > 1 || usual.n > 1 ? DIFFERS_IN_NUMBER : run.n == 0 ? DIFFERS_AS_MISSING : DIFFERS_AS_EXTRA;
    for (; d.kind == DIFFERS_IN_DATA && compare_znodes(d.run, d.usual) == 0; d.run++) d.usual++;
    if (d.kind == DIFFERS_IN_DATA && compare_data(d.run, d.usual) == 0) d.kind = DIFFERS_IN_ACL;
    return d;
}

bool contents_differ(const struct contents *a, const struct contents *b, const char *pattern)
{
    return !is_same(group_of(a, 0, pattern), group_of(b, 0, pattern));
}

bool contents_have_empty(const struct contents *c, size_t test, const char *pattern)
{
    struct group g = group_of(c, test, pattern);
    return g.n == 1 && g.first->data.len == 0;
}

bool contents_are_steady(const struct comparison *c, const char *pattern)
{
    for (size_t u = 1; u < c->n_usual; u++)
        if (!is_same(group_of(&c->usual[0], c->test, pattern), group_of(&c->usual[u], c->test, pattern))) return false;
    return true;
}

/* Compares all znodes whose pattern is in `of`. Patterns of the run are skipped in other contents, as they were
 * compared. */
static void compare_patterns(struct differences *found, const struct contents *of, const struct comparison *c)
{
    for (size_t i = 0; i < of->n; i++) {
        const char *pattern = of->list[i].pattern;
        if (group_of(of, c->test, pattern).first != &of->list[i]) continue;
        struct group now = group_of(c->run, c->test, pattern), before = group_of(&c->usual[0], c->test, pattern);
        if (is_same(now, before) || !contents_are_steady(c, pattern) || (of != c->run && now.n > 0)) continue;
        if (c->skips && c->skips(c->arg, pattern)) continue;
        struct difference d = difference_of(pattern, now, before);
        if (d.kind == DIFFERS_IN_DATA && (d.run->is_time || d.usual->is_time))
            found->time = pattern;
        else if (found->n++ < DIFFERENCES_KEPT)
            found->first[found->n - 1] = d;
    }
}

struct differences contents_compare(const struct comparison *c)
{
    struct differences found = {0};
    compare_patterns(&found, c->run, c);
    compare_patterns(&found, &c->usual[0], c);
    return found;
}

bool contents_mix(const struct comparison *c, const struct contents *twice)
{
    bool as_once = false, as_twice = false;
    for (size_t i = 0; i < twice->n; i++) {
        const char *pattern = twice->list[i].pattern;
        if (group_of(twice, 0, pattern).first != &twice->list[i]) continue;
        if (!contents_are_steady(c, pattern) || !contents_differ(&c->usual[0], twice, pattern)) continue;
        bool is_once = !contents_differ(c->run, &c->usual[0], pattern),
             is_twice = !contents_differ(c->run, twice, pattern);
        if (!is_once && !is_twice) return false;
        as_once |= is_once;
        as_twice |= is_twice;
    }
    return as_once && as_twice;
}
