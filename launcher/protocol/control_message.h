/* The fields of the control messages that several files write or read (launcher/protocol/fields.h). server/faults
 * describes each message. A message with only one writer is declared beside that writer. */
#ifndef LAUNCHER_CONTROL_MESSAGE_H
#define LAUNCHER_CONTROL_MESSAGE_H

#include "launcher/protocol/fields.h"

struct control_message {
    const char *cmd;
    int64_t id; /* the answer repeats it */
    bool on;    /* for a message that switches something on or off */

    /* certificate */
    const char *file;
    bool quorum;

    /* clients */
    bool refuse, cut, drop;
    int64_t cut_share, drop_share;
    int64_t until_us; /* also for reset-client; a reset spares the connections that are accepted later */
    json_t *blocked, *slowed;

    /* clock */
    int64_t shift_ms;

    /* die */
    const char *at;
    bool power_loss;

    /* expire */
    struct hex session;
    const char *owner; /* a path, in hexadecimal */
    bool close;        /* the events report the session as closed */

    /* reconfig */
    const char *members;
    int64_t version;
};

#endif
