/* The record of what the clients of a server send and receive, and the names of their requests. server/faults writes
 * the record, and `explore` reads it. Both use the same names, so that a fault hits the request that was named. */
#ifndef CONTROL_REQUEST_TRACE_H
#define CONTROL_REQUEST_TRACE_H

#include "wire/record.h"

enum traced {
    TRACED_CONNECT, /* the first frame of a connection */
    TRACED_REQUEST,
    TRACED_REPLY,  /* a reply or a watch event */
    TRACED_LOST,   /* the injected fault: this event, or this request or the reply to it, does not arrive */
    TRACED_LATE,   /* this request has waited for others, and continues now */
    TRACED_CLOSED, /* the connection has ended; the frame is empty */
    TRACED_PORTS,  /* follows TRACED_CONNECT; the frame is the port of the client and that of the server, as int32 */
    TRACED_OPENED, /* the connection has its session; the frame is empty */
    /* The steps of a fault that concerns sessions. They have no connection and no frame. */
    TRACED_EXPIRED, /* this session is ended */
    TRACED_SEEN,    /* a new session has seen an ephemeral znode of this session, which its client has left */
    TRACED_CUT,     /* connections are refused from now on */
    TRACED_HEALED,
    TRACED_COMMITTED /* the late write is committed now */
};

/* at_us: monotonic clock. conn: number of the connection. session: 0 before the connection has one. frame: without its
 * length; at most TRACED_MOST bytes of it. */
#define FIELDS_traced_frame(F) F(int64, at_us) F(int32, kind) F(int32, conn) F(int64, session) F(buffer, frame)
RECORD_STRUCT(traced_frame)
RECORD_PROTOTYPES(traced_frame)

enum { TRACED_MOST = 64 * 1024 };

/* --- the operations of a request --- */

/* One operation. A multi has several, and any other request with a path has one. The slices point into the request. */
struct request_part {
    int32_t op; /* see request_op() */
    struct slice path, data;
    bool is_ephemeral, is_sequential, watches;
};

/* Reads the operations of a request. Initialise it with request_parts(). */
struct request_parts {
    struct cursor body;
    int32_t type;
    bool ended;
};

struct request_parts request_parts(struct slice frame);
/* Returns false after the last operation, and if the rest of the request is malformed. */
bool request_part_next(struct request_parts *parts, struct request_part *part);

/* Returns the opcode of a request: OP_CREATE for all creates, OP_DELETE for all deletes, and OP_GET_CHILDREN for both
 * lists. Returns OP_ERROR for a ping, a renewal of watches, an authentication, and bytes that are malformed. */
int32_t request_op(struct slice frame);
/* Returns the name that reports use for a result of request_op(): "create", "list". */
const char *request_op_word(int32_t op);

/* Returns the result of request_op() with this index, from 0; OP_ERROR after the last one. */
int32_t request_op_at(size_t index);
/* Returns true if requests with this result of request_op() change data. */
bool request_op_writes(int32_t op);

/* Returns true if the request changes data. */
bool request_writes(struct slice frame);
/* Returns true if the reply needs a commit: writes, `sync`, and the end of a session. */
bool request_waits(struct slice frame);

/* Returns the path that names a request; null if it has none. For a multi, this is the path of its first operation that
 * is no check, because all writes of a leader may begin with the same check of its epoch. */
struct slice request_path(struct slice frame);
/* Returns true if the path is `top` or one of its descendants. */
bool path_is_within(struct slice path, struct slice top);
/* Returns true if a path is the selected one. A selection that ends with a slash, or with a slash and '*', stands for
 * all descendants of the znode before the slash. A slash alone is the root. */
bool path_is_selected(struct slice path, struct slice selection);
/* Does the same, but a selection without '*' stands for the znode and all its descendants. */
bool path_is_in_subtree(struct slice path, struct slice selection);
/* Returns true if one operation of a request has a path that is selected. */
bool request_has_path(struct slice frame, struct slice selection);
/* Returns true if the first frame of a connection requests a session for the launcher itself (wire/passwd.h). */
bool connect_is_of_launcher(struct slice frame);
/* Returns the error in a reply, also that of an operation in a multi; 0 if there is none, or if the reply is malformed.
 * op: the result of request_op() for its request. */
int32_t reply_error(struct slice frame, int32_t op);
/* Returns true if a reply with this error is a success. NoNode is one for `exists`. */
bool request_has_succeeded(int32_t op, int32_t error);
/* Returns true if a request creates an ephemeral znode or sets a watch, provided that it succeeds. Curator watches
 * /zookeeper/config in each session, so that subtree does not count. op: its request_op(), which is not OP_ERROR. */
bool request_makes_stateful(int32_t op, struct slice frame);
/* Returns the path of a watch event in a frame that is sent; null if it is no event. */
struct slice event_path(struct slice frame);

/* --- patterns and names --- */

/* Aliases replace parts of paths that differ in each run without looking like an id, such as a process id. They are
 * lines such as "/workers/box-*", in which '*' matches any text without a slash. The first line that matches the
 * leading components of a path replaces these. An empty slice contains no alias. */

/* Appends a path in which the parts that differ in each run are replaced: UUIDs, session ids and other long hexadecimal
 * numbers become '*', sequence numbers become '#'. Bytes that are not printable become '?'. */
void path_pattern_put(struct bytes *b, struct slice path, struct slice aliases);
/* Appends the pattern of an operation's path, with '#' behind it if the server adds a sequence number. */
void part_pattern_put(struct bytes *b, const struct request_part *part, struct slice aliases);

/* Appends the coarser pattern that `drill` uses: '*' replaces each UUID, and each word that contains a digit. A word
 * consists of letters and digits. */
void path_words_put(struct bytes *b, struct slice path);

/* Returns true if the text matches a pattern in which only '*' is special. It matches any bytes. */
bool wildcard_matches(struct slice pattern, struct slice text);
/* Removes the first line from a text, and returns it without its line feed. */
struct slice slice_take_line(struct slice *text);

/* Appends the name of a request: "set /visits", "create /locks/a-#" for a sequential znode, "close". Returns false if
 * request_op() is OP_ERROR. */
bool request_name_put(struct bytes *b, struct slice frame, struct slice aliases);
/* The same with path_words_put(): "set /offsets/part-*". This name is the kind of the request. */
bool request_kind_put(struct bytes *b, struct slice frame);
/* Appends the name of a watch event that is sent: "deleted /locks/a-#". Returns false if it is no event. */
bool event_name_put(struct bytes *b, struct slice frame, struct slice aliases);

/* An operation with the pattern of its path. */
struct request_place {
    int32_t op; /* OP_ERROR for an event */
    struct slice pattern;
};

/* Reads a name that request_name_put() has written. The pattern points into it, and is empty if it has no path. */
struct request_place request_name_parse(struct slice name);
/* Returns true if the first pattern is the parent of the second one. */
bool pattern_is_parent(struct slice parent, struct slice child);
/* Returns true if a write can change the reply to a read (exists, get or list). */
bool place_changes(struct request_place write, struct request_place read);

#endif
