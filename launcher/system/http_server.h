/* Creates the HTTP servers of the supervisor, which accept only small requests. */
#ifndef LAUNCHER_HTTP_SERVER_H
#define LAUNCHER_HTTP_SERVER_H

struct evbuffer;
struct event_base;
struct evhttp;
struct evhttp_request;

/* Returns a server that accepts 16 KiB of headers and a body of 64 KiB, or NULL on failure. It closes a connection
 * whose unparsed input exceeds two such requests. The caller frees it with evhttp_free(). */
struct evhttp *http_server_new(struct event_base *base);

/* Like evhttp_send_reply(), but the reply to HEAD has only the length of the body. libevent would send the body. */
void http_server_reply(struct evhttp_request *req, int status, const char *reason, struct evbuffer *body);

#endif
