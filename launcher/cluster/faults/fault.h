/* The faults. Each of them has one file in this folder, which describes it completely: the command, what is stored
 * about it, its texts, the control message for the servers, and how `torture` uses it. Pure.
 *
 * heal, status, why, watch, the page, torture, --for and restarts find the faults in fault_list, so a new fault needs
 * no change in them. Other files name a fault only for a reason of their own: the supervisor has operations for faults
 * that do more than to store a setting, incidents and `why` explain signals and expiries, and tools such as
 * `postmortem` send particular faults. To add a fault that lasts until `heal`, write
 *
 *   launcher/cluster/faults/NAME.c     `const struct fault fault_NAME`, such as slow.c or drop_request.c
 *   fault_list.c               its entries in both tables, in the order of the help
 *   launcher/protocol/request_rows.h   the fields of its request
 *   server/faults/NAME.c       if it acts inside the server: `NAME_messages` with its control message, and its name in
 *                              server/faults/message_tables.c
 *   tests/e2e/faults/test_NAME.py
 *   tests/fixtures/calls.py    a call of its method, which each fixture then runs
 *
 * and run `make update`.
 *
 * What is stored for a server is the object `faults` of `status --json`. A message is sent when it differs from the
 * last one, and a new process gets it before it starts. So a fault remains when a process restarts, unless its
 * description says that it ends with the process. Files, sockets and processes stay in launcher/supervisor:
 * apply.c applies the faults, and ops_inject.c injects and heals them. Each control message to a server is answered.
 * `isolate`, `partition` and `stepdown` check whether writes are acknowledged only after all servers have answered,
 * because some bytes may still pass before that. */
#ifndef LAUNCHER_FAULT_DESCRIPTION_H
#define LAUNCHER_FAULT_DESCRIPTION_H

#include <jansson.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/rnd.h"
#include "launcher/cluster/faults/common/links.h"
#include "launcher/terminal/verb.h"

/* Faults and changes that not every kind of server supports on every machine (launcher/cluster/members/kind.h). */
enum ability {
    ABLE_ANYWAY,
    ABLE_TO_PREFER,
    ABLE_TO_SHIFT_CLOCK,
    ABLE_TO_LOSE_LINKS,
    ABLE_TO_CHANGE_MEMBERS,
    ABLE_TO_FIND_STEPS
};

/* The target of a random fault of `torture`. */
enum hits {
    HITS_SERVER,
    HITS_ALL,     /* all servers; only while there is no other fault */
    HITS_LEADER,  /* the server that is the leader when the supervisor receives the request */
    HITS_LEADING, /* the server that was the leader in the last status */
    HITS_SIDES,   /* the links between two groups of servers */
    HITS_SESSION, /* the session of a client */
};

/* A use of a fault by `torture`. */
struct random_fault {
    const char *name; /* NULL terminates a list */
    const char *done; /* description for the progress line, such as "killed" */
    enum hits hits;
    bool deposes;                                      /* as in struct history_fault */
    long least_ms, most_ms;                            /* its duration; 0: it ends without another request */
    const char *words;                                 /* command line after the target; or NULL */
    void (*details)(struct rnd *rnd, json_t *request); /* changes the request at random; or NULL */
};

#define RANDOM_FAULTS(...) LIST_OF(struct random_fault, __VA_ARGS__)

/* Why sessions expire during a fault of the server to which their clients are connected. */
struct session_cause {
    const char *cause;  /* a word for programs that evaluate `why --json`; NULL terminates a list */
    const char *option; /* only if the command has this option; NULL: always */
    const char *did;    /* follows the command: "closed the client's connection" */
    const char *then;   /* continues the sentence */
    bool at_once;       /* otherwise only if the fault lasts long enough */
};
extern const struct session_cause fault_cuts_sessions[]; /* of a fault that cuts links between servers */

/* What a command reports in the end. */
enum fault_result {
    SHOWS_NOTE,      /* the `note` of the result, if it has one */
    SHOWS_ADVICE,    /* the same, but after the length of the outage, because it ends with a command */
    SHOWS_WRITES,    /* whether writes continue without the targets */
    SHOWS_DETECTION, /* the same, and when the other servers detect the fault */
    SHOWS_ROLES,     /* the roles of the targets, and how long they took */
    SHOWS_START,     /* the same for targets that may never have run */
};

/* The functions receive the injected faults of a server as one object, with the fields of `faults` in `status --json`.
 * So what is stored is what programs read. All functions and texts may be NULL. */
struct fault {
    struct verb verb;

    /* --- what is stored --- */

    /* A fault that belongs to no server: the program that has it, such as "the KDC". */
    const char *owner;

    /* The fields of this fault, separated by blanks. Default: the name of the verb. `heal` deletes them. */
    const char *fields;
    /* Those of them that end with the process of the server. */
    const char *process_fields;
    /* A further field with the list of the clients that the fault follows (one_client.h); NULL if it follows none. */
    const char *clients_field;
    /* Changes the fields as the request says. Default: stores the options of the request as an object. */
    void (*store)(json_t *faults, const json_t *request);
    /* Called for the faults of the other servers when those of one are healed. */
    void (*forget)(json_t *faults, size_t healed);

    /* --- what people read --- */

    /* Describes the fault with fault_line(). */
    void (*describe)(json_t *lines, const json_t *faults);
    /* Describes a fault of several servers. ids: of the servers, by index. A fault without one of these functions does
     * not last. */
    void (*describe_all)(json_t *lines, const struct links *l, const int *ids);
    /* Appends the line that the command prints first. who: the targets. Default: "NAME: WHO; " and the description. */
    void (*headline)(struct bytes *b, const char *who, const json_t *request);
    /* Appends what happened in an incident that begins with this fault; it follows the names of the servers. server:
     * the first target. cut: that field of the event `fault`. Default: the headline alone describes the incident. */
    void (*incident)(struct bytes *b, int64_t server, const json_t *cut);
    enum fault_result shows;
    bool lists_absent; /* the result ends with the servers that are still down or paused */
    bool acts_later; /* the command begins no incident, because the fault acts at a later write */
    const struct session_cause *ends_sessions; /* for `why SESSION` */
    /* Why the server exits at its next write, such as "its disk is full"; NULL if it does not. `heal` restarts it. */
    const char *(*fatal)(const json_t *faults);
    /* The error if the request removes the fault, but no target has it. Default: this is no error. */
    const char *none;
    /* The error if all targets have it already; their names follow. Default: this is no error. */
    const char *again;

    /* --- what it does --- */

    /* The control message ("cmd") that sets the fault in a server. Several faults can share one. Default: the name of
     * the verb; "": none. It is sent when it changes, and before a new process starts. */
    const char *message;
    /* Adds fields to this message. Default: "on", and the options. */
    void (*put)(json_t *message, const json_t *faults);
    /* Adds fields for an effect that the request has only once. The command reports the answers of the servers.
     * now_us: no server has the message yet. */
    void (*act)(json_t *message, const json_t *request, int64_t now_us);
    /* Sets what the launcher itself does with the packets of the server. */
    void (*affect)(struct links *l, size_t server, const json_t *faults);
    /* Returns in how many directions the request cuts links between servers: 2, or 1 if the command does not wait for
     * the reaction of the other servers. Default: it cuts none. */
    int (*cuts)(const json_t *request);

    /* A fault at the next request of a client, for which the command waits: its name in the control message `lose`,
     * such as "reply lost", and what it hits, such as "write". */
    const char *at_request, *hits;

    const struct random_fault *at_random; /* how `torture` uses it */

    /* --- where it is possible --- */

    bool running; /* the targets must run */
    enum ability needs;
    /* Why the fault is impossible in a server that runs Apache ZooKeeper, and an alternative; NULL if it is possible.
     */
    const char *not_in_apache;
};

extern const struct fault *const fault_list[]; /* terminated by NULL; defined in fault_list.c */
enum { FAULTS_MOST = 48 };

/* Returns the fault with this verb, or NULL. */
const struct fault *fault_find(const char *verb);

/* Sets a field to a number; 0 deletes it. For store(). */
void fault_put_number(json_t *faults, const char *field, int64_t value);
/* Returns the values of these options in the request, or their defaults; a new reference. */
json_t *fault_options_of(const struct option_row *params, const json_t *request);
/* Returns true if the fault lasts until `heal`. */
bool fault_lasts(const struct fault *f);
/* Returns true if a server with these faults has this one. */
bool fault_is_in(const struct fault *f, const json_t *faults);
/* Deletes its fields, except clients_field; of_process: only those that end with the process. */
void fault_remove(const struct fault *f, json_t *faults, bool of_process);
/* Returns the fault that makes a server with these faults exit at its next write, and *why, its text. Returns NULL if
 * there is none. */
const struct fault *fault_fatal(const json_t *faults, const char **why);
/* Returns what a fault will do to the server at a later write, such as "will be killed at step `commit` ...". The
 * caller frees the text. Returns NULL if there is no such fault. */
char *fault_later(const json_t *faults);
/* Changes the fields as the request says. */
void fault_store(const struct fault *f, json_t *faults, const json_t *request);

/* For verbs with --delay and --jitter: `check`, and random values. */
const char *fault_check_jitter(json_t *request);
void fault_random_delay(struct rnd *rnd, json_t *request);

/* Appends the line that the command prints first. */
void fault_headline(struct bytes *b, const struct fault *f, const char *who, const json_t *request);

/* Adds a line to a description. cause: a word for programs that evaluate `why --json`. what: follows the server's name.
 */
void fault_line(json_t *lines, const char *cause, const char *what);
/* The same with a text in b, which is freed. */
void fault_line_take(json_t *lines, const char *cause, struct bytes *b);
/* Adds the last line in a few words, for tables and diagrams: "disk full". Default: the name of the verb. */
void fault_brief(json_t *lines, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns these words for all faults of a server, an array; a new reference. */
json_t *fault_briefs(const json_t *faults);
/* Adds a line about several servers. at: their indexes. what: a whole sentence. */
void fault_line_all(json_t *lines, const char *cause, const char *what, const bool at[MEMBERS_MOST], const int *ids);

#endif
