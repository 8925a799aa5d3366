/* The requests, replies and events of one run, in the order of the server. Pure: it is made from the record that
 * the server writes (control/request_trace.h), also while that grows.
 *
 * A test appends marks to the same file: the lines "setup", "test" and "teardown". Each begins a phase, which lasts
 * until the next one. If the first mark is "teardown", the test began with the run; otherwise its setup did. */
#ifndef LAUNCHER_REQUEST_LOG_H
#define LAUNCHER_REQUEST_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/map.h"
#include "control/request_trace.h"
#include "wire/client_records.h"

/* A znode that a request or an event concerns. */
struct logged_place {
    int32_t op;    /* see request_op(); OP_ERROR for an event */
    char *pattern; /* see path_pattern_put() */
};

/* A request or a watch event. Pings, authentications and renewals of watches are left out. */
struct logged {
    int64_t at_us, answered_us;
    int32_t conn;
    int session;                 /* 1 for the first session of the run */
    char *name;                  /* "set /visits", see request_name_put() */
    int64_t nth;                 /* the first one with this name is 1 */
    int32_t op;                  /* see request_op(); OP_ERROR for an event */
    struct logged_place *places; /* one for each operation */
    size_t n_places;
    bool is_event, writes;
    bool in_fixture;     /* it was sent during a marked setup or teardown, by the test or by the application */
    bool is_overdue;     /* see request_log_find_overdue(); `in_fixture` is then false */
    size_t tests_ended;  /* number of tests that had ended before it */
    bool lost;           /* the fault hit it */
    int64_t back_us;     /* the time of the first reconnect after its fault; 0: there was none */
    int repeats;         /* how often its session has sent it before, without any change in between */
    bool polls;          /* its session waits, or has waited, by repeating it */
    bool late;           /* it has waited for requests of other sessions */
    bool has_ephemerals; /* a write: some session owns an ephemeral znode afterwards */
    size_t next;         /* index of the next request or event of its session; 0: there is none */
    struct bytes frame;  /* the request or the event */
    struct bytes answer; /* the reply as it was sent; empty if there was none */
};

/* A session of the run. */
struct logged_session {
    int64_t id;
    size_t from; /* number of requests and events before it connected for the first time */
    size_t last; /* index of its last request or event, plus 1 */
    int64_t opened_us, closed_us;
    int64_t connected_us;       /* the start of its last connection */
    int64_t disconnected_us;    /* the end of its last connection */
    uint16_t port, server_port; /* of its last connection */
    int open;                   /* number of its connections */
    bool closed;                /* the client has closed it, or it has expired */
    bool expired;
    bool is_new; /* it was opened after the fault */
    /* With a service beside the test; see request_log_name_client(). */
    enum logged_client { CLIENT_UNNAMED, CLIENT_UNKNOWN, CLIENT_TEST, CLIENT_SERVICE } client;
};

/* An ephemeral znode that a session has created. */
struct logged_ephemeral {
    char *path, *pattern; /* see path_pattern_put() */
    int session;
    size_t at;       /* index of the request */
    size_t released; /* index of the request that deletes it; 0: there is none */
};

struct request_log {
    struct logged *list;
    size_t n, cap;
    struct logged_session *sessions;
    size_t n_sessions;
    struct logged_ephemeral *ephemerals;
    size_t n_ephemerals;
    /* The last progress, and the longest time without any; 0 before the first one. Pings are no progress, and neither
     * are requests that are repeated while nothing changes, or more often than nth_most. */
    int64_t active_us, gap_us;
    /* The fault. */
    size_t hit;         /* index of the request or event that it hit last, plus 1 */
    size_t late_commit; /* number of requests and events before the commit of a late write; 0: there was none */
    int64_t attempt_us; /* the last attempt to connect after the fault, outside of an outage; 0: there was none */
    bool is_cut;        /* clients cannot connect */
    int64_t healed_us;  /* the end of the outage; 0: it has not ended */
    bool has_seen;      /* a new session has seen an ephemeral znode of a session that its client had left */
    bool lingers;       /* no session has expired since then */
    /* The marks. They apply from PHASE_TEST on. PHASE_IGNORED: see request_log_ignore_marks(). */
    enum { PHASE_UNMARKED, PHASE_IGNORED, PHASE_TEST, PHASE_SETUP, PHASE_TEARDOWN } phase;
    size_t tests_ended;
    size_t last_mark;       /* the index of the first request after the last mark */
    bool test_ended_in_cut; /* the last test has ended while clients could not connect */
    int64_t test_ended_us;  /* the time of the first request after the last test; 0: there was none */
    /* Set by the reader of the record. */
    struct slice aliases; /* for the names; borrowed */
    int64_t nth_most;     /* 0: no limit */
    size_t restart;       /* number of requests and events before the process was started again; 0: it was not */
    int64_t ended_us;
    /* Private. */
    struct bytes rest; /* an incomplete frame of the record */
    bool next_is_late; /* the next request */
    int64_t reconnects;
    size_t n_owned;          /* number of ephemeral znodes that exist */
    struct map counts;       /* number of requests and events, by the hash of their name */
    struct map since_change; /* number of equal requests since the last change, by the hash of session and name */
    struct map polled;       /* the same hashes, for `polls` */
    struct map connects;     /* `from`, plus 1, for each connection */
    struct map early;        /* the ids of the sessions that were opened before the fault */
    struct map ports;        /* both ports of each connection */
    struct map connections;  /* number of the session of each open connection */
    struct map owned;        /* index in `ephemerals`, plus 1, by the hash of the path */
};

/* A client polls if it repeats a request this often while nothing changes. */
enum { POLL_REPEATS = 2 };

/* Adds the next part of the record. Returns false if it is malformed. */
bool request_log_add(struct request_log *l, struct slice more);
/* Names all requests again, with these aliases, which are borrowed. */
void request_log_rename(struct request_log *l, struct slice aliases);
/* Removes the effect of all earlier and later marks. Tests that run in parallel cause this as well. */
void request_log_ignore_marks(struct request_log *l);
/* Sets the owner of a session. The marks of a test do not apply to the requests of its service. */
void request_log_name_client(struct request_log *l, struct logged_session *s, enum logged_client client);
/* Returns the first applied write after the end of a test, or NULL. test: from 1. A service may still complete the work
 * of that test, so its writes apply only when the next test has ended. */
const struct logged *request_log_write_after(const struct request_log *l, size_t test);
/* Sets `is_overdue` for the requests of a test that a fault has delayed until the teardown, such as a retry in the
 * background. In `usual`, a run without a fault, the test sends such requests, and its teardown sends fewer of them. */
void request_log_find_overdue(struct request_log *l, const struct request_log *usual);
/* Returns true if overdue writes give the znodes with this pattern the state that they have in `usual` at the end of a
 * test. test: from 1. */
bool request_log_completes(const struct request_log *l, const struct request_log *usual, size_t test,
                           const char *pattern);
void request_log_free(struct request_log *l);

/* Returns the nth request or event with this name, or NULL. */
const struct logged *request_log_find(const struct request_log *l, const char *name, int64_t nth);
/* Returns the first request with this name if a fault has hit it, otherwise NULL. */
const struct logged *request_log_hit(const struct request_log *l, const char *name);
/* Returns the key of a name for a map. */
uint64_t request_name_key(const char *name);
/* Returns the number of requests or events with this name. */
size_t request_log_count(const struct request_log *l, const char *name);
/* Returns the request or event that the fault hit last, or NULL if there was none. */
const struct logged *request_log_lost(const struct request_log *l);
/* Returns a session that the client has not closed and that has no connection, or NULL. Of several such sessions, it
 * returns the one that was disconnected first. */
struct logged_session *request_log_orphan(struct request_log *l);

/* Returns true if no client has sent a request from this index on, apart from the test of a service. */
bool request_log_is_silent(const struct request_log *l, size_t from);
/* Returns the number of requests, without the repetitions of a client that polls. */
size_t request_log_requests(const struct request_log *l);
/* Marks a session as expired. */
void request_log_expire(struct request_log *l, struct logged_session *s);

/* Returns true if the client has paused noticeably between the reply and its next request. */
bool logged_pauses(const struct request_log *l, const struct logged *r);
/* Returns true if the client waits after the reply: it pauses, gets an event next, or sends nothing more. */
bool logged_waits(const struct request_log *l, const struct logged *r);

/* Returns the path in the name of a request or event, "/a" of "set /a"; "" if it has none. */
const char *logged_place(const struct logged *r);
/* Returns true if one operation of a request has a path with this pattern. */
bool logged_concerns(const struct logged *r, const char *pattern);
/* Returns true if a write can change the reply to a read. */
bool logged_changes(const struct logged *write, const struct logged *read);
/* Returns true if the session of the later request was opened after the fault. A session of the test is no successor
 * of its service, and vice versa. */
bool logged_by_successor(const struct request_log *l, const struct logged *earlier, const struct logged *later);
/* Returns true if a later request comes from the client of the earlier one. Some clients, and each new process, open a
 * new session after a lost connection, so a new session counts if the earlier one has sent nothing more. */
bool logged_same_client(const struct request_log *l, const struct logged *earlier, const struct logged *later);
/* Returns the next request of the same client with the same name, or NULL. */
const struct logged *logged_repetition(const struct request_log *l, const struct logged *r);
/* Returns whether the result depends on which of two requests of different sessions comes first. */
bool logged_conflict(const struct logged *a, const struct logged *b);
/* Returns true if another server could have answered this read with data from before a write of another session. */
bool logged_can_be_old(const struct request_log *l, const struct logged *read);
/* Returns true unless the session that gets this event has made the change itself. */
bool logged_by_other(const struct request_log *l, const struct logged *event);

/* --- the content of one request (logged.c) --- */

/* Reads the operations of a write together with their results. Initialise it with logged_ops(). */
struct logged_ops {
    struct request_parts request;
    struct cursor answer;
    bool succeeded;
};

struct logged_ops logged_ops(const struct logged *r);
/* Returns false after the last operation. The path of a create that has succeeded is the created path. */
bool logged_op_next(struct logged_ops *ops, struct request_part *op);
/* Returns true if two requests have the same operations with the same data. Paths and versions may differ. */
bool logged_is_same(const struct logged *a, const struct logged *b);
/* Returns true if a write creates a sequential znode, and if only_ephemeral is set, an ephemeral one. */
bool logged_creates_sequential(const struct logged *r, bool only_ephemeral);

/* Returns the header of the reply, and a cursor behind it. Returns false if there is no reply. */
bool logged_answer(const struct logged *r, struct reply_header *h, struct cursor *body);
/* Returns the error in the reply, also that of an operation in a multi; 0 if there is no error or no reply. */
int32_t logged_error(const struct logged *r);
/* Returns true if the request has a reply without an error. */
bool logged_succeeded(const struct logged *r);
/* Returns true if the request sets a watch. of_znode: only a watch for the data or the existence of one znode. */
bool logged_watches(const struct logged *r, bool of_znode);

/* Appends the start of a znode's data: a number as it is, other data in quotes. */
void data_put(struct bytes *b, struct slice data);

/* Appends a request with its arguments, "set /visits = 4", or an event, "deleted /lock". */
void logged_put(struct bytes *b, const struct logged *r);
/* Appends what follows that text: " = 3", ": NONODE", or nothing. */
void logged_put_answer(struct bytes *b, const struct logged *r);
/* Returns true and the data if the request is a successful `get`. */
bool logged_data(const struct logged *r, struct slice *data);

/* Returns the version of the znode in the reply to a `get` or a `set`; -1 if there is none. */
int32_t logged_version(const struct logged *r);
/* Returns true for a `set` with the version -1, which matches any version. */
bool logged_sets_any_version(const struct logged *r);

/* Returns the number of children in the reply to a request that lists them; otherwise 0. */
int32_t logged_children(const struct logged *r);

/* Returns the path of a request or event; null if it has none. For a create that was answered, this is the created
 * path. */
struct slice logged_path(const struct logged *r);

#endif
