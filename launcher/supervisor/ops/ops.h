/* Operations: the requests of commands while they are executed.
 *
 * The supervisor has one thread, so an operation never blocks. ops.c calls its `begin` once, and then its `done` at the
 * end of each loop iteration. When `done` returns true, ops.c sends the result. ops_kill.c is the example to read.
 *
 * An operation stops, changes and starts servers only through jobs (op_jobs.h). */
#ifndef LAUNCHER_OPS_H
#define LAUNCHER_OPS_H

#include "launcher/protocol/outcome.h"
#include "launcher/supervisor/launch.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/terminal/advice.h"

/* The phases that all operations pass. */
enum op_phase {
    PHASE_WAITING,        /* `done` has not returned true yet */
    PHASE_AWAITING_OWNER, /* `begin` is called again when another command has finished */
    PHASE_CLOSING_PROBE,  /* the session of the test write still exists */
    PHASE_ASKING_STATUS,  /* the servers have been asked for the status in the last line */

    /* The operation has no caller any more. */
    PHASE_FINISHING_JOB, /* a job must complete */
    PHASE_ENDED,         /* a later event can still name its command */
};

/* The receiver of an operation's result. */
enum op_caller {
    CALLER_WAITS,
    CALLER_WILL_LEAVE, /* --no-wait: it gets its answer when the fault has begun */
    CALLER_HAS_LEFT,   /* the operation continues, and a failure goes to the event log */
};

/* The data that all operations share. Data of one command belong in its `state`. */
struct op {
    struct list link;
    struct command_client *client;
    struct supervisor *supervisor;
    int64_t serial;   /* number of the operation, from 1 */
    const char *name; /* of the verb */
    const struct op_type *verb;
    const struct fault *fault; /* with this name, or NULL */
    char *line;                /* its command line without the program's name, or "" */
    char *test;                /* the running test that owns its fault, or NULL (ops_disarm.c) */
    enum op_phase phase;
    enum op_caller caller;
    int64_t since_us;
    int64_t unavailable_before_us; /* supervisor.unavailable_us when it started */
    int64_t losses_before;         /* losses_count() when it started */
    bool awaits_plan;              /* `up` has started no server (op_start_after_plan()) */
    bool keeps_data;               /* it fails if writes are lost while it runs */
    bool target[MEMBERS_MOST];     /* by index */
    struct event *deadline, *tick, *again;
    bool ends_with_status; /* VERB_STATUS, except for the boot of a temporary ensemble */
    int64_t status_id;
    json_t *request; /* NULL for a boot */
    /* The state of op_jobs.c. */
    size_t n_jobs;     /* that have not ended */
    struct job *hold;  /* reserves its scope, or NULL */
    struct job *turn;  /* waits for an owner, and then reserves the servers for one call of `begin` or `done` */
    bool has_new_turn; /* op_claim() has returned false during this call */
    bool has_failed;   /* a job has failed, or another command has ended a job or the hold */
    /* The answers to its control messages. */
    struct {
        int64_t first, last; /* ids of the messages */
        bool answered;
    } messages;
    /* The result. */
    bool refused;
    int exit_code;
    char *error;      /* error message if exit_code is not 0 */
    char *note;       /* lines shown at the end */
    json_t *fields;   /* the fields that only this command adds to the last line */
    enum op_outcome outcome;
    char *hint;            /* what to do if it times out, or NULL */
    struct op_advice {
        struct advice advice;
        unsigned places; /* bits of enum advice_place */
    } *advice;           /* the commands of op_advise() */
    size_t n_advice;
    void *state; /* of its verb: op_type.state_size bytes, zero at first */
};

enum {
    VERB_STATUS = 1,    /* the last line has the status of the servers, requested at the end */
    VERB_QUIET = 2,     /* the command receives no events */
    VERB_REPORT = 4,    /* the last line has targets, outcome and the length of the outage */
    VERB_ALWAYS = 8,    /* it never waits for a reset, and is allowed while the cluster stops */
    VERB_FOREIGN = 16,  /* read-only: allowed for an attached ensemble */
    VERB_INJECTS = 32,  /* its state is a struct injecting (ops_inject.h) */
    VERB_CHANGES = 64,  /* its state is a struct changing (ops_members.h) */
    VERB_REVERTS = 128, /* it calls ending_plan() itself */
};

/* How a request is carried out. Each file ops_NAME.c registers its requests in the table NAME_ops, which
 * op_tables.c lists. The faults that only have a description (launcher/cluster/faults/fault.h) need none. */
struct op_type {
    const char *name; /* of the request; NULL terminates a table */
    /* Starts the operation. False if it has ended already. */
    bool (*begin)(struct op *o, const json_t *request);
    /* Whether the operation is complete; called at the end of loop iterations. NULL: it never is. */
    bool (*done)(struct op *o);
    int flags;                  /* VERB_* */
    size_t state_size;          /* of op.state */
    /* Receives each event of the servers; may be NULL. */
    void (*on_event)(struct op *o, const struct event_line *event);
    /* Receives each answer to a control message; NULL: op_on_answer(). */
    void (*on_answer)(struct op *o, const json_t *answer);
    /* What it waits for, which the caller frees. Default, and if it returns NULL: the state of the ensemble. */
    char *(*missing)(const struct op *o);
    /* Checks the status in the last line, which is later than `done`, and may fail the operation. May be NULL. */
    void (*confirm)(struct op *o);
    /* Frees or cancels what is left when the command has its answer, or has gone. */
    void (*drop)(struct op *o);
    /* For a variant of a request: returns true if this type carries it out, instead of the one without this function.
     */
    bool (*takes)(const json_t *request);

    /* --- for a fault that has files or processes in the supervisor --- */

    /* Starts and stops processes as the injected faults say. */
    void (*apply)(struct supervisor *s);
    /* Whether these processes are ready, or cannot be. If not, `done` is called again soon. */
    bool (*settled)(struct op *o);
    /* Appends control messages that name files, if they have changed. starts: the process of the server is new. */
    void (*put_messages)(struct bytes *b, struct server *v, bool starts);
};
extern const struct op_type *const op_tables[]; /* terminated by NULL; defined in op_tables.c */
#define op_types_each(t)                                                                                               \
    for (const struct op_type *const *table = op_tables, *t; *table; table++)                                          \
        for (t = *table; t->name; t++)

/* --- for the event loop --- */

extern const struct supervisor_hooks op_hooks;

/* Starts the operation that a command requests. */
void op_begin(struct command_client *c, const json_t *request);
/* Starts the boot for the command that started the supervisor. */
void op_begin_boot(struct command_client *c, const struct supervisor_options *options);
/* Ends the operation without sending anything. */
void op_drop(struct op *o);
/* Ends the operations whose conditions hold. */
void ops_end_iteration(struct supervisor *s);
/* Whether an operation is about to send its last line. */
bool ops_ending(const struct supervisor *s);

/* --- for the verbs --- */

/* Ends the operation with an error, and frees the operation and why. Returns false, as `begin` must then do. */
bool op_refuse(struct op *o, int exit_code, char *why);

/* Returns the text of a command for `error`, which is formatted as by advice_new(). The text belongs to the operation.
 * The last line lists these commands in the order of the calls. */
const char *op_advise(struct op *o, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Does the same for a list that the caller has built. Takes ownership of it. */
const char *op_suggest(struct op *o, struct advice advice);

enum advice_place { IN_ERROR = 1, IN_HINT = 2, IN_NOTE = 4 };
/* Does the same for `hint` or `note`. The last line lists the command of a hint only after op_fail_with_hint(). */
const char *op_advise_in(struct op *o, enum advice_place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Sets `error` to the text, followed by the hint if there is one. Frees the text. */
void op_fail_with_hint(struct op *o, char *error);

/* Ends the operation with exit code 0 because there is nothing to do; takes ownership of note. `begin` must then return
 * false. */
void op_nothing(struct op *o, char *note);

/* Gives the operation a new number for its next step. `timeline` shows the events of one number as one incident. */
void op_begin_incident(struct op *o);

/* Whether a write was acknowledged since it started, or a permanent fault prevents writes. */
bool op_writes_known(const struct op *o);

/* The impact of an operation on the leader. */
enum op_impact {
    IMPACT_KEEPS_LEADER,    /* only learners are affected */
    IMPACT_SILENCES_LEADER, /* the command returns before the other servers time out */
    IMPACT_REPLACES_LEADER, /* the command waits for the election */
    IMPACT_RESTORES,        /* servers or links are back, with or without an election */
};
/* Returns the outcome of an operation with this impact, in the present state of the ensemble. */
enum op_outcome op_outcome_after(const struct op *o, enum op_impact impact);

/* Whether it is at_us or later. If not, `done` is called again at that time. */
bool op_past(struct op *o, int64_t at_us);

/* Returns all cut links between servers as an array of [from, to]; NULL if there are none. A new reference. */
json_t *cut_links(const struct supervisor *s);
/* Records and sends a line that describes the fault. */
void op_headline(struct op *o, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Does the same for a fault that follows one client. sessions: an array with its sessions, which is borrowed. */
void op_headline_of_client(struct op *o, const char *text, json_t *sessions);
/* Returns the server that `stepdown --to` has chosen; NO_SERVER for each other operation. */
int64_t op_successor(const struct op *o);
/* Records and sends a line about a step that the operation has just taken for one server, or for all its targets if v
 * is NULL. Frees the text. */
void op_report_step(struct op *o, const struct server *v, char *text);
/* Records that the fault has had no effect, and makes the command print a warning. reason: why it has had none. */
void op_missed(struct op *o, const char *reason);
/* Does the same for a fault that has ended before any server detected it. */
void op_undetected(struct op *o, const char *reason);

/* Records that the operation has failed after its caller has left. */
void op_record_failure(struct op *o, const char *reason);

/* --- op_targets.c: a function that selects or checks targets returns false if it has refused the request --- */

/* Marks the targets. Returns 0, or an exit code with *why. running: `all` and `random` include running servers only. */
int op_choose_members(struct op *o, const char *text, bool running, char **why);
/* Does the same, but `all` and `random` include only the eligible servers, which are given by index. */
int op_choose_among(struct op *o, const char *text, const bool *eligible, char **why);
/* Marks the targets of a request, running or not. */
bool op_begin_targets(struct op *o, const json_t *request);
/* Marks the targets of a request, all of which must run. */
bool op_begin_running(struct op *o, const json_t *request);
/* Marks the targets of a request, all of which must be in a state that allows the event. */
bool op_choose_for_signal(struct op *o, const json_t *request, enum supervise_event event);
/* Applies the event to each target whose state allows it. Starts to measure an outage if this causes one. */
void op_signal_targets(struct op *o, enum supervise_event event);
/* Does the same for the start of servers. */
void op_start_targets(struct op *o, struct start_request request);
/* Does the same for a JOB_CHANGE with SCOPE_DATA, which kills the targets. The operation must have claimed them
 * (op_jobs.h). */
struct job_steps;
void op_change_targets(struct op *o, struct job description, const struct job_steps *steps);

/* Checks that the engines of these servers, given by index, have the ability. For a fault of links, it also checks the
 * servers at their other ends. */
bool op_servers_able(struct op *o, const bool *servers, enum ability what);
/* Checks the same for the targets. */
bool op_able(struct op *o, enum ability what);
/* Checks that each target is zkserver, for a fault that acts inside of it. */
bool op_able_inside(struct op *o);

/* Returns the first target if `after` is NULL, else the next one. Returns NULL after the last. */
struct server *op_next_target(const struct op *o, const struct server *after);
#define targets_each(v, o) for (struct server *v = op_next_target(o, NULL); v; v = op_next_target(o, v))

member_set op_target_set(const struct op *o);
bool op_targets_leader(const struct op *o);
bool op_any_target_is(const struct op *o, enum server_state state);
/* Returns true if all targets accept connections. */
bool op_targets_listen(const struct op *o);
/* Returns true when all targets have answered a status request, which it sends. A resumed server first sends old
 * events, so its state is valid only then. */
bool op_targets_reported(struct op *o);

/* Returns the ids of the targets as a new array. */
json_t *op_target_ids(const struct op *o);
/* Appends the names of the targets: "zoo1, zoo3". */
void op_put_targets(struct bytes *b, const struct op *o);
/* Returns the same as a string, which the caller frees. */
char *op_targets_text(const struct op *o);

/* --- endings.c --- */

/* Reverts the fault after this time; 0: never. client: the text of the one client that the fault follows, or "". */
void ending_plan(struct op *o, int64_t lasts_ms, const char *client);
/* A new process ends the faults of the previous one, so this cancels their reversion. */
void endings_server_starts(const struct server *v);
/* Reverts the faults whose time has passed while another command owned their servers. */
void endings_end_iteration(struct supervisor *s);
/* Returns a new array with a struct status_ending for each fault of a server that waits for its reversion. */
json_t *endings_json(struct supervisor *s);

/* --- ops_boot.c --- */

extern const struct op_type op_boot, op_boot_no_start;
/* Starts all servers of a new supervisor or of an attached ensemble, and marks them as targets. */
void op_start_all(struct op *o);
/* Returns true when all started servers serve, or fails the operation and returns true when some cannot. */
bool op_boot_done(struct op *o);
/* Fails the operation if a server has crashed, or the leader has gone, since op_boot_done(). */
void op_boot_confirm(struct op *o);

/* --- ops_cluster.c: attach, down, status, watch, wait --- */

extern const struct op_type op_boot_attached;
bool op_at_once(struct op *o); /* returns true */

/* --- ops_requests.c: faults at one request of a client (struct fault.at_request) --- */

extern const struct op_type op_at_request;
/* Records that such a fault was triggered, if the answer of a server reports this. Its operation may have ended. */
void at_request_take_answer(struct supervisor *s, const json_t *answer);

/* --- ops_disarm.c --- */

/* Assigns the fault of a new operation to the test that its request names, if any. */
void op_assign_to_test(struct op *o, const json_t *request);

/* --- ops_usage.c --- */

/* Deletes the counts of requests and the marks, and sets a new origin. No server may be running. */
void usage_clear(struct supervisor *s);

/* --- ops_name.c --- */

/* Writes the names and the present addresses of the servers, if the cluster has host names and they have changed. */
void hostnames_publish(struct supervisor *s);

/* --- ops_extension.c --- */

/* Call `begin` and `end` of the registered extension, if there is one (extension.h). */
void extension_begin(struct supervisor *s);
void extension_end(void);
/* Returns the type of a request with this name if the extension answers it, else NULL. */
const struct op_type *extension_op(const char *name);

/* --- ops_message.c: expire, stepdown --- */

/* Whether the server has answered or exited. */
bool op_message_done(struct op *o);
/* Takes the answer to a control message if it belongs to this operation. */
void op_on_answer(struct op *o, const json_t *answer);

/* --- cluster_json.c --- */

/* Returns the cluster as `status --json` prints it, a new reference. A server is silent if it has not answered the
 * request with this id. */
json_t *cluster_json(struct supervisor *s, int64_t status_id);

#endif
