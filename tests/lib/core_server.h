/* The other servers of a core under test: functions that send their votes and quorum packets to the core. */
#ifndef LIB_CORE_SERVER_H
#define LIB_CORE_SERVER_H

#include "tests/lib/core_driver.h"
#include "wire/proto.h"
#include "wire/txn_records.h"

#define Z(epoch, counter) zxid_make(epoch, counter)

/* Sends a notification from a member whose election link is up. */
void hear_vote(struct driver *d, int64_t from, enum peer_state state, int64_t leader, int64_t zxid, int64_t peer_epoch,
               int64_t round);

/* Sends a packet from a learner (kind LINK_LEARNER) or from the leader (LINK_LEADER). */
void hear(struct driver *d, enum link_kind kind, int64_t id, int32_t type, int64_t zxid);
void hear_data(struct driver *d, enum link_kind kind, int64_t id, int32_t type, int64_t zxid, struct slice data);
/* Sends a PROPOSAL or INFORM with an error transaction. */
void hear_record(struct driver *d, int64_t leader, int32_t type, int64_t zxid);

/* Sends a PROPOSAL from server 3. */
void leader_proposes(struct driver *d, struct txn_header h, struct slice body);

/* The body of a createSession with a timeout of 10 s. */
#define TIMEOUT_BODY SLICE_OF("\0\0\x27\x10")
/* The body of a request to set /zookeeper to "" with any version, and of such a transaction. */
#define SET_BODY SLICE_OF("\0\0\0\n/zookeeper\0\0\0\0\xff\xff\xff\xff")

/* --- the core is the leader; the learners' links have the ids 10 + sid --- */

static inline int64_t link_of(int64_t sid)
{
    return 10 + sid;
}

/* Starts a core with the sid 3 among 3 voters and n_observers, and lets it win the election with the vote of server 2.
 * Server 1 is down. The caller has loaded the log. The round of the core is 1. */
void lead_elected(struct driver *d, int64_t accepted_epoch, int64_t current_epoch);
/* Connects a learner, which sends FOLLOWERINFO or OBSERVERINFO. */
void learner_comes(struct driver *d, int64_t sid, int64_t accepted_epoch, bool observer);
void learner_acks_epoch(struct driver *d, int64_t sid, int32_t current_epoch, int64_t zxid);
void learner_acks(struct driver *d, int64_t sid, int64_t zxid);
/* Send REQUEST and REVALIDATE. */
void learner_forwards(struct driver *d, int64_t sid, int64_t session, int32_t cxid, int32_t type, struct slice body);
void learner_renews(struct driver *d, int64_t sid, int64_t session);
/* Connects a learner with this log, and synchronises it from FOLLOWERINFO to UPTODATE. The output of the core is
 * discarded. */
void learner_joins(struct driver *d, int64_t sid, int64_t epoch, int64_t zxid);
/* Like lead_elected(), and server 2 joins with the same log, so that epoch 1 serves. The output of the core is
 * discarded. */
void lead_active(struct driver *d);
/* Connects a client after lead_active(), and returns its new session, which server 2 acknowledges. */
int64_t leader_has_client(struct driver *d, int64_t client);

/* --- the core is a learner --- */

/* Lets a core among 3 voters, whose sid is not 3, elect server 3, which has at least the same log. The link to the
 * leader is up, and the output of the core is kept. */
void follow_elected(struct driver *d, int64_t accepted_epoch, int64_t current_epoch);
/* Like follow_elected(), followed by LEADERINFO, DIFF, NEWLEADER and UPTODATE for this epoch. The output of the core is
 * discarded. */
void follow_active(struct driver *d, int64_t epoch);
/* Connects a client after follow_active(), and returns its new session, which the leader commits. */
int64_t follower_has_client(struct driver *d, int64_t client);
/* Sends a snapshot of the tree from server 3, element by element, as the network layer splits the stream. Unless
 * `whole` is true, the signature is missing. */
void hear_snapshot(struct driver *d, struct tree *t, bool whole);

/* Discards the output on all links, all disk and link operations, and all events. */
void driver_forget(struct driver *d);

#endif
