/* The causes of the defects that a fault reveals in a client of ZooKeeper, each with its remedy. `explore`, `why`, the
 * reports and docs/reference/weak-guarantees.md take their texts from this table. Pure. */
#ifndef LAUNCHER_CLIENT_CAUSE_H
#define LAUNCHER_CLIENT_CAUSE_H

#include <jansson.h>

#include "base/bytes.h"
#include "control/weak.h"
#include "launcher/history/requests/request_log.h"

enum client_cause {
    CAUSE_NONE, /* its texts are empty */
    /* A connection breaks. */
    CAUSE_NODE_EXISTS,
    CAUSE_NO_NODE,
    CAUSE_BAD_VERSION,
    CAUSE_REPEATED_WRITE,
    CAUSE_SEQUENTIAL,
    CAUSE_UNKNOWN_RESULT,
    CAUSE_LOST_WRITE,
    CAUSE_FAILED_READ,
    CAUSE_REPEATED_WORK,
    CAUSE_LOST_DATA,
    CAUSE_KEPT_LOCK,
    CAUSE_LATE_WRITE,
    CAUSE_LOST_WATCH,
    CAUSE_LOST_CONNECTION,
    CAUSE_SLOW_RECONNECT,
    CAUSE_GAVE_UP,
    CAUSE_BROKEN_HANDLER,
    CAUSE_NOT_CAUGHT,
    CAUSE_SEVERAL_FAULTS,
    /* A session or a process ends. */
    CAUSE_LOST_SESSION,
    CAUSE_NO_NEW_SESSION,
    CAUSE_OWN_LOCK,
    CAUSE_EXPIRED_LOCK,
    CAUSE_TWO_OWNERS,
    CAUSE_OLD_EPHEMERAL,
    CAUSE_HALF_WRITTEN,
    CAUSE_LEFT_BEHIND,
    CAUSE_REPEATED_CALL,
    CAUSE_NO_TAKEOVER,
    /* The client expects an order that ZooKeeper does not guarantee. */
    CAUSE_OLD_READ,
    CAUSE_LATE_EVENT,
    CAUSE_CHILD_ORDER,
    CAUSE_RACE,
    CAUSE_NO_VERSION,
    /* The other weak guarantees. */
    CAUSE_OLD_WRITE,
    CAUSE_OLD_LEADER,
    CAUSE_WRONG_REPLY,
    CAUSE_EXPIRED_TTL,
    CAUSE_LARGE_SESSION,
    CAUSE_EARLY_EXIT,
    CAUSE_SLOW_SERVER,
    CAUSE_UNCOMMITTED,
    CAUSE_LATE_CLOSE,
    CAUSE_LOST_DISKS, /* no defect of a client: the ensemble has lost acknowledged writes */
    CAUSE_NO_MISTAKE, /* the requests show none of the others */
    CLIENT_CAUSES
};

struct client_cause_text {
    const char *key;            /* the name in --json: "repeated-write" */
    const char *cause, *remedy; /* full sentences; `code` is in backticks */
};

extern const struct client_cause_text client_causes[CLIENT_CAUSES];

/* Returns the cause with this key, or CAUSE_NONE. */
enum client_cause client_cause_named(const char *key);
/* Returns the cause of the defects that a weak guarantee reveals. */
enum client_cause client_cause_of_weak(enum weak behaviour);
/* Returns the cause of the defects that follow if the client of a write gets ConnectionLoss. operation: "create",
 * "delete" or another name of a write. applied: whether the write was committed. */
enum client_cause client_cause_of_write(const char *operation, bool applied);
/* Returns the cause of the defects that follow if a write was applied, and its client got no reply. again: the
 * client's repetition of that write, or NULL. */
enum client_cause client_cause_of_repetition(const struct logged *write, const struct logged *again);

/* Appends the cause and the remedy, with a blank between them. */
void client_cause_put(struct bytes *b, enum client_cause c);
/* Returns {"key":..., "cause":..., "remedy":...}, a new reference. */
json_t *client_cause_json(enum client_cause c);

#endif
