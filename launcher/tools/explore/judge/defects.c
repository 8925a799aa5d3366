/* The list of defects. */
#include "launcher/tools/explore/judge/defects.h"

#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"

static struct defect *find_by_key(const struct defects *all, uint64_t key)
{
    uintptr_t number = (uintptr_t)map_get(&all->by_key, key);
    return number ? &all->list[number - 1] : NULL;
}

static void add_key(struct defects *all, uint64_t key, const struct defect *d)
{
    if (key && !map_get(&all->by_key, key)) map_put(&all->by_key, key, (void *)(uintptr_t)(d - all->list + 1));
}

/* Returns the key that all findings of a defect share; 0 if only the symptom identifies it. */
static uint64_t key_of_mistake(const struct judgement *j)
{
    const struct mistake *m = &j->mistake;
    if (m->cause == CAUSE_SEVERAL_FAULTS) return hash_u64(UINT64_MAX);
    if (m->kind == MISTAKE_NONE) return 0;
    uint64_t key = hash_u64(m->kind);
    switch (mistakes[m->kind].scope) {
    case SCOPE_ALL: return key;
    case SCOPE_OPERATION:
        return hash_u64(key + 2 * (uint32_t)m->request->op + (m->cause == CAUSE_FAILED_READ && m->damaging));
    case SCOPE_SYMPTOM: break;
    }
    return hash_u64(key + (j->symptom ? j->symptom : m->cause));
}

struct defect *defects_find(struct defects *all, const struct judgement *j)
{
    assert(result_is_finding(j->result));
    uint64_t mistake = key_of_mistake(j), keys[] = {mistake, j->rejection, j->symptom};
    size_t n = sizeof keys / sizeof *keys;

    /* Two mistakes can fail one assertion, so only a write that is rejected again and again joins them. */
    struct defect *d = NULL;
    for (size_t i = 0; i < (mistake ? 2 : n) && !d; i++) d = find_by_key(all, keys[i]);
    if (!d) {
        all->list = xrealloc(all->list, (all->n + 1) * sizeof *all->list);
        d = &all->list[all->n++];
        *d = (struct defect){.mistake = j->mistake.kind};
    }
    for (size_t i = 0; i < n; i++) add_key(all, keys[i], d);
    return d;
}

void defect_add(struct defect *d, const struct point *p, const struct judgement *j, char *brief)
{
    d->members = xrealloc(d->members, (d->n_members + 1) * sizeof *d->members);
    d->members[d->n_members++] = (struct defect_member){point_copy(p), j->mistake.cause, j->symptom, brief};
}

bool defect_has_new_cause(const struct defect *d, size_t at)
{
    assert(at < d->n_members);
    for (size_t i = 0; i < at; i++)
        if (d->members[i].cause == d->members[at].cause) return false;
    return true;
}

bool defect_has_new_symptom(const struct defect *d, size_t at)
{
    assert(at < d->n_members);
    const struct defect_member *m = &d->members[at];
    for (const struct defect_member *earlier = d->members; earlier < m; earlier++)
        if (earlier->symptom == m->symptom || strcmp(earlier->brief, m->brief) == 0) return false;
    return true;
}

size_t defects_open(const struct defects *all)
{
    size_t n = 0;
    for (size_t i = 0; i < all->n; i++) n += all->list[i].n_members > 0;
    return n;
}

void defects_free(struct defects *all)
{
    for (struct defect *d = all->list; d && d < all->list + all->n; d++) {
        for (size_t i = 0; i < d->n_members; i++) {
            point_free(&d->members[i].point);
            free(d->members[i].brief);
        }
        free(d->members);
        bytes_free(&d->text);
        bytes_free(&d->options);
    }
    free(all->list);
    map_free(&all->by_key);
    *all = (struct defects){0};
}
