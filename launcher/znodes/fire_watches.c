/* Sends all writes at once, and collects their results. */
#include "launcher/znodes/fire_watches.h"

#include <stdlib.h>

#include "base/map.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/znodes/sequences.h"
#include "os/clock.h"

#define CHILD_NAME "pseudo-cluster-event"

enum { POLL_MS = 50, SESSION_MS = 10000, WRITES_WITHIN_US = 30 * US_PER_S };

struct change {
    struct zk *zk;
    const char *path;
    int32_t n_unchecked; /* sequential children that are not known to be ephemeral */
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

static void create_and_delete_child(struct change *c)
{
    struct bytes acl = {0};
    bytes_i32(&acl, 1);
    jute_put_acl_entry(&acl, (struct acl_entry){PERM_ALL, {SLICE_OF("world"), SLICE_OF("anyone")}});

    char *child = xasprintf("%s/" CHILD_NAME, c->path[1] ? c->path : "");
    const struct zk_op ops[] = {
        {OP_CREATE, child, SLICE_OF(""), vector_trusted(slice_of(acl.data, acl.len)), .mode = MODE_PERSISTENT},
        {OP_DELETE, child, .version = -1}};
    zk_multi(c->zk, ops, 2, take_result, c);
    free(child);
    bytes_free(&acl);
}

static void check_child(void *change, const struct zk_reply *child)
{
    struct change *c = change;
    if (child->err == 0 && child->stat.ephemeral_owner != 0 && --c->n_unchecked == 0) create_and_delete_child(c);
}

/* A child uses up a sequence number, and the readers of a log can wait for that number. So the parent is written only
 * if it is known to have no persistent sequential child. */
static void change_children(void *change, const struct zk_reply *list)
{
    struct change *c = change;
    if (list->err != 0) return;

    int32_t counter = sequence_of_stat(list->stat.cversion, list->stat.num_children);
    const struct vector names = list->names;
    struct cursor at = vector_elements(names);
    for (int32_t i = 0; i < names.count; i++) {
        struct slice name;
        jute_get_string(&at, &name);
        if (!sequence_is_in_name(name, counter)) continue;

        char *child = xasprintf("%s/%.*s", c->path[1] ? c->path : "", SLICE_ARG(name));
        c->n_unchecked++;
        zk_exists(c->zk, child, NULL, check_child, c);
        free(child);
    }
    if (c->n_unchecked == 0) create_and_delete_child(c);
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
            zk_children(zk, (const char *)watch->text.p, NULL, change_children, c++);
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
