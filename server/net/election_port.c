/* The election port. Between two servers there is one connection, which the server with the larger sid opens. The other
 * one can only request it: it connects, sends its sid and closes the connection, and the larger one connects back.
 * Source: QuorumCnxManager.java (3.8.0); docs/apache/election.md 2. */
#include <string.h>
#include <unistd.h>

#include "net/conn.h"
#include "os/clock.h"

enum {
    GREETING_MAX = 128,
    /* A connect-back request within this time after we have connected has crossed our connection, so it is ignored. */
    CROSSING_US = 200000,
    /* If our connection breaks within this time after such a request, the request was meant for a new one. */
    CROSSED_US = 1000000,
};

static bool larger_than_us(const struct net *n, const struct peer *p)
{
    return p->sid > n->conf->myid;
}

/* --- outgoing connections --- */

/* Starts a connection attempt unless one is in progress. */
static void election_attempt(struct net *n, struct peer *p)
{
    if (p->attempt || (p->connect_back_timer && waiter_is_on(p->connect_back_timer))) return;
    p->attempt = conn_dial(n, LINK_ELECTION, p);
}

void election_open(struct net *n, int64_t sid)
{
    struct peer *p = peer_find(n, sid);
    if (!p || sid == n->conf->myid || p->channel) return;
    p->wanted = true;
    election_attempt(n, p);
}

static void attempt_over(struct peer *p)
{
    struct conn *c = p->attempt;
    p->attempt = NULL;
    if (c) conn_kill(c);
    if (p->connect_back_timer) waiter_off(p->connect_back_timer);
}

void election_cancel(struct net *n, int64_t sid)
{
    struct peer *p = peer_find(n, sid);
    if (!p) return;
    p->wanted = false;
    attempt_over(p);
}

static struct peer *peer_of_attempt(const struct conn *c)
{
    return c->peer && c->peer->attempt == c ? c->peer : NULL;
}

/* If the server listens on all addresses, the message contains its configured host name. */
static void put_hello(struct net *n, struct bytes *b)
{
    char text[ADDRESS_TEXT_MAX];
    const char *host = peer_place(peer_find(n, n->conf->myid))->host;
    const struct address *at = net_address(n, PORT_ELECTION);
    struct bytes own = {0};
    if (n->conf->quorum_on_all_ips)
        bytes_printf(&own, strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, address_port(at));
    else
        bytes_printf(&own, "%s", address_text(at, text));
    election_hello_put(b, n->conf->myid, bytes_slice(&own));
    bytes_free(&own);
}

static void channel_up(struct conn *c, struct peer *p)
{
    attempt_over(p);
    p->wanted = false;
    p->crossed_us = 0;
    p->channel = c;
    c->since_us = clock_us();
    conn_up(c, p->sid);
}

void election_connected(struct conn *c)
{
    put_hello(c->net, &c->out);
    if (quorum_sasl_begin(c)) return;
    conn_flush(c);
    if (c->state == CONN_CONNECTING) election_proved(c); /* otherwise the failure is reported later */
}

/* Makes the core send its vote. The other server has requested the connection because it looks for a leader. If it has
 * quorum.auth.enableSasl, it does not send its own vote before our first message, which shows that we do not
 * authenticate. */
static void send_vote(struct conn *c)
{
    enum { LENGTH_WORD = 4 };
    const struct notification question = {
        .state = PEER_LOOKING, .leader = INT64_MIN, .zxid = INT64_MIN, .election_epoch = INT64_MIN};
    const struct bytes *out = core_output(c->net->config.core, LINK_ELECTION, c->id);
    if (c->state != CONN_UP || !out || bytes_waiting(out) > 0) return;
    struct bytes b = {0};
    notification_put(&b, &question);
    struct event e = {.type = EV_LINK_FRAME,
                      .kind = LINK_ELECTION,
                      .id = c->id,
                      .frame = slice_of(b.data + LENGTH_WORD, b.len - LENGTH_WORD)};
    net_step(c->net, &e);
    bytes_free(&b);
}

/* Reports a failure to the core, if it waits for a connection. */
static void election_report_failure(struct net *n, struct peer *p, enum reason reason)
{
    if (!p->wanted) return;
    p->wanted = false;
    struct event e = {.type = EV_LINK_DOWN, .kind = LINK_ELECTION, .id = p->sid, .reason = reason};
    net_step(n, &e);
}

static void connect_back_timed_out(void *arg)
{
    struct peer *p = arg;
    peer_is_at_other_address(p); /* try the peer's next address */
    election_report_failure(p->net, p, REASON_TIMEOUT);
}

static void connect_back(struct conn *c, struct peer *p)
{
    conn_drain(c);
    if (c->state == CONN_LINGERING) p->connect_back = c;
    if (!p->connect_back_timer) p->connect_back_timer = waiter_timer(c->net->config.loop, connect_back_timed_out, p);
    waiter_after(p->connect_back_timer, (int64_t)c->net->conf->connect_ms * 1000);
}

void election_proved(struct conn *c)
{
    struct peer *p = peer_of_attempt(c);
    bool requested = !p->wanted;
    p->attempt = NULL;
    if (larger_than_us(c->net, p)) {
        connect_back(c, p);
        return;
    }
    channel_up(c, p);
    if (requested) send_vote(c);
}

/* The request was not accepted: it reached a listening socket that was being closed. */
void election_connect_back_reset(struct conn *c)
{
    struct peer *p = c->peer;
    if (!p || p->connect_back != c) return;
    waiter_off(p->connect_back_timer);
    election_report_failure(c->net, p, REASON_RESET);
}

static long reject(struct conn *c, int64_t sid, enum reason reason)
{
    net_peer_rejected(c, sid, reason);
    conn_kill(c);
    return -1;
}

/* Returns true if the connection has a socket that the other side has not accepted. */
static bool is_unanswered(const struct conn *c)
{
    struct address peer = {.len = sizeof peer.v6};
    return c->fd >= 0 && getpeername(c->fd, &peer.any, &peer.len) != 0;
}

/* Handles a connect-back request from a server with a smaller sid. It has no connection to us, so any existing one is
 * closed. */
static void connect_back_to(struct net *n, struct peer *p)
{
    int64_t now = clock_us();
    if (p->channel && now - p->channel->since_us < CROSSING_US) {
        p->crossed_us = now;
        return;
    }
    if (p->channel) conn_lost(p->channel, REASON_CLOSED);

    /* The request proves that the peer listens now. An attempt from the time before may have got no refusal, and the
     * system would repeat it only after seconds. */
    if (p->attempt && is_unanswered(p->attempt)) attempt_over(p);
    if (!p->channel) election_attempt(n, p);
}

/* Continues with a server that has sent its hello message and has authenticated, if it must. Returns false if the
 * connection has ended. */
static bool admit(struct conn *c, struct slice address)
{
    struct peer *peer = c->peer;
    if (larger_than_us(c->net, peer)) {
        if (peer->channel) conn_lost(peer->channel, REASON_CLOSED);
        channel_up(c, peer);
        return true;
    }
    peer_describe(peer, address);
    if (!peer->places[peer->trying].host) {
        reject(c, peer->sid, REASON_STRANGER);
        return false;
    }
    /* With TLS, the end of the other side's data is still unread, and closing the socket would reset the connection.
     * With SASL, our last reply is on its way. */
    if (c->tls || c->login)
        conn_drain(c);
    else
        conn_kill(c);
    connect_back_to(c->net, peer);
    return false;
}

void election_attempt_failed(struct conn *c, enum reason reason)
{
    struct peer *p = peer_of_attempt(c);
    /* A server that does not authenticate may close the connection, or wait, after its hello message. */
    if (c->state == CONN_GREETING && c->login && quorum_sasl_skipped(c)) {
        admit(c, bytes_slice(&c->login->address));
        return;
    }
    if (p) p->attempt = NULL;
    conn_kill(c);
    if (!p) return;
    if (peer_is_at_other_address(p))
        election_attempt(c->net, p);
    else
        election_report_failure(c->net, p, reason);
}

/* --- incoming connections --- */

static void hello_missing(void *arg)
{
    conn_lost(arg, REASON_TIMEOUT);
}

void election_accepted(struct net *n, int fd, const struct address *from)
{
    size_t greeting = 0;
    list_each(l, &n->conns[CONN_GREETING]) greeting += list_entry(l, struct conn, of_state)->kind == LINK_ELECTION;
    if (greeting >= GREETING_MAX) {
        net_error(n, "closing a connection to the election port: the server is already waiting for the first message "
                     "on too many connections");
        close(fd);
        return;
    }
    struct conn *c = conn_new(n, fd, LINK_ELECTION, CONN_GREETING, from);
    if (n->config.quorum_accept) {
        quorum_tls_await(c);
        return;
    }
    conn_timeout(c, n->conf->connect_ms, hello_missing);
    conn_read(c);
}

static long verify(struct conn *c, const uint8_t *p, size_t len)
{
    bool admitted;
    long used = quorum_sasl_verify(c, p, len, &admitted);
    return !admitted || admit(c, bytes_slice(&c->login->address)) ? used : -1;
}

long election_send_hello(struct conn *c, const uint8_t *p, size_t len)
{
    struct net *n = c->net;
    struct election_hello h;
    if (c->login) return verify(c, p, len);
    if (!c->tls && tls_begins(p, len)) {
        char from[ADDRESS_TEXT_MAX];
        net_trouble_rarely(n,
                           "rejecting a server at %s: it uses TLS between servers, but the local server does not; set "
                           "sslQuorum=true or portUnification=true on the local server",
                           address_host(&c->from, from));
        conn_kill(c);
        return -1;
    }
    long used = election_hello_get(p, len, &h);
    if (used == 0) return 0;
    if (used < 0) return reject(c, -1, REASON_MALFORMED);
    if (h.sid == n->conf->myid) return reject(c, h.sid, REASON_UNEXPECTED);
    struct peer *peer = h.sid >= 0 && h.sid != INT64_MAX ? peer_has_sent_hello(n, h.sid) : NULL;
    if (!peer) return reject(c, h.sid, REASON_STRANGER);
    peer_met(c, peer);
    if (fault_stops_in(c)) return 0;
    if (!n->config.quorum_sasl_accept) return admit(c, h.address) ? used : -1;
    quorum_sasl_await(c);
    bytes_put(&c->login->address, h.address.p, h.address.len > 0 ? (size_t)h.address.len : 0);
    return used;
}

void election_remove_peer(struct conn *c)
{
    struct peer *p = c->peer;
    if (!p) return;
    if (p->connect_back == c) p->connect_back = NULL;
    if (p->channel != c) return;
    p->channel = NULL;
    if (p->crossed_us != 0 && clock_us() - p->crossed_us < CROSSED_US) election_attempt(c->net, p);
    p->crossed_us = 0;
}
