/* The calls from process/ up to the losses and the operations, which process/ does not include. supervisor/op_hooks.c
 * defines the only table. */
#ifndef LAUNCHER_HOOKS_H
#define LAUNCHER_HOOKS_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "launcher/supervisor/core/lifecycle.h"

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

    /* Called for each event, before it is recorded. */
    void (*on_event)(struct supervisor *s, const struct event_line *event);
    /* A server has answered a control message. */
    void (*on_answer)(struct supervisor *s, const json_t *answer);
    /* A server has reached the step of a recovery for which a fault is set. */
    void (*on_step)(struct server *v, const struct event_line *event);
    /* A new process of the server is about to start. */
    void (*on_spawn)(struct server *v);

    /* --- the part of the core that depends on the history --- */

    struct ensemble_facts (*ensemble)(struct supervisor *s);
    /* Executes OUTPUT_COPY, OUTPUT_ABORT_COPY, OUTPUT_READ, and each OUTPUT_NOTICE except NOTICE_NO_COPY. */
    void (*execute)(struct supervisor *s, const struct lifecycle_output *out);

    /* --- faults that have files or processes in the supervisor --- */

    void (*apply_faults)(struct supervisor *s);
    /* Appends the control messages that name such files, or the ledger. starts: the process of the server is new. */
    void (*put_messages)(struct bytes *b, struct server *v, bool starts);
    /* Returns true if a command is about to restart a server that a disk fault has ended. */
    bool (*will_revive)(const struct supervisor *s);
};

#endif
