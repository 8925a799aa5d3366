/* Reports the clients that the server refuses. */
#include <inttypes.h>

#include "runtime/log.h"
#include "runtime/server_private.h"

/* Clients retry without end, so each reason has these limits per second. */
enum { EVENTS_MOST = 100, LINES_MOST = 10, SECOND_US = 1000 * 1000 };

static void log_refusal(enum reason reason, const struct trace_event *e)
{
    switch (reason) {
    case REASON_CLIENT_AHEAD:
        /* Users search for the words of Apache ZooKeeper. */
        log_line(LOG_WARN_LINE,
                 "Refusing session request for session 0x%" PRIx64 " as it has seen zxid 0x%" PRIx64
                 ", our last zxid is 0x%" PRIx64 ". If the data were deleted or restored, restart the client",
                 (uint64_t)e->as.TRACE_CLIENT_REFUSED.session, (uint64_t)e->as.TRACE_CLIENT_REFUSED.seen,
                 (uint64_t)e->as.TRACE_CLIENT_REFUSED.zxid);
        break;
    case REASON_THROTTLED:
    case REASON_READ_ONLY:
    case REASON_AUTH_FAILED:
    case REASON_AUTH_MISSING: log_line(LOG_WARN_LINE, "refusing a client: %s", reason_text(reason)); break;
    default:
        /* The network layer has logged the details, or the refusal is routine, as it is during an election. */
        log_line(LOG_DEBUG_LINE, "refusing a client: %s", reason_text(reason));
    }
}

void refusal_report(struct zkserver *s, const struct trace_event *e)
{
    enum reason reason = (enum reason)e->as.TRACE_CLIENT_REFUSED.reason;
    struct refusal_count *count = &s->refusals[reason];
    if (e->at_us - count->since_us > SECOND_US) *count = (struct refusal_count){.since_us = e->at_us};
    count->n++;

    if (s->supervision && count->n <= EVENTS_MOST) s->supervision->event(s->supervision, e);
    if (count->n <= LINES_MOST) log_refusal(reason, e);
}
