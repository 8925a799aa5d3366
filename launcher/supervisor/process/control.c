/* The supervisor's connections with commands. All messages are lines of JSON: a command sends one request and receives
 * events and a last line with `end`. */
#include "launcher/supervisor/process/control.h"

#include <errno.h>
#include <event2/buffer.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/cluster/control_socket.h"
#include "launcher/history/events/events.h"
#include "launcher/history/events/timeline.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"

/* BACKLOG_MOST: a command is disconnected if more bytes than this are waiting for it. */
enum { BACKLOG_MOST = 4 << 20, ACCEPT_AGAIN_MS = 100 };

static void on_accept_again(evutil_socket_t fd, short what, void *arg)
{
    struct supervisor *s = arg;
    (void)fd;
    (void)what;
    if (s->listener) event_add(s->listener, NULL);
}

static void on_connection(evutil_socket_t listen_fd, short what, void *arg)
{
    (void)what;
    struct supervisor *s = arg;
    const struct timeval pause = {.tv_usec = ACCEPT_AGAIN_MS * 1000};
    int fd = accept(listen_fd, NULL, NULL);
    if (fd >= 0) {
        client_add(s, fd, false);
    } else if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
        /* Pauses the listener, because accept() would fail again immediately. */
        fprintf(stderr, "cannot accept a control connection from a pseudo-cluster command: %s\n", strerror(errno));
        event_del(s->listener);
        event_base_once(s->base, -1, EV_TIMEOUT, on_accept_again, s, &pause);
    }
}

int control_listen(struct supervisor *s, char **why)
{
    s->listen_fd = control_socket_listen(why);
    if (s->listen_fd < 0) return -1;
    evutil_make_socket_nonblocking(s->listen_fd);
    s->listener = event_new(s->base, s->listen_fd, EV_READ | EV_PERSIST, on_connection, s);
    return event_add(s->listener, NULL);
}

void control_keep_socket(struct supervisor *s)
{
    if (s->ending || !control_socket_is_lost()) return;

    event_free(s->listener);
    s->listener = NULL;
    close(s->listen_fd);
    control_socket_remove();

    char *why = NULL;
    if (control_listen(s, &why) == 0) return;
    if (why) fprintf(stderr, "%s\n", why);
    free(why);
    supervisor_end(s, "its control socket was deleted");
}

static void client_free(struct command_client *c)
{
    if (c->op) c->of->hooks->leave(c->op);
    if (c->call == c->of->cluster->call) c->of->cluster->call = c->of->boot_call;
    free(c->call);
    list_remove(&c->link);
    if (c->batch_end) event_free(c->batch_end);
    bufferevent_free(c->wire);
    free(c);
}

static void on_line(struct bufferevent *wire, void *arg)
{
    struct command_client *c = arg;
    struct evbuffer *in = bufferevent_get_input(wire);
    size_t len;
    if (c->take_lines) {
        c->take_lines(c);
        return;
    }
    char *line = evbuffer_readln(in, &len, EVBUFFER_EOL_LF);
    if (!line) {
        if (evbuffer_get_length(in) > LINE_MOST) client_free(c);
        return;
    }
    json_t *request = json_loadb(line, len, 0, NULL);
    free(line);
    if (c->op || c->leaving || !json_is_object(request)) {
        client_send(c, OBJECT(result_line, (end, ""), (exit, EXIT_FAILED), (error, "invalid request")));
        client_leave(c);
    } else {
        sleep_observe(c->of); /* the answer may contain an age */
        c->of->hooks->begin(c, request);
    }
    json_decref(request);
}

static void on_sent(struct bufferevent *wire, void *arg)
{
    struct command_client *c = arg;
    struct supervisor *s = c->of;
    if (c->leaving && evbuffer_get_length(bufferevent_get_output(wire)) == 0) client_free(c);
    if (s->ending) supervisor_end_iteration_soon(s);
}

/* Handles a closed connection, for example after Ctrl-C. The operation is not waited for any longer, but its effects
 * remain. Only an unfinished start of the cluster is undone. */
static void on_gone(struct bufferevent *wire, short what, void *arg)
{
    (void)wire;
    (void)what;
    struct command_client *c = arg;
    struct supervisor *s = c->of;
    bool unfinished_boot = c->owner && c->op;
    bool end = unfinished_boot || c->keeps_alive;
    client_free(c);
    if (end) supervisor_end(s, "the command that started the cluster has exited");
    if (s->ending) supervisor_end_iteration_soon(s);
}

struct command_client *client_add(struct supervisor *s, int fd, bool owner)
{
    struct command_client *c = xcalloc(1, sizeof *c);
    evutil_make_socket_nonblocking(fd);
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    c->of = s;
    c->owner = owner;
    c->wire = bufferevent_socket_new(s->base, fd, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(c->wire, on_line, on_sent, on_gone, c);
    bufferevent_enable(c->wire, EV_READ | EV_WRITE);
    list_append(&s->clients, &c->link);
    return c;
}

/* Ignores the response, because the supervisor's log and the event log contain everything. */
static void discard_response(struct bufferevent *b, void *arg)
{
    (void)arg;
    struct evbuffer *in = bufferevent_get_input(b);
    evbuffer_drain(in, evbuffer_get_length(in));
}

static void on_own_end(struct bufferevent *b, short what, void *arg)
{
    (void)arg;
    if (what & (BEV_EVENT_EOF | BEV_EVENT_ERROR)) bufferevent_free(b);
}

struct command_client *client_add_own(struct supervisor *s)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) return NULL;

    evutil_make_socket_nonblocking(ends[1]);
    evutil_make_socket_closeonexec(ends[1]);
    struct bufferevent *b = bufferevent_socket_new(s->base, ends[1], BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(b, discard_response, NULL, on_own_end, NULL);
    bufferevent_enable(b, EV_READ | EV_WRITE);
    return client_add(s, ends[0], false);
}

void client_send(struct command_client *c, json_t *line)
{
    struct evbuffer *out = bufferevent_get_output(c->wire);
    char *text = json_dumps(line, JSON_COMPACT);
    json_decref(line);
    if (evbuffer_get_length(out) < BACKLOG_MOST) {
        evbuffer_add(out, text, strlen(text));
        evbuffer_add(out, "\n", 1);
    } else {
        c->leaving = true;
    }
    free(text);
}

static void on_batch_end(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct command_client *c = arg;
    bufferevent_enable(c->wire, EV_WRITE);
}

/* Collects the lines for a command until its result, or for BATCH_MS. A command that woke for each event of an election
 * would compete with the servers for the processors, and lengthen the outage. */
static void begin_batch(struct command_client *c)
{
    enum { BATCH_MS = 20 };
    if (c->batch_end) return;

    c->batch_end = evtimer_new(c->of->base, on_batch_end, c);
    evtimer_add(c->batch_end, &(struct timeval){.tv_usec = BATCH_MS * 1000});
    bufferevent_disable(c->wire, EV_WRITE);
}

void client_leave(struct command_client *c)
{
    bufferevent_enable(c->wire, EV_WRITE); /* ends a batch */

    /* A supervisor that exits closes its connections last, so that a command can wait for that exit. */
    c->listening = false;
    c->leaving = !c->keeps_alive && !c->of->ending;
    if (c->leaving && evbuffer_get_length(bufferevent_get_output(c->wire)) == 0)
        bufferevent_trigger(c->wire, EV_WRITE, 0);
}

/* Returns the event with the state after it; a new reference. An exit is reported before the next process starts. */
static json_t *with_state(struct supervisor *s, const struct event_line *event)
{
    const struct server *v = server_by_id(s, event->sid);
    const struct ensemble_now ensemble = ensemble_now(s);
    json_t *line = json_copy(event->line);
    if (v) {
        bool ended = event->kind == TRACE_EXITED;
        const struct server_now now = server_now(ended ? server_state_after_exit(event) : v->state, &v->view);
        FIELD_SET(line, any_event, now, server_now_json(&now));
    }
    FIELD_SET(line, any_event, ensemble, ensemble_now_json(&ensemble));
    return line;
}

void tell(struct supervisor *s, const struct event_line *event)
{
    /* Events that clients cause are frequent. They are recorded, but sent only to commands that requested them.
     * `watch` also needs them while there are services, to follow their connections. */
    bool sample = event->kind == TRACE_SAMPLE;
    bool traffic = trace_is_traffic(event->kind) && !sample && event->kind != TRACE_SESSION_EXPIRED &&
                   event->kind != TRACE_PEER_REJECTED;
    sleep_observe(s);
    s->hooks->on_event(s, event);
    s->has_new_session |= event->kind == TRACE_SESSION_OPENED;
    if (s->events) events_add(s->events, event);
    list_each(l, &s->clients) {
        struct command_client *c = list_entry(l, struct command_client, link);
        bool hears_sessions = c->hears_all || (c->hears_now && !list_empty(&s->services));
        if (!c->listening || c->leaving || (traffic && !hears_sessions) || (sample && !c->hears_samples)) continue;
        if (event->kind == TRACE_KILLED && c->op && c->op == s->acting) begin_batch(c);
        client_send(c, c->hears_now ? with_state(s, event) : json_incref(event->line));
    }
    /* The event after a sleep is the one that has changed the state. */
    if (!trace_is_traffic(event->kind) && event->kind != TRACE_SLEPT) outage_observe(s, event->at_us);
}

void send_own(struct supervisor *s, enum trace_kind kind, int64_t at_us, int64_t sid, json_t *more)
{
    json_t *all = OBJECT(any_event, (t, at_us));
    event_set_sid(all, sid);
    FIELD_SET(all, any_event, fact, trace_name(kind));
    json_object_update(all, more);
    json_decref(more);
    if (s->acting) s->hooks->sign(s->acting, all);
    const struct event_line event = {.kind = kind, .at_us = at_us, .sid = sid, .line = all};
    struct bytes line = {0};
    struct timespec now;
    struct tm tm;
    char stamp[32];
    clock_gettime(CLOCK_REALTIME, &now);
    localtime_r(&now.tv_sec, &tm);
    strftime(stamp, sizeof stamp, "%Y-%m-%d %H:%M:%S", &tm);
    bytes_printf(&line, "%s.%03ld [supervisor] ", stamp, now.tv_nsec / 1000000);
    if (sid != NO_SERVER) bytes_printf(&line, "zoo%d ", (int)sid);
    if (trace_sentence(&line, &event, false, DETAIL_ALL)) fprintf(stderr, "%.*s\n", SLICE_ARG(bytes_slice(&line)));
    bytes_free(&line);
    tell(s, &event);
    json_decref(all);
}

bool control_idle(const struct supervisor *s)
{
    list_each(l, &s->clients) {
        struct command_client *c = list_entry(l, struct command_client, link);
        if (evbuffer_get_length(bufferevent_get_output(c->wire)) > 0) return false;
    }
    return true;
}
