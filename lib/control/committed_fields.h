/* The fields with which a command reads the committed state of the leader. The request `committed` passes through the
 * supervisor and becomes a control message, so it needs no session, and no fault for clients affects it. */
#ifndef CONTROL_COMMITTED_FIELDS_H
#define CONTROL_COMMITTED_FIELDS_H

#include "control/field_types.h"

/* The maximum number of bytes of data in one answer. Longer lines would displace events from the channel. */
enum { COMMITTED_PART_BYTES = 16 << 10 };

/* The request and the control message. */
struct committed_request {
    const char *cmd;
    int64_t timeout_ms;
    struct json_t *path; /* of a znode, in hexadecimal */
    int64_t offset;      /* of the first byte of its data that the answer contains; without it, none */
    bool reads_all;      /* further requests will read the rest of the data, so the server keeps a copy */
    int64_t mzxid;       /* with an offset above 0: that of the first answer, which selects the copy */
    bool waits;          /* for a leader, if there is none */
};

/* The further fields of the server's answer. */
struct committed_answer {
    struct hex zxid; /* of the last transaction that the leader has applied */
    bool exists;
    struct hex mzxid;
    struct hex owner; /* the session of an ephemeral znode */
    int64_t children, size;
    const char *data; /* in base64 */
};

/* The further fields of the supervisor's last line. */
struct committed_result {
    struct json_t *answer; /* missing if the leader has no channel */
    int64_t leader, epoch;
    struct hex origin; /* the zxid of `up` or `reset`; missing if it is unknown */
    int64_t origin_us; /* their time, by the clock of events; also after `usage` */
    int64_t lost_us;   /* when a leader has last lacked committed transactions since then; 0: never */

    const char *missing; /* why there is no answer, if the request has timed out */
};

#endif
