/* A small asynchronous ZooKeeper client with one non-blocking socket and no threads. Callbacks run inside zk_step().
 *
 * Requests are pipelined and answered in order. If the server fails, the client moves the session to another one:
 * requests in flight end with ZK_CONNECTION_LOSS (the server may have applied them), requests that were not sent stay
 * queued, and watches are set again. All paths are relative to the connection string's chroot. Times are in ms. Source:
 * ClientCnxn.java. */
#ifndef CLIENT_ZK_H
#define CLIENT_ZK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/counter_mark.h"
#include "wire/jute.h"
#include "wire/proto.h"

struct pollfd;
struct sasl;
struct tls_context;
struct watcher_event;
struct zk;

enum zk_state {
    ZK_STATE_CONNECTING, /* not connected; the client is trying the servers */
    ZK_STATE_CONNECTED,
    /* The server has no quorum. Possible only with config.read_only. The client probes the other servers and moves to
     * the first one that accepts writes. It gets a new session there, unless a quorum had created this one. */
    ZK_STATE_CONNECTED_READ_ONLY,
    ZK_STATE_EXPIRED,     /* final: the session has ended, and with it its ephemeral znodes and watches */
    ZK_STATE_AUTH_FAILED, /* final: a server rejected the authentication */
    ZK_STATE_CLOSED,      /* final */
};

/* The result of a request. Slices and vectors are valid only during the callback. Only the fields of the operation's
 * response are set; the others are null, empty or 0. */
struct zk_reply {
    int32_t op;   /* enum opcode of the request */
    int32_t err;  /* enum zk_error; the client itself sets ZK_CONNECTION_LOSS and ZK_SESSION_EXPIRED */
    bool unknown; /* ZK_CONNECTION_LOSS after the request was sent: the server may have applied it */
    int64_t zxid;
    struct slice path;        /* create, sync */
    struct slice data;        /* getData */
    struct zk_stat stat;      /* all operations that return one */
    struct vector names;      /* vector<ustring>: getChildren2, getEphemerals */
    struct vector acl;        /* vector<ACL>: getACL */
    struct vector identities; /* vector of scheme and user: whoAmI */
    int32_t number;           /* getAllChildrenNumber */
    struct slice body;        /* the undecoded response record; zk_multi_results() reads it */
};

typedef void zk_reply_fn(void *arg, const struct zk_reply *reply);
/* Called when a watch fires. type is an enum watch_event, or one of the events below after zk_remove_watches(). A
 * one-shot watch calls it once and is then removed. Source: Watcher.java (EventType). */
enum { ZK_DATA_WATCH_REMOVED = 5, ZK_CHILD_WATCH_REMOVED = 6, ZK_PERSISTENT_WATCH_REMOVED = 7 };
typedef void zk_watch_fn(void *arg, int32_t type, const char *path);
typedef void zk_state_fn(void *arg, enum zk_state state);

/* `pseudo-cluster cli` passes zk_config.down to zkcli in this variable of the environment. */
#define ZK_DOWN_VARIABLE "ZKCLI_SERVERS_DOWN"

struct zk_config {
    const char *hosts; /* "host:port,host:port/chroot" */
    /* The servers of `hosts` that the caller knows to be down, in the same form; may be NULL. In its first round, the
     * client does not wait for their refusal. */
    const char *down;
    /* A single server, instead of hosts. The client is closed when the connection cannot be opened or ends. */
    const char *host;
    uint16_t port;
    /* Only with host: an existing session to take over, or 0. Requests are sent together with the connect request,
     * because the session's owner may reconnect at any time. */
    int64_t session;
    /* Only with host: a four-letter word to send instead of opening a session; borrowed. See zk_word_answer(). */
    const char *word;
    int32_t timeout; /* requested session timeout; the server may change it */
    bool read_only;  /* accept a read-only server */
    bool own;        /* a session of the launcher, which `explore` ignores */
    bool patient;    /* keep requests queued if all servers refuse connections; otherwise fail them after one round */
    struct tls_context *tls; /* borrowed: a client context (secure/tls.h); NULL: no TLS */
    struct sasl *sasl;       /* borrowed: a client (secure/sasl.h); NULL: no SASL authentication */
    zk_state_fn *on_state;   /* may be NULL */
    void *arg;               /* for on_state */
};

/* Creates a client, which starts to connect. Returns NULL with an error message (a literal) in *why if config.hosts is
 * malformed; config.host is always accepted. */
struct zk *zk_open(const struct zk_config *config, const char **why);
/* Closes the session and frees the client. Waits at most `wait` ms for the server's reply. Pending requests end with
 * ZK_CONNECTION_LOSS before it returns. Their callbacks must not submit requests once zk_state() is ZK_STATE_CLOSED. */
void zk_close(struct zk *zk, int wait);
/* Frees the client without closing the session, which the server keeps until it times out. */
void zk_abandon(struct zk *zk);
/* Closes the connection if there is one, so that the session moves to the next server after `pause` ms. Not for
 * callbacks. */
void zk_reconnect(struct zk *zk, int pause);

/* Runs one loop iteration: waits at most `wait` ms (-1: no limit) for the network or a deadline, and runs callbacks. A
 * callback may submit requests but must not close the client. */
void zk_step(struct zk *zk, int wait);
/* The steps of zk_step(), for a caller with its own poll(): fill in p[ZK_FDS] with zk_pollfds() (fd -1: unused), wait
 * at most zk_wait_max() ms (-1: no limit), then call zk_iterate() with the result of poll(), or with NULL after a
 * timeout. */
enum { ZK_FDS = 2 };
void zk_pollfds(const struct zk *zk, struct pollfd *p);
int zk_wait_max(const struct zk *zk);
void zk_iterate(struct zk *zk, const struct pollfd *p);

enum zk_state zk_state(const struct zk *zk);
/* Returns true if the client has nothing to do: the session is open and all requests are answered, or the state is
 * final. */
bool zk_is_idle(const struct zk *zk);
/* Returns the name that Apache's shell prints, such as "CONNECTED". */
const char *zk_state_name(enum zk_state state);
int64_t zk_session_id(const struct zk *zk);
/* Returns the negotiated session timeout, or 0 before the first connection. */
int32_t zk_timeout(const struct zk *zk);
/* Returns the connected server, such as "127.0.0.1:2181", or "" if there is none. */
const char *zk_server(const struct zk *zk);
/* Returns why the last connection failed, such as "127.0.0.1:2181: Connection refused", or "" if none has failed. */
const char *zk_problem(const struct zk *zk);
/* Returns the same without the server, such as "Connection refused". */
const char *zk_problem_reason(const struct zk *zk);
enum zk_problem_kind {
    ZK_PROBLEM_NONE,
    ZK_PROBLEM_CONNECTION, /* the connection could not be opened, was closed, or has timed out */
    ZK_PROBLEM_REJECTED,   /* the server has rejected the client for a reason that the protocol allows */
    ZK_PROBLEM_PROTOCOL,   /* the server has sent a frame that a correct server never sends */
    ZK_PROBLEM_ORDER,      /* the server has not answered the oldest pending request first */
};
/* Returns the kind of the same problem. Decisions must depend on the kind, not on the text. */
enum zk_problem_kind zk_problem_kind(const struct zk *zk);
/* Makes both texts more precise if a port accepted the last connection but granted no session: it may be a port for
 * TLS, for HTTP or for other servers. Connects to that port, and blocks for at most two seconds. */
void zk_explain_problem(struct zk *zk);
/* Returns the answer to config.word after the server has closed the connection; it is "" if there was none. Returns
 * NULL if no server has accepted the connection. Valid until the client is freed. */
const char *zk_word_answer(const struct zk *zk);
/* Returns the text of KeeperException.java for an error code, such as "NoNode", or "unknown error". */
const char *zk_error_text(int32_t err);

/* Requests. done (may be NULL) is called exactly once, from zk_step(), zk_iterate(), zk_close() or zk_abandon(). A
 * watch (may be NULL) is set only if the server accepts the request. Setting the same function, arg, path and kind
 * again has no effect. version -1 matches any version. acl is a vector<ACL>. */
struct zk_watcher {
    zk_watch_fn *fn;
    void *arg;
};

/* Returns the zxid of the change during a zk_watch_fn, or -1. Servers before 3.9 do not send it. */
int64_t zk_event_zxid(const struct zk *zk);
/* Passes each watch event to fn as the server has sent it, before the watchers, and even if no watch matches. */
typedef void zk_event_fn(void *arg, const struct watcher_event *event);
void zk_observe_events(struct zk *zk, zk_event_fn *fn, void *arg);

void zk_get(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg);
/* Like zk_get(), but the chroot is not applied to the path. For /zookeeper/config. Source: ZooKeeper.java
 * (getConfig). */
void zk_get_unrooted(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg);
void zk_exists(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg);
void zk_children(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg);
void zk_get_acl(struct zk *zk, const char *path, zk_reply_fn *done, void *arg);
void zk_sync(struct zk *zk, const char *path, zk_reply_fn *done, void *arg);
void zk_all_children_number(struct zk *zk, const char *path, zk_reply_fn *done, void *arg);
void zk_ephemerals(struct zk *zk, const char *prefix, zk_reply_fn *done, void *arg);
void zk_whoami(struct zk *zk, zk_reply_fn *done, void *arg);
/* mode is an enum create_mode. ttl is used only for the two TTL modes. */
void zk_create(struct zk *zk, const char *path, struct slice data, struct vector acl, int32_t mode, int64_t ttl,
               zk_reply_fn *done, void *arg);
void zk_set(struct zk *zk, const char *path, struct slice data, int32_t version, zk_reply_fn *done, void *arg);
void zk_delete(struct zk *zk, const char *path, int32_t version, zk_reply_fn *done, void *arg);
void zk_set_acl(struct zk *zk, const char *path, struct vector acl, int32_t version, zk_reply_fn *done, void *arg);
/* recursive: the watch includes all descendants. The server must be 3.6 or later. */
void zk_add_watch(struct zk *zk, const char *path, bool recursive, const struct zk_watcher *watch, zk_reply_fn *done,
                  void *arg);
/* Removes all watches of one type on a path, at the server and in the client. type: 1 children, 2 data, 3 any; since
 * 3.9 also 4 persistent, 5 recursive. local: remove them in the client even if the server cannot be reached. The result
 * is ZK_NO_WATCHER if there was no such watch. */
void zk_remove_watches(struct zk *zk, const char *path, int32_t type, bool local, zk_reply_fn *done, void *arg);
/* Changes the members of the ensemble: joining and leaving for a change, members for a complete new list; each may be
 * null. The request fails unless config is the version of the current configuration, or -1. The reply's data is the new
 * configuration. Source: ZooKeeperAdmin.java. */
void zk_reconfig(struct zk *zk, struct slice joining, struct slice leaving, struct slice members, int64_t config,
                 zk_reply_fn *done, void *arg);
/* Authenticates the client on this server, and again on each server that it connects to later. */
void zk_auth(struct zk *zk, const char *scheme, struct slice credential, zk_reply_fn *done, void *arg);
/* Closes the session after the previous requests. The reply closes the client, which the caller frees as usual. */
void zk_close_session(struct zk *zk, zk_reply_fn *done, void *arg);

/* Cancels the callbacks of all requests with this arg. The server may still apply the requests. */
void zk_drop_callbacks(struct zk *zk, const void *arg);
/* Returns a server's path without the chroot. */
struct slice zk_path_strip(const struct zk *zk, struct slice path);

/* One operation of a multi. type is OP_CREATE, OP_CREATE_TTL, OP_DELETE, OP_SET_DATA or OP_CHECK. Fields that the
 * operation does not use are ignored. */
struct zk_op {
    int32_t type;
    const char *path;
    struct slice data;
    struct vector acl;
    int32_t mode;
    int32_t version;
    int64_t ttl;
    int32_t counter; /* for a create: the mark for its parent's counter (wire/counter_mark.h), or 0 */
};
/* Applies all operations or none. reply.err is 0 if the server replied; read the outcome with zk_multi_next(). */
void zk_multi(struct zk *zk, const struct zk_op *ops, size_t count, zk_reply_fn *done, void *arg);
/* Iterate over the results of a multi. zk_multi_next() returns false at the end, and also if the reply is malformed;
 * part->err is then ZK_MARSHALLING_ERROR. part->op is the type of the operation, or OP_ERROR with the code in
 * part->err. */
struct cursor zk_multi_results(const struct zk_reply *reply);
bool zk_multi_next(struct cursor *at, struct zk_reply *part);

/* Waits for one request: pass zk_answer_take as done and a zeroed struct zk_answer as arg, then call zk_await(). */
struct zk_answer {
    bool done;
    struct zk_reply reply; /* its slices point into frame */
    uint8_t *frame;
};
void zk_answer_take(void *answer, const struct zk_reply *reply);
/* Runs the client until the reply has arrived, and returns its err. */
int32_t zk_await(struct zk *zk, struct zk_answer *answer);
/* The same for at most `wait` ms. Returns ZK_OPERATION_TIMEOUT if there is no reply, which is then ignored. */
int32_t zk_await_within(struct zk *zk, struct zk_answer *answer, int64_t wait);
void zk_answer_free(struct zk_answer *answer);

#endif
