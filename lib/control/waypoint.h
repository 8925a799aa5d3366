/* Waypoints: the places that a request passes in a server. server/faults/follow.c records them for `follow`. */
#ifndef CONTROL_WAYPOINT_H
#define CONTROL_WAYPOINT_H

#include "control/field_types.h"

#define WAYPOINTS(W)                                                                                                   \
    W(WAYPOINT_REQUEST, "request")     /* the request has arrived from its client */                                   \
    W(WAYPOINT_FORWARDED, "forwarded") /* the request has arrived from a learner */                                    \
    W(WAYPOINT_PROPOSAL, "proposal")   /* its transaction was passed to the log */                                     \
    W(WAYPOINT_DURABLE, "durable")     /* the transaction is on disk */                                                \
    W(WAYPOINT_ACK, "ack")             /* the acknowledgement of a follower has arrived */                             \
    W(WAYPOINT_APPLIED, "applied")     /* the transaction is applied; for a sync, all earlier proposals are */         \
    W(WAYPOINT_REPLY, "reply")         /* the reply was passed to the network */                                       \
    W(WAYPOINT_CLOSED, "closed")       /* the connection of the client has ended before the reply */                   \
    W(WAYPOINT_STOPPED, "stopped")     /* the server has stopped serving; only DURABLE can follow */

#define WAYPOINT_ENUM(kind, name) kind,
enum waypoint_kind { WAYPOINTS(WAYPOINT_ENUM) WAYPOINT_KINDS };

/* The fields of a server's report that a request has reached a waypoint. */
struct waypoint_line {
    const char *waypoint, *type, *path;
    struct hex session, zxid;
    int64_t cxid, at_us, since_us, peer, leader, code;
    bool writes;
};

/* The lines in which the supervisor reports the progress of `follow`. */
struct follow_progress {
    bool recording, focused;
};

static inline const char *waypoint_name(enum waypoint_kind kind)
{
#define WAYPOINT_NAME(kind, name) name,
    static const char *const names[] = {WAYPOINTS(WAYPOINT_NAME)};
    return names[kind];
}

#endif
