/* The fields of the control message `snapshot`, and of its answer. */
#ifndef CONTROL_SNAPSHOT_FIELDS_H
#define CONTROL_SNAPSHOT_FIELDS_H

#include "control/field_types.h"

struct snapshot_message {
    const char *cmd;
    int64_t zxid; /* the snapshot must contain all transactions up to this one */
};

/* Describes the snapshot that the server is writing. The event `snapshot` reports its end. Both fields are missing if
 * the server is behind, or is still writing an older snapshot. The supervisor then repeats the message. */
struct snapshot_answer {
    struct hex zxid;
    int64_t znodes;
};

#endif
