/* TLS between servers, at the quorum port and the election port, in both roles. Source: QuorumX509Util.java,
 * UnifiedServerSocket.java, ZKTrustManager.java (3.9.6). */
#include <assert.h>
#include <errno.h>

#include "net/conn.h"
#include "os/clock.h"

enum { CLOSED_MANY = 3 };

/* --- accepted connections --- */

static void timed_out(void *arg)
{
    conn_lost(arg, REASON_TIMEOUT);
}

static void continue_plain(struct conn *c)
{
    c->speech = SPEECH_PLAIN;
    conn_timeout(c, c->net->conf->connect_ms, timed_out);
}

/* Like Apache ZooKeeper, assumes a connection without TLS. */
static void nothing_detected(void *arg)
{
    struct conn *c = arg;
    if (c->net->conf->quorum_unified)
        continue_plain(c);
    else
        conn_lost(c, REASON_TIMEOUT);
}

void quorum_tls_await(struct conn *c)
{
    c->speech = SPEECH_OPEN;
    conn_timeout(c, c->net->conf->quorum_detect_ms, nothing_detected);
    conn_read(c);
}

/* Accepts certificates for the hosts that the configuration lists for a peer. */
static void accept_hosts(struct tls *t, const struct peer *p)
{
    for (int i = 0; i < PLACES; i++)
        if (i != PLACE_SAID && p->places[i].host) tls_accept_host(t, p->places[i].host);
}

/* The sid of the other server is not known yet, so its certificate may be for the host of any member. Apache ZooKeeper
 * looks up the name of the address instead. */
static void begin_accepted(struct conn *c)
{
    char from[ADDRESS_TEXT_MAX];
    assert(!c->tls && c->state == CONN_GREETING);
    c->speech = SPEECH_TLS;
    conn_timeout(c, c->net->conf->connect_ms, timed_out);
    c->tls = tls_conn_new(c->net->config.quorum_accept, c->fd, address_host(&c->from, from));
    if (!c->net->conf->quorum_names) return;
    list_each(l, &c->net->peers) accept_hosts(c->tls, list_entry(l, struct peer, of_net));
}

/* The connection stays open until its timeout. Otherwise the other server would connect again immediately. */
static void keep_out(struct conn *c)
{
    char from[ADDRESS_TEXT_MAX];
    net_trouble_rarely(c->net,
                       "rejecting a server at %s: it does not use TLS between servers, but the local server requires "
                       "TLS; set sslQuorum=true on the rejected server, or portUnification=true on the local server",
                       address_host(&c->from, from));
    waiter_off(c->readable);
}

bool quorum_tls_decide(struct conn *c, bool is_tls)
{
    if (is_tls)
        begin_accepted(c);
    else if (c->net->conf->quorum_unified)
        continue_plain(c);
    else
        keep_out(c);
    return is_tls || c->net->conf->quorum_unified;
}

/* --- connections to other servers --- */

static void readable(void *arg)
{
    struct conn *c = arg;
    if (quorum_tls_connect(c)) conn_connected(c);
}

static void begin(struct conn *c)
{
    char to[ADDRESS_TEXT_MAX];
    c->speech = SPEECH_TLS;
    c->tls = tls_conn_new(c->net->config.quorum_connect, c->fd, address_host(&c->from, to));
    accept_hosts(c->tls, c->peer);
    c->readable = waiter_read(c->net->config.loop, c->fd, readable, c);
}

/* A server that crashes also closes its connections, so a single failure is not reported. */
static void report_closed(struct conn *c)
{
    if (++c->peer->tls_closed < CLOSED_MANY) return;
    net_trouble_rarely(
        c->net,
        "server.%lld: closes connections during the TLS handshake; if that server is running, check that it has "
        "sslQuorum=true or portUnification=true",
        (long long)c->peer->sid);
}

bool quorum_tls_connect(struct conn *c)
{
    if (!c->net->config.quorum_connect) return true;
    if (!c->tls) begin(c);
    if (fault_cuts(c->net, c->peer)) { /* the end of the fault continues the handshake */
        waiter_off(c->readable);
        return false;
    }
    int rc = tls_handshake(c->tls), error = errno;
    if (rc == 0) {
        if (!revocation_await(c)) waiter_on(tls_waits_to_write(c->tls) ? c->writable : c->readable);
        return false;
    }
    waiter_free(c->readable); /* conn_read() creates the one for data */
    c->readable = NULL;
    if (rc > 0) {
        c->peer->tls_closed = 0;
        return true;
    }
    if (error == EPROTO)
        quorum_tls_report(c);
    else
        report_closed(c);
    conn_lost(c, error == EPROTO ? REASON_MALFORMED : reason_of_errno(error));
    return false;
}

/* --- failures --- */

void quorum_tls_report(struct conn *c)
{
    char host[ADDRESS_TEXT_MAX];
    const char *problem = tls_problem(c->tls);
    if (!c->peer) {
        net_trouble_rarely(c->net, "rejecting a server at %s: TLS failed: %s", address_host(&c->from, host), problem);
        return;
    }
    net_trouble_rarely(c->net, "server.%lld: TLS failed: %s", (long long)c->peer->sid, problem);
    if (c->state == CONN_PROVING || c->state == CONN_UP) c->peer->rejected_us = clock_us();
}
