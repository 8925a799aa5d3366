/* Reads znodes for conditions, with one client session for all reads. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/security.h"
#include "launcher/system/text.h"
#include "launcher/terminal/event_line.h"
#include "launcher/testing/scenario/assertion.h"
#include "launcher/znodes/remote.h"
#include "launcher/znodes/state.h"
#include "os/clock.h"

enum { SESSION_MS = 10000, CLOSE_MS = 1000 };

/* Opens a session, unless there is one. Returns false with *why if the connect string or a credential is malformed. */
static bool connect_reader(struct znode_reader *r, const struct cluster_status *cluster, char **why)
{
    if (r->zk && zk_state(r->zk) <= ZK_STATE_CONNECTED_READ_ONLY) return true;
    znode_reader_close(r);

    const char *literal = NULL;
    struct remote_auth auth = {0};
    struct zk_config config = {
        .hosts = cluster->connect, .tls = security_client(cluster->dir), .timeout = SESSION_MS, .own = true};
    if (!cluster->attached || remote_auth_from_env(&auth, why)) r->zk = zk_open(&config, &literal);
    if (!r->zk && literal) *why = xasprintf("cannot read znodes: %s", literal);

    for (size_t i = 0; r->zk && i < auth.n; i++)
        zk_auth(r->zk, auth.list[i].scheme, slice_str(auth.list[i].secret), NULL, NULL);
    remote_auth_free(&auth);
    return r->zk != NULL;
}

static void free_reply(struct znode_reader *r)
{
    zk_answer_free(&r->answer);
    if (r->files) state_free(r->files);
    free(r->files);
    r->files = NULL;
}

/* Replaces a reply ZK_NO_AUTH by the znode in the files of a server. They are read up to the zxid of that reply,
 * because later transactions may not be committed. Returns NULL with *why on failure. */
static const struct zk_reply *read_from_files(struct znode_reader *r, const struct globals *g, const char *path,
                                              char **why)
{
    struct zk_reply *reply = &r->answer.reply;
    struct sources sources;
    if (sources_of_cluster(&sources, g, why) != 0) return NULL;

    const struct source *from = sources_furthest(&sources, false, why);
    r->files = xcalloc(1, sizeof *r->files);
    bool is_read = from && state_read(r->files, from, reply->zxid, why) == EXIT_DONE;
    sources_free(&sources);
    if (!is_read) return NULL;

    const struct znode *znode = tree_find(r->files->tree, slice_str(path));
    reply->err = znode ? ZK_OK : ZK_NO_NODE;
    if (znode) {
        reply->data = znode_data(znode);
        znode_stat(znode, &reply->stat);
    }
    return reply;
}

static int32_t await(struct znode_reader *r, int64_t until_us)
{
    return zk_await_within(r->zk, &r->answer, (until_us - clock_us()) / US_PER_MS + 1);
}

/* A sync makes sure that acknowledged writes are visible. */
const struct zk_reply *znode_read(struct znode_reader *r, const struct globals *g, const struct cluster_status *cluster,
                                  const char *path, bool data, int64_t until_us, char **why)
{
    free_reply(r);
    if (!connect_reader(r, cluster, why)) return NULL;

    zk_sync(r->zk, path, zk_answer_take, &r->answer);
    int32_t err = await(r, until_us);
    if (!err) {
        zk_answer_free(&r->answer);
        (data ? zk_get : zk_exists)(r->zk, path, NULL, zk_answer_take, &r->answer);
        err = await(r, until_us);
    }
    if (!err || err == ZK_NO_NODE) return &r->answer.reply;

    if (err == ZK_NO_AUTH && !cluster->attached) return read_from_files(r, g, path, why);
    if (err == ZK_NO_AUTH) {
        *why = xasprintf("cannot read %s because of its ACL; set PSEUDO_CLUSTER_AUTH=digest:USER:PASSWORD", path);
        return NULL;
    }
    *why = xasprintf("cannot read %s: %s", path,
                     err != ZK_OPERATION_TIMEOUT              ? zk_error_text(err)
                     : zk_state(r->zk) == ZK_STATE_CONNECTING ? "no server accepts the client"
                                                              : "the server does not respond");
    return NULL;
}

void znode_reader_close(struct znode_reader *r)
{
    free_reply(r);
    if (r->zk) zk_close(r->zk, CLOSE_MS);
    r->zk = NULL;
}
