/* The control channel to the supervisor. */
#include "faults/control.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/event_fields.h"
#include "net/net.h"
#include "os/clock.h"

enum { OUT_MAX = 256 * 1024, LINE_MAX_LEN = 65536 /* enough for all chosen clients */, READ_STEP = 4096 };

struct control_channel {
    int fd;
    int64_t sid;
    struct control_user user;
    struct waiter *readable, *writable;
    struct bytes in, out;
    int64_t dropped;
    bool is_held;
    struct json_writer line; /* the line that is being written */
};

static void writable(void *arg)
{
    struct control_channel *c = arg;
    waiter_off(c->writable);
    control_flush(c);
}

static void readable(void *arg)
{
    struct control_channel *c = arg;
    ssize_t n = read(c->fd, bytes_room(&c->in, READ_STEP), READ_STEP);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (n <= 0) {
        c->user.gone(c->user.arg);
        return;
    }
    bytes_grew(&c->in, (size_t)n);
    const uint8_t *end;
    while (bytes_waiting(&c->in) > 0 && (end = memchr(c->in.data + c->in.head, '\n', bytes_waiting(&c->in)))) {
        size_t len = (size_t)(end - (c->in.data + c->in.head));
        c->user.take(c->user.arg, slice_of(c->in.data + c->in.head, len));
        bytes_consume(&c->in, len + 1);
    }
    if (bytes_waiting(&c->in) > LINE_MAX_LEN) bytes_clear(&c->in);
}

struct control_channel *control_new(struct loop *l, int fd, int64_t sid, const struct control_user *user)
{
    struct control_channel *c = xcalloc(1, sizeof *c);
    c->fd = fd;
    c->sid = sid;
    c->user = *user;
    fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    c->readable = waiter_read(l, fd, readable, c);
    c->writable = waiter_write(l, fd, writable, c);
    waiter_on(c->readable);
    return c;
}

void control_free(struct control_channel *c)
{
    if (!c) return;
    waiter_free(c->readable);
    waiter_free(c->writable);
    close(c->fd);
    bytes_free(&c->in);
    bytes_free(&c->out);
    free(c);
}

/* Returns true if there is space for a line; otherwise counts it as dropped. */
static bool room(struct control_channel *c)
{
    if (bytes_waiting(&c->out) > OUT_MAX) {
        c->dropped++;
        return false;
    }
    if (c->dropped > 0) {
        int64_t lines = c->dropped;
        c->dropped = 0;
        struct json_writer *line = control_begin(c, TRACE_DROPPED);
        FIELD_PUT(line, TRACE_DROPPED, lines, lines);
        control_end(line);
    }
    return true;
}

bool control_is_busy(const struct control_channel *c)
{
    return !c || bytes_waiting(&c->out) > OUT_MAX / 4;
}

void control_event(struct control_channel *c, const struct trace_event *f, struct slice writes)
{
    if (c && room(c)) trace_json(&c->out, c->sid, f, writes);
}

struct json_writer *control_begin(struct control_channel *c, enum trace_kind kind)
{
    if (!c || !room(c)) return NULL;
    c->line = (struct json_writer){.to = &c->out, .compact = true};
    trace_json_begin(&c->line, clock_us(), c->sid, trace_name(kind));
    return &c->line;
}

void control_end(struct json_writer *line)
{
    json_put_end(line);
    if (line) bytes_u8(line->to, '\n');
}

void control_flush(struct control_channel *c)
{
    if (!c || waiter_is_on(c->writable)) return;
    while (bytes_waiting(&c->out) > 0) {
        ssize_t n = write(c->fd, c->out.data + c->out.head, bytes_waiting(&c->out));
        if (n > 0) {
            bytes_consume(&c->out, (size_t)n);
        } else if (n < 0 && errno == EAGAIN) {
            waiter_on(c->writable);
            return;
        } else if (n < 0 && errno != EINTR) {
            bytes_clear(&c->out); /* the supervisor has ended; readable() detects this, too */
        }
    }
}

void control_drain(struct control_channel *c)
{
    enum { PATIENCE_MS = 1000 };
    if (!c) return;
    struct pollfd p = {.fd = c->fd, .events = POLLOUT};
    for (size_t before = 0; bytes_waiting(&c->out) > 0 && bytes_waiting(&c->out) != before;) {
        before = bytes_waiting(&c->out);
        if (poll(&p, 1, PATIENCE_MS) <= 0) return;
        waiter_off(c->writable);
        control_flush(c);
    }
}

void control_poll(struct control_channel *c)
{
    struct pollfd p = {.events = POLLIN};
    if (!c) return;
    p.fd = c->fd;
    while (poll(&p, 1, 0) > 0 && (p.revents & POLLIN) != 0) readable(c);
}

void control_hold(struct control_channel *c, bool on)
{
    c->is_held = on;
}

void control_await_release(struct control_channel *c)
{
    /* The supervisor waits for votes, which never come if the other servers cannot authenticate, for example. */
    enum { PATIENCE_MS = 3000 };
    const int64_t until_ms = clock_us() / 1000 + PATIENCE_MS;
    control_poll(c);
    for (int64_t left_ms; c && c->is_held && (left_ms = until_ms - clock_us() / 1000) > 0;) {
        control_flush(c);
        if (poll(&(struct pollfd){.fd = c->fd, .events = POLLIN}, 1, (int)left_ms) > 0) readable(c);
    }
    if (c) c->is_held = false;
}

/* --- JSON --- */

static const char *skip_blanks(const char *p, const char *end)
{
    while (p < end && (*p == ' ' || *p == '\t' || *p == '\r')) p++;
    return p;
}

/* Returns the end of the string at p, or NULL if there is none. */
static const char *skip_text(const char *p, const char *end)
{
    if (p == end || *p != '"') return NULL;
    for (p++; p < end && *p != '"'; p++)
        if (*p == '\\') p++;
    return p < end ? p + 1 : NULL;
}

/* Returns the end of the value at p, or NULL if there is none. Objects and arrays are matched by their brackets. */
static const char *skip_value(const char *p, const char *end)
{
    int depth = 0;
    do {
        if (!p || p == end) return NULL;
        if (*p == '"') {
            p = skip_text(p, end);
            continue;
        }
        if (*p == '{' || *p == '[') depth++;
        if (*p == '}' || *p == ']') depth--;
        if (depth < 0) return NULL;
        p++;
        if (depth == 0 && p[-1] != '}' && p[-1] != ']')
            while (p < end && !strchr(",}] \t\r", *p)) p++;
    } while (depth > 0);
    return p;
}

struct slice control_field(struct slice line, const char *key)
{
    const char *p = (const char *)line.p, *end = p + line.len;
    size_t key_len = strlen(key);
    p = skip_blanks(p, end);
    if (p == end || *p++ != '{') return SLICE_NULL;
    while (p) {
        const char *name = p = skip_blanks(p, end);
        p = skip_text(p, end);
        if (!p) break;
        bool found = (size_t)(p - name) == key_len + 2 && memcmp(name + 1, key, key_len) == 0;
        p = skip_blanks(p, end);
        if (p == end || *p++ != ':') break;
        const char *value = p = skip_blanks(p, end);
        p = skip_value(p, end);
        if (!p) break;
        if (found) return slice_of(value, (size_t)(p - value));
        p = skip_blanks(p, end);
        if (p == end || *p++ != ',') break;
    }
    return SLICE_NULL;
}

struct slice control_element(struct slice array, size_t index)
{
    if (array.len < 2 || array.p[0] != '[') return SLICE_NULL;
    const char *p = (const char *)array.p + 1, *end = (const char *)array.p + array.len;
    for (size_t i = 0;; i++) {
        const char *value = skip_blanks(p, end);
        if (!(p = skip_value(value, end))) return SLICE_NULL;
        if (i == index) return slice_of(value, (size_t)(p - value));
        p = skip_blanks(p, end);
        if (p == end || *p++ != ',') return SLICE_NULL;
    }
}
