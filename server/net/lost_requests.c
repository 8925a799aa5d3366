/* Implements WEAK_LOST_REQUESTS. A client that exits without closing its session resets the connection, and Apache
 * ZooKeeper drops the requests that it has not read. The core reports the first write among them. */
#include "net/conn.h"
#include "wire/client_records.h"
#include "wire/proto.h"

/* With TLS, Apache ZooKeeper needs Netty, which reads all requests at once. */
static bool may_lose_requests(const struct conn *c)
{
    return c->kind == LINK_CLIENT && !c->net->config.tls && weak_has(c->net->conf->core.weak, WEAK_LOST_REQUESTS);
}

bool lost_requests_begin_at(const struct conn *c, size_t index)
{
    enum { EVERY = 8 }; /* a check costs a system call */
    return index % EVERY == 1 && may_lose_requests(c) && socket_is_closed(c->fd);
}

static bool is_write(struct slice frame)
{
    struct cursor at = cursor_slice(frame);
    struct request_header header;
    return request_header_get(&at, &header) && opcode_is_write(header.type);
}

struct slice lost_requests_find_write(struct conn *c, const uint8_t *p, size_t len)
{
    for (size_t at = 0; at < len;) {
        struct slice frame;
        enum reason reason;
        long size = conn_next_frame(c, p + at, len - at, &frame, &reason);
        if (size <= 0) break;
        if (is_write(frame)) return frame;
        at += (size_t)size;
    }
    return SLICE_NULL;
}

struct slice lost_requests_find_unread_write(struct conn *c)
{
    if (!may_lose_requests(c)) return SLICE_NULL;

    /* An injected fault may have taken the bytes that belong between c->in and those in the socket. */
    size_t unread = c->fault ? 0 : socket_unread(c->fd);
    if (unread > 0) {
        ssize_t got = conn_receive(c, bytes_room(&c->in, unread), unread);
        if (got > 0) bytes_grew(&c->in, (size_t)got);
    }

    if (bytes_waiting(&c->in) == 0) return SLICE_NULL;
    return lost_requests_find_write(c, c->in.data + c->in.head, bytes_waiting(&c->in));
}
