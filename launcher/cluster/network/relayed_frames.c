/* Divides both directions of a connection into frames, and examines those that can change the findings. */
#include "launcher/cluster/network/relayed_frames.h"

#include "control/request_trace.h"
#include "wire/client_records.h"
#include "wire/passwd.h"
#include "wire/proto.h"

enum {
    LENGTH_BYTES = 4,
    HEADER_BYTES = 8,  /* of a request */
    CONNECT_MOST = 255 /* the length of a connect request or response. That of a four-letter word or TLS exceeds it */
};

/* --- frames --- */

/* Removes bytes from *rest until a frame is complete. Then returns true, and *frame has at most its first `most` bytes
 * until the next call. If `most` grows within a frame, *frame can be shorter. */
static bool read_frame(struct frame_reader *r, struct slice *rest, size_t most, struct slice *frame)
{
    for (; r->n_read < LENGTH_BYTES; r->n_read++) {
        if (rest->len == 0) return false;
        r->length = (r->length << 8) | *rest->p;
        *rest = slice_of(rest->p + 1, (size_t)rest->len - 1);
    }

    size_t offset = r->n_read - LENGTH_BYTES, missing = r->length - offset;
    size_t n = missing < (size_t)rest->len ? missing : (size_t)rest->len;
    const uint8_t *part = rest->p;
    *rest = slice_of(part + n, (size_t)rest->len - n);
    r->n_read += n;

    /* Most frames arrive in one piece, and need no copy. */
    if (offset == 0 && n == missing) {
        *frame = slice_of(part, n < most ? n : most);
    } else {
        if (offset == 0) bytes_clear(&r->kept);
        if (offset == r->kept.len && offset < most) bytes_put(&r->kept, part, n < most - offset ? n : most - offset);
        if (n < missing) return false;
        *frame = bytes_slice(&r->kept);
    }
    r->n_read = r->length = 0;
    return true;
}

/* Reads the first frame of a direction. Sets `is_foreign` if its length is impossible. */
static bool read_first_frame(struct relayed_frames *f, struct frame_reader *r, struct slice *rest, struct slice *frame)
{
    bool is_complete = read_frame(r, rest, CONNECT_MOST + 1, frame);
    f->is_foreign = is_complete ? frame->len > CONNECT_MOST : r->length > CONNECT_MOST;
    return is_complete && !f->is_foreign;
}

/* --- the client --- */

static void take_connect_request(struct relayed_frames *f, struct slice frame)
{
    struct connect_request connect;
    struct cursor c = cursor_slice(frame);
    f->is_foreign = !connect_request_get(&c, &connect);
    if (f->is_foreign) return;

    uint8_t passwd[PASSWD_LEN];
    session_passwd(connect.session_id, passwd);
    f->seen |= SEEN_CONNECT;
    f->session = connect.session_id;
    f->timeout_ms = connect.timeout;
    f->is_reconnect = connect.session_id != 0;
    f->is_of_launcher = connect_is_of_launcher(frame);
    f->has_wrong_password = f->is_reconnect && !slice_equal(connect.passwd, slice_of(passwd, sizeof passwd));
}

static void take_request(struct relayed_frames *f, struct slice frame)
{
    if (frame.len < HEADER_BYTES) return;
    if ((int32_t)be32_get(frame.p + 4) == OP_CLOSE_SESSION) {
        f->seen |= SEEN_CLOSE;
        return;
    }
    if (f->seen & SEEN_STATE) return;

    int32_t op = request_op(frame);
    if (op == OP_ERROR) return;
    f->seen |= SEEN_REQUEST;

    bool has_room = bytes_waiting(&f->unanswered) < (size_t)STATEFUL_REQUESTS_MOST * HEADER_BYTES;
    if (!has_room || !request_makes_stateful(op, frame)) return;
    bytes_put(&f->unanswered, frame.p, 4);
    bytes_i32(&f->unanswered, op);
}

void relayed_frames_take_requests(struct relayed_frames *f, struct slice bytes)
{
    struct slice frame;
    if (!f->is_foreign && !(f->seen & SEEN_CONNECT) && read_first_frame(f, &f->requests, &bytes, &frame))
        take_connect_request(f, frame);
    if (f->is_foreign || !(f->seen & SEEN_CONNECT)) return;

    size_t most = f->seen & SEEN_STATE ? HEADER_BYTES : FRAME_EXAMINED_MOST;
    while (read_frame(&f->requests, &bytes, most, &frame)) take_request(f, frame);
}

/* --- the server --- */

static void take_connect_response(struct relayed_frames *f, struct slice frame)
{
    struct connect_response response;
    struct cursor c = cursor_slice(frame);
    f->is_foreign = !connect_response_get(&c, &response);
    if (f->is_foreign) return;

    if (response.timeout <= 0 || response.session_id == 0) {
        f->seen |= SEEN_REFUSAL;
        return;
    }
    f->seen |= SEEN_ACCEPTANCE;
    f->session = response.session_id;
    f->timeout_ms = response.timeout;
}

/* The replies have the order of the requests. Watch events and the replies to other requests lie in between. */
static void take_reply(struct relayed_frames *f, struct slice frame)
{
    enum { REPLY_HEADER_BYTES = 16 };
    const struct slice first = bytes_slice(&f->unanswered);
    if (!first.p || first.len == 0 || !frame.p || frame.len < REPLY_HEADER_BYTES) return;
    if (be32_get(frame.p) != be32_get(first.p)) return;

    int32_t op = (int32_t)be32_get(first.p + 4);
    if (request_has_succeeded(op, reply_error(frame, op))) f->seen |= SEEN_STATE;
    bytes_consume(&f->unanswered, HEADER_BYTES);
}

void relayed_frames_take_replies(struct relayed_frames *f, struct slice bytes)
{
    struct slice frame;
    if (!(f->seen & SEEN_CONNECT) && bytes.len > 0) f->is_foreign = true;
    bool is_answered = f->seen & (SEEN_ACCEPTANCE | SEEN_REFUSAL);
    if (!f->is_foreign && !is_answered && read_first_frame(f, &f->replies, &bytes, &frame))
        take_connect_response(f, frame);
    if (f->is_foreign || !(f->seen & SEEN_ACCEPTANCE) || (f->seen & SEEN_STATE)) return;

    while (read_frame(&f->replies, &bytes, bytes_waiting(&f->unanswered) > 0 ? FRAME_EXAMINED_MOST : 0, &frame))
        take_reply(f, frame);
}

void relayed_frames_free(struct relayed_frames *f)
{
    bytes_free(&f->requests.kept);
    bytes_free(&f->replies.kept);
    bytes_free(&f->unanswered);
}
