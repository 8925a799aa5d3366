/* Watches: each (path, client) pair has one struct. It is on the list of its path, on the list of its client, and in a
 * hash table of pairs. */
#include "tree/watch.h"

#include <assert.h>
#include <stdlib.h>

#include "base/chains.h"
#include "base/list.h"
#include "base/map.h"
#include "base/xalloc.h"
#include "tree/java_set.h"

enum { TABLES = 2, TIDIED_AT_ONCE = 500 };

/* A watched path, whose text is stored once. */
struct watched_path {
    struct chain by_text;
    struct watch *watches;
    uint32_t count[TABLES];
    uint32_t serial; /* of the data watch with which the path became watched */
    uint32_t len;
    char text[];
};

struct watcher {
    int64_t client;
    struct watch *watches;
    uint32_t count[TABLES];
    uint32_t recursive;
    uint8_t bits; /* the size of Apache's table of its data watches */
    bool gone;    /* its connection is closed; its watches are freed in steps */
    struct watcher *tidied_next;
};

struct watch {
    struct chain by_pair;
    struct watched_path *path;
    struct watcher *watcher;
    struct watch *path_next, **path_at; /* path_at, watcher_at: the pointer that points to this struct */
    struct watch *watcher_next, **watcher_at;
    uint32_t serial;       /* of the data watch */
    uint8_t modes[TABLES]; /* of enum watch_mode; at least one is not 0 */
};

struct watches {
    uint64_t seed;
    struct chains paths;      /* struct watched_path, by text */
    struct chains pairs;      /* struct watch, by path and watcher */
    struct map watchers;      /* client -> struct watcher */
    struct watcher *untidied; /* closed ones that still have watches */
    size_t recursive;         /* number of recursive watches; if 0, ancestors need not be checked */
    size_t counts[TABLES], path_counts[TABLES], watcher_counts[TABLES];
    uint32_t serial; /* counts the added data watches */
    uint8_t bits;    /* the size of Apache's table of the paths with a data watch */
    int64_t *firing; /* reusable memory for struct notified_clients */
    size_t firing_cap;
};

/* The clients to notify about an event. */
struct notified_clients {
    int64_t *clients;
    size_t count, cap;
};

/* --- scanning in steps --- */

/* Calls fn for each watch of a path in a table, and returns their number. */
static size_t visit_path(const struct watches *w, enum watch_table table, const struct watched_path *p,
                         watch_each_fn *fn, void *arg)
{
    size_t seen = 0;
    for (const struct watch *watch = p->count[table] > 0 ? p->watches : NULL; watch; watch = watch->path_next) {
        if (!watch->modes[table] || watch->watcher->gone) continue;
        fn(arg, &(struct watch_seen){.path = slice_of(p->text, p->len),
                                     .client = watch->watcher->client,
                                     .in_server = {p->serial, w->bits},
                                     .in_client = {watch->serial, watch->watcher->bits}});
        seen++;
    }
    return seen;
}

static uint64_t reversed(uint64_t x)
{
    for (unsigned width = 32; width > 0; width /= 2) {
        uint64_t mask = UINT64_MAX / ((UINT64_C(1) << width) + 1);
        x = (x >> width & mask) | (x & mask) << width;
    }
    return x;
}

/* Buckets are visited in the order of their bit-reversed numbers. If the table doubles between two steps, a visited
 * bucket is split into buckets that count as visited, too, and the others are still ahead. *at is such a reversed
 * number. */
bool watch_scan(const struct watches *w, enum watch_table table, uint64_t *at, size_t max, watch_each_fn *fn, void *arg)
{
    enum { EMPTY_MAX = 16384 };
    size_t seen = 0, visited = 0;
    if (w->paths.cap == 0) return false;
    uint64_t step = UINT64_MAX / w->paths.cap + 1;
    do {
        uint64_t bucket = reversed(*at);
        for (const struct chain *c = chains_at(&w->paths, bucket); c; c = c->next) {
            const struct watched_path *p = list_entry(c, struct watched_path, by_text);
            bool elsewhere = (c->hash & (w->paths.cap - 1)) != bucket; /* its bucket has not been moved yet */
            if (!elsewhere) seen += visit_path(w, table, p, fn, arg);
        }
        *at += step;
    } while (*at != 0 && seen < max && ++visited < EMPTY_MAX);
    return *at != 0;
}

/* --- paths --- */

static struct watched_path *path_get(const struct watches *w, struct slice text)
{
    if (text.len < 0) return NULL;
    struct chain *at = chains_at(&w->paths, hash_bytes(w->seed, text.p, (size_t)text.len));
    for (; at; at = at->next) {
        struct watched_path *p = list_entry(at, struct watched_path, by_text);
        if (p->len == (uint32_t)text.len && memcmp(p->text, text.p, p->len) == 0) return p;
    }
    return NULL;
}

static struct watched_path *path_make(struct watches *w, struct slice text)
{
    struct watched_path *p = path_get(w, text);
    if (p) return p;
    p = xmalloc(sizeof *p + (size_t)text.len);
    *p = (struct watched_path){.len = (uint32_t)text.len};
    memcpy(p->text, text.p, p->len);
    chains_insert(&w->paths, &p->by_text, hash_bytes(w->seed, p->text, p->len));
    return p;
}

static void path_drop_if_idle(struct watches *w, struct watched_path *p)
{
    if (p->watches) return;
    assert(p->count[WATCH_DATA] == 0 && p->count[WATCH_CHILD] == 0);
    chains_remove(&w->paths, &p->by_text);
    free(p);
}

/* --- watchers --- */

static struct watcher *watcher_make(struct watches *w, int64_t client)
{
    struct watcher *watcher = map_get(&w->watchers, (uint64_t)client);
    if (watcher) return watcher;
    watcher = xmalloc(sizeof *watcher);
    *watcher = (struct watcher){.client = client};
    map_put(&w->watchers, (uint64_t)client, watcher);
    return watcher;
}

/* Marks a watcher as closed. Its watches no longer count or fire. */
static void watcher_go(struct watches *w, struct watcher *watcher)
{
    for (int t = 0; t < TABLES; t++) {
        w->counts[t] -= watcher->count[t];
        w->watcher_counts[t] -= watcher->count[t] > 0;
    }
    w->recursive -= watcher->recursive;
    watcher->gone = true;
    watcher->tidied_next = w->untidied;
    w->untidied = watcher;
}

static void watcher_drop_if_idle(struct watches *w, struct watcher *watcher)
{
    if (watcher->watches || watcher->gone) return;
    assert(watcher->count[WATCH_DATA] == 0 && watcher->count[WATCH_CHILD] == 0 && watcher->recursive == 0);
    map_del(&w->watchers, (uint64_t)watcher->client);
    free(watcher);
}

/* --- watches --- */

static uint64_t pair_hash(const struct watches *w, const struct watched_path *path, const struct watcher *watcher)
{
    return hash_u64(hash_u64((uint64_t)(uintptr_t)watcher + w->seed) + (uint64_t)(uintptr_t)path);
}

static struct watch *watch_get(const struct watches *w, const struct watched_path *path, int64_t client)
{
    const struct watcher *watcher = map_get(&w->watchers, (uint64_t)client);
    if (!watcher) return NULL;
    for (struct chain *at = chains_at(&w->pairs, pair_hash(w, path, watcher)); at; at = at->next) {
        struct watch *watch = list_entry(at, struct watch, by_pair);
        if (watch->path == path && watch->watcher == watcher) return watch;
    }
    return NULL;
}

static struct watch *watch_make(struct watches *w, struct watched_path *path, struct watcher *watcher)
{
    struct watch *watch = xmalloc(sizeof *watch);
    *watch = (struct watch){.path = path, .watcher = watcher};
    watch->path_next = path->watches;
    watch->path_at = &path->watches;
    if (watch->path_next) watch->path_next->path_at = &watch->path_next;
    path->watches = watch;
    watch->watcher_next = watcher->watches;
    watch->watcher_at = &watcher->watches;
    if (watch->watcher_next) watch->watcher_next->watcher_at = &watch->watcher_next;
    watcher->watches = watch;
    chains_insert(&w->pairs, &watch->by_pair, pair_hash(w, path, watcher));
    return watch;
}

/* Records the place of a new data watch in Apache's sets. The set of a client is replaced after it was empty. */
static void watch_take_place(struct watches *w, struct watch *watch)
{
    struct watcher *watcher = watch->watcher;
    uint32_t of_client = watcher->count[WATCH_DATA];
    watch->serial = ++w->serial;
    if (watch->path->count[WATCH_DATA] == 1) watch->path->serial = watch->serial;

    watcher->bits = java_bits_grown(of_client > 1 ? watcher->bits : JAVA_BITS_DEFAULT, of_client);
    w->bits = java_bits_grown(w->bits, w->path_counts[WATCH_DATA]);
}

/* All changes of modes go through here, which updates the counters. */
static void watch_become(struct watches *w, struct watch *watch, enum watch_table table, unsigned to)
{
    unsigned from = watch->modes[table];
    watch->modes[table] = (uint8_t)to;
    if (from & ~to & WATCH_PERSISTENT_RECURSIVE) w->recursive--, watch->watcher->recursive--;
    if (to & ~from & WATCH_PERSISTENT_RECURSIVE) w->recursive++, watch->watcher->recursive++;
    if (!from && to) {
        w->counts[table]++;
        if (watch->path->count[table]++ == 0) w->path_counts[table]++;
        if (watch->watcher->count[table]++ == 0) w->watcher_counts[table]++;
        if (table == WATCH_DATA) watch_take_place(w, watch);
    } else if (from && !to) {
        w->counts[table]--;
        if (--watch->path->count[table] == 0) w->path_counts[table]--;
        if (--watch->watcher->count[table] == 0) w->watcher_counts[table]--;
    }
}

static void watch_unlink(struct watches *w, struct watch *watch)
{
    chains_remove(&w->pairs, &watch->by_pair);
    *watch->path_at = watch->path_next;
    if (watch->path_next) watch->path_next->path_at = watch->path_at;
    *watch->watcher_at = watch->watcher_next;
    if (watch->watcher_next) watch->watcher_next->watcher_at = watch->watcher_at;
    path_drop_if_idle(w, watch->path);
    watcher_drop_if_idle(w, watch->watcher);
    free(watch);
}

static void watch_drop_if_idle(struct watches *w, struct watch *watch)
{
    if (!watch->modes[WATCH_DATA] && !watch->modes[WATCH_CHILD]) watch_unlink(w, watch);
}

/* --- firing --- */

static void notified_add(struct notified_clients *g, int64_t client)
{
    if (g->count == g->cap) {
        g->cap = g->cap > 0 ? g->cap * 2 : 16;
        g->clients = xrealloc(g->clients, g->cap * sizeof *g->clients);
    }
    g->clients[g->count++] = client;
}

/* Collects the clients that watch the path itself in one table, and removes one-shot watches. */
static void gather_path(struct watches *w, struct notified_clients *g, struct slice path, enum watch_table table)
{
    struct watched_path *p = path_get(w, path);
    if (!p || p->count[table] == 0) return;
    for (struct watch *watch = p->watches, *next; watch; watch = next) {
        next = watch->path_next;
        unsigned modes = watch->modes[table];
        if (!modes || watch->watcher->gone) continue;
        notified_add(g, watch->watcher->client);
        if (!(modes & WATCH_ONCE)) continue;
        watch_become(w, watch, table, modes & ~(unsigned)WATCH_ONCE);
        watch_drop_if_idle(w, watch);
    }
}

/* Collects the clients with a recursive watch on an ancestor of the path. */
static void gather_above(struct watches *w, struct notified_clients *g, struct slice path)
{
    while (path.len > 1) {
        do path.len--;
        while (path.len > 0 && path.p[path.len] != '/');
        struct watched_path *p = path_get(w, path.len > 0 ? path : SLICE_OF("/"));
        if (!p || p->count[WATCH_DATA] == 0) continue;
        for (struct watch *watch = p->watches; watch; watch = watch->path_next) {
            if ((watch->modes[WATCH_DATA] & WATCH_PERSISTENT_RECURSIVE) && !watch->watcher->gone)
                notified_add(g, watch->watcher->client);
        }
    }
}

static int by_client(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return x < y ? -1 : x > y;
}

/* --- public functions --- */

struct watches *watches_new(uint64_t seed)
{
    struct watches *w = xcalloc(1, sizeof *w);
    w->seed = seed;
    w->bits = JAVA_BITS_DEFAULT;
    return w;
}

void watches_free(struct watches *w)
{
    if (!w) return;
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&w->watchers, &at));) watcher_go(w, slot->value);
    map_free(&w->watchers);
    while (watches_tidy(w, SIZE_MAX)) continue;
    chains_free(&w->pairs);
    chains_free(&w->paths);
    free(w->firing);
    free(w);
}

void watch_add(struct watches *w, enum watch_table table, enum watch_mode mode, struct slice path, int64_t client)
{
    assert(table == WATCH_DATA || !(mode & WATCH_PERSISTENT_RECURSIVE));
    assert(!slice_is_null(path));
    struct watched_path *p = path_make(w, path);
    struct watch *watch = watch_get(w, p, client);
    if (!watch) watch = watch_make(w, p, watcher_make(w, client));
    watch_become(w, watch, table, watch->modes[table] | mode);
}

bool watch_has(const struct watches *w, enum watch_table table, enum watch_mode modes, struct slice path,
               int64_t client)
{
    const struct watched_path *p = path_get(w, path);
    const struct watch *watch = p ? watch_get(w, p, client) : NULL;
    return watch && (watch->modes[table] & modes);
}

bool watch_remove(struct watches *w, enum watch_table table, enum watch_mode modes, struct slice path, int64_t client)
{
    struct watched_path *p = path_get(w, path);
    struct watch *watch = p ? watch_get(w, p, client) : NULL;
    if (!watch || !(watch->modes[table] & modes)) return false;
    watch_become(w, watch, table, watch->modes[table] & ~(unsigned)modes);
    watch_drop_if_idle(w, watch);
    return true;
}

void watch_remove_client(struct watches *w, int64_t client)
{
    struct watcher *watcher = map_del(&w->watchers, (uint64_t)client);
    if (!watcher) return;
    watcher_go(w, watcher);
    watches_tidy(w, TIDIED_AT_ONCE);
}

bool watches_tidy(struct watches *w, size_t max)
{
    while (w->untidied && max > 0) {
        struct watcher *watcher = w->untidied;
        for (struct watch *watch; (watch = watcher->watches) && max > 0; max--) {
            for (int t = 0; t < TABLES; t++) {
                if (watch->modes[t] && --watch->path->count[t] == 0) w->path_counts[t]--;
            }
            watch_unlink(w, watch);
        }
        if (watcher->watches) break;
        w->untidied = watcher->tidied_next;
        free(watcher);
    }
    return w->untidied != NULL;
}

bool watches_untidy(const struct watches *w)
{
    return w->untidied != NULL;
}

size_t watch_trigger(struct watches *w, enum watch_event event, struct slice path, watch_fire_fn *fire, void *arg)
{
    if (watch_count(w) == 0) return 0;
    bool child = event == EVENT_CHILDREN_CHANGED || event == EVENT_DELETED, data = event != EVENT_CHILDREN_CHANGED;
    /* Taken out of w, because fire may call watch_trigger() again. */
    struct notified_clients g = {.clients = w->firing, .cap = w->firing_cap};
    w->firing = NULL;
    w->firing_cap = 0;
    if (data) gather_path(w, &g, path, WATCH_DATA);
    if (child) gather_path(w, &g, path, WATCH_CHILD);
    if (data && w->recursive > 0) gather_above(w, &g, path);
    if (g.count > 1) qsort(g.clients, g.count, sizeof *g.clients, by_client);
    size_t fired = 0;
    for (size_t i = 0; i < g.count; i++) {
        if (i > 0 && g.clients[i] == g.clients[i - 1]) continue;
        fire(arg, g.clients[i], event, path);
        fired++;
    }
    free(w->firing);
    w->firing = g.clients;
    w->firing_cap = g.cap;
    return fired;
}

void watch_each_of_client(const struct watches *w, int64_t client, watch_modes_fn *fn, void *arg)
{
    const struct watcher *watcher = map_get(&w->watchers, (uint64_t)client);
    for (const struct watch *watch = watcher ? watcher->watches : NULL; watch; watch = watch->watcher_next)
        fn(arg, slice_of(watch->path->text, watch->path->len), watch->modes[WATCH_DATA], watch->modes[WATCH_CHILD]);
}

void watch_each_of_path(const struct watches *w, enum watch_table table, struct slice path, watch_each_fn *fn,
                        void *arg)
{
    const struct watched_path *p = path_get(w, path);
    if (p) visit_path(w, table, p, fn, arg);
}

size_t watch_count(const struct watches *w)
{
    return w->counts[WATCH_DATA] + w->counts[WATCH_CHILD];
}

size_t watch_table_count(const struct watches *w, enum watch_table table)
{
    return w->counts[table];
}

size_t watch_path_count(const struct watches *w, enum watch_table table)
{
    return w->path_counts[table];
}

size_t watch_client_count(const struct watches *w, enum watch_table table)
{
    return w->watcher_counts[table];
}
