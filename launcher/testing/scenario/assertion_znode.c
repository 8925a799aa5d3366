/* Reads znodes for conditions: from the leader if it has a channel, else with a client session. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/security/security.h"
#include "launcher/history/disks/member_disks.h"
#include "launcher/protocol/event_line.h"
#include "launcher/system/text.h"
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

static void free_value(struct znode_reader *r)
{
    zk_answer_free(&r->answer);
    bytes_free(&r->value.data);
    r->value = (struct znode_value){0};
}

static void set_value(struct znode_reader *r, struct slice data, int64_t n_children, int64_t owner)
{
    r->value = (struct znode_value){.exists = true, .n_children = n_children, .owner = owner};
    if (data.len > 0) bytes_put(&r->value.data, data.p, (size_t)data.len);
}

/* Reads a znode from the files of a server after the reply ZK_NO_AUTH. They are read up to the zxid of that reply,
 * because later transactions may not be committed. Returns false with *why on failure. */
static bool read_from_files(struct znode_reader *r, const struct globals *g, const char *path, char **why)
{
    struct sources sources;
    if (sources_with_lineage(&sources, g, why) != 0) return false;

    struct state files = {0};
    const struct source *from = sources_newest(&sources, DISK_TO_SHOW, true, why);
    bool is_read = from && state_read(&files, from, r->answer.reply.zxid, why) == EXIT_DONE;
    const struct znode *znode = is_read ? tree_find(files.tree, slice_str(path)) : NULL;
    if (znode) set_value(r, znode_data(znode), znode_child_count(znode), znode_owner(znode));
    state_free(&files);
    sources_free(&sources);
    return is_read;
}

static int32_t await(struct znode_reader *r, int64_t until_us)
{
    return zk_await_within(r->zk, &r->answer, (until_us - clock_us()) / US_PER_MS + 1);
}

/* A sync makes sure that acknowledged writes are visible. */
static bool read_as_client(struct znode_reader *r, const struct globals *g, const struct cluster_status *cluster,
                           const char *path, bool data, int64_t until_us, char **why)
{
    if (!connect_reader(r, cluster, why)) return false;

    zk_sync(r->zk, path, zk_answer_take, &r->answer);
    int32_t err = await(r, until_us);
    if (!err) {
        zk_answer_free(&r->answer);
        (data ? zk_get : zk_exists)(r->zk, path, NULL, zk_answer_take, &r->answer);
        err = await(r, until_us);
    }
    const struct zk_reply *reply = &r->answer.reply;
    if (!err) set_value(r, data ? reply->data : SLICE_NULL, reply->stat.num_children, reply->stat.ephemeral_owner);
    if (!err || err == ZK_NO_NODE) return true;

    if (err == ZK_NO_AUTH && !cluster->attached) return read_from_files(r, g, path, why);
    if (err == ZK_NO_AUTH) {
        *why = xasprintf("cannot read %s because of its ACL; set PSEUDO_CLUSTER_AUTH=digest:USER:PASSWORD", path);
        return false;
    }
    *why = xasprintf("cannot read %s: %s", path,
                     err != ZK_OPERATION_TIMEOUT              ? zk_error_text(err)
                     : zk_state(r->zk) == ZK_STATE_CONNECTING ? "no server accepts the client"
                                                              : "the server does not respond");
    return false;
}

const struct znode_value *znode_read(struct znode_reader *r, const struct globals *g,
                                     const struct cluster_status *cluster, const char *path, enum data_need needs,
                                     int64_t until_us, char **why)
{
    bool data = needs != NEEDS_NO_DATA;
    free_value(r);
    if (cluster->attached) return read_as_client(r, g, cluster, path, data, until_us, why) ? &r->value : NULL;

    struct cluster located;
    if (cluster_locate(&located, g, why) != 0) return NULL;
    struct committed now;
    char *reason = NULL;
    enum committed_outcome outcome =
        committed_read(&now, &located, (struct committed_query){path, needs, true, until_us}, &reason);
    cluster_free(&located);
    r->value = now.znode;
    if (outcome == COMMITTED_FAILED) *why = xasprintf("cannot read %s: %s", path, reason);
    free(reason);

    if (outcome != COMMITTED_UNSUPPORTED) return outcome == COMMITTED_READ ? &r->value : NULL;
    free_value(r);
    return read_as_client(r, g, cluster, path, data, until_us, why) ? &r->value : NULL;
}

void znode_reader_close(struct znode_reader *r)
{
    free_value(r);
    if (r->zk) zk_close(r->zk, CLOSE_MS);
    r->zk = NULL;
}
