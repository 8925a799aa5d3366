/* Selects the watches that can fire, writes their znodes, and finds the reads that follow. */
#include "launcher/tools/drill/znode_changes.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "control/request_trace.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/tools/drill/fire_watches.h"
#include "os/clock.h"
#include "wire/proto.h"

#define EVENTS_MARK "drill-events"

enum { POLL_MS = 50 };

static uint64_t key_of_write(struct slice path)
{
    return hash_bytes(0, path.p, (size_t)path.len);
}

/* Adds the key of each read since a mark, and key_of_write() for each request that has changed a znode or relies on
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
            uint64_t read = sampler_key_of_read(counter->session, part.type, part.path);
            if (read) map_put(touched, read, touched);
            if (writes) map_put(touched, key_of_write(part.path), touched);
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

/* Sets *is_limited as watches_are_limited() describes. */
static struct usage_list choose_watches(const struct sampler *s, const char *pattern, bool *is_limited)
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
        bool is_on_children = watch->type == WATCH_KIND_CHILD;
        bool is_harmful = is_on_children ? shows_children(&recursive, watch->text)
                                         : map_get(&touched, key_of_write(watch->text)) != NULL;
        if (is_harmful) continue;

        if (is_on_children || is_complete)
            usage_list_add(&chosen, *watch);
        else
            *is_limited = true;
    }

    bytes_free(&own);
    map_free(&touched);
    usage_list_free(&recursive);
    return chosen;
}

struct usage_list watches_to_fire(const struct sampler *s, const char *pattern)
{
    bool is_limited = false;
    return choose_watches(s, pattern, &is_limited);
}

bool watches_are_limited(const struct sampler *s)
{
    bool is_limited = false;
    struct usage_list chosen = choose_watches(s, NULL, &is_limited);
    usage_list_free(&chosen);
    return is_limited;
}

size_t watches_trigger(struct testbed *t, struct usage_list *watches)
{
    size_t n_selected = watches->n;
    char *why = NULL;
    if (request_mark_set(t->ensemble.cluster.dir, EVENTS_MARK, &why) != 0) testbed_fail(t, EXIT_NO_ENSEMBLE, why);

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
        bool must_return = watch->session == lost || map_get(&touched, sampler_key_of_watch(watch));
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
    struct map present = {0};
    usage_each(watch, &s->watches) map_put(&present, sampler_key_of_watch(watch), &present);

    json_t *polled = json_object();
    usage_each(watch, due) {
        if (map_get(&present, sampler_key_of_watch(watch))) continue;
        struct bytes pattern = {0};
        path_words_put(&pattern, watch->text);
        bool are_polled = map_get(&s->reads, sampler_key_of_watch(watch)) &&
                          !json_is_false(json_object_get(polled, bytes_text(&pattern)));
        json_object_set_new_nocheck(polled, bytes_text(&pattern), json_boolean(are_polled));
        bytes_free(&pattern);
    }
    map_free(&present);
    return polled;
}

bool watches_excuse_polled(const struct sampler *s, const struct usage_list *due, struct routine_differences *d)
{
    json_t *polled = NULL;
    size_t kept = 0;
    for (size_t i = 0; i < d->n; i++) {
        const struct routine_item *item = d->all[i].item;
        bool is_watch = item->rule == RULE_WATCH || item->rule == RULE_WATCHERS;
        if (is_watch && !polled && due->n > 0) polled = find_polled(s, due);
        if (!is_watch || !json_is_true(json_object_get(polled, item->key))) d->all[kept++] = d->all[i];
    }

    bool has_removed = kept < d->n;
    d->n = kept;
    json_decref(polled);
    return has_removed;
}
