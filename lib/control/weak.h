/* The weak behaviours of Apache ZooKeeper that clients experience. A service that passes its tests on stronger
 * guarantees can fail in production, so zkserver shows the same behaviours. Each one is a flag in core_config.weak. The
 * protocol between the servers does not depend on them, and a core without flags gives the strict guarantees, by which
 * the simulator judges it. */
#ifndef CONTROL_WEAK_H
#define CONTROL_WEAK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/slice.h"

/* Each row: identifier, name in `guarantees`, whether `guarantees=apache` includes it, the experience of a client, the
 * class or ticket of Apache ZooKeeper, and the bugs that it reveals. Of the behaviours that appear without a fault,
 * only `child-order` is included, because it does not depend on timing. docs/reference/weak-guarantees.md is generated
 * from this table and the remedies in launcher/history/requests/client_cause.c. */
#define WEAK_BEHAVIOURS(W)                                                                                             \
    W(OLD_WRITE, "old-write", true,                                                                                    \
      "A write is stuck on a frozen server, and its client writes again through another server. If the client later "  \
      "reconnects to the first server, the old write can overwrite the newer one",                                     \
      "Learner.validateSession does not wait for the queue of FollowerRequestProcessor. So the leader sees the "       \
      "reconnect first, and then accepts the old request",                                                             \
      "A client that writes or deletes without an expected version, or that uses a lock without a fencing token")      \
    W(STALE_AFTER_PAUSE, "stale-after-pause", true, "After a server was frozen, its first read returns stale data",    \
      "CommitProcessor answers reads before the commits that arrived earlier",                                         \
      "A client that acts on a read right after a long garbage collection of the server")                              \
    W(OLD_LEADER, "old-leader", true,                                                                                  \
      "A leader that has lost its quorum still answers reads, `sync` and reconnects for up to a tick, and so do its "  \
      "followers and observers. Their data is stale if a new leader has already accepted writes",                      \
      "Leader.lead() checks the quorum once per tick, and `sync` on a leader asks no other server (ZOOKEEPER-1675, "   \
      "ZOOKEEPER-2136)",                                                                                               \
      "A client that assumes that its reads are up to date because it has called `sync` or holds a lock")              \
    W(EARLY_RENEWAL, "early-renewal", true,                                                                            \
      "After a client reconnects to another server, it does not see its own earlier write until that write is "        \
      "committed",                                                                                                     \
      "LearnerHandler: the leader revalidates a session without waiting for the session's pending proposals",          \
      "A lock or election recipe that creates a second znode, and then waits for its own first znode")                 \
    W(WRONG_REPLY, "wrong-reply", true,                                                                                \
      "After a reconnect, a new write can receive the reply that belongs to an earlier write. This requires "          \
      "`early-renewal`. This affects clients that restart their xids at 1 on each connection, as kazoo does",          \
      "CommitProcessor matches a commit to a request only by its session and xid",                                     \
      "A client that relies on the result of a write, or on the path that `create` returned, right after a reconnect") \
    W(EARLY_EXPIRY, "early-expiry", true,                                                                              \
      "A client learns that its session has expired while its ephemeral znodes still exist",                           \
      "LearnerHandler: the leader reports a session as expired before its closeSession is committed",                  \
      "A client that creates its lock znode again right after its session has expired, and gets NodeExists")           \
    W(EXPIRED_TTL, "expired-ttl", true, "An expired TTL znode accepts a write, and is deleted afterwards",             \
      "ContainerManager first lists all expired znodes. It then deletes one every 6 ms, without checking them again",  \
      "A client that updates a TTL znode after its TTL has passed")                                                    \
    W(LARGE_SESSION, "large-session", true,                                                                            \
      "A session cannot create more ephemeral znodes when the total length of their paths reaches twice "              \
      "`jute.maxbuffer`. The request fails with BadArguments",                                                         \
      "The closeSession transaction of such a large session would make an Apache ensemble fail (ZOOKEEPER-4306)",      \
      "A client that creates very many ephemeral znodes in one session")                                               \
    W(LOST_REQUESTS, "lost-requests", true,                                                                            \
      "Writes can be lost if the client exits or disconnects before their replies arrive",                             \
      "NIOServerCnxn reads one request at a time, and drops the unread requests when the connection is reset",         \
      "A program that exits without waiting for replies, or that ignores a ConnectionLoss")                            \
    W(READS_WAIT, "reads-wait", true,                                                                                  \
      "On a single server with a slow disk, reads and pings wait until earlier writes are on disk",                    \
      "SyncRequestProcessor has one queue for all requests",                                                           \
      "A client whose session timeout is shorter than a stall of the disk")                                            \
    W(UNCOMMITTED, "uncommitted-reads", true, "Read-only mode shows writes that were never committed",                 \
      "ZooKeeperServer.loadData() applies the whole log, including uncommitted transactions that the next leader may " \
      "discard",                                                                                                       \
      "A client that relies on data from a read-only server")                                                          \
    W(LATE_HEARTBEATS, "late-heartbeats", true,                                                                        \
      "With `request_throttle_max_requests`, a session can expire although its client sends pings, because the pings " \
      "wait in the throttler's queue",                                                                                 \
      "RequestThrottler: a request extends the session only when it leaves the queue",                                 \
      "A client with a short session timeout on an overloaded server")                                                 \
    W(LATE_UPGRADE, "late-upgrade", true,                                                                              \
      "With `localSessionsUpgradingEnabled`, a reconnecting client is told that its session has expired. Its pending " \
      "request to create an ephemeral znode is still executed afterwards",                                             \
      "LearnerHandler: the leader reports a local session as expired, and accepts its createSession afterwards",       \
      "A client that assumes that its lock is free because its session has expired")                                   \
    W(LATE_CLOSE, "late-close", false,                                                                                 \
      "`delete` returns NotEmpty, although the only child was ephemeral and its session has been closed",              \
      "PrepRequestProcessor still counts an ephemeral znode as a child until the closeSession transaction is applied", \
      "Clean-up code that does not retry a `delete`")                                                                  \
    W(OLD_READS, "old-reads", false, "After a write was acknowledged, a read on another server returns old data",      \
      "Leader.commit() sends the commit to each follower on a separate thread, and does not wait for it",              \
      "A client that assumes that other clients see its write at once")                                                \
    W(LATE_EVENTS, "late-events", false, "A watch event arrives later than the reply to the write that triggered it",  \
      "NIOServerCnxn sends replies and events to each client independently",                                           \
      "A program that expects the event when `setData` returns")                                                       \
    W(CHILD_ORDER, "child-order", true,                                                                                \
      "Children and ephemeral znodes are listed in the order of a hash table. The end of a session deletes its "       \
      "ephemeral znodes in that order",                                                                                \
      "DataNode and DataTree keep the names in HashSets",                                                              \
      "A program that assumes that `children[0]` is the oldest or newest child")

enum weak {
#define WEAK_ENUM(id, name, usual, experience, origin, reveals) WEAK_##id,
    WEAK_BEHAVIOURS(WEAK_ENUM)
#undef WEAK_ENUM
        WEAK_COUNT
};

struct weak_behaviour {
    const char *name;
    bool usual; /* included in `guarantees=apache` */
    const char *experience, *origin, *reveals;
};

/* Returns whether a set contains the behaviour. */
static inline bool weak_has(uint32_t set, enum weak behaviour)
{
    return (set >> behaviour & 1) != 0;
}

extern const struct weak_behaviour weak_behaviours[WEAK_COUNT];

/* Reads the value of `guarantees`: words with commas between them. apache: the usual behaviours; strict: none; NAME:
 * this one; -NAME: not this one. A value that begins with -NAME means apache without it. Returns false with the first
 * invalid word in *wrong. */
bool weak_parse(struct slice text, uint32_t *set, struct slice *wrong);
/* Appends the names of the behaviours in the set, with commas between them. */
void weak_put(struct bytes *b, uint32_t set);

#endif
