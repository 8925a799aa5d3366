/* The state of a server: one list for the supervisor, `status`, `watch`, the timeline and the web page. Pure. */
#ifndef LAUNCHER_SERVER_STATE_H
#define LAUNCHER_SERVER_STATE_H

#include "launcher/cluster/view.h"
#include "launcher/protocol/event_line.h"

enum server_state {
    /* The states of a process. supervise.h has the transitions between them. */
    SERVER_DOWN,
    SERVER_STARTING,
    SERVER_UP,
    SERVER_PAUSED,
    SERVER_STOPPING,
    SERVER_KILLING,
    SERVER_RESTARTING,
    SERVER_CRASHED,
    SERVER_UNREACHABLE, /* only in an attached ensemble */
    SERVER_DEFERRED,    /* its process is not started yet; it has the name of SERVER_STARTING */

    /* `status` shows one of these instead of SERVER_UP. */
    SERVER_ELECTING,
    SERVER_READ_ONLY,
    SERVER_ELECTED, /* it does not serve yet, because it synchronises the others */
    SERVER_SYNCHRONISING,
    SERVER_SERVING,
    SERVER_CLIENTS_BLOCKED, /* it has its role, but a fault blocks the connections of its clients */
    SERVER_SILENT,          /* it does not answer the supervisor */

    SERVER_STATES,
    SERVER_PROCESS_STATES = SERVER_ELECTING
};

/* Returns the word that `status` shows: "down", "electing", "serving", ... */
const char *server_state_name(enum server_state state);
/* Parses the field `state` of a status or an event. An exit code or a signal may follow the word: "crashed (exit 10)".
 * Returns SERVER_STATES for an unknown word. */
enum server_state server_state_parse(const char *text);

/* Returns the state of a server whose process is up. */
enum server_state server_state_of(const struct view *v);

/* Returns the state of a server after the event `exited`: SERVER_DOWN, SERVER_CRASHED, or SERVER_STARTING during a
 * restart. */
enum server_state server_state_after_exit(const struct event_line *event);
/* Returns true if the event reports an exit that no command has caused. */
bool event_is_crash(const struct event_line *event);

/* `status` and the other views show this word instead of "down" or "crashed" if the data of a server are damaged. */
#define STATE_DAMAGED "damaged"

/* Returns `last`, the last message of a process, if it reports the cause of the exit. Otherwise returns "". signal: the
 * name of the signal that has ended the process, or "". */
const char *exit_reason(const char *last, const char *signal, int64_t exit);
/* Does the same for the fields of an event `exited`. */
const char *exit_reason_in(const json_t *event);

#endif
