/* Checks a history against all rules, and prints the violations. */
#include "launcher/tools/torture/verdict/verdict.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict_rules.h"

const char *rule_name(enum rule rule)
{
#define X(rule, name) name,
    static const char *const names[] = {CONSISTENCY_RULES(X)};
#undef X
    return names[rule];
}

void verdict_give(struct verdict *v, const struct client_history *h)
{
    struct lines *l = lines_new(h, v);
    judge_sessions(v, h, l);
    judge_writes(v, h, l);
    judge_replay(l);
    judge_watches(l);
    verdict_trees(v, h);
    judge_times(l);
    lines_free(l);
}

void verdict_free(struct verdict *v)
{
    for (size_t i = 0; i < v->kept; i++) free(v->list[i].text);
    free(v->list);
    *v = (struct verdict){0};
}

bool verdict_fails(struct verdict *v, enum rule rule, bool is_satisfied)
{
    v->occasions[rule]++;
    return !is_satisfied;
}

void verdict_add(struct verdict *v, enum rule rule, const size_t *ops, const char *format, ...)
{
    v->count++;
    v->violations[rule]++;
    if (v->occasions[rule] < v->violations[rule]) v->occasions[rule] = v->violations[rule];
    if (v->kept >= VIOLATIONS_KEPT && v->violations[rule] > 1) return;
    if (!v->list) v->list = xcalloc(VIOLATIONS_KEPT + RULE_COUNT, sizeof *v->list);
    struct violation *one = &v->list[v->kept++];
    char text[400];
    va_list ap;
    va_start(ap, format);
    vsnprintf(text, sizeof text, format, ap);
    va_end(ap);
    *one = (struct violation){.rule = rule, .text = xstrdup(text)};
    while (one->n_ops < PROOFS_MOST && ops[one->n_ops] != SIZE_MAX) {
        one->ops[one->n_ops] = ops[one->n_ops];
        one->n_ops++;
    }
}

/* If text begins with a path, appends the znode at this path from each tree. */
static void put_tree_lines(struct bytes *b, const struct client_history *h, const char *text)
{
    if (*text != '/') return;
    size_t len = strcspn(text, " :");
    for (size_t i = 0; i < h->n_trees; i++) {
        for (size_t k = 0; k < h->trees[i].n; k++) {
            const struct history_znode *z = &h->trees[i].znodes[k];
            if (strlen(z->path) == len && strncmp(z->path, text, len) == 0) history_znode_put(b, &h->trees[i], z);
        }
    }
}

void verdict_put(struct bytes *b, const struct verdict *v, const struct client_history *h)
{
    for (size_t i = 0; i < v->kept; i++) {
        const struct violation *one = &v->list[i];
        bytes_printf(b, "VIOLATED: %s: %s\n", rule_name(one->rule), one->text);
        for (size_t k = 0; k < one->n_ops; k++) history_op_put(b, h, one->ops[k]);
        put_tree_lines(b, h, one->text);
    }
    if (v->count > v->kept) bytes_printf(b, "and %zu more\n", v->count - v->kept);
}

/* --- trees --- */

static bool stat_equal(const struct zk_stat *a, const struct zk_stat *b)
{
    return a->czxid == b->czxid && a->mzxid == b->mzxid && a->ctime == b->ctime && a->mtime == b->mtime &&
           a->version == b->version && a->cversion == b->cversion && a->aversion == b->aversion &&
           a->ephemeral_owner == b->ephemeral_owner && a->data_length == b->data_length &&
           a->num_children == b->num_children && a->pzxid == b->pzxid;
}

static void compare_trees(struct verdict *v, const struct history_tree *a, const struct history_tree *b)
{
    static const size_t none[] = {SIZE_MAX};
    enum rule rule = RULE_SAME_TREE;
    for (size_t i = 0, k = 0; i < a->n || k < b->n;) {
        const struct history_znode *x = i < a->n ? &a->znodes[i] : NULL, *y = k < b->n ? &b->znodes[k] : NULL;
        int order = !x ? 1 : !y ? -1 : strcmp(x->path, y->path);
        if (order < 0) verdict_add(v, rule, none, "%s exists on zoo%d but not on zoo%d", x->path, a->member, b->member);
        if (order > 0) verdict_add(v, rule, none, "%s exists on zoo%d but not on zoo%d", y->path, b->member, a->member);
        bool alike = order || (stat_equal(&x->stat, &y->stat) && !x->value == !y->value &&
                               (!x->value || strcmp(x->value, y->value) == 0));
        if (!alike) verdict_add(v, rule, none, "%s differs between zoo%d and zoo%d", x->path, a->member, b->member);
        v->occasions[rule]++;
        i += order <= 0;
        k += order >= 0;
    }
}

void verdict_trees(struct verdict *v, const struct client_history *h)
{
    static const size_t none[] = {SIZE_MAX};
    for (size_t i = 0; i < h->n_trees; i++) {
        const struct history_tree *t = &h->trees[i];
        if (i > 0) compare_trees(v, &h->trees[0], t);
        for (size_t k = 0; k < t->n; k++) {
            int64_t id = t->znodes[k].stat.ephemeral_owner;
            const struct history_session *s = history_session_find(h, id);
            if (s && s->end != HISTORY_LIVES)
                verdict_add(v, RULE_EPHEMERALS, none,
                            "%s exists on zoo%d, but its owner, session 0x%" PRIx64 ", has ended", t->znodes[k].path,
                            t->member, (uint64_t)id);
        }
    }
}
