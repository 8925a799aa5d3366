/* Relays the output of a command to the browser. Its error messages are kept apart, and are sent only if it fails. */
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/tools/ui/ui_private.h"

/* In bytes: the largest read of the output, and the end of the messages that is kept. */
enum { PIECE = 64 << 10, MESSAGES_MOST = 8 << 10 };

struct ui_relay {
    struct list link; /* in all->relays; must be the first field */
    struct visits *all;
    struct evhttp_request *req;
    struct bufferevent *output; /* NULL after its end */
    struct event *errors;
    struct evbuffer *messages;
    pid_t pid; /* 0 after the exit */
    int wait_status;
};

static void relay_free(struct ui_relay *r)
{
    int err = event_get_fd(r->errors);
    list_remove(&r->link);
    r->all->n--;
    if (r->output) bufferevent_free(r->output);
    event_free(r->errors);
    close(err);
    evbuffer_free(r->messages);
    free(r);
}

/* Reads all messages that have arrived. */
static void read_messages(evutil_socket_t fd, short what, void *arg)
{
    (void)what;
    struct ui_relay *r = arg;
    int n;
    while ((n = evbuffer_read(r->messages, fd, MESSAGES_MOST)) > 0) {
        size_t len = evbuffer_get_length(r->messages);
        if (len > MESSAGES_MOST) evbuffer_drain(r->messages, len - MESSAGES_MOST);
    }
    if (n == 0) event_del(r->errors);
}

static void send_failure(struct ui_relay *r)
{
    struct bytes error = {0};
    int exit = WIFEXITED(r->wait_status) ? WEXITSTATUS(r->wait_status) : EXIT_FAILED;
    read_messages(event_get_fd(r->errors), EV_READ, r);
    size_t len = evbuffer_get_length(r->messages);
    if (WIFSIGNALED(r->wait_status))
        bytes_printf(&error, "the command was ended by signal %d", WTERMSIG(r->wait_status));
    else if (len == 0)
        bytes_printf(&error, "the command exited with code %d", exit);
    else
        utf8_put_valid(&error, evbuffer_pullup(r->messages, -1), len);

    /* A signal can end the output within a line. */
    json_t *line = OBJECT(result_line, (end, "failed"), (exit, exit), (error, bytes_text(&error)));
    char *text = json_dumps(line, JSON_COMPACT);
    struct evbuffer *out = evbuffer_new();
    evbuffer_add_printf(out, "%s%s\n", WIFSIGNALED(r->wait_status) ? "\n" : "", text);
    evhttp_send_reply_chunk(r->req, out);

    evbuffer_free(out);
    free(text);
    json_decref(line);
    bytes_free(&error);
}

/* Ends the response if the output has ended and the command has exited. Either can be reported first. */
static void end_if_complete(struct ui_relay *r)
{
    struct evhttp_request *req = r->req;
    if (r->output || r->pid != 0) return;
    if (r->wait_status != 0) send_failure(r);
    evhttp_connection_set_closecb(evhttp_request_get_connection(req), NULL, NULL);
    relay_free(r);
    evhttp_send_reply_end(req);
}

static void on_sent(struct evhttp_connection *c, void *arg)
{
    (void)c;
    struct ui_relay *r = arg;
    if (r->output) bufferevent_enable(r->output, EV_READ);
}

/* Forwards a piece of the output. The next one is read when this one has been sent. */
static void on_output(struct bufferevent *output, void *arg)
{
    struct ui_relay *r = arg;
    struct evbuffer *out = evbuffer_new();
    bufferevent_disable(output, EV_READ);
    bufferevent_read_buffer(output, out);
    evhttp_send_reply_chunk_with_cb(r->req, out, on_sent, r);
    evbuffer_free(out);
}

static void on_output_end(struct bufferevent *output, short what, void *arg)
{
    (void)what;
    struct ui_relay *r = arg;
    bufferevent_free(output);
    r->output = NULL;
    end_if_complete(r);
}

/* The browser has disconnected. As in visit.c, a request without a connection must be freed here. */
static void on_closed(struct evhttp_connection *c, void *arg)
{
    (void)c;
    struct ui_relay *r = arg;
    if (!evhttp_request_get_connection(r->req)) evhttp_request_free(r->req);
    relay_free(r);
}

void ui_relay_begin(struct event_base *base, struct evhttp_request *req, struct ui_command command, struct visits *all)
{
    struct ui_relay *r = xcalloc(1, sizeof *r);
    *r = (struct ui_relay){.all = all, .req = req, .pid = command.pid, .messages = evbuffer_new()};
    list_append(&all->relays, &r->link);
    all->n++;

    evutil_make_socket_nonblocking(command.err);
    r->errors = event_new(base, command.err, EV_READ | EV_PERSIST, read_messages, r);
    event_add(r->errors, NULL);

    evutil_make_socket_nonblocking(command.out);
    r->output = bufferevent_socket_new(base, command.out, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(r->output, on_output, NULL, on_output_end, r);
    bufferevent_setwatermark(r->output, EV_READ, 0, PIECE);
    bufferevent_enable(r->output, EV_READ);

    /* A command can run for a long time without output, so the connection has no timeouts. */
    struct evhttp_connection *c = evhttp_request_get_connection(req);
    bufferevent_set_timeouts(evhttp_connection_get_bufferevent(c), NULL, NULL);
    evhttp_connection_set_closecb(c, on_closed, r);
    evhttp_add_header(evhttp_request_get_output_headers(req), "Connection", "close");
    evhttp_send_reply_start(req, HTTP_OK, "OK");
}

void ui_relay_reap(struct visits *all, pid_t pid, int wait_status)
{
    list_each(l, &all->relays) {
        struct ui_relay *r = (struct ui_relay *)l;
        if (r->pid != pid) continue;
        r->pid = 0;
        r->wait_status = wait_status;
        end_if_complete(r);
        return;
    }
}
