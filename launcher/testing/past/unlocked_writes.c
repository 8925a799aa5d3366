/* Compares the session of each write in a replay with the owner of the lock at that zxid. */
#include "launcher/testing/past/unlocked_writes.h"

#include <inttypes.h>
#include <stdlib.h>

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
static bool is_protected_write(const struct lock_check *c, int64_t session, const struct txn_part *op)
{
    bool changes_znode = op->type != OP_CHECK && op->path.len > 0;
    return session != 0 && changes_znode && path_is_within(op->path, c->path) && !belongs_to_lock(c, op);
}

/* A multi can take or release the lock, so the owner is examined before and after each operation. */
static void take_owner(struct lock_check *c, int64_t session)
{
    const struct ephemeral *owner = excerpt_owner(&c->lock);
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
    excerpt_free(&c.lock);
    counterexample_free(&c.write);
    return exit;
}
