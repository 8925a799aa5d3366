/* An ensemble with writing clients, for the trials of `torture --recovery`.
 *
 * A trial is sequential code: it sends a command and waits for a condition. The clients write and the events of the
 * servers arrive during these waits. Servers are identified by their id, from 1. */
#ifndef LAUNCHER_RECOVERY_RIG_H
#define LAUNCHER_RECOVERY_RIG_H

#include <signal.h>

#include "control/recovery_step.h"
#include "launcher/cluster/server_state.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/tools/torture/verdict/history.h"

/* All pointers are borrowed. */
struct rig_options {
    const struct globals *g;
    const char *engine; /* value of --engine, or NULL */
    bool has_jvm;       /* a server runs Apache ZooKeeper */
    int voters;
    const struct topology *settings; /* the lines of --set */
    const char *default_tmp;         /* the folder to use if TMPDIR is not set; NULL: /tmp */
    volatile sig_atomic_t *interrupts;
};

struct rig_server {
    enum server_state process;
    struct view view;
    bool isolated;
    char *last_words; /* why it crashed, or NULL */
    char *address;    /* for clients: "127.0.0.1:2182" */
    /* The last epoch that it has acknowledged, one that must be on its disk, and one that a later vote has lacked. */
    int64_t offered_epoch, stored_epoch, lost_epoch;
    /* Its client, which exists while the server serves. */
    struct zk *zk;
    int pending;       /* number of writes without a reply */
    int64_t opened_us; /* when the client has requested its session */
    int64_t due_us;    /* time of the next write or connection attempt */
};

/* The evidence that a write has been committed. WRITE_DELETED: the session of its ephemeral znode was closed. */
enum write_state { WRITE_SENT, WRITE_READ, WRITE_ACKNOWLEDGED, WRITE_DELETED };

struct rig_write {
    enum write_state state;
    int64_t owner;    /* the session of an ephemeral znode, or 0 */
    int64_t until_us; /* the znode may disappear after this time */
};

/* The ensemble has voters only, or also an observer. With SHAPE_CHANGING, clients can change the members. */
enum rig_shape { SHAPE_VOTERS, SHAPE_OBSERVER, SHAPE_CHANGING };

struct rig {
    const struct rig_options *o;
    struct cluster_handle ensemble, events; /* the connections for commands and for events */
    struct rig_server servers[MEMBERS_MOST + 1];
    enum rig_shape shape;
    int n; /* voters and observers; 0 if the ensemble is not running */
    int64_t tick_us, patience_us;
    int last_started; /* id */
    bool is_broken;   /* the supervisor has exited */
    /* The writes of the present trial. Write number i creates the znode ROOT/i. */
    char root[32];
    bool has_root;
    struct rig_write *writes;
    size_t n_writes, acknowledged;
    size_t value_size;     /* the minimal size of the next values, in bytes */
    bool is_quiet;         /* the clients send nothing by themselves */
    bool lacks_ephemerals; /* the servers allow only local sessions */
    int hurried;           /* number of writes that may still be sent at a high rate, during a recovery */
    json_t *step;          /* the event of the last fault at a step, or NULL */
    json_t *loss;          /* the first event `writes-lost` that the trial does not intend, or NULL */
    int trials;
    /* A recovery lasts from the last fault or start that leaves a quorum until all running servers serve. */
    int64_t changed_us; /* the start of the present one; 0 if there is none */
    int64_t slowest_us; /* the longest one of the present trial */
};

/* Starts an ensemble. is_patient: its tickTime is as long as for a JVM. Returns 0, or an exit code after it has printed
 * a message. */
int rig_open(struct rig *r, const struct rig_options *o, enum rig_shape shape, bool is_patient);
/* keep: the folder of the ensemble is not deleted. */
void rig_close(struct rig *r, bool keep);
/* Begins the writes of another trial. */
void rig_begin_trial(struct rig *r);
/* Declares that the losses whose events have arrived are intended. */
void rig_accept_loss(struct rig *r);

/* --- state --- */

/* Returns the id of the leader that serves and is neither paused nor isolated; 0 if there is none. */
int rig_leader(const struct rig *r);
/* Returns the id of a server that has crashed; 0 if there is none. */
int rig_crashed(const struct rig *r);
/* Returns true if the server runs, and is neither paused nor isolated. */
bool rig_runs(const struct rig *r, int id);
/* Returns true if there is a leader, and each such server serves. */
bool rig_has_recovered(const struct rig *r);
/* Returns true if the timeouts are shorter than with `is_patient`, so that a busy machine can cause them. */
bool rig_has_short_tick(const struct rig *r);
/* Returns true if the server runs, is neither paused nor isolated, and serves. */
bool rig_serves(const struct rig *r, int id);

/* --- waiting --- */

/* Lets the clients write until the condition holds. Returns false if a server has crashed, after Ctrl-C, or if it takes
 * longer than any recovery should. */
typedef bool rig_condition(const struct rig *r, int64_t arg);
bool rig_wait(struct rig *r, rig_condition *holds, int64_t arg);
/* Lets the clients write for this time. */
bool rig_pass(struct rig *r, int64_t us);

/* --- commands. A command that returns a bool waits like rig_wait(). --- */

/* Sends a verb such as "isolate" for one server, or for all if id is 0. Does not wait for its effect. */
void rig_send(struct rig *r, const char *verb, int id);
/* Cuts the link between two servers until `heal`. */
void rig_part(struct rig *r, int a, int b);
/* Returns when each running server has carried out the earlier commands, and their events have arrived. */
void rig_settle(struct rig *r);
bool rig_kill(struct rig *r, int id);
/* verb: "restart", or "lose-data" for an empty server. */
bool rig_start(struct rig *r, const char *verb, int id);
/* Sets a fault for a step of this server, or with id 0 of the next leader or follower. Returns NULL, or why it was
 * refused, which the caller frees. */
char *rig_set_trap(struct rig *r, struct step_trap trap, int id);

/* --- data --- */

/* Waits until further writes have been acknowledged, and the leader's client is connected. */
bool rig_write(struct rig *r);
/* Sends writes to a server that cannot commit them, and gives it this time to log them. */
bool rig_write_in_vain(struct rig *r, int id, int64_t us);
/* Makes the disk of the server `slow`, or with 0 each disk, slow until `heal`. Then cuts the power of all servers
 * directly after an acknowledged write. A JVM supports neither, so an ensemble with one is only killed. */
bool rig_black_out(struct rig *r, int slow);
/* Reads the znodes of the trial from all servers that serve into h->trees. A znode that was read must never be
 * lost, so its write becomes WRITE_READ. */
bool rig_read(struct rig *r, struct client_history *h);

#endif
