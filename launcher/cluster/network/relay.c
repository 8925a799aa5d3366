/* Forwards data between two servers, or between a server and its clients, and applies the injected network faults. */
#include "launcher/cluster/network/relay.h"

#include <assert.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/listener.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/delay.h"
#include "base/list.h"
#include "base/share.h"
#include "base/xalloc.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/network/relayed_client.h"
#include "launcher/cluster/network/relayed_sessions.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/names/names.h"
#include "wire/peer_records.h"

enum {
    BACKLOG = 16,
    CLIENTS_BACKLOG = 128,
    TRY_AGAIN_MS = 20,
    TRIES_MOST = 50,
    QUEUE_MOST = 4 * 1024 * 1024,
    ACCEPT_AGAIN_MS = 100
};

struct relay {
    struct relay *next;
    struct relays *of;
    enum relay_kind kind;
    size_t from, to;
    char *host;
    uint16_t port, listens_at;
    int fd;              /* the listening socket; `listeners` own it after relays_start() */
    struct addresses at; /* RELAY_CLIENT: the addresses at which it listens while clients can connect */
    uint16_t extra_port; /* RELAY_CLIENT: a second port at which it listens, or 0 */
    bool attended;       /* RELAY_CLIENT: the server is running */
    /* RELAY_CLIENT: one for each address of `at`; other kinds use only the first */
    struct evconnlistener *listeners[ADDRESSES_MAX];
    struct list pairs;
    uint32_t n_accepted; /* connections since the start */
    /* RELAY_CLIENT: reports the sessions of the running process; or NULL */
    struct relayed_sessions *sessions;
};

/* One direction of a connection. */
struct flow {
    struct pair *of;
    struct bufferevent **source, **sink;
    size_t from, to;
    struct delay delay; /* data that is delayed by injected latency */
    struct event *arrival;
    int64_t passed; /* number of bytes since a limit was set */
    bool ended;     /* the source has closed the connection; the sink is closed when all data has been delivered */
};

/* A connection. `near` was accepted from one server or client; `far` connects to the other server. */
struct pair {
    struct list link;
    struct relay *of;
    uint32_t number; /* in the order of arrival */
    struct bufferevent *near, *far;
    struct flow there, back;
    struct event *again; /* time of the next connection attempt */
    int tries;
    bool introduced;              /* RELAY_ELECTION: the first message of `near` has been processed */
    struct relayed_client client; /* RELAY_CLIENT */
    struct session_tap tap;       /* RELAY_CLIENT */
};

/* --- one direction --- */

/* Starts the timer for the next delivery. */
static void flow_await(struct flow *f)
{
    int64_t next_us = delay_next(&f->delay), wait_us = next_us - clock_us();
    if (next_us == INT64_MAX) return;
    if (wait_us < 0) wait_us = 0;
    struct timeval wait = {.tv_sec = wait_us / 1000000, .tv_usec = wait_us % 1000000};
    event_add(f->arrival, &wait);
}

/* Returns the faults of a client's connection; NULL if it has none. */
static const struct client_pace *pair_pace(const struct pair *p)
{
    const struct client_pace *all = &p->of->of->links->pace[p->of->to];
    return p->client.slow ? &p->client.pace : share_selects(p->number, all->share) ? all : NULL;
}

/* Returns the faults for responses to clients; NULL if the data are not such responses. */
static const struct client_pace *pace_of(const struct flow *f)
{
    return f->of->of->kind == RELAY_CLIENT && f == &f->of->back ? pair_pace(f->of) : NULL;
}

/* Replaces the sender's election address in its first message by the address of the relay in the other direction. A
 * server with a higher id closes the connection and connects to that address itself; with the original address it would
 * bypass the relays and their faults. Returns false if the message is not complete yet. */
static bool pair_send_ids(struct pair *p, struct evbuffer *in)
{
    const struct relay *y = p->of;
    struct election_hello h;
    long len = election_hello_get(evbuffer_pullup(in, -1), evbuffer_get_length(in), &h);
    uint16_t back = relays_port(y->of, RELAY_ELECTION, y->to, y->from);
    p->introduced = len != 0;
    if (len <= 0 || !h.address.p || back == 0) return p->introduced;
    char address[sizeof "127.0.0.1:65535"];
    struct bytes hello = {0};
    snprintf(address, sizeof address, "127.0.0.1:%u", back);
    election_hello_put(&hello, h.sid, slice_str(address));
    evbuffer_drain(in, (size_t)len);
    evbuffer_prepend(in, bytes_slice(&hello).p, bytes_slice(&hello).len);
    bytes_free(&hello);
    return true;
}

/* Returns the number of bytes that were received from the source and not sent to the sink yet. */
static size_t flow_holds(const struct flow *f)
{
    return f->delay.waiting + evbuffer_get_length(bufferevent_get_output(*f->sink));
}

/* Returns the latency in delay_us and jitter_us. */
static struct link_state latency_of(const struct flow *f)
{
    const struct relay *y = f->of->of;
    if (y->kind != RELAY_CLIENT) return links_between(y->of->links, f->from, f->to);
    const struct client_pace *pace = pair_pace(f->of);
    bool slow = pace && (f == &f->of->back || pace->requests);
    return slow ? (struct link_state){.delay_us = pace->delay_us, .jitter_us = pace->jitter_us}
                : (struct link_state){0};
}

static int64_t delay_of(struct flow *f)
{
    struct link_state l = latency_of(f);
    int64_t jitter = l.jitter_us > 0 ? (int64_t)((uint64_t)random() % (uint64_t)(2 * l.jitter_us)) - l.jitter_us : 0;
    return l.delay_us + jitter > 0 ? l.delay_us + jitter : 0;
}

/* Returns how many bytes of the input may pass. Bytes beyond the limit are dropped, and the connection ends when the
 * rest has been delivered. */
static size_t flow_limit(struct flow *f, struct evbuffer *in, int64_t limit)
{
    size_t all = evbuffer_get_length(in);
    int64_t left = f->passed < limit ? limit - f->passed : 0;
    f->passed += (int64_t)all;
    if (f->passed < limit) return all;
    f->ended = true;
    size_t len = (size_t)left < all ? (size_t)left : all;
    struct evbuffer *kept = evbuffer_new();
    evbuffer_remove_buffer(in, kept, len);
    evbuffer_drain(in, evbuffer_get_length(in));
    evbuffer_add_buffer(in, kept);
    evbuffer_free(kept);
    return len;
}

/* Returns false if the bytes of a client's connection must stay in the input for now. */
static bool flow_admits(struct flow *f, struct evbuffer *in)
{
    struct pair *p = f->of;
    if (f == &p->there) return relayed_client_requests(&p->client, in, p->of->of->links, p->of->to);
    relayed_client_receives(&p->client, in);
    return !p->tap.is_held || f->ended;
}

/* Passes all bytes of a buffer to the tap of a client's connection. */
static void flow_tap(struct flow *f, struct evbuffer *in)
{
    enum { PARTS = 8 };
    if (f->of->of->kind != RELAY_CLIENT) return;

    struct evbuffer_iovec few[PARTS], *parts = few;
    int n = evbuffer_peek(in, -1, NULL, NULL, 0);
    if (n > PARTS) parts = xcalloc((size_t)n, sizeof *parts);
    evbuffer_peek(in, -1, NULL, parts, n);
    for (int i = 0; i < n; i++) {
        const struct slice bytes = slice_of(parts[i].iov_base, parts[i].iov_len);
        if (f == &f->of->there)
            session_tap_take_requests(&f->of->tap, bytes);
        else
            session_tap_take_replies(&f->of->tap, bytes);
    }
    if (parts != few) free(parts);
}

static void flow_take(struct flow *f)
{
    struct evbuffer *in = bufferevent_get_input(*f->source), *out = bufferevent_get_output(*f->sink);
    if (evbuffer_get_length(in) == 0) return;
    if (f->of->of->kind == RELAY_ELECTION && f == &f->of->there && !f->of->introduced && !pair_send_ids(f->of, in))
        return;
    if (f->of->of->kind == RELAY_CLIENT && !flow_admits(f, in)) return;
    int64_t delay = delay_of(f);
    const struct client_pace *pace = pace_of(f);
    size_t len = evbuffer_get_length(in);
    if (pace && pace->limit) len = flow_limit(f, in, pace->limit);
    if (len == 0) return;
    if (delay == 0 && !(pace && (pace->pace.rate || pace->pace.slice || pace->limit)) &&
        delay_next(&f->delay) == INT64_MAX) {
        flow_tap(f, in);
        evbuffer_add_buffer(out, in);
    } else {
        /* The tap gets a delayed reply at its delivery, because the client can give up before that. */
        if (f == &f->of->there) flow_tap(f, in);
        struct bytes b = {0};
        evbuffer_remove(in, bytes_room(&b, len), len);
        bytes_grew(&b, len);
        delay_put(&f->delay, &b, clock_us() + delay, pace ? &pace->pace : &(struct pace){0});
        bytes_free(&b);
        flow_await(f);
    }
    if (flow_holds(f) >= QUEUE_MOST) bufferevent_disable(*f->source, EV_READ);
}

/* Call this when the source has closed the connection. Returns true if all data have been delivered and the connection
 * can be closed. */
static bool flow_end(struct flow *f)
{
    const struct client_pace *pace = pace_of(f);
    bool news = !f->ended;
    f->ended = true;
    flow_take(f);
    if (news && pace && pace->end_us) {
        delay_put_nothing(&f->delay, clock_us() + pace->end_us);
        flow_await(f);
    }
    return delay_next(&f->delay) == INT64_MAX && evbuffer_get_length(bufferevent_get_output(*f->sink)) == 0;
}

static void flow_free(struct flow *f)
{
    delay_free(&f->delay);
    event_free(f->arrival);
}

static void pair_free(struct pair *p)
{
    list_remove(&p->link);
    session_tap_free(&p->tap);
    flow_free(&p->there);
    flow_free(&p->back);
    event_free(p->again);
    bufferevent_free(p->near);
    if (p->far) bufferevent_free(p->far);
    free(p);
}

/* All data have been delivered. A client that has closed only its own direction, for example after a four-letter word,
 * still waits for the response. So only that direction is closed. */
static void flow_over(struct flow *f)
{
    if (f->of->of->kind == RELAY_CLIENT && f == &f->of->there) {
        shutdown(bufferevent_getfd(*f->sink), SHUT_WR);
        return;
    }

    /* This has an effect only if the limit of `slow-clients` has ended the connection. */
    session_tap_take_client_end(&f->of->tap, REASON_RESET);
    pair_free(f->of);
}

static void on_arrival(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct flow *f = arg;
    struct bytes due = {0};
    delay_take(&f->delay, clock_us(), &due);
    if (due.len && f == &f->of->back) session_tap_take_replies(&f->of->tap, bytes_slice(&due));
    if (due.len) evbuffer_add(bufferevent_get_output(*f->sink), due.data, due.len);
    bytes_free(&due);
    flow_await(f);
    if (f->ended && flow_end(f)) flow_over(f);
}

static void flow_init(struct flow *f, struct pair *p, bool there)
{
    *f = (struct flow){.of = p,
                       .source = there ? &p->near : &p->far,
                       .sink = there ? &p->far : &p->near,
                       .from = there ? p->of->from : p->of->to,
                       .to = there ? p->of->to : p->of->from,
                       .arrival = evtimer_new(p->of->of->base, on_arrival, f)};
    delay_init(&f->delay);
}

static bool pair_joined(const struct pair *p)
{
    const struct relay *y = p->of;
    const struct links *l = y->of->links;
    return y->kind == RELAY_CLIENT ? !p->client.cut && !share_selects(p->number, l->cuts_clients[y->to])
                                   : !links_closed(l, y->from, y->to) && !links_closed(l, y->to, y->from);
}

/* Reads from the source only while the link is open and the queue has space. Otherwise data stay in the sender's
 * buffers. */
static void flow_apply(struct flow *f)
{
    struct bufferevent *source = *f->source, *sink = *f->sink;
    if (!source || !sink || f->of->tries >= 0 || f->ended) return;
    const struct client_pace *pace = pace_of(f);
    bool open = f->of->of->kind == RELAY_CLIENT ? pair_joined(f->of) && !(pace && pace->silent)
                                                : !links_closed(f->of->of->of->links, f->from, f->to);
    bool room = flow_holds(f) < QUEUE_MOST;
    if (open && room) {
        bufferevent_enable(source, EV_READ);
        flow_take(f);
    } else {
        bufferevent_disable(source, EV_READ);
    }
}

/* After the latency was reduced, delivers queued data no later than data that arrive from now on. */
static void flow_flush(struct flow *f)
{
    const struct client_pace *pace = pace_of(f);
    struct link_state l = latency_of(f);
    if (pace && (pace->pace.rate || pace->pace.slice)) return;
    delay_flush(&f->delay, clock_us() + l.delay_us + l.jitter_us);
    flow_await(f);
}

/* --- connections --- */

static void on_far_event(struct bufferevent *b, short what, void *arg)
{
    struct pair *p = arg;
    struct timeval soon = {.tv_usec = TRY_AGAIN_MS * 1000};
    if (what & BEV_EVENT_CONNECTED) {
        dial_no_delay(bufferevent_getfd(b));
        p->tries = -1; /* connected */
        flow_apply(&p->there);
        flow_apply(&p->back);
    } else if (p->tries >= 0 && p->of->kind == RELAY_QUORUM && p->tries < TRIES_MOST) {
        bufferevent_free(p->far);
        p->far = NULL;
        event_add(p->again, &soon);
    } else if (p->tries >= 0) {
        pair_free(p);
    } else {
        session_tap_take_server_end(&p->tap);
        if (flow_end(&p->back)) flow_over(&p->back);
    }
}

static void on_far_bytes(struct bufferevent *b, void *arg)
{
    (void)b;
    flow_take(&((struct pair *)arg)->back);
}

/* All output has been sent. Either more input can be read, or the connection has ended. */
static void on_room(struct bufferevent *b, void *arg)
{
    struct pair *p = arg;
    struct flow *f = b == p->near ? &p->back : &p->there;
    if (f->ended && flow_end(f))
        flow_over(f);
    else
        flow_apply(f);
}

static void pair_connect(struct pair *p)
{
    const struct relay *y = p->of;
    p->tries++;
    p->far = dial(y->of->base, y->host, y->port, on_far_bytes, on_room, on_far_event, p);
}

/* Applies the current network faults in both directions, and connects to the server if that was blocked before. */
static void pair_apply(struct pair *p)
{
    bool joined = pair_joined(p);
    if (!p->far && joined && p->tries == 0) pair_connect(p);
    flow_flush(&p->there);
    flow_flush(&p->back);
    flow_apply(&p->there);
    flow_apply(&p->back);
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    pair_connect(arg);
    pair_apply(arg);
}

static void on_near_event(struct bufferevent *b, short what, void *arg)
{
    (void)b;
    struct pair *p = arg;
    session_tap_take_client_end(&p->tap, what & BEV_EVENT_ERROR ? REASON_RESET : REASON_CLOSED);
    if (p->tries >= 0 || what & BEV_EVENT_ERROR)
        pair_free(p);
    else if (flow_end(&p->there))
        flow_over(&p->there);
}

/* Closes the connection so that both ends receive a reset instead of a normal end. */
static void pair_reset(struct pair *p)
{
    const struct linger at_once = {.l_onoff = 1};
    struct bufferevent *ends[] = {p->near, p->far};
    session_tap_take_client_end(&p->tap, REASON_RESET);
    for (size_t i = 0; i < 2; i++)
        if (ends[i]) setsockopt(bufferevent_getfd(ends[i]), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    pair_free(p);
}

static void on_near_bytes(struct bufferevent *b, void *arg)
{
    (void)b;
    struct pair *p = arg;
    bool is_new = !p->client.requested;
    flow_take(&p->there);
    if (p->client.refused)
        pair_reset(p);
    else if (is_new && (p->client.cut || p->client.slow))
        pair_apply(p);
}

static void release_replies(void *pair)
{
    flow_apply(&((struct pair *)pair)->back);
}

static void on_accept(struct evconnlistener *l, evutil_socket_t fd, struct sockaddr *a, int len, void *arg)
{
    (void)l;
    (void)a;
    (void)len;
    struct relay *y = arg;
    struct pair *p = xcalloc(1, sizeof *p);
    p->of = y;
    p->number = y->n_accepted++;
    dial_no_delay(fd);
    if (y->kind == RELAY_CLIENT) client_identity_take_socket(&p->client.identity, fd);
    if (y->sessions) session_tap_begin(&p->tap, y->sessions, fd, release_replies, p);
    p->near = bufferevent_socket_new(y->of->base, fd, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(p->near, on_near_bytes, on_room, on_near_event, p);
    p->again = evtimer_new(y->of->base, on_again, p);
    flow_init(&p->there, p, true);
    flow_init(&p->back, p, false);
    list_append(&y->pairs, &p->link);
    pair_apply(p);
}

/* --- listeners --- */

static void on_accept_again(evutil_socket_t fd, short what, void *arg)
{
    struct relay *y = arg;
    (void)fd;
    (void)what;
    for (size_t i = 0; i < ADDRESSES_MAX; i++)
        if (y->listeners[i]) evconnlistener_enable(y->listeners[i]);
}

/* Pauses the listener, because accept() would fail again immediately. */
static void on_accept_failed(struct evconnlistener *l, void *arg)
{
    const struct timeval pause = {.tv_usec = ACCEPT_AGAIN_MS * 1000};
    struct relay *y = arg;
    fprintf(stderr, "the proxy in front of a server cannot accept a connection on port %u: %s\n", y->listens_at,
            strerror(errno));
    evconnlistener_disable(l);
    event_base_once(y->of->base, -1, EV_TIMEOUT, on_accept_again, y, &pause);
}

static void listener_begin(struct relay *y, size_t i, int fd)
{
    const unsigned options = LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC;
    y->listeners[i] = evconnlistener_new(y->of->base, on_accept, y, options, 0, fd);
    if (y->listeners[i]) evconnlistener_set_error_cb(y->listeners[i], on_accept_failed);
}

static void listener_end(struct relay *y, size_t i)
{
    if (y->listeners[i]) evconnlistener_free(y->listeners[i]);
    y->listeners[i] = NULL;
}

/* --- client ports --- */

/* Returns a socket that listens on a port reserved by ports.h; -1 with errno on failure. */
static int listen_for_clients(const struct address *a)
{
    int on = 1, fd = socket(a->any.sa_family, SOCK_STREAM, 0);
    if (fd >= 0 && a->any.sa_family == AF_INET6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    bool ok = fd >= 0 && fcntl(fd, F_SETFD, FD_CLOEXEC) == 0 && fcntl(fd, F_SETFL, O_NONBLOCK) == 0 &&
              setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
              setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) == 0 && bind(fd, &a->any, a->len) == 0 &&
              listen(fd, CLIENTS_BACKLOG) == 0;
    int error = errno;
    if (!ok && fd >= 0) close(fd);
    errno = error;
    return ok ? fd : -1;
}

/* Listens only while the server is running and no fault refuses clients. If the link to the clients is cut, they do not
 * see that the server closes their connections. The end of the process must close them, so it resets them here. */
static void clients_apply(struct relay *y)
{
    bool listens = y->attended && !y->of->links->refuses[y->to];
    if (!y->attended && y->of->links->cuts_clients[y->to])
        relays_clients(y->of, y->to, y->of->links->cuts_clients[y->to], true);
    for (size_t i = 0; i < y->at.n; i++) {
        if (!listens) listener_end(y, i);
        if (!listens || y->listeners[i]) continue;
        int fd = listen_for_clients(&y->at.list[i]);
        char text[ADDRESS_TEXT_MAX];
        if (fd >= 0)
            listener_begin(y, i, fd);
        else if (errno != EADDRNOTAVAIL && errno != EAFNOSUPPORT) /* not an address of this machine */
            fprintf(stderr, "cannot listen on %s for the clients of a server: %s\n", address_text(&y->at.list[i], text),
                    strerror(errno));
    }
}

/* --- public functions --- */

static int listen_on_loopback(uint16_t *port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0) return -1;
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    evutil_make_socket_nonblocking(fd);
    if (bind(fd, (struct sockaddr *)&a, len) != 0 || listen(fd, BACKLOG) != 0 ||
        getsockname(fd, (struct sockaddr *)&a, &len) != 0) {
        int error = errno;
        close(fd);
        errno = error;
        return -1;
    }
    *port = ntohs(a.sin_port);
    return fd;
}

uint16_t relays_add(struct relays *r, enum relay_kind kind, size_t from, size_t to, const char *host, uint16_t port)
{
    uint16_t listens_at = 0;
    int fd = listen_on_loopback(&listens_at);
    if (fd < 0) return 0;
    struct relay *y = xcalloc(1, sizeof *y);
    *y = (struct relay){.next = r->first,
                        .of = r,
                        .kind = kind,
                        .from = from,
                        .to = to,
                        .host = xstrdup(host),
                        .port = port,
                        .listens_at = listens_at,
                        .fd = fd};
    list_init(&y->pairs);
    r->first = y;
    return listens_at;
}

uint16_t relays_port(const struct relays *r, enum relay_kind kind, size_t from, size_t to)
{
    for (const struct relay *y = r->first; y; y = y->next) {
        if (y->kind == kind && y->from == from && y->to == to) return y->listens_at;
    }
    return 0;
}

/* Finds the addresses at which a client relay listens. Returns false if the host is unknown. */
static bool find_client_addresses(struct addresses *at, const char *host, uint16_t port, uint16_t extra_port)
{
    if (names_listen(at, host, port) != 0) return false;
    size_t n = extra_port && extra_port != port ? at->n : 0;
    for (size_t i = 0; i < n && at->n < ADDRESSES_MAX; i++) {
        at->list[at->n] = at->list[i];
        address_set_port(&at->list[at->n++], extra_port);
    }
    return true;
}

bool relays_add_clients(struct relays *r, size_t to, const char *host, uint16_t port, uint16_t extra_port,
                        uint16_t inner_port)
{
    struct addresses at;
    if (!find_client_addresses(&at, host, port, extra_port)) return false;
    struct relay *y = xcalloc(1, sizeof *y);
    *y = (struct relay){.next = r->first,
                        .of = r,
                        .kind = RELAY_CLIENT,
                        .from = to,
                        .to = to,
                        .host = xstrdup("127.0.0.1"),
                        .port = inner_port,
                        .listens_at = port,
                        .extra_port = extra_port,
                        .at = at,
                        .fd = -1};
    list_init(&y->pairs);
    r->first = y;
    return true;
}

void relays_move_clients(struct relays *r, size_t to, const char *host)
{
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->kind != RELAY_CLIENT || y->to != to || y->at.n == 0) continue;
        assert(!y->attended);
        if (!host || !find_client_addresses(&y->at, host, y->listens_at, y->extra_port)) y->at.n = 0;
    }
}

void relays_start(struct relays *r, struct event_base *base, const struct links *links)
{
    r->base = base;
    r->links = links;
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->listeners[0]) continue;
        y->of = r;
        if (y->kind == RELAY_CLIENT) continue;
        listener_begin(y, 0, y->fd);
        if (y->listeners[0]) y->fd = -1;
    }
}

void relays_apply(struct relays *r)
{
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->kind == RELAY_CLIENT) clients_apply(y);
        list_each(l, &y->pairs) relayed_client_choose(&list_entry(l, struct pair, link)->client, r->links, y->to);
        list_each_safe(l, &y->pairs) pair_apply(list_entry(l, struct pair, link));
    }
}

void relays_watch(struct relays *r, size_t to, bool there)
{
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->kind != RELAY_CLIENT || y->to != to) continue;
        y->attended = there;
        clients_apply(y);
    }
}

void relays_tap(struct relays *r, size_t to, struct relayed_sessions *sessions)
{
    for (struct relay *y = r->first; y; y = y->next)
        if (y->kind == RELAY_CLIENT && y->to == to) y->sessions = sessions;
}

size_t relays_clients(struct relays *r, size_t to, int64_t share, bool drop)
{
    size_t n = 0;
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->kind != RELAY_CLIENT || y->to != to) continue;
        list_each_safe(l, &y->pairs) {
            struct pair *p = list_entry(l, struct pair, link);
            if (!share_selects(p->number, share)) continue;
            n++;
            if (drop) pair_reset(p);
        }
    }
    return n;
}

void relays_each_client(struct relays *r, size_t to, bool (*fn)(void *arg, struct client_identity *id), void *arg)
{
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->kind != RELAY_CLIENT || y->to != to) continue;
        list_each_safe(l, &y->pairs) {
            struct pair *p = list_entry(l, struct pair, link);
            if (fn(arg, &p->client.identity)) pair_reset(p);
        }
    }
}

void relays_abandon(struct relays *r, size_t to)
{
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->kind != RELAY_QUORUM || y->to != to) continue;
        list_each_safe(l, &y->pairs) pair_reset(list_entry(l, struct pair, link));
    }
}

size_t relays_reset(struct relays *r, size_t server)
{
    size_t n = 0;
    for (struct relay *y = r->first; y; y = y->next) {
        if (y->kind == RELAY_CLIENT || (y->from != server && y->to != server)) continue;
        list_each_safe(l, &y->pairs) {
            pair_reset(list_entry(l, struct pair, link));
            n++;
        }
    }
    return n;
}

void relays_free(struct relays *r)
{
    for (struct relay *y = r->first, *next; y; y = next) {
        next = y->next;
        list_each_safe(l, &y->pairs) pair_free(list_entry(l, struct pair, link));
        for (size_t i = 0; i < ADDRESSES_MAX; i++) listener_end(y, i);
        if (y->fd >= 0) close(y->fd);
        free(y->host);
        free(y);
    }
    *r = (struct relays){0};
}
