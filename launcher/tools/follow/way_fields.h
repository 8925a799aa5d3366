/* The fields of the JSON objects of `follow`, for FIELD(). docs/tools/follow.md describes those of the result. */
#ifndef LAUNCHER_WAY_FIELDS_H
#define LAUNCHER_WAY_FIELDS_H

#include "control/waypoint.h"
#include "launcher/protocol/fields.h"

/* The result. */
struct way_object {
    const char *request, *kind, *path, *killed_at, *fate, *says;
    struct hex session, zxid;
    int64_t cxid, through, leader, took_us;
    bool interrupted;
    json_t *steps, *members, *client, *spent, *notes;
};

/* An element of `steps`. */
struct way_step_object {
    const char *step, *says, *spent, *kill_at;
    int64_t took_us;
    bool awaited;
    json_t *parts;
};

/* An element of `members`. */
struct way_member_object {
    int64_t id;
    const char *role;
    bool reports;
    json_t *before, *after;
};

/* The fields `client`, `before` and `after`. */
struct way_remark_object {
    const char *says, *write, *got, *error;
};

struct way_spent_object {
    int64_t network_us, disk_us, waiting_us;
};

/* An element of `parts` in a step. */
struct way_part_object {
    int64_t from, to, took_us;
    bool late;
};

#endif
