/* Watches: two tables, data and child, with the paths that client connections watch. A standard watch fires once.
 * Source: WatchManager.java, WatchStats.java, DataTree.java (3.10); docs/apache/v39.md 3. */
#ifndef TREE_WATCH_H
#define TREE_WATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "wire/proto.h"

struct watches;

enum watch_table { WATCH_DATA, WATCH_CHILD };
/* Bit flags: a client can have several modes on one path. */
enum watch_mode { WATCH_ONCE = 1, WATCH_PERSISTENT = 2, WATCH_PERSISTENT_RECURSIVE = 4, WATCH_ANY = 7 };

struct watches *watches_new(uint64_t seed);
void watches_free(struct watches *w);

/* Adds a watch. client is the id of a LINK_CLIENT connection. Recursive watches exist only in the data table. */
void watch_add(struct watches *w, enum watch_table table, enum watch_mode mode, struct slice path, int64_t client);

/* Returns true if the client has a watch with one of these modes. */
bool watch_has(const struct watches *w, enum watch_table table, enum watch_mode modes, struct slice path,
               int64_t client);
/* Removes these modes of a client's watch. Returns false if it had none of them. */
bool watch_remove(struct watches *w, enum watch_table table, enum watch_mode modes, struct slice path, int64_t client);
/* Removes all watches of a closed connection. If there are very many, some are only marked as removed, and
 * watches_tidy() frees them later. Marked watches do not fire and are not counted, except by watch_path_count(). */
void watch_remove_client(struct watches *w, int64_t client);
/* Frees up to max marked watches. Returns true if more are left. */
bool watches_tidy(struct watches *w, size_t max);
bool watches_untidy(const struct watches *w);

typedef void watch_fire_fn(void *arg, int64_t client, enum watch_event event, struct slice path);

/* Reports a change of path, as tree_changed_fn does. CREATED and DATA_CHANGED fire the data watches, CHILDREN_CHANGED
 * the child watches, DELETED both, but each client only once. Recursive watches on the path and its ancestors fire for
 * all events except CHILDREN_CHANGED. fire is called in order of client id, after one-shot watches were removed.
 * Returns the number of calls. */
size_t watch_trigger(struct watches *w, enum watch_event event, struct slice path, watch_fire_fn *fire, void *arg);

size_t watch_count(const struct watches *w); /* in both tables */
size_t watch_table_count(const struct watches *w, enum watch_table table);
size_t watch_path_count(const struct watches *w, enum watch_table table);
/* Returns the number of connections with a watch in this table. */
size_t watch_client_count(const struct watches *w, enum watch_table table);

/* Calls fn for each path that a client watches, with its modes (enum watch_mode) in the two tables. */
typedef void watch_modes_fn(void *arg, struct slice path, unsigned data_modes, unsigned child_modes);
void watch_each_of_client(const struct watches *w, int64_t client, watch_modes_fn *fn, void *arg);

/* The place of a path in one of Apache's sets (java_set.h). It is valid only for the data table. */
struct watch_place {
    uint32_t serial; /* higher for a path that was added later, until the counter wraps around */
    uint8_t bits;
};

struct watch_seen {
    struct slice path;
    int64_t client;
    struct watch_place in_server, in_client; /* among all watched paths, and among those of the client */
};

/* Calls fn for each path of a table and each of its clients, in steps. Start with *at = 0 and repeat until it returns
 * false. A step ends after a whole path once fn was called max times. A watch that exists during the whole scan is
 * reported exactly once, even if other watches change between the steps. */
typedef void watch_each_fn(void *arg, const struct watch_seen *watch);
bool watch_scan(const struct watches *w, enum watch_table table, uint64_t *at, size_t max, watch_each_fn *fn,
                void *arg);
/* Calls fn for each client that watches a path in a table. */
void watch_each_of_path(const struct watches *w, enum watch_table table, struct slice path, watch_each_fn *fn,
                        void *arg);

#endif
