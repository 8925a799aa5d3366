/* The state machine of a supervised server: requests and events, and the resulting actions. Pure.
 *
 *         START            RELEASE            READY         PAUSE
 *   DOWN -------> DEFERRED -------> STARTING -------> UP <---------> PAUSED
 *    ^                                  |             |     RESUME     |
 *    |                            +-----+-------------+----------------+
 *    |                            |
 *    |  EXITED        STOP        |  KILL, POWER_LOSS, DYING      RESTART            EXITED (unexpected)
 *    +------------- STOPPING, or KILLING, or RESTARTING (EXITED leads to DEFERRED), or CRASHED (as DOWN)
 *
 * Only RELEASE starts a process, and only lifecycle_starts.c sends it. Usually it follows at once.
 *
 * A server that has crashed is not restarted automatically, so that users notice the crash.
 *
 * An attached server has no process here: UP --LOST--> UNREACHABLE --READY--> UP. For it, START and EXITED refer to
 * the monitoring. */
#ifndef LAUNCHER_SUPERVISE_H
#define LAUNCHER_SUPERVISE_H

#include <stdbool.h>

#include "launcher/cluster/server_state.h"

enum supervise_event {
    SUPERVISE_START,
    SUPERVISE_RELEASE, /* the rule in start_rule.c allows the start */
    SUPERVISE_READY,   /* the server reports that its ports are open */
    SUPERVISE_PAUSE,
    SUPERVISE_RESUME,
    SUPERVISE_STOP,
    SUPERVISE_KILL,
    SUPERVISE_POWER_LOSS, /* a kill after which unsynced data are lost */
    SUPERVISE_RESTART,
    SUPERVISE_EXITED,
    SUPERVISE_DYING, /* the server reports that it exits because of a control message */
    SUPERVISE_QUITS, /* the server reports a clean shutdown, which another program may have requested */
    SUPERVISE_LATE,  /* it has not exited within the timeout */
    SUPERVISE_LOST,  /* an attached server cannot be reached */
    SUPERVISE_EVENTS
};

enum supervise_action {
    ACTION_NONE,
    ACTION_REFUSE, /* the state does not change; `why` contains the reason */
    ACTION_SPAWN,
    ACTION_TERM,      /* SIGTERM, with a timeout (LATE) */
    ACTION_CONT_TERM, /* the same for a stopped process */
    ACTION_KILL,
    ACTION_CUT_POWER, /* control message, with a timeout (LATE) */
    ACTION_STOP,      /* SIGSTOP */
    ACTION_CONT,      /* SIGCONT */
};

struct supervise_move {
    enum server_state next;
    enum supervise_action action;
    const char *why; /* text of a refusal that follows the server's name: "zoo2 is down already" */
};

struct supervise_move supervise_next(enum server_state state, enum supervise_event event);

/* Returns true if there is a process, or if its start is deferred. */
bool supervise_alive(enum server_state state);
/* Returns true if there is no process, or if it is exiting and no other one follows. SUPERVISE_RESTART starts such a
 * server. */
bool supervise_down(enum server_state state);
/* Returns true if the server takes part in the ensemble: its process is not paused and not exiting. */
bool supervise_running(enum server_state state);

#endif
