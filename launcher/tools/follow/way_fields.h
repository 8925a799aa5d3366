/* The fields of the JSON objects of `follow`, for FIELD(). docs/follow.md describes those of the result. */
#ifndef LAUNCHER_WAY_FIELDS_H
#define LAUNCHER_WAY_FIELDS_H

#include "launcher/terminal/fields.h"

/* A server's report that a request has reached a waypoint; see server/faults/follow.c. */
struct waypoint_line {
    const char *waypoint, *type, *path;
    int64_t session, cxid, zxid, at_us, leader, code;
    bool writes;
};

/* The result. */
struct way_object {
    const char *says;
    int64_t took_us;
    bool interrupted;
    json_t *steps, *members, *client, *spent, *notes;
};

/* An element of `steps`. */
struct way_step_object {
    const char *step, *says, *spent;
    int64_t took_us;
    bool awaited;
    json_t *parts;
};

/* An element of `members`. */
struct way_member_object {
    int64_t id;
    const char *role;
    json_t *before, *after;
};

/* The fields `client`, `before` and `after`. */
struct way_remark_object {
    const char *says, *got;
};

struct way_spent_object {
    int64_t network_us, disk_us, waiting_us;
};

#endif
