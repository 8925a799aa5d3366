/* What the supervisor, the keepers and the commands share about the services of `spawn`: names, states, events and
 * messages. Pure.
 *
 * A keeper is the parent of one service (testing/services/keeper.h). It sends the request `keep`, and its connection
 * then stays open. The supervisor sends orders on it, and the keeper sends reports. No message contains a command. */
#ifndef LAUNCHER_SERVICES_H
#define LAUNCHER_SERVICES_H

#include "base/bytes.h"
#include "launcher/protocol/fields.h"

#define SERVICE_PREFIX "service:"
/* The log of a service in the cluster's folder, as a format for its name. */
#define SERVICE_LOG "logs/service-%s.log"

enum { SERVICES_MOST = 32, SERVICE_RESTARTS_MOST = 3 };
/* The time between SIGTERM and SIGKILL for `stop` and `restart`, as for a server. */
enum { SERVICE_STOP_WITHIN_MS = 5000 };

/* Returns NULL if a word can be the name of a service. Otherwise returns an error message, which the caller frees. */
char *service_name_problem(const char *name);

/* Returns true if a word of the target begins with SERVICE_PREFIX. */
bool target_has_service(const char *target);
/* Returns the names in a target such as "service:a,service:b", as a new array. Returns NULL with *why, which the caller
 * frees, if a word is no service. */
json_t *target_service_names(const char *target, char **why);

/* --- the status --- */

enum service_state {
    SERVICE_STARTING, /* its keeper is about to start a process */
    SERVICE_RUNNING,
    SERVICE_PAUSED,
    SERVICE_STOPPING,
    SERVICE_DOWN,    /* a command has ended it */
    SERVICE_EXITED,  /* with the status 0 */
    SERVICE_CRASHED, /* with another status, or by a signal that no command has sent */
    SERVICE_STATES
};
const char *service_state_name(enum service_state state);
/* Returns true if the service has a process, or is about to get one. */
bool service_state_is_alive(enum service_state state);

/* An element of `services` in the status. docs/reference/json.md describes the fields. */
struct status_service {
    const char *name, *state, *signal, *log, *ready;
    int64_t id, pid, keeper, checker, exit, restarts;
    bool lazy, restart;
    json_t *lost_znodes; /* the last struct lost_znodes, if a session has expired with ephemeral znodes */

    /* Only in the answer to the request `services`. */
    json_t *events;
    json_t *znode_history;      /* the latest struct lost_znodes, oldest first */
    int64_t spawned_us, due_us; /* by the clock of events; the latter is the end of its --for, or 0 */
    bool replaced;              /* a later service has its name */
    bool can_check;             /* it has a check, and its keeper still accepts orders */
    bool was_forced;            /* the last `stop` or `restart` has needed SIGKILL */
    bool drilled;               /* `drill` has started it, and not `spawn` */
    bool had_unknown;           /* `reset` has deleted a session whose process was unknown */
    bool shared;                /* it has outlived the end of a test */
    bool check_failed;          /* its last check has failed */
    int64_t check_passed_us;    /* the start of its last check that has succeeded, or 0 */
    json_t *lasting_failure;    /* the struct health_result of a check that has failed between a fault and `reset` */
    int64_t lasting_failure_us; /* the time of that failure */
    int64_t final_reset_us;     /* if it is not shared, and the last commands were `reset`: the time of the first one */
};
/* Removes the fields that the status does not have. */
void service_drop_private_fields(json_t *service);

/* What has become of the ephemeral znodes of expired sessions (history/sessions/znode_return.h). */
struct lost_znodes {
    const char *state;
    json_t *paths; /* the first of `count` znodes: the missing or taken ones, or else all */
    int64_t count;
    int64_t lost_us, ended_us; /* by the clock of events; the latter is their return, or the end of the comparison */
    const char *taker;         /* the service that has taken over the first znode */
    bool same_path;            /* that znode has the same path again */
};
#define ZNODES_MISSING "missing"
/* Returns "/worker is missing" if a service lacks znodes now, which the caller frees. Otherwise returns NULL. */
[[nodiscard]] char *service_missing_znodes_text(const json_t *service);

/* Returns the last element of the array with this name, or NULL. */
const json_t *service_find(const json_t *services, const char *name);
enum service_state service_state_of(const json_t *service);
/* Returns "running" or "crashed (exit 1)", which the caller frees. */
char *service_state_text(const json_t *service);
/* Appends the line of a note about `was_forced`, with its line feed. */
void service_put_forced(struct bytes *b, const char *name);
/* Returns the error message for a name that the array lacks, which the caller frees. */
char *service_missing_text(const json_t *services, const char *name);

/* --- events --- */

/* The field `change` of TRACE_SERVICE. */
enum service_change {
    CHANGE_STARTED,
    CHANGE_READY,
    CHANGE_BLOCKED, /* a fault prevents its first session, so no command waits until it is ready */
    CHANGE_KILLED,
    CHANGE_STOPPED,
    CHANGE_PAUSED,
    CHANGE_RESUMED,
    CHANGE_REFUSED, /* the signal of the previous event, because a process belongs to another user */
    CHANGE_EXITED,
    CHANGE_LOST, /* its keeper has exited first, so its status is unknown */
    SERVICE_CHANGES
};
const char *service_change_name(enum service_change change);
/* Returns the change of an event, or SERVICE_CHANGES if the event has another kind. */
enum service_change service_change_of(const json_t *event);

/* The field that an exit can have only in the answer to the request `services`. */
struct listed_exit {
    bool reported; /* `spawn`, `start` or `restart` has failed because of it */
};

/* Returns true for an exit that no command has caused, and that has a signal or a status other than 0. */
bool service_event_is_crash(const json_t *event);
/* Appends the sentence of an event: "service a exited with 1". */
void service_put_event(struct bytes *b, const json_t *event);

/* --- the answer to the request `kept-sessions` (supervisor/services/kept_sessions.h) --- */

struct kept_sessions_answer {
    json_t *kept; /* a struct kept_evidence for each service */
};

struct kept_evidence {
    json_t *events; /* of its sessions */
    json_t *counts; /* struct kept_count */
};

/* A struct usage_record that `reset` has deleted. */
struct kept_count {
    int64_t kind, session, number;
    const char *text;
};

/* --- checks --- */

enum health_state { HEALTH_PENDING, HEALTH_PASSED, HEALTH_FAILED /* until its limit */ };

/* The result of one run of --check. It has one of the fields `exit`, `signal`, `timed_out` and `error`. */
struct health_result {
    int64_t check; /* the serial of its order */
    int64_t exit, took_us;
    const char *signal, *output;
    bool timed_out;
    const char *error; /* why no check is possible */
};

/* The field of the last line for the request `check-service`. */
struct check_answer {
    json_t *result;
};

/* --- between the supervisor and a keeper --- */

enum keeper_order {
    ORDER_SYNC, /* only the answer, which follows the reports of all earlier exits */
    ORDER_START,
    ORDER_KILL,
    ORDER_STOP,
    ORDER_RESTART,
    ORDER_PAUSE,
    ORDER_RESUME,
    ORDER_END, /* stop the service, and exit */

    /* These orders do not change the state of the service. */
    ORDER_RESET_RESTARTS,
    ORDER_CHECK, /* a struct health_result follows, unless another check or a cancellation precedes it */
    ORDER_CANCEL_CHECK,
    KEEPER_ORDERS
};
/* The names of ORDER_START to ORDER_RESUME are those of the commands. */
const char *keeper_order_name(enum keeper_order order);
/* Returns KEEPER_ORDERS for an unknown name. */
enum keeper_order keeper_order_named(const char *name);

/* An order, or its answer. Each other line of a keeper is a struct health_result, or has the fields of TRACE_SERVICE.
 */
struct keeper_line {
    const char *order;
    int64_t serial;
    bool is_idle; /* in an answer: the service has no process, and will get none */

    int64_t until_us; /* in ORDER_CHECK: the time at which the check is killed */
    bool was_forced;  /* in the report of an exit: SIGKILL has followed SIGTERM */
};

#endif
