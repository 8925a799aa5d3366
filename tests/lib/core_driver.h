/* Runs one core in a test, or several that exchange messages. The test sends events, and the driver stores the
 * requested operations as text for comparison. Writes are durable immediately unless the test holds the disk. Zxids are
 * written as epoch:counter in decimal. */
#ifndef LIB_CORE_DRIVER_H
#define LIB_CORE_DRIVER_H

#include "request/core.h"
#include "tests/lib/assertions.h"

enum {
    DRIVER_WIRES = 24,
    DRIVER_PEERS = 8,
    DRIVER_TICK_US = 1000 * 1000,
    DRIVER_INIT_LIMIT = 10,
    DRIVER_SYNC_LIMIT = 5
};

/* The bytes that were sent on one link and that the test has not read. */
struct wire {
    enum link_kind kind;
    int64_t id;
    struct bytes bytes;
    struct quorum_stream cut;
};

struct driver {
    struct core_config config;
    char *members; /* the configuration that the core has received */
    struct core *core;
    struct update u;
    int64_t now_us, wall_ms;
    bool holds_disk;          /* writes become durable only by driver_persist() */
    bool holds_pieces;        /* the driver does not request further output of a link */
    struct link_ref outgoing; /* the link that last had more output */
    bool holds_snapshots;     /* the snapshot writer requests nothing; otherwise each snapshot is written immediately */
    uint64_t submitted, persisted;
    int exit_code;
    enum { SNAP_IDLE, SNAP_WANTS_MORE, SNAP_WRITTEN } snap;
    int64_t snap_zxid;
    struct bytes disk, links, lists, writes, said; /* text */
    struct disk_op *log;                           /* all ops since the start, each with its record */
    size_t n_log, cap_log;
    struct trace_event *events;
    size_t n_events, cap_events;
    struct wire wires[DRIVER_WIRES];
    size_t n_wires;
    struct bytes piece; /* the last piece that was read from a link */
};

/* Returns the text of a configuration with version 0, which the caller frees. group and weight are as in
 * driver_new_grouped(), or NULL. */
char *driver_members(int n_voters, int n_observers, const int *group, const int64_t *weight);
/* Starts a core. Voters have the sids 1 to n_voters, observers the following ones. Without voters the server is
 * standalone. */
void driver_new(struct driver *d, int64_t sid, int n_voters, int n_observers);
/* Starts a core without observers. Each voter has a group, counted from 0, and a weight. */
void driver_new_grouped(struct driver *d, int64_t sid, int n_voters, const int *group, const int64_t *weight);
/* Starts the same core again with dynamic reconfiguration enabled for every client. */
void driver_reconfig(struct driver *d);
void driver_free(struct driver *d);

/* Adds a record to the log, before the boot. The record is an error transaction, which changes nothing. committed is
 * the highest zxid known to be committed. */
void driver_load(struct driver *d, int64_t zxid, int64_t committed);
/* Adds the records with the counters `from` to `to` of an epoch. */
void driver_load_many(struct driver *d, int64_t epoch, int64_t from, int64_t to, int64_t committed);
void driver_boot(struct driver *d, int64_t accepted_epoch, int64_t current_epoch);

/* Simulates a crash and a restart with the durable data. Snapshots are not kept, so the core must not have received
 * one. */
void driver_reboot(struct driver *d);

void driver_step(struct driver *d, struct event e);
void driver_up(struct driver *d, enum link_kind kind, int64_t id);
void driver_down(struct driver *d, enum link_kind kind, int64_t id, enum reason reason);
void driver_frame(struct driver *d, enum link_kind kind, int64_t id, struct slice frame);
/* Advances the time by this many microseconds, and triggers every deadline in between. */
void driver_time(struct driver *d, int64_t us);
/* Makes all submitted writes durable, or only the first n ops. */
void driver_persist(struct driver *d);
void driver_persist_some(struct driver *d, uint64_t ops);

/* --- output since the last call; each result is valid until the next call --- */

/* Returns the disk operations: "append 1:1, trunc 1:3, epochs 2/1 (accepted/current), base 1:4". */
const char *driver_disk(struct driver *d);
/* Returns what the configuration files must say about members: "proposes 1:5, holds 1:5". */
const char *driver_lists(struct driver *d);
/* Returns the operations on links: "open election 2, close learner 1, sasl 0 'token'". */
const char *driver_links(struct driver *d);
/* Returns the messages sent on a link. Between servers: "FOLLOWERINFO 0:0, ACKEPOCH 1:4 epoch 1, SNAP 1:3, 4 znodes";
 * in the election: "looking 3 1:4 epoch 1 round 2". */
const char *driver_sent(struct driver *d, enum link_kind kind, int64_t id);
/* Returns the oldest event of this kind as text, or "" if there is none. Events of other kinds stay in the queue. */
const char *driver_event(struct driver *d, enum trace_kind kind);
/* Returns all events as text, and removes them from the queue. */
const char *driver_events(struct driver *d);
/* Returns the events that name writes, each with its list as JSON without the quotes. */
const char *driver_writes(struct driver *d);
/* Reads the next complete piece of a link: a packet, a message or a frame, without its length. Returns false if there
 * is none. */
bool driver_take(struct driver *d, enum link_kind kind, int64_t id, struct slice *piece);

struct core_status driver_status(const struct driver *d);

#define ck_disk(d, text)           ck_assert_str_eq(driver_disk(d), text)
#define ck_links(d, text)          ck_assert_str_eq(driver_links(d), text)
#define ck_lists(d, text)          ck_assert_str_eq(driver_lists(d), text)
#define ck_sent(d, kind, id, text) ck_assert_str_eq(driver_sent(d, kind, id), text)
#define ck_events(d, text)         ck_assert_str_eq(named_fields(driver_events(d), text), text)
#define ck_writes(d, text)         ck_assert_str_eq(named_fields(driver_writes(d), text), text)
#define ck_event(d, kind, text)    ck_assert_str_eq(named_fields(driver_event(d, kind), text), text)

/* Returns the text of events without the fields that follow the last expected field of each event. A new field at the
 * end of a row thus outdates no test. The result is valid until the next call. */
const char *named_fields(const char *events, const char *expected);

/* --- ensembles (core_ensemble.c) --- */

enum { ENSEMBLE_MAX = 5 };

/* Several cores that exchange messages. Links are FIFO, and all messages are delivered before the time advances. The
 * server at index i has the sid i + 1; all functions below take sids. */
struct ensemble {
    int n;
    struct driver server[ENSEMBLE_MAX];
    bool alive[ENSEMBLE_MAX];
    bool cut[ENSEMBLE_MAX][ENSEMBLE_MAX];     /* no messages pass; links that lost a message end when the cut heals */
    bool channel[ENSEMBLE_MAX][ENSEMBLE_MAX]; /* the election link is up */
    int64_t upstream[ENSEMBLE_MAX];           /* the sid of the leader to which this server is connected; 0: none */
    bool downstream[ENSEMBLE_MAX][ENSEMBLE_MAX]; /* [leader][learner]: the same link on the leader's side */
    /* The digest of the data at each zxid that a server has reached. All servers must agree. */
    struct {
        int64_t zxid;
        uint64_t digest;
    } * seen;
    size_t n_seen, cap_seen;
    int64_t epoch_leader[64]; /* the sid of the leader that served in each epoch */
};

/* Creates the servers without starting them, so that a test can first load logs. */
void ensemble_new(struct ensemble *e, int n);
void ensemble_free(struct ensemble *e);
/* Delivers messages until none are left. After each event it checks that an epoch has at most one leader, and that
 * servers with the same zxid have the same data. */
void ensemble_run(struct ensemble *e);
/* Advances the time in small steps, and delivers all messages after each. */
void ensemble_time(struct ensemble *e, int64_t us);

/* Stops a server. Its links are reset, and all data that are not durable are lost. */
void ensemble_kill(struct ensemble *e, int64_t sid);
void ensemble_revive(struct ensemble *e, int64_t sid);
/* Cuts all links of a server, or restores them. */
void ensemble_isolate(struct ensemble *e, int64_t sid, bool cut);

struct driver *ensemble_server(struct ensemble *e, int64_t sid);
/* Returns the sid of the serving leader with the highest epoch, or 0 if there is none. */
int64_t ensemble_leader(struct ensemble *e);

#endif
