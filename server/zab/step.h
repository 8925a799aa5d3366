/* The input and output of one step: the core takes events and returns updates. It has no other interface to the
 * outside. */
#ifndef ZAB_STEP_H
#define ZAB_STEP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/slice.h"
#include "control/trace_event.h"

/* --- events --- */

/* There are four kinds of connections. (kind, id) identifies one:
 *   LINK_CLIENT    a connection to the client port; id is a small number that the caller chooses and reuses
 *   LINK_ELECTION  the only election channel to a peer, whichever side opened it; id is the peer's sid
 *   LINK_LEARNER   a connection to this server's quorum port; id is a small number that the caller chooses and reuses
 *   LINK_LEADER    this server's connection to the leader's quorum port; id is the leader's sid
 * The code outside the core handles the first message of the election port, and decides which of two peers keeps the
 * channel. */
enum event_type {
    /* Before START: frame contains whole snapshot elements (snap_stream.h), zxid is the snapshot's zxid. */
    EV_LOAD_SNAPSHOT,
    EV_LOAD_RECORD, /* before START: frame is one logged transaction, in zxid order; see `committed` below */
    EV_START,       /* accepted_epoch and current_epoch as stored, or -1 if none are */
    EV_TIME,        /* the deadline of an earlier update has passed */
    EV_LINK_UP,     /* kind, id; for LINK_CLIENT, frame is the client's address as text, without the port */
    /* kind, id, reason; also sent if LINK_OPEN fails (REFUSED, TIMEOUT), but not after the core's own LINK_CLOSE.
     * frame: the first write of a client that was dropped because the client has exited (WEAK_LOST_REQUESTS), or
     * null. */
    EV_LINK_DOWN,
    /* kind, id, frame: one client frame or election message without its length, one quorum packet, or one snapshot
     * element. The bytes are valid during the step only. */
    EV_LINK_FRAME,
    EV_LINK_MORE, /* kind, id: the output of core_output() has been sent, and core_more() returns true */
    /* id: a client that the shell does not read at the moment is alive. This extends its session like a ping. */
    EV_CLIENT_ALIVE,
    EV_PERSISTED,     /* all disk ops up to and including ticket are durable */
    EV_SNAPSHOT_MORE, /* the snapshot writer requests the next chunk */
    EV_SNAPSHOT_DONE, /* the snapshot at zxid is complete and durable */
    EV_SNAPSHOT_NOW,  /* a request for a snapshot; ignored unless this server serves and is writing none */
    /* A request to expire the session `id` now; ignored unless this server leads and the session exists. With
     * REASON_SERVICE_STOPPED, the session is reported as closed. */
    EV_EXPIRE,
    /* A request for a new election; ignored unless this server leads an ensemble. If id is not 0, this server first
     * waits until the member `id` has its whole history. */
    EV_STEP_DOWN,
    /* id is 1: this server commits nothing as leader until the event is repeated with 0. For the fault of a late
     * write. */
    EV_HOLD_COMMITS,
    /* For the fault of an old read. EV_REMEMBER: this server keeps a copy of its present data. EV_READ_OLD: it answers
     * the next exists, getData or getChildren of the client `id` from that copy. */
    EV_REMEMBER,
    EV_READ_OLD,
    EV_REAP,  /* a request to delete empty containers now, as the next periodic check would */
    EV_RENEW, /* a request to restart the timeout of the session `id`, as a new leader does */
    /* This process has continued at the time `id`, in us, after a pause. Requests of clients may have been processed
     * since, before the messages of the leader that arrived in the pause. */
    EV_CONTINUED,
    EV_PREFER, /* elect the member `id` in the next seconds, if no other one has a longer history */
    /* An operator's request for these members, without ACL checks: frame is a text (wire/membership.h) that replaces
     * version zxid. */
    EV_RECONFIG,
    /* The result of a client's SASL token: id, verdict; frame is the token for the reply (null: none), and `who` is the
     * user after a successful authentication. */
    EV_SASL,
};

enum sasl_verdict { SASL_MORE, SASL_PROVEN, SASL_FAILED };

struct event {
    enum event_type type;
    int64_t now_us;  /* monotonic time */
    int64_t wall_ms; /* Unix time, for transactions */
    enum link_kind kind;
    enum reason reason;
    int64_t id;
    struct slice frame;
    int64_t zxid;
    int64_t committed; /* LOAD_RECORD: highest zxid that was known to be committed when the log was last written */
    int64_t accepted_epoch, current_epoch;
    uint64_t ticket;
    enum sasl_verdict verdict;
    bool at_observer_port; /* LINK_UP of a learner: it connected to observerMasterPort, not to the quorum port */
    struct slice who;      /* LINK_UP: the subject of the client's certificate, or empty. SASL: the user. */
};

/* --- updates --- */

/* Operations for the log, which are carried out in order. Each has a ticket, and tickets only increase. The operations
 * of one update are atomic: after a crash, either all or none of them are on disk. */
enum disk_op_type {
    DISK_APPEND, /* add record (zxid) */
    DISK_TRUNC,  /* delete all records after zxid */
    DISK_EPOCHS, /* store the accepted and the current epoch */
    DISK_BASE,   /* the snapshot at zxid replaces all records up to zxid: delete them. The log has no gap after zxid. */
    DISK_KEEP,   /* copy all stored data to a separate folder, because the leader's data will replace them */
};

struct disk_op {
    enum disk_op_type type;
    uint64_t ticket;
    int64_t zxid;
    /* APPEND: header and body, with one reference, which belongs to the code that carries out the operation. */
    struct buf *record;
    int64_t committed; /* highest zxid known to be committed; stored with the operation, without a separate fsync */
    int64_t accepted_epoch, current_epoch;
};

/* Operations for the snapshot writer, for one snapshot at a time: BEGIN, then a CHUNK for each SNAPSHOT_MORE, then
 * END. */
enum snap_op_type { SNAPOP_BEGIN, SNAPOP_CHUNK, SNAPOP_END };

struct snap_op {
    enum snap_op_type type;
    int64_t zxid;
    struct buf *chunk; /* whole elements, with one reference, as in disk_op */
};

enum link_op_type {
    /* ELECTION: open a channel to this peer. LEADER: connect to its quorum port. The result is LINK_UP or LINK_DOWN. */
    LINK_OPEN,
    LINK_CLOSE, /* send the remaining output, then close. No LINK_DOWN follows, and the id can be reused. */
};

struct link_op {
    enum link_op_type type;
    enum link_kind kind;
    int64_t id;
};

/* A client's SASL token. The reply is EV_SASL. Until then, core_accepts_input() is false for this client. */
struct sasl_op {
    int64_t id;
    struct buf *token; /* with one reference, as in disk_op */
};

/* A configuration for the files that store it, and for the code that connects to the members. */
struct members_op {
    bool hold;        /* true: the configuration is active. false: it is proposed, until the next operation */
    struct buf *text; /* in the format of wire/membership.h, with one reference, as in disk_op */
};

struct link_ref {
    enum link_kind kind;
    int64_t id;
};

/* The operations that a step requests. They are carried out in the order below: persist, then send. No part of an
 * update waits for the disk operations of the same update. If a message depends on them, such as an ACK or a vote for
 * an epoch, the core keeps it until PERSISTED and sends it then. */
struct update {
    struct disk_op *disk;       /* 1. for the log thread */
    struct snap_op *snap;       /* 1. for the snapshot writer */
    struct members_op *members; /* 1. for the configuration files, which must be durable before any output is sent */
    struct link_ref *outputs;   /* 2. links for which core_output() has bytes to send, without duplicates */
    struct link_op *links;      /* 3. connections to open and close; the output of a closed link is sent first */
    struct sasl_op *sasl;       /* 3. tokens to verify */
    int64_t deadline_us;        /* 4. time of the next EV_TIME, INT64_MAX for never. The last step sets it. */
    struct trace_event *events; /* 5. events for the event log */
    /* If not 0 (control/exit_code.h), the server must exit after this update; the last fact contains the reason. */
    int exit_code;
    size_t n_disk, n_snap, n_members, n_outputs, n_links, n_sasl, n_events;
    size_t cap_disk, cap_snap, cap_members, cap_outputs, cap_links, cap_sasl, cap_events;
    /* Number of calls of update_clear(). With it, the core avoids duplicate outputs, and keeps closed links until the
     * update is carried out. */
    uint64_t number;
};

/* A zero-initialised update is valid and empty. update_clear() removes all operations but does not release their buf
 * references, which belong to the code that carried them out. update_free() frees the arrays. */
void update_clear(struct update *u);
void update_free(struct update *u);

/* --- for the core: adding to an update --- */

void update_disk(struct update *u, struct disk_op op);
void update_snap(struct update *u, struct snap_op op);
void update_members(struct update *u, bool hold, struct buf *text); /* takes an additional reference to text */
void update_output(struct update *u, enum link_kind kind, int64_t id);
void update_link(struct update *u, enum link_op_type type, enum link_kind kind, int64_t id);
void update_sasl(struct update *u, struct sasl_op op);
void update_event(struct update *u, struct trace_event f);

/* The output of a connection: a buffer of unsent bytes, and a mark so that an update lists each link only once. */
struct outlink {
    enum link_kind kind;
    int64_t id;
    struct bytes out;
    uint64_t marked; /* 1 + the number of the update that already lists this link */
};

/* Returns the buffer to which the caller appends its output, and adds the link to the update. */
struct bytes *outlink_bytes(struct outlink *l, struct update *u);

#endif
