/* SASL authentication after the connect response. Source: ZooKeeperSaslClient.java. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "client/zk_inner.h"
#include "wire/client_records.h"

static void token_put(struct zk *zk, struct slice token)
{
    zk->proving_xid = zk->last_xid = zk->last_xid == INT32_MAX ? 1 : zk->last_xid + 1;
    size_t begin = frame_begin(&zk->out, zk->proving_xid, OP_SASL);
    jute_put_string(&zk->out, token);
    zk_frame_end(&zk->out, begin);
}

/* Ends the session, and returns the reason as a message. more follows the reason. */
static const char *refused(struct zk *zk, const char *why, const char *more)
{
    free(zk->refusal);
    zk->refusal = xasprintf("SASL authentication failed: %s%s", why, more);
    zk_move(zk, ZK_STATE_AUTH_FAILED);
    return zk->refusal;
}

/* Processes a token of the server, and sends the next one. Returns NULL or the reason of a failure. */
static const char *take_token(struct zk *zk, struct slice token, bool *done)
{
    struct bytes answer = {0};
    enum sasl_result r = sasl_exchange_step(zk->exchange, token, &answer);
    if (r == SASL_CONTINUES) token_put(zk, bytes_slice(&answer));
    bytes_free(&answer);
    *done = r == SASL_DONE;
    if (r != SASL_REFUSED) return NULL;
    const char *why = sasl_exchange_problem(zk->exchange);
    if (slice_is_null(token))
        return refused(zk, sasl_exchange_doubts(zk->exchange), ", or SASL is not enabled on the server");
    return refused(zk, *why ? why : "the server did not prove that it has the SASL password, so it may be an impostor",
                   "");
}

const char *auth_begin(struct zk *zk)
{
    const struct target *a = &zk->addresses[(zk->address_next - 1) % zk->address_count];
    zk->exchange = sasl_exchange_new(zk->sasl, zk->hosts.list[a->host].name);
    bool done;
    return take_token(zk, SLICE_OF(""), &done);
}

const char *auth_receive(struct zk *zk, struct slice frame, bool *done, enum zk_problem_kind *kind)
{
    struct cursor c = cursor_slice(frame);
    struct reply_header h;
    struct slice token;
    *done = false;
    if (!reply_header_get(&c, &h)) return "malformed reply header";
    if (h.xid != zk->proving_xid) return frame_take(zk, frame, kind);
    jute_get_string(&c, &token);
    if (h.err != ZK_OK) return refused(zk, sasl_exchange_doubts(zk->exchange), "");
    if (c.bad) return "malformed reply";
    return take_token(zk, token.len > 0 ? token : SLICE_NULL, done);
}

void auth_end(struct zk *zk)
{
    sasl_exchange_free(zk->exchange);
    zk->exchange = NULL;
    free(zk->refusal);
    zk->refusal = NULL;
}
