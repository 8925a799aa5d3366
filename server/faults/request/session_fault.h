/* The faults at one request that concern whole sessions: an expiry, a killed process, all connections, an outage.
 * requests.c chooses the request, and passes the traffic of the clients to the functions below.
 *
 * The victim is the session of that request. A session is new if it was opened after the fault. A session lingers if
 * its client has left it, but its ephemeral znodes still exist. A real session would last until its timeout. To save
 * that time, it expires as soon as a new session waits for its end: the new session watches one of the znodes or
 * repeats a request for it, or it is silent. A single look is no wait, because the client may be about to treat the
 * znode as an error.
 *
 * In production, a client detects its broken connection long before its session expires, so it can stop working under
 * a lock before the next owner begins. An injected expiry leaves no such time. Instead, the requests of the other
 * sessions wait until the victim has reconnected and is silent. */
#ifndef FAULTS_SESSION_FAULT_H
#define FAULTS_SESSION_FAULT_H

#include "control/point_fault.h"
#include "net/net.h"

struct conn;
struct conn_requests;

/* A request of a new session whose reply shows an ephemeral znode of a lingering session. */
struct sighting {
    int64_t session; /* the lingering one; 0: there is none */
    enum { SIGHTING_LISTS, SIGHTING_NAMES, SIGHTING_WATCHES } kind;
    int32_t op;
};

/* A session that had a connection when the fault began. */
struct earlier_session {
    int64_t id;
    enum { EARLIER_LIVES, EARLIER_LINGERS, EARLIER_MUST_END, EARLIER_ENDED } fate;
    uint64_t looks; /* a bit for each operation that has named one of its znodes while it lingers */
};

struct session_fault {
    struct net *net;
    enum point_fault fault;
    int64_t settle_us; /* a client that is silent for this time has completed its reaction */
    int64_t outage_us; /* a long fault lasts at least this time */
    enum {
        SESSION_FAULT_AIMED,
        SESSION_FAULT_DUE,     /* the victim has its reply, and `step` begins the fault */
        SESSION_FAULT_KILLING, /* a connection that closes belongs to the killed process */
        SESSION_FAULT_CUT,     /* connections are refused, */
        SESSION_FAULT_EXPIRED, /* and the session timeout has passed, */
        SESSION_FAULT_REAPED,  /* and empty containers are deleted */
        SESSION_FAULT_OVER,
    } phase;
    int64_t victim;
    int hits; /* how often the fault has begun */
    struct earlier_session *sessions;
    size_t n_sessions;
    int64_t named;                    /* the highest session of session_fault_name(); 0: there is none */
    int64_t began_us, others_wait_us; /* the other sessions wait until the second time */
    struct waiter *step, *expiry, *patience, *grace, *wake;
};

void session_fault_init(struct session_fault *s, struct net *n);
void session_fault_free(struct session_fault *s);
/* Replaces the fault. It begins with session_fault_hit(). */
void session_fault_aim(struct session_fault *s, enum point_fault fault, int64_t settle_us, int64_t outage_us);

/* The chosen request of this session was answered, or its process is about to be killed. */
void session_fault_hit(struct session_fault *s, int64_t victim);

/* Notes whether a session belongs to the test of a killed service. Such a session never counts as new, so its requests
 * do not end a lingering session. After the first call, the requests of each new session wait for their own call. */
void session_fault_name(struct session_fault *s, int64_t session, bool is_of_test);

/* Returns true if the fault is due once more at a request of this session; see POINT_RECURS. */
bool session_fault_recurs(const struct session_fault *s, int64_t session);

/* Handles the first frame of a connection, and a request. They return false if the core must not get the frame. */
bool session_fault_connect(struct session_fault *s, struct conn *c, struct slice frame);
bool session_fault_request(struct session_fault *s, struct conn *c, struct conn_requests *r, struct slice frame);
/* Returns whether a request must wait for the victim, or for session_fault_name(). */
bool session_fault_defers(struct session_fault *s, const struct conn *c, const struct conn_requests *r,
                          struct slice frame);
/* Handles the reply to the first frame, which it may change, and a later reply. */
void session_fault_connected(const struct session_fault *s, uint8_t *reply, size_t len);
void session_fault_replied(struct session_fault *s, const struct conn *c, struct conn_requests *r, int32_t xid);
void session_fault_closed(struct session_fault *s, int64_t session);

#endif
