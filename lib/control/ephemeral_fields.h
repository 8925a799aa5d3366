/* The fields with which the leader reports ephemeral znodes to the supervisor. It sends them unasked when it expires a
 * session, and as its answer to the control message "ephemerals". */
#ifndef CONTROL_EPHEMERAL_FIELDS_H
#define CONTROL_EPHEMERAL_FIELDS_H

#include "control/field_types.h"

/* The maximum size of the list in a report, in bytes. Longer lines would displace events from the channel. */
constexpr size_t EPHEMERALS_BYTES_MOST = 24 << 10;

/* The control message. It has no id, because no command waits for its answer. */
struct ephemerals_request {
    const char *cmd;
    int64_t about;          /* the id of a service, which the answer repeats */
    struct json_t *parents; /* in hexadecimal: a line for each path whose ephemeral children are wanted */
};

/* The further fields of an answer. */
struct ephemerals_report {
    struct json_t *ephemerals; /* a list of struct ephemeral_fields */
    bool is_incomplete;        /* the list would be too long */
    int64_t about;             /* only in the answer to the control message */

    /* Only for an expiry. */
    struct hex lost_session;
    int64_t silent_ms; /* the timeout of the session, or 0 if `expire` has ended it */
};

struct ephemeral_fields {
    const char *path;
    struct hex owner;
    int64_t age_ms;
    int64_t siblings; /* the number of all children of its parent */
};

#endif
