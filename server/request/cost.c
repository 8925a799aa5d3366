/* Estimates the cost of a request before it is processed, so that expensive requests cannot fill the event loop or the
 * memory. The unit of a cost is the time in which the server copies one byte. */
#include "request/core_private.h"

enum {
    REQUEST_COST = 256, /* of any request, in addition to its bytes and those of its reply */
    ZNODE_COST = 64,    /* of visiting a znode */
    /* The queued reads of all clients may cost this much, which takes about 10 ms. Beyond it, each client may queue
     * reads only below COST_EXPENSIVE. */
    QUEUED_COST_MAX = 4 * 1024 * 1024,
};

/* --- estimates --- */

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

static bool has_children(const struct tree *t, struct cursor body)
{
    struct path_request req;
    if (!path_request_get(&body, &req) || slice_is_null(req.path)) return false;
    const struct znode *n = tree_find(t, req.path);
    return n && znode_first_child(n);
}

static int64_t reply_cost(const struct tree *t, int64_t session, int32_t type, struct cursor body)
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
    case OP_GET_EPHEMERALS: return tree_had_ephemerals(t, session) ? (int64_t)tree_ephemeral_count(t) * ZNODE_COST : 0;
    case OP_GET_ALL_CHILDREN_NUMBER: return has_children(t, body) ? (int64_t)tree_count(t) * ZNODE_COST : 0;
    default: return 0;
    }
}

int64_t cost_of(const struct core *c, int64_t session, int32_t type, struct slice body)
{
    return REQUEST_COST + body.len + reply_cost(zab_tree(c->zab), session, type, cursor_slice(body));
}

/* Splits a frame into header and body. Returns NULL unless it is a request of a client with a session. */
static const struct client *client_asking(const struct core *c, int64_t id, struct slice frame,
                                          struct request_header *h, struct slice *body)
{
    const struct client *cl = client_at(c, id);
    struct cursor at = cursor_slice(frame);
    if (!cl || cl->state != CLIENT_OPEN || !request_header_get(&at, h)) return NULL;
    *body = slice_of(at.p, cursor_left(&at));
    return cl;
}

int64_t core_cost(const struct core *c, int64_t client, struct slice frame)
{
    struct request_header h;
    struct slice body;
    const struct client *cl = client_asking(c, client, frame, &h, &body);
    return cl ? cost_of(c, cl->session, h.type, body) : 0;
}

/* --- queued reads --- */

/* The tree does not show the queued writes yet, and a read may return their data. */
static int64_t queued_read_cost(const struct core *c, const struct client *cl, int32_t type, struct slice body)
{
    return cost_of(c, cl->session, type, body) + cl->largest_write;
}

void cost_note(struct core *c, struct client *cl, int32_t type, struct slice body)
{
    if (cl->queued == 0 || cl->state != CLIENT_OPEN) return;
    if (is_read(type)) {
        int64_t cost = queued_read_cost(c, cl, type, body);
        cl->queued_cost += cost;
        c->queued_cost += cost;
    } else if (body.len > cl->largest_write) {
        cl->largest_write = body.len;
    }
}

void cost_release(struct core *c, struct client *cl)
{
    c->queued_cost -= cl->queued_cost;
    cl->queued_cost = cl->largest_write = 0;
}

bool core_postpones(const struct core *c, int64_t client, struct slice frame)
{
    if (c->queued_cost < QUEUED_COST_MAX) return false;

    struct request_header h;
    struct slice body;
    const struct client *cl = client_asking(c, client, frame, &h, &body);
    if (!cl || cl->queued == 0 || !is_read(h.type)) return false;
    return cl->queued_cost + queued_read_cost(c, cl, h.type, body) >= COST_EXPENSIVE;
}
