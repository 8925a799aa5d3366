/* The client's connection: finds a server, sends and receives frames, detects failed servers. */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/zk_inner.h"
#include "os/clock.h"
#include "os/process/platform.h"
#include "wire/proto.h"

enum {
    READ_CHUNK = 64 * 1024,
    FRAME_MAX = JUTE_MAXBUFFER_PEER,
    BACKOFF_MIN = 10,
    BACKOFF_MAX = 1000,
    ATTEMPT_MIN = 50
};

static void problem_note(struct zk *zk, const char *name, const char *what)
{
    free(zk->problem);
    zk->problem = xasprintf("%s: %s", name, what);
    zk->reason = strlen(name) + 2;
    zk->problem_kind = ZK_PROBLEM_CONNECTION;
    zk->unserved = false;
}

/* If the port of the current connection has granted no session, zk_explain_problem() can examine it later. */
static void problem_note_connection(struct zk *zk, const char *what)
{
    problem_note(zk, zk->server, what);
    zk->unserved = zk->conn == CONN_GREETING && !zk->tls;
    if (zk->unserved) zk->unserved_at = zk->addresses[(zk->address_next - 1) % zk->address_count].at;
}

static const char *silence_text(const struct zk *zk)
{
    return zk->conn == CONN_OPENING ? "no answer" : "the server accepts connections but does not answer";
}

void conn_restate_problem(struct zk *zk, const char *what)
{
    char *server = xasprintf("%.*s", (int)zk->reason - 2, zk->problem);
    problem_note(zk, server, what);
    free(server);
}

static void target_add(struct zk *zk, const struct address *at)
{
    zk->addresses = xrealloc(zk->addresses, (zk->address_count + 1) * sizeof *zk->addresses);
    zk->addresses[zk->address_count++] = (struct target){*at, zk->looking};
}

/* Returns the time limit in ms for one of n attempts. */
static int64_t attempt_share(const struct zk *zk, size_t n)
{
    int64_t share = zk->wanted_timeout / (int64_t)n;
    return share < ATTEMPT_MIN ? ATTEMPT_MIN : share;
}

/* Returns true if the caller has reported that the server of the current attempt is down. */
static bool is_down(const struct zk *zk)
{
    const struct host *h = &zk->hosts.list[zk->addresses[(zk->address_next - 1) % zk->address_count].host];
    for (size_t i = 0; i < zk->down.count; i++)
        if (strcmp(zk->down.list[i].name, h->name) == 0 && strcmp(zk->down.list[i].port, h->port) == 0) return true;
    return false;
}

static bool is_loopback(const struct address *a)
{
    if (a->any.sa_family == AF_INET6) return IN6_IS_ADDR_LOOPBACK(&a->v6.sin6_addr);
    return ntohl(a->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

/* Returns the time limit in ms for connect(). On loopback, the system accepts a connection at once, but a closed port
 * may stay silent, as in WSL2 with mirrored networking. The limit grows with each round, in case the system is slow. */
static int64_t opening_limit(const struct zk *zk, const struct address *to)
{
    if (is_down(zk)) return 0;
    int64_t share = attempt_share(zk, zk->address_count), brief = ATTEMPT_MIN + zk->backoff;
    return zk->address_count > 1 && is_loopback(to) && brief < share ? brief : share;
}

static void attempt_failed(struct zk *zk, int error)
{
    if (error == ECONNREFUSED) zk->refused++;
    bool nobody = zk->refused == zk->address_count;
    conn_drop(zk, ZK_PROBLEM_CONNECTION, "%s", strerror(error));
    /* If every address refuses connections, no server is starting either, so the requests fail at once instead of
     * timing out. */
    if (nobody && !zk->patient) requests_fail(zk, &zk->waiting, ZK_CONNECTION_LOSS);
}

int conn_socket(int family)
{
    int fd = socket(family, SOCK_STREAM, 0);
    if (fd < 0) return -1;
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
    int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
#ifdef SO_NOSIGPIPE
    setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
#endif
    return fd;
}

static void send_first(struct zk *zk)
{
    zk->conn = zk->word ? CONN_ASKING : CONN_GREETING;
    if (zk->word)
        bytes_put(&zk->out, zk->word, strlen(zk->word));
    else
        greeting_put(zk);
}

static void handshake(struct zk *zk)
{
    int rc = tls_handshake(zk->tls);
    if (rc == 0) return;
    if (rc > 0) {
        send_first(zk);
        return;
    }
    /* A TLS failure is treated like a refused connection, because waiting changes neither certificates nor ports. */
    bool nobody = ++zk->refused == zk->address_count;
    const char *why = tls_problem(zk->tls);
    conn_drop(zk, ZK_PROBLEM_CONNECTION, "TLS: %s",
              *why ? why : "the server closed the connection; check that this port uses TLS");
    if (nobody && !zk->patient) requests_fail(zk, &zk->waiting, ZK_CONNECTION_LOSS);
}

static void secure(struct zk *zk)
{
    zk->attempt_until = zk->attempt_began + attempt_share(zk, zk->address_count);
    if (!zk->tls_context) {
        send_first(zk);
        return;
    }
    const struct target *a = &zk->addresses[(zk->address_next - 1) % zk->address_count];
    zk->conn = CONN_SECURING;
    zk->tls = tls_conn_new(zk->tls_context, zk->fd, zk->hosts.list[a->host].name);
    handshake(zk);
}

static void open_next(struct zk *zk)
{
    const struct target *a = &zk->addresses[zk->address_next++ % zk->address_count];
    zk->tried++;
    free(zk->server);
    zk->server = xasprintf("%s:%s", zk->hosts.list[a->host].name, zk->hosts.list[a->host].port);
    zk->attempt_began = clock_ms();
    zk->attempt_until = zk->attempt_began + opening_limit(zk, &a->at);
    zk->fd = conn_socket(a->at.any.sa_family);
    if (zk->fd < 0) {
        attempt_failed(zk, errno);
        return;
    }
    zk->conn = CONN_OPENING;
    if (connect(zk->fd, &a->at.any, a->at.len) == 0)
        secure(zk);
    else if (errno != EINPROGRESS && errno != EINTR)
        attempt_failed(zk, errno);
}

static void round_over(struct zk *zk)
{
    if (zk->once) zk_move(zk, ZK_STATE_CLOSED);
    hosts_free(&zk->down);
    zk->tried = 0;
    zk->backoff = zk->backoff == 0 ? BACKOFF_MIN : zk->backoff * 2 > BACKOFF_MAX ? BACKOFF_MAX : zk->backoff * 2;
    zk->retry_at = clock_ms() + zk->backoff / 2 + (int64_t)rnd_below(&zk->rnd, (uint64_t)zk->backoff);
}

/* Resolves the remaining hosts until one needs a lookup. After the last host, connects to the first address. */
static void look_up(struct zk *zk)
{
    for (; zk->looking < zk->hosts.count; zk->looking++) {
        const struct host *h = &zk->hosts.list[zk->looking];
        struct address literal;
        uint16_t port = (uint16_t)atoi(h->port);
        if (address_literal(&literal, h->name, port)) {
            target_add(zk, &literal);
        } else if ((zk->lookup = lookup_start(h->name, port))) {
            zk->conn = CONN_LOOKING;
            zk->attempt_until = clock_ms() + attempt_share(zk, zk->hosts.count);
            return;
        } else {
            problem_note(zk, h->name, strerror(errno));
        }
    }
    zk->conn = CONN_NONE;
    if (zk->address_count > 0) {
        open_next(zk);
        return;
    }
    round_over(zk);
    if (!zk->patient) requests_fail(zk, &zk->waiting, ZK_CONNECTION_LOSS);
}

/* Takes the result of a lookup, which has been freed. found is valid only if error is 0. */
static void looked_up(struct zk *zk, int error, const struct addresses *found)
{
    zk->lookup = NULL;
    if (error != 0) problem_note(zk, zk->hosts.list[zk->looking].name, names_problem(error));
    for (size_t i = 0; error == 0 && i < found->n; i++) target_add(zk, &found->list[i]);
    zk->looking++;
    look_up(zk);
}

static void answer_end(struct zk *zk)
{
    bytes_u8(&zk->in, 0);
    zk->answer = zk->in;
    zk->in = (struct bytes){0};
    zk_conn_close(zk);
    zk_move(zk, ZK_STATE_CLOSED);
}

static void serve(struct zk *zk, bool read_only)
{
    zk->conn = CONN_READY;
    hosts_free(&zk->down);
    zk->tried = zk->refused = 0;
    zk->backoff = 0;
    zk->last_sent = zk->last_heard = clock_ms();
    for (struct credential *c = zk->credentials; c; c = c->next) credential_put(zk, c);
    watch_put_all(zk, &zk->out);
    if (read_only) seek_begin(zk);
    if (!read_only) zk->seen_writable = true;
    zk_move(zk, read_only ? ZK_STATE_CONNECTED_READ_ONLY : ZK_STATE_CONNECTED);
}

/* Handles the server's first frame, which confirms the session or reports that it has expired. */
static void serve_begin(struct zk *zk, struct slice frame)
{
    bool read_only;
    if (!greeting_take(zk, frame, &read_only)) {
        conn_drop(zk, ZK_PROBLEM_PROTOCOL, "malformed connect response");
        return;
    }
    if (zk->timeout <= 0) {
        zk_conn_close(zk);
        requests_fail(zk, &zk->sent, ZK_SESSION_EXPIRED);
        zk_move(zk, ZK_STATE_EXPIRED);
        return;
    }
    if (!zk->sasl) {
        serve(zk, read_only);
        return;
    }
    zk->conn = CONN_PROVING;
    zk->proving_read_only = read_only;
    const char *wrong = auth_begin(zk);
    if (wrong) conn_drop(zk, ZK_PROBLEM_REJECTED, "%s", wrong);
}

static void frames_take(struct zk *zk)
{
    while (bytes_waiting(&zk->in) >= 4) {
        const uint8_t *p = zk->in.data + zk->in.head;
        uint32_t len = be32_get(p);
        if (len > FRAME_MAX) {
            conn_drop(zk, ZK_PROBLEM_PROTOCOL, "invalid frame length: %u bytes", len);
            return;
        }
        if (bytes_waiting(&zk->in) - 4 < len) return;
        struct slice frame = slice_of(p + 4, len);
        bool proven = false;
        if (zk->conn == CONN_GREETING) {
            serve_begin(zk, frame);
        } else {
            enum zk_problem_kind kind = ZK_PROBLEM_REJECTED;
            const char *wrong =
                zk->conn == CONN_PROVING ? auth_receive(zk, frame, &proven, &kind) : frame_take(zk, frame, &kind);
            if (wrong) conn_drop(zk, kind, "%s", wrong);
        }
        if (proven) {
            auth_end(zk);
            serve(zk, zk->proving_read_only);
        }
        if (zk->conn != CONN_READY && zk->conn != CONN_PROVING) return; /* conn_drop() has freed the frame */
        bytes_consume(&zk->in, 4 + (size_t)len);
    }
}

static ssize_t receive(struct zk *zk, void *p, size_t len)
{
    return zk->tls ? tls_read(zk->tls, p, len) : recv(zk->fd, p, len, 0);
}

static void read_ready(struct zk *zk)
{
    uint8_t *room = bytes_room(&zk->in, READ_CHUNK);
    ssize_t n = receive(zk, room, READ_CHUNK);
    if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
    if (n <= 0 && zk->conn == CONN_ASKING) {
        answer_end(zk);
        return;
    }
    if (n < 0) {
        conn_drop(zk, ZK_PROBLEM_CONNECTION, "%s", errno == EPROTO && zk->tls ? tls_problem(zk->tls) : strerror(errno));
        return;
    }
    if (n == 0) {
        conn_drop(zk, ZK_PROBLEM_CONNECTION, "%s",
                  zk->conn == CONN_GREETING ? "the server closed the connection before it granted a session"
                                            : "connection closed");
        return;
    }
    bytes_grew(&zk->in, (size_t)n);
    zk->last_heard = clock_ms();
    if (zk->conn != CONN_ASKING)
        frames_take(zk);
    else if (bytes_waiting(&zk->in) > FRAME_MAX)
        conn_drop(zk, ZK_PROBLEM_CONNECTION, "the server's reply is too long");
}

static ssize_t transmit(struct zk *zk, const void *p, size_t len)
{
    return zk->tls ? tls_write(zk->tls, p, len) : send(zk->fd, p, len, SEND_FLAGS);
}

static void write_ready(struct zk *zk)
{
    while ((zk->conn == CONN_READY || zk->taken_over) && !list_empty(&zk->waiting)) {
        struct zk_request *r = list_first(&zk->waiting, struct zk_request, link);
        list_remove(&r->link);
        list_append(&zk->sent, &r->link);
        bytes_put(&zk->out, r->frame.data + r->frame.head, bytes_waiting(&r->frame));
        bytes_free(&r->frame);
    }
    while (bytes_waiting(&zk->out) > 0) {
        ssize_t n = transmit(zk, zk->out.data + zk->out.head, bytes_waiting(&zk->out));
        if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
        if (n < 0) {
            conn_drop(zk, ZK_PROBLEM_CONNECTION, "%s", strerror(errno));
            return;
        }
        bytes_consume(&zk->out, (size_t)n);
        zk->last_sent = clock_ms();
    }
}

/* Each round resolves the names again, because a server's address may change. */
static void round_begin(struct zk *zk)
{
    zk->refused = 0;
    zk->address_count = 0;
    zk->looking = 0;
    look_up(zk);
}

/* Tries the next address of this round. */
static void attempt_start(struct zk *zk)
{
    if (zk->tried == 0)
        round_begin(zk);
    else
        open_next(zk);
}

/* Fails requests that have waited for a server for a whole session timeout. */
static void waiting_expire(struct zk *zk)
{
    if (clock_ms() < zk->lost_at + zk->wanted_timeout) return;
    zk->lost_at = clock_ms();
    /* Report a connection attempt that is still running as the reason. */
    if (!zk->problem && zk->conn == CONN_LOOKING)
        problem_note(zk, zk->hosts.list[zk->looking].name, names_problem(EAI_AGAIN));
    else if (!zk->problem && zk->conn != CONN_NONE)
        problem_note_connection(zk, silence_text(zk));
    requests_fail(zk, &zk->waiting, ZK_CONNECTION_LOSS);
}

static void timers_run(struct zk *zk)
{
    int64_t now = clock_ms();
    switch (zk->conn) {
    case CONN_NONE:
        if (now >= zk->retry_at && !state_final(zk->state)) attempt_start(zk);
        break;
    case CONN_LOOKING:
        if (now < zk->attempt_until) break;
        lookup_cancel(zk->lookup);
        looked_up(zk, EAI_AGAIN, NULL);
        break;
    case CONN_OPENING:
    case CONN_SECURING:
    case CONN_ASKING:
    case CONN_GREETING:
    case CONN_PROVING:
        if (now < zk->attempt_until) break;
        if (zk->conn == CONN_OPENING && is_down(zk))
            attempt_failed(zk, ECONNREFUSED);
        else
            conn_drop(zk, ZK_PROBLEM_CONNECTION, "%s", silence_text(zk));
        break;
    case CONN_READY:
        if (now >= zk->last_heard + zk->timeout * 2 / 3) {
            conn_drop(zk, ZK_PROBLEM_CONNECTION, "no data received for %lld ms", (long long)(now - zk->last_heard));
        } else if (now >= zk->last_sent + zk->timeout / 3) {
            zk_frame_end(&zk->out, frame_begin(&zk->out, XID_PING, OP_PING));
        }
        break;
    }
    if (zk->conn != CONN_READY) waiting_expire(zk);
}

void conn_iterate(struct zk *zk, short revents)
{
    if (zk->conn == CONN_LOOKING && revents != 0) {
        struct addresses found;
        int error = lookup_end(zk->lookup, &found);
        looked_up(zk, error, &found);
    } else if (zk->conn == CONN_OPENING && revents != 0) {
        int error = 0;
        socklen_t len = sizeof error;
        getsockopt(zk->fd, SOL_SOCKET, SO_ERROR, &error, &len);
        if (error != 0)
            attempt_failed(zk, error);
        else
            secure(zk);
    } else if (zk->conn == CONN_SECURING && revents != 0) {
        handshake(zk);
    } else if (zk->conn >= CONN_ASKING && revents & (POLLIN | POLLHUP | POLLERR)) {
        read_ready(zk);
    }
    timers_run(zk);
    if (zk->conn >= CONN_ASKING) write_ready(zk);
}

int64_t conn_deadline(const struct zk *zk)
{
    int64_t at = INT64_MAX;
    switch (zk->conn) {
    case CONN_NONE: at = zk->retry_at; break;
    case CONN_LOOKING:
    case CONN_OPENING:
    case CONN_SECURING:
    case CONN_ASKING:
    case CONN_GREETING:
    case CONN_PROVING: at = zk->attempt_until; break;
    case CONN_READY:
        at = zk->last_sent + zk->timeout / 3;
        if (zk->last_heard + zk->timeout * 2 / 3 < at) at = zk->last_heard + zk->timeout * 2 / 3;
        return zk->seek.at < at ? zk->seek.at : at;
    }
    int64_t expiry = zk->lost_at + zk->wanted_timeout;
    return !list_empty(&zk->waiting) && expiry < at ? expiry : at;
}

static bool has_output(const struct zk *zk)
{
    if (zk->conn == CONN_OPENING) return true;
    if (zk->conn == CONN_SECURING) return tls_waits_to_write(zk->tls);
    return bytes_waiting(&zk->out) > 0 || (zk->conn == CONN_READY && !list_empty(&zk->waiting));
}

struct pollfd conn_pollfd(const struct zk *zk)
{
    if (zk->conn == CONN_LOOKING) return (struct pollfd){.fd = lookup_fd(zk->lookup), .events = POLLIN};
    return (struct pollfd){.fd = zk->fd, .events = (short)(POLLIN | (has_output(zk) ? POLLOUT : 0))};
}

void zk_conn_close(struct zk *zk)
{
    lookup_cancel(zk->lookup);
    zk->lookup = NULL;
    if (zk->tls) tls_end(zk->tls);
    tls_conn_free(zk->tls);
    zk->tls = NULL;
    auth_end(zk);
    seek_end(zk);
    if (zk->fd >= 0) close(zk->fd);
    zk->fd = -1;
    zk->conn = CONN_NONE;
    bytes_free(&zk->in);
    bytes_free(&zk->out);
    for (struct credential *c = zk->credentials; c; c = c->next) c->sent = false;
}

void conn_drop(struct zk *zk, enum zk_problem_kind kind, const char *why, ...)
{
    char text[600]; /* the errors of SASL also describe the fix */
    va_list ap;
    va_start(ap, why);
    vsnprintf(text, sizeof text, why, ap);
    va_end(ap);
    problem_note_connection(zk, text);
    zk->problem_kind = kind;
    bool was_ready = zk->conn == CONN_READY;
    zk_conn_close(zk);
    if (was_ready) {
        zk->lost_at = clock_ms();
        zk->tried = zk->refused = 0;
        zk->backoff = 0;
        if (zk->once) zk_move(zk, ZK_STATE_CLOSED);
    }
    zk->retry_at = clock_ms();
    if (zk->tried > 0 && zk->tried >= zk->address_count) round_over(zk);
    requests_fail(zk, &zk->sent, ZK_CONNECTION_LOSS);
    zk_move(zk, ZK_STATE_CONNECTING);
}
