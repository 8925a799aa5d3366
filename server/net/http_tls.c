/* HTTP over TLS: a libevent filter between evhttp and the socket of a connection. libevent's own support for TLS cannot
 * accept connections with and without TLS on the same port, and would be another library to link.
 *
 * The filter passes the bytes through secure/tls.h in memory. The first byte of a connection decides whether it uses
 * TLS. evhttp closes a connection as soon as its own buffer is empty, so the filter keeps the bytes there until the
 * socket has sent them. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>

#include "base/xalloc.h"
#include "net/http.h"
#include "secure/tls.h"

/* The content of one TLS record. */
enum { PIECE = 16 * 1024 };

/* One connection. */
struct filter {
    struct bufferevent *connection, *socket;
    struct event *sends; /* continues to send evhttp's output */
    struct tls *tls;     /* NULL without TLS */
    bool decided, required, over;
    size_t under_way; /* bytes at the beginning of evhttp's output that have been passed to the socket's output */
    struct filter *other;
};

static struct filter *all;

/* --- from the client --- */

/* Passes the messages of TLS itself to the socket: those of the handshake. */
static void put_messages(struct filter *f)
{
    uint8_t piece[PIECE];
    for (size_t n; (n = tls_take(f->tls, piece, sizeof piece)) > 0;)
        evbuffer_add(bufferevent_get_output(f->socket), piece, n);
}

/* Sends the last message of TLS at once, because evhttp closes the socket next. */
static void send_last(struct filter *f)
{
    uint8_t piece[PIECE];
    size_t n = tls_take(f->tls, piece, sizeof piece);
    bool first = evbuffer_get_length(bufferevent_get_output(f->socket)) == 0;
    if (first && n > 0 && write(bufferevent_getfd(f->socket), piece, n) < 0) return; /* the client may have gone */
}

/* Ends the connection after the current call. evhttp then frees it. */
static void end(struct filter *f)
{
    f->over = true;
    send_last(f);
    bufferevent_trigger_event(f->connection, BEV_EVENT_READING | BEV_EVENT_EOF, BEV_TRIG_DEFER_CALLBACKS);
}

/* Returns false if there is no decrypted byte. */
static bool decrypt(struct filter *f, struct evbuffer *from, struct evbuffer *to)
{
    uint8_t piece[PIECE];
    bool any = false;
    for (int n; (n = evbuffer_remove(from, piece, sizeof piece)) > 0;) tls_put(f->tls, piece, (size_t)n);
    ssize_t n;
    while ((n = tls_read(f->tls, piece, sizeof piece)) > 0) {
        evbuffer_add(to, piece, (size_t)n);
        any = true;
    }
    if (n == 0) tls_end(f->tls); /* answers the client's close_notify */
    if (n == 0 || errno != EAGAIN)
        end(f);
    else
        put_messages(f);
    return any;
}

/* Until the first decrypted byte, evhttp's timeout for idle connections limits the time of the handshake. */
static enum bufferevent_filter_result receive(struct evbuffer *from, struct evbuffer *to, ev_ssize_t limit,
                                              enum bufferevent_flush_mode mode, void *arg)
{
    struct filter *f = arg;
    uint8_t first;
    (void)limit;
    (void)mode;
    if (f->over || evbuffer_copyout(from, &first, 1) != 1) return BEV_NEED_MORE;
    if (!f->decided && !f->required && first != TLS_FIRST_BYTE) {
        tls_conn_free(f->tls);
        f->tls = NULL;
    }
    f->decided = true;
    if (!f->tls) return evbuffer_add_buffer(to, from) == 0 ? BEV_OK : BEV_ERROR;
    return decrypt(f, from, to) ? BEV_OK : BEV_NEED_MORE;
}

/* --- to the client --- */

/* evhttp adds a response first and then enables writing, which the filter does not notice. */
static void output_grew(struct evbuffer *output, const struct evbuffer_cb_info *info, void *arg)
{
    struct filter *f = arg;
    (void)output;
    if (info->n_added > 0) event_active(f->sends, EV_WRITE, 0);
}

static void send_output(evutil_socket_t fd, short what, void *arg)
{
    struct filter *f = arg;
    bufferevent_event_cb in_use;
    (void)fd;
    (void)what;
    bufferevent_getcb(f->connection, NULL, NULL, &in_use, NULL);
    if (in_use) bufferevent_flush(f->connection, EV_WRITE, BEV_NORMAL); /* else evhttp has freed it */
}

/* Passes on one piece, and removes it from evhttp's output only when it has been sent. evhttp closes a connection as
 * soon as its output is empty, and the socket's output would be lost. */
static enum bufferevent_filter_result transmit(struct evbuffer *from, struct evbuffer *to, ev_ssize_t limit,
                                               enum bufferevent_flush_mode mode, void *arg)
{
    struct filter *f = arg;
    uint8_t piece[PIECE];
    (void)limit;
    (void)mode;
    if (f->over || (f->under_way > 0 && evbuffer_get_length(to) > 0)) return BEV_NEED_MORE;
    if (f->under_way > 0) {
        evbuffer_drain(from, f->under_way);
        f->under_way = 0;
        return BEV_OK;
    }
    ssize_t n = evbuffer_copyout(from, piece, sizeof piece);
    if (n > 0 && f->tls) {
        n = tls_write(f->tls, piece, (size_t)n);
        put_messages(f);
    } else if (n > 0) {
        evbuffer_add(to, piece, (size_t)n);
    }
    if (n < 0) end(f);
    f->under_way = n > 0 ? (size_t)n : 0;
    return BEV_NEED_MORE;
}

void http_tls_end(const struct bufferevent *connection)
{
    struct filter *f = all;
    while (f && f->connection != connection) f = f->other;
    if (!f || !f->tls || f->over) return;
    tls_end(f->tls);
    send_last(f);
}

/* --- connections --- */

static void filter_free(void *arg)
{
    struct filter *f = arg, **at = &all;
    while (*at != f) at = &(*at)->other;
    *at = f->other;
    /* evhttp closes a connection while the filter writes. libevent 2.1 then restarts the timeout of the closed
     * connection, and would free it with the timer still running. */
    bufferevent_set_timeouts(f->connection, NULL, NULL);
    event_free(f->sends);
    tls_conn_free(f->tls);
    free(f);
}

struct bufferevent *http_tls_connection(struct event_base *base, const struct http_tls *s)
{
    struct filter *f = xcalloc(1, sizeof *f);
    *f = (struct filter){.tls = tls_conn_new_in_memory(s->context), .required = s->required, .other = all};
    f->socket = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    if (f->socket)
        f->connection = bufferevent_filter_new(f->socket, receive, transmit, BEV_OPT_CLOSE_ON_FREE, filter_free, f);
    f->sends = event_new(base, -1, 0, send_output, f);
    /* Fails only if memory is exhausted. evhttp would continue without TLS. */
    if (!f->connection || !f->sends) abort();
    evbuffer_add_cb(bufferevent_get_output(f->connection), output_grew, f);
    all = f;
    return f->connection;
}
