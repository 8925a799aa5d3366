/* The supervisor's records of the services of `spawn`. It sends orders to their keepers, and turns their reports into
 * events. It starts no process for a service, and never receives its command (protocol/services.h). */
#ifndef LAUNCHER_SUPERVISOR_SERVICES_H
#define LAUNCHER_SUPERVISOR_SERVICES_H

#include "launcher/protocol/services.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/services/kept_sessions.h"
#include "launcher/supervisor/services/lost_znodes.h"

struct service {
    struct list link; /* first, so that a pointer to it converts to the struct */
    struct supervisor *of;
    int64_t id;
    json_t *request;               /* the keeper's `keep`, with the name and the options */
    int64_t spawned_us;            /* the time of that request, which decides the test that owns it */
    struct command_client *keeper; /* NULL after the keeper has exited */
    pid_t keeper_pid, pid;         /* as this process sees them; pid is that of the first process, and of the group */
    pid_t checker_pid;             /* 0 without --check */

    enum service_state state;
    json_t *events; /* since the spawn, except those of earlier processes that a command has ended */
    int64_t restarts;
    struct service_znodes znodes;
    struct service_sessions sessions;

    int64_t serial, answered; /* of the last order, and of the last answer */
    int64_t op;               /* the number of the last command that has sent an order; 0 after its effect */
    struct event *reversion;  /* the timer of --for */
    int64_t due_us;           /* when it expires, or 0 */

    /* The effect of the last order for its processes. */
    bool was_forced;  /* SIGKILL has followed SIGTERM */
    bool has_refused; /* its last event is CHANGE_REFUSED */

    int64_t check;         /* the serial of the order for the running check, or 0 */
    json_t *health_result; /* of that check; NULL until it has arrived */

    bool is_ending;   /* its keeper has received ORDER_END */
    bool is_replaced; /* a later service has its name, so only the verdict includes it */
    bool is_claimed;  /* the end of a test is judging it */
    bool is_shared;   /* it has outlived the end of a test */

    bool has_failed_check; /* the last check that has a result has failed */

    int64_t check_began_us;                      /* of the last check */
    int64_t check_passed_us, lasting_failure_us; /* see struct status_service */
    json_t *lasting_failure;

    int64_t final_reset_us; /* if the last commands were `reset`: the time of the first one; else 0 */
};

/* The present service may be removed in the loop. */
#define services_each(one, s)                                                                                          \
    for (struct service *one = service_after(s, NULL), *one##_next;                                                    \
         (one) && (one##_next = service_after(s, one), true); (one) = one##_next)
/* Returns the first service if `after` is NULL, else the next one. Returns NULL after the last. */
struct service *service_after(const struct supervisor *s, const struct service *after);

/* Return NULL if there is no such service. A name never selects a replaced one. */
struct service *service_named(const struct supervisor *s, const char *name);
struct service *service_by_id(const struct supervisor *s, int64_t id);
const char *service_name(const struct service *service);
/* Returns the error message for a name that no service has, which the caller frees. */
char *service_missing(const struct supervisor *s, const char *name);

/* Adds a service for the request `keep`, and orders its start. The connection of the keeper stays open. */
struct service *service_add(struct command_client *keeper, const json_t *request, int64_t at_us);
/* Records that the connection of the keeper has ended. */
void service_lose_keeper(struct service *service);
/* Deletes a service whose keeper has exited. */
void service_remove(struct service *service);

/* Sends an order, and records the signal that it causes. Each order for its processes cancels a pending --for. op: the
 * number of the command, or 0. Does nothing if the keeper has exited or is ending. */
void service_order(struct service *service, enum keeper_order order, int64_t op);
/* Returns true if the service has a check, and its keeper still accepts orders. */
bool service_can_check(const struct service *service);
/* Orders a check, which is killed at until_us. No other check may be running. */
void service_begin_check(struct service *service, int64_t until_us);
/* Cancels the check if it is still running, and frees its result. */
void service_end_check(struct service *service);
/* Returns true if the keeper has answered all orders, or has exited. */
bool service_has_answered(const struct service *service);
/* Starts or resumes the service after this time. */
void service_revert_after(struct service *service, int64_t ms);
/* Records CHANGE_READY or CHANGE_BLOCKED for the present process. */
void service_mark(struct service *service, enum service_change change);
/* Records that a command has reported the exit at this time. */
void service_mark_reported(struct service *service, int64_t exited_us);
/* Keeps a copy of the struct health_result of a failed check for each later verdict, unless there is one already. */
void service_mark_lasting_failure(struct service *service, const json_t *result);

/* Records that the last command was `reset` at this time, or with 0 that it was another one. */
void services_set_final_reset(struct supervisor *s, int64_t at_us);

/* Returns the struct status_service, a new reference. */
json_t *service_json(const struct service *service);
/* Returns the array for the status, a new reference; NULL if there is no service. */
json_t *services_json(const struct supervisor *s);

/* Ends all services if the supervisor is ending. Returns true if it must still wait for a keeper. */
bool services_end_iteration(struct supervisor *s);
/* Kills the processes of the services whose keepers have not exited in time. */
void services_close(struct supervisor *s);

#endif
