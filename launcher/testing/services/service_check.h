/* Repeats the command of --check until it succeeds, for a command that waits for a service.
 *
 * A check runs only while such a command polls it: in services_await_ready() and in services_wait().
 *
 * Each process of a check descends from the process `checker` of struct status_service, and none descends from its
 * `keeper`. So the word {CLIENT_BY_PROCESS, the pid of the checker} selects the sessions of the checks
 * (clients/selected_clients.h). Without the processes of sessions, only the time separates them: a check opens its
 * sessions during those two functions, and its processes have been killed when its result is known. */
#ifndef LAUNCHER_SERVICE_CHECK_H
#define LAUNCHER_SERVICE_CHECK_H

#include "launcher/cluster/control_client.h"
#include "launcher/protocol/services.h"

/* Zero-initialised: no check has run. */
struct service_check {
    enum health_state state;
    json_t *result;  /* the struct health_result that explains HEALTH_FAILED, or NULL */
    int64_t next_us; /* the earliest time for the next check */

    /* The request for the running check. The end of this connection cancels that check. */
    bool is_running;
    struct control control;
};

/* Takes the result of the running check, or starts the next one, and updates `state`. It never waits. until_us: the
 * limit, which also ends a running check. The first check gets at least a second. */
void service_check_poll(struct service_check *c, const struct cluster *cluster, int64_t id, int64_t until_us);
/* Runs a single check, and waits for its result. */
void service_check_once(struct service_check *c, const struct cluster *cluster, int64_t id, int64_t until_us);
/* Cancels the running check, and frees the result. The struct can be used again. */
void service_check_clear(struct service_check *c);

/* Appends the reason for HEALTH_FAILED: "its check exited with 7.", and the output of the check as further lines. */
void service_check_put_failure(struct bytes *b, const struct service_check *c);

#endif
