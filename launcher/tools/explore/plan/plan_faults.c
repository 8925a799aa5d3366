/* Finds the requests at which each fault can be injected. */
#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/explore/judge/finding.h"
#include "launcher/tools/explore/plan/plan.h"
#include "wire/proto.h"

/* --- the places of faults --- */

/* Returns true if the session of a request has an ephemeral znode after it. */
static bool owns_ephemeral(const struct request_log *l, const struct logged *r)
{
    size_t at = (size_t)(r - l->list);
    for (const struct logged_ephemeral *e = l->ephemerals; e && e < l->ephemerals + l->n_ephemerals && e->at <= at; e++)
        if (e->session == r->session && (!e->released || e->released > at)) return true;
    return false;
}

static bool is_at(enum point_place place, const struct request_log *l, const struct logged *r)
{
    bool may_be_killed = r->session == 0 || l->sessions[r->session - 1].client != CLIENT_TEST;
    bool stays_open = !r->is_event && r->op != OP_CLOSE_SESSION;
    switch (place) {
    case PLACE_REQUEST: return !r->is_event;
    case PLACE_WRITE: return r->writes;
    /* A kill after a read or a failed write leaves the same data as one after the write before it. */
    case PLACE_APPLIED_WRITE: return r->writes && logged_succeeded(r) && may_be_killed;
    case PLACE_WITH_EPHEMERALS: return r->has_ephemerals && may_be_killed;
    case PLACE_OPEN_SESSION: return stays_open;
    case PLACE_OWNER: return stays_open && owns_ephemeral(l, r);
    case PLACE_SESSION_STATE:
        return stays_open && (r->writes ? finding_creates_ephemeral(l, r, false) : logged_watches(r, false));
    case PLACE_NOT_LAST: return stays_open && r->next && l->list[r->next].op != OP_CLOSE_SESSION;
    case PLACE_WAIT: return logged_waits(l, r);
    /* The number of reads before a wait often differs between runs, but the event that ends the wait does not. */
    case PLACE_WAIT_OR_EVENT: return r->is_event ? logged_by_other(l, r) : logged_waits(l, r);
    case PLACE_EVENT: return r->is_event;
    case PLACE_EVENT_OF_OTHER: return r->is_event && logged_by_other(l, r);
    case PLACE_READ_OF_OTHER: return logged_can_be_old(l, r);
    case PLACE_CHILDREN: return logged_children(r) > 1;
    case PLACE_NONE: break;
    }
    return false;
}

static fault_set faults_at(const struct request_log *l, const struct logged *r)
{
    fault_set possible = 0;
    for (enum point_fault f = POINT_NONE; f < POINT_FAULT_COUNT; f++)
        possible |= (fault_set)is_at(point_faults[f].place, l, r) << f;

    /* A fault after the last reply of a test would hit only its teardown. */
    bool ends_test = r + 1 < l->list + l->n && r[1].in_fixture && !logged_pauses(l, r) && r->session == r[1].session;
    return ends_test ? possible & ~faults_with(POINT_AFTER_REPLY) : possible;
}

/* --- the requests of all logs --- */

/* The request with one name and number. */
struct candidate {
    const struct request_log *log; /* the first one that contains it */
    const struct logged *request;
    size_t logs;      /* number of logs that contain it */
    fault_set in_any; /* the faults that apply to it in at least one of these logs, */
    fault_set in_all; /* and in all of them */
};

struct candidates {
    struct candidate *list;
    size_t n;
    struct map places; /* index in the list, plus 1, by the hash of name and number */
};

/* A client that polls sends the same request until something changes. A fault at the later ones shows nothing new. */
static void add_candidates(struct candidates *all, const struct request_log *l, const struct plan_filter *filter)
{
    all->list = xrealloc(all->list, (all->n + l->n + 1) * sizeof *all->list);
    for (const struct logged *r = l->list; r && r < l->list + l->n; r++) {
        if (r->repeats >= POLL_REPEATS || r->in_fixture || !plan_wants(filter, r)) continue;
        fault_set possible = faults_at(l, r);
        uint64_t key = hash_bytes(hash_u64((uint64_t)r->nth), r->name, strlen(r->name));
        if (!map_get(&all->places, key)) {
            all->list[all->n++] = (struct candidate){l, r, 0, possible, possible};
            map_put(&all->places, key, (void *)(uintptr_t)all->n);
        }
        struct candidate *c = &all->list[(uintptr_t)map_get(&all->places, key) - 1];
        c->logs++;
        c->in_any |= possible;
        c->in_all &= possible;
    }
}

/* A pause in a single run may be due to a busy machine, so a wait must occur in all of them. */
static bool applies(const struct candidate *c, enum point_fault f)
{
    return (fault_has(f, POINT_AT_WAIT) ? c->in_all : c->in_any) >> f & 1;
}

static bool is_chosen(const struct plan_filter *filter, const struct candidate *c, enum point_fault f)
{
    bool is_late_lock = fault_effect(f) == DELAYS_COMMIT && logged_creates_sequential(c->request, true);
    return (filter->faults >> f & 1) && (!is_late_lock || (filter->faults & FAULTS_LATE_LOCKS));
}

static void add_point(struct plan *p, const struct candidate *c, enum point_fault f, const struct plan_filter *filter,
                      struct gaps *gaps)
{
    if (is_chosen(filter, c, f))
        plan_add(p, &(struct point){.name = c->request->name, .nth = c->request->nth, .fault = f}, c->log, c->request);
    else
        gaps_add(gaps, GAP_NOT_CHOSEN, filter->faults >> f & 1 ? "late write at the znode of a lock" : fault_name(f));
}

/* Adds a fault whose runs take long at the first, the middle and the last possible request. Each of these points is
 * a kind of its own. The requests of a service are preferred to those of its test. */
static void add_samples(struct plan *p, const struct candidates *all, enum point_fault f,
                        const struct plan_filter *filter, struct gaps *gaps)
{
    size_t *possible = xcalloc(all->n + 1, sizeof *possible), n = 0, first = p->n;
    for (int takes_test = 0; takes_test <= 1 && n == 0; takes_test++)
        for (size_t i = 0; i < all->n; i++) {
            const struct candidate *c = &all->list[i];
            int session = c->request->session;
            bool is_of_test = session > 0 && c->log->sessions[session - 1].client == CLIENT_TEST;
            if (applies(c, f) && (takes_test || !is_of_test)) possible[n++] = i;
        }
    if (n > 0) add_point(p, &all->list[possible[n / 2]], f, filter, gaps);
    if (n > 1) add_point(p, &all->list[possible[0]], f, filter, gaps);
    if (n > 2) add_point(p, &all->list[possible[n - 1]], f, filter, gaps);
    for (size_t i = first; i < p->n; i++) p->list[i].kind = (i - first) << 8 | f;
    free(possible);
}

void plan_faults(struct plan *p, const struct request_log *logs, size_t n, const struct plan_filter *filter,
                 struct gaps *gaps)
{
    assert(n > 0);
    struct candidates all = {0};
    for (size_t l = 0; l < n; l++) add_candidates(&all, &logs[l], filter);
    for (const struct logged *r = logs->list; r && r < logs->list + logs->n; r++)
        if (r->in_fixture && plan_wants(filter, r)) gaps_add(gaps, GAP_FIXTURE, r->name);
    for (struct candidate *c = all.list; c < all.list + all.n; c++) {
        if (c->logs > 1 || n == 1) continue;
        if (c->in_any & filter->faults) gaps_add(gaps, GAP_RARE, c->request->name);
        c->in_any = c->in_all = 0;
    }
    for (enum point_fault f = POINT_NONE; f < POINT_FAULT_COUNT; f++) {
        bool has_place = false;
        for (const struct candidate *c = all.list; c < all.list + all.n; c++) has_place |= applies(c, f);
        bool is_wanted = point_faults[f].place != PLACE_NONE && (filter->faults >> f & 1);
        if (is_wanted && !has_place) gaps_add(gaps, GAP_NO_PLACE, fault_name(f));

        if (fault_has(f, POINT_OUTLASTS_RETRIES)) {
            add_samples(p, &all, f, filter, gaps);
            continue;
        }
        for (const struct candidate *c = all.list; c < all.list + all.n; c++)
            if (applies(c, f)) add_point(p, c, f, filter, gaps);
    }
    free(all.list);
    map_free(&all.places);
}
