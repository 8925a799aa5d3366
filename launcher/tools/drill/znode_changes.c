/* Selects the watches that can fire, writes their znodes, and finds the reads that follow. */
#include "launcher/tools/drill/znode_changes.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "control/request_trace.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/znodes/fire_watches.h"
#include "os/clock.h"
#include "wire/proto.h"

#define EVENTS_MARK "drill-events"

enum { POLL_MS = 50 };

/* op: the read of a session, or 0 */
static uint64_t key_of(int64_t session, int32_t op, struct slice path)
{
    return hash_bytes(hash_u64(hash_u64((uint64_t)session) + (uint64_t)op), path.p, (size_t)path.len);
}

/* Returns the key of the read that shows what a watch reports. */
static uint64_t key_of_watch(const struct usage_item *watch)
{
    return key_of(watch->session, watch->type == WATCH_KIND_CHILD ? OP_GET_CHILDREN : OP_GET_DATA, watch->text);
}

/* Adds the key of each read since a mark, and key_of(0, 0, path) for each request that has changed a znode or relies on
 * its version. Returns false if some of the latter may be missing. */
static bool find_touched(struct map *touched, const struct sampler *s, const char *mark)
{
    struct request_counts counts;
    char *why = NULL;
    bool is_complete = request_counts_read_since(&counts, s->testbed->ensemble.cluster.dir, mark, &why) == 0;
    free(why);

    usage_each(counter, &counts.requests) {
        if (sampler_is_of_load(s, counter->session)) continue;

        struct usage_part part;
        for (struct slice rest = counter->text; usage_part_next(&rest, counter->type, &part);) {
            bool writes = part.type == OP_SET_DATA || part.type == OP_DELETE || part.type == OP_CHECK;
            bool reads = part.type == OP_GET_DATA || part.type == OP_EXISTS || part.type == OP_GET_CHILDREN;
            if (reads) map_put(touched, key_of(counter->session, part.type, part.path), touched);
            if (writes) map_put(touched, key_of(0, 0, part.path), touched);
            if (writes && (counter->flags & USAGE_SHORTENED)) is_complete = false;
        }
    }
    request_counts_free(&counts);
    return is_complete;
}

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

    struct map touched = {0};
    bool is_complete = find_touched(&touched, s, SERVICE_MARK);
    struct bytes own = {0};
    usage_each(watch, &s->watches) {
        bytes_clear(&own);
        path_words_put(&own, watch->text);
        if (pattern && strcmp(bytes_text(&own), pattern) != 0) continue;
        if (!(watch->flags & USAGE_ON_PERSISTENT) || path_is_within(watch->text, SLICE_OF("/zookeeper"))) continue;

        /* A new version of the data would break the next conditional write of the service. */
        bool is_written = !is_complete || map_get(&touched, key_of(0, 0, watch->text));
        bool is_harmful = watch->type == WATCH_KIND_CHILD ? shows_children(&recursive, watch->text) : is_written;
        if (!is_harmful) usage_list_add(&chosen, *watch);
    }

    bytes_free(&own);
    map_free(&touched);
    usage_list_free(&recursive);
    return chosen;
}

static void mark_events(struct testbed *t)
{
    char *why = NULL;
    if (request_mark_set(t->ensemble.cluster.dir, EVENTS_MARK, &why) != 0) testbed_fail(t, EXIT_NO_ENSEMBLE, why);
}

size_t watches_trigger(struct testbed *t, struct usage_list *watches)
{
    size_t n_selected = watches->n;
    mark_events(t);
    t->fired_us = clock_us();

    /* `new-addresses` changes the connect string. */
    json_t *status = cluster_handle_status(&t->ensemble);
    if (status) watches_fire(watches, cluster_status_in(status).connect, cluster_tls(&t->ensemble.cluster));
    json_decref(status);
    return n_selected - watches->n;
}

/* Returns the patterns of the watches that need not return, as the keys of a new object. Adds the others to *due. */
static json_t *find_excused(const struct sampler *s, const struct usage_list *fired, int64_t lost,
                            struct usage_list *due)
{
    struct map touched = {0};
    find_touched(&touched, s, EVENTS_MARK);
    json_t *excused = json_object(), *renewed = json_object();
    usage_each(watch, fired) {
        if (watch->type != WATCH_KIND_DATA && watch->type != WATCH_KIND_CHILD) continue; /* it has stayed */

        struct bytes pattern = {0};
        path_words_put(&pattern, watch->text);
        bool must_return = watch->session == lost || map_get(&touched, key_of_watch(watch));
        if (watch->type == WATCH_KIND_DATA)
            must_return |= map_get(&touched, key_of(watch->session, OP_EXISTS, watch->text)) != NULL;
        if (must_return) usage_list_add(due, *watch);
        if (!must_return) json_object_set_new_nocheck(excused, bytes_text(&pattern), json_true());

        /* The routine needs only one watch for all paths that differ in their digits. */
        if (must_return && strcmp(bytes_text(&pattern), (const char *)watch->text.p) != 0)
            json_object_set_new_nocheck(renewed, bytes_text(&pattern), json_true());
        bytes_free(&pattern);
    }

    for (void *at = json_object_iter(renewed); at; at = json_object_iter_next(renewed, at))
        json_object_del(excused, json_object_iter_key(at));
    json_decref(renewed);
    map_free(&touched);
    return excused;
}

void watches_await_reads(const struct sampler *s, struct usage_list *fired, int64_t lost, struct routine *routine)
{
    json_t *excused = NULL;
    struct usage_list due = {0};
    int64_t until_us = clock_us() + ROUTINE_US;
    do {
        poll(NULL, 0, POLL_MS);
        json_decref(excused);
        usage_list_free(&due);
        excused = find_excused(s, fired, lost, &due);
    } while (json_object_size(excused) > 0 && clock_us() < until_us);

    for (void *at = json_object_iter(excused); at; at = json_object_iter_next(excused, at))
        routine_forget_watch(routine, json_object_iter_key(at));
    json_decref(excused);
    usage_list_free(fired);
    *fired = due;
}

/* Returns a new object, which has the pattern of each missing watch. Its value is true if all such watches are polled.
 */
static json_t *find_polled(const struct sampler *s, const struct usage_list *due)
{
    struct map present = {0}, touched = {0};
    usage_each(watch, &s->watches) map_put(&present, key_of_watch(watch), &present);
    mark_events(s->testbed);
    poll(NULL, 0, ROUTINE_US / US_PER_MS);
    find_touched(&touched, s, EVENTS_MARK);

    json_t *polled = json_object();
    usage_each(watch, due) {
        if (map_get(&present, key_of_watch(watch))) continue;
        struct bytes pattern = {0};
        path_words_put(&pattern, watch->text);
        bool are_polled =
            map_get(&touched, key_of_watch(watch)) && !json_is_false(json_object_get(polled, bytes_text(&pattern)));
        json_object_set_new_nocheck(polled, bytes_text(&pattern), json_boolean(are_polled));
        bytes_free(&pattern);
    }
    map_free(&touched);
    map_free(&present);
    return polled;
}

void watches_excuse_polled(const struct sampler *s, const struct usage_list *due, struct routine_differences *d)
{
    json_t *polled = NULL;
    size_t kept = 0;
    for (size_t i = 0; i < d->n; i++) {
        const struct routine_item *item = d->all[i].item;
        bool is_watch = item->rule == RULE_WATCH || item->rule == RULE_WATCHERS;
        if (is_watch && !polled && due->n > 0) polled = find_polled(s, due);
        if (!is_watch || !json_is_true(json_object_get(polled, item->key))) d->all[kept++] = d->all[i];
    }
    d->n = kept;
    json_decref(polled);
}
