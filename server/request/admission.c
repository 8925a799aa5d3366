/* The limit for requests in progress. Requests above the limit wait here in order of arrival, across all connections. A
 * request that became stale is dropped and its connection is closed. Source: RequestThrottler.java, Request.java
 * (isStale, isThrottlable), ZooKeeperServer.submitRequestNow (3.8.0).
 *
 * All requests pass this admission control. It admits them at once, unless request_throttle_max_requests limits the
 * number of requests in progress. Each step checks the queue, because the stall time is a deadline like others. */
#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "request/core_private.h"

enum { US_PER_MS = 1000, AT_ONCE = 64 };

/* The waiting requests of one connection. */
struct caller {
    struct client *client; /* NULL after the connection was closed; then it is in core.orphans */
    int64_t session;
    struct list held;
};

struct held {
    struct list link;      /* on core.held */
    struct list of_caller; /* on the list of its connection */
    struct caller *caller;
    int64_t arrived_us, stale_us;
    struct request_header header;
    struct buf *body; /* NULL: the creation of the session */
    struct buf *ids;  /* the client's identities when the request arrived */
};

bool admission_is_closed(const struct core *c)
{
    int32_t max = c->config->requests.max;
    return max > 0 && (!list_empty(&c->held) || c->outstanding >= max);
}

/* The first request waits until another one is complete, or until the next check. */
static void block(struct core *c)
{
    c->metrics->request_throttle_wait_count++;
    c->admission_at = c->now_us + (int64_t)c->config->requests.stall_ms * US_PER_MS;
}

void admission_hold(struct core *c, struct client *cl, const struct request_header *h, struct slice body)
{
    struct held *w = xcalloc(1, sizeof *w);
    bool first = list_empty(&c->held);
    if (!cl->caller) {
        cl->caller = xcalloc(1, sizeof *cl->caller);
        cl->caller->client = cl;
        cl->caller->session = cl->session;
        list_init(&cl->caller->held);
    }
    *w = (struct held){.caller = cl->caller,
                       .arrived_us = c->now_us,
                       .stale_us = c->now_us + (int64_t)cl->timeout_ms * US_PER_MS,
                       .header = *h,
                       .ids = buf_ref(cl->ids)};
    if (!slice_is_null(body)) w->body = buf_new(body.p, (size_t)body.len);
    list_append(&c->held, &w->link);
    list_append(&cl->caller->held, &w->of_caller);
    c->n_held++;
    cl->queued++;
    if (first) block(c);
}

static void held_free(struct core *c, struct held *w)
{
    struct caller *from = w->caller;
    if (from->client && --from->client->queued == 0) cost_release(c, from->client);
    list_remove(&w->link);
    list_remove(&w->of_caller);
    c->n_held--;
    buf_unref(w->body);
    buf_unref(w->ids);
    free(w);
    if (!list_empty(&from->held)) return;
    if (from->client)
        from->client->caller = NULL;
    else
        map_del(&c->orphans, (uint64_t)from->session);
    free(from);
}

static void drop_all(struct core *c, struct caller *from)
{
    /* held_free() frees the caller with the last request. */
    for (bool more = true; more;) {
        struct held *w = list_first(&from->held, struct held, of_caller);
        more = w->of_caller.next != &from->held;
        held_free(c, w);
    }
}

/* Drops a stale request, and all later ones of its connection. */
static void drop(struct core *c, struct held *w)
{
    struct caller *from = w->caller;
    c->metrics->stale_requests_dropped++;
    if (from->client) client_close(c, from->client);
    drop_all(c, from);
}

/* closeSession is never stale, because it is useful after its connection has closed. */
static bool is_stale(const struct core *c, const struct held *w)
{
    const struct request_limits *l = &c->config->requests;
    if (w->header.type == OP_CLOSE_SESSION) return false;
    return (l->stale_connection && !w->caller->client) || (l->stale_latency && c->now_us > w->stale_us);
}

static bool is_throttlable(int32_t type)
{
    return type != OP_PING && type != OP_CLOSE_SESSION && type != OP_CREATE_SESSION;
}

/* Processes a write of a closed connection. There is no reply. */
static void submit_without_client(struct core *c, const struct held *w)
{
    int32_t type = w->header.type;
    int64_t session = w->caller->session;
    bool ends = type == OP_CLOSE_SESSION;
    if (!w->body || !zab_serving(c->zab) || (!ends && !opcode_is_write(type))) return;
    if (type == OP_DELETE_CONTAINER) return; /* Apache's leader would execute it without an ACL check */
    if (ends && session_is_local(c, session)) {
        tracker_remove(&c->locals, session);
        return;
    }
    struct slice body = buf_slice(w->body);
    if (write_fault(c, type, body) != 0) return;
    session_upgrade(c, session, type, cursor_slice(body));
    if (!zab_serving(c->zab)) return; /* the leader has no zxid left, so it has stepped down */
    write_submit(c, session, w->header.xid, type, body, vector_trusted(buf_slice(w->ids)));
}

static void release(struct core *c, struct held *w)
{
    struct client *cl = w->caller->client;
    int64_t waited_us = c->now_us - w->arrived_us, most_ms = c->config->requests.op_wait_ms;
    if (is_stale(c, w)) c->metrics->stale_requests++;
    summary_add(&c->metrics->request_throttle_queue_time_ms, waited_us);
    list_remove(&w->link);
    if (cl) cl->asker = w->ids;
    if (!cl)
        submit_without_client(c, w);
    else if (!w->body)
        connect_create(c, cl);
    else if (!session_touch(c, cl))
        ; /* the session has started to end: no reply */
    else if (most_ms > 0 && waited_us / US_PER_MS > most_ms && is_throttlable(w->header.type))
        client_throttled(c, cl, &w->header);
    else
        client_submit(c, cl, &w->header, buf_slice(w->body));
    held_free(c, w);
}

void admission_run(struct core *c)
{
    bool moved = false;
    int64_t cost = 0;
    for (int i = 0; i < AT_ONCE && cost < COST_EXPENSIVE && !list_empty(&c->held); i++) {
        struct held *w = list_first(&c->held, struct held, link);
        bool stale = c->config->requests.drop_stale && is_stale(c, w);
        if (!stale && c->outstanding >= c->config->requests.max) break;
        moved = true;
        if (w->body) cost += cost_of(c, w->caller->session, w->header.type, buf_slice(w->body));
        if (stale)
            drop(c, w);
        else
            release(c, w);
    }
    if (list_empty(&c->held))
        c->admission_at = INT64_MAX;
    else if (c->outstanding < c->config->requests.max)
        c->admission_at = c->now_us; /* continue with the rest immediately */
    else if (moved || c->now_us >= c->admission_at)
        block(c);
}

void admission_left(struct core *c, struct client *cl)
{
    struct caller *from = cl->caller;
    if (!from) return;
    cl->caller = NULL;
    from->client = NULL;
    void *other = map_put(&c->orphans, (uint64_t)from->session, from);
    assert(!other); /* renewing the session has dropped the earlier ones */
}

void admission_remove(struct core *c, int64_t session)
{
    struct caller *from = map_get(&c->orphans, (uint64_t)session);
    if (!from) return;
    drop_all(c, from);
    if (list_empty(&c->held)) c->admission_at = INT64_MAX;
}

void admission_clear(struct core *c)
{
    while (!list_empty(&c->held)) held_free(c, list_first(&c->held, struct held, link));
    map_free(&c->orphans);
    c->admission_at = INT64_MAX;
}

int64_t admission_waiting(const struct client *cl)
{
    int64_t n = 0;
    if (cl->caller)
        list_each(l, &cl->caller->held) n++;
    return n;
}

void admission_check(const struct core *c)
{
    int64_t held = 0;
    list_each(l, &c->held) {
        const struct caller *from = list_entry(l, struct held, link)->caller;
        assert(!from->client || from->client->caller == from);
        /* The client may have sent later requests on another connection, so those of a closed one do not wait then. */
        assert(from->client || !map_get(&c->by_session, (uint64_t)from->session));
        held++;
    }
    assert(held == c->n_held);
}
