/* Names of the consistency rules, as reports of violations contain them. The same checker judges the history of the
 * simulated clients (tests/sim). The simulator also checks some of these rules against a model of all committed
 * transactions, which `torture` does not have, and uses the same names. */
#ifndef LAUNCHER_RULES_H
#define LAUNCHER_RULES_H

#define CONSISTENCY_RULES(X)                                                                                           \
    X(RULE_DELETED_STAYS_AWAY, "a deleted znode does not reappear")                                                    \
    X(RULE_DONE_ONCE, "no write is applied twice")                                                                     \
    X(RULE_EPHEMERALS, "ephemeral znodes live as long as their session")                                               \
    X(RULE_ERRORS, "a request returns the correct error code")                                                         \
    X(RULE_EXPECTED_VERSION, "a conditional write succeeds exactly if the version matches")                            \
    X(RULE_MAJORITY_SERVES, "a healthy majority accepts writes")                                                       \
    X(RULE_NOTHING_LOST, "no acknowledged write is lost")                                                              \
    X(RULE_NO_CRASH, "no server crashes")                                                                              \
    X(RULE_OWN_WRITES, "a session sees its own writes")                                                                \
    X(RULE_OWN_ZXID, "no two writes have the same zxid")                                                               \
    X(RULE_PROTOCOL, "servers follow the protocol")                                                                    \
    X(RULE_READ_AT_ZXID, "a read returns the data as of the zxid in its reply")                                        \
    X(RULE_READ_WAS_WRITTEN, "reads return only written data")                                                         \
    X(RULE_REAL_TIME_ORDER, "a write is ordered after all writes that finished before it was sent")                    \
    X(RULE_REFUSED_HAS_NO_EFFECT, "a rejected write has no effect")                                                    \
    X(RULE_REPLY_ORDER, "replies arrive in order")                                                                     \
    X(RULE_SAME_TREE, "all servers have the same tree")                                                                \
    X(RULE_SEND_ORDER, "writes on one connection are applied in the order they were sent")                             \
    X(RULE_SEQUENTIAL_NUMBERS, "sequential numbers increase")                                                          \
    X(RULE_SERVES_AGAIN, "the ensemble serves again after the faults are removed")                                     \
    X(RULE_SESSION_ENDS, "an abandoned session expires soon after its timeout")                                        \
    X(RULE_SESSION_LASTS, "a session does not expire before its timeout")                                              \
    X(RULE_SESSION_TIME, "zxids in a session never go backwards")                                                      \
    X(RULE_SOUND_WORKLOAD, "the workload is valid")                                                                    \
    X(RULE_STAT, "the Stat of a znode matches its writes")                                                             \
    X(RULE_SYNC_CATCHES_UP, "a read after sync is up to date")                                                         \
    X(RULE_TIMESTAMPS, "the mtime of a znode is the time of its last write")                                           \
    X(RULE_VERSIONS, "the version of a znode equals the number of its updates")                                        \
    X(RULE_WATCH_BEFORE_READ, "a client receives the watch event before it sees the changed data")                     \
    X(RULE_WATCH_NEEDS_CHANGE, "watch events report only real changes")                                                \
    X(RULE_WATCH_ONCE, "each watch event consumes a watch")

#define X(rule, name) rule,
enum rule { CONSISTENCY_RULES(X) RULE_COUNT };
#undef X

const char *rule_name(enum rule rule);

#endif
