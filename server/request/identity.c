/* Client authentication, and the requests that require it. Authentication is processed immediately, before waiting
 * requests. Source: ZooKeeperServer.processPacket, processSasl, AuthenticationHelper.java (3.8.0). */
#include "request/core_private.h"

/* Frees ids. */
static void identity_replace(struct client *cl, struct bytes *ids)
{
    buf_unref(cl->ids);
    cl->ids = cl->asker = buf_new(ids->data + ids->head, bytes_waiting(ids));
    bytes_free(ids);
}

void identity_begin(struct core *c, struct client *cl, const struct event *e)
{
    struct bytes ids = {0};
    auth_init(&ids, e->frame);
    if (e->who.len > 0) auth_add_x509(&c->config->auth, &ids, e->who);
    identity_replace(cl, &ids);
}

static struct bytes copy(const struct client *cl)
{
    struct bytes ids = {0};
    bytes_put(&ids, cl->ids->data, cl->ids->len);
    return ids;
}

bool identity_is_allowed(struct core *c, struct client *cl, int32_t xid)
{
    for (const char *const *scheme = c->config->enforced; *scheme; scheme++)
        if (auth_has(vector_trusted(buf_slice(cl->ids)), slice_str(*scheme))) return true;
    reply_header_only(c, cl, xid, 0, ZK_SESSION_CLOSED_REQUIRE_SASL);
    client_close_refused(c, cl, REASON_AUTH_MISSING);
    return false;
}

void identity_auth(struct core *c, struct client *cl, const struct request_header *h, struct cursor body)
{
    struct auth_packet p;
    if (!auth_packet_get(&body, &p)) {
        client_reject(c, cl, REASON_MALFORMED);
        return;
    }
    struct bytes ids = copy(cl);
    int32_t err = auth_add(&c->config->auth, &ids, p.scheme, p.auth);
    identity_replace(cl, &ids);
    reply_header_only(c, cl, h->xid, 0, err);
    if (err != 0) client_close_refused(c, cl, REASON_AUTH_FAILED);
}

/* This is the only reply that has a body in spite of an error. */
static void sasl_answer(struct core *c, struct client *cl, int32_t xid, int32_t err, struct slice token)
{
    size_t mark;
    struct bytes *b = reply_begin(c, cl, xid, 0, err, &mark);
    jute_put_string(b, token);
    reply_measure(c, frame_end(c, cl, b, mark)); /* not a processed request, so it is not counted as a response */
}

/* A server without SASL support replies with no token and no error. */
void identity_sasl(struct core *c, struct client *cl, const struct request_header *h, struct cursor body)
{
    struct slice token;
    jute_get_string(&body, &token);
    if (body.bad || slice_is_null(token)) {
        client_reject(c, cl, REASON_MALFORMED);
    } else if (!c->config->sasl) {
        sasl_answer(c, cl, h->xid, ZK_OK, SLICE_NULL);
    } else {
        cl->proving = true;
        cl->sasl_xid = h->xid;
        update_sasl(c->u, (struct sasl_op){cl->to.id, buf_new(token.p, (size_t)token.len)});
    }
}

static bool sasl_is_enforced(const struct core *c)
{
    for (const char *const *s = c->config->enforced; s && *s; s++)
        if (slice_equal(slice_str(*s), SLICE_OF("sasl"))) return true;
    return false;
}

void identity_verified(struct core *c, struct client *cl, const struct event *e)
{
    if (!cl->proving) return;
    cl->proving = false;
    if (e->verdict != SASL_FAILED) {
        struct bytes ids = copy(cl);
        if (e->verdict == SASL_PROVEN) auth_add_sasl(&c->config->auth, &ids, e->who);
        identity_replace(cl, &ids);
        sasl_answer(c, cl, cl->sasl_xid, ZK_OK, e->frame);
    } else if (c->config->sasl_failed_stay && !sasl_is_enforced(c)) {
        sasl_answer(c, cl, cl->sasl_xid, ZK_OK, SLICE_NULL);
    } else {
        int32_t err = sasl_is_enforced(c) ? ZK_SESSION_CLOSED_REQUIRE_SASL : ZK_AUTH_FAILED;
        sasl_answer(c, cl, cl->sasl_xid, err, SLICE_NULL);
        client_close_refused(c, cl, REASON_SASL_FAILED);
    }
}
