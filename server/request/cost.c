/* Estimates the cost of a request before it is processed, so that expensive requests cannot fill the event loop or the
 * memory. A cost is a number of bytes: those of the request and of its reply, and ZNODE_COST for each visited znode. */
#include "request/core_private.h"

enum {
    ZNODE_COST = 64,                  /* visiting a znode takes about as long as copying so many bytes */
    EXPENSIVE = 32 * 1024,            /* takes about 50 us, so a thousand cheaper requests delay a ping only slightly */
    QUEUE_COST_MAX = 4 * 1024 * 1024, /* takes about 10 ms */
};

static int64_t znode_cost(const struct tree *t, int32_t type, struct cursor *body)
{
    struct path_watch_request req;
    if (!path_watch_request_get(body, &req) || slice_is_null(req.path)) return 0;
    const struct znode *n = tree_find(t, req.path);
    if (!n) return 0;
    if (type == OP_GET_DATA) return znode_data(n).len > 0 ? znode_data(n).len : 0;

    /* The names of siblings usually have similar lengths. */
    const struct znode *child = znode_first_child(n);
    return child ? (int64_t)znode_child_count(n) * (ZNODE_COST + znode_name(child).len) : 0;
}

static int64_t reply_cost(const struct tree *t, int32_t type, struct cursor body)
{
    int64_t sum = 0;
    switch (type) {
    case OP_GET_DATA:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2: return znode_cost(t, type, &body);
    case OP_MULTI_READ:
        for (struct multi_header h; multi_header_get(&body, &h) && !h.done;) sum += znode_cost(t, h.type, &body);
        return sum;

    /* These two are upper limits, because counting would be as expensive as the request. */
    case OP_GET_EPHEMERALS: return (int64_t)tree_ephemeral_count(t) * ZNODE_COST;
    case OP_GET_ALL_CHILDREN_NUMBER: return (int64_t)tree_count(t) * ZNODE_COST;
    default: return 0;
    }
}

bool core_is_expensive(const struct core *c, int64_t client, struct slice frame)
{
    const struct client *cl = client_at(c, client);
    struct cursor at = cursor_slice(frame);
    struct request_header h;
    if (!cl || cl->state != CLIENT_OPEN || !request_header_get(&at, &h)) return false;
    return frame.len + reply_cost(zab_tree(c->zab), h.type, at) >= EXPENSIVE;
}

void cost_note(const struct core *c, struct client *cl, int32_t type, struct slice body)
{
    if (cl->queued == 0) return;

    /* The tree does not show the queued writes yet, and a read may return their data. */
    if (is_read(type))
        cl->queue_cost += body.len + cl->largest_write + reply_cost(zab_tree(c->zab), type, cursor_slice(body));
    else if (body.len > cl->largest_write)
        cl->largest_write = body.len;
}

bool cost_allows_more(const struct client *cl)
{
    return cl->queued == 0 || cl->queue_cost < QUEUE_COST_MAX;
}
