/* Compares the session of each write in a replay with the owner of the lock at that zxid. */
#include "launcher/testing/past/unlocked_writes.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/system/exits.h"
#include "wire/proto.h"

/* The findings about the operations of one transaction. */
struct finding {
    bool writes;           /* an operation changes the data that the lock protects */
    bool is_entitled;      /* the session has owned the lock, or an operation is a fence */
    bool is_owner_unknown; /* the lock had children, but none of them was an ephemeral sequential one */
};

struct lock_check {
    struct slice path;
    struct excerpt lock;
    struct finding txn;
    struct counterexample write; /* the present transaction, while no violation has been found */
    int64_t n_writes;            /* with or without the lock */
    bool was_taken;              /* the lock has had an owner since the mark */
    struct map owners;           /* the sessions that have owned the lock before the first write */
    char *prefixed;              /* the path behind a prefix, if a client has written there; else NULL */
    struct usage_count *count;
    struct counterexample *first;
};

/* Returns true if a client needs this operation to take or release the lock, which may lie below the data. */
static bool belongs_to_lock(const struct lock_check *c, const struct txn_part *op)
{
    bool creates_or_deletes = txn_type_creates(op->type) || txn_type_deletes(op->type);
    return (creates_or_deletes && path_is_within(c->lock.path, op->path)) || excerpt_changes_contender(&c->lock, op);
}

/* The leader deletes containers and TTL znodes without a session. The end of a session has no path. */
static bool is_client_write(int64_t session, const struct txn_part *op)
{
    return session != 0 && op->type != OP_CHECK && op->path.len > 0;
}

static bool is_protected_write(const struct lock_check *c, int64_t session, const struct txn_part *op)
{
    return is_client_write(session, op) && path_is_within(op->path, c->path) && !belongs_to_lock(c, op);
}

/* Returns the length of the shortest path that is `path` or one of its ancestors, and that ends with `tail`. Returns 0
 * if there is none. */
static size_t length_through(struct slice path, struct slice tail)
{
    for (int32_t at = 0; at + tail.len <= path.len; at++)
        if (path.p[at] == '/' && path_is_within(slice_of(path.p + at, (size_t)(path.len - at)), tail))
            return (size_t)at + (size_t)tail.len;
    return 0;
}

/* Detects a write to /app/orders if the condition names /orders, as a client with the chroot /app does. */
static void find_prefixed(struct lock_check *c, int64_t session, const struct txn_part *op)
{
    if (c->n_writes > 0 || c->prefixed || !is_client_write(session, op)) return;
    size_t len = length_through(op->path, c->path);
    if (len <= (size_t)c->path.len) return;

    /* A client with that chroot could not have taken a lock outside it. */
    struct slice prefix = slice_of(op->path.p, len - (size_t)c->path.len);
    if (map_get(&c->owners, (uint64_t)session) && !path_is_within(c->lock.path, prefix)) return;

    /* The lock for /orders is often /locks/orders. */
    bool is_part_of_lock = path_is_within(c->lock.path, op->path) || length_through(op->path, c->lock.path) >= len;
    bool is_lock_below_data = path_is_within(c->lock.path, c->path);
    if (!is_part_of_lock || is_lock_below_data) c->prefixed = xasprintf("%.*s", (int)len, (const char *)op->path.p);
}

/* A multi can take or release the lock, so the owner is examined before and after each operation. */
static void take_owner(struct lock_check *c, int64_t session)
{
    const struct ephemeral *owner = excerpt_owner(&c->lock);
    c->was_taken |= owner != NULL;
    if (owner && c->n_writes == 0) map_put(&c->owners, (uint64_t)owner->session, c);
    c->txn.is_entitled |= owner && owner->session == session;
    c->txn.is_owner_unknown |= !owner && c->lock.znode.n_children > 0;
}

/* Returns true if the operation fences the write. Each owner of a lock with a fixed name creates the same path with
 * version 0, so a check of that path also succeeds for a former owner. */
static bool is_fence(const struct lock_check *c, const struct txn_part *op)
{
    const struct ephemeral *owner = excerpt_owner(&c->lock);
    bool is_sequential = owner && !slice_equal(owner->path, c->lock.path);
    return op->type == OP_CHECK && is_sequential && slice_equal(op->path, owner->path);
}

static void take_operation(void *check, const struct replayed *txn, const struct txn_part *op)
{
    struct lock_check *c = check;
    const struct ephemeral *owner = excerpt_owner(&c->lock);
    take_owner(c, txn->header.session);
    c->txn.is_entitled |= is_fence(c, op);
    find_prefixed(c, txn->header.session, op);
    if (c->txn.writes || !is_protected_write(c, txn->header.session, op)) return;

    c->txn.writes = true;
    if (c->txn.is_entitled || c->first->kind != COUNTEREXAMPLE_NONE) return;
    counterexample_free(&c->write);
    counterexample_take(&c->write, txn, op);
    c->write.kind = COUNTEREXAMPLE_WRITE;
    c->write.owner = owner ? owner->session : 0;
    c->write.owner_znode = owner ? xasprintf("%.*s", SLICE_ARG(owner->path)) : NULL;
}

static char *doubt_text(const struct lock_check *c, const struct replayed *txn)
{
    if (txn->may_precede_mark)
        return xasprintf("zxid 0x%" PRIx64 " may precede the mark, because there was no leader when the mark was set",
                         (uint64_t)txn->header.zxid);
    return xasprintf("the owner of %.*s at zxid 0x%" PRIx64 " is unknown, because its children were not ephemeral and "
                     "sequential. If the lock is one ephemeral znode, give the path of that znode",
                     SLICE_ARG(c->lock.path), (uint64_t)txn->header.zxid);
}

static void judge_transaction(void *check, const struct replayed *txn)
{
    struct lock_check *c = check;
    take_owner(c, txn->header.session);
    const struct finding found = c->txn;
    c->txn = (struct finding){0};
    c->n_writes += found.writes;
    if (!found.writes || found.is_entitled) return;

    c->count->most++;
    if (found.is_owner_unknown || txn->may_precede_mark) {
        if (!c->count->doubt) c->count->doubt = doubt_text(c, txn);
    } else if (c->count->least++ == 0) {
        *c->first = c->write;
        c->write = (struct counterexample){0};
        if (!c->was_taken)
            c->count->hint = "No client had taken the lock in the checked time. If this write belongs to the setup of "
                             "the test, begin after it: "
                             "run `sessions --mark NAME`, and add since:NAME. In a fixture, use mark() or during()";
    }
}

int unlocked_writes_count(struct usage_count *count, struct counterexample *first, const struct past *past,
                          const char *path, const char *lock, char **why)
{
    struct lock_check c = {.path = slice_str(path), .count = count, .first = first};
    c.lock.path = c.lock.top = slice_str(lock);
    const struct replay_observer observer = {&c, NULL, take_operation, judge_transaction};
    *count = (struct usage_count){0};
    *first = (struct counterexample){0};

    excerpt_begin(&c.lock);
    int exit = replay_since_mark(past, &c.lock, &observer, why);
    if (c.n_writes == 0) count->warning = "no client has written to that path, with or without the lock";
    if (c.n_writes == 0 && c.prefixed) {
        count->most = INT64_MAX;
        count->doubt = xasprintf("no client has written to %s, but a client has written to %s. If the client has a "
                                 "chroot or a namespace, add it to the path and to the lock",
                                 path, c.prefixed);
    }

    free(c.prefixed);
    map_free(&c.owners);
    excerpt_free(&c.lock);
    counterexample_free(&c.write);
    return exit;
}
