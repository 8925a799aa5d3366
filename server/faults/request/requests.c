/* Records the requests of clients, and loses one request, reply or event. */
#include "faults/request/requests.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "faults/network.h"
#include "faults/request/session_fault.h"
#include "net/conn.h"
#include "os/clock.h"
#include "wire/client_records.h"
#include "wire/proto.h"

/* A write that is committed late. */
struct late_write {
    uint32_t conn; /* the number of its connection */
    int64_t session;
    struct bytes frame; /* until the core gets it */
    bool held;          /* the server commits nothing */
    struct waiter *begin, *release;
};

struct requests {
    int fd;
    int64_t room; /* bytes that may still be written to it */
    struct late_write late;
    struct late_event event;
    struct session_fault sessions;
    struct bytes unwritten;
    struct request_target target;
    char *names, *aliases, *path; /* the bytes of these fields of the target */
    int64_t *met;                 /* for each name, the number of such requests or events until now */
    bool is_spent;            /* target.hit was called */
    struct waiter *stall_end; /* resets the stalled connections */
    struct turns turns;
    char *held, *until, *turn_aliases; /* the bytes of their slices */
    struct bytes naming;               /* memory for names */
};

/* --- the record --- */

static void append_record(struct requests *q, struct traced_frame f)
{
    if (!q || q->fd < 0) return;
    if (f.frame.len > TRACED_MOST) f.frame.len = TRACED_MOST;
    f.at_us = clock_us();
    size_t at = bytes_waiting(&q->unwritten);
    bytes_i32(&q->unwritten, 0);
    traced_frame_put(&q->unwritten, &f);
    uint8_t *size = q->unwritten.data + q->unwritten.head + at;
    be32_put(size, (uint32_t)(bytes_waiting(&q->unwritten) - at - 4));
}

static void record(const struct conn *c, const struct conn_requests *r, enum traced kind, struct slice frame)
{
    append_record(c->net->requests, (struct traced_frame){0, kind, (int32_t)c->number, r->session, frame});

    /* A test appends its marks to the same file. It must not append one before the fault is written. */
    if (kind == TRACED_LOST) requests_end_iteration(c->net);
}

void requests_note(struct net *n, enum traced kind, int64_t session)
{
    append_record(n->requests, (struct traced_frame){0, kind, -1, session, SLICE_NULL});
}

/* Records the ports of a connection, by which the reader finds the process of the client. */
static void record_ports(const struct conn *c, const struct conn_requests *r)
{
    struct address own = {0};
    socklen_t size = sizeof own.v6;
    uint8_t ports[8];
    getsockname(c->fd, &own.any, &size);
    be32_put(ports, address_port(&c->from));
    be32_put(ports + 4, address_port(&own));
    record(c, r, TRACED_PORTS, slice_of(ports, sizeof ports));
}

static void learn_session(const struct conn *c, struct conn_requests *r)
{
    struct core_client_status s;
    if (r->session == 0 && c->id >= 0 && core_client_status(c->net->config.core, c->id, &s)) r->session = s.session;
}

/* --- the fault --- */

/* Returns the counter of the target's name that equals this one, or NULL. */
static int64_t *counter_of(const struct requests *q, struct slice name)
{
    struct slice names = q->target.names;
    if (names.len == 0) return q->met;
    for (int64_t *met = q->met; names.len > 0; met++)
        if (slice_equal(slice_take_line(&names), name)) return met;
    return NULL;
}

static bool can_hit(const struct request_target *t, bool is_event, struct slice frame)
{
    if (t->fault == POINT_NONE) return false;
    if (is_event)
        return fault_has(t->fault, POINT_AT_EVENT) || (fault_has(t->fault, POINT_OR_EVENT) && t->names.len > 0);

    /* A fault for any request is meant for the work of a client. `explore` names its request. */
    if (t->names.len == 0 && request_op(frame) == OP_CLOSE_SESSION) return false;
    return !fault_has(t->fault, POINT_AT_EVENT) && (!fault_has(t->fault, POINT_AT_WRITE) || request_writes(frame));
}

/* Returns the counter of the frame's name if the frame fulfils the conditions of the fault, otherwise NULL. Leaves that
 * name in q->naming. */
static int64_t *match(struct requests *q, const struct conn_requests *r, bool is_event, struct slice frame)
{
    const struct request_target *t = &q->target;
    bool is_other_session = (t->session != 0 && t->session != r->session) || r->opened_us < t->opened_after_us;
    if (q->is_spent || is_other_session || !can_hit(t, is_event, frame)) return NULL;

    bytes_clear(&q->naming);
    bool has_name = t->by_kind ? request_kind_put(&q->naming, frame)
                               : (is_event ? event_name_put : request_name_put)(&q->naming, frame, t->aliases);
    if (!has_name) return NULL;
    if (t->path.len > 0 &&
        !(is_event ? path_is_selected(event_path(frame), t->path) : request_has_path(frame, t->path)))
        return NULL;
    return counter_of(q, bytes_slice(&q->naming));
}

static void report_hit(struct requests *q, const struct conn_requests *r, struct slice name)
{
    if (!q->target.hit) return;
    q->is_spent = true;
    q->target.hit(q->target.arg, name, r->session);
}

/* Returns true if the fault is due at this frame. Counts the frames that fulfil its conditions. */
static bool is_target(struct requests *q, const struct conn_requests *r, bool is_event, struct slice frame)
{
    const struct request_target *t = &q->target;
    int64_t *met = match(q, r, is_event, frame);
    if (!met || (++*met != t->nth && !session_fault_recurs(&q->sessions, r->session))) return false;
    if (q->late.held || bytes_waiting(&q->late.frame) > 0) return false; /* only one write can be late at a time */
    report_hit(q, r, bytes_slice(&q->naming));
    return true;
}

/* --- a stalled connection --- */

static void stall(struct requests *q, struct conn_requests *r)
{
    enum { STALL_MOST_US = 1000 * 1000 };
    r->is_stalled = true;
    waiter_after(q->stall_end, STALL_MOST_US);
}

static void reset_stalled(void *net)
{
    struct net *n = net;
    list_each_safe(l, &n->conns[CONN_UP]) {
        struct conn *c = list_entry(l, struct conn, of_state);
        if (c->kind == LINK_CLIENT && requests_of(c) && requests_of(c)->is_stalled) conn_reset(c);
    }
}

/* Notes a request whose reply decides about the fault. A connection has one such request at a time. */
static void await_success(struct requests *q, struct conn_requests *r, struct slice frame)
{
    if (r->may_lose_reply || !match(q, r, false, frame)) return;
    struct cursor header = cursor_slice(frame);
    r->lost_xid = cursor_i32(&header);
    r->may_lose_reply = true;
}

/* Takes the reply to that request. Returns true if it is lost. */
static bool loses_success(struct requests *q, struct conn_requests *r, struct slice reply)
{
    const struct request_target *t = &q->target;
    r->may_lose_reply = false;
    bool is_armed = t->fault == POINT_REPLY_LOST && t->needs_success && !q->is_spent;
    if (!is_armed || reply_error(reply, request_name_parse(t->names).op) != 0) return false;

    stall(q, r);
    report_hit(q, r, t->names);
    return true;
}

/* --- the late write --- */

static void hold_commits(struct net *n, bool hold)
{
    struct event e = {.type = EV_HOLD_COMMITS, .id = hold};
    n->requests->late.held = hold;
    net_step(n, &e);
}

static void release_commits(void *arg)
{
    struct net *n = arg;
    if (!n->requests->late.held) return;
    requests_note(n, TRACED_COMMITTED, 0);
    hold_commits(n, false);
}

/* The core gets the write and cannot commit it, and the connection breaks. */
static void begin_late_write(void *arg)
{
    struct net *n = arg;
    struct late_write *late = &n->requests->late;
    list_each_safe(l, &n->conns[CONN_UP]) {
        struct conn *c = list_entry(l, struct conn, of_state);
        if (c->kind != LINK_CLIENT || c->number != late->conn || bytes_waiting(&late->frame) == 0) continue;
        struct event e = {.type = EV_LINK_FRAME, .kind = c->kind, .id = c->id, .frame = bytes_slice(&late->frame)};
        hold_commits(n, true);
        net_step(n, &e);
        if (c->state == CONN_UP) conn_reset(c);
        break;
    }
    bytes_clear(&late->frame);
}

/* Ends the hold when a request has to wait for the commits: at once for writes of the same session, and a moment later
 * for others, because the client of the write may still have to reconnect. The reply to a read of the same session ends
 * it earlier. */
static void consider_commits(struct conn *c, const struct conn_requests *r, struct slice frame)
{
    enum { PATIENCE_US = 200 * 1000 };
    struct late_write *late = &c->net->requests->late;
    struct connect_request connect = {0};
    struct cursor header = cursor_slice(frame);
    if (!late->held) return;
    bool renews = !r->met && connect_request_get(&header, &connect) && connect.session_id != 0;
    bool is_own = r->met && r->session == late->session, waits = !r->met ? !renews : request_waits(frame);
    if (!waits && !is_own) return;
    if (waits && is_own)
        release_commits(c->net);
    else if (!waiter_is_on(late->release))
        waiter_after(late->release, PATIENCE_US);
}

static void delay_write(struct conn *c, struct conn_requests *r, struct slice frame)
{
    struct late_write *late = &c->net->requests->late;
    late->conn = c->number;
    late->session = r->session;
    bytes_put(&late->frame, frame.p, (size_t)frame.len);
    r->write_is_late = true;
    if (--r->pending == 0) waiter_after(late->begin, 0);
}

/* --- the old read --- */

static void step_core(struct net *n, enum event_type type, int64_t id)
{
    struct event e = {.type = type, .id = id};
    net_step(n, &e);
}

/* Keeps the data before each write that changes the reply to the chosen read. */
static void remember(struct net *n, struct slice frame)
{
    struct requests *q = n->requests;
    if (q->target.fault != POINT_OLD_READ || !request_writes(frame)) return;
    struct request_place read = request_name_parse(q->target.names);
    struct request_part part;
    for (struct request_parts parts = request_parts(frame); request_part_next(&parts, &part);) {
        bytes_clear(&q->naming);
        part_pattern_put(&q->naming, &part, q->target.aliases);
        if (!place_changes((struct request_place){part.op, bytes_slice(&q->naming)}, read)) continue;
        step_core(n, EV_REMEMBER, 0);
        return;
    }
}

/* Lets the core answer this read with older data. Returns false if the client has seen newer ones: its session stays on
 * one server, and there the data never become older. */
static bool read_old(struct conn *c, const struct conn_requests *r)
{
    struct core *core = c->net->config.core;
    struct core_client_status s;
    int64_t old = core_remembered(core);
    bool possible = r->pending == 0 && old >= r->told && core_client_status(core, c->id, &s) && old >= s.last_zxid;
    if (possible) step_core(c->net, EV_READ_OLD, c->id);
    return possible;
}

/* --- requests and replies --- */

static void stop_reading(struct conn *c, struct conn_requests *r)
{
    r->ending = true;
    if (c->readable) waiter_off(c->readable);
}

bool requests_defer(struct conn *c, struct conn_requests *r, struct slice frame)
{
    if (!r->met) return false;
    if (session_fault_defers(&c->net->requests->sessions, c, r, frame)) return true;
    enum turn turn = turns_take(&c->net->requests->turns, c, &r->turn, frame);
    if (turn == TURN_GOES_LATE) record(c, r, TRACED_LATE, frame);
    return turn == TURN_WAITS;
}

/* Injects the fault at this request. Returns false if the core must not get it. */
static bool inject(struct conn *c, struct conn_requests *r, enum point_fault fault, struct slice frame)
{
    struct cursor header = cursor_slice(frame);
    record(c, r, TRACED_LOST, frame);
    r->lost_xid = cursor_i32(&header);
    r->awaits_kill = fault_has(fault, POINT_KILLS);
    r->reply_is_lost = fault == POINT_REPLY_LOST || r->awaits_kill;
    r->is_chosen = fault == POINT_OTHER_ORDER || fault_has(fault, POINT_AFTER_REPLY);
    if (r->awaits_kill) session_fault_hit(&c->net->requests->sessions, r->session);
    if (r->is_chosen || r->awaits_kill || fault == POINT_OLD_READ) return true;
    if (c->net->requests->target.stalls) {
        stall(c->net->requests, r);
        if (!r->reply_is_lost) r->pending--;
        return r->reply_is_lost;
    }
    stop_reading(c, r);
    if (fault == POINT_LATE_WRITE) delay_write(c, r, frame);
    if (fault == POINT_REQUEST_LOST && --r->pending == 0) conn_reset(c);
    return r->reply_is_lost;
}

bool requests_take(struct conn *c, struct conn_requests *r, struct slice frame)
{
    struct requests *q = c->net->requests;
    if (!r->met && connect_is_of_launcher(frame)) r->ignored = true;
    if (r->ignored) return true;
    if (r->awaits_kill || r->is_stalled) return false;
    learn_session(c, r);
    consider_commits(c, r, frame);
    late_event_end(&q->event, c);
    if (!r->met) {
        struct connect_request connect;
        struct cursor at = cursor_slice(frame);
        r->met = true;
        r->turn.active_us = clock_us();
        if (connect_request_get(&at, &connect) && connect.session_id == 0) r->opened_us = r->turn.active_us;
        record(c, r, TRACED_CONNECT, frame);
        record_ports(c, r);
        return session_fault_connect(&q->sessions, c, frame);
    }
    if (!session_fault_request(&q->sessions, c, r, frame)) return false;
    record(c, r, TRACED_REQUEST, frame);
    remember(c->net, frame);
    if (q->target.needs_success) await_success(q, r, frame);
    bool due = !q->target.needs_success && is_target(q, r, false, frame) &&
               (q->target.fault != POINT_OLD_READ || read_old(c, r));
    r->pending++;
    return !due || inject(c, r, q->target.fault, frame);
}

/* Reverses the children in a reply: a header, their number, and their names. */
static void reverse_children(uint8_t *reply, size_t len)
{
    enum { LIST = 16 };
    struct cursor c = cursor_over(reply, len);
    struct reply_header h;
    struct vector names;
    if (!reply_header_get(&c, &h) || h.err != 0) return;
    jute_get_strings(&c, &names);
    if (c.bad || names.count < 2) return;
    uint8_t *copy = xmemdup(names.raw.p, (size_t)names.raw.len), *end = reply + LIST + names.raw.len;
    struct cursor each = cursor_over(copy + 4, (size_t)names.raw.len - 4);
    for (int32_t i = 0; i < names.count; i++) {
        const uint8_t *name = each.p;
        struct slice text;
        jute_get_string(&each, &text);
        end -= each.p - name;
        memcpy(end, name, (size_t)(each.p - name));
    }
    free(copy);
}

/* Handles the reply to the chosen request: changes it, or begins the fault that follows it. */
static void take_chosen_reply(struct conn *c, struct conn_requests *r, uint8_t *reply, size_t len)
{
    struct requests *q = c->net->requests;
    r->is_chosen = false;
    if (q->target.fault == POINT_OTHER_ORDER) reverse_children(reply, len);
    if (!fault_has(q->target.fault, POINT_AFTER_REPLY)) return;
    session_fault_hit(&q->sessions, r->session);
    if (!fault_has(q->target.fault, POINT_AT_WAIT)) stop_reading(c, r);
}

/* Records one frame of the output. Returns false if it is lost or late. */
static bool look_at(struct conn *c, struct conn_requests *r, uint8_t *reply, size_t len)
{
    struct slice frame = slice_of(reply, len);
    struct cursor header = cursor_slice(frame);
    int32_t xid = cursor_i32(&header);
    if (!r->answered) { /* the answer to the first frame has no header */
        r->answered = true;
        learn_session(c, r);
        if (r->session != 0) record(c, r, TRACED_OPENED, SLICE_NULL);
        session_fault_connected(&c->net->requests->sessions, reply, len);
        return true;
    }
    if (r->may_lose_reply && xid == r->lost_xid) r->reply_is_lost = loses_success(c->net->requests, r, frame);
    if (r->reply_is_lost && xid == r->lost_xid) {
        record(c, r, TRACED_REPLY, frame);
        return false;
    }
    if ((r->awaits_kill || r->is_stalled) && r->pending == 0) return false;
    if (r->event_is_late) {
        r->event_is_late = false;
        return true;
    }
    if (xid == XID_NOTIFICATION && is_target(c->net->requests, r, true, frame)) {
        record(c, r, TRACED_LOST, frame);
        r->event_is_late = c->net->requests->target.fault == POINT_LATE_EVENT;
        if (!r->event_is_late) stop_reading(c, r);
        if (fault_has(c->net->requests->target.fault, POINT_OR_EVENT))
            session_fault_hit(&c->net->requests->sessions, r->session);
        return false;
    }
    if (xid != XID_NOTIFICATION)
        r->pending--;
    else
        r->told = zab_zxid(core_zab(c->net->config.core));
    if (r->is_chosen && xid == r->lost_xid) take_chosen_reply(c, r, reply, len);
    session_fault_replied(&c->net->requests->sessions, c, r, xid);
    /* The client has read the old data. */
    struct late_write *late = &c->net->requests->late;
    if (late->held && r->session == late->session && xid >= 0) waiter_after(late->release, 0);
    turns_sent(&c->net->requests->turns, &r->turn, r->pending == 0);
    record(c, r, TRACED_REPLY, frame);
    return true;
}

void requests_look(struct conn *c, struct conn_requests *r, struct bytes *b)
{
    struct late_event *late = &c->net->requests->event;
    size_t at = b->head + r->seen;
    if (c->state == CONN_UP && late_event_holds(late, c, b, at)) return;
    while (b->len >= at + 4) {
        uint32_t size = be32_get(b->data + at);
        if (b->len - at - 4 < size) break;
        if (!look_at(c, r, b->data + at + 4, size)) {
            if (r->event_is_late) {
                late_event_begin(late, c, b, at);
                break;
            }
            b->len = at;
            r->pending = 0; /* nothing behind it is sent */
            break;
        }
        at += 4 + size;
    }
    r->seen = at - b->head;
}

void requests_disconnect(struct conn *c)
{
    enum point_fault fault = c->net->requests->target.fault;
    if (fault_effect(fault) == LOSES_SESSION && !fault_has(fault, POINT_IS_LONG))
        conn_fail(c, REASON_CLOSED);
    else
        conn_reset(c);
}

void requests_sent(struct conn *c, struct conn_requests *r, const struct bytes *b)
{
    size_t left = bytes_waiting(b);
    r->seen = left < r->seen ? left : r->seen;
    if (!r->ending || left > 0 || r->pending > 0) return;
    if (r->write_is_late)
        waiter_after(c->net->requests->late.begin, 0);
    else
        requests_disconnect(c);
}

/* For a connection that was open before the first record: its next frame is a request. */
static void begin_in_the_middle(struct conn *c, struct conn_requests *r)
{
    struct core_client_status s;
    const struct bytes *output = core_output(c->net->config.core, c->kind, c->id);
    r->met = r->answered = true;
    r->seen = output ? bytes_waiting(output) : 0;
    if (core_client_status(c->net->config.core, c->id, &s)) r->pending = s.queued;
}

void requests_closed(const struct conn *c, const struct conn_requests *r)
{
    record(c, r, TRACED_CLOSED, SLICE_NULL);
    if (c->net->requests) session_fault_closed(&c->net->requests->sessions, r->session);
}

/* --- faults at requests --- */

static void make_requests(struct net *n)
{
    struct requests *q = n->requests;
    if (q) return;
    q = n->requests = xcalloc(1, sizeof *q);
    q->fd = -1;
    q->late.begin = waiter_timer(n->config.loop, begin_late_write, n);
    q->late.release = waiter_timer(n->config.loop, release_commits, n);
    q->stall_end = waiter_timer(n->config.loop, reset_stalled, n);
    late_event_init(&q->event, n);
    session_fault_init(&q->sessions, n);
    net_use_faults(n);
    list_each(l, &n->conns[CONN_UP]) {
        struct conn *c = list_entry(l, struct conn, of_state);
        if (c->kind == LINK_CLIENT) begin_in_the_middle(c, net_requests_of(c));
    }
}

static void close_record(struct requests *q)
{
    if (q->fd >= 0) close(q->fd);
    q->fd = -1;
}

bool requests_record(struct net *n, const char *file, int64_t most)
{
    make_requests(n);
    requests_end_iteration(n);
    close_record(n->requests);
    n->requests->room = most;
    if (*file == '\0') return true;
    n->requests->fd = open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    return n->requests->fd >= 0;
}

/* Returns a copy of a name, and lets the slice point to it. */
static char *keep(struct slice *name)
{
    char *copy = xasprintf("%.*s", SLICE_ARG(*name));
    *name = slice_str(copy);
    return copy;
}

void requests_aim(struct net *n, const struct request_target *t)
{
    make_requests(n);
    struct requests *q = n->requests;
    release_commits(n);
    bytes_clear(&q->late.frame);
    if (q->event.holds) late_event_release(&q->event); /* the next late event must not inherit these frames */
    free(q->names);
    free(q->aliases);
    free(q->path);
    free(q->met);
    q->target = *t;
    q->is_spent = false;
    q->names = keep(&q->target.names);
    q->aliases = keep(&q->target.aliases);
    q->path = keep(&q->target.path);
    size_t lines = 1;
    for (const char *p = q->names; *p; p++) lines += *p == '\n';
    q->met = xcalloc(lines, sizeof *q->met);
    session_fault_aim(&q->sessions, t->fault, t->settle_us, t->outage_us);
}

void requests_order(struct net *n, const struct turns *order)
{
    make_requests(n);
    struct requests *q = n->requests;
    turns_end(&q->turns);
    free(q->held);
    free(q->until);
    free(q->turn_aliases);
    q->turns = *order;
    q->turn_aliases = keep(&q->turns.aliases);
    q->held = keep(&q->turns.held);
    q->until = keep(&q->turns.until);
    turns_begin(n, &q->turns);
}

void requests_name_session(struct net *n, int64_t session, bool is_of_test)
{
    if (n->requests) session_fault_name(&n->requests->sessions, session, is_of_test);
}

void requests_cancel(struct net *n)
{
    if (n->requests) n->requests->target.fault = POINT_NONE;
}

void requests_end_iteration(struct net *n)
{
    struct requests *q = n->requests;
    if (!q || q->fd < 0) return;
    while (bytes_waiting(&q->unwritten) > 0) {
        ssize_t done = write(q->fd, q->unwritten.data + q->unwritten.head, bytes_waiting(&q->unwritten));
        if (done < 0 && errno == EINTR) continue;
        if (done <= 0) { /* the disk is full: the reader sees an incomplete record */
            close(q->fd);
            q->fd = -1;
            bytes_free(&q->unwritten);
            return;
        }
        bytes_consume(&q->unwritten, (size_t)done);
        q->room -= done;
    }
    if (q->room <= 0) close_record(q);
}

void requests_free(struct net *n)
{
    if (!n->requests) return;
    requests_end_iteration(n);
    close_record(n->requests);
    turns_end(&n->requests->turns);
    free(n->requests->names);
    free(n->requests->aliases);
    free(n->requests->met);
    free(n->requests->turn_aliases);
    free(n->requests->path);
    free(n->requests->held);
    free(n->requests->until);
    waiter_free(n->requests->late.begin);
    waiter_free(n->requests->late.release);
    waiter_free(n->requests->stall_end);
    late_event_free(&n->requests->event);
    session_fault_free(&n->requests->sessions);
    bytes_free(&n->requests->late.frame);
    bytes_free(&n->requests->unwritten);
    bytes_free(&n->requests->naming);
    free(n->requests);
    n->requests = NULL;
}
