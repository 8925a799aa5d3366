/* An HTTP server for operators, based on libevent's evhttp. Requests are answered immediately or later. */
#ifndef NET_HTTP_H
#define NET_HTTP_H

#include "base/bytes.h"
#include "base/slice.h"
#include "net/loop.h"
#include "net/socket.h"

struct bufferevent;
struct event_base;
struct tls_context;

struct http;
struct http_request; /* a request that has not been answered */

enum http_status {
    HTTP_STATUS_OK = 200,
    HTTP_STATUS_BAD_REQUEST = 400,
    HTTP_STATUS_UNAUTHORIZED = 401,
    HTTP_STATUS_FORBIDDEN = 403,
    HTTP_STATUS_NOT_FOUND = 404,
    HTTP_STATUS_NO_METHOD = 405,
    HTTP_STATUS_TOO_SOON = 429,
    HTTP_STATUS_FAILED = 500,
    HTTP_STATUS_OFF = 503,
};

/* Called for a GET or HEAD request, and for POST if `posted` is set. path is decoded; query is not, and is "" if there
 * is none. Both are valid only during the call. Answer with http_answer(), during the call or later. */
typedef void http_request_fn(void *arg, struct http_request *q, const char *path, const char *query);

/* The settings of TLS. */
struct http_tls {
    struct tls_context *context; /* borrowed */
    bool required;               /* reject connections without TLS */
};

struct http_config {
    struct loop *loop;   /* borrowed */
    int32_t idle_ms;     /* timeout for idle connections */
    int64_t posted_max;  /* largest size of a POST body in bytes; 0: a small default */
    struct http_tls tls; /* context is NULL without TLS */
    void *arg;
    http_request_fn *asked, *posted; /* posted is NULL if POST is not supported */
    /* Called when the client has disconnected before the answer. The request is freed afterwards. Not called during
     * `asked`. */
    void (*gone)(void *arg, struct http_request *q);
    void (*trouble)(void *arg, const char *text);
};

/* Starts to listen at a. If its port is 0, a gets the actual port. Returns NULL with one line in error on failure. */
struct http *http_new(const struct http_config *config, struct address *a, char **why);
/* Closes all connections and calls `gone` for unanswered requests. h may be NULL. */
void http_free(struct http *h);

/* Sends the answer and frees the request. Takes over the bytes of body. type is the content type, or NULL. */
void http_answer(struct http_request *q, enum http_status status, const char *type, struct bytes *body);
/* Like http_answer() with the first len bytes of a file. Takes over fd. */
void http_answer_file(struct http_request *q, const char *type, int fd, int64_t len);

/* Return parts of the request, valid until it is answered: a header (NULL if missing), the client's address, the POST
 * body. */
const char *http_header(const struct http_request *q, const char *name);
const char *http_from(const struct http_request *q);
struct slice http_posted(const struct http_request *q);
/* Adds a header to the answer. Both strings are copied. */
void http_add_header(struct http_request *q, const char *name, const char *value);
/* Finds a key in a query string and appends its decoded value. Returns false if the key is missing. */
bool http_query_get(const char *query, const char *key, struct bytes *value);

/* --- for http.c: the limit of the input (http_input.c) --- */

/* Lets evhttp close a new connection as soon as its unparsed input is too long. A body has only evhttp's own limit. */
void http_limit_input(struct bufferevent *connection);

/* --- for http.c: a libevent filter for TLS (http_tls.c) --- */

/* Creates the bufferevent of a new connection. The settings are only used during the call. */
struct bufferevent *http_tls_connection(struct event_base *base, const struct http_tls *s);
/* Informs the client that the connection ends. Has no effect without TLS. */
void http_tls_end(const struct bufferevent *connection);

#endif
