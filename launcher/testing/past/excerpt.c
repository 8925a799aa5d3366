/* Applies snapshots and transactions to an excerpt of the tree. A committed operation cannot fail, because the leader
 * has checked it. So the children of a znode can be counted without their names. */
#include "launcher/testing/past/excerpt.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "control/znode_owner.h"
#include "tree/tree.h"

/* NOLINTBEGIN(bugprone-casting-through-void): the casts of intrusive containers */

bool txn_type_creates(int32_t type)
{
    return type == OP_CREATE || type == OP_CREATE2 || type == OP_CREATE_CONTAINER || type == OP_CREATE_TTL;
}

bool txn_type_deletes(int32_t type)
{
    return type == OP_DELETE || type == OP_DELETE_CONTAINER;
}

/* --- ephemeral znodes --- */

static uint64_t hash_of(struct slice path)
{
    return hash_bytes(0, path.p, (size_t)path.len);
}

static struct ephemeral *find(const struct excerpt *x, struct slice path)
{
    if (x->ephemerals.count == 0) return NULL;
    for (struct chain *c = chains_at(&x->ephemerals, hash_of(path)); c; c = c->next) {
        struct ephemeral *e = list_entry(c, struct ephemeral, by_path);
        if (slice_equal(e->path, path)) return e;
    }
    return NULL;
}

/* Returns true if an ephemeral znode with this path can own x->path. The one with the lowest *rank does. */
static bool rank_of(const struct excerpt *x, struct slice path, int32_t created, int64_t *rank)
{
    struct owner_search search = {.path = x->path};
    owner_search_add(&search, path, 1, created);
    owner_search_free(&search);
    *rank = search.sequence;
    return search.session != 0;
}

static void add_ephemeral(struct excerpt *x, struct slice path, int64_t session)
{
    struct ephemeral *e = xcalloc(1, sizeof *e + (size_t)path.len);
    memcpy(e->text, path.p, (size_t)path.len);
    e->path = slice_of(e->text, (size_t)path.len);
    e->session = session;
    chains_insert(&x->ephemerals, &e->by_path, hash_of(path));

    struct list *owned = map_get(&x->sessions, (uint64_t)session);
    if (!owned) {
        owned = xmalloc(sizeof *owned);
        list_init(owned);
        map_put(&x->sessions, (uint64_t)session, owned);
    }
    list_append(owned, &e->of_session);

    int64_t rank;
    if (rank_of(x, path, x->created, &rank)) heap_set(&x->contenders, &e->rank, rank);
    if (x->on_ephemeral) x->on_ephemeral(x->arg, e, 1);
    x->changes++;
}

static void remove_ephemeral(struct excerpt *x, struct ephemeral *e)
{
    if (x->on_ephemeral) x->on_ephemeral(x->arg, e, -1);
    chains_remove(&x->ephemerals, &e->by_path);
    heap_remove(&x->contenders, &e->rank);
    list_remove(&e->of_session);
    if (list_empty(map_get(&x->sessions, (uint64_t)e->session))) free(map_del(&x->sessions, (uint64_t)e->session));
    free(e);
    x->changes++;
}

/* --- changes --- */

static bool is_child(const struct excerpt *x, struct slice path)
{
    int32_t name_at = x->path.len == 1 ? 1 : x->path.len + 1;
    if (path.len <= name_at || !path_is_within(path, x->path)) return false;
    return !memchr(path.p + name_at, '/', (size_t)(path.len - name_at));
}

static void set_data(struct excerpt *x, struct slice path, struct slice data)
{
    if (!slice_equal(path, x->path)) return;
    x->znode.exists = true;
    bytes_clear(&x->znode.data);
    if (data.len > 0) bytes_put(&x->znode.data, data.p, (size_t)data.len);
    x->changes++;
}

/* session: the owner of an ephemeral znode, else 0. */
static void create(struct excerpt *x, struct slice path, struct slice data, int64_t session)
{
    if (!path_is_within(path, x->top)) return;
    set_data(x, path, data);
    if (is_child(x, path)) {
        x->znode.n_children++;
        x->changes++;
    }
    if (session && !find(x, path)) add_ephemeral(x, path, session);
}

/* The path may belong to the ephemeral znode that is freed. */
static void delete_znode(struct excerpt *x, struct slice path)
{
    if (!path_is_within(path, x->top)) return;
    if (slice_equal(path, x->path)) {
        x->znode.exists = false;
        bytes_clear(&x->znode.data);
        x->changes++;
    } else if (is_child(x, path)) {
        x->znode.n_children--;
        x->changes++;
    }

    struct ephemeral *e = find(x, path);
    if (e) remove_ephemeral(x, e);
}

/* The transaction does not list the ephemeral znodes of the session if there are many. */
static void close_session(struct excerpt *x, int64_t session)
{
    for (struct list *owned; (owned = map_get(&x->sessions, (uint64_t)session));)
        delete_znode(x, list_first(owned, struct ephemeral, of_session)->path);
}

/* Returns x->created after a create. As in the tree, the counter of a znode never decreases. */
static int32_t created_after(const struct excerpt *x, const struct txn_part *op)
{
    if (slice_equal(op->path, x->path)) return 0;
    return is_child(x, op->path) && op->parent_cversion > x->created ? op->parent_cversion : x->created;
}

void excerpt_apply(struct excerpt *x, int64_t session, const struct txn_part *op)
{
    if (txn_type_creates(op->type)) {
        x->created = created_after(x, op);
        create(x, op->path, op->data, op->ephemeral ? session : 0);
    } else if (txn_type_deletes(op->type)) {
        delete_znode(x, op->path);
    } else if (op->type == OP_SET_DATA || op->type == OP_RECONFIG) {
        set_data(x, op->path, op->data);
    } else if (op->type == OP_CLOSE_SESSION) {
        close_session(x, session);
    }
}

/* --- the first state --- */

static void add_initial(void *excerpt, const struct znode *n)
{
    struct bytes path = {0};
    znode_path(n, &path);
    create(excerpt, slice_str(bytes_text(&path)), znode_data(n), 0);
    bytes_free(&path);
}

void excerpt_begin(struct excerpt *x)
{
    struct tree *initial = tree_new(0);
    tree_each(initial, add_initial, x);
    tree_free(initial);
    x->expected = SNAP_SESSIONS;
}

/* The sessions are the first element of a snapshot, which replaces the initial znodes. */
static void load_sessions(struct excerpt *x, struct cursor *c)
{
    x->znode.exists = false;
    x->znode.n_children = 0;

    struct snap_session session;
    for (int32_t n = cursor_i32(c); n > 0 && snap_session_get(c, &session); n--)
        if (!owner_is_session(session.id)) map_put(&x->unusual_sessions, (uint64_t)session.id, x);
}

static void load_znode(struct excerpt *x, struct cursor *c)
{
    struct snap_node node;
    if (!snap_node_get(c, &node)) return;

    int64_t owner = node.stat.ephemeral_owner;
    bool is_ephemeral = owner_is_session(owner) || map_get(&x->unusual_sessions, (uint64_t)owner);
    struct slice path = node.path.len > 0 ? node.path : SLICE_OF("/");
    if (slice_equal(path, x->path)) x->created = node.stat.cversion;
    create(x, path, node.data, is_ephemeral ? owner : 0);
}

bool excerpt_load(struct excerpt *x, struct slice elements)
{
    for (size_t at = 0; at < (size_t)elements.len;) {
        enum snap_element is;
        long size = snap_element_next(&x->expected, &is, elements.p + at, (size_t)elements.len - at);
        if (size <= 0) return false;

        struct cursor c = cursor_over(elements.p + at, (size_t)size);
        if (is == SNAP_SESSIONS) load_sessions(x, &c);
        if (is == SNAP_NODE) load_znode(x, &c);
        if (c.bad) return false;
        at += (size_t)size;
    }
    return true;
}

void excerpt_free(struct excerpt *x)
{
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&x->sessions, &at));) {
        struct list *owned = slot->value;
        list_each_safe(l, owned) free(list_entry(l, struct ephemeral, of_session));
        free(owned);
    }
    map_free(&x->sessions);
    map_free(&x->unusual_sessions);
    chains_free(&x->ephemerals);
    heap_free(&x->contenders);
    bytes_free(&x->znode.data);
}

/* --- questions --- */

const struct ephemeral *excerpt_owner(const struct excerpt *x)
{
    struct heap_node *first = heap_min(&x->contenders);
    return first ? list_entry(first, struct ephemeral, rank) : NULL;
}

bool excerpt_changes_contender(const struct excerpt *x, const struct txn_part *op)
{
    int64_t rank;
    if (txn_type_creates(op->type)) return op->ephemeral && rank_of(x, op->path, created_after(x, op), &rank);

    const struct ephemeral *deleted = txn_type_deletes(op->type) ? find(x, op->path) : NULL;
    return deleted && deleted->rank.slot != 0;
}

void excerpt_each(const struct excerpt *x, void (*fn)(void *arg, const struct ephemeral *e), void *arg)
{
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&x->sessions, &at));) {
        struct list *owned = slot->value;
        list_each(l, owned) fn(arg, list_entry(l, struct ephemeral, of_session));
    }
}

/* NOLINTEND(bugprone-casting-through-void) */
