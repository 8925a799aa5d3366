/* Reads a tree with the client protocol: three requests for each znode, with several znodes in parallel. */
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "client/zk_walk.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/znodes/remote.h"
#include "launcher/znodes/remote_inner.h"
#include "launcher/znodes/sequences.h"
#include "os/clock.h"
#include "wire/snap_stream.h"

enum {
    SILENCE_MS = 10000, /* timeout if the server stops responding */
    AT_ONCE = 64        /* maximum number of znodes with pending requests */
};

/* A znode that has been read. Its data is an element of the snapshot stream in reading.nodes. */
struct found_znode {
    const char *path; /* it belongs to the walk */
    size_t at, len;
    bool unreadable;
};

/* An ACL. Znodes with the same ACL share it. */
struct seen_acl {
    struct seen_acl *next; /* next ACL with the same hash */
    int64_t id;
    struct bytes raw;
};

/* What the replies for a znode have contained until now. */
struct pending_znode {
    struct remote_reader *of;
    const char *path;
    bool gone, denied, has_stat, has_data;
    struct zk_stat stat;
    struct bytes data;
    int64_t acl;
};

struct remote_reader {
    struct remote *remote;
    struct zk_walk walk;
    struct pending_znode current;
    size_t awaited_stats; /* number of pending exists() */
    struct bytes nodes;
    struct found_znode *found;
    size_t n_found, room_found;
    bool all; /* descendants are read as well */
    struct map acls;
    struct bytes acl_rows;
    int32_t n_acls;
    int64_t first_zxid, last_zxid, heard_ms;
    int64_t next_us; /* with a limit: the time at which the next znode may be read */
};

/* --- building the tree --- */

static bool load(struct tree *t, const struct bytes *b, int64_t zxid)
{
    return tree_load(t, bytes_slice(b), zxid) >= 0;
}

/* Adds empty ancestors that were not read. */
static void load_parents(struct tree *t, const char *path)
{
    for (const char *slash = path; slash; slash = strchr(slash + 1, '/')) {
        struct slice parent = slice_of(path, (size_t)(slash - path));
        struct bytes b = {0};
        if (parent.len == 0 ? tree_find(t, SLICE_OF("/")) : tree_find(t, parent)) continue;
        struct snap_node node = {.path = parent.len ? parent : SLICE_OF(""), .data = SLICE_NULL, .acl = ACL_OPEN};
        snap_node_put(&b, &node);
        load(t, &b, 0);
        bytes_free(&b);
    }
}

static bool has_parent(const struct tree *t, const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == path) return path[1] == '\0' || tree_find(t, SLICE_OF("/"));
    return tree_find(t, slice_of(path, (size_t)(slash - path)));
}

static int by_address(const void *a, const void *b)
{
    const struct znode *x = *(const struct znode *const *)a, *y = *(const struct znode *const *)b;
    return x < y ? -1 : x > y;
}

bool state_unreadable(const struct state *s, const struct znode *n)
{
    return s->n_unreadable && bsearch(&n, s->unreadable, s->n_unreadable, sizeof *s->unreadable, by_address);
}

/* Adds an empty list of sessions, which clients cannot read, and the ACLs, which must precede the znodes that use
 * them. */
static bool load_head(const struct remote_reader *g, struct tree *t)
{
    struct bytes sessions = {0}, acls = {0};
    bytes_i32(&sessions, 0);
    bytes_i32(&acls, g->n_acls);
    if (g->acl_rows.len) bytes_put(&acls, g->acl_rows.data, g->acl_rows.len);
    bool ok = load(t, &sessions, g->last_zxid) && load(t, &acls, g->last_zxid);
    bytes_free(&sessions);
    bytes_free(&acls);
    return ok;
}

static bool load_znodes(const struct remote_reader *g, struct tree *t)
{
    struct bytes end = {0};
    bool ok = true;
    for (size_t i = 0; ok && i < g->n_found; i++) {
        const struct found_znode *f = &g->found[i];
        bool is_start = !g->all || f->path == g->walk.paths[0];
        if (is_start && strcmp(f->path, "/") != 0) load_parents(t, f->path);
        /* If a znode was deleted and created again while it was read, the tree may contain its children without their
         * parent. */
        if (has_parent(t, f->path)) ok = tree_load(t, slice_of(g->nodes.data + f->at, f->len), g->last_zxid) >= 0;
    }
    if (!tree_find(t, SLICE_OF("/"))) load_parents(t, "/");
    snap_end_put(&end);
    ok = ok && load(t, &end, g->last_zxid);
    bytes_free(&end);
    return ok;
}

static int build(struct remote_reader *g, struct state *s, char **why)
{
    *s = (struct state){.tree = tree_new(1), .zxid = g->last_zxid, .read_from = g->first_zxid};
    s->extent.last = s->extent.committed = s->zxid;
    s->unreadable = xcalloc(g->n_found + 1, sizeof(struct znode *));
    if (!load_head(g, s->tree) || !load_znodes(g, s->tree)) {
        *why = xasprintf("%s returned znodes that contradict each other, for example a child without its parent; run "
                         "the command again",
                         g->remote->name);
        return EXIT_FAILED;
    }
    for (size_t i = 0; i < g->n_found; i++) {
        const struct found_znode *f = &g->found[i];
        const struct znode *n = f->unreadable ? tree_find(s->tree, slice_str(f->path)) : NULL;
        if (n) s->unreadable[s->n_unreadable++] = n;
    }
    if (s->n_unreadable) qsort(s->unreadable, s->n_unreadable, sizeof *s->unreadable, by_address);
    return 0;
}

static void reading_free(struct remote_reader *g)
{
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&g->acls, &at));) {
        for (struct seen_acl *a = slot->value, *next; a; a = next) {
            next = a->next;
            bytes_free(&a->raw);
            free(a);
        }
    }
    map_free(&g->acls);
    zk_walk_free(&g->walk);
    free(g->found);
    bytes_free(&g->nodes);
    bytes_free(&g->acl_rows);
}

/* --- reading --- */

void remote_limit(struct remote *r, long rate)
{
    r->rate = rate;
}

static int64_t acl_id(struct remote_reader *g, struct vector acl)
{
    static const uint8_t open[] = {0,   0,   0,   1, 0, 0, 0, PERM_ALL, 0,   0,   0,   5,   'w', 'o',
                                   'r', 'l', 'd', 0, 0, 0, 6, 'a',      'n', 'y', 'o', 'n', 'e'};
    if (slice_equal(acl.raw, slice_of(open, sizeof open)) || acl.count < 0) return ACL_OPEN;
    uint64_t hash = hash_bytes(1, acl.raw.p, (size_t)acl.raw.len);
    struct seen_acl *first = map_get(&g->acls, hash);
    for (struct seen_acl *a = first; a; a = a->next)
        if (slice_equal(bytes_slice(&a->raw), acl.raw)) return a->id;
    struct seen_acl *a = xcalloc(1, sizeof *a);
    *a = (struct seen_acl){.next = first, .id = ++g->n_acls};
    bytes_put(&a->raw, acl.raw.p, (size_t)acl.raw.len);
    map_put(&g->acls, hash, a);
    struct snap_acl row = {.id = a->id, .acl = acl};
    snap_acl_put(&g->acl_rows, &row);
    return a->id;
}

/* Stores a znode. The server's Stat counts creations and deletions of children in cversion, but the stored value counts
 * only creations, so it is converted. */
static void keep_znode(const struct pending_znode *v)
{
    struct remote_reader *g = v->of;
    const struct zk_stat *t = &v->stat;
    bool root = strcmp(v->path, "/") == 0;
    struct snap_node node = {
        .path = root ? SLICE_OF("") : slice_str(v->path),
        .data = !v->has_data  ? SLICE_NULL
                : v->data.len ? bytes_slice(&v->data)
                              : SLICE_OF(""),
        .acl = v->acl,
        .stat = {t->czxid, t->mzxid, t->ctime, t->mtime, t->version, sequence_of_stat(t->cversion, t->num_children),
                 t->aversion, root ? 0 : t->ephemeral_owner, t->pzxid},
    };
    if (g->n_found == g->room_found)
        g->found = xrealloc(g->found, (g->room_found = g->room_found ? 2 * g->room_found : 64) * sizeof *g->found);
    struct found_znode *f = &g->found[g->n_found++];
    *f = (struct found_znode){.path = v->path, .at = g->nodes.len, .unreadable = v->denied};
    snap_node_put(&g->nodes, &node);
    f->len = g->nodes.len - f->at;
}

/* Notes the zxid and the error code of a reply. Returns false if the reply has no other content. */
static bool take_head(struct pending_znode *v, const struct zk_reply *reply)
{
    struct remote_reader *g = v->of;
    g->heard_ms = clock_ms();
    v->gone |= reply->err == ZK_NO_NODE;
    v->denied |= reply->err == ZK_NO_AUTH;
    if (reply->zxid > g->last_zxid) g->last_zxid = reply->zxid;
    if (!g->first_zxid && reply->zxid > 0) g->first_zxid = reply->zxid;
    return reply->err == ZK_OK;
}

static void on_stat(void *arg, const struct zk_reply *reply)
{
    struct pending_znode *v = arg;
    struct zk_walk *w = &v->of->walk;
    if (take_head(v, reply))
        v->stat = reply->stat;
    else if (!v->gone && reply->err != ZK_NO_AUTH && !w->err)
        w->err = reply->err;
    if (!v->gone && !w->err) keep_znode(v);
    v->of->awaited_stats--;
    free(v);
}

/* The ACL is the last reply for a znode. If the client may not read its data, the Stat comes from exists(). */
static void on_znode_reply(void *arg, const char *path, const struct zk_reply *reply)
{
    struct remote_reader *g = arg;
    struct pending_znode *v = &g->current;
    bool ok = take_head(v, reply);
    if (ok && reply->op == OP_GET_DATA) {
        v->has_data = !slice_is_null(reply->data);
        if (v->has_data) bytes_put(&v->data, reply->data.p, (size_t)reply->data.len);
        v->stat = reply->stat;
        v->has_stat = true;
    }
    if (reply->op != OP_GET_ACL) return;
    v->path = path;
    v->acl = ok ? acl_id(g, reply->acl) : ACL_OPEN;
    if (!v->gone && !g->walk.err && v->has_stat) {
        keep_znode(v);
    } else if (!v->gone && !g->walk.err) {
        g->awaited_stats++;
        zk_exists(g->walk.zk, path, NULL, on_stat, xmemdup(v, sizeof *v));
    }
    progress_at(g->n_found, 0);
    bytes_free(&v->data);
    *v = (struct pending_znode){.of = g};
}

/* Returns the time in ms until the next znode may be read. */
static int64_t pause_ms(const struct remote_reader *g)
{
    int64_t left_us = g->remote->rate ? g->next_us - clock_us() : 0;
    return left_us > 0 ? left_us / 1000 + 1 : 0;
}

/* Sends as many requests as the limits allow. After a delay, at most the znodes of 10 ms are read at once. */
static void send_requests(struct remote_reader *g)
{
    enum { CATCH_UP_US = 10000 };
    long rate = g->remote->rate;
    while (!pause_ms(g) && zk_walk_send(&g->walk)) {
        int64_t earliest = rate ? clock_us() - CATCH_UP_US : 0;
        if (rate) g->next_us = (g->next_us < earliest ? earliest : g->next_us) + 1000000 / rate;
    }
}

static int await_walk(struct remote_reader *g, char **why)
{
    struct remote *r = g->remote;
    const struct zk_walk *w = &g->walk;
    g->heard_ms = clock_ms();
    while (!zk_walk_done(w) || g->awaited_stats) {
        send_requests(g);
        if (w->answered == w->sent && !g->awaited_stats) g->heard_ms = clock_ms(); /* it waits only for the limit */
        int64_t left = g->heard_ms + SILENCE_MS - clock_ms(), pause = pause_ms(g);
        if (left > 0 && pause > 0 && pause < left) left = pause;
        if (left > 0) {
            zk_step(r->zk, (int)left);
            continue;
        }
        /* Pending requests still refer to this structure, so the connection is abandoned. */
        *why = xasprintf("%s has not replied for %d s while its znodes were being read", r->name, SILENCE_MS / 1000);
        zk_abandon(r->zk);
        r->zk = NULL;
        return EXIT_FAILED;
    }
    if (!w->err) return 0;
    *why = xasprintf("the connection to %s was lost while its znodes were being read: %s (%s)", r->name,
                     zk_error_text(w->err), zk_problem(r->zk));
    return EXIT_FAILED;
}

static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct found_znode *)a)->path, ((const struct found_znode *)b)->path);
}

/* Reads these znodes. all: also their descendants. */
static int read_znodes(struct remote *r, struct state *s, char *const *paths, size_t n, bool all, char **why)
{
    struct remote_reader g = {.remote = r, .all = all, .current.of = &g};
    g.walk = (struct zk_walk){.zk = r->zk,
                              .requests = (all ? WALK_CHILDREN : 0) | WALK_DATA | WALK_ACL,
                              .at_once = AT_ONCE,
                              .skips_denied = true,
                              .on_reply = on_znode_reply,
                              .arg = &g};
    for (size_t i = 0; i < n; i++) zk_walk_add(&g.walk, paths[i]);
    int exit = await_walk(&g, why);
    if (!all && g.n_found) qsort(g.found, g.n_found, sizeof *g.found, by_path);
    if (!exit) exit = build(&g, s, why);
    reading_free(&g);
    return exit;
}

int remote_read(struct remote *r, struct state *s, const char *top, char **why)
{
    return read_znodes(r, s, (char *[]){(char *)top}, 1, true, why);
}

int remote_read_again(struct remote *r, struct state *s, char *const *paths, size_t n, char **why)
{
    return read_znodes(r, s, paths, n, false, why);
}
