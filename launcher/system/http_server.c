/* Sets the limits of the supervisor's HTTP servers, and sends their replies. */
#include "launcher/system/http_server.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/http.h>
#include <stdbool.h>
#include <stdio.h>

enum { HEADERS_MOST = 16 << 10, BODY_MOST = 64 << 10, UNPARSED_MOST = 2 * (HEADERS_MOST + BODY_MOST) };

/* evhttp does not limit the line with the size of a chunk, or the input that arrives while it sends an answer. */
static void limit_input(struct evbuffer *input, const struct evbuffer_cb_info *info, void *connection)
{
    if (info->n_added > 0 && evbuffer_get_length(input) > UNPARSED_MOST)
        bufferevent_trigger_event(connection, BEV_EVENT_READING | BEV_EVENT_EOF, BEV_TRIG_DEFER_CALLBACKS);
}

static struct bufferevent *new_connection(struct event_base *base, void *arg)
{
    (void)arg;
    struct bufferevent *connection = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    if (connection) evbuffer_add_cb(bufferevent_get_input(connection), limit_input, connection);
    return connection;
}

struct evhttp *http_server_new(struct event_base *base)
{
    struct evhttp *server = evhttp_new(base);
    if (!server) return NULL;
    evhttp_set_max_headers_size(server, HEADERS_MOST);
    evhttp_set_max_body_size(server, BODY_MOST);
    evhttp_set_bevcb(server, new_connection, NULL);
    return server;
}

void http_server_reply(struct evhttp_request *req, int status, const char *reason, struct evbuffer *body)
{
    bool is_head = evhttp_request_get_command(req) == EVHTTP_REQ_HEAD;
    if (is_head) {
        char len[24];
        snprintf(len, sizeof len, "%zu", evbuffer_get_length(body));
        evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Length", len);
    }
    evhttp_send_reply(req, status, reason, is_head ? NULL : body);
}
