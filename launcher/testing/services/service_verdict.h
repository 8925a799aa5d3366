/* The verdict about one service of `spawn`. Pure.
 *
 * 1. An exit fails if it has a signal or a status other than 0, or if a fault had disconnected the service at that
 *    time. It does not fail if a command has caused it, or if --restart has followed it. A second `spawn` of the name
 *    excuses only an exit that `spawn`, `start` or `restart` has reported.
 * 2. Each session that a fault has cut must be back (clients/away_clients.h), or new ones must make up for it
 *    (service_returns.h). A process for which no command has waited until it was ready must open a session.
 * 3. After such a return, the verdict watches for exits for WATCH_MS, and then counts the same sessions again. It also
 *    waits for a cut that is about to happen.
 * 4. A service that is paused, or that no server accepts, only gets rule 1 and a warning.
 * 5. With --lazy, or if the processes of sessions are unknown, only statuses and signals count.
 * 6. Then the check must succeed, if the service runs or has exited by itself, and a server accepts it.
 * 7. The rules 2 to 6 wait for the end of each fault with --for.
 * 8. A reset is a fault that cuts all sessions. If it is the last command of a test, the services of that test are
 *    judged only by the earlier faults and by crashes. Their data are gone, so their check runs only if it has
 *    failed before that reset (check_before_reset.h).
 * 9. A check that has failed for its whole time between a fault and a reset remains a failure.
 *
 * All times are by the clock of events. */
#ifndef LAUNCHER_SERVICE_VERDICT_H
#define LAUNCHER_SERVICE_VERDICT_H

#include "launcher/protocol/services.h"
#include "launcher/testing/clients/client_access.h"

enum { WATCH_MS = 1000, BACK_WITHIN_MS = 30000, BACK_AFTER_OUTAGE_MOST_MS = 120000 };

struct test_fault {
    int64_t at_us;
    char *name; /* for messages: "`kill leader`" */

    bool is_detected; /* no command has caused it, so at_us can be later than its effect */
    bool is_reset;    /* `reset`, or an `import` that restarts the servers */
    bool is_lose_data;
};

/* The faults of the present run, the oldest first. */
struct test_faults {
    struct test_fault *all;
    size_t n;
};
/* Returns the last fault that began at this time or earlier, or NULL. */
const struct test_fault *test_fault_before(const struct test_faults *faults, int64_t at_us);

struct service_session {
    int64_t id, timeout_ms;
    int64_t pid;                     /* 0: unknown */
    int64_t opened_us, connected_us; /* the latter is the start of its last connection */
    enum {
        SESSION_SETTLED,   /* it is connected or closed, or no fault has ended its connection */
        SESSION_RETURNING, /* it has reconnected, but is not back yet */
        SESSION_CUT,       /* by a fault; its process exists */
        SESSION_ORPHANED   /* the same, but its process has exited */
    } state;
    int64_t cut_us;      /* for the last two states: when the fault began */
    int64_t lost_us;     /* for them: the earliest time at which the client can have lost the connection */
    bool is_alive;       /* it has neither expired nor been closed */
    bool is_used;        /* it has reached its client, which has sent a request or has kept it */
    bool is_stateful;    /* see USAGE_STATEFUL */
    bool is_given_up;    /* it has no connection any more, although its process exists */
    bool seems_replaced; /* by a later session of its process; this only selects the session for a message */
    enum client_access access;
};

/* The facts about a service at one moment. Pointers are borrowed. */
struct service_facts {
    int64_t at_us;
    const json_t *service; /* a struct status_service with its events */
    const struct test_faults *faults;
    enum client_access access; /* for a new session */
    bool has_blocked_process;  /* a fault for one client blocks a process; it is known only with a check */
    bool lacks_evidence;       /* the sessions should be known, but are not */
    bool lacks_leader;
    int64_t outage_us; /* the length of the last outage, if the service has met it; else 0 */

    /* The caller that waits sets these two. */
    bool awaits_for;         /* a fault whose --for was active at the start of the wait has not ended */
    enum health_state check; /* of the checks since the first of the latest verdicts with FINDING_CHECKING */

    /* If its server is about to detect a fault, and then to close its connection: the latest time for that. Else 0. */
    int64_t cut_by_us;

    bool knows_processes;
    const struct service_session *sessions; /* in the order of their opening */
    size_t n_sessions;
    int64_t back_us;        /* when the last of them was back; 0 if none has been away */
    int64_t reset_us;       /* the last `up` or `reset`, which has ended all earlier sessions; 0 if it is unknown */
    int64_t final_reset_us; /* the start of the reset of rule 8, or 0 */

    /* For the case that the processes are unknown. */
    bool has_disconnected; /* any live session lacks a connection */
    int64_t changed_us;    /* the last fault, repair or end of an outage */
};

/* The state of the verdict between two moments. The caller sets the first three members. */
struct service_watch {
    int64_t since_us;       /* the start of the wait, or the end of the last --for */
    int64_t until_us;       /* the caller's limit, which replaces the time for a session; 0: it has none */
    bool only_exits;        /* only rule 1 applies, so the first verdict is final */
    int64_t blocked_us;     /* since when no server has accepted the service; 0 if one does */
    int64_t watch_until_us; /* 0 until all sessions have been back */
    int64_t counted_us;     /* when a count has found the replacements that began the watch; else 0 */
};

enum service_finding {
    FINDING_PASSED,
    FINDING_WATCHING, /* the service has passed, unless it exits within a moment */

    FINDING_UNDETECTED, /* its server has not detected a fault yet */
    FINDING_AWAITS_FOR,
    FINDING_UNPROVEN, /* it has needed many restarts, and its process is younger than one that has failed */
    FINDING_CHECKING, /* the caller must repeat the check until `check_until_us` */

    /* Warnings. */
    FINDING_PAUSED,
    FINDING_BLOCKED,

    /* These are failures if `is_final` is true. */
    FINDING_CHANGING, /* a command or --restart is stopping or starting it */
    FINDING_NO_SESSION,
    FINDING_NOT_BACK,
    FINDING_NO_EVIDENCE,
    FINDING_CHECK_FAILED,

    /* Failures. */
    FINDING_CRASHED,
    FINDING_EXITED_CUT,
    FINDING_EXITED_BLOCKED /* with 0, while a fault had prevented its first session */
};

struct service_verdict {
    enum service_finding finding;
    bool is_final;
    bool has_timed_out;                    /* it is not final, and the caller's limit ends the wait */
    const json_t *exit;                    /* the event of a failed exit */
    const struct service_session *session; /* the one that was cut, or NULL */
    const struct test_fault *fault;        /* the last one before the failure, or NULL */
    int64_t allowed_ms;                    /* the time for a session */
    int64_t check_until_us;
    bool has_unfit_sessions; /* see struct service_returns */
};

/* Judges a service, and updates *watch. The result borrows from the facts. */
struct service_verdict service_judge(const struct service_facts *facts, struct service_watch *watch);
bool service_verdict_fails(const struct service_verdict *verdict);
/* Returns the default time for the check, in ms. */
int64_t service_check_allowed_ms(const struct service_facts *facts);
/* Returns the last fault other than `lose-data` between the last successful check and a time. Returns NULL if there is
 * none, or if a reset has followed it. */
const struct test_fault *service_unchecked_fault(const struct service_facts *facts, int64_t at_us);

/* What --restart remembers. The caller sets killed_us, and may reset both numbers. */
struct restart_count {
    int n, n_uncounted;
    int64_t killed_us; /* the last exit that a command has caused, or 0 */
};

/* Returns true if service_plan_restart() needs more facts than the service and an empty list of faults. */
bool service_restart_needs_sessions(const json_t *service, const json_t *exit, const struct restart_count *count);

/* Decides whether --restart follows an exit that no command has caused, and updates *count. Returns the pause before
 * the start in ms, or 0 if there is no restart. Of the service, it needs only the field `lazy`.
 *
 * An exit does not count while a session of a killed process is alive, unless a fault had cut a session of this start,
 * or there is no leader. */
int64_t service_plan_restart(const struct service_facts *facts, int64_t started_us, const json_t *exit,
                             struct restart_count *count);

#endif
