/* Shared by the files of the client: the connection, the request queues and the watch table. */
#ifndef CLIENT_ZK_INNER_H
#define CLIENT_ZK_INNER_H

#include "base/bytes.h"
#include "base/list.h"
#include "base/map.h"
#include "base/rnd.h"
#include "client/hosts.h"
#include "client/zk.h"
#include "os/names/names.h"
#include "secure/sasl.h"
#include "secure/tls.h"
#include "wire/passwd.h"

/* Transitions: NONE -> LOOKING -> OPENING -> SECURING -> GREETING -> PROVING -> READY. LOOKING is skipped for literal
 * addresses, SECURING without TLS, PROVING without SASL. A four-letter word leads from SECURING to ASKING. conn_drop()
 * leads from each state to NONE. */
enum zk_conn_state {
    CONN_NONE,     /* no socket; the next attempt is due at retry_at */
    CONN_LOOKING,  /* resolving a name */
    CONN_OPENING,  /* connect() is in progress */
    CONN_SECURING, /* the TLS handshake */
    CONN_ASKING,   /* the four-letter word is queued or sent; the answer ends with the connection */
    CONN_GREETING, /* the connect request is queued or sent */
    CONN_PROVING,  /* SASL authentication; requests wait */
    CONN_READY,
};

struct target {
    struct address at;
    size_t host; /* index in hosts.list */
};

/* In the order of the vectors of setWatches2. */
enum watch_kind { WATCH_DATA, WATCH_EXIST, WATCH_CHILD, WATCH_PERSISTENT, WATCH_RECURSIVE, WATCH_KINDS };

struct zk_watch {
    struct zk_watch *next; /* the next watch with the same hash */
    enum watch_kind kind;
    struct zk_watcher to;
    char path[]; /* without the chroot */
};

struct zk_request {
    struct list link; /* on zk.waiting or zk.sent */
    int32_t xid;
    int32_t op;
    zk_reply_fn *done;
    void *arg;
    struct bytes frame; /* with its length word; empty after it was copied to the output buffer */
    char *path;         /* the path of the watch, or of the watches to remove; NULL if there is none */
    enum watch_kind watch_kind;
    struct zk_watcher watch; /* fn is NULL if no watch is requested */
    int32_t remove_type;     /* only for removeWatches */
    bool remove_local;
};

/* A credential from zk_auth(), which is sent to each server. */
struct credential {
    struct credential *next;
    char *scheme;
    struct bytes auth;
    zk_reply_fn *done; /* NULL after it was called */
    void *arg;
    bool sent; /* sent on this connection, and not answered */
};

/* The search for a server that accepts writes, while the connected one is read-only. */
struct seek {
    struct zk *probe;     /* sends `isro` to the server at `address`, or NULL */
    bool found;           /* that server accepts writes */
    size_t from, address; /* indices in zk.addresses: the connected server, the server probed last */
    int64_t at;           /* time of the next probe, ms of the monotonic clock; INT64_MAX: never */
    int wait;
};

struct zk {
    enum zk_state state;
    zk_state_fn *on_state;
    void *on_state_arg;
    struct hosts hosts;
    struct hosts down; /* config.down; empty after the first round */
    int32_t wanted_timeout, timeout;
    bool read_only, patient, own;
    bool once;           /* config.host: the client ends with its connection */
    bool taken_over;     /* config.session */
    const char *word;    /* config.word */
    struct bytes answer; /* to the word, with a final NUL */
    bool seen_writable;  /* a quorum created the session; a session of a read-only server is valid only there */

    int fd;
    enum zk_conn_state conn;
    struct tls_context *tls_context;
    struct tls *tls; /* NULL without TLS */
    struct sasl *sasl;
    struct sasl_exchange *exchange; /* only in PROVING */
    char *refusal;                  /* why it failed, until auth_end() */
    int32_t proving_xid;
    bool proving_read_only;
    struct seek seek;
    struct bytes in, out;
    int64_t retry_at, attempt_until, last_sent, last_heard, lost_at; /* ms of the monotonic clock */
    int64_t attempt_began;
    struct lookup *lookup;                                           /* only in LOOKING */
    size_t looking;                                                  /* index of the host that is being resolved */
    struct target *addresses;                  /* the addresses of all hosts, complete after LOOKING */
    size_t address_count, address_next, tried; /* tried: the number of attempts in this round */
    size_t refused;                            /* the number of refused connections in this round */
    int backoff;
    struct rnd rnd;
    char *server, *problem; /* NULL if there is none */
    size_t reason;          /* the index in problem after the server */
    enum zk_problem_kind problem_kind;
    bool unserved; /* the problem is that unserved_at accepted a connection without TLS, but granted no session */
    struct address unserved_at;

    zk_event_fn *on_event; /* see zk_observe_events(); may be NULL */
    void *event_arg;
    int64_t event_zxid; /* the zxid of the notification that is being delivered, or 0 */
    int64_t session_id, last_zxid;
    uint8_t passwd[PASSWD_LEN];
    int32_t last_xid;
    struct list waiting, sent;
    struct credential *credentials; /* in order of zk_auth() */
    struct map watches;             /* hash of the path -> list of struct zk_watch */
};

/* zk.c */
bool state_final(enum zk_state state);
void zk_move(struct zk *zk, enum zk_state state);
/* Ends all requests of a list with err. */
void requests_fail(struct zk *zk, struct list *list, int32_t err);
void request_answer(struct zk *zk, struct zk_request *r, const struct zk_reply *reply);

/* zk_conn.c */
/* Closes the connection, fails the requests in flight, and schedules the next attempt. why is a printf format. */
void conn_drop(struct zk *zk, enum zk_problem_kind kind, const char *why, ...) __attribute__((format(printf, 3, 4)));
void conn_iterate(struct zk *zk, short revents);
/* Returns the descriptor and events for poll(). */
struct pollfd conn_pollfd(const struct zk *zk);
/* Returns the next deadline in ms of the monotonic clock, or INT64_MAX. */
int64_t conn_deadline(const struct zk *zk);
void zk_conn_close(struct zk *zk);
/* Returns a non-blocking TCP socket, or -1 with errno. */
int conn_socket(int family);
/* Replaces the reason in zk->problem, which must exist. */
void conn_restate_problem(struct zk *zk, const char *what);

/* zk_seek.c: the return from a read-only server */
void seek_begin(struct zk *zk);
void seek_end(struct zk *zk);
/* p: the result of poll() for the probe, or NULL. */
void seek_iterate(struct zk *zk, const struct pollfd *p);

/* zk_prove.c: SASL authentication, before any request */
/* Starts the authentication by sending the first token. Returns NULL, or the reason why the connection must be closed.
 * It lasts until auth_end(). */
const char *auth_begin(struct zk *zk);
/* Handles a frame during the authentication. Returns NULL, or the reason why the connection must be closed. *done is
 * set when the user is authenticated. *kind changes only for a frame that is no part of the authentication. */
const char *auth_receive(struct zk *zk, struct slice frame, bool *done, enum zk_problem_kind *kind);
void auth_end(struct zk *zk);

/* zk_frame.c: the content of frames */
size_t frame_begin(struct bytes *b, int32_t xid, int32_t op);
void zk_frame_end(struct bytes *b, size_t begin);
/* Write the connect request and read its response. greeting_take() returns false if the response is malformed. */
void greeting_put(struct zk *zk);
bool greeting_take(struct zk *zk, struct slice frame, bool *read_only_server);
void credential_put(struct zk *zk, struct credential *c);
/* Handles a frame after the connect response. Returns NULL, or the reason why the connection must be closed, with its
 * kind in *kind. */
const char *frame_take(struct zk *zk, struct slice frame, enum zk_problem_kind *kind);

/* zk_reply.c */
/* Decodes reply->body according to reply->op, and removes the chroot from the path. Returns false if it is
 * malformed. */
bool reply_decode(struct zk_reply *reply, const char *chroot);
void path_strip(struct slice *path, const char *chroot);

/* zk_watch.c */
void zk_watch_add(struct zk *zk, enum watch_kind kind, const char *path, struct zk_watcher to);
/* Removes the watches that a removeWatches request of this type removes, and calls their watchers. Returns false if
 * there was none. */
bool watch_release(struct zk *zk, const char *path, int32_t type);
void watch_fire(struct zk *zk, int32_t type, const char *path);
/* Appends the setWatches requests for a new connection. */
void watch_put_all(struct zk *zk, struct bytes *out);
void watch_free_all(struct zk *zk);

#endif
