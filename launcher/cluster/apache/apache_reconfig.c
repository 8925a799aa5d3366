/* Sends reconfig requests to Apache ZooKeeper as its super user. */
#include "launcher/cluster/apache/apache_reconfig.h"

#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/cluster/members/adapter.h"
#include "launcher/cluster/network/zk_run.h"
#include "launcher/cluster/view.h"
#include "launcher/system/text.h"
#include "wire/proto.h"
#include "wire/user_digest.h"

enum { TIMEOUT_MS = 10000, SECRET_LEN = 16 };

struct apache_reconfig {
    struct zk_run *run;
    int32_t error;
    void (*done)(void *arg, int32_t error);
    void *arg;
};

/* Returns "super:PASSWORD", or NULL without a source of random numbers. */
static const char *super_user(void)
{
    static char user[sizeof "super:" + 2 * SECRET_LEN];
    uint8_t secret[SECRET_LEN];
    if (*user) return user;
    if (RAND_bytes(secret, sizeof secret) != 1) return NULL;
    char *at = stpcpy(user, "super:");
    for (size_t i = 0; i < sizeof secret; i++) at += snprintf(at, 3, "%02x", secret[i]);
    return user;
}

char *apache_super_digest(const char *algorithm)
{
    const char *user = super_user();
    struct bytes digest = {0};
    if (!user || !user_digest_put(&digest, algorithm, slice_str(user))) return NULL;
    return bytes_text(&digest);
}

static void on_reply(void *arg, const struct zk_reply *reply)
{
    struct apache_reconfig *x = arg;
    x->error = reply->err;
}

static void on_end(void *arg, struct zk *zk)
{
    struct apache_reconfig *x = arg;
    x->done(x->arg, zk_state(zk) == ZK_STATE_AUTH_FAILED ? ZK_NO_AUTH : x->error);
    free(x);
}

struct apache_reconfig *apache_reconfig(struct event_base *base, const char *host, uint16_t port, const json_t *message,
                                        void (*done)(void *arg, int32_t error), void *arg)
{
    const char *why, *user = super_user();
    struct slice members = slice_str(FIELD(message, control_message, members));
    struct zk *zk = zk_open(&(struct zk_config){.host = host, .port = port, .timeout = TIMEOUT_MS, .own = true}, &why);
    struct apache_reconfig *x = xcalloc(1, sizeof *x);
    *x = (struct apache_reconfig){zk_run_start(base, zk, on_end, x), ZK_CONNECTION_LOSS, done, arg};
    zk_auth(zk, "digest", slice_str(user ? user : ""), NULL, NULL);
    zk_reconfig(zk, SLICE_NULL, SLICE_NULL, members, FIELD_OR(message, control_message, version, -1), on_reply, x);
    return x;
}

void apache_reconfig_cancel(struct apache_reconfig *x)
{
    if (!x) return;
    zk_run_cancel(x->run);
    free(x);
}

const char *apache_reconfig_problem(int32_t error)
{
    switch (error) {
    case ZK_NO_AUTH:
        return "pseudo-cluster cannot log in as super user to change the members, because you have configured a "
               "different super user; remove DigestAuthenticationProvider.superDigest from the server's configuration "
               "and $JVMFLAGS, or set skipACL=yes";
    case ZK_RECONFIG_DISABLED: return "reconfigEnabled=true is missing in the server's zoo.cfg";
    case ZK_RECONFIG_IN_PROGRESS: return "another reconfiguration is in progress";
    case ZK_NEW_CONFIG_NO_QUORUM: return "too few members of the new configuration are connected to the leader";
    case ZK_BAD_VERSION: return "another reconfiguration has changed the members in the meantime";
    case ZK_CONNECTION_LOSS: return "it has closed the connection";
    default: return "the server rejected the new list of members; see its log";
    }
}
