/* Computes whether clients can write to the ensemble, from the state of its servers, its network and its disks.
 * Pure.
 *
 * Writes are available when a client can connect to at least one server and its write is acknowledged. So a leader must
 * exchange packets with a quorum of voters that follow it and can write to their disks, and the leader, or a server
 * that exchanges packets with it, must accept clients. */
#ifndef LAUNCHER_AVAILABILITY_H
#define LAUNCHER_AVAILABILITY_H

#include <stdbool.h>
#include <stddef.h>

#include "zab/quorum.h"

/* The reason why writes are unavailable. OUTAGE_UNANSWERED: the state shows no reason, but a write was not
 * acknowledged. */
enum outage_cause {
    OUTAGE_NONE,
    OUTAGE_NO_LEADER,
    OUTAGE_NO_QUORUM,
    OUTAGE_DISK,
    OUTAGE_NO_CLIENTS,
    OUTAGE_UNANSWERED,
    OUTAGE_CAUSES
};

/* Returns "no-leader", "no-quorum", "disk", "no-clients" or "unanswered"; "" for OUTAGE_NONE. docs/reference/events.md
 * lists them. */
const char *outage_cause_name(enum outage_cause cause);
/* Returns OUTAGE_NONE if there is no such cause. */
enum outage_cause outage_cause_named(const char *name);
/* Returns a sentence without a period: "there is no leader", "the leader has no quorum", ...; "" for OUTAGE_NONE. */
const char *outage_cause_text(enum outage_cause cause);

/* Returns the reason why writes are unavailable without a leader: OUTAGE_DISK if the voters whose disks work are not a
 * quorum, because servers exit when they cannot write; else OUTAGE_NO_LEADER. failing: servers that cannot write to
 * their disks. */
enum outage_cause leaderless_cause(const struct quorum *quorum, member_set failing);

/* The relevant state of a server. Servers are identified by their index in the quorum's configuration. */
struct availability_server {
    bool serves;        /* its process runs, and it has its role: leader, follower or observer */
    bool follows;       /* its process runs, and it is the leader or follows it */
    bool takes_clients; /* a client that connects gets responses */
    bool disk_works;    /* it can write to its disk */
};

struct availability {
    enum outage_cause cause; /* OUTAGE_NONE: writes are available */
    int door;                /* index of a server at which clients can write; -1 if there is none */
};

/* Computes the availability. leader: index of the leader. reached: servers that exchange packets with the leader,
 * itself included. unlisted: voters that another program started; they are assumed to follow the leader. */
struct availability availability_of(const struct quorum *quorum, const struct availability_server *servers, size_t n,
                                    int leader, member_set reached, member_set unlisted);

/* Returns how many voters can form an ensemble, in the unit of quorum_count(): voters, weight or groups. A voter
 * follows a leader only if a quorum agrees on it. So the result is enough for a quorum if some server reaches a quorum
 * of voters, each of which also reaches a quorum. Otherwise it is the largest set found of voters that all reach each
 * other. running: the voters to consider. */
int64_t voters_that_can_elect(const struct quorum *quorum, const member_set *reached, size_t n, member_set running);

#endif
