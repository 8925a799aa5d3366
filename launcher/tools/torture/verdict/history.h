/* The recorded history of a workload: the requests of its clients and the responses. The checker (verdict.h) needs
 * nothing else. No I/O.
 *
 * Each request, response and watch event gets a sequence number, from 1. One process records all clients, so if a
 * response has a lower number than a request, it was received before the request was sent. Times are in microseconds by
 * the monotonic clock. Only the rules of verdict_time.c use them. */
#ifndef LAUNCHER_HISTORY_H
#define LAUNCHER_HISTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/jute.h"
#include "wire/proto.h"

enum history_outcome {
    HISTORY_PENDING, /* no response yet; the checker treats it like HISTORY_UNKNOWN */
    HISTORY_OK,
    HISTORY_FAILED,  /* the server rejected it: it had no effect */
    HISTORY_UNKNOWN, /* the connection was lost before the response arrived */
};

/* One request; a multi has several parts. The history owns all texts. */
struct history_part {
    int32_t type; /* an enum opcode; OP_CREATE for each kind of create */
    char *path;   /* path in the request; for a sequential create, without its number */
    int32_t mode; /* create: an enum create_mode */
    int32_t version;
    char *value;         /* the written value, which is unique in the history; or the value read, NULL until then */
    char *made;          /* create, sync: the path in the response; NULL until then */
    int32_t err;         /* its own result in a rejected multi */
    bool has_stat;       /* the response contained stat */
    struct zk_stat stat; /* of the znode at path */
    char **names;        /* names of the children in the response */
    size_t n_names;
};

struct history_op {
    size_t session;                           /* index in sessions */
    int64_t begun, ended, begun_us, ended_us; /* sequence numbers and times; ended is 0 without a response */
    enum history_outcome outcome;
    int32_t err;  /* enum zk_error; for a multi, the first error of its parts */
    int64_t zxid; /* zxid in the response: the state that it reflects; 0 if no server answered */
    int server;   /* id of the server that has answered; 0 if unknown */
    bool multi;
    struct history_part *parts;
    size_t n_parts;
};

enum history_end { HISTORY_LIVES, HISTORY_EXPIRED, HISTORY_CLOSED, HISTORY_ABANDONED };

/* One session of a client, with its operations in the order in which they were sent. */
struct history_session {
    int client;
    int64_t id; /* 0 until the first connection */
    enum history_end end;
    int64_t begun, ended; /* ended: the client learned that the session has ended, or closed or abandoned it */
    int64_t *connected;   /* sequence number of each connection to a server */
    size_t n_connected;
    size_t *watching; /* indexes of the watches that can still receive an event */
    size_t n_watching;
    char *complaint;    /* protocol error that the client library found in a response; or NULL */
    bool is_misordered; /* the complaint is that a reply has overtaken another one */
    int64_t timeout_us; /* as the server has granted it; 0 if unknown */
    int64_t ended_us;
    bool is_local; /* it may exist only on its server (localSessionsEnabled) */
};

enum contact_kind { CONTACT_NEW_SESSION, CONTACT_RECONNECT, CONTACT_READ, CONTACT_WRITE };

/* A request of any kind to a known server, with its times. A ping is a read. */
struct history_contact {
    size_t session; /* index in sessions; only valid if the request was served */
    int server;     /* id */
    enum contact_kind kind;
    bool served; /* otherwise the server has refused or closed the connection, or has not replied in time */
    int64_t sent_us, ended_us;
};

enum history_watch_kind { HISTORY_WATCH_DATA, HISTORY_WATCH_EXIST, HISTORY_WATCH_CHILD };

/* A one-shot watch. */
struct history_watch {
    size_t op;
    enum history_watch_kind kind;
    int64_t armed; /* sequence number of the reply; 0 if the watch must not be checked */
    int64_t fired; /* sequence number; 0 if it has not fired */
    int32_t event;
    int64_t zxid; /* in the event; not positive if the server has sent none */
};

/* A watch event for which the session had no watch. */
struct history_stray {
    size_t session;
    int64_t tick;
    int32_t event;
    char *path;
};

struct history_fault {
    const char *kind;
    char *target; /* "zoo2 (leader)" */
    bool deposes; /* the fault can leave an old leader that has not detected its successor */
    bool refused;
    int64_t begun_us, ended_us; /* ended_us is 0 while the fault lasts */
    uint64_t servers;           /* a history_server_bit() for each server that it affects */
    int64_t expires;            /* the id of a session that it ends; or 0 */
    bool hastens_time;          /* the clock of a server may jump or run too fast */
};

/* A leader that the supervisor has reported. A short epoch can lack one. */
struct history_leader {
    int64_t epoch;
    int server;
};

#define HISTORY_ALL_SERVERS UINT64_MAX

static inline uint64_t history_server_bit(int id)
{
    return UINT64_C(1) << (unsigned)id % 64;
}

/* The times that the configuration of the ensemble allows. If they are 0, the rules of time are not checked. */
struct history_limits {
    int64_t report_us;  /* until the ensemble has a request that one server has answered */
    int64_t detect_us;  /* until a server that a fault has separated from the ensemble stops answering */
    int64_t expire_us;  /* from the end of a session's timeout until its ephemeral znodes are deleted */
    int64_t recover_us; /* until healthy servers serve again */
    int64_t drift_ppm;  /* the error of a server's clock rate without a fault */
    int tolerated;      /* the number of servers that may have a fault while the other servers must serve */
    bool has_earlier_faults; /* the ensemble has faults that the history lacks */
    int64_t timeout_us;      /* the session timeout that each server must grant; 0 if unknown */
};

/* A znode of a server at the end of the run. Trees are sorted by path. */
struct history_znode {
    char *path, *value; /* value: NULL if the znode's data is null */
    struct zk_stat stat;
};
struct history_tree {
    int member;
    struct history_znode *znodes;
    size_t n;
    int64_t begun; /* sequence number when reading it began */
};

struct client_history {
    int64_t zero_us, clock; /* clock: the last sequence number */
    char *root;             /* the workload writes only below this path */
    struct history_op *ops;
    size_t n_ops;
    size_t *answers; /* indexes of operations in the order of their responses */
    size_t n_answers;
    struct history_session *sessions;
    size_t n_sessions;
    struct history_watch *watches;
    size_t n_watches;
    struct history_stray *strays;
    size_t n_strays;
    struct history_contact *contacts; /* in the order of their ends */
    size_t n_contacts;
    struct history_limits limits;
    struct history_fault *faults;
    size_t n_faults;
    struct history_tree *trees; /* empty if the trees could not be read; they are not checked then */
    size_t n_trees;
    /* A former leader may answer syncs for up to a tick after any fault (`old-leader` in weak-guarantees.md). */
    bool old_leaders;
    uint64_t apache_servers; /* a history_server_bit() for each server that runs Apache ZooKeeper */
    struct history_leader *leaders;
    size_t n_leaders;
    /* The operations have the expected versions, the real data and the zxid of their own reply. A file lacks these. */
    bool has_all_fields;
    /* Writes may be missing, such as those of a library's lock. `enum coverage` lists the ones that may not. */
    bool is_partial;
    bool has_acls;          /* ACLs change without a record, and any request may fail with NoAuth */
    int64_t wall_offset_us; /* the time of day minus the monotonic time; 0 if it is unknown or has changed */
};

void client_history_init(struct client_history *h, const char *root, int64_t zero_us);
void client_history_free(struct client_history *h);
int64_t history_tick(struct client_history *h);

/* Each returns the index of the added element. */
size_t history_session_add(struct client_history *h, int client);
size_t history_op_add(struct client_history *h, size_t session, bool multi, int64_t now_us);
/* The fault affects all servers until the caller changes that. */
size_t history_fault_add(struct client_history *h, const char *kind, const char *target, bool deposes, int64_t now_us);

/* Adds a part to an operation. The result is valid until the next part is added. Texts are copied; value may be
 * NULL. */
struct history_part *history_part_add(struct client_history *h, size_t op, int32_t type, const char *path,
                                      const char *value);
/* Records the response to an operation. */
void history_answer(struct client_history *h, size_t op, enum history_outcome outcome, int32_t err, int64_t zxid,
                    int64_t now_us);
/* Records the watch that an answered read has requested, unless the error prevents it. */
void history_watch_add(struct client_history *h, size_t op);
/* Fires the session's watches that match an event. Returns false if there is none. */
bool history_event_add(struct client_history *h, size_t session, int32_t event, struct slice path, int64_t zxid);
void history_stray_add(struct client_history *h, size_t session, int32_t event, struct slice path);
/* Records a protocol error, unless the session already has one. */
void history_complain(struct client_history *h, size_t session, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void history_leader_add(struct client_history *h, struct history_leader leader);
void history_contact_add(struct client_history *h, struct history_contact contact);
void history_session_connected(struct client_history *h, size_t session, int64_t id);
/* Returns the session with this id, or NULL if the id is 0 or unknown. */
const struct history_session *history_session_find(const struct client_history *h, int64_t id);
void history_session_end(struct client_history *h, size_t session, enum history_end end, int64_t now_us);
/* Replaces the trees by empty ones for n servers. members: their ids. */
void history_trees_begin(struct client_history *h, const int *members, size_t n);
void history_znode_add(struct history_tree *t, const char *path, struct slice value, const struct zk_stat *stat);
/* Sorts the trees by path, as the checker requires. */
void history_trees_end(struct client_history *h);

/* Returns whether the path is the root of the workload or lies below it. */
bool history_covers(const struct client_history *h, const char *path);
bool history_is_write(const struct history_op *o);
/* Returns whether a server has answered the operation with a zxid. */
bool history_is_answered(const struct history_op *o);
/* Returns whether the session has connected between two sequence numbers. */
bool history_reconnected(const struct history_session *s, int64_t from, int64_t to);

/* Returns the name of a type of watch event, such as "NodeDeleted". */
const char *history_event_name(int32_t event);
/* Append one line: an operation, or a znode of a tree. */
void history_op_put(struct bytes *b, const struct client_history *h, size_t op);
void history_znode_put(struct bytes *b, const struct history_tree *t, const struct history_znode *z);
/* Appends the whole history: sessions, faults, operations, watches and trees. */
void history_put(struct bytes *b, const struct client_history *h);

#endif
