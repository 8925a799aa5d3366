/* The simulated world: a virtual clock, servers that run the real cores, and the only source of random numbers. Times
 * are in microseconds of true time unless a name says otherwise; each server has its own clocks (struct sim_clock).
 *
 * tests/sim contains the cores of an ensemble, clients that record what they are answered, a virtual clock, and one
 * source of random numbers. A seed determines a whole run: an ensemble of 1 to 9 voters with or without observers,
 * groups and weights, its limits and speeds, the load, and the faults. First faults are injected. Then all of them are
 * healed, and the ensemble must recover within a time limit. Then there is a phase without faults, and finally some
 * clients leave. This is simulated:
 *
 * - links (sim_link.c): FIFO streams with latency; cut in one or both directions, slow, stalled one at a time, reset,
 *   refused, hanging; data split at any byte
 * - disks (sim_disk.c): group commit; slow disks; failing disks (the server exits with 16, and the state of the disk is
 *   unknown). A crash loses all data that was not fsynced, or all data after some byte. The write that contains this
 *   byte is torn, and the log returns only complete updates
 * - clocks (sim_clock.c): each server has its own: a monotonic clock for timers, which is up to 30 % too fast or slow
 *   and jumps, and a wall clock that is set forwards and backwards
 * - processes (sim_world.c, sim_fault.c): crashes at any time, also in the middle of an update; power failure of all
 *   servers; pauses; control messages to step down and to expire sessions
 * - schemes (sim_scheme.c), faults in several steps: an isolated leader continues to write and then returns; a server
 *   without the latest transactions returns when the leader dies; each new leader fails again; all servers fail at the
 *   moment in which an epoch becomes active; late votes lead a server to a leader that has been replaced; a server
 *   receives the votes of an election after its end; a server returns with an epoch that no other one has accepted; a
 *   server needs a snapshot while it writes one
 * - lasting faults (sim_lasting.c): a minority is slow, frozen, full or half connected for the whole run
 * - gaps (sim_gap.c): a DIFF lacks a transaction, and the learner gets no UPTODATE after its snapshot
 * - clients (sim_client.c, sim_work.c): sessions over real frames; reads, writes, multis, all kinds of watches,
 *   ephemerals, containers, TTL znodes, ACLs, syncs, several at a time; read-only clients; clients that change servers,
 *   disappear, or close their session
 * - members (sim_members.c): an operator adds, removes and changes members, some or all at once, and there are servers
 *   that no configuration lists
 * - rolling changes (sim_rolling.c): servers restart with static lists of members that differ in one voter
 * - lost data (sim_loss.c): a server loses its files, or gets an old copy of them, while a quorum of the others has all
 *   data; or a majority loses its files
 * - trials (sim_trials.c): a healed ensemble goes through further recoveries: only a quorum returns at first; an
 *   observer becomes a voter, and the leader fails at some step of the change; all servers but one lose their data, and
 *   that one returns, sometimes when both histories have transactions with the same zxids
 * - wanderers (sim_wander.c): a client leaves a server that still has one of its requests, writes through another
 *   server, and then returns or closes its session
 *
 * sim_check.h lists the rules that are checked. */
#ifndef SIM_WORLD_H
#define SIM_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/rnd.h"
#include "launcher/tools/torture/verdict/rules.h"
#include "request/core.h"
#include "tests/sim/sim_timer.h"
#include "wire/proto.h"

enum { SERVERS_MAX = 10, CLIENTS_MAX = 10, HOSTS_MAX = SERVERS_MAX + CLIENTS_MAX };

struct world;
struct sim_server;
struct sim_client;
struct check;
struct sim_plan;
struct end;

/* --- clocks (sim_clock.c) --- */

/* The clocks of a simulated server. Its timers use the monotonic clock, which has a random start, runs too fast or too
 * slow and can jump ahead. The wall clock has the same drift and can be set to any time. All times are in
 * microseconds. */
struct sim_clock {
    int64_t own_us, true_us; /* the clock's value own_us at the true time true_us; its rate is constant since then */
    int64_t rate_ppm;        /* deviation of its rate; positive: too fast */
    int64_t drift_us;        /* accumulated drift at true_us */
    int64_t wall_skew_ms;
};

/* Returns the value of the monotonic clock at a true time. */
int64_t clock_own(const struct sim_clock *c, int64_t true_us);
/* Returns the first true time at which the clock shows at least own_us. */
int64_t clock_true(const struct sim_clock *c, int64_t own_us);
/* Returns the error of the wall clock. */
int64_t clock_wall_error_us(const struct sim_clock *c, int64_t true_us);

/* Sets the clock to own_us (after a reboot or suspend), or changes its rate. */
void clock_set(struct sim_clock *c, int64_t true_us, int64_t own_us);
void clock_run(struct sim_clock *c, int64_t true_us, int64_t rate_ppm);

/* --- disks (sim_disk.c) --- */

struct stored {
    int64_t zxid;
    struct buf *record;
};

/* A growing array of transactions in the order of their zxids. It owns references to the records. */
struct sim_log {
    struct stored *at;
    size_t n, cap;
};

void log_push(struct sim_log *l, int64_t zxid, struct buf *record);
void log_trunc(struct sim_log *l, int64_t zxid);         /* removes all entries above zxid */
void log_drop(struct sim_log *l, int64_t zxid);          /* removes all entries up to zxid */
size_t log_above(const struct sim_log *l, int64_t zxid); /* returns the index of the first entry with a higher zxid */
const struct stored *log_find(const struct sim_log *l, int64_t zxid);
void log_free(struct sim_log *l);

/* A snapshot: the elements that the core has written. */
struct sim_snapshot {
    int64_t zxid;
    struct bytes elements;
};

enum { IMAGES_MAX = 3 };

/* An op that is not durable. The ops of one update are atomic; `last` marks the last one. */
struct pending_disk_op {
    struct disk_op op;
    bool last;
};

/* A copy of the data that were durable at some time. */
struct disk_copy {
    bool made;
    struct sim_log log;
    int64_t accepted_epoch, current_epoch, committed;
    struct sim_snapshot images[IMAGES_MAX];
    int n_images;
};

/* The simulated disk of a server, with durable data and pending operations. A crash loses the pending operations or
 * keeps some of them, of which the last write is torn. A write can fail; its effect on the disk is then unknown, and
 * the server exits. */
struct disk {
    struct disk_copy copy; /* a backup by an operator */
    /* durable */
    struct sim_log log;
    int64_t accepted_epoch, current_epoch, committed;
    struct sim_snapshot images[IMAGES_MAX]; /* newest first */
    int n_images;
    /* pending: [head, n) of queue waits, and the first `batch` ops of it are being written */
    struct pending_disk_op *queue;
    size_t head, n, cap, batch;
    struct timer log_done;
    /* the snapshot writer */
    bool writing, ended;
    struct sim_snapshot draft;
    struct timer snap_done;
    int64_t slow_until, failing_until;
    int64_t extra_us;        /* each write takes this much longer */
    int64_t snap_held_until; /* the snapshot writer does nothing before this time */
    int64_t stalled_until;   /* a call of the real store returns at this time */
    struct machine *machine; /* the state of disk_driver for this server, or NULL */
};

/* Runs the real store in place of the model (store/machine.c). The durable part of struct disk then contains the data
 * that the store has reported as durable. */
struct disk_driver {
    /* Adapts the plan of a seed. */
    void (*choose)(struct sim_plan *p, uint64_t seed);
    /* Opens and loads the store, and updates struct disk. Returns false if that fails; a restart is then scheduled. */
    bool (*boot)(struct sim_server *s);
    void (*end_iteration)(struct sim_server *s);
    void (*crash)(struct sim_server *s);
    /* Replaces the files of a server that is down with the durable part of struct disk. */
    void (*rewrite)(struct sim_server *s);
    void (*free)(struct sim_server *s);
};
/* NULL in the program sim. */
extern const struct disk_driver *disk_driver;

void disk_init(struct sim_server *s);
void disk_free(struct sim_server *s);

/* Returns the duration of one write with its sync. */
int64_t disk_latency(struct sim_server *s);

/* Applies an op to the durable data. */
void disk_apply_op(struct sim_server *s, const struct disk_op *op);

/* Execute the operations of an update and take ownership of their references. */
void disk_submit(struct sim_server *s, const struct disk_op *ops, size_t n);
void disk_snapshot(struct sim_server *s, const struct snap_op *ops, size_t n);

/* Simulates the end of the process or of the machine. */
void disk_crash(struct sim_server *s);
/* Deletes all files of a server that is down. */
void disk_wipe(struct sim_server *s);
/* To be called after a direct change of the durable data of a server that is down. */
void disk_edited(struct sim_server *s);
/* Copies the durable data, and replaces an older copy. */
void disk_keep_copy(struct sim_server *s);
/* Replaces the data of a server that is down with the copy. Returns false if there is none. */
bool disk_go_back(struct sim_server *s);

/* Loads the durable data into a new core: snapshot, records, EV_START. */
void disk_load(struct sim_server *s);

/* Returns whether a transaction survives any crash of this server: the log has it with these bytes, or a snapshot
 * covers it. */
bool disk_has(const struct sim_server *s, int64_t zxid);
bool disk_holds(const struct sim_server *s, int64_t zxid, const struct buf *record);

/* --- the world (sim_world.c) --- */

/* The combinations of lasting faults (sim_lasting.h). */
enum lasting_kind { LASTING_MINORITY, LASTING_SLOW_LINKS, LASTING_NEEDED_DISK };

/* The parameters of a run, chosen by the seed or by a scenario. */
struct sim_plan {
    bool masters; /* observers connect to followers; in worlds with chance, half of the seeds decide that */
    int voters, observers, spares; /* initial numbers; a spare server is not in the configuration of any other server */
    bool changes;                  /* an operator changes the members (sim_members.h) */
    bool standalone;
    int n_groups; /* 0: a quorum is a majority of the voters */
    int group[SERVERS_MAX], weight[SERVERS_MAX];
    int32_t tick_ms, init_limit, sync_limit, snap_count;
    int64_t net_base_us, net_jitter_us;   /* in one direction */
    int64_t disk_base_us, disk_jitter_us; /* duration of a group commit */
    int64_t connect_timeout_us;
    int64_t drift_ppm;   /* maximal error of a server's clock rate without a fault */
    int clients, window; /* window: maximal number of outstanding requests of a client */
    bool hermits;        /* most clients only read, and the only fault is a long isolation of servers */
    int64_t think_us;    /* mean pause between two requests of a client in a burst */
    int32_t session_ms;
    int32_t reap_ms;        /* interval in which leaders check for containers and TTL znodes to delete; 0: never */
    int64_t roam_us;        /* mean time until a client changes its server without a reason; 0: never */
    bool chance;            /* false: no jitter and no split frames, for scenarios */
    unsigned faults;        /* bits of enum fault_kind */
    int64_t fault_every_us; /* mean interval */
    int64_t fault_from_us, fault_to_us, end_us;
    bool read_only;                 /* servers without a leader serve reads */
    bool local;                     /* sessions are local to their server until they need an ephemeral znode */
    struct request_limits requests; /* limits for each server */
    struct session_limits asked;
    enum lasting_kind lasting; /* applies only if `impaired` is not 0 */
    bool tap;            /* check the messages between servers (sim_tap.c) */
    bool no_quorum_rule; /* members_are_quorum() is always true, so only the loss of a transaction is detected */
    unsigned impaired;   /* the servers with a lasting fault, a bit for each index (sim_lasting.h) */
    int moving;          /* the id of the voter that only some servers list (sim_rolling.h), or 0 */
    bool keep_quorum;    /* faults never affect a quorum */
    bool loses_majority; /* with FAULT_LOSS: a majority may lose its data */
    bool gaps;           /* a DIFF may lack a transaction */
    bool late_votes;     /* with FAULT_SCHEME: many schemes deliver late votes */
    bool old_leaders;    /* WEAK_OLD_LEADER: a deposed leader keeps its clients and learners for up to a tick */
    int32_t window_max;  /* transactions that a server keeps for DIFF; 0: as in zkserver */
    int32_t wait_ms;     /* electionWait, joinWait and observerWait */
};

struct sim_server {
    struct world *world;
    int index; /* also the index of its host */
    int64_t sid;
    bool observer;
    struct core_config config;
    char *members, *proposed; /* the content of its configuration files; proposed: NULL if there is none newer */
    char *listing;            /* the last active configuration that lists this server; zoo.cfg names it */
    int64_t members_version;  /* of `members` */
    int omitted;              /* the id of a voter that its static list lacks, or 0 */
    struct core *core;        /* NULL while the server is down */
    struct update update;
    bool stepped;                  /* update has operations to carry out */
    size_t seen_disk, seen_events; /* the part of update that was checked */
    struct timer deadline, restart;
    int64_t deadline_own_us; /* the time of its own clock for which the timer is set */
    struct sim_clock clock;
    int64_t paused_until;
    int crash_in;    /* the number of points in carrying out updates until it crashes; 0: no crash */
    struct map ends; /* end_key() to struct end */
    int blocked;     /* number of ends that wait for core_accepts_input() */
    struct disk disk;
    int64_t down_us; /* time until the restart after such a crash */
    int boots;
    int candidacies; /* how often it may have failed to lead since its boot or the last commit (sim_recovery.c) */
    bool foreign; /* it has data that the majority has lost */
    bool refused; /* the server has reported that */
    bool gap_due; /* its next DIFF gets a gap if it is long enough */
    bool got_gap; /* it has received a DIFF with a gap, and no snapshot since */
    bool differs; /* it has detected that its data differ, and has no snapshot yet */
};

enum trace_mode { TRACE_OFF, TRACE_KEEP, TRACE_PRINT, TRACE_SINK };
enum { TRACE_LINES = 120 };

struct trace {
    enum trace_mode mode;
    bool events_only;         /* for scenarios: only events, commands and replies, without frames and disk ops */
    struct bytes *sink;       /* SINK: destination of the lines */
    char *lines[TRACE_LINES]; /* KEEP: the last lines */
    size_t count;
};

/* A sequence of faults (sim_scheme.c). */
struct scheme {
    int kind, step, left;
    struct sim_server *server;
    struct sim_server *deposed; /* the leader that has been replaced */
    struct timer timer;
};

/* The time in which a working quorum has had no leader (sim_recovery.c). */
struct leaderless {
    unsigned quorum; /* a bit for each server's index */
    int boots;       /* of all servers; a restart begins a new time */
    int64_t since, next_check;
    int64_t committed;       /* the newest zxid that a healthy server has applied in the epoch of this zxid */
    int64_t waits_us;        /* how long a server of the quorum may stand later, as of `since` */
    int64_t preferred_until; /* the servers may disagree about a chosen successor until this time */
};

/* A client that changes its server with pending requests (sim_wander.c). */
struct wanderer {
    struct sim_client *client;
    struct sim_server *server; /* the server that it left */
    int step;
    struct timer timer;
};

/* The voters from a transaction on. */
struct lineup {
    int64_t zxid;
    bool votes[SERVERS_MAX];
};

struct world {
    uint64_t seed;
    struct sim_plan plan;
    struct rnd rnd;
    int64_t now;
    struct heap timers;
    struct sim_server servers[SERVERS_MAX];
    int n_servers;
    struct lineup *lineups; /* oldest first */
    int n_lineups, cap_lineups;
    struct sim_client *clients[CLIENTS_MAX];
    int n_clients;
    bool cut[HOSTS_MAX][HOSTS_MAX];       /* [from][to]: no data pass */
    int64_t lag_us[HOSTS_MAX][HOSTS_MAX]; /* [from][to]: additional latency */
    struct list graveyard;                /* removed ends, which are freed after the current event */
    /* If it is set, it is called for each frame from a leader, and returns whether the frame is lost. */
    bool (*omits)(void *arg, struct end *e, struct slice frame);
    void *omits_arg;
    struct check *check;
    struct agreement *agreement;
    struct expiry_check *expiry;
    struct session_order *session_order;
    struct timer fault;
    struct scheme scheme;
    struct wanderer wanderer;
    struct leaderless leaderless;
    struct sim_server *moved; /* the last server whose step reported an event, or began or completed a write */
    int64_t hush_until;       /* no client sends requests until then */
    int64_t burst_until;      /* see work_pause_us() */
    bool adrift;              /* a majority has lost data, so there is no single history (sim_loss.h) */
    bool calm;                /* the faults are over and their effects are healed */
    bool strict;              /* calm for so long that the faults have no effect left */
    int64_t calm_since;
    struct sim_history *history; /* NULL: not recorded */
    struct trace trace;
    char *violation;    /* the first violation of a rule, or NULL */
    int64_t kept_epoch; /* with old_leaders: the last epoch whose leader has lost its quorum */
    int64_t acked_zxid; /* the highest zxid that any client has received in a reply */
    uint64_t events, events_at_now;
    uint64_t acknowledged, reads, fault_count;
};

struct world *world_new(uint64_t seed, const struct sim_plan *plan, struct trace trace);
void world_free(struct world *w);
/* Fires timers until the clock has reached `until` or a rule was violated. */
void world_run(struct world *w, int64_t until);
/* Fires one timer. Returns false if there is none up to limit. */
bool world_step(struct world *w, int64_t limit);

/* Returns a random number from 0 to n - 1, with n below 2^32; always 0 in a world without chance. */
static inline int64_t world_below(struct world *w, int64_t n)
{
    return w->plan.chance && n > 0 ? (int64_t)((rnd_next(&w->rnd) >> 32) * (uint64_t)n >> 32) : 0;
}
/* Returns true with a probability of 1/n. */
static inline bool world_once_in(struct world *w, int64_t n)
{
    return w->plan.chance && world_below(w, n) == 0;
}

/* Returns whether a read at this zxid may lack the write of its own session that has the zxid `written`. A deposed
 * leader lacks the writes of later epochs. With old_leaders, it also answers without its own last proposals. */
static inline bool world_may_miss(const struct world *w, int64_t zxid, int64_t written)
{
    return zxid_epoch(zxid) != zxid_epoch(written) || zxid_epoch(zxid) <= w->kept_epoch;
}

/* Starts a new history after the majority has lost its data; earlier transactions are not checked any further. All
 * servers must be down. */
void world_begin_anew(struct world *w);

/* Records what the clients send and receive, up to history_judge() (sim_history.c). */
void history_begin(struct world *w);
/* Has the checker of `torture` judge the history, and ends it. Does nothing if there is none. */
void history_judge(struct world *w);

void server_boot(struct sim_server *s);
/* Ends the process immediately. Its disk operations that are not durable are lost or not, at random. */
void server_kill(struct sim_server *s);
/* Crashes the server at a later point of carrying out an update, and restarts it after down_us. */
void server_kill_midway(struct sim_server *s, int after, int64_t down_us);
void server_pause(struct sim_server *s, int64_t until);
bool server_is_paused(const struct sim_server *s);
int64_t server_clock(const struct sim_server *s);
int64_t server_wall_ms(const struct sim_server *s);
/* To be called after a change of the server's clock; updates its timer. */
void server_clock_changed(struct sim_server *s);
/* The server exits, like the real one, and restarts soon. */
void server_exit(struct sim_server *s, int code);
struct sim_server *world_server(struct world *w, int64_t sid);

/* Sends an event to the core and fills in its times. The resulting operations are carried out immediately or by
 * server_end_iteration(). */
void server_step(struct sim_server *s, struct event *e);
/* Carries out waiting operations. After server_step(), it must be called before control returns to the world. */
void server_end_iteration(struct sim_server *s);
/* Carries out the part of the update that follows the disk: outputs, links and the deadline. */
void server_send(struct sim_server *s);

/* Reports a violation; only the first call has an effect. rule is a short name, one of rules.h if `torture` has the
 * same rule, and the other arguments give the details. If the ensemble is adrift, only unconditional rules are
 * reported. */
void violation(struct world *w, const char *rule, const char *format, ...) __attribute__((format(printf, 3, 4)));
void unconditional(struct world *w, const char *rule, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* who: "zoo3", "client2" or "world". */
void trace_line(struct world *w, const char *who, const char *format, ...) __attribute__((format(printf, 3, 4)));
void trace_server(struct sim_server *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
void trace_free(struct trace *t);
static inline bool tracing(const struct world *w)
{
    return w->trace.mode != TRACE_OFF;
}
/* Returns whether the trace includes the lines that scenarios omit. */
static inline bool tracing_all(const struct world *w)
{
    return w->trace.mode != TRACE_OFF && !w->trace.events_only;
}

#endif
