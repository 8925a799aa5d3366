/* Selects the watches that can fire, writes their znodes, and finds the reads that follow. */
#include "launcher/tools/drill/znode_changes.h"

#include <poll.h>
#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/zk.h"
#include "control/request_trace.h"
#include "launcher/cluster/cluster_status.h"
#include "os/clock.h"

#define EVENTS_MARK "drill-events"
#define CHILD_NAME  "pseudo-cluster-drill"

enum { POLL_MS = 50, SESSION_MS = 10000, WRITES_WITHIN_US = 30 * US_PER_S };

static uint64_t key_of(int64_t session, struct slice path)
{
    return hash_bytes(hash_u64((uint64_t)session), path.p, (size_t)path.len);
}

/* The requests since a mark. */
struct touched {
    struct map written; /* key_of(0, path), if a request has changed the znode or relies on its version */
    struct map read;    /* key_of(session, path) */
    bool lacks_writes;
};

/* The caller frees both maps. */
static struct touched find_touched(const struct sampler *s, const char *mark)
{
    struct request_counts counts;
    char *why = NULL;
    bool has_failed = request_counts_read_since(&counts, s->testbed->ensemble.cluster.dir, mark, &why) != 0;
    struct touched found = {.lacks_writes = has_failed || counts.uncounted.n > 0};
    free(why);

    usage_each(counter, &counts.requests) {
        if (sampler_is_of_load(s, counter->session)) continue;

        struct usage_part part;
        for (struct slice rest = counter->text; usage_part_next(&rest, counter->type, &part);) {
            bool writes = part.type == OP_SET_DATA || part.type == OP_DELETE || part.type == OP_CHECK;
            bool reads = part.type == OP_GET_DATA || part.type == OP_EXISTS || part.type == OP_GET_CHILDREN;
            if (writes) map_put(&found.written, key_of(0, part.path), &found);
            if (reads) map_put(&found.read, key_of(counter->session, part.path), &found);
            found.lacks_writes |= writes && (counter->flags & USAGE_SHORTENED);
        }
    }
    request_counts_free(&counts);
    return found;
}

/* --- the choice --- */

/* A recursive watch would report the child by its name. */
static bool shows_children(const struct usage_list *recursive, struct slice path)
{
    usage_each(watch, recursive) {
        if (path_is_within(path, watch->text)) return true;
    }
    return false;
}

struct usage_list watches_to_fire(const struct sampler *s, const char *pattern)
{
    struct usage_list chosen = {0}, recursive = {0};
    usage_each(watch, &s->watches) {
        if (watch->type == WATCH_KIND_RECURSIVE) usage_list_add(&recursive, *watch);
    }

    struct touched touched = find_touched(s, SERVICE_MARK);
    struct bytes own = {0};
    usage_each(watch, &s->watches) {
        bytes_clear(&own);
        path_words_put(&own, watch->text);
        if (pattern && !slice_equal(bytes_slice(&own), slice_str(pattern))) continue;
        if (!(watch->flags & USAGE_ON_PERSISTENT) || path_is_within(watch->text, SLICE_OF("/zookeeper"))) continue;

        /* A new version of the data would break the next conditional write of the service. */
        bool is_written = touched.lacks_writes || map_get(&touched.written, key_of(0, watch->text));
        bool is_harmful = watch->type == WATCH_KIND_CHILD ? shows_children(&recursive, watch->text) : is_written;
        if (!is_harmful) usage_list_add(&chosen, *watch);
    }

    bytes_free(&own);
    map_free(&touched.written);
    map_free(&touched.read);
    usage_list_free(&recursive);
    return chosen;
}

/* --- the writes --- */

struct change {
    struct zk *zk;
    const char *path;
    bool is_applied;
};

static void take_result(void *change, const struct zk_reply *reply)
{
    struct cursor results = zk_multi_results(reply);
    struct zk_reply first;
    bool is_refused = reply->err || (reply->op == OP_MULTI &&
                                     (!zk_multi_next(&results, &first) || first.err || first.op == OP_ERROR));
    ((struct change *)change)->is_applied = !is_refused;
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
        {OP_CREATE, child, SLICE_OF(""), vector_trusted(bytes_slice(&acl)), MODE_PERSISTENT, 0, 0},
        {OP_DELETE, child, .version = -1}};
    zk_multi(c->zk, ops, 2, take_result, c);
    free(child);
    bytes_free(&acl);
}

/* One write fires the watches of all sessions. */
static uint64_t key_of_change(const struct usage_item *watch)
{
    return key_of(watch->type == WATCH_KIND_CHILD, watch->text);
}

void watches_fire(struct testbed *t, struct usage_list *watches)
{
    char *why = NULL;
    if (request_mark_set(t->ensemble.cluster.dir, EVENTS_MARK, &why) != 0) testbed_fail(t, EXIT_NO_ENSEMBLE, why);

    /* `new-addresses` changes the connect string. */
    json_t *status = cluster_handle_status(&t->ensemble);
    const struct zk_config config = {.hosts = cluster_status_in(status).connect,
                                     .tls = cluster_tls(&t->ensemble.cluster),
                                     .timeout = SESSION_MS,
                                     .own = true};
    const char *malformed;
    struct zk *zk = status ? zk_open(&config, &malformed) : NULL;

    struct change *changes = xcalloc(watches->n + 1, sizeof *changes), *c = changes;
    struct map index = {0};
    usage_each(watch, watches) {
        if (!zk || map_get(&index, key_of_change(watch))) continue;
        *c = (struct change){zk, (const char *)watch->text.p, false};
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
    json_decref(status);
}

/* --- the reads --- */

/* Returns the patterns of the watches that need not return, as the keys of a new object. */
static json_t *find_unread(const struct sampler *s, const struct usage_list *fired, int64_t lost)
{
    struct touched touched = find_touched(s, EVENTS_MARK);
    json_t *unread = json_object(), *renewed = json_object();
    usage_each(watch, fired) {
        if (watch->type != WATCH_KIND_DATA && watch->type != WATCH_KIND_CHILD) continue; /* it has stayed */

        struct bytes pattern = {0};
        path_words_put(&pattern, watch->text);
        bool is_read = watch->session == lost || map_get(&touched.read, key_of(watch->session, watch->text));
        if (!is_read) json_object_set_new_nocheck(unread, bytes_text(&pattern), json_true());

        /* The routine needs only one watch for all paths that differ in their digits. */
        if (is_read && !slice_equal(bytes_slice(&pattern), watch->text))
            json_object_set_new_nocheck(renewed, bytes_text(&pattern), json_true());
        bytes_free(&pattern);
    }

    for (void *at = json_object_iter(renewed); at; at = json_object_iter_next(renewed, at))
        json_object_del(unread, json_object_iter_key(at));
    json_decref(renewed);
    map_free(&touched.written);
    map_free(&touched.read);
    return unread;
}

void watches_await_reads(const struct sampler *s, const struct usage_list *fired, int64_t lost, struct routine *routine)
{
    json_t *unread = NULL;
    int64_t until_us = clock_us() + ROUTINE_US;
    do {
        poll(NULL, 0, POLL_MS);
        json_decref(unread);
        unread = find_unread(s, fired, lost);
    } while (json_object_size(unread) > 0 && clock_us() < until_us);

    for (void *at = json_object_iter(unread); at; at = json_object_iter_next(unread, at))
        routine_forget_watch(routine, json_object_iter_key(at));
    json_decref(unread);
}
