/* Injected network faults on each connection. */
#include "faults/network.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/share.h"
#include "base/xalloc.h"
#include "faults/request/requests.h"
#include "net/conn.h"
#include "os/clock.h"

/* The delayed output of a connection. */
struct conn_fault {
    struct delay delay;
    struct bytes due;   /* bytes that are due but not accepted by the socket */
    int64_t passed;     /* bytes sent since the fault was set, for its limit */
    bool ending;        /* the close of the connection is delayed, or due */
    enum reason hidden; /* the connection failed while the link was cut; otherwise REASON_NONE */
    struct waiter *timer;
    /* Received data, if that is delayed. */
    struct delay in;
    struct bytes in_due;
    struct waiter *in_timer; /* NULL if received data was never delayed */
    bool in_ended;           /* the other side has closed the connection, or it has failed */
    int in_error;            /* the error number, or 0 */
    struct conn_requests requests;
    /* The client, while faults follow single clients. */
    struct client_identity identity;
    bool identified; /* its first bytes have arrived */
    bool chosen;     /* one of these faults applies, and `own` replaces the faults of all clients */
    bool refused;
    struct net_fault own;
};

/* The faults of client connections. Each of the two kinds concerns a share of them. */
struct client_faults {
    int64_t slow_share, cut_share; /* in percent */
    struct net_fault slow;
    struct net_fault slow_and_cut; /* for connections that belong to both shares */
    struct client_choice choices[CHOICES_MOST];
    size_t n_choices;
};

/* The limit for delayed bytes of a client connection. Further output stays in the core. */
enum { HELD_MOST = 1 << 20 };

/* --- the functions for server/net --- */

static const struct net_fault none, cut = {.in_cut = true, .out_cut = true};

/* Returns the faults that a connection has regardless of its client. */
static const struct net_fault *fault_of_share(const struct conn *c)
{
    const struct client_faults *f = c->net->client_faults;
    if (!f) return &none;
    bool is_slow = share_selects(c->number, f->slow_share), is_cut = share_selects(c->number, f->cut_share);
    return is_slow && is_cut ? &f->slow_and_cut : is_slow ? &f->slow : is_cut ? &cut : &none;
}

/* Returns the faults of a connection; none before a server has identified itself. */
static const struct net_fault *fault_of(const struct conn *c)
{
    if (c->kind == LINK_CLIENT) return c->fault && c->fault->chosen ? &c->fault->own : fault_of_share(c);
    return c->peer && c->peer->fault ? c->peer->fault : &none;
}

static bool cuts(const struct peer *p)
{
    return p && p->fault && (p->fault->in_cut || p->fault->out_cut);
}

/* A new connection between servers could not exist while one direction is cut, so its data is not read until the link
 * is healed. */
static bool stops_in(const struct conn *c)
{
    const struct net_fault *f = fault_of(c);
    if (c->fault && c->fault->requests.ending) return true;
    return f->in_cut || (c->peer && c->state < CONN_UP && f->out_cut);
}

static bool stops_out(const struct conn *c)
{
    return (c->fault && c->fault->hidden != REASON_NONE) || fault_of(c)->out_cut;
}

static bool holds(const struct conn *c)
{
    return c->fault && (delay_next(&c->fault->delay) != INT64_MAX || bytes_waiting(&c->fault->due) > 0);
}

static int64_t late_us(const struct conn *c)
{
    const struct net_fault *f = fault_of(c);
    int64_t left_us = holds(c) ? c->fault->delay.last_us - clock_us() : 0;
    return left_us > f->delay_us + f->jitter_us ? left_us : f->delay_us + f->jitter_us;
}

static void slow_send(struct conn *c)
{
    struct conn_fault *s = c->fault;
    int64_t now = clock_us(), next, limit = fault_of(c)->limit;
    delay_take(&s->delay, now, &s->due);
    /* Sends exactly as many bytes as the limit allows. */
    int64_t too_many = limit > 0 ? s->passed + (int64_t)bytes_waiting(&s->due) - limit : 0;
    if (too_many > 0) s->due.len -= (size_t)too_many;
    size_t before = bytes_waiting(&s->due);
    if (!c->writable || !waiter_is_on(c->writable)) conn_send(c, &s->due);
    if (!c->fault) return; /* sending has failed while the connection was closed */
    s->passed += (int64_t)(before - bytes_waiting(&s->due));
    if (limit > 0 && s->passed >= limit) conn_fail(c, REASON_RESET);
    if (c->state != CONN_FAILED && c->state != CONN_DEAD && (next = delay_next(&s->delay)) != INT64_MAX)
        waiter_after(s->timer, next - now);
}

static void on_slow_timer(void *arg)
{
    struct conn *c = arg;
    if (stops_out(c)) return;
    slow_send(c);
    if (c->state == CONN_DRAINING) conn_drain(c);
    if (c->state == CONN_UP && c->kind == LINK_CLIENT) conn_flush(c); /* output that exceeded HELD_MOST */
}

static struct conn_fault *state_of(struct conn *c)
{
    if (!c->fault) {
        c->fault = xcalloc(1, sizeof *c->fault);
        c->fault->hidden = REASON_NONE;
        delay_init(&c->fault->delay);
        delay_init(&c->fault->in);
        c->fault->timer = waiter_timer(c->net->config.loop, on_slow_timer, c);
    }
    return c->fault;
}

static bool ends_late(struct conn *c)
{
    int64_t end_us = fault_of(c)->end_us;
    if (end_us == 0 || (c->fault && c->fault->ending)) return false;
    struct conn_fault *s = state_of(c);
    s->ending = true;
    delay_put_nothing(&s->delay, clock_us() + end_us);
    waiter_after(s->timer, end_us);
    return true;
}

static bool hides(struct conn *c, enum reason reason)
{
    if (!fault_of(c)->in_cut || c->state == CONN_CONNECTING) return false;
    state_of(c)->hidden = reason;
    return true;
}

/* Returns the delay of data that is sent or received now. */
static int64_t delay_of(struct conn *c, const struct net_fault *f)
{
    if (f->jitter_us == 0) return f->delay_us;
    return f->delay_us - f->jitter_us + (int64_t)rnd_below(&c->net->rnd, 2 * (uint64_t)f->jitter_us + 1);
}

struct conn_requests *net_requests_of(struct conn *c)
{
    return &state_of(c)->requests;
}

static bool admits(struct conn *c, struct slice frame)
{
    return c->kind != LINK_CLIENT || !c->net->requests || requests_take(c, &state_of(c)->requests, frame);
}

static bool defers(struct conn *c, struct slice frame)
{
    return c->kind == LINK_CLIENT && c->net->requests && requests_defer(c, &state_of(c)->requests, frame);
}

struct conn_requests *requests_of(const struct conn *c)
{
    return c->fault ? &c->fault->requests : NULL;
}

/* Returns the output of a client whose requests are recorded; NULL for other connections. */
static struct bytes *recorded_output(struct conn *c)
{
    bool recorded = c->kind == LINK_CLIENT && c->net->requests && c->fault && c->fault->requests.met;
    if (!recorded) return NULL;
    return c->state == CONN_UP ? core_output(c->net->config.core, c->kind, c->id) : &c->out;
}

static bool send_recorded(struct conn *c, struct bytes *output)
{
    if (!output) return false;
    if (output != &c->out) conn_send(c, &c->out);
    if (output == &c->out || bytes_waiting(&c->out) == 0) conn_send(c, output);
    if (c->fault) requests_sent(c, &c->fault->requests, output);
    return true;
}

static bool send_late(struct conn *c)
{
    const struct net_fault *f = fault_of(c);
    struct bytes *output = recorded_output(c);
    if (output) requests_look(c, &c->fault->requests, output);
    /* A test appends its marks to the record, so a request must be there before its client has the reply. */
    if (output && bytes_waiting(output) > 0) requests_end_iteration(c->net);
    if (f->delay_us == 0 && f->pace.rate == 0 && f->pace.slice == 0 && f->limit == 0 && !holds(c))
        return send_recorded(c, output);
    struct delay *d = &state_of(c)->delay;
    int64_t due = clock_us() + delay_of(c, f);
    struct bytes *more = c->state == CONN_UP && c->id >= 0 ? core_output(c->net->config.core, c->kind, c->id) : NULL;
    if (c->kind == LINK_CLIENT && d->waiting > HELD_MOST) more = NULL;
    delay_put(d, &c->out, due, &f->pace);
    if (more) delay_put(d, more, due, &f->pace);
    if (output) c->fault->requests.seen = bytes_waiting(output);
    slow_send(c);
    return true;
}

static void hold(struct conn *c)
{
    if (stops_in(c) && c->readable) waiter_off(c->readable);
    bool connecting = c->state == CONN_CONNECTING && cuts(c->peer);
    if ((stops_out(c) || connecting) && c->writable) waiter_off(c->writable);
}

/* --- faults that follow one client --- */

static size_t choices_of(const struct net *n)
{
    return n->client_faults ? n->client_faults->n_choices : 0;
}

/* Returns true for a new connection whose first bytes must be examined before the core gets them. */
static bool awaits_identity(const struct conn *c)
{
    bool identified = c->fault && c->fault->identified;
    return c->kind == LINK_CLIENT && c->state == CONN_GREETING && choices_of(c->net) > 0 && !identified &&
           bytes_waiting(&c->in) == 0;
}

/* Returns the session that the core has for a connection, or 0. */
static int64_t session_of(const struct conn *c)
{
    struct core_client_status status;
    return c->state == CONN_UP && core_client_status(c->net->config.core, c->id, &status) ? status.session : 0;
}

static struct client_identity *identity_of(struct conn *c)
{
    struct client_identity *id = &state_of(c)->identity;
    int64_t session = session_of(c);
    if (session) id->session = session;
    if (!id->port) client_identity_take_socket(id, c->fd);
    return id;
}

/* Determines the faults that follow the client of this connection. Call choices_done() afterwards. */
static void choose(struct conn *c)
{
    if (c->fault) c->fault->chosen = c->fault->refused = false;
    if (choices_of(c->net) == 0 || awaits_identity(c)) return;
    struct client_identity *id = identity_of(c);
    struct conn_fault *s = c->fault;
    s->own = *fault_of_share(c);
    bool is_cut = s->own.in_cut;
    for (size_t i = 0; i < choices_of(c->net); i++) {
        struct client_choice *choice = &c->net->client_faults->choices[i];
        if (!chosen_client_has(&choice->client, id)) continue;
        s->chosen = true;
        s->refused |= choice->effect == CHOICE_REFUSE;
        is_cut |= choice->effect == CHOICE_CUT;
        if (choice->effect == CHOICE_SLOW) s->own = choice->slow;
    }
    if (is_cut) s->own.in_cut = s->own.out_cut = true;
}

static void choices_done(struct net *n)
{
    for (size_t i = 0; i < choices_of(n); i++) chosen_client_clear(&n->client_faults->choices[i].client);
}

static void reset_at_close(const struct conn *c)
{
    const struct linger at_once = {.l_onoff = 1};
    setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

/* Examines the queued first bytes of a connection. Returns false if the core must not get them yet, because they are
 * incomplete or because their client is cut off. */
static bool identify(struct conn *c)
{
    struct conn_fault *s = c->fault;
    bool last = s->in_ended && delay_next(&s->in) == INT64_MAX;
    if (!client_identity_take_request(&s->identity, bytes_slice(&s->in_due)) && !last) return false;
    s->identified = true;
    choose(c);
    choices_done(c->net);
    if (s->refused) {
        reset_at_close(c);
        bytes_clear(&s->in_due);
        s->in_ended = true;
        s->in_error = ECONNRESET;
    }
    hold(c);
    return !stops_in(c);
}

/* --- received data --- */

/* Adds what has arrived to the queue. */
static void queue_received(struct conn *c, int64_t due_us)
{
    enum { READ_STEP = 64 * 1024 };
    struct conn_fault *s = c->fault;
    struct bytes got = {0};
    ssize_t n = 1;
    while (s->in.waiting + got.len < HELD_MOST && (n = conn_receive(c, bytes_room(&got, READ_STEP), READ_STEP)) > 0)
        bytes_grew(&got, (size_t)n);
    int error = n < 0 ? errno : 0;
    delay_put(&s->in, &got, due_us, &(struct pace){0});
    bytes_free(&got);
    if (n > 0) waiter_off(c->readable); /* the queue is full */
    if (n > 0 || error == EAGAIN || error == EINTR) return;
    s->in_ended = true;
    s->in_error = error;
    delay_put_nothing(&s->in, due_us);
    waiter_off(c->readable);
}

static void received_due(void *arg)
{
    enum { PAUSED_US = 1000 };
    struct conn *c = arg;
    if (c->state > CONN_UP || stops_in(c)) return; /* go_on() continues after a cut */
    if (!list_empty(&c->of_paused)) {
        waiter_after(c->fault->in_timer, PAUSED_US);
        return;
    }
    conn_readable(c);
    if (c->state <= CONN_UP && !c->fault->in_ended && list_empty(&c->of_paused)) conn_read(c);
}

static ssize_t receive_late(struct conn *c, void *p, size_t len)
{
    const struct net_fault *f = fault_of(c);
    bool is_new = awaits_identity(c);
    if (!is_new && !f->in_slow && (!c->fault || !c->fault->in_timer)) return conn_receive(c, p, len);
    struct conn_fault *s = state_of(c);
    int64_t now = clock_us();
    if (!s->in_timer) s->in_timer = waiter_timer(c->net->config.loop, received_due, c);
    if (!s->in_ended) queue_received(c, now + (f->in_slow ? delay_of(c, f) : 0));
    delay_take(&s->in, now, &s->in_due);
    bool waits = is_new && !identify(c);
    size_t n = waits ? 0 : bytes_waiting(&s->in_due) < len ? bytes_waiting(&s->in_due) : len;
    if (n > 0) memcpy(p, s->in_due.data + s->in_due.head, n);
    if (n > 0) bytes_consume(&s->in_due, n);
    bool more = n > 0 && (bytes_waiting(&s->in_due) > 0 || s->in_ended);
    int64_t next = more ? now : delay_next(&s->in);
    if (next != INT64_MAX) waiter_after(s->in_timer, next - now);
    if (n > 0) return (ssize_t)n;
    bool over = !waits && s->in_ended && next == INT64_MAX;
    errno = over ? s->in_error : EAGAIN;
    return over && s->in_error == 0 ? 0 : -1;
}

static void state_free(struct conn *c)
{
    requests_closed(c, &c->fault->requests);
    waiter_free(c->fault->in_timer);
    delay_free(&c->fault->in);
    bytes_free(&c->fault->in_due);
    waiter_free(c->fault->timer);
    delay_free(&c->fault->delay);
    bytes_free(&c->fault->due);
    free(c->fault);
    c->fault = NULL;
}

/* --- changing the faults --- */

/* Makes server/net use the functions above. */
void net_use_faults(struct net *n)
{
    static const struct net_faults functions = {.cuts = cuts,
                                                .stops_in = stops_in,
                                                .stops_out = stops_out,
                                                .send = send_late,
                                                .receive = receive_late,
                                                .defers = defers,
                                                .admits = admits,
                                                .holds = holds,
                                                .late_us = late_us,
                                                .ends_late = ends_late,
                                                .hides = hides,
                                                .met = hold,
                                                .free = state_free,
                                                .close = requests_free};
    n->faults = &functions;
}

static bool is_fault(const struct net_fault *f)
{
    return f->in_cut || f->out_cut || f->delay_us != 0 || f->pace.rate != 0 || f->pace.slice != 0 || f->limit != 0 ||
           f->end_us != 0;
}

static void each_client(struct net *n, void (*fn)(struct conn *c))
{
    for (int state = 0; state < CONN_FAILED; state++)
        list_each_safe(l, &n->conns[state]) {
            struct conn *c = list_entry(l, struct conn, of_state);
            if (c->kind == LINK_CLIENT) fn(c);
        }
}

/* Data that was sent while the link was slower must not arrive later than new data. */
static void hurry(struct conn *c)
{
    const struct net_fault *f = fault_of(c);
    if (!c->fault) return;
    int64_t due = clock_us() + f->delay_us + f->jitter_us;
    if (f->pace.rate == 0 && f->pace.slice == 0) delay_flush(&c->fault->delay, due);
    c->fault->passed = 0;
    if (!c->fault->in_timer) return;
    delay_flush(&c->fault->in, f->in_slow ? due : clock_us());
    waiter_after(c->fault->in_timer, 0);
}

/* Resumes a connection after a change. The core must not make a step here, so buffered frames wait for the end of the
 * loop iteration. */
static void go_on(struct conn *c)
{
    if (c->state == CONN_CONNECTING) {
        if (cuts(c->peer)) return;
        if (c->fd < 0)
            peer_reach(c);
        else
            waiter_on(c->writable);
        return;
    }
    if (!stops_in(c)) {
        if (c->fault && c->fault->hidden != REASON_NONE) {
            conn_fail(c, c->fault->hidden);
            return;
        }
        if (c->state == CONN_LINGERING)
            conn_read(c);
        else if (c->state <= CONN_UP)
            conn_pause(c);
    }
    if (stops_out(c)) return;
    if (c->state == CONN_DRAINING)
        conn_drain_again(c);
    else if (c->state == CONN_UP || c->login)
        conn_flush(c);
}

static void keep_client_faults(struct net *n, struct client_faults f)
{
    f.slow_and_cut = f.slow;
    f.slow_and_cut.in_cut = f.slow_and_cut.out_cut = true;
    net_use_faults(n);
    free(n->client_faults);
    n->client_faults = f.slow_share > 0 || f.cut_share > 0 || f.n_choices > 0 ? xmemdup(&f, sizeof f) : NULL;
    each_client(n, choose);
    choices_done(n);
    each_client(n, hold);
    each_client(n, hurry);
    each_client(n, go_on);
}

static void each_of_peer(struct net *n, const struct peer *p, void (*fn)(struct conn *c))
{
    for (int state = 0; state < CONN_FAILED; state++)
        list_each_safe(l, &n->conns[state]) {
            struct conn *c = list_entry(l, struct conn, of_state);
            if (c->peer == p) fn(c);
        }
}

static void abandon(struct conn *c)
{
    if (c->kind == LINK_LEADER) conn_fail(c, REASON_RESET);
}

/* --- commands of the supervisor --- */

bool net_set_fault(struct net *n, int64_t sid, const struct net_fault *f)
{
    if (n->n_members == 0 || sid < 0 || sid == n->conf->myid) return false;
    struct peer *p = peer_get(n, sid); /* a server that is not a member may become one */
    net_use_faults(n);
    free(p->fault);
    p->fault = is_fault(f) ? xmemdup(f, sizeof *f) : NULL;
    each_of_peer(n, p, hold);
    each_of_peer(n, p, hurry);
    each_of_peer(n, p, go_on);
    return true;
}

void net_abandon(struct net *n, int64_t sid)
{
    const struct peer *p = peer_find(n, sid);
    if (p) each_of_peer(n, p, abandon);
}

void conn_reset(struct conn *c)
{
    reset_at_close(c);
    conn_fail(c, REASON_RESET);
}

size_t net_drop_clients(struct net *n, int64_t share, int64_t until_us)
{
    static const enum conn_state states[] = {CONN_GREETING, CONN_UP};
    size_t dropped = 0;
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++)
        list_each_safe(l, &n->conns[states[i]]) {
            struct conn *c = list_entry(l, struct conn, of_state);
            if (c->kind != LINK_CLIENT || c->since_us > until_us || !share_selects(c->number, share)) continue;
            dropped += states[i] == CONN_UP;
            conn_reset(c);
        }
    return dropped;
}

size_t net_cut_clients(struct net *n, int64_t share)
{
    struct client_faults f = n->client_faults ? *n->client_faults : (struct client_faults){0};
    size_t selected = 0;
    f.cut_share = share;
    keep_client_faults(n, f);
    list_each(l, &n->conns[CONN_UP]) {
        const struct conn *c = list_entry(l, struct conn, of_state);
        selected += c->kind == LINK_CLIENT && share_selects(c->number, share);
    }
    return selected;
}

void net_slow_clients(struct net *n, const struct net_fault *slow, int64_t share)
{
    struct client_faults f = n->client_faults ? *n->client_faults : (struct client_faults){0};
    f.slow = *slow;
    f.slow_share = is_fault(slow) ? share : 0;
    keep_client_faults(n, f);
}

void net_choose_clients(struct net *n, const struct client_choice *choices, size_t count)
{
    assert(count <= CHOICES_MOST);
    if (count == 0 && choices_of(n) == 0) return;
    struct client_faults f = n->client_faults ? *n->client_faults : (struct client_faults){0};
    memcpy(f.choices, choices, count * sizeof *choices);
    f.n_choices = count;
    keep_client_faults(n, f);
}

void net_drop_client(struct net *n, struct chosen_client *client, int64_t until_us)
{
    net_use_faults(n);
    list_each_safe(l, &n->conns[CONN_UP]) {
        struct conn *c = list_entry(l, struct conn, of_state);
        if (c->kind == LINK_CLIENT && c->since_us <= until_us && chosen_client_has(client, identity_of(c)))
            conn_reset(c);
    }
    chosen_client_clear(client);
}

void net_each_session(struct net *n, void (*fn)(void *arg, int64_t session, uint16_t port), void *arg)
{
    list_each(l, &n->conns[CONN_UP]) {
        const struct conn *c = list_entry(l, struct conn, of_state);
        int64_t session = c->kind == LINK_CLIENT ? session_of(c) : 0;
        if (session) fn(arg, session, address_port(&c->from));
    }
}
