/* Sends all writes at once, and collects their results. */
#include "launcher/tools/drill/fire_watches.h"

#include <stdlib.h>

#include "base/map.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/zk.h"
#include "os/clock.h"
#include "tree/acl.h"

#define CHILD_NAME "pseudo-cluster-event"

enum { POLL_MS = 50, SESSION_MS = 10000, WRITES_WITHIN_US = 30 * US_PER_S };

struct change {
    struct zk *zk;
    const char *path;
    bool is_applied;
};

static void take_result(void *change, const struct zk_reply *reply)
{
    bool is_applied = reply->err == 0;
    if (is_applied && reply->op == OP_MULTI) {
        struct cursor results = zk_multi_results(reply);
        struct zk_reply first;
        is_applied = zk_multi_next(&results, &first) && first.op != OP_ERROR;
    }
    ((struct change *)change)->is_applied = is_applied;
}

static void write_same_data(void *change, const struct zk_reply *read)
{
    struct change *c = change;
    if (read->err == 0) zk_set(c->zk, c->path, read->data, read->stat.version, take_result, c);
}

/* The readers of a log can wait for each sequence number, so the child must not use one up. */
static void create_and_delete_child(struct change *c)
{
    char *child = xasprintf("%s/" CHILD_NAME, c->path[1] ? c->path : "");
    const struct zk_op ops[] = {
        {.type = OP_CREATE, .path = child, .data = SLICE_OF(""), .acl = ACL_WORLD_ALL, .counter = COUNTER_KEEP},
        {.type = OP_DELETE, .path = child, .version = -1}};
    zk_multi(c->zk, ops, 2, take_result, c);
    free(child);
}

/* One write fires the watches of all sessions. */
static uint64_t key_of_change(const struct usage_item *watch)
{
    return hash_bytes(watch->type == WATCH_KIND_CHILD, watch->text.p, (size_t)watch->text.len);
}

void watches_fire(struct usage_list *watches, const char *connect, struct tls_context *tls)
{
    const char *malformed;
    struct zk *zk =
        zk_open(&(struct zk_config){.hosts = connect, .tls = tls, .timeout = SESSION_MS, .own = true}, &malformed);

    struct change *changes = xcalloc(watches->n + 1, sizeof *changes), *c = changes;
    struct map index = {0};
    usage_each(watch, watches) {
        if (!zk || map_get(&index, key_of_change(watch))) continue;
        *c = (struct change){.zk = zk, .path = (const char *)watch->text.p};
        map_put(&index, key_of_change(watch), c);
        if (watch->type == WATCH_KIND_CHILD)
            create_and_delete_child(c++);
        else
            zk_get(zk, (const char *)watch->text.p, NULL, write_same_data, c++);
    }
    for (int64_t until_us = clock_us() + WRITES_WITHIN_US; zk && !zk_is_idle(zk) && clock_us() < until_us;)
        zk_step(zk, POLL_MS);
    if (zk) zk_close(zk, SESSION_MS);

    struct usage_list fired = {0};
    usage_each(watch, watches) {
        const struct change *change = map_get(&index, key_of_change(watch));
        if (change && change->is_applied) usage_list_add(&fired, *watch);
    }
    usage_list_free(watches);
    *watches = fired;

    map_free(&index);
    free(changes);
}
