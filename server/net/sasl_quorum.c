/* SASL between servers (quorum.auth.*). The server that connects authenticates to the other one: on the quorum port
 * before its first packet, on the election port after its hello message. Source: SaslQuorumAuthServer.java,
 * SaslQuorumAuthLearner.java, QuorumCnxManager.java (3.9.6).
 *
 * The exchange runs before the core is informed of a connection. An accepted connection stays in the state GREETING
 * until the other server has authenticated. A connection to another server has the state PROVING meanwhile. The
 * deadlines for connecting and for the hello message include the exchange. If the first step may take long, because it
 * requests tickets from a KDC, it runs on a thread (prover.h). */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/xalloc.h"
#include "net/conn.h"
#include "net/prover.h"
#include "os/clock.h"

enum { PACKETS_MAX = 6, CLOSED_MANY = 3, REFUSAL_MAX = 600 };

static struct quorum_login *login_new(struct conn *c)
{
    assert(!c->login);
    return c->login = xcalloc(1, sizeof *c->login);
}

void quorum_sasl_free(struct conn *c)
{
    if (!c->login) return;
    waiter_free(c->login->proved);
    prover_cancel(c->login->prover);
    sasl_exchange_free(c->login->exchange);
    bytes_free(&c->login->address);
    free(c->login);
    c->login = NULL;
}

/* Returns the next packet of the other server like quorum_auth_next(). */
static long next_packet(struct conn *c, const uint8_t *p, size_t len, struct quorum_auth_packet *a)
{
    long used = quorum_auth_next(p, len, a);
    if (used > 0 && ++c->login->packets > PACKETS_MAX) return -1;
    if (used > 0 && slice_is_null(a->token)) a->token = SLICE_OF("");
    return used;
}

static void send_packet(struct conn *c, enum quorum_auth_status status, const struct bytes *token)
{
    quorum_auth_put(&c->out, status, bytes_slice(token));
    conn_flush(c);
}

/* Reports a failed authentication as one line for the operator, and as an event for the supervisor, at most once a
 * minute for each server. A server that has not sent its sid is probably the last reported one. to_peer: this server
 * authenticates, and the text is what the other one does. Otherwise, the text is what is wrong with the other one. */
static void report(struct conn *c, bool to_peer, enum reason why, const char *text)
{
    enum { AGAIN_US = 60 * 1000000 };
    struct net *n = c->net;
    struct peer *p = c->peer;
    int64_t now = clock_us(), *last = p ? &p->sasl_reported_us : &n->sasl_reported_us;
    char from[ADDRESS_TEXT_MAX], name[32] = "a server";
    if (*last != 0 && now - *last < AGAIN_US) return;
    *last = n->sasl_reported_us = now;
    if (p) snprintf(name, sizeof name, "server.%lld", (long long)p->sid);
    if (to_peer)
        net_error(n, "%s %s", name, text);
    else
        net_error(n, "rejecting %s at %s: %s", name, address_host(&c->from, from), text);
    if (!p) return;
    int64_t own = n->conf->myid;
    const struct trace_event e = TRACE_EVENT(now, TRACE_UNAUTHENTICATED, .server = to_peer ? own : p->sid,
                                             .to = to_peer ? p->sid : own, .reason = (int64_t)why);
    n->config.event(n->config.arg, &e);
}

/* --- this server authenticates --- */

static long failed(struct conn *c, enum reason why, const char *text)
{
    char more[512];
    const char *problem = sasl_exchange_problem(c->login->exchange);
    snprintf(more, sizeof more, "%s%s%s", text, *problem ? ": " : "", problem);
    report(c, true, why, more);
    c->peer->rejected_us = clock_us();
    conn_lost(c, why);
    return -1;
}

/* Sends the token of a step. Returns false if there is none. */
static bool send_token(struct conn *c, enum sasl_result result, struct bytes *token)
{
    if (result == SASL_CONTINUES) send_packet(c, QUORUM_AUTH_IN_PROGRESS, token);
    bytes_free(token);
    return result == SASL_CONTINUES;
}

static bool prove(struct conn *c, struct slice token)
{
    struct bytes own = {0};
    return send_token(c, sasl_exchange_step(c->login->exchange, token, &own), &own);
}

static void first_step_done(struct conn *c, bool sent)
{
    if (sent)
        conn_read(c);
    else
        failed(c, REASON_SASL_FAILED, "cannot be reached with SASL");
}

static void prover_done(void *arg)
{
    struct conn *c = arg;
    struct quorum_login *l = c->login;
    struct bytes token = {0};
    waiter_free(l->proved);
    l->proved = NULL;
    enum sasl_result r = prover_end(l->prover, &l->exchange, &token);
    l->prover = NULL;
    if (c->state == CONN_PROVING)
        first_step_done(c, send_token(c, r, &token));
    else
        bytes_free(&token); /* sending has failed, which is handled at the end of the iteration */
}

/* With Kerberos, the first step may request a ticket from the KDC, so it runs on a thread. The library keeps the ticket
 * for hours. */
bool quorum_sasl_begin(struct conn *c)
{
    const struct net_config *config = &c->net->config;
    if (!config->quorum_sasl_connect) return false;
    struct quorum_login *l = login_new(c);
    l->exchange = sasl_exchange_new(config->quorum_sasl_connect, peer_host(c));
    conn_move(c, CONN_PROVING);
    if (!config->quorum_sasl_asks) {
        first_step_done(c, prove(c, SLICE_OF("")));
        return true;
    }
    l->prover = prover_start(l->exchange);
    l->exchange = NULL;
    if (!l->prover) {
        conn_fail(c, REASON_TIMEOUT);
        return true;
    }
    l->proved = waiter_read(config->loop, prover_fd(l->prover), prover_done, c);
    waiter_on(l->proved);
    /* The hello message waits for the token. If this connection is closed before, the other server would report that we
     * do not authenticate. */
    return true;
}

long quorum_sasl_continue(struct conn *c, const uint8_t *p, size_t len)
{
    struct quorum_auth_packet a;
    struct bytes none = {0};
    if (c->login->prover) return 0; /* the other server has nothing to answer yet */
    long used = next_packet(c, p, len, &a);
    if (used == 0) return 0;
    if (used < 0) return failed(c, REASON_MALFORMED, "sends malformed data during the SASL authentication");
    if (a.status == QUORUM_AUTH_IN_PROGRESS && prove(c, a.token)) return used;
    if (a.status == QUORUM_AUTH_ERROR)
        return failed(
            c, REASON_SASL_FAILED,
            c->net->config.quorum_sasl_asks
                ? "rejects the Kerberos principal of the local server; the log of the remote server contains the reason"
                : "rejects the SASL user or password of the local server; compare the section QuorumLearner in the "
                  "local JAAS file with the section QuorumServer in the JAAS file of the remote server");
    if (a.status != QUORUM_AUTH_SUCCESS || sasl_exchange_step(c->login->exchange, a.token, &none) != SASL_DONE)
        return failed(c, REASON_SASL_FAILED,
                      "may be an impostor: it did not prove that it has the SASL password of the local server");
    c->peer->sasl_closed = 0;
    conn_proved(c);
    return used;
}

/* A server that crashes also closes its connections, so a single failure is not reported. */
void quorum_sasl_closed(struct conn *c)
{
    struct peer *p = c->peer;
    if (++p->sasl_closed < CLOSED_MANY) return;
    p->rejected_us = clock_us();
    report(c, true, REASON_SASL_UNKNOWN,
           "closes connections during the SASL authentication; if that server is running, check that it has "
           "quorum.auth.enableSasl=true");
}

/* --- other servers authenticate to this one --- */

static void timed_out(void *arg)
{
    conn_lost(arg, REASON_TIMEOUT);
}

void quorum_sasl_await(struct conn *c)
{
    login_new(c);
    if (c->kind == LINK_ELECTION) return; /* the deadline for the hello message includes the authentication */
    conn_timeout(c, c->net->conf->connect_ms, timed_out);
    conn_read(c);
}

bool quorum_sasl_skipped(struct conn *c)
{
    if (c->login->exchange) return false;
    if (!c->net->conf->quorum_sasl_required) return true;
    report(c, false, REASON_SASL_MISSING,
           "the connecting server does not authenticate with SASL; set quorum.auth.learnerRequireSasl=true on that "
           "server, or quorum.auth.serverRequireSasl=false on the local server");
    return false;
}

static bool is_host(const char *host, struct slice text)
{
    return host && strlen(host) == (size_t)text.len && strncasecmp(host, (const char *)text.p, strlen(host)) == 0;
}

/* Returns true unless the user is a Kerberos principal, NAME/HOST@REALM, whose host is not that of a member. */
static bool is_member(const struct net *n, const char *user)
{
    const char *slash = strchr(user, '/'), *at = slash ? strchr(slash, '@') : NULL;
    if (!at) return true;
    struct slice text = slice_of(slash + 1, (size_t)(at - slash - 1));
    for (const char *const *host = n->config.quorum_hosts; host && *host; host++)
        if (is_host(*host, text)) return true;
    list_each(l, &n->peers) {
        const struct peer *p = list_entry(l, struct peer, of_net);
        for (int i = 0; i < PLACES; i++)
            if (i != PLACE_SAID && is_host(p->places[i].host, text)) return true;
    }
    return false;
}

/* Returns the reason for rejecting another server. */
static const char *refusal_text(const struct sasl_exchange *x, bool malformed, char text[REFUSAL_MAX])
{
    const char *problem = sasl_exchange_problem(x), *user = sasl_exchange_user(x);
    if (malformed) return "malformed SASL packet";
    if (*user)
        snprintf(text, REFUSAL_MAX, "its Kerberos principal %s contains a host that is not in the list of servers",
                 user);
    else
        snprintf(text, REFUSAL_MAX, "SASL authentication failed: %s",
                 *problem ? problem
                          : "the user or password of the connecting server does not match the local JAAS file");
    return text;
}

long quorum_sasl_verify(struct conn *c, const uint8_t *p, size_t len, bool *admitted)
{
    struct quorum_login *l = c->login;
    struct quorum_auth_packet a;
    struct bytes answer = {0};
    *admitted = false;
    if (!l->exchange && len >= QUORUM_AUTH_MAGIC_SIZE && !quorum_auth_begins(p, len)) {
        *admitted = quorum_sasl_skipped(c);
        /* The connection stays open until its timeout. Otherwise the other server would connect again immediately. */
        if (!*admitted) waiter_off(c->readable);
        return *admitted ? 0 : -1;
    }
    long used = next_packet(c, p, len, &a);
    if (used == 0) return 0;
    if (!l->exchange) l->exchange = sasl_exchange_new(c->net->config.quorum_sasl_accept, NULL);
    enum sasl_result r = used < 0 ? SASL_REFUSED : sasl_exchange_step(l->exchange, a.token, &answer);
    if (r == SASL_DONE && !is_member(c->net, sasl_exchange_user(l->exchange))) r = SASL_REFUSED;
    send_packet(c,
                r == SASL_DONE        ? QUORUM_AUTH_SUCCESS
                : r == SASL_CONTINUES ? QUORUM_AUTH_IN_PROGRESS
                                      : QUORUM_AUTH_ERROR,
                &answer);
    bytes_free(&answer);
    *admitted = r == SASL_DONE && c->state == CONN_GREETING; /* sending may have failed */
    if (r != SASL_REFUSED) return used;
    char text[REFUSAL_MAX];
    report(c, false, used < 0 ? REASON_MALFORMED : REASON_SASL_FAILED, refusal_text(l->exchange, used < 0, text));
    if (c->state == CONN_GREETING) conn_drain(c);
    return -1;
}

void quorum_sasl_unexpected(struct conn *c)
{
    report(c, false, REASON_SASL_UNKNOWN,
           "the connecting server authenticates with SASL, but SASL is disabled on the local server; set "
           "quorum.auth.enableSasl=true in the local configuration");
}
