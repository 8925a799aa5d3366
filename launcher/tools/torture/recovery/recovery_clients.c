/* Runs one client for each server, and records what became of each write. */
#include "launcher/tools/torture/recovery/recovery_clients.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/tools/torture/torture_load.h"
#include "os/clock.h"

enum { REPLY_WITHIN_MS = 10 * 1000 }; /* for the requests that block */

/* --- connections --- */

/* session: an existing session to resume, or 0. It is a session of the launcher, because the search for the process of
 * another client would take most of a server's time on a busy machine. */
static struct zk *connect_to(const struct rig *r, const struct rig_server *v, int64_t session)
{
    const char *why, *colon = strrchr(v->address, ':');
    char *host = xasprintf("%.*s", (int)(colon - v->address), v->address);
    struct zk *zk = zk_open(&(struct zk_config){.host = host,
                                                .port = (uint16_t)atoi(colon + 1),
                                                .session = session,
                                                .timeout = RIG_SESSION_MS,
                                                .own = true,
                                                .tls = cluster_tls(&r->ensemble.cluster)},
                            &why);
    free(host);
    return zk;
}

bool writer_is_connected(const struct rig_server *v)
{
    return v->zk && zk_state(v->zk) == ZK_STATE_CONNECTED;
}

/* --- writes --- */

/* The request of a write. */
struct sent_write {
    struct rig *rig;
    struct rig_server *server;
    int trial;
    long number; /* -1 for the root */
};

static void on_created(void *arg, const struct zk_reply *reply)
{
    struct sent_write *w = arg;
    struct rig *r = w->rig;
    bool is_current = w->trial == r->trials;
    w->server->pending--;
    r->lacks_ephemerals |= reply->err == ZK_EPHEMERAL_ON_LOCAL_SESSION;
    if (is_current && w->number < 0) r->has_root |= reply->err == ZK_OK || reply->err == ZK_NODE_EXISTS;
    if (is_current && w->number >= 0 && reply->err == ZK_OK) {
        struct rig_write *made = &r->writes[w->number];
        if (made->state != WRITE_DELETED) made->state = WRITE_ACKNOWLEDGED;
        r->acknowledged++;
    }
    free(w);
}

void writer_send(struct rig *r, struct rig_server *v)
{
    const struct sent_write sent = {r, v, r->trials, r->has_root ? (long)r->n_writes : -1};
    bool is_ephemeral = r->has_root && sent.number % 3 == 1 && !r->lacks_ephemerals;
    if (r->has_root) {
        /* The session may have lost each later request, but its timeout has not begun before it was requested. */
        int64_t lasts_until_us = v->opened_us + zk_timeout(v->zk) * INT64_C(1000);
        r->writes = xrealloc(r->writes, (r->n_writes + 1) * sizeof *r->writes);
        r->writes[r->n_writes++] = is_ephemeral ? (struct rig_write){WRITE_SENT, zk_session_id(v->zk), lasts_until_us}
                                                : (struct rig_write){WRITE_SENT, 0, INT64_MAX};
    }

    /* A large value repeats the path, so that each piece of a snapshot has other bytes. */
    char path[64];
    struct bytes value = {0};
    snprintf(path, sizeof path, "%s/%ld", r->root, sent.number);
    do bytes_put(&value, path, strlen(path));
    while (value.len < r->value_size);

    v->pending++;
    zk_create(v->zk, r->has_root ? path : r->root, bytes_slice(&value), load_open_acl(),
              is_ephemeral ? MODE_EPHEMERAL : MODE_PERSISTENT, 0, on_created, xmemdup(&sent, sizeof sent));
    bytes_free(&value);
}

static bool is_recovering(const struct rig *r)
{
    for (int id = 1; id <= r->n; id++) {
        const struct rig_server *v = &r->servers[id];
        if (v->process == SERVER_UP && v->view.ready && !v->view.serving) return true;
    }
    return false;
}

/* A paused or isolated server keeps its client, because it must not acknowledge anything. */
int64_t writer_drive(struct rig *r, struct rig_server *v, int64_t now_us)
{
    if (v->zk && (zk_state(v->zk) >= ZK_STATE_EXPIRED || !v->view.serving)) {
        zk_abandon(v->zk);
        v->zk = NULL;
        v->due_us = now_us + r->tick_us / 25;
    }
    if (r->is_quiet || !v->view.serving || v->pending > 0 || (v->zk && !writer_is_connected(v))) return INT64_MAX;
    if (now_us < v->due_us) return v->due_us;
    if (!v->zk) {
        v->zk = connect_to(r, v, 0);
        v->opened_us = now_us;
        return now_us;
    }

    bool hurries = r->hurried > 0 && is_recovering(r);
    r->hurried -= hurries;
    v->due_us = now_us + (hurries || !r->has_root ? r->tick_us / 50 : r->tick_us);
    writer_send(r, v);
    return INT64_MAX;
}

void writes_note_read(struct rig *r, const struct client_history *h)
{
    size_t root = strlen(r->root);
    for (const struct history_tree *t = h->trees; t < h->trees + h->n_trees; t++)
        for (const struct history_znode *z = t->znodes; z < t->znodes + t->n; z++) {
            if (strncmp(z->path, r->root, root) != 0 || z->path[root] != '/') continue;
            char *end;
            size_t number = strtoul(z->path + root + 1, &end, 10);
            if (!*end && number < r->n_writes && r->writes[number].state == WRITE_SENT)
                r->writes[number].state = WRITE_READ;
        }
}

/* --- requests that block --- */

int32_t writes_close_session(struct rig *r, int64_t *session)
{
    /* The oldest session has been through most of the recovery. */
    const struct rig_write *oldest = r->writes, *end = r->writes + r->n_writes;
    int64_t answered_us = clock_us() + REPLY_WITHIN_MS * INT64_C(1000);
    while (oldest < end && !(oldest->owner && oldest->state == WRITE_ACKNOWLEDGED && oldest->until_us > answered_us))
        oldest++;
    if (oldest == end) return ZK_OK;
    *session = oldest->owner;

    struct zk_answer answer = {0};
    struct zk *zk = connect_to(r, &r->servers[rig_leader(r)], *session);
    zk_close_session(zk, zk_answer_take, &answer);
    int32_t err = zk_await_within(zk, &answer, REPLY_WITHIN_MS);
    zk_abandon(zk);
    zk_answer_free(&answer);

    /* Without a reply, the znodes may exist or not. */
    for (struct rig_write *w = r->writes; w < end && err != ZK_SESSION_EXPIRED; w++) {
        if (w->owner != *session) continue;
        w->until_us = 0;
        if (err == ZK_OK) w->state = WRITE_DELETED;
    }
    return err;
}

/* Appends the servers of a configuration, separated by commas, with the roles of two servers changed. Apache ZooKeeper
 * would reject the two lines alone, because they have no client port. Modifies the text. */
static void put_members(struct bytes *b, char *config, int up, int down)
{
    for (char *line; (line = strsep(&config, "\n"));) {
        int id;
        if (sscanf(line, "server.%d=", &id) != 1) continue;
        if (b->len > 0) bytes_u8(b, ',');

        const char *from = id == up ? ":observer" : ":participant", *to = id == up ? ":participant" : ":observer";
        const char *role = id == up || id == down ? strstr(line, from) : NULL;
        if (role)
            bytes_printf(b, "%.*s%s%s", (int)(role - line), line, to, role + strlen(from));
        else
            bytes_printf(b, "%s", line);
    }
}

int32_t writer_swap_roles(struct rig *r, int up, int down)
{
    struct zk *zk = r->servers[rig_leader(r)].zk;
    struct zk_answer read = {0}, changed = {0};
    zk_get(zk, "/zookeeper/config", NULL, zk_answer_take, &read);
    int32_t err = zk_await_within(zk, &read, REPLY_WITHIN_MS);

    if (err == ZK_OK) {
        struct bytes lines = {0};
        char *config = xasprintf("%.*s", SLICE_ARG(read.reply.data));
        put_members(&lines, config, up, down);
        zk_reconfig(zk, SLICE_NULL, SLICE_NULL, bytes_slice(&lines), -1, zk_answer_take, &changed);
        err = zk_await_within(zk, &changed, REPLY_WITHIN_MS);
        bytes_free(&lines);
        free(config);
    }

    zk_answer_free(&read);
    zk_answer_free(&changed);
    return err;
}
