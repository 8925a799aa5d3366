/* Sorts the points of a plan, divides them among shards, and combines them in runs. */
#include "launcher/tools/explore/plan/plan.h"

#include <assert.h>
#include <fnmatch.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "wire/proto.h"

enum {
    COMBINED_LEAST = 4,    /* fewer points save too little to risk a run that must be split */
    LOST_REPLIES_SHARE = 3 /* most defects appear after a lost reply, so this fault gets several runs in each round */
};

/* --- the points --- */

bool plan_wants(const struct plan_filter *filter, const struct logged *r)
{
    if (!filter->requests || fnmatch(filter->requests, r->name, 0) == 0) return true;
    for (const struct logged_place *p = r->places; p && p < r->places + r->n_places; p++) {
        char *name = xasprintf("%s %s", request_op_word(r->is_event ? OP_MULTI : p->op), p->pattern);
        bool matches =
            fnmatch(filter->requests, p->pattern, 0) == 0 || (!r->is_event && fnmatch(filter->requests, name, 0) == 0);
        free(name);
        if (matches) return true;
    }
    return false;
}

/* Creates and events find most. After a read without a watch, the server has the same state as before it. */
static int preference_of(const struct logged *r)
{
    for (size_t i = 0; i < r->n_places; i++)
        if (r->is_event || (r->places[i].op == OP_CREATE && logged_succeeded(r))) return 0;
    return r->writes || logged_watches(r, false) ? 1 : 2;
}

/* A loop over the children of a znode has its own handling of errors, although it reads the same paths as other code.
 */
static bool begins_loop(const struct request_log *l, const struct logged *r)
{
    const struct logged *before = r > l->list ? r - 1 : NULL;
    return r->op == OP_GET_DATA && before && before->session == r->session && before->op == OP_GET_CHILDREN;
}

void plan_add(struct plan *p, const struct point *point, const struct request_log *l, const struct logged *r)
{
    assert(p->n == p->n_all);
    struct planned made = {.point = point_copy(point), .position = p->n};
    if (r) {
        made.is_of_test = r->session > 0 && l->sessions[r->session - 1].client == CLIENT_TEST;
        made.preference = preference_of(r);
        made.error = logged_error(r);
        uint64_t result = (uint64_t)(uint32_t)made.error << 2 | logged_watches(r, false) << 1 | made.is_of_test;
        made.kind = hash_without_numbers(result << 8 | point->fault, slice_str(point->name));
        if (point->fault == POINT_REQUEST_LOST && begins_loop(l, r)) made.kind = hash_u64(made.kind);
        if (point->until) made.kind = hash_without_numbers(made.kind, slice_str(point->until));
    }
    if ((p->n & (p->n - 1)) == 0) p->list = xrealloc(p->list, (p->n ? 2 * p->n : 1) * sizeof *p->list);
    p->list[p->n] = made;
    p->n_all = ++p->n;
}

void plan_remove(struct plan *p, fault_set faults)
{
    assert(p->n == p->n_all);
    p->n = 0;
    for (size_t i = 0; i < p->n_all; i++) {
        if (faults >> p->list[i].point.fault & 1)
            point_free(&p->list[i].point);
        else
            p->list[p->n++] = p->list[i];
    }
    p->n_all = p->n;
}

fault_set plan_fault_set(const struct plan *p)
{
    fault_set set = 0;
    for (size_t i = 0; i < p->n; i++) set |= (fault_set)1 << p->list[i].point.fault;
    return set;
}

/* --- kinds and shards --- */

static void mark_repeats(struct plan *p)
{
    static char seen;
    struct map kinds = {0};
    for (size_t i = 0; i < p->n; i++) p->list[i].is_repeat = map_put(&kinds, p->list[i].kind, &seen) != NULL;
    map_free(&kinds);
}

/* The shard depends only on the point itself, because the plans of two machines can differ in other points. With
 * --quick it depends on the kind, whose first point can differ. */
static bool is_in_shard(const struct planned *x, const struct plan_filter *filter)
{
    if (filter->shards == 0) return true;
    char *name = point_text(&x->point);
    uint64_t hash = filter->quick ? hash_u64(x->kind) : hash_bytes(1, name, strlen(name));
    free(name);
    return hash % (uint64_t)filter->shards == (uint64_t)filter->shard - 1;
}

/* Moves the points that are left out to the end of the list. */
static void select_points(struct plan *p, const struct plan_filter *filter, struct gaps *gaps)
{
    p->n = 0;
    for (size_t i = 0; i < p->n_all; i++) {
        struct planned x = p->list[i];
        enum gap gap = filter->quick && x.is_repeat ? GAP_SAME_KIND
                       : is_in_shard(&x, filter)    ? GAP_NONE
                                                    : GAP_OTHER_SHARD;
        if (gap != GAP_NONE) {
            gaps_add(gaps, gap, gap == GAP_SAME_KIND ? x.point.name : fault_name(x.point.fault));
            continue;
        }
        p->list[i] = p->list[p->n];
        p->list[p->n++] = x;
    }
}

/* --- the order --- */

#define COMPARE(field)                                                                                                 \
    if (x->field != y->field) return x->field < y->field ? -1 : 1

/* A client repeats the request that a fault has hit, which changes the numbers of later requests with that name. So a
 * run combines only first requests. */
static bool can_combine(const struct planned *x)
{
    return fault_has(x->point.fault, POINT_COMBINES) && x->point.nth == 1;
}

static int by_fault(const void *a, const void *b)
{
    const struct planned *x = a, *y = b;
    COMPARE(is_repeat);
    COMPARE(point.fault);
    COMPARE(is_of_test);
    if (can_combine(x) != can_combine(y)) return can_combine(x) ? -1 : 1;
    COMPARE(preference);
    COMPARE(position);
    return 0;
}

static int by_round(const void *a, const void *b)
{
    const struct planned *x = a, *y = b;
    COMPARE(is_repeat);
    COMPARE(round);
    COMPARE(position);
    return 0;
}

static bool is_same_part(const struct planned *x, const struct planned *y)
{
    return x->is_repeat == y->is_repeat && x->point.fault == y->point.fault;
}

/* Returns the number of points that share a run with the first one. */
static size_t run_size(const struct planned *first, const struct planned *end, const struct plan_filter *filter)
{
    size_t n = 0, size = 0;
    for (const struct planned *x = first; filter->combines && x < end && n < COMBINED_MOST; x++, n++) {
        size += strlen(x->point.name) + 1;
        if (!can_combine(x) || !is_same_part(first, x) || x->is_of_test != first->is_of_test) break;
        if (size > COMBINED_SIZE_MOST) break;
    }
    return n >= COMBINED_LEAST ? n : 1;
}

static void assign_runs(struct plan *p, const struct plan_filter *filter)
{
    for (size_t at = 0, runs = 0; at < p->n; runs++) {
        struct planned *first = &p->list[at];
        if (at > 0 && !is_same_part(first - 1, first)) runs = 0;
        size_t round = runs / (fault_effect(first->point.fault) == LOSES_REPLY ? LOST_REPLIES_SHARE : 1);
        round = filter->has_first_pass && first->point.fault == POINT_REQUEST_LOST ? 0 : round + 1;
        if (filter->has_last_pass && !fault_has(first->point.fault, POINT_DISCONNECTS)) round += p->n;
        for (size_t i = 0, n = run_size(first, p->list + p->n, filter); i < n; i++) {
            first[i].joins = i > 0;
            first[i].round = round;
            first[i].position = at++;
        }
    }
}

void plan_arrange(struct plan *p, const struct plan_filter *filter, struct gaps *gaps)
{
    assert(filter->shards == 0 || (filter->shard >= 1 && filter->shard <= filter->shards));
    mark_repeats(p);
    select_points(p, filter, gaps);
    if (p->n == 0) return;
    qsort(p->list, p->n, sizeof *p->list, by_fault);
    assign_runs(p, filter);
    qsort(p->list, p->n, sizeof *p->list, by_round);
    assert(!p->list[0].joins);
}

size_t plan_runs(const struct plan *p)
{
    size_t runs = 0;
    for (size_t i = 0; i < p->n; i++) runs += !p->list[i].joins;
    return runs;
}

void plan_clear(struct plan *p)
{
    for (size_t i = 0; i < p->n_all; i++) point_free(&p->list[i].point);
    free(p->list);
    *p = (struct plan){0};
}
