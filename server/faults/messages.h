/* The control messages of the supervisor, most of which inject faults. Each is one line of JSON with an id, which the
 * answer repeats. Without a supervisor they do not exist.
 * Each subject has a file, NAME.c, which ends with its table, NAME_messages. A new file needs an entry in
 * message_tables.c.
 *
 * The answer is {"t":..,"sid":1,"fact":"answer","id":7}, with "error" if the message could not be carried out. */
#ifndef FAULTS_MESSAGES_H
#define FAULTS_MESSAGES_H

#include "base/bytes.h"
#include "base/list.h"
#include "control/crash_point.h"
#include "control/point_fault.h"
#include "faults/control.h"
#include "faults/network.h"
#include "net/net.h"
#include "request/core.h"
#include "runtime/security.h"

/* A crash point (crash.c). All pointers are borrowed. */
struct crash {
    struct net *net;
    struct core *core;
    struct control_channel *control;
    enum crash_point step;
    bool power_loss; /* simulate a power failure: data that was not synced is lost */
    int64_t zxid;    /* zxid of the write; 0 until it is proposed */
};

/* All pointers are borrowed. */
struct messages {
    struct stepper *stepper;
    struct net *net; /* NULL before messages_begin(), like core */
    struct core *core;
    struct security *security; /* set before messages_begin(), like conf */
    const struct conf *conf;
    struct control_channel *control;
    struct list expiring; /* struct expiry: sessions whose end is not committed yet */
    struct crash crash;
    struct steps *steps; /* NULL until a fault is set for a step of a recovery */
    struct {
        uint64_t submitted, persisted;
    } tickets;                 /* of the last disk operations */
    struct recorder *recorder; /* NULL unless `follow` records a request */
    struct usage *usage;       /* NULL unless the server counts requests */
    struct znode_copy *copies; /* of the znodes that commands are reading in parts; the newest first */
    struct term *term;         /* NULL unless the server has a ledger */
    bool has_copy;             /* the message "copied" has arrived */
    bool leaves_admin_port;    /* the message "leave_admin_port" has arrived */
    struct {
        int64_t id, op;
        enum point_fault fault;
    } losing;                  /* the fields of the last message "lose" */
    struct bytes early;        /* messages received before messages_begin() */
};

/* Starts to accept control messages. Messages for the disk are carried out immediately; others wait for
 * messages_begin(). */
void messages_init(struct messages *o, struct control_channel *control);
void messages_begin(struct messages *o, struct net *n);
/* Returns to the state before messages_begin(), because the network and the core are about to be freed. */
void messages_suspend(struct messages *o);
void messages_free(struct messages *o);
void messages_take(struct messages *o, struct slice line);
/* Sends the answers that are complete. Call it once per loop iteration. */
void messages_end_iteration(struct messages *o);

/* --- for the files with messages --- */

struct message {
    const char *name; /* the value of "cmd"; NULL terminates a table */
    void (*take)(struct messages *o, struct slice line);
    bool early; /* possible before messages_begin() */
};
extern const struct message *const message_tables[]; /* terminated by NULL; defined in message_tables.c */

/* Returns an integer field, or `missing` if there is none. */
int64_t message_number(struct slice line, const char *key, int64_t missing);
/* Returns whether a field has this value. A text is compared with its quotation marks. */
bool message_says(struct slice line, const char *key, struct slice value);
/* Reads the delays, the bandwidth and the limits of a network fault. Returns NULL, or why they are refused. (clients.c)
 */
const char *message_pace(struct slice line, struct net_fault *f);
/* Returns the id of a session, which is written as "0x1f" with its quotation marks; 0 for other values. (expire.c) */
int64_t message_session(struct slice quoted);
/* Appends the text of a field that is written in hexadecimal: "2f61" is "/a". */
void message_hex(struct slice line, const char *key, struct bytes *text);
/* Returns the id of a message as JSON. */
struct slice message_id(struct slice line);

/* Answer a message, with a reason if it cannot be carried out. */
void message_done(struct messages *o, struct slice line);
void message_refuse(struct messages *o, struct slice line, const char *why);
/* Begins an answer with more fields, which ends with control_end(). */
struct json_writer *message_answer(struct messages *o, struct slice id);

/* Answer messages whose sessions are closed; free the messages that wait for this. */
void expiries_end_iteration(struct messages *o);
void expiries_free(struct messages *o);

/* Reports the ephemeral znodes of the sessions that a step of the core has expired. (ephemerals.c) */
void ephemerals_report_expiries(struct messages *o, const struct update *u);

/* Frees o->copies. (committed.c) */
void znode_copies_free(struct messages *o);

/* Ends the recording for `follow`, if there is one. (follow.c) */
void recorder_end(struct messages *o);

/* --- what clients cost (usage/usage.c) --- */

/* Called after messages_begin(), so that the results of requests are counted. */
void usage_begin(struct messages *o);
/* Counts the event if it is a request of a client. Called after each step of the core, before the reply is sent. */
void usage_take_event(struct messages *o, const struct event *e);
/* Records the clients of the sessions that were opened in this iteration. */
void usage_end_iteration(struct messages *o);
void usage_free(struct messages *o);

/* --- the writes that a leader applies (term.c) --- */

/* Called after messages_begin(), and after each step of the core. */
void term_begin(struct messages *o);
void term_update(struct messages *o);
void term_free(struct messages *o);

/* --- crash points: the server ends at a step of the next write (crash.c) --- */

/* Called after each step of the core. It does not return if the crash point is reached. */
void crash_update(struct crash *d, const struct update *u);
/* Called after an update was carried out. */
void crash_done(struct crash *d);
/* Simulates a power failure, and adds what was lost to an event. The process must not continue. */
void crash_lose_power(struct json_writer *line);

/* --- faults at a step of a recovery (steps.c) --- */

/* Called after each step of the core. If the step of the recovery is reached, it returns when the process continues. */
void steps_update(struct messages *o, const struct event *e, const struct update *u);
void steps_free(struct messages *o);

#endif
