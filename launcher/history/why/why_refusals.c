/* Explains why healthy servers refuse clients. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

/* A refusal is shown for this time, because some clients wait minutes between their attempts. */
enum { RECENT_US = 300 * US_PER_S };

#define SEE_LOG "the server's log has the address of the refused client, and the details"

/* The reasons that need an action of the user. The state of a server explains the other reasons. */
static const struct refusal {
    enum reason reason;
    const char *advice;
    const char *fault; /* the code of an injected fault that causes such refusals, or NULL */
} refusals[] = {
    {REASON_CLIENT_AHEAD,
     .advice = "restart the refused application. Its client has seen data that were deleted or replaced, "
               "for example by `down --clean`, so its retries cannot succeed"},
    {REASON_HOST_LIMIT, .advice = "close unused clients, or increase maxClientCnxns"},
    {REASON_CLIENT_LIMIT, .advice = "close unused clients, or increase maxCnxns"},
    {REASON_THROTTLED, .advice = "open fewer sessions at once, or increase connection_throttle_tokens"},
    {REASON_HANDSHAKE_LIMIT, .advice = "increase netty.server.outstandingHandshake.limit"},
    {REASON_TLS_FAILED, .advice = SEE_LOG, .fault = "certificate"},
    {REASON_TLS_UNEXPECTED, .advice = SEE_LOG},
    {REASON_SASL_FAILED, .advice = SEE_LOG, .fault = "kerberos"},
    {REASON_AUTH_FAILED, .advice = "check the scheme and the credentials of the refused client"},
    {REASON_AUTH_MISSING, .advice = "make the refused client authenticate before its first request",
     .fault = "kerberos"},
};

/* Returns true if a server has this zxid. The refusal then came from a server that was only behind the others. */
static bool is_reached(const struct cluster_status *cluster, int64_t zxid)
{
    servers_each(row, cluster)
        if (row->zxid >= zxid) return true;
    return false;
}

/* Returns true if the answer already names the injected fault. The refusal is then an effect, and no further cause. */
static bool is_explained(const struct why *w, const struct refusal *r)
{
    for (size_t i = 0; r->fault && i < w->n; i++)
        if (strcmp(w->causes[i].code, r->fault) == 0) return true;
    return false;
}

/* Returns the last recent refusal for this reason, or NULL. */
static const struct event_line *find_last(const struct why_scene *s, int64_t server, enum reason reason)
{
    for (size_t at = SIZE_MAX; (at = why_last(s->log, TRACE_CLIENT_REFUSED, server, at)) != SIZE_MAX;) {
        const struct event_line *event = &s->log->events[at];
        if (why_age_us(s, event->at_us) > RECENT_US) break;
        if (strcmp(FIELD(event, TRACE_CLIENT_REFUSED, reason), reason_text(reason)) != 0) continue;

        bool is_over =
            reason == REASON_CLIENT_AHEAD && is_reached(s->cluster, FIELD(event, TRACE_CLIENT_REFUSED, seen));
        if (!is_over) return event;
    }
    return NULL;
}

void why_refusals(struct why *w, const struct why_scene *s, int64_t server)
{
    if (!s->cluster) return;

    for (const struct refusal *r = refusals; r < refusals + sizeof refusals / sizeof *refusals; r++) {
        const struct event_line *event = find_last(s, server, r->reason);
        if (!event || is_explained(w, r)) continue;

        struct bytes text = {0};
        bytes_printf(&text, "refused a client: %s", reason_text(r->reason));
        if (r->reason == REASON_CLIENT_AHEAD)
            bytes_printf(&text, ", %s instead of %s", FIELD_TEXT(event, TRACE_CLIENT_REFUSED, seen),
                         FIELD_TEXT(event, TRACE_CLIENT_REFUSED, zxid));
        why_add(w, "client-refused", event->sid, event->at_us, bytes_text(&text));
        why_add_once(&w->advice, r->advice);
    }
}
