/* Reads the frames between a client and Apache ZooKeeper, and finds what they show about the session. Pure.
 *
 * The parser only reads, so the relay forwards all bytes unchanged. After bytes that are not of the client protocol,
 * such as a four-letter word or TLS, it ignores the rest of the connection. */
#ifndef LAUNCHER_RELAYED_FRAMES_H
#define LAUNCHER_RELAYED_FRAMES_H

#include "base/bytes.h"

enum {
    /* Only this many bytes of a frame are examined. The default of jute.maxbuffer is a quarter of it. */
    FRAME_EXAMINED_MOST = 4 << 20,
    /* Further requests for an ephemeral znode or a watch are not examined while so many have no reply. */
    STATEFUL_REQUESTS_MOST = 1024
};

/* The bits of `seen`. A bit is never cleared. */
enum frame_finding {
    SEEN_CONNECT = 1,
    SEEN_ACCEPTANCE = 2, /* the server has opened or resumed the session */
    SEEN_REFUSAL = 4,    /* the server has answered that the requested session does not exist */
    SEEN_REQUEST = 8,    /* one that request_op() names, other than a close */
    SEEN_STATE = 16,     /* see USAGE_STATEFUL */
    SEEN_CLOSE = 32      /* the request, whether or not it gets a reply */
};

/* One direction. */
struct frame_reader {
    uint32_t length;   /* of the present frame */
    size_t n_read;     /* of that frame, including the four bytes of its length */
    struct bytes kept; /* its first bytes, if it has arrived in parts */
};

/* Zero-initialised is a new connection. */
struct relayed_frames {
    unsigned seen;

    /* From the connect request. An acceptance replaces the first two. */
    int64_t session;
    int32_t timeout_ms;
    bool is_reconnect, is_of_launcher, has_wrong_password;

    /* Private. */
    bool is_foreign;
    struct frame_reader requests, replies;
    struct bytes unanswered; /* xid and result of request_op() for each request that can cause SEEN_STATE */
};

/* Take the next bytes of the client, or of the server. The result does not depend on how the bytes are divided. */
void relayed_frames_take_requests(struct relayed_frames *f, struct slice bytes);
void relayed_frames_take_replies(struct relayed_frames *f, struct slice bytes);
void relayed_frames_free(struct relayed_frames *f);

#endif
