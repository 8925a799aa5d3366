/* Requests of the web page that take longer: the response arrives through a descriptor, line by line. */
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/sessions/session_fields.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/ui/ui_private.h"

/* A browser is disconnected if more bytes than this are waiting for it. */
enum { BACKLOG_MOST = 4 << 20 };
enum { ACCEPTED = 202 }; /* HTTP status; libevent does not define it */

struct visit {
    struct list link; /* in all->streams, only for VISIT_EVENTS */
    enum visit_kind kind;
    struct evhttp_request *req; /* NULL after the response has been sent */
    struct bufferevent *wire;
    struct visits *all;
    char *ticket;                /* only for VISIT_LATER, else NULL */
    bool leading[SENTENCE_SIDS]; /* state for trace_explain() */
    struct service_lines sessions;
};

/* --- lines --- */

/* Returns false if the browser reads too slowly and has been disconnected. */
static bool send_event(struct visit *v, const json_t *line)
{
    struct evhttp_connection *c = evhttp_request_get_connection(v->req);
    struct evbuffer *out = evbuffer_new();
    char *text = json_dumps(line, JSON_COMPACT);
    evbuffer_add_printf(out, "data: %s\n\n", text);
    evhttp_send_reply_chunk(v->req, out);
    free(text);
    evbuffer_free(out);
    if (evbuffer_get_length(bufferevent_get_output(evhttp_connection_get_bufferevent(c))) < BACKLOG_MOST) return true;
    evhttp_connection_free(c); /* on_closed() frees the visit */
    return false;
}

static bool pass_event(struct visit *v, json_t *line)
{
    const struct event_line event = event_line_of(line);
    session_fields_take(&v->sessions, &event);
    trace_explain(line, v->leading); /* adds the same sentences as all other outputs */
    return send_event(v, line);
}

static void visit_free(struct visit *v)
{
    if (v->req) evhttp_connection_set_closecb(evhttp_request_get_connection(v->req), NULL, NULL);
    if (v->kind == VISIT_EVENTS) list_remove(&v->link);
    --v->all->n;
    service_lines_free(&v->sessions);
    free(v->ticket);
    bufferevent_free(v->wire);
    free(v);
}

/* The fields that turn the last line of a request into an event for the page. */
struct late_answer {
    const char *fact, *ticket;
};

/* Sends the response as an event to all streams, and frees the visit. */
static void answer_later(struct visit *v, json_t *line)
{
    FIELD_SET(line, late_answer, fact, "answer");
    FIELD_SET(line, late_answer, ticket, v->ticket);
    list_each_safe(l, &v->all->streams) send_event(list_entry(l, struct visit, link), line);
    visit_free(v);
}

static void answer(struct visit *v, const json_t *line)
{
    struct evhttp_request *req = v->req;
    struct evbuffer *out = evbuffer_new();
    char *text = json_dumps(line, JSON_COMPACT);
    evbuffer_add_printf(out, "%s\n", text);
    free(text);
    visit_free(v);
    evhttp_send_reply(req, HTTP_OK, "OK", out);
    evbuffer_free(out);
}

/* Processes a line. Returns false if it was the last one and the visit has been freed. */
static bool take(struct visit *v, json_t *line)
{
    bool ends = FIELD_HAS(line, result_line, end);
    if (line && v->kind == VISIT_EVENTS) return pass_event(v, line);
    if (ends && v->kind == VISIT_LATER)
        answer_later(v, line);
    else if (ends)
        answer(v, line);
    return !ends;
}

static void on_lines(struct bufferevent *wire, void *arg)
{
    size_t len;
    bool goes_on = true;
    for (char *text; goes_on && (text = evbuffer_readln(bufferevent_get_input(wire), &len, EVBUFFER_EOL_LF));) {
        json_t *line = json_loadb(text, len, 0, NULL);
        free(text);
        goes_on = take(arg, line);
        json_decref(line);
    }
}

/* --- end --- */

/* The supervisor has closed the connection. */
static void on_end(struct bufferevent *wire, short what, void *arg)
{
    (void)wire;
    (void)what;
    struct visit *v = arg;
    struct evhttp_request *req = v->req;
    bool started = v->kind != VISIT_ASK;
    if (v->kind == VISIT_LATER) {
        json_t *line = OBJECT(result_line, (error, "the supervisor ended"));
        answer_later(v, line);
        json_decref(line);
        return;
    }
    visit_free(v);
    if (started)
        evhttp_send_reply_end(req);
    else
        evhttp_send_error(req, HTTP_SERVUNAVAIL, "the supervisor ended");
}

static void on_closed(struct evhttp_connection *c, void *arg)
{
    (void)c;
    struct visit *v = arg;
    struct evhttp_request *req = v->req;
    v->req = NULL;
    visit_free(v);
    /* If the response was not complete, the closed connection has released the request, and it must be freed here. */
    if (!evhttp_request_get_connection(req)) evhttp_request_free(req);
}

/* --- public functions --- */

static void begin_answer(struct visit *v)
{
    struct evhttp_request *req = v->req;
    struct evhttp_connection *c = evhttp_request_get_connection(req);
    evhttp_add_header(evhttp_request_get_output_headers(req), "Connection", "close");
    if (v->kind == VISIT_LATER) {
        v->req = NULL;
        evhttp_send_reply(req, ACCEPTED, "Accepted", NULL);
        return;
    }
    /* Disables the timeouts, because there can be long intervals without data. */
    bufferevent_set_timeouts(evhttp_connection_get_bufferevent(c), NULL, NULL);
    evhttp_connection_set_closecb(c, on_closed, v);
    if (v->kind != VISIT_ASK) evhttp_send_reply_start(req, HTTP_OK, "OK");
}

void visit_begin(struct event_base *base, struct evhttp_request *req, enum visit_kind kind, int fd, json_t *ask,
                 struct visits *all)
{
    struct visit *v = xcalloc(1, sizeof *v);
    *v = (struct visit){.kind = kind, .req = req, .all = all, .sessions.history.is_endless = true};
    ++all->n;
    if (kind == VISIT_EVENTS) list_append(&all->streams, &v->link);
    if (kind == VISIT_LATER) v->ticket = xstrdup(field_string(ask, "ticket"));
    evutil_make_socket_nonblocking(fd);
    v->wire = bufferevent_socket_new(base, fd, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(v->wire, on_lines, NULL, on_end, v);
    if (ask) {
        char *text = json_dumps(ask, JSON_COMPACT);
        bufferevent_write(v->wire, text, strlen(text));
        bufferevent_write(v->wire, "\n", 1);
        free(text);
        json_decref(ask);
    }
    begin_answer(v);
    bufferevent_enable(v->wire, EV_READ | EV_WRITE);
}
