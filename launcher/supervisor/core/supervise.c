/* The table of states and events of a supervised server. */
#include "launcher/supervisor/core/supervise.h"

#include <assert.h>
#include <stddef.h>

/* In the table, an event that is not listed changes nothing. */
struct cell {
    bool moves;
    struct supervise_move move;
};

/* clang-format off */
#define ON(event, next, action) [SUPERVISE_##event] = {true, {SERVER_##next, ACTION_##action, NULL}}
#define REFUSE(event, text)     [SUPERVISE_##event] = {false, {.action = ACTION_REFUSE, .why = text}}

static const struct cell cells[SERVER_PROCESS_STATES][SUPERVISE_EVENTS] = {
    [SERVER_DOWN] = {
        ON(START, DEFERRED, NONE), ON(RESTART, DEFERRED, NONE),
        REFUSE(PAUSE, "is down"), REFUSE(RESUME, "is down, not paused"), REFUSE(STOP, "is already down"),
        REFUSE(KILL, "is already down"), REFUSE(POWER_LOSS, "is already down"),
    },
    [SERVER_DEFERRED] = {
        ON(RELEASE, STARTING, SPAWN), ON(STOP, DOWN, NONE), ON(KILL, DOWN, NONE), ON(POWER_LOSS, DOWN, NONE),
        REFUSE(START, "is already starting"), REFUSE(PAUSE, "waits for its start"), REFUSE(RESUME, "is not paused"),
    },
    [SERVER_STARTING] = {
        ON(READY, UP, NONE), ON(PAUSE, PAUSED, STOP), ON(STOP, STOPPING, TERM), ON(KILL, KILLING, KILL),
        ON(POWER_LOSS, KILLING, CUT_POWER), ON(RESTART, RESTARTING, TERM), ON(EXITED, CRASHED, NONE),
        ON(DYING, KILLING, NONE), ON(LOST, UNREACHABLE, NONE), ON(QUITS, STOPPING, NONE),
        REFUSE(START, "is already starting"), REFUSE(RESUME, "is not paused"),
    },
    [SERVER_UP] = {
        ON(PAUSE, PAUSED, STOP), ON(STOP, STOPPING, TERM), ON(KILL, KILLING, KILL), ON(POWER_LOSS, KILLING, CUT_POWER),
        ON(RESTART, RESTARTING, TERM), ON(EXITED, CRASHED, NONE), ON(DYING, KILLING, NONE),
        ON(LOST, UNREACHABLE, NONE), ON(QUITS, STOPPING, NONE),
        REFUSE(START, "is already running"), REFUSE(RESUME, "is not paused"),
    },
    [SERVER_PAUSED] = {
        ON(RESUME, UP, CONT), ON(STOP, STOPPING, CONT_TERM), ON(KILL, KILLING, KILL),
        ON(POWER_LOSS, KILLING, CUT_POWER), ON(RESTART, RESTARTING, CONT_TERM), ON(EXITED, CRASHED, NONE),
        ON(DYING, KILLING, NONE),
        REFUSE(START, "is paused; resume it"), REFUSE(PAUSE, "is already paused"),
    },
    [SERVER_STOPPING] = {
        ON(KILL, KILLING, KILL), ON(RESTART, RESTARTING, NONE), ON(EXITED, DOWN, NONE), ON(LATE, KILLING, KILL),
        REFUSE(START, "is stopping"), REFUSE(PAUSE, "is stopping"), REFUSE(RESUME, "is stopping"),
        REFUSE(STOP, "is already stopping"), REFUSE(POWER_LOSS, "is stopping"),
    },
    [SERVER_KILLING] = {
        ON(RESTART, RESTARTING, NONE), ON(EXITED, DOWN, NONE), ON(LATE, KILLING, KILL),
        REFUSE(START, "is being killed"), REFUSE(PAUSE, "is being killed"), REFUSE(RESUME, "is being killed"),
        REFUSE(STOP, "is being killed"), REFUSE(KILL, "is already being killed"),
        REFUSE(POWER_LOSS, "is already being killed"),
    },
    [SERVER_RESTARTING] = {
        ON(STOP, STOPPING, NONE), ON(KILL, KILLING, KILL), ON(EXITED, DEFERRED, NONE), ON(LATE, RESTARTING, KILL),
        REFUSE(START, "is restarting"), REFUSE(PAUSE, "is restarting"), REFUSE(RESUME, "is restarting"),
        REFUSE(POWER_LOSS, "is restarting"), REFUSE(RESTART, "is already restarting"),
    },
    [SERVER_CRASHED] = {
        ON(START, DEFERRED, NONE), ON(RESTART, DEFERRED, NONE),
        REFUSE(PAUSE, "has crashed"), REFUSE(RESUME, "has crashed"), REFUSE(STOP, "has crashed already"),
        REFUSE(KILL, "has crashed already"), REFUSE(POWER_LOSS, "has crashed already"),
    },
    [SERVER_UNREACHABLE] = {
        ON(READY, UP, NONE), ON(PAUSE, PAUSED, STOP), ON(STOP, STOPPING, TERM), ON(KILL, KILLING, KILL),
        ON(POWER_LOSS, KILLING, CUT_POWER), ON(RESTART, RESTARTING, TERM), ON(EXITED, CRASHED, NONE),
        ON(DYING, KILLING, NONE),
        REFUSE(START, "is already monitored"), REFUSE(RESUME, "is not paused"),
    },
};
/* clang-format on */

struct supervise_move supervise_next(enum server_state state, enum supervise_event event)
{
    assert(state < SERVER_PROCESS_STATES && event < SUPERVISE_EVENTS);
    struct cell cell = cells[state][event];
    if (!cell.moves) cell.move.next = state;
    return cell.move;
}

bool supervise_alive(enum server_state state)
{
    return state != SERVER_DOWN && state != SERVER_CRASHED;
}

bool supervise_down(enum server_state state)
{
    return !supervise_alive(state) || state == SERVER_KILLING || state == SERVER_STOPPING;
}

bool supervise_running(enum server_state state)
{
    return state == SERVER_DEFERRED || state == SERVER_STARTING || state == SERVER_UP;
}
