/* Limits the input of an HTTP connection that evhttp has not parsed yet.
 *
 * evhttp limits the headers and the body. It does not limit the line with the size of a chunk, or the input that
 * arrives while it sends an answer. It also searches an incomplete line again after each read, which takes quadratic
 * time.
 *
 * One fixed limit would reject the snapshot of `restore`, because evhttp leaves a *block* in the input until it is
 * complete: a body with a Content-Length, or the data of a chunk. So this file follows the framing of the requests, and
 * adds the size of a block to the limit while evhttp waits for that block. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <event2/buffer.h>
#include <event2/bufferevent.h>

#include "base/xalloc.h"
#include "net/http.h"

enum {
    UNPARSED_MAX = 160 * 1024, /* two requests with the largest headers and the largest default body */
    LINE_KEPT = 64,            /* enough for a line with a size */
    PEEKED_MAX = 4096,
};

/* The kind of the next line. After a framing that evhttp may read differently, no further block raises the limit. */
enum http_line { AT_REQUEST, AT_HEADER, AT_CHUNK_SIZE, AT_TRAILER, AT_UNKNOWN };
enum http_body { BODY_NONE, BODY_SIZED, BODY_CHUNKED };

struct framing {
    enum http_line at;
    enum http_body body;
    bool is_post;
    char line[LINE_KEPT + 1]; /* the beginning of the incomplete line */
    size_t line_len;
    size_t block, block_left; /* the size of the last block, and its bytes that have not arrived */
    size_t awaited;           /* the size of the block for which evhttp waits, or 0 */
};

/* The index is the descriptor, because libevent 2.1 does not report the end of a connection without a request. */
static struct framing *framings;
static size_t n_framings;

/* --- the framing --- */

/* Reads the size of a block. Returns false unless the rest of the line is a plain number. */
static bool take_size(struct framing *f, const char *text, int base)
{
    size_t digits = strspn(text, base == 16 ? "0123456789abcdefABCDEF" : "0123456789");
    bool is_plain = digits > 0 && text[digits + strspn(text + digits, " ")] == '\0' && f->line_len < LINE_KEPT;
    unsigned long long size = strtoull(text, NULL, base);
    if (!is_plain || size > INT32_MAX) return false;
    f->block = (size_t)size;
    return true;
}

/* Returns the value if the line begins with this name and colon, else NULL. */
static const char *header_value(const char *line, const char *name)
{
    size_t len = strlen(name);
    return strncasecmp(line, name, len) == 0 ? line + len + strspn(line + len, " ") : NULL;
}

/* Returns false for a header that makes the framing ambiguous. */
static bool take_header(struct framing *f)
{
    const char *length = header_value(f->line, "Content-Length:");
    const char *encoding = header_value(f->line, "Transfer-Encoding:");
    bool is_continuation = *f->line == ' ' || *f->line == '\t';
    if (!length && !encoding) return !is_continuation;
    if (f->body != BODY_NONE) return false;

    /* The version of libevent decides which other methods have a body. */
    f->body = length ? BODY_SIZED : BODY_CHUNKED;
    if (length) return take_size(f, length, 10) && (f->is_post || f->block == 0);
    return f->is_post && strcasecmp(encoding, "chunked") == 0 && f->line_len < LINE_KEPT;
}

/* Processes a complete line. Returns the kind of the next one. */
static enum http_line take_line(struct framing *f)
{
    bool is_empty = *f->line == '\0';
    switch (f->at) {
    case AT_REQUEST:
        f->is_post = strncmp(f->line, "POST ", strlen("POST ")) == 0;
        f->body = BODY_NONE;
        return is_empty ? AT_UNKNOWN : AT_HEADER;
    case AT_HEADER:
        if (!is_empty) return take_header(f) ? AT_HEADER : AT_UNKNOWN;
        if (f->body == BODY_SIZED) f->block_left = f->block;
        return f->body == BODY_CHUNKED ? AT_CHUNK_SIZE : AT_REQUEST;
    case AT_CHUNK_SIZE:
        if (is_empty) return AT_CHUNK_SIZE; /* the end of the previous chunk */
        if (!take_size(f, f->line, 16)) return AT_UNKNOWN;
        f->block_left = f->block;
        return f->block > 0 ? AT_CHUNK_SIZE : AT_TRAILER;
    case AT_TRAILER: return is_empty ? AT_REQUEST : AT_TRAILER;
    case AT_UNKNOWN: break;
    }
    return AT_UNKNOWN;
}

static void take_byte(struct framing *f, char byte)
{
    if (f->block_left > 0) {
        f->block_left--;
    } else if (byte == '\n') {
        bool has_return = f->line_len > 0 && f->line[f->line_len - 1] == '\r';
        f->line[f->line_len - has_return] = '\0';
        f->at = take_line(f);
        f->line_len = 0;
    } else if (f->line_len < LINE_KEPT) {
        f->line[f->line_len++] = byte;
    }
}

/* Processes the last n bytes of the input. */
static void take_input(struct framing *f, struct evbuffer *input, size_t n)
{
    /* The rest of a block is skipped, because a position in a long buffer is expensive to find. */
    size_t skipped = n < f->block_left ? n : f->block_left;
    f->block_left -= skipped;
    n -= skipped;

    while (n > 0 && f->at != AT_UNKNOWN) {
        char piece[PEEKED_MAX];
        struct evbuffer_ptr from;
        evbuffer_ptr_set(input, &from, evbuffer_get_length(input) - n, EVBUFFER_PTR_SET);
        ev_ssize_t len = evbuffer_copyout_from(input, &from, piece, n < sizeof piece ? n : sizeof piece);
        if (len <= 0) f->at = AT_UNKNOWN;
        for (ev_ssize_t i = 0; i < len; i++, n--) take_byte(f, piece[i]);
    }
}

/* --- the limit --- */

/* Returns NULL if the connection is closed. */
static struct framing *framing_of(struct bufferevent *connection)
{
    int fd = bufferevent_getfd(connection);
    if (fd < 0) return NULL;
    if ((size_t)fd >= n_framings) {
        n_framings = 2 * (size_t)fd + 1;
        framings = xrealloc(framings, n_framings * sizeof *framings);
    }
    return &framings[fd];
}

static void input_changed(struct evbuffer *input, const struct evbuffer_cb_info *info, void *connection)
{
    struct framing *f = framing_of(connection);
    size_t unparsed = evbuffer_get_length(input);
    if (!f) return;
    take_input(f, input, info->n_added);

    /* If evhttp has parsed all bytes before a block, it has compared the block's size with its own limit. */
    bool is_at_block = f->block_left > 0 && unparsed <= f->block - f->block_left;
    if (info->n_deleted > 0) f->awaited = is_at_block ? f->block : 0;

    if (info->n_added > 0 && unparsed > UNPARSED_MAX + f->awaited)
        bufferevent_trigger_event(connection, BEV_EVENT_READING | BEV_EVENT_EOF, BEV_TRIG_DEFER_CALLBACKS);
}

/* evhttp sets the descriptor after it has created the connection, so the framing begins with the first input. */
static void input_began(struct evbuffer *input, const struct evbuffer_cb_info *info, void *connection)
{
    struct framing *f = framing_of(connection);
    if (!f) return;
    *f = (struct framing){.at = AT_REQUEST};
    evbuffer_remove_cb(input, input_began, connection);
    evbuffer_add_cb(input, input_changed, connection);
    input_changed(input, info, connection);
}

void http_limit_input(struct bufferevent *connection)
{
    evbuffer_add_cb(bufferevent_get_input(connection), input_began, connection);
}
