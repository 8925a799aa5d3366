/* Replays the operations in zxid order. The model of each znode (expected.h) determines which replies are correct. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict_rules.h"

/* --- the result of a write --- */

/* A condition for the success of a write. */
struct precondition {
    int32_t err; /* the result if the condition is false */
    bool may_be_true, may_be_false;
    const struct line *of;          /* NULL for "/" */
    const char *if_true, *if_false; /* for the report */
};

enum { PRECONDITIONS_MOST = 3 };

/* A part of a write, and the states in which it is executed. */
struct attempt {
    size_t op;
    const struct history_part *part;
    const struct line *line;
    struct expected *znode, *parent; /* parent: NULL if the history lacks its create */
};

/* A test that writes a history file may have created the parents of its znodes beforehand. */
static bool has_recorded_parent(const struct lines *l, const struct line *line)
{
    if (!line->parent) return false;
    return l->h->has_all_fields ? history_covers(l->h, line->parent->path) : line->parent->creates > 0;
}

static struct precondition must_exist(const struct line *line, const struct expected *e)
{
    return (struct precondition){ZK_NO_NODE, e->may_exist, e->may_be_absent, line, "exists", "does not exist"};
}

static struct precondition must_equal(int32_t err, const struct line *line, struct range field, int64_t value,
                                      const char *if_true, const char *if_false)
{
    return (struct precondition){err, range_contains(field, value), !range_is(field, value), line, if_true, if_false};
}

/* Lists the conditions in the order in which ZooKeeper tests them, and returns their number. Source:
 * PrepRequestProcessor.java. */
static size_t list_preconditions(const struct lines *l, const struct attempt *a, struct precondition *list)
{
    const struct expected *e = a->znode;
    size_t n = 0;
    if (a->part->type == OP_CREATE) {
        struct expected unknown = expected_any();
        unknown.may_be_absent = true;
        const struct expected *parent = a->parent ? a->parent : &unknown;

        list[n++] = must_exist(a->line->parent, parent);
        list[n++] =
            (struct precondition){ZK_NODE_EXISTS, e->may_be_absent, e->may_exist, a->line, "does not exist", "exists"};
        list[n++] = must_equal(ZK_NO_CHILDREN_FOR_EPHEMERALS, a->line->parent, parent->fields[STAT_OWNER], 0,
                               "is not ephemeral", "is ephemeral");
        return n;
    }

    list[n++] = must_exist(a->line, e);
    struct range version = l->h->has_all_fields ? e->fields[STAT_VERSION] : RANGE_ANY;
    if (a->part->version != -1 || !l->h->has_all_fields)
        list[n++] = must_equal(ZK_BAD_VERSION, a->line, version, a->part->version, "has the expected version",
                               "does not have the expected version");
    if (a->part->type == OP_DELETE)
        list[n++] = must_equal(ZK_NOT_EMPTY, a->line, e->fields[STAT_CHILDREN], 0, "has no children", "has children");
    return n;
}

/* Returns the rule that a reply violates if it contradicts a condition whose value is certain. */
static enum rule precondition_rule(const struct lines *l, const struct attempt *a, const struct precondition *c)
{
    if (c->err == ZK_BAD_VERSION) return RULE_EXPECTED_VERSION;
    if (c->err != ZK_NO_NODE && c->err != ZK_NODE_EXISTS) return RULE_ERRORS;

    bool exists = c->may_be_true == (c->err == ZK_NO_NODE);
    if (c->of->presence == (exists ? PRESENT : DELETED_WITH_SESSION)) return line_presence_rule(l, c->of);

    bool finds_itself = c->err == ZK_NODE_EXISTS && c->of->presence == NEVER_CREATED;
    return !exists && (finds_itself || a->part->type == OP_DELETE) ? RULE_DONE_ONCE : RULE_ERRORS;
}

/* Checks that the part can have this result. Returns false after a violation. */
static bool judge_result(struct lines *l, const struct attempt *a, int32_t err)
{
    struct precondition list[PRECONDITIONS_MOST];
    size_t n = list_preconditions(l, a, list);
    const char *request = opcode_name(a->part->type), *result = err ? zk_error_name(err) : "no error";

    for (const struct precondition *c = list; c < list + n; c++) {
        bool is_true = c->err != err;
        if (c->of && c->may_be_true != c->may_be_false) {
            enum rule rule = precondition_rule(l, a, c);
            if (verdict_fails(l->v, rule, is_true == c->may_be_true)) {
                line_violates(l, c->of, rule, a->op, "%s, but a %s%s returned %s", is_true ? c->if_false : c->if_true,
                              request, c->of == a->line ? "" : " of a child", result);
                return false;
            }
        }
        if (!is_true) return true;
    }

    if (err) line_violates(l, a->line, RULE_ERRORS, a->op, "cannot cause %s in this %s", result, request);
    return !err;
}

/* --- writes --- */

/* Returns the line of a path, after it has moved the line and its parent to the zxid. */
static struct line *line_as_of(struct lines *l, const char *path, int64_t zxid)
{
    struct line *line = lines_at(l, path);
    line_advance(l, line, zxid);
    if (line->parent) line_advance(l, line->parent, zxid);
    return line;
}

/* The number of a sequential znode is the number of children that were created under its parent before. */
static void judge_number(struct lines *l, struct line *line, size_t op)
{
    int64_t number = strtoll(line->path + strlen(line->path) - SEQUENCE_DIGITS, NULL, 10);
    struct range *twice = &line->parent->znode.fields[STAT_SEQUENCE];
    bool is_low = 2 * number < twice->least;
    bool is_high = 2 * number > twice->most && l->h->has_all_fields && has_recorded_parent(l, line);

    if (verdict_fails(l->v, RULE_SEQUENTIAL_NUMBERS, !is_low && !is_high))
        line_violates(l, line, RULE_SEQUENTIAL_NUMBERS, op, "has a wrong sequential number, expected at %s %" PRId64,
                      is_low ? "least" : "most", (is_low ? twice->least : twice->most) / 2);
    *twice = range_of(2 * number);
}

static void replay_applied(struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    for (const struct history_part *p = o->parts; p < o->parts + o->n_parts; p++) {
        struct line *line = line_as_of(l, lines_target(l, p), l->exact[op] - 1);
        struct expected *parent = has_recorded_parent(l, line) ? &line->parent->znode : NULL;
        bool is_correct = judge_result(l, &(struct attempt){op, p, line, &line->znode, parent}, ZK_OK);
        if (!is_correct && p->type == OP_CHECK) continue; /* it has changed nothing */

        line_adopt(l, line, p->type != OP_CREATE, op);
        if (parent) line_adopt(l, line->parent, true, op);
        if (line->parent && part_is_sequential(p)) judge_number(l, line, op);

        /* The Stat in the reply shows the znode immediately after this part. */
        line_write(l, line, op, p);
        if (p->has_stat) line_observe_stat(l, line, &p->stat, NULL, op);
    }
}

/* Copies of the models, to which a rejected multi applies its first parts. */
struct drafts {
    struct draft {
        const struct line *line;
        struct expected znode;
    } *at;
    size_t n;
};

static struct expected *draft_of(struct drafts *d, const struct line *line)
{
    for (size_t i = 0; i < d->n; i++)
        if (d->at[i].line == line) return &d->at[i].znode;
    d->at[d->n] = (struct draft){line, line->znode};
    return &d->at[d->n++].znode;
}

/* Checks that the rejected part had to fail, and that the parts before it had to succeed. */
static void replay_rejected(struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    struct drafts drafts = {xcalloc(2 * o->n_parts, sizeof *drafts.at), 0};
    for (const struct history_part *p = o->parts; p < o->parts + o->n_parts; p++) {
        struct line *line = line_as_of(l, p->path, l->exact[op] - 1);
        struct expected *parent = line->parent ? draft_of(&drafts, line->parent) : NULL;

        /* The reply lacks the sequential number, so the parent must determine it. */
        if (part_is_sequential(p)) {
            struct range twice = parent && has_recorded_parent(l, line) ? parent->fields[STAT_SEQUENCE] : RANGE_ANY;
            if (twice.least != twice.most) break;
            char *path = xasprintf("%s%0*" PRId64, p->path, SEQUENCE_DIGITS, twice.least / 2);
            line = line_as_of(l, path, l->exact[op] - 1);
            free(path);
        }

        line->has_rejected_value |= p->value != NULL;
        int32_t err = o->multi ? p->err : o->err;
        struct attempt a = {op, p, line, draft_of(&drafts, line), has_recorded_parent(l, line) ? parent : NULL};
        if (!judge_result(l, &a, err) || err != ZK_OK) break;
        part_apply(l, op, p, a.znode, parent);
    }
    free(drafts.at);
}

/* Returns a model that includes each state of the line since the zxid. */
static struct expected states_since(const struct line *line, int64_t zxid)
{
    struct expected e = expected_any();
    e.may_exist = line->znode.may_exist || line->present_until >= zxid;
    e.may_be_absent = line->znode.may_be_absent || line->absent_until >= zxid;
    return e;
}

/* Checks a single write that was answered, at the last zxid that it can have. */
static void replay_undated(struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    const struct history_part *p = o->parts;
    struct span span = lines_span(l, op);
    struct line *line = line_as_of(l, p->path, span.until);

    struct expected znode = states_since(line, span.after), parent;
    struct attempt a = {op, p, line, &znode, has_recorded_parent(l, line) ? &parent : NULL};
    if (a.parent) parent = states_since(line->parent, span.after);
    if (part_is_sequential(p)) znode.may_exist = znode.may_be_absent = true;
    judge_result(l, &a, o->err);

    line->has_rejected_value |= o->outcome == HISTORY_FAILED && p->value;
    if (o->outcome == HISTORY_OK && p->type == OP_DELETE) line_delete_undated(l, line, op);
}

/* --- reads --- */

static void judge_children(struct lines *l, struct line *parent, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    const struct history_part *p = o->parts;
    if ((size_t)p->stat.num_children != p->n_names)
        line_violates(l, parent, RULE_STAT, op, "has numChildren %d, but the same reply lists %zu",
                      p->stat.num_children, p->n_names);

    for (size_t i = 0; i < p->n_names; i++) {
        char *path = xasprintf("%s/%s", p->path, p->names[i]);
        struct line *child = line_as_of(l, path, o->zxid);
        if (child->stamp == op + 1) line_violates(l, child, RULE_READ_AT_ZXID, op, "is listed twice");
        child->stamp = op + 1;
        line_observe(l, child, true, op);
        free(path);
    }

    /* The other children leave the list, so that later replies do not visit them again. */
    for (struct line **at = &parent->children; *at;) {
        struct line *child = *at;
        if (child->stamp == op + 1) {
            at = &child->sibling;
            continue;
        }
        line_advance(l, child, o->zxid);
        line_observe(l, child, false, op);
        child->is_linked = false;
        *at = child->sibling;
    }
}

/* Returns the zxid at which a read is replayed. A znode has not changed between the highest zxid in its Stat and the
 * reply, so the Stat must be correct at the lowest zxid that the reply can have. An absence can lie anywhere up to the
 * highest one. */
static int64_t read_zxid(const struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    if (o->zxid > 0) return o->zxid;
    return o->outcome == HISTORY_OK ? l->least[op] : lines_ceiling(l, o->ended);
}

static void replay_read(struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    const struct history_part *p = o->parts;
    struct line *line = line_as_of(l, p->path, read_zxid(l, op));
    if (o->zxid > 0 || o->outcome == HISTORY_OK)
        line_observe(l, line, o->outcome == HISTORY_OK, op);
    else
        line_observe_absence_since(l, line, l->least[op], op);
    if (o->outcome != HISTORY_OK) {
        l->v->reads++;
        return;
    }

    const char *value = p->value ? p->value : "";
    if (p->has_stat) line_observe_stat(l, line, &p->stat, p->type == OP_GET_DATA ? value : NULL, op);
    if (p->type == OP_GET_CHILDREN2) judge_children(l, line, op);
}

/* --- trees at the end --- */

/* An undated write fits into many gaps, so only the totals show that it would have had to happen twice. */
static void judge_totals(struct lines *l, const struct line *line, bool exists)
{
    size_t numbered = line->prefix ? line->prefix->undated_numbers.afters.n : 0;
    if (line->sure_creates > line->deletes + exists)
        line_violates(l, line, RULE_NOTHING_LOST, NO_OP, "was created more often than it was deleted");
    if (line->sure_deletes > line->creates + numbered)
        line_violates(l, line, RULE_DONE_ONCE, NO_OP, "was deleted more often than it was created");
}

static void judge_tree(struct lines *l, const struct history_tree *t, size_t stamp)
{
    for (size_t i = 0; i < t->n; i++) {
        const struct history_znode *z = &t->znodes[i];
        if (!history_covers(l->h, z->path)) continue;
        struct line *line = line_as_of(l, z->path, INT64_MAX);
        line->stamp = stamp;
        line_observe(l, line, true, NO_OP);
        line_observe_stat(l, line, &z->stat, z->value ? z->value : "", NO_OP);
    }

    for (size_t i = 0; i < l->n; i++) {
        struct line *line = l->all[i];
        if (!history_covers(l->h, line->path)) continue;
        if (line->stamp != stamp) line_observe(l, line, false, NO_OP);
        if (t == l->h->trees) judge_totals(l, line, line->stamp == stamp);
    }
}

/* --- the order --- */

/* Steps with the same zxid run in this order. */
enum replay_kind { REPLAY_APPLIED, REPLAY_REJECTED, REPLAY_UNDATED, REPLAY_READ, REPLAY_NONE };

struct replay_step {
    int64_t zxid;
    enum replay_kind kind;
    size_t op;
};

static struct replay_step step_of(const struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    bool is_ok = o->outcome == HISTORY_OK;
    if (lines_is_dated(l, op))
        return (struct replay_step){l->exact[op], o->outcome == HISTORY_FAILED ? REPLAY_REJECTED : REPLAY_APPLIED, op};
    if (history_is_write(o) && !o->multi && (is_ok || error_is_of_znode(o->err)))
        return (struct replay_step){lines_span(l, op).until, REPLAY_UNDATED, op};

    int32_t type = o->parts[0].type;
    bool reads = type == OP_GET_DATA || type == OP_EXISTS || type == OP_GET_CHILDREN || type == OP_GET_CHILDREN2;
    bool has_place = o->zxid > 0 || (reads && !l->h->has_all_fields && history_covers(l->h, o->parts[0].path));
    bool shows_znode = reads && has_place && (is_ok || o->err == ZK_NO_NODE);
    return (struct replay_step){read_zxid(l, op), shows_znode ? REPLAY_READ : REPLAY_NONE, op};
}

static int in_replay_order(const void *a, const void *b)
{
    const struct replay_step *x = a, *y = b;
    if (x->zxid != y->zxid) return x->zxid > y->zxid ? 1 : -1;
    if (x->kind != y->kind) return x->kind > y->kind ? 1 : -1;
    return (x->op > y->op) - (x->op < y->op);
}

void judge_replay(struct lines *l)
{
    const struct client_history *h = l->h;
    struct replay_step *steps = xcalloc(h->n_ops + 1, sizeof *steps);
    for (size_t i = 0; i < h->n_ops; i++) steps[i] = step_of(l, i);
    qsort(steps, h->n_ops, sizeof *steps, in_replay_order);

    for (const struct replay_step *s = steps; s < steps + h->n_ops; s++) {
        switch (s->kind) {
        case REPLAY_APPLIED: replay_applied(l, s->op); break;
        case REPLAY_REJECTED: replay_rejected(l, s->op); break;
        case REPLAY_UNDATED: replay_undated(l, s->op); break;
        case REPLAY_READ: replay_read(l, s->op); break;
        case REPLAY_NONE: break;
        }
    }
    free(steps);

    for (size_t i = 0; i < l->n; i++) line_advance(l, l->all[i], INT64_MAX);
    for (size_t i = 0; i < h->n_trees; i++) judge_tree(l, &h->trees[i], h->n_ops + 1 + i);
}
