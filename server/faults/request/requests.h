/* The record of what clients send and receive, and a fault at a chosen request, reply or watch event
 * (control/point_fault.h). A connection breaks by a reset, as in a broken network, so that clients with TLS or SASL see
 * the same as others. Earlier requests are answered first, and nothing behind the chosen request is read.
 *
 * A late write happens in an ensemble if the client reaches another server, and needs the weak guarantee
 * `early-renewal`. session_fault.h has the faults that concern whole sessions. */
#ifndef FAULTS_REQUESTS_H
#define FAULTS_REQUESTS_H

#include "base/bytes.h"
#include "control/point_fault.h"
#include "control/request_trace.h"
#include "faults/request/session_fault.h"
#include "net/net.h"

struct conn;

/* --- the order in which requests of different sessions arrive (turns.c) --- */

/* What a connection needs for this. */
struct conn_turn {
    bool named;         /* its next request was counted */
    bool wants;         /* its next request waits for its turn */
    bool releases;      /* the reply to its last request lets the held request continue */
    int64_t active_us;  /* time of its last request or reply */
    uint64_t last_read; /* the hash of the name of its last request; 0 if that was a write */
    int repeats;        /* how often it has repeated this read in succession */
};

struct turns {
    int64_t silent_us; /* 0: all requests arrive as they are sent */
    bool second_first; /* the session that sends first waits for another one, until the chosen request has arrived */
    /* The request that waits, and the request of another session for which it waits. Null: there is none. */
    struct slice held, until;
    int64_t held_nth, until_nth; /* the first request with this name is 1 */
    struct slice aliases;        /* see control/request_trace.h */
    /* State. */
    struct waiter *timer;
    uint32_t turn; /* number of the connection that may send; 0: none */
    uint32_t late; /* number of the connection whose request waits; 0: none */
    int64_t late_us;
    uint32_t first; /* number of the connection that has sent first, if it waits; 0: none */
    bool passed;    /* a request of another session was handled meanwhile */
    bool released;
    struct bytes naming; /* memory for names */
};

/* Starts with the fields before the state. The slices are borrowed until turns_end(). */
void turns_begin(struct net *n, struct turns *t);
void turns_end(struct turns *t);

/* How a request continues. */
enum turn { TURN_WAITS, TURN_GOES, TURN_GOES_LATE /* it is the chosen request, and others came first */ };

/* Decides about the next request of a connection, which is offered again in each loop iteration while it waits.
 * pending: number of its requests without a reply. A request waits for at most a fifth of the session timeout, because
 * pings behind it are not read. */
enum turn turns_take(struct turns *t, struct conn *c, struct conn_turn *own, struct slice frame);
/* The connection was sent a reply or an event. */
void turns_sent(struct turns *t, struct conn_turn *own, bool answered_all);

/* --- the record and the faults (requests.c) --- */

/* The requests or events at which the fault is injected, once for each name. All conditions must hold. */
struct request_target {
    enum point_fault fault;
    struct slice names;           /* lines as request_name_put() or event_name_put() writes them; empty: any */
    struct slice aliases;         /* for these names */
    struct slice path;            /* of an event or any operation, as in path_is_selected(); empty: any */
    int64_t session;              /* 0: any */
    int64_t nth;                  /* the first one for which the others hold is 1 */
    int64_t settle_us, outage_us; /* see struct session_fault */
    bool by_kind;                 /* the names are those of request_kind_put() */
    int64_t opened_after_us;      /* the session must be opened after this time of clock_us(); 0: any */

    /* For a lost request or reply. */
    bool needs_success; /* only the reply to a write that succeeds is lost. Needs one name, and `stalls` */
    bool stalls;        /* the connection carries nothing more, and the caller has a second to break it in its own way */

    /* Called when the fault is injected, which then happens only once; NULL: never. name: as above, borrowed. */
    void (*hit)(void *arg, struct slice name, int64_t session);
    void *arg;
};

/* Starts to write the record to a file, as traced_frame with the length of each in front. Ends the previous record; ""
 * starts none. The record ends when it exceeds `most` bytes. Returns false with errno if the file cannot be written. */
bool requests_record(struct net *n, const char *file, int64_t most);
/* Replaces the fault. The slices are copied. */
void requests_aim(struct net *n, const struct request_target *t);
/* Removes the fault if it has not been injected. A late write in progress continues. */
void requests_cancel(struct net *n);
/* See session_fault_name(). */
void requests_name_session(struct net *n, int64_t session, bool is_of_test);
/* Replaces the order of the requests. The slices are copied. */
void requests_order(struct net *n, const struct turns *order);
/* Writes what was recorded in a loop iteration. */
void requests_end_iteration(struct net *n);
void requests_free(struct net *n);

/* --- for network.c --- */

/* What a connection needs for this. Zero-initialised when the connection is accepted. */
struct conn_requests {
    bool ignored;     /* a session of the launcher itself, such as that of `wait`: neither recorded nor faulty */
    bool met;         /* the first frame of the client, which opens the session, was received */
    bool answered;    /* the first frame was answered */
    int64_t pending;  /* number of requests without a reply */
    int64_t session;  /* 0 before it is known */
    int64_t told;     /* the last zxid when it was sent an event */
    size_t seen;      /* number of unsent bytes that were recorded already */
    bool ending;      /* nothing more is read; the connection is reset after the earlier replies */
    int32_t lost_xid; /* the request whose reply is lost */
    bool reply_is_lost;
    bool is_chosen; /* the fault changes the reply to lost_xid, or follows it */
    bool
        awaits_kill; /* its process is about to be killed: no request is executed, and nothing follows the lost reply */
    bool is_stalled;      /* the same effect; see request_target.stalls */
    bool may_lose_reply;  /* the reply to lost_xid is lost if it has no error */
    int64_t opened_us;    /* when it has requested a new session; 0 if it has not */
    struct sighting sees; /* what the reply to sees_xid shows of a lingering session */
    int32_t sees_xid;
    bool event_is_late; /* the next frame of the output is an event that was recorded already */
    bool write_is_late; /* the write waits until the earlier requests are answered */
    struct conn_turn turn;
};

/* Returns this for a connection; NULL if it has no faults yet. (network.c) */
struct conn_requests *requests_of(const struct conn *c);

/* Returns whether a frame must wait. It is offered again. */
bool requests_defer(struct conn *c, struct conn_requests *r, struct slice frame);
/* Handles a frame from a client. Returns false if the core must not get it. */
bool requests_take(struct conn *c, struct conn_requests *r, struct slice frame);
/* Records the output of the connection and removes what is lost. b: the output, of which this function has seen the
 * first r->seen bytes. */
void requests_look(struct conn *c, struct conn_requests *r, struct bytes *b);
/* Ends the connection for the present fault. An expiry closes it as Apache ZooKeeper does, without a reset: after one,
 * some clients discard a reply that they have received. */
void requests_disconnect(struct conn *c);
/* Disconnects if the connection is ending and all earlier replies were sent. b as above, after it was sent. */
void requests_sent(struct conn *c, struct conn_requests *r, const struct bytes *b);
void requests_closed(const struct conn *c, const struct conn_requests *r);

/* --- for session_fault.c --- */

/* Records a step of the fault. */
void requests_note(struct net *n, enum traced kind, int64_t session);

/* --- for requests.c: a late event (late_event.c) --- */

struct late_event {
    struct net *net;
    bool holds;
    uint32_t conn;     /* the number of the connection whose output is held */
    struct bytes held; /* the event, and what follows it */
    struct waiter *release;
};

void late_event_init(struct late_event *l, struct net *n);
void late_event_free(struct late_event *l);
/* Holds the output of a connection from the byte `at` of the buffer on. */
void late_event_begin(struct late_event *l, const struct conn *c, struct bytes *output, size_t at);
/* Returns true if the output of this connection is held, and takes what follows the byte `at`. */
bool late_event_holds(struct late_event *l, const struct conn *c, struct bytes *output, size_t at);
/* Ends the delay if it concerns this connection: the client sends a request, whose reply must follow the event. */
void late_event_end(struct late_event *l, const struct conn *c);
/* Ends the delay, and sends the held output. */
void late_event_release(struct late_event *l);

#endif
