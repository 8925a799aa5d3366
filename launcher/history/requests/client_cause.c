/* The table of causes and remedies. */
#include "launcher/history/requests/client_cause.h"

#include <string.h>

#include "launcher/protocol/fields.h"
#include "wire/proto.h"

const struct client_cause_text client_causes[CLIENT_CAUSES] = {
    [CAUSE_NONE] = {"", "", ""},
    [CAUSE_NODE_EXISTS] = {"node-exists",
                           "The reply was lost, so a repeated create finds the znode of the first attempt.",
                           "Ignore NodeExists if your client created the znode. To check this, compare the "
                           "data of a persistent znode, or the `ephemeralOwner` of an ephemeral one. If an older "
                           "session owns the znode, wait until the znode is deleted."},
    [CAUSE_NO_NODE] = {"no-node", "The reply was lost, so a repeated delete finds no znode.",
                       "When you repeat a delete, treat NoNode as success. If the delete claims an item, "
                       "store the new owner in the same `multi`, and read it after NoNode."},
    [CAUSE_BAD_VERSION] =
        {"bad-version",
         "The first attempt changed the version, but its reply was lost. The repeated write therefore fails.",
         "After BadVersion, read the znode to see whether it has your data."},
    [CAUSE_REPEATED_WRITE] = {"repeated-write", "The reply was lost, and the client repeated the write.",
                              "Give each change a unique id, and store the id in the znode. Before you retry, read the "
                              "znode. If the id is missing, repeat the write with the expected version."},
    [CAUSE_SEQUENTIAL] = {"sequential-znode",
                          "The reply was lost, so the client does not have the name of its sequential znode.",
                          "Put a unique id into the name. Before you repeat the create, call `sync` and search the "
                          "children for that id."},
    [CAUSE_UNKNOWN_RESULT] = {"unknown-result", "The write was applied, but its client got ConnectionLoss.",
                              "After ConnectionLoss, read the data to find out whether the write was applied."},
    [CAUSE_LOST_WRITE] = {"lost-write", "The connection broke, and the write was not applied.",
                          "Do not discard the error. Either return it to the caller, or read the data and repeat the "
                          "write if it was not applied."},
    [CAUSE_FAILED_READ] =
        {"failed-read", "The read failed, and the client continued without its result.",
         "Treat only NoNode as \"absent\". After any other error, repeat the read or return the error."},
    [CAUSE_REPEATED_WORK] = {"repeated-work",
                             "The delete of a queue item failed, and the client read the same item again.",
                             "Retry only the delete, and do not process the item again. If the retry returns NoNode, "
                             "treat that as success."},
    [CAUSE_LOST_DATA] = {"lost-data",
                         "The client deleted a znode, and stopped before it had stored the data (or a result computed "
                         "from the data) in another znode. The data are lost.",
                         "Put the write and the delete into one `multi`, or delete the old znode last."},
    [CAUSE_KEPT_LOCK] =
        {"kept-lock", "The connection broke, but the session did not expire, so its ephemeral znode remained.",
         "Delete the znode even after an error, and repeat the delete until it succeeds or returns NoNode."},
    [CAUSE_LATE_WRITE] = {"late-write",
                          "The client reconnected and sent a read while its earlier write was not yet committed.",
                          "Call `sync` before the first read after a reconnect."},
    [CAUSE_LOST_WATCH] = {"lost-watch", "The connection broke while the client waited for a watch event.",
                          "After each reconnect, read the data and set the watch again."},
    [CAUSE_LOST_CONNECTION] = {"lost-connection", "The connection broke, and the client did not continue correctly.",
                               "After a reconnect, repeat the interrupted request with the current data."},
    [CAUSE_SLOW_RECONNECT] =
        {"slow-reconnect", "The client stayed disconnected, although the server was available.",
         "Reconnect at once, and do not wait for replies to requests that were sent on the broken connection."},
    [CAUSE_GAVE_UP] = {"gave-up", "The client sent no request after the outage.",
                       "Retry until the ensemble is available. Alternatively, exit with the ZooKeeper error so that "
                       "the process is restarted."},
    [CAUSE_BROKEN_HANDLER] =
        {"broken-handler", "The client got a ZooKeeper error, and then its error handler failed.",
         "Correct the handler. If it raises another error on purpose, attach the ZooKeeper error as the cause."},
    [CAUSE_NOT_CAUGHT] = {"not-caught",
                          "The process exited with a ZooKeeper error, and --strict counts that as a failure.",
                          "Catch the error, wait for the reconnect, and repeat the request."},
    [CAUSE_SEVERAL_FAULTS] =
        {"several-faults",
         "The client recovers if this fault occurs once, but fails if the fault occurs several times in one run.",
         "Count the retries of each request separately, and reset the count when a request succeeds."},
    [CAUSE_LOST_SESSION] = {"lost-session", "An expired session loses its ephemeral znodes and its watches.",
                            "In each new session, create the znodes, set the watches and read the data again."},
    [CAUSE_NO_NEW_SESSION] = {"no-new-session", "The session expired, and the client opened no new one.",
                              "After SessionExpired, create a new client, or exit so that the process is restarted."},
    [CAUSE_OWN_LOCK] = {"own-lock", "The client waits for a lock that its own session still holds.",
                        "After an error, release the lock before you acquire it again."},
    [CAUSE_EXPIRED_LOCK] = {"expired-lock", "The session ended while the client owned a lock or waited for it.",
                            "Report the lost connection to the caller as an error. Do not start or continue the work "
                            "until the client has acquired the lock again."},
    [CAUSE_TWO_OWNERS] = {"two-owners", "The session of a lock's owner expired, and another session took the lock.",
                          "Stop the work that the lock protects as soon as the client reports the lost connection "
                          "(SUSPENDED), or pass a fencing token."},
    [CAUSE_OLD_EPHEMERAL] = {"old-ephemeral",
                             "The client found an ephemeral znode that still existed although its session had ended.",
                             "If another session owns the znode (`ephemeralOwner`), wait until the znode is deleted. "
                             "Then create it again."},
    [CAUSE_HALF_WRITTEN] =
        {"half-written", "The client was interrupted between two writes that must be applied together.",
         "Put both writes into one `multi`, or check each write separately after a restart or a retry."},
    [CAUSE_LEFT_BEHIND] =
        {"left-behind", "After the restart, a write failed because of the znodes that the killed process had written.",
         "At startup, read these znodes and continue from their data."},
    [CAUSE_REPEATED_CALL] = {"repeated-call",
                             "The new process continued the work of the killed process, but the test failed.",
                             "Make the interrupted operation idempotent: a retry after a crash must succeed even if "
                             "the work is already done."},
    [CAUSE_NO_TAKEOVER] = {"no-takeover", "A process was killed, and no other process finished its work.",
                           "Let other processes watch the ephemeral znode of a job's owner, so that they can take "
                           "over. Remove the job only when it is done."},
    [CAUSE_OLD_READ] =
        {"old-read", "The read returned old data, because the server had not yet applied the write of another session.",
         "Call `sync` before the read."},
    [CAUSE_LATE_EVENT] = {"late-event", "A watch event arrived later than the reply to the write that triggered it.",
                          "Wait for the event."},
    [CAUSE_CHILD_ORDER] = {"child-order", "ZooKeeper lists children in no defined order.", "Sort the children."},
    [CAUSE_RACE] = {"race", "Another session changed the data between two requests of this client.",
                    "Write with the expected version. Read the data and set the watch in one request. Handle NoNode "
                    "and NodeExists."},
    [CAUSE_NO_VERSION] = {"no-version", "The client overwrote another session's change without reading it first.",
                          "Write with the version that the read has returned. After BadVersion, read again."},
    [CAUSE_OLD_WRITE] = {"old-write", "A delayed write replaced newer data.", "Write with the expected version."},
    [CAUSE_OLD_LEADER] = {"old-leader", "A leader without a quorum answered with old data.",
                          "Write with the expected version, or pass a fencing token."},
    [CAUSE_WRONG_REPLY] =
        {"wrong-reply", "The client sent a new write, but received the reply to an earlier write.",
         "Read the result again after a reconnect, or use a client library that does not reuse request ids (xids)."},
    [CAUSE_EXPIRED_TTL] = {"expired-ttl", "A TTL znode was updated after its TTL had passed.",
                           "Update the znode long before its TTL ends, and create it again if it is missing."},
    [CAUSE_LARGE_SESSION] = {"large-session", "One session has too many ephemeral znodes.",
                             "Spread the ephemeral znodes over several sessions, or use shorter paths."},
    [CAUSE_EARLY_EXIT] =
        {"early-exit", "The client disconnected before the server had read its requests.",
         "Wait for the replies before you exit. After a ConnectionLoss, check whether the write was applied."},
    [CAUSE_SLOW_SERVER] =
        {"slow-server",
         "The server processed the pings of a session late, because they were queued behind other requests.",
         "Use a longer session timeout."},
    [CAUSE_UNCOMMITTED] = {"uncommitted-read", "A read-only server returned a write that was never committed.",
                           "Read again when the client is connected to a quorum."},
    [CAUSE_LATE_CLOSE] = {"late-close",
                          "The znode still had an ephemeral child, although the child's session was already closed.",
                          "Repeat the delete."},
    [CAUSE_LOST_DISKS] = {"lost-disks", "Servers that lacked acknowledged writes formed a quorum.",
                          "No client can prevent this. Empty or restore only one server at a time, while a majority "
                          "of the other servers is serving."},
    [CAUSE_NO_MISTAKE] = {"unknown", "The client's requests do not show any of the common mistakes.",
                          "Compare the requests with and without the fault."},
};

enum client_cause client_cause_named(const char *key)
{
    enum client_cause c = CLIENT_CAUSES - 1;
    while (c > CAUSE_NONE && strcmp(client_causes[c].key, key) != 0) c--;
    return c;
}

enum client_cause client_cause_of_weak(enum weak behaviour)
{
    static const enum client_cause causes[WEAK_COUNT] = {
        [WEAK_OLD_WRITE] = CAUSE_OLD_WRITE,        [WEAK_STALE_AFTER_PAUSE] = CAUSE_OLD_READ,
        [WEAK_OLD_LEADER] = CAUSE_OLD_LEADER,      [WEAK_EARLY_RENEWAL] = CAUSE_LATE_WRITE,
        [WEAK_WRONG_REPLY] = CAUSE_WRONG_REPLY,    [WEAK_EARLY_EXPIRY] = CAUSE_OLD_EPHEMERAL,
        [WEAK_EXPIRED_TTL] = CAUSE_EXPIRED_TTL,    [WEAK_LARGE_SESSION] = CAUSE_LARGE_SESSION,
        [WEAK_LOST_REQUESTS] = CAUSE_EARLY_EXIT,   [WEAK_READS_WAIT] = CAUSE_SLOW_SERVER,
        [WEAK_UNCOMMITTED] = CAUSE_UNCOMMITTED,    [WEAK_LATE_HEARTBEATS] = CAUSE_SLOW_SERVER,
        [WEAK_LATE_UPGRADE] = CAUSE_OLD_EPHEMERAL, [WEAK_LATE_CLOSE] = CAUSE_LATE_CLOSE,
        [WEAK_OLD_READS] = CAUSE_OLD_READ,         [WEAK_LATE_EVENTS] = CAUSE_LATE_EVENT,
        [WEAK_CHILD_ORDER] = CAUSE_CHILD_ORDER,
    };
    return causes[behaviour];
}

enum client_cause client_cause_of_write(const char *operation, bool applied)
{
    if (!applied) return CAUSE_LOST_WRITE;
    return strcmp(operation, "delete") == 0 ? CAUSE_NO_NODE : CAUSE_UNKNOWN_RESULT;
}

enum client_cause client_cause_of_repetition(const struct logged *write, const struct logged *again)
{
    switch (again ? logged_error(again) : 0) {
    case ZK_NODE_EXISTS: return CAUSE_NODE_EXISTS;
    case ZK_NO_NODE: return CAUSE_NO_NODE;
    case ZK_BAD_VERSION: return CAUSE_BAD_VERSION;
    default: break;
    }
    if (logged_creates_sequential(write, false)) return CAUSE_SEQUENTIAL;
    return again ? CAUSE_REPEATED_WRITE : CAUSE_UNKNOWN_RESULT;
}

void client_cause_put(struct bytes *b, enum client_cause c)
{
    if (c != CAUSE_NONE) bytes_printf(b, "%s %s", client_causes[c].cause, client_causes[c].remedy);
}

json_t *client_cause_json(enum client_cause c)
{
    const struct client_cause_text *t = &client_causes[c];
    return OBJECT(client_cause_text, (key, t->key), (cause, t->cause), (remedy, t->remedy));
}
