/* Reads the whole tree of each server. */
#include "launcher/tools/torture/torture_load.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/zk_walk.h"

enum { CLOSE_WITHIN_MS = 300 };

struct tree_reader {
    struct trees *of;
    struct zk_walk walk;
    bool syncing; /* the walk begins when the server has the leader's state */
    bool failed;  /* there is no session, or sync() has failed */
};

struct trees {
    struct client_history *history;
    char *top;
    struct tree_reader *readers; /* in the order of history.trees */
    size_t n;
};

/* --- one tree --- */

/* A znode that was deleted in the meantime is not an error; if another server still has it, the comparison of the trees
 * shows this. Each server creates /zookeeper/config when it starts, so that znode differs between servers. */
static void on_znode(void *arg, const char *path, const struct zk_reply *reply)
{
    struct tree_reader *r = arg;
    if (reply->op != OP_GET_DATA || reply->err != ZK_OK || strcmp(path, "/zookeeper/config") == 0) return;
    history_znode_add(&r->of->history->trees[r - r->of->readers], path, reply->data, &reply->stat);
}

static void on_sync(void *arg, const struct zk_reply *reply)
{
    struct tree_reader *r = arg;
    r->syncing = false;
    r->failed = reply->err != ZK_OK && reply->err != ZK_NO_NODE;
    if (reply->err == ZK_OK) zk_walk_add(&r->walk, r->of->top);
}

/* --- public functions --- */

struct trees *trees_begin(struct client_history *h, const char *top, const char *const *hosts, const int *members,
                          size_t n, struct tls_context *tls, int timeout_ms)
{
    struct trees *t = xcalloc(1, sizeof *t);
    *t = (struct trees){.history = h, .top = xstrdup(top), .readers = xcalloc(n, sizeof *t->readers), .n = n};
    history_trees_begin(h, members, n);
    for (size_t i = 0; i < n; i++) {
        struct tree_reader *r = &t->readers[i];
        const char *why;
        struct zk *zk =
            zk_open(&(struct zk_config){.hosts = hosts[i], .tls = tls, .timeout = timeout_ms, .own = true}, &why);
        *r = (struct tree_reader){.of = t, .syncing = zk != NULL, .failed = !zk};
        r->walk = (struct zk_walk){
            .zk = zk, .requests = WALK_CHILDREN | WALK_DATA, .at_once = SIZE_MAX, .on_reply = on_znode, .arg = r};
        if (zk) zk_sync(zk, "/", on_sync, r);
    }
    return t;
}

void trees_free(struct trees *t)
{
    for (size_t i = 0; i < t->n; i++) {
        if (t->readers[i].walk.zk) zk_close(t->readers[i].walk.zk, CLOSE_WITHIN_MS);
        zk_walk_free(&t->readers[i].walk);
    }
    free(t->readers);
    free(t->top);
    free(t);
}

size_t trees_fds(const struct trees *t)
{
    return t->n * ZK_FDS;
}

int trees_polls(const struct trees *t, struct pollfd *fds)
{
    int wait = 1000;
    for (size_t i = 0; i < t->n; i++) {
        for (size_t k = 0; k < ZK_FDS; k++) fds[i * ZK_FDS + k] = (struct pollfd){.fd = -1};
        if (!t->readers[i].walk.zk) continue;
        zk_pollfds(t->readers[i].walk.zk, &fds[i * ZK_FDS]);
        int most = zk_wait_max(t->readers[i].walk.zk);
        if (most >= 0 && most < wait) wait = most;
    }
    return wait;
}

void trees_iterate(struct trees *t, const struct pollfd *fds)
{
    for (size_t i = 0; i < t->n; i++) {
        struct zk_walk *w = &t->readers[i].walk;
        if (w->zk) zk_iterate(w->zk, &fds[i * ZK_FDS]);
        while (zk_walk_send(w)) continue;
    }
    if (trees_done(t)) history_trees_end(t->history);
}

bool trees_done(const struct trees *t)
{
    for (size_t i = 0; i < t->n; i++) {
        if (t->readers[i].syncing || !zk_walk_done(&t->readers[i].walk)) return false;
    }
    return true;
}

bool trees_complete(const struct trees *t)
{
    for (size_t i = 0; i < t->n; i++) {
        if (t->readers[i].failed || t->readers[i].walk.err) return false;
    }
    return trees_done(t);
}
