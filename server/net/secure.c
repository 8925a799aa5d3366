/* TLS and SASL for clients: detection of TLS, reports of failures, and verification of SASL tokens.
 *
 * A connection has a `struct tls` or none. Receiving and sending check that in one place each (conn_receive(),
 * conn_transmit()), so that plain connections have no overhead. OpenSSL works directly on the socket, without another
 * copy of the data. Bytes that OpenSSL has already decrypted are processed before the loop waits for the socket again.
 * libevent's bufferevent_openssl would have added its own buffers and callbacks between the core and the socket.
 *
 * If a TLS handshake fails (plain bytes, a certificate that is not accepted), the alert is sent, the socket is shut
 * down and lingers, and the log gets one line with the reason. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "net/conn.h"
#include "zab/metrics.h"

/* Returns false if there are too many handshakes; the connection is closed then. */
static bool begin_tls(struct conn *c)
{
    struct net *n = c->net;
    assert(!c->tls);
    if (n->conf->handshakes_max > 0 && net_handshakes(n) >= (size_t)n->conf->handshakes_max) {
        net_error(
            n,
            "closing a client connection: %d TLS handshakes are in progress (netty.server.outstandingHandshake.limit)",
            n->conf->handshakes_max);
        clients_report_refusal(n, REASON_HANDSHAKE_LIMIT);
        core_metrics(n->config.core)->tls_handshake_exceeded++;
        conn_kill(c);
        return false;
    }
    char from[ADDRESS_TEXT_MAX];
    c->speech = SPEECH_TLS;
    c->tls = tls_conn_new(n->config.tls, c->fd, address_host(&c->from, from));
    return true;
}

void secure_accepted(struct net *n, int fd, const struct address *from)
{
    struct conn *c = clients_take(n, fd, from, true);
    if (c && begin_tls(c)) conn_read(c);
}

size_t net_handshakes(const struct net *n)
{
    size_t under_way = 0;
    list_each(l, &n->conns[CONN_GREETING]) {
        const struct conn *c = list_entry(l, struct conn, of_state);
        under_way += c->kind == LINK_CLIENT && c->tls && !tls_is_up(c->tls);
    }
    return under_way;
}

bool secure_decide(struct conn *c)
{
    uint8_t first;
    ssize_t got = recv(c->fd, &first, 1, MSG_PEEK);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        conn_lost(c, got == 0 ? REASON_CLOSED : reason_of_errno(errno));
    if (got <= 0) return false;
    bool is_tls = first == TLS_FIRST_BYTE; /* no valid frame and no four-letter word begins with it */
    if (c->kind != LINK_CLIENT) return quorum_tls_decide(c, is_tls);
    if (is_tls) return begin_tls(c);
    c->speech = SPEECH_PLAIN;
    return true;
}

/* A server that was rejected after the handshake would connect again immediately if its connection were closed. */
static bool waits_for_timeout(const struct conn *c)
{
    return c->kind != LINK_CLIENT && c->state == CONN_GREETING && tls_is_revoked(c->tls);
}

void secure_failed(struct conn *c)
{
    char from[ADDRESS_TEXT_MAX];
    bool up = c->state != CONN_GREETING; /* tls_is_up() returns false after any error */
    if (c->kind != LINK_CLIENT)
        quorum_tls_report(c);
    else
        net_error(c->net, "closing a client connection: %s with %s failed: %s", up ? "TLS" : "TLS handshake",
                  address_text(&c->from, from), tls_problem(c->tls));
    if (up) {
        conn_lost(c, REASON_MALFORMED);
        return;
    }
    if (c->kind == LINK_CLIENT) clients_report_refusal(c->net, REASON_TLS_FAILED);
    if (waits_for_timeout(c)) {
        waiter_off(c->readable);
        return;
    }
    if (c->kind == LINK_CLIENT) core_metrics(c->net->config.core)->unsuccessful_handshake++;
    /* OpenSSL has sent an alert, which a reset would discard. */
    tls_conn_free(c->tls);
    c->tls = NULL;
    conn_drain(c);
}

void secure_misplaced(struct conn *c)
{
    char from[ADDRESS_TEXT_MAX];
    net_error(c->net,
              "closing a client connection: %s sent a TLS handshake to the plain client port; connect to "
              "secureClientPort, or set client.portUnification=true",
              address_text(&c->from, from));
}

/* --- SASL --- */

void secure_take_token(struct net *n, const struct sasl_op *op)
{
    struct conn *c = net_find(n, LINK_CLIENT, op->id);
    if (!c || c->state != CONN_UP || !n->config.sasl || c->token) {
        buf_unref(op->token);
        return;
    }
    c->token = op->token;
    list_append(&n->proving, &c->of_proving);
}

/* Java's clients wait for a null token at the end of an exchange with Kerberos. */
static void verify_peer(struct conn *c)
{
    static const enum sasl_verdict verdicts[] = {
        [SASL_CONTINUES] = SASL_MORE, [SASL_DONE] = SASL_PROVEN, [SASL_REFUSED] = SASL_FAILED};
    struct bytes answer = {0};
    if (!c->exchange) c->exchange = sasl_exchange_new(c->net->config.sasl, NULL);
    enum sasl_result result = sasl_exchange_step(c->exchange, buf_slice(c->token), &answer);
    buf_unref(c->token);
    c->token = NULL;
    struct event e = {.type = EV_SASL,
                      .kind = LINK_CLIENT,
                      .id = c->id,
                      .verdict = verdicts[result],
                      .frame = result == SASL_DONE && answer.len == 0 ? SLICE_NULL : bytes_slice(&answer),
                      .who = slice_str(sasl_exchange_user(c->exchange))};
    if (result == SASL_REFUSED) {
        char from[ADDRESS_TEXT_MAX];
        const char *why = sasl_exchange_problem(c->exchange);
        net_error(c->net, "SASL authentication of client %s failed%s%s", address_text(&c->from, from), *why ? ": " : "",
                  why);
    }
    net_step(c->net, &e);
    bytes_free(&answer);
}

void secure_go_on(struct net *n)
{
    while (!list_empty(&n->proving)) {
        struct conn *c = list_first(&n->proving, struct conn, of_proving);
        list_remove(&c->of_proving);
        if (c->state == CONN_UP) verify_peer(c);
    }
}

void secure_free(struct conn *c)
{
    list_remove(&c->of_proving);
    list_remove(&c->of_fetch);
    if (c->token) buf_unref(c->token);
    c->token = NULL;
    sasl_exchange_free(c->exchange);
    c->exchange = NULL;
    quorum_sasl_free(c);
    tls_conn_free(c->tls);
    c->tls = NULL;
}
