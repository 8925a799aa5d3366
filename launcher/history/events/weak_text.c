/* Describes how a weak guarantee has affected a client, with the remedy. Pure. */
#include "control/weak.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/requests/client_cause.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

static void put_write(struct bytes *b, const json_t *event)
{
    const json_t *write = json_array_get(FIELD(event, TRACE_WEAK, writes), 0);
    if (write) bytes_printf(b, " `%s %s`", FIELD(write, listed_write, type), FIELD(write, listed_write, path));
}

/* The experience of a session with each behaviour that servers report: the text before and after the name of its write.
 */
static const struct {
    const char *before, *after;
} stories[WEAK_COUNT] = {
    [WEAK_OLD_WRITE] = {"reconnected to this server while its earlier write",
                        " had not yet been forwarded to the leader. The write was therefore applied late and may have "
                        "replaced newer data"},
    [WEAK_STALE_AFTER_PAUSE] = {"read from this server right after the server was paused",
                                ", so the read missed the latest writes of other sessions"},
    [WEAK_OLD_LEADER] = {"read stale data from this server", ", because the leader had lost its quorum"},
    [WEAK_EARLY_RENEWAL] = {"reconnected to this server while its write",
                            " was not yet committed, so the session's reads did not show that write"},
    [WEAK_WRONG_REPLY] =
        {"reconnected while its write",
         " was not yet committed. The client then received the reply to that write as the reply to a new write"},
    [WEAK_EARLY_EXPIRY] = {"was reported as expired before its ephemeral znodes were deleted", ""},
    [WEAK_EXPIRED_TTL] = {"updated an expired TTL znode with its write",
                          ", but the znode was still deleted afterwards"},
    [WEAK_LOST_REQUESTS] = {"has lost its write",
                            " and all later requests of that connection, because the client disconnected first"},
    [WEAK_LATE_HEARTBEATS] = {"ended while its requests were queued on this server",
                              " because of `request_throttle_max_requests`"},
    [WEAK_LATE_UPGRADE] = {"was reported as expired, but still created an ephemeral znode afterwards", ""},
};

void put_weak(struct bytes *b, const json_t *event)
{
    const char *name = FIELD(event, TRACE_WEAK, behaviour);
    int i = 0;
    while (i < WEAK_COUNT && strcmp(name, weak_behaviours[i].name) != 0) i++;
    bytes_printf(b, "session %s ", FIELD_TEXT(event, TRACE_WEAK, session));
    if (i == WEAK_COUNT || !stories[i].before) {
        bytes_printf(b, "was affected by `%s` (weak-guarantees.md)", name);
        return;
    }
    bytes_printf(b, "%s", stories[i].before);
    put_write(b, event);
    bytes_printf(b, "%s. Apache ZooKeeper does the same. %s", stories[i].after,
                 client_causes[client_cause_of_weak((enum weak)i)].remedy);
}

void put_session_full(struct bytes *b, const json_t *event)
{
    bytes_printf(b, "session %s cannot create more ephemeral znodes: %s",
                 FIELD_TEXT(event, TRACE_SESSION_FULL, session), FIELD(event, TRACE_SESSION_FULL, reason));
}
