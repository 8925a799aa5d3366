/* The reports of sessions, ephemerals and connections with their expiry, for the command dump. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/report_private.h"
#include "base/xalloc.h"
#include "request/core.h"
#include "tree/tree.h"

enum { EXPIRY_INTERVAL_MS = 10000 };

void report_drop_expiring(struct admin_report *r)
{
    free(r->expiring.items);
    r->expiring = (struct expiring_list){0};
}

static struct expiring *add_expiring(struct admin_report *r, int64_t at_ms, int64_t session)
{
    struct expiring_list *l = &r->expiring;
    if (l->n == l->cap) {
        l->cap = l->cap > 0 ? 2 * l->cap : 64;
        l->items = xrealloc(l->items, l->cap * sizeof *l->items);
    }
    struct expiring *e = &l->items[l->n++];
    e->at_ms = at_ms;
    e->session = session;
    return e;
}

static int by_expiry(const void *a, const void *b)
{
    const struct expiring *x = a, *y = b;
    if (x->at_ms != y->at_ms) return x->at_ms < y->at_ms ? -1 : 1;
    return x->session < y->session ? -1 : x->session > y->session;
}

static size_t count_buckets(const struct expiring_list *l)
{
    size_t n = 0;
    for (size_t i = 0; i < l->n; i++) n += i == 0 || l->items[i].at_ms != l->items[i - 1].at_ms;
    return n;
}

/* Rounds up to the next multiple of the interval, like Apache. */
static int64_t bucket_of(int64_t at_ms, int64_t interval_ms)
{
    return (at_ms / interval_ms + 1) * interval_ms;
}

static void put_bucket(struct admin_report *r, struct bytes *out)
{
    const struct expiring_list *l = &r->expiring;
    size_t end = r->at;
    while (end < l->n && l->items[end].at_ms == l->items[r->at].at_ms) end++;
    bytes_printf(out, "%zu expire at ", end - r->at);
    admin_put_date(out, report_wall_of(l->items[r->at].at_ms * 1000));
    bytes_put(out, ":\n", 2);
}

static bool begins_bucket(const struct admin_report *r)
{
    const struct expiring_list *l = &r->expiring;
    return r->at == 0 || l->items[r->at].at_ms != l->items[r->at - 1].at_ms;
}

static void add_session(void *arg, int64_t session, int64_t expires_us)
{
    struct admin_report *r = arg;
    add_expiring(r, bucket_of(expires_us / 1000 - 1, r->v->conf->core.tick_ms), session);
}

static void learner_sessions(struct admin_report *r, struct bytes *out)
{
    const struct tree *t = zab_tree(core_zab(r->v->core));
    size_t at = 0;
    int64_t session;
    int32_t timeout_ms;
    while (tree_session_next(t, &at, &session, &timeout_ms)) add_expiring(r, timeout_ms, session);
    bytes_printf(out, "Global Sessions(%zu):\n", r->expiring.n);
}

static int by_session(const void *a, const void *b)
{
    const struct expiring *x = a, *y = b;
    return x->session < y->session ? -1 : x->session > y->session;
}

/* Only the leader knows when sessions expire. Other servers list them by timeout. */
static void begin_sessions(struct admin_report *r, struct bytes *out)
{
    struct core_status s;
    core_status(r->v->core, &s);
    bool leads = s.state == PEER_LEADING;
    core_each_session(r->v->core, add_session, r);
    if (r->p) {
        json_put_begin(r->p, "expiry_time_to_session_ids");
        if (r->expiring.n > 0) qsort(r->expiring.items, r->expiring.n, sizeof *r->expiring.items, by_expiry);
        return;
    }
    bytes_printf(out, "SessionTracker dump:\n");
    r->full = leads;
    if (!leads) learner_sessions(r, out);
    if (r->expiring.n > 0)
        qsort(r->expiring.items, r->expiring.n, sizeof *r->expiring.items, leads ? by_expiry : by_session);
    if (leads) bytes_printf(out, "Session Sets (%zu)/(%zu):\n", count_buckets(&r->expiring), r->expiring.n);
}

static void put_session(struct admin_report *r, struct bytes *out)
{
    const struct expiring *e = &r->expiring.items[r->at];
    char key[24];
    if (r->p) {
        if (begins_bucket(r)) {
            if (r->at > 0) json_put_list_end(r->p);
            snprintf(key, sizeof key, "%" PRId64, e->at_ms);
            json_put_list(r->p, key);
        }
        json_put_int(r->p, NULL, e->session);
        return;
    }
    if (r->full && begins_bucket(r)) put_bucket(r, out);
    if (r->full) bytes_u8(out, '\t');
    report_put_hex(out, e->session);
    if (!r->full) bytes_printf(out, "\t%" PRId64 "ms", e->at_ms);
    bytes_u8(out, '\n');
}

bool report_expiring_sessions(struct admin_report *r, struct bytes *out)
{
    if (report_begin_stage(r)) begin_sessions(r, out);
    for (int n = 0; r->at < r->expiring.n && n < REPORT_PIECE; n++, r->at++) put_session(r, out);
    if (r->at < r->expiring.n) return true;
    if (r->p) {
        if (r->expiring.n > 0) json_put_list_end(r->p);
        json_put_end(r->p);
    }
    report_drop_expiring(r);
    return false;
}

/* Collects the sessions that have or had report_ephemerals, because Apache lists both. This is one step, because a map
 * cannot be iterated in steps while it grows. */
bool report_gather_owners(struct admin_report *r, struct bytes *out)
{
    const struct tree *t = zab_tree(core_zab(r->v->core));
    size_t at = 0;
    int64_t session;
    int32_t timeout_ms;
    while (tree_session_next(t, &at, &session, &timeout_ms)) {
        if (!tree_had_ephemerals(t, session)) continue;
        if (r->n_owners == r->cap_owners) {
            r->cap_owners = r->cap_owners > 0 ? 2 * r->cap_owners : 64;
            r->owners = xrealloc(r->owners, r->cap_owners * sizeof *r->owners);
        }
        r->owners[r->n_owners++] = session;
    }
    if (r->p)
        json_put_begin(r->p, "session_id_to_ephemeral_paths");
    else
        bytes_printf(out, "ephemeral nodes dump:\nSessions with Ephemerals (%zu):\n", r->n_owners);
    return false;
}

/* Writes the paths of a session's ephemerals, and returns their number. */
static size_t put_ephemerals(struct admin_report *r, int64_t session)
{
    const struct tree *t = zab_tree(core_zab(r->v->core));
    struct path_list paths = {0};
    tree_list_ephemerals(t, session, &paths);
    size_t n = paths.n;
    if (is_weak(&r->v->conf->core, WEAK_CHILD_ORDER)) report_sort_paths(r, &paths, tree_ephemeral_bits(t, session));

    for (size_t i = 0; i < n; i++) report_put_path(r, java_key_text(&paths.keys[i]));
    path_list_free(&paths);
    return n;
}

bool report_ephemerals(struct admin_report *r, struct bytes *out)
{
    for (size_t n = 0; r->at < r->n_owners && n < REPORT_PIECE; r->at++, n++) {
        char key[24];
        snprintf(key, sizeof key, "%" PRId64, r->owners[r->at]);
        if (r->p) {
            json_put_list(r->p, key);
        } else {
            report_put_hex(out, r->owners[r->at]);
            bytes_put(out, ":\n", 2);
        }
        n += put_ephemerals(r, r->owners[r->at]);
        if (r->p) json_put_list_end(r->p);
    }
    if (r->at < r->n_owners) return true;
    if (r->p) json_put_end(r->p);
    return false;
}

static void add_connection(void *arg, const struct net_client *c)
{
    struct admin_report *r = arg;
    struct core_client_status s = {0};
    int64_t at_us = c->since_us, wait_ms = EXPIRY_INTERVAL_MS;
    if (c->id >= 0 && core_client_status(r->v->core, c->id, &s) && s.session != 0) {
        at_us = s.heard_us;
        wait_ms = s.timeout_ms;
    }
    struct expiring *e = add_expiring(r, bucket_of(at_us / 1000 + wait_ms, EXPIRY_INTERVAL_MS), s.session);
    address_text(c->from, e->from);
}

bool report_gather_connections(struct admin_report *r, struct bytes *out)
{
    (void)out;
    if (r->p || !r->v->net) return false; /* the admin page has no connections */
    return net_each_client(r->v->net, &r->at, REPORT_PIECE, add_connection, r);
}

bool report_expiring_connections(struct admin_report *r, struct bytes *out)
{
    if (r->p) return false;
    if (report_begin_stage(r)) {
        if (r->expiring.n > 0) qsort(r->expiring.items, r->expiring.n, sizeof *r->expiring.items, by_expiry);
        bytes_printf(out, "Connections dump:\nConnections Sets (%zu)/(%zu):\n", count_buckets(&r->expiring),
                     r->expiring.n);
    }
    for (int n = 0; r->at < r->expiring.n && n < REPORT_PIECE; n++, r->at++) {
        const struct expiring *e = &r->expiring.items[r->at];
        if (begins_bucket(r)) put_bucket(r, out);
        bytes_printf(out, "\tip: /%s sessionId: 0x%" PRIx64 "\n", e->from, (uint64_t)e->session);
    }
    return r->at < r->expiring.n;
}
