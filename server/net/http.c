/* An HTTP server based on evhttp. */
#include "net/http.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/http_struct.h>
#include <event2/keyvalq_struct.h>
#include <event2/listener.h>

#include "base/list.h"
#include "base/xalloc.h"

enum { HEADERS_MAX = 16 * 1024, BODY_MAX = 64 * 1024, PAUSE_US = 100000 };

struct http {
    struct http_config config;
    struct evhttp *server;
    struct evconnlistener *listener;
    struct waiter *again; /* ends a pause of the listener */
    struct list requests; /* struct http_request: the unanswered ones */
    struct http *other;
};

/* The list of all HTTP servers. If accept() fails, evhttp does not pass the server to accept_failed(), which searches
 * this list. */
static struct http *all;

struct http_request {
    struct list link;
    struct http *http;
    struct evhttp_request *req;
    bool within; /* the `asked` call is in progress */
};

/* --- requests --- */

/* The connection closes and frees the request. If evhttp has already separated them, as it does when the client has
 * disconnected, the request must be freed here. */
static void closed(struct evhttp_connection *c, void *arg)
{
    (void)c;
    struct http_request *q = arg;
    struct http *h = q->http;
    list_remove(&q->link);
    if (!q->within) h->config.gone(h->config.arg, q);
    if (!evhttp_request_get_connection(q->req)) evhttp_request_free(q->req);
    free(q);
}

/* Returns the path with %xx decoded, or "" if it is invalid. The caller frees it. */
static char *decoded_path(const struct evhttp_request *req)
{
    const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(req);
    const char *path = uri ? evhttp_uri_get_path(uri) : NULL;
    size_t len = 0;
    char *plain = path ? evhttp_uridecode(path, 0, &len) : NULL;
    char *copy = xstrdup(plain && strlen(plain) == len ? plain : "");
    free(plain);
    return copy;
}

static void asked(struct evhttp_request *req, void *arg)
{
    struct http *h = arg;
    struct http_request *q = xcalloc(1, sizeof *q);
    q->http = h;
    q->req = req;
    q->within = true;
    list_append(&h->requests, &q->link);
    evhttp_connection_set_closecb(evhttp_request_get_connection(req), closed, q);
    switch (evhttp_request_get_command(req)) {
    case EVHTTP_REQ_GET:
    case EVHTTP_REQ_HEAD: break;
    case EVHTTP_REQ_POST:
        if (h->config.posted) break;
        http_answer(q, HTTP_STATUS_NO_METHOD, NULL, &(struct bytes){0});
        return;
    case EVHTTP_REQ_OPTIONS: http_answer(q, HTTP_STATUS_OK, NULL, &(struct bytes){0}); return;
    case EVHTTP_REQ_TRACE: http_answer(q, HTTP_STATUS_FORBIDDEN, NULL, &(struct bytes){0}); return;
    default: http_answer(q, HTTP_STATUS_NO_METHOD, NULL, &(struct bytes){0}); return;
    }
    const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(req);
    const char *query = uri ? evhttp_uri_get_query(uri) : NULL;
    char *path = decoded_path(req);
    bool post = evhttp_request_get_command(req) == EVHTTP_REQ_POST;
    (post ? h->config.posted : h->config.asked)(h->config.arg, q, path, query ? query : "");
    free(path);
    list_each(l, &h->requests) {
        if (list_entry(l, struct http_request, link) == q) q->within = false;
    }
}

static void free_body(const void *data, size_t len, void *arg)
{
    (void)data;
    (void)len;
    free(arg);
}

static const char *reason(enum http_status status)
{
    switch (status) {
    case HTTP_STATUS_OK: return "OK";
    case HTTP_STATUS_BAD_REQUEST: return "Bad Request";
    case HTTP_STATUS_UNAUTHORIZED: return "Unauthorized";
    case HTTP_STATUS_TOO_SOON: return "Too Many Requests";
    case HTTP_STATUS_FAILED: return "Server Error";
    case HTTP_STATUS_OFF: return "Service Unavailable";
    case HTTP_STATUS_FORBIDDEN: return "Forbidden";
    case HTTP_STATUS_NOT_FOUND: return "Not Found";
    case HTTP_STATUS_NO_METHOD: return "Method Not Allowed";
    }
    return "";
}

/* Called before evhttp closes a connection that has no unanswered request. */
static void ends(struct evhttp_connection *c, void *arg)
{
    (void)arg;
    http_tls_end(evhttp_connection_get_bufferevent(c));
}

/* Writes the headers and frees q. Returns the evhttp request, which evhttp frees. */
static struct evhttp_request *begin_answer(struct http_request *q, const char *type, int64_t len)
{
    struct evhttp_request *req = q->req;
    struct evkeyvalq *headers = evhttp_request_get_output_headers(req);
    char text[32];
    list_remove(&q->link);
    evhttp_connection_set_closecb(evhttp_request_get_connection(req), ends, NULL);
    free(q);
    if (type) evhttp_add_header(headers, "Content-Type", type);
    snprintf(text, sizeof text, "%" PRId64, len);
    evhttp_add_header(headers, "Content-Length", text);
    return req;
}

void http_answer_file(struct http_request *q, const char *type, int fd, int64_t len)
{
    struct evhttp_request *req = begin_answer(q, type, len);
    bool head = evhttp_request_get_command(req) == EVHTTP_REQ_HEAD;
    struct evbuffer *out = head ? NULL : evbuffer_new();
    if (!out || evbuffer_add_file(out, fd, 0, len) != 0) close(fd);
    evhttp_send_reply(req, HTTP_STATUS_OK, reason(HTTP_STATUS_OK), out);
    if (out) evbuffer_free(out);
}

/* The body is sent without copying. */
void http_answer(struct http_request *q, enum http_status status, const char *type, struct bytes *body)
{
    size_t len = bytes_waiting(body);
    struct evhttp_request *req = begin_answer(q, type, (int64_t)len);
    struct evkeyvalq *headers = evhttp_request_get_output_headers(req);
    enum evhttp_cmd_type method = evhttp_request_get_command(req);
    if (!evhttp_find_header(headers, "Allow") && (method == EVHTTP_REQ_OPTIONS || status == HTTP_STATUS_NO_METHOD))
        evhttp_add_header(headers, "Allow", "GET, HEAD, OPTIONS");
    struct evbuffer *out = len > 0 && method != EVHTTP_REQ_HEAD ? evbuffer_new() : NULL;
    if (out && evbuffer_add_reference(out, body->data + body->head, len, free_body, body->data) == 0)
        *body = (struct bytes){0}; /* out owns the memory now */
    bytes_free(body);
    evhttp_send_reply(req, (int)status, reason(status), out);
    if (out) evbuffer_free(out);
}

const char *http_header(const struct http_request *q, const char *name)
{
    return evhttp_find_header(evhttp_request_get_input_headers(q->req), name);
}

const char *http_from(const struct http_request *q)
{
    char *address = NULL;
    ev_uint16_t port;
    evhttp_connection_get_peer(evhttp_request_get_connection(q->req), &address, &port);
    return address ? address : "";
}

struct slice http_posted(const struct http_request *q)
{
    struct evbuffer *in = evhttp_request_get_input_buffer(q->req);
    size_t len = evbuffer_get_length(in);
    return slice_of(len > 0 ? evbuffer_pullup(in, -1) : NULL, len);
}

void http_add_header(struct http_request *q, const char *name, const char *value)
{
    evhttp_add_header(evhttp_request_get_output_headers(q->req), name, value);
}

/* libevent rejects a whole query if one parameter is empty or lacks "=". So it gets each parameter separately. */
bool http_query_get(const char *query, const char *key, struct bytes *value)
{
    bool is_found = false;
    while (*query && !is_found) {
        size_t len = strcspn(query, "&");
        char *parameter = xasprintf("%.*s%s", (int)len, query, memchr(query, '=', len) ? "" : "=");
        query += len + (query[len] == '&');

        struct evkeyvalq pairs;
        if (evhttp_parse_query_str(parameter, &pairs) == 0) {
            const char *text = evhttp_find_header(&pairs, key);
            is_found = text != NULL;
            if (text) bytes_put(value, text, strlen(text));
            evhttp_clear_headers(&pairs);
        }
        free(parameter);
    }
    return is_found;
}

/* --- accepting connections --- */

/* Returns true if the next connection may keep the descriptor that it will get. evhttp cannot refuse a connection after
 * it has accepted it, so a duplicate shows that descriptor in advance. */
static bool has_room(const struct http *h)
{
    int next = fcntl(evconnlistener_get_fd(h->listener), F_DUPFD_CLOEXEC, 0);
    if (next < 0) return false;
    close(next);
    return socket_leaves_reserve(next, SOCKET_OF_OPERATOR);
}

/* New connections wait in the queue of the listening socket. */
static void accept_pause(struct http *h, const char *cause, const char *remedy)
{
    char text[256];
    snprintf(text, sizeof text, "cannot accept an HTTP connection: %s; %s", cause, remedy);
    h->config.trouble(h->config.arg, text);
    evconnlistener_disable(h->listener);
    waiter_after(h->again, PAUSE_US);
}

static void accept_again(void *arg)
{
    struct http *h = arg;
    if (has_room(h))
        evconnlistener_enable(h->listener);
    else
        waiter_after(h->again, PAUSE_US);
}

static void accept_failed(struct evconnlistener *listener, void *arg)
{
    (void)arg; /* belongs to evhttp */
    int e = errno;
    struct http *h = all;
    while (h && h->listener != listener) h = h->other;
    if (h) accept_pause(h, strerror(e), socket_accept_remedy(e));
}

/* Called for each connection that evhttp has accepted. */
static struct bufferevent *new_connection(struct event_base *base, void *arg)
{
    struct http *h = arg;
    if (!has_room(h)) accept_pause(h, "too few file descriptors are left", socket_accept_remedy(EMFILE));

    struct bufferevent *connection = h->config.tls.context ? http_tls_connection(base, &h->config.tls)
                                                           : bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    if (connection) http_limit_input(connection);
    return connection;
}

/* --- creation and deletion --- */

struct http *http_new(const struct http_config *config, struct address *a, char **why)
{
    int fd = socket_bind(a, false, why);
    if (fd < 0) return NULL;
    if (socket_listen(fd, why) != 0) {
        close(fd);
        return NULL;
    }
    struct http *h = xcalloc(1, sizeof *h);
    h->config = *config;
    h->other = all;
    all = h;
    list_init(&h->requests);
    h->again = waiter_timer(config->loop, accept_again, h);
    h->server = evhttp_new(loop_base(config->loop));
    struct evhttp_bound_socket *bound = h->server ? evhttp_accept_socket_with_handle(h->server, fd) : NULL;
    if (!bound) {
        fail_with(why, "out of memory or file descriptors");
        close(fd);
        http_free(h);
        return NULL;
    }
    h->listener = evhttp_bound_socket_get_listener(bound);
    evconnlistener_set_error_cb(h->listener, accept_failed);
    evhttp_set_bevcb(h->server, new_connection, h);
    struct timeval idle = {config->idle_ms / 1000, config->idle_ms % 1000 * 1000};
    evhttp_set_timeout_tv(h->server, &idle);
    evhttp_set_max_headers_size(h->server, HEADERS_MAX);
    evhttp_set_max_body_size(h->server, config->posted_max > 0 ? (ev_ssize_t)config->posted_max : BODY_MAX);
    evhttp_set_allowed_methods(h->server, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST | EVHTTP_REQ_PUT |
                                              EVHTTP_REQ_DELETE | EVHTTP_REQ_OPTIONS | EVHTTP_REQ_TRACE |
                                              EVHTTP_REQ_CONNECT | EVHTTP_REQ_PATCH);
    evhttp_set_gencb(h->server, asked, h);
    return h;
}

void http_free(struct http *h)
{
    if (!h) return;
    struct http **at = &all;
    while (*at != h) at = &(*at)->other;
    *at = h->other;
    if (h->server) evhttp_free(h->server);
    waiter_free(h->again);
    free(h);
}
