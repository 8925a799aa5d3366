/* Writes many znodes as a client, with several multis in parallel. It stops at the first error. */
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/xalloc.h"
#include "launcher/terminal/progress.h"
#include "launcher/znodes/import.h"
#include "launcher/znodes/sequences.h"
#include "os/clock.h"

/* BATCH_*: maximum size of a multi. FLIGHT_OPS: maximum number of pending operations. */
enum { BATCH_OPS = 500, BATCH_BYTES = 256 * 1024, FLIGHT_OPS = 4000, LAST_WAIT_MS = 5000 };

/* The meaning of the operations in one request. */
struct purpose {
    bool is_uncounted;         /* they are no writes of the file's znodes */
    struct sequence *optional; /* they are the optional passing children of this parent, or NULL */
};

/* A pending request. */
struct flight {
    struct list link;
    struct znode_writer *of;
    struct purpose purpose;
    size_t n;
    struct zk_op ops[];
};

struct znode_writer {
    struct zk *zk;
    struct zk_op ops[BATCH_OPS];
    struct purpose purpose; /* of the collected operations */
    size_t n, bytes, most, total;
    size_t passing; /* the number of answered operations on passing children */
    struct list flights;
    size_t under_way;
    size_t lost; /* the number of sent operations whose response was lost with a connection */
    struct written done;
    struct zk_op failed;
    int32_t err;
};

struct znode_writer *writer_new(struct zk *zk, size_t most, size_t total)
{
    struct znode_writer *w = xcalloc(1, sizeof *w);
    w->zk = zk;
    w->most = most < BATCH_BYTES ? most : BATCH_BYTES;
    w->total = total;
    list_init(&w->flights);
    return w;
}

void writer_free(struct znode_writer *w)
{
    while (!list_empty(&w->flights)) {
        struct flight *f = list_first(&w->flights, struct flight, link);
        zk_drop_callbacks(w->zk, f);
        list_remove(&f->link);
        free(f);
    }
    free(w);
}

static bool stopped(const struct znode_writer *w)
{
    return w->err != ZK_OK || interrupted();
}

static struct flight *writer_close(struct znode_writer *w, const struct zk_op *ops, size_t n)
{
    struct flight *f = xcalloc(1, sizeof *f + n * sizeof *ops);
    f->of = w;
    f->n = n;
    f->purpose = w->purpose;
    memcpy(f->ops, ops, n * sizeof *ops);
    list_append(&w->flights, &f->link);
    w->under_way += n;
    return f;
}

static void land(struct flight *f, int32_t err, size_t bad)
{
    struct znode_writer *w = f->of;
    if (err != ZK_OK && w->err == ZK_OK) {
        w->err = err;
        w->failed = f->ops[bad];
    }
    if (f->purpose.is_uncounted && f->ops[0].type != OP_SET_ACL) w->passing += f->n;
    for (size_t i = 0; i < f->n && err == ZK_OK && !f->purpose.is_uncounted; i++) {
        int32_t type = f->ops[i].type;
        if (type == OP_CREATE || type == OP_CREATE_TTL) w->done.created++;
        if (type == OP_SET_DATA || type == OP_SET_ACL) w->done.changed++;
        if (type == OP_DELETE) w->done.removed++;
    }
    w->under_way -= f->n;
    progress_at(w->done.created + w->done.changed + w->done.removed + w->passing, w->total);
    list_remove(&f->link);
    free(f);
}

static void on_multi(void *arg, const struct zk_reply *reply)
{
    struct flight *f = arg;
    int32_t err = reply->err;
    size_t bad = 0;
    struct zk_reply part;
    struct cursor at = zk_multi_results(reply);
    for (size_t k = 0; err == ZK_OK && k < f->n && zk_multi_next(&at, &part); k++) {
        if (part.err == ZK_OK || part.err == ZK_RUNTIME_INCONSISTENCY) continue;
        err = part.err;
        bad = k;
    }

    if (reply->unknown) f->of->lost += f->n;
    bool is_tolerated = f->purpose.optional && reply->err == ZK_OK && err != ZK_OK;
    if (is_tolerated) f->purpose.optional->is_rejected = true;
    land(f, is_tolerated ? ZK_OK : err, bad);
}

/* Sends the collected operations. If too many are pending, waits for responses first. */
static bool flush(struct znode_writer *w)
{
    while (w->under_way >= FLIGHT_OPS && !stopped(w)) zk_step(w->zk, 1000);
    if (!stopped(w) && w->n) zk_multi(w->zk, w->ops, w->n, on_multi, writer_close(w, w->ops, w->n));
    w->n = w->bytes = 0;
    return !stopped(w);
}

/* Begins a new request if the collected operations have another purpose. */
static void begin_purpose(struct znode_writer *w, struct purpose next)
{
    if (next.is_uncounted != w->purpose.is_uncounted || next.optional != w->purpose.optional) flush(w);
    w->purpose = next;
}

bool writer_put(struct znode_writer *w, const struct zk_op *op)
{
    begin_purpose(w, (struct purpose){0});
    size_t size = (size_t)(op->data.len > 0 ? op->data.len : 0) + strlen(op->path) + 64;
    if (op->type == OP_CREATE || op->type == OP_CREATE_TTL) size += (size_t)op->acl.raw.len;
    if (w->n == BATCH_OPS || (w->n && w->bytes + size > w->most)) flush(w);
    if (stopped(w)) return false;
    w->ops[w->n++] = *op;
    w->bytes += size;
    return true;
}

bool writer_put_passing(struct znode_writer *w, struct sequence *q)
{
    if (q->passing == 0) return !stopped(w);
    begin_purpose(w, (struct purpose){.is_uncounted = true, .optional = q->is_optional ? q : NULL});

    /* The multi that creates a passing child also deletes it, so that no client can read it. */
    size_t pair_bytes = 2 * (strlen(q->child) + 64) + (size_t)ACL_WORLD_ALL.raw.len;
    for (size_t i = 0; i < q->passing && !q->is_rejected && !stopped(w); i++) {
        if (w->n + 2 > BATCH_OPS || w->bytes + pair_bytes > w->most) flush(w);
        w->ops[w->n++] = sequence_create_op(q);
        w->ops[w->n++] = sequence_delete_op(q);
        w->bytes += pair_bytes;
    }
    return !stopped(w);
}

static void on_acl(void *arg, const struct zk_reply *reply)
{
    struct flight *f = arg;
    if (reply->unknown) f->of->lost += f->n;
    land(f, reply->err, 0);
}

bool writer_put_acl(struct znode_writer *w, const char *path, struct vector acl, bool is_change)
{
    if (!flush(w)) return false;
    begin_purpose(w, (struct purpose){.is_uncounted = !is_change});
    struct zk_op op = {.type = OP_SET_ACL, .path = path, .acl = acl};
    zk_set_acl(w->zk, path, acl, -1, on_acl, writer_close(w, &op, 1));
    return true;
}

bool writer_wait(struct znode_writer *w)
{
    flush(w);
    int64_t until = 0;
    while (w->under_way) {
        if (interrupted() && !until) until = clock_ms() + LAST_WAIT_MS;
        int64_t left = until ? until - clock_ms() : 1000;
        if (left <= 0) break;
        zk_step(w->zk, (int)left);
    }
    return !stopped(w);
}

const struct written *writer_done(const struct znode_writer *w)
{
    return &w->done;
}

const struct zk_op *writer_failed(const struct znode_writer *w, int32_t *err)
{
    *err = w->err;
    return w->err ? &w->failed : NULL;
}

size_t writer_unknown(const struct znode_writer *w)
{
    return w->under_way + w->lost;
}

bool writer_is_waiting(const struct znode_writer *w)
{
    return w->under_way > 0;
}
