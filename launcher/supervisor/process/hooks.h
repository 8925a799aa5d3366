/* The calls from process/ up to the operations, which process/ does not include. ops/op_hooks.c defines the only table.
 */
#ifndef LAUNCHER_HOOKS_H
#define LAUNCHER_HOOKS_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"

struct command_client;
struct event_line;
struct op;
struct server;
struct supervisor;

struct supervisor_hooks {
    /* --- commands --- */

    void (*begin)(struct command_client *c, const json_t *request);
    /* The connection of the operation has ended. */
    void (*leave)(struct op *o);
    /* Adds the command of the operation to an event that it has caused. */
    void (*sign)(const struct op *o, json_t *event);
    /* Adds lines to the result of each command that concerns the server, or of all commands if it is NULL. */
    void (*notify)(struct supervisor *s, const struct server *v, struct slice lines);

    /* --- servers --- */

    void (*on_event)(struct supervisor *s, const struct event_line *event);
    /* A server has answered a control message. */
    void (*on_answer)(struct supervisor *s, const json_t *answer);
    /* A server has reached the step of a recovery for which a fault is set. */
    void (*on_step)(struct server *v, const struct event_line *event);
    /* A new process of the server is about to start. */
    void (*on_spawn)(struct server *v);

    /* --- faults that have files or processes in the supervisor --- */

    void (*apply_faults)(struct supervisor *s);
    /* Appends the control messages that name such files. starts: the process of the server is new. */
    void (*put_messages)(struct bytes *b, struct server *v, bool starts);
    /* Returns true if a command is about to restart a server that a disk fault has ended. */
    bool (*will_revive)(const struct supervisor *s);
};

#endif
