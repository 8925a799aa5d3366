/* Keeps the session of a paused client alive. Back pressure stops the reading of a connection, so the core does not get
 * the pings of its client. A timer therefore examines the socket without reading it:
 *
 *   - A client is alive if more bytes have arrived since the last check.
 *   - If many requests wait in the socket, the pings may be unable to arrive. Such a client is alive as long as it
 *     receives its output. The system of a frozen client also receives, but only until its buffer is full. */
#include "net/conn.h"

enum {
    CHECKS_PER_TICK = 4,      /* a session lasts at least two ticks, unless minSessionTimeout is set */
    BACKLOG_BYTES = 16 * 1024 /* less than any system buffers for a socket by default */
};

static bool has_output(const struct conn *c)
{
    const struct bytes *out = core_output(c->net->config.core, c->kind, c->id);
    return (out && bytes_waiting(out) > 0) || fault_holds(c);
}

static bool is_alive(struct conn *c)
{
    /* A socket becomes writable only when much of its buffer is free, which takes seconds on a slow link. */
    if (c->writable) waiter_off(c->writable);
    conn_flush(c);

    size_t unread = socket_unread(c->fd);
    bool has_sent = unread > c->unread;
    bool receives = c->sent > 0 || !has_output(c);
    c->unread = unread;
    c->sent = 0;
    return has_sent || (unread >= BACKLOG_BYTES && receives);
}

static void check(void *arg)
{
    struct conn *c = arg;
    if (c->state != CONN_UP || list_empty(&c->of_paused)) return;
    liveness_watch(c);

    /* An injected fault delays the pings on purpose. */
    if (c->paused_in == PAUSED_BY_FAULT || fault_stops_in(c)) return;
    if (is_alive(c) && c->state == CONN_UP) net_step(c->net, &(struct event){.type = EV_CLIENT_ALIVE, .id = c->id});
}

void liveness_watch(struct conn *c)
{
    if (c->timer && waiter_is_on(c->timer)) return;
    conn_timeout(c, c->net->conf->core.tick_ms / CHECKS_PER_TICK + 1, check);
}
